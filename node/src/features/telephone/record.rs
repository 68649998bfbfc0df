//! What the directory keeps of a running call, so that another node can continue it.
//!
//! The record has the caller's number and the SRTP keys. It is sealed with the cluster's secret, which is in neither the
//! log nor a snapshot, and it is deleted when the call ends.

use std::sync::Arc;
use std::time::Duration;

use plenary_api::auth::sealing;
use plenary_api::telephone::Seat;
use plenary_directory::directory::ProposeError;
use plenary_directory::model::{MeetingId, ParticipantId};
use plenary_directory::state::{CallCommand, CallId, Command, Rejection, TelephoneCall};
use plenary_telephone::Dialog;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use super::Services;

const LABEL: &str = "plenary telephone call";
const RETRY: Duration = Duration::from_millis(500);

/// Nodes of later releases read this form, as JSON. New fields need a default.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Record {
    pub(super) dialog: Dialog,
    seat: Option<(MeetingId, ParticipantId)>,
    pub(super) is_muted: bool,
}

impl Record {
    pub(super) const fn new(dialog: Dialog) -> Self {
        Self { dialog, seat: None, is_muted: false }
    }

    pub(super) fn open(secret: &[u8], call: &TelephoneCall) -> Option<Self> {
        serde_json::from_slice(&sealing::open(secret, LABEL, &call.sealed)?).ok()
    }

    pub(super) fn seat(&self) -> Option<Seat> {
        self.seat.map(|(meeting, participant)| Seat { meeting, participant })
    }

    pub(super) fn set_seat(&mut self, seat: Option<Seat>) {
        self.seat = seat.map(|seat| (seat.meeting, seat.participant));
    }
}

/// Writes each change of a record, until the call is over or another node has it, and then tells `stored` its mute.
/// Generation 0 is a new call.
pub(super) async fn store(
    services: Arc<Services>,
    (call, generation): (CallId, u32),
    mut records: watch::Receiver<Record>,
    stored: watch::Sender<bool>,
) {
    let (mut is_started, mut has_failed) = (generation > 0, false);
    while !is_started || records.changed().await.is_ok() {
        let record = records.borrow_and_update().clone();
        let plain = serde_json::to_vec(&record).expect("a record is plain data");
        let (sealed, node) = (sealing::seal(&services.secret, LABEL, &plain), services.node);
        let command = if is_started {
            CallCommand::Update { call, generation, sealed }
        } else {
            let node_epoch = services.directory.read_local().node(node).map_or(0, |own| own.epoch);
            CallCommand::Start { call, node, node_epoch, sealed }
        };
        match services.directory.propose(None, Command::TelephoneCall(command)).await {
            Ok(_) if is_started => _ = stored.send_replace(record.is_muted),
            Ok(_) => {
                is_started = true;
                // If an earlier attempt was committed, this one has changed nothing.
                if has_failed || record.is_muted {
                    records.mark_changed();
                }
            }
            Err(ProposeError::Rejected(rejection)) if is_started && rejection != Rejection::NodeNotCurrent => {
                return tracing::debug!(%call, %rejection, "a call has ended, or another node has it");
            }
            Err(_) => {
                has_failed = true;
                tokio::time::sleep(RETRY).await;
                records.mark_changed();
            }
        }
    }
}
