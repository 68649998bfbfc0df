//! Decides who and what a stream shows.

use plenary_directory::model::{DuplicateNames, MeetingId, MeetingStatus, Participant, ParticipantId, Source};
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
    /// In the order in which they were shared.
    screens: Vec<(ParticipantId, Source)>,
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
            is_spotlighted: one.spotlighted_at.is_some(),
        }
    };
    state.connected(meeting).filter(|one| one.room.is_none() && state.may_stream(meeting, one.id)).map(person).collect()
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
    /// The latest screen with the active speaker beside it, or else the active speaker alone.
    pub(super) fn update(&mut self, people: &[Person], power: impl Fn(&Person) -> f32, time_ms: u64) -> Vec<View> {
        let Some(speaker) = self.speaker(people, power, time_ms) else { return Vec::new() };
        let shared: Vec<_> = people.iter().filter_map(|one| Some((one.id, one.source(Source::Screen)?))).collect();
        self.screens.retain(|screen| shared.contains(screen));
        let new: Vec<_> = shared.into_iter().filter(|screen| !self.screens.contains(screen)).collect();
        self.screens.extend(new);
        let (camera, (large, small)) = (speaker.source(Source::Camera), CANVAS.beside());
        match self.screens.last().and_then(|(id, source)| Some((people.iter().find(|one| one.id == *id)?, *source))) {
            Some((presenter, screen)) => vec![presenter.view(Some(screen), large), speaker.view(camera, small)],
            None => vec![speaker.view(camera, CANVAS.whole())],
        }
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
        people[1].is_spotlighted = true;
        assert_eq!(shown(&mut scene, &people, "Ada", 100), ["Ada", "Bob"]);
    }
}
