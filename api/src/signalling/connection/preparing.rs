//! Clients that connect their media before they join.

use plenary_directory::model::{MeetingId, NodeId};
use plenary_directory::state::Rejection;
use plenary_protocol::{ProtocolError, Reply};

use super::{Connection, now};
use crate::input;
use crate::ports::media::MediaCommand;
use crate::signalling::admission::{node_full, node_stopping, running_meeting};
use crate::signalling::prepared::{PreparedSession, TIMEOUT};
use crate::signalling::resume::standby;
use crate::signalling::wire::rejected;

impl<Tx, Rx> Connection<Tx, Rx> {
    /// Keeps the connection open for a join that is about to come.
    pub(super) async fn prepare(&mut self, meeting: &str) {
        let decided = match self.accept_preparation(meeting) {
            Ok(meeting) => {
                let node = self.app.assign_node(meeting).await;
                Ok(self.preferable_nodes(meeting, node))
            }
            Err(fault) => Err(fault),
        };
        self.session.handle_prepared(decided);
    }

    fn accept_preparation(&mut self, meeting: &str) -> Result<MeetingId, ProtocolError> {
        let meeting = input::id::<MeetingId>(meeting).ok_or_else(|| rejected(Rejection::MeetingNotFound))?;
        let state = self.app.directory().read_local();
        running_meeting(&state, meeting)?;
        if let Some(permits) = &mut self.permits {
            permits.set_preparing(&self.app.connections, self.address).map_err(|_| node_full())?;
        }
        (self.prepares_for, self.join_by) = (Some(meeting), now() + TIMEOUT);
        self.media_setup.is_optional = true;
        Ok(meeting)
    }

    /// The reply to `prepare`, which names the nodes that the client may prefer to this one.
    fn preferable_nodes(&self, meeting: MeetingId, room_node: Option<NodeId>) -> Reply {
        let (state, (this, _)) = (self.app.directory().read_local(), self.app.media().node());
        let describe = |node| Some(standby(state.node(node)?, self.address));
        let others = self.app.services.loads.other_zones(&state, this, meeting).into_iter().filter_map(describe);
        Reply::Prepared {
            // A client can measure its distance only to a node that has a URL of its own.
            other_zones: others.filter(|node| node.url.is_some()).collect(),
            to: room_node.filter(|node| *node != this).and_then(describe).map(|to| self.reachable(to)),
        }
    }

    /// Establishes the media connection of a client that has sent `prepare` or `stand_by`.
    pub(super) fn connect_early(&mut self, offer: MediaCommand) {
        if self.prepared.is_none() {
            let opened = match (&self.stands_by, self.prepares_for) {
                _ if self.app.clients.is_draining() => Err(node_stopping()),
                (Some(ticket), _) => PreparedSession::for_move(&self.app, ticket, now()),
                (None, Some(meeting)) => PreparedSession::for_join(&self.app, meeting, now()),
                (None, None) => Err(node_stopping()),
            };
            match opened {
                Ok((prepared, events)) => (self.prepared, self.events) = (Some(prepared), Some(events)),
                Err(fault) => return self.session.handle_unprepared(&fault),
            }
        }
        self.media(offer);
    }
}
