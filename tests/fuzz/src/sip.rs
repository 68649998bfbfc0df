//! What a telephone trunk sends: SIP with its session descriptions and keys, and RTP.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use plenary_telephone::{
    Account, Agent, AgentInput, AgentOutput, Call, CallInput, CallKey, CallOptions, CallOutput, Dialog, Flow, Local,
    Ports, Role, SipMessage, SipStream, Transport, Trunk,
};

use crate::clock::START;

/// Ends a piece of the input. It can't occur in UTF-8.
const SEPARATOR: u8 = 0xfe;

struct FreePorts;

impl Ports for FreePorts {
    fn open(&mut self, _: CallKey) -> Option<u16> {
        Some(20_000)
    }
}

/// A node, and what its trunk knows of it.
struct Exchange {
    agent: Agent,
    trunk: Arc<Trunk>,
    now: Instant,
    /// The `To` header of the latest success.
    to: String,
    /// The headers that a response to the node's latest request must have.
    echo: String,
    call: Option<(CallKey, Dialog, Call)>,
}

/// Checks that SIP and RTP go only to the trunk, and that no request starts a call.
///
/// The first byte of a piece is its kind. `$TO` stands for the call's `To` header, and `$ECHO` for the headers that a
/// response copies.
pub fn sip(data: &[u8]) {
    let text = |text: &str| text.to_owned();
    let trunk = Arc::new(Trunk {
        server: "192.0.2.1".parse().ok(),
        server_addresses: vec![[192, 0, 2, 1].into()],
        account: Some(Account { username: text("a"), login: text("a"), password: text("b"), domain: text("c") }),
        ..Trunk::default()
    });
    let local = Local { ip: [203, 0, 113, 1].into(), port: 5060, tls: None, instance: text("1") };
    let agent = Agent::new(*START, local, [Arc::clone(&trunk)].into(), [0; 32]);
    let mut exchange = Exchange { agent, trunk, now: *START, to: String::new(), echo: String::new(), call: None };
    let (mut stream, peer) = (SipStream::default(), SocketAddr::from(([192, 0, 2, 1], 5060)));
    for (kind, piece) in data.split(|byte| *byte == SEPARATOR).filter_map(<[u8]>::split_first) {
        let Exchange { agent, now, to, echo, call, .. } = &mut exchange;
        let filled = String::from_utf8_lossy(piece).replace("$TO", to).replace("$ECHO", echo);
        let mut receive = |transport, messages: Vec<SipMessage>| {
            for message in messages {
                agent.handle_message(*now, Flow { transport, peer }, message, &mut FreePorts);
            }
        };
        match (kind % 8, call) {
            (0, _) => receive(Transport::Udp, Vec::from_iter(SipMessage::from_datagram(filled.as_bytes()))),
            (1, _) => receive(Transport::Udp, Vec::from_iter(SipMessage::from_datagram(piece))),
            (2, _) => receive(Transport::Tcp, stream.push(filled.as_bytes()).unwrap_or_default()),
            (3, _) => {
                *now += Duration::from_secs(u64::from(kind / 8).pow(2));
                agent.handle_input(*now, AgentInput::Role(Role::Registering));
                agent.handle_input(*now, AgentInput::Timeout);
            }
            (4, Some((key, dialog, _))) => {
                agent.handle_input(*now, AgentInput::Release(*key));
                *key = agent.take_over(*now, dialog.clone(), 1, Some(20_002)).expect("it has the trunk");
            }
            (5, Some((key, ..))) => agent.handle_input(*now, AgentInput::HangUp(*key)),
            (_, Some((.., call))) => {
                call.handle_input(*now, CallInput::Rtp { source: peer, contents: piece });
                call.handle_input(*now, CallInput::Timeout);
            }
            (_, None) => {}
        }
        exchange.check_outputs();
    }
}

impl Exchange {
    fn check_outputs(&mut self) {
        while let Some(output) = self.agent.poll_output() {
            if let AgentOutput::Transmit { flow, bytes, .. } = output {
                assert!(self.trunk.has(flow.peer.ip()), "{flow:?}");
                self.check_message(&bytes);
            } else if let AgentOutput::Confirmed { call, dialog } = output {
                assert!(dialog.name.chars().count() <= "•••• 1234".chars().count());
                self.call = Some((call, (*dialog).clone(), self.start_call(*dialog)));
            }
        }
        while let Some(output) = self.call.as_mut().and_then(|(.., call)| call.poll_output()) {
            if let CallOutput::Rtp { destination, .. } = output {
                assert!(self.trunk.has(destination.ip()), "{destination}");
            }
        }
    }

    fn check_message(&mut self, bytes: &[u8]) {
        let text = String::from_utf8_lossy(bytes);
        let header = |name: &str| text.lines().find(|line| line.starts_with(name)).unwrap_or_default();
        if text.starts_with("SIP/2.0 200") {
            header("To:").clone_into(&mut self.to);
        } else if !text.starts_with("SIP/2.0") {
            let is_in_call = ["INVITE ", "ACK ", "BYE "].iter().any(|method| text.starts_with(method));
            assert!(text.starts_with("REGISTER ") || is_in_call && header("To:").contains(">;tag="), "{text}");
            self.echo = ["Via:", "From:", "To:", "Call-ID:", "CSeq:"].map(header).join("\r\n");
        }
    }

    fn start_call(&self, dialog: Dialog) -> Call {
        let options = CallOptions {
            trunk: Arc::clone(&self.trunk),
            media: dialog.media.expect("a confirmed dialog has media"),
            language: dialog.language,
            prompts: Arc::default(),
            packets: Arc::default(),
            rtc: str0m::RtcConfig::new(),
            age: Duration::ZERO,
            seated: None,
            first_frame: self.now,
            seed: [0; 32],
        };
        Call::new(self.now, options)
    }
}
