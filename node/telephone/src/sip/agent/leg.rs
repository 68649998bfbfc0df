//! The signalling of one call on this node: offers and answers, session timers (RFC 4028), and the end.

use std::time::{Duration, Instant};

use sipx_sip::session::{self, Answer, MinSe, Refresher, Session, SessionExpires};
use sipx_sip::{HeaderName, Headers, Message, Method, Request, Response, TransactionKey};

use super::{AgentOutput, CallKey, Context, Ending, Ports};
use crate::sip::dialog::{Dialog, SessionTimer};
use crate::sip::message::{self, ALLOWED, Draft, Fields, NO_SUCH_CALL, NOT_ACCEPTABLE, OK, Status};
use crate::sip::sdp::{self, MediaPlan};
use crate::sip::transactions::{Outcome, Owner};
use crate::trunk::{Flow, Transport, Trunk};

/// Each takeover continues this far ahead with CSeq and the SDP version, so that neither has to be stored. A day of
/// probes needs fewer than 3,000.
const NUMBERS_PER_GENERATION: u32 = 10_000;

/// RFC 3261 §13.3.1.4: the first and the longest interval at which a success is repeated, and how long.
const REPEAT: (Duration, Duration) = (Duration::from_millis(500), Duration::from_secs(4));
const ACK_TIMEOUT: Duration = Duration::from_secs(32);

/// How often a request is sent again after a challenge or a temporary refusal.
const MAX_ATTEMPTS: u8 = 5;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// The first ACK has not arrived.
    Answered,
    /// The trunk has not accepted this node yet.
    TakingOver,
    Confirmed,
    /// This node's BYE has no response yet.
    Ending,
    Gone,
}

/// The success of an INVITE, until its ACK arrives.
struct Unacknowledged {
    response: Message,
    flow: Flow,
    transaction: Option<TransactionKey>,
    /// Whether the ACK must have the answer.
    has_offer: bool,
    sent: Instant,
    interval: Duration,
    due: Instant,
}

pub(super) struct Leg {
    call: CallKey,
    pub(super) trunk: usize,
    pub(super) dialog: Dialog,
    /// The dialog as it was last reported.
    reported: Option<Dialog>,
    phase: Phase,
    port: u16,
    /// The connection on which the trunk has sent its latest request.
    connection: Option<Flow>,
    sequence: u32,
    trunk_sequence: Option<u32>,
    /// The version and the m-lines of this node's latest description.
    described: (u64, String),
    unacknowledged: Option<Unacknowledged>,
    /// The CSeq of this node's pending re-INVITE.
    inviting: Option<u32>,
    attempts: u8,
    /// The credentials of the latest request, which the ACK of an INVITE repeats (RFC 3261 §13.2.2.4).
    credentials: Fields,
    /// When to send a re-INVITE: to refresh the session, to repeat a refused one, or because the trunk's refresh is late.
    invite_at: Option<Instant>,
}

impl Leg {
    pub(super) fn taken_over(call: CallKey, trunk: usize, dialog: Dialog, generation: u32, port: u16) -> Self {
        let first = generation.saturating_mul(NUMBERS_PER_GENERATION);
        Self {
            call,
            trunk,
            reported: None,
            dialog,
            phase: Phase::TakingOver,
            port,
            connection: None,
            sequence: first,
            trunk_sequence: None,
            described: (first.into(), String::new()),
            unacknowledged: None,
            inviting: None,
            attempts: 0,
            credentials: Vec::new(),
            invite_at: None,
        }
    }

    /// Answers an INVITE, or says how to refuse it.
    pub(super) fn answer(
        context: &mut Context,
        call: CallKey,
        (index, trunk): (usize, &Trunk),
        source: Flow,
        invite: &Request,
        ports: &mut impl Ports,
    ) -> Result<Self, (Status, Fields)> {
        let dialog = Dialog::new(invite, source, trunk, context.local.ip, &mut context.random);
        let dialog = dialog.ok_or_else(|| ((400, "Missing Contact Or From Tag"), vec![]))?;
        let mut leg = Self { phase: Phase::Answered, ..Self::taken_over(call, index, dialog, 0, 0) };
        let mut fields = leg.adopt_request(context, trunk, invite)?;
        leg.port = ports.open(call).ok_or_else(|| ((486, "Busy Here"), vec![]))?;
        let routes = invite.headers.get_all(&HeaderName::RecordRoute);
        fields.extend(routes.map(|route| (HeaderName::RecordRoute, message::text(&route.value()))));
        leg.note_request(source, invite);
        leg.accept(context, trunk, source, invite.clone(), fields);
        Ok(leg)
    }

