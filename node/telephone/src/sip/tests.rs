//! Conversations between an agent and a trunk, on a virtual clock.

use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::audio::testing::start;
use crate::{
    Account, Agent, AgentInput, AgentOutput, CallKey, Dialog, Ending, Flow, Local, Number, Ports, RegistrationStatus,
    Role, SipMessage, Transport, Trunk,
};

const PBX: &str = "192.0.2.1:5060";
const OFFER: &str = "v=0\no=- 1 1 IN IP4 192.0.2.1\ns=-\nc=IN IP4 192.0.2.1\nt=0 0\nm=audio 4000 RTP/AVP 8\n";
const CHALLENGE: &str = "WWW-Authenticate: Digest realm=\"pbx\", nonce=\"n\", qop=\"auth\"\n";

/// One node, as its trunk sees it.
struct Node {
    agent: Agent,
    now: Instant,
    source: Flow,
    ports: Capacity,
    sent: Vec<(Flow, String)>,
    events: Vec<AgentOutput>,
    /// The node's tag in the call.
    tag: String,
    /// The caller's address.
    from: String,
}

struct Capacity(Option<u16>);

impl Ports for Capacity {
    fn open(&mut self, _: CallKey) -> Option<u16> {
        self.0
    }
}

fn header<'m>(message: &'m str, name: &str) -> &'m str {
    message.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": ")).unwrap_or_default()
}

fn with_body(head: &str, body: &str) -> String {
    let body = body.replace('\n', "\r\n");
    let kind = if body.starts_with("v=0") { "Content-Type: application/sdp\n" } else { "" };
    format!("{head}{kind}Content-Length: {}\n\n", body.len()).replace('\n', "\r\n") + &body
}

impl Node {
    fn new(number: u8) -> Self {
        let text = |text: &str| text.to_owned();
        let trunk = Trunk {
            name: text("campus"),
            server: "pbx.example.org".parse().ok(),
            server_addresses: vec![[192, 0, 2, 1].into()],
            account: Some(Account {
                username: text("a b"),
                login: text("ada"),
                password: text("s"),
                domain: text("example.org"),
            }),
            numbers: ["en", "de"]
                .iter()
                .zip(0..)
                .map(|(language, at)| Number { number: format!("+1555010{at}"), language: text(language) })
                .collect(),
            ..Trunk::default()
        };
        let (now, local) =
            (start(), Local { ip: [203, 0, 113, number].into(), port: 5060, tls: None, instance: text("1") });
        Self {
            agent: Agent::new(now, local, [Arc::new(trunk)].into(), [number; 32]),
            now,
            source: Flow { transport: Transport::Udp, peer: PBX.parse().unwrap() },
            ports: Capacity(Some(20_000 + u16::from(number))),
            sent: Vec::new(),
            events: Vec::new(),
            tag: String::new(),
            from: text("\"Ada\" <sip:+15550104711@example.org>"),
        }
    }

    /// The last message since the previous call of this function.
    fn last(&mut self) -> String {
        while let Some(output) = self.agent.poll_output() {
            let AgentOutput::Transmit { flow, bytes, .. } = output else {
                self.events.push(output);
                continue;
            };
            self.sent.push((flow, String::from_utf8(bytes.to_vec()).unwrap()));
        }
        self.sent.last().map(|(_, text)| text.clone()).unwrap_or_default()
    }

    fn receive(&mut self, text: &str) -> String {
        self.sent.clear();
        self.agent.handle_message(
            self.now,
            self.source,
            SipMessage::from_datagram(text.as_bytes()).unwrap(),
            &mut self.ports,
        );
        self.last()
    }

    fn input(&mut self, input: AgentInput) -> String {
        self.sent.clear();
        self.agent.handle_input(self.now, input);
        self.last()
    }

    fn wait(&mut self, seconds: u64) -> String {
        let until = self.now + Duration::from_secs(seconds);
        self.sent.clear();
        while let Some(at) = self.agent.poll_timeout().filter(|at| *at <= until) {
            self.now = self.now.max(at);
            self.agent.handle_input(self.now, AgentInput::Timeout);
        }
        self.now = until;
        self.last()
    }

