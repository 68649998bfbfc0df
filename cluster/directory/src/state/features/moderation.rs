//! Moderation by hosts: the waiting room, muting and renaming.

mod admission;
mod devices;
pub(crate) mod hosts;
mod people;
mod permissions;
pub(crate) mod removal;
pub(crate) mod spotlight;
pub(crate) mod waiting_room;

#[cfg(test)]
pub(crate) mod tests;

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use uuid::Uuid;

use crate::model::{
    Author, Departure, Meeting, MeetingId, NodeId, Participant, ParticipantId, ParticipantStatus, Permission,
    SessionId, Source, WaitingClient,
};
use crate::state::features::participants::departing;
use crate::state::records::participants::{is_present, is_visible};
use crate::state::{Applied, Command, EventKind, Hooks, Rejection, State};

/// The maximum number of participants without an account in one waiting room. Without a limit, one person could join
/// any number of times. It leaves room for a thousand people who each have the page open twice.
const WAITING_GUESTS_MAX: usize = 2_000;

/// The same limit before cluster version 4.
const WAITING_GUESTS_MAX_V3: usize = 500;

/// The maximum number of participants listed in the result of a bulk command. The result must fit into one record.
pub const LISTED_PARTICIPANTS_MAX: usize = 1000;

pub(crate) const HOOKS: Hooks = Hooks {
    due: |state, now| {
        let due = state.due_successors(now).take(crate::state::due::DUE_MAX);
        due.map(|one| Command::PromoteSuccessor { meeting: one.meeting, participant: one.id }).collect()
    },
    ..Hooks::NONE
};

impl State {
    /// The participants in the waiting room whose clients are connected, oldest first.
    pub fn waiting(&self, meeting: MeetingId) -> impl Iterator<Item = &Participant> {
        self.index.waiting_room.range(all_of(meeting)).filter_map(move |(_, id)| self.participant(meeting, *id))
    }

    /// Makes room for another guest in the waiting room. If the limit is reached, removes the first guest whose client
    /// is not connected.
    pub(crate) fn reserve_guest_slot(&mut self, meeting: MeetingId) -> Result<(), Rejection> {
        let waiting_guests = || self.index.waiting_guests.range(all_of(meeting)).map(|(_, id)| *id);
        let limit = if self.cluster_version() >= 4 { WAITING_GUESTS_MAX } else { WAITING_GUESTS_MAX_V3 };
        if waiting_guests().count() < limit {
            return Ok(());
        }
        let is_gone = |id: &ParticipantId| self.participant(meeting, *id).is_none_or(|one| one.wait.is_none());
        let gone = waiting_guests().find(is_gone).ok_or(Rejection::WaitingRoomFull)?;
        self.remove_participant(meeting, gone);
        Ok(())
    }

    pub(crate) fn start_waiting(
        &mut self,
        meeting: MeetingId,
        id: ParticipantId,
        wait: SessionId,
        node: NodeId,
        node_epoch: u64,
    ) -> Result<Applied, Rejection> {
        self.unless_ended(meeting)?;
        let participant = self.participant(meeting, id).cloned().ok_or(Rejection::ParticipantNotFound)?;
        match participant.status {
            ParticipantStatus::Removed => return Err(Rejection::ParticipantRemoved),
            ParticipantStatus::Invited => return Err(Rejection::ParticipantNotFound),
            // The participant was admitted in the meantime.
            ParticipantStatus::Connected | ParticipantStatus::Reconnecting => return Err(Rejection::SessionNotCurrent),
            ParticipantStatus::Waiting | ParticipantStatus::Joining | ParticipantStatus::Left => {}
        }
        if !self.is_current(node, node_epoch) {
            return Err(Rejection::NodeNotCurrent);
        }
        self.put_participant(Participant { wait: Some(WaitingClient { id: wait, node }), ..participant });
        Ok(Applied::Done)
    }

