use std::sync::Arc;

use serde_json::{Value, json};

use super::*;
use crate::audio::testing::start;
use crate::prompts::Prompt::*;

struct Caller {
    menu: Menu,
    now: Instant,
}

impl Caller {
    fn new(seated: Option<bool>) -> Self {
        let now = start();
        Self { menu: Menu::new(now, Player::new(Arc::default(), String::new()), Duration::ZERO, seated), now }
    }

    fn inside() -> Self {
        let mut caller = Self::new(None);
        caller.press("123456789012#");
        caller.menu.handle_seated(caller.now, Ok(()));
        caller.join(false).hears(&[Joined]).did();
        caller
    }

    fn join(&mut self, is_resumed: bool) -> &mut Self {
        self.menu.handle_connected(self.now, Ok(is_resumed));
        self.frame(json!({
            "re": 1, "type": "joined", "participant": "me", "session": "", "node": 1, "meeting": { "id": "", "name": "" },
            "roster": [], "revision": 1, "ice_servers": [], "pool": { "audio": 3, "video": 4 },
        }))
    }

    fn frame(&mut self, mut frame: Value) -> &mut Self {
        frame["v"] = 1.into();
        if frame.get("re").is_none() {
            frame["seq"] = 1.into();
        }
        self.menu.handle_frame(self.now, serde_json::from_str(&frame.to_string()).unwrap());
        self
    }

    fn member(&mut self, mut member: Value, muted: bool) -> &mut Self {
        (member["id"], member["name"], member["role"]) = ("me".into(), "".into(), "attendee".into());
        member["tracks"] = json!([{ "source": "microphone", "muted": muted }]);
        self.frame(json!({ "type": "roster", "revision": 2, "changes": [{ "change": "set", "member": member }] }))
    }

    fn recording(&mut self, consent: Option<&str>) -> &mut Self {
        let recordings = json!([{ "id": "", "status": "active", "started_at": "" }]);
        self.frame(json!({ "type": "recordings", "recordings": recordings, "consent": consent, "consent_needed": consent.is_none() }))
    }

    fn press(&mut self, keys: &str) -> &mut Self {
        keys.chars().for_each(|key| self.menu.handle_key(self.now, key));
        self
    }

    fn wait(&mut self, seconds: u64) -> &mut Self {
        self.now += Duration::from_secs(seconds);
        self.menu.handle_timeout(self.now);
        self
    }

    #[track_caller]
    fn hears(&mut self, prompts: &[Prompt]) -> &mut Self {
        assert_eq!(self.menu.player.take_queue(), prompts);
        self
    }

    /// The actions since the last call.
    fn did(&mut self) -> String {
        let describe = |action| match action {
            Action::Request(request) => serde_json::to_string(&request).unwrap().replace('"', ""),
            Action::Output(output) => format!("{output:?}"),
            Action::Disconnect => "Disconnect".to_owned(),
        };
        Vec::from_iter(self.menu.actions.drain(..).map(describe)).join(" ")
    }
}

#[test]
fn a_code_ends_at_its_last_digit_or_at_the_pound_key_and_three_wrong_ones_end_the_call() {
    let mut caller = Caller::new(None);
    caller.hears(&[Welcome]).press("99").wait(20).hears(&[Welcome]);
    for (keys, code) in [("7*123456789012#", "123456789012"), ("#12#", "12"), ("3#4", "3")] {
        assert_eq!(caller.press(keys).did(), format!("Join({code:?})"));
        caller.menu.handle_seated(caller.now, Err(Refusal::UnknownCode));
        caller.hears(if code == "3" { &[Goodbye] } else { &[WrongCode] });
    }
    assert_eq!(caller.wait(200).did(), "Disconnect Leave HangUp(Refused(UnknownCode))");
}

#[test]
fn the_menu_and_the_waiting_room_have_time_limits() {
    let mut caller = Caller::new(None);
    assert!(caller.wait(120).hears(&[Goodbye]).wait(1).did().ends_with("HangUp(TimeLimit)"));
    let mut caller = Caller::new(Some(false));
    caller.frame(json!({ "type": "waiting", "for": "start" })).hears(&[NotStarted]).wait(3_600).hears(&[NotStarted]);
    caller.frame(json!({ "type": "waiting", "for": "host" })).hears(&[WaitingRoom]).did();
    assert_eq!(caller.frame(json!({ "type": "waiting", "for": "host" })).press("*6*9").hears(&[]).did(), "");
    caller.wait(3 * 3_600).hears(&[Goodbye]);
}

