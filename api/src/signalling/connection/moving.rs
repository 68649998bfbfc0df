//! Clients that move to another node, and standby connections of clients on other nodes.

use plenary_directory::model::{NodeId, SessionId};
use plenary_directory::state::Command;
use plenary_protocol::{ErrorCode, MoveReason, ProtocolError, Resumption, StandbyNode};
use uuid::Uuid;

use super::{Connection, JOIN_TIMEOUT, now};
use crate::balance::clients::{Order, Presence};
use crate::hub::Interest;
use crate::signalling::ForwardedId;
use crate::signalling::admission::{node_full, node_stopping, verify_ticket};
use crate::signalling::resume::{SUPERSEDED_TIMEOUT, must_move, resumption, standby, standbys, standbys_of_meeting};
use crate::signalling::session::Admission;
use crate::signalling::wire::error;

/// The first cluster version in which a standby tells its client which node forwards the connection.
const ENTRY_SINCE_VERSION: u8 = 4;

impl<Tx, Rx> Connection<Tx, Rx> {
    /// Registers the client, so that it is asked to move before the node stops. Internal clients can't move.
    pub(super) fn register_presence(&mut self) {
        let (clients, is_movable) = (&self.app.clients, self.permits.is_some());
        let forwarded = self.forwarded.map(|id| id.0);
        self.presence.get_or_insert_with(|| clients.add(is_movable, forwarded));
    }

    /// Registers a client whose session has opened, and completes what it needs to continue elsewhere.
    pub(super) fn register_session(&mut self, admission: &mut Admission) {
        self.register_presence();
        if let Some(presence) = self.presence.as_ref().filter(|_| self.app.services.loads.keeps_rooms_together()) {
            presence.enter(admission.meeting, admission.participant);
        }
        // LiveKit's clients drive their own media, and can't move without a gap.
        if let Some(presence) = self.presence.as_ref().filter(|_| self.media_owner.is_none()) {
            presence.set_session(admission.session);
        }
        admission.joined.resume = admission.joined.resume.take().map(|resumption| self.announce(resumption));
    }

    /// Adds what depends on how the client has reached this node, and remembers the standbys.
    fn announce(&mut self, resumption: Resumption) -> Resumption {
        self.standbys.clone_from(&resumption.standbys);
        let names_entry = self.app.directory().read_local().cluster_version() >= ENTRY_SINCE_VERSION;
        let preferred = resumption.preferred.filter(|_| names_entry).map(|node| self.reachable(node));
        let serving = self.forwarded.and_then(|_| self.target(self.app.media().node().0));
        Resumption { preferred, serving: serving.map(|node| self.reachable(node)), ..resumption }
    }

    fn target(&self, node: NodeId) -> Option<StandbyNode> {
        self.app.directory().read_local().node(node).map(|node| standby(node, self.address))
    }

    fn current_standbys(&self, session: SessionId) -> Vec<StandbyNode> {
        let shared = self.opened.and_then(|(meeting, ..)| standbys_of_meeting(&self.app, meeting, self.address));
        shared.unwrap_or_else(|| standbys(&self.app, session, self.address))
    }

    /// Handles a session that the client has resumed on another connection.
    pub(super) fn superseded(&mut self) {
        self.superseded_until = Some(now() + SUPERSEDED_TIMEOUT);
        let is_gathered = self.asked_to_move_at.is_some() && self.presence.as_ref().is_some_and(Presence::is_gathered);
        let Some((meeting, participant, _)) = self.opened.filter(|_| is_gathered) else { return };
        let app = self.app.clone();
        self.app.sessions.spawn(async move {
            let command = Command::ForgetMove { meeting, participant, from: app.media().node().0 };
            if let Err(error) = app.directory().propose(Some(meeting), command).await {
                tracing::debug!(%error, "a planned move stays recorded as a lost connection");
            }
        });
    }

    /// Carries out an order to move or to close.
    pub(super) fn follow(&mut self, order: Order) {
        match order {
            Order::Stay => {
                self.asked_to_move_at = None;
                self.session.handle_stay();
            }
            Order::Move { reason: MoveReason::Overloaded, .. } => self.move_to_less_loaded_node(),
            Order::Move { reason, attempt } => {
                let waits = self.waiting.as_ref().map(|waiting| waiting.id);
                let Some(session) = self.opened.map(|(.., session)| session).or(waits) else { return };
                let mut nodes = self.current_standbys(session);
                let to = (!nodes.is_empty()).then(|| nodes.swap_remove(attempt % nodes.len()));
                self.ask_to_move(reason, to);
            }
            // Released clients know no other reason for a move that is optional.
            Order::Shed(node) | Order::Gather(node) => self.ask_to_move(MoveReason::Overloaded, self.target(node)),
            Order::Reconnect => {
                let stays = self.app.services.loads.keeps_rooms_together() && !self.app.clients.is_draining();
                self.ask_to_move(MoveReason::Draining, self.target(self.app.media().node().0).filter(|_| stays));
            }
            Order::Close => {
                self.is_sent_away = true;
                self.session.handle_shutdown();
            }
        }
    }

