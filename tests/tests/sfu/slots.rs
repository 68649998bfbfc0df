//! Audio and video slots whose sources switch every second, across nodes.

use plenary_participant::{Command, SlotKind, Speech, Video};
use plenary_tests::test_size;

use crate::sfu::assert_no_faults;
use crate::sfu::simulation::{SECOND, Simulation};
use crate::sfu::simulcast::cameras;

const SUBSCRIBER: usize = 8;

#[test]
fn switching_slots_stay_correct_and_continuous() {
    let halves = [[0, 1, 2, 3], [4, 5, 6, 7]].map(|half| cameras(&half.map(|peer| (peer, 640))));
    let video = Video { bitrate: 300_000, ..Video::default() };
    let mut simulation = Simulation::with_video(video, 3, &[0, 2, 0, 2, 0, 2, 0, 2, 1], halves[1].clone());
    for peer in 0..SUBSCRIBER {
        // The halves take turns at speaking, so that audio switches too.
        let speech = Speech::Turns { first: SECOND * u32::from(peer >= 4), talk: SECOND, pause: SECOND };
        simulation.command_peer(peer, Command::SetSpeech(speech));
        simulation.command_peer(peer, Command::SetInterest(cameras(&[])));
    }
    simulation.run(2 * SECOND);
    let seconds = test_size(10, 20);
    for half in halves.iter().cycle().take(seconds) {
        simulation.command_peer(SUBSCRIBER, Command::SetInterest(half.clone()));
        simulation.run(SECOND);
    }
    let report = simulation.report(SUBSCRIBER);
    assert_no_faults(&report);
    for slot in &report.slots {
        let (mid, reports) = (&slot.mid, &slot.sender_reports);
        assert!(slot.stats.switches > 0, "{:?} slot {mid} never switched", slot.kind);
        assert!(reports.len() >= 2 && reports.iter().all(|report| report.rtp != 0), "slot {mid}: {reports:?}");
    }
    let switches: u64 = report.slots_of(SlotKind::Video).map(|slot| slot.stats.switches).sum();
    assert_eq!(switches, 4 * seconds as u64);
    assert_eq!(report.offers, 1, "switching must not renegotiate");
}
