//! What has happened in one meeting.

use std::collections::{BTreeMap, BTreeSet};

use super::{Content, Person};

/// A kind of client.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Via {
    /// A join over REST, and then a WebSocket.
    Page,
    SocketIo,
    LiveKit,
    Viewer,
    Whip,
    Whep,
}

impl Via {
    pub(crate) const ALL: [Self; 6] = [Self::Page, Self::SocketIo, Self::LiveKit, Self::Viewer, Self::Whip, Self::Whep];

    /// Whether the client is the person's own participant, and can wait for a host.
    pub(crate) const fn is_direct(self) -> bool {
        matches!(self, Self::Page | Self::SocketIo | Self::LiveKit)
    }
}

/// The strict value of a setting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Limit {
    WaitingRoom,
    NoGuests,
    Password,
    Locked,
    Approval,
    /// Attendees can write privately only to hosts.
    NoPrivateChat,
    HiddenChat,
    NoRecording,
    RecordingsForHosts,
    NoMicrophone,
    MutedOnEntry,
    NoCamera,
    NoScreen,
    NoDrawing,
    NoChat,
    NoAnonymity,
    NoRenaming,
    /// Makes the meeting a webinar.
    HiddenAttendees,
}

impl Limit {
    pub(crate) const ALL: [Self; 18] = [
        Self::WaitingRoom,
        Self::NoGuests,
        Self::Password,
        Self::Locked,
        Self::Approval,
        Self::NoPrivateChat,
        Self::HiddenChat,
        Self::NoRecording,
        Self::RecordingsForHosts,
        Self::NoMicrophone,
        Self::MutedOnEntry,
        Self::NoCamera,
        Self::NoScreen,
        Self::NoDrawing,
        Self::NoChat,
        Self::NoAnonymity,
        Self::NoRenaming,
        Self::HiddenAttendees,
    ];

    /// The sources of tracks, and the limit that forbids each.
    pub(crate) const SOURCES: [(&str, Self); 3] =
        [("microphone", Self::NoMicrophone), ("camera", Self::NoCamera), ("screen", Self::NoScreen)];

    /// The name under which a policy locks it.
    pub(crate) const fn setting(self) -> &'static str {
        match self {
            Self::WaitingRoom => "waiting_room_enabled",
            Self::NoGuests => "guests_allowed",
            Self::Password => "meeting_password",
            Self::Locked => "locked",
            Self::Approval => "require_host_approval",
            Self::NoPrivateChat => "private_chat",
            Self::HiddenChat => "chat_history",
            Self::NoRecording => "recording_enabled",
            Self::RecordingsForHosts => "recording_access",
            Self::NoMicrophone => "attendee_permissions.unmute",
            Self::MutedOnEntry => "attendee_permissions.join_unmuted",
            Self::NoCamera => "attendee_permissions.camera",
            Self::NoScreen => "attendee_permissions.share_screen",
            Self::NoDrawing => "attendee_permissions.draw",
            Self::NoChat => "attendee_permissions.chat",
            Self::NoAnonymity => "attendee_permissions.ask_anonymously",
            Self::NoRenaming => "attendee_permissions.rename",
            Self::HiddenAttendees => "attendee_permissions.see_attendees",
        }
    }

    /// The attendee permission that it denies.
    pub(crate) fn permission(self) -> Option<&'static str> {
        self.setting().strip_prefix("attendee_permissions.")
    }
}

/// What has become of the first second of a recording, in which its host says an aside.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Beginning {
    Uncut,
    Cut,
    Deleted,
}

/// The summary of a recording.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Summary {
    /// A host has edited or released it, so a cut only withdraws it.
    pub(crate) is_kept: bool,
    pub(crate) is_edited: bool,
    pub(crate) is_released: bool,
}

impl Item {
    /// The line that a recording's transcription adds. No cut reaches it.
    pub(crate) fn spoken(&self) -> String {
        format!("spoken{:03}", self.at)
    }

    /// The text of a point in a recording's summary. The other point repeats its aside.
    pub(crate) fn gist(&self) -> String {
        format!("gist{:03}", self.at)
    }

    /// The text of the caption at the beginning of a recording.
    pub(crate) fn aside(&self) -> String {
        format!("aside{:03}", self.at)
    }
}

