//! Checks the JSON form of every message, which must never change, and the decoding of messages with invalid fields.

use std::collections::BTreeMap;

use plenary_protocol::{
    BreakoutRoomInfo, BreakoutRooms, CaptionInfo, CaptionSourceName, ChatMessage, ClientInfo, Close, ConsentList,
    ConsentName, DataMessage, DeletedBy, Drawing, ErrorCode, FeatureName, FieldError, FileInfo, IceServer, Interest,
    Joined, KeyMessage, LiveCaptionsInfo, MeetingInfo, MeetingSettings, MeetingState, Member, MessageReaction,
    MoveReason, OfferedTrack, PausedPicture, PermissionName, PollInfo, PollKindName, PollList, PollOptionInfo,
    PollResults, PollState, Pool, PoolSize, ProtocolError, Push, PushFrame, QuestionInfo, QuestionList, QuestionState,
    ReactionCount, RealTimeTextInfo, RealTimeTextUpdate, RecordingInfo, RecordingList, RecordingState, Reply,
    ReplyFrame, Request, RequestFrame, ResultsForName, ResumedSession, Resumption, RosterChange, ServerFrame,
    SlideInfo, SlidesInfo, SlotAnnouncement, SourceName, StageName, StandbyNode, StreamInfo, StreamNotice, StreamState,
    StreamTargetInfo, StreamTargetState, TrackInfo, UnsupportedTrack, VERSION, VideoInterest, Waiting, WaitingFor,
    WaitingPerson, WaitingRoomMessage, WantedTrack, WhiteboardInfo, accept,
};
use plenary_protocol::{NotesEdit, NotesInfo, NotesSynced, NotesUpdate};
use proptest::collection::vec;
use proptest::prelude::{Just, Strategy, any, prop_assert_eq, prop_oneof, proptest};
use proptest::sample::select;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};

fn same<T: Serialize + DeserializeOwned + PartialEq + std::fmt::Debug>(message: &T, golden: &Value) {
    assert_eq!(&serde_json::to_value(message).expect("a message serialises"), golden);
    assert_eq!(&serde_json::from_str::<T>(&golden.to_string()).expect("a golden message parses"), message, "{golden}");
}

fn request(request: Request, golden: &Value) {
    same(&RequestFrame { v: VERSION, id: 7, request }, golden);
}

fn reply(reply: Reply, golden: &Value) {
    let frame = ReplyFrame { v: VERSION, re: 7, reply };
    same(&frame, golden);
    same(&ServerFrame::Reply(frame), golden);
}

fn push(push: Push, golden: &Value) {
    let frame = PushFrame { v: VERSION, seq: 3, push };
    same(&frame, golden);
    same(&ServerFrame::Push(frame), golden);
}

fn text(value: &str) -> String {
    value.to_owned()
}

fn ada() -> Member {
    Member {
        id: text("participant_1"),
        name: text("Ada"),
        role: text("host"),
        tracks: vec![TrackInfo { source: SourceName::ScreenAudio, muted: true }],
        reconnecting: false,
        hand_raised_at: None,
        spotlighted_at: None,
        attributes: BTreeMap::new(),
        acting_host: false,
        guest: false,
        unverified: false,
        telephone: false,
        may_unmute: false,
        may_use_camera: false,
        stage: None,
        may_caption: false,
        breakout_room: None,
        assigned_room: None,
        asked_for_help_at: None,
    }
}

fn resumption() -> Resumption {
    let standbys =
        vec![StandbyNode { node: 3, url: Some(text("http://192.0.2.13:4500")) }, StandbyNode { node: 5, url: None }];
    Resumption { ticket: text("eyJ"), standbys, ..Resumption::default() }
}

