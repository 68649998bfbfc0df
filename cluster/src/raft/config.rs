//! The configuration of openraft, with the reason for each setting.

use std::ops::RangeInclusive;
use std::time::Duration;

use openraft::{Config, ConfigError, SnapshotPolicy};
use plenary_directory::record::VALUE_MAX;

/// The interval of the leader's heartbeats ([`super::heartbeat`]).
pub(crate) const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(200);

/// The longest round trip between members that a cluster supports. openraft's timeouts can't change while it runs, so
/// they allow for this one. Ours follow the measured round trips ([`super::distance`]).
pub(crate) const MAX_ROUND_TRIP: Duration = Duration::from_millis(350);

/// How long openraft waits for the response to a heartbeat.
const HEARTBEAT_TIMEOUT: Duration = MAX_ROUND_TRIP.saturating_add(Duration::from_millis(100));

/// The bounds of the election timeout. A follower starts an election after the leader's lease (the upper bound) plus a
/// random time between the bounds: 1.4 to 1.8 s in total. This is only a fallback, because the failure detector replaces
/// a silent leader much sooner ([`super::probe`]). The lower bound is also the timeout of a vote.
pub(crate) const ELECTION_MIN: Duration = Duration::from_millis(500);
/// See [`ELECTION_MIN`]. A leader refuses writes once its last acknowledged heartbeat is this old. A heartbeat may wait
/// for the previous one, and is replaced one round trip after its acknowledgement.
pub(crate) const ELECTION_MAX: Duration = HEARTBEAT_INTERVAL.saturating_add(MAX_ROUND_TRIP.saturating_mul(2));

/// Deadline for sending a snapshot chunk.
pub(crate) const SNAPSHOT_CHUNK_TIMEOUT: Duration = Duration::from_secs(5);

/// Minimum and maximum number of entries between two snapshots.
pub(crate) const SNAPSHOT_INTERVAL: RangeInclusive<u64> = 10_000..=100_000;

/// The minimum growth of the log, in bytes, that makes a snapshot due regardless of the number of entries.
pub(crate) const SNAPSHOT_BYTES: u64 = if cfg!(test) { 4 * MIB } else { 64 * MIB };

/// How many entries before a snapshot are kept in the log, so that slightly lagging followers can still catch up.
pub(crate) const ENTRIES_KEPT: u64 = 1000;

const MIB: u64 = 1024 * 1024;

// When the log reaches `SNAPSHOT_BYTES`, the snapshot must free at least half of it, even if all kept entries are full.
const _: () = assert!(cfg!(test) || 2 * ENTRIES_KEPT * VALUE_MAX as u64 <= SNAPSHOT_BYTES);

/// Maximum number of entries in one append request.
const MAX_APPEND_ENTRIES: u64 = 256;

/// Size of openraft's queue for proposals and other calls.
const QUEUE_SIZE: u64 = 8192;

pub(crate) fn config() -> Result<Config, ConfigError> {
    Config {
        cluster_name: "plenary".to_owned(),
        heartbeat_interval: millis(HEARTBEAT_TIMEOUT),
        enable_heartbeat: false,
        election_timeout_min: millis(ELECTION_MIN),
        election_timeout_max: millis(ELECTION_MAX),
        install_snapshot_timeout: millis(SNAPSHOT_CHUNK_TIMEOUT),
        max_payload_entries: MAX_APPEND_ENTRIES,
        // Snapshots are triggered manually; see `snapshot_is_due` and `log_is_large`.
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: ENTRIES_KEPT,
        api_channel_size: Some(QUEUE_SIZE),
        notification_channel_size: Some(QUEUE_SIZE),
        // Pre-votes keep a node that was partitioned from deposing a leader that the others can still reach.
        enable_pre_vote: Some(true),
        // A restarted leader must be elected again, because its applied state was not synced and may be lost.
        enable_leader_restore: Some(false),
        // If a follower's log shrinks, it has lost acknowledged entries. That must not be repaired silently.
        allow_log_reversion: Some(false),
        backoff: "100ms".to_owned(),
        ..Config::default()
    }
    .validate()
}

/// Whether a snapshot is due after `entries` new log entries. A snapshot contains all `records` (meetings, rooms and
/// participants), so the interval grows with the state. Up to 100,000 records, the amortised cost is one record written
/// per entry.
pub(crate) fn snapshot_is_due(entries: u64, records: usize) -> bool {
    let required = u64::try_from(records).unwrap_or(u64::MAX);
    entries >= required.clamp(*SNAPSHOT_INTERVAL.start(), *SNAPSHOT_INTERVAL.end())
}

/// Whether a snapshot is due after the log has grown by `log_bytes`. The log must also outgrow the previous snapshot
/// (Raft dissertation §5.1.2), so that a byte of log costs at most about two bytes of snapshot, whatever the state's size.
pub(crate) fn log_is_large(log_bytes: u64, snapshot_bytes: impl FnOnce() -> u64) -> bool {
    log_bytes >= SNAPSHOT_BYTES && log_bytes >= snapshot_bytes()
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn snapshot_interval_grows_with_the_state() {
        let due = |entries| (0..).step_by(1000).take_while(|records| snapshot_is_due(entries, *records)).last();
        assert_eq!(due(9999), None);
        assert_eq!(due(10_000), Some(10_000));
        assert_eq!(due(50_000), Some(50_000));
        assert!(snapshot_is_due(100_000, usize::MAX));
    }

    #[test]
    fn log_must_outgrow_the_minimum_and_the_previous_snapshot() {
        assert!(!log_is_large(SNAPSHOT_BYTES - 1, || 0));
        assert!(log_is_large(SNAPSHOT_BYTES, || 0));
        assert!(!log_is_large(2 * SNAPSHOT_BYTES, || 3 * SNAPSHOT_BYTES));
        assert!(log_is_large(3 * SNAPSHOT_BYTES, || 3 * SNAPSHOT_BYTES));
    }

    #[test]
    fn safety_options_are_set_explicitly() {
        let config = config().expect("valid");
        assert_eq!(config.enable_pre_vote, Some(true));
        assert_eq!(config.enable_leader_restore, Some(false));
        assert_eq!(config.allow_log_reversion, Some(false));
        assert!(config.enable_tick && config.enable_elect);
    }
}
