//! Converts commands and events between the types of `api` and those of the media core.

use plenary_api::ports::media::{
    MediaClose, MediaCommand, MediaEvent, OfferFault, SessionRequest, source, source_name,
};
use plenary_directory::model::{ParticipantId, SessionId};
use plenary_media::io::{
    CloseReason, Command, Interest, OfferError, SessionEvent, SlotChange, VideoInterest, WantedTrack,
};
use plenary_protocol::{self as protocol, SlotAnnouncement};

pub(super) fn to_command(session: SessionId, command: MediaCommand) -> Command {
    match command {
        MediaCommand::Offer { request, sdp, tracks, slots } => Command::Offer { session, request, sdp, tracks, slots },
        MediaCommand::Candidate(candidate) => Command::Candidate { session, candidate },
        MediaCommand::Interest(wanted) => Command::Interest { session, interest: interest(&wanted) },
        MediaCommand::Savings(savings) => Command::Savings { session, savings },
        MediaCommand::Keyframe { mid } => Command::Keyframe { session, mid },
        MediaCommand::Start(SessionRequest { session: id, participant, room, audience, .. }) => {
            Command::StartSession { prepared: session, session: id, participant, room, view_only: audience }
        }
        MediaCommand::Control(request) => Command::Control { session, request },
        MediaCommand::Close => Command::CloseSession { session },
    }
}

fn interest(wanted: &protocol::Interest) -> Interest {
    let video = match &wanted.video {
        protocol::VideoInterest::Speakers { max } => VideoInterest::Speakers { max: *max },
        protocol::VideoInterest::Tracks { tracks } => {
            VideoInterest::Tracks(tracks.iter().filter_map(wanted_track).collect())
        }
    };
    Interest { video, audio: wanted.audio }
}

/// `None` for an invalid id; `api` has already reported it to the client.
fn wanted_track(wanted: &protocol::WantedTrack) -> Option<WantedTrack> {
    let participant: ParticipantId = wanted.participant.parse().ok()?;
    Some(WantedTrack { participant, source: source(wanted.source), width: wanted.width, height: wanted.height })
}

/// Converts a worker's event to the type of `api`.
pub(super) fn to_media_event(event: SessionEvent) -> MediaEvent {
    match event {
        SessionEvent::Answer { request, result } => {
            MediaEvent::Answer { request, result: result.map_err(|error| offer_fault(&error)) }
        }
        SessionEvent::Connected => MediaEvent::Connected,
        SessionEvent::Silent => MediaEvent::Silent,
        SessionEvent::Slots(changes) => MediaEvent::Slots(changes.into_iter().map(announcement).collect()),
        SessionEvent::Switching(mids) => MediaEvent::Switching(mids),
        SessionEvent::Layers { source, rids, mids, bitrates } => MediaEvent::Layers { source, rids, mids, bitrates },
        SessionEvent::Busy(busy) => MediaEvent::Busy(busy),
        SessionEvent::Paused(pictures) => MediaEvent::Paused(pictures),
        SessionEvent::Unsupported(tracks) => MediaEvent::Unsupported(
            tracks.into_iter().map(|(whose, source, codec)| (whose, source, codec.name().to_owned())).collect(),
        ),
        SessionEvent::Pool { audio, video } => MediaEvent::Pool { audio, video },
        SessionEvent::Speakers(speakers) => MediaEvent::Speakers(speakers),
        SessionEvent::Control(event) => MediaEvent::Control(event),
        SessionEvent::Closed(reason) => MediaEvent::Closed(match reason {
            CloseReason::MediaLost => MediaClose::Lost,
            CloseReason::NeverConnected => MediaClose::NeverConnected { others_connect: false },
            CloseReason::Fault => MediaClose::Fault,
        }),
    }
}

fn offer_fault(error: &OfferError) -> OfferFault {
    let field = match error {
        OfferError::Malformed(_) | OfferError::Unsupported(_) => "sdp",
        OfferError::Mid { field, .. } => field,
    };
    OfferFault { field, message: error.to_string() }
}

fn announcement(change: SlotChange) -> SlotAnnouncement {
    SlotAnnouncement {
        mid: change.mid,
        generation: change.generation,
        participant: change.shows.map(|shows| shows.participant.to_string()),
        source: change.shows.map(|shows| source_name(shows.track.source)),
        rtp_timestamp: change.shows.map(|shows| shows.rtp_timestamp),
    }
}