#[test]
fn a_caller_is_told_that_they_are_unmuted_only_once_the_meeting_agrees() {
    let (mut caller, mute) = (Caller::inside(), json!({ "type": "mute", "source": "microphone", "muted": true }));
    assert_eq!(
        caller.press("*6").hears(&[]).did(),
        "Muted(true) {type:publish,tracks:[{source:microphone,muted:true}]}"
    );
    assert_eq!(caller.press("*6").hears(&[PleaseWait]).did(), "");
    caller.menu.handle_mute_stored();
    caller.hears(&[Muted]).press("*6").hears(&[]).frame(mute.clone()).member(json!({}), true).hears(&[CannotUnmute]);
    assert!(caller.menu.is_muted());
    caller.frame(json!({ "type": "mute", "source": "microphone", "muted": false })).hears(&[AskedToUnmute]);
    assert!(caller.menu.is_muted(), "a host can only ask");
    caller.press("*6").member(json!({}), false).hears(&[Unmuted]).did();
    assert_eq!(caller.frame(mute).hears(&[Muted]).did(), "Muted(true)", "publishing would clear the host's mute");
    assert_eq!(caller.press("*").wait(4).press("6").did(), "", "the star is too old");
}

#[test]
fn hands_and_rooms_are_announced_when_the_meeting_changes_them() {
    let mut caller = Caller::inside();
    assert_eq!(caller.press("*9").hears(&[]).did(), "{type:hand,raised:true}");
    assert_eq!(
        caller.member(json!({ "hand_raised_at": "" }), false).hears(&[HandRaised]).press("*9").did(),
        "{type:hand,raised:false}"
    );
    caller.member(json!({ "breakout_room": "a" }), false).hears(&[HandLowered, BreakoutRoom]);
    caller.member(json!({}), false).hears(&[MainRoom]).press("*0").hears(&[Help]);
}

#[test]
fn a_key_answers_only_the_question_that_was_asked() {
    let mut caller = Caller::inside();
    assert_eq!(caller.press("1").did(), "");
    let stream = json!({ "type": "stream", "stream": null, "consent": null, "consent_needed": true, "consenting": [] });
    caller.recording(None).frame(stream).recording(None).hears(&[RecordingQuestion]);
    assert!(caller.press("2").hears(&[StreamQuestion]).did().contains("recordings/consent,body:{consent:false}"));
    assert!(caller.press("11").did().ends_with("stream/consent,body:{consent:true}}"));
    assert_eq!(caller.recording(Some("declined")).hears(&[RecordingDeclined]).press("1").did(), "");
    assert!(
        caller
            .press("*7")
            .hears(&[RecordingQuestion])
            .press("1")
            .did()
            .contains("recordings/consent,body:{consent:true}")
    );
    caller.recording(Some("agreed")).recording(Some("agreed")).hears(&[StreamQuestion, RecordingAgreed]);
}

#[test]
fn a_takeover_keeps_the_mute_and_says_nothing() {
    let mut caller = Caller::new(Some(true));
    assert_eq!(caller.join(true).recording(Some("agreed")).hears(&[]).did(), "Connect { muted: true }");
    assert!(caller.menu.is_muted());
}

#[test]
fn a_closed_session_is_reconnected_until_the_meeting_refuses() {
    let mut caller = Caller::inside();
    caller.frame(json!({ "type": "closed", "code": "removed", "message": "", "rejoin": true }));
    assert_eq!(caller.wait(1).did(), "Disconnect Connect { muted: false }");
    caller.menu.handle_connected(caller.now, Err(Refusal::Unavailable));
    assert_eq!(caller.wait(1).did(), "Disconnect Connect { muted: false }");
    caller.menu.handle_connected(caller.now, Err(Refusal::Removed));
    assert_eq!(caller.wait(1).hears(&[Removed, Goodbye]).wait(1).did(), "Disconnect Leave HangUp(Refused(Removed))");
}

#[test]
fn consent_to_stored_captions_is_confirmed_and_can_be_withdrawn() {
    let list = |consent: Option<&str>| json!({ "type": "recordings", "recordings": [], "consent": consent, "consent_needed": consent.is_none() });
    let mut caller = Caller::inside();
    caller
        .frame(list(None))
        .hears(&[RecordingQuestion])
        .press("1")
        .frame(list(Some("agreed")))
        .hears(&[RecordingAgreed]);
    assert!(caller.press("*7").hears(&[RecordingQuestion]).press("2").did().ends_with("{consent:false}}"));
}
