//! Negotiates a client's m-lines.
//!
//! With one connection, the client makes all offers, and the node asks for one when it needs to change something. With
//! two, the node makes the offers for the second one, which is a media session of its own. It connects at the join,
//! because Android's SDK completes no reconnect without it.
//!
//! **Invariant:** an m-line carries one subscribed track in its life. Clients learn a track's owner from the SDP, which
//! does not arrive in step with the media. Pion may also publish on that m-line, one track after another.

use std::collections::{BTreeSet, VecDeque};

use livekit_protocol::signal_response::Message as Response;
use livekit_protocol::{DisconnectReason, MediaSectionsRequirement, SessionDescription};
use plenary_directory::model::{Binding, ControlEvent, ControlRequest, MediaKind, SessionId, check_sdp_size};
use tokio::sync::mpsc;
use tokio::time::Instant;
use uuid::Uuid;

use super::publications::{Publication, is_stereo};
use super::subscriptions::Track;
use super::{Client, End};
use crate::app::App;
use crate::ports::media::{MediaCommand, MediaEvent, SessionRequest};
use crate::room_bus::LiveKitNotice;
use crate::signalling::COST_OF_OFFER;
use crate::transports::livekit::sdp::{Description, Section};

/// A client whose m-lines would exceed this number reconnects, which drops those of past tracks. The media workers
/// accept a few more.
const MAX_LINES: usize = 140;

/// The maximum number of offers that wait for their answers. Clients send one at a time.
const MAX_UNANSWERED: usize = 4;

#[derive(Debug, Default)]
pub(super) struct Negotiation {
    /// The m-lines that have carried a subscribed track, in the order in which they got it.
    slots: Vec<Slot>,
    /// The m-lines on which the client has published.
    published: BTreeSet<String>,
    /// The number of audio and video m-lines in the client's last offer, and the kinds of the unused ones.
    offered: (usize, Vec<MediaKind>),
    /// The ids of the client's offers that are not answered yet.
    unanswered: VecDeque<u32>,
    /// Whether the node is waiting for an offer that it has asked for, or for the answer to its own.
    is_waiting: bool,
    /// Set while the media worker makes an offer: the tracks for which it adds m-lines.
    adding: Option<Vec<Track>>,
    /// Whether the node's next offer restarts ICE, because the client may be in another network.
    restarts_ice: bool,
    offers_made: u32,
    second: Option<SecondConnection>,
    /// What the media worker has been told.
    bindings: Vec<Binding>,
}

#[derive(Debug)]
struct Slot {
    mid: String,
    /// `None` once the subscription has ended.
    track: Option<Track>,
    /// Whether the client knows the track, so that media may flow.
    is_negotiated: bool,
}

/// The media session on which a client with two connections receives. The directory does not know it.
#[derive(Debug)]
struct SecondConnection {
    app: App,
    session: SessionId,
    events: mpsc::Receiver<MediaEvent>,
}

impl Drop for SecondConnection {
    fn drop(&mut self) {
        // The session may have ended already.
        let _ = self.app.media().command(self.session, MediaCommand::Close);
    }
}

impl Negotiation {
    /// The next event of the second connection.
    pub(super) async fn next_event(&mut self) -> Option<MediaEvent> {
        match &mut self.second {
            Some(second) => second.events.recv().await,
            None => std::future::pending().await,
        }
    }

    /// The subscribed tracks that have no m-line yet.
    fn missing(&self, tracks: &[Track]) -> Vec<Track> {
        let has_slot = |track: &&Track| self.slots.iter().any(|slot| slot.track.as_ref() == Some(track));
        tracks.iter().filter(|track| !has_slot(track)).cloned().collect()
    }

    /// Takes the tracks that are not subscribed any more from their m-lines, and returns those mids.
    fn retire(&mut self, tracks: &[Track]) -> Vec<String> {
        let ended = |slot: &mut Slot| slot.track.take_if(|track| !tracks.contains(track)).map(|_| slot.mid.clone());
        self.slots.iter_mut().filter_map(ended).collect()
    }