#[test]
fn requests() {
    let client = ClientInfo { name: text("plenary-web"), version: text("0.1.0") };
    request(
        Request::Join {
            token: text("eyJ"),
            meeting: text("meeting_1"),
            client: client.clone(),
            resume: None,
            redirect: false,
            e2ee: false,
            queue: false,
            rejoins: false,
            roster_limit: None,
        },
        &json!({"v": 1, "id": 7, "type": "join", "token": "eyJ", "meeting": "meeting_1",
                "client": {"name": "plenary-web", "version": "0.1.0"}}),
    );
    let tracks = vec![TrackInfo { source: SourceName::Microphone, muted: true }];
    let resume = Some(ResumedSession { session: text("session_1"), tracks });
    request(
        Request::Join {
            token: text("eyJ"),
            meeting: text("meeting_1"),
            client,
            resume,
            redirect: true,
            e2ee: true,
            queue: false,
            rejoins: false,
            roster_limit: None,
        },
        &json!({"v": 1, "id": 7, "type": "join", "token": "eyJ", "meeting": "meeting_1",
                "client": {"name": "plenary-web", "version": "0.1.0"},
                "resume": {"session": "session_1", "tracks": [{"source": "microphone", "muted": true}]},
                "redirect": true, "e2ee": true}),
    );
    request(Request::Prepare { meeting: text("m") }, &json!({"v": 1, "id": 7, "type": "prepare", "meeting": "m"}));
    request(Request::StandBy { ticket: text("eyJ") }, &json!({"v": 1, "id": 7, "type": "stand_by", "ticket": "eyJ"}));
    let tracks = vec![OfferedTrack { mid: text("0"), source: SourceName::Microphone }];
    request(
        Request::Offer { sdp: text("v=0"), tracks, slots: vec![text("4")], alternatives: false, bundled_audio: false },
        &json!({"v": 1, "id": 7, "type": "offer", "sdp": "v=0", "tracks": [{"mid": "0", "source": "microphone"}],
                "slots": ["4"]}),
    );
    request(
        Request::Candidate { candidate: text("candidate:1") },
        &json!({"v": 1, "id": 7, "type": "candidate", "candidate": "candidate:1"}),
    );
    request(
        Request::Publish { tracks: vec![TrackInfo { source: SourceName::Camera, muted: false }] },
        &json!({"v": 1, "id": 7, "type": "publish", "tracks": [{"source": "camera", "muted": false}]}),
    );
    request(Request::Hand { raised: true }, &json!({"v": 1, "id": 7, "type": "hand", "raised": true}));
    request(
        Request::Attributes { attributes: [(text("away"), Some(text("yes"))), (text("seat"), None)].into() },
        &json!({"v": 1, "id": 7, "type": "attributes", "attributes": {"away": "yes", "seat": null}}),
    );
    request(Request::React { reaction: text("👏") }, &json!({"v": 1, "id": 7, "type": "react", "reaction": "👏"}));
    request(
        Request::Typing { active: true, to: Some(text("participant_1")) },
        &json!({"v": 1, "id": 7, "type": "typing", "active": true, "to": "participant_1"}),
    );
    request(
        Request::Data { topic: text("pointer"), payload: json!({"x": 12}), to: None },
        &json!({"v": 1, "id": 7, "type": "data", "topic": "pointer", "payload": {"x": 12}}),
    );
    request(
        Request::E2ee { messages: vec![KeyMessage { to: Some(text("participant_1")), data: text("AQID") }] },
        &json!({"v": 1, "id": 7, "type": "e2ee", "messages": [{"to": "participant_1", "data": "AQID"}]}),
    );
    request(
        Request::OpenWhiteboard { whiteboard: text("whiteboard_1"), known: Vec::new() },
        &json!({"v": 1, "id": 7, "type": "open_whiteboard", "whiteboard": "whiteboard_1"}),
    );
    request(
        Request::OpenWhiteboard { whiteboard: text("whiteboard_1"), known: vec![3_553_767_709] },
        &json!({"v": 1, "id": 7, "type": "open_whiteboard", "whiteboard": "whiteboard_1", "known": [3_553_767_709_u32]}),
    );
    request(
        Request::CloseWhiteboard { whiteboard: text("whiteboard_1") },
        &json!({"v": 1, "id": 7, "type": "close_whiteboard", "whiteboard": "whiteboard_1"}),
    );
    let deleted = json!({"id": "a1", "version": 3, "versionNonce": 7, "isDeleted": true});
    let deleted = deleted.as_object().unwrap();
    request(
        Request::Draw { whiteboard: text("whiteboard_1"), elements: vec![deleted.clone()] },
        &json!({"v": 1, "id": 7, "type": "draw", "whiteboard": "whiteboard_1", "elements": [
                {"id": "a1", "version": 3, "versionNonce": 7, "isDeleted": true}]}),
    );
    request(
        Request::Interest(Interest { video: VideoInterest::Speakers { max: 9 }, audio: true }),
        &json!({"v": 1, "id": 7, "type": "interest", "video": {"mode": "speakers", "max": 9}, "audio": true}),
    );
    let wanted =
        WantedTrack { participant: text("participant_1"), source: SourceName::Screen, width: 640, height: 360 };
    request(
        Request::Interest(Interest { video: VideoInterest::Tracks { tracks: vec![wanted] }, audio: false }),
        &json!({"v": 1, "id": 7, "type": "interest", "audio": false, "video": {"mode": "tracks", "tracks": [
                {"participant": "participant_1", "source": "screen", "width": 640, "height": 360}]}}),
    );
    request(
        Request::LimitRoster { limit: Some(50), search: None },
        &json!({"v": 1, "id": 7, "type": "limit_roster", "limit": 50}),
    );
    request(
        Request::LimitRoster { limit: Some(50), search: Some(text("ada")) },
        &json!({"v": 1, "id": 7, "type": "limit_roster", "limit": 50, "search": "ada"}),
    );
    request(Request::Keyframe { mid: text("4") }, &json!({"v": 1, "id": 7, "type": "keyframe", "mid": "4"}));
    let (method, path, idempotency_key) = (text("POST"), text("chat"), Some(text("a1")));
    request(
        Request::Rest { method, path, body: json!({"message": "hello"}), idempotency_key },
        &json!({"v": 1, "id": 7, "type": "rest", "method": "POST", "path": "chat", "body": {"message": "hello"},
                "idempotency_key": "a1"}),
    );
    request(
        Request::Rest { method: text("GET"), path: text("hands"), body: Value::Null, idempotency_key: None },
        &json!({"v": 1, "id": 7, "type": "rest", "path": "hands"}),
    );
    request(Request::Leave, &json!({"v": 1, "id": 7, "type": "leave"}));
    request(Request::Ping, &json!({"v": 1, "id": 7, "type": "ping"}));
}

