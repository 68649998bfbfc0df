//! The task that samples the workers and links, updates the metrics, and writes due periods to the directory.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use metrics::{counter, gauge, histogram};
use plenary_api::balance::Clients;
use plenary_api::ports::media::Media;
use plenary_directory::clock::Clock;
use plenary_directory::directory::{Directory, ProposeError};
use plenary_directory::model::{
    BadLink, MeetingId, Node, NodeId, NodeStatus, QualityPeriod, QualityProblem, Timestamp,
};
use plenary_directory::state::{Command, State};
use plenary_media::stats::QualityStats;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::explain::topology::routes;
use super::links::LinkSampler;
use super::problems::OVERLOAD_PERCENT;
use super::sampler::{Reading, SAMPLE_SECONDS, Sampled, Sampler, SessionReading};
use super::survey::{Measurements, SINCE_VERSION, WorkerLoad};
use crate::link::{LinkStats, MediaLink};
use crate::ticks;
use crate::workers::media_adapter::MediaAdapter;

/// For how many milliseconds a stored bad link describes the present. Its node reports at least once a minute.
const CURRENT_MS: u64 = 120_000;

/// A worker that does not respond within this time is overloaded.
pub(super) const WORKER_TIMEOUT: Duration = Duration::from_secs(1);

/// The maximum number of commands per sample. It spreads the reports about a problem that hits everyone. Overdue
/// reports are exempt.
const BATCHES_PER_SAMPLE: usize = 4;

/// The delay before a report is proposed again.
const RETRY_AFTER: Duration = Duration::from_secs(5);

/// How long a stopping node tries to write its last reports.
const STOP_TIMEOUT: Duration = Duration::from_millis(500);

pub(crate) struct QualityMonitor {
    pub(crate) directory: Arc<dyn Directory>,
    pub(crate) clock: Clock,
    pub(crate) media: Arc<MediaAdapter>,
    pub(crate) links: Arc<MediaLink>,
    pub(crate) clients: Clients,
    pub(crate) measurements: Measurements,
    /// `media.hard_limit`.
    pub(crate) hard_limit: u32,
}

impl QualityMonitor {
    /// Runs until cancelled.
    pub(crate) async fn run(self, cancelled: CancellationToken) {
        // Writing runs separately, so that sampling continues without a quorum.
        let sampled = Notify::new();
        let write = async {
            loop {
                sampled.notified().await;
                self.write_due().await;
            }
        };
        cancelled.run_until_cancelled(async { tokio::join!(self.keep_sampling(&sampled), write) }).await;
        self.measurements.0.lock().sampler.end_sessions(false, |_| true);
        let _ = timeout(STOP_TIMEOUT, self.write_due()).await;
    }

    async fn keep_sampling(&self, sampled: &Notify) {
        let mut seconds = ticks::interval(Duration::from_secs(1));
        let mut links = LinkSampler::default();
        loop {
            // The gauges cover one second each, so read all of them.
            let mut sums = vec![0; self.media.media_loads().len()];
            for _ in 0..SAMPLE_SECONDS {
                seconds.tick().await;
                sums.iter_mut().zip(self.media.media_loads()).for_each(|(sum, load)| *sum += u32::from(load));
            }
            let bad_links = self.sample_links(&mut links);
            self.sample_workers(sums.into_iter().map(|sum| sum / SAMPLE_SECONDS), &bad_links).await;
            sampled.notify_one();
        }
    }

    async fn sample_workers(&self, loads: impl Iterator<Item = u32>, bad_links: &[BadLink]) {
        let saturated = u32::from(OVERLOAD_PERCENT);
        let limit = if self.hard_limit == 0 { saturated } else { self.hard_limit.min(saturated) };
        let read = async |(worker, load): (u16, u32)| {
            let sessions = timeout(WORKER_TIMEOUT, self.media.quality_stats(worker)).await.ok().flatten();
            let load = if sessions.is_some() { load } else { 100 };
            let load = WorkerLoad { load_percent: u8::try_from(load).unwrap_or(100), is_overloaded: load >= limit };
            (load, sessions)
        };
        let workers = join_all((0..).zip(loads).map(read)).await;
        let (state, now, node) = (self.directory.read_local(), self.clock.now(), self.media.node().0);
        let (is_shedding, load) = (self.clients.is_shedding(Instant::now().into_std()), self.media.load(0));
        let stores_relays = state.cluster_version() >= QualityPeriod::RELAYS_SINCE_VERSION;
        let has_lossy_link = bad_links.iter().any(|link| link.loss_permille.is_some());
        let bad_links = if stores_relays && !bad_links.is_empty() {
            let sessions = workers.iter().filter_map(|(_, sessions)| sessions.as_ref()).flatten();
            bad_links_by_meeting(&state, sessions.map(|(meeting, _)| *meeting).collect(), bad_links)
        } else {
            BTreeMap::new()
        };

        let mut latest = self.measurements.0.lock();
        (latest.load_percent, latest.workers) = (load.percent(), workers.iter().map(|(load, _)| *load).collect());
        for (worker, (WorkerLoad { load_percent, .. }, sessions)) in (0..).zip(workers) {
            let Some(sessions) = sessions else {
                latest.sampler.handle_stall(worker);
                continue;
            };
            let reading = |(meeting, stats): (_, QualityStats)| {
                let session = state.participant(meeting, stats.participant).and_then(|one| one.session.as_ref());
                let opened_at = session.filter(|open| open.id == stats.session).map(|open| open.opened_at);
                let bad_links = bad_links.get(&meeting).cloned().unwrap_or_default();
                SessionReading { meeting, opened_at, bad_links, stats }
            };
            let sessions = sessions.into_iter().map(reading).collect();
            let reading = Reading { worker, load_percent, stores_relays, sessions };
            latest.sampler.handle_reading(now, node, reading, is_shedding);
        }
        latest.sampler.confirm_relay_loss(|meeting| has_lossy_link || has_bad_link_to(&state, meeting, node, now));
        publish(&latest.sampler, now);
    }

