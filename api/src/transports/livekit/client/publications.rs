//! The tracks that a client publishes. Each takes the first free source of its type.

use std::collections::BTreeSet;
use std::time::Duration;

use livekit_protocol::request_response::{Reason, Request};
use livekit_protocol::signal_response::Message as Response;
use livekit_protocol::{
    AddTrackRequest, AudioTrackFeature, MuteTrackRequest, ParticipantPermission, RequestResponse, SimulcastCodecInfo,
    SubscribedCodec, SubscribedQuality, SubscribedQualityUpdate, TrackInfo, TrackPublishedResponse, TrackSource,
    TrackSubscribed, TrackType, TrackUnpublishedResponse, VideoQuality, encryption,
};
use plenary_directory::model::{MediaKind, PublishedTrack, Source};
use plenary_directory::state::ClientChange;
use prost::Message;
use tokio::time::Instant;
use uuid::Uuid;

use super::{Client, Sdk};
use crate::http::problem::Problem;
use crate::transports::livekit::sdp::{RIDS, Section};
use crate::transports::livekit::view;

/// The maximum number of a client's audio tracks, and of its video tracks.
const MAX_TRACKS: usize = Source::PER_TYPE as usize;

/// The maximum size of a track's description, and of all descriptions of a client, in bytes. One with three layers and
/// a name of 20 letters has about 200.
const MAX_DESCRIPTION_BYTES: usize = 1_000;
const MAX_DESCRIPTIONS_BYTES: usize = 6_000;

/// How long a track waits for the end of one with the same name and source, and how many tracks can wait. The time is
/// short, because tracks without names wait for each other too.
const REPLACEMENT_TIME: Duration = Duration::from_millis(500);
const MAX_DEFERRED: usize = 4;

/// How long the SDKs wait for the response to a request to publish.
const RESPONSE_TIME: Duration = Duration::from_secs(10);

#[derive(Debug)]
pub(super) struct Publication {
    pub(super) source: Source,
    /// The client's own id for the track.
    pub(super) cid: String,
    /// The m-line, once the client has offered it.
    pub(super) mid: Option<String>,
    /// The SSRC that the client offered with the m-line.
    pub(super) ssrc: Option<u32>,
    pub(super) info: TrackInfo,
    /// Whether the client's codec is the first one of its offer. The Go SDK offers all that it knows.
    sends_first_codec: bool,
    /// Whether the client has been told that the track has a subscriber.
    is_subscribed: bool,
    announced_at: Instant,
    /// What the client was last told about the layers.
    layers: Option<SubscribedQualityUpdate>,
}

impl Publication {
    /// The name of the codec, such as `vp8`.
    pub(super) fn codec(&self) -> &str {
        codec_name(&self.info.mime_type)
    }

    /// Takes the codec from the offer, because the native SDKs and Go's don't announce theirs. Returns whether it has
    /// changed.
    pub(super) fn adopt_codec(&mut self, section: &Section) -> bool {
        let candidates = if self.sends_first_codec { 1 } else { usize::MAX };
        let is_offered = section.codecs().take(candidates).any(|codec| codec.eq_ignore_ascii_case(self.codec()));
        let is_known = |codec: &&str| ["VP8", "VP9", "H264", "H265", "AV1"].contains(codec);
        let Some(codec) = section.codecs().find(is_known).filter(|_| !is_offered) else { return false };
        self.info.mime_type = format!("video/{codec}");
        self.info.codecs.iter_mut().for_each(|one| one.mime_type.clone_from(&self.info.mime_type));
        true
    }

    /// Writes into the answer how the client has asked to send the track.
    pub(super) fn configure(&self, section: &mut Section, sdk: &Sdk) {
        section.prefer(self.codec());
        // The device can still decode the codecs that it can't encode, which matters if it receives on this m-line.
        let is_own = |codec: &str| codec.eq_ignore_ascii_case(self.codec());
        if !section.sends() && section.codecs().any(is_own) {
            section.remove_codecs(|codec| !is_own(codec) && !sdk.can_publish(codec));
        }
        if self.info.audio_features.contains(&AudioTrackFeature::TfNoDtx.into()) {
            section.set_opus_flag("usedtx", false);
        }
        if is_stereo(&self.info) {
            section.set_opus_flag("stereo", true);
        }
    }
}

/// The name of a codec that may be given as a MIME type.
fn codec_name(codec: &str) -> &str {
    codec.rsplit('/').next().unwrap_or_default()
}

pub(super) fn is_stereo(track: &TrackInfo) -> bool {
    track.audio_features.contains(&AudioTrackFeature::TfStereo.into())
}

