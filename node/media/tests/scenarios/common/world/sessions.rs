//! What clients do: join, move, subscribe and leave.

use plenary_media::io::{Command, Interest};
use plenary_media::message::Lane;
use plenary_model::{ControlRequest, MediaKind, ParticipantId, RoomId, Savings, SessionId, SessionOptions};
use uuid::Uuid;

use super::{World, address};
use crate::common::client::{Client, Tag, Traits};
use crate::common::secs;

impl World {
    /// Adds a client on a worker (numbered across all nodes). Returns once the client is connected and publishing.
    pub(crate) fn join(&mut self, tag: Tag, worker: usize) {
        self.enter(tag, worker);
        self.run_until(secs(5), |world| world.client(tag).connected);
        let now = self.now;
        self.client(tag).publish(now, -40);
        self.unpublished.retain(|other| *other != tag);
        self.announce();
    }

    /// Moves a participant to a new client on another worker. The directory learns the new client's tracks before that
    /// client is connected, and the old client stays until it leaves.
    pub(crate) fn begin_move(&mut self, old: Tag, new: Tag, worker: usize) {
        let participant = self.client(old).participant;
        self.replaced.push(old);
        self.enter_as(new, worker, participant);
        self.announce();
    }

    /// Waits until the new client is connected and sending media.
    pub(crate) fn finish_move(&mut self, new: Tag) {
        self.run_until(secs(5), |world| world.client(new).connected);
        let now = self.now;
        self.client(new).publish(now, -40);
    }

    /// Connects a participant's new client to another worker, as a standby session.
    pub(crate) fn prepare_move(&mut self, old: Tag, new: Tag, worker: usize) {
        let participant = self.client(old).participant;
        self.prepared.push(new);
        self.open_session(new, worker, participant, |session, participant, room, view_only| Command::PrepareSession {
            session,
            participant,
            room,
            view_only,
        });
        self.run_until(secs(5), |world| world.client(new).connected);
    }

    /// Replaces the old client with the new one.
    pub(crate) fn start_prepared(&mut self, old: Tag, new: Tag) {
        let now = self.now;
        let session = SessionId::from_uuid(Uuid::from_u128(0x300 + u128::from(new)));
        let client = self.client(new);
        client.publish(now, -40);
        let prepared = std::mem::replace(&mut client.session, session);
        let (worker, participant, room) = (client.worker, client.participant, self.room);
        self.command(worker, Command::StartSession { prepared, session, participant, room, view_only: false });
        self.prepared.retain(|prepared| *prepared != new);
        self.replaced.push(old);
        self.announce();
    }

    /// Opens a session for a client, and sends its offer.
    pub(crate) fn enter(&mut self, tag: Tag, worker: usize) {
        self.unpublished.push(tag);
        self.enter_as(tag, worker, ParticipantId::from_uuid(Uuid::from_u128(0x200 + u128::from(tag))));
        self.announce();
    }

    /// Opens a session with these options for a client that only answers offers.
    pub(crate) fn enter_controlled(&mut self, tag: Tag, worker: usize, options: SessionOptions) {
        let session = SessionId::from_uuid(Uuid::from_u128(0x100 + u128::from(tag)));
        let participant = ParticipantId::from_uuid(Uuid::from_u128(0x200 + u128::from(tag)));
        self.clients.push(Client::new(self.now, tag, worker, address(tag), (session, participant), Traits::default()));
        self.unpublished.push(tag);
        self.command(worker, Command::OpenSession { session, participant, room: self.room, view_only: true });
        self.control(tag, ControlRequest::Configure(options));
        self.announce();
    }

    pub(crate) fn control(&mut self, tag: Tag, request: ControlRequest) {
        let (worker, session) = (self.client(tag).worker, self.client(tag).session);
        self.command(worker, Command::Control { session, request });
    }