#[test]
fn replies() {
    reply(Reply::Ok, &json!({"v": 1, "re": 7, "type": "ok"}));
    let turn = IceServer { urls: vec![text("turn:t")], username: Some(text("u")), credential: Some(text("c")) };
    reply(
        Reply::Joined(Box::new(Joined {
            participant: text("participant_1"),
            session: text("session_1"),
            node: 2,
            meeting: MeetingInfo { id: text("meeting_1"), name: text("Weekly"), e2ee: false },
            roster: vec![ada()],
            total: None,
            revision: 41,
            ice_servers: vec![turn],
            pool: PoolSize { audio: 3, video: 4 },
            resume: Some(resumption()),
            time: Some(text("2025-07-30T10:05:00Z")),
            max_video_height: Some(1_080),
            alternatives: false,
        })),
        &json!({"v": 1, "re": 7, "type": "joined", "participant": "participant_1", "session": "session_1", "node": 2,
                "max_video_height": 1080,
                "meeting": {"id": "meeting_1", "name": "Weekly"},
                "roster": [{"id": "participant_1", "name": "Ada", "role": "host", "reconnecting": false,
                            "tracks": [{"source": "screen_audio", "muted": true}]}],
                "revision": 41, "ice_servers": [{"urls": ["turn:t"], "username": "u", "credential": "c"}],
                "pool": {"audio": 3, "video": 4},
                "resume": {"ticket": "eyJ", "standbys": [{"node": 3, "url": "http://192.0.2.13:4500"}, {"node": 5}]},
                "time": "2025-07-30T10:05:00Z"}),
    );
    reply(
        Reply::Prepared { other_zones: vec![], to: None },
        &json!({"v": 1, "re": 7, "type": "prepared", "other_zones": []}),
    );
    reply(Reply::StandingBy { node: 3, entry: None }, &json!({"v": 1, "re": 7, "type": "standing_by", "node": 3}));
    reply(Reply::Answer { sdp: text("v=0") }, &json!({"v": 1, "re": 7, "type": "answer", "sdp": "v=0"}));
    reply(
        Reply::Response { status: 200, body: json!({"success": true, "data": {"hands": []}}), retry_after_ms: None },
        &json!({"v": 1, "re": 7, "type": "response", "status": 200, "body": {"success": true, "data": {"hands": []}}}),
    );
    let field = FieldError { path: text("sdp"), code: text("malformed"), message: text("send an offer") };
    reply(
        Reply::Error(ProtocolError {
            code: ErrorCode::MalformedSdp,
            message: text("`sdp` can't be read"),
            errors: vec![field],
            retry_after_ms: Some(500),
            to: None,
        }),
        &json!({"v": 1, "re": 7, "type": "error", "code": "MALFORMED_SDP", "message": "`sdp` can't be read",
                "errors": [{"path": "sdp", "code": "malformed", "message": "send an offer"}], "retry_after_ms": 500}),
    );
    reply(
        Reply::Error(ProtocolError {
            code: ErrorCode::NodeFull,
            message: text("this node is full"),
            errors: Vec::new(),
            retry_after_ms: None,
            to: Some(StandbyNode { node: 5, url: None }),
        }),
        &json!({"v": 1, "re": 7, "type": "error", "code": "NODE_FULL", "message": "this node is full", "to": {"node": 5}}),
    );
}

