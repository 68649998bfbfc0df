//! The binary format of stored data and of messages between nodes. It is declared separately from the types.
//!
//! ```text
//! struct   its fields, one after another            enum     number of the variant, its fields
//! Vec      count, items                             Option   0, or 1 and the value
//! ```
//!
//! Other types, such as numbers and strings, are encoded by bincode (standard configuration). [`struct_layout!`] and
//! [`enum_layout!`] declare the [`Layout`] of a type, and the format version that introduced each field or variant:
//!
//! ```text
//! struct_layout!(Room { id, meeting, home, home_epoch } since 2 { colour });
//! ```
//!
//! Every value is encoded in the **lowest version that can represent it**. Fields of newer versions are omitted if they
//! have their default value, and decoding restores that default. Therefore an older program can read all data that
//! doesn't use newer features, all members encode the same value to the same bytes regardless of their release, and
//! data of any version can be read without a migration. Commands that need a newer version than the cluster version are
//! rejected before they are proposed ([`crate::state::State::cluster_version`]).
//!
//! The files in `cluster/formats/` define the bytes of the released versions.

pub mod examples;
mod ids;

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;

use bincode::config::{Configuration, Limit, standard};
use bincode::enc::write::Writer;
use bincode::error::EncodeError;
use serde::Serialize;
use serde::de::DeserializeOwned;
use uuid::Uuid;

use crate::model::versions::FORMAT;
use examples::Examples;

/// The maximum encoded size of one number, string or address, in bytes. No value that we write is this large.
const LEAF_MAX: usize = 4 * 1024 * 1024;

/// Why bytes can't be decoded.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FormatError {
    /// The bytes end inside a value.
    #[error("bytes end inside a value")]
    End,
    /// There are bytes after the value.
    #[error("{0} bytes are left over")]
    LeftOver(usize),
    /// The variant number is unknown.
    #[error("no variant {0}")]
    Variant(u32),
    /// A number, string or other part is invalid.
    #[error("{0}")]
    Malformed(String),
}

/// The binary encoding of a type.
///
/// `Marker` works around the orphan rule: by passing a type of its own, another crate can implement this trait for
/// third-party types. Each type has only one layout, so the compiler infers the marker.
pub trait Layout<Marker = ()>: Sized {
    fn encode(&self, to: &mut Encoder);

    fn decode(from: &mut Decoder<'_>) -> Result<Self, FormatError>;

    /// Encodes a list of values, without the length prefix.
    fn encode_all(values: &[Self], to: &mut Encoder) {
        values.iter().for_each(|value| value.encode(to));
    }

    /// Reads `count` values.
    fn decode_all(count: usize, from: &mut Decoder<'_>) -> Result<Vec<Self>, FormatError> {
        // Cap the preallocation, so that a corrupt count can't reserve a lot of memory.
        let mut values = Vec::with_capacity(count.min(1024));
        for _ in 0..count {
            values.push(Self::decode(from)?);
        }
        Ok(values)
    }

    /// A value with every field set, for the format tests.
    fn example(examples: &mut Examples) -> Self;

    /// The variants of an enum: the number of each, and the version that introduced it. Other types have one.
    fn variants() -> Vec<(u32, u8)> {
        vec![(0, 1)]
    }
}

/// Encodes values in one version of the format.
#[derive(Debug)]
pub struct Encoder {
    output: Output,
    version: u8,
    /// The lowest version that can represent everything written so far.
    needed: u8,
}

/// Quotas measure each record that changes, so sizes are counted without being written.
#[derive(Debug)]
struct Output {
    bytes: Option<Vec<u8>>,
    size: usize,
}

impl Output {
    fn put(&mut self, bytes: &[u8]) {
        self.size += bytes.len();
        if let Some(all) = &mut self.bytes {
            all.extend_from_slice(bytes);
        }
    }
}

impl Writer for Output {
    fn write(&mut self, bytes: &[u8]) -> Result<(), EncodeError> {
        self.put(bytes);
        Ok(())
    }
}

impl Encoder {
    /// Appends `value` to `bytes` in the lowest version that can represent it, and returns that version.
    pub fn append<T: Layout<M>, M>(bytes: &mut Vec<u8>, value: &T) -> u8 {
        let Self { output, version, .. } = Self::run(Some(std::mem::take(bytes)), value);
        *bytes = output.bytes.unwrap_or_default();
        version
    }

