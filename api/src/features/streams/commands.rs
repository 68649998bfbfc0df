//! The commands about streams that REST, WHIP and LiveKit's API share.

use std::sync::Arc;

use plenary_directory::model::{ConsentSource, MeetingId, ParticipantId};
use plenary_directory::state::{Command, NewStream, StreamCommand, StreamId};

use super::{RtmpAddress, link};
use crate::app::App;
use crate::http::problem::{Code, Problem};

/// Where a new stream goes.
#[derive(Debug)]
pub(crate) struct Outputs {
    pub(crate) targets: Vec<RtmpAddress>,
    pub(crate) creates_link: bool,
}

/// Chooses an encoder, and returns the command that starts a stream on it.
pub(crate) async fn start(
    app: &App,
    meeting: MeetingId,
    id: StreamId,
    participant: Option<ParticipantId>,
    outputs: &Outputs,
) -> Result<Command, Problem> {
    let (state, quota) = (app.directory().read_linearizable().await?, app.settings.tenant_streams);
    let node = if let Some(running) = state.stream(meeting) {
        // The cluster rejects the command, unless its idempotency key shows that it is a retry.
        running.encoder.node
    } else {
        state.streamable(meeting, quota)?;
        app.services.encoders.choose().await.map_err(|cause| Problem::new(Code::NoEncoder, cause))?
    };
    if outputs.targets.is_empty() && !outputs.creates_link && state.watch_link(meeting).is_none() {
        let message = "nobody could watch this stream: send `targets`, or set `watch_link` to true";
        return Err(Problem::of_field(Code::ValidationFailed, "targets", "required", message));
    }
    let targets = outputs.targets.iter().map(|address| app.signing_secrets.protect_target(id, address)).collect();
    let link = outputs.creates_link.then(|| link::new_secret(app, meeting)).transpose()?;
    let new = NewStream { id, meeting, node, participant, targets, link, quota };
    Ok(Command::Stream(StreamCommand::Start(Arc::new(new))))
}

/// The command that stores a program's answer. Before cluster version 4, the program joins without one.
pub(crate) fn program_consent(
    app: &App,
    meeting: MeetingId,
    participant: ParticipantId,
    answer: Option<bool>,
) -> Option<Command> {
    let agrees = answer.filter(|_| app.directory().read_local().cluster_version() >= 4)?;
    Some(Command::Stream(StreamCommand::Consent { meeting, participant, agrees, given_by: ConsentSource::Program }))
}