#[test]
fn pushes() {
    push(Push::Queued { ahead: 120 }, &json!({"v": 1, "seq": 3, "type": "queued", "ahead": 120}));
    let mute_all = json!({"v": 1, "seq": 3, "type": "mute_all", "source": "microphone"});
    push(Push::MuteAll { source: SourceName::Microphone }, &mute_all);
    push(Push::Busy { busy: true }, &json!({"v": 1, "seq": 3, "type": "busy", "busy": true}));
    push(
        Push::Roster {
            revision: 42,
            reset: false,
            total: None,
            changes: vec![RosterChange::Set { member: ada() }, RosterChange::Left { id: text("participant_2") }],
        },
        &json!({"v": 1, "seq": 3, "type": "roster", "revision": 42, "reset": false, "changes": [
                {"change": "set", "member": {"id": "participant_1", "name": "Ada", "role": "host",
                 "reconnecting": false, "tracks": [{"source": "screen_audio", "muted": true}]}},
                {"change": "left", "id": "participant_2"}]}),
    );
    let shown = SlotAnnouncement {
        mid: text("4"),
        generation: 2,
        participant: Some(text("participant_1")),
        source: Some(SourceName::Camera),
        rtp_timestamp: Some(90_000),
    };
    let idle = SlotAnnouncement { mid: text("5"), generation: 3, participant: None, source: None, rtp_timestamp: None };
    push(
        Push::Slots { slots: vec![shown, idle] },
        &json!({"v": 1, "seq": 3, "type": "slots", "slots": [
                {"mid": "4", "generation": 2, "participant": "participant_1", "source": "camera",
                 "rtp_timestamp": 90000},
                {"mid": "5", "generation": 3}]}),
    );
    push(
        Push::Switching { mids: vec![text("4"), text("6")] },
        &json!({"v": 1, "seq": 3, "type": "switching", "mids": ["4", "6"]}),
    );
    push(
        Push::Layers {
            source: SourceName::Camera,
            rids: vec![text("l"), text("m")],
            mids: Vec::new(),
            bitrates: vec![0, 400_000],
        },
        &json!({"v": 1, "seq": 3, "type": "layers", "source": "camera", "rids": ["l", "m"], "bitrates": [0, 400000]}),
    );
    push(
        Push::Paused {
            pictures: vec![PausedPicture { participant: text("participant_1"), source: SourceName::Screen }],
        },
        &json!({"v": 1, "seq": 3, "type": "paused", "pictures": [{"participant": "participant_1", "source": "screen"}]}),
    );
    let weakness = plenary_protocol::Weakness { uplink: true, downlink: false, delay: false };
    push(
        Push::ConnectionQuality {
            changes: vec![plenary_protocol::ConnectionChange { participant: text("participant_1"), weakness }],
        },
        &json!({"v": 1, "seq": 3, "type": "connection_quality", "changes": [
                {"participant": "participant_1", "uplink": true, "downlink": false, "delay": false}]}),
    );
    let unsupported =
        UnsupportedTrack { participant: text("participant_1"), source: SourceName::Camera, codec: text("H265") };
    push(
        Push::Unsupported { tracks: vec![unsupported] },
        &json!({"v": 1, "seq": 3, "type": "unsupported", "tracks": [
                {"participant": "participant_1", "source": "camera", "codec": "H265"}]}),
    );
    push(
        Push::Pool(Pool { size: PoolSize { audio: 3, video: 9 } }),
        &json!({"v": 1, "seq": 3, "type": "pool", "size": {"audio": 3, "video": 9}}),
    );
    push(
        Push::Speakers { speakers: vec![text("participant_1")] },
        &json!({"v": 1, "seq": 3, "type": "speakers", "speakers": ["participant_1"]}),
    );
    push(Push::Audience { size: 2_000 }, &json!({"v": 1, "seq": 3, "type": "audience", "size": 2000}));
    push(Push::Waiting(WaitingFor::Host.into()), &json!({"v": 1, "seq": 3, "type": "waiting", "for": "host"}));
    let people =
        || vec![WaitingPerson { id: text("participant_2"), name: text("Bob"), unverified: false, telephone: false }];
    push(
        Push::WaitingRoom { people: people(), more: 0, message: None },
        &json!({"v": 1, "seq": 3, "type": "waiting_room", "people": [{"id": "participant_2", "name": "Bob"}]}),
    );
    let message = WaitingRoomMessage { text: text("Soon"), name: text("Ada"), timestamp: text("2025-07-30T10:05:00Z") };
    let written = json!({"text": "Soon", "name": "Ada", "timestamp": "2025-07-30T10:05:00Z"});
    push(
        Push::Waiting(Waiting {
            what: WaitingFor::Host,
            hosts: vec![text("Ada")],
            message: Some(message.clone()),
            standbys: vec![StandbyNode { node: 5, url: None }],
        }),
        &json!({"v": 1, "seq": 3, "type": "waiting", "for": "host", "hosts": ["Ada"], "message": written,
                "standbys": [{"node": 5}]}),
    );
    push(
        Push::WaitingRoom { people: people(), more: 2, message: Some(message) },
        &json!({"v": 1, "seq": 3, "type": "waiting_room", "people": [{"id": "participant_2", "name": "Bob"}], "more": 2,
                "message": written}),
    );
    push(
        Push::Blocked { people: people() },
        &json!({"v": 1, "seq": 3, "type": "blocked", "people": [{"id": "participant_2", "name": "Bob"}]}),
    );
    push(
        Push::Settings(MeetingSettings {
            locked: true,
            waiting_room: false,
            has_password: false,
            private_chat_limited: true,
            chat_history_hidden: false,
            denied: vec![PermissionName::ShareScreen],
            disabled: vec![FeatureName::HandRaise, FeatureName::Questions],
            live_captions: Some(LiveCaptionsInfo { language: Some(text("en")) }),
            ..MeetingSettings::default()
        }),
        &json!({"v": 1, "seq": 3, "type": "settings", "locked": true, "waiting_room": false, "denied": ["share_screen"],
                "private_chat_limited": true, "disabled": ["hand_raise", "questions"],
                "live_captions": {"language": "en"}}),
    );
    push(
        Push::Mute { source: SourceName::Microphone, muted: true },
        &json!({"v": 1, "seq": 3, "type": "mute", "source": "microphone", "muted": true}),
    );
    push(Push::Token { access_token: text("eyJ") }, &json!({"v": 1, "seq": 3, "type": "token", "access_token": "eyJ"}));
    let turn = IceServer { urls: vec![text("turn:t")], username: Some(text("u")), credential: Some(text("c")) };
    push(
        Push::IceServers { ice_servers: vec![turn] },
        &json!({"v": 1, "seq": 3, "type": "ice_servers",
                "ice_servers": [{"urls": ["turn:t"], "username": "u", "credential": "c"}]}),
    );
    push(
        Push::Standbys(resumption()),
        &json!({"v": 1, "seq": 3, "type": "standbys", "ticket": "eyJ",
                "standbys": [{"node": 3, "url": "http://192.0.2.13:4500"}, {"node": 5}]}),
    );
    push(
        Push::Move { reason: MoveReason::NodeDown, to: None },
        &json!({"v": 1, "seq": 3, "type": "move", "reason": "node_down"}),
    );
    push(
        Push::Move { reason: MoveReason::Draining, to: Some(StandbyNode { node: 5, url: None }) },
        &json!({"v": 1, "seq": 3, "type": "move", "reason": "draining", "to": {"node": 5}}),
    );
    let reaction = ReactionCount { reaction: text("👏"), count: 1, participant: Some(text("participant_1")) };
    push(
        Push::Reactions { reactions: vec![reaction] },
        &json!({"v": 1, "seq": 3, "type": "reactions", "reactions": [
                {"reaction": "👏", "count": 1, "participant": "participant_1"}]}),
    );
    let (votes, options) = (vec![3, 9], ["Monday", "Friday"]);
    let option = |text: &str| PollOptionInfo { text: text.to_owned(), correct: false };
    let results = PollResults { voters: 12, votes, correct: None };
    let poll = PollInfo {
        planned_for: None,
        id: text("poll_1"),
        question: text("Which day?"),
        kind: PollKindName::Single,
        options: options.map(option).to_vec(),
        anonymous: false,
        results_for: ResultsForName::Everyone,
        status: PollState::Open,
        opened_at: Some(text("2025-07-30T10:05:00Z")),
        earlier: false,
        results: Some(results.clone()),
        voted: true,
        choices: Some(vec![1]),
    };
    push(
        Push::Polls(PollList { reset: true, polls: vec![poll], ..PollList::default() }),
        &json!({"v": 1, "seq": 3, "type": "polls", "reset": true, "polls": [
                {"id": "poll_1", "question": "Which day?", "kind": "single", "status": "open", "anonymous": false,
                 "options": [{"text": "Monday"}, {"text": "Friday"}], "results_for": "everyone",
                 "opened_at": "2025-07-30T10:05:00Z", "results": {"voters": 12, "votes": [3, 9]},
                 "voted": true, "choices": [1]}]}),
    );
    push(
        Push::Polls(PollList { results: [(text("poll_1"), results)].into(), ..PollList::default() }),
        &json!({"v": 1, "seq": 3, "type": "polls", "results": {"poll_1": {"voters": 12, "votes": [3, 9]}}}),
    );
    push(
        Push::BreakoutRooms(BreakoutRooms {
            rooms: vec![BreakoutRoomInfo { id: text("room_2"), name: text("Room 1") }],
            open: true,
            closes_at: Some(text("2025-07-30T10:20:00Z")),
            participants_choose: false,
            participants_may_return: true,
            assign_latecomers: true,
        }),
        &json!({"v": 1, "seq": 3, "type": "breakout_rooms", "rooms": [{"id": "room_2", "name": "Room 1"}], "open": true,
                "closes_at": "2025-07-30T10:20:00Z", "participants_may_return": true, "assign_latecomers": true}),
    );
    let question = QuestionInfo {
        unverified: false,
        id: text("question_1"),
        text: text("Will there be slides?"),
        name: Some(text("Ada")),
        asked_at: text("2025-07-30T10:05:00Z"),
        status: QuestionState::Answered,
        answer: Some(text("Yes")),
        answered_by: Some(text("Bob")),
        votes: 4,
        voted: true,
        own: false,
        earlier: false,
    };
    push(
        Push::Questions(QuestionList {
            questions: vec![question],
            votes: [(text("question_2"), 7)].into(),
            ..QuestionList::default()
        }),
        &json!({"v": 1, "seq": 3, "type": "questions", "questions": [
                {"id": "question_1", "text": "Will there be slides?", "name": "Ada", "status": "answered",
                 "asked_at": "2025-07-30T10:05:00Z", "answer": "Yes", "answered_by": "Bob", "votes": 4, "voted": true}],
                "votes": {"question_2": 7}}),
    );
    push(Push::Invited { names: vec![text("Ada")] }, &json!({"v": 1, "seq": 3, "type": "invited", "names": ["Ada"]}));
    let message = ChatMessage {
        id: text("msg_1"),
        participant_id: text("participant_1"),
        participant_name: text("Ada"),
        unverified: false,
        message: text("hello"),
        timestamp: text("2025-07-30T10:05:00Z"),
        to: None,
        reply_to: None,
        mentions: Vec::new(),
        files: Vec::new(),
        edited_at: None,
        deleted_by: None,
        to_all_rooms: false,
        sequence: 40,
        revision: 40,
    };
    push(
        Push::Message(message.clone()),
        &json!({"v": 1, "seq": 3, "type": "message", "id": "msg_1", "participant_id": "participant_1",
                "participant_name": "Ada", "message": "hello", "timestamp": "2025-07-30T10:05:00Z", "sequence": 40,
                "revision": 40}),
    );
    let edited = ChatMessage {
        message: text("hello @Bob"),
        to: Some(text("participant_2")),
        reply_to: Some(text("msg_0")),
        mentions: vec![text("participant_2")],
        files: vec![FileInfo { id: text("file_1"), name: text("a.png"), media_type: text("image/png"), size: 9 }],
        edited_at: Some(text("2025-07-30T10:06:00Z")),
        revision: 42,
        ..message.clone()
    };
    push(
        Push::MessageChanged(edited),
        &json!({"v": 1, "seq": 3, "type": "message_changed", "id": "msg_1", "participant_id": "participant_1",
                "participant_name": "Ada", "message": "hello @Bob", "timestamp": "2025-07-30T10:05:00Z",
                "to": "participant_2", "reply_to": "msg_0", "mentions": ["participant_2"],
                "files": [{"id": "file_1", "name": "a.png", "media_type": "image/png", "size": 9}],
                "edited_at": "2025-07-30T10:06:00Z", "sequence": 40, "revision": 42}),
    );
    let deleted = ChatMessage { message: text(""), deleted_by: Some(DeletedBy::Host), revision: 43, ..message };
    push(
        Push::MessageChanged(deleted),
        &json!({"v": 1, "seq": 3, "type": "message_changed", "id": "msg_1", "participant_id": "participant_1",
                "participant_name": "Ada", "message": "", "timestamp": "2025-07-30T10:05:00Z", "deleted_by": "host",
                "sequence": 40, "revision": 43}),
    );
    push(
        Push::MessageReactions {
            id: text("msg_1"),
            revision: 44,
            reactions: vec![MessageReaction { reaction: text("👍"), count: 2 }],
        },
        &json!({"v": 1, "seq": 3, "type": "message_reactions", "id": "msg_1", "revision": 44,
                "reactions": [{"reaction": "👍", "count": 2}]}),
    );
    push(
        Push::Typing { participant: text("participant_1"), active: true, private: false },
        &json!({"v": 1, "seq": 3, "type": "typing", "participant": "participant_1", "active": true, "private": false}),
    );
    let (participant, topic, payload) = (text("participant_1"), text("pointer"), json!({"x": 12}));
    push(
        Push::Data(DataMessage { participant, topic, payload, number: Some(5) }),
        &json!({"v": 1, "seq": 3, "type": "data", "participant": "participant_1", "topic": "pointer", "payload": {"x": 12},
                "number": 5}),
    );
    let whiteboard = WhiteboardInfo {
        planned_for: None,
        id: text("whiteboard_1"),
        name: text("Ideas"),
        created_by: Some(text("participant_1")),
        created_at: text("2025-07-30T10:05:00Z"),
        shown: true,
        room: None,
        annotates: None,
        slides: None,
    };
    push(
        Push::Whiteboards { whiteboards: vec![whiteboard] },
        &json!({"v": 1, "seq": 3, "type": "whiteboards", "whiteboards": [
                {"id": "whiteboard_1", "name": "Ideas", "created_by": "participant_1",
                 "created_at": "2025-07-30T10:05:00Z", "shown": true}]}),
    );
    let deleted = json!({"id": "a1", "version": 3, "versionNonce": 7, "isDeleted": true});
    push(
        Push::Drawing(Drawing {
            whiteboard: text("whiteboard_1"),
            reset: false,
            unknown: None,
            elements: vec![deleted.as_object().unwrap().clone()],
            more: false,
            checksum: Some(9),
        }),
        &json!({"v": 1, "seq": 3, "type": "drawing", "whiteboard": "whiteboard_1", "checksum": 9, "elements": [
                {"id": "a1", "version": 3, "versionNonce": 7, "isDeleted": true}]}),
    );
    push(
        Push::Drawing(Drawing {
            whiteboard: text("whiteboard_1"),
            reset: false,
            unknown: Some(vec![5]),
            elements: Vec::new(),
            more: false,
            checksum: Some(9),
        }),
        &json!({"v": 1, "seq": 3, "type": "drawing", "whiteboard": "whiteboard_1", "unknown": [5], "elements": [],
                "checksum": 9}),
    );
    push(
        Push::E2ee { from: text("participant_1"), data: text("AQID") },
        &json!({"v": 1, "seq": 3, "type": "e2ee", "from": "participant_1", "data": "AQID"}),
    );
    push(Push::MediaConnected, &json!({"v": 1, "seq": 3, "type": "media_connected"}));
    push(Push::MediaSilent, &json!({"v": 1, "seq": 3, "type": "media_silent"}));
    push(Push::Meeting { state: MeetingState::Ended }, &json!({"v": 1, "seq": 3, "type": "meeting", "state": "ended"}));
    push(
        Push::Closed(Close { code: text("meeting_ended"), message: text("over"), rejoin: false }),
        &json!({"v": 1, "seq": 3, "type": "closed", "code": "meeting_ended", "message": "over", "rejoin": false}),
    );
}

