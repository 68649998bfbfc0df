//! Handles the signalling requests of a client, and the notices for it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use livekit_protocol::request_response::{Reason, Request as Refused};
use livekit_protocol::signal_request::Message as Request;
use livekit_protocol::signal_response::Message as Response;
use livekit_protocol::{
    DisconnectReason, ParticipantPermission, Pong, RequestResponse, SignalRequest, SubscriptionPermission, SyncState,
    UpdateParticipantMetadata,
};
use plenary_directory::model::{ConsentAnswer, ConsentSource, Packet, Participant, ParticipantId};
use plenary_directory::state::{ClientChange, Command, ConsentCommand, LiveKitCommand};
use prost::Message;
use tokio::time::{Instant, timeout};

use super::{Client, End};
use crate::app::App;
use crate::features::streams::commands::program_consent;
use crate::http::problem::{Code, Problem};
use crate::room_bus::{LiveKitNotice, NoticeContent, RoomNotice};
use crate::signalling::COST_OF_CHANGE;
use crate::transports::livekit::access::Access;
use crate::transports::livekit::{rooms, view};

/// The attribute that holds a participant's consent to being recorded: `true` or `false`.
pub(crate) const CONSENT: &str = "plenary.recording_consent";

/// Likewise, for live streams.
pub(crate) const STREAMING_CONSENT: &str = "plenary.streaming_consent";

/// The maximum size of a list of allowed subscribers. A longer list allows nobody.
const MAX_SUBSCRIBERS_BYTES: usize = 4_000;

/// How long a client whose media session has ended has to say that it leaves.
const LEAVE_TIME: Duration = Duration::from_millis(500);

/// The consent that these attributes state, if any.
pub(crate) fn consent_in(attributes: &BTreeMap<String, String>, name: &str) -> Option<bool> {
    attributes.get(name).map(|value| value.trim().eq_ignore_ascii_case("true"))
}

/// Changes a LiveKit participant's name, metadata, attributes and permissions. Empty texts keep their values.
pub(crate) async fn update(
    app: &App,
    access: &Access,
    record: &Participant,
    request: UpdateParticipantMetadata,
    permissions: Option<ParticipantPermission>,
    by_themselves: bool,
) -> Result<(), Problem> {
    let (meeting, participant) = (record.meeting, record.id);
    let attributes: BTreeMap<String, String> = request.attributes.into_iter().collect();
    rooms::check_metadata(&request.metadata, &attributes)?;
    let mut commands = Vec::new();
    if let Some(name) = view::display_name(&request.name).filter(|name| *name != record.name) {
        commands.push(Command::RenameParticipant { meeting, participant, name, by_themselves });
    }
    if let Some(agrees) = consent_in(&attributes, CONSENT) {
        let answer = if agrees { ConsentAnswer::Agreed } else { ConsentAnswer::Declined };
        let given_by = ConsentSource::Program;
        commands.push(Command::Consent(ConsentCommand::Answer {
            meeting,
            participant,
            answer,
            given_by,
            external: None,
        }));
    }
    commands.extend(program_consent(app, meeting, participant, consent_in(&attributes, STREAMING_CONSENT)));
    let metadata = Some(request.metadata).filter(|metadata| !metadata.is_empty());
    let permissions = permissions.map(|permissions| permissions.encode_to_vec().into());
    let change = ClientChange::Update { metadata, attributes, permissions };
    let session = record.session.as_ref().ok_or_else(Problem::internal)?.id;
    commands.push(Command::LiveKit(LiveKitCommand::ChangeClient { meeting, participant, session, change }));
    for command in commands {
        access.propose(app, meeting, command).await?;
    }
    Ok(())
}

impl Client {
    #[expect(clippy::wildcard_enum_match_arm, reason = "the others only inform, or are about features that nodes lack")]
    pub(super) async fn handle_request(&mut self, request: Request) -> Result<(), End> {
        let now = self.app.services.clock.now().millis();
        match request {
            Request::Offer(offer) => self.handle_offer(offer).await?,
            Request::Answer(answer) => self.handle_answer(answer)?,
            Request::AddTrack(request) => self.add_track(request),
            Request::Mute(request) => self.mute(request).await,
            Request::Subscription(update) => {
                let nested = update.participant_tracks.into_iter().flat_map(|one| one.track_sids);
                self.subscriptions.subscribe(&nested.chain(update.track_sids).collect::<Vec<_>>(), update.subscribe);
            }
            Request::SyncState(SyncState { subscription: Some(update), .. }) => {
                self.subscriptions.subscribe(&update.track_sids, update.subscribe);
            }
            Request::TrackSetting(settings) => self.subscriptions.apply_settings(&settings),
            Request::SubscriptionPermission(subscribers) => self.restrict(&subscribers).await?,
            Request::UpdateMetadata(request) => {
                let request_id = request.request_id;
                let (reason, message) = match self.update_metadata(request).await {
                    Ok(()) => (Reason::Ok, String::new()),
                    Err(Problem { code: Code::PayloadTooLarge, message, .. }) => (Reason::LimitExceeded, message),
                    Err(Problem { message, .. }) => (Reason::NotAllowed, message),
                };
                let response = RequestResponse { request_id, reason: reason.into(), message, request: None };
                self.outbox.push(Response::RequestResponse(response));
            }
            Request::PublishDataTrackRequest(request) => self.outbox.push(Response::RequestResponse(RequestResponse {
                request_id: 0,
                reason: Reason::UnsupportedType.into(),
                message: "Plenary has no data tracks: send data packets or streams".to_owned(),
                request: Some(Refused::PublishDataTrack(request)),
            })),
            Request::Ping(_) => self.outbox.push(Response::Pong(now)),
            Request::PingReq(ping) => {
                self.outbox.push(Response::PongResp(Pong { last_ping_timestamp: ping.timestamp, timestamp: now }));
            }
            Request::Leave(_) => return Err(End::disconnect(DisconnectReason::ClientInitiated)),
            _ => {}
        }
        Ok(())
    }

