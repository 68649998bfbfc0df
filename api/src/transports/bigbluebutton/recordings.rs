//! The calls about recordings. A `recordID` is the id of the meeting, because Moodle stores it before anything is
//! recorded. So several recordings of a meeting are the playback formats of one entry. Listing reads no archive.

use std::borrow::Cow;
use std::collections::BTreeSet;

use plenary_directory::model::{Meeting, MeetingId, Recording, RecordingAccess, RecordingStatus};
use plenary_directory::state::{
    CallbackKind, Command, Need, PlatformCommand, PlatformMeeting, RecordingCommand, RecordingPatch, ShareCommand,
};
use plenary_input::text;
use serde_json::{Value, json};

use super::call::Call;
use super::failure::Failure;
use super::xml::Xml;
use crate::archives::IfUnreadable;
use crate::features::captions::view::{Words, transcript};
use crate::features::integrations::{Playback, preview_url};
use crate::features::platforms::rooms;
use crate::features::recordings::cuts::timeline_of_composite;
use crate::features::recordings::media::index_of;
use crate::features::recordings::routes::MAX_TITLE;
use crate::features::recordings::subtitles::SUBTITLES;
use crate::features::recordings::thumbnail::THUMBNAIL;

/// The metadata in which Moodle and Greenlight store the name of a recording.
const TITLES: [&str; 2] = ["bbb-recording-name", "name"];

/// A recording of the caller's application that has ended and has not failed.
struct Listed<'s> {
    /// The longest of `parts`.
    recording: &'s Recording,
    /// The recordings of the main room, oldest first.
    parts: Vec<&'s Recording>,
    meeting: Cow<'s, Meeting>,
    origin: &'s PlatformMeeting,
    /// BigBlueButton's name for its status.
    state: &'static str,
}

impl<'s> Listed<'s> {
    fn find(Call { state, integration, .. }: &'s Call, id: MeetingId) -> Option<Self> {
        let key = &integration.key;
        let origin =
            state.platform_meeting(id).filter(|one| one.tenant == key.tenant && one.application == key.user)?;
        let (recording, meeting) = (state.platform_recording(id)?, state.listed_meeting(id)?);
        let parts: Vec<&Recording> = state.platform_recordings(id).collect();
        let state = match recording.status {
            RecordingStatus::Active | RecordingStatus::Paused | RecordingStatus::Failed => return None,
            RecordingStatus::Processing => "processing",
            RecordingStatus::Ready if parts.iter().any(|one| one.status != RecordingStatus::Ready) => "processing",
            RecordingStatus::Ready if state.is_withheld(recording, &meeting) => "unpublished",
            RecordingStatus::Ready => "published",
        };
        Some(Self { recording, parts, meeting, origin, state })
    }

