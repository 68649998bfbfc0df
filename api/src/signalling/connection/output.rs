//! Carries out the outputs of a connection's session.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::ws::{CloseFrame, Message, close_code};
use futures_util::{Sink, SinkExt, Stream};
use plenary_directory::model::{ParticipantId, Permission};
use plenary_directory::state::{Command, Viewer};
use plenary_protocol::{ErrorCode, ProtocolError, Reply, ReplyFrame, ServerFrame};
use tokio::time::timeout;

use super::end::Disconnect;
use super::{Completed, Connection, now, text};
use crate::features::reactions::collector::Reactions;
use crate::hub::push_frame;
use crate::ports::media::MediaCommand;
use crate::room_bus::{KeyMessage, NoticeContent, RoomNotice};
use crate::signalling::activities;
use crate::signalling::admission::{node_full, verify};
use crate::signalling::pace::{CHANGE, CHOICE, JOIN, KEY_DELIVERY, OFFER};
use crate::signalling::prepared::PreparedSession;
use crate::signalling::session::Output;
use crate::signalling::wire::{error, lists_of, propose_error, rejected};

/// A client that does not accept a frame within this time is too slow and is disconnected.
const SEND_TIMEOUT: Duration = Duration::from_secs(5);

/// The minimum average interval between a client's notices, and its burst allowance. Excess notices are dropped.
const NOTICE_INTERVAL: Duration = Duration::from_secs(1);
const NOTICE_BURST: Duration = Duration::from_secs(3);

