//! Access rules for recordings.

use plenary_directory::model::{
    MeetingId, Participant, ParticipantId, Recording, RecordingAccess, RecordingId, RecordingStatus, Right,
};
use plenary_directory::state::State;
use serde::{Deserialize, Serialize};

use super::ADMIN;
use super::credential::Subject;

/// A caller who requests the recordings of a meeting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Watcher {
    /// A caller with a participant record.
    Participant(ParticipantId),
    /// The creator of the meeting, if they have no participant record.
    Creator,
    /// Like `Creator`, but with an account on this cluster. Holds its password revision, as in [`Self::Administrator`].
    CreatorWithAccount(u64),
    /// Another invited user.
    Invited,
    /// A caller who may play one recording because it is shared. Holds
    /// [`plenary_directory::model::RecordingShare::revision`].
    Shared(u64),
    /// A caller with a learning platform's [link](super::playback_link) to one recording.
    Platform {
        recording: RecordingId,
        is_host: bool,
        holder: Option<Subject>,
        /// The link never expires.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        is_permanent: bool,
    },
    /// An administrator of the tenant.
    Administrator {
        /// [`plenary_directory::model::Account::password_revision`] if they have an account on this cluster. It is
        /// unique among accounts and changes with the password.
        account: Option<u64>,
    },
}

impl Watcher {
    /// Whether the caller sees all recordings of the meeting, including those that can't be played yet.
    pub(crate) fn sees_all(self, state: &State, meeting: MeetingId) -> bool {
        let Some(record) = state.meeting(meeting) else { return false };
        match self {
            Self::Participant(id) => member(state, meeting, id).is_some_and(|one| one.assigned_role().can_moderate()),
            Self::Creator => {
                state.participant_of(meeting, &record.creator).is_none()
                    && !state.is_disabled(&record.tenant, &record.creator)
            }
            Self::CreatorWithAccount(revision) => {
                let account = state.account(&record.tenant, &record.creator);
                account.is_some_and(|one| one.password_revision == revision) && Self::Creator.sees_all(state, meeting)
            }
            Self::Invited | Self::Shared(_) | Self::Platform { .. } => false,
            Self::Administrator { account: None } => true,
            Self::Administrator { account: Some(revision) } => state
                .accounts(&record.tenant)
                .any(|one| one.password_revision == revision && one.user_type.as_deref() == Some(ADMIN)),
        }
    }

    /// What the caller may do with a recording; `None` if they must not see it. Links hold only the watcher, so they
    /// follow every change. This doesn't check whether a share has expired, because the state's time stands still while
    /// nothing is written.
    pub(crate) fn access(self, state: &State, recording: &Recording) -> Option<RecordingAccess> {
        if self.sees_all(state, recording.meeting) {
            return Some(RecordingAccess::Tracks);
        }
        if recording.status != RecordingStatus::Ready {
            return None;
        }
        // A hold postpones erasures. People who asked for one must not be shown to others in the meantime.
        let awaits_erasure = recording.is_held && state.erasures(recording).next().is_some();
        match self {
            Self::Platform { recording: id, is_host, is_permanent, .. } => {
                let meeting = state.meeting(recording.meeting).filter(|_| id == recording.id && !awaits_erasure)?;
                // The link can be forwarded, and a host has released each person's tracks only to those who attended.
                let is_public = || state.has_right(&meeting.tenant, Some(&meeting.creator), Right::SharePublicly);
                // Such a link lasts only because an administrator has allowed that for playing.
                let most = if is_permanent && !is_public() { RecordingAccess::Play } else { RecordingAccess::Download };
                let published = state.attendee_access(recording, meeting).min(most);
                let access = if is_host { RecordingAccess::Tracks } else { published };
                Some(access).filter(|access| *access != RecordingAccess::Hosts)
            }
            Self::Participant(id) => {
                let meeting = state.meeting(recording.meeting)?;
                let is_admitted = !state.is_withheld(recording, meeting) && was_recorded_with(state, recording, id);
                is_admitted.then(|| state.attendee_access(recording, meeting))
            }
            Self::Shared(revision) => {
                let share = state.recording_share(recording.meeting, recording.id)?;
                (share.revision == revision && !awaits_erasure).then(|| state.share_access(share))
            }
            Self::Creator | Self::CreatorWithAccount(_) | Self::Invited | Self::Administrator { .. } => None,
        }
    }

    /// Whether the caller may play a recording and read its transcript.
    pub(crate) fn may_see(self, state: &State, recording: &Recording) -> bool {
        self.access(state, recording).is_some()
    }

    /// Whether the caller has at least this access to a recording.
    pub(crate) fn may(self, wanted: RecordingAccess, state: &State, recording: &Recording) -> bool {
        self.access(state, recording) >= Some(wanted)
    }

    /// Whether the caller sees the recording only because it is shared.
    pub(crate) const fn is_by_share(self) -> bool {
        matches!(self, Self::Shared(_) | Self::Platform { .. })
    }

    /// The instructor whose playback link the caller has.
    pub(super) const fn subject(self) -> Option<Subject> {
        if let Self::Platform { holder, .. } = self { holder } else { None }
    }

    /// The caller's participant id, if they have a participant record.
    pub(crate) const fn participant(self) -> Option<ParticipantId> {
        match self {
            Self::Participant(id) => Some(id),
            Self::Creator
            | Self::CreatorWithAccount(_)
            | Self::Invited
            | Self::Shared(_)
            | Self::Platform { .. }
            | Self::Administrator { .. } => None,
        }
    }
}

/// Looks up a participant, unless a host has removed them or they still need to be admitted.
fn member(state: &State, meeting: MeetingId, id: ParticipantId) -> Option<&Participant> {
    let record = state.participant(meeting, id)?;
    state.standing_of(state.meeting(meeting)?, record).role_for_links().map(|_| record)
}

/// Whether a participant was in the room during a part of a recording, and may see all of its time.
fn was_recorded_with(state: &State, recording: &Recording, id: ParticipantId) -> bool {
    let (from, to) = (recording.started_at, recording.ended_at);
    member(state, recording.meeting, id).is_some_and(|one| {
        state.stays_of(one).iter().any(|stay| stay.overlaps(recording.room, from, to))
            && state.periods_of(one).cover(from, to)
    })
}
