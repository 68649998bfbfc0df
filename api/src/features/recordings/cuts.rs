//! The cuts of a recording, and who gets what of them.

use std::sync::Arc;

use aws_lc_rs::digest::{SHA256, digest};
use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use plenary_directory::model::{Cut, Recording};
use plenary_directory::state::{CUTS_MAX, State};
use plenary_recording::{RecordingIndex, Span};
use schemars::JsonSchema;
use serde::Serialize;

use crate::auth::recordings::Watcher;
use crate::http::fields::Fields;

/// The latest time in a recording that a request can name: a year, in milliseconds.
pub(crate) const TIME_MS_MAX: u64 = 365 * 24 * 3_600_000;

/// A stretch that is cut out, in milliseconds since the start of the recording.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RecordingCut {
    start_ms: u64,
    end_ms: u64,
    /// It is deleted for good, and can't be undone.
    deleted: bool,
}

impl RecordingCut {
    pub(super) fn all(recording: &Recording) -> Vec<Self> {
        let of = |deleted| move |&Cut { start_ms, end_ms }: &Cut| Self { start_ms, end_ms, deleted };
        let undoable = recording.undoable_cuts().iter().map(of(false));
        let mut cuts: Vec<Self> = undoable.chain(recording.deleted_cuts().iter().map(of(true))).collect();
        cuts.sort_by_key(|cut| cut.start_ms);
        cuts
    }
}

/// The deleted cuts of a recording, and with `with_undoable` also the others. They are sorted, and don't overlap.
#[must_use]
pub fn cuts_of(recording: &Recording, with_undoable: bool) -> Vec<Span> {
    let cuts = if with_undoable { recording.all_cuts() } else { recording.deleted_cuts().to_vec() };
    cuts.into_iter().map(Span::from).collect()
}

/// The cuts of which a caller gets nothing from the recording's files. Those who see all recordings get all that is left.
pub(super) fn hidden_cuts(state: &State, recording: &Recording, watcher: Watcher) -> Vec<Span> {
    if watcher.sees_all(state, recording.meeting) { Vec::new() } else { cuts_of(recording, true) }
}

/// The index with the timeline that a caller gets.
pub(super) fn timeline_for(
    state: &State,
    recording: &Recording,
    watcher: Watcher,
    whole: &Arc<RecordingIndex>,
) -> Arc<RecordingIndex> {
    cut(whole, &cuts_of(recording, !watcher.sees_all(state, recording.meeting)))
}

/// The index with the timeline of the composite, which is cut for everybody.
pub(crate) fn timeline_of_composite(recording: &Recording, whole: &Arc<RecordingIndex>) -> Arc<RecordingIndex> {
    cut(whole, &cuts_of(recording, true))
}

fn cut(whole: &Arc<RecordingIndex>, cuts: &[Span]) -> Arc<RecordingIndex> {
    if cuts.is_empty() { Arc::clone(whole) } else { Arc::new(whole.cut(cuts)) }
}

/// The index with the tracks and whiteboard timelines that have nothing of the [`hidden_cuts`].
pub(super) fn media_without(whole: &Arc<RecordingIndex>, hidden: &[Span]) -> Arc<RecordingIndex> {
    if hidden.is_empty() { Arc::clone(whole) } else { Arc::new(whole.with_files_outside(hidden)) }
}

/// What cuts add to an entity tag; nothing if there are none.
pub(super) fn tag_of(cuts: &[Span]) -> String {
    if cuts.is_empty() {
        return String::new();
    }
    let times: Vec<u8> = cuts.iter().flat_map(|cut| [cut.start_ms, cut.end_ms]).flat_map(u64::to_be_bytes).collect();
    format!("-{}", BASE64_URL_SAFE_NO_PAD.encode(&digest(&SHA256, &times).as_ref()[..12]))
}

/// Reads the list `cuts`.
pub(super) fn read_cuts(fields: &mut Fields<'_>) -> Option<Vec<Cut>> {
    fields.list("cuts", CUTS_MAX, |fields, path, item| fields.nested(path, item, read_cut).flatten())
}

fn read_cut(fields: &mut Fields<'_>) -> Option<Cut> {
    fields.about("start_ms", "The start of the stretch, in milliseconds since the start of the recording.");
    fields.about("end_ms", "The first millisecond after the stretch.");
    let [start_ms, end_ms] = ["start_ms", "end_ms"].map(|name| {
        let time = fields.integer(name, 0..=TIME_MS_MAX);
        fields.require(name, time)
    });
    let cut = Cut { start_ms: start_ms?, end_ms: end_ms? };
    if cut.duration_ms() == 0 {
        fields.add_error("end_ms", "out_of_range", "`end_ms` must be after `start_ms`");
    }
    Some(cut)
}