    /// The number of bytes that [`Self::append`] would add, and their version.
    pub fn measure<T: Layout<M>, M>(value: &T) -> (usize, u8) {
        let Self { output, version, .. } = Self::run(None, value);
        (output.size, version)
    }

    fn run<T: Layout<M>, M>(bytes: Option<Vec<u8>>, value: &T) -> Self {
        let mut encoder = Self { output: Output { bytes, size: 0 }, version: 1, needed: 1 };
        loop {
            value.encode(&mut encoder);
            if encoder.needed == encoder.version {
                return encoder;
            }
            encoder.version = encoder.needed;
            let written = std::mem::take(&mut encoder.output.size);
            if let Some(bytes) = &mut encoder.output.bytes {
                bytes.truncate(bytes.len() - written);
            }
        }
    }

    /// Starts an enum variant that version `since` introduced.
    pub fn variant(&mut self, number: u32, since: u8) {
        self.needed = self.needed.max(since);
        self.leaf(&number);
    }

    /// Writes a field that version `since` introduced.
    pub fn since<T: Layout + Default + PartialEq>(&mut self, since: u8, value: &T) {
        if self.version >= since {
            value.encode(self);
        } else if *value != T::default() {
            self.needed = self.needed.max(since);
        }
    }

    /// Writes a value that is encoded by bincode and has no versions.
    fn leaf<T: Serialize>(&mut self, value: &T) {
        let written = bincode::serde::encode_into_writer(value, &mut self.output, standard());
        written.expect("numbers, texts and addresses can be written to memory");
    }

    fn count(&mut self, count: usize) {
        self.leaf(&(count as u64));
    }
}

/// Decodes values of one version of the format.
#[derive(Debug, Clone)]
pub struct Decoder<'b> {
    bytes: &'b [u8],
    version: u8,
}

impl<'b> Decoder<'b> {
    /// Decodes a value from `bytes`. Trailing bytes are an error.
    pub fn read<T: Layout<M>, M>(bytes: &'b [u8], version: u8) -> Result<T, FormatError> {
        debug_assert!(version <= FORMAT, "callers refuse newer versions");
        let mut decoder = Self { bytes, version };
        let value = T::decode(&mut decoder)?;
        if decoder.bytes.is_empty() { Ok(value) } else { Err(FormatError::LeftOver(decoder.bytes.len())) }
    }

    /// Decodes a value from the start of `bytes`.
    pub fn read_start<T: Layout>(bytes: &'b [u8], version: u8) -> Result<T, FormatError> {
        T::decode(&mut Self { bytes, version })
    }

    /// Reads a field that version `since` introduced.
    pub fn since<T: Layout + Default>(&mut self, since: u8) -> Result<T, FormatError> {
        if self.version >= since { T::decode(self) } else { Ok(T::default()) }
    }

    pub fn variant(&mut self) -> Result<u32, FormatError> {
        self.leaf()
    }

    /// Reads a value of the enum `T`, unless the next variant number is not one of its own.
    pub fn nested<T: Layout>(&mut self) -> Result<Option<T>, FormatError> {
        let (number, start) = (self.clone().variant()?, self.bytes);
        match T::decode(self) {
            Err(FormatError::Variant(unknown)) if unknown == number => {
                self.bytes = start;
                Ok(None)
            }
            decoded => decoded.map(Some),
        }
    }

    fn leaf<T: DeserializeOwned>(&mut self) -> Result<T, FormatError> {
        const CONFIG: Configuration<bincode::config::LittleEndian, bincode::config::Varint, Limit<LEAF_MAX>> =
            standard().with_limit::<LEAF_MAX>();
        let (value, used) = bincode::serde::decode_from_slice(self.bytes, CONFIG).map_err(|error| {
            let is_end = matches!(error, bincode::error::DecodeError::UnexpectedEnd { .. });
            if is_end { FormatError::End } else { FormatError::Malformed(error.to_string()) }
        })?;
        self.bytes = &self.bytes[used..];
        Ok(value)
    }

    fn count(&mut self) -> Result<usize, FormatError> {
        let count: u64 = self.leaf()?;
        usize::try_from(count).map_err(|_| FormatError::End)
    }

