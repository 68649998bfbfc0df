//! Sends REST API requests on behalf of the participant.

use std::sync::Arc;

use futures_util::future::BoxFuture;
use plenary_protocol::Reply;

use super::Connection;
use crate::auth::Grant;
use crate::http::in_process::Call;
use crate::signalling::session::RestRequest;

impl<Tx, Rx> Connection<Tx, Rx> {
    /// Sends a request with the participant's room token. It starts after all earlier writes have finished, so that a
    /// client's messages stay in order.
    pub(super) fn call_rest(&self, request: RestRequest) -> BoxFuture<'static, Option<Reply>> {
        let RestRequest { method, path, body, idempotency_key } = request;
        let grant = self.granted.as_ref().map(|(grant, _)| Grant { inside: true, ..grant.clone() });
        let now = self.app.services.clock.now();
        let token = grant.as_ref().and_then(|grant| self.app.tokens.issue_room(grant, now).ok());
        let meeting = grant.map(|grant| format!("/api/meeting/{}", grant.meeting)).unwrap_or_default();
        let path = path.trim();
        // Some clients send the whole path.
        let path = path.strip_prefix(&meeting).unwrap_or(path).trim_start_matches('/');
        let path = if path.is_empty() { meeting } else { format!("{meeting}/{path}") };
        let is_read = method.trim().eq_ignore_ascii_case("GET");
        let call = Call { method, path, body, idempotency_key, token, address: self.address };
        let (rest, changes) = (self.rest.clone(), Arc::clone(&self.changes));
        let (is_registered, disconnected) = (self.is_registered.clone(), self.disconnected.clone());
        Box::pin(async move {
            let rest = rest?;
            let answer = if is_read {
                drop(changes.read().await);
                // Cancel a read if the client disconnects, since nobody needs the response.
                disconnected.run_until_cancelled(rest.call(call)).await
            } else {
                // Wait until the session is registered, or the directory may reject requests that need a session.
                is_registered.cancelled().await;
                let _turn = changes.write().await;
                Some(rest.call(call).await)
            };
            answer.map(Reply::from)
        })
    }
}
