//! The roster of a large meeting or a webinar, serialised once for all of this node's clients.
//!
//! Clients get the difference between two snapshots instead of each event. That merges a participant's changes, and
//! lets a client follow only the most relevant part. A webinar's attendees follow only the stage.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use plenary_directory::model::{MeetingId, Participant, ParticipantId, Role, RoomId, SourceType, Timestamp, folded};
use plenary_directory::state::{RosterEntry, State};
use plenary_protocol::Member;

/// Converts a record for clients. The flag is set for a guest.
pub(crate) type Describe = fn(&RosterEntry, bool) -> Member;

/// A participant, and their [`Member`] as JSON.
#[derive(Debug)]
pub(crate) struct Listed {
    record: Arc<Participant>,
    json: String,
    /// The name as a search compares it.
    folded: OnceLock<String>,
}

/// Participants by id, which is the order in which they joined.
type List = Arc<[Arc<Listed>]>;

/// The roster at one revision.
#[derive(Debug)]
pub(crate) struct Roster {
    pub(crate) revision: u64,
    pub(super) is_webinar: bool,
    all: List,
    ranking: OnceLock<Ranking>,
    /// The changes since earlier rosters, by their revision.
    changes: Mutex<BTreeMap<u64, Arc<str>>>,
}

/// Indices into a roster.
#[derive(Debug, Default)]
struct Ranking {
    /// The people of each breakout room and of the main room, the most relevant first.
    people: BTreeMap<Option<RoomId>, Vec<usize>>,
    /// The raised hands of each room, in order. Clients count them to show a hand's place.
    hands: BTreeMap<Option<RoomId>, Vec<usize>>,
    hosts: Vec<usize>,
    /// Everyone who is not an attendee.
    panel: Vec<usize>,
    /// The attendees on the stage of a webinar's main room.
    speakers: Vec<usize>,
}

impl Ranking {
    fn new(all: &[Arc<Listed>]) -> Self {
        let mut ranking = Self::default();
        for (index, Listed { record, .. }) in all.iter().map(Arc::as_ref).enumerate() {
            ranking.people.entry(record.room).or_default().push(index);
            ranking.hands.entry(record.room).or_default().extend(record.hand_raised_at.map(|_| index));
            ranking.hosts.extend(record.role.can_moderate().then_some(index));
            if record.role != Role::Attendee {
                ranking.panel.push(index);
            } else if record.is_shown_to(None) {
                ranking.speakers.push(index);
            }
        }
        ranking.people.values_mut().for_each(|people| people.sort_by_cached_key(|index| all[*index].rank()));
        ranking.hands.values_mut().for_each(|hands| hands.sort_by_key(|index| all[*index].record.hand_raised_at));
        ranking
    }
}

impl Listed {
    pub(crate) fn new(record: Arc<Participant>, describe: Describe) -> Arc<Self> {
        let member = describe(&RosterEntry::of(&record), record.is_unverified());
        Arc::new(Self {
            json: serde_json::to_string(&member).expect("a member is plain data"),
            record,
            folded: OnceLock::new(),
        })
    }

    /// Lower is more relevant.
    fn rank(&self) -> (u8, Option<Timestamp>) {
        let one = &self.record;
        let tracks = one.session.as_ref().map_or(&[][..], |session| &session.tracks);
        let sends = |source| tracks.iter().any(|track| track.source.source_type() == source && !track.muted);
        match one.hand_raised_at {
            _ if one.role.can_moderate() || one.role == Role::Presenter => (0, None),
            _ if one.spotlighted_at.is_some() || one.stage.is_some() || sends(SourceType::Screen) => (0, None),
            _ if sends(SourceType::Microphone) => (1, None),
            Some(at) => (2, Some(at)),
            None => (if sends(SourceType::Camera) { 3 } else { 4 }, None),
        }
    }
}

impl Roster {
    /// Serialises only the records that have changed since `before`.
    pub(super) fn new(state: &State, meeting: MeetingId, before: Option<&Self>, describe: Describe) -> Self {
        let mut known = before.map_or(&[][..], |before| &before.all).iter().peekable();
        let list = |record: &Arc<Participant>| {
            while known.next_if(|one| !Arc::ptr_eq(&one.record, record) && one.record.id <= record.id).is_some() {}
            let same = known.next_if(|one| Arc::ptr_eq(&one.record, record));
            same.map_or_else(|| Listed::new(Arc::clone(record), describe), Arc::clone)
        };
        let all = state.roster_records(meeting).map(list).collect();
        let (revision, is_webinar) = (state.revision(), state.is_webinar(meeting));
        Self { revision, is_webinar, all, ranking: OnceLock::new(), changes: Mutex::default() }
    }