#[test]
fn lectures_and_webinars() {
    push(
        Push::MeetingFull { max_participants: 100 },
        &json!({"v": 1, "seq": 3, "type": "meeting_full", "max_participants": 100}),
    );
    let denied = vec![PermissionName::Camera, PermissionName::JoinUnmuted, PermissionName::SeeAttendees];
    push(
        Push::Settings(MeetingSettings { denied, max_participants: Some(500), ..MeetingSettings::default() }),
        &json!({"v": 1, "seq": 3, "type": "settings", "locked": false, "waiting_room": false, "disabled": [],
                "denied": ["camera", "join_unmuted", "see_attendees"], "max_participants": 500}),
    );
    let stage = Some(StageName::Invited);
    same(
        &Member { role: text("attendee"), tracks: Vec::new(), may_use_camera: true, stage, ..ada() },
        &json!({"id": "participant_1", "name": "Ada", "role": "attendee", "reconnecting": false, "tracks": [],
                "may_use_camera": true, "stage": "invited"}),
    );
}

#[test]
fn slides() {
    request(
        Request::TurnSlide { whiteboard: text("whiteboard_1"), page: 3 },
        &json!({"v": 1, "id": 7, "type": "turn_slide", "whiteboard": "whiteboard_1", "page": 3}),
    );
    let current = Some(SlideInfo { page: 3, width: 1_600, height: 900, text: text("Agenda") });
    let deck = WhiteboardInfo {
        planned_for: None,
        id: text("whiteboard_1"),
        name: text("Lecture"),
        created_by: None,
        created_at: text("2025-07-30T10:05:00Z"),
        shown: true,
        room: None,
        annotates: None,
        slides: Some(SlidesInfo {
            pages: 100,
            ready: 40,
            current,
            presenter: Some(text("participant_1")),
            worksheet: false,
            key: None,
        }),
    };
    push(
        Push::Whiteboards { whiteboards: vec![deck] },
        &json!({"v": 1, "seq": 3, "type": "whiteboards", "whiteboards": [
                {"id": "whiteboard_1", "name": "Lecture", "created_at": "2025-07-30T10:05:00Z", "shown": true,
                 "slides": {"pages": 100, "ready": 40, "presenter": "participant_1",
                            "current": {"page": 3, "width": 1600, "height": 900, "text": "Agenda"}}}]}),
    );
}

