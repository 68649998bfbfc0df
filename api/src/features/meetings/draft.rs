//! Reads the fields of a meeting from a request that creates or updates one.

use std::collections::BTreeMap;

use plenary_calendar::occurrences::{Occurrences, rule_fault};
use plenary_calendar::rule::Rule;
use plenary_calendar::zone::Zone;
use plenary_directory::model::{
    BreakoutPermissions, ChatHistory, Features, MeetingType, MovedOccurrence, Permission, PrivateChat, RecordingAccess,
    RecordingConfig, Recurrence, RegistrationMode, Timestamp, WebinarSettings,
};
use serde_json::{Map, Value};

use crate::features::recordings::shares::RECORDING_ACCESSES;
use crate::features::scheduling::co_hosts;
use crate::http::fields::{Fields, Protective};

/// The maximum length of `meeting_meta_data` in bytes of JSON.
const MAX_META_BYTES: usize = 16 * 1024;

/// The highest value of `max_participants`.
pub(crate) const MAX_PARTICIPANTS: u32 = 100_000;

/// The maximum number of people who are invited in one request.
const MAX_INVITED: usize = 1000;

/// The key in `meeting_meta_data` that is reserved for the server. It is added to responses and ignored in requests.
pub(crate) const SERVER_META_KEY: &str = "webrtc_config";

/// The maximum number of exceptions, and of additional occurrences, of a recurring meeting.
const MAX_OCCURRENCES: usize = 366;

const TYPES: [(&str, MeetingType); 3] =
    [("instant", MeetingType::Instant), ("scheduled", MeetingType::Scheduled), ("recurring", MeetingType::Recurring)];
const PRIVATE_CHATS: [(&str, PrivateChat); 2] = [("everyone", PrivateChat::Everyone), ("hosts", PrivateChat::Hosts)];
const CHAT_HISTORIES: [(&str, ChatHistory); 2] = [("visible", ChatHistory::Visible), ("hidden", ChatHistory::Hidden)];
const REGISTRATION_MODES: [(&str, RegistrationMode); 3] = [
    ("off", RegistrationMode::Off),
    ("automatic", RegistrationMode::Automatic),
    ("approval", RegistrationMode::Approval),
];
const STORAGES: [(&str, &str); 2] = [("local", "local"), ("cloud", "cloud")];

const PASSWORD: Protective = Protective::with_text("meeting_password")
    .synonyms("password passcode meetingpasscode")
    .hints("password passcode passwd pass pwd pw pin");
pub(crate) const WAITING_ROOM: Protective = Protective::when("waiting_room_enabled", true)
    .synonyms("waitingroom enablewaitingroom")
    .hints("waiting waitingroom lobby");
const HOST_APPROVAL: Protective =
    Protective::when("require_host_approval", true).synonyms("hostapproval requireapproval").hints("approval approve");
pub(crate) const GUESTS_ALLOWED: Protective =
    Protective::when("guests_allowed", false).synonyms("allowguests").hints("guest guests");
const LOCKED: Protective = Protective::when("locked", true).synonyms("islocked").hints("lock locked loked lockd");
const E2EE: Protective =
    Protective::when("e2ee", true).synonyms("e2eeenabled").hints("e2ee e2e ee2e encrypt encrypted encryption");

