//! A subscriber receives the simulcast layer that suits its window size and its bandwidth.

use std::time::Duration;

use plenary_participant::{Codec, Command, Layers, Report, SlotKind, SlotStats, TemporalLayers, Trace, Video};
use plenary_protocol::{Interest, Request, SourceName, VideoInterest, WantedTrack};

use crate::sfu::simulation::{SECOND, Simulation, participant};
use crate::sfu::{assert_no_faults, assert_receives};

pub(crate) const VIDEO: Video = Video {
    width: 1_280,
    height: 720,
    frame_rate: 30,
    bitrate: 1_500_000,
    codec: Codec::Vp8,
    trace: Trace::Constant,
    layers: Layers::Three,
    temporal_layers: TemporalLayers::One,
    heeds_limits: false,
    heeds_remb: true,
};

/// Subscribes to these cameras with these widths.
pub(crate) fn cameras(wanted: &[(usize, u16)]) -> Interest {
    let track = |(peer, width): &(usize, u16)| WantedTrack {
        participant: participant(*peer).to_string(),
        source: SourceName::Camera,
        width: *width,
        height: width / 16 * 9,
    };
    Interest { video: VideoInterest::Tracks { tracks: wanted.iter().map(track).collect() }, audio: true }
}

fn video_stats(report: &Report) -> &SlotStats {
    &report.slots_of(SlotKind::Video).next().unwrap().stats
}

#[test]
fn the_layer_matches_the_displayed_size() {
    for peer_nodes in [[0, 0], [0, 1]] {
        let mut simulation = Simulation::with_video(VIDEO, 2, &peer_nodes, cameras(&[(1, 320)]));
        simulation.run(3 * SECOND);
        assert_eq!(
            (video_stats(&simulation.report(0)).layer, video_stats(&simulation.report(0)).dimensions),
            (Some(0), Some((320, 180)))
        );
        for (width, layer) in [(640, 1), (1_280, 2), (320, 0), (1_280, 2), (640, 1)] {
            simulation.command_peer(0, Command::SetInterest(cameras(&[(1, width)])));
            simulation.run(Duration::from_millis(150));
            let report = simulation.report(0);
            assert_eq!(video_stats(&report).layer, Some(layer), "{width} wide");
            simulation.run(SECOND);
        }
        let report = simulation.report(0);
        assert_receives(&report, 1, 200, 150);
        assert_no_faults(&report);
        let stats = video_stats(&report);
        assert_eq!((stats.layer_switches, stats.switches, stats.freezes), (5, 0, 0));
        assert_eq!(
            report.slots_of(SlotKind::Video).next().unwrap().announcements.len(),
            1,
            "the source must not change"
        );
        assert!(stats.longest_gap < Duration::from_millis(100), "{:?}", stats.longest_gap);
    }
}

/// A camera that offers three layers, and sends two.
const SMALL: Video = Video { width: 640, height: 360, bitrate: 600_000, layers: Layers::Two, ..VIDEO };

#[test]
fn subscribers_do_not_wait_for_a_layer_that_a_camera_cannot_send() {
    // Switch early, while the other camera still sends its second layer, and late, when that layer is dormant.
    for before in [SECOND, 6 * SECOND] {
        let mut simulation = Simulation::with_video(SMALL, 2, &[0, 1, 1], cameras(&[(1, 640)]));
        simulation.run(before);
        simulation.command_peer(0, Command::SetInterest(cameras(&[(2, 640)])));
        simulation.run(Duration::from_millis(200));
        let frames = simulation.report(0).frames_from(2, SlotKind::Video);
        assert!(frames > 0, "nothing 200 ms after a change of the camera, {before:?} after the start");
        simulation.run(4 * SECOND);
        let report = simulation.report(0);
        assert_eq!(video_stats(&report).dimensions, Some((320, 180)), "the largest that there is");
        assert_eq!(video_stats(&report).freezes, 0);
        assert_no_faults(&report);
    }
}