    fn request(&mut self, method: &str, sequence: u32, fields: &str, body: &str) -> String {
        let head = format!(
            "{method} sip:5550101@203.0.113.1 SIP/2.0\nVia: SIP/2.0/UDP {PBX};branch=z9hG4bK{method}{sequence}\nMax-Forwards: 70\n\
             From: {};tag=a\nTo: <sip:5550101@example.org>{}\nCall-ID: call\n\
             CSeq: {sequence} {method}\nContact: <sip:ada@10.0.0.9>\n{fields}",
            self.from, self.tag
        );
        self.receive(&with_body(&head, body))
    }

    fn respond(&mut self, request: &str, status: &str, fields: &str, body: &str) -> String {
        let copied = ["Via", "From", "To", "Call-ID", "CSeq"]
            .map(|name| format!("{name}: {}\n", header(request, name)))
            .concat();
        self.receive(&with_body(&format!("SIP/2.0 {status}\n{copied}{fields}"), body))
    }

    /// Returns the response to the INVITE.
    fn call(&mut self, fields: &str, offer: &str, answer: &str) -> String {
        let response = self.request("INVITE", 1, fields, offer);
        self.tag = header(&response, "To").split_once('>').unwrap().1.to_owned();
        assert!(self.events.is_empty(), "nothing is known before the ACK");
        self.request("ACK", 1, "", answer);
        response
    }

    fn confirmed(&mut self) -> (CallKey, Dialog) {
        let Some(AgentOutput::Confirmed { call, dialog }) = self.events.pop() else { panic!("{:?}", self.events) };
        (call, *dialog)
    }

    fn ending(&self) -> Option<Ending> {
        self.events
            .iter()
            .find_map(|event| if let AgentOutput::Ended { ending, .. } = event { Some(*ending) } else { None })
    }

    fn status(&mut self) -> Option<RegistrationStatus> {
        if let AgentOutput::Registration { status, .. } = self.events.pop()? { Some(status) } else { None }
    }
}

#[test]
fn a_call_is_answered_takes_keys_and_leaves_nothing_behind() {
    let mut node = Node::new(1);
    let response = node.call("", OFFER, "");
    assert!(response.starts_with("SIP/2.0 200") && response.contains("m=audio 20001 RTP/AVP 8\r\n"), "{response}");
    let (_, dialog) = node.confirmed();
    assert_eq!((dialog.name.as_str(), dialog.language.as_str()), ("•••• 4711", "de"));
    assert!(!format!("{dialog:?}").contains("4711"));
    assert_eq!(node.wait(5), "", "the ACK has stopped the retransmissions");
    for (sequence, kind, body) in
        [(2, "dtmf-relay", "Signal= #\nDuration=160\n"), (2, "dtmf-relay", "Signal= #\n"), (3, "dtmf", "10")]
    {
        assert!(
            node.request("INFO", sequence, &format!("Content-Type: application/{kind}\n"), body)
                .starts_with("SIP/2.0 200")
        );
    }
    assert!(matches!(node.events[..], [AgentOutput::Key { key: '#', .. }, AgentOutput::Key { key: '*', .. }]));
    assert!(node.request("REFER", 4, "Refer-To: <sip:+1900@example.org>\n", "").starts_with("SIP/2.0 405"));
    assert!(node.request("BYE", 5, "", "").starts_with("SIP/2.0 200"));
    assert!(node.request("BYE", 6, "", "").starts_with("SIP/2.0 481"));
    node.wait(40);
    assert_eq!((node.ending(), node.agent.remembered(), node.agent.poll_timeout()), (Some(Ending::Caller), 0, None));
}

#[test]
fn an_invite_without_an_offer_gets_one_and_a_withheld_number_stays_hidden() {
    let mut node = Node::new(1);
    assert!(node.call("Privacy: id\n", "", OFFER).contains("RTP/AVP 9 8 0 101\r\n"));
    let (_, dialog) = node.confirmed();
    assert_eq!((dialog.name.as_str(), dialog.media.unwrap().remote.port()), ("••••", 4000));
}

