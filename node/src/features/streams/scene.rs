//! Decides who and what a stream shows.

use plenary_directory::model::{
    DuplicateNames, MeetingId, MeetingStatus, Participant, ParticipantId, ParticipantStatus, Role, Source,
};
use plenary_directory::state::State;

use super::CANVAS;
use crate::ffmpeg::layout::Area;

/// The least power that counts as speech: −50 dB.
const SPEECH_POWER: f32 = 1e-5;

/// A person becomes the active speaker by having this many times the current one's power, for this long.
const ADVANTAGE: f32 = 2.0;
const TAKEOVER_MS: u64 = 700;

/// A participant who may be in the stream.
#[derive(Debug, Clone)]
pub(super) struct Person {
    pub(super) id: ParticipantId,
    pub(super) name: String,
    /// The sources that are not muted.
    pub(super) sources: Vec<Source>,
    pub(super) is_attendee: bool,
    pub(super) is_spotlighted: bool,
}

/// What an area of the picture shows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct View {
    pub(super) participant: ParticipantId,
    /// `None` shows only the name.
    pub(super) source: Option<Source>,
    pub(super) name: String,
    pub(super) area: Area,
}

#[derive(Debug, Default)]
pub(super) struct Scene {
    speaker: Option<ParticipantId>,
    /// Who is louder than the active speaker, and since when.
    challenger: Option<(ParticipantId, u64)>,
    /// Who presents slides.
    presenter: Option<ParticipantId>,
    /// In the order in which they began.
    shares: Vec<(ParticipantId, Share)>,
    shows_slides: bool,
}

/// What a person offers for the large area.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Share {
    Screen(Source),
    Slides,
}

/// The people in the main room who have consented. Nothing of anyone else is requested from the media workers.
pub(super) fn people(state: &State, meeting: MeetingId) -> Vec<Person> {
    // A pause or a restriction only stops the packets, so the last picture would stay.
    if state.meeting(meeting).is_none_or(|one| one.status == MeetingStatus::Paused) {
        return Vec::new();
    }
    let person = |one: &Participant| {
        let session =
            one.session.iter().filter(|session| session.livekit.as_ref().is_none_or(|client| !client.is_restricted()));
        let tracks = session.flat_map(|session| &session.tracks);
        let sources = tracks.filter(|track| !track.muted).map(|track| track.source).collect();
        let mark = if one.is_unverified() { DuplicateNames::GUEST_MARK } else { "" };
        Person {
            id: one.id,
            name: format!("{mark}{}", one.name),
            sources,
            is_attendee: one.role == Role::Attendee,
            is_spotlighted: one.spotlighted_at.is_some(),
        }
    };
    // A consent outlasts a webinar's stage, and would leave the attendee's name in the picture.
    let is_streamed =
        |one: &&Participant| one.room.is_none() && state.may_stream(meeting, one.id) && !state.is_off_stage(one);
    state.connected(meeting).chain(reconnecting_presenter(state, meeting)).filter(is_streamed).map(person).collect()
}

/// Slides need no session, so they stay while their presenter reloads the page or moves to another node.
fn reconnecting_presenter(state: &State, meeting: MeetingId) -> Option<&Participant> {
    let mut shown = state.whiteboards(meeting).filter(|one| one.is_shown && one.room.is_none());
    let presenter = shown.find_map(|deck| deck.slides.as_ref()?.presenter)?;
    state.participant(meeting, presenter).filter(|one| one.status == ParticipantStatus::Reconnecting)
}

impl Person {
    /// The first source of the same type as `first`.
    pub(super) fn source(&self, first: Source) -> Option<Source> {
        self.sources.iter().copied().filter(|source| source.first() == first).min()
    }

    fn view(&self, source: Option<Source>, area: Area) -> View {
        View { participant: self.id, source, name: self.name.clone(), area }
    }
}

impl Scene {
    /// Sets who presents slides, for the next update.
    pub(super) const fn set_slides(&mut self, presenter: Option<ParticipantId>) {
        self.presenter = presenter;
    }

    /// Whether the last update has left the large area to the slides.
    pub(super) const fn shows_slides(&self) -> bool {
        self.shows_slides
    }

    /// The latest screen or slides with the active speaker beside them, or else the active speaker alone.
    pub(super) fn update(&mut self, people: &[Person], power: impl Fn(&Person) -> f32, time_ms: u64) -> Vec<View> {
        let share = self.latest_share(people);
        self.shows_slides = matches!(share, Some((_, Share::Slides)));
        let Some(speaker) = self.speaker(people, power, time_ms) else { return Vec::new() };
        let (camera, (large, small)) = (speaker.source(Source::Camera), CANVAS.beside());
        match share {
            Some((sharer, Share::Screen(screen))) => {
                vec![sharer.view(Some(screen), large), speaker.view(camera, small)]
            }
            Some((_, Share::Slides)) => vec![speaker.view(camera, small)],
            None => vec![speaker.view(camera, CANVAS.whole())],
        }
    }

