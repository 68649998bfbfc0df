//! Keeps the credentials of a client valid for as long as it has access to the meeting.

use std::time::Duration;

use plenary_directory::model::{MeetingId, Message, ParticipantId, ParticipantStatus};
use plenary_directory::state::{EventKind, State, Viewer};

use super::{Connection, now};
use crate::app::App;
use crate::auth::Grant;
use crate::auth::turn::RENEW_AFTER;
use crate::signalling::admission::running_meeting;

/// False for changes to a message from a time that the participant may not see.
pub(super) fn may_receive(app: &App, meeting: MeetingId, me: ParticipantId, event: &EventKind) -> bool {
    let sees = |state: &State, message: &Message| {
        // Viewers have no record of their arrival, but must still take a deleted message off their screens.
        let is_retraction = message.deleted_by.is_some() && state.participant(meeting, me).is_none();
        // The first check spares all other sessions the search for their periods.
        state.may_read_message(meeting, Some(me), message)
            && Viewer::in_call(state, meeting, me, |one| {
                is_retraction && one.periods.contain(message.sent_at) || one.sees(state, message)
            })
    };
    if let EventKind::MessageChanged { message, .. } = event {
        sees(&app.directory().read_local(), message)
    } else if let EventKind::MessageReactionsChanged { message, .. } = event {
        let state = app.directory().read_local();
        state.message(meeting, *message).is_none_or(|(_, message)| sees(&state, message))
    } else {
        true
    }
}

impl<Tx, Rx> Connection<Tx, Rx> {
    /// Closes the session of a viewer, an encoder or a player whose person has lost access. No event says so.
    pub(super) fn check_person(&mut self) {
        let Some((grant, _)) = self.granted.as_ref().filter(|(grant, _)| grant.is_indirect()) else { return };
        let state = self.app.directory().read_local();
        // The end of a meeting closes the session with its own reason.
        let Ok(meeting) = running_meeting(&state, grant.meeting) else { return };
        // Thousands of viewers can't each search the invitations for every event.
        let revisions = Some(grant.revisions(&state, meeting));
        if std::mem::replace(&mut self.checked_revisions, revisions) == revisions {
            return;
        }
        let belongs = grant.owner.as_ref().is_some_and(|owner| owner.user.standing(&state, meeting).belongs());
        let was_uninvited = std::mem::replace(&mut self.is_member, belongs) && !belongs;
        if was_uninvited || grant.audience && grant.is_revoked(&state) || grant.check_person(&state, meeting).is_err() {
            self.session.handle_removed();
        }
    }

    /// Sends a new room token to the client. The renewal period is not extended while the client waits for the next
    /// occurrence with a token from an earlier occurrence.
    pub(super) fn refresh_token(&mut self, grant: Grant) {
        let grant = Grant { inside: grant.inside || self.opened.is_some(), ..grant };
        let (state, time) = (self.app.directory().read_local(), self.app.services.clock.now());
        let record = state.participant(grant.meeting, grant.participant);
        let has_left = self.opened.is_none() && record.is_some_and(|one| one.status == ParticipantStatus::Left);
        let next = if has_left { grant.renewed(&state, time) } else { Some(grant.clone().extended(&state, time)) };
        if let Some(token) = next.as_ref().and_then(|next| self.app.tokens.issue_room(next, time).ok()) {
            self.session.handle_token(token);
        }
        self.granted = Some((next.unwrap_or(grant), now()));
    }

    /// Sends a new room token and a new ticket to a client that has joined or is waiting.
    pub(super) fn refresh_token_and_ticket(&mut self) {
        if let Some((grant, _)) = self.granted.take() {
            self.refresh_token(grant);
            self.renew_resumption();
        }
    }

    /// Sends everything that the cluster's keys sign to a client that has joined or is waiting.
    pub(super) fn handle_new_keys(&mut self) {
        self.refresh_token_and_ticket();
        if let Some((grant, _)) = self.granted.as_ref().filter(|_| self.app.settings.built_in_turn.is_some()) {
            self.session.handle_ice_servers(self.app.ice_servers(&grant.participant));
        }
    }

    /// Sends new TURN credentials to the client well before the old ones expire.
    pub(super) fn refresh_turn_credentials(&mut self) {
        let Some((_, participant, _)) = self.opened else { return };
        let now = self.app.services.clock.now();
        if Duration::from_millis(now.millis_since(self.turn_credentials_at)) < RENEW_AFTER {
            return;
        }
        self.turn_credentials_at = now;
        let ice_servers = self.app.ice_servers(&participant);
        if !ice_servers.is_empty() {
            self.session.handle_ice_servers(ice_servers);
        }
    }
}