#[test]
fn notes() {
    request(Request::OpenNotes, &json!({"v": 1, "id": 7, "type": "open_notes"}));
    request(Request::CloseNotes, &json!({"v": 1, "id": 7, "type": "close_notes"}));
    request(
        Request::EditNotes(NotesEdit { notes: text("notes_1"), sequence: 4, update: text("AAA="), fill_gaps: true }),
        &json!({"v": 1, "id": 7, "type": "edit_notes", "notes": "notes_1", "sequence": 4, "update": "AAA=",
                "fill_gaps": true}),
    );
    let created_at = text("2025-07-30T10:05:00Z");
    push(
        Push::Notes {
            notes: Some(NotesInfo { id: text("notes_1"), created_at, shown: true, room: None, room_name: None }),
        },
        &json!({"v": 1, "seq": 3, "type": "notes",
                "notes": {"id": "notes_1", "created_at": "2025-07-30T10:05:00Z", "shown": true}}),
    );
    let synced = Some(NotesSynced { first_client_id: 1 << 20, state_vector: text("AA==") });
    push(
        Push::NotesUpdate(NotesUpdate {
            notes: text("notes_1"),
            update: Some(text("AAA=")),
            synced,
            saved: Some(4),
            erasures: Some(1),
        }),
        &json!({"v": 1, "seq": 3, "type": "notes_update", "notes": "notes_1", "update": "AAA=", "saved": 4, "erasures": 1,
                "synced": {"first_client_id": 1048576, "state_vector": "AA=="}}),
    );
}