#[test]
fn a_keyframe_is_requested_of_the_layer_that_is_shown() {
    let mut simulation = Simulation::with_video(SMALL, 1, &[0, 0], cameras(&[(1, 160)]));
    simulation.run(6 * SECOND);
    // The node requests a layer that never arrives.
    simulation.command_peer(0, Command::SetInterest(cameras(&[(1, 640)])));
    simulation.run(Duration::from_millis(500));
    let before = simulation.report(0);
    assert_eq!(video_stats(&before).layer, Some(0));
    let mid = before.slots_of(SlotKind::Video).next().unwrap().mid.clone();
    simulation.command_peer(0, Command::Request(Request::Keyframe { mid }));
    simulation.run(Duration::from_millis(150));
    assert_eq!(video_stats(&simulation.report(0)).keyframes, video_stats(&before).keyframes + 1);
}

/// The payload bitrate in video slots between two reports that are `seconds` apart.
fn bitrate(before: &Report, after: &Report, seconds: u64) -> u64 {
    let bytes = |report: &Report| report.slots_of(SlotKind::Video).map(|slot| slot.stats.payload_bytes).sum::<u64>();
    (bytes(after) - bytes(before)) * 8 / seconds
}

/// The layers in all video slots in ascending order.
pub(crate) fn layers(report: &Report) -> Vec<u16> {
    let mut layers: Vec<u16> = report.slots_of(SlotKind::Video).filter_map(|slot| slot.stats.layer).collect();
    layers.sort_unstable();
    layers
}

/// Varies the capacity of a network path, like RFC 8867 §5.1. Unlike there, the bitrate changes in steps (layers), and
/// another client must not be affected.
#[test]
fn layers_match_the_available_bandwidth() {
    // Two cameras with layers of 150, 500 and 1500 kbit/s, both shown at full size.
    let mut simulation = Simulation::with_video(VIDEO, 1, &[0, 0, 0, 0], cameras(&[(1, 1_280), (2, 1_280)]));
    simulation.run(5 * SECOND);
    assert_eq!(layers(&simulation.report(0)), [2, 2]);
    let phases = [
        // The capacity in bit/s, the layers that fit, and the minimum bitrate that must arrive.
        (1_500_000, SECOND, [1, 1], 950_000),
        (600_000, SECOND, [0, 0], 290_000),
        (6_000_000, 5 * SECOND, [2, 2], 2_900_000),
    ];
    for (capacity, within, fit, least) in phases {
        simulation.limit_bandwidth(0, capacity);
        simulation.run(within);
        let reached = layers(&simulation.report(0));
        assert!(
            reached.iter().zip(fit).all(|(layer, fits)| *layer <= fits),
            "{capacity} bit/s, after {within:?}: {reached:?}"
        );
        simulation.run(5 * SECOND - within);
        assert_eq!(layers(&simulation.report(0)), fit, "{capacity} bit/s");
        let before = [0, 3].map(|peer| simulation.report(peer));
        simulation.limit_bandwidth(0, capacity);
        simulation.run(10 * SECOND);
        let after = [0, 3].map(|peer| simulation.report(peer));
        let [arrived, other] = [0, 1].map(|peer| bitrate(&before[peer], &after[peer], 10));
        let queueing_delay = simulation.queueing_delay(0);
        println!(
            "{capacity} bit/s: {arrived} bit/s arrived, queued for {queueing_delay} ms, estimate {:.0}",
            simulation.estimate(0)
        );
        assert_eq!(layers(&after[0]), fit);
        assert!(
            arrived >= least && queueing_delay <= 100,
            "{capacity} bit/s: {arrived} bit/s arrived, queued for {queueing_delay} ms"
        );
        assert!(other.abs_diff(3_000_000) < 90_000, "the other client still receives everything: {other}");
    }
    // After each of the two capacity reductions, about half of the packets on the path are lost. The smallest layer
    // queues behind the previous layer, usually without a gap. A lost keyframe is requested again.
    let frozen: Duration = simulation.report(0).slots_of(SlotKind::Video).map(|slot| slot.stats.frozen).sum();
    println!("each video was frozen for {:?} at each of two steps down", frozen / 4);
    assert!(frozen < 4 * Duration::from_millis(500));
}

