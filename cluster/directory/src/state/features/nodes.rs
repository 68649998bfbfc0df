//! Commands that admit, register and remove nodes, or mark them as down.

mod health;
pub(crate) mod settings;
#[cfg(test)]
mod tests;

use std::net::SocketAddr;

use uuid::Uuid;

use crate::format::{enum_layout, struct_layout};
use crate::model::versions::FORMAT;
use crate::model::{
    DiskStatus, Drain, MeetingId, Node, NodeAddresses, NodeId, NodeNames, NodeStatus, Profile, RoomId, SessionId,
    Timestamp,
};
use crate::placement;
use crate::state::index::nodes::Summary;
use crate::state::{Applied, EventKind, Rejection, State};

/// The id of the node that bootstrapped the cluster. All other ids are log indices, which are larger.
const FIRST_NODE: NodeId = NodeId::new(1);

/// Used join tokens are kept even after they expire, until this many are stored. Otherwise, a wrong clock could expire
/// the tokens early, and they would be usable again once the time is corrected.
const SPENT_TOKENS: usize = 1000;

/// The maximum size of all texts in a node's record, in bytes.
const NODE_TEXT_MAX: usize = 1024;

/// Whether a node belongs to the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MembershipStatus {
    Member,
    /// The node was a member and has been removed.
    Removed,
    /// The node's id (a log index) is ahead of the local state, so its admission may not be applied yet.
    NotKnownYet,
    NeverAdmitted,
}

struct_layout!(NodeAddresses { http, control, media_link });
struct_layout!(NodeNames { http, control, media_link });
enum_layout!(NodeStatus { 0: Up, 1: Down });
struct_layout!(Node { id, epoch, addresses, workers, zone, version, status, registered_at } since 2 { host, url, drain, names } since 3 { disk } since 5 { health });
enum_layout!(DiskStatus { 0: Normal, 1 since 3: NearlyFull, 2 since 3: Full });
struct_layout!(Drain { since, until, rate });

impl State {
    /// The number of [`State::nodes`].
    #[must_use]
    pub fn node_count(&self) -> usize {
        self.nodes.len()
    }

    fn put_node(&mut self, node: Node) {
        self.nodes.insert(node.id, node);
        self.review_probation();
        self.index.nodes.summary = Summary::of(self);
    }

    /// The control address of a node, taken from its registration, or from its admission if it has not registered.
    #[must_use]
    pub fn control_address(&self, id: NodeId) -> Option<SocketAddr> {
        self.nodes.get(&id).map(|node| node.addresses.control).or_else(|| self.admitted.get(&id).copied())
    }

    #[must_use]
    pub fn is_removed(&self, id: NodeId) -> bool {
        self.removed.contains_key(&id)
    }

    /// The removed nodes, by id.
    pub fn removed(&self) -> impl Iterator<Item = NodeId> {
        self.removed.keys().copied()
    }

    #[must_use]
    pub fn membership_status(&self, id: NodeId) -> MembershipStatus {
        if self.is_member(id) {
            MembershipStatus::Member
        } else if self.is_removed(id) {
            MembershipStatus::Removed
        } else if id.number() > self.revision || self.nodes.is_empty() {
            MembershipStatus::NotKnownYet
        } else {
            MembershipStatus::NeverAdmitted
        }
    }

    /// All admitted nodes that were not removed, each with the control address from its admission request.
    pub fn admitted(&self) -> impl Iterator<Item = (NodeId, SocketAddr)> {
        self.admitted.iter().map(|(id, control)| (*id, *control))
    }

    pub(crate) fn admit_node(
        &mut self,
        token: u128,
        expires: Timestamp,
        control: SocketAddr,
    ) -> Result<Applied, Rejection> {
        if expires <= self.now || self.spent.contains_key(&token) {
            return Err(Rejection::TokenSpent);
        }
        let is_forgotten = self.cluster_version() < 2 || self.spent.len() >= SPENT_TOKENS;
        let expired = self.spent.iter().filter(|(_, expires)| is_forgotten && **expires <= self.now);
        let expired: Vec<u128> = expired.map(|(token, _)| *token).collect();
        for token in expired {
            self.spent.remove(&token);
        }
        self.spent.insert(token, expires);
        let node = NodeId::new(self.revision);
        self.admitted.insert(node, control);
        Ok(Applied::Admitted { node })
    }

    pub(crate) fn register_node(
        &mut self,
        id: NodeId,
        registration: u64,
        addresses: &NodeAddresses,
        workers: u16,
        zone: &str,
        version: &str,
    ) -> Result<Applied, Rejection> {
        if !self.may_register(id) {
            return Err(Rejection::NodeNotCurrent);
        }
        if zone.len() + version.len() > NODE_TEXT_MAX {
            return Err(Rejection::TooLarge);
        }
        let epoch = self.revision;
        // Keep the host, URL, names, disk status and health. The node announces them again if they have changed.
        let (host, url, names, disk, health) = self
            .nodes
            .get(&id)
            .map(|node| (node.host.clone(), node.url.clone(), node.names.clone(), node.disk, node.health))
            .unwrap_or_default();
        self.put_node(Node {
            id,
            epoch,
            addresses: addresses.clone(),
            workers: workers.max(1),
            zone: zone.to_owned(),
            version: version.to_owned(),
            status: NodeStatus::Up,
            registered_at: self.now,
            host,
            url,
            drain: None,
            names,
            disk,
            health,
        });
        self.begin_epoch(id, epoch, registration);
        self.lose_sessions_on(id);
        self.reassign_homes(Some(id));
        self.reassign_homes(None);
        self.emit(EventKind::NodeChanged { node: id });
        Ok(Applied::Registered { epoch })
    }