#[test]
fn a_number_is_withheld_if_any_header_says_so() {
    const FROM: &str = "\"Ada\" <sip:+15550104711@example.org>";
    let caller = |from: &str, fields: &str| {
        let mut node = Node::new(1);
        node.from = from.to_owned();
        node.call(fields, OFFER, "");
        let (_, dialog) = node.confirmed();
        (dialog.name, dialog.number)
    };
    let party = |parameters: &str| format!("Remote-Party-ID: {FROM};party=calling;{parameters};screen=yes\n");
    let withheld = ("••••".to_owned(), None);
    let by_party = ["privacy=full", "privacy=uri", "Privacy = \"name,uri\"", "privacy=full-network"].map(party);
    let by_header =
        ["Privacy: id", "Privacy: user;critical", "privacy: header", "Anonymity: full", "Proxy-Require: privacy"];
    let by_header = by_header.into_iter().chain(["RPID-Privacy: party=calling;rpi-privacy=full"]);
    for fields in by_header.map(|line| format!("{line}\n")).chain(by_party) {
        assert_eq!(caller(FROM, &fields), withheld, "{fields}");
    }
    for from in [
        "\"Anonymous\" <sip:+15550104711@example.org>",
        "Restricted <tel:+15550104711>",
        "<sip:+15550104711@anonymous.invalid>",
        "<sip:anonymous@example.org>",
        "<sip:+266696687@example.org>",
        "<sip:0000000000@example.org>",
    ] {
        assert_eq!(caller(from, &format!("P-Asserted-Identity: {FROM}\n")), withheld, "{from}");
    }
    for fields in ["Privacy: none\n", "Anonymity: off\n", &party("privacy=off")] {
        assert_eq!(caller(FROM, fields), ("•••• 4711".to_owned(), Some("550104711".to_owned())), "{fields}");
    }
}

#[test]
fn the_offer_is_found_beside_isup() {
    let body =
        format!("--b\nContent-Type: application/sdp\n\n{OFFER}\n--b\nContent-Type: application/isup\n\n1\n--b--\n");
    assert!(Node::new(1).call("Content-Type: multipart/mixed;boundary=b\n", &body, "").contains("RTP/AVP 8\r\n"));
}

#[test]
fn a_re_invite_changes_the_port_unless_it_is_unusable() {
    let mut node = Node::new(1);
    let first = node.call("", OFFER, "");
    node.confirmed();
    let second = node.request("INVITE", 2, "", &OFFER.replace("4000", "4002"));
    assert_eq!(second.split_once("v=0").unwrap().1, first.split_once("v=0").unwrap().1, "the version is the same");
    assert_eq!(node.confirmed().1.media.unwrap().remote.port(), 4002);
    node.request("ACK", 2, "", "");
    assert!(node.request("INVITE", 3, "", &OFFER.replace("AVP 8", "AVP 18")).starts_with("SIP/2.0 488"));
    assert!(matches!(node.events[..], [AgentOutput::Unusable { .. }]));
}

#[test]
fn strangers_get_nothing_and_refusals_leave_no_state() {
    let mut node = Node::new(1);
    node.input(AgentInput::Role(Role::Draining));
    assert!(["INVITE", "OPTIONS"].iter().all(|method| node.request(method, 1, "", OFFER).starts_with("SIP/2.0 503")));
    node.input(AgentInput::Role(Role::Serving));
    node.ports.0 = None;
    assert!(node.request("INVITE", 1, "", OFFER).starts_with("SIP/2.0 486"));
    assert!(node.request("INVITE", 1, "Require: 100rel\n", OFFER).contains("Unsupported: 100rel"));
    // Without `rport`, the response goes to the port in `Via`.
    node.source.peer.set_port(50_000);
    assert!(node.request("OPTIONS", 1, "", "").starts_with("SIP/2.0 200") && node.sent[0].0.peer.to_string() == PBX);
    node.source.peer = "198.51.100.1:5060".parse().unwrap();
    assert_eq!([node.request("OPTIONS", 1, "", ""), node.request("INVITE", 1, "", OFFER)], ["", ""]);
    assert_eq!(node.agent.remembered(), 0);
}

