//! The configuration of openraft, with the reason for each setting.

use std::time::Duration;

use openraft::{Config, ConfigError, SnapshotPolicy};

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

/// Maximum number of entries in one append request. Each request waits for a sync, so this limits how fast a node with
/// a slow disk catches up.
const MAX_APPEND_ENTRIES: u64 = 4096;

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
        // `super::compaction` triggers snapshots and purges.
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: u64::MAX,
        api_channel_size: Some(QUEUE_SIZE),
        notification_channel_size: Some(QUEUE_SIZE),
        // Pre-votes keep a node that was partitioned from deposing a leader that the others can still reach.
        enable_pre_vote: Some(true),
        // A restarted leader must be elected again, because its applied state was not synced and may be lost.
        enable_leader_restore: Some(false),
        // If a follower's log shrinks, it has lost acknowledged entries. That must not be repaired silently.
        allow_log_reversion: Some(false),
        backoff: Some("100ms".to_owned()),
        ..Config::default()
    }
    .validate()
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn safety_options_are_set_explicitly() {
        let config = config().expect("valid");
        assert_eq!(config.enable_pre_vote, Some(true));
        assert_eq!(config.enable_leader_restore, Some(false));
        assert_eq!(config.allow_log_reversion, Some(false));
        assert!(config.enable_tick && config.enable_elect);
    }
}
