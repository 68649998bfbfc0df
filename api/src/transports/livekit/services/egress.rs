//! The egress service. An egress is a stream, a recording, or one of each with the same UUID, so it needs no record.

mod options;

use std::collections::BTreeSet;

use livekit_protocol::stream_info::Status;
use livekit_protocol::{
    EgressInfo, EgressStatus, FileInfo, ListEgressRequest, ListEgressResponse, RoomCompositeEgressRequest,
    SegmentsInfo, StopEgressRequest, StreamInfo,
};
use plenary_directory::model::{MeetingId, Recording, RecordingId, RecordingStatus, Timestamp};
use plenary_directory::state::{Command, RecordingCommand, State, Stream, StreamCommand, StreamId};
use plenary_protocol::{StreamState, StreamTargetInfo};
use uuid::Uuid;

use super::Call;
use crate::features::recordings::view::page_url;
use crate::features::streams::commands;
use crate::features::streams::link::WatchLink;
use crate::features::streams::view::stream_info;
use crate::http::problem::{Code, Problem};
use crate::transports::livekit::view;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Egress {
    meeting: MeetingId,
    id: Uuid,
}

pub(super) async fn start(call: &Call, request: RoomCompositeEgressRequest) -> Result<EgressInfo, Problem> {
    require_grant(call)?;
    let (app, room) = (&call.app, request.room_name.clone());
    let plan = options::read(request, &app.settings.receivers)?;
    let (state, meeting) = call.find(&room).await?;
    if plan.records && state.running_recordings_of(meeting).any(|one| one.room.is_none()) {
        return Err(already_recorded());
    }
    let egress = Egress { meeting, id: Uuid::now_v7() };
    if let Some(outputs) = &plan.stream {
        let command = commands::start(app, meeting, StreamId::from_uuid(egress.id), None, outputs).await?;
        call.access.propose(app, meeting, command).await?;
    }
    if plan.records {
        let recording = RecordingId::from_uuid(egress.id);
        let command = RecordingCommand::Start { meeting, recording, room: None, participant: None };
        if let Err(problem) = call.access.propose(app, meeting, Command::Recording(command)).await {
            // The caller gets no id with which to stop the stream.
            egress.stop(call, &app.directory().read_local()).await?;
            return Err(problem);
        }
    }
    egress.describe(call, &app.directory().read_local()).ok_or_else(already_recorded)
}

/// Lists the running egresses. Ended recordings are found by their room or their id.
pub(super) async fn list(call: &Call, request: ListEgressRequest) -> Result<ListEgressResponse, Problem> {
    require_grant(call)?;
    let state = call.app.directory().read_linearizable().await?;
    let room = state.meeting_of_room(&call.access.key.tenant, &request.room_name);
    let candidates: BTreeSet<Egress> = if request.egress_id.is_empty() {
        let recordings = state.running_recordings().chain(room.into_iter().flat_map(|id| state.recordings(id)));
        let recordings = recordings.map(|one| Egress { meeting: one.meeting, id: one.id.uuid() });
        state.streams().map(|one| Egress { meeting: one.meeting, id: one.id.uuid() }).chain(recordings).collect()
    } else {
        Egress::parse(&request.egress_id).into_iter().collect()
    };
    let in_room = candidates.into_iter().filter(|one| request.room_name.is_empty() || Some(one.meeting) == room);
    let all = in_room.filter_map(|one| one.describe(call, &state));
    let items = all.filter(|one| !request.active || one.status() <= EgressStatus::EgressEnding).collect();
    Ok(ListEgressResponse { items, next_page_token: None })
}

pub(super) async fn stop(call: &Call, request: StopEgressRequest) -> Result<EgressInfo, Problem> {
    require_grant(call)?;
    let state = call.app.directory().read_linearizable().await?;
    let found = Egress::parse(&request.egress_id).and_then(|one| Some((one, one.describe(call, &state)?)));
    let (egress, mut before) = found.ok_or_else(|| Problem::new(Code::NotFound, "egress does not exist"))?;
    egress.stop(call, &state).await?;
    let state = call.app.directory().read_local();
    before.set_status(EgressStatus::EgressComplete);
    before.ended_at = nanos(state.now());
    before.stream_results.iter_mut().for_each(|one| one.set_status(Status::Finished));
    // A stopped stream has no record any more.
    Ok(match egress.describe(call, &state) {
        Some(now) => {
            EgressInfo { stream_results: before.stream_results, segment_results: before.segment_results, ..now }
        }
        None => before,
    })
}

