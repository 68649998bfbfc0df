//! Removes expired and erased content from the outbox, since clients can ask for past events. Most events carry only ids.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{EventKind, PersonalData};
use crate::model::{MeetingId, Participant, ParticipantId};
use crate::state::content::ANONYMOUS;
use crate::state::features::chat::is_anonymous_trace;
use crate::state::{Event, PersonIdentity, State};

impl State {
    /// Removes the events that contain expired messages and captions.
    pub(crate) fn remove_expired_events(&mut self, id: MeetingId) {
        let expired = self.outbox.iter().filter(|((revision, _), event)| match event.kind.personal_data() {
            Some(PersonalData::Message(meeting, message)) => meeting == id && self.message(id, message.id).is_none(),
            Some(PersonalData::Captions(meeting, captions)) => {
                meeting == id && self.captions.get(&(id, *revision)).is_none_or(|left| left.len() < captions.len())
            }
            Some(PersonalData::Entry(..) | PersonalData::Names(_)) | None => false,
        });
        for key in expired.map(|(key, _)| *key).collect::<Vec<_>>() {
            self.outbox.remove(&key);
        }
    }

    /// Removes names and chat messages from the events in the outbox. Events whose participant record has been
    /// deleted are anonymised too, because they might belong to this person.
    pub(crate) fn anonymise_events(
        &mut self,
        identity: &PersonIdentity,
        records: &[Participant],
        separate: &BTreeSet<(MeetingId, ParticipantId)>,
    ) {
        let (by_name, by_identity) = (self.cluster_version() < 2, self.cluster_version() >= 3);
        // Cluster version 1 leaves messages in the outbox if their sender's record matched only by name.
        let separate = separate.iter().copied().filter(|_| !by_name);
        let left: BTreeSet<(MeetingId, ParticipantId)> =
            records.iter().map(|record| (record.meeting, record.id)).chain(separate).collect();
        let names: BTreeSet<&String> = records.iter().map(|record| &record.name).chain(&identity.names).collect();
        let theirs = |meeting: MeetingId, id: ParticipantId| {
            left.contains(&(meeting, id)) || self.participant(meeting, id).is_none() && self.archive(meeting).is_none()
        };
        let is_concerned = |event: &Event| match event.kind.personal_data() {
            Some(PersonalData::Entry(meeting, entry)) => {
                theirs(meeting, entry.participant) || by_name && names.contains(&entry.name)
            }
            Some(PersonalData::Names(invited)) => invited.iter().any(|name| names.contains(name)),
            Some(PersonalData::Message(meeting, message)) => {
                let is_anonymous = is_anonymous_trace(message) || self.is_held(meeting, message);
                theirs(meeting, message.participant) && !is_anonymous
            }
            Some(PersonalData::Captions(meeting, captions)) => captions.iter().any(|caption| {
                let is_theirs = caption.participant.or(caption.writer).is_some_and(|one| theirs(meeting, one));
                is_theirs || !by_identity && names.contains(&caption.name)
            }),
            None => false,
        };
        let concerned = self.outbox.iter().filter(|(_, event)| is_concerned(event));
        let concerned: Vec<((u64, u32), Event)> = concerned.map(|(key, event)| (*key, Event::clone(event))).collect();
        for (key, mut event) in concerned {
            if let EventKind::ParticipantChanged { entry, .. } = &mut event.kind {
                ANONYMOUS.clone_into(&mut entry.name);
                entry.attributes.clear();
            } else if let EventKind::ParticipantsInvited { names: invited, .. } = &mut event.kind {
                let known = invited.iter_mut().filter(|name| names.contains(&**name));
                known.for_each(|name| ANONYMOUS.clone_into(name));
            } else {
                self.outbox.remove(&key);
                continue;
            }
            self.outbox.insert(key, Arc::new(event));
        }
    }
}
