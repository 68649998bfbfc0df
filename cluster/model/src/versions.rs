//! Versions of everything that Plenary stores or sends between nodes.
//!
//! | format | constant | where it is written |
//! |---|---|---|
//! | records: tables, log entries, snapshots, Raft messages | [`FORMAT`] | a byte before each record and message |
//! | folders and files of a store | [`STORE_LAYOUT`] | `<data_dir>/raft/schema` |
//! | enrolment of new nodes | [`ENROLMENT`] | first number of each body |
//! | relayed media | [`RELAY`] | upper half of each frame's first byte |
//!
//! `docs/contributors/stored-data.md` says how to change one.

/// The newest version of the record format that this program writes. It reads all versions from 1 on.
///
/// This is also the newest *cluster version* that this program supports. Records that need a newer version than the
/// cluster's are not written until every member supports that version.
pub const FORMAT: u8 = 7;

/// The newest released [`FORMAT`]. The encoding of released versions never changes; unreleased versions may change.
pub const RELEASED_FORMAT: u8 = 6;

/// The layout version of a store that contains only format 1 data. Each newer format increments the stored version by
/// one, so that older programs detect that the store is too new.
pub const STORE_LAYOUT: u8 = 2;

/// The version of the messages with which a new node joins. Members respond in the version of the request.
pub const ENROLMENT: u16 = 2;

/// The version of the frames in which nodes relay media.
pub const RELAY: u8 = 1;

const _: () = assert!(RELEASED_FORMAT <= FORMAT && FORMAT <= RELEASED_FORMAT + 1, "at most one version is unreleased");