#[test]
fn recordings_and_captions() {
    let recording = RecordingInfo {
        id: text("recording_1"),
        status: RecordingState::Active,
        room: Some(text("room_2")),
        started_at: text("2025-07-30T10:05:00Z"),
        ended_at: None,
        started_by: Some(text("participant_1")),
        problem: Some(text("the disks are full")),
    };
    push(
        Push::Recordings(RecordingList { recordings: vec![recording], consent: None, consent_needed: true }),
        &json!({"v": 1, "seq": 3, "type": "recordings", "recordings": [
                {"id": "recording_1", "status": "active", "room": "room_2", "started_at": "2025-07-30T10:05:00Z",
                 "started_by": "participant_1", "problem": "the disks are full"}], "consent_needed": true}),
    );
    push(
        Push::Recordings(RecordingList { consent: Some(ConsentName::Declined), ..RecordingList::default() }),
        &json!({"v": 1, "seq": 3, "type": "recordings", "recordings": [], "consent": "declined"}),
    );
    push(
        Push::Consents(ConsentList { agreed: vec![text("participant_1")], declined: Vec::new(), more: false }),
        &json!({"v": 1, "seq": 3, "type": "consents", "agreed": ["participant_1"], "declined": []}),
    );
    let caption = CaptionInfo {
        id: Some(text("7")),
        participant: Some(text("participant_1")),
        name: text("Ada"),
        unverified: false,
        text: text("Good morning."),
        start: text("2025-07-30T10:05:00Z"),
        end: text("2025-07-30T10:05:02Z"),
        language: Some(text("en")),
        source: CaptionSourceName::Speech,
        interim: false,
        real_time_text: false,
    };
    push(
        Push::Captions { captions: vec![caption] },
        &json!({"v": 1, "seq": 3, "type": "captions", "captions": [
                {"id": "7", "participant": "participant_1", "name": "Ada", "text": "Good morning.",
                 "start": "2025-07-30T10:05:00Z", "end": "2025-07-30T10:05:02Z", "language": "en", "source": "speech"}]}),
    );
    push(Push::CaptionsChanged, &json!({"v": 1, "seq": 3, "type": "captions_changed"}));
}

#[test]
fn real_time_text() {
    let update =
        RealTimeTextUpdate { line: 42, text: text("Good mor"), finished: false, repeated: false, breakout_room: None };
    request(
        Request::RealTimeText(update),
        &json!({"v": 1, "id": 7, "type": "real_time_text", "line": 42, "text": "Good mor"}),
    );
    let (participant, name) = (text("participant_1"), text("Ada"));
    let line = RealTimeTextInfo { participant, name, unverified: false, line: 42, text: text("Hi"), finished: true };
    push(
        Push::RealTimeText(line),
        &json!({"v": 1, "seq": 3, "type": "real_time_text", "participant": "participant_1", "name": "Ada",
            "line": 42, "text": "Hi", "finished": true}),
    );
}

