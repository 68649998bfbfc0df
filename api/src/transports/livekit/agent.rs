//! Serves an agent worker: offers it the dispatches of its tenant, and gives it a token for each job that it accepts.
//!
//! Workers on all nodes see the same dispatches. A node claims one in the directory before it asks its worker.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use axum::extract::WebSocketUpgrade;
use axum::response::Response;
use livekit_protocol::server_message::Message as Order;
use livekit_protocol::worker_message::Message as Report;
use livekit_protocol::{
    AvailabilityRequest, AvailabilityResponse, Job, JobAssignment, JobStatus, JobTermination, JobType,
    RegisterWorkerRequest, RegisterWorkerResponse, ServerMessage, WorkerMessage, WorkerPong, WorkerStatus,
};
use plenary_directory::model::MeetingId;
use plenary_directory::state::{Command, DispatchChange, LiveKitCommand, State};
use tokio::time::{Instant, MissedTickBehavior, interval};
use uuid::Uuid;

use super::access::{Access, Credentials};
use super::socket::{Closed, Socket, refuse};
use super::token::{self, Claims, Grants};
use super::view;
use crate::app::App;
use crate::http::problem::{Code, Problem};
use crate::signalling::refusal;

/// How often a worker's node looks for new dispatches.
const INTERVAL: Duration = Duration::from_millis(100);

/// The delay before each claim of a worker at full load. So the least loaded worker usually claims first.
const LOAD_DELAY: Duration = Duration::from_millis(500);

/// How long a worker has to accept a job. It is shorter than the lifetime of a claim.
const ACCEPT_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a dispatch is left to other workers after this one has declined it.
const DECLINED_FOR: Duration = Duration::from_secs(10);

pub(super) async fn connect(app: App, Credentials(access): Credentials, upgrade: WebSocketUpgrade) -> Response {
    let admitted = access.and_then(|access| {
        let grants = &access.claims.video;
        access.require(grants.agent, "agent")?;
        if grants.room_join || !grants.room.is_empty() {
            let message = "a worker gets the jobs of all rooms: sign its token without `room` and `roomJoin`";
            return Err(Problem::new(Code::AccessDenied, message));
        }
        Ok((app.connections.take(access.address).map_err(refusal)?, access))
    });
    let (mut permits, access) = match admitted {
        Ok(admitted) => admitted,
        Err(problem) => return refuse(problem),
    };
    Socket::accept(upgrade, move |socket| async move {
        if permits.set_joined(&app.connections, access.address).is_ok() {
            let shutdown = app.shutdown.clone();
            shutdown.run_until_cancelled(serve(app, access, socket)).await;
        }
    })
}

/// A dispatch that was claimed for the worker.
#[derive(Debug)]
struct Claim {
    meeting: MeetingId,
    dispatch: Uuid,
    id: Uuid,
    job: Job,
    /// When the worker was asked. `None` once it has accepted.
    asked_at: Option<Instant>,
}

struct Worker {
    app: App,
    access: Access,
    socket: Socket,
    registration: RegisterWorkerRequest,
    /// The load from 0 to 1. `None` while the worker takes no jobs.
    load: Option<f32>,
    /// The state in which the rooms were last looked at.
    seen: Arc<State>,
    /// The meetings with a dispatch for this kind of worker that no worker has accepted.
    pending: BTreeSet<MeetingId>,
    /// The earliest time at which this worker claims each open dispatch.
    not_before: BTreeMap<Uuid, Instant>,
    claims: Vec<Claim>,
}

async fn serve(app: App, access: Access, mut socket: Socket) -> Result<(), Closed> {
    let Some(Report::Register(registration)) = socket.receive::<WorkerMessage>().await?.message else { return Ok(()) };
    if registration.r#type() != JobType::JtRoom {
        tracing::warn!("an agent worker was refused: only workers of the type `room` are dispatched");
        return Ok(());
    }
    let (seen, pending, not_before, claims) = Default::default();
    let mut worker = Worker { app, access, socket, registration, load: Some(0.0), seen, pending, not_before, claims };
    let (worker_id, server_info) = (view::sid("AW", Uuid::new_v4()), Some(view::server()));
    worker.send(Order::Register(RegisterWorkerResponse { worker_id, server_info, ..Default::default() })).await?;
    let mut ticks = interval(INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            message = worker.socket.receive::<WorkerMessage>() => worker.handle(message?.message).await?,
            _ = ticks.tick() => worker.follow_directory().await?,
        }
    }
}

impl Worker {
    async fn send(&mut self, order: Order) -> Result<(), Closed> {
        self.socket.send(&ServerMessage { message: Some(order) }).await
    }

    async fn handle(&mut self, report: Option<Report>) -> Result<(), Closed> {
        match report {
            Some(Report::Availability(response)) => self.assign(response).await?,
            Some(Report::UpdateWorker(update)) => {
                let is_available = update.status() == WorkerStatus::WsAvailable && !update.draining;
                self.load = is_available.then_some(if update.load > 0.0 { update.load.min(1.0) } else { 0.0 });
            }
            Some(Report::UpdateJob(update))
                if matches!(update.status(), JobStatus::JsSuccess | JobStatus::JsFailed) =>
            {
                self.claims.retain(|claim| claim.job.id != update.job_id);
            }
            Some(Report::Ping(ping)) => {
                let timestamp = self.app.services.clock.now().millis();
                self.send(Order::Pong(WorkerPong { last_timestamp: ping.timestamp, timestamp })).await?;
            }
            Some(
                Report::Register(_)
                | Report::UpdateJob(_)
                | Report::SimulateJob(_)
                | Report::MigrateJob(_)
                | Report::CreateJobToken(_),
            )
            | None => {}
        }
        Ok(())
    }