fn may_publish(permissions: &ParticipantPermission, source: TrackSource) -> bool {
    let sources = &permissions.can_publish_sources;
    permissions.can_publish && (sources.is_empty() || sources.contains(&source.into()))
}

/// The first source of a track's type. A track without a known source counts as a microphone or camera. `None` if the
/// source is of another kind than the track, because the grants are checked by source.
fn first_source(request: &AddTrackRequest) -> Option<Source> {
    match (request.r#type(), request.source()) {
        (TrackType::Audio, TrackSource::ScreenShareAudio) => Some(Source::ScreenAudio),
        (TrackType::Audio, TrackSource::Microphone | TrackSource::Unknown) => Some(Source::Microphone),
        (TrackType::Video, TrackSource::ScreenShare) => Some(Source::Screen),
        (TrackType::Video, TrackSource::Camera | TrackSource::Unknown) => Some(Source::Camera),
        (TrackType::Audio, TrackSource::Camera | TrackSource::ScreenShare)
        | (TrackType::Video, TrackSource::Microphone | TrackSource::ScreenShareAudio)
        | (TrackType::Data, _) => None,
    }
}

/// Chooses the source of a new track, or says which limit it would exceed.
fn free_source(first: Source, publications: &[Publication], cluster_version: u8) -> Result<Source, String> {
    let is_free = |source: &Source| publications.iter().all(|one| one.source != *source);
    if cluster_version < 4 {
        // Older nodes know only the first sources, and lend the other one of the kind to all tracks but screens.
        let lent = Source::all().find(|other| other.kind() == first.kind() && *other != first);
        let found = [first].into_iter().chain(lent.filter(|_| first != Source::Screen)).find(is_free);
        let limit = "until all nodes are upgraded, a participant can publish two audio and two video tracks, with one \
            shared screen: unpublish one";
        return found.ok_or_else(|| limit.to_owned());
    }
    let has_room = publications.iter().filter(|one| one.source.kind() == first.kind()).count() < MAX_TRACKS;
    let found = (0..).map_while(|index| first.with_index(index)).find(is_free).filter(|_| has_room);
    let kind = if first.kind() == MediaKind::Audio { "audio" } else { "video" };
    found.ok_or_else(|| format!("a participant can publish {MAX_TRACKS} {kind} tracks: unpublish one"))
}

#[expect(deprecated, reason = "older SDKs read only these fields")]
fn describe(request: &AddTrackRequest, sdk: &Sdk) -> TrackInfo {
    // The others are backup codecs. The SDKs switch to the codec that the response names.
    let requested = request.simulcast_codecs.iter().find(|one| sdk.can_publish(codec_name(&one.codec)));
    let codec = requested.map(|one| codec_name(&one.codec)).filter(|codec| !codec.is_empty());
    let mime_type = match request.r#type() {
        TrackType::Video => format!("video/{}", codec.unwrap_or("vp8").to_uppercase()),
        TrackType::Audio | TrackType::Data => "audio/opus".to_owned(),
    };
    let layers = requested.map(|one| &one.layers).filter(|layers| !layers.is_empty()).unwrap_or(&request.layers);
    let codec = SimulcastCodecInfo { mime_type: mime_type.clone(), layers: layers.clone(), ..Default::default() };
    let mut features: BTreeSet<i32> = request.audio_features.iter().copied().collect();
    let [stereo, no_dtx] = [AudioTrackFeature::TfStereo, AudioTrackFeature::TfNoDtx].map(i32::from);
    features.extend(request.stereo.then_some(stereo).into_iter().chain(request.disable_dtx.then_some(no_dtx)));
    TrackInfo {
        sid: view::sid("TR", Uuid::new_v4()),
        r#type: request.r#type,
        name: request.name.clone(),
        muted: request.muted,
        width: request.width,
        height: request.height,
        simulcast: layers.len() > 1,
        source: request.source,
        layers: layers.clone(),
        mime_type,
        codecs: vec![codec],
        encryption: request.encryption,
        stream: request.stream.clone(),
        stereo: features.contains(&stereo),
        disable_dtx: features.contains(&no_dtx),
        audio_features: features.into_iter().collect(),
        packet_trailer_features: request.packet_trailer_features.clone(),
        ..TrackInfo::default()
    }
}

impl Client {
    pub(super) fn add_track(&mut self, request: AddTrackRequest) {
        // A client that has missed a response never offers that track, and may ask again.
        let is_abandoned = |one: &Publication| one.cid == request.cid || one.announced_at.elapsed() > RESPONSE_TIME;
        self.publications.retain(|one| one.mid.is_some() || !is_abandoned(one));
        self.deferred.push_back((request, Instant::now() + REPLACEMENT_TIME));
    }

