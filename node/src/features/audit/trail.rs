//! The audit trail as a file: one entry per line, then a line with an HMAC over all of them.
//!
//! ```text
//! {"sequence":1,"previous":"00…","at":"2025-07-30T10:00:00Z",…}        `previous` is the SHA-256 of an earlier line:
//!                                                                      the last one of the same tenant and category
//! {"sequence":2,"previous":"9f…",…}
//! {"entries":2,"last":"c4…","seal":"71…"}                              `seal` is an HMAC-SHA-256 with the cluster's secret
//! ```
//!
//! The hash chains show which entry was changed, added or removed. The HMAC shows that no entry is missing at the end.
//! Where the cluster has evicted entries or given up an archive, `follows` in the next one is the hash of the entry before them.
//! Entries without a category are from cluster version 1 and form one chain.

use std::collections::BTreeMap;
use std::io::{self, BufRead, Write};

use aws_lc_rs::hmac;
use plenary_directory::model::{AuditCategory, AuditEntry, ChainHash, TenantId};
use serde::{Deserialize, Serialize};

/// Prefix of the HMAC's input, so that the HMAC is valid for no other purpose.
const HMAC_PREFIX: &[u8] = b"plenary audit trail\n";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Seal {
    entries: usize,
    last: ChainHash,
    seal: ChainHash,
}

/// Why a file fails verification.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum TrailError {
    #[error("line {0} is not an entry of an audit trail")]
    Line(usize),
    #[error("the hash chain breaks at entry {sequence}: it or its predecessor was changed, or an entry is missing")]
    Chain { sequence: u64 },
    #[error("the file has {found} entries, but was written with {sealed}")]
    Count { found: usize, sealed: usize },
    #[error("the last entry does not match the hash in the last line: the file was changed")]
    Last,
    #[error("the HMAC in the last line is wrong: this cluster did not write the file in this form")]
    Seal,
    #[error("the last line has no HMAC: the file was cut off")]
    Unsealed,
    #[error("the file can't be read: {0}")]
    Read(String),
}

/// The sequence numbers of a lost archive that the operator has given up.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Gap {
    pub(crate) first: u64,
    pub(crate) last: u64,
}

/// Verifies the hash chains entry by entry, since a trail can be larger than memory.
#[derive(Debug, Default)]
pub(crate) struct Chains {
    /// The sequence number and the hash of each chain's last entry.
    ends: BTreeMap<Chain, (u64, ChainHash)>,
    entries: usize,
    first: Option<AuditEntry>,
    last: Option<AuditEntry>,
}

type Chain = Option<(TenantId, AuditCategory)>;

fn chain_of(entry: &AuditEntry) -> Chain {
    entry.category.map(|category| (entry.tenant.clone(), category))
}

impl Chains {
    /// Verifies that an entry continues its chain.
    pub(crate) fn add(&mut self, entry: &AuditEntry) -> Result<(), TrailError> {
        let sequence = entry.sequence;
        let is_next = |last: &AuditEntry| match (last.category, entry.category) {
            (None, None) if entry.follows.is_none() => sequence == last.sequence + 1,
            (None, None) | (_, Some(_)) => sequence > last.sequence,
            (Some(_), None) => false,
        };
        // Trust `previous` in the first entry of a chain, since its predecessor may have been dropped.
        let end = self.ends.insert(chain_of(entry), (sequence, entry.hash()));
        let is_linked = end.is_none_or(|(_, end)| entry.previous == end || entry.follows == Some(end));
        if !is_linked || !self.last.as_ref().is_none_or(is_next) {
            return Err(TrailError::Chain { sequence });
        }
        self.entries += 1;
        self.first.get_or_insert_with(|| entry.clone());
        self.last = Some(entry.clone());
        Ok(())
    }

    /// Links the next entry to the end of its chain, if a gap lies between the two.
    pub(crate) fn bridge(&self, entry: &mut AuditEntry, gaps: &[Gap]) {
        let Some((last, end)) = self.ends.get(&chain_of(entry)) else { return };
        if entry.previous != *end && gaps.iter().any(|gap| *last < gap.first && gap.last < entry.sequence) {
            entry.follows = Some(*end);
        }
    }

    pub(crate) const fn entries(&self) -> usize {
        self.entries
    }

    /// The first and the last entry.
    pub(crate) fn span(&self) -> Option<[&AuditEntry; 2]> {
        Some([self.first.as_ref()?, self.last.as_ref()?])
    }

    pub(crate) fn last_hash(&self) -> ChainHash {
        self.last.as_ref().map_or_else(ChainHash::default, AuditEntry::hash)
    }

    /// The last line of a file with these entries.
    fn seal(&self, body: hmac::Context) -> String {
        let hex: String = body.sign().as_ref().iter().map(|byte| format!("{byte:02x}")).collect();
        let seal = hex.parse().expect("SHA-256 has 32 bytes");
        let seal = Seal { entries: self.entries, last: self.last_hash(), seal };
        serde_json::to_string(&seal).expect("numbers and texts are JSON") + "\n"
    }
}

