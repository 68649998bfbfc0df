//! Reads and builds the parts of messages that this agent uses.

use sipx_sip::auth::{self, Challenge, Credentials};
use sipx_sip::{
    Address, CSeq, Header, HeaderName, Headers, Method, Request, RequestBuilder, Response, ResponseBuilder, StatusCode,
    Uri, Via,
};

use super::agent::Local;
use crate::random::Random;
use crate::trunk::{Account, Flow, Transport};

pub(super) const ALLOWED: &str = "INVITE, ACK, BYE, CANCEL, OPTIONS, INFO, UPDATE";
pub(super) const SDP: &str = "application/sdp";

/// A status code with its reason phrase.
pub(super) type Status = (u16, &'static str);
pub(super) const OK: Status = (200, "OK");
pub(super) const NO_SUCH_CALL: Status = (481, "Call Does Not Exist");
pub(super) const NOT_ACCEPTABLE: Status = (488, "Not Acceptable Here");
pub(super) const UNAVAILABLE: Status = (503, "Service Unavailable");

/// Header fields to add to a message.
pub(super) type Fields = Vec<(HeaderName, String)>;

pub(super) fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

pub(super) fn value(headers: &Headers, name: &HeaderName) -> Option<String> {
    headers.value(name).map(|value| text(&value))
}

/// All addresses of a header, in order.
pub(super) fn addresses(headers: &Headers, name: &HeaderName) -> Vec<Address> {
    headers.get_all(name).filter_map(|header| Address::parse_list(&header.value(), "address").ok()).flatten().collect()
}

pub(super) fn address(headers: &Headers, name: &HeaderName) -> Option<Address> {
    addresses(headers, name).into_iter().next()
}

pub(super) fn tag(headers: &Headers, name: &HeaderName) -> Option<String> {
    address(headers, name)?.tag().map(text)
}

pub(super) fn sequence(headers: &Headers) -> u32 {
    headers.typed::<CSeq>().and_then(Result::ok).map_or(0, |cseq| cseq.sequence)
}

/// The entries of a header that lists tokens, in lower case.
pub(super) fn tokens(headers: &Headers, name: &HeaderName) -> Vec<String> {
    let all: Vec<String> = headers.get_all(name).map(|header| text(&header.value()).to_lowercase()).collect();
    all.iter()
        .flat_map(|list| list.split([',', ';']))
        .map(str::trim)
        .filter(|one| !one.is_empty())
        .map(String::from)
        .collect()
}

/// The user of a SIP URI or the number of a `tel:` URI, without parameters.
pub(super) fn user(uri: &Uri) -> String {
    let user = uri.decoded_user().or_else(|| uri.opaque().map(<[u8]>::to_vec)).unwrap_or_default();
    text(user.split(|byte| *byte == b';').next().unwrap_or_default())
}

/// The port at which the sender of a request listens: that of its `Via`, unless it asks for its source port (RFC 3581).
pub(super) fn listening_port(request: &Request, source: Flow) -> u16 {
    match request.headers.typed::<Via>().and_then(Result::ok) {
        Some(via) if via.rport().is_none() || source.transport != Transport::Udp => {
            via.port.unwrap_or_else(|| source.transport.default_port())
        }
        Some(_) | None => source.peer.port(),
    }
}

/// RFC 3261 §18.2.2. A response never goes to another IP address than its request came from.
pub(super) fn response_flow(request: &Request, mut source: Flow) -> Flow {
    if source.transport == Transport::Udp {
        source.peer.set_port(listening_port(request, source));
    }
    source
}

/// Values with line breaks are left out. They can't occur, since they come from parsed headers or checked settings.
fn append(headers: &mut Headers, fields: Fields) {
    fields.into_iter().filter_map(|(name, value)| Header::build(name, value).ok()).for_each(|one| headers.push(one));
}

fn with_content_type(mut fields: Fields, sdp: Option<&String>) -> Fields {
    fields.extend(sdp.map(|_| (HeaderName::ContentType, SDP.to_owned())));
    fields
}

/// `own_tag` is added to `To` unless that has one.
pub(super) fn response(
    request: &Request,
    (code, reason): Status,
    own_tag: &str,
    fields: Fields,
    sdp: Option<String>,
) -> Option<Response> {
    let mut builder = ResponseBuilder::to_request(request, StatusCode::new(code)?, reason).ok()?;
    if tag(&request.headers, &HeaderName::To).is_none() {
        let to = [&*request.headers.value(&HeaderName::To)?, b";tag=", own_tag.as_bytes()].concat();
        builder = builder.set_header(&HeaderName::To, to).ok()?;
    }
    let fields = with_content_type(fields, sdp.as_ref());
    let mut response = builder.body(sdp.unwrap_or_default()).build();
    append(&mut response.headers, fields);
    Some(response)
}

/// A request that this node sends.
pub(super) struct Draft {
    pub(super) method: Method,
    pub(super) uri: String,
    pub(super) sequence: u32,
    pub(super) fields: Fields,
    pub(super) sdp: Option<String>,
}

impl Draft {
    pub(super) fn build(self, local: &Local, transport: Transport, random: &mut Random) -> Option<Request> {
        let (name, sent_by) = (transport.name().to_uppercase(), local.host_and_port(transport));
        // RFC 5923: `alias` lets the trunk use this connection for its own requests.
        let alias = if transport == Transport::Udp { "" } else { ";alias" };
        let via = format!("SIP/2.0/{name} {sent_by};branch=z9hG4bK{};rport{alias}", random.token());
        let builder = RequestBuilder::new(self.method.clone(), Uri::parse(self.uri.into()).ok()?);
        let builder =
            builder.header(HeaderName::Via, via).ok()?.max_forwards(70).cseq(self.sequence, &self.method).ok()?;
        let fields = with_content_type(self.fields, self.sdp.as_ref());
        let mut request = builder.body(self.sdp.unwrap_or_default()).build();
        append(&mut request.headers, fields);
        Some(request)
    }

    /// Answers the challenge of a response (RFC 3261 §22). `None` if it has none that can be answered.
    pub(super) fn authorised(mut self, response: &Response, account: &Account, random: &mut Random) -> Option<Self> {
        let is_proxy = response.status.code() == 407;
        let name = if is_proxy { HeaderName::ProxyAuthenticate } else { HeaderName::WwwAuthenticate };
        let challenges = response.headers.get_all(&name).filter_map(|one| Challenge::parse(&one.value(), is_proxy));
        let challenge = auth::strongest(challenges.collect())?;
        let credentials = Credentials::new(&account.login, &account.password);
        let answer = auth::respond(&challenge, &credentials, &self.method.to_string(), &self.uri, 1, &random.token());
        self.fields.push((challenge.response_header(), answer));
        Some(self)
    }
}

pub(super) fn is_challenge(response: &Response) -> bool {
    matches!(response.status.code(), 401 | 407)
}

/// The session description in a body. Gateways to the telephone network send it beside ISUP, as one of several parts.
pub(super) fn sdp_of(headers: &Headers, body: &[u8]) -> Option<String> {
    let (kind, body) = (tokens(headers, &HeaderName::ContentType).into_iter().next()?, text(body));
    if kind == SDP {
        return Some(body).filter(|body| !body.trim().is_empty());
    }
    let part = body.get(body.find("\nv=0").filter(|_| kind.starts_with("multipart/"))?..)?;
    part.split("\n--").next().map(String::from)
}

/// The key in the body of an INFO request: `Signal=5` among other lines, or only `5`.
pub(super) fn key_of(request: &Request) -> Option<char> {
    let body = text(request.body()).to_lowercase();
    let signal = match tokens(&request.headers, &HeaderName::ContentType).first()?.as_str() {
        "application/dtmf-relay" => {
            body.lines().find_map(|line| line.trim().strip_prefix("signal")?.trim().strip_prefix('='))?
        }
        "application/dtmf" => &body,
        _ => return None,
    };
    match signal.trim() {
        "*" => Some('*'),
        "#" => Some('#'),
        event => crate::audio::key(event.parse().ok()?),
    }
}