/// The fields of the request. `None` if a field is absent.
#[derive(Debug, Default)]
pub(crate) struct Draft {
    pub(crate) name: Option<String>,
    pub(crate) description: Option<String>,
    /// The new time; `Some(None)` removes it.
    pub(crate) start_time: Option<Option<Timestamp>>,
    /// The new time; `Some(None)` removes it.
    pub(crate) end_time: Option<Option<Timestamp>>,
    pub(crate) location: Option<String>,
    pub(crate) invited: Option<Vec<String>>,
    /// The user ids and addresses of all co-hosts.
    pub(crate) co_hosts: Option<Vec<String>>,
    /// The same for presenters.
    pub(crate) presenters: Option<Vec<String>>,
    pub(crate) meta_data: Option<String>,
    pub(crate) meeting_type: Option<MeetingType>,
    pub(crate) max_participants: Option<u32>,
    /// The new password; `Some(None)` removes it.
    pub(crate) password: Option<Option<String>>,
    pub(crate) waiting_room_enabled: Option<bool>,
    pub(crate) require_host_approval: Option<bool>,
    pub(crate) guests_allowed: Option<bool>,
    pub(crate) locked: Option<bool>,
    pub(crate) e2ee: Option<bool>,
    pub(crate) features: Option<Features>,
    /// The attendee permissions to grant or deny. Other permissions are unchanged.
    pub(crate) permissions: BTreeMap<Permission, bool>,
    pub(crate) private_chat: Option<PrivateChat>,
    pub(crate) chat_history: Option<ChatHistory>,
    pub(crate) recording: Option<RecordingConfig>,
    pub(crate) recording_access: Option<RecordingAccess>,
    pub(crate) webinar: Option<WebinarSettings>,
    pub(crate) breakout_permissions: Option<BreakoutPermissions>,
    pub(crate) telephone_enabled: Option<bool>,
    /// The new recurrence rule; `Some(None)` removes it.
    pub(crate) recurrence: Option<Option<Recurrence>>,
}

/// The meeting's current values, which apply to fields that the request omits.
#[derive(Debug, Default)]
pub(crate) struct CurrentValues {
    pub(crate) start_time: Option<Timestamp>,
    pub(crate) end_time: Option<Timestamp>,
    pub(crate) features: Features,
    pub(crate) recording: RecordingConfig,
    pub(crate) recurrence: Option<Recurrence>,
    pub(crate) webinar: WebinarSettings,
    pub(crate) breakout_permissions: BreakoutPermissions,
}

