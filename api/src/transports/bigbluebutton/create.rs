//! `create`: translates its parameters into a meeting's settings. They only ever tighten the defaults of the tenant's
//! policy. Unknown parameters are ignored, and those that are missed are listed for the hosts. A test compares all
//! this with the table in `docs/operators/bigbluebutton-parameters.md`.

use std::time::Duration;

use axum::body::Body;
use plenary_directory::model::{BreakoutPermissions, MeetingId, Permission, PrivateChat, Right};
use plenary_directory::state::{GuestPolicy, NewMeeting, RoomSettings};
use uuid::Uuid;

use super::call::Call;
use super::failure::Failure;
use super::meetings::Running;
use super::welcome::chat_text;
use super::xml::Xml;
use super::{callbacks, documents};
use crate::features::integrations::return_url;
use crate::features::platforms::rooms::Opening;

/// The maximum size of a room's name and of a password, in bytes.
const ID_BYTES_MAX: usize = 256;

/// Longer messages are cut to this many bytes, so that the command fits into one value of the store (32 KiB).
const MESSAGE_BYTES: usize = 4_000;

const LOCKS: [(&str, Permission); 3] = [
    ("lockSettingsDisableCam", Permission::Camera),
    ("lockSettingsDisableMic", Permission::Unmute),
    ("lockSettingsHideUserList", Permission::SeeAttendees),
];

/// The ways in which attendees can put free text before others, apart from those that a platform's room always denies:
/// names, screens and slides. Files need the permission to chat or to draw, and notes that to chat.
const FREE_TEXT: [Permission; 3] = [Permission::Chat, Permission::Ask, Permission::Draw];

/// The first cluster version that can deny [`Permission::Ask`].
const ASK_PERMISSION_SINCE: u8 = 6;

/// The first cluster version that stores for how long a room may be empty, whether it hands out documents, and
/// whether its notes are locked.
const NEWER_SETTINGS_SINCE: u8 = 6;

/// An empty room is kept for at most a week, because it takes memory and counts as a running meeting.
const EMPTY_MINUTES_MAX: u32 = 7 * 24 * 60;

/// The switches that Plenary has no setting for, each with the value at which hosts are told. Those that hide
/// something turn it off instead ([`RoomSettings::protect`]).
const UNSUPPORTED: [(&str, bool); 8] = [
    ("webcamsOnlyForModerator", true),
    ("lockSettingsHideViewersCursor", true),
    ("lockSettingsHideViewersAnnotation", true),
    ("endWhenNoModerator", true),
    ("meta_bbb-anonymize-chat", true),
    ("meta_bbb-anonymize-chat-moderators", true),
    ("isBreakout", true),
    ("breakoutRoomsPrivateChatEnabled", false),
];

/// The parameters whose content is not used.
const UNUSED: [&str; 5] = [
    "groups",
    "notifyRecordingAppend",
    "sharedNotesInitialContentJsonUrl",
    "sharedNotesInitialContentMarkdown",
    "sharedNotesInitialContentMarkdownUrl",
];

/// The values of `disabledFeatures` that name something which Plenary has, and which a meeting can't turn off.
const FIXED_FEATURES: [&str; 15] = [
    "captions",
    "chatMessageReactions",
    "customVirtualBackgrounds",
    "deleteChatMessage",
    "downloadPresentationConvertedToPdf",
    "downloadPresentationWithAnnotations",
    "editChatMessage",
    "learningDashboard",
    "liveTranscription",
    "polls",
    "privateChat",
    "quizzes",
    "replyChatMessage",
    "snapshotOfCurrentSlide",
    "virtualBackgrounds",
];

/// The switches that preceded `disabledFeatures`: the feature, its parameter, and the value that turns it off.
const OLDER_SWITCHES: [(&str, &str, bool); 3] = [
    ("breakoutRooms", "breakoutRoomsEnabled", false),
    ("learningDashboard", "learningDashboardEnabled", false),
    ("virtualBackgrounds", "virtualBackgroundsDisabled", true),
];

pub(super) async fn create(call: &Call, body: Body) -> Result<Xml, Failure> {
    let (app, sent) = (&call.app, documents::of_new_meeting(call, body).await?);
    if let Some(meeting) = call.meeting()? {
        return duplicate(call, meeting);
    }
    let opening = Opening { documents: sent.names(), downloadable: sent.downloadable(app), ..opening(call)? };
    let id = opening.meeting.id;
    let meeting = opening.propose(app, &call.integration, call.room()?).await?;
    if meeting != id {
        return duplicate(call, meeting);
    }
    sent.load(app, &call.integration.key, meeting).await;
    Ok(Running::find(app, &app.directory().read_local(), Some(meeting))?.summary(Xml::success()).message("", ""))
}

fn duplicate(call: &Call, meeting: MeetingId) -> Result<Xml, Failure> {
    let state = call.app.directory().read_local();
    let running = Running::find(&call.app, &state, Some(meeting))?;
    let RoomSettings { attendee_password, moderator_password, .. } = running.settings;
    let differs = |name, stored: &str| call.text(name).is_some_and(|sent| sent != stored);
    if differs("attendeePW", attendee_password) || differs("moderatorPW", moderator_password) {
        let message = "a meeting with this `meetingID` and other passwords is running: end it, or use another id";
        return Err(Failure::new("idNotUnique", message));
    }
    Ok(running.summary(Xml::success()).message("duplicateWarning", "This meeting exists already."))
}

