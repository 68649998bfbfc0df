//! What a caller is told, and what their keys do.
//!
//! ```text
//! Code ─► Checking ─► Connecting ◄─► Waiting         any stage ─► Leaving
//!   ▲─────────┘           ▲  └──► Inside
//!                         └─────────┘
//! ```

#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use plenary_protocol::{
    Close, ConsentName, ErrorCode, Joined, Member, Push, RecordingState, Reply, ReplyFrame, Request, RosterChange,
    ServerFrame, SourceName, TrackInfo, WaitingFor,
};

use super::CallOutput;
use super::consent::{Consents, Status, Subject};
use super::session::JOIN;
use crate::prompts::{Player, Prompt};

const CODE_LENGTH: usize = 12;
const MAX_WRONG_CODES: u8 = 3;
/// A prompt is repeated after this long without a key, or in the waiting room.
const REPEAT_WELCOME: Duration = Duration::from_secs(20);
const REPEAT_WAITING: Duration = Duration::from_mins(1);
/// The check of a code takes this long only if the trunk's attempts are being slowed.
const SLOW_CHECK: Duration = Duration::from_secs(2);
/// The limits for entering a code, for its turn, for reconnecting, for waiting, and for a whole call.
const MAX_MENU: Duration = Duration::from_mins(2);
const MAX_CHECKING: Duration = Duration::from_mins(15);
const MAX_CONNECTING: Duration = Duration::from_mins(2);
const MAX_WAITING: Duration = Duration::from_hours(3);
const MAX_CALL: Duration = Duration::from_hours(24);
const RECONNECT_DELAY: Duration = Duration::from_millis(500);
/// The key after `*` must follow within this time.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(3);
/// The silence after the last prompt, which a phone may still be playing.
const HANG_UP_DELAY: Duration = Duration::from_millis(300);

/// Why a caller can't be in a meeting.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Refusal {
    UnknownCode,
    Encrypted,
    Locked,
    Full,
    Ended,
    NotOpen,
    Removed,
    Unavailable,
}

/// Why this node hangs up.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Farewell {
    Refused(Refusal),
    TimeLimit,
}

#[derive(Debug)]
pub(super) enum Action {
    Request(Request),
    /// The session is over.
    Disconnect,
    Output(CallOutput),
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Stage {
    /// The digits so far.
    Code(String),
    Checking,
    Connecting,
    Waiting(WaitingFor),
    Inside(Presence),
    Leaving(Farewell),
    Over,
}

/// The caller as their meeting has them.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Presence {
    id: String,
    has_hand_raised: bool,
    room: Option<String>,
}

pub(super) struct Menu {
    pub(super) player: Player,
    stage: Stage,
    /// When the stage repeats its prompt or its attempt.
    repeat_at: Option<Instant>,
    /// When the stage has lasted too long.
    deadline: Instant,
    end_of_call: Instant,
    wrong_codes: u8,
    star_at: Option<Instant>,
    is_muted: bool,
    /// Whether the caller has muted themselves. They are told only once a takeover could not undo it.
    is_muting: bool,
    /// Whether the caller has asked to unmute, and the meeting has not decided yet.
    is_unmuting: bool,
    /// Whether the connection continues a session, which has its tracks already.
    is_resumed: bool,
    consents: Consents,
    actions: VecDeque<Action>,
}

impl Menu {
    /// `seated` is set for a caller who is in a meeting already, and says whether they are muted.
    pub(super) fn new(now: Instant, player: Player, age: Duration, seated: Option<bool>) -> Self {
        let mut menu = Self {
            player,
            stage: Stage::Code(String::new()),
            repeat_at: Some(now),
            deadline: now + MAX_MENU,
            end_of_call: now + MAX_CALL.saturating_sub(age),
            wrong_codes: 0,
            star_at: None,
            is_muted: seated == Some(true),
            is_muting: false,
            is_unmuting: false,
            is_resumed: false,
            consents: Consents::default(),
            actions: VecDeque::new(),
        };
        if seated.is_some() {
            menu.connect(now, now);
        }
        menu.handle_timeout(now);
        menu
    }

    pub(super) const fn is_muted(&self) -> bool {
        self.is_muted
    }

    pub(super) fn poll_action(&mut self) -> Option<Action> {
        self.actions.pop_front()
    }

