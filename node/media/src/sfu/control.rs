//! Requests from transports that control their sessions.

use plenary_model::{ControlRequest, MediaKind};

use super::Sfu;
use crate::io::{CloseReason, SessionEvent};
use crate::message::Message;
use crate::session::SessionKey;

impl Sfu {
    pub(super) fn handle_control(&mut self, key: SessionKey, request: ControlRequest) {
        let now = self.now;
        let Some(session) = self.sessions.get_mut(key) else { return };
        let before = session.ufrag.clone();
        let is_done = match request {
            ControlRequest::Configure(options) => {
                session.configure(now, &self.template, options);
                true
            }
            ControlRequest::Bind(bindings) => {
                session.bind(bindings);
                true
            }
            ControlRequest::Offer { add, retire, restarts_ice } => {
                self.make_offer(key, &add, &retire, restarts_ice).is_some()
            }
            ControlRequest::Answer(sdp) => {
                self.run_isolated(key, |session, _| session.accept_answer(now, &sdp)).flatten().is_some()
            }
            ControlRequest::Send { to, packet } => {
                let (room, message, mut is_lost) = (session.room, Message::to(&to, &packet), false);
                self.with_shard(room, |shard, context| is_lost = !shard.send_packet(context, key, &message));
                // The sender reconnects, and so learns that a reliable packet was lost.
                if is_lost && packet.is_reliable {
                    self.drop_session(key, CloseReason::MediaLost);
                }
                return;
            }
        };
        let Some(session) = self.sessions.get_mut(key) else { return };
        if session.ufrag != before {
            before.iter().for_each(|ufrag| self.demux.deregister(ufrag));
            session.ufrag.iter().for_each(|ufrag| self.demux.register(ufrag, key));
        }
        if is_done {
            self.effects.mark_dirty(key, session);
            self.session_changed(key);
        } else {
            self.drop_session(key, CloseReason::MediaLost);
        }
    }

    fn make_offer(&mut self, key: SessionKey, add: &[MediaKind], retire: &[String], restarts_ice: bool) -> Option<()> {
        let now = self.now;
        let offer = self.run_isolated(key, |session, _| session.make_offer(now, add, retire, restarts_ice))??;
        let session = self.sessions.get(key)?;
        self.effects.notify(session.id, SessionEvent::Control(offer));
        Some(())
    }
}