impl<Tx, Rx> Connection<Tx, Rx>
where
    Tx: Sink<Message, Error = axum::Error> + Unpin,
    Rx: Stream<Item = Result<Message, axum::Error>> + Unpin,
{
    pub(super) async fn carry_out(&mut self) -> ControlFlow<Disconnect> {
        let ControlFlow::Break(end) = self.carry_out_all().await else { return ControlFlow::Continue(()) };
        // Check for a pending `leave`: the client may disconnect on the reply, and must not count as reconnecting.
        let has_left = std::iter::from_fn(|| self.session.poll_output())
            .any(|output| matches!(output, Output::Close { left: true, .. }));
        ControlFlow::Break(Disconnect { left: end.left || has_left, ..end })
    }

    async fn carry_out_all(&mut self) -> ControlFlow<Disconnect> {
        while let Some(output) = self.session.poll_output() {
            match output {
                Output::Send(frame @ ServerFrame::Reply(ReplyFrame { reply: Reply::Joined(_), .. }))
                    if !self.joined_roster.is_empty() =>
                {
                    let members = std::mem::take(&mut self.joined_roster);
                    self.send(with_roster(&frame, &members)).await?;
                }
                Output::Send(frame) => self.send(text(&frame)).await?,
                Output::SendShared { seq, push } => self.send(Message::Text(push_frame(seq, &push).into())).await?,
                Output::StandBy { ticket } => self.stand_by(&ticket),
                Output::Prepare { meeting } => self.prepare(&meeting).await,
                Output::EarlyOffer(offer) => self.connect_early(offer),
                Output::RosterLimited => self.pace.charge(OFFER, now()),
                Output::Superseded => self.superseded(),
                Output::Join { token, meeting, resume, redirect, e2ee } => {
                    let (app, address) = (self.app.clone(), self.address);
                    self.media_setup.observe_join();
                    self.node_exit = None;
                    // If the client can't join with its prepared media session, that session is closed.
                    let prepared = self.prepared.take().zip(self.events.take());
                    let verified = verify(&app, &token, &meeting, resume).and_then(|mut entry| {
                        if app.clients.is_closed() {
                            return Err(self.closed_to_joins());
                        }
                        if let Some(permits) = &mut self.permits {
                            permits.set_joined(&app.connections, address).map_err(|_| node_full())?;
                        }
                        (entry.redirect, entry.e2ee, entry.prepared) = (redirect, e2ee, prepared);
                        if let Some(site) = self.site.as_mut().filter(|_| !self.session.waits_in_queue) {
                            let is_final = !redirect && entry.continues.is_none();
                            site.avoids_node_urls = app.redirects.fail(is_final.then_some(entry.grant.participant));
                        }
                        self.pace.charge(JOIN, now());
                        Ok(entry)
                    });
                    self.enqueue(verified);
                }
                Output::Propose(command) => self.propose(command),
                Output::React(emoji) => {
                    self.pace.charge(CHANGE, now());
                    let outcome = self.react(emoji);
                    self.operations.push_back(Box::pin(async { Completed::Proposed(outcome) }));
                }
                Output::Rest(request) => {
                    let response = self.call_rest(request);
                    self.responses.push_back(response);
                }
                Output::Typing { active, to } if self.shows_typing(to) => {
                    self.notify(NoticeContent::Typing { active }, to)
                }
                Output::Typing { .. } => {}
                Output::TypedText { id, typed } => {
                    let sent = self.show_text(typed);
                    self.session.handle_decided(id, sent);
                }
                Output::TypedLine(typed) => self.finish_line(typed),
                Output::Data { id, topic, payload, to } => {
                    let sent = self.send_data(topic, payload, to);
                    self.session.handle_decided(id, sent);
                }
                Output::Keys(messages) => self.send_keys(messages),
                Output::Whiteboard { id, whiteboard, request } => {
                    self.request_whiteboard(id, whiteboard, request);
                }
                Output::Notes { id, request } => self.request_notes(id, request),
                Output::Media(command) => self.media(command),
                Output::Lists => {
                    if let Some((meeting, me, _)) = self.opened {
                        let state = self.app.directory().read_local();
                        self.session.handle_lists(lists_of(&state, meeting, me, self.session.is_host()));
                        self.session.review_savings(&state);
                        self.review_pages();
                    }
                }
                Output::Activities(changed) => {
                    if let Some((meeting, participant, _)) = self.opened {
                        let state = self.app.directory().read_local();
                        let me = state.participant(meeting, participant);
                        let is_host = self.session.is_host() && me.is_some_and(|me| !me.is_stand_in());
                        let viewer = if is_host {
                            Viewer::host(meeting, Some(participant))
                        } else {
                            Viewer::of_live_occurrence(&state, meeting, participant)
                        };
                        self.session.handle_activities(match changed {
                            Some(changed) => changed.pushes(&state, &viewer),
                            None => activities::all(&state, &viewer).into(),
                        });
                    }
                }
                Output::Close { left, status, reason } => {
                    let close = Some(CloseFrame { code: status, reason: reason.into() });
                    return ControlFlow::Break(Disconnect { left, close });
                }
            }
        }
        ControlFlow::Continue(())
    }

    pub(super) async fn send(&mut self, message: Message) -> ControlFlow<Disconnect> {
        match timeout(SEND_TIMEOUT, self.sink.send(message)).await {
            Ok(Ok(())) => ControlFlow::Continue(()),
            Ok(Err(_)) => ControlFlow::Break(Disconnect::LOST),
            Err(_) => {
                metrics::counter!("plenary_signal_too_slow_total").increment(1);
                ControlFlow::Break(Disconnect::by_node(close_code::POLICY, "too_slow"))
            }
        }
    }
}

/// A `joined` reply with members that are already serialised. No text can contain the key, since quotes are escaped.
fn with_roster(frame: &ServerFrame, members: &str) -> Message {
    const KEY: &str = r#""roster":["#;
    let text = serde_json::to_string(frame).expect("frames are plain data");
    let (before, after) = text.split_once(KEY).expect("`joined` has a roster");
    Message::Text([before, KEY, members, after].concat().into())
}

impl<Tx, Rx> Connection<Tx, Rx> {
    fn propose(&mut self, command: Command) {
        self.pace.charge(CHANGE, now());
        if let Err(fault) = self.check_rate(&command) {
            return self.operations.push_back(Box::pin(async { Completed::Proposed(Err(fault)) }));
        }
        let directory = Arc::clone(&self.app.services.directory);
        let is_up_to_date = self.operations.is_empty() && !self.is_in_doubt;
        let command = if is_up_to_date { directory.read_local().reduce(command) } else { Some(command) };
        let is_registered = self.is_registered.clone();
        self.operations.push_back(Box::pin(async move {
            let Some(command) = command else { return Completed::Proposed(Ok(())) };
            if let Command::PublishTracks { .. } = command {
                is_registered.cancelled().await;
            }
            let outcome = directory.propose(command.meeting(), command).await;
            Completed::Proposed(outcome.map(drop).map_err(|fault| propose_error(&fault)))
        }));
    }