    pub(super) fn is_gone(&self) -> bool {
        self.phase == Phase::Gone
    }

    pub(super) fn is_confirmed(&self) -> bool {
        self.phase != Phase::Answered
    }

    pub(super) fn is_addressed_by(&self, request: &Request) -> bool {
        message::value(&request.headers, &HeaderName::CallId).is_some_and(|id| id == self.dialog.call_id)
    }

    pub(super) fn is_due(&self, now: Instant, may_invite: bool) -> bool {
        let due = self.unacknowledged.as_ref().map(|one| one.due).or_else(|| self.invite_at.filter(|_| may_invite));
        due.is_some_and(|due| due <= now)
    }

    pub(super) fn handle_closed(&mut self, flow: Flow) {
        self.connection.take_if(|own| *own == flow);
    }

    pub(super) fn handle_timeout(&mut self, context: &mut Context) {
        let now = context.now;
        if let Some(waiting) = self.unacknowledged.as_mut().filter(|one| one.due <= now) {
            if now >= waiting.sent + ACK_TIMEOUT {
                return self.hang_up(context, if self.is_confirmed() { Ending::Lost } else { Ending::Unconfirmed });
            }
            waiting.interval = REPEAT.1.min(2 * waiting.interval);
            waiting.due = now + waiting.interval;
            context.transactions.transmit(waiting.flow, None, &waiting.response);
        }
        if self.unacknowledged.is_none() && self.invite_at.take_if(|at| *at <= now).is_some() {
            self.invite(context, None);
        }
    }

    /// Handles an INVITE, UPDATE, INFO or BYE.
    pub(super) fn handle_request(&mut self, context: &mut Context, trunk: &Trunk, source: Flow, request: Request) {
        let is_old = self.trunk_sequence.is_some_and(|last| message::sequence(&request.headers) <= last);
        let has_offer = request.method == Method::Invite || !request.body().is_empty();
        self.note_request(source, &request);
        let (status, fields) = if request.method == Method::Bye {
            self.end(context, Ending::Caller, Phase::Gone);
            (OK, vec![])
        } else if self.phase == Phase::Ending {
            (NO_SUCH_CALL, vec![])
        } else if request.method == Method::Info {
            // Keys that have overtaken each other count anyway, and the transaction filters retransmissions.
            context.outputs.extend(message::key_of(&request).map(|key| AgentOutput::Key { call: self.call, key }));
            (OK, vec![])
        } else if is_old {
            // RFC 3261 §12.2.2.
            ((500, "Out Of Order"), vec![])
        } else if has_offer
            && (self.inviting.is_some() || self.unacknowledged.as_ref().is_some_and(|one| one.has_offer))
        {
            ((491, "Request Pending"), vec![])
        } else {
            match self.adopt_request(context, trunk, &request) {
                Ok(fields) => {
                    self.accept(context, trunk, source, request, fields);
                    return self.report(context);
                }
                Err(refusal) => refusal,
            }
        };
        if let Some(response) = message::response(&request, status, "", fields, None) {
            context.transactions.respond(context.now, message::response_flow(&request, source), request, response);
        }
    }

    pub(super) fn handle_ack(&mut self, context: &mut Context, trunk: &Trunk, ack: &Request) {
        let is_meant =
            |one: &mut Unacknowledged| message::sequence(one.response.headers()) == message::sequence(&ack.headers);
        let Some(acknowledged) = self.unacknowledged.take_if(is_meant) else { return };
        if acknowledged.has_offer && !self.adopt_answer(context, trunk, &ack.headers, ack.body()) {
            return self.hang_up(context, Ending::Node);
        }
        if self.phase == Phase::Answered {
            self.phase = Phase::Confirmed;
        }
        self.report(context);
    }