    fn take(&mut self, count: usize) -> Result<&'b [u8], FormatError> {
        let (taken, rest) = self.bytes.split_at_checked(count).ok_or(FormatError::End)?;
        self.bytes = rest;
        Ok(taken)
    }
}

/// Declares the layout of a struct: the fields of version 1 in order, followed by those of later versions.
#[macro_export]
macro_rules! struct_layout {
    ($name:ident $(as $marker:ty)? { $($field:ident),* $(,)? } $(since $since:literal { $($new:ident),+ $(,)? })*) => {
        impl $crate::format::Layout$(<$marker>)? for $name {
            fn encode(&self, to: &mut $crate::format::Encoder) {
                let Self { $($field,)* $($($new,)+)* } = self;
                $($crate::format::Layout::encode($field, to);)*
                $($(to.since($since, $new);)+)*
            }

            fn decode(from: &mut $crate::format::Decoder<'_>) -> Result<Self, $crate::format::FormatError> {
                $(let $field = $crate::format::Layout::decode(from)?;)*
                $($(let $new = from.since($since)?;)+)*
                Ok(Self { $($field,)* $($($new,)+)* })
            }

            fn example(examples: &mut $crate::format::examples::Examples) -> Self {
                $(let $field = $crate::format::Layout::example(examples);)*
                $($(let $new = examples.since($since);)+)*
                Self { $($field,)* $($($new,)+)* }
            }
        }
    };
}

/// Declares the layout of an enum: the number of each variant and its fields. A number must never be reused.
///
/// The variants after `nested` wrap enums that share this enum's numbers, so they add nothing to the encoding.
#[macro_export]
macro_rules! enum_layout {
    ($name:ident $(as $marker:ty)? { $($number:literal $(since $since:literal)?: $variant:ident
        $(($($item:ident),+))? $({ $($field:ident),+ $(,)? $(; since $later:literal $($new:ident),+)* })?),* $(,)? }
        $(nested { $($wrapper:ident($inner:ty)),+ $(,)? })?) => {
        impl $crate::format::Layout$(<$marker>)? for $name {
            fn encode(&self, to: &mut $crate::format::Encoder) {
                match self {
                    $(Self::$variant $(($($item),+))? $({ $($field,)+ $($($new,)+)* })? => {
                        to.variant($number, 1 $(.max($since))?);
                        $($($crate::format::Layout::encode($item, to);)+)?
                        $($($crate::format::Layout::encode($field, to);)+ $($(to.since($later, $new);)+)*)?
                    })*
                    $($(Self::$wrapper(inner) => $crate::format::Layout::encode(inner, to),)+)?
                }
            }

            fn decode(from: &mut $crate::format::Decoder<'_>) -> Result<Self, $crate::format::FormatError> {
                $($(if let Some(inner) = from.nested::<$inner>()? {
                    return Ok(Self::$wrapper(inner));
                })+)?
                match from.variant()? {
                    $($number => {
                        $($(let $item = $crate::format::Layout::decode(from)?;)+)?
                        $($(let $field = $crate::format::Layout::decode(from)?;)+ $($(let $new = from.since($later)?;)+)*)?
                        Ok(Self::$variant $(($($item),+))? $({ $($field,)+ $($($new,)+)* })?)
                    })*
                    unknown => Err($crate::format::FormatError::Variant(unknown)),
                }
            }

            fn example(examples: &mut $crate::format::examples::Examples) -> Self {
                let number = examples.variant::<Self, _>();
                $($(if let Some(inner) = examples.nested::<$inner>(number) {
                    return Self::$wrapper(inner);
                })+)?
                match number {
                    $($number => {
                        $($(let $item = $crate::format::Layout::example(examples);)+)?
                        $($(let $field = $crate::format::Layout::example(examples);)+ $($(let $new = examples.since($later);)+)*)?
                        Self::$variant $(($($item),+))? $({ $($field,)+ $($($new,)+)* })?
                    })*
                    _ => unreachable!("it is one of the numbers"),
                }
            }

            fn variants() -> Vec<(u32, u8)> {
                let variants = vec![$(($number, 1 $(.max($since))?)),*];
                $(let variants = $crate::format::merged([variants, $(<$inner as $crate::format::Layout>::variants()),+]);)?
                variants
            }
        }
    };
}