impl Draft {
    pub(crate) fn read(fields: &mut Fields<'_>, current: &CurrentValues) -> Self {
        fields.about("meeting_name", "The title of the meeting.");
        fields.about("meeting_description", "The description of the meeting.");
        fields.about("meeting_start_time", "The planned start. People can join once a host has started it.");
        fields.about("meeting_end_time", "The planned end. The meeting continues until a host ends it.");
        fields.about("meeting_location", "A physical location, in addition to the online meeting.");
        fields.about("participants", "The invited people: user ids and email addresses.");
        fields.about(
            "co_hosts",
            "All co-hosts: user ids and email addresses. They are invited too. Other co-hosts become attendees. \
             `GET …/invitees` lists them.",
        );
        fields.about(
            "presenters",
            "All invited presenters, such as a webinar's panellists: user ids and email addresses. They are invited too. \
             Other invited presenters become attendees.",
        );
        fields.about("webinar", "The settings for a public audience. Omitted ones are unchanged.");
        fields.about(
            "breakout_permissions",
            "What attendees may do in a breakout room, even if `attendee_permissions` denies it. A permission that the \
             policy locks stays `false`.",
        );
        fields.about("meeting_meta_data", "Any JSON object that your application stores with the meeting.");
        fields.about(
            "meeting_type",
            "An `instant` meeting starts when its host joins. A `recurring` meeting can be started again after it has \
             ended.",
        );
        fields.about("max_participants", "The maximum number of connected participants. Hosts can always join.");
        fields.about("meeting_password", "People who are not invited need this password to join.");
        fields.about("waiting_room_enabled", "People who are not invited wait until a host admits them.");
        fields.about("require_host_approval", "Everyone except hosts and co-hosts waits to be admitted.");
        fields.about("guests_allowed", "People without an account can join with the link.");
        fields.about(
            "telephone_enabled",
            "People can join by telephone, as guests. Needs `guests_allowed`, a server with a telephone number, and no \
             `e2ee`. If the meeting has a password, they wait until a host admits them.",
        );
        fields.about("locked", "Only hosts, co-hosts and returning participants can join.");
        fields.about(
            "e2ee",
            "Clients encrypt media and chat end to end, with a secret that you distribute yourself. For at most 200 \
             participants, without recording, speech recognition, viewers, WHIP and WHEP. Can't change while the \
             meeting is live.",
        );
        fields.about("features", "The features that are enabled in the meeting.");
        fields.about(
            "attendee_permissions",
            "The permissions of attendees. Other roles are limited only by `features`. Omitted permissions are \
             unchanged.",
        );
        fields.about(
            "private_chat",
            "With `hosts`, the sender or the recipient of a private message must be a host or co-host. Default: \
             `everyone`.",
        );
        fields.about(
            "chat_history",
            "With `hidden`, only hosts and co-hosts get the chat from before they joined. Default: `visible`.",
        );
        fields.about(
            "recording_access",
            "What attendees may do with the recordings: nothing (`hosts`), `play` them, `download` them, or download \
             the separate `tracks` too, which is the default.",
        );
        fields.about("recording_config", "The recorded content and its retention period.");
        fields.about("recurrence", "The schedule of a recurring meeting; `null` for a single meeting.");
        let draft = Self {
            name: fields.text("meeting_name", 1..=200),
            description: or_empty(fields, "meeting_description", |fields, name| fields.paragraphs(name, 0..=5000)),
            start_time: fields.removable("meeting_start_time", |fields| fields.time("meeting_start_time")),
            end_time: fields.removable("meeting_end_time", |fields| fields.time("meeting_end_time")),
            location: or_empty(fields, "meeting_location", |fields, name| fields.paragraphs(name, 0..=500)),
            invited: or_empty(fields, "participants", |fields, name| fields.people(name, MAX_INVITED)),
            co_hosts: or_empty(fields, "co_hosts", co_hosts::read),
            presenters: or_empty(fields, "presenters", co_hosts::read),
            webinar: fields.protective(Protective::always("webinar"), |fields, name| {
                fields.object(name, |inner| webinar(inner, current.webinar))
            }),
            breakout_permissions: fields
                .object("breakout_permissions", |inner| in_breakout_rooms(inner, current.breakout_permissions)),
            meta_data: or_empty(fields, "meeting_meta_data", |fields, name| fields.free_object(name, MAX_META_BYTES))
                .map(remove_server_key),
            meeting_type: fields.choice("meeting_type", &TYPES),
            max_participants: read_limit(fields, "max_participants"),
            password: fields.protective(PASSWORD, password),
            waiting_room_enabled: fields.protective(WAITING_ROOM, Fields::boolean),
            require_host_approval: fields.protective(HOST_APPROVAL, Fields::boolean),
            guests_allowed: fields.protective(GUESTS_ALLOWED, Fields::boolean),
            telephone_enabled: read_switch(fields, "telephone_enabled"),
            locked: fields.protective(LOCKED, Fields::boolean),
            e2ee: fields.protective(E2EE, Fields::boolean),
            features: fields.protective(Protective::switches("features"), |fields, name| {
                fields.object(name, |inner| features(inner, current.features))
            }),
            permissions: read_permissions(fields),
            private_chat: read_private_chat(fields),
            chat_history: read_chat_history(fields),
            recording: fields.protective(Protective::when("recording_config", false), |fields, name| {
                fields.object(name, |inner| recording(inner, &current.recording))
            }),
            recording_access: read_recording_access(fields),
            recurrence: fields.removable("recurrence", |fields| {
                fields.object("recurrence", |inner| recurrence(inner, current.recurrence.as_ref())).flatten()
            }),
        };
        let (start, end) = (draft.start_time.unwrap_or(current.start_time), draft.end_time.unwrap_or(current.end_time));
        match &draft.recurrence {
            Some(Some(recurrence)) => check_recurrence(fields, recurrence, start),
            None if current.recurrence.is_some() && draft.start_time == Some(None) => {
                let message =
                    "a recurring meeting requires `meeting_start_time`: send a time, or remove `recurrence` as well";
                fields.add_error("meeting_start_time", "required", message);
            }
            Some(None) | None => {}
        }
        let sent = draft.start_time.is_some() || draft.end_time.is_some();
        if let (true, Some(start), Some(end)) = (sent, start, end)
            && end <= start
        {
            let message = "`meeting_end_time` must be after `meeting_start_time`";
            fields.add_error("meeting_end_time", "out_of_range", message);
        }
        draft
    }
}