/// The number of layers that a participant's camera sends.
pub(crate) fn sent(simulation: &Simulation, peer: usize) -> u8 {
    simulation.report(peer).published[&SourceName::Camera].layers
}

#[test]
fn layers_without_subscribers_are_not_sent() {
    // The subscriber is on another node than the publishers.
    let mut simulation = Simulation::with_video(VIDEO, 2, &[0, 1], cameras(&[(1, 1_280)]));
    simulation.run(2 * SECOND);
    assert_eq!((sent(&simulation, 0), sent(&simulation, 1)), (3, 3), "all layers are sent at first");
    simulation.run(4 * SECOND);
    assert_eq!((sent(&simulation, 0), sent(&simulation, 1)), (1, 2), "the smallest layer, and the one that is shown");
    simulation.command_peer(0, Command::SetInterest(cameras(&[(1, 320)])));
    simulation.run(6 * SECOND);
    assert_eq!((video_stats(&simulation.report(0)).layer, sent(&simulation, 1)), (Some(0), 1));
    simulation.command_peer(0, Command::SetInterest(cameras(&[(1, 1_280)])));
    simulation.run(Duration::from_millis(150));
    assert_eq!(
        (video_stats(&simulation.report(0)).layer, sent(&simulation, 1)),
        (Some(2), 2),
        "the layer is activated immediately"
    );
    assert_no_faults(&simulation.report(0));
    assert_eq!(video_stats(&simulation.report(0)).freezes, 0);
}

#[test]
fn every_codec_is_continuous_across_layers_and_sources() {
    for codec in [Codec::Vp8, Codec::Vp9, Codec::H264, Codec::Av1] {
        let video = Video { codec, ..VIDEO };
        let mut simulation = Simulation::with_video(video, 2, &[0, 1, 1], cameras(&[(1, 320)]));
        simulation.run(2 * SECOND);
        for turn in 0..12 {
            let (peer, width) = (1 + turn / 3 % 2, [320, 640, 1_280][turn % 3]);
            simulation.command_peer(0, Command::SetInterest(cameras(&[(peer, width)])));
            simulation.run(SECOND);
        }
        let report = simulation.report(0);
        assert_no_faults(&report);
        let stats = video_stats(&report);
        println!("{codec:?}: {} frames, {} sources, {} layers", stats.frames, stats.switches, stats.layer_switches);
        assert_eq!((stats.switches, stats.freezes), (3, 0), "{codec:?}");
        assert!(stats.frames > 380 && stats.layer_switches >= 6, "{codec:?}: {stats:?}");
        assert!(stats.longest_gap < Duration::from_millis(100), "{codec:?}: {:?}", stats.longest_gap);
    }
}

#[test]
fn a_slot_is_cleared_if_the_codec_is_unsupported() {
    let films = |codec| Video { codec, ..VIDEO };
    let videos = [Codec::Vp8, Codec::Vp8, Codec::H264].map(films);
    let mut simulation = Simulation::with_videos(&videos, 1, &[0, 0, 0], cameras(&[(1, 1_280)]));
    simulation.run(2 * SECOND);
    let shown_participant = |simulation: &Simulation| {
        let report = simulation.report(0);
        let slot = report.slots_of(SlotKind::Video).next().unwrap();
        slot.shows().and_then(|video_stats| video_stats.participant.clone())
    };
    assert_eq!(shown_participant(&simulation), Some(participant(1).to_string()));
    simulation.command_peer(0, Command::SetInterest(cameras(&[(2, 1_280)])));
    simulation.run(5 * SECOND);
    assert_eq!(shown_participant(&simulation), None);
    simulation.command_peer(0, Command::SetInterest(cameras(&[(1, 1_280)])));
    simulation.run(2 * SECOND);
    assert_eq!(shown_participant(&simulation), Some(participant(1).to_string()));
    let report = simulation.report(0);
    assert_no_faults(&report);
    assert_receives(&report, 1, 110, 300);
}