    fn latest_share<'p>(&mut self, people: &'p [Person]) -> Option<(&'p Person, Share)> {
        let screens = people.iter().filter_map(|one| Some((one.id, Share::Screen(one.source(Source::Screen)?))));
        let current: Vec<_> = screens.chain(self.presenter.map(|id| (id, Share::Slides))).collect();
        self.shares.retain(|share| current.contains(share));
        let new: Vec<_> = current.into_iter().filter(|share| !self.shares.contains(share)).collect();
        self.shares.extend(new);
        // With a spotlight, the hosts have chosen what the public sees, and other attendees can't replace it.
        let has_spotlight = people.iter().any(|one| one.is_spotlighted);
        let counts = |one: &&Person| !has_spotlight || one.is_spotlighted || !one.is_attendee;
        let sharer = |id: ParticipantId| people.iter().find(|one| one.id == id).filter(counts);
        self.shares.iter().rev().find_map(|(id, share)| Some((sharer(*id)?, *share)))
    }

    fn speaker<'p>(
        &mut self,
        people: &'p [Person],
        power: impl Fn(&Person) -> f32,
        time_ms: u64,
    ) -> Option<&'p Person> {
        let has_spotlight = people.iter().any(|one| one.is_spotlighted);
        let candidates = || people.iter().filter(|one| one.is_spotlighted || !has_spotlight);
        let loudest = candidates().max_by(|one, other| power(one).total_cmp(&power(other)))?;
        let Some(current) = candidates().find(|one| Some(one.id) == self.speaker) else {
            if power(loudest) <= SPEECH_POWER {
                return candidates().min_by_key(|one| (one.source(Source::Camera).is_none(), one.sources.is_empty()));
            }
            self.speaker = Some(loudest.id);
            return Some(loudest);
        };
        let since_ms = self.challenger.take().filter(|(id, _)| *id == loudest.id).map_or(time_ms, |(_, since)| since);
        if power(loudest) > SPEECH_POWER.max(ADVANTAGE * power(current)) {
            if time_ms - since_ms >= TAKEOVER_MS {
                self.speaker = Some(loudest.id);
                return Some(loudest);
            }
            self.challenger = Some((loudest.id, since_ms));
        }
        Some(current)
    }
}

#[cfg(test)]
mod tests {
    use plenary_directory::model::{Permission, StageStatus};
    use plenary_directory::state::{Command, MeetingPatch};

    use super::super::tests::cluster::{Cluster, MEETING};
    use super::super::tests::person;
    use super::*;

    fn shown(scene: &mut Scene, people: &[Person], speaking: &str, time_ms: u64) -> Vec<String> {
        let power = |one: &Person| if one.name == speaking { 0.01 } else { 0.0 };
        scene.update(people, power, time_ms).into_iter().map(|view| view.name).collect()
    }

    #[test]
    fn the_picture_follows_speech_but_not_remarks() {
        let (mut scene, people) = (Scene::default(), [person(1, "Ada", &[]), person(2, "Bob", &[Source::Camera])]);
        let steps =
            [("", "Bob"), ("Ada", "Ada"), ("Bob", "Ada"), ("", "Ada"), ("Bob", "Ada"), ("Bob", "Bob"), ("", "Bob")];
        for (second, (speaking, expected)) in (0..).zip(steps) {
            assert_eq!(shown(&mut scene, &people, speaking, second * 1_000), [expected], "second {second}");
        }
        assert_eq!(shown(&mut scene, &people[..1], "", 9_000), ["Ada"]);
        assert!(shown(&mut scene, &[], "", 9_000).is_empty());
    }

    #[test]
    fn the_latest_screen_and_the_spotlight_come_first() {
        let mut people = [person(1, "Ada", &[]), person(2, "Bob", &[Source::Screen])];
        let mut scene = Scene::default();
        assert_eq!(shown(&mut scene, &people, "Ada", 0), ["Bob", "Ada"]);
        people[0].sources.push(Source::Screen);
        assert_eq!(shown(&mut scene, &people, "Ada", 50), ["Ada", "Ada"]);
        people[1].is_spotlighted = true;
        assert_eq!(shown(&mut scene, &people, "Ada", 100), ["Bob", "Bob"], "an attendee's screen needs the spotlight");
        people[0].is_attendee = false;
        assert_eq!(shown(&mut scene, &people, "Ada", 150), ["Ada", "Bob"]);
    }

    #[test]
    fn slides_take_turns_with_screens_and_follow_the_same_rules() {
        let mut people = [person(1, "Ada", &[]), person(2, "Bob", &[Source::Screen])];
        let mut scene = Scene::default();
        let mut shows_slides = |people: &[Person], presents: bool| {
            scene.set_slides(presents.then_some(people[0].id));
            let views = scene.update(people, |_| 0.0, 0);
            let has_room = views.iter().all(|view| view.area == CANVAS.beside().1);
            assert_eq!(scene.shows_slides(), has_room);
            has_room
        };
        assert!(!shows_slides(&people, false));
        assert!(shows_slides(&people, true));
        people[0].sources.push(Source::Screen);
        assert!(!shows_slides(&people, true), "a later screen comes first");
        people[0].sources.clear();
        assert!(shows_slides(&people, true));
        people[1].is_spotlighted = true;
        assert!(!shows_slides(&people, true), "an attendee's slides need the spotlight");
    }

    #[tokio::test]
    async fn a_webinars_attendee_is_streamed_only_while_on_stage() {
        let (cluster, _folders) = Cluster::of_three(5).await;
        let (meeting, participant) = (MEETING, cluster.join_and_agree(1, "Ada").await);
        let patch = MeetingPatch { permissions: [(Permission::SeeAttendees, false)].into(), ..MeetingPatch::default() };
        cluster.run(Command::UpdateMeeting { meeting, patch: patch.into(), expected: None }).await;
        for (stage, streamed) in [(Some(StageStatus::Invited), 0), (Some(StageStatus::Accepted), 1), (None, 0)] {
            cluster.run(Command::SetStage { meeting, participant, stage }).await;
            assert_eq!(people(&cluster.state(), meeting).len(), streamed, "{stage:?}");
        }
    }
}
