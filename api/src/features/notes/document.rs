//! A node's copy of open notes. It has the edits that are not stored yet, and of the others only their ids.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use plenary_directory::model::{MeetingId, NotesId, ParticipantId};
use plenary_directory::state::{NOTES_BYTES_MAX, NotesRejection, Rejection, State, StoredEdit};
use tokio::sync::watch;
use tokio::time::Instant;

use super::authors::{Originals, attribute};
use super::known::Known;
use super::piece::{Id, Item, Piece};
use super::update::{self, Invalid, UNITS_MAX};

/// How long the edits of another node's clients may stay unstored, before this node assumes that it has failed.
const TAKEOVER: Duration = Duration::from_millis(2_500);

/// The size of the edits in one log entry, which must fit into 32 KiB.
const ENTRY_BYTES: usize = 29 * 1024;

/// The size of the stored edits that a client gets at once.
const MESSAGE_BYTES: u32 = 128 * 1024;

/// The maximum number of Yjs client ids in a document. Each page that is loaded and typed in takes one.
const CLIENTS_MAX: usize = 10_000;

/// The maximum number of line breaks, with deleted ones. Each reader's browser lays out every line.
const LINE_BREAKS_MAX: usize = 20_000;

/// A participant has 2^20 client ids.
const CLIENT_BITS: u32 = 20;

/// Why an edit is refused.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum EditError {
    Invalid(Invalid),
    /// It builds on something that this node does not have.
    Behind,
    Rejected(Rejection),
}

#[derive(Debug)]
pub(super) struct Document {
    pub(super) meeting: MeetingId,
    pub(super) id: NotesId,
    stored: Known,
    /// The first id that each client has in a stored batch, and the batch's number.
    batch_starts: BTreeMap<Id, u32>,
    /// What is stored or in `unstored`.
    known: Known,
    /// Each piece comes after those that it builds on.
    unstored: Vec<Unstored>,
    unstored_bytes: usize,
    /// The number of pieces that were ever in `unstored`.
    accepted: u64,
    /// The last batch that was read from the directory.
    batch: u32,
    erasures: u32,
    pub(super) is_storing: bool,
    /// Whether the directory takes no more edits. Clients must then open the notes again, and so learn why.
    pub(super) is_void: bool,
    pub(super) changed: watch::Sender<()>,
}

#[derive(Debug)]
struct Unstored {
    number: u64,
    author: ParticipantId,
    due_at: Instant,
    piece: Piece,
}

/// How much of a document a client has got.
#[derive(Debug, Default)]
pub(super) struct Cursor {
    batch: u32,
    erasures: u32,
    piece: u64,
}

/// The first Yjs client id of a participant. It is made of the random end of their id, so that every node knows whose
/// an insertion is.
pub(super) fn first_client_id(participant: ParticipantId) -> u64 {
    (participant.uuid().as_u64_pair().1 & u64::from(u32::MAX)) << CLIENT_BITS
}

pub(super) fn pieces_of(edits: &[StoredEdit]) -> Vec<Piece> {
    edits.iter().flat_map(|edit| update::decode(&edit.update)).flatten().collect()
}

impl Document {
    pub(super) fn load(state: &State, meeting: MeetingId, id: NotesId) -> Self {
        let mut document = Self {
            meeting,
            id,
            stored: Known::default(),
            batch_starts: BTreeMap::new(),
            known: Known::default(),
            unstored: Vec::new(),
            unstored_bytes: 0,
            accepted: 0,
            batch: 0,
            erasures: 0,
            is_storing: false,
            is_void: false,
            changed: watch::Sender::default(),
        };
        document.follow(state);
        document
    }

