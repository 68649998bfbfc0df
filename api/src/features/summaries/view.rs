//! The JSON representation of summaries.

use plenary_directory::model::{Cut, PointKind, Summary};
use schemars::JsonSchema;
use serde::Serialize;

use crate::features::recordings::transcription::RecordingJob;
use crate::features::recordings::view::url_at;

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RecordingSummary {
    /// `null` if there is none. Until it is released, only hosts, co-hosts and administrators get it.
    pub(super) summary: Option<SummaryView>,
    /// A summary that is being made. Only for hosts, co-hosts and administrators.
    pub(super) progress: Option<RecordingJob>,
    /// The caller can have a new summary made.
    pub(super) can_create: bool,
}

#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Summary")]
pub(super) struct SummaryView {
    /// Always `true`: a language model has written it, so it can be wrong. Show that with it.
    machine_made: bool,
    /// A host has changed it.
    edited: bool,
    /// Everyone who may play the recording gets it.
    released: bool,
    /// Present, and `true`, if a cut or the deletion of a line has withdrawn it. Read it again before you release it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    needs_release: bool,
    /// In the order of time.
    points: Vec<PointView>,
    /// Send it with a change, so that you don't release what you have not read.
    revision: u64,
}

#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "SummaryPoint")]
struct PointView {
    r#type: SummaryPointType,
    /// Plain text.
    text: String,
    /// Its moment, in milliseconds since the start of the recording. The model's points have that of a transcript line.
    start_ms: u64,
    /// The player page at this moment.
    url: String,
}

#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum SummaryPointType {
    KeyPoint,
    Decision,
    Task,
}

impl SummaryView {
    /// The summary without its points in `hidden`.
    pub(super) fn new(summary: &Summary, hidden: &[Cut], page_url: &str) -> Self {
        let points = summary.points.iter().filter(|point| !point.is_in(hidden)).map(|point| PointView {
            r#type: match point.kind {
                PointKind::KeyPoint => SummaryPointType::KeyPoint,
                PointKind::Decision => SummaryPointType::Decision,
                PointKind::Task => SummaryPointType::Task,
            },
            text: point.text.clone(),
            start_ms: point.start_ms,
            url: url_at(page_url, point.start_ms),
        });
        Self {
            machine_made: true,
            edited: summary.is_edited,
            released: summary.is_released,
            needs_release: summary.needs_release,
            points: points.collect(),
            revision: summary.revision,
        }
    }
}