    /// Ends the jobs whose dispatches are gone, gives up overdue claims, and makes new ones.
    async fn follow_directory(&mut self) -> Result<(), Closed> {
        let state = self.app.directory().read_local();
        if self.access.is_revoked(&state) {
            return Err(Closed);
        }
        let seen = std::mem::replace(&mut self.seen, Arc::clone(&state));
        let is_pending = |meeting: &MeetingId| {
            let mut dispatches = state.livekit_room(*meeting).into_iter().flat_map(|room| &room.dispatches);
            dispatches
                .any(|one| one.agent_name == self.registration.agent_name && one.job.is_none_or(|job| !job.is_accepted))
                && state.meeting(*meeting).is_some_and(|record| record.tenant == self.access.key.tenant)
        };
        let changed = state.livekit_rooms_changed_since(&seen);
        self.pending = self.pending.iter().copied().chain(changed).filter(is_pending).collect();
        for claim in std::mem::take(&mut self.claims) {
            let mut dispatches = state.livekit_room(claim.meeting).into_iter().flat_map(|room| &room.dispatches);
            if dispatches.all(|dispatch| dispatch.id != claim.dispatch) {
                self.send(Order::Termination(JobTermination { job_id: claim.job.id })).await?;
            } else if claim.asked_at.is_some_and(|at| at.elapsed() > ACCEPT_TIMEOUT) {
                self.settle(&claim, false).await;
            } else {
                self.claims.push(claim);
            }
        }
        self.claim(&state).await
    }

    async fn claim(&mut self, state: &State) -> Result<(), Closed> {
        let Some(load) = self.load else { return Ok(()) };
        let (now, time) = (Instant::now(), self.app.services.clock.now());
        self.not_before.retain(|_, at| now < *at + DECLINED_FOR);
        for meeting in self.pending.clone() {
            let name = self.registration.agent_name.clone();
            for dispatch in state.open_dispatches(meeting, time).filter(|dispatch| dispatch.agent_name == name) {
                let id = Uuid::now_v7();
                let is_due =
                    *self.not_before.entry(dispatch.id).or_insert_with(|| now + LOAD_DELAY.mul_f32(load)) <= now;
                let Some(job) = is_due.then(|| view::job(state, meeting, dispatch, id)).flatten() else { continue };
                if self.change(meeting, dispatch.id, DispatchChange::Claim { job: id }).await {
                    self.send(Order::Availability(AvailabilityRequest { job: Some(job.clone()), resuming: false }))
                        .await?;
                    self.claims.push(Claim { meeting, dispatch: dispatch.id, id, job, asked_at: Some(now) });
                }
            }
        }
        Ok(())
    }

    /// Sends the token for a job that the worker has accepted.
    async fn assign(&mut self, response: AvailabilityResponse) -> Result<(), Closed> {
        let is_asked = |claim: &Claim| claim.job.id == response.job_id && claim.asked_at.is_some();
        let Some(at) = self.claims.iter().position(is_asked) else { return Ok(()) };
        let claim = self.claims.swap_remove(at);
        // A worker that declines with `terminate` wants no other worker to be asked.
        if !self.settle(&claim, response.available || response.terminate).await || !response.available {
            return Ok(());
        }
        let room = claim.job.room.as_ref().map(|room| room.name.as_str()).unwrap_or_default();
        let permissions =
            self.registration.allowed_permissions.clone().unwrap_or_else(|| Grants::default().permissions());
        let mut attributes: BTreeMap<_, _> = response.participant_attributes.into_iter().collect();
        attributes.insert("lk.agent.name".to_owned(), self.registration.agent_name.clone());
        let identity = Some(response.participant_identity).filter(|identity| !identity.is_empty());
        let claims = Claims {
            sub: identity.unwrap_or_else(|| format!("agent-{}", claim.job.id)),
            name: response.participant_name,
            kind: "agent".to_owned(),
            metadata: response.participant_metadata,
            attributes,
            video: Grants::to_join(room, &permissions),
            ..Claims::default()
        };
        let token = token::sign(claims, &self.access.key, self.app.services.clock.now());
        self.send(Order::Assignment(JobAssignment { job: Some(claim.job.clone()), url: None, token })).await?;
        self.claims.push(Claim { asked_at: None, ..claim });
        Ok(())
    }

    async fn settle(&mut self, claim: &Claim, is_accepted: bool) -> bool {
        self.not_before.insert(claim.dispatch, Instant::now() + DECLINED_FOR);
        self.change(claim.meeting, claim.dispatch, DispatchChange::Settle { job: claim.id, is_accepted }).await
    }

    /// Returns whether the directory has accepted the change.
    async fn change(&mut self, meeting: MeetingId, dispatch: Uuid, change: DispatchChange) -> bool {
        let command = Command::LiveKit(LiveKitCommand::ChangeDispatch { meeting, dispatch, change });
        self.app.directory().propose(Some(meeting), command).await.is_ok()
    }
}