    /// Answers the requests to publish. A track that replaces another one can be announced before the offer that ends
    /// the old one, so it waits for that offer.
    pub(super) async fn add_tracks(&mut self) {
        let mut added = Vec::new();
        loop {
            let (publications, is_full) = (&self.publications, self.deferred.len() > MAX_DEFERRED);
            let is_ready = |(request, until): &mut (AddTrackRequest, Instant)| {
                let is_alike = |one: &Publication| {
                    (one.info.r#type, one.info.source, &one.info.name)
                        == (request.r#type, request.source, &request.name)
                };
                is_full || *until <= Instant::now() || !publications.iter().any(is_alike)
            };
            let Some((request, _)) = self.deferred.pop_front_if(is_ready) else { break };
            added.push((self.add_publication(&request), request));
        }
        let has_changed = added.iter().any(|(outcome, _)| outcome.is_ok());
        let failure = if has_changed { self.store_publications().await.err() } else { None };
        for (outcome, request) in added {
            let response = match outcome.and_then(|info| self.keep_if_stored(info, failure.as_ref())) {
                Ok(track) => Response::TrackPublished(TrackPublishedResponse { cid: request.cid, track: Some(track) }),
                Err((reason, message)) => {
                    // Today's SDKs ignore this response and report a timeout, so developers need the log.
                    tracing::warn!(participant = %self.entry.participant, "a LiveKit track was refused: {message}");
                    let request = Some(Request::AddTrack(request));
                    Response::RequestResponse(RequestResponse {
                        reason: reason.into(),
                        message,
                        request,
                        request_id: 0,
                    })
                }
            };
            self.outbox.push(response);
        }
    }

    fn add_publication(&mut self, request: &AddTrackRequest) -> Result<TrackInfo, (Reason, String)> {
        if !may_publish(&self.roster.permissions(), request.source()) {
            return Err((Reason::NotAllowed, "you may not publish this track".to_owned()));
        }
        let mismatch = "a track must be audio or video, with a source of the same kind";
        let first = first_source(request).ok_or_else(|| (Reason::InvalidRequest, mismatch.to_owned()))?;
        let version = self.app.directory().read_local().cluster_version();
        let source = free_source(first, &self.publications, version).map_err(|limit| (Reason::LimitExceeded, limit))?;
        let info = describe(request, &self.entry.sdk);
        if info.encoded_len() > MAX_DESCRIPTION_BYTES {
            return Err((Reason::LimitExceeded, "the name of the track is too long: shorten it".to_owned()));
        }
        let described: usize = self.publications.iter().map(|one| one.info.encoded_len()).sum();
        if described + info.encoded_len() > MAX_DESCRIPTIONS_BYTES {
            return Err((
                Reason::LimitExceeded,
                "the names of your tracks are too long together: shorten them".to_owned(),
            ));
        }
        let cid = request.cid.clone();
        self.publications.push(Publication {
            source,
            cid,
            mid: None,
            ssrc: None,
            info: info.clone(),
            sends_first_codec: self.entry.sdk.is_go && request.simulcast_codecs.is_empty(),
            is_subscribed: false,
            announced_at: Instant::now(),
            layers: None,
        });
        Ok(info)
    }

    /// Takes a new publication back unless the directory has it.
    fn keep_if_stored(&mut self, info: TrackInfo, failure: Option<&Problem>) -> Result<TrackInfo, (Reason, String)> {
        let state = self.app.directory().read_local();
        // The directory drops a screen that attendees may not share.
        if self.record(&state).is_some_and(|record| view::tracks(record).any(|(_, track)| track.sid == info.sid)) {
            return Ok(info);
        }
        self.publications.retain(|one| one.info.sid != info.sid);
        let withheld = || "a host does not allow you to publish this track".to_owned();
        Err((Reason::NotAllowed, failure.map_or_else(withheld, |problem| problem.message.clone())))
    }

    pub(super) async fn store_publications(&mut self) -> Result<(), Problem> {
        let tracks = self.publications.iter().map(|Publication { source, info, .. }| {
            (PublishedTrack { source: *source, muted: info.muted }, info.encode_to_vec().into())
        });
        let is_encrypted = self.publications.iter().any(|one| one.info.encryption() != encryption::Type::None);
        self.change(ClientChange::Publish { tracks: tracks.collect(), is_encrypted }).await
    }

    pub(super) async fn mute(&mut self, MuteTrackRequest { sid, muted }: MuteTrackRequest) {
        let Some(one) = self.publications.iter_mut().find(|one| one.info.sid == sid) else { return };
        if std::mem::replace(&mut one.info.muted, muted) != muted {
            // If this fails or a host forbids it, the next step corrects the client or tries again.
            let _ = self.store_publications().await;
            self.follow_directory().await;
        }
    }

    /// Mutes and unpublishes the tracks that a host or the server API has taken away.
    pub(super) async fn follow_directory(&mut self) {
        let state = self.app.directory().read_local();
        let Some(record) = self.record(&state) else { return };
        let (permissions, stored) = (view::permissions(record), view::tracks(record).collect::<Vec<_>>());
        self.publications.retain_mut(|Publication { info, .. }| {
            let track = stored.iter().map(|(_, track)| track).find(|track| track.sid == info.sid);
            let Some(track) = track.filter(|_| may_publish(&permissions, info.source())) else {
                self.outbox.push(Response::TrackUnpublished(TrackUnpublishedResponse { track_sid: info.sid.clone() }));
                return false;
            };
            if track.muted && !std::mem::replace(&mut info.muted, true) {
                self.outbox.push(Response::Mute(MuteTrackRequest { sid: info.sid.clone(), muted: true }));
            }
            true
        });
        let tracks = self.publications.iter().map(|one| (one.source, one.info.muted));
        let is_stored = |(source, muted)| stored.iter().any(|(one, track)| (*one, track.muted) == (source, muted));
        if stored.len() != self.publications.len() || !tracks.into_iter().all(is_stored) {
            // If this fails, it is tried again with the next change of the room.
            let _ = self.store_publications().await;
        }
    }

    /// Tells the client, once for each track, that it has a subscriber. Agents wait for that before they speak.
    pub(super) fn tell_subscribed(&mut self, is_subscribed: impl Fn(&str) -> bool) {
        for one in self.publications.iter_mut().filter(|one| !one.is_subscribed && is_subscribed(&one.info.sid)) {
            one.is_subscribed = true;
            self.outbox.push(Response::TrackSubscribed(TrackSubscribed { track_sid: one.info.sid.clone() }));
        }
    }

    /// Tells the client which simulcast layers of a source have subscribers, which LiveKit calls dynacast.
    #[expect(deprecated, reason = "older SDKs read only `subscribed_qualities`")]
    pub(super) fn tell_layers(&mut self, source: Source, rids: &[String]) {
        // With SVC, one stream without a RID carries all layers, and turning them off would stop the video.
        if rids.is_empty() {
            return;
        }
        let Some(one) = self.publications.iter_mut().find(|one| one.source == source && one.info.simulcast) else {
            return;
        };
        let qualities = [VideoQuality::Low, VideoQuality::Medium, VideoQuality::High].into_iter().zip(RIDS);
        let qualities = qualities.map(|(quality, rid)| SubscribedQuality {
            quality: quality.into(),
            enabled: rids.iter().any(|used| used == rid),
        });
        let qualities: Vec<_> = qualities.collect();
        one.layers = Some(SubscribedQualityUpdate {
            track_sid: one.info.sid.clone(),
            subscribed_qualities: qualities.clone(),
            subscribed_codecs: vec![SubscribedCodec { codec: one.codec().to_lowercase(), qualities }],
        });
        self.outbox.extend(one.layers.clone().map(Response::SubscribedQualityUpdate));
    }

    /// Tells the client again which of its tracks are muted, and which layers to send.
    pub(super) fn repeat_publications(&mut self) {
        for Publication { info, layers, .. } in &self.publications {
            let mute = info.muted.then(|| Response::Mute(MuteTrackRequest { sid: info.sid.clone(), muted: true }));
            self.outbox.extend(mute.into_iter().chain(layers.clone().map(Response::SubscribedQualityUpdate)));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_first_sources_are_used_until_all_nodes_are_upgraded() {
        let published = |source| Publication {
            source,
            cid: String::new(),
            mid: None,
            ssrc: None,
            info: TrackInfo::default(),
            sends_first_codec: false,
            is_subscribed: false,
            announced_at: Instant::now(),
            layers: None,
        };
        let used = [Source::Microphone, Source::Camera, Source::Screen].map(published);
        let next = |version| [Source::Microphone, Source::Camera].map(|first| free_source(first, &used, version).ok());
        assert_eq!(next(3), [Some(Source::ScreenAudio), None]);
        assert_eq!(next(4), [Source::Microphone.with_index(1), Source::Camera.with_index(1)]);
    }
}