    /// The meeting's ended recordings, including those of breakout rooms. This one comes last, so that the platform can
    /// repeat a call that has failed halfway.
    fn with_unlisted(&self, call: &'s Call) -> Vec<&'s Recording> {
        let ended = call.state.recordings(self.meeting.id).filter(|one| !one.status.is_running());
        ended.filter(|one| one.id != self.recording.id).chain([self.recording]).collect()
    }

    /// A platform that changes a recording knows of it. Greenlight resets a recording with each announcement, and fails
    /// the callback if one of those calls is refused, so another attempt would undo what a teacher has chosen since.
    async fn stop_announcing(&self, call: &Call) -> Result<(), Failure> {
        let (meeting, kind) = (self.meeting.id, CallbackKind::RecordingReady);
        if call.state.callback(meeting, kind).is_some_and(|one| one.due_at.is_some()) {
            let command = PlatformCommand::RecordCallback { meeting, kind, retry_at: None, problem: None };
            call.app.directory().propose(None, Command::Platform(command)).await?;
        }
        Ok(())
    }

    fn is_selected(&self, call: &Call) -> bool {
        let mut states = call.text("state").unwrap_or("published,unpublished").split(',');
        states.any(|state| state == "any" || state == self.state)
            && call.meta().all(|(name, value)| self.origin.metadata.contains(&(name, value.to_owned())))
    }

    /// Moodle shows students only some types, and Canvas only formats with a length. Moodle and Greenlight find a format
    /// by its type, so each part has its own.
    fn format(&self, call: &Call, part: &Recording, number: usize, playback: Playback<'_>) -> Xml {
        let is_main = part.id == self.recording.id;
        let format = Xml::default()
            .text("type", if is_main { "presentation".to_owned() } else { format!("part-{number}") })
            .text("url", call.integration.playback_url(&call.app, &call.site, part, playback))
            .text("length", part.recorded_ms().div_ceil(60_000).max(1));
        let has_preview = is_main && part.video && self.state == "published";
        if has_preview { format.preview(&preview_url(&call.app, &call.site, part, THUMBNAIL)) } else { format }
    }

    fn xml(&self, call: &Call) -> Xml {
        let Self { recording, parts, meeting, origin, state } = self;
        // Platforms ask for a new link each time a protected recording is played, and otherwise store the first.
        let is_protected = origin.is_protected || !allows_permanent_links(call);
        let playback = if is_protected { Playback::Temporary } else { Playback::Permanent };
        let mut shown: Vec<(&Recording, usize)> = parts.iter().copied().zip(1..).collect();
        shown.retain(|(one, _)| *state != "published" || !call.state.is_withheld(one, meeting));
        // Some platforms take only the first.
        shown.sort_by_key(|(one, _)| one.id != recording.id);
        let formats = shown.into_iter().map(|(one, number)| self.format(call, one, number, playback));
        let ends = parts.iter().map(|one| one.ended_at.unwrap_or(one.started_at));
        Xml::default()
            .text("recordID", meeting.id)
            .text("meetingID", &origin.room)
            .text("internalMeetingID", meeting.id)
            .text("name", &meeting.name)
            .text("isBreakout", false)
            .text("published", *state == "published")
            .text("protected", is_protected)
            .text("state", state)
            .text("startTime", parts.iter().map(|one| one.started_at.millis()).min().unwrap_or_default())
            .text("endTime", ends.max().unwrap_or_default().millis())
            .text("participants", meeting.peak_participants)
            .text("size", parts.iter().map(|one| one.size).sum::<u64>())
            .metadata(&origin.metadata)
            .list("playback", "format", formats)
    }
}

fn allows_permanent_links(Call { state, integration, .. }: &Call) -> bool {
    integration.allows_permanent_links(state)
}

pub(super) async fn list(call: Call) -> Result<Xml, Failure> {
    let app = call.app.clone();
    app.background.run(move || page(&call)).await?
}

fn page(call: &Call) -> Result<Xml, Failure> {
    let Call { state, integration, .. } = call;
    let ids: BTreeSet<MeetingId> = if call.text("recordID").is_some() {
        call.items("recordID").filter_map(|id| id.parse().ok()).collect()
    } else if call.text("meetingID").is_some() {
        call.items("meetingID").flat_map(|room| rooms::meetings(state, integration, room)).collect()
    } else {
        state.room_meetings(&integration.key.tenant, &integration.key.user, None).into_iter().collect()
    };
    let found = || ids.iter().filter_map(|id| Listed::find(call, *id)).filter(|one| one.is_selected(call));
    let (offset, limit) = (call.limit("offset")?.unwrap_or(0), call.limit("limit")?.unwrap_or(u32::MAX));
    let page = found().skip(offset as usize).take(limit as usize).map(|one| one.xml(call));
    let xml = Xml::success().list("recordings", "recording", page);
    Ok(match found().count() {
        0 => xml.message("noRecordings", "There are no recordings."),
        total => xml.text("totalElements", total),
    })
}

/// The recordings in `recordID`. As in BigBlueButton, unknown ids are skipped unless all are unknown.
fn named(call: &Call) -> Result<Vec<Listed<'_>>, Failure> {
    call.required("recordID", "missingParamRecordID")?;
    let ids: BTreeSet<MeetingId> = call.items("recordID").filter_map(|id| id.parse().ok()).collect();
    let found: Vec<Listed<'_>> = ids.into_iter().filter_map(|id| Listed::find(call, id)).collect();
    if found.is_empty() {
        return Err(Failure::new("notFound", "there is no such recording: take the `recordID` from `getRecordings`"));
    }
    Ok(found)
}