pub use {enum_layout, struct_layout};

/// The variants of an enum and of its nested enums, in the order of their numbers.
#[must_use]
pub fn merged<const N: usize>(enums: [Vec<(u32, u8)>; N]) -> Vec<(u32, u8)> {
    let mut all = enums.concat();
    all.sort_unstable();
    all
}

/// Implements [`Layout`] for unversioned types, using serde and bincode. Their encoding must never change.
macro_rules! leaf_layout {
    ($($name:ty: |$examples:ident| $example:expr),+ $(,)?) => {$(
        impl Layout for $name {
            fn encode(&self, to: &mut Encoder) {
                to.leaf(self);
            }

            fn decode(from: &mut Decoder<'_>) -> Result<Self, FormatError> {
                from.leaf()
            }

            fn example($examples: &mut $crate::format::examples::Examples) -> Self {
                $example
            }
        }
    )+};
}

use leaf_layout;

leaf_layout! {
    bool: |examples| examples.number().is_multiple_of(2),
    u16: |examples| u16::try_from(examples.number()).expect("small"),
    u32: |examples| u32::try_from(examples.number()).expect("small"),
    u64: |examples| examples.number() * 1000,
    u128: |examples| u128::from(examples.number()) << 64,
    Arc<str>: |examples| format!("text {}", examples.number()).into(),
    Uuid: |examples| Self::from_u128(u128::from(examples.number())),
    SocketAddr: |examples| SocketAddr::from(([10, 0, 0, 1], u16::try_from(examples.number()).expect("small"))),
}

impl Layout for String {
    fn encode(&self, to: &mut Encoder) {
        to.leaf(self);
    }

    fn decode(from: &mut Decoder<'_>) -> Result<Self, FormatError> {
        from.leaf()
    }

    /// From version 2 on, a list of email addresses stores each domain only once. Each string is prefixed with its
    /// domain's number (0 for no domain). The first use of a domain takes the next free number, followed by the domain.
    fn encode_all(values: &[Self], to: &mut Encoder) {
        if to.version < 2 {
            return values.iter().for_each(|value| value.encode(to));
        }
        let mut domains: BTreeMap<&str, usize> = BTreeMap::new();
        for value in values {
            let Some((user, domain)) = value.rsplit_once('@') else {
                to.count(0);
                value.encode(to);
                continue;
            };
            let next = domains.len() + 1;
            let number = *domains.entry(domain).or_insert(next);
            to.count(number);
            if number == next {
                to.leaf(&domain);
            }
            to.leaf(&user);
        }
    }

    fn decode_all(count: usize, from: &mut Decoder<'_>) -> Result<Vec<Self>, FormatError> {
        let mut values = Vec::with_capacity(count.min(1024));
        let mut domains: Vec<Self> = Vec::new();
        for _ in 0..count {
            let number = if from.version < 2 { 0 } else { from.count()? };
            if number == domains.len() + 1 {
                domains.push(Self::decode(from)?);
            }
            let mut value = Self::decode(from)?;
            if number > 0 {
                let domain =
                    domains.get(number - 1).ok_or_else(|| FormatError::Malformed(format!("no domain {number}")))?;
                value = format!("{value}@{domain}");
            }
            values.push(value);
        }
        Ok(values)
    }

    fn example(examples: &mut Examples) -> Self {
        format!("text {}", examples.number())
    }
}

impl Layout for u8 {
    fn encode(&self, to: &mut Encoder) {
        to.output.put(&[*self]);
    }

    fn decode(from: &mut Decoder<'_>) -> Result<Self, FormatError> {
        from.take(1).map(|byte| byte[0])
    }

    fn encode_all(values: &[Self], to: &mut Encoder) {
        to.output.put(values);
    }

    fn decode_all(count: usize, from: &mut Decoder<'_>) -> Result<Vec<Self>, FormatError> {
        from.take(count).map(<[Self]>::to_vec)
    }

    fn example(examples: &mut Examples) -> Self {
        Self::try_from(examples.number() % 256).expect("a byte")
    }
}

impl Layout for () {
    fn encode(&self, _to: &mut Encoder) {}