    pub(super) fn handle_timeout(&mut self, now: Instant) {
        if let Stage::Leaving(farewell) = self.stage {
            if !self.player.is_idle() {
                self.deadline = now + HANG_UP_DELAY;
            } else if now >= self.deadline {
                self.stage = Stage::Over;
                self.output(CallOutput::HangUp(farewell));
            }
        } else if now >= self.deadline.min(self.end_of_call) {
            let is_stuck = matches!(self.stage, Stage::Checking | Stage::Connecting);
            self.leave(if is_stuck { Farewell::Refused(Refusal::Unavailable) } else { Farewell::TimeLimit });
        } else if self.repeat_at.take_if(|at| *at <= now).is_some() {
            match self.stage {
                Stage::Code(_) => {
                    self.stage = Stage::Code(String::new());
                    self.say_and_repeat(Prompt::Welcome, now + REPEAT_WELCOME);
                }
                Stage::Checking => self.say_and_repeat(Prompt::PleaseWait, now + REPEAT_WELCOME),
                Stage::Connecting => self.output(CallOutput::Connect { muted: self.is_muted }),
                Stage::Waiting(WaitingFor::Start) => self.say_and_repeat(Prompt::NotStarted, now + REPEAT_WAITING),
                Stage::Waiting(WaitingFor::Host) => self.say_and_repeat(Prompt::WaitingRoom, now + REPEAT_WAITING),
                Stage::Inside(_) | Stage::Leaving(_) | Stage::Over => {}
            }
        }
    }

    pub(super) fn handle_key(&mut self, now: Instant, key: char) {
        let follows_star = self.star_at.take().is_some_and(|at| now < at + COMMAND_TIMEOUT);
        match (&mut self.stage, key) {
            // The # after a complete code must not count as another attempt, nor stop the prompt that follows.
            (Stage::Code(digits), '#') if digits.is_empty() => {}
            (Stage::Code(digits), '*') => digits.clear(),
            (Stage::Code(digits), _) => {
                self.player.clear();
                self.repeat_at = Some(now + REPEAT_WELCOME);
                digits.extend(Some(key).filter(char::is_ascii_digit));
                if key == '#' || digits.len() == CODE_LENGTH {
                    let code = std::mem::take(digits);
                    (self.stage, self.repeat_at) = (Stage::Checking, Some(now + SLOW_CHECK));
                    self.deadline = now + MAX_CHECKING;
                    self.output(CallOutput::Join(code));
                }
            }
            (Stage::Inside(_), '#') => {}
            (Stage::Inside(_), '*') => self.star_at = Some(now),
            (Stage::Inside(own), _) => {
                let raised = !own.has_hand_raised;
                self.player.skip();
                match (follows_star, key) {
                    // A caller who repeats the key for lack of a confirmation must not be unmuted by it.
                    (true, '6') if self.is_muting => self.player.say(Prompt::PleaseWait),
                    (true, '6') => self.toggle_mute(),
                    (true, '9') => self.actions.push_back(Action::Request(Request::Hand { raised })),
                    (true, '7') => self.consents.ask_again(&mut self.player),
                    (true, _) => self.player.say(Prompt::Help),
                    (false, '1' | '2') => {
                        self.actions.extend(self.consents.answer(key == '1', &mut self.player).map(Action::Request))
                    }
                    (false, _) => {}
                }
            }
            (Stage::Checking | Stage::Connecting | Stage::Waiting(_) | Stage::Leaving(_) | Stage::Over, _) => {}
        }
    }

    pub(super) fn handle_seated(&mut self, now: Instant, result: Result<(), Refusal>) {
        if self.stage != Stage::Checking {
            return self.output(CallOutput::Leave);
        }
        self.player.clear();
        self.wrong_codes += u8::from(result == Err(Refusal::UnknownCode));
        match result {
            Ok(()) => self.connect(now, now),
            Err(Refusal::UnknownCode) if self.wrong_codes < MAX_WRONG_CODES => {
                (self.stage, self.deadline) = (Stage::Code(String::new()), now + MAX_MENU);
                self.say_and_repeat(Prompt::WrongCode, now + REPEAT_WELCOME);
            }
            Err(refusal) => self.leave(Farewell::Refused(refusal)),
        }
        self.handle_timeout(now);
    }