fn opening(call: &Call) -> Result<Opening, Failure> {
    for name in ["meetingID", "attendeePW", "moderatorPW"] {
        if call.text(name).is_some_and(|text| text.len() > ID_BYTES_MAX) {
            return Err(Failure::invalid(name, &format!("can have at most {ID_BYTES_MAX} bytes")));
        }
    }
    let room = call.room()?;
    if room.contains(',') {
        return Err(Failure::invalid("meetingID", "must not contain a comma, which separates ids in `getRecordings`"));
    }
    let defaults = Opening::new(&call.app, &call.integration, call.text("name").unwrap_or(room));
    let mut meeting = defaults.meeting;
    meeting.telephone_enabled &= call.text("guestPolicy") != Some("ALWAYS_DENY");
    let settings = room_settings(call, &meeting)?;
    // With `ALWAYS_ACCEPT_AUTH`, only those wait whom the platform doesn't know.
    meeting.waiting_room_enabled |= matches!(call.text("guestPolicy"), Some("ASK_MODERATOR" | "ALWAYS_ACCEPT_AUTH"));
    meeting.max_participants = meeting.max_participants.min(call.limit("maxParticipants")?.unwrap_or(u32::MAX));
    let mut opening = Opening { meeting, settings, metadata: call.metadata()?, ..defaults };
    apply_locks(call, &mut opening)?;
    apply_recording(call, &mut opening)?;
    disable_features(call, &mut opening)?;
    report_unsupported(call, &mut opening.settings)?;
    let NewMeeting { denied, breakout_permissions, private_chat, recording, .. } = &mut opening.meeting;
    opening.settings.protect(denied, breakout_permissions, private_chat, recording);
    Ok(opening)
}

fn room_settings(call: &Call, meeting: &NewMeeting) -> Result<RoomSettings, Failure> {
    let password = |name| call.text(name).map_or_else(|| Uuid::new_v4().to_string(), str::to_owned);
    let (attendee_password, moderator_password) = (password("attendeePW"), password("moderatorPW"));
    if attendee_password == moderator_password {
        return Err(Failure::invalid("attendeePW", "must differ from `moderatorPW`, or everyone would be a host"));
    }
    let guest_policy = match call.text("guestPolicy") {
        None | Some("ALWAYS_ACCEPT" | "ALWAYS_ACCEPT_AUTH") => GuestPolicy::Accept,
        Some("ASK_MODERATOR") => GuestPolicy::Ask,
        Some("ALWAYS_DENY") => GuestPolicy::Deny,
        Some(_) => {
            let problem = "must be ALWAYS_ACCEPT, ALWAYS_ACCEPT_AUTH, ASK_MODERATOR or ALWAYS_DENY";
            return Err(Failure::invalid("guestPolicy", problem));
        }
    };
    // A `voiceBridge` that the platform has chosen is ignored: it is short, and often the same for every class.
    let number = call.app.settings.telephone_numbers.first().filter(|_| meeting.telephone_enabled);
    let code = number.map(|_| call.app.codes.for_callers_after(meeting.id, 0).grouped()).unwrap_or_default();
    let number = number.map_or("", |one| &one.number);
    let message = |first: Option<&str>, name| {
        let html = call.text(name).unwrap_or_default().replace("%%SERVERURL%%", &call.site.link(&call.app, ""));
        let text = chat_text(&html)
            .replace("%%DIALNUM%%", number)
            .replace("%%CONFNUM%%", &code)
            .replace("%%CONFNAME%%", &meeting.name);
        let text = [first.unwrap_or_default(), &text].join("\n\n");
        text[..text.floor_char_boundary(MESSAGE_BYTES)].trim().to_owned()
    };
    let is_stored = call.state.cluster_version() >= NEWER_SETTINGS_SINCE;
    let minutes = |name| {
        let minutes = call.limit(name).ok().flatten().filter(|_| is_stored);
        minutes.unwrap_or(0).min(EMPTY_MINUTES_MAX)
    };
    let can_start_recording =
        call.flag("allowStartStopRecording")? != Some(false) || call.is_on("autoStartRecording")?;
    let now = call.app.services.clock.now();
    Ok(RoomSettings {
        attendee_password,
        moderator_password,
        guest_policy,
        forbids_recording: !call.is_on("record")? || !can_start_recording,
        return_url: call.return_url(),
        welcome: message(call.text("bannerText"), "welcome"),
        host_message: message(None, "moderatorOnlyMessage"),
        unsupported: Vec::new(),
        ends_at: call.limit("duration")?.map(|minutes| now.after(Duration::from_mins(minutes.into()))),
        callbacks: callbacks::requested(call)?,
        unused_minutes: minutes("meetingExpireIfNoUserJoinedInMinutes"),
        empty_minutes: minutes("meetingExpireWhenLastUserLeftInMinutes"),
        forbids_handouts: is_stored && is_disabled(call, "downloadPresentationOriginalFile"),
    })
}

