//! The participants of a load test: when and where they join, and the media that they should receive.

use std::time::Duration;

use plenary_protocol::{Interest, PoolSize, SourceName, VideoInterest};

use super::figures::Person;
use super::{FROZEN_AFTER, Plan};
use crate::options::Options;
use crate::report::{Move, Report, SlotKind, SlotReport};
use crate::source::{Clip, Trace};

/// A participant who will join.
#[derive(Debug, Clone)]
pub(super) struct Attendee {
    pub(super) room: usize,
    /// The index among the publishers or the subscribers of the room.
    pub(super) index: usize,
    pub(super) node: String,
    pub(super) name: String,
    pub(super) publishes: bool,
    /// Whether this is the room's first participant, who has no video to receive, so no first frame is timed.
    pub(super) is_first: bool,
}

impl Plan {
    /// The participants in the order in which they join. The publishers of all rooms come first, so that there is media
    /// to receive.
    pub(super) fn attendees(&self) -> impl Iterator<Item = Attendee> {
        let of = |count: usize, publishes: bool| {
            (0..count).flat_map(move |index| (0..self.rooms).map(move |room| (room, index, publishes)))
        };
        of(self.publishers, true).chain(of(self.subscribers, false)).map(|(room, index, publishes)| {
            let (kind, before) = if publishes { ("publisher", 0) } else { ("subscriber", self.publishers) };
            let node = self.nodes[(room + before + index) % self.nodes.len()].clone();
            let name = format!("{kind} {} of room {}", index + 1, room + 1);
            Attendee { room, index, node, name, publishes, is_first: publishes && index == 0 }
        })
    }

    /// The maximum number of video tracks per participant; 0 without cameras.
    pub(super) fn pictures_seen(&self) -> u16 {
        if self.video.is_some() { self.pictures } else { 0 }
    }

    /// The number of publishers whose media a participant receives.
    pub(super) fn others(&self, attendee: &Attendee, publishers: usize) -> usize {
        match (attendee.publishes, self.apart) {
            _ if self.silent => 0,
            (false, _) => publishers,
            (true, false) => publishers.saturating_sub(1),
            (true, true) => 0,
        }
    }

    /// Whether a participant is expected to receive audio and video, respectively.
    pub(super) fn expected_media(&self, attendee: &Attendee) -> (bool, bool) {
        let others = self.others(attendee, self.publishers) > 0;
        (others && self.voices > 0, others && self.pictures_seen() > 0)
    }

    /// When the join with this index starts.
    pub(super) fn join_time(&self, number: usize) -> Duration {
        #[expect(clippy::cast_precision_loss, reason = "52 bits are enough for a number of participants")]
        Duration::from_secs_f64(number as f64 / self.joins_per_second)
    }

    pub(super) fn options(&self, attendee: &Attendee, meeting: &str) -> Options {
        let sees_nobody = self.apart && attendee.publishes;
        let (voices, pictures) = if sees_nobody { (0, 0) } else { (self.voices, self.pictures_seen()) };
        let mut video = self.video.unwrap_or_default();
        if let Trace::LogNormal { seed } = &mut video.trace {
            // Each publisher has its own seed, which is the same in every run.
            *seed = seed.wrapping_mul(1 << 32).wrapping_add((attendee.room << 16 | attendee.index) as u64);
        }
        let mut options = Options {
            video,
            clip: self.decodable.then(Clip::test_pattern),
            recording_consent: self.recording_consent && attendee.publishes,
            pool: PoolSize { audio: voices, video: pictures },
            interest: Some(Interest { video: VideoInterest::Speakers { max: pictures }, audio: voices > 0 }),
            deadline: self.deadline,
            resumes: self.resumes || self.warm,
            warm: self.warm,
            ..Options::new(attendee.node.clone(), meeting, attendee.name.clone())
        };
        if self.video.is_none() {
            options.sources.retain(|source| *source != SourceName::Camera);
            options.publish.retain(|source| *source != SourceName::Camera);
        }
        if self.apart && !attendee.publishes {
            options.sources.clear();
        }
        match attendee.publishes {
            true if !self.silent => options,
            false if self.audience => options.in_audience(),
            true | false => options.watching(),
        }
    }
}