#[test]
fn forged_invites_displace_each_other_and_no_running_call() {
    let mut node = Node::new(1);
    node.call("", OFFER, "");
    let tag = std::mem::take(&mut node.tag);
    (2..2_000).for_each(|sequence| drop(node.request("INVITE", sequence, "", OFFER)));
    assert!(node.agent.remembered() < 300, "{}", node.agent.remembered());
    node.wait(80);
    assert_eq!(node.agent.remembered(), 2, "only the call and its tag");
    node.tag = tag;
    assert!(node.request("BYE", 2, "", "").starts_with("SIP/2.0 200"));
}

#[test]
fn the_node_refreshes_a_session_and_ends_one_that_the_trunk_has_forgotten() {
    let mut node = Node::new(1);
    assert!(node.request("INVITE", 9, "Supported: timer\nSession-Expires: 30\n", OFFER).contains("Min-SE: 90"));
    assert!(
        node.call("Supported: timer\nSession-Expires: 120\n", OFFER, "").contains("Session-Expires: 120;refresher=uas")
    );
    assert_eq!(node.wait(59), "");
    let refresh = node.wait(2);
    assert!(refresh.starts_with("INVITE sip:ada@10.0.0.9 ") && refresh.contains("120;refresher=uac"), "{refresh}");
    assert_eq!(node.sent[0].0.peer.to_string(), PBX, "the contact is outside the trunk");
    assert!(node.respond(&refresh, "200 OK", "Session-Expires: 120;refresher=uac\n", OFFER).starts_with("ACK "));
    let refresh = node.wait(61);
    assert!(node.respond(&refresh, "481 Gone", "", "").starts_with("BYE "));
    assert_eq!(node.ending(), Some(Ending::Lost));
}

#[test]
fn a_trunk_that_refreshes_is_asked_only_when_it_is_late() {
    let (mut node, timer) = (Node::new(1), "Supported: timer\nSession-Expires: 120;refresher=uac\n");
    node.call(timer, OFFER, "");
    node.wait(60);
    assert!(node.request("UPDATE", 2, timer, "").contains("120;refresher=uac"));
    assert_eq!(node.wait(87), "");
    assert!(node.wait(2).starts_with("INVITE "));
    node.wait(80);
    assert_eq!((node.ending(), node.agent.remembered()), (Some(Ending::Lost), 0));
}

/// The node that takes over a call through a proxy, and its re-INVITE.
fn successor(transport: Transport) -> (Node, String) {
    let (mut first, mut second) = (Node::new(1), Node::new(2));
    first.source = Flow { transport, peer: "192.0.2.1:50000".parse().unwrap() };
    let route = format!("<sip:192.0.2.1:5070;transport={};lr>", transport.name());
    first.call(&format!("Record-Route: {route}, <sip:10.0.0.1;lr>\n"), OFFER, "");
    let stored = serde_json::to_string(&first.confirmed().1).unwrap();
    (second.tag, second.source.transport) = (first.tag, transport);
    second.agent.take_over(second.now, serde_json::from_str(&stored).unwrap(), 1, Some(20_002)).unwrap();
    let invite = second.last();
    assert_eq!(
        (second.sent[0].0, header(&invite, "Route")),
        (Flow { transport, peer: "192.0.2.1:5070".parse().unwrap() }, &*route)
    );
    (second, invite)
}

#[test]
fn another_node_continues_a_call_despite_a_challenge_and_glare() {
    for transport in [Transport::Udp, Transport::Tcp] {
        let (mut node, invite) = successor(transport);
        assert_eq!(
            [header(&invite, "CSeq"), header(&invite, "To")],
            ["10001 INVITE", "<sip:+15550104711@example.org>;tag=a"]
        );
        assert!(
            header(&invite, "From").ends_with(&node.tag) && header(&invite, "Contact").contains("@203.0.113.2:5060")
        );
        assert!(
            invite
                .contains(" 10001 IN IP4 203.0.113.1\r\ns=Plenary\r\nc=IN IP4 203.0.113.2\r\nt=0 0\r\nm=audio 20002 "),
            "{invite}"
        );
        let invite = node.respond(&invite, "401 Unauthorized", CHALLENGE, "");
        assert!(header(&invite, "Authorization").contains("username=\"ada\""), "{invite}");
        assert!(node.request("INVITE", 2, "", OFFER).starts_with("SIP/2.0 491"));
        node.respond(&invite, "491 Request Pending", "", "");
        node.wait(3);
        let invite = node.sent.iter().map(|(_, text)| text.clone()).find(|text| text.starts_with("INVITE ")).unwrap();
        for _ in 0..2 {
            assert_eq!(header(&node.respond(&invite, "200 OK", "", OFFER), "CSeq"), "10003 ACK");
        }
        assert!(node.request("BYE", 3, "", "").starts_with("SIP/2.0 200"));
        assert_eq!(node.ending(), Some(Ending::Caller));
    }
}

