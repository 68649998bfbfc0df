//! The inputs that wake a connection's loop.

use std::sync::Arc;

use axum::extract::ws::Message;
use futures_util::{Stream, StreamExt};
use plenary_protocol::Reply;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

use super::Completed;
use super::notes::NotesWake;
use super::whiteboards::ReadyRequest;
use crate::balance::clients::{Order, Presence};
use crate::features::participants::audience::Viewer;
use crate::features::whiteboards::OpenWhiteboards;
use crate::hub::{MeetingUpdate, Subscription};
use crate::ports::media::MediaEvent;
use crate::room_bus::{Listener, RoomNotice};
use crate::signalling::session::Session;
use crate::weak_connections::WeakInMeeting;

/// The maximum number of updates that are handled together, so that one `roster` push can include all of them.
const MAX_UPDATES_AT_ONCE: usize = 64;

/// The next input of the loop.
pub(super) enum Wake {
    Frame(Option<Result<Message, axum::Error>>),
    Completed(Completed),
    Response(Option<Reply>),
    Media(Option<MediaEvent>),
    Updates(Vec<MeetingUpdate>),
    Notice(Option<Arc<RoomNotice>>),
    WeakConnections,
    /// An open whiteboard has changed.
    Drawn,
    Whiteboard(ReadyRequest),
    Notes(NotesWake),
    Ping,
    Ordered(Order),
    JoinDeadline,
    NodesChanged,
    NodeExited,
    KeysChanged,
    SupersededDeadline,
    Shutdown,
    ViewerReplaced,
}

/// Completes when the join deadline has passed and no join is pending. A pending join can outlast the deadline, which
/// must not wake the loop repeatedly.
pub(super) async fn join_overdue(session: &Session, by: Instant) {
    if session.awaits_join() {
        tokio::time::sleep_until(by).await;
    } else {
        std::future::pending().await
    }
}

/// Returns the next frame, but not before the time `from`.
pub(super) async fn next_frame<Rx: Stream + Unpin>(from: Option<Instant>, stream: &mut Rx) -> Option<Rx::Item> {
    if let Some(from) = from {
        tokio::time::sleep_until(from).await;
    }
    stream.next().await
}

pub(super) async fn ordered(presence: &mut Option<Presence>) -> Order {
    match presence {
        Some(presence) => presence.ordered().await,
        None => std::future::pending().await,
    }
}

pub(super) async fn deadline(at: Option<Instant>) {
    match at {
        Some(at) => tokio::time::sleep_until(at).await,
        None => std::future::pending().await,
    }
}

pub(super) async fn viewer_replaced(viewer: &Option<Viewer>) {
    match viewer {
        Some(viewer) => viewer.replaced().await,
        None => std::future::pending().await,
    }
}

pub(super) async fn receive(events: &mut Option<mpsc::Receiver<MediaEvent>>) -> Option<MediaEvent> {
    match events {
        Some(events) => events.recv().await,
        None => None,
    }
}

pub(super) async fn receive_notice(notices: &mut Option<Listener>) -> Option<Arc<RoomNotice>> {
    match notices {
        Some(listener) => listener.notices.recv().await,
        None => None,
    }
}

pub(super) async fn weak_connections_changed(weak: &mut Option<watch::Receiver<WeakInMeeting>>) {
    if let Some(weak) = weak
        && weak.changed().await.is_ok()
    {
        return;
    }
    std::future::pending().await
}

pub(super) async fn drawn(whiteboards: &Option<OpenWhiteboards>) {
    match whiteboards {
        Some(whiteboards) => whiteboards.changed().await,
        None => std::future::pending().await,
    }
}

pub(super) async fn receive_updates(subscription: &mut Option<Subscription>) -> Vec<MeetingUpdate> {
    let mut updates = Vec::new();
    if let Some(subscription) = subscription {
        subscription.updates.recv_many(&mut updates, MAX_UPDATES_AT_ONCE).await;
    }
    updates
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use plenary_protocol::ErrorCode;

    use super::super::now;
    use super::*;
    use crate::signalling::wire::error;

    /// Whether the expired join deadline of this session wakes the loop.
    async fn wakes(session: &Session) -> bool {
        let by = now();
        tokio::select! {
            biased;
            () = join_overdue(session, by) => true,
            () = tokio::time::sleep_until(by + Duration::from_millis(20)) => false,
        }
    }

    #[tokio::test]
    async fn the_join_deadline_fires_only_without_a_pending_join() {
        let mut session = Session::default();
        assert!(wakes(&session).await);
        session.handle_text(r#"{"v":1,"id":1,"type":"join","token":"t","meeting":"m"}"#);
        assert!(!wakes(&session).await, "a pending join has no deadline");
        session.handle_admission(Err(error(ErrorCode::NoQuorum, "the cluster has no quorum: try again")));
        assert!(wakes(&session).await, "the join was rejected after the deadline");
        session.handle_join_deadline();
        assert!(!wakes(&session).await, "closed");
    }
}
