//! What a node knows about its calls right now, and how other nodes ask for it. None of this needs a quorum.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use plenary_cluster::raft::Rpc;
use plenary_directory::model::{MeetingId, Node, ParticipantId, QualityPeriod};
use plenary_directory::state::QualityReport;
use serde::{Deserialize, Serialize};

use super::links::LinkQuality;
use super::sampler::Sampler;
use crate::link::request_tag;

/// The first cluster version whose nodes measure quality and can store it.
pub(super) const SINCE_VERSION: u8 = 3;

/// How long another node may take to respond.
const TIMEOUT: Duration = Duration::from_secs(2);

/// This node's latest measurements. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub(crate) struct Measurements(pub(super) Arc<Mutex<Latest>>);

#[derive(Debug, Default)]
pub(super) struct Latest {
    pub(super) sampler: Sampler,
    /// The reports that are being written to the directory.
    pub(super) in_flight: Arc<[QualityReport]>,
    pub(super) load_percent: u32,
    pub(super) workers: Vec<WorkerLoad>,
    pub(super) links: Vec<LinkQuality>,
}

/// A node's response.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Survey {
    /// The load by which the cluster places clients.
    pub(super) load_percent: u32,
    pub(super) workers: Vec<WorkerLoad>,
    /// The sessions of all meetings on the node.
    pub(super) shares: Vec<Share>,
    pub(super) links: Vec<LinkQuality>,
    /// The periods in the requested meeting that may not be in the directory yet.
    pub(super) unreported: Vec<(ParticipantId, Vec<QualityPeriod>)>,
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(super) struct WorkerLoad {
    /// The average utilisation by media during the last sample.
    pub(super) load_percent: u8,
    /// Whether the worker is saturated or has reached `media.hard_limit`.
    pub(super) is_overloaded: bool,
}

/// The sessions of one meeting on one worker.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(super) struct Share {
    pub(super) meeting: MeetingId,
    pub(super) worker: u16,
    pub(super) participants: Count,
    pub(super) viewers: Count,
}

#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(super) struct Count {
    pub(super) all: u32,
    /// Those whose latest sample has a problem.
    pub(super) poor: u32,
}

impl Measurements {
    /// The links from this node that are connected or needed.
    pub(crate) fn links(&self) -> Vec<LinkQuality> {
        self.0.lock().links.clone()
    }

    pub(super) fn survey(&self, meeting: Option<MeetingId>) -> Survey {
        let latest = self.0.lock();
        let mut shares = BTreeMap::new();
        for session in latest.sampler.sessions() {
            let (meeting, worker) = (session.meeting, session.latest.worker);
            let empty = Share { meeting, worker, participants: Count::default(), viewers: Count::default() };
            let share = shares.entry((meeting, worker)).or_insert(empty);
            let count = if session.stats.view_only { &mut share.viewers } else { &mut share.participants };
            count.all += 1;
            count.poor += u32::from(latest.sampler.problems(session).next().is_some());
        }
        let in_flight = latest.in_flight.iter().filter(|one| Some(one.meeting) == meeting);
        let waiting = meeting.into_iter().flat_map(|meeting| latest.sampler.unreported(meeting));
        let unreported = in_flight.map(|one| (one.participant, one.periods.as_slice())).chain(waiting);
        Survey {
            load_percent: latest.load_percent,
            workers: latest.workers.clone(),
            shares: shares.into_values().collect(),
            links: latest.links.clone(),
            unreported: unreported.map(|(id, periods)| (id, periods.to_vec())).collect(),
        }
    }

    /// Handles another node's request.
    pub(crate) fn answer(&self, request: &Bytes) -> Result<Bytes, String> {
        let meeting =
            serde_json::from_slice(request.get(1..).unwrap_or_default()).map_err(|error| error.to_string())?;
        serde_json::to_vec(&self.survey(meeting)).map(Bytes::from).map_err(|error| error.to_string())
    }
}

/// Asks another node. The error completes the sentence "node 2 …".
pub(super) async fn ask(rpc: &dyn Rpc, node: &Node, meeting: Option<MeetingId>) -> Result<Survey, String> {
    if node.supported_version() < SINCE_VERSION {
        return Err(format!(
            "runs release {} or is held at its cluster version, and reports no quality",
            node.release()
        ));
    }
    let mut request = vec![request_tag::QUALITY];
    serde_json::to_writer(&mut request, &meeting).expect("an id is plain data");
    let response = rpc.call(node.id, node.addresses.control, request.into(), TIMEOUT).await;
    let response = response.map_err(|error| format!("does not respond ({error})"))?;
    let mut survey: Survey =
        serde_json::from_slice(&response).map_err(|error| format!("sent an unreadable response ({error})"))?;
    survey.links.iter_mut().for_each(|link| link.complete(node.id));
    Ok(survey)
}
