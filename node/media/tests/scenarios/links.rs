//! Meetings across a link between two nodes that is narrow, long, lossy or shared.

#![expect(clippy::cast_precision_loss, reason = "the counts are small")]

use std::time::Duration;

use plenary_media::io::{Interest, VideoInterest, WantedTrack};
use plenary_media::relay::LinkCondition;
use plenary_model::Source;

use crate::common::{Bottleneck, Quality, Speech, Tag, Video, World, ms, secs};

/// What the listeners and viewers on node 2 have got of node 1.
#[derive(Debug, Default)]
struct Outcome {
    speech: Speech,
    video: Video,
    /// The bitrates of decodable media, in all and by meeting.
    useful: f64,
    by_meeting: Vec<f64>,
    /// The bitrates of everything that node 1 has sent, and of the download.
    sent: f64,
    download: f64,
}

/// Meetings with publishers on node 1, and one viewer each on node 2.
struct Calls {
    world: World,
    /// The viewer and the publishers of each meeting.
    meetings: Vec<(Tag, Vec<Tag>)>,
    /// The bitrate that they take of an unlimited link.
    needed: f64,
}

impl Calls {
    /// Three meetings with one camera each.
    fn new(seed: u64, round_trip: Duration) -> Self {
        Self::with(World::new(seed, &[1, 1]), round_trip, &[1; 3], &[1])
    }

    /// Each meeting has so many `cameras`, and a viewer on each of these `workers`. One on the publishers' worker keeps them
    /// from lowering their bitrate.
    fn with(mut world: World, round_trip: Duration, cameras: &[Tag], workers: &[usize]) -> Self {
        (world.simulcast, world.slots) = (true, (4, 4));
        world.links = Quality { delay: round_trip / 2, jitter: Duration::ZERO, loss: 0 };
        let mut meetings = Vec::new();
        for (meeting, cameras) in (0..).zip(cameras) {
            let (viewer, publishers) =
                (10 * meeting + 1, Vec::from_iter((0..*cameras).map(|at| 10 * meeting + 3 + at)));
            let mut wanted = Vec::new();
            for tag in &publishers {
                world.join(*tag, 0);
                world.change_room(*tag, Some(meeting));
                world.interest(*tag, Interest { video: VideoInterest::Tracks(Vec::new()), audio: false });
                let participant = world.client(*tag).participant;
                wanted.push(WantedTrack { participant, source: Source::Camera, width: 1_280, height: 720 });
            }
            for (tag, worker) in (viewer..).zip(workers) {
                world.join(tag, *worker);
                world.change_room(tag, Some(meeting));
                world.interest(tag, Interest { video: VideoInterest::Tracks(wanted.clone()), audio: true });
                world.client(tag).skip_frames(1 << 20);
                world.mute(tag, Source::Microphone);
            }
            meetings.push((viewer, publishers));
        }
        world.run(secs(6));
        let mut calls = Self { world, meetings, needed: 0.0 };
        calls.needed = calls.run(secs(2)).sent;
        assert!(calls.needed > 1.5e6 * f64::from(cameras.iter().sum::<Tag>()), "the largest layers: {}", calls.needed);
        calls
    }

    /// Limits the path to a share of the needed rate, and returns its rate.
    fn narrow(&mut self, share: f64, queue: Duration) -> f64 {
        let (rate, bottleneck) = (share * self.needed, &mut self.world.link(1, 2).bottleneck);
        *bottleneck = Bottleneck { rate: Some(rate), queue, ..*bottleneck };
        rate
    }

    fn condition(&mut self) -> LinkCondition {
        self.world.link(1, 2).link.condition()
    }

    /// Does what a browser does after three seconds without a picture. Unlike a browser, the simulated client drops a
    /// retransmission that is 100 packets late.
    fn request_keyframes(&mut self) {
        for (viewer, publishers) in &self.meetings {
            let client = self.world.client(*viewer);
            client.request_keyframe(client.from(publishers[0], false)[0].mid);
        }
    }