    /// Rate-limits changes to this participant's hand and attributes, since each change notifies everyone else.
    fn check_rate(&self, command: &Command) -> Result<(), ProtocolError> {
        if matches!(command, Command::SetHands { .. } | Command::SetAttributes { .. }) {
            self.count_message()
        } else {
            Ok(())
        }
    }

    fn react(&self, emoji: String) -> Result<(), ProtocolError> {
        let Some((meeting, participant, _)) = self.session.identity() else { return Ok(()) };
        self.count_message()?;
        let (reactions, state) = (self.app.feature::<Reactions>(), self.app.directory().read_local());
        reactions.add_to(&state, meeting, participant, self.viewer.is_some(), emoji).map_err(rejected)
    }

    /// Whether the participant may write in the chat, and `to` may know of them before they have.
    fn shows_typing(&self, to: Option<ParticipantId>) -> bool {
        let Some((meeting, participant, _)) = self.session.identity() else { return false };
        let state = self.app.directory().read_local();
        state.meeting(meeting).is_some_and(|record| record.features.chat_enabled)
            && state.check_permission(meeting, Some(participant), Permission::Chat).is_ok()
            && state.may_notify(meeting, participant, to)
    }

    /// Sends a notice to the others in the meeting, or to one of them.
    fn notify(&mut self, content: NoticeContent, to: Option<ParticipantId>) {
        let (Some((meeting, from, _)), now) = (self.session.identity(), now()) else { return };
        let paid_at = self.notices_paid_at.max(now);
        if paid_at < now + NOTICE_BURST {
            self.notices_paid_at = paid_at + NOTICE_INTERVAL;
            let room = self.session.room();
            self.app.services.room_bus.send(RoomNotice { meeting, from, to, room, content }, now);
        }
    }

    /// Sends key messages within the participant's room. A client that sends too many is slowed down, not refused.
    fn send_keys(&mut self, messages: Arc<[KeyMessage]>) {
        let Some((meeting, from, _)) = self.session.identity() else { return };
        let state = self.app.directory().read_local();
        // A webinar is never encrypted, and the messages would reveal their sender.
        if state.is_webinar(meeting) {
            return;
        }
        let everyone = state.connected_count(meeting) + state.audience(meeting);
        let deliveries = messages.iter().map(|message| if message.to.is_some() { 1 } else { everyone }).sum();
        self.pace.charge(KEY_DELIVERY.saturating_mul(deliveries), now());
        let (room, content) = (self.session.room(), NoticeContent::Keys { messages });
        self.app.services.room_bus.send(RoomNotice { meeting, from, to: None, room, content }, now());
    }

    /// Charges a broadcast to the message rate limit, which is shared with the REST API.
    pub(super) fn count_message(&self) -> Result<(), ProtocolError> {
        let Some((_, participant, _)) = self.session.identity() else { return Ok(()) };
        let taken = self.app.quotas.messages.take(self.app.services.clock.now(), &participant.to_string());
        match taken {
            Some(Err(status)) => {
                let retry_after_ms = u64::try_from(status.resets_in.as_millis()).ok();
                let fault = error(ErrorCode::RateLimitExceeded, "too many messages: wait before sending more");
                Err(ProtocolError { retry_after_ms, ..fault })
            }
            Some(Ok(_)) | None => Ok(()),
        }
    }

    pub(super) fn media(&mut self, command: MediaCommand) {
        let cost = match &command {
            MediaCommand::Offer { .. } => OFFER,
            MediaCommand::Interest(_) | MediaCommand::Keyframe { .. } => CHOICE,
            MediaCommand::Candidate(_)
            | MediaCommand::Savings(_)
            | MediaCommand::Start(_)
            | MediaCommand::Control(_)
            | MediaCommand::Close => Duration::ZERO,
        };
        self.pace.charge(cost, now());
        self.media_setup.observe_command(&command, now());
        let prepared = || self.prepared.as_ref().and_then(PreparedSession::id);
        let Some(session) = self.opened.map(|(.., session)| session).or_else(prepared) else { return };
        if self.app.media().command(session, command).is_err() {
            self.session.handle_media_gone();
        }
    }
}
