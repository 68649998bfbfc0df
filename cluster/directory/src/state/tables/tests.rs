use std::collections::BTreeSet;

use proptest::prelude::*;
use uuid::Uuid;

use super::*;
use crate::model::{ParticipantId, Timestamp};

fn sorts<K: SortKey + Ord>(one: &K, other: &K) {
    let encoded = |key| Key::new(KeyWriter::of(key).bytes());
    assert_eq!(encoded(one).cmp(&encoded(other)), one.cmp(other));
    assert_eq!(one.compare(other), one.cmp(other));
}

proptest! {
    #[test]
    fn encoded_keys_keep_their_order(
        texts in any::<[String; 2]>(), numbers in any::<[u64; 2]>(), times in any::<[i64; 2]>(), none in any::<bool>(),
    ) {
        let id = |number| ParticipantId::from_uuid(Uuid::from_u128(u128::from(number) << 40));
        let key = |place: usize| {
            let text = texts[place].clone();
            let some = (place == 0 || !none).then_some(numbers[place]);
            ((text.clone(), some), (Timestamp::from_millis(times[place]), id(numbers[place]), text))
        };
        sorts(&key(0), &key(1));
        sorts(&key(0).1, &key(1).1);
        sorts(&(texts[0].clone(), numbers[0]), &(format!("{}\0", texts[0]), numbers[1]));
    }
}

#[test]
fn clones_are_independent_and_diff_returns_changes() {
    let old: Table<u64, String> = (0..1000).map(|number| (number, number.to_string())).collect();
    let mut new = old.clone();
    new.remove(&7);
    new.insert(2000, "new".to_owned());
    new.change(8, |value| value.push('!'));
    let diff: Vec<_> = new.changes(&old).map(|(_, old, new)| (old.cloned(), new.cloned())).collect();
    let text = |text: &str| Some(text.to_owned());
    assert_eq!(diff, [(text("7"), None), (text("8"), text("8!")), (None, text("new"))]);
    assert_eq!((old.get(&7), old.len(), new.len()), (Some(&"7".to_owned()), 1000, 1000));
    assert_eq!(old.range(998..).map(|(key, _)| *key).collect::<Vec<_>>(), [998, 999]);
    assert_ne!(old, new);
}

type Pair = (u32, u32);

fn pair() -> impl Strategy<Value = Pair> {
    (prop_oneof![0..4_u32, Just(255), Just(u32::MAX)], 0..60_u32)
}

fn bound() -> impl Strategy<Value = Bound<Pair>> {
    prop_oneof![pair().prop_map(Bound::Included), pair().prop_map(Bound::Excluded), Just(Bound::Unbounded)]
}

/// Writes or removals, each of a run of keys, so that pages both split and become empty.
fn writes() -> impl Strategy<Value = Vec<(Pair, u32, Option<u8>)>> {
    prop::collection::vec((pair(), 1..20_u32, prop::option::of(0..3_u8)), 0..12)
}

proptest! {
    #[test]
    fn a_table_behaves_like_an_ordered_map(
        rounds in prop::collection::vec((writes(), (bound(), bound()), pair(), any::<u64>()), 1..10),
    ) {
        let (mut table, mut model) = (Table::<Pair, u8>::default(), BTreeMap::new());
        for (writes, range, probe, mut ends) in rounds {
            let (old_table, old_model) = (table.clone(), model.clone());
            for ((first, from), count, value) in writes {
                for key in (from..from + count).map(|second| (first, second)) {
                    match value {
                        Some(0) => {
                            table.change(key, |value| *value += 1);
                            *model.entry(key).or_default() += 1;
                        }
                        Some(value) => prop_assert_eq!(table.insert(key, value), model.insert(key, value)),
                        None => prop_assert_eq!(table.remove(&key), model.remove(&key)),
                    }
                }
            }
            prop_assert!(table.iter().eq(&model) && old_table.iter().rev().eq(old_model.iter().rev()));
            prop_assert_eq!((table.len(), table.get(&probe)), (model.len(), model.get(&probe)));
            prop_assert!(table.prefixed(&probe.0, None).eq(model.iter().filter(|(key, _)| key.0 == probe.0)));
            let later = model.iter().filter(|(key, _)| key.0 == probe.0 && **key > probe);
            prop_assert!(table.prefixed(&probe.0, Some(&probe)).eq(later));
            {
                let (mut found, mut expected) = (table.range(range), model.iter().filter(|(key, _)| range.contains(*key)));
                for _ in 0..model.len() + 2 {
                    ends = ends.rotate_left(1);
                    if ends % 2 == 0 {
                        prop_assert_eq!(found.next(), expected.next());
                    } else {
                        prop_assert_eq!(found.next_back(), expected.next_back());
                    }
                }
            }
            let keys: BTreeSet<&Pair> = model.keys().chain(old_model.keys()).collect();
            prop_assert!(keys.iter().map(|key| **key).filter_map(table.getter()).eq(model.values()));
            let changes = keys.into_iter().map(|key| (key, old_model.get(key), model.get(key)));
            let changes: Vec<_> = changes.filter(|(_, old, new)| old != new).collect();
            prop_assert_eq!(&table.changes(&old_table).collect::<Vec<_>>(), &changes);
            prop_assert_eq!(table.uncounted().filter(|(_, old, new)| old != new).collect::<Vec<_>>(), changes);
            table.mark_counted();
        }
    }
}

#[test]
fn removing_a_missing_key_copies_nothing() {
    let old: Table<u64, u64> = (0..100).map(|number| (2 * number, number)).collect();
    let mut new = old.clone();
    new.remove(&7);
    assert!(new.is_same(&old));
    new.remove(&8);
    assert!(!new.is_same(&old));
}

proptest! {
    #[test]
    fn keys_with_long_common_prefixes_are_found(
        keys in prop::collection::vec(("a{14,16}|a{29,34}b?", prop::sample::select(vec![0, 1, u128::MAX]), 0..3_u32), 1..80),
    ) {
        let (set, model): (Set<_>, BTreeSet<_>) = (keys.iter().cloned().collect(), keys.iter().cloned().collect());
        for key in &keys {
            let later = (Bound::Excluded(key.clone()), Bound::Unbounded);
            prop_assert!(set.contains(key) && set.range(later.clone()).eq(model.range(later)));
            prop_assert!(set.prefixed(&key.0).eq(model.iter().filter(|other| other.0 == key.0)));
        }
    }
}
