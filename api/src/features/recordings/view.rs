//! The JSON representation of recordings. Links in it are signed for the individual caller.

use plenary_directory::model::{
    Composition, Consent, ConsentSource, ExternalProcessing, MeetingId, Participant, ParticipantId, Recording,
    RecordingAccess, RecordingId, RoomId, Timestamp, WhiteboardId,
};
use plenary_directory::state::{Job, Queue, State};
use plenary_protocol::{ConsentName, RecordingState, SourceName};
use plenary_recording::{Chapter, Codec, RecordingIndex, Span, Track, Whiteboard};
use schemars::JsonSchema;
use serde::Serialize;

use super::cuts::RecordingCut;
use super::files::{COMPOSED, FileSources, Subject};
use super::gaps::{MissingReason, missing, timeline};
use super::routes::is_administrator;
use super::shares::{AudienceName, ShareView};
use super::summary::{composed_file, consent_name, is_latest, recorded_millis, status_name};
use super::transcription::RecordingJob;
use crate::app::App;
use crate::auth::recordings::Watcher;
use crate::auth::{Action, RecordingLink};
use crate::features::whiteboards::timeline::MEDIA_TYPE as TIMELINE_TYPE;
use crate::http::origin::Site;
use crate::http::participation::ParticipantRequest;
use crate::ports::media::source_name;
use crate::rounding::one_decimal;

/// A recording without its links. Webhooks receive this form.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RecordingRecord {
    id: RecordingId,
    /// The title that a host has given it.
    title: Option<String>,
    r#type: RecordingType,
    /// Without the cuts that the caller does not get.
    duration_seconds: u64,
    size_mb: f64,
    /// When the recording ended, or when it started if it is still running.
    created_at: Timestamp,
    started_at: Timestamp,
    ended_at: Option<Timestamp>,
    /// The participant who started the recording; `null` if it was started automatically or by an application.
    started_by: Option<ParticipantId>,
    status: RecordingState,
    /// The recorded breakout room; `null` for the main room.
    room_id: Option<RoomId>,
    room_name: Option<String>,
    /// An error, such as a full disk. Only for hosts, co-hosts and administrators.
    problem: Option<String>,
    /// Why parts cannot be played; `null` if the recording is complete.
    missing: Option<MissingReason>,
    composition: CompositionProgress,
    /// When the recording will be deleted automatically.
    delete_at: Option<Timestamp>,
    /// An administrator has placed a hold, which prevents deletion.
    hold: bool,
    /// The stretches that are cut out, in order. Only for hosts, co-hosts and administrators.
    #[serde(skip_serializing_if = "Option::is_none")]
    cuts: Option<Vec<RecordingCut>>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum RecordingType {
    Video,
    Audio,
}

/// The progress of the composite video, `recording.mp4`.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct CompositionProgress {
    status: CompositionStatus,
    percent: u8,
    /// Why it failed, or why it is still waiting.
    problem: Option<String>,
    /// Present, and `true`, if the video waits because nobody had asked for it before this request.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    on_demand: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum CompositionStatus {
    None,
    Waiting,
    Composing,
    Ready,
    Failed,
}

