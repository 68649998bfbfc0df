//! Participants: how they join and leave, and how others see them.

pub(crate) mod attributes;
mod audience;
mod joining;
mod layouts;
pub(crate) mod roster;
pub(crate) mod second_device;
pub(crate) mod sessions;
pub(crate) mod timeouts;

#[cfg(test)]
pub(crate) mod tests;

use std::collections::{BTreeMap, BTreeSet};

use crate::model::{
    Activity, Departure, Device, DuplicateNames, LostSession, Meeting, MeetingId, Participant, ParticipantId,
    ParticipantStatus, Role, Succession, Timestamp, UserId,
};
use crate::state::features::participants::sessions::allows;
use crate::state::index::is_live;
use crate::state::invariant::ensure;
use crate::state::records::participants::{is_present, is_visible};
use crate::state::{Applied, EventKind, Hooks, Rejection, State, WebhookEvent};

/// The maximum size of all texts in a participant record, in bytes.
pub(crate) const PARTICIPANT_TEXT_MAX: usize = 4 * 1024;

/// The maximum number of joins that one command undoes.
const UNDO_BATCH: usize = 256;

/// The parameters that all kinds of join have in common.
#[derive(Debug, Clone, Copy)]
pub(crate) struct JoinRequest<'c> {
    pub(crate) name: &'c str,
    pub(crate) device: &'c Device,
    /// Whether the participant has to wait until a host admits them.
    pub(crate) waits: bool,
}

pub(crate) const HOOKS: Hooks =
    Hooks { due: |state, now| timeouts::overdue_joins(state, now).into_iter().collect(), ..Hooks::NONE };

impl State {
    #[must_use]
    pub fn participant_name(&self, meeting: MeetingId, id: ParticipantId) -> Option<String> {
        self.participant(meeting, id).map(|one| one.name.clone())
    }

    /// Assigns numbers to the participants in `people` who share a name, so that they can be told apart.
    pub fn duplicate_names(
        &self,
        meeting: MeetingId,
        people: impl IntoIterator<Item = ParticipantId>,
    ) -> DuplicateNames {
        DuplicateNames::new(people.into_iter().filter_map(|id| self.participant(meeting, id)))
    }

    /// Whether the participant limit lets someone connect. It never keeps out hosts, co-hosts or their devices.
    #[must_use]
    pub fn has_seat(&self, meeting: &Meeting, who: Option<&Participant>) -> bool {
        let is_exempt = |one: &Participant| one.role.can_moderate() || self.is_hosts_device(meeting, one);
        self.connected_count(meeting.id) < meeting.max_participants
            || self.cluster_version() >= 5 && who.is_some_and(is_exempt)
    }

    /// Participants who lost their session before `time` and have not resumed it, longest disconnected first.
    pub fn disconnected_before(&self, time: Timestamp) -> impl Iterator<Item = &Participant> {
        self.index
            .disconnected
            .iter()
            .take_while(move |(at, _, _)| *at < time)
            .filter_map(|(_, meeting, id)| self.participant(*meeting, *id))
    }

    /// Participants who joined before `time` and have still not connected, earliest first.
    fn awaited_before(&self, time: Timestamp) -> impl Iterator<Item = &Participant> {
        self.index
            .awaited
            .iter()
            .take_while(move |(since, _, _)| *since < time)
            .filter_map(|(_, meeting, id)| self.participant(*meeting, *id))
    }

    pub(crate) fn delete_participants(&mut self, meeting: MeetingId) {
        for id in self.participants(meeting).map(|participant| participant.id).collect::<Vec<_>>() {
            self.remove_participant(meeting, id);
        }
    }

    pub(crate) fn leave_meeting(&mut self, meeting: MeetingId, id: ParticipantId) -> Result<Applied, Rejection> {
        if !self.meetings.contains_key(&meeting) {
            return Err(Rejection::MeetingNotFound);
        }
        let participant = self.participant(meeting, id).cloned().ok_or(Rejection::ParticipantNotFound)?;
        if is_present(&participant) {
            self.leave(participant);
        }
        Ok(Applied::Done)
    }

    /// Undoes the joins of participants who joined before `before` and never connected.
    pub(crate) fn undo_joins(&mut self, before: Timestamp) -> Applied {
        let overdue: Vec<Participant> = self.awaited_before(before).take(UNDO_BATCH).cloned().collect();
        for participant in overdue {
            self.leave(participant);
        }
        Applied::Done
    }

