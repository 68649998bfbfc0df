//! Example values of every layout. The format tests of `plenary-cluster` compare their bytes with `cluster/formats/`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use super::{Decoder, Encoder, Layout};

/// Creates example values in which every field is set to a different value.
#[derive(Debug, Default)]
pub struct Examples {
    version: u8,
    last: u64,
    /// The index of the variant to choose for the first enum that is encountered.
    variant: Option<usize>,
    /// The same for the second enum.
    inner: Option<usize>,
    /// The number of variants of the last enum for which one was chosen this way.
    choices: usize,
    /// The number of the variant to choose for the next enum, which is nested in another.
    nested: Option<u32>,
    /// The enums that were encountered and that [`add`] lists on its own.
    found: Vec<(&'static str, Add)>,
}

type Add = fn(&mut Lines, &str, u8);

/// Enums of this format version and of later ones are found automatically. The files of earlier versions name theirs.
const FOUND_SINCE: u8 = 4;

impl Examples {
    pub fn number(&mut self) -> u64 {
        self.last += 1;
        self.last
    }

    /// An example of a field that version `since` introduced.
    pub fn since<T: Layout + Default>(&mut self, since: u8) -> T {
        if self.version >= since { T::example(self) } else { T::default() }
    }

    /// Chooses the number of a variant of `T`.
    pub fn variant<T: Layout<M>, M>(&mut self) -> u32 {
        if let Some(number) = self.nested.take() {
            return number;
        }
        let mut known = T::variants();
        if known.iter().all(|(_, since)| *since >= FOUND_SINCE) {
            let name = std::any::type_name::<T>().rsplit("::").next().unwrap_or_default();
            // The frozen files have this enum under its former name.
            self.found.push((if name == "SegmentKind" { "ContentKind" } else { name }, add::<T, M>));
        }
        known.retain(|(_, since)| *since <= self.version);
        let chosen = std::mem::replace(&mut self.variant, self.inner.take());
        self.choices = chosen.map_or(self.choices, |_| known.len());
        let place = chosen.unwrap_or_else(|| usize::try_from(self.number()).expect("small"));
        known[place % known.len()].0
    }

    /// An example of the variant with this number, if the enum `T` has it.
    pub fn nested<T: Layout>(&mut self, number: u32) -> Option<T> {
        self.nested = T::variants().into_iter().map(|(own, _)| own).find(|own| *own == number);
        self.nested.is_some().then(|| T::example(self))
    }
}

/// Examples of each variant of `T`, and of each variant of the first enum inside it. Some can repeat.
pub(crate) fn of_each_variant<T: Layout>() -> Vec<T> {
    let example = |outer, inner| {
        let (variant, inner) = (Some(outer), Some(inner));
        let mut examples = Examples { version: crate::model::versions::FORMAT, variant, inner, ..Examples::default() };
        (T::example(&mut examples), if examples.variant.is_some() { 1 } else { examples.choices })
    };
    let of_variant = |outer| (0..example(outer, 0).1).map(move |inner| example(outer, inner).0);
    (0..T::variants().len()).flat_map(of_variant).collect()
}

/// Encoded examples as hexadecimal text, by name.
pub type Lines = BTreeMap<String, String>;

/// Adds an encoded example for each variant of `T` whose minimum format version is `version`, and for the new enums
/// that these contain.
pub fn add<T: Layout<M>, M>(lines: &mut Lines, name: &str, version: u8) {
    let variants = T::variants();
    let numbers: BTreeSet<u32> = variants.iter().map(|(number, _)| *number).collect();
    assert_eq!(numbers.len(), variants.len(), "two variants of {name} have the same number");
    for variant in 0..variants.iter().filter(|(_, since)| *since <= version).count() {
        let mut examples = Examples { version, variant: Some(variant), ..Examples::default() };
        let example = T::example(&mut examples);
        for (other, add) in examples.found {
            if other != name && !lines.keys().any(|line| line.split('/').next() == Some(other)) {
                add(lines, other, version);
            }
        }
        let mut bytes = Vec::new();
        if Encoder::append(&mut bytes, &example) != version {
            continue;
        }
        let read: T = Decoder::read(&bytes, version).expect("what was written can be read");
        let mut again = Vec::new();
        assert_eq!((Encoder::append(&mut again, &read), &again), (version, &bytes), "{name} comes back as it was");
        let name = if variants.len() == 1 { name.to_owned() } else { format!("{name}/{variant:02}") };
        assert_eq!(lines.insert(name.clone(), hex(&bytes)), None, "{name} is there once");
    }
}

pub(crate) fn hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::new(), |mut text, byte| {
        write!(text, "{byte:02x}").expect("texts take all");
        text
    })
}