    /// Writes the owners of the subscribed tracks into the node's description.
    fn describe(&self, kind: &str, id: u32, sdp: &str, mut change: impl FnMut(&mut Section)) -> SessionDescription {
        let tracks = || self.slots.iter().filter_map(|slot| Some((&slot.mid, slot.track.as_ref()?)));
        let sdp = Description::parse(sdp).rewrite(|section| {
            let track = tracks().find(|(mid, _)| *mid == section.mid());
            section.set_track(track.map(|(_, track)| (track.participant_sid.clone(), track.sid.clone())));
            change(section);
        });
        let mid_to_track_id = tracks().map(|(mid, track)| (mid.clone(), track.sid.clone())).collect();
        SessionDescription { r#type: kind.to_owned(), sdp, id, mid_to_track_id }
    }
}

impl Client {
    /// Brings the media worker in line with the subscriptions, and starts a negotiation if the m-lines are not.
    pub(super) fn negotiate(&mut self) -> Result<(), End> {
        self.bind()?;
        let (negotiation, tracks) = (&mut self.negotiation, &self.subscriptions.tracks);
        let missing = negotiation.missing(tracks);
        let has_ended =
            negotiation.slots.iter().filter_map(|slot| slot.track.as_ref()).any(|one| !tracks.contains(one));
        let connects = negotiation.restarts_ice || !self.entry.has_one_connection && negotiation.second.is_none();
        if negotiation.is_waiting || missing.is_empty() && !has_ended && !connects {
            return Ok(());
        }
        let (lines, unused) = &negotiation.offered;
        let used = if self.entry.has_one_connection { lines - unused.len() } else { negotiation.slots.len() };
        if used + missing.len() > MAX_LINES {
            return Err(End::reconnect(DisconnectReason::StateMismatch));
        }
        if !self.entry.has_one_connection {
            let (add, retire) = (missing.iter().map(|track| track.source.kind()).collect(), negotiation.retire(tracks));
            (negotiation.adding, negotiation.is_waiting) = (Some(missing), true);
            let restarts_ice = std::mem::take(&mut negotiation.restarts_ice);
            let session = self.open_second()?;
            return self.command(session, MediaCommand::Control(ControlRequest::Offer { add, retire, restarts_ice }));
        }
        // The first offer comes without a request, and an answer has to arrive before the next offer can be made.
        if negotiation.offers_made > 0 && negotiation.unanswered.is_empty() {
            let more = |kind| {
                let needed = missing.iter().filter(|track| track.source.kind() == kind).count();
                u32::try_from(needed.saturating_sub(unused.iter().filter(|one| **one == kind).count())).unwrap_or(0)
            };
            let (num_audios, num_videos) = (more(MediaKind::Audio), more(MediaKind::Video));
            self.outbox.push(Response::MediaSectionsRequirement(MediaSectionsRequirement { num_audios, num_videos }));
            negotiation.is_waiting = true;
        }
        Ok(())
    }

    /// Prepares for a resumed client. Returns false if an offer for its second connection, or the answer, may be lost.
    /// On the first connection, the client itself makes a new offer.
    pub(super) fn resume_negotiation(&mut self) -> bool {
        self.outbox.retain(|message| !matches!(message, Response::Answer(_)));
        self.negotiation.restarts_ice = self.negotiation.second.is_some();
        let is_unsent =
            self.negotiation.adding.is_some() || self.outbox.iter().any(|one| matches!(one, Response::Offer(_)));
        self.entry.has_one_connection || !self.negotiation.is_waiting || is_unsent
    }