    pub(crate) fn admit_participants(
        &mut self,
        meeting: MeetingId,
        whom: Option<&[ParticipantId]>,
        admitted: bool,
        by: Option<&Author>,
    ) -> Result<Applied, Rejection> {
        let record = self.unless_ended(meeting)?;
        let is_selected = |one: &&Participant| whom.is_none_or(|whom| whom.contains(&one.id));
        let is_allowed = |one: &&Participant| !admitted || by.is_none_or(|by| self.may_admit(by, one));
        // Those for whom there is no seat keep their place in the waiting room.
        let most = if admitted && self.cluster_version() >= 5 { self.free_seats(record) } else { usize::MAX };
        if most == 0 && whom.is_some() && self.waiting(meeting).filter(is_selected).any(|one| is_allowed(&one)) {
            return Err(Rejection::MeetingFull);
        }
        let decided = self.waiting(meeting).filter(is_selected).filter(is_allowed).take(most);
        let decided: Vec<Participant> = decided.cloned().collect();
        let ids = decided.iter().map(|participant| participant.id).take(LISTED_PARTICIPANTS_MAX).collect();
        if !admitted {
            let refused: Vec<ParticipantId> = decided.iter().map(|participant| participant.id).collect();
            self.remove_participants(meeting, &refused, &[], "", removal::Removal::Deny, None)?;
            return Ok(Applied::Participants(ids));
        }
        for participant in decided {
            self.put_participant(Participant { status: ParticipantStatus::Joining, ..participant });
        }
        Ok(Applied::Participants(ids))
    }

    /// How many more people fit in, once those who were admitted have connected.
    fn free_seats(&self, meeting: &Meeting) -> usize {
        let is_entering = |one: &&Participant| one.status == ParticipantStatus::Joining && one.wait.is_some();
        let unused = meeting.max_participants.saturating_sub(self.connected_count(meeting.id));
        (unused as usize).saturating_sub(self.participants(meeting.id).filter(is_entering).count())
    }

    /// Disconnects people until a host admits them again. Skips those who never need admission.
    pub(crate) fn move_to_waiting_room(
        &mut self,
        meeting: MeetingId,
        whom: &[ParticipantId],
    ) -> Result<Applied, Rejection> {
        let record = self.unless_ended(meeting)?.clone();
        let can_wait = |one: &&Participant| !one.role.can_moderate() && one.user.as_ref() != Some(&record.creator);
        let named = self.visible(meeting).filter(|one| whom.contains(&one.id)).filter(can_wait);
        let mut named: Vec<ParticipantId> = named.map(|one| one.id).collect();
        self.attribute_devices(&record, &named);
        let others = if self.cluster_version() >= 5 { self.other_records(&record, &named) } else { Vec::new() };
        let sent_to_wait_in = Some(record.occurrence);
        for id in named.iter().chain(&others) {
            let Some(before) = self.participant(meeting, *id).filter(can_wait).cloned() else { continue };
            let status = if is_present(&before) { ParticipantStatus::Waiting } else { before.status };
            if is_visible(&before) {
                self.leave(departing(before, Departure::Removed));
            }
            if let Some(left) = self.participant(meeting, *id).cloned() {
                self.put_participant(Participant { status, sent_to_wait_in, ..left });
            }
        }
        named.truncate(LISTED_PARTICIPANTS_MAX);
        Ok(Applied::Participants(named))
    }

    /// Emits a waiting room event, at most once per log entry.
    pub(crate) fn waiting_changed(&mut self, meeting: MeetingId) {
        self.emit_once(EventKind::WaitingChanged { meeting });
    }

    pub(crate) fn mute_participants(
        &mut self,
        meeting: MeetingId,
        whom: Option<&[ParticipantId]>,
        except: Option<ParticipantId>,
        source: Source,
        muted: bool,
        all_tracks: bool,
    ) -> Result<Applied, Rejection> {
        self.unless_ended(meeting)?;
        let room = except.and_then(|id| self.participant(meeting, id)).map(|host| host.room);
        let is_selected = |one: &&Participant| match whom {
            Some(whom) => whom.contains(&one.id) && except != Some(one.id),
            None => room.is_none_or(|room| one.room == room) && except != Some(one.id),
        };
        let with_screen_audio = all_tracks && source == Source::Microphone;
        let sources = || [source].into_iter().chain(with_screen_audio.then_some(Source::ScreenAudio));
        // Include reconnecting participants, who will be muted when they return.
        let selected: Vec<Participant> = self.visible(meeting).filter(is_selected).cloned().collect();
        let mut ids = Vec::new();
        for participant in selected {
            let id = participant.id;
            // A request to unmute names only the microphone.
            let is_asked = |one: &Source| {
                (muted || *one == source) && participant.session.as_ref().is_some_and(|open| open.sends(*one) == muted)
            };
            let asked: Vec<Source> = sources().filter(is_asked).collect();
            let changed = sources().fold(participant.clone(), |one, source| self.muted(one, source, muted, all_tracks));
            if !asked.is_empty() || changed.muted.len() > participant.muted.len() {
                ids.push(id);
            }
            if changed != participant {
                self.put_and_notify(changed);
            }
            for source in asked {
                self.emit(EventKind::MuteRequested { meeting, participant: id, source, muted });
            }
        }
        if muted && whom.is_none() && self.cluster_version() >= 5 {
            self.emit(EventKind::AllMuted { meeting, source, host: except.zip(room) });
        }
        ids.truncate(LISTED_PARTICIPANTS_MAX);
        Ok(Applied::Participants(ids))
    }