/// The number of audio packets that the first participant received.
fn audio_packets(simulation: &Simulation) -> u64 {
    simulation.report(0).frames_from(1, SlotKind::Audio)
}

#[test]
fn audio_continues_without_bandwidth_for_video() {
    let mut simulation = Simulation::with_video(VIDEO, 1, &[0, 0], cameras(&[(1, 640)]));
    simulation.run(5 * SECOND);
    assert!(simulation.report(0).paused.is_empty());
    // One audio track takes 46 kbit/s.
    simulation.limit_bandwidth(0, 60_000);
    simulation.run(5 * SECOND);
    let paused = simulation.report(0).paused;
    assert_eq!(paused.iter().map(|picture| &*picture.participant).collect::<Vec<_>>(), [participant(1).to_string()]);
    let before = audio_packets(&simulation);
    simulation.limit_bandwidth(0, 60_000);
    simulation.run(20 * SECOND);
    let arrived = audio_packets(&simulation) - before;
    println!("{arrived} of 1000 audio packets arrived, queued for {} ms", simulation.queueing_delay(0));
    assert!(arrived >= 950 && simulation.queueing_delay(0) <= 200);
    assert_eq!(simulation.report(0).paused.len(), 1);
    simulation.limit_bandwidth(0, 5_000_000);
    simulation.run(5 * SECOND);
    let report = simulation.report(0);
    assert!(report.paused.is_empty() && video_stats(&report).layer == Some(1), "{:?}", video_stats(&report).layer);
}

#[test]
fn the_last_paused_video_does_not_resume_at_the_cost_of_audio() {
    let mut simulation = Simulation::with_video(VIDEO, 1, &[0; 3], cameras(&[(1, 320), (2, 320)]));
    simulation.run(5 * SECOND);
    // There is room for two audio tracks and one small video.
    simulation.limit_bandwidth(0, 330_000);
    simulation.run(10 * SECOND);
    let sounds = |simulation: &Simulation| -> u64 {
        (1..3).map(|peer| simulation.report(0).frames_from(peer, SlotKind::Audio)).sum()
    };
    let before = sounds(&simulation);
    simulation.run(30 * SECOND);
    let arrived = sounds(&simulation) - before;
    assert!(arrived >= 2_950, "{arrived} of 3000 audio packets arrived");
}

#[test]
fn videos_pause_to_leave_bandwidth_for_audio() {
    let tiles: Vec<(usize, u16)> = (1..7).map(|peer| (peer, 320)).collect();
    let mut simulation = Simulation::with_video(VIDEO, 1, &[0; 7], cameras(&tiles));
    simulation.run(5 * SECOND);
    // Three audio tracks take 140 kbit/s, and six small videos take 900 kbit/s.
    simulation.limit_bandwidth(0, 400_000);
    simulation.run(10 * SECOND);
    let sounds = |simulation: &Simulation| -> u64 {
        (1..7).map(|peer| simulation.report(0).frames_from(peer, SlotKind::Audio)).sum()
    };
    let before = sounds(&simulation);
    simulation.limit_bandwidth(0, 400_000);
    // Long enough for the estimate to outgrow the link, so that one video too many resumes.
    simulation.run(30 * SECOND);
    let (arrived, paused) = (sounds(&simulation) - before, simulation.report(0).paused.len());
    println!(
        "{arrived} of 4500 audio packets arrived, {paused} of 6 videos paused, queued for {} ms",
        simulation.queueing_delay(0)
    );
    assert!(arrived >= 4_425 && (4..=6).contains(&paused));
    simulation.limit_bandwidth(0, 5_000_000);
    simulation.run(8 * SECOND);
    assert!(simulation.report(0).paused.is_empty());
}
