//! Tells the hosts when someone can't join because the meeting is full.
//!
//! This uses the room bus and not the directory, so that strangers can't cause writes. A notice can be lost.

use std::sync::Arc;

use plenary_directory::model::{MeetingId, ParticipantId};
use plenary_protocol::Push;
use tokio::time::Instant;
use uuid::Uuid;

use crate::app::App;
use crate::room_bus::{NoticeContent, RoomNotice};

/// Sends `meeting_full` to the connected hosts and co-hosts, unless this node has done so too often.
pub(crate) fn tell_hosts(app: &App, meeting: MeetingId) {
    let state = app.directory().read_local();
    let Some(record) = state.meeting(meeting) else { return };
    // LiveKit's protocol has no such notification.
    let hosts = state.roster_records(meeting).filter(|one| one.role.can_moderate() && one.livekit().is_none());
    let mut hosts = hosts.peekable();
    // Refusals before a host has come must not use up the quota.
    let take = || app.quotas.refusals.take(app.services.clock.now(), &meeting.to_string());
    if hosts.peek().is_none() || take().is_some_and(|taken| taken.is_err()) {
        return;
    }
    let push = Push::MeetingFull { max_participants: record.max_participants };
    let push: Arc<str> = serde_json::to_string(&push).expect("notifications are plain data").into();
    let from = ParticipantId::from_uuid(Uuid::nil());
    for host in hosts {
        let content = NoticeContent::Data { push: Arc::clone(&push) };
        app.services
            .room_bus
            .send(RoomNotice { meeting, from, to: Some(host.id), room: None, content }, Instant::now());
    }
}