    /// Finds out why the media session has ended. The native SDKs close it just before they say that they leave.
    pub(super) async fn end_of_media(&mut self) -> End {
        let leaves = async {
            while !matches!(self.socket.receive::<SignalRequest>().await.ok()?.message, Some(Request::Leave(_))) {}
            Some(End::disconnect(DisconnectReason::ClientInitiated))
        };
        timeout(LEAVE_TIME, leaves).await.ok().flatten().unwrap_or(End::MEDIA_FAILED)
    }

    async fn update_metadata(&mut self, mut request: UpdateParticipantMetadata) -> Result<(), Problem> {
        // SDKs repeat the name that they last saw. Without a name, that is the identity here, but empty with LiveKit.
        // It must not undo a new name that the client has sent a moment earlier.
        let changes_more = !request.attributes.is_empty() || !request.metadata.is_empty();
        if changes_more && view::display_name(&self.entry.access.claims.sub).as_ref() == Some(&request.name) {
            request.name.clear();
        }
        self.socket.pace.charge(COST_OF_CHANGE, Instant::now());
        self.entry.access.require(self.roster.permissions().can_update_metadata, "canUpdateOwnMetadata")?;
        let state = self.app.directory().read_local();
        let record = self.record(&state).ok_or_else(Problem::internal)?;
        update(&self.app, &self.entry.access, record, request, None, true).await?;
        // Clients expect to see the change before the response.
        self.refresh(Some(BTreeSet::new())).await;
        Ok(())
    }

    /// Stores who may subscribe to the client's tracks. The protocol has no response, so a failure ends the session
    /// rather than leave the tracks open to everyone.
    async fn restrict(&mut self, subscribers: &SubscriptionPermission) -> Result<(), End> {
        let list = Some(subscribers.encode_to_vec()).filter(|list| list.len() <= MAX_SUBSCRIBERS_BYTES);
        let subscribers = (!subscribers.all_participants).then(|| list.unwrap_or_default().into());
        if std::mem::replace(&mut self.entry.access.claims.limits_subscribers, subscribers.is_some())
            != subscribers.is_some()
        {
            self.renew_token();
        }
        let state = self.app.directory().read_local();
        if self.record(&state).and_then(Participant::livekit).is_some_and(|client| client.subscribers == subscribers) {
            return Ok(());
        }
        self.change(ClientChange::SetSubscribers(subscribers))
            .await
            .map_err(|_| End::reconnect(DisconnectReason::StateMismatch))
    }

    pub(super) async fn handle_notice(&mut self, content: &NoticeContent) -> Result<(), End> {
        let NoticeContent::LiveKit(notice) = content else { return Ok(()) };
        match notice {
            LiveKitNotice::Subscribed { track } => self.tell_subscribed(|sid| sid == track),
            LiveKitNotice::Subscribe { tracks, is_subscribed } => self.subscriptions.subscribe(tracks, *is_subscribed),
            LiveKitNotice::Packet { is_reliable, bytes } => {
                self.send_to_self(Packet { is_reliable: *is_reliable, bytes: bytes.to_vec() })?;
            }
            LiveKitNotice::Move { token, room } => self.move_to(token, room).await?,
            LiveKitNotice::Call { caller, node, timeout_ms, bytes } => self.call(*caller, *node, *timeout_ms, bytes)?,
            LiveKitNotice::Reply { .. } => {}
        }
        Ok(())
    }

    /// Sends a notice to the LiveKit client of another participant.
    pub(super) fn notify(&self, to: ParticipantId, notice: LiveKitNotice) {
        let (meeting, from, content) = (self.entry.meeting, self.entry.participant, NoticeContent::LiveKit(notice));
        let notice = RoomNotice { meeting, from, to: Some(to), room: self.roster.breakout, content };
        self.app.services.room_bus.send(notice, Instant::now());
    }
}
