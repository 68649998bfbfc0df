//! A worker's metrics.

use metrics::{Counter, Gauge, Histogram, counter, gauge, histogram};
use plenary_media::Stats;
use plenary_media::io::Transport;
use plenary_media::stats::PathStats;

/// Metric handles, looked up once so that counting needs neither a lock nor a hash lookup.
pub(super) struct Counters {
    pub(super) malformed_frames: Counter,
    pub(super) ring_drops: Counter,
    pub(super) send_drops: Counter,
    pub(super) speech_drops: Counter,
    pub(super) main_drops: Counter,
    pub(super) stalls: Counter,
    pub(super) shedding: Gauge,
    pub(super) handshake_drops: Counter,
    pub(super) tap_drops: Counter,
    /// Each pair has the summary of this worker, and the histogram that all workers share.
    round_trips: [Histogram; 2],
    losses: [Histogram; 2],
    estimates: [Histogram; 2],
    index: String,
}

impl Counters {
    pub(super) fn new(index: u16) -> Self {
        let index = index.to_string();
        let drops = |socket: &'static str| counter!("plenary_media_receive_dropped_total", "worker" => index.clone(), "socket" => socket);
        let (speech_drops, main_drops) = (drops("speech"), drops("main"));
        let counters = Self {
            malformed_frames: counter!("plenary_relay_malformed_frames_total", "worker" => index.clone()),
            ring_drops: counter!("plenary_relay_ring_dropped_total", "worker" => index.clone()),
            send_drops: counter!("plenary_media_send_dropped_total", "worker" => index.clone()),
            speech_drops,
            main_drops,
            stalls: counter!("plenary_media_worker_stalls_total", "worker" => index.clone()),
            shedding: gauge!("plenary_media_worker_overloaded", "worker" => index.clone()),
            handshake_drops: counter!("plenary_media_handshake_dropped_total", "worker" => index.clone()),
            tap_drops: counter!("plenary_media_tap_dropped_total", "worker" => index.clone()),
            round_trips: [
                histogram!("plenary_media_client_round_trip_seconds", "worker" => index.clone()),
                histogram!("plenary_client_round_trip_seconds"),
            ],
            losses: [
                histogram!("plenary_media_client_lost_ratio", "worker" => index.clone()),
                histogram!("plenary_client_loss_ratio"),
            ],
            estimates: [
                histogram!("plenary_media_client_estimate_bits_per_second", "worker" => index.clone()),
                histogram!("plenary_client_bandwidth_bytes_per_second"),
            ],
            index,
        };
        counters.publish(&Stats::default());
        counters
    }

    /// Records the state of the network paths to all connected clients. Called once a second.
    pub(super) fn observe(&self, paths: impl Iterator<Item = PathStats>) {
        let mut sessions = [Transport::Udp, Transport::Tcp, Transport::Turn].map(|transport| (transport, 0_u32));
        for path in paths {
            self.observe_path(&path);
            for (transport, count) in &mut sessions {
                *count += u32::from(path.transport == Some(*transport));
            }
        }
        for (transport, count) in sessions {
            let worker = self.index.clone();
            gauge!("plenary_transport_sessions", "transport" => transport.name(), "worker" => worker).set(count);
        }
    }

    fn observe_path(&self, path: &PathStats) {
        if let Some(round_trip) = path.round_trip {
            self.round_trips.iter().for_each(|one| one.record(round_trip));
        }
        if let (Some(lost), Some(estimate)) = (path.lost, path.estimate) {
            self.losses.iter().for_each(|one| one.record(lost));
            let [bits, bytes] = &self.estimates;
            bits.record(estimate);
            bytes.record(estimate / 8.0);
        }
    }

    /// Publishes the counters of the `Sfu`. Called once a second.
    pub(super) fn publish(&self, stats: &Stats) {
        for (name, value) in [
            ("plenary_media_received_datagrams_total", stats.datagrams_received),
            ("plenary_media_received_bytes_total", stats.bytes_received),
            ("plenary_media_sent_datagrams_total", stats.datagrams_sent),
            ("plenary_media_sent_bytes_total", stats.bytes_sent),
            ("plenary_media_unknown_datagrams_total", stats.unknown_datagrams),
            ("plenary_media_excess_checks_total", stats.excess_checks),
            ("plenary_media_excess_packets_total", stats.excess_packets),
            ("plenary_media_excess_feedback_total", stats.excess_feedback),
            ("plenary_media_srtp_refused_packets_total", stats.seals_refused),
            ("plenary_media_published_packets_total", stats.packets_received),
            ("plenary_media_published_payload_bytes_total", stats.payload_received),
            ("plenary_media_forwarded_packets_total", stats.packets_forwarded),
            ("plenary_media_forwarded_payload_bytes_total", stats.payload_forwarded),
            ("plenary_media_tapped_packets_total", stats.packets_tapped),
            ("plenary_media_silenced_packets_total", stats.silenced_packets),
            ("plenary_media_keyframes_asked_total", stats.keyframes_asked),
            ("plenary_media_keyframes_coalesced_total", stats.keyframes_coalesced),
            ("plenary_media_keyframes_requested_total", stats.keyframes_requested),
            ("plenary_relay_nacked_packets_total", stats.relay_nacked),
            ("plenary_relay_resent_packets_total", stats.relay_resent),
            ("plenary_relay_recovered_packets_total", stats.relay_recovered),
            ("plenary_relay_dropped_packets_total", stats.relay_dropped),
            ("plenary_relay_rerouted_total", stats.relay_rerouted),
            ("plenary_messages_received_total", stats.messages_received),
            ("plenary_messages_refused_total", stats.messages_refused),
            ("plenary_messages_sent_total", stats.messages_sent),
            ("plenary_messages_left_out_total", stats.messages_left_out),
            ("plenary_message_channels_closed_total", stats.channels_closed),
            ("plenary_media_faults_total", stats.faults),
        ] {
            counter!(name, "worker" => self.index.clone()).absolute(value);
        }
    }
}
