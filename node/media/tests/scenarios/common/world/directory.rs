//! The simulated directory, which tells the workers who is in a room and what they publish.

use std::collections::BTreeSet;

use plenary_media::io::{Command, MemberView, RoomView};
use plenary_media::relay::Cascade;
use plenary_model::{PublishedTrack, RoomId, Source};

use super::World;
use crate::common::client::{Client, Tag};
use crate::common::ms;

impl World {
    pub(crate) fn mute(&mut self, tag: Tag, source: Source) {
        self.muted.push((tag, source));
        self.announce();
    }

    pub(crate) fn restrict(&mut self, tag: Tag) {
        self.restricted.push(tag);
        self.announce();
    }

    pub(crate) fn unmute(&mut self, tag: Tag, source: Source) {
        self.muted.retain(|muted| *muted != (tag, source));
        self.announce();
    }

    /// Briefly shows one worker a room without publishers, as if the meeting were paused.
    pub(crate) fn pause_on(&mut self, worker: usize) {
        let (members, locations) = (Vec::new(), BTreeSet::new());
        self.command(
            worker,
            Command::Room(RoomView { room: self.room, members, locations, cascade: Cascade::default() }),
        );
        self.run(ms(100));
        self.announce();
    }

    /// Sends the current view of each room to all workers, as the directory would.
    pub(super) fn announce(&mut self) {
        let rooms: Vec<RoomId> = self.breakout_rooms.iter().copied().chain([self.room]).collect();
        for view in rooms.into_iter().map(|room| self.view(room)).collect::<Vec<RoomView>>() {
            for worker in 0..self.workers.len() {
                self.command(worker, Command::Room(view.clone()));
            }
        }
    }

    fn view(&self, room: RoomId) -> RoomView {
        let absent = [&self.gone, &self.replaced, &self.prepared];
        let is_member = |client: &&Client| {
            absent.iter().all(|tags| !tags.contains(&client.tag))
                && self.rooms_of.get(&client.tag).copied().unwrap_or(self.room) == room
        };
        let members = self.clients.iter().filter(is_member).map(|client| {
            let published = |source| PublishedTrack { source, muted: self.muted.contains(&(client.tag, source)) };
            let silent = self.unpublished.contains(&client.tag);
            let sources = if silent { vec![] } else { client.sources.clone() };
            MemberView {
                participant: client.participant,
                session: client.session,
                node: self.workers[client.worker].node,
                worker: self.workers[client.worker].worker,
                tracks: sources.into_iter().map(published).collect(),
                is_restricted: self.restricted.contains(&client.tag),
            }
        });
        let members: Vec<MemberView> = members.collect();
        let locations = members.iter().map(|member| (member.node, member.worker)).collect();
        RoomView { room, members, locations, cascade: Cascade::default() }
    }
}
