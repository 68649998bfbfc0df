//! Converts the events of a media session to pushes and replies.

use plenary_directory::model::ParticipantId;
use plenary_protocol::{ErrorCode, PausedPicture, Pool, PoolSize, Push, Reply, UnsupportedTrack};

use super::{Awaits, Session};
use crate::ports::media::{MediaClose, MediaEvent, source_name};
use crate::signalling::wire::field_error;

impl Session {
    /// Handles an event from the media plane.
    pub(crate) fn handle_media(&mut self, event: MediaEvent) {
        match event {
            MediaEvent::Answer { request, result } => {
                let reply = match result {
                    Ok(sdp) => Reply::Answer { sdp },
                    Err(fault) => {
                        let code = if fault.field == "sdp" { ErrorCode::MalformedSdp } else { ErrorCode::InvalidField };
                        Reply::Error(field_error(code, fault.field, "invalid", fault.message))
                    }
                };
                self.resolve_id(request, Awaits::Answer, reply);
            }
            MediaEvent::Connected => self.push(Push::MediaConnected),
            MediaEvent::Busy(busy) => self.push(Push::Busy { busy }),
            MediaEvent::Silent => self.push(Push::MediaSilent),
            MediaEvent::Slots(slots) => self.push(Push::Slots { slots }),
            MediaEvent::Switching(mids) => self.push(Push::Switching { mids }),
            MediaEvent::Layers { source, rids, mids, bitrates } => {
                self.push(Push::Layers { source: source_name(source), rids, mids, bitrates });
            }
            MediaEvent::Paused(pictures) => {
                let picture = |(participant, source): (ParticipantId, _)| PausedPicture {
                    participant: participant.to_string(),
                    source: source_name(source),
                };
                self.push(Push::Paused { pictures: pictures.into_iter().map(picture).collect() });
            }
            MediaEvent::Unsupported(tracks) => {
                let track = |(participant, source, codec): (ParticipantId, _, _)| UnsupportedTrack {
                    participant: participant.to_string(),
                    source: source_name(source),
                    codec,
                };
                self.push(Push::Unsupported { tracks: tracks.into_iter().map(track).collect() });
            }
            MediaEvent::Pool { audio, video } => self.push(Push::Pool(Pool { size: PoolSize { audio, video } })),
            MediaEvent::Speakers(speakers) => {
                self.push(Push::Speakers { speakers: speakers.iter().map(ToString::to_string).collect() });
            }
            // The LiveKit transport reads the events of its sessions itself.
            MediaEvent::Control(_) => {}
            MediaEvent::Closed(reason) => self.media_closed(reason),
        }
    }

    /// Handles a media session that ended without an event, or that accepts no more commands.
    pub(crate) fn handle_media_gone(&mut self) {
        if self.stands_by {
            let message = "this node needs the capacity of this standby connection: stand by on another node";
            return self.close("NODE_FULL", message, true, false);
        }
        if self.is_preparing() {
            let message = "this node needs the capacity of this prepared connection: join on a new connection";
            return self.close("NODE_FULL", message, true, false);
        }
        self.close("too_slow", "this connection could not keep up with the meeting: join again", true, false);
    }

    fn media_closed(&mut self, reason: MediaClose) {
        let message = match reason {
            MediaClose::Lost => "the media connection was lost: join again",
            MediaClose::NeverConnected { others_connect: true } => {
                "the media connection could not be established, although others reach this node: your network \
                 probably blocks it, so try another network"
            }
            MediaClose::NeverConnected { others_connect: false } => {
                "the media connection could not be established, and nobody else has reached this node lately: ask the \
                 server's operator to run `plenary doctor`"
            }
            MediaClose::Fault => "the media connection failed because of an internal error: join again",
        };
        self.close("media_failed", message, true, false);
    }
}