impl RecordingRecord {
    /// The recording as hosts see it.
    pub(crate) fn new(state: &State, recording: &Recording, now: Timestamp) -> Self {
        let duration_ms = if recording.status.is_running() {
            recorded_millis(recording, now)
        } else {
            recording.duration_without(recording.deleted_cuts())
        };
        let on_demand = recording.composition == Composition::OnDemand;
        let (status, percent, problem) = match &recording.composition {
            Composition::None => (CompositionStatus::None, 0, None),
            // A program that waits for the video must not take this for a final status.
            Composition::OnDemand => (CompositionStatus::Waiting, 0, None),
            Composition::Waiting => {
                let problem = state.job_problem(Job::of_recording(Queue::Composites, recording), now);
                (CompositionStatus::Waiting, 0, problem.map(str::to_owned))
            }
            Composition::Composing { percent } => (CompositionStatus::Composing, *percent, None),
            Composition::Ready(_) => (CompositionStatus::Ready, 100, None),
            Composition::Failed(cause) => (CompositionStatus::Failed, 0, Some(cause.clone())),
        };
        Self {
            id: recording.id,
            title: recording.title().map(str::to_owned),
            r#type: if recording.video { RecordingType::Video } else { RecordingType::Audio },
            duration_seconds: duration_ms / 1000,
            size_mb: one_decimal(recording.size, 1_000_000),
            created_at: recording.ended_at.unwrap_or(recording.started_at),
            started_at: recording.started_at,
            ended_at: recording.ended_at,
            started_by: recording.started_by,
            status: status_name(recording.status),
            room_id: recording.room,
            room_name: Some(recording.room_name.clone()).filter(|name| !name.is_empty()),
            problem: recording.problem.clone(),
            missing: missing(state, recording),
            composition: CompositionProgress { status, percent, problem, on_demand },
            delete_at: state.deletion_time(recording),
            hold: recording.is_held,
            cuts: Some(RecordingCut::all(recording)),
        }
    }
}

/// A recording of one room.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "StoredRecording")]
pub(crate) struct RecordingView {
    #[serde(flatten)]
    record: RecordingRecord,
    /// A link to the composite video, for the caller only and valid for five minutes. Until that video exists, and
    /// for callers who may not download it, this is `page_url`.
    url: String,
    /// The player page, for everyone who may see the recording.
    page_url: String,
    /// The caller can share the recording: they are a host, co-host or administrator, and the participants were told
    /// about sharing.
    can_share: bool,
    /// With whom the recording is shared. Only for hosts, co-hosts and administrators.
    share: Option<ShareView>,
    /// The caller sees the recording only because it is shared with them.
    by_share: bool,
    /// What the caller may do with the recording. Absent if that is `tracks`.
    #[serde(skip_serializing_if = "Option::is_none")]
    access: Option<RecordingAccess>,
    /// What those who attended may do with it. Only for hosts, co-hosts and administrators; absent if that is `tracks`.
    #[serde(skip_serializing_if = "Option::is_none")]
    attendee_access: Option<RecordingAccess>,
    /// Present while the recording is being transcribed, or waits for that.
    #[serde(skip_serializing_if = "Option::is_none")]
    transcription: Option<RecordingJob>,
}

/// Responses name an access only if it is less than everything.
pub(super) fn if_limited(access: Option<RecordingAccess>) -> Option<RecordingAccess> {
    access.filter(|access| *access < RecordingAccess::Tracks)
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct MeetingRecordings {
    pub(crate) recordings: Vec<RecordingView>,
    /// In the list: the caller's participant id if they are in one of the meeting's recordings, even one that they can't
    /// see. They can erase themselves with it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) recorded_as: Option<ParticipantId>,
}

/// The id with which the caller can erase themselves, if they are in one of these recordings.
pub(super) fn recorded_as<'s>(
    request: &ParticipantRequest,
    state: &'s State,
    recordings: impl IntoIterator<Item = &'s Recording>,
) -> Option<ParticipantId> {
    let me = request.participant(state).filter(|_| request.may(state, Action::ViewRecordings))?;
    let is_in = |one: &Recording| state.with_second_devices(me).any(|device| state.is_in_recording(one, device));
    recordings.into_iter().any(is_in).then_some(me.id)
}