impl Attendee {
    pub(super) fn person(&self) -> Person {
        let Self { room, index: _, node, name, publishes, is_first: _ } = self;
        Person { room: *room, node: node.clone(), name: name.clone(), publishes: *publishes, ..Person::default() }
    }

    /// The results of a participant who should receive `pictures` video tracks at the end.
    pub(super) fn results(&self, report: &Report, before: Duration, pictures: usize) -> Person {
        let since = |time: Option<Duration>| time.map(|time| before + time);
        let first_picture = since(report.times.first_video).filter(|_| !self.is_first);
        let mut person = Person { join: since(report.times.answered), first_picture, ..self.person() };
        report.slots.iter().for_each(|slot| person.add(slot));
        person.moves = report.moves.len();
        person.silence = report.moves.iter().filter_map(Move::audio_gap).max();
        person.blackout = report.moves.iter().filter_map(Move::video_gap).max();
        let moves = |slot: &&SlotReport| slot.stats.current_gap.is_some_and(|gap| gap < FROZEN_AFTER);
        // Some servers do not announce slots. In that case, judge by the received packets.
        let named = |slot: &&SlotReport| slot.announcements.is_empty() || slot.shows().is_some();
        let seen = report.slots_of(SlotKind::Video).filter(named).filter(moves).count();
        person.failure = match (&report.ended, &report.media_lost) {
            (Some(why), _) => Some(format!("ended early: {why:?}")),
            (None, Some(why)) => Some(format!("lost its media: {why}")),
            (None, None) => (seen < pictures).then(|| format!("received {seen} of {pictures} video tracks at the end")),
        };
        person
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::source::Video;

    fn plan() -> Plan {
        Plan {
            meeting: None,
            nodes: vec!["http://a".to_owned(), "http://b".to_owned()],
            user_token: None,
            rooms: 2,
            publishers: 2,
            subscribers: 1,
            spare: 0,
            joins_per_second: 4.0,
            hold: Duration::from_secs(1),
            video: Some(Video::default()),
            pictures: 4,
            voices: 3,
            apart: false,
            silent: false,
            decodable: false,
            recording_consent: false,
            audience: false,
            resumes: false,
            warm: false,
            deadline: Duration::from_secs(1),
        }
    }

    #[test]
    fn publishers_join_first_and_each_room_is_spread_over_the_nodes() {
        let attendees: Vec<_> =
            plan().attendees().map(|attendee| (attendee.room, attendee.node, attendee.publishes)).collect();
        let attendee = |room: usize, node: &str, publishes: bool| (room, format!("http://{node}"), publishes);
        assert_eq!(
            attendees[..4],
            [attendee(0, "a", true), attendee(1, "b", true), attendee(0, "b", true), attendee(1, "a", true)]
        );
        assert_eq!(attendees[4..], [attendee(0, "a", false), attendee(1, "b", false)]);
        assert_eq!(plan().people(), attendees.len());
    }

    #[test]
    fn one_way_connections_only_publish_or_only_subscribe() {
        let plan = Plan { apart: true, ..plan() };
        let attendees: Vec<Attendee> = plan.attendees().collect();
        let (first, last) = (plan.options(&attendees[0], "m"), plan.options(&attendees[5], "m"));
        assert_eq!((first.pool, first.sources.len()), (PoolSize { audio: 0, video: 0 }, 2));
        assert_eq!((last.pool, last.sources.len()), (PoolSize { audio: 3, video: 4 }, 0));
        assert_eq!([0, 5].map(|at| plan.others(&attendees[at], 2)), [0, 2]);
    }

    #[test]
    fn without_cameras_no_video_is_expected() {
        let plan = Plan { video: None, ..plan() };
        let options = plan.options(&plan.attendees().next().expect("an attendee"), "m");
        assert_eq!((options.publish, options.pool.video), (vec![SourceName::Microphone], 0));
    }

    #[test]
    fn joins_start_at_the_configured_rate() {
        assert_eq!([0, 1, 4].map(|number| plan().join_time(number).as_millis()), [0, 250, 1000]);
    }
}
