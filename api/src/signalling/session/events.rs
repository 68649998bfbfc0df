//! Converts the events of a meeting to pushes.

use plenary_directory::model::{ChatReader, MeetingStatus, ParticipantId, ParticipantStatus, SessionId};
use plenary_directory::state::{Ballot, EventKind, RosterEntry, State};
use plenary_protocol::{MeetingState, Push, RosterChange};

use super::chat::ChatPushes;
use super::{Output, Session};
use crate::features::captions::view::captions_push;
use crate::features::meetings::view::meeting_state;
use crate::features::participants::view::member_of;
use crate::features::reactions::view::reactions_of;
use crate::hub::{RosterView, SharedEvent};
use crate::ports::media::source_name;
use crate::signalling::activities::ChangedActivities;
use crate::signalling::wire::lists_of;

/// Why a session is no longer its participant's current session.
#[derive(Debug, Clone, Copy)]
enum SessionEnd<'a> {
    /// The participant has opened another session.
    Replaced,
    /// The node of the session was declared down.
    Lost,
    /// The client has resumed this session elsewhere.
    Superseded,
    /// The participant left through another connection, or a host removed them for this reason.
    Removed(Option<&'a str>),
}

impl Session {
    /// Handles events of the meeting.
    pub(crate) fn handle_events<'a>(&mut self, events: impl IntoIterator<Item = &'a SharedEvent>) {
        let mut changes = Vec::new();
        let mut revision = self.revision;
        let mut status = None;
        let mut session_end = None;
        let mut audience = None;
        let mut pushes = Vec::new();
        let mut chat = ChatPushes::default();
        let mut lists = false;
        let mut activities = ChangedActivities::default();
        for shared in events {
            let event = &shared.event;
            if event.revision <= self.revision {
                continue;
            }
            revision = event.revision;
            match &event.kind {
                EventKind::ParticipantChanged { entry, .. } => {
                    if self.identity().is_some_and(|(_, me, _)| me == entry.participant) {
                        self.set_host(entry.role.can_moderate());
                        lists |= std::mem::replace(&mut self.room, entry.room) != entry.room;
                        // A webinar asks for consent only on stage.
                        lists |= self.roster.as_ref().is_some_and(RosterView::is_webinar);
                        lists |= self.savings.follow_record();
                    }
                    session_end = session_end.or_else(|| self.session_end_of(event.revision, entry));
                    changes.push(RosterChange::Set { member: member_of(entry, |id| shared.is_unverified(id)) });
                }
                EventKind::ParticipantLeft { participant, .. } => {
                    changes.push(self.participant_left(revision, *participant, None, &mut session_end));
                }
                EventKind::ParticipantRemoved { participant, reason, .. } => {
                    changes.push(self.participant_left(revision, *participant, Some(reason), &mut session_end));
                }
                EventKind::ParticipantsInvited { .. } if self.is_restricted() => {}
                EventKind::ParticipantsInvited { names, .. } => pushes.push(Push::Invited { names: names.clone() }),
                EventKind::MessageSent { .. }
                | EventKind::MessageChanged { .. }
                | EventKind::MessageReactionsChanged { .. } => {
                    if let Some((_, me, _)) = self.identity() {
                        chat.add(shared, ChatReader { participant: Some(me), room: self.room });
                    }
                }
                EventKind::MeetingChanged { status: now, .. } => (status, lists) = (Some(*now), true),
                EventKind::AudienceChanged { size, .. } => audience = Some(*size),
                EventKind::WaitingChanged { .. }
                | EventKind::ListChanged { .. }
                | EventKind::RecordingsChanged { .. }
                | EventKind::StreamChanged { .. }
                | EventKind::LiveCaptionsChanged { .. } => lists = true,
                EventKind::CaptionsAdded { captions, .. } => {
                    pushes.extend(captions_push(event.revision, captions, self.room, |id| shared.is_unverified(id)));
                }
                EventKind::CaptionsChanged { .. } => pushes.push(Push::CaptionsChanged),
                EventKind::MuteRequested { participant, source, muted, .. } => {
                    if self.identity().is_some_and(|(_, me, _)| me == *participant) {
                        pushes.push(Push::Mute { source: source_name(*source), muted: *muted });
                    }
                }
                EventKind::AllMuted { source, host, .. } => {
                    let me = self.identity().map(|(_, me, _)| me);
                    if host.is_none_or(|(host, room)| room == self.room && Some(host) != me) {
                        pushes.push(Push::MuteAll { source: source_name(*source) });
                    }
                }
                EventKind::Reacted { room, reactions, .. } => {
                    if *room == self.room {
                        pushes.push(reactions_of(reactions));
                    }
                }
                EventKind::PollChanged { poll, .. } => activities.add(Ballot::Poll(*poll)),
                EventKind::QuestionChanged { question, .. } => activities.add(Ballot::Question(*question)),
                EventKind::Voted { ballot, voters, .. } => {
                    let me = self.identity().map(|(_, me, _)| me);
                    if voters.iter().any(|(at, voter)| *at > self.revision && Some(*voter) == me) {
                        activities.add(*ballot);
                    } else {
                        activities.add_votes_of_others(*ballot);
                    }
                }
                EventKind::NodeChanged { .. } | EventKind::NewObjectDeleted { .. } => {}
            }
        }
        self.revision = revision;
        if matches!(session_end, Some(SessionEnd::Superseded)) {
            // The client keeps receiving notifications until it closes this connection.
            session_end = None;
            self.handle_superseded();
        }
        if !changes.is_empty() && session_end.is_none() && self.roster.is_none() {
            self.push(Push::Roster { revision, reset: false, total: None, changes });
        }
        if session_end.is_none() {
            self.push_large_roster();
            pushes.into_iter().for_each(|push| self.push(push));
            chat.into_pushes().for_each(|push| self.push_shared(push));
        }
        // These are read from the latest state, which may have content from after the removal.
        let is_removed = matches!(session_end, Some(SessionEnd::Removed(_)));
        if lists && !is_removed {
            self.outputs.push_back(Output::Lists);
        }
        if !activities.is_empty() && !is_removed {
            self.outputs.push_back(Output::Activities(Some(activities)));
        }
        if let (Some(size), None) = (audience, session_end) {
            self.push(Push::Audience { size });
        }
        // The end of a meeting also removes all participants. The client must learn that the meeting ended, not that
        // it was removed.
        if let Some(status) = status {
            self.meeting_changed(status);
        }
        if let Some(end) = session_end {
            self.end(end);
        }
    }

    pub(super) fn push_large_roster(&mut self) {
        if let Some(push) = self
            .roster
            .as_mut()
            .and_then(|roster| roster.push(self.roster_limit, self.roster_search.as_deref(), self.revision))
        {
            self.push_shared(push);
        }
    }

    /// Closes the session for this reason, or lets the client close it.
    fn end(&mut self, end: SessionEnd<'_>) {
        match end {
            SessionEnd::Replaced => self.handle_replaced(),
            SessionEnd::Lost => {
                self.close("media_failed", "the cluster lost the connection to this session: join again", true, false);
            }
            SessionEnd::Superseded => self.handle_superseded(),
            SessionEnd::Removed(None) => self.close("removed", "you are no longer in the meeting", true, false),
            SessionEnd::Removed(Some(reason)) => {
                let why = if reason.is_empty() { String::new() } else { format!(": {reason}") };
                self.close("removed", format!("a host removed you from the meeting{why}"), false, false);
            }
        }
    }

    /// Ends the session if it is no longer its participant's current session. Returns whether the session continues.
    pub(super) fn check_record(&mut self, state: &State) -> bool {
        let Some((meeting, me, mine)) = self.identity() else { return false };
        let status = state.listed_meeting(meeting).map(|record| record.status);
        if !matches!(status, Some(MeetingStatus::Live | MeetingStatus::Paused)) {
            // The end of the meeting has removed everyone.
            self.meeting_changed(status);
            return false;
        }
        if self.is_viewer || state.revision() < self.resumed_at {
            return true;
        }
        let record = state.participant(meeting, me);
        let end = match record.map(|record| (&record.session, record.status)) {
            Some((Some(now), _)) if now.id == mine => return true,
            Some((Some(_), _)) if self.is_continued(record.and_then(|record| record.predecessor)) => {
                SessionEnd::Superseded
            }
            Some((Some(_), _)) => SessionEnd::Replaced,
            Some((None, ParticipantStatus::Reconnecting)) => SessionEnd::Lost,
            Some((None, ParticipantStatus::Removed)) => SessionEnd::Removed(Some("")),
            Some((None, _)) | None => SessionEnd::Removed(None),
        };
        self.end(end);
        matches!(end, SessionEnd::Superseded)
    }

    /// Whether the participant's current session is this client's own continuation of this session. `predecessor` is
    /// the session that the current one replaced.
    fn is_continued(&self, predecessor: Option<SessionId>) -> bool {
        match predecessor {
            Some(before) => self.identity().is_some_and(|(.., mine)| before == mine || before.succeeds(mine)),
            // While the cluster has a Plenary 0.1 node, the directory does not record predecessors.
            None => self.is_asked_to_move,
        }
    }

    /// Handles a resume that came too late. The client's own next resume, or an attempt that it gave up, may
    /// have been committed first.
    pub(super) fn handle_overtaken(&mut self, state: &State) {
        let is_own = self.identity().is_some_and(|(meeting, me, mine)| {
            state.participant(meeting, me).is_some_and(|record| {
                let last = record.session.as_ref().map(|open| open.id).or_else(|| record.lost.map(|lost| lost.id));
                record.predecessor == Some(mine)
                    || last.into_iter().chain(record.predecessor).any(|id| id.succeeds(mine))
            })
        });
        if is_own {
            self.handle_superseded();
        } else {
            self.handle_replaced();
        }
    }

    fn handle_superseded(&mut self) {
        if !std::mem::replace(&mut self.is_superseded, true) {
            self.outputs.push_back(Output::Superseded);
        }
    }

    /// Handles missed events by sending the complete state of the meeting.
    pub(crate) fn handle_reset(&mut self, state: &State) {
        let Some((meeting, me, _)) = self.identity().filter(|_| self.check_record(state)) else { return };
        self.revision = state.revision();
        if self.roster.is_none() {
            let members = state.roster(meeting).map(|entry| member_of(&entry, |id| state.is_unverified(meeting, id)));
            let changes = members.map(|member| RosterChange::Set { member }).collect();
            self.push(Push::Roster { revision: self.revision, reset: true, changes, total: None });
        }
        self.push_large_roster();
        self.push(Push::Audience { size: state.audience(meeting) });
        let record = state.participant(meeting, me);
        self.is_host = record.is_some_and(|me| me.role.can_moderate());
        self.room = record.and_then(|me| me.room);
        self.handle_lists(lists_of(state, meeting, me, self.is_host));
        self.review_savings(state);
        self.request_activities();
        self.meeting_changed(state.listed_meeting(meeting).map(|record| record.status));
    }

    /// Whether a change to the participant ends this client's session, and why.
    fn session_end_of(&self, revision: u64, entry: &RosterEntry) -> Option<SessionEnd<'static>> {
        let (_, _, mine) = self.identity().filter(|(_, me, _)| *me == entry.participant)?;
        match entry.session {
            // In a batch, events about the old session can have the revision of the new one.
            _ if revision <= self.resumed_at => None,
            Some(now) if now == mine => None,
            Some(_) if self.is_continued(entry.continues) => Some(SessionEnd::Superseded),
            Some(_) => Some(SessionEnd::Replaced),
            None => Some(SessionEnd::Lost),
        }
    }

    /// Handles a participant who left or was removed. This can be the client's own participant.
    fn participant_left<'e>(
        &self,
        revision: u64,
        who: ParticipantId,
        reason: Option<&'e str>,
        session_end: &mut Option<SessionEnd<'e>>,
    ) -> RosterChange {
        // Up to the registration of a resumed session, the result of that registration decides whether it has ended.
        if self.identity().is_some_and(|(_, me, _)| me == who) && revision > self.resumed_at {
            session_end.get_or_insert(SessionEnd::Removed(reason));
        }
        RosterChange::Left { id: who.to_string() }
    }

    fn meeting_changed(&mut self, status: Option<MeetingStatus>) {
        let state = status.map_or(MeetingState::Ended, meeting_state);
        self.push(Push::Meeting { state });
        // `Scheduled` also counts as ended, because a recurring meeting returns to that state when it ends.
        if matches!(state, MeetingState::Ended | MeetingState::Scheduled) {
            self.close("meeting_ended", "the meeting has ended", false, false);
        }
    }
}