fn begin_hmac(secret: &hmac::Key) -> hmac::Context {
    let mut context = hmac::Context::with_key(secret);
    context.update(HMAC_PREFIX);
    context
}

/// Writes the file of a trail. Until it is finished, the file fails verification.
pub(crate) struct Writer<W> {
    file: W,
    body: hmac::Context,
}

impl<W: Write> Writer<W> {
    pub(crate) fn new(file: W, secret: &hmac::Key) -> Self {
        Self { file, body: begin_hmac(secret) }
    }

    pub(crate) fn add(&mut self, entry: &AuditEntry) -> io::Result<()> {
        let line = entry.line() + "\n";
        self.body.update(line.as_bytes());
        self.file.write_all(line.as_bytes())
    }

    /// Writes the last line. `chains` has verified the same entries.
    pub(crate) fn finish(mut self, chains: &Chains) -> io::Result<()> {
        self.file.write_all(chains.seal(self.body).as_bytes())?;
        self.file.flush()
    }
}

/// Verifies that a file is unchanged, and returns the position of the secret that has sealed it.
pub(crate) fn verify(mut file: impl BufRead, secrets: &[hmac::Key]) -> Result<(Chains, usize), TrailError> {
    let mut bodies: Vec<hmac::Context> = secrets.iter().map(begin_hmac).collect();
    let (mut chains, mut line) = (Chains::default(), next_line(&mut file)?.unwrap_or_default());
    while let Some(next) = next_line(&mut file)? {
        let entry: Option<AuditEntry> = serde_json::from_str(&line).ok();
        let entry = entry.filter(|entry| line.strip_suffix('\n') == Some(entry.line().as_str()));
        chains.add(&entry.ok_or(TrailError::Line(chains.entries + 1))?)?;
        bodies.iter_mut().for_each(|body| body.update(line.as_bytes()));
        line = next;
    }
    let seal: Option<Seal> = line.strip_suffix('\n').and_then(|line| serde_json::from_str(line).ok());
    let seal = seal.ok_or(TrailError::Unsealed)?;
    if seal.entries != chains.entries {
        return Err(TrailError::Count { found: chains.entries, sealed: seal.entries });
    }
    if seal.last != chains.last_hash() {
        return Err(TrailError::Last);
    }
    let secret = bodies.into_iter().position(|body| chains.seal(body) == line).ok_or(TrailError::Seal)?;
    Ok((chains, secret))
}

