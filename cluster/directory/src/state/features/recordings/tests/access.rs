//! Separate tracks need somebody's choice, also in the meetings, shares and policies of earlier releases.

use super::*;
use crate::model::versions::FORMAT;
use crate::model::{LockableSetting, MeetingDefaults, Policy, Preset, RecordingAccess};
use crate::state::PolicyCommand;

/// What attendees get of recording 1, what its share gives, and what new meetings begin with.
fn levels(log: &Log) -> [RecordingAccess; 3] {
    let (state, record) = (&log.state, log.state.meeting(meeting(1)).expect("it exists"));
    [
        state.attendee_access(log.the_recording(1), record),
        state.share_access(state.recording_share(meeting(1), recording(1)).expect("it is shared")),
        state.meeting_defaults(&record.tenant, &record.creator).recording_access,
    ]
}

#[test]
fn the_upgrade_withholds_the_tracks_until_they_are_chosen_again() {
    let mut log = Log::to_record(1);
    log.run(Command::SetClusterVersion { version: 6 });
    log.run(start(1, 1, None));
    let share = |access| {
        let (meeting, recording, audience) = (meeting(1), recording(1), ShareAudience::Organisation);
        Command::Share(ShareCommand::Share { meeting, recording, audience, expires_at: None, secret: [0; 16], access })
    };
    let (meeting_defaults, locked) = (MeetingDefaults::default(), [LockableSetting::RecordingAccess].into());
    let policy = Arc::new(Policy { meeting_defaults, locked, ..Preset::Open.policy() });
    let set_policy = Command::Policy(PolicyCommand::Set { tenant: campus(), policy, expected: None });
    assert_eq!([log.run(share(None)), log.run(set_policy.clone())], [Applied::Done, Applied::Done]);
    assert_eq!(levels(&log), [RecordingAccess::Tracks; 3]);

    log.run(Command::SetClusterVersion { version: FORMAT });
    log.update(MeetingPatch { locked: Some(true), ..MeetingPatch::default() });
    assert_eq!(levels(&log), [RecordingAccess::Download; 3]);
    assert_eq!(Vec::from_iter(log.state.tenants_that_lost_tracks()), [&campus()]);

    log.update(MeetingPatch { recording_access: Some(RecordingAccess::Tracks), ..MeetingPatch::default() });
    log.run(share(Some(RecordingAccess::Tracks)));
    log.run(set_policy);
    log.run(Command::SetClusterVersion { version: FORMAT });
    assert_eq!(levels(&log), [RecordingAccess::Tracks; 3]);
    assert_eq!(log.state.tenants_that_lost_tracks().count(), 0);
}
