//! How each kind of content in the product's list is added, and who may read it. A new kind needs only an arm here.

use plenary_directory::model::{Participant, Role};
pub(crate) use plenary_directory::state::ContentKind as Content;
use plenary_directory::state::{State, allows};
use serde_json::{Value, json};

/// Who may read an entry, besides the assigned hosts. `Facts::may_see` has the exact rules.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Readers {
    /// Those in whose periods it was made.
    Periods,
    /// The same, but later occurrences need not show it to them.
    Occurrence,
    /// Like `Periods`, if they were in its breakout room. Hosts can hide it from newcomers.
    Room,
    /// Those who were there.
    Witnesses,
    /// Witnesses unless it is withheld, the audience of its share, and administrators.
    Playback,
    ActingHosts,
    Administrators,
    Nobody,
}

#[derive(Clone, Copy)]
pub(crate) enum Source {
    Posted(Post),
    Upload,
    Recorder,
    /// The server gathers it about a participant, so it has no marker. `path` lists it for the whole meeting.
    Gathered {
        path: Option<&'static str>,
        exists: fn(&State, &Participant) -> bool,
    },
}

/// The request that adds an entry with a marker.
#[derive(Clone, Copy)]
pub(crate) struct Post {
    pub(crate) path: &'static str,
    pub(crate) body: fn(&str) -> Value,
    /// Whether attendees may send it, unless a permission is denied.
    pub(crate) is_for_attendees: bool,
    /// The `PATCH` after which the entry is no longer shown to those who come later.
    pub(crate) closing: Option<fn() -> Value>,
}

impl Post {
    const fn by_hosts(path: &'static str, body: fn(&str) -> Value) -> Self {
        Self { path, body, is_for_attendees: false, closing: None }
    }

    const fn by_anyone(path: &'static str, body: fn(&str) -> Value) -> Self {
        Self { is_for_attendees: true, ..Self::by_hosts(path, body) }
    }

    const fn closed_by(self, closing: fn() -> Value) -> Self {
        Self { closing: Some(closing), ..self }
    }
}

pub(crate) struct Description {
    pub(crate) readers: Readers,
    pub(crate) source: Source,
    /// The path parameter that takes an entry's id.
    pub(crate) parameter: Option<&'static str>,
}

pub(crate) fn describe(kind: Content) -> Description {
    let posted = |readers, parameter, post| Description { readers, source: Source::Posted(post), parameter };
    let gathered = |readers, path, exists: fn(&State, &Participant) -> bool| Description {
        readers,
        source: Source::Gathered { path, exists },
        parameter: None,
    };
    match kind {
        Content::Chat => {
            posted(Readers::Room, Some("message_id"), Post::by_anyone("/chat", |text| json!({"message": text})))
        }
        Content::Questions => {
            let post = Post::by_anyone("/questions", |text| json!({"text": text}));
            posted(Readers::Occurrence, Some("question_id"), post)
        }
        Content::Polls => {
            let post = Post::by_hosts("/polls", |text| json!({"question": text, "options": ["a", "b"]}));
            posted(Readers::Occurrence, Some("poll_id"), post.closed_by(|| json!({"status": "closed"})))
        }
        Content::Whiteboards => {
            let post = Post::by_anyone("/whiteboards", |text| json!({"name": text}));
            posted(Readers::Periods, Some("whiteboard_id"), post.closed_by(|| json!({"shown": false})))
        }
        Content::Captions => {
            posted(Readers::Witnesses, None, Post::by_hosts("/captions", |text| json!({"captions": [text]})))
        }
        Content::Files => Description { readers: Readers::Room, source: Source::Upload, parameter: Some("file_id") },
        Content::Recordings => {
            Description { readers: Readers::Playback, source: Source::Recorder, parameter: Some("recording_id") }
        }
        // `Item::gist` follows it with its recording.
        Content::Summaries => gathered(Readers::Playback, None, |state, who| {
            state.recordings(who.meeting).any(|one| state.summary(one).is_some())
        }),
        Content::PlannedGroups => gathered(Readers::ActingHosts, Some("/planned-groups"), |state, who| {
            state.planned_groups(who.meeting).next().is_some()
        }),
        Content::Registrations => gathered(Readers::Nobody, Some("/registrations"), |state, who| {
            state.registration_requests(who.meeting).next().is_some()
        }),
        // No request adds them, since they are written over signalling.
        Content::Notes => Description {
            parameter: Some("notes_id"),
            ..gathered(Readers::Room, None, |state, who| state.all_notes(who.meeting).next().is_some())
        },
        Content::Stays => gathered(Readers::Nobody, None, |state, who| !state.stays_of(who).is_empty()),
        Content::Consents => gathered(Readers::ActingHosts, Some("/recordings/consents"), |state, who| {
            state.consent(who.meeting, who.id).is_some()
        }),
        Content::Attendance => {
            gathered(Readers::Nobody, Some("/attendance"), |state, who| !state.attendance_of(who).is_empty())
        }
        Content::Quality => gathered(Readers::Administrators, Some("/quality"), |state, who| {
            !state.quality_of(who.meeting, who.id).is_empty()
        }),
    }
}

impl Source {
    pub(crate) const fn is_for_attendees(self) -> bool {
        match self {
            Self::Posted(post) => post.is_for_attendees,
            Self::Upload => true,
            Self::Recorder | Self::Gathered { .. } => false,
        }
    }
}

#[test]
fn each_kind_declares_the_readers_and_the_limit_that_the_model_expects() {
    for &kind in Content::ALL {
        let Description { readers, source, .. } = describe(kind);
        let is_for_hosts = matches!(readers, Readers::Administrators | Readers::Nobody);
        let is_for_attendees = !is_for_hosts && readers != Readers::ActingHosts;
        assert_eq!(allows(Role::Attendee, kind.readers()), is_for_attendees, "{kind:?}");
        assert_eq!(kind.readers().needs_assigned_role(), is_for_hosts, "{kind:?}");
        assert!(kind.permission().is_some() || !source.is_for_attendees(), "no permission limits {kind:?}");
    }
}