    pub(crate) fn leave(&mut self, participant: Participant) {
        let (meeting, host) = (participant.meeting, crate::state::features::moderation::hosts::leads(&participant));
        self.end_participation(participant, None);
        if host {
            self.ensure_host(meeting);
        }
    }

    /// Disconnects everyone because the meeting has ended.
    pub(crate) fn disconnect_all(&mut self, meeting: MeetingId) {
        self.clear_audience(meeting);
        let here: Vec<Participant> = self.participants(meeting).filter(|one| is_present(one)).cloned().collect();
        for participant in here {
            self.end_participation(departing(participant, Departure::MeetingEnded), None);
        }
        self.end_temporary_roles(meeting);
    }

    /// Ends a participant's session or unregisters their waiting client. If a reason is given, the participant is
    /// marked as removed.
    pub(crate) fn end_participation(&mut self, participant: Participant, reason: Option<&str>) {
        let mut participant = match reason {
            Some(_) => crate::state::features::moderation::hosts::with_assigned_role(participant),
            None => crate::state::features::moderation::hosts::without_succession(participant),
        };
        let is_visible = is_visible(&participant);
        let (meeting, id) = (participant.meeting, participant.id);
        participant.wait = None;
        if reason.is_none() && participant.joined_at.is_none() {
            // No one has seen a participant who never connected, so undo the join. To come back, they must join again.
            let names = (participant.user.as_ref(), participant.email.as_deref());
            let is_invited = self.meeting(meeting).is_some_and(|record| record.invites(names.0, names.1));
            if is_invited || participant.link.is_some() || participant.registered_at.is_some() {
                self.put_participant(Participant { status: ParticipantStatus::Invited, ..participant });
                if self.cluster_version() >= 3 {
                    self.delete_unsent_files_of(meeting, id);
                }
            } else {
                self.remove_participant(meeting, id);
            }
            return;
        }
        participant.status = if reason.is_some() { ParticipantStatus::Removed } else { ParticipantStatus::Left };
        // Cluster version 2 does not store who wrote a caption.
        if reason.is_some() && self.cluster_version() >= 3 {
            participant.removals = participant.removals.saturating_add(1);
        }
        let departure = match (reason, participant.lost) {
            (Some(_), _) => Departure::Removed,
            (None, Some(_)) => Departure::TimedOut,
            (None, None) => Departure::Left,
        };
        participant.departure = participant.departure.or(Some(departure)).filter(|_| self.cluster_version() >= 4);
        participant.session = None;
        participant.lost = None;
        participant.hand_raised_at = None;
        participant.spotlighted_at = None;
        (participant.may_unmute, participant.may_use_camera, participant.stage) = (false, false, None);
        self.drop_stale_link(&mut participant);
        if is_visible {
            participant.left_at = Some(self.now);
        }
        if reason.is_some() {
            self.remove_stream_targets_of(&participant);
        }
        let is_second = participant.device.is_second();
        self.put_participant(participant);
        if is_second {
            self.update_device_link(meeting, id);
        }
        self.end_annotation(meeting, id);
        if reason.is_some() {
            // Delete unsent files, which hosts can't see but which would still count against the storage quota.
            self.delete_unsent_files_of(meeting, id);
        }
        if is_visible {
            self.note_if_empty(meeting);
            self.clear_stage_after_visitors(meeting);
            let (kind, event) = match reason {
                Some(reason) => (
                    EventKind::ParticipantRemoved { meeting, participant: id, reason: reason.to_owned() },
                    WebhookEvent::ParticipantRemoved,
                ),
                None => (EventKind::ParticipantLeft { meeting, participant: id }, WebhookEvent::ParticipantLeft),
            };
            self.emit(kind);
            self.notify_of_participant(event, meeting, id);
        }
    }