    fn find(&self, id: ParticipantId) -> Option<&Arc<Listed>> {
        self.all.get(self.all.binary_search_by_key(&id, |one| one.record.id).ok()?)
    }

    fn ranking(&self) -> &Ranking {
        self.ranking.get_or_init(|| Ranking::new(&self.all))
    }

    /// The number of participants in the room of `own`, which may be newer than this roster.
    fn room_size(&self, own: Option<&Participant>) -> usize {
        let room = own.and_then(|own| own.room);
        let is_new = own.is_some_and(|own| self.find(own.id).is_none_or(|known| known.record.room != room));
        self.ranking().people.get(&room).map_or(0, Vec::len) + usize::from(is_new)
    }

    /// `own`, and the participants who are most relevant to them or match their `search`.
    fn part(&self, limit: usize, search: Option<&str>, own: Option<&Arc<Listed>>) -> List {
        let indices = if limit < self.all.len() {
            let (Ranking { people, hands, hosts, .. }, room) = (self.ranking(), own.and_then(|own| own.record.room));
            let lists = [people.get(&room), hands.get(&room), Some(hosts)];
            let has = |one: &Listed, text: &str| {
                let name = one.folded.get_or_init(|| folded(&one.record.name));
                text.split_whitespace().all(|word| name.contains(word))
            };
            let found =
                search.into_iter().flat_map(|text| (0..self.all.len()).filter(move |at| has(&self.all[*at], text)));
            lists
                .into_iter()
                .flatten()
                .flat_map(|list| list.iter().take(limit))
                .copied()
                .chain(found.take(limit))
                .collect()
        } else {
            (0..self.all.len()).collect()
        };
        self.list(indices, own)
    }

    /// `own`, and those whom a webinar shows to this attendee or viewer: see [`Participant::is_shown_to`].
    fn stage(&self, own: Option<&Arc<Listed>>) -> List {
        let Ranking { people, panel, speakers, .. } = self.ranking();
        let room = own.and_then(|own| own.record.room);
        let attendees = if room.is_some() { people.get(&room) } else { Some(speakers) };
        self.list(panel.iter().chain(attendees.into_iter().flatten()).copied().collect(), own)
    }

    fn list(&self, mut indices: Vec<usize>, own: Option<&Arc<Listed>>) -> List {
        indices.sort_unstable();
        indices.dedup();
        let mut part: Vec<_> = indices.into_iter().map(|index| Arc::clone(&self.all[index])).collect();
        if let Some(own) = own {
            match part.binary_search_by_key(&own.record.id, |one| one.record.id) {
                Ok(at) => part[at] = Arc::clone(own),
                Err(at) => part.insert(at, Arc::clone(own)),
            }
        }
        part.into()
    }
}

/// What one client knows of a [`Roster`].
#[derive(Debug)]
pub(crate) struct RosterView {
    roster: Arc<Roster>,
    me: ParticipantId,
    /// The client's own record and its revision. After a join, it is newer than `roster`.
    own: (u64, Option<Arc<Listed>>),
    /// What was last sent, with the revision of its roster if it is all of it.
    sent: Option<(List, Option<u64>)>,
    sent_total: Option<u32>,
}

impl RosterView {
    pub(crate) fn new(roster: Arc<Roster>, me: ParticipantId) -> Self {
        Self { own: (roster.revision, roster.find(me).cloned()), roster, me, sent: None, sent_total: None }
    }

    pub(super) fn with_own(self, revision: u64, own: Option<Arc<Listed>>) -> Self {
        if revision > self.own.0 { Self { own: (revision, own), ..self } } else { self }
    }

    pub(crate) fn advance(&mut self, roster: &Arc<Roster>) {
        if roster.revision > self.roster.revision {
            self.roster = Arc::clone(roster);
        }
        if roster.revision >= self.own.0 {
            self.own = (roster.revision, roster.find(self.me).cloned());
        }
    }