    /// Returns the participant's record after a host has muted one of their sources, or asked them to unmute it.
    fn muted(&self, mut participant: Participant, source: Source, muted: bool, all_tracks: bool) -> Participant {
        let (meeting, id) = (participant.meeting, participant.id);
        let needs_exception = |permission| !muted && self.check_permission(meeting, Some(id), permission).is_err();
        if source == Source::Microphone {
            participant.may_unmute = needs_exception(Permission::Unmute);
        } else if source == Source::Camera {
            participant.may_use_camera = needs_exception(Permission::Camera);
        }
        if !muted {
            participant.muted.remove(&source);
            return participant;
        }
        let was_on = self.mute_tracks(&mut participant, source, all_tracks);
        // Cluster version 1 does not record which sources a host has muted.
        if (was_on || participant.session.is_none()) && self.cluster_version() >= 2 {
            participant.muted.insert(source);
        }
        participant
    }

    /// Stores a participant with these sources muted, as if a host had muted them.
    pub(crate) fn mute_and_notify(&mut self, participant: Participant, sources: &[Source]) {
        let is_on = |source: &Source| participant.session.as_ref().is_some_and(|open| open.sends(*source));
        let were_on = sources.iter().copied().filter(is_on).collect();
        let participant = sources.iter().fold(participant, |one, source| self.muted(one, *source, true, true));
        self.put_and_notify_muted(participant, were_on);
    }

    /// Mutes the track of a source, or all tracks of its type. Returns whether any of them was unmuted before.
    pub(crate) fn mute_tracks(&self, participant: &mut Participant, source: Source, all_tracks: bool) -> bool {
        // Version 1 does not mute screen audio.
        let with_audio = source == Source::Screen && self.cluster_version() >= 2;
        let is_selected = |track: Source| track == source || with_audio && track == Source::ScreenAudio;
        let tracks = participant.session.iter_mut().flat_map(|session| &mut session.tracks);
        let mut was_on = false;
        for track in tracks.filter(|track| is_selected(if all_tracks { track.source.first() } else { track.source })) {
            was_on |= !std::mem::replace(&mut track.muted, true);
        }
        was_on
    }

    /// Applies the mutes that hosts issued while a participant was away. Returns the newly muted sources.
    pub(crate) fn mute_returned(&self, participant: &mut Participant) -> BTreeSet<Source> {
        let muted = std::mem::take(&mut participant.muted);
        muted.into_iter().filter(|source| self.mute_tracks(participant, *source, false)).collect()
    }

    pub(crate) fn rename_participant(
        &mut self,
        meeting: MeetingId,
        id: ParticipantId,
        name: &str,
        by_themselves: bool,
    ) -> Result<Applied, Rejection> {
        if name.len() > super::participants::PARTICIPANT_TEXT_MAX {
            return Err(Rejection::TooLarge);
        }
        self.unless_ended(meeting)?;
        let participant = self.participant(meeting, id).cloned().ok_or(Rejection::ParticipantNotFound)?;
        // Don't rename a removed participant, whose name may have been erased. Cluster version 1 lacks this check.
        if participant.status == ParticipantStatus::Removed && self.cluster_version() >= 2 {
            return Err(Rejection::ParticipantRemoved);
        }
        if by_themselves {
            self.check_permission(meeting, Some(id), Permission::Rename)?;
        }
        if participant.name != name {
            self.put_and_notify(Participant { name: name.to_owned(), ..participant });
        }
        Ok(Applied::Done)
    }
}

/// The keys of all participants of a meeting.
pub(crate) fn all_of(meeting: MeetingId) -> RangeInclusive<(MeetingId, ParticipantId)> {
    (meeting, ParticipantId::from_uuid(Uuid::nil()))..=(meeting, ParticipantId::from_uuid(Uuid::max()))
}
