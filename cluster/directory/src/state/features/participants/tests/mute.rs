//! What remains of a list of tracks that the state already has in part.

use crate::model::{PublishedTrack, Source};
use crate::state::tests::*;

fn publish([microphone, camera]: [bool; 2]) -> Command {
    let tracks = [(Source::Camera, camera), (Source::Microphone, microphone)];
    let tracks = tracks.map(|(source, muted)| PublishedTrack { source, muted }).into();
    Command::PublishTracks { meeting: meeting(1), participant: person(2), session: session(2), tracks }
}

#[test]
fn older_clusters_skip_unchanged_tracks_and_get_whole_lists() {
    let mut log = Log::with_users();
    log.run(publish([false, false]));
    assert_eq!(log.state.reduce(publish([false, false])), None);
    assert_eq!(log.state.reduce(publish([true, false])), Some(publish([true, false])));
    log.open(2, 9);
    assert!(log.state.reduce(publish([false, false])).is_some(), "a replaced session gets its rejection");
}

#[test]
fn a_delayed_mute_does_not_undo_a_host_mute_of_another_track() {
    let mut log = Log::with_users();
    log.run(Command::SetClusterVersion { version: 4 });
    log.run(publish([false, false]));
    let delayed = log.state.reduce(publish([false, true])).expect("a change");
    let source = Source::Microphone;
    log.run(Command::MuteParticipants {
        meeting: meeting(1),
        participants: None,
        except: None,
        source,
        muted: true,
        all_tracks: false,
    });
    assert_eq!(log.run(delayed), Applied::Done);
    let bob = log.state.participant(meeting(1), person(2)).expect("joined");
    assert!(bob.session.as_ref().expect("connected").tracks.iter().all(|track| track.muted));

    // The same tracks still tell the cluster that the client knows of the host's mute.
    assert_eq!(log.state.reduce(publish([true, true])), Some(publish([true, true])));
    log.run(publish([true, true]));
    assert_eq!(log.state.reduce(publish([true, true])), None);
}