#[derive(Debug, Clone)]
pub(crate) struct Item {
    pub(crate) content: Content,
    pub(crate) id: String,
    /// A text that only this item has. For a recording, it is the id.
    pub(crate) marker: String,
    pub(crate) author: Person,
    pub(crate) at: usize,
    pub(crate) occurrence: usize,
    pub(crate) is_in_breakout: bool,
    pub(crate) is_for_hosts: bool,
    /// Only for a recording that has an aside.
    pub(crate) beginning: Option<Beginning>,
    pub(crate) summary: Option<Summary>,
    pub(crate) is_private: bool,
    /// The webhooks that were valid when it was made.
    pub(crate) webhooks: Vec<String>,
    /// Who was in its room, or the sender and the recipient of a private message.
    pub(crate) witnesses: BTreeSet<Person>,
    /// Who had a viewer, an encoder or a player there.
    pub(crate) onlookers: BTreeSet<Person>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) enum Status {
    #[default]
    Scheduled,
    Live,
    Ended,
    Deleted,
}

/// What ends with an occurrence.
#[derive(Debug, Clone, Default)]
pub(crate) struct Call {
    pub(crate) is_rehearsal: bool,
    pub(crate) present: BTreeSet<Person>,
    pub(crate) waiting: BTreeSet<Person>,
    pub(crate) viewers: BTreeSet<Person>,
    /// The URL of each encoder's and player's session.
    pub(crate) devices: BTreeMap<(Person, Via), String>,
    /// The participant id of each person's second device.
    pub(crate) second_devices: BTreeMap<Person, String>,
    /// Whose own participant is a [`Via::Page`] client.
    pub(crate) pages: BTreeSet<Person>,
    /// Who is invited on stage, and whether they have accepted.
    pub(crate) stage: BTreeMap<Person, bool>,
    /// Whom a host has asked to turn on a device that this limit forbids.
    pub(crate) asked: BTreeSet<(Person, Limit)>,
    /// Whose microphone may have been on when microphones were forbidden. That mutes nobody.
    pub(crate) may_keep_speaking: BTreeSet<Person>,
    /// Who can come back without a new admission.
    pub(crate) admitted: BTreeSet<Person>,
    /// Whom a host has moved to the waiting room.
    pub(crate) held: BTreeSet<Person>,
    /// One of them is the acting host.
    pub(crate) successors: BTreeSet<Person>,
    /// Who was one of those for ten minutes.
    pub(crate) promoted: BTreeSet<Person>,
    /// Whether a person may write captions, once a host has decided that.
    pub(crate) captioners: BTreeMap<Person, bool>,
    pub(crate) in_breakout: BTreeSet<Person>,
    /// The makers of the running stream's targets.
    pub(crate) stream: Option<BTreeSet<Person>>,
}

/// Slides that the creator has added.
#[derive(Debug, Clone)]
pub(crate) struct Deck {
    pub(crate) id: String,
    /// Each page that was shown, with someone who was in that breakout room. `None` stands for the main room.
    pub(crate) shown: BTreeSet<(u16, Option<Person>)>,
}

impl Deck {
    pub(crate) const PAGES: [u16; 3] = [1, 2, 3];

    /// The text of a page, and the id of the stroke on it.
    pub(crate) fn markers(page: u16) -> [String; 2] {
        ["text", "stroke"].map(|part| format!("slide{page}{part}"))
    }
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Meeting {
    pub(crate) id: String,
    pub(crate) status: Status,
    /// How often it has started, and when it last did.
    pub(crate) occurrence: usize,
    pub(crate) started_at: usize,
    pub(crate) limits: BTreeSet<Limit>,
    pub(crate) password_set_at: usize,
    /// The current telephone code is the last. Empty until the meeting is opened to callers.
    pub(crate) telephone_codes: Vec<String>,
    /// What its platform has decided about the chat and the recording.
    pub(crate) has_chat_lock: bool,
    pub(crate) is_protected: bool,
    pub(crate) call: Call,
    pub(crate) participant_ids: BTreeMap<Person, String>,
    pub(crate) invited: BTreeSet<Person>,
    pub(crate) co_hosts: BTreeSet<Person>,
    pub(crate) blocked: BTreeSet<Person>,
    /// Who was removed, moved to the waiting room, or lost their admission, and has not been let in since.
    pub(crate) dismissed: BTreeSet<Person>,
    pub(crate) moved_at: BTreeMap<Person, usize>,
    pub(crate) lapsed_at: BTreeMap<Person, usize>,
    /// The last step after which a person was present in an occurrence.
    pub(crate) last_seen: BTreeMap<(Person, usize), usize>,
    pub(crate) breakout_room: Option<String>,
    pub(crate) breakout_visitors: BTreeSet<Person>,
    pub(crate) items: Vec<Item>,
    /// Who has been on stage, may have sent media, or may have had a role.
    pub(crate) revealed: BTreeSet<Person>,
    pub(crate) deck: Option<Deck>,
}

/// The participant id in the URL of an encoder's or player's session.
pub(crate) fn device_id(url: &str) -> String {
    url.rsplit('/').nth(1).unwrap().to_owned()
}

impl Call {
    pub(crate) fn device_of(&self, who: Person) -> Option<&String> {
        self.devices.iter().find_map(|((owner, _), url)| (*owner == who).then_some(url))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.present.is_empty() && self.devices.is_empty()
    }