    /// Sends a re-INVITE with this node's addresses, unless another offer is pending.
    pub(super) fn invite(&mut self, context: &mut Context, challenge: Option<(&Response, &Trunk)>) {
        let is_free = self.inviting.is_none() && self.unacknowledged.is_none();
        let is_running = matches!(self.phase, Phase::Confirmed | Phase::TakingOver);
        let Some(lines) =
            self.dialog.media.as_ref().filter(|_| is_free && is_running).map(|plan| plan.offer(self.port))
        else {
            return;
        };
        let mut fields = self.capabilities(context);
        fields.extend(self.dialog.timer.map(|timer| session_expires(timer, Refresher::Uac, Refresher::Uas)));
        let sdp = self.describe(context, lines);
        self.sequence += 1;
        let draft = self.dialog.draft(Method::Invite, self.sequence, fields, Some(sdp));
        match self.send(context, Owner::Invite(self.call), draft, challenge) {
            Some(()) => self.inviting = Some(self.sequence),
            None => self.give_up_inviting(context, false),
        }
    }

    pub(super) fn handle_invited(&mut self, context: &mut Context, trunk: &Trunk, outcome: Outcome) {
        let response = match outcome {
            Outcome::Response(response) => response,
            // The trunk may just have closed an idle connection.
            Outcome::Unreachable if self.attempts < MAX_ATTEMPTS => return self.invite_later(context),
            Outcome::Unreachable | Outcome::Timeout => return self.give_up_inviting(context, true),
        };
        let sequence = message::sequence(&response.headers);
        let is_first = self.inviting.take_if(|pending| *pending == sequence).is_some();
        if response.status.is_success() {
            return self.handle_accepted(context, trunk, &response, is_first);
        }
        match response.status.code() {
            401 | 407 if self.attempts < MAX_ATTEMPTS => {
                self.attempts += 1;
                self.invite(context, Some((&response, trunk)));
            }
            491 | 500 if self.attempts < MAX_ATTEMPTS => self.invite_later(context),
            code => self.give_up_inviting(context, matches!(code, 408 | 481)),
        }
    }

    pub(super) fn hang_up(&mut self, context: &mut Context, ending: Ending) {
        if self.phase != Phase::Ending {
            self.end(context, ending, Phase::Ending);
            self.attempts = 0;
            self.send_bye(context, None);
        }
    }

    pub(super) fn handle_hung_up(&mut self, context: &mut Context, trunk: &Trunk, outcome: &Outcome) {
        self.attempts += 1;
        match outcome {
            Outcome::Response(response) if message::is_challenge(response) && self.attempts < MAX_ATTEMPTS => {
                self.send_bye(context, Some((response, trunk)));
            }
            Outcome::Unreachable if self.attempts == 1 => self.send_bye(context, None),
            Outcome::Response(_) | Outcome::Timeout | Outcome::Unreachable => self.phase = Phase::Gone,
        }
    }

    /// Drops a call that was never confirmed, and sends nothing.
    pub(super) fn abandon(&mut self, context: &mut Context) {
        if let Some(transaction) = self.unacknowledged.take().and_then(|one| one.transaction) {
            context.transactions.abandon(&transaction);
        }
        self.end(context, Ending::Unconfirmed, Phase::Gone);
    }

    fn end(&mut self, context: &mut Context, ending: Ending, phase: Phase) {
        if std::mem::replace(&mut self.phase, phase) != Phase::Ending {
            context.outputs.push_back(AgentOutput::Ended { call: self.call, trunk: self.trunk, ending });
        }
        (self.unacknowledged, self.invite_at) = (None, None);
    }

    fn send_bye(&mut self, context: &mut Context, challenge: Option<(&Response, &Trunk)>) {
        self.sequence += 1;
        let draft = self.dialog.draft(Method::Bye, self.sequence, vec![], None);
        if self.send(context, Owner::Bye(self.call), draft, challenge).is_none() {
            self.phase = Phase::Gone;
        }
    }

    fn send(
        &mut self,
        context: &mut Context,
        owner: Owner,
        mut draft: Draft,
        challenge: Option<(&Response, &Trunk)>,
    ) -> Option<()> {
        self.credentials.clear();
        if let Some((response, trunk)) = challenge {
            draft = draft.authorised(response, trunk.account.as_ref()?, &mut context.random)?;
            self.credentials.extend(draft.fields.last().cloned());
        }
        context.request(owner, self.flow(), &self.dialog.host, draft)
    }