    fn open_second(&mut self) -> Result<SessionId, End> {
        if let Some(second) = &self.negotiation.second {
            return Ok(second.session);
        }
        let (meeting, participant) = (self.entry.meeting, self.entry.participant);
        let room = self.app.directory().read_local().media_room(meeting, participant).ok_or(End::MEDIA_FAILED)?;
        let session = SessionId::from_uuid(Uuid::now_v7());
        let request = SessionRequest { session, participant, meeting, room, audience: true, is_prepared: false };
        let events = self.app.media().open(request).map_err(|_| End::MEDIA_FAILED)?.events;
        self.negotiation.second = Some(SecondConnection { app: self.app.clone(), session, events });
        self.configure(session).map(|()| session)
    }

    /// Tells the media worker what each negotiated m-line carries, if that has changed.
    fn bind(&mut self) -> Result<(), End> {
        let bindings = self.negotiation.slots.iter().filter(|slot| slot.is_negotiated).filter_map(|slot| {
            let track = slot.track.as_ref().filter(|track| self.subscriptions.tracks.contains(track))?;
            let size = self.subscriptions.size_of(track)?;
            Some(Binding { mid: slot.mid.clone(), participant: track.participant, source: track.source, size })
        });
        let bindings: Vec<Binding> = bindings.collect();
        if bindings == self.negotiation.bindings {
            return Ok(());
        }
        self.negotiation.bindings.clone_from(&bindings);
        let session = self.negotiation.second.as_ref().map_or(self.session, |second| second.session);
        self.command(session, MediaCommand::Control(ControlRequest::Bind(bindings)))
    }

    /// Lets media flow on the new m-lines, and tells their publishers.
    fn complete_negotiation(&mut self) {
        let new = self.negotiation.slots.iter_mut().filter(|slot| !slot.is_negotiated).filter_map(|slot| {
            slot.is_negotiated = true;
            slot.track.clone()
        });
        for Track { participant, sid, .. } in new.collect::<Vec<_>>() {
            if self.roster.peers.get(&participant).is_some_and(|peer| peer.is_livekit) {
                self.notify(participant, LiveKitNotice::Subscribed { track: sid });
            }
        }
        self.subscriptions.is_stale = true;
    }

    /// Ends the publications that an offer does not send any more, and frees the m-lines on which it sends new tracks:
    /// Pion reuses them. Returns whether a publication has ended.
    async fn free_lines(&mut self, offer: &Description) -> bool {
        let (published, now, mut names_deferred) = (self.publications.len(), Instant::now(), false);
        for section in offer.sections() {
            let (mid, track_id, ssrc, sends) = (section.mid(), section.track_id(), section.ssrc(), section.sends());
            let is_named = |cid: &str| Some(cid) == track_id;
            let is_here = |one: &Publication| one.mid.as_deref() == Some(mid);
            let is_deferred = self.deferred.iter().any(|(request, _)| is_named(&request.cid));
            let is_announced =
                is_deferred || self.publications.iter().any(|one| one.mid.is_none() && is_named(&one.cid));
            // Applications may give several tracks the same id.
            let continues = |one: &Publication| is_here(one) && is_named(&one.cid) && one.ssrc == ssrc;
            let is_new = sends && is_announced && !self.publications.iter().any(continues);
            self.publications.retain(|one| !is_here(one) || sends && !is_new);
            if is_new {
                self.negotiation.published.remove(mid);
                // The Go SDK offers a track before its request is answered, and only once.
                let named = self.deferred.iter_mut().filter(|(request, _)| is_named(&request.cid));
                named.for_each(|(_, until)| *until = now);
                names_deferred |= is_deferred;
            }
        }
        let has_ended = self.publications.len() < published;
        if names_deferred {
            // The other requests keep waiting for the tracks that they replace.
            self.deferred.make_contiguous().sort_by_key(|(_, until)| *until);
            self.add_tracks().await;
        }
        has_ended
    }

