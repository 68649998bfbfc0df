//! Distinguishes congestion loss from loss that does not depend on the bitrate.

use crate::sfu::simulation::{SECOND, Simulation};
use crate::sfu::simulcast::{VIDEO, cameras, layers};
use crate::sfu::variants;

#[test]
fn constant_packet_loss_does_not_stop_video() {
    for percent in variants([15, 5, 25]) {
        let mut simulation = Simulation::with_video(VIDEO, 1, &[0, 0], cameras(&[(1, 1_280)]));
        simulation.set_packet_loss(0, percent);
        simulation.run(10 * SECOND);
        let mut large = 0;
        for second in 0..20 {
            simulation.run(SECOND);
            let sent = layers(&simulation.report(0));
            assert!(!sent.is_empty(), "{percent} % lost, second {second}: {:.0}", simulation.estimate(0));
            large += usize::from(sent == [2]);
        }
        println!("{percent} % lost: large for {large} seconds of 20");
        // Above 20% loss, random loss sometimes looks like congestion, so expect less.
        let least = if percent > 20 { 13 } else { 20 };
        assert!(large >= least, "{percent} % lost, and the large layer was sent for {large} seconds of 20");
    }
}

#[test]
fn video_resumes_on_a_path_with_constant_loss() {
    let mut simulation = Simulation::with_video(VIDEO, 1, &[0, 0], cameras(&[(1, 1_280)]));
    simulation.run(3 * SECOND);
    simulation.set_packet_loss(0, 15);
    simulation.limit_bandwidth(0, 60_000);
    simulation.run(20 * SECOND);
    assert_eq!(simulation.report(0).paused.len(), 1);
    simulation.limit_bandwidth(0, 10_000_000);
    simulation.run(10 * SECOND);
    assert_eq!((layers(&simulation.report(0)), simulation.report(0).paused.len()), (vec![2], 0));
}

#[test]
fn the_bitrate_stays_within_the_rate_of_a_policer() {
    for (capacity, fits) in variants([(900_000_u32, 1), (400_000, 0)]) {
        let mut simulation = Simulation::with_video(VIDEO, 1, &[0, 0], cameras(&[(1, 1_280)]));
        simulation.run(5 * SECOND);
        simulation.limit_with_policer(0, capacity.into());
        simulation.run(5 * SECOND);
        simulation.limit_with_policer(0, capacity.into());
        simulation.run(40 * SECOND);
        let (drop_rate, estimate) = (simulation.drop_rate(0), simulation.estimate(0));
        println!("{capacity} bit/s: {:.0} % exceeded the capacity, estimate {estimate:.0}", drop_rate * 100.0);
        assert!(drop_rate < 0.15 && estimate < f64::from(capacity) * 1.5, "{capacity}: {drop_rate}, {estimate}");
        let sent = layers(&simulation.report(0));
        assert!(sent.iter().all(|layer| *layer <= fits), "{capacity}: {sent:?}");
        assert!(capacity < 500_000 || !sent.is_empty(), "the smallest layer fits");
    }
}