/// A recording with its tracks and files. Times are in milliseconds since its start. Links need no token, and expire
/// after five minutes.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RecordingDetails {
    #[serde(flatten)]
    recording: RecordingView,
    meeting_name: Option<String>,
    #[serde(flatten)]
    span: RecordedSpan,
    gaps: Vec<RecordedGap>,
    /// Empty, like `whiteboards`, for callers whose `access` is `play` or `download`.
    tracks: Vec<RecordedTrack>,
    /// The active speakers over time.
    speakers: Vec<RecordedChapter>,
    /// The screen shares over time.
    screens: Vec<RecordedChapter>,
    /// The whiteboards that were shown to everyone.
    whiteboards: Vec<RecordedWhiteboard>,
    files: Vec<RecordedFile>,
    /// The caller can change and delete the recording.
    can_change: bool,
    /// The caller can have the speech transcribed that has no lines yet.
    can_transcribe: bool,
    /// The caller's participant id if they are in this recording. They can erase themselves with it.
    #[serde(skip_serializing_if = "Option::is_none")]
    recorded_as: Option<ParticipantId>,
    /// A renewed room token, so that callers who sent one can keep watching. Tokens are renewed for up to 12 hours
    /// after the caller joined or last took part.
    access_token: Option<String>,
}

/// A time range, in milliseconds since the start of the recording.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RecordedSpan {
    start_ms: u64,
    end_ms: u64,
}

impl From<Span> for RecordedSpan {
    fn from(Span { start_ms, end_ms }: Span) -> Self {
        Self { start_ms, end_ms }
    }
}

fn spans(spans: impl IntoIterator<Item = Span>) -> Vec<RecordedSpan> {
    spans.into_iter().map(RecordedSpan::from).collect()
}

/// A time range with nothing to play.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RecordedGap {
    #[serde(flatten)]
    span: RecordedSpan,
    /// Why the time range can't be played; `null` if nothing was recorded, for example during a pause.
    missing: Option<MissingReason>,
}

/// A time range in which a participant spoke or shared a screen.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RecordedChapter {
    participant_id: ParticipantId,
    participant_name: Option<String>,
    /// Present, and `true`, for a guest.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unverified: bool,
    #[serde(flatten)]
    span: RecordedSpan,
}

/// The recording of one camera, microphone or screen. Time 0 in the track's file corresponds to `start_ms`.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RecordedTrack {
    #[serde(flatten)]
    chapter: RecordedChapter,
    source: SourceName,
    codec: RecordedTrackCodec,
    /// The video width in pixels; 0 for audio.
    width: u16,
    height: u16,
    /// The time ranges in which the track has nothing to play, for example because it was muted.
    gaps: Vec<RecordedSpan>,
    /// The time ranges in which the track was being sent.
    active: Vec<RecordedSpan>,
    /// The time ranges in which speech was audible; empty except for microphones.
    speech: Vec<RecordedSpan>,
    /// The file name.
    name: String,
    media_type: &'static str,
    /// The file size in bytes.
    size: u64,
    url: String,
}

/// The codec of a recorded track.
#[derive(Debug, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub(super) enum RecordedTrackCodec {
    Opus,
    Vp8,
    Vp9,
    H264,
    H265,
    Av1,
}

impl From<Codec> for RecordedTrackCodec {
    fn from(codec: Codec) -> Self {
        match codec {
            Codec::Opus => Self::Opus,
            Codec::Vp8 => Self::Vp8,
            Codec::Vp9 => Self::Vp9,
            Codec::H264 => Self::H264,
            Codec::H265 => Self::H265,
            Codec::Av1 => Self::Av1,
        }
    }
}

/// A whiteboard that was shown to everyone. Its file has one JSON object per line, and lists what the participants who
/// agreed to be recorded drew over time.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RecordedWhiteboard {
    whiteboard_id: WhiteboardId,
    /// The current name; `null` if the whiteboard has been deleted, or the caller sees the recording only through a share.
    whiteboard_name: Option<String>,
    /// The time ranges in which it was shown.
    active: Vec<RecordedSpan>,
    /// The file name.
    name: String,
    media_type: &'static str,
    /// The file size in bytes.
    size: u64,
    url: String,
}