    fn run(&mut self, time: Duration) -> Outcome {
        let counters = |world: &mut World| {
            let end = world.link(1, 2);
            [end.bytes, end.download.as_ref().map_or(0, |download| download.delivered_bytes)]
        };
        // The period ends early, so that its speech has arrived.
        let (before, period) = (counters(&mut self.world), self.world.now - ms(300)..self.world.now + time - ms(300));
        self.world.run(time);
        let (after, mut outcome) = (counters(&mut self.world), Outcome::default());
        let rate = |bytes: usize| 8.0 * bytes as f64 / time.as_secs_f64();
        for (viewer, publishers) in &self.meetings {
            let viewer = self.world.client(*viewer);
            if let [speaker] = publishers[..] {
                outcome.speech.add(&viewer.from(speaker, true), &period);
            }
            publishers.iter().for_each(|publisher| outcome.video.add(&viewer.from(*publisher, false), &period));
            let useful = rate(outcome.speech.bytes + outcome.video.bytes);
            outcome.by_meeting.push(useful - std::mem::replace(&mut outcome.useful, useful));
        }
        Outcome { sent: rate(after[0] - before[0]), download: rate(after[1] - before[1]), ..outcome }
    }
}

#[track_caller]
fn assert_below(what: &str, value: f64, limit: f64) {
    assert!(value < limit, "{what}: {value:.4}, where the limit is {limit:.4}");
}

#[track_caller]
fn assert_speech_is_clear(outcome: &Outcome) {
    assert_below("speech lost", outcome.speech.loss(), 0.01);
    assert_below("delay of speech", outcome.speech.delay(99).as_secs_f64(), 0.05);
}

#[test]
fn a_link_with_room_holds_nothing_back_and_adds_nothing() {
    let mut calls = Calls::new(1, ms(200));
    let outcome = calls.run(secs(3));
    assert!(outcome.speech.delay(100) < ms(3) && outcome.video.frozen() == 0.0, "{outcome:?}");
    assert_below("bytes beyond the media", outcome.sent / outcome.useful, 1.03);
    assert_eq!(calls.condition(), LinkCondition::default());
}

#[test]
fn at_half_the_rate_video_shrinks_in_two_seconds_and_returns_in_five() {
    for (seed, round_trip) in [(1, 40), (2, 100)] {
        let mut calls = Calls::new(seed, ms(round_trip));
        let rate = calls.narrow(0.5, ms(50));
        assert!(calls.run(secs(2)).speech.longest_gap <= ms(200));
        let outcome = calls.run(secs(15));
        assert_speech_is_clear(&outcome);
        assert_below("frozen", outcome.video.frozen(), 0.02);
        assert_below("unused", 1.0 - outcome.useful / rate, 0.2);
        calls.narrow(9.0, ms(50));
        assert!(calls.run(secs(5)).speech.longest_gap <= ms(200));
        assert_below("missing", 1.0 - calls.run(secs(1)).useful / calls.needed, 0.15);
    }
}

#[test]
fn a_narrow_link_leaves_the_viewers_on_the_publishers_node_alone() {
    let mut calls = Calls::with(World::new(3, &[1, 1]), ms(40), &[1; 3], &[1, 0]);
    calls.narrow(0.5, ms(50));
    calls.run(secs(2));
    let (start, outcome) = (calls.world.now, calls.run(secs(8)));
    assert_speech_is_clear(&outcome);
    assert_below("frozen", outcome.video.frozen(), 0.02);
    let mut near = Video::default();
    near.add(&calls.world.client(2).from(3, false), &(start..start + secs(8)));
    assert!(near.bytes > 1_400_000 && near.frozen() == 0.0, "{near:?}");
}