    pub(crate) fn check_participant(&self, participant: &Participant) -> Result<(), String> {
        let id = participant.id;
        let by_address = participant
            .email
            .as_ref()
            .is_none_or(|email| self.participant_at(participant.meeting, email).is_some_and(|found| found.id == id));
        ensure(by_address, || format!("{id} has a unique email address in the meeting"))?;
        let connected = participant.status == ParticipantStatus::Connected;
        let reconnecting = participant.status == ParticipantStatus::Reconnecting;
        ensure(participant.session.is_some() == connected, || {
            format!("{id} is connected if and only if they have a session")
        })?;
        ensure(participant.lost.is_some() == reconnecting, || {
            format!("{id} has a lost session if and only if they are reconnecting")
        })?;
        let stands_in = participant.role == Role::CoHost && (connected || reconnecting);
        ensure(participant.succession.is_none() || stands_in, || {
            format!("{id} stands in for a host only as a co-host, and while others can see them")
        })?;
        let waits = matches!(
            participant.status,
            ParticipantStatus::Waiting | ParticipantStatus::Joining | ParticipantStatus::Left
        );
        ensure(participant.wait.is_none() || waits, || {
            format!("{id} has a waiting client only while waiting, joining or after leaving")
        })?;
        let meeting = self.meetings.get(&participant.meeting).ok_or_else(|| format!("{id} belongs to a meeting"))?;
        ensure(participant.reverts_to.is_none() || is_live(meeting), || {
            format!("{id} has a temporary role only while the meeting is live")
        })?;
        let Some(session) = &participant.session else { return Ok(()) };
        ensure(self.is_current(session.node, session.node_epoch), || {
            format!("{id} is served by a current node epoch")
        })?;
        ensure(session.tracks.iter().all(|track| allows(meeting.features, track.source)), || {
            format!("{id} publishes only sources that the meeting allows")
        })?;
        ensure(self.withhold_tracks(&mut participant.clone()).is_empty(), || {
            format!("{id} publishes nothing that attendees are not permitted to publish")
        })
    }

    pub(crate) fn correct_participants(&mut self, to: Timestamp) {
        let late = self.participants.values().filter(|one| latest(one) > to);
        let late: Vec<Participant> = late.map(|one| Participant::clone(one)).collect();
        for participant in late {
            let limit = |at: Option<Timestamp>| at.map(|at| at.min(to));
            let session = participant.session.clone().map(|mut session| {
                session.opened_at = session.opened_at.min(to);
                session
            });
            self.put_participant(Participant {
                added_at: participant.added_at.min(to),
                joined_at: limit(participant.joined_at),
                left_at: limit(participant.left_at),
                lapsed_at: limit(participant.lapsed_at),
                session,
                lost: participant.lost.map(|lost| LostSession { at: lost.at.min(to), ..lost }),
                hand_raised_at: limit(participant.hand_raised_at),
                spotlighted_at: limit(participant.spotlighted_at),
                awaited_since: limit(participant.awaited_since),
                asked_for_help_at: limit(participant.asked_for_help_at),
                succession: participant.succession.map(|one| Succession { since: one.since.min(to), ..one }),
                ..participant
            });
        }
    }
}

/// Notes why a participant is about to leave, if that does not follow from their record.
pub(crate) fn departing(mut participant: Participant, why: Departure) -> Participant {
    if is_visible(&participant) {
        participant.departure = Some(why);
    }
    participant
}

pub(crate) fn new_participant(
    meeting: MeetingId,
    id: ParticipantId,
    user: Option<&UserId>,
    role: Role,
    now: Timestamp,
) -> Participant {
    Participant {
        id,
        meeting,
        user: user.cloned(),
        email: None,
        name: String::new(),
        role,
        status: ParticipantStatus::Invited,
        device: Device::default(),
        added_at: now,
        joined_at: None,
        left_at: None,
        departure: None,
        session: None,
        wait: None,
        lost: None,
        ended: None,
        predecessor: None,
        activity: Activity::default(),
        hand_raised_at: None,
        spotlighted_at: None,
        attributes: BTreeMap::new(),
        awaited_since: None,
        succession: None,
        reverts_to: None,
        may_unmute: false,
        may_use_camera: false,
        link: None,
        stage: None,
        may_caption: false,
        muted: BTreeSet::new(),
        was_removed: false,
        removals: 0,
        revoked: Vec::new(),
        is_erased: false,
        blocked_as: Vec::new(),
        is_blocked_before_entry: false,
        stays_hidden: false,
        room: None,
        assigned_room: None,
        asked_for_help_at: None,
        sent_to_wait_in: None,
        lapsed_at: None,
        registered_at: None,
        revision: 0,
    }
}

/// The latest time in a participant record.
fn latest(participant: &Participant) -> Timestamp {
    let session = participant.session.as_ref().map(|session| session.opened_at);
    let times = [
        Some(participant.added_at),
        Some(participant.activity.counted),
        participant.joined_at,
        participant.left_at,
        participant.lapsed_at,
        session,
        participant.lost.map(|lost| lost.at),
        participant.hand_raised_at,
        participant.spotlighted_at,
        participant.awaited_since,
        participant.asked_for_help_at,
        participant.succession.map(|succession| succession.since),
    ];
    times.into_iter().flatten().max().unwrap_or_default()
}