/// Reads a limit of participants.
pub(crate) fn read_limit(fields: &mut Fields<'_>, name: &str) -> Option<u32> {
    fields.integer(name, 1..=MAX_PARTICIPANTS.into()).and_then(|number| u32::try_from(number).ok())
}

/// Reads the permissions that `attendee_permissions` grants or denies.
pub(crate) fn read_permissions(fields: &mut Fields<'_>) -> BTreeMap<Permission, bool> {
    fields
        .protective(Protective::switches("attendee_permissions"), |fields, name| fields.object(name, permissions))
        .unwrap_or_default()
}

pub(crate) fn read_private_chat(fields: &mut Fields<'_>) -> Option<PrivateChat> {
    fields
        .protective(Protective::unless("private_chat", "everyone"), |fields, name| fields.choice(name, &PRIVATE_CHATS))
}

pub(crate) fn read_chat_history(fields: &mut Fields<'_>) -> Option<ChatHistory> {
    fields
        .protective(Protective::unless("chat_history", "visible"), |fields, name| fields.choice(name, &CHAT_HISTORIES))
}

pub(crate) fn read_recording_access(fields: &mut Fields<'_>) -> Option<RecordingAccess> {
    fields.protective(Protective::unless("recording_access", "tracks"), |fields, name| {
        fields.choice(name, &RECORDING_ACCESSES)
    })
}

/// Reads a boolean that forbids something if it is `false`.
pub(crate) fn read_switch(fields: &mut Fields<'_>, name: &'static str) -> Option<bool> {
    fields.protective(Protective::when(name, false), Fields::boolean)
}