    /// Asks the client to move to a much less loaded node, if there is one.
    fn move_to_less_loaded_node(&mut self) {
        let Some((meeting, participant, _)) = self.opened else { return };
        let (loads, state) = (&self.app.services.loads, self.app.directory().read_local());
        let Some(node) = loads.migration_target(&state, self.app.media().node().0, Some(meeting)) else { return };
        loads.expect(meeting, participant, node);
        self.ask_to_move(MoveReason::Overloaded, self.target(node));
    }

    fn ask_to_move(&mut self, reason: MoveReason, to: Option<StandbyNode>) {
        self.asked_to_move_at = Some(now());
        self.session.handle_move(reason, to.map(|to| self.reachable(to)));
    }

    /// Gives the node that the client is sent to a URL that the client can use.
    pub(super) fn reachable(&self, to: StandbyNode) -> StandbyNode {
        let Some(site) = &self.site else { return to };
        StandbyNode { node: to.node, url: site.node_url(&self.app, to.node, to.url) }
    }

    /// The error for a join after the drain deadline. It names another node, because the site's URL may lead here again.
    pub(super) fn closed_to_joins(&self) -> ProtocolError {
        // A fresh session id spreads the clients over the other nodes.
        let to = standbys(&self.app, SessionId::from_uuid(Uuid::now_v7()), self.address).into_iter().next();
        ProtocolError { to, ..node_stopping() }
    }

    /// Makes this connection a standby for the session that the ticket was issued for.
    pub(super) fn stand_by(&mut self, ticket: &str) {
        let verified = verify_ticket(&self.app, ticket);
        let decided = verified.and_then(|ticket| {
            if self.app.clients.is_draining() {
                return Err(node_stopping());
            }
            if let Some(permits) = &mut self.permits {
                permits.set_standing_by(&self.app.connections, self.address).map_err(|_| node_full())?;
            }
            self.subscription =
                Some(self.app.hub.subscribe(ticket.grant.meeting, Interest::Participant(ticket.grant.participant)));
            match &mut self.prepared {
                Some(prepared) if self.stands_by.is_some() && prepared.belongs_to(&ticket.grant) => {
                    prepared.renew(now())
                }
                Some(_) => {
                    (self.prepared, self.events) = (None, None);
                    let message = "you are now standing by for another session: send the offer again";
                    self.session.handle_unprepared(&error(ErrorCode::NotJoined, message));
                }
                None => {}
            }
            // The TURN server of the client's current node fails together with that node.
            let ice_servers = self.app.ice_servers(&ticket.grant.participant);
            if !ice_servers.is_empty() {
                self.session.handle_ice_servers(ice_servers);
            }
            self.node_exit = self.app.services.peers.exit_of(ticket.node);
            self.stands_by = Some(ticket);
            Ok(self.app.media().node().0.number())
        });
        self.session.handle_standing_by(decided, self.forwarded.and_then(ForwardedId::entry).map(NodeId::number));
        self.check_standby();
    }

    /// Asks the client to move here if its session on another node is lost.
    pub(super) fn check_standby(&mut self) {
        let Some(ticket) = &self.stands_by else { return };
        if let Some(reason) = must_move(&self.app.directory().read_local(), ticket) {
            self.call_client(reason);
        }
    }

    /// Asks only once: the client will either continue on this connection or send another ticket.
    pub(super) fn call_client(&mut self, reason: MoveReason) {
        (self.stands_by, self.node_exit, self.subscription) = (None, None, None);
        self.join_by = now() + JOIN_TIMEOUT;
        self.session.handle_move(reason, None);
    }

    /// Sends the list of standby nodes to the client if it has changed.
    pub(super) fn refresh_standbys(&mut self) {
        let Some((_, _, session)) = self.opened else { return };
        if self.current_standbys(session) != self.standbys {
            self.renew_resumption();
        }
    }

    /// Shared standbys depend on loads, so clients that joined at different times would otherwise disagree.
    pub(super) fn refresh_shared_standbys(&mut self) {
        if self.app.services.loads.keeps_rooms_together() {
            self.refresh_standbys();
        }
    }

    pub(super) fn renew_resumption(&mut self) {
        if let (Some((_, _, session)), Some((grant, _))) = (self.opened, &self.granted) {
            let resumption = resumption(&self.app, grant, session, self.address);
            let resumption = self.announce(resumption);
            self.session.handle_standbys(resumption);
        }
    }
}
