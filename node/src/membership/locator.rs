//! Finds the other nodes when their addresses have changed, and tells them where this one is.
//!
//! The directory has the address of every node, but can't be updated without a quorum. So a node that has lost contact
//! queries the configured peers, and all members at every known address and name. In each query, both sides exchange
//! their address books. Once enough nodes have found each other, they elect a leader and register their new addresses.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use futures_util::join;
use plenary_cluster::raft::{RaftNode, Rpc};
use plenary_directory::directory::Directory;
use plenary_directory::model::{NodeId, NodeNames, NodeStatus};
use plenary_directory::state::State;
use tokio_util::sync::CancellationToken;

use super::advertised::Advertised;
use crate::config::CONTROL_PORT;
use crate::config::host_address::HostAddress;
use crate::link::ControlLink;
use crate::link::address_book::{AddressBook, Contact};
use crate::link::request_tag;
use crate::ticks;

/// The first cluster version whose nodes understand the request.
const SINCE_VERSION: u8 = 2;

/// How often a node that has lost contact with its cluster asks for addresses.
const SEARCH_INTERVAL: Duration = Duration::from_secs(1);

/// The number of search intervals between checks of this node's addresses and of silent nodes, while in contact.
const CHECK_ROUNDS: u64 = 10;

/// The number of search intervals after which all host names are resolved again.
const NAME_ROUNDS: u64 = 60;

/// How long other nodes may take to respond.
const TIMEOUT: Duration = Duration::from_secs(1);

/// Keeps the address book up to date.
pub(crate) struct Locator {
    pub(crate) directory: Arc<RaftNode>,
    pub(crate) control: Arc<ControlLink>,
    pub(crate) book: Arc<AddressBook>,
    pub(crate) advertised: Arc<Advertised>,
    /// The addresses from `control.peers`.
    pub(crate) peers: Vec<HostAddress>,
}

impl Locator {
    /// Runs until cancelled.
    pub(crate) async fn run(&self, cancelled: CancellationToken) {
        let mut rounds = ticks::interval(SEARCH_INTERVAL);
        let mut round = 0;
        while cancelled.run_until_cancelled(rounds.tick()).await.is_some() {
            cancelled.run_until_cancelled(self.resolve_new_names()).await;
            let is_cut_off = !self.directory.status().quorum;
            if is_cut_off || round % CHECK_ROUNDS == 0 {
                let resolve_all = is_cut_off || round % NAME_ROUNDS == 0;
                if cancelled.run_until_cancelled(self.check_addresses(is_cut_off, resolve_all)).await.is_none() {
                    return;
                }
            }
            round += 1;
        }
    }

    /// A new node behind NAT may be reachable only by its name, so this can't wait for the next check.
    async fn resolve_new_names(&self) {
        let (state, resolver) = (self.directory.read_local(), &self.book.resolver);
        let mut lookups = Vec::new();
        for node in state.nodes().filter(|node| node.id != self.directory.id() && node.names != NodeNames::default()) {
            self.book.learn_registered(node);
            let names = [&node.names.control, &node.names.media_link];
            lookups.extend(names.into_iter().filter(|name| resolver.is_new(name)).map(|name| resolver.refresh(name)));
        }
        join_all(lookups).await;
    }

    async fn check_addresses(&self, is_cut_off: bool, resolve_all: bool) {
        let state = self.directory.read_local();
        state.nodes().for_each(|node| self.book.learn_registered(node));
        if !is_cut_off {
            self.book.retain(|node| state.is_member(node));
        }
        self.advertised.refresh(&self.book.resolver).await;
        self.announce(&state);
        let silent = self.silent_nodes();
        let contacts = self.book.all();
        let names = contacts.iter().filter(|contact| resolve_all || silent.contains(&contact.node));
        let names = names.flat_map(|contact| [&contact.names.control, &contact.names.media_link]);
        join_all(names.map(|name| self.book.resolver.refresh(name))).await;
        if is_cut_off {
            join!(self.ask_members(&state), self.ask_peers());
        } else {
            self.connect_to_silent(&state, &silent).await;
        }
        if let Err(error) = self.book.save() {
            tracing::debug!(%error, "could not save the addresses of the other nodes");
        }
    }

