//! Runs participants against real `Sfu`s with a virtual clock and no sockets, to test both ends of the protocol.

#![expect(clippy::print_stdout, reason = "what was measured belongs to the test's output")]

mod budget;
mod packet_loss;
mod simulation;
mod simulcast;
mod slots;
mod taps;
mod temporal;

use std::time::Duration;

use plenary_participant::{Command, Layers, Report, SlotKind, Video};
use plenary_protocol::{Interest, SourceName, VideoInterest, WantedTrack};
use plenary_tests::test_size;

use crate::sfu::simulation::{SECOND, Simulation, participant, seed_of};

/// The variants of a long scenario. The quick run has only the first.
fn variants<T, const N: usize>(all: [T; N]) -> impl Iterator<Item = T> {
    all.into_iter().take(test_size(1, N))
}

/// Subscribes only to this peer's camera.
fn camera_of(peer: usize) -> Interest {
    let (participant, source) = (participant(peer).to_string(), SourceName::Camera);
    let tracks = vec![WantedTrack { participant, source, width: 0, height: 0 }];
    Interest { video: VideoInterest::Tracks { tracks }, audio: true }
}

/// Checks that there was no fault in any slot.
fn assert_no_faults(report: &Report) {
    for slot in report.slots.iter().filter(|slot| slot.stats.packets > 0) {
        let stats = &slot.stats;
        let faults = (stats.hash_mismatches, stats.foreign_packets, stats.timestamp_faults, stats.missing_packets);
        assert_eq!(faults, (0, 0, 0, 0), "slot {}", slot.mid);
        assert_eq!(stats.switches_without_keyframe, 0, "slot {}", slot.mid);
        assert_eq!(slot.mislabelled(seed_of), [], "slot {}", slot.mid);
        let drift = slot.sender_report_drift().unwrap_or_default();
        assert!(drift < Duration::from_millis(2), "slot {}: sender reports deviate by {drift:?}", slot.mid);
    }
}

fn assert_receives(report: &Report, seed: u64, pictures: u64, sounds: u64) {
    let (video, audio) = (report.frames_from(seed, SlotKind::Video), report.frames_from(seed, SlotKind::Audio));
    assert!(video >= pictures && audio >= sounds, "{seed}: {video} pictures, {audio} sounds");
}

#[test]
fn three_participants_on_one_node_receive_each_other() {
    let mut simulation = Simulation::new(1, &[0, 0, 0], Interest::default());
    simulation.run(5 * SECOND);
    for peer in 0..3 {
        let report = simulation.report(peer);
        assert!(report.connected && report.media_connected);
        for other in (0..3).filter(|other| *other != peer) {
            assert_receives(&report, other as u64, 100, 150);
        }
        assert_receives(&report, peer as u64, 0, 0);
        assert_eq!(report.frames_from(peer as u64, SlotKind::Audio), 0, "a participant received its own audio");
        assert_no_faults(&report);
        assert_eq!(report.offers, 1);
    }
}

#[test]
fn offering_three_layers_works_like_offering_one() {
    let video = Video { layers: Layers::Three, ..Video::default() };
    let mut simulation = Simulation::with_video(video, 1, &[0, 0], Interest::default());
    simulation.run(5 * SECOND);
    for peer in 0..2 {
        let report = simulation.report(peer);
        assert_receives(&report, 1 - peer as u64, 100, 150);
        assert_no_faults(&report);
    }
}

#[test]
fn participants_on_two_nodes_receive_each_other() {
    let mut simulation = Simulation::new(2, &[0, 1, 1], Interest::default());
    simulation.run(5 * SECOND);
    for peer in 0..3 {
        let report = simulation.report(peer);
        for other in (0..3).filter(|other| *other != peer) {
            assert_receives(&report, other as u64, 90, 150);
        }
        assert_no_faults(&report);
    }
}

#[test]
fn media_of_a_removed_participant_is_not_forwarded() {
    let mut simulation = Simulation::new(2, &[0, 0, 1], Interest::default());
    let come = |simulation: &Simulation| {
        let frames = |peer| [SlotKind::Video, SlotKind::Audio].map(|kind| simulation.report(peer).frames_from(0, kind));
        [frames(1), frames(2)]
    };
    simulation.run(3 * SECOND);
    simulation.remove(0);
    simulation.run(SECOND);
    let (sent, before) = (simulation.report(0).network.sent, come(&simulation));
    assert!(before.iter().flatten().all(|frames| *frames > 50), "{before:?}");
    simulation.run(3 * SECOND);
    assert!(simulation.report(0).network.sent > sent + 200);
    assert_eq!(come(&simulation), before);
}

#[test]
fn a_slot_that_switches_every_second_has_no_faults() {
    let mut simulation = Simulation::new(2, &[0, 0, 1], camera_of(2));
    simulation.run(2 * SECOND);
    for turn in 0..20 {
        let interest = camera_of(if turn % 2 == 0 { 0 } else { 2 });
        simulation.command_peer(1, Command::SetInterest(interest));
        simulation.run(SECOND);
    }
    let report = simulation.report(1);
    let switches: u64 = report.slots_of(SlotKind::Video).map(|slot| slot.stats.switches).sum();
    assert_eq!(switches, 20);
    assert_no_faults(&report);
    assert_eq!(report.offers, 1);
    let gap = report.longest_gap(SlotKind::Video);
    assert!(gap < Duration::from_millis(100), "{gap:?}");
}
