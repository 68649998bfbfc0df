//! The workloads. W1 to W3 are identical for all servers and match what Plenary forwards: one layer per video, and
//! three audio tracks per subscriber. The [`seminar`] uses simulcast, so it runs only on Plenary.

use std::fmt;
use std::time::Duration;

use anyhow::{Result, ensure};
use plenary_participant::load::{Crowd, Plan};
use plenary_participant::{Trace, Video};
use serde::{Deserialize, Serialize};

use super::network::Path;
use super::seminar;
use super::server::{Kind, Server};
use super::window::{LoadedServer, Window};

/// Opus frames per second, of 20 ms each.
pub(super) const AUDIO_EACH_SECOND: u64 = 50;
/// The approximate size of an Opus frame in bytes.
pub(super) const AUDIO_BYTES: usize = 70;
/// Video frames per second.
pub(super) const FRAMES_EACH_SECOND: u64 = 30;
/// Frame sizes are lognormal, with a keyframe of eight times the mean every three seconds, and the same in every run.
pub(super) const TRACE: Trace = Trace::LogNormal { seed: 7 };
/// Joins per second.
pub(super) const JOINS: f64 = 50.0;
/// The timeout for a join, and then for the first media.
pub(super) const TIMEOUT: Duration = Duration::from_secs(20);
/// How long participants and server may settle before a measurement.
pub(super) const SETTLE: Duration = Duration::from_secs(2);
/// The number of participants in a room of W2.
const ROOM: u16 = 4;
/// The number of speakers in W3.
const SPEAKERS: u16 = 10;
/// The number of audio tracks that each subscriber receives: the limit of Plenary, used for all servers.
pub(super) const VOICES: u16 = 3;

/// The publishers and subscribers of a measurement.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Workload {
    /// One publisher with video of 1.5 Mbit/s and audio. The size is the number of subscribers.
    W1,
    /// Rooms of four. Each participant sends video of 500 kbit/s and audio, and receives that of the other three. The
    /// size is the number of rooms.
    W2,
    /// Ten speakers without video. Each subscriber hears three of them. The size is the number of subscribers.
    W3,
    /// Everyone sends simulcast video, and receives all others at 150 kbit/s. Three speak. The size is the number of
    /// participants. Only for Plenary.
    Seminar,
}

/// The traffic to one subscriber.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Traffic {
    /// The number of videos.
    pub(super) pictures: u16,
    /// The bitrate of each video in kbit/s.
    pub(super) kbps: u32,
    /// The number of audio tracks.
    pub(super) voices: u16,
}

impl Traffic {
    /// The number of packets of a frame, and the size of each.
    pub(super) fn frame(self) -> (usize, usize) {
        let bytes = usize::try_from(u64::from(self.kbps) * 125 / FRAMES_EACH_SECOND).unwrap_or(usize::MAX);
        let count = bytes.div_ceil(TRACE.max_payload());
        (count, bytes.checked_div(count).unwrap_or(0))
    }
}

/// The number of Opus frames of one track during a video frame.
pub(super) const fn sounds_with(frame: u64) -> u64 {
    (frame + 1) * AUDIO_EACH_SECOND / FRAMES_EACH_SECOND - frame * AUDIO_EACH_SECOND / FRAMES_EACH_SECOND
}

impl Workload {
    /// The workloads that every server supports.
    pub(super) const COMMON: [Self; 3] = [Self::W1, Self::W2, Self::W3];

    pub(super) const fn runs_on(self, kind: Kind) -> bool {
        !matches!(self, Self::Seminar) || matches!(kind, Kind::Plenary)
    }