    /// Puts this node's own addresses into the book.
    fn announce(&self, state: &State) {
        let me = self.directory.id();
        let (addresses, names) = self.advertised.current();
        self.book.announce(me, state.node(me).map_or(0, |node| node.epoch), addresses.control, &names);
    }

    fn silent_nodes(&self) -> Vec<NodeId> {
        self.control.peers().into_iter().filter(|peer| peer.silence.is_some()).map(|peer| peer.node).collect()
    }

    async fn ask_members(&self, state: &State) {
        let understands = |node: NodeId| state.node(node).is_none_or(|node| node.supported_version() >= SINCE_VERSION);
        let others = self.book.all().into_iter().filter(|one| one.node != self.directory.id() && understands(one.node));
        let ask = async |Contact { node, control, .. }: Contact| {
            // Use the same address as Raft, so that Raft and this request share one connection attempt.
            let address = state.control_address(node).unwrap_or(control);
            match self.control.call(node, address, self.request(), TIMEOUT).await {
                Ok(response) => self.learn(&response),
                Err(error) => tracing::debug!(%error, "could not get the address list from a node"),
            }
        };
        join_all(others.map(ask)).await;
    }

    async fn ask_peers(&self) {
        let resolve = async |peer: &HostAddress| match peer.clone().or_port(CONTROL_PORT) {
            HostAddress::Ip(address) => vec![address],
            name @ HostAddress::Name { .. } => self.book.resolver.refresh(&name.to_string()).await,
        };
        let mut addresses: Vec<SocketAddr> = join_all(self.peers.iter().map(resolve)).await.concat();
        addresses.sort_unstable();
        addresses.dedup();
        let ask = async |address: SocketAddr| match self.control.ask_at(address, self.request(), TIMEOUT).await {
            Ok((node, response)) => {
                self.learn(&response);
                self.book.confirm(node, address);
            }
            Err(reason) => tracing::debug!(%address, reason, "could not get the address list from a configured peer"),
        };
        join_all(addresses.into_iter().map(ask)).await;
    }

    /// Connects to voters and to nodes that are silent or declared down, so that `plenary cluster status` can list the
    /// unreachable ones.
    async fn connect_to_silent(&self, state: &State, silent: &[NodeId]) {
        let (me, voters) = (self.directory.id(), self.directory.status().voters);
        let watched = state.nodes().filter(|node| node.id != me);
        let watched = watched
            .filter(|node| node.status == NodeStatus::Down || voters.contains(&node.id) || silent.contains(&node.id));
        join_all(watched.map(|node| self.control.probe(node.id, node.addresses.control, TIMEOUT))).await;
    }

    /// Responds to another node that asks for addresses.
    pub(crate) fn answer(&self, from: NodeId, request: &Bytes) -> Result<Bytes, String> {
        let contacts: Vec<Contact> =
            serde_json::from_slice(request.get(1..).unwrap_or_default()).map_err(|error| error.to_string())?;
        self.learn_all(contacts);
        self.control.seen_at(from).into_iter().for_each(|address| self.book.confirm(from, address));
        serde_json::to_vec(&self.book.all()).map(Bytes::from).map_err(|error| error.to_string())
    }

    fn request(&self) -> Bytes {
        let mut bytes = vec![request_tag::ADDRESSES];
        serde_json::to_writer(&mut bytes, &self.book.all()).expect("addresses are plain data");
        bytes.into()
    }

    fn learn(&self, response: &Bytes) {
        match serde_json::from_slice(response) {
            Ok(contacts) => self.learn_all(contacts),
            Err(error) => tracing::debug!(%error, "a node sent an invalid address list"),
        }
    }

    fn learn_all(&self, contacts: Vec<Contact>) {
        let state = self.directory.read_local();
        contacts.into_iter().filter(|contact| !state.is_removed(contact.node)).for_each(|one| self.book.learn(one));
    }
}
