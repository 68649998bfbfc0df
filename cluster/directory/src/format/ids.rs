//! The layouts of the ids and other scalar types in [`crate::model`].

use uuid::Uuid;

use super::examples::Examples;
use super::{Decoder, Encoder, FormatError, Layout, leaf_layout};
use crate::model::{ChainHash, ElementId, Id, IdKind, NodeId, Pseudonym, SubjectId, TenantId, Timestamp, UserId};

impl<K: IdKind> Layout for Id<K> {
    fn encode(&self, to: &mut Encoder) {
        self.uuid().as_u128().encode(to);
    }

    fn decode(from: &mut Decoder<'_>) -> Result<Self, FormatError> {
        u128::decode(from).map(|bits| Self::from_uuid(Uuid::from_u128(bits)))
    }

    fn example(examples: &mut Examples) -> Self {
        Self::from_uuid(Uuid::from_u128(u128::example(examples)))
    }
}

leaf_layout! {
    NodeId: |examples| Self::new(examples.number()),
    Pseudonym: |examples| Self::new(examples.number()),
    SubjectId: |examples| Self::new(examples.number()),
    Timestamp: |examples| Self::from_millis(i64::try_from(examples.number()).expect("small") * 1_000_000),
    ElementId: |examples| format!("element-{}", examples.number()).parse().expect("an id"),
    TenantId: |examples| format!("tenant-{}", examples.number()).parse().expect("an id"),
    UserId: |examples| format!("user-{}", examples.number()).parse().expect("an id"),
    ChainHash: |examples| format!("{:064x}", examples.number()).parse().expect("a hash"),
}