    /// Passes the client's offer to the media worker, with the purpose of each m-line.
    pub(super) async fn handle_offer(&mut self, offer: SessionDescription) -> Result<(), End> {
        self.socket.pace.charge(COST_OF_OFFER, Instant::now());
        if self.negotiation.unanswered.len() == MAX_UNANSWERED || check_sdp_size(&offer.sdp).is_err() {
            return Err(End::MEDIA_FAILED);
        }
        let description = Description::parse(&offer.sdp);
        let has_ended = self.free_lines(&description).await;
        self.update_subscriptions()?;
        let Self { negotiation, publications, subscriptions, entry, .. } = self;
        let mut missing = Vec::new();
        if entry.has_one_connection {
            negotiation.retire(&subscriptions.tracks);
            (missing, negotiation.is_waiting) = (negotiation.missing(&subscriptions.tracks), false);
        }
        let (published, mut lines, mut unused, mut has_new_codec) = (publications.len(), 0, Vec::new(), false);
        // The phone SDKs recycle the m-line of an ended video with a new mid.
        let mids: BTreeSet<&str> = description.sections().map(Section::mid).collect();
        negotiation.published.retain(|mid| mids.contains(mid.as_str()));
        let sending = description.sections().filter(|section| section.sends());
        let sent_ids: BTreeSet<String> = sending.filter_map(Section::track_id).map(str::to_owned).collect();
        let sdp = description.rewrite(|section| {
            let (mid, Some(kind)) = (section.mid().to_owned(), section.kind()) else { return };
            lines += 1;
            section.remove_received_layers();
            // A track can be unpublished before its first offer. Its m-line then only names it.
            if (section.sends() || section.track_id().is_some()) && negotiation.published.insert(mid.clone()) {
                let new = publications.iter_mut().filter(|one| one.mid.is_none() && one.source.kind() == kind);
                let (track_id, sends) = (section.track_id(), section.sends());
                let is_named = |one: &Publication| Some(one.cid.as_str()) == track_id;
                // Firefox does not put the track's id into its offer, but adds its tracks in order.
                let fits = |one: &Publication| is_named(one) || sends && !sent_ids.contains(&one.cid);
                let found = new.filter(|one| fits(one)).min_by_key(|one| !is_named(one));
                found.into_iter().for_each(|one| (one.mid, one.ssrc) = (Some(mid.clone()), section.ssrc()));
            }
            publications.retain(|one| one.mid.as_ref() != Some(&mid) || section.sends());
            let carries_track = |slot: &Slot| entry.has_one_connection && slot.mid == mid && slot.track.is_some();
            if let Some(one) = publications.iter_mut().find(|one| one.mid.as_ref() == Some(&mid)) {
                if section.sends_layers() {
                    // Pion would expect the answer's layers from the subscribed track too, so that gets a new m-line.
                    negotiation.slots.iter_mut().filter(|slot| carries_track(slot)).for_each(|slot| slot.track = None);
                }
                if !negotiation.slots.iter().any(carries_track) {
                    section.set_direction("a=sendonly");
                }
                has_new_codec |= one.adopt_codec(section);
                return section.order_layers();
            }
            let is_new = negotiation.slots.iter().all(|slot| slot.mid != mid) && !negotiation.published.contains(&mid);
            if is_new && section.only_receives() {
                match missing.iter().position(|track| track.source.kind() == kind) {
                    Some(at) => {
                        let track = Some(missing.remove(at));
                        negotiation.slots.push(Slot { mid: mid.clone(), track, is_negotiated: false });
                    }
                    None => unused.push(kind),
                }
            }
            if !negotiation.slots.iter().any(carries_track) {
                section.set_direction("a=inactive");
            }
        });
        negotiation.offered = (lines, unused);
        negotiation.unanswered.push_back(offer.id);
        negotiation.offers_made += u32::from(entry.has_one_connection);
        let tracks = publications.iter().filter_map(|one| Some((one.mid.clone()?, one.source))).collect();
        let slots =
            negotiation.slots.iter().filter(|_| entry.has_one_connection).map(|slot| slot.mid.clone()).collect();
        self.command(self.session, MediaCommand::Offer { request: 0, sdp, tracks, slots })?;
        if has_ended || self.publications.len() < published || has_new_codec {
            // If this fails, it is tried again with the next change of the room.
            let _ = self.store_publications().await;
        }
        Ok(())
    }