    fn flow(&self) -> Flow {
        self.connection.unwrap_or(self.dialog.next_hop)
    }

    fn note_request(&mut self, source: Flow, request: &Request) {
        self.trunk_sequence = self.trunk_sequence.max(Some(message::sequence(&request.headers)));
        if source.transport != Transport::Udp && source.transport == self.dialog.next_hop.transport {
            self.connection = Some(source);
        }
    }

    /// Takes the offer, the target and the session timer from an INVITE or UPDATE, or changes nothing. Returns the fields
    /// for the response.
    fn adopt_request(
        &mut self,
        context: &mut Context,
        trunk: &Trunk,
        request: &Request,
    ) -> Result<Fields, (Status, Fields)> {
        let (headers, mut dialog, mut fields) = (&request.headers, self.dialog.clone(), self.capabilities(context));
        if let Some(offer) = message::sdp_of(headers, request.body()) {
            dialog.media = Some(self.read(context, trunk, &offer).ok_or_else(|| (NOT_ACCEPTABLE, vec![]))?);
        }
        dialog.refresh_target(headers, trunk);
        let supports = message::tokens(headers, &HeaderName::Supported).iter().any(|extension| extension == "timer");
        let least = headers.typed::<MinSe>().and_then(Result::ok).map(|least| least.0);
        dialog.timer = match session::answer(supports, headers.typed().and_then(Result::ok), least, Duration::ZERO) {
            Answer::None => None,
            Answer::TooBrief(least) => {
                return Err((
                    (422, "Session Interval Too Small"),
                    vec![(HeaderName::MinSe, least.as_secs().to_string())],
                ));
            }
            Answer::Accept(accepted) => {
                let timer = SessionTimer {
                    seconds: accepted.interval.as_secs(),
                    we_refresh: accepted.refresher == Refresher::Uas,
                };
                fields.push(session_expires(timer, Refresher::Uas, Refresher::Uac));
                fields.extend(accepted.require.then(|| (HeaderName::Require, "timer".to_owned())));
                Some(timer)
            }
        };
        if dialog.is_too_large() {
            return Err(((513, "Message Too Large"), vec![]));
        }
        self.dialog = dialog;
        self.restart_timer(context.now);
        Ok(fields)
    }

    /// Sends the success of an INVITE or UPDATE.
    fn accept(&mut self, context: &mut Context, trunk: &Trunk, source: Flow, request: Request, fields: Fields) {
        let (is_invite, is_answer) =
            (request.method == Method::Invite, message::sdp_of(&request.headers, request.body()).is_some());
        let lines = match &self.dialog.media {
            Some(plan) if is_answer => Some(plan.answer(self.port)),
            _ if !is_invite => None,
            Some(plan) => Some(plan.open_offer(self.port)),
            None => Some(sdp::first_offer(self.port, trunk.requires_srtp.then_some(self.dialog.own_key))),
        };
        let sdp = lines.map(|lines| self.describe(context, lines));
        let Some(response) = message::response(&request, OK, &self.dialog.own_tag, fields, sdp) else {
            return self.abandon(context);
        };
        let (now, flow) = (context.now, message::response_flow(&request, source));
        let transaction = context.transactions.respond(now, flow, request, response.clone());
        if is_invite {
            // A re-INVITE shows that the trunk has the first response, even if the ACK was lost.
            if self.unacknowledged.is_some() && self.phase == Phase::Answered {
                self.phase = Phase::Confirmed;
            }
            let (response, has_offer, interval) = (Message::Response(response), !is_answer, REPEAT.0);
            self.unacknowledged = Some(Unacknowledged {
                response,
                flow,
                transaction,
                has_offer,
                sent: now,
                interval,
                due: now + interval,
            });
        }
    }