/// Reads a field, and treats `null` as the type's empty value.
fn or_empty<T: Default>(
    fields: &mut Fields<'_>,
    name: &str,
    read: impl FnOnce(&mut Fields<'_>, &str) -> Option<T>,
) -> Option<T> {
    fields.removable(name, |fields| read(fields, name)).map(Option::unwrap_or_default)
}

/// Reads the recurrence rule, its time zone and its exceptions. Omitted exception lists keep their values.
fn recurrence(fields: &mut Fields<'_>, current: Option<&Recurrence>) -> Option<Recurrence> {
    fields.about("rrule", "An RFC 5545 recurrence rule, such as `FREQ=WEEKLY;BYDAY=MO`.");
    fields.about("timezone", "The IANA time zone of the rule, such as `Europe/Berlin`.");
    fields.about("except", "Occurrences of the rule that are cancelled or rescheduled.");
    fields.about("also", "Additional occurrences.");
    fields.about("moved", "Rescheduled occurrences. Their times are also in `except` and `also`.");
    let rule = fields.text("rrule", 1..=500);
    let rule = fields.require("rrule", rule);
    let timezone = fields.text("timezone", 1..=64);
    let timezone = fields.require("timezone", timezone);
    let (except, also) = (fields.times("except", MAX_OCCURRENCES), fields.times("also", MAX_OCCURRENCES));
    let moved = fields.list("moved", MAX_OCCURRENCES, |fields, path, item| fields.nested(path, item, moved).flatten());
    let rule = match Rule::parse(&rule?) {
        Ok(rule) => rule.to_string(),
        Err(fault) => {
            fields.add_error("rrule", "unknown_value", rule_fault(&fault));
            return None;
        }
    };
    let timezone = timezone?;
    let mut recurrence = Recurrence {
        rule,
        timezone: Zone::named(&timezone).map_or(timezone, |zone| zone.name().to_owned()),
        ..current.cloned().unwrap_or_default()
    };
    if let Some(moved) = moved {
        // If the request has neither `except` nor `also`, derive both from `moved`.
        if except.is_none() && also.is_none() {
            recurrence.except.extend(moved.iter().map(|one| one.from));
            recurrence.also.extend(moved.iter().map(|one| one.to));
        }
        recurrence.moved = moved;
    }
    let keeps_also = also.is_none();
    recurrence.except = except.unwrap_or(recurrence.except);
    recurrence.also = also.unwrap_or(recurrence.also);
    for times in [&mut recurrence.except, &mut recurrence.also] {
        times.sort_unstable();
        times.dedup();
    }
    let Recurrence { except, also, moved, .. } = &mut recurrence;
    moved.retain(|one| {
        let is_excluded = except.contains(&one.from);
        if !is_excluded && keeps_also {
            // The occurrence is back at its original time.
            also.retain(|time| *time != one.to);
        }
        is_excluded && also.contains(&one.to)
    });
    Some(recurrence)
}

fn moved(fields: &mut Fields<'_>) -> Option<MovedOccurrence> {
    fields.about("original_start_time", "The start time according to the rule.");
    fields.about("start_time", "The new start time.");
    let from = fields.time("original_start_time");
    let from = fields.require("original_start_time", from);
    let to = fields.time("start_time");
    let to = fields.require("start_time", to);
    Some(MovedOccurrence { from: from?, to: to? })
}

fn check_recurrence(fields: &mut Fields<'_>, recurrence: &Recurrence, start: Option<Timestamp>) {
    let Some(start) = start else {
        if fields.has_error("meeting_start_time") {
            return;
        }
        let message = "a recurring meeting requires `meeting_start_time`: send the time of its first occurrence";
        return fields.add_error("meeting_start_time", "required", message);
    };
    if let Err((field, message)) = Occurrences::new(recurrence, start) {
        fields.add_error(&format!("recurrence.{field}"), "unknown_value", message);
    }
}

fn remove_server_key(mut object: Map<String, Value>) -> String {
    object.remove(SERVER_META_KEY);
    Value::Object(object).to_string()
}

fn password(fields: &mut Fields<'_>, name: &str) -> Option<Option<String>> {
    let password = fields.removable(name, |fields| fields.password(name, 0..=128));
    password.map(|password| password.filter(|text| !text.is_empty()))
}

fn features(fields: &mut Fields<'_>, current: Features) -> Features {
    fields.about("video_enabled", "Participants can send video.");
    fields.about("audio_enabled", "Participants can send audio.");
    fields.about("screen_sharing_enabled", "Participants can share their screen.");
    fields.about("chat_enabled", "Participants can use the chat.");
    fields.about("recording_enabled", "Hosts and co-hosts can record the meeting.");
    fields.about("breakout_rooms_enabled", "Hosts and co-hosts can create breakout rooms.");
    fields.about("whiteboard_enabled", "Participants can use whiteboards and annotate shared screens.");
    fields.about("hand_raise_enabled", "Stored with the meeting; has no effect yet.");
    fields.about("questions_enabled", "Participants can ask questions.");
    let mut read = |name, old| read_switch(fields, name).unwrap_or(old);
    Features {
        video_enabled: read("video_enabled", current.video_enabled),
        audio_enabled: read("audio_enabled", current.audio_enabled),
        screen_sharing_enabled: read("screen_sharing_enabled", current.screen_sharing_enabled),
        chat_enabled: read("chat_enabled", current.chat_enabled),
        recording_enabled: read("recording_enabled", current.recording_enabled),
        breakout_rooms_enabled: read("breakout_rooms_enabled", current.breakout_rooms_enabled),
        whiteboard_enabled: read("whiteboard_enabled", current.whiteboard_enabled),
        hand_raise_enabled: read("hand_raise_enabled", current.hand_raise_enabled),
        questions_disabled: !read("questions_enabled", !current.questions_disabled),
    }
}

fn permissions(fields: &mut Fields<'_>) -> BTreeMap<Permission, bool> {
    fields.about("share_screen", "Attendees can share their screens.");
    fields.about("chat", "Attendees can write chat messages.");
    fields.about("unmute", "Attendees can unmute themselves. Otherwise only when asked to, or in a breakout room.");
    fields.about("rename", "Attendees can change their own names. Otherwise users join under their account's name.");
    fields.about("react", "Attendees can send reactions.");
    fields.about("share_files", "Attendees can send files in the chat.");
    fields.about("draw", "Attendees can draw on whiteboards and shared screens.");
    fields.about("camera", "Attendees can turn on their cameras. Otherwise a host must ask them to.");
    fields.about("join_unmuted", "Attendees can join with their microphones on. Otherwise they are muted on entry.");
    fields.about("see_attendees", "Attendees see each other. Otherwise the meeting is a webinar.");
    fields.about("ask", "Attendees can ask questions.");
    fields.about("ask_anonymously", "Attendees who can ask questions can do so without their name.");
    fields.about("edit_notes", "Attendees who can chat and see each other can edit the shared notes.");
    let read = |permission: Permission| Some((permission, read_switch(fields, permission.name())?));
    Permission::ALL.into_iter().filter_map(read).collect()
}

fn webinar(fields: &mut Fields<'_>, current: WebinarSettings) -> WebinarSettings {
    fields.about("review_questions", "Attendees see a question only after a host or co-host has approved it.");
    fields.about("presenters_answer", "Presenters can answer questions.");
    fields.about("backstage", "Each start opens the backstage. Attendees wait until `POST …/go-live`.");
    fields.about(
        "registration",
        "People who are not invited must register: `automatic` approves every confirmed address, and with `approval` \
         a host does. Needs `guests_allowed`, no password, and a mail server.",
    );
    let mut protective = |name, old| fields.protective(Protective::when(name, true), Fields::boolean).unwrap_or(old);
    WebinarSettings {
        review_questions: protective("review_questions", current.review_questions),
        backstage: protective("backstage", current.backstage),
        presenters_answer: fields.boolean("presenters_answer").unwrap_or(current.presenters_answer),
        registration: fields
            .protective(Protective::unless("registration", "off"), |fields, name| {
                fields.choice(name, &REGISTRATION_MODES)
            })
            .unwrap_or(current.registration),
    }
}

fn in_breakout_rooms(fields: &mut Fields<'_>, current: BreakoutPermissions) -> BreakoutPermissions {
    fields.about("share_screen", "Attendees can share their screens and present slides.");
    fields.about("draw", "Attendees can draw.");
    BreakoutPermissions {
        share_screen: read_switch(fields, "share_screen").unwrap_or(current.share_screen),
        draw: read_switch(fields, "draw").unwrap_or(current.draw),
    }
}

fn recording(fields: &mut Fields<'_>, current: &RecordingConfig) -> RecordingConfig {
    fields.about("auto_record", "Start recording when the meeting starts.");
    fields.about("record_video", "Record cameras and screens.");
    fields.about("record_audio", "Record microphones and screen audio.");
    fields.about("record_chat", "Include the public chat messages in the recording.");
    fields.about("storage_location", "Has no effect: recordings always use the cluster's file storage.");
    fields.about("retention_days", "Days to keep a recording after its end. Default: the cluster's setting.");
    let mut read = |name, old| read_switch(fields, name).unwrap_or(old);
    let auto_record = read("auto_record", current.auto_record);
    let record_video = read("record_video", current.record_video);
    let record_audio = read("record_audio", current.record_audio);
    let record_chat = read("record_chat", current.record_chat);
    let storage = fields.choice("storage_location", &STORAGES).unwrap_or(&current.storage_location).to_owned();
    let days = fields.protective(Protective::always("retention_days"), |fields, name| {
        fields.removable(name, |fields| fields.integer(name, 1..=3650))
    });
    RecordingConfig {
        auto_record,
        record_video,
        record_audio,
        record_chat,
        storage_location: storage,
        retention_days: days.map_or(current.retention_days, |days| days.and_then(|days| u32::try_from(days).ok())),
    }
}
