//! What an overloaded worker gives up, and in which order.

use plenary_media::io::{Input, Interest, SessionEvent, VideoInterest};

use crate::common::{Tag, World, ms, secs};

const LISTENER: Tag = 4;
const SPEAKER: Tag = 2;

/// Scales the video often enough to reach the end. Returns whom the listener then sees, and whether it is told `busy`.
fn after(world: &mut World, percent: u32, is_urgent: bool) -> (Vec<Tag>, bool) {
    let now = world.now;
    (0..12).for_each(|_| world.sfu_mut(0).handle_input(now, Input::ScaleVideo { percent, is_urgent }).unwrap());
    world.run(secs(2));
    world.client(LISTENER).received.clear();
    world.run(secs(1));
    let client = world.client(LISTENER);
    assert!(client.from(SPEAKER, true).len() >= 49, "speech continues");
    let last = |busy| client.events.iter().rposition(|(_, event)| *event == SessionEvent::Busy(busy));
    ((1..LISTENER).filter(|tag| !client.from(*tag, false).is_empty()).collect(), last(true) > last(false))
}

#[test]
fn speech_overtakes_waiting_video_which_loses_nothing() {
    let mut world = World::new(86, &[1]);
    [SPEAKER, LISTENER].into_iter().for_each(|tag| world.join(tag, 0));
    world.run(secs(2));
    world.sfu_mut(0).release_video(0);
    world.run(ms(50));
    let received = |world: &mut World| [true, false].map(|audio| world.client(LISTENER).from(SPEAKER, audio).len());
    let before = received(&mut world);
    world.run(ms(200));
    let [audio, video] = received(&mut world);
    assert!(audio >= before[0] + 9 && video == before[1]);
    assert!(world.sfu_mut(0).release_video(0) > Some(ms(200)));
    assert_eq!(world.sfu_mut(0).release_video(1_000), None);
    world.run(secs(1));
    let numbers: Vec<u32> = world.client(LISTENER).from(SPEAKER, false).iter().map(|packet| packet.number).collect();
    assert_eq!(world.client(LISTENER).missing(SPEAKER, numbers[video - 1]..numbers[numbers.len() - 5]), [0; 0]);
}

#[test]
fn the_active_speaker_is_paused_last_and_speech_never() {
    let mut world = World::new(85, &[1]);
    world.slots = (3, 3);
    for tag in 1..=LISTENER {
        world.join(tag, 0);
        world.client(tag).set_level(if tag == SPEAKER { -20 } else { -90 });
    }
    world.interest(LISTENER, Interest { video: VideoInterest::Speakers { max: 3 }, audio: true });
    assert_eq!(after(&mut world, 200, false), (vec![1, 2, 3], false));
    assert_eq!(after(&mut world, 50, false), (vec![SPEAKER], true));
    assert_eq!(after(&mut world, 100, false), (vec![SPEAKER], true));
    assert_eq!(after(&mut world, 50, true), (vec![], true));
    assert_eq!(after(&mut world, 200, false), (vec![1, 2, 3], false));
    assert!(!world.sfu(0).sheds_video());
}

#[test]
fn publishers_are_asked_to_send_only_what_is_still_forwarded() {
    let mut world = World::new(87, &[1]);
    world.slots = (3, 3);
    for tag in 1..=LISTENER {
        world.join(tag, 0);
        world.client(tag).set_level(if tag == SPEAKER { -20 } else { -90 });
        let max = if tag == LISTENER { 3 } else { 0 };
        world.interest(tag, Interest { video: VideoInterest::Speakers { max }, audio: true });
    }
    let mut caps = |percent| {
        after(&mut world, percent, false);
        [SPEAKER, 1].map(|tag| world.client(tag).cap.map(|bits| bits / 1_000))
    };
    assert_eq!(caps(200), [None, None]);
    assert_eq!(caps(50), [Some(214), Some(94)]);
    assert!(caps(200).iter().all(|cap| *cap > Some(50_000)));
}
