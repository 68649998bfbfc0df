//! `GET /ws`: accepts the WebSocket of a client, or refuses it if there are too many.

use axum::Extension;
use axum::extract::ws::{CloseFrame, WebSocket, WebSocketUpgrade};
use axum::http::HeaderMap;
use axum::http::header::ORIGIN;
use axum::response::Response;
use futures_util::{SinkExt, StreamExt};
use plenary_protocol::{Close, MAX_FRAME_BYTES, Push, PushFrame, ServerFrame, VERSION};

use crate::app::App;
use crate::client_address::ClientAddress;
use crate::http::in_process::InProcess;
use crate::http::origin::Site;
use crate::http::problem::Problem;
use crate::signalling::connection::{Connection, close_handshake, text};
use crate::signalling::{ForwardedId, SharedSite, refusal};

/// The maximum length of the write buffer of a connection.
const MAX_WRITE_BYTES: usize = 2 * 1024 * 1024;

/// The initial length of the read buffer of a connection. Most requests are short, and the buffer grows for longer
/// ones.
const READ_BUFFER_BYTES: usize = 4 * 1024;

/// The WebSocket status code "try again later", from the IANA registry.
const TRY_AGAIN_LATER: u16 = 1013;

pub(crate) async fn upgrade(
    app: App,
    Extension(rest): Extension<InProcess>,
    address: ClientAddress,
    site: Site,
    forwarded: Option<Extension<ForwardedId>>,
    headers: HeaderMap,
    upgrade: WebSocketUpgrade,
) -> Result<Response, Problem> {
    let upgrade = upgrade
        .max_message_size(MAX_FRAME_BYTES)
        .max_frame_size(MAX_FRAME_BYTES)
        .max_write_buffer_size(MAX_WRITE_BYTES)
        .read_buffer_size(READ_BUFFER_BYTES)
        .write_buffer_size(0);
    let full = match app.connections.take(address) {
        Ok(permits) => {
            let (site, forwarded) = (SharedSite::of(&app, &site, &headers), forwarded.map(|Extension(id)| id));
            return Ok(upgrade.on_upgrade(move |socket| async move {
                let (sink, stream) = socket.split();
                Connection::new(app, address, Some(permits), Some(rest), sink, stream)
                    .through(site, forwarded)
                    .run()
                    .await;
            }));
        }
        Err(full) => refusal(full),
    };
    metrics::counter!("plenary_signal_refused_total").increment(1);
    // Browsers hide a failed handshake's response from scripts, so the connection is accepted to report the reason.
    match app.connections.refused.take(address.to_string()) {
        Ok(permit) if headers.contains_key(ORIGIN) => Ok(upgrade.on_upgrade(move |socket| async move {
            refuse(socket, full).await;
            drop(permit);
        })),
        Ok(_) | Err(_) => Err(full),
    }
}

/// Sends the reason and closes the connection.
async fn refuse(socket: WebSocket, Problem { code, message, .. }: Problem) {
    let (mut sink, stream) = socket.split();
    let close = Close { code: code.as_str().to_owned(), message, rejoin: true };
    let frame = CloseFrame { code: TRY_AGAIN_LATER, reason: code.as_str().into() };
    let push = ServerFrame::Push(PushFrame { v: VERSION, seq: 1, push: Push::Closed(close) });
    // This won't block, because the short message fits into the connection's buffer.
    let _: Result<(), axum::Error> = sink.send(text(&push)).await;
    close_handshake(sink, stream, Some(frame)).await;
}
