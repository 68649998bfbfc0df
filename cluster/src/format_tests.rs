//! Checks that released formats don't change. `formats/<version>.txt` contains encoded examples of all stored types and
//! messages that need that version.

use std::path::{Path, PathBuf};

use openraft::raft::{AppendEntriesRequest, TransferLeaderRequest, TransferLeaderResponse, VoteResponse};
use plenary_directory::format::examples::{Lines, add};
use plenary_directory::model::versions::{FORMAT, RELEASED_FORMAT};
use plenary_directory::model::{
    CaptionSource, Completeness, Composition, ConsentAnswer, ConsentSource, DiskStatus, MailKind, MailStatus,
    MediaTransport, MeetingStatus, MeetingType, MoveCause, NodeId, NodeStatus, ParticipantStatus, PollKind, PollStatus,
    QualityProblem, QuestionStatus, RecordingStatus, ResultsFor, Role, Source, WebhookProblem,
};
use plenary_directory::state::{
    AccountCommand, Applied, ArchiveCommand, AttemptResult, BreakoutCommand, CaptionCommand, Command, ConsentCommand,
    Digest, EventContent, EventKind, FileCommand, MeetingList, MeetingPatch, MemoryPressure, ObjectCommand, Outcome,
    PollCommand, Proposal, QuestionCommand, Quota, QuotaCommand, RecordingCommand, Rejection, WebhookCommand,
    WebhookEvent, WhiteboardCommand, examples_of_tables,
};

use crate::raft::wire::{AppendReply, ObserverReport, VoteRequest, examples_of_messages};
use crate::types::{Entry, SnapshotMeta, TypeConfig};

/// Enums of format 4 and later need no line here, because [`add`] finds them inside these types.
fn all(version: u8) -> Lines {
    let mut lines = Lines::new();
    let to = &mut lines;
    examples_of_tables(to, version);
    examples_of_messages(to, version);
    add::<Entry, _>(to, "log entry", version);
    add::<Proposal, _>(to, "proposal", version);
    add::<Command, _>(to, "command", version);
    add::<AccountCommand, _>(to, "command about accounts", version);
    add::<plenary_directory::state::ProfileCommand, _>(to, "command about profiles", version);
    add::<PollCommand, _>(to, "command about polls", version);
    add::<plenary_directory::state::CalendarFeedCommand, _>(to, "command about calendar feeds", version);
    add::<QuestionCommand, _>(to, "command about questions", version);
    add::<plenary_directory::state::LiveKitCommand, _>(to, "command for LiveKit", version);
    add::<plenary_directory::state::ClientChange, _>(to, "change of a LiveKit client", version);
    add::<plenary_directory::state::DispatchChange, _>(to, "change of a dispatch", version);
    add::<plenary_directory::state::PersonalRoomCommand, _>(to, "command about personal rooms", version);
    add::<FileCommand, _>(to, "command about files", version);
    add::<ObjectCommand, _>(to, "command about objects", version);
    add::<WhiteboardCommand, _>(to, "command about whiteboards", version);
    add::<plenary_directory::state::NotesCommand, _>(to, "command about notes", version);
    add::<BreakoutCommand, _>(to, "command about breakout rooms", version);
    add::<RecordingCommand, _>(to, "command about recordings", version);
    add::<plenary_directory::state::ShareCommand, _>(to, "command about shares", version);
    add::<ConsentCommand, _>(to, "command about consents", version);
    add::<CaptionCommand, _>(to, "command about captions", version);
    add::<WebhookCommand, _>(to, "command about webhooks", version);
    add::<QuotaCommand, _>(to, "command about quotas", version);
    add::<plenary_directory::state::CertificateCommand, _>(to, "command about certificates", version);
    add::<Quota, _>(to, "quota", version);
    add::<MemoryPressure, _>(to, "memory pressure", version);
    add::<ArchiveCommand, _>(to, "command about archives", version);
    add::<MeetingPatch, _>(to, "meeting patch", version);
    add::<EventKind, _>(to, "event", version);
    add::<MeetingList, _>(to, "list of a meeting", version);
    add::<Applied, _>(to, "result", version);
    add::<Outcome, _>(to, "outcome", version);
    add::<Rejection, _>(to, "rejection", version);
    add::<SnapshotMeta, _>(to, "snapshot", version);
    add::<Vec<(Vec<u8>, Vec<u8>)>, _>(to, "rows of a snapshot", version);
    add::<AppendEntriesRequest<TypeConfig>, _>(to, "append request", version);
    add::<AppendReply, _>(to, "append response", version);
    add::<VoteRequest, _>(to, "vote request", version);
    add::<VoteResponse<TypeConfig>, _>(to, "vote response", version);
    add::<TransferLeaderRequest<TypeConfig>, _>(to, "transfer request", version);
    add::<TransferLeaderResponse<TypeConfig>, _>(to, "transfer response", version);
    add::<Option<Digest>, _>(to, "fingerprint", version);
    add::<Option<NodeId>, _>(to, "leader", version);
    add::<ObserverReport, _>(to, "suspects", version);
    add::<MailKind, _>(to, "mail kind", version);
    add::<MailStatus, _>(to, "mail status", version);
    add::<MeetingStatus, _>(to, "meeting status", version);
    add::<MeetingType, _>(to, "meeting type", version);
    add::<NodeStatus, _>(to, "node status", version);
    if version >= 3 {
        add::<DiskStatus, _>(to, "disk status", version);
    }
    if version >= 5 {
        add::<plenary_directory::model::NodeFault, _>(to, "node fault", version);
    }
    add::<ParticipantStatus, _>(to, "participant status", version);
    add::<PollKind, _>(to, "poll kind", version);
    add::<PollStatus, _>(to, "poll status", version);
    add::<MediaTransport, _>(to, "media transport", version);
    add::<MoveCause, _>(to, "cause of a move", version);
    add::<QualityProblem, _>(to, "quality problem", version);
    add::<QuestionStatus, _>(to, "question status", version);
    add::<ResultsFor, _>(to, "results for", version);
    add::<RecordingStatus, _>(to, "recording status", version);
    add::<Completeness, _>(to, "completeness", version);
    add::<Composition, _>(to, "composition", version);
    add::<plenary_directory::model::ShareAudience, _>(to, "audience of a share", version);
    add::<ConsentAnswer, _>(to, "answer about recording", version);
    add::<ConsentSource, _>(to, "source of consent", version);
    add::<CaptionSource, _>(to, "source of captions", version);
    add::<Role, _>(to, "role", version);
    add::<Source, _>(to, "source", version);
    add::<AttemptResult, _>(to, "webhook attempt", version);
    add::<EventContent, _>(to, "webhook content", version);
    add::<WebhookEvent, _>(to, "webhook event", version);
    add::<WebhookProblem, _>(to, "webhook problem", version);
    lines
}