    /// Handles the success of this node's re-INVITE. Its retransmissions only need another ACK.
    fn handle_accepted(&mut self, context: &mut Context, trunk: &Trunk, response: &Response, is_first: bool) {
        if is_first {
            self.dialog.refresh_target(&response.headers, trunk);
        }
        let ack = self.dialog.draft(Method::Ack, message::sequence(&response.headers), self.credentials.clone(), None);
        if let Some(ack) = ack.build(&context.local, self.flow().transport, &mut context.random) {
            context.transactions.transmit(self.flow(), Some(self.dialog.host.clone()), &Message::Request(ack));
        }
        if !is_first || self.phase == Phase::Ending {
            return;
        }
        if !self.adopt_answer(context, trunk, &response.headers, response.body()) {
            return self.give_up_inviting(context, false);
        }
        let asked = self.dialog.timer.map(|timer| Duration::from_secs(timer.seconds));
        let session = session::adopt(response.headers.typed().and_then(Result::ok), asked);
        self.dialog.timer =
            session.map(|one| SessionTimer { seconds: one.interval.as_secs(), we_refresh: one.we_refresh });
        (self.phase, self.attempts) = (Phase::Confirmed, 0);
        self.restart_timer(context.now);
        self.report(context);
    }

    fn adopt_answer(&mut self, context: &mut Context, trunk: &Trunk, headers: &Headers, body: &[u8]) -> bool {
        let plan = message::sdp_of(headers, body).and_then(|answer| self.read(context, trunk, &answer));
        plan.map(|plan| self.dialog.media = Some(plan)).is_some()
    }

    fn read(&self, context: &mut Context, trunk: &Trunk, sdp: &str) -> Option<MediaPlan> {
        let read = MediaPlan::read(sdp, self.dialog.own_key, trunk.requires_srtp);
        read.inspect_err(|reason| context.outputs.push_back(AgentOutput::Unusable { trunk: self.trunk, reason })).ok()
    }

    /// RFC 3261 §14.1: the side that did not create the dialog waits for up to two seconds.
    fn invite_later(&mut self, context: &mut Context) {
        (self.inviting, self.attempts) = (None, self.attempts + 1);
        self.invite_at = Some(context.now + Duration::from_millis(u64::from(context.random.number() % 2_000)));
    }

    /// A trunk that refuses a refresh has shown that the call exists, so the call goes on (RFC 3261 §14.1).
    fn give_up_inviting(&mut self, context: &mut Context, is_lost: bool) {
        (self.inviting, self.attempts) = (None, 0);
        match self.phase {
            Phase::TakingOver => self.hang_up(context, Ending::TakeoverFailed),
            Phase::Confirmed if is_lost => self.hang_up(context, Ending::Lost),
            Phase::Confirmed => self.restart_timer(context.now),
            Phase::Answered | Phase::Ending | Phase::Gone => {}
        }
    }

    /// If the trunk's refresh is late, this node asks instead of hanging up, which tells as well whether the call exists.
    fn restart_timer(&mut self, now: Instant) {
        let after = self.dialog.timer.map(|SessionTimer { seconds, we_refresh }| {
            Session { interval: Duration::from_secs(seconds), we_refresh }.act_after()
        });
        self.invite_at = after.and_then(|after| now.checked_add(after));
    }

    fn capabilities(&self, context: &Context) -> Fields {
        vec![
            (HeaderName::Contact, context.local.contact("plenary", self.dialog.next_hop.transport)),
            (HeaderName::Allow, ALLOWED.to_owned()),
            (HeaderName::Supported, "timer".to_owned()),
        ]
    }

    /// RFC 3264 §8: the version grows only if the description changes.
    fn describe(&mut self, context: &Context, lines: String) -> String {
        if self.described.1 != lines {
            self.described = (self.described.0 + 1, lines);
        }
        let ((origin, id), (version, lines)) = (self.dialog.origin, &self.described);
        sdp::description(origin, id, *version, context.local.ip, lines)
    }

    fn report(&mut self, context: &mut Context) {
        if self.dialog.is_too_large() {
            self.hang_up(context, Ending::Node);
        } else if self.phase == Phase::Confirmed && self.reported.as_ref() != Some(&self.dialog) {
            self.reported = Some(self.dialog.clone());
            context
                .outputs
                .push_back(AgentOutput::Confirmed { call: self.call, dialog: Box::new(self.dialog.clone()) });
        }
    }
}

/// The header names the refresher by its role in the transaction.
fn session_expires(timer: SessionTimer, own_role: Refresher, trunk_role: Refresher) -> (HeaderName, String) {
    let refresher = Some(if timer.we_refresh { own_role } else { trunk_role });
    (HeaderName::SessionExpires, SessionExpires { interval: Duration::from_secs(timer.seconds), refresher }.to_string())
}
