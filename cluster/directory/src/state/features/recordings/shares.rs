//! Shared recordings. Like the records of recordings, shares stay in memory while their meeting is archived. They hold
//! no personal data: the audit trail says who shared a recording.

use crate::format::{enum_layout, struct_layout};
use crate::model::{
    Author, MeetingId, Recording, RecordingAccess, RecordingId, RecordingShare, RecordingStatus, ShareAudience,
    TenantId, Timestamp,
};
use crate::state::{Applied, FeatureCommand, Properties, RecordingRejection, Rejection, Secret, State};

/// A command about who gets a recording.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ShareCommand {
    /// Shares a recording. If it has an open share with the same audience, only the expiry and the access change, so
    /// that its link keeps working. Any other share is replaced.
    Share {
        meeting: MeetingId,
        recording: RecordingId,
        audience: ShareAudience,
        expires_at: Option<Timestamp>,
        /// The secret for a new share.
        secret: [u8; 16],
        /// `None` keeps that of an open share with the same audience. Any other share can only be played.
        access: Option<RecordingAccess>,
    },
    /// Ends the share of a recording, if it has one.
    Withdraw { meeting: MeetingId, recording: RecordingId },
    /// Sets what the attendees may do with one recording, whatever its meeting says.
    SetAccess { meeting: MeetingId, recording: RecordingId, access: RecordingAccess },
}

enum_layout!(ShareAudience { 0 since 3: Invitees, 1 since 3: Organisation, 2 since 3: Anyone });
struct_layout!(RecordingShare { tenant, audience, expires_at, revision, secret } since 4 { hides_meeting, access });
enum_layout!(ShareCommand {
    0 since 3: Share { meeting, recording, audience, expires_at, secret; since 4 access },
    1 since 3: Withdraw { meeting, recording },
    340 since 4: SetAccess { meeting, recording, access },
});

impl ShareCommand {
    pub(crate) const fn recording(&self) -> RecordingId {
        let (Self::Share { recording, .. } | Self::Withdraw { recording, .. } | Self::SetAccess { recording, .. }) =
            self;
        *recording
    }
}

impl FeatureCommand for ShareCommand {
    fn meeting(&self) -> Option<MeetingId> {
        let (Self::Share { meeting, .. } | Self::Withdraw { meeting, .. } | Self::SetAccess { meeting, .. }) = self;
        Some(*meeting)
    }

    fn properties(&self) -> Properties<'_> {
        match self {
            Self::Share { meeting, audience, .. } => {
                let name = match audience {
                    ShareAudience::Invitees => "recording.share_with_invitees",
                    ShareAudience::Organisation => "recording.share_with_organisation",
                    ShareAudience::Anyone => "recording.share_with_anyone",
                };
                Properties::audited_in(name, *meeting)
            }
            Self::Withdraw { meeting, .. } => {
                Properties::audited_in("recording.withdraw_share", *meeting).frees_space()
            }
            // Like a share, a recording can be withheld on a nearly full disk.
            Self::SetAccess { meeting, access, .. } => {
                let name = match access {
                    RecordingAccess::Hosts => "recording.withhold",
                    RecordingAccess::Play => "recording.allow_play",
                    RecordingAccess::Download => "recording.allow_download",
                    RecordingAccess::Tracks => "recording.allow_tracks",
                };
                Properties::audited_in(name, *meeting).frees_space()
            }
        }
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        match *self {
            Self::Share { meeting, recording, audience, expires_at, secret, access } => {
                let stored = state.recording(meeting, recording).ok_or(RecordingRejection::NotFound)?;
                if !stored.can_be_shared() {
                    return Err(RecordingRejection::NotShareable.into());
                }
                let record = state.meeting(meeting).ok_or(Rejection::MeetingNotFound)?;
                let old = state.recording_share(meeting, recording).filter(|old| old.is_open(state.now));
                let kept = old.filter(|old| old.audience == audience);
                let usual = if state.withholds_tracks() {
                    kept.map_or(RecordingAccess::Play, |kept| kept.access)
                } else {
                    old.map_or_else(|| state.attendee_access(stored, record), |old| old.access)
                };
                let (tenant, access) = (record.tenant.clone(), access.unwrap_or(usual).max(RecordingAccess::Play));
                let (revision, secret) = kept.map_or((state.revision, secret), |kept| (kept.revision, kept.secret));
                // Invitees know the meeting's id, and their browsers find their invitation by it.
                let hides_meeting = audience != ShareAudience::Invitees && state.cluster_version() >= 4;
                let hides_meeting = kept.map_or(hides_meeting, |kept| kept.hides_meeting);
                let share = RecordingShare { hides_meeting, tenant, audience, expires_at, revision, secret, access };
                state.recording_shares.insert((meeting, recording), share);
                if revision == state.revision {
                    state.remove_maker(Secret::Share { meeting, recording });
                }
            }
            Self::Withdraw { meeting, recording } => {
                state.recording(meeting, recording).ok_or(RecordingRejection::NotFound)?;
                state.recording_shares.remove(&(meeting, recording));
                state.remove_maker(Secret::Share { meeting, recording });
            }
            Self::SetAccess { meeting, recording, access } => {
                let stored = state.existing_recording(meeting, recording)?;
                state.put_recording(Recording { access: Some(access), ..stored });
            }
        }
        Ok(Applied::Done)
    }
}

impl State {
    /// Whether separate tracks need somebody's choice. Before cluster version 7, meetings and shares gave them by default.
    pub(crate) fn withholds_tracks(&self) -> bool {
        self.cluster_version() >= 7
    }

    /// See [`Meeting::offers_tracks`](crate::model::Meeting::offers_tracks).
    pub(crate) fn offers_tracks(&self, chosen: RecordingAccess) -> bool {
        self.withholds_tracks() && chosen == RecordingAccess::Tracks
    }

    /// Takes the separate tracks from the shares and policies of earlier cluster versions. It is not known whether anybody
    /// chose them.
    pub(crate) fn withhold_default_tracks(&mut self) {
        let with_tracks = self.recording_shares.iter().filter(|(_, share)| share.access == RecordingAccess::Tracks);
        for (key, share) in with_tracks.map(|(key, share)| (*key, share.clone())).collect::<Vec<_>>() {
            self.recording_shares.insert(key, RecordingShare { access: RecordingAccess::Download, ..share });
        }
        self.remove_tracks_from_policies();
    }

    /// The share of a recording, which may have expired.
    #[must_use]
    pub fn recording_share(&self, meeting: MeetingId, recording: RecordingId) -> Option<&RecordingShare> {
        self.recording_shares.get(&(meeting, recording))
    }

    /// The shares that have changed since an older state, each with its meeting, and the old and the new share.
    pub fn shares_changed_since<'s>(
        &'s self,
        old: &'s Self,
    ) -> impl Iterator<Item = (MeetingId, Option<&'s RecordingShare>, Option<&'s RecordingShare>)> {
        self.recording_shares.changes(&old.recording_shares).map(|(key, before, after)| (key.0, before, after))
    }

    /// The playable recordings of a tenant whose shares are open at `now`. This opens no archive.
    pub fn recordings_shared_with(
        &self,
        tenant: &TenantId,
        now: Timestamp,
    ) -> impl Iterator<Item = (&Recording, &RecordingShare)> {
        let open = self.recording_shares.iter().filter(move |(_, one)| one.tenant == *tenant && one.is_open(now));
        let shared = open.filter_map(|((meeting, id), share)| Some((self.recording(*meeting, *id)?, share)));
        shared.filter(|(recording, _)| recording.status == RecordingStatus::Ready)
    }
}