fn committed(version: u8) -> (PathBuf, Lines) {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join(format!("formats/{version}.txt"));
    let text = std::fs::read_to_string(&path).unwrap_or_default();
    let lines = text.lines().filter_map(|line| line.split_once(": "));
    (path, lines.map(|(name, bytes)| (name.to_owned(), bytes.to_owned())).collect())
}

const HELP: &str = "\
Data and nodes of this version are in use, so its bytes must stay as they are. Leave the order of fields and the numbers of
variants alone, and declare what is new with the unreleased version:
  a field     struct_layout!(Participant { id, .. } since N { hand });     it needs a default value, which older data gets
  a variant   enum_layout!(Command { .., 33 since N: RaiseHand { .. } });
  a meaning   a new field or variant, and the old one is read as before
N is FORMAT in cluster/model/src/versions.rs; if that is released, too, raise it by one first. docs/contributors/stored-data.md has more.";

#[test]
fn released_formats_are_unchanged() {
    for version in 1..=RELEASED_FORMAT {
        let (path, committed) = committed(version);
        let now = all(version);
        for (name, bytes) in &committed {
            let now = now.get(name).map_or("nothing", String::as_str);
            assert!(now == bytes, "format {version} has changed: {name}\n  was {bytes}\n  is  {now}\n\n{HELP}");
        }
        let new: Vec<&String> = now.keys().filter(|name| !committed.contains_key(*name)).collect();
        if !new.is_empty() {
            let proposed = propose(&path, &now);
            panic!(
                "format {version} has something new: {new:?}\n\n{HELP}\n\nIf it was only not listed before, use {proposed}"
            );
        }
    }
}

#[test]
fn unreleased_format_matches_its_file() {
    let (path, committed) = committed(FORMAT);
    let now = all(FORMAT);
    if FORMAT > RELEASED_FORMAT && now != committed {
        let (proposed, path) = (propose(&path, &now), path.display());
        panic!("format {FORMAT}, which is not released yet, has changed: if that is meant, move {proposed} to {path}");
    }
}

/// Writes the expected content of a format file next to it, and returns the path.
fn propose(path: &Path, lines: &Lines) -> String {
    let text: String = lines.iter().map(|(name, bytes)| format!("{name}: {bytes}\n")).collect();
    let proposed = path.with_extension("new");
    std::fs::write(&proposed, text).expect("written");
    proposed.display().to_string()
}