    fn decode(_from: &mut Decoder<'_>) -> Result<Self, FormatError> {
        Ok(())
    }

    fn example(_examples: &mut Examples) -> Self {}
}

impl<const N: usize> Layout for [u8; N] {
    fn encode(&self, to: &mut Encoder) {
        to.output.put(self);
    }

    fn decode(from: &mut Decoder<'_>) -> Result<Self, FormatError> {
        from.take(N).map(|bytes| bytes.try_into().expect("as many as were taken"))
    }

    fn example(examples: &mut Examples) -> Self {
        [u8::example(examples); N]
    }
}

impl<T: Layout<M>, M> Layout<M> for Option<T> {
    fn encode(&self, to: &mut Encoder) {
        to.output.put(&[self.is_some().into()]);
        self.iter().for_each(|value| value.encode(to));
    }

    fn decode(from: &mut Decoder<'_>) -> Result<Self, FormatError> {
        match u8::decode(from)? {
            0 => Ok(None),
            1 => T::decode(from).map(Some),
            other => Err(FormatError::Variant(other.into())),
        }
    }

    fn example(examples: &mut Examples) -> Self {
        Some(T::example(examples))
    }
}

impl<T: Layout<M>, M> Layout<M> for Vec<T> {
    fn encode(&self, to: &mut Encoder) {
        to.count(self.len());
        T::encode_all(self, to);
    }

    fn decode(from: &mut Decoder<'_>) -> Result<Self, FormatError> {
        let count = from.count()?;
        T::decode_all(count, from)
    }

    fn example(examples: &mut Examples) -> Self {
        vec![T::example(examples), T::example(examples)]
    }
}

impl<T: Layout> Layout for Arc<T> {
    fn encode(&self, to: &mut Encoder) {
        T::encode(self, to);
    }

    fn decode(from: &mut Decoder<'_>) -> Result<Self, FormatError> {
        T::decode(from).map(Self::new)
    }

    fn example(examples: &mut Examples) -> Self {
        Self::new(T::example(examples))
    }

    fn variants() -> Vec<(u32, u8)> {
        T::variants()
    }
}

/// Gives pointers to slices the layout of a [`Vec`].
macro_rules! slice_layout {
    ($($pointer:ident),+) => {$(
        impl<T: Layout> Layout for $pointer<[T]> {
            fn encode(&self, to: &mut Encoder) {
                to.count(self.len());
                T::encode_all(self, to);
            }

            fn decode(from: &mut Decoder<'_>) -> Result<Self, FormatError> {
                Vec::decode(from).map(Self::from)
            }

            fn example(examples: &mut Examples) -> Self {
                Vec::example(examples).into()
            }
        }
    )+};
}

slice_layout!(Arc, Box);

impl<A: Layout, B: Layout> Layout for (A, B) {
    fn encode(&self, to: &mut Encoder) {
        self.0.encode(to);
        self.1.encode(to);
    }

    fn decode(from: &mut Decoder<'_>) -> Result<Self, FormatError> {
        Ok((A::decode(from)?, B::decode(from)?))
    }

    fn example(examples: &mut Examples) -> Self {
        (A::example(examples), B::example(examples))
    }
}

impl<T: Layout + Ord> Layout for BTreeSet<T> {
    fn encode(&self, to: &mut Encoder) {
        to.count(self.len());
        self.iter().for_each(|value| value.encode(to));
    }

    fn decode(from: &mut Decoder<'_>) -> Result<Self, FormatError> {
        let count = from.count()?;
        (0..count).map(|_| T::decode(from)).collect()
    }

    fn example(examples: &mut Examples) -> Self {
        Vec::example(examples).into_iter().collect()
    }
}

impl<K: Layout + Ord, V: Layout> Layout for BTreeMap<K, V> {
    fn encode(&self, to: &mut Encoder) {
        to.count(self.len());
        for (key, value) in self {
            key.encode(to);
            value.encode(to);
        }
    }

    fn decode(from: &mut Decoder<'_>) -> Result<Self, FormatError> {
        Vec::<(K, V)>::decode(from).map(Self::from_iter)
    }

    fn example(examples: &mut Examples) -> Self {
        Vec::example(examples).into_iter().collect()
    }
}