fn apply_locks(call: &Call, Opening { meeting, .. }: &mut Opening) -> Result<(), Failure> {
    // Platforms have no switch for this, because in BigBlueButton only presenters can.
    meeting.denied.insert(Permission::ShareScreen);
    meeting.denied.extend((!call.is_on("multiUserWhiteboardEnabled")?).then_some(Permission::Draw));
    meeting.denied.extend(call.is_on("muteOnStart")?.then_some(Permission::JoinUnmuted));
    if call.flag("lockSettingsLockOnJoin")? != Some(false) {
        for (name, permission) in LOCKS {
            meeting.denied.extend(call.is_on(name)?.then_some(permission));
        }
        if call.is_on("lockSettingsDisablePublicChat")? {
            deny_free_text(call, meeting);
        }
        if call.is_on("lockSettingsDisableNotes")? {
            lock_notes(call, meeting);
        }
        if call.is_on("lockSettingsDisablePrivateChat")? {
            meeting.private_chat = PrivateChat::Hosts;
        }
    }
    Ok(())
}

fn report_unsupported(call: &Call, settings: &mut RoomSettings) -> Result<(), Failure> {
    let mut names = Vec::new();
    for (name, value) in UNSUPPORTED {
        // A value that can't be read is reported too.
        names.extend(call.flag(name).map_or(true, |sent| sent == Some(value)).then_some(name));
    }
    names.extend(call.limit("meetingCameraCap")?.map(|_| "meetingCameraCap"));
    names.extend(UNUSED.into_iter().filter(|name| call.text(name).is_some_and(|text| text != "[]")));
    // A meeting has one callback for its end.
    let ended = call.text("meetingEndedURL").and_then(return_url);
    names.extend(ended.filter(|url| settings.callbacks.iter().all(|one| one.1 != *url)).map(|_| "meetingEndedURL"));
    settings.unsupported.splice(..0, names.into_iter().map(str::to_owned));
    Ok(())
}

/// Platforms know no questions, so a host who turns off the chat there expects that attendees can't write at all.
fn deny_free_text(call: &Call, meeting: &mut NewMeeting) {
    meeting.denied.extend(FREE_TEXT);
    meeting.breakout_permissions = BreakoutPermissions::default();
    if call.state.cluster_version() < ASK_PERMISSION_SINCE {
        meeting.features.questions_disabled |= meeting.denied.remove(&Permission::Ask);
    }
}

/// An older cluster has no notes to lock.
fn lock_notes(call: &Call, meeting: &mut NewMeeting) {
    meeting.denied.extend((call.state.cluster_version() >= NEWER_SETTINGS_SINCE).then_some(Permission::EditNotes));
}

/// If the policy forbids recording, the class still takes place.
fn apply_recording(call: &Call, Opening { meeting, settings, .. }: &mut Opening) -> Result<(), Failure> {
    let is_wanted = !settings.forbids_recording;
    let has_right = call.state.has_right(&meeting.tenant, Some(&meeting.creator), Right::Record);
    meeting.features.recording_enabled &= is_wanted && has_right;
    if meeting.features.recording_enabled {
        meeting.recording.auto_record = call.is_on("autoStartRecording")?;
        if call.flag("allowStartStopRecording")? == Some(false) {
            settings.unsupported.push("allowStartStopRecording".to_owned());
        }
    } else if is_wanted {
        settings.unsupported.push("record".to_owned());
    }
    Ok(())
}

fn is_disabled(call: &Call, feature: &str) -> bool {
    let lists = |name| call.items(name).any(|one| one == feature);
    lists("disabledFeatures") && !lists("disabledFeaturesExclude")
}

fn disable_features(call: &Call, Opening { meeting, settings, .. }: &mut Opening) -> Result<(), Failure> {
    let mut disabled: Vec<&str> = call.items("disabledFeatures").filter(|name| is_disabled(call, name)).collect();
    for (feature, name, off) in OLDER_SWITCHES {
        disabled.extend((call.flag(name)? == Some(off)).then_some(feature));
    }
    let is_off = |name: &str| disabled.contains(&name);
    meeting.denied.extend((is_off("reactions") || is_off("userReactions")).then_some(Permission::React));
    let features = &mut meeting.features;
    features.breakout_rooms_enabled &= !is_off("breakoutRooms");
    features.chat_enabled &= !is_off("chat");
    features.hand_raise_enabled &= !is_off("raiseHand");
    features.screen_sharing_enabled &= !is_off("screenshare");
    features.whiteboard_enabled &= !is_off("presentation");
    if is_off("chat") {
        deny_free_text(call, meeting);
    }
    if is_off("sharedNotes") {
        lock_notes(call, meeting);
    }
    if is_off("privateChat") {
        meeting.private_chat = PrivateChat::Hosts;
    }
    let fixed = FIXED_FEATURES.into_iter().filter(|name| is_off(name));
    settings.unsupported.extend(fixed.map(|name| format!("disabledFeatures={name}")));
    Ok(())
}
