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
//! Where the cluster has evicted entries from the middle of a chain, `follows` in the next one is the hash of the entry before them.
//! Entries without a category are from cluster version 1 and form one chain.

use std::collections::BTreeMap;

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
}

/// Verifies the hash chains and returns the hash of the last entry.
pub(crate) fn verify_chains<'e>(entries: impl IntoIterator<Item = &'e AuditEntry>) -> Result<ChainHash, TrailError> {
    let mut ends: BTreeMap<Option<(&TenantId, AuditCategory)>, ChainHash> = BTreeMap::new();
    let mut before: Option<&AuditEntry> = None;
    for entry in entries {
        let sequence = entry.sequence;
        let follows = |last: &AuditEntry| match (last.category, entry.category) {
            (None, None) => sequence == last.sequence + 1,
            (_, Some(_)) => sequence > last.sequence,
            (Some(_), None) => false,
        };
        // Trust `previous` in the first entry of a chain, since its predecessor may have been dropped.
        let end = ends.entry(entry.category.map(|category| (&entry.tenant, category))).or_insert(entry.previous);
        let is_linked = entry.previous == *end || entry.follows == Some(*end);
        if !is_linked || before.is_some_and(|last| !follows(last)) {
            return Err(TrailError::Chain { sequence });
        }
        *end = entry.hash();
        before = Some(entry);
    }
    Ok(before.map_or_else(ChainHash::default, AuditEntry::hash))
}

/// Writes the file of a trail.
pub(crate) fn write(entries: &[AuditEntry], secret: &hmac::Key) -> Result<String, TrailError> {
    let last = verify_chains(entries)?;
    let mut text: String = entries.iter().map(|entry| entry.line() + "\n").collect();
    let seal = Seal { entries: entries.len(), last, seal: compute_hmac(&text, secret) };
    text += &serde_json::to_string(&seal).expect("numbers and texts are JSON");
    text.push('\n');
    Ok(text)
}

/// Reads the entries of a file and verifies that it is unchanged.
pub(crate) fn read(text: &str, secret: &hmac::Key) -> Result<Vec<AuditEntry>, TrailError> {
    let whole = text.strip_suffix('\n').ok_or(TrailError::Unsealed)?;
    let (body, last) = whole.rfind('\n').map_or(("", whole), |end| (&text[..=end], &whole[end + 1..]));
    let seal: Seal = serde_json::from_str(last).map_err(|_| TrailError::Unsealed)?;
    let mut entries = Vec::new();
    for (number, line) in body.lines().enumerate() {
        let entry: Option<AuditEntry> = serde_json::from_str(line).ok();
        entries.push(entry.filter(|entry| entry.line() == line).ok_or(TrailError::Line(number + 1))?);
    }
    let expected = Seal { entries: entries.len(), last: verify_chains(&entries)?, seal: compute_hmac(body, secret) };
    if seal.entries != expected.entries {
        return Err(TrailError::Count { found: expected.entries, sealed: seal.entries });
    }
    if seal.last != expected.last {
        return Err(TrailError::Last);
    }
    let as_written = serde_json::to_string(&expected).is_ok_and(|line| line == last);
    if seal == expected && as_written { Ok(entries) } else { Err(TrailError::Seal) }
}

fn compute_hmac(text: &str, secret: &hmac::Key) -> ChainHash {
    let mut context = hmac::Context::with_key(secret);
    context.update(HMAC_PREFIX);
    context.update(text.as_bytes());
    let hex: String = context.sign().as_ref().iter().map(|byte| format!("{byte:02x}")).collect();
    hex.parse().expect("SHA-256 has 32 bytes")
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
        let text = write(&entries, &secret()).expect("a whole trail");
        assert_eq!(read(&text, &secret()), Ok(entries));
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
            let body: String = forged.iter().map(|entry| entry.line() + "\n").collect();
            let last = forged[forged.len() - 1].hash();
            let seal = Seal { entries: forged.len(), last, seal: compute_hmac(&body, &secret()) };
            let text = format!("{body}{}\n", serde_json::to_string(&seal).expect("JSON"));
            assert!(matches!(read(&text, &secret()), Err(TrailError::Chain { .. })), "{text}");
        }
    }

    #[test]
    fn a_chain_continues_where_the_cluster_has_evicted_an_entry() {
        let mut entries = trail(40);
        let evicted = entries.remove(24);
        assert_eq!(verify_chains(&entries), Err(TrailError::Chain { sequence: 26 }));
        entries[24].follows = Some(evicted.previous);
        let text = write(&entries, &secret()).expect("a whole trail");
        assert_eq!(read(&text, &secret()), Ok(entries));
    }

    #[test]
    fn each_kind_of_change_has_its_own_error() {
        let (entries, other) = (trail(6), hmac::Key::new(hmac::HMAC_SHA256, b"another secret"));
        let text = write(&entries, &secret()).expect("a whole trail");
        assert_eq!(read(&text, &other), Err(TrailError::Seal));
        let changed = text.replacen("sealed2", "sealed9", 1);
        assert_eq!(read(&changed, &secret()), Err(TrailError::Chain { sequence: 3 }));
        assert_eq!(read(&text.replacen("sealed6", "sealed9", 1), &secret()), Err(TrailError::Last));
        let (_, without_first) = text.split_once('\n').expect("several lines");
        assert_eq!(read(without_first, &secret()), Err(TrailError::Count { found: 5, sealed: 6 }));
        let without = text.lines().take(3).map(|line| format!("{line}\n")).collect::<String>();
        assert_eq!(read(&without, &secret()), Err(TrailError::Unsealed));
        assert_eq!(write(&[], &secret()).and_then(|empty| read(&empty, &secret())), Ok(Vec::new()));
    }
}
