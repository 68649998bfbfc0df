//! Commands from the driver: sessions, offers, subscriptions and rooms.

use plenary_model::{MediaKind, RoomId, SessionId, Source};

use super::demux::Target;
use super::timers::TimerOwner;
use super::{PendingPull, Sfu, SfuError};
use crate::io::{Command, Path, RoomView, SessionEvent};
use crate::session::{Identity, Session, SessionKey};
use crate::shard::{Downstream, EndedPull, Shard};

impl Sfu {
    pub(super) fn handle_command(&mut self, command: Command) -> Result<(), SfuError> {
        match command {
            Command::OpenSession { session, participant, room, view_only } => {
                let key = self.insert(Identity { id: session, participant, room }, view_only, false)?;
                self.enter_room(key);
                Ok(())
            }
            Command::PrepareSession { session, participant, room, view_only } => {
                self.insert(Identity { id: session, participant, room }, view_only, true).map(drop)
            }
            Command::StartSession { prepared, session, participant, room, view_only } => {
                self.start(prepared, Identity { id: session, participant, room }, view_only)
            }
            Command::Offer { session, request, sdp, tracks, slots } => {
                let key = self.key(session)?;
                self.offer(key, request, &sdp, &tracks, &slots);
                Ok(())
            }
            // We are ICE-lite: the client needs only our candidates, and we learn its addresses from its connectivity
            // checks (RFC 8445 §2.5). An address in a signalling message proves nothing and is not used.
            Command::Candidate { session, candidate: _ } => self.key(session).map(drop),
            Command::Interest { session, interest } => {
                let key = self.key(session)?;
                let Some(open) = self.sessions.get_mut(key) else { return Ok(()) };
                if open.interest != interest {
                    open.interest = interest;
                    self.session_changed(key);
                }
                Ok(())
            }
            Command::Savings { session, savings } => {
                let key = self.key(session)?;
                if let Some(open) = self.sessions.get_mut(key) {
                    open.savings = savings;
                }
                Ok(())
            }
            Command::Keyframe { session, mid } => {
                let key = self.key(session)?;
                let slot = self.sessions.get(key).and_then(|open| Some((open.room, open.slot_named(&mid)?)));
                if let Some((room, index)) = slot {
                    self.with_shard(room, |shard, context| {
                        shard.handle_slot_keyframe(context, key, index);
                    });
                }
                Ok(())
            }
            Command::Control { session, request } => {
                let key = self.key(session)?;
                self.handle_control(key, request);
                Ok(())
            }
            Command::EnterRoom { session, room } => {
                let key = self.key(session)?;
                self.change_room(key, room);
                Ok(())
            }
            Command::CloseSession { session } => {
                let key = self.key(session)?;
                self.close_gracefully(key);
                self.remove_session(key);
                Ok(())
            }
            Command::Room(view) => {
                self.handle_room_view(&view);
                Ok(())
            }
            Command::Tap { tap, room, tracks } => {
                self.shards.entry(room).or_insert_with(|| Shard::new(room));
                self.with_shard(room, |shard, context| shard.select_tapped(context.now, tap, &tracks));
                Ok(())
            }
            Command::RefreshTap { tap, room, cameras_of } => {
                self.with_shard(room, |shard, context| shard.refresh_tap(context, tap, cameras_of));
                Ok(())
            }
            Command::CloseTap { tap, room } => {
                self.with_shard(room, |shard, _| shard.close_tap(tap));
                self.drop_empty_shard(room);
                Ok(())
            }
            Command::CloseRoom(room) => {
                self.close_room(room);
                Ok(())
            }
        }
    }

    fn key(&self, session: SessionId) -> Result<SessionKey, SfuError> {
        self.sessions.key(session).ok_or(SfuError::NoSession(session))
    }

    fn insert(&mut self, identity: Identity, view_only: bool, is_prepared: bool) -> Result<SessionKey, SfuError> {
        if self.sessions.key(identity.id).is_some() {
            return Err(SfuError::SessionExists(identity.id));
        }
        let seed = self.random.next();
        let mut session = Session::new(self.now, self.epoch, self.wallclock, &self.template, seed, identity);
        (session.view_only, session.is_prepared) = (view_only, is_prepared);
        let key = self.sessions.insert(session);
        self.update_timer(key);
        Ok(key)
    }

    fn start(&mut self, prepared: SessionId, identity: Identity, view_only: bool) -> Result<(), SfuError> {
        let Identity { id, participant, room } = identity;
        let key = self.key(prepared)?;
        if self.sessions.key(id).is_some() {
            return Err(SfuError::SessionExists(id));
        }
        self.sessions.rename(key, id);
        if let Some(session) = self.sessions.get_mut(key) {
            (session.participant, session.room, session.view_only) = (participant, room, view_only);
            session.start(self.now);
        }
        self.update_timer(key);
        self.enter_room(key);
        self.with_shard(room, |shard, context| shard.greet(context, key));
        Ok(())
    }

