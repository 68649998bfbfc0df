//! An answered call (RFC 3261 §12), with everything that another node needs to continue it.

use std::fmt;
use std::net::{IpAddr, SocketAddr};

use plenary_media::plain_rtp::MasterKey;
use serde::{Deserialize, Serialize};
use sipx_sip::{HeaderName, Headers, Host, Method, Request, Uri};

use super::caller_id;
use super::message::{self, Draft, Fields};
use super::sdp::MediaPlan;
use crate::random::Random;
use crate::trunk::{Flow, Transport, Trunk, host_text};

/// A dialog is stored for a takeover, so its size is limited. One with four routes has about 1,500 bytes.
const MAX_BYTES: usize = 6_000;

/// Nodes of later releases read this form, as JSON. New fields need a default.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Dialog {
    pub trunk: String,
    /// The language of the number that was dialled.
    pub language: String,
    /// The caller's number, masked.
    pub name: String,
    /// The part of the number by which a block recognises it. `None` if it is withheld.
    #[serde(default)]
    pub number: Option<String>,
    /// `None` until the trunk has answered this node's first offer.
    pub media: Option<MediaPlan>,
    pub(super) call_id: String,
    pub(super) own_tag: String,
    own_uri: String,
    /// The caller's URI with its tag.
    caller: String,
    target: String,
    routes: Vec<String>,
    /// Where the trunk accepts requests and connections.
    pub(super) next_hop: Flow,
    /// The name that the next hop's TLS certificate must have.
    pub(super) host: String,
    /// The address and the id in the origin of this side's descriptions.
    pub(super) origin: (IpAddr, u32),
    pub(super) own_key: MasterKey,
    pub(super) timer: Option<SessionTimer>,
}

/// RFC 4028.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct SessionTimer {
    pub(super) seconds: u64,
    pub(super) we_refresh: bool,
}

impl fmt::Debug for Dialog {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Dialog").field("trunk", &self.trunk).finish_non_exhaustive()
    }
}

impl Dialog {
    /// The dialog that answering an INVITE creates. `None` if it has no `Contact`, or no tag in `From`.
    pub(super) fn new(invite: &Request, source: Flow, trunk: &Trunk, own: IpAddr, random: &mut Random) -> Option<Self> {
        let headers = &invite.headers;
        let [from, to, contact] =
            [HeaderName::From, HeaderName::To, HeaderName::Contact].map(|name| message::address(headers, &name));
        let (from, to, contact) = (from?, to?, contact?);
        let routes = message::addresses(headers, &HeaderName::RecordRoute);
        let first_hop = &routes.first().unwrap_or(&contact).uri;
        let sender = SocketAddr::new(source.peer.ip(), message::listening_port(invite, source));
        let peer = address_in(trunk, first_hop, source.transport).unwrap_or(sender);
        let named = first_hop.host().filter(|host| matches!(host, Host::Name(_))).map(host_text);
        let number = [&invite.uri, &to.uri].into_iter().find_map(|uri| trunk.number(&message::user(uri)));
        let calling = caller_id::number(headers, &from);
        // Without a tag in `To`, this side's re-INVITE would start a new call.
        let is_token = |tag: &&[u8]| {
            !tag.is_empty() && tag.iter().all(|byte| byte.is_ascii_graphic() && !b"\",;<>".contains(byte))
        };
        let caller_tag = message::text(from.tag().filter(is_token)?);
        Some(Self {
            trunk: trunk.name.clone(),
            language: number.or_else(|| trunk.numbers.first()).map(|one| one.language.clone()).unwrap_or_default(),
            name: caller_id::masked(calling.as_deref().unwrap_or_default()),
            number: calling.as_deref().map(caller_id::comparable),
            media: None,
            call_id: message::value(headers, &HeaderName::CallId)?,
            own_tag: random.token(),
            own_uri: to.uri.to_string(),
            caller: format!("<{}>;tag={caller_tag}", from.uri),
            target: contact.uri.to_string(),
            routes: routes.iter().map(|route| format!("<{}>", route.uri)).collect(),
            next_hop: Flow { transport: source.transport, peer },
            host: trunk.server.as_ref().map(|one| one.host.clone()).or(named).unwrap_or_else(|| peer.ip().to_string()),
            origin: (own, random.number() >> 1),
            own_key: random.bytes(),
            timer: None,
        })
    }

    /// The address to which this call's requests go.
    #[must_use]
    pub const fn peer(&self) -> IpAddr {
        self.next_hop.peer.ip()
    }

    pub(super) fn is_too_large(&self) -> bool {
        serde_json::to_vec(self).is_ok_and(|bytes| bytes.len() > MAX_BYTES)
    }

    /// RFC 3261 §12.2: a re-INVITE, an UPDATE and their responses can name a new target.
    pub(super) fn refresh_target(&mut self, headers: &Headers, trunk: &Trunk) {
        let Some(contact) = message::address(headers, &HeaderName::Contact) else { return };
        self.target = contact.uri.to_string();
        if let Some(peer) = address_in(trunk, &contact.uri, self.next_hop.transport).filter(|_| self.routes.is_empty())
        {
            self.next_hop.peer = peer;
        }
    }

    pub(super) fn draft(&self, method: Method, sequence: u32, more: Fields, sdp: Option<String>) -> Draft {
        let mut fields: Fields = self.routes.iter().map(|route| (HeaderName::Route, route.clone())).collect();
        fields.extend([
            (HeaderName::From, format!("<{}>;tag={}", self.own_uri, self.own_tag)),
            (HeaderName::To, self.caller.clone()),
            (HeaderName::CallId, self.call_id.clone()),
        ]);
        fields.extend(more);
        Draft { method, uri: self.target.clone(), sequence, fields, sdp }
    }
}

/// The address that a URI names, if it is one of the trunk's and has this transport.
fn address_in(trunk: &Trunk, uri: &Uri, transport: Transport) -> Option<SocketAddr> {
    let Host::Ip(ip) = uri.host()? else { return None };
    let port = uri.port().unwrap_or_else(|| transport.default_port());
    (trunk.has(*ip) && Transport::of(uri) == Some(transport)).then(|| SocketAddr::new(*ip, port))
}