    pub(super) fn handle_connected(&mut self, now: Instant, result: Result<bool, Refusal>) {
        match result {
            _ if self.stage != Stage::Connecting => {
                self.actions.extend([Action::Disconnect, Action::Output(CallOutput::Leave)])
            }
            Ok(is_resumed) => self.is_resumed = is_resumed,
            Err(Refusal::Unavailable) => self.handle_disconnected(now),
            Err(refusal) => self.leave(Farewell::Refused(refusal)),
        }
    }

    /// The next connection finds out why this one has ended.
    pub(super) fn handle_disconnected(&mut self, now: Instant) {
        if matches!(self.stage, Stage::Connecting | Stage::Waiting(_) | Stage::Inside(_)) {
            self.actions.push_back(Action::Disconnect);
            self.connect(now, now + RECONNECT_DELAY);
        }
    }

    pub(super) fn handle_frame(&mut self, now: Instant, frame: ServerFrame) {
        match frame {
            ServerFrame::Reply(ReplyFrame { re, reply, .. }) => self.handle_reply(now, re, reply),
            ServerFrame::Push(frame) => self.handle_push(now, frame.push),
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "other errors may pass, and other replies need no action")]
    fn handle_reply(&mut self, now: Instant, request: u64, reply: Reply) {
        match reply {
            Reply::Joined(joined) => self.handle_joined(&joined),
            Reply::Error(error) if request == JOIN => match error.code {
                ErrorCode::E2eeRequired => self.leave(Farewell::Refused(Refusal::Encrypted)),
                ErrorCode::MeetingFull => self.leave(Farewell::Refused(Refusal::Full)),
                ErrorCode::MeetingEnded | ErrorCode::MeetingNotFound => self.leave(Farewell::Refused(Refusal::Ended)),
                _ => self.handle_disconnected(now),
            },
            Reply::Error(_) if self.is_unmuting => self.handle_muted(),
            Reply::Error(error) if error.code != ErrorCode::NotJoined => self.player.say(Prompt::NotAllowed),
            Reply::Response { status: 400.., .. } => self.player.say(Prompt::NotAllowed),
            _ => {}
        }
    }

    fn handle_joined(&mut self, joined: &Joined) {
        let own = joined.roster.iter().find(|member| member.id == joined.participant);
        self.stage = Stage::Inside(Presence {
            id: joined.participant.clone(),
            has_hand_raised: own.is_some_and(|own| own.hand_raised_at.is_some()),
            room: own.and_then(|own| own.breakout_room.clone()),
        });
        (self.repeat_at, self.deadline, self.is_unmuting) = (None, self.end_of_call, false);
        self.consents = Consents::default();
        self.consents.is_continued = self.is_resumed;
        // Publishing again would undo a host's mute that the caller has missed.
        if !self.is_resumed {
            self.player.clear();
            self.player.say(Prompt::Joined);
            if self.is_muted {
                self.player.say(Prompt::Muted);
            }
            self.publish();
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "most pushes are for screens")]
    fn handle_push(&mut self, now: Instant, push: Push) {
        match push {
            Push::Waiting(waiting) if self.stage != Stage::Waiting(waiting.what) => {
                self.player.clear();
                (self.stage, self.repeat_at, self.deadline) =
                    (Stage::Waiting(waiting.what), Some(now), now + MAX_WAITING);
                // The session after a wait is a new one.
                self.is_resumed = false;
                self.handle_timeout(now);
            }
            Push::Roster { changes, .. } => {
                for change in changes {
                    if let RosterChange::Set { member } = change {
                        self.handle_member(member);
                    }
                }
            }
            Push::Mute { source: SourceName::Microphone, muted: true } => self.handle_muted(),
            Push::Mute { source: SourceName::Microphone, muted: false } if self.is_muted => {
                self.player.say(Prompt::AskedToUnmute)
            }
            Push::Recordings(list) => {
                let room = if let Stage::Inside(own) = &self.stage { own.room.as_ref() } else { None };
                let is_running = list.recordings.iter().any(|one| {
                    matches!(one.status, RecordingState::Active | RecordingState::Paused) && one.room.as_ref() == room
                });
                let answer = list.consent.map(|consent| consent == ConsentName::Agreed);
                let status = Status { is_running, needs_answer: list.consent_needed, answer };
                self.consents.handle_status(Subject::Recording, status, &mut self.player);
            }
            Push::Stream(notice) => {
                let status = Status {
                    is_running: notice.stream.is_some(),
                    needs_answer: notice.consent_needed,
                    answer: notice.consent,
                };
                self.consents.handle_status(Subject::Stream, status, &mut self.player);
            }
            Push::Closed(Close { code, .. }) if code == "meeting_ended" => {
                self.leave(Farewell::Refused(Refusal::Ended))
            }
            Push::Closed(_) => self.handle_disconnected(now),
            _ => {}
        }
    }