#[test]
fn optional_fields_have_defaults() {
    let join = json!({"v": 1, "id": 1, "type": "join", "token": "t", "meeting": "m", "later": {"added": true}});
    let frame: RequestFrame = serde_json::from_value(join).unwrap();
    assert!(matches!(frame.request, Request::Join { client, .. } if client == ClientInfo::default()));
    let interest = json!({"v": 1, "id": 1, "type": "interest", "video": {"mode": "speakers", "max": 4}});
    let frame: RequestFrame = serde_json::from_value(interest).unwrap();
    assert!(matches!(frame.request, Request::Interest(Interest { audio: true, .. })));
}

/// The examples in the protocol reference whose frames are numbered by the field `number`: `id`, `re` or `seq`.
fn examples(number: &str) -> Vec<Map<String, Value>> {
    let blocks = plenary_protocol::describe().split("```json\n").skip(1);
    let frames = blocks.map(|block| serde_json::from_str(block.split("```").next().expect("a block")).expect("JSON"));
    frames
        .filter(|frame: &Map<String, Value>| {
            ["seq", "re", "id"].into_iter().find(|name| frame.contains_key(*name)) == Some(number)
        })
        .collect()
}

/// An arbitrary JSON value, biased towards the protocol's field names and keywords.
fn any_value() -> impl Strategy<Value = Value> {
    const WORDS: &str = "source|muted|mid|mode|max|tracks|Speakers|camera|screenAudio|TRUE|-?[0-9]{1,6}|\\PC{0,5}";
    let leaf = prop_oneof![
        Just(Value::Null),
        any::<bool>().prop_map(Value::from),
        any::<i64>().prop_map(Value::from),
        (0..40_u8).prop_map(|halves| Value::from(f64::from(halves) / 2.0)),
        WORDS.prop_map(Value::from),
    ];
    leaf.prop_recursive(3, 16, 4, |inner| {
        prop_oneof![
            vec(inner.clone(), 0..4).prop_map(Value::from),
            vec((WORDS, inner), 0..4).prop_map(Value::from_iter)
        ]
    })
}

/// A valid example with one field set to an arbitrary value, and the name of that field.
fn changed_example(examples: Vec<Map<String, Value>>) -> impl Strategy<Value = (Value, String)> {
    let fields = examples.iter().flat_map(|frame| frame.keys().map(|name| (frame.clone(), name.clone())));
    let fields: Vec<_> = fields.filter(|(_, name)| !matches!(name.as_str(), "v" | "type")).collect();
    (select(fields), any_value()).prop_map(|((mut frame, name), value)| {
        frame.insert(name.clone(), value);
        (frame.into(), name)
    })
}

/// If the JSON can be decoded, encoding and decoding it again must yield the same message.
fn check_round_trip<T: Serialize + DeserializeOwned + PartialEq + std::fmt::Debug>(json: Value) {
    if let Ok(message) = serde_json::from_value::<T>(json) {
        same(&message, &serde_json::to_value(&message).expect("a message serialises"));
    }
}

proptest! {
    #[test]
    fn a_request_with_any_value_in_a_field_is_normalised_or_the_field_is_named(
        (mut frame, field) in changed_example(examples("id")),
    ) {
        if let Err(error) = accept(&mut frame) {
            prop_assert_eq!(error.path.split('.').next(), Some(field.as_str()));
        } else {
            let mut again = frame.clone();
            prop_assert_eq!(accept(&mut again), Ok(()));
            prop_assert_eq!(&again, &frame);
            check_round_trip::<RequestFrame>(frame);
        }
    }

    #[test]
    fn a_reply_or_push_with_any_value_in_a_field_is_rejected_or_survives_a_round_trip(
        (frame, _) in changed_example([examples("re"), examples("seq")].concat()),
    ) {
        check_round_trip::<ServerFrame>(frame);
    }
}

#[test]
fn streams() {
    let (server, problem) = (text("rtmps://live.example:443"), Some(text("refused")));
    let targets = vec![StreamTargetInfo { id: 1, server, status: StreamTargetState::Failed, problem }];
    let (id, started_at) = (text("stream_1"), text("2025-07-30T10:05:00Z"));
    let stream = StreamInfo { id, started_at, status: StreamState::Live, problem: None, node: Some(2), targets };
    let (stream, consenting) = (Some(Box::new(stream)), vec![text("participant_1")]);
    push(
        Push::Stream(StreamNotice { stream, consent: Some(true), consent_needed: false, consenting }),
        &json!({"v": 1, "seq": 3, "type": "stream", "stream": {
                "id": "stream_1", "started_at": "2025-07-30T10:05:00Z", "status": "live", "problem": null, "node": 2,
                "targets": [{"id": 1, "server": "rtmps://live.example:443", "status": "failed", "problem": "refused"}]},
            "consent": true, "consent_needed": false, "consenting": ["participant_1"]}),
    );
    push(
        Push::Stream(StreamNotice::default()),
        &json!({"v": 1, "seq": 3, "type": "stream", "stream": null, "consent": null, "consent_needed": false,
            "consenting": []}),
    );
}