    /// The default sizes: subscribers or rooms. The last one is measured most often; in a short run, it is the only one
    /// on loopback.
    pub(super) fn sizes(self, path: Path, full: bool) -> &'static [u16] {
        let all: &[u16] = match (self, full) {
            (Self::W1, false) => &[25, 100, 200],
            (Self::W1, true) => &[25, 50, 100, 200, 300],
            (Self::W2, false) => &[1, 10],
            (Self::W2, true) => &[1, 5, 10, 20],
            (Self::W3, false) => &[100],
            (Self::W3, true) => &[20, 50, 100, 200],
            (Self::Seminar, false) => &[20],
            (Self::Seminar, true) => &[12, 20, 25],
        };
        if path == Path::Lo && !full { &all[all.len() - 1..] } else { all }
    }

    /// A size at which no server is overloaded.
    pub(super) const fn middle_size(self) -> u16 {
        match self {
            Self::W1 | Self::W3 => 100,
            Self::W2 => 10,
            // As many packets as in W2. The load generator has only one core.
            Self::Seminar => 20,
        }
    }

    /// The unit of the size.
    pub(super) const fn unit(self) -> &'static str {
        match self {
            Self::W1 | Self::W3 => "subscribers",
            Self::W2 => "rooms of 4",
            Self::Seminar => "participants",
        }
    }

    pub(super) const fn words(self) -> &'static str {
        match self {
            Self::W1 => "one publisher with video of 1500 kbit/s and audio",
            Self::W2 => "rooms of four, each with video of 500 kbit/s and audio",
            Self::W3 => "audio only: ten speakers, each subscriber hears three",
            Self::Seminar => "everyone sees all others at 150 kbit/s, and three speak",
        }
    }

    pub(super) const fn traffic(self, size: u16) -> Traffic {
        match self {
            Self::W1 => Traffic { pictures: 1, kbps: 1500, voices: 1 },
            Self::W2 => Traffic { pictures: ROOM - 1, kbps: 500, voices: ROOM - 1 },
            Self::W3 => Traffic { pictures: 0, kbps: 0, voices: VOICES },
            Self::Seminar => Traffic { pictures: size.saturating_sub(1), kbps: seminar::TILE_KBPS, voices: VOICES },
        }
    }

    /// The number of participants that receive media.
    pub(super) const fn receivers(self, size: u16) -> u16 {
        match self {
            Self::W1 | Self::W3 | Self::Seminar => size,
            Self::W2 => size * ROOM,
        }
    }

    /// The plan for the participants that run this workload against a server.
    pub(super) fn plan(self, size: u16, kind: Kind, url: &str) -> Plan {
        let Traffic { pictures, kbps, voices } = self.traffic(size);
        let apart = matches!(self, Self::W1 | Self::W3) || kind.needs_two_connections();
        let video = match self {
            Self::W1 | Self::W2 => Some(Video { bitrate: kbps * 1000, trace: TRACE, ..Video::default() }),
            Self::W3 => None,
            Self::Seminar => Some(seminar::camera()),
        };
        let (rooms, publishers, subscribers) = match self {
            Self::W1 => (1, 1, size),
            Self::W2 => (size, ROOM, if kind.needs_two_connections() { ROOM } else { 0 }),
            Self::W3 => (1, SPEAKERS, size),
            Self::Seminar => (1, size, 0),
        };
        Plan {
            meeting: None,
            nodes: vec![url.to_owned()],
            user_token: None,
            rooms: rooms.into(),
            publishers: publishers.into(),
            subscribers: subscribers.into(),
            spare: 0,
            joins_per_second: JOINS,
            hold: Duration::ZERO,
            video,
            pictures,
            voices,
            apart,
            silent: self == Self::Seminar,
            decodable: false,
            recording_consent: false,
            audience: false,
            resumes: false,
            warm: false,
            deadline: TIMEOUT,
        }
    }

    /// Starts this workload on a server, waits until everyone receives media, and then waits for another `settle`.
    pub(super) async fn begin(
        self,
        size: u16,
        kind: Kind,
        server: Server,
        settle: Duration,
    ) -> Result<LoadedServer<Server>> {
        ensure!(self.runs_on(kind), "the workload {self} does not run on {kind}");
        let plan = self.plan(size, kind, &server.url);
        let loaded_server = LoadedServer::begin(server, &plan, Duration::ZERO).await?;
        if self == Self::Seminar {
            seminar::start(&loaded_server.crowd).await?;
        }
        tokio::time::sleep(settle).await;
        Ok(loaded_server)
    }

    /// Fails if a server that selects layers delivered less than this workload asks for.
    pub(super) async fn check(self, crowd: &Crowd, window: &Window) -> Result<()> {
        if self == Self::Seminar { seminar::check(crowd, window).await } else { Ok(()) }
    }
}

impl fmt::Display for Workload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::W1 => "W1",
            Self::W2 => "W2",
            Self::W3 => "W3",
            Self::Seminar => "seminar",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_mean_frame_is_split_into_equal_packets() {
        let of = |kbps| Traffic { pictures: 1, kbps, voices: 0 }.frame();
        // The frames have 6,250 and 2,083 bytes.
        assert_eq!([1500, 500, 0].map(of), [(6, 1041), (2, 1041), (0, 0)]);
    }

    #[test]
    fn janus_gets_two_handles_per_participant_in_rooms_of_four() {
        let people = |kind| Workload::W2.plan(5, kind, "http://a").people();
        assert_eq!((people(Kind::Plenary), people(Kind::Janus)), (20, 40));
        assert!(Workload::W1.plan(5, Kind::Plenary, "http://a").apart);
    }
}