    pub(crate) fn is_webinar(&self) -> bool {
        self.roster.is_webinar
    }

    /// Whether the client is shown only the stage.
    pub(crate) fn is_restricted(&self) -> bool {
        self.is_webinar() && self.own.1.as_ref().is_none_or(|own| own.record.role == Role::Attendee)
    }

    /// The participants whom the client knows.
    pub(crate) fn sent_ids(&self) -> impl Iterator<Item = ParticipantId> {
        self.sent.iter().flat_map(|(list, _)| list.iter()).map(|one| one.record.id)
    }

    /// The elements of `joined.roster` as JSON, and `joined.total`.
    pub(crate) fn open(&mut self, limit: Option<u32>) -> (String, Option<u32>) {
        let list = self.select(limit, None);
        (list.iter().map(|one| one.json.as_str()).collect::<Vec<_>>().join(","), self.sent_total)
    }

    /// The `roster` push that brings the client up to date, as JSON; `None` if it is.
    pub(crate) fn push(&mut self, limit: Option<u32>, search: Option<&str>, revision: u64) -> Option<Arc<str>> {
        let (before, total_before) = (self.sent.take(), self.sent_total);
        let list = self.select(limit, search);
        let changes = match &before {
            Some((before, Some(of))) if Arc::ptr_eq(&list, &self.roster.all) => {
                Arc::clone(self.roster.changes.lock().entry(*of).or_insert_with(|| difference(before, &list)))
            }
            Some((before, _)) => difference(before, &list),
            None => difference(&[], &list),
        };
        let (reset, revision) = (before.is_none(), revision.max(self.roster.revision));
        (reset || !changes.is_empty() || total_before != self.sent_total).then(|| {
            let total = self.sent_total.map(|total| format!(r#","total":{total}"#)).unwrap_or_default();
            format!(r#"{{"type":"roster","revision":{revision},"reset":{reset},"changes":[{changes}]{total}}}"#).into()
        })
    }

    /// Chooses the participants to send, and records them as sent.
    fn select(&mut self, limit: Option<u32>, search: Option<&str>) -> List {
        let (roster, (own_revision, own)) = (&self.roster, &self.own);
        if self.is_restricted() {
            // There is no total, because it would change with every join.
            let list = roster.stage(own.as_ref());
            (self.sent, self.sent_total) = (Some((Arc::clone(&list), None)), None);
            return list;
        }
        let limit = limit.map_or(usize::MAX, |limit| limit as usize);
        let is_whole = limit >= roster.all.len() && *own_revision <= roster.revision;
        let list = if is_whole { Arc::clone(&roster.all) } else { roster.part(limit, search, own.as_ref()) };
        let total = roster.all.len() + usize::from(own.is_some() && roster.find(self.me).is_none());
        let room_size = (total > list.len()).then(|| roster.room_size(own.as_ref().map(|own| &*own.record)));
        self.sent_total = room_size.and_then(|size| size.try_into().ok());
        self.sent = Some((Arc::clone(&list), is_whole.then_some(roster.revision)));
        list
    }
}

/// The [`plenary_protocol::RosterChange`]s between two lists, as the elements of a JSON array.
fn difference(mut old: &[Arc<Listed>], mut new: &[Arc<Listed>]) -> Arc<str> {
    let mut changes = Vec::new();
    loop {
        let order = match (old.first(), new.first()) {
            (Some(one), Some(other)) if Arc::ptr_eq(one, other) => Ordering::Equal,
            (Some(one), Some(other)) => one.record.id.cmp(&other.record.id),
            (Some(_), None) => Ordering::Less,
            (None, Some(_)) => Ordering::Greater,
            (None, None) => return changes.join(",").into(),
        };
        if order.is_lt() {
            changes.push(format!(r#"{{"change":"left","id":"{}"}}"#, old[0].record.id));
        } else if order.is_gt() || !Arc::ptr_eq(&old[0].record, &new[0].record) {
            // Even if the JSON is the same: LiveKit's sessions then read what it lacks, such as permissions.
            changes.push(format!(r#"{{"change":"set","member":{}}}"#, new[0].json));
        }
        (old, new) = (&old[usize::from(order.is_le())..], &new[usize::from(order.is_ge())..]);
    }
}
