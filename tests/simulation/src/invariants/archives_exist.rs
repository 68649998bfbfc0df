//! The object of every recorded archive exists, and decodes to the rows of its meeting.

use std::sync::Arc;

use plenary_cluster::simulation::Payload;
use plenary_directory::model::MeetingId;
use plenary_directory::state::{ArchiveCommand, Command, Content, Need, State};

use super::{ClusterView, Observation};
use crate::check::Invariant;

#[derive(Debug)]
pub(crate) struct ArchivesExist;

impl Invariant for ArchivesExist {
    fn name(&self) -> &'static str {
        "archives_exist"
    }

    fn source(&self) -> &'static str {
        "cluster/directory/src/state/objects.rs: nodes delete only unlisted objects"
    }

    fn observe(&mut self, observation: &Observation<'_>, view: &ClusterView<'_>) -> Result<(), String> {
        let Observation::Committed { committed, .. } = observation else { return Ok(()) };
        let state = &committed.state;
        let is_missing = |id| view.bucket.and_then(|bucket| bucket.content(id)).is_none();
        if let Some((meeting, _, object)) = state.objects().find(|(_, _, object)| is_missing(object.id)) {
            return Err(format!("{}, the archive of {meeting}, is missing at {}", object.id, committed.id()));
        }
        // Objects never change, so it is enough to decode each one when it is sealed.
        if let Payload::Proposal(proposal) = &committed.entry.payload
            && let Command::Archive(ArchiveCommand::Seal { meeting, .. }) = &proposal.command
            && state.archive(*meeting).is_some()
            && with_archives(state, *meeting, view)?.meeting(*meeting).is_none()
        {
            return Err(format!("the archive of {meeting} does not contain that meeting"));
        }
        Ok(())
    }
}

/// Loads the archives of a meeting as a reader does, and returns a state with their content.
pub(super) fn with_archives(state: &State, meeting: MeetingId, view: &ClusterView<'_>) -> Result<Arc<State>, String> {
    state.archives_for(meeting, Need::Everything).iter().try_fold(Arc::new(state.clone()), |state, archive| {
        let bytes = view.bucket.and_then(|bucket| bucket.content(archive.object.id));
        let content = bytes.and_then(|bytes| Content::decode(&archive.object, &bytes));
        let content = content.ok_or_else(|| format!("an archive of {meeting} can't be read"))?;
        let is_whole = state.archive(meeting).is_some();
        Ok(if is_whole { state.with_content(&content) } else { state.with_segments(&content) })
    })
}