    /// Lets the worker offer more slots, and the client answer.
    pub(crate) fn offer_to(&mut self, tag: Tag, add: &[MediaKind]) {
        self.control(tag, ControlRequest::Offer { add: add.to_vec(), retire: Vec::new(), restarts_ice: false });
        let answer = self.client(tag).answer_offer();
        self.control(tag, ControlRequest::Answer(answer));
        let at = self.clients.iter().position(|client| client.tag == tag).unwrap();
        self.run_client(at);
    }

    fn enter_as(&mut self, tag: Tag, worker: usize, participant: ParticipantId) {
        self.open_session(tag, worker, participant, |session, participant, room, view_only| Command::OpenSession {
            session,
            participant,
            room,
            view_only,
        });
    }

    fn open_session(
        &mut self,
        tag: Tag,
        worker: usize,
        participant: ParticipantId,
        command: impl FnOnce(SessionId, ParticipantId, RoomId, bool) -> Command,
    ) {
        let ids = (SessionId::from_uuid(Uuid::from_u128(0x100 + u128::from(tag))), participant);
        let traits =
            Traits { encodes: self.encodes, uses_red: self.uses_red, has_av1: self.has_av1, simulcast: self.simulcast };
        let mut client = Client::new(self.now, tag, worker, address(tag), ids, traits);
        client.lanes.clone_from(&self.lanes);
        client.sources.clone_from(&self.sources);
        let sdp = client.offer(self.slots.0, self.slots.1);
        let (tracks, slots) = (client.tracks(), client.slot_names());
        self.clients.push(client);
        self.command(worker, command(ids.0, ids.1, self.room, self.view_only));
        self.command(worker, Command::Offer { session: ids.0, request: 1, sdp, tracks, slots });
    }

    /// Sends a message on a client's data channel. Returns `false` when there is no channel, or its buffer is full.
    pub(crate) fn send_message(&mut self, tag: Tag, lane: Lane, contents: &[u8]) -> bool {
        let at = self.clients.iter().position(|client| client.tag == tag).unwrap();
        let said = self.clients[at].send_message(lane, contents);
        self.run_client(at);
        said
    }

    pub(crate) fn leave(&mut self, tag: Tag) {
        let at = self.clients.iter().position(|client| client.tag == tag).unwrap();
        let (worker, session) = (self.clients[at].worker, self.clients[at].session);
        self.gone.push(tag);
        self.command(worker, Command::CloseSession { session });
        self.announce();
    }

    /// Takes a client into a breakout room, or back into the main room.
    pub(crate) fn change_room(&mut self, tag: Tag, breakout: Option<u8>) {
        let room = breakout.map(|number| RoomId::from_uuid(Uuid::from_u128(0x1000 + u128::from(number))));
        self.rooms_of.remove(&tag);
        self.rooms_of.extend(room.map(|room| (tag, room)));
        self.breakout_rooms.extend(room);
        self.announce();
        let (worker, session) = (self.client(tag).worker, self.client(tag).session);
        self.command(worker, Command::EnterRoom { session, room: room.unwrap_or(self.room) });
    }

    pub(crate) fn interest(&mut self, tag: Tag, interest: Interest) {
        let (worker, session) = (self.client(tag).worker, self.client(tag).session);
        self.command(worker, Command::Interest { session, interest });
    }

    pub(crate) fn set_savings(&mut self, tag: Tag, savings: Savings) {
        let (worker, session) = (self.client(tag).worker, self.client(tag).session);
        self.command(worker, Command::Savings { session, savings });
    }

    /// Sends another offer of a client, with additional video slots.
    pub(crate) fn offer_more_slots(&mut self, tag: Tag, video: usize) {
        let client = self.client(tag);
        let sdp = client.offer(0, video);
        let (worker, session) = (client.worker, client.session);
        let (tracks, slots) = (client.tracks(), client.slot_names());
        self.command(worker, Command::Offer { session, request: 2, sdp, tracks, slots });
    }
}
