//! What the lists have in common: the order of their entries, the search, and the recordings that a user may see.

use std::fmt;
use std::str::FromStr;

use plenary_directory::model::{Meeting, MeetingType, Recording, RecordingStatus, Timestamp, folded};
use plenary_directory::state::{Participation, State};
use uuid::Uuid;

use crate::auth::User;
use crate::auth::credential::Credential;
use crate::features::accounts::names::display_name;
use crate::features::recordings::shares::admits;
use crate::http::fields::Fields;

/// The default number of entries on a page.
pub(super) const DEFAULT_LIMIT: usize = 50;

/// The place of an entry in a list, and therefore a cursor: its time, and an id that orders entries of the same time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Position(pub(super) Timestamp, pub(super) Uuid);

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}_{}", self.0.millis(), self.1.simple())
    }
}

impl FromStr for Position {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let (millis, id) = text.split_once('_').ok_or(())?;
        Ok(Self(Timestamp::from_millis(millis.parse().map_err(drop)?), id.parse().map_err(drop)?))
    }
}

/// The words of a search. Letter case and diacritics are ignored.
#[derive(Debug)]
pub(super) struct Words(Vec<String>);

impl Words {
    pub(super) fn read(fields: &mut Fields<'_>, about: &'static str) -> Self {
        fields.about("q", about);
        let text = folded(&fields.text("q", 0..=200).unwrap_or_default());
        Self(text.split_whitespace().map(str::to_owned).collect())
    }

    /// Whether each word is part of the meeting's name, its creator's name, or one other text.
    pub(super) fn are_in(&self, state: &State, meeting: &Meeting, other: &str) -> bool {
        self.0.is_empty() || {
            let creator = display_name(state, &meeting.tenant, &meeting.creator).unwrap_or_default();
            let texts = [meeting.name.as_str(), creator.as_str(), other].map(folded);
            self.0.iter().all(|word| texts.iter().any(|text| text.contains(word)))
        }
    }
}

/// The part of a user in one of their meetings, with the recordings that they may see without sharing.
pub(super) fn part_in<'s>(state: &'s State, meeting: &Meeting, user: &User) -> Participation<'s> {
    let standing = user.standing(state, meeting);
    let mut part = state.participation(meeting, &user.id, standing.email(), standing.is_invited());
    if user.is_admin() {
        part.recordings = state.recordings(meeting.id).collect();
    } else if part.is_outsider && (meeting.waiting_room_enabled || meeting.require_host_approval) {
        // They have no access until a host admits them again.
        part.recordings.clear();
    }
    part
}

/// Whether a user only visited earlier occurrences of a series, and has no access until a host admits them again.
pub(crate) fn awaits_admission(state: &State, meeting: &Meeting, user: &User) -> bool {
    meeting.meeting_type == MeetingType::Recurring
        && (meeting.waiting_room_enabled || meeting.require_host_approval)
        && part_in(state, meeting, user).is_outsider
}

/// Whether a recording can be played by a user because it is shared with them.
pub(super) fn is_shared_with(
    state: &State,
    meeting: &Meeting,
    recording: &Recording,
    user: &User,
    now: Timestamp,
) -> bool {
    let share = state.recording_share(recording.meeting, recording.id);
    let share = share.filter(|share| Credential::Share(share, recording, meeting).check(state, now).is_ok());
    recording.status == RecordingStatus::Ready && share.is_some_and(|share| admits(state, meeting, share, user))
}