    fn handle_member(&mut self, member: Member) {
        let Stage::Inside(own) = &mut self.stage else { return };
        if member.id != own.id {
            return;
        }
        let has_hand_raised = member.hand_raised_at.is_some();
        if std::mem::replace(&mut own.has_hand_raised, has_hand_raised) != has_hand_raised {
            self.player.say(if has_hand_raised { Prompt::HandRaised } else { Prompt::HandLowered });
        }
        if own.room != member.breakout_room {
            own.room = member.breakout_room;
            self.player.say(if own.room.is_some() { Prompt::BreakoutRoom } else { Prompt::MainRoom });
        }
        if self.is_unmuting && member.tracks.iter().any(|track| !track.muted) {
            self.is_unmuting = false;
            self.player.say(Prompt::Unmuted);
        }
    }

    /// Handles a mute by a host, by a rule for the entry, or for lack of a permission. The meeting remembers it for a
    /// takeover until the caller publishes again.
    fn handle_muted(&mut self) {
        if !self.is_muted {
            self.player.say(if self.is_unmuting { Prompt::CannotUnmute } else { Prompt::Muted });
            self.set_muted(true);
        }
    }

    fn toggle_mute(&mut self) {
        self.set_muted(!self.is_muted);
        self.is_muting = self.is_muted;
        self.publish();
    }

    pub(super) fn handle_mute_stored(&mut self) {
        if std::mem::take(&mut self.is_muting) {
            self.player.say(Prompt::Muted);
        }
    }

    fn set_muted(&mut self, is_muted: bool) {
        (self.is_muted, self.is_unmuting) = (is_muted, !is_muted);
        self.output(CallOutput::Muted(is_muted));
    }

    fn publish(&mut self) {
        let tracks = vec![TrackInfo { source: SourceName::Microphone, muted: self.is_muted }];
        self.actions.push_back(Action::Request(Request::Publish { tracks }));
    }

    fn connect(&mut self, now: Instant, at: Instant) {
        if std::mem::replace(&mut self.stage, Stage::Connecting) != Stage::Connecting {
            self.deadline = now + MAX_CONNECTING;
        }
        self.repeat_at = Some(at);
    }

    fn leave(&mut self, farewell: Farewell) {
        if matches!(self.stage, Stage::Leaving(_) | Stage::Over) {
            return;
        }
        self.player.clear();
        let reason = match farewell {
            Farewell::TimeLimit | Farewell::Refused(Refusal::UnknownCode) => None,
            Farewell::Refused(Refusal::Encrypted) => Some(Prompt::Encrypted),
            Farewell::Refused(Refusal::Locked) => Some(Prompt::Locked),
            Farewell::Refused(Refusal::Full) => Some(Prompt::Full),
            Farewell::Refused(Refusal::Ended) => Some(Prompt::Ended),
            Farewell::Refused(Refusal::NotOpen) => Some(Prompt::NotOpen),
            Farewell::Refused(Refusal::Removed) => Some(Prompt::Removed),
            Farewell::Refused(Refusal::Unavailable) => Some(Prompt::Unavailable),
        };
        reason.into_iter().chain([Prompt::Goodbye]).for_each(|prompt| self.player.say(prompt));
        self.stage = Stage::Leaving(farewell);
        self.actions.extend([Action::Disconnect, Action::Output(CallOutput::Leave)]);
    }

    fn say_and_repeat(&mut self, prompt: Prompt, at: Instant) {
        self.player.say(prompt);
        self.repeat_at = Some(at);
    }

    fn output(&mut self, output: CallOutput) {
        self.actions.push_back(Action::Output(output));
    }
}