    fn answer(&mut self, sdp: &str) {
        let id = self.negotiation.unanswered.pop_front().unwrap_or_default();
        let none = Negotiation::default();
        // With two connections, the mids of the slots belong to the other one.
        let negotiation = if self.entry.has_one_connection { &self.negotiation } else { &none };
        let answer = negotiation.describe("answer", id, sdp, |section| {
            if let Some(one) = self.publications.iter().find(|one| one.mid.as_deref() == Some(section.mid())) {
                one.configure(section, &self.entry.sdk);
            }
        });
        self.outbox.push(Response::Answer(answer));
        if self.entry.has_one_connection && self.negotiation.unanswered.is_empty() {
            self.complete_negotiation();
        }
    }

    /// Passes on the client's answer to the node's offer.
    pub(super) fn handle_answer(&mut self, answer: SessionDescription) -> Result<(), End> {
        let Some(session) = self.negotiation.second.as_ref().map(|second| second.session) else { return Ok(()) };
        check_sdp_size(&answer.sdp).map_err(|_| End::MEDIA_FAILED)?;
        self.negotiation.is_waiting = false;
        self.complete_negotiation();
        self.command(session, MediaCommand::Control(ControlRequest::Answer(answer.sdp)))
    }

    /// Handles an event of the second connection.
    pub(super) async fn handle_second(&mut self, event: MediaEvent) -> Result<(), End> {
        // The first connection reports the same speakers.
        if matches!(event, MediaEvent::Speakers(_)) { Ok(()) } else { self.handle_media(event).await }
    }

    pub(super) async fn handle_media(&mut self, event: MediaEvent) -> Result<(), End> {
        match event {
            MediaEvent::Answer { result: Ok(sdp), .. } => self.answer(&sdp),
            MediaEvent::Answer { result: Err(fault), .. } => {
                tracing::debug!(session = %self.session, fault.message, "a LiveKit client's offer was rejected");
                return Err(End::MEDIA_FAILED);
            }
            MediaEvent::Control(ControlEvent::Offer { sdp, mids }) => {
                let negotiation = &mut self.negotiation;
                let added = mids.into_iter().zip(negotiation.adding.take().unwrap_or_default());
                negotiation.slots.extend(added.map(|(mid, track)| Slot {
                    mid,
                    track: Some(track),
                    is_negotiated: false,
                }));
                negotiation.offers_made += 1;
                let offer = negotiation.describe("offer", negotiation.offers_made, &sdp, |section| {
                    // Browsers mix a track down to mono unless its sender announces stereo.
                    let mut tracks = self.roster.peers.values().flat_map(|peer| &peer.info.tracks);
                    if tracks.any(|track| is_stereo(track) && Some(track.sid.as_str()) == section.track_id()) {
                        section.set_opus_flag("sprop-stereo", true);
                    }
                });
                self.outbox.push(Response::Offer(offer));
            }
            MediaEvent::Control(ControlEvent::Received(packet)) => self.handle_packet(packet).await?,
            MediaEvent::Layers { source, rids, .. } => self.tell_layers(source, &rids),
            MediaEvent::Paused(paused) => {
                self.tell_paused(|track| paused.contains(&(track.participant, track.source)));
            }
            MediaEvent::Unsupported(all) => {
                self.tell_unsupported(|track| {
                    all.iter().any(|one| (one.0, one.1) == (track.participant, track.source))
                });
            }
            MediaEvent::Speakers(speakers) => self.tell_speakers(speakers),
            MediaEvent::Closed(_) => return Err(self.end_of_media().await),
            MediaEvent::Connected => {
                self.has_connected = true;
                if self.resume_by.is_some() {
                    self.wait_for_resume();
                }
            }
            MediaEvent::Silent | MediaEvent::Busy(_) => {}
            MediaEvent::Slots(_) | MediaEvent::Switching(_) | MediaEvent::Pool { .. } => {}
        }
        Ok(())
    }
}
