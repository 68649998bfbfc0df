//! With too little bandwidth for the full frame rate, a subscriber receives the lower temporal layers: half or a
//! quarter of the frames, which don't depend on the others.

use std::time::Duration;

use plenary_participant::{Codec, Report, SlotKind, TemporalLayers, Video};

use crate::sfu::simulation::{SECOND, Simulation};
use crate::sfu::{assert_no_faults, camera_of, variants};

const VIDEO: Video = Video {
    width: 640,
    height: 360,
    frame_rate: 30,
    bitrate: 1_000_000,
    codec: Codec::Vp8,
    trace: plenary_participant::Trace::Constant,
    layers: plenary_participant::Layers::One,
    temporal_layers: TemporalLayers::Three,
    heeds_limits: false,
    heeds_remb: true,
};

/// The number of frames that arrived, and of those that could be decoded.
fn pictures(report: &Report) -> (u64, u64) {
    let stats = &report.slots_of(SlotKind::Video).next().unwrap().stats;
    (stats.frames, stats.usable_frames)
}

#[test]
fn low_bandwidth_reduces_the_frame_rate_without_a_keyframe() {
    for (codec, peer_nodes) in variants([(Codec::Vp8, [0, 1]), (Codec::Vp9, [0, 0]), (Codec::Av1, [0, 1])]) {
        let mut simulation = Simulation::with_video(Video { codec, ..VIDEO }, 2, &peer_nodes, camera_of(1));
        simulation.run(4 * SECOND);
        // The capacity in bit/s, and the frames per second that fit: a quarter, half or all of a 1 Mbit/s video, with
        // one audio track.
        for (capacity, rate) in [(900_000, 15), (450_000, 7), (5_000_000, 30), (900_000, 15)] {
            simulation.limit_bandwidth(0, capacity);
            simulation.run(6 * SECOND);
            let before = simulation.report(0);
            simulation.run(4 * SECOND);
            let after = simulation.report(0);
            let (arrived, usable) =
                (pictures(&after).0 - pictures(&before).0, pictures(&after).1 - pictures(&before).1);
            println!(
                "{codec:?}, {capacity} bit/s: {arrived} frames in four seconds, queued for {} ms",
                simulation.queueing_delay(0)
            );
            assert_eq!(arrived, usable, "{codec:?}, {capacity} bit/s");
            assert!(arrived.abs_diff(4 * rate) <= 4, "{codec:?}, {capacity} bit/s: {arrived} frames in four seconds");
        }
        let report = simulation.report(0);
        assert_no_faults(&report);
        let stats = &report.slots_of(SlotKind::Video).next().unwrap().stats;
        assert_eq!(stats.keyframes, 1, "{codec:?}: {stats:?}");
        assert!(stats.frozen < Duration::from_millis(500), "{codec:?}: {:?}", stats.frozen);
    }
}