/// The next line with its line break, which an editor on Windows may have changed.
fn next_line(file: &mut impl BufRead) -> Result<Option<String>, TrailError> {
    let mut line = String::new();
    let length = file.read_line(&mut line).map_err(|error| TrailError::Read(error.to_string()))?;
    Ok((length > 0).then(|| line.replace("\r\n", "\n")))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use plenary_directory::model::{SubjectId, Timestamp};
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};

    use super::*;

    fn secret() -> hmac::Key {
        hmac::Key::new(hmac::HMAC_SHA256, b"the secret of a cluster")
    }

    fn verify_chains(entries: &[AuditEntry]) -> Result<Chains, TrailError> {
        let mut chains = Chains::default();
        entries.iter().try_for_each(|entry| chains.add(entry)).map(|()| chains)
    }

    /// A file with a valid HMAC, even if the chains are broken.
    fn write(entries: &[AuditEntry]) -> String {
        let mut file = Vec::new();
        let mut writer = Writer::new(&mut file, &secret());
        entries.iter().for_each(|entry| writer.add(entry).expect("written"));
        let chains = Chains { entries: entries.len(), last: entries.last().cloned(), ..Chains::default() };
        writer.finish(&chains).expect("written");
        String::from_utf8(file).expect("JSON")
    }

    /// The number of entries in an unchanged file.
    fn read(text: &str, secret: &hmac::Key) -> Result<usize, TrailError> {
        verify(text.as_bytes(), std::slice::from_ref(secret)).map(|(chains, _)| chains.entries())
    }

    /// The trail of a cluster that was upgraded from version 1.
    fn trail(length: u64) -> Vec<AuditEntry> {
        let mut ends = BTreeMap::new();
        let mut next = |sequence: u64| {
            let categories = [AuditCategory::Own, AuditCategory::Administration];
            let category = (sequence > length / 2).then(|| categories[usize::from(sequence.is_multiple_of(3))]);
            let previous = ends.get(&category).copied().unwrap_or_default();
            let entry = AuditEntry {
                sequence,
                previous,
                at: Timestamp::from_millis(1_000 * i64::try_from(sequence).expect("few")),
                revision: 10 * sequence,
                tenant: "campus".parse().expect("a tenant"),
                action: "meeting.end".to_owned(),
                meeting: None,
                participants: Vec::new(),
                about: None,
                subject: SubjectId::new(sequence % 7),
                sealed: format!("sealed{sequence}"),
                category,
                follows: None,
                writer: None,
            };
            ends.insert(category, entry.hash());
            entry
        };
        (1..=length).map(&mut next).collect()
    }

    /// Changes a file as an attacker might.
    fn tampered(text: &str, random: &mut StdRng) -> String {
        let mut lines: Vec<&str> = text.lines().collect();
        let (one, other) = (random.random_range(0..lines.len()), random.random_range(0..lines.len()));
        match random.random_range(0..6) {
            0 => drop(lines.remove(one)),
            1 => lines.swap(one, other),
            2 => lines.insert(other, lines[one]),
            3 => lines.truncate(one),
            4 => return text[..random.random_range(0..text.len())].to_owned(),
            _ => {
                let mut bytes = text.as_bytes().to_vec();
                let at = random.random_range(0..bytes.len());
                bytes[at] = random.random_range(b' '..b'~');
                return String::from_utf8(bytes).expect("ASCII");
            }
        }
        lines.iter().flat_map(|line| [line, "\n"]).collect()
    }

    #[test]
    fn five_hundred_forgeries_are_found() {
        let entries = trail(40);
        let text = write(&entries);
        assert_eq!(read(&text, &secret()), Ok(entries.len()));
        let mut random = StdRng::seed_from_u64(7);
        let mut tried = BTreeSet::new();
        while tried.len() < 500 {
            let forged = tampered(&text, &mut random);
            if forged != text {
                assert!(read(&forged, &secret()).is_err(), "{forged}");
                tried.insert(forged);
            }
        }
    }

    #[test]
    fn the_hash_chain_shows_a_change_even_with_a_new_hmac() {
        let entries = trail(40);
        let mut random = StdRng::seed_from_u64(7);
        for _ in 0..500 {
            let mut forged = entries.clone();
            // Skip the first and last entries, where a hash chain alone can't detect all tampering.
            let one = if random.random() { random.random_range(1..19) } else { random.random_range(22..36) };
            let other = random.random_range(37..39);
            match random.random_range(0..5) {
                0 => drop(forged.remove(one)),
                1 => forged.swap(one, other),
                2 => forged.insert(other, entries[one].clone()),
                3 => forged[one].subject = SubjectId::new(100 + random.random_range(0..1000)),
                _ => forged[one].action.push('s'),
            }
            let text = write(&forged);
            assert!(matches!(read(&text, &secret()), Err(TrailError::Chain { .. })), "{text}");
        }
    }

    #[test]
    fn a_chain_continues_where_the_cluster_has_evicted_an_entry() {
        let mut entries = trail(40);
        let evicted = entries.remove(24);
        assert_eq!(verify_chains(&entries).map(drop), Err(TrailError::Chain { sequence: 26 }));
        entries[24].follows = Some(evicted.previous);
        let text = write(&entries);
        assert_eq!(read(&text, &secret()), Ok(entries.len()));
    }

    #[test]
    fn only_the_entries_of_an_archive_that_was_given_up_may_be_missing() {
        let bridged = |missing: [u64; 2], [first, last]: [u64; 2]| {
            let (mut entries, mut chains) = (trail(40), Chains::default());
            entries.retain(|entry| !(missing[0]..=missing[1]).contains(&entry.sequence));
            for entry in &mut entries {
                chains.bridge(entry, &[Gap { first, last }]);
                chains.add(entry)?;
            }
            read(&write(&entries), &secret())
        };
        for gap in [[5, 9], [18, 22], [26, 30]] {
            assert_eq!(bridged(gap, gap), Ok(35));
            assert!(matches!(bridged([33, 37], gap), Err(TrailError::Chain { .. })));
        }
    }

    #[test]
    fn each_kind_of_change_has_its_own_error() {
        let (entries, other) = (trail(6), hmac::Key::new(hmac::HMAC_SHA256, b"another secret"));
        let text = write(&entries);
        assert_eq!(read(&text, &other), Err(TrailError::Seal));
        let changed = text.replacen("sealed2", "sealed9", 1);
        assert_eq!(read(&changed, &secret()), Err(TrailError::Chain { sequence: 3 }));
        assert_eq!(read(&text.replacen("sealed6", "sealed9", 1), &secret()), Err(TrailError::Last));
        let (_, without_first) = text.split_once('\n').expect("several lines");
        assert_eq!(read(without_first, &secret()), Err(TrailError::Count { found: 5, sealed: 6 }));
        let without = text.lines().take(3).map(|line| format!("{line}\n")).collect::<String>();
        assert_eq!(read(&without, &secret()), Err(TrailError::Unsealed));
        assert_eq!(read(&write(&[]), &secret()), Ok(0));
        assert_eq!(read(&text.replace('\n', "\r\n"), &secret()), Ok(6));
    }
}