#[test]
fn at_a_tenth_of_the_rate_video_pauses_and_speech_goes_on() {
    let mut calls = Calls::new(4, ms(40));
    calls.narrow(0.1, ms(50));
    assert!(calls.run(secs(3)).speech.longest_gap <= ms(200));
    assert_speech_is_clear(&calls.run(secs(10)));
    assert!(calls.condition().paused_tracks > 0);
    calls.narrow(9.0, ms(50));
    calls.run(secs(7));
    let outcome = calls.run(secs(1));
    assert!(outcome.video.frozen() == 0.0 && outcome.useful > 0.85 * calls.needed, "{outcome:?}");
}

#[test]
fn copies_of_speech_do_not_keep_a_narrow_link_full() {
    for seed in 30..33 {
        let mut calls = Calls::new(seed, ms(40));
        calls.world.link(1, 2).bottleneck.counts_packets = true;
        calls.narrow(0.07, ms(100));
        calls.run(secs(4));
        let outcome = calls.run(secs(6));
        assert_below("speech lost", outcome.speech.loss(), 0.01);
        assert_below("delay of speech", outcome.speech.delay(95).as_secs_f64(), 0.05);
    }
}

#[test]
fn a_flood_that_swallows_the_reports_ends_before_raft_notices() {
    for seed in 20..26 {
        let mut calls = Calls::new(seed, ms(40));
        calls.world.link(2, 1).is_mirrored = true;
        calls.world.link(1, 2).bottleneck.counts_packets = true;
        let rate = calls.narrow(0.1, ms(100));
        // The failure detector probes every 50 ms, and gives up on a leader after 250 ms and a round trip.
        let mut failures = 0;
        for _ in 0..60 {
            let is_answered = [20, 30].map(|time| {
                calls.world.run(ms(time));
                let now = calls.world.now;
                calls.world.link(1, 2).bottleneck.admit(now, 100)
            }) == [true; 2];
            failures = if is_answered { 0 } else { failures + 1 };
            assert!(failures <= 5, "seed {seed}");
        }
        assert_below("estimate", calls.condition().estimate.unwrap() as f64, rate * 1.1);
    }
}

#[test]
fn a_short_outage_sets_no_limit() {
    let mut calls = Calls::new(14, ms(40));
    for outage in [150, 300] {
        calls.world.links.loss = 100;
        calls.world.run(ms(outage));
        calls.world.links.loss = 0;
        calls.run(secs(3));
        assert_eq!(calls.condition().estimate, None, "after {outage} ms");
    }
    assert_below("missing", 1.0 - calls.run(secs(1)).useful / calls.needed, 0.15);
}

#[test]
fn a_path_that_drops_without_queueing_is_not_flooded() {
    for (seed, queue, is_policer) in [(5, 10, false), (6, 50, true)] {
        let mut calls = Calls::new(seed, ms(40));
        calls.world.link(1, 2).bottleneck.is_policer = is_policer;
        let rate = calls.narrow(0.5, ms(queue));
        calls.run(secs(6));
        let outcome = calls.run(secs(10));
        assert_speech_is_clear(&outcome);
        assert_below("sent", outcome.sent, rate * 1.05);
        assert_below("unused", 1.0 - outcome.useful / rate, 0.3);
    }
}

#[test]
fn loss_and_a_longer_route_are_not_congestion() {
    let mut calls = Calls::new(7, ms(200));
    calls.world.links.loss = 5;
    calls.run(secs(3));
    calls.request_keyframes();
    calls.run(secs(1));
    for longer in [ms(0), ms(20)] {
        calls.world.links.delay += longer;
        let outcome = calls.run(secs(10));
        assert_below("speech lost", outcome.speech.loss(), 0.005);
        assert!(outcome.speech.delay(95) < longer + ms(60), "{:?}", outcome.speech.delay(95));
        assert_below("frozen", outcome.video.frozen(), 0.02);
        assert_below("bytes", outcome.sent / calls.needed, 1.3);
        assert_below("missing", 1.0 - outcome.useful / calls.needed, 0.05);
    }
}

