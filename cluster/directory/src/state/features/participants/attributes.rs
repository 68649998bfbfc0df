//! Attributes: short named strings that applications attach to participants.
//!
//! They persist until they are changed, even while the participant is away.

use std::collections::BTreeMap;

use super::second_device::{FIRST_DEVICE, SECOND_DEVICE};
use crate::model::{MeetingId, Participant, ParticipantId, ParticipantStatus};
use crate::state::{Applied, Rejection, State};

/// The maximum total size of one participant's attribute names and values, in bytes. It is small because all attributes
/// are sent to everyone in the meeting whenever the participant changes.
pub const ATTRIBUTES_BYTES_MAX: usize = 1024;

impl State {
    /// Sets attributes of a participant. An attribute without a value is removed. The links between a user's
    /// devices can't be changed, and take none of the space.
    pub(crate) fn set_attributes(
        &mut self,
        meeting: MeetingId,
        id: ParticipantId,
        changes: &BTreeMap<String, Option<String>>,
    ) -> Result<Applied, Rejection> {
        self.unless_ended(meeting)?;
        let participant = self.participant(meeting, id).ok_or(Rejection::ParticipantNotFound)?;
        if participant.status == ParticipantStatus::Removed {
            return Err(Rejection::ParticipantRemoved);
        }
        let mut attributes = participant.attributes.clone();
        let is_reserved = |name: &str| [FIRST_DEVICE, SECOND_DEVICE].contains(&name) && self.cluster_version() >= 5;
        for (name, value) in changes.iter().filter(|(name, _)| !is_reserved(name)) {
            match value {
                Some(value) => attributes.insert(name.clone(), value.clone()),
                None => attributes.remove(name),
            };
        }
        let own = attributes.iter().filter(|(name, _)| !is_reserved(name));
        let bytes: usize = own.map(|(name, value)| name.len() + value.len()).sum();
        if bytes > ATTRIBUTES_BYTES_MAX {
            return Err(Rejection::TooLarge);
        }
        if attributes != participant.attributes {
            self.put_and_notify(Participant { attributes, ..participant.clone() });
        }
        Ok(Applied::Done)
    }
}
