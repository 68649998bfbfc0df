//! Tells a client which connections in its room have become weak or have recovered.

use std::collections::BTreeMap;

use plenary_directory::model::{ParticipantId, RoomId};
use plenary_protocol::{ConnectionChange, Push, Weakness};

use super::Session;
use crate::weak_connections::WeakInMeeting;

impl Session {
    /// Handles the weak connections of the whole meeting, and sends what the client does not know yet.
    pub(crate) fn handle_weak_connections(&mut self, all: &WeakInMeeting) {
        let in_room = |(id, (room, weakness)): (&ParticipantId, &(Option<RoomId>, Weakness))| {
            (*room == self.room).then_some((*id, *weakness))
        };
        let weak: BTreeMap<ParticipantId, Weakness> = match &self.roster {
            Some(stage) if stage.is_restricted() => {
                stage.sent_ids().filter_map(|id| all.get_key_value(&id)).filter_map(in_room).collect()
            }
            Some(_) | None => all.iter().filter_map(in_room).collect(),
        };
        let changed = weak.iter().filter(|(id, weakness)| self.sent_weaknesses.get(id) != Some(weakness));
        let recovered = self.sent_weaknesses.keys().filter(|id| !weak.contains_key(id));
        let changes: Vec<ConnectionChange> = changed
            .map(|(id, weakness)| (id, *weakness))
            .chain(recovered.map(|id| (id, Weakness::default())))
            .map(|(id, weakness)| ConnectionChange { participant: id.to_string(), weakness })
            .collect();
        self.sent_weaknesses = weak;
        if !changes.is_empty() {
            self.push(Push::ConnectionQuality { changes });
        }
    }
}