    fn enter_room(&mut self, key: SessionKey) {
        let Some(room) = self.sessions.get(key).map(|session| session.room) else { return };
        self.shards.entry(room).or_insert_with(|| Shard::new(room));
        self.with_shard(room, |shard, context| shard.insert_session(context, key));
    }

    /// Moves a session to another room. From now on, its packets only go there. The old room learns from its next view
    /// that the tracks are gone.
    fn change_room(&mut self, key: SessionKey, room: RoomId) {
        let Some(session) = self.sessions.get_mut(key).filter(|session| session.room != room) else { return };
        let before = std::mem::replace(&mut session.room, room);
        if session.is_prepared {
            return;
        }
        session.stale_limits = Source::all().filter(|source| source.kind() == MediaKind::Video).collect();
        self.with_shard(before, |shard, _| shard.remove_session(key));
        self.drop_empty_shard(before);
        self.enter_room(key);
        self.with_shard(room, |shard, context| shard.send_speakers_to(context, key));
    }

    /// Notifies the room that the slots, the interest or the connection of a session have changed.
    pub(super) fn session_changed(&mut self, key: SessionKey) {
        if let Some(session) = self.sessions.get(key).filter(|session| !session.is_prepared) {
            self.with_shard(session.room, |shard, _| shard.session_changed(key));
        }
    }

    fn offer(&mut self, key: SessionKey, request: u64, sdp: &str, tracks: &[(String, Source)], slots: &[String]) {
        let (now, template) = (self.now, self.template.clone());
        let answered = self.run_isolated(key, |session, _| {
            let (before, had_unsupported) = (session.ufrag.clone(), !session.unsupported.is_empty());
            let result = session.accept_offer(now, &template, sdp, tracks, slots);
            (result, before, session.ufrag.clone(), had_unsupported, session.id)
        });
        let Some((result, before, after, had_unsupported, id)) = answered else { return };
        let accepted = result.is_ok();
        self.effects.notify(id, SessionEvent::Answer { request, result });
        if !accepted {
            return;
        }
        if had_unsupported {
            // The offer may add codecs, so clear the unsupported tracks. The next packets show which remain.
            self.effects.notify(id, SessionEvent::Unsupported(Vec::new()));
        }
        if before != after {
            if let Some(before) = before {
                self.demux.deregister(&before);
            }
            if let Some(after) = after {
                self.demux.register(&after, key);
            }
        }
        if let Some(session) = self.sessions.get_mut(key) {
            self.effects.mark_dirty(key, session);
        }
        self.session_changed(key);
    }

    fn handle_room_view(&mut self, view: &RoomView) {
        let room = view.room;
        self.shards.entry(room).or_insert_with(|| Shard::new(room));
        let mut ended = Vec::new();
        self.with_shard(room, |shard, context| ended = shard.handle_view(context, view));
        self.retry_pending_pulls(room);
        // Keep these peers' pulls. The tracks may return, for example after a short pause, before the peers notice
        // that they were gone, and the peers would then not pull them again.
        for EndedPull { layer, by: Downstream { peer: from, handle }, budgets } in ended {
            self.handle_pull(PendingPull { from, room, layer, handle, continues: false, budgets });
        }
    }

    fn close_room(&mut self, room: RoomId) {
        self.with_shard(room, Shard::close_gracefully);
        self.drop_empty_shard(room);
    }

    pub(super) fn drop_empty_shard(&mut self, room: RoomId) {
        if self.shards.get(&room).is_some_and(Shard::is_empty) {
            self.with_shard(room, Shard::close);
            self.shards.remove(&room);
            self.stale.retain(|stale| *stale != room);
            self.timers.set(TimerOwner::Shard(room), None);
        }
    }

    /// Removes a session and all references to it.
    pub(super) fn remove_session(&mut self, key: SessionKey) -> Option<SessionId> {
        let session = self.sessions.remove(key)?;
        for path in &session.paths {
            self.demux.forget(*path, key);
        }
        if let Some(ufrag) = &session.ufrag {
            self.demux.deregister(ufrag);
        }
        self.effects.dirty.retain(|dirty| *dirty != key);
        self.timers.set(TimerOwner::Session(key), None);
        self.with_shard(session.room, |shard, _| shard.remove_session(key));
        self.drop_empty_shard(session.room);
        Some(session.id)
    }

    /// Finds the session that a datagram belongs to. A path is learned when a valid connectivity check arrives on it.
    pub(super) fn target(&mut self, path: Path, contents: &[u8]) -> Option<SessionKey> {
        match self.demux.find(path, contents)? {
            Target::Known(key) => Some(key),
            Target::Claimed(key) => {
                let now = self.now;
                if !self.demux.has(path, key) && !self.check_limit.admits(now, path.client.ip()) {
                    self.effects.stats.excess_checks += 1;
                    return None;
                }
                let accepted = self.run_isolated(key, |session, _| session.accepts(now, path, contents)) == Some(true);
                if !accepted {
                    return None;
                }
                if self.demux.learn(path, key)
                    && let Some(oldest) = self.sessions.get_mut(key).and_then(|session| session.learn(path))
                {
                    self.demux.forget(oldest, key);
                }
                Some(key)
            }
        }
    }
}