    pub(crate) fn name_node(&mut self, id: NodeId, host: &str, url: &str) -> Result<Applied, Rejection> {
        let node = self.nodes.get(&id).ok_or(Rejection::NodeNotCurrent)?;
        if host.len() + url.len() > NODE_TEXT_MAX {
            return Err(Rejection::TooLarge);
        }
        let is_moved = node.url != url;
        let node = Node { host: host.to_owned(), url: url.to_owned(), ..node.clone() };
        self.put_node(node);
        if is_moved {
            self.emit(EventKind::NodeChanged { node: id });
        }
        Ok(Applied::Done)
    }

    pub(crate) fn report_disk(&mut self, id: NodeId, disk: DiskStatus) -> Result<Applied, Rejection> {
        let node = self.nodes.get(&id).ok_or(Rejection::NodeNotCurrent)?;
        let node = Node { disk, ..node.clone() };
        self.put_node(node);
        self.emit(EventKind::NodeChanged { node: id });
        Ok(Applied::Done)
    }

    pub(crate) fn drain_node(&mut self, id: NodeId, time_ms: u64, rate: u32) -> Result<Applied, Rejection> {
        let node = self.nodes.get(&id).ok_or(Rejection::NodeNotFound)?;
        if node.status == NodeStatus::Down {
            return Err(Rejection::NodeNotCurrent);
        }
        if !self.nodes.values().any(|other| other.id != id && other.is_in_service()) {
            return Err(Rejection::LastNode);
        }
        let until = self.now.millis().saturating_add(i64::try_from(time_ms).unwrap_or(i64::MAX));
        let drain = Drain { since: self.now, until: Timestamp::from_millis(until), rate };
        let node = Node { drain: Some(drain), ..node.clone() };
        self.put_node(node);
        self.reassign_homes(Some(id));
        self.emit(EventKind::NodeChanged { node: id });
        Ok(Applied::Done)
    }

    pub(crate) fn move_node(
        &mut self,
        id: NodeId,
        addresses: &NodeAddresses,
        names: &NodeNames,
    ) -> Result<Applied, Rejection> {
        let node = self.nodes.get(&id).ok_or(Rejection::NodeNotCurrent)?;
        if names.http.len() + names.control.len() + names.media_link.len() > NODE_TEXT_MAX {
            return Err(Rejection::TooLarge);
        }
        let node = Node { addresses: addresses.clone(), names: names.clone(), ..node.clone() };
        self.put_node(node);
        self.emit(EventKind::NodeChanged { node: id });
        Ok(Applied::Done)
    }

    pub(crate) fn undrain_node(&mut self, id: NodeId) -> Result<Applied, Rejection> {
        let node = self.nodes.get(&id).ok_or(Rejection::NodeNotFound)?;
        if node.drain.is_some() {
            let node = Node { drain: None, ..node.clone() };
            self.put_node(node);
            self.emit(EventKind::NodeChanged { node: id });
        }
        Ok(Applied::Done)
    }

    pub(crate) fn node_down(&mut self, id: NodeId, epoch: u64) -> Result<Applied, Rejection> {
        let node = self.nodes.get(&id).ok_or(Rejection::NodeNotCurrent)?;
        if node.epoch != epoch && !planted!(DownForOlderEpoch) {
            return Err(Rejection::NodeNotCurrent);
        }
        if node.status == NodeStatus::Down {
            return Ok(Applied::Done);
        }
        let node = Node { status: NodeStatus::Down, health: self.health_after_down(node), ..node.clone() };
        self.put_node(node);
        self.lose_sessions_on(id);
        self.reassign_homes(Some(id));
        self.emit(EventKind::NodeChanged { node: id });
        Ok(Applied::Done)
    }

    pub(crate) fn remove_node(&mut self, id: NodeId, while_up: bool) -> Result<Applied, Rejection> {
        if !self.is_member(id) {
            return Err(Rejection::NodeNotFound);
        }
        if !self.nodes.values().any(|node| node.id != id && node.status == NodeStatus::Up) {
            return Err(Rejection::LastNode);
        }
        if !while_up && self.nodes.get(&id).is_some_and(|node| node.status == NodeStatus::Up) {
            return Err(Rejection::NodeUp);
        }
        self.nodes.remove(&id);
        self.review_probation();
        self.index.nodes.summary = Summary::of(self);
        self.admitted.remove(&id);
        self.shared_settings.remove(&id);
        self.removed.insert(id, self.now);
        self.remove_domains_of(id);
        self.remove_proposer(id);
        self.lose_sessions_on(id);
        self.reassign_homes(Some(id));
        self.emit(EventKind::NodeChanged { node: id });
        Ok(Applied::Done)
    }

