//! The binary layouts of this feature's records.

use crate::format::{enum_layout, struct_layout};
use crate::model::{
    Assignment, Completeness, Composition, Consent, ConsentAnswer, ConsentSource, Cut, ExternalProcessing,
    FormerComposition, Pause, ProofOfConsent, RecordedPart, Recording, RecordingEdits, RecordingStatus,
};

enum_layout!(RecordingStatus { 0 since 2: Active, 1 since 2: Paused, 2 since 2: Processing, 3 since 2: Ready, 4 since 2: Failed });
struct_layout!(Pause { from, to, ends_with_meeting });
struct_layout!(Assignment { node, epoch });
enum_layout!(Composition {
    0 since 2: None,
    1 since 2: Waiting,
    2 since 2: Composing { percent },
    3 since 2: Ready(file),
    4 since 2: Failed(cause),
    5 since 6: OnDemand,
});
struct_layout!(Recording {
    id,
    meeting,
    room,
    room_name,
    started_by,
    started_at,
    ended_at,
    status,
    pauses,
    video,
    audio,
    chat,
    recorder,
    problem,
    duration_ms,
    size,
    index,
    composition,
    delete_at,
    is_held,
    revision,
    completeness,
    former,
} since 3 { has_proofs, is_joined } since 4 { access, marks_guests } since 6 { edits, is_requested });
struct_layout!(RecordingEdits { title, cuts, deleted, needs_purge } since 7 { has_uncut_slides });
struct_layout!(Cut { start_ms, end_ms });
enum_layout!(Completeness { 0 since 2: Complete, 1 since 2: Incomplete, 2 since 2: Completing });
struct_layout!(FormerComposition { file, index });
struct_layout!(RecordedPart { file, start_ms, end_ms, size } since 3 { offset });
enum_layout!(ConsentAnswer { 0 since 2: Agreed, 1 since 2: Declined });
enum_layout!(ConsentSource { 0 since 2: Person, 1 since 2: Program });
struct_layout!(Consent { answer, at, given_by, occurrence } since 5 { has_lapsed } since 6 { external });
enum_layout!(ExternalProcessing { 0 since 6: Text, 1 since 6: Speech });
struct_layout!(ProofOfConsent { answers, is_erased });
