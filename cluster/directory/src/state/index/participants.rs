//! The index entries of a participant. A change of the record writes only the entries that differ.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Index;
use crate::model::{NodeId, Participant, ParticipantStatus, Source, Timestamp};
use crate::state::records::participants::{is_blocked_guest, is_blocked_person, is_visible};

/// The number of a meeting's sessions on each node that has any. Most meetings have one node, which needs no allocation.
#[derive(Debug, Clone, PartialEq, Default)]
pub(crate) enum SessionCounts {
    #[default]
    None,
    One(NodeId, u32),
    Several(Arc<BTreeMap<NodeId, u32>>),
}

impl SessionCounts {
    pub(crate) fn total(&self) -> u32 {
        match self {
            Self::None => 0,
            Self::One(_, count) => *count,
            Self::Several(counts) => counts.values().sum(),
        }
    }

    pub(crate) fn by_node(&self) -> BTreeMap<NodeId, u32> {
        match self {
            Self::None => BTreeMap::new(),
            Self::One(node, count) => BTreeMap::from([(*node, *count)]),
            Self::Several(counts) => BTreeMap::clone(counts),
        }
    }

    /// The counts after a session has opened, moved or closed; `None` if no session is left.
    fn moved(self, [from, to]: [Option<NodeId>; 2]) -> Option<Self> {
        match (&self, from, to) {
            (Self::One(node, count), None, Some(to)) if *node == to => return Some(Self::One(to, count + 1)),
            (Self::One(node, count), Some(_), None) => return (*count > 1).then(|| Self::One(*node, count - 1)),
            _ => {}
        }
        let mut counts = self.by_node();
        from.and_then(|node| counts.get_mut(&node)).into_iter().for_each(|count| *count -= 1);
        to.into_iter().for_each(|node| *counts.entry(node).or_default() += 1);
        counts.retain(|_, count| *count > 0);
        let (node, count) = counts.first_key_value()?;
        Some(if counts.len() == 1 { Self::One(*node, *count) } else { Self::Several(Arc::new(counts)) })
    }
}

impl Index {
    pub(super) fn change_participant(&mut self, old: Option<&Participant>, new: Option<&Arc<Participant>>) {
        let records = [old, new.map(|new| &**new)];
        let Some(&Participant { meeting, id, .. }) = old.or(records[1]) else { return };
        if let Some(new) = new.filter(|new| is_visible(new)) {
            self.visible.insert((meeting, id), Arc::clone(new));
        } else if old.is_some_and(is_visible) {
            self.visible.remove(&(meeting, id));
        }

        let nodes = records.map(|one| Some(one?.session.as_ref()?.node));
        if nodes[0] != nodes[1] {
            self.sessions.replace(nodes.map(|node| Some((node?, meeting, id))));
            match self.connected.get(&meeting).cloned().unwrap_or_default().moved(nodes) {
                Some(counts) => self.connected.insert(meeting, counts),
                None => self.connected.remove(&meeting),
            };
        }
        self.waiting_clients.replace(records.map(|one| Some((one?.wait?.node, meeting, id))));

        let when = |holds: fn(&Participant) -> bool| records.map(|one| holds(one?).then_some((meeting, id)));
        self.sharing.replace(when(|one| sends(one, Source::Screen)));
        self.audible.replace(when(|one| sends(one, Source::Microphone) || sends(one, Source::ScreenAudio)));
        self.may_unmute.replace(when(|one| one.may_unmute));
        self.waiting_room.replace(when(|one| one.status == ParticipantStatus::Waiting && one.wait.is_some()));
        self.waiting_guests.replace(when(|one| one.status == ParticipantStatus::Waiting && one.user.is_none()));
        self.blocked.replace(when(|one| is_blocked_person(one) || is_blocked_guest(one)));

        let by_time = |time: fn(&Participant) -> Option<Timestamp>| records.map(|one| Some((time(one?)?, meeting, id)));
        self.disconnected.replace(by_time(disconnected_at));
        self.awaited.replace(by_time(|one| one.awaited_since));
        self.successions.replace(by_time(|one| Some(one.succession?.since)));
        self.spotlights.replace(records.map(|one| Some((meeting, one?.spotlighted_at?, id))));
        self.hands.replace(records.map(|one| Some((meeting, one?.hand_raised_at?, id))));

        self.nodes.change_participant(old, records[1]);
        self.change_departed(old, records[1]);
        self.shares.change_participant(old, records[1]);
    }
}

fn sends(participant: &Participant, source: Source) -> bool {
    participant.session.as_ref().is_some_and(|session| session.sends(source))
}

fn disconnected_at(participant: &Participant) -> Option<Timestamp> {
    participant.lost.filter(|_| participant.status == ParticipantStatus::Reconnecting).map(|lost| lost.at)
}