    /// Reads what the directory has stored or erased since the last call.
    pub(super) fn follow(&mut self, state: &State) {
        let Some(notes) = state.notes(self.meeting, self.id) else { return self.void() };
        let before = (self.batch, self.erasures);
        if notes.erasures > self.erasures {
            (self.batch, self.erasures) = (0, notes.erasures);
        }
        for (number, edits) in state.edits_of(self.id, self.batch) {
            let new = self.stored.take(pieces_of(edits));
            for piece in &new {
                if let Piece::Insert(item) = piece
                    && self.batch_of(item.id) != Some(number)
                {
                    self.batch_starts.insert(item.id, number);
                }
            }
            self.known.take(new);
            self.batch = number;
        }
        if (self.batch, self.erasures) != before {
            self.unstored.retain(|one| !self.stored.has(&one.piece));
            self.unstored_bytes = self.unstored.iter().map(|one| one.piece.size()).sum();
            self.changed.send_replace(());
        }
    }

    /// The batch that has a stored id.
    fn batch_of(&self, id: Id) -> Option<u32> {
        self.batch_starts.range(id.at(0)..=id).next_back().map(|(_, number)| *number)
    }

    /// The pieces of a batch, or else those that are not stored, with their authors. Erased people's are left out.
    fn authored(&self, state: &State, batch: Option<u32>) -> Vec<(ParticipantId, Piece)> {
        let Some(batch) = batch else {
            return self.unstored.iter().map(|one| (one.author, one.piece.clone())).collect();
        };
        let edits = state.edits_of(self.id, batch - 1).take(1).flat_map(|(_, edits)| edits);
        let edits = edits.filter_map(|edit| Some((edit.author?, pieces_of(std::slice::from_ref(edit)))));
        edits.flat_map(|(author, pieces)| pieces.into_iter().map(move |piece| (author, piece))).collect()
    }

    pub(super) const fn erasures(&self) -> u32 {
        self.erasures
    }

    pub(super) fn void(&mut self) {
        self.is_void = true;
        self.changed.send_replace(());
    }

    /// Takes an edit of a client on this node, either whole or not at all, and returns its new pieces.
    pub(super) fn edit(
        &mut self,
        state: &State,
        author: ParticipantId,
        mut pieces: Vec<Piece>,
        fill_gaps: bool,
    ) -> Result<Vec<Piece>, EditError> {
        let own = first_client_id(author) >> CLIENT_BITS;
        pieces
            .retain(|piece| fill_gaps || !matches!(piece, Piece::Insert(item) if item.id.client >> CLIENT_BITS != own));
        let (new, is_complete) = self.known.order(pieces, |piece| piece);
        if !is_complete {
            return Err(EditError::Behind);
        }
        let items = new.iter().filter_map(|piece| if let Piece::Insert(item) = piece { Some(item) } else { None });
        let units = items.clone().map(|item| item.len()).fold(self.known.units(), u32::saturating_add);
        let line_breaks = self.known.line_breaks() + items.clone().map(Item::line_breaks).sum::<usize>();
        let clients: BTreeSet<u64> = items.map(|item| item.id.client).filter(|id| self.known.clock(*id) == 0).collect();
        let stored_bytes = state.notes(self.meeting, self.id).map_or(0, |notes| notes.bytes as usize);
        let bytes = new.iter().map(Piece::size).fold(self.unstored_bytes, usize::saturating_add);
        let is_full = units > UNITS_MAX
            || line_breaks > LINE_BREAKS_MAX
            || self.known.next_ids().len() + clients.len() > CLIENTS_MAX
            || bytes.saturating_add(stored_bytes) > NOTES_BYTES_MAX as usize;
        if is_full && !new.is_empty() {
            return Err(EditError::Rejected(NotesRejection::Full.into()));
        }
        Ok(self.accept(state, author, new, Instant::now()))
    }

    /// Takes the edit of another node's client. If it comes too early, it is left to arrive through the directory.
    pub(super) fn receive(&mut self, state: &State, author: ParticipantId, pieces: Vec<Piece>) {
        let (new, _) = self.known.order(pieces, |piece| piece);
        self.accept(state, author, new, Instant::now() + TAKEOVER);
    }