/// The composite video, or a file with the transcript, chapters, chat, polls, questions or a whiteboard.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RecordedFile {
    name: String,
    whiteboard_name: Option<String>,
    media_type: &'static str,
    /// For the composite video: the time ranges that it contains, played consecutively.
    active: Option<Vec<RecordedSpan>>,
    url: String,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Transcript {
    pub(crate) lines: Vec<TranscriptLine>,
}

/// A line of a transcript. Times are in milliseconds since the start of the recording.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct TranscriptLine {
    pub(crate) id: String,
    pub(crate) participant_id: Option<ParticipantId>,
    /// The speaker's name; empty if the speaker is unknown.
    pub(crate) participant_name: String,
    /// Present, and `true`, if the speaker is a guest.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) unverified: bool,
    pub(crate) text: String,
    pub(crate) language: Option<String>,
    pub(crate) start_ms: u64,
    pub(crate) end_ms: u64,
}

/// The information that people need before they join a recorded meeting.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RecordingNotice {
    /// The main room is being recorded.
    pub(crate) is_active: bool,
    /// Participants will be asked for consent, because a recording is running or starts with the meeting, or because
    /// captions are stored.
    pub(crate) consent_needed: bool,
    /// Speech recognition is on.
    pub(crate) live_captions: bool,
    /// The audiences with which hosts can share recordings. Tell people about them when you ask for consent.
    pub(crate) may_be_shared_with: [AudienceName; 3],
    /// What is sent to other servers, which the operator has named; absent if nothing is. Tell people so when you ask
    /// for consent, and send this value with their answer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) external_processing: Option<ExternalProcessingName>,
}

/// `text`: a person's lines of the transcript and their name, for a summary. `speech`: also their recorded speech, for
/// a transcript.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "ExternalProcessing")]
pub(crate) enum ExternalProcessingName {
    Text,
    Speech,
}

impl From<ExternalProcessing> for ExternalProcessingName {
    fn from(processing: ExternalProcessing) -> Self {
        match processing {
            ExternalProcessing::Text => Self::Text,
            ExternalProcessing::Speech => Self::Speech,
        }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct GivenConsent {
    pub(crate) consent: ConsentName,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct MeetingConsents {
    pub(crate) consents: Vec<ConsentView>,
}

/// A participant's answer to the request for consent to be recorded.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "ConsentRecord")]
pub(crate) struct ConsentView {
    participant_id: ParticipantId,
    participant_name: String,
    /// Present, and `true`, for a guest.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unverified: bool,
    /// The participant's answer; `null` if they have not answered.
    consent: Option<ConsentName>,
    answered_at: Option<Timestamp>,
    given_by: Option<ConsentGiver>,
    /// What may be sent to other servers; absent if nothing may.
    #[serde(skip_serializing_if = "Option::is_none")]
    external_processing: Option<ExternalProcessingName>,
}

/// Who gave the consent: `program` if a client sent it when joining, otherwise `person`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum ConsentGiver {
    Person,
    Program,
}

impl ConsentView {
    pub(crate) fn new(one: &Participant, consent: Option<&Consent>) -> Self {
        Self {
            participant_id: one.id,
            participant_name: one.name.clone(),
            unverified: one.is_unverified(),
            consent: consent.map(|consent| consent_name(consent.answer)),
            answered_at: consent.map(|consent| consent.at),
            given_by: consent.map(|consent| match consent.given_by {
                ConsentSource::Person => ConsentGiver::Person,
                ConsentSource::Program => ConsentGiver::Program,
            }),
            external_processing: consent.and_then(|consent| consent.external).map(Into::into),
        }
    }
}

/// The player page of a recording, under the id of its meeting or of its share.
pub(crate) fn page_url(app: &App, site: &Site, under: MeetingId, recording: RecordingId) -> String {
    site.link(app, &format!("/m/{under}/recordings/{recording}"))
}

/// The address that opens a player page at a moment.
pub(crate) fn url_at(page_url: &str, time_ms: u64) -> String {
    format!("{page_url}?t={}.{:03}", time_ms / 1_000, time_ms % 1_000)
}

/// The player page of the latest recording in the meeting's latest occurrence. The main room takes precedence.
pub(crate) fn latest_page_url(app: &App, site: &Site, state: &State, meeting: MeetingId) -> Option<String> {
    let latest = state.recordings(meeting).filter(|one| is_latest(state, one));
    let latest = latest.max_by_key(|one| (one.room.is_none(), one.started_at))?;
    Some(page_url(app, site, meeting, latest.id))
}

/// Builds the views of recordings for one caller.
pub(crate) struct ViewBuilder<'a> {
    pub(crate) app: &'a App,
    pub(crate) site: &'a Site,
    pub(crate) state: &'a State,
    pub(crate) watcher: Watcher,
    /// The id in the request's path: that of the meeting, or of a share.
    pub(crate) known_id: MeetingId,
}

impl ViewBuilder<'_> {
    /// The id for links. The audience of a share must not learn the meeting's id from them.
    pub(super) const fn id_in_links(&self, recording: &Recording) -> MeetingId {
        if self.watcher.is_by_share() { self.known_id } else { recording.meeting }
    }