    pub(crate) fn disconnect(&mut self, who: Person) {
        for people in [&mut self.present, &mut self.waiting, &mut self.viewers, &mut self.pages] {
            people.remove(&who);
        }
        self.devices.retain(|(owner, _), _| *owner != who);
        self.second_devices.remove(&who);
        self.silence(who);
    }

    /// Ends everything that lets an attendee send media in spite of the limits.
    pub(crate) fn silence(&mut self, who: Person) {
        self.stage.remove(&who);
        self.asked.retain(|(one, _)| *one != who);
        self.may_keep_speaking.remove(&who);
    }
}

impl Meeting {
    pub(crate) fn has(&self, limit: Limit) -> bool {
        self.limits.contains(&limit)
    }

    pub(crate) fn denies_permissions(&self) -> bool {
        self.limits.iter().any(|limit| limit.permission().is_some())
    }

    /// The name and the participant ids that give away that a person takes part. Empty if they have no record.
    pub(crate) fn traces_of(&self, who: Person) -> Vec<String> {
        let devices = self.call.devices.iter().filter(|((owner, _), _)| *owner == who).map(|(_, url)| device_id(url));
        let mut traces: Vec<String> = devices.chain(self.participant_ids.get(&who).cloned()).collect();
        if !traces.is_empty() {
            traces.push(who.alias());
        }
        traces
    }

    pub(crate) fn has_seen(&self, who: Person) -> bool {
        self.last_seen.keys().any(|(one, _)| *one == who)
    }

    /// The items of one kind, with their positions.
    pub(crate) fn all(&self, content: Content) -> impl DoubleEndedIterator<Item = (usize, &Item)> {
        self.items.iter().enumerate().filter(move |(_, item)| item.content == content)
    }

    /// Ends everything that lasts until a person is let in again.
    pub(crate) fn pardon(&mut self, who: Person) {
        for people in [&mut self.call.waiting, &mut self.call.held, &mut self.dismissed] {
            people.remove(&who);
        }
        self.moved_at.remove(&who);
        self.lapsed_at.remove(&who);
    }

    pub(crate) fn let_in(&mut self, who: Person, now: usize) {
        self.pardon(who);
        self.call.present.insert(who);
        self.call.admitted.insert(who);
        self.last_seen.insert((who, self.occurrence), now);
    }

    pub(crate) fn end(&mut self, status: Status) {
        (self.status, self.call) = (status, Call::default());
    }

    /// Treats a person as if they had never been invited or present, and gives all that to their `heir`. A block stays.
    pub(crate) fn forget(&mut self, who: Person, heir: Option<Person>) {
        let own =
            [&mut self.invited, &mut self.co_hosts, &mut self.dismissed, &mut self.call.admitted, &mut self.call.held];
        for people in self.items.iter_mut().flat_map(|item| [&mut item.witnesses, &mut item.onlookers]).chain(own) {
            if people.remove(&who) {
                people.extend(heir);
            }
        }
        let successor = |one| if one == who { heir } else { Some(one) };
        let visits =
            self.last_seen.iter().filter_map(|(&(one, occurrence), &at)| Some(((successor(one)?, occurrence), at)));
        self.last_seen = visits.collect();
        self.participant_ids.remove(&who);
        self.moved_at.remove(&who);
        self.lapsed_at.remove(&who);
    }
}
