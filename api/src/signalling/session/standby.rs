//! Sessions that continue elsewhere, and connections that are opened ahead of a join or a move.

use plenary_protocol::{MoveReason, ProtocolError, Push, Reply, Resumption, StandbyNode};

use super::{Awaits, PendingReply, Preparation, Session};

impl Session {
    /// Handles the result of a `prepare` request.
    pub(crate) fn handle_prepared(&mut self, decided: Result<Reply, ProtocolError>) {
        self.preparation = if decided.is_ok() { Preparation::AwaitsOffer } else { Preparation::Over };
        self.resolve(Awaits::StandBy, decided.unwrap_or_else(Reply::Error));
    }

    /// Whether the client has sent `prepare`, and no `join` yet.
    pub(crate) const fn is_preparing(&self) -> bool {
        matches!(self.preparation, Preparation::AwaitsOffer | Preparation::Offered)
    }

    /// Handles the result of a `stand_by` request. On success, `decided` is this node's id.
    pub(crate) fn handle_standing_by(&mut self, decided: Result<u64, ProtocolError>, entry: Option<u64>) {
        if decided.is_ok() {
            (self.stands_by, self.is_asked_to_move) = (true, false);
        }
        self.resolve(Awaits::StandBy, decided.map_or_else(Reply::Error, |node| Reply::StandingBy { node, entry }));
    }

    /// Handles a prepared media session that was refused or has ended. Its offers will never be answered, so later
    /// replies must not wait for them.
    pub(crate) fn handle_unprepared(&mut self, fault: &ProtocolError) {
        let is_open = |pending: &&mut PendingReply| pending.awaits == Awaits::Answer && pending.reply.is_none();
        for pending in self.pending_replies.iter_mut().filter(is_open) {
            pending.reply = Some(Reply::Error(fault.clone()));
        }
        self.send_replies();
    }

    /// Handles a new ticket or list of standby nodes.
    pub(crate) fn handle_standbys(&mut self, resumption: Resumption) {
        self.push(Push::Standbys(resumption));
    }

    /// Asks the client to resume its session on another node or, for a standby connection, on this node. In the latter
    /// case, the client has to join before the deadline.
    pub(crate) fn handle_move(&mut self, reason: MoveReason, to: Option<StandbyNode>) {
        self.is_asked_to_move = true;
        self.push(Push::Move { reason, to });
    }

    /// Cancels a request to move, because it is no longer necessary or has timed out.
    pub(crate) const fn handle_stay(&mut self) {
        self.is_asked_to_move = false;
    }
}