    fn accept(&mut self, state: &State, editor: ParticipantId, ordered: Vec<Piece>, due_at: Instant) -> Vec<Piece> {
        let new: Vec<Piece> = ordered.into_iter().map(|piece| self.known.add(piece)).collect();
        let (mut originals, mut copying) = (Originals::default(), None);
        let mut deleted = |id: Id| {
            self.known.deleted_until(id)?;
            let batch = self.batch_of(id).filter(|_| id.clock < self.stored.clock(id.client));
            originals.find(id, batch, || self.authored(state, batch))
        };
        let parts: Vec<_> = new.iter().flat_map(|piece| attribute(piece, editor, &mut copying, &mut deleted)).collect();
        for (author, piece) in parts {
            self.accepted += 1;
            self.unstored_bytes += piece.size();
            self.unstored.push(Unstored { number: self.accepted, author, due_at, piece });
        }
        if !new.is_empty() {
            self.changed.send_replace(());
        }
        new
    }

    pub(super) const fn accepted(&self) -> u64 {
        self.accepted
    }

    /// Whether the first `accepted` pieces are stored.
    pub(super) fn has_stored(&self, accepted: u64) -> bool {
        self.unstored.first().is_none_or(|one| one.number > accepted)
    }

    pub(super) const fn has_unstored(&self) -> bool {
        !self.unstored.is_empty()
    }

    /// The log entries for the edits that are due at a time. An edit waits until all that it builds on is stored or
    /// due, so that no stored edit can depend on a lost one.
    pub(super) fn due(&self, now: Instant) -> Vec<Vec<StoredEdit>> {
        let due: Vec<&Unstored> = self.unstored.iter().filter(|one| one.due_at <= now).collect();
        let (ordered, _) = self.stored.order(due, |one| &one.piece);
        let (mut entries, mut bytes) = (Vec::<BTreeMap<ParticipantId, Vec<Piece>>>::new(), ENTRY_BYTES);
        for one in ordered {
            bytes += one.piece.size();
            if bytes > ENTRY_BYTES {
                entries.push(BTreeMap::new());
                bytes = one.piece.size();
            }
            entries.last_mut().expect("one was pushed").entry(one.author).or_default().push(one.piece.clone());
        }
        let stored = |(author, pieces): (ParticipantId, Vec<Piece>)| {
            let (erased, update) = (update::encode(pieces.iter().flat_map(Piece::erased)), update::encode(pieces));
            let erased = if erased == update { Vec::new() } else { erased };
            StoredEdit { author: Some(author), update: update.into(), erased: erased.into() }
        };
        entries.into_iter().map(|entry| entry.into_iter().map(stored).collect()).collect()
    }

    /// The next update for a client, and whether it then has everything. A client gets most edits twice: before and
    /// after they are stored.
    pub(super) fn news(&self, state: &State, cursor: &mut Cursor) -> (Option<Vec<u8>>, bool) {
        if cursor.erasures != self.erasures {
            *cursor = Cursor { erasures: self.erasures, ..Cursor::default() };
        }
        let (mut pieces, mut bytes) = (Vec::new(), 0);
        for (number, edits) in state.edits_of(self.id, cursor.batch).take_while(|(number, _)| *number <= self.batch) {
            pieces.extend(pieces_of(edits));
            cursor.batch = number;
            bytes += edits.iter().map(StoredEdit::size).sum::<u32>();
            if bytes >= MESSAGE_BYTES {
                break;
            }
        }
        let is_complete = cursor.batch == self.batch;
        if is_complete {
            let unsent = self.unstored.partition_point(|one| one.number <= cursor.piece);
            pieces.extend(self.unstored[unsent..].iter().map(|one| one.piece.clone()));
            cursor.piece = self.accepted;
        }
        let visible = |pieces: Vec<Piece>| pieces.into_iter().flat_map(|piece| self.known.without_deleted(piece));
        ((!pieces.is_empty()).then(|| update::encode(visible(pieces))), is_complete)
    }

    pub(super) fn state_vector(&self) -> Vec<u8> {
        update::encode_state_vector(self.known.next_ids())
    }
}