    pub(crate) fn set_cluster_version(&mut self, version: u8) -> Applied {
        let tracked_vacancies = self.cluster_version() >= 5;
        let protected_platforms = self.cluster_version() >= 7;
        let (recorded_appointments, kept_key_roles) = (self.records_appointments(), self.keeps_key_roles());
        let (stored_links, tracked_idle_meetings) = (self.stores_links(), self.tracks_idle_meetings());
        let (withheld_tracks, queued_deletions) = (self.withholds_tracks(), self.queues_deletions());
        let cut_slides = self.cuts_slides();
        let had_confirmations = self.cluster_version() >= Profile::CONFIRMATIONS_SINCE_VERSION;
        self.cluster_version = self.cluster_version.max(version);
        if !withheld_tracks && self.withholds_tracks() {
            self.withhold_default_tracks();
        }
        if !cut_slides && self.cuts_slides() {
            self.note_uncut_slides();
        }
        if !queued_deletions && self.queues_deletions() {
            self.begin_deletions();
        }
        if self.stores_links() && !stored_links {
            self.recover_links();
        }
        if !had_confirmations && self.cluster_version() >= Profile::CONFIRMATIONS_SINCE_VERSION {
            self.find_contested_links();
            self.doubt_shared_addresses();
        }
        if !tracked_vacancies {
            self.note_empty_meetings();
        }
        if !tracked_idle_meetings && self.tracks_idle_meetings() {
            self.start_idle_times(self.now);
        }
        if !recorded_appointments && self.records_appointments() {
            self.begin_appointments();
        }
        if !kept_key_roles && self.keeps_key_roles() {
            self.recover_key_roles();
        }
        if !protected_platforms && self.cluster_version() >= 7 {
            self.protect_platform_meetings();
        }
        self.withhold_audio();
        Applied::Done
    }

    /// Sets the newest cluster version directly. Only for a single-node cluster.
    pub const fn use_newest_cluster_version(&mut self) {
        self.cluster_version = FORMAT;
    }

    /// The newest cluster version that all nodes support, including nodes that are down.
    #[must_use]
    pub fn supported_version(&self) -> u8 {
        self.index.nodes.summary.supported_version.unwrap_or(1)
    }

    fn may_register(&self, id: NodeId) -> bool {
        self.admitted.contains_key(&id) || (id == FIRST_NODE && !self.removed.contains_key(&id))
    }

    /// The nodes to which a session's client can fail over from `node`, in order of preference. Nodes without spare
    /// capacity are used only if all are full.
    pub fn standbys(
        &self,
        session: SessionId,
        node: NodeId,
        has_room: impl Fn(NodeId) -> bool,
    ) -> impl Iterator<Item = &Node> {
        let others = self.nodes.values().filter(|other| other.id != node && other.is_available());
        let others: Vec<NodeId> = others.map(|other| other.id).collect();
        let roomy: Vec<NodeId> = others.iter().copied().filter(|other| has_room(*other)).collect();
        let ranked = placement::standbys(session, if roomy.is_empty() { others } else { roomy });
        ranked.into_iter().filter_map(|id| self.nodes.get(&id))
    }

    /// The number of participants with a session on a node.
    #[must_use]
    pub fn sessions_on(&self, node: NodeId) -> usize {
        self.index.nodes.clients(node).sessions
    }

    /// The meetings with a session on a node.
    pub fn meetings_on(&self, node: NodeId) -> impl Iterator<Item = MeetingId> {
        let mut last = None;
        self.index.sessions.prefixed(&node).map(|key| key.1).filter(move |id| last.replace(*id) != Some(*id))
    }

    /// Chooses new homes for all rooms of live meetings whose home is `old`. A room gets a new home epoch even if the
    /// same node is chosen again, which invalidates any work that the node started before its restart.
    fn reassign_homes(&mut self, old: Option<NodeId>) {
        let first = (old, RoomId::from_uuid(Uuid::nil()));
        let last = (old, RoomId::from_uuid(Uuid::max()));
        let rooms: Vec<RoomId> = self.index.homes.range(first..=last).map(|(_, room)| *room).collect();
        for id in rooms {
            let Some(mut room) = self.rooms.get(&id).cloned() else { continue };
            room.home = self.home_for(id);
            if !planted!(HomeEpochNotRaised) {
                room.home_epoch = self.revision;
            }
            self.put_room(room, true);
        }
    }

    pub(crate) fn correct_nodes(&mut self, to: Timestamp) {
        let is_late = |node: &&Node| node.registered_at > to || node.drain.is_some_and(|drain| drain.since > to);
        let late: Vec<Node> = self.nodes.values().filter(is_late).cloned().collect();
        for node in late {
            let drain = node.drain.map(|drain| {
                let since = drain.since.min(to);
                let time = drain.until.millis().saturating_sub(drain.since.millis());
                Drain { since, until: Timestamp::from_millis(since.millis().saturating_add(time)), ..drain }
            });
            self.put_node(Node { registered_at: node.registered_at.min(to), drain, ..node });
        }
    }
}
