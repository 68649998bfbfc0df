//! Cameras send no more than their best-connected subscriber can receive, and use the available bandwidth.

use plenary_participant::Video;

use crate::sfu::simulation::{SECOND, Simulation};
use crate::sfu::simulcast::{VIDEO, cameras, layers};
use crate::sfu::variants;

const CAMERA: Video = Video { bitrate: 2_500_000, heeds_limits: true, ..VIDEO };

#[test]
fn a_camera_uses_the_bandwidth_to_its_subscriber() {
    for (nodes, peer_nodes) in variants([(2, [0, 1]), (1, [0, 0])]) {
        let mut simulation = Simulation::with_video(CAMERA, nodes, &peer_nodes, cameras(&[(1, 1_280)]));
        simulation.run(3 * SECOND);
        for (capacity, layer) in [(3_000_000_u32, 2), (800_000, 1), (1_200_000, 2)] {
            simulation.limit_bandwidth(0, capacity.into());
            simulation.run(15 * SECOND);
            // Set the limit again to reset the queue statistics.
            simulation.limit_bandwidth(0, capacity.into());
            let before = simulation.report(0).network.received_bytes;
            let mut steady = 0;
            for _ in 0..20 {
                simulation.run(SECOND);
                steady += usize::from(layers(&simulation.report(0)) == [layer]);
            }
            let bits = (simulation.report(0).network.received_bytes - before) * 8 / 20;
            let used = bits as f64 / f64::from(capacity);
            let queueing_delay = simulation.queueing_delay(0);
            println!(
                "{nodes} nodes, {capacity} bit/s: {used:.2} used, layer {layer} for {steady} s, {queueing_delay} ms before it"
            );
            assert!(
                used > 0.7 && steady >= 18 && queueing_delay <= 100,
                "{capacity}: {used}, {steady}, {queueing_delay}"
            );
        }
    }
}

#[test]
fn the_subscriber_with_the_most_bandwidth_determines_the_bitrate() {
    let camera = Video { heeds_limits: true, ..VIDEO };
    let mut simulation = Simulation::with_video(camera, 2, &[0, 0, 1], cameras(&[(2, 1_280)]));
    simulation.run(3 * SECOND);
    simulation.limit_bandwidth(0, 900_000);
    simulation.run(20 * SECOND);
    let before = simulation.report(1).network.received_bytes;
    simulation.run(10 * SECOND);
    let bits = (simulation.report(1).network.received_bytes - before) * 8 / 10;
    assert!(bits > 1_500_000, "{bits} bit/s arrive where the bandwidth suffices for all");
    assert_eq!(layers(&simulation.report(0)), [1]);
    simulation.limit_bandwidth(0, 600_000);
    simulation.run(20 * SECOND);
    assert_eq!(layers(&simulation.report(0)), [1], "one layer with the bitrate that is available");
}

#[test]
fn a_lossy_path_does_not_affect_other_subscribers() {
    let mut simulation = Simulation::with_video(CAMERA, 2, &[0, 0, 1], cameras(&[(2, 1_280)]));
    simulation.run(10 * SECOND);
    let mut bits = [0; 2];
    for bits in &mut bits {
        let before = simulation.report(1).network.received_bytes;
        simulation.run(20 * SECOND);
        *bits = (simulation.report(1).network.received_bytes - before) * 8 / 20;
        simulation.limit_bandwidth(0, 200_000);
        simulation.set_packet_loss(0, 15);
        simulation.run(3 * SECOND);
    }
    println!("{} bit/s arrive before, {} after", bits[0], bits[1]);
    assert!(bits[0].abs_diff(bits[1]) * 100 < bits[0] * 3, "{bits:?}");
}