#[test]
fn a_call_whose_trunk_refuses_the_takeover_is_hung_up() {
    let (mut node, invite) = successor(Transport::Udp);
    assert!(node.respond(&invite, "403 Forbidden", "", "").starts_with("BYE "));
    assert_eq!(node.ending(), Some(Ending::TakeoverFailed));
}

#[test]
fn an_account_is_registered_refreshed_and_given_up() {
    let mut node = Node::new(1);
    node.input(AgentInput::Role(Role::Registering));
    let register = node.input(AgentInput::Timeout);
    assert!(
        register.starts_with("REGISTER sip:example.org ") && header(&register, "To") == "<sip:a%20b@example.org>",
        "{register}"
    );
    let register = node.respond(&register, "423 Interval Too Brief", "Min-Expires: 600\n", "");
    let register = node.respond(&register, "401 Unauthorized", CHALLENGE, "");
    assert!(
        header(&register, "Expires") == "600" && header(&register, "Authorization").contains("uri=\"sip:example.org\"")
    );
    node.respond(
        &register,
        "200 OK",
        "Contact: <sip:a@203.0.113.9:5060>;expires=20, <sip:a@203.0.113.1:5060>;expires=300\n",
        "",
    );
    assert_eq!((node.status(), node.wait(149)), (Some(RegistrationStatus::Registered), String::new()));
    assert!(node.wait(34).starts_with("REGISTER ") && node.status() == Some(RegistrationStatus::Unreachable));
    node.input(AgentInput::Role(Role::Serving));
    assert_eq!((node.status(), node.wait(600)), (Some(RegistrationStatus::Elsewhere), String::new()));
}

#[test]
fn a_wrong_password_is_tried_ever_more_rarely() {
    let (mut node, mut attempts) = (Node::new(1), 0);
    node.input(AgentInput::Role(Role::Registering));
    for _ in 0..1_200 {
        let mut register = node.wait(1);
        attempts += u32::from(!register.is_empty());
        while !register.is_empty() {
            register = node.respond(&register, "401 Unauthorized", CHALLENGE, "");
        }
    }
    assert_eq!((attempts, node.status()), (11, Some(RegistrationStatus::Refused(401))));
}

#[test]
fn an_isolated_node_leaves_its_calls_and_its_account_alone() {
    let mut node = Node::new(1);
    node.call("Supported: timer\nSession-Expires: 120\n", OFFER, "");
    let (call, _) = node.confirmed();
    node.input(AgentInput::Role(Role::Registering));
    node.input(AgentInput::Role(Role::Isolated));
    assert_eq!([node.wait(600), node.input(AgentInput::Probe(call))], ["", ""]);
    node.input(AgentInput::Role(Role::Serving));
    assert!(node.wait(1).starts_with("INVITE "));
}

#[test]
fn a_message_that_could_not_be_answered_is_dropped() {
    let invite = |name| {
        let head = format!(
            "INVITE sip:1@a SIP/2.0\nVia: SIP/2.0/UDP a;branch=z9hG4bK1\nFrom: <sip:2@a>;tag=a\nTo: \"{name}\" <sip:1@a>\n\
             Call-ID: c\nCSeq: 1 INVITE\n"
        );
        SipMessage::from_datagram(with_body(&head, "").as_bytes()).is_some()
    };
    assert_eq!(["a", "a\\\0"].map(invite), [true, false]);
}