    /// Measures the links to the members, and returns the bad ones, those with the most loss first.
    fn sample_links(&self, sampler: &mut LinkSampler) -> Vec<BadLink> {
        let state = self.directory.read_local();
        let stats = self.links.stats().into_iter().filter(|link| state.node(link.peer).is_some());
        let with_need = |link: LinkStats| {
            // A peer that has stopped or drains is expected to close its links.
            let stays = |peer: &Node| peer.status == NodeStatus::Up && peer.drain.is_none();
            let is_needed = self.links.needs(link.peer) && state.node(link.peer).is_some_and(stays);
            (link, is_needed)
        };
        let node = self.media.node().0;
        let links = sampler.handle_reading(node, stats.map(with_need));
        let mut bad: Vec<BadLink> = links.iter().filter_map(|link| link.stored(node)).collect();
        bad.sort_by_key(|link| Reverse(link.loss_permille));
        self.measurements.0.lock().links = links;
        bad
    }

    async fn write_due(&self) {
        if self.directory.read_local().cluster_version() < SINCE_VERSION {
            return self.measurements.0.lock().sampler.forget_ended();
        }
        for written in 0.. {
            let reports = {
                let mut latest = self.measurements.0.lock();
                if written >= BATCHES_PER_SAMPLE && !latest.sampler.has_overdue() {
                    return;
                }
                // A batch is still in flight if the node was told to stop while writing it.
                if latest.in_flight.is_empty() {
                    latest.in_flight = latest.sampler.take_batch().into();
                }
                Arc::clone(&latest.in_flight)
            };
            if reports.is_empty() {
                return;
            }
            let command = Command::RecordQuality { node: self.media.node().0, reports };
            while let Err(error) = self.directory.propose(None, command.clone()).await {
                tracing::debug!(%error, "could not write the quality history");
                if matches!(error, ProposeError::Rejected(_)) {
                    break;
                }
                sleep(RETRY_AFTER).await;
            }
            self.measurements.0.lock().in_flight = Arc::default();
        }
    }
}

/// The bad links that carry each of these meetings.
fn bad_links_by_meeting(
    state: &State,
    meetings: BTreeSet<MeetingId>,
    bad: &[BadLink],
) -> BTreeMap<MeetingId, Vec<BadLink>> {
    let used_by = |id: MeetingId| {
        let routes = routes(state, state.meeting(id)?);
        let used = bad.iter().filter(|link| routes.contains_key(&link.ends()));
        Some((id, used.copied().take(QualityPeriod::BAD_LINKS_MAX).collect()))
    };
    meetings.into_iter().filter_map(used_by).collect()
}

/// Whether another node reports that it sends a meeting's media to `node` over a bad link. Only the sender can measure
/// that, and it stores the link with its participants.
fn has_bad_link_to(state: &State, meeting: MeetingId, node: NodeId, now: Timestamp) -> bool {
    let latest = state.connected(meeting).filter_map(|one| state.quality_of(meeting, one.id).last());
    let current = latest.filter(|period| now.millis_since(period.to) <= CURRENT_MS);
    current.flat_map(|period| &period.bad_links).any(|link| link.to == node)
}

/// Updates the metrics with the samples that were taken at `now`.
fn publish(sampler: &Sampler, now: Timestamp) {
    let samples = || sampler.sessions().map(|Sampled { latest, .. }| latest);
    let count = |is_counted: &dyn Fn(QualityProblem) -> bool| {
        sampler.sessions().filter(|one| sampler.problems(one).any(is_counted)).count() as f64
    };
    gauge!("plenary_poor_quality_sessions").set(count(&|_| true));
    for problem in QualityProblem::ALL {
        let label = match problem {
            QualityProblem::Overload => "overload",
            QualityProblem::UplinkLoss => "uplink_loss",
            QualityProblem::UplinkFreezes => "uplink_freezes",
            QualityProblem::DownlinkLoss => "downlink_loss",
            QualityProblem::LowBandwidth => "low_bandwidth",
            QualityProblem::HighDelay => "high_delay",
            QualityProblem::RelayLoss => "relay_loss",
        };
        gauge!("plenary_quality_problem_sessions", "problem" => label).set(count(&|one| one == problem));
    }
    let uplink_freezes = counter!("plenary_freezes_total", "direction" => "uplink");
    let downlink_freezes = counter!("plenary_freezes_total", "direction" => "downlink");
    let uplink_loss = histogram!("plenary_client_uplink_loss_ratio");
    for sample in samples().filter(|one| one.to == now) {
        uplink_freezes.increment(sample.uplink.freezes.into());
        downlink_freezes.increment(sample.downlink.freezes.into());
        if let Some(permille) = sample.uplink.loss_permille() {
            uplink_loss.record(f64::from(permille) / 1000.0);
        }
    }
}