#[test]
fn a_route_that_grows_sets_no_limit_with_or_without_video() {
    for (seed, has_video, loss) in [(15, true, 0), (16, false, 0), (17, false, 5)] {
        let mut calls = Calls::new(seed, ms(40));
        for tag in [3, 13, 23].into_iter().filter(|_| !has_video) {
            calls.world.mute(tag, Source::Camera);
        }
        calls.world.run(secs(4));
        (calls.world.links.delay, calls.world.links.loss) = (ms(70), loss);
        calls.world.run(secs(6));
        assert_eq!(calls.condition().estimate, None, "seed {seed}");
    }
}

#[test]
fn a_link_that_recovers_reaches_the_operators_limit_and_stops_probing() {
    let mut calls = Calls::new(18, ms(40));
    calls.world.link(1, 2).link.set_cap(Some(3_000_000));
    calls.narrow(0.3, ms(50));
    calls.run(secs(3));
    assert!(!calls.condition().is_capped);
    calls.narrow(9.0, ms(50));
    calls.run(secs(4));
    let outcome = calls.run(secs(3));
    assert!(calls.condition().is_capped);
    assert_below("bytes beyond the media", outcome.sent / outcome.useful, 1.05);
}

#[test]
fn on_a_short_path_retransmissions_repair_heavy_loss_without_parity() {
    let mut calls = Calls::new(8, ms(10));
    calls.world.links.loss = 10;
    let outcome = calls.run(secs(8));
    assert_speech_is_clear(&outcome);
    assert_below("frozen", outcome.video.frozen(), 0.02);
    assert_eq!(calls.condition().parity_bytes, 0);
}

#[test]
fn a_download_and_the_meetings_each_get_a_quarter() {
    for (seed, queue) in [(9, 50), (10, 250)] {
        let mut calls = Calls::new(seed, ms(40));
        let rate = calls.narrow(1.0, ms(queue));
        calls.world.start_download(1, 2);
        calls.run(secs(5));
        let outcome = calls.run(secs(20));
        assert_below("speech lost", outcome.speech.loss(), 0.01);
        assert_below("a quarter", rate / 4.0, outcome.useful.min(outcome.download));
    }
}

#[test]
fn a_large_meeting_does_not_take_the_share_of_a_small_one() {
    let mut calls = Calls::with(World::new(11, &[1, 1]), ms(40), &[4, 1], &[1]);
    let rate = calls.narrow(0.3, ms(50));
    calls.run(secs(6));
    let outcome = calls.run(secs(6));
    assert_below("frozen", outcome.video.frozen(), 0.02);
    assert!(outcome.by_meeting.iter().all(|useful| *useful > rate / 3.0), "{:?} of {rate}", outcome.by_meeting);
}

#[test]
fn the_operators_limit_holds() {
    let mut calls = Calls::new(12, ms(40));
    calls.world.link(1, 2).link.set_cap(Some(2_000_000));
    calls.run(secs(2));
    let outcome = calls.run(secs(6));
    assert_below("sent", outcome.sent, 2e6);
    assert_below("frozen", outcome.video.frozen(), 0.02);
    assert!(calls.condition().is_capped && calls.condition().reduced_tracks > 0);
    calls.world.link(1, 2).link.set_cap(None);
    calls.run(secs(2));
    assert_below("missing", 1.0 - calls.run(secs(1)).useful / calls.needed, 0.15);
}

#[test]
fn media_passes_to_and_from_a_node_that_does_not_measure_its_links() {
    for (node, peer) in [(1, 2), (2, 1)] {
        let mut world = World::new(13, &[1, 1]);
        world.link(node, peer).is_old = true;
        let outcome = Calls::with(world, ms(200), &[1], &[1]).run(secs(2));
        assert!(outcome.speech.loss() < 0.01 && outcome.video.frozen() == 0.0, "{outcome:?}");
    }
}