    pub(crate) fn page_url(&self, recording: &Recording) -> String {
        page_url(self.app, self.site, self.id_in_links(recording), recording.id)
    }

    /// A link to a file of a recording, valid for this caller for five minutes.
    fn link(&self, recording: &Recording, file: &str) -> Option<String> {
        self.signed_link(recording, &format!("files/{file}"), file)
    }

    /// A link to a `path` below the recording, whose key is for `file`.
    pub(super) fn signed_link(&self, recording: &Recording, path: &str, file: &str) -> Option<String> {
        let (app, meeting, id) = (self.app, self.id_in_links(recording), recording.id);
        let link = RecordingLink { meeting, recording: id, file: file.to_owned(), watcher: self.watcher };
        let key = app.tokens.issue_recording_link(&link, app.services.clock.now()).ok()?;
        Some(self.site.link(app, &format!("/api/meeting/{meeting}/recordings/{id}/{path}?key={key}")))
    }

    pub(crate) fn summary(&self, recording: &Recording) -> RecordingView {
        let app = self.app;
        let page_url = self.page_url(recording);
        let access = self.watcher.access(self.state, recording);
        let composed = composed_file(recording).filter(|_| access >= Some(RecordingAccess::Download));
        let composed = composed.and_then(|_| self.link(recording, COMPOSED));
        let (now, is_host) = (app.services.clock.now(), self.watcher.sees_all(self.state, recording.meeting));
        let mut record = RecordingRecord::new(self.state, recording, now);
        if !is_host {
            (record.problem, record.cuts) = (None, None);
            if !recording.undoable_cuts().is_empty() {
                record.duration_seconds = recording.duration_without(&recording.all_cuts()) / 1000;
            }
        }
        let by_share = self.watcher.is_by_share();
        if by_share {
            (record.started_by, record.hold, record.composition.problem) = (None, false, None);
        }
        let share =
            self.state.recording_share(recording.meeting, recording.id).filter(|one| is_host && one.is_open(now));
        let (share, can_share) =
            (share.map(|one| ShareView::new(app, self.site, recording, one)), is_host && recording.can_be_shared());
        let meeting = self.state.meeting(recording.meeting).filter(|_| is_host);
        RecordingView {
            record,
            url: composed.unwrap_or_else(|| page_url.clone()),
            page_url,
            can_share,
            share,
            by_share,
            access: if_limited(access),
            attendee_access: if_limited(meeting.map(|meeting| self.state.attendee_access(recording, meeting))),
            transcription: RecordingJob::new(self.state, Queue::Transcripts, recording, now, is_host)
                .filter(|_| app.settings.transcribes),
        }
    }

