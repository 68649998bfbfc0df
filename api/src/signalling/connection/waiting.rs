//! Clients that wait for a host or for the start of the meeting.

use super::Connection;
use crate::features::moderation::view::message_in;
use crate::hub::Interest;
use crate::signalling::admission::WaitingClient;
use crate::signalling::waiting::describe;

impl<Tx, Rx> Connection<Tx, Rx> {
    /// Puts the client into the waiting state, and tells it why.
    pub(super) fn wait(&mut self, waiting: WaitingClient) {
        // Subscribe before reading the state, so that no change is missed.
        self.subscription = Some(self.app.hub.subscribe(waiting.grant.meeting, Interest::AnyChange));
        self.waiting = Some(waiting);
        if self.still_waits() {
            self.tell_waiting();
        }
    }

    /// Whether the client is waiting to be admitted. This relies on the subscription being unset from admission until
    /// the client has a session or becomes a standby.
    pub(super) fn waits(&self) -> bool {
        let is_subscribed = self.subscription.is_some() && self.stands_by.is_none();
        self.waiting.is_some() && is_subscribed && !self.session.awaits_join()
    }

    /// Whether a waiting client still has to wait. If not, this starts its join.
    pub(super) fn still_waits(&mut self) -> bool {
        let Some(waiting) = &self.waiting else { return false };
        let outcome = waiting.still_waits(&self.app.directory().read_local());
        if outcome == Ok(true) {
            return true;
        }
        self.subscription = None;
        self.enqueue(outcome.map(|_| waiting.entry()));
        false
    }

    /// Sends the `waiting` push.
    pub(super) fn tell_waiting(&mut self) {
        let Some(waiting) = &self.waiting else { return };
        let waiting = describe(&self.app, waiting, self.address);
        self.read_message.clone_from(&waiting.message);
        self.session.handle_waiting(waiting);
    }

    /// Starts the client's join once it is allowed, and immediately forwards new waiting room messages.
    pub(super) fn check_waiting_room(&mut self) {
        if !self.still_waits() {
            return;
        }
        let Some(waiting) = &self.waiting else { return };
        if message_in(&self.app.directory().read_local(), waiting.grant.meeting) != self.read_message {
            self.tell_waiting();
        }
    }
}