/// The transcript of a published recording, if it has one. This call's answer is JSON.
pub(super) async fn text_tracks(call: &Call) -> Result<Value, Failure> {
    let (Call { app, site, .. }, mut tracks) = (call, Vec::new());
    for Listed { recording, .. } in named(call)?.into_iter().take(1).filter(|one| one.state == "published") {
        let read = async {
            let state = app.directory().read_local();
            let index = timeline_of_composite(recording, &index_of(app, &state, recording).await?);
            let lines = transcript(&state, recording, &index, &Words::default());
            let language = lines.iter().find_map(|line| line.id.find(&state, recording.meeting)?.language.clone());
            Ok::<_, Failure>((!lines.is_empty()).then(|| language.unwrap_or_else(|| "und".to_owned())))
        };
        let need = Need::transcript(recording.id);
        if let Some(lang) = app.archives.about(recording.meeting, need, IfUnreadable::Fail, read).await?? {
            let href = preview_url(app, site, recording, SUBTITLES);
            tracks
                .push(json!({"href": href, "kind": "captions", "label": "Transcript", "lang": lang, "source": "live"}));
        }
    }
    Ok(json!({"response": {"returncode": "SUCCESS", "tracks": tracks}}))
}

pub(super) async fn publish(call: &Call) -> Result<Xml, Failure> {
    call.required("publish", "missingParamPublish")?;
    let publishes = call.is_on("publish")?;
    let access = if publishes { RecordingAccess::Play } else { RecordingAccess::Hosts };
    for listed in named(call)? {
        // Publishing again would end the downloads that a host has allowed.
        let is_affected = |one: &&Recording| !publishes || one.room.is_none() && listed.state != "published";
        let affected: Vec<&Recording> = listed.with_unlisted(call).into_iter().filter(is_affected).collect();
        for &Recording { meeting, id, .. } in affected {
            call.propose(meeting, Command::Share(ShareCommand::SetAccess { meeting, recording: id, access })).await?;
        }
        listed.stop_announcing(call).await?;
    }
    Ok(Xml::success().text("published", publishes))
}

pub(super) async fn update(call: &Call) -> Result<Xml, Failure> {
    let (metadata, is_protected) = (call.metadata()?, call.flag("protect")?);
    let recordings = named(call)?;
    for listed in &recordings {
        listed.stop_announcing(call).await?;
    }
    // Greenlight would go on showing a stored link that expires. It also sends `protect=false` after unpublishing.
    let asks_for_permanent = is_protected == Some(false) && recordings.iter().any(|one| one.state == "published");
    if asks_for_permanent && !allows_permanent_links(call) {
        let message = "your organisation's policy forbids permanent links to recordings: keep this one protected";
        return Err(Failure::new("protectionRequired", message));
    }
    for Listed { recording: &Recording { meeting, id, .. }, origin, .. } in recordings {
        // Moodle sends all metadata with each change, which must not undo a title that a host has given here.
        let mut new =
            metadata.iter().filter(|(name, value)| !origin.metadata.contains(&((*name).clone(), (*value).clone())));
        let title = new.find(|(name, _)| TITLES.contains(&name.as_str())).filter(|_| call.state.cluster_version() >= 6);
        if let Some((_, title)) = title {
            let title = Some(text::line(title).chars().take(MAX_TITLE).collect());
            let patch = RecordingPatch { title, ..RecordingPatch::default() };
            call.propose(meeting, Command::Recording(RecordingCommand::Update { meeting, recording: id, patch }))
                .await?;
        }
        let command = PlatformCommand::UpdateRecording { meeting, metadata: metadata.clone(), is_protected };
        call.propose(meeting, Command::Platform(command)).await?;
    }
    Ok(Xml::success().text("updated", true))
}

pub(super) async fn delete(call: &Call) -> Result<Xml, Failure> {
    for listed in named(call)? {
        for &Recording { meeting, id, .. } in listed.with_unlisted(call) {
            call.propose(meeting, Command::Recording(RecordingCommand::Delete { meeting, recording: id })).await?;
        }
    }
    Ok(Xml::success().text("deleted", true))
}