fn require_grant(call: &Call) -> Result<(), Problem> {
    call.access.require(call.access.claims.video.room_record, "roomRecord")
}

fn already_recorded() -> Problem {
    Problem::new(Code::Conflict, "the room is already being recorded: stop that egress, or leave out `file_outputs`")
}

impl Egress {
    fn parse(text: &str) -> Option<Self> {
        let (meeting, id) = text.trim().strip_prefix("EG_")?.split_once('_')?;
        Some(Self { meeting: MeetingId::from_uuid(meeting.parse().ok()?), id: id.parse().ok()? })
    }

    fn stream(self, state: &State) -> Option<&Stream> {
        state.stream(self.meeting).filter(|one| one.id.uuid() == self.id)
    }

    fn recording(self, state: &State) -> Option<&Recording> {
        state.recording(self.meeting, RecordingId::from_uuid(self.id)).filter(|one| one.room.is_none())
    }

    async fn stop(self, call: &Call, state: &State) -> Result<(), Problem> {
        let meeting = self.meeting;
        if let Some(stream) = self.stream(state).map(|one| one.id) {
            call.access.propose(&call.app, meeting, Command::Stream(StreamCommand::Stop { meeting, stream })).await?;
        }
        if let Some(recording) = self.recording(state).filter(|one| one.status.is_running()).map(|one| one.id) {
            let command = Command::Recording(RecordingCommand::Stop { meeting, recording });
            call.access.propose(&call.app, meeting, command).await?;
        }
        Ok(())
    }

    /// `None` unless the caller's tenant has this egress. The request is not repeated, because it contains stream keys.
    fn describe(self, call: &Call, state: &State) -> Option<EgressInfo> {
        let meeting = state.listed_meeting(self.meeting).filter(|one| one.tenant == call.access.key.tenant)?;
        let (stream, recording, room) = (self.stream(state), self.recording(state), view::room(state, &meeting));
        let mut info = EgressInfo {
            egress_id: format!("EG_{}_{}", self.meeting.uuid().simple(), self.id.simple()),
            room_id: room.sid,
            room_name: room.name,
            started_at: nanos(stream.map(|one| one.started_at).or_else(|| Some(recording?.started_at))?),
            updated_at: nanos(state.now()),
            ..EgressInfo::default()
        };
        if let Some(recording) = recording {
            add_recording(&mut info, call, recording);
        }
        if let Some(stream) = stream {
            add_stream(&mut info, call, state, stream);
        }
        Some(info)
    }
}

fn add_recording(info: &mut EgressInfo, call: &Call, recording: &Recording) {
    info.set_status(match recording.status {
        RecordingStatus::Active | RecordingStatus::Paused => EgressStatus::EgressActive,
        RecordingStatus::Processing => EgressStatus::EgressEnding,
        RecordingStatus::Ready => EgressStatus::EgressComplete,
        RecordingStatus::Failed => EgressStatus::EgressFailed,
    });
    info.ended_at = recording.ended_at.map_or(0, nanos);
    info.error = recording.problem.clone().unwrap_or_default();
    info.file_results.push(FileInfo {
        filename: recording.id.to_string(),
        started_at: nanos(recording.started_at),
        ended_at: info.ended_at,
        duration: recording.duration_ms.cast_signed().saturating_mul(1_000_000),
        size: recording.size.cast_signed(),
        location: page_url(&call.app, &call.site, recording.meeting, recording.id),
    });
}

fn add_stream(info: &mut EgressInfo, call: &Call, state: &State, stream: &Stream) {
    let (shown, started_at) = (stream_info(state, stream, true), info.started_at);
    info.set_status(match shown.status {
        StreamState::Starting => EgressStatus::EgressStarting,
        StreamState::Live | StreamState::Interrupted => EgressStatus::EgressActive,
    });
    info.ended_at = 0;
    info.details = shown.problem.unwrap_or_default();
    let result = |target: StreamTargetInfo| StreamInfo {
        url: target.server,
        started_at,
        status: if target.problem.is_some() { Status::Failed } else { Status::Active }.into(),
        error: target.problem.unwrap_or_default(),
        ..StreamInfo::default()
    };
    info.stream_results = shown.targets.into_iter().map(result).collect();
    info.segment_results.extend(WatchLink::of(&call.app, &call.site, state, stream.meeting).map(|link| SegmentsInfo {
        playlist_location: link.playlist_url.clone(),
        live_playlist_location: link.playlist_url,
        started_at,
        ..SegmentsInfo::default()
    }));
}

const fn nanos(time: Timestamp) -> i64 {
    time.millis().saturating_mul(1_000_000)
}