    /// `request` is `None` for a caller who has only a link. `media` has the tracks and whiteboards that the caller gets.
    pub(crate) fn details(
        &self,
        sources: &FileSources<'_>,
        media: &RecordingIndex,
        request: Option<&ParticipantRequest>,
    ) -> RecordingDetails {
        let FileSources { recording, index, composed, .. } = *sources;
        let (whole, gaps) = timeline(self.state, recording, index);
        let gaps = gaps.into_iter().map(|gap| RecordedGap { span: gap.span.into(), missing: gap.missing });
        let chapter = |Chapter { participant, span }| self.chapter(recording, participant, span);
        let files = sources.files().into_iter().map(|file| {
            let name = file.to_string();
            let whiteboard = file.whiteboard().and_then(|id| self.state.whiteboard(recording.meeting, id));
            RecordedFile {
                whiteboard_name: whiteboard.map(|one| one.name.clone()),
                media_type: file.media_type(),
                active: composed.filter(|_| file.subject == Subject::Composed).map(|index| spans(index.recorded())),
                url: self.link(recording, &name).unwrap_or_default(),
                name,
            }
        });
        let has_tracks = self.watcher.may(RecordingAccess::Tracks, self.state, recording);
        let tracks = media.tracks().iter().filter(|track| has_tracks && !media.is_inset(track));
        let whiteboards = media.whiteboards().iter().filter(|_| has_tracks);
        let can_change =
            is_administrator(self.watcher) || request.is_some_and(|one| one.may(self.state, Action::ManageStoredData));
        RecordingDetails {
            recording: self.summary(recording),
            meeting_name: self.state.meeting(recording.meeting).map(|meeting| meeting.name.clone()),
            span: whole.into(),
            gaps: gaps.collect(),
            tracks: tracks.map(|track| self.track(recording, track)).collect(),
            speakers: index.speakers().into_iter().map(chapter).collect(),
            screens: index.screens().into_iter().map(chapter).collect(),
            whiteboards: whiteboards.map(|one| self.whiteboard(recording, one)).collect(),
            files: files.collect(),
            can_change,
            can_transcribe: can_change && self.app.settings.transcribes,
            recorded_as: request.and_then(|one| recorded_as(one, self.state, [recording])),
            access_token: request
                .filter(|one| one.may(self.state, Action::ViewRecordings))
                .and_then(|one| one.renewed_token(self.state)),
        }
    }

    fn track(&self, recording: &Recording, track: &Track) -> RecordedTrack {
        let (name, (width, height)) = (track.file_name(), track.size());
        RecordedTrack {
            chapter: self.chapter(recording, track.info.participant, track.span),
            source: source_name(track.info.source),
            codec: track.codec().into(),
            width,
            height,
            gaps: spans(track.gaps()),
            active: spans(track.active()),
            speech: spans(track.speech.iter().copied()),
            media_type: track.media_type(),
            size: track.file().len(),
            url: self.link(recording, &name).unwrap_or_default(),
            name,
        }
    }

    fn whiteboard(&self, recording: &Recording, whiteboard: &Whiteboard) -> RecordedWhiteboard {
        let name = whiteboard.file_name();
        // The name is not part of the recording, and may come from somebody who has not agreed to be recorded.
        let current = self.state.whiteboard(recording.meeting, whiteboard.id).filter(|_| !self.watcher.is_by_share());
        RecordedWhiteboard {
            whiteboard_id: whiteboard.id,
            whiteboard_name: current.map(|one| one.name.clone()),
            active: spans(whiteboard.shown.iter().copied()),
            media_type: TIMELINE_TYPE,
            size: whiteboard.file().len(),
            url: self.link(recording, &name).unwrap_or_default(),
            name,
        }
    }

    fn chapter(&self, recording: &Recording, participant_id: ParticipantId, span: Span) -> RecordedChapter {
        let participant_name = self.state.participant_name(recording.meeting, participant_id);
        let unverified = self.state.is_unverified(recording.meeting, participant_id);
        RecordedChapter { participant_id, participant_name, unverified, span: span.into() }
    }
}
