//! Runs many participants concurrently, and measures how well the cluster serves them: the engine of `plenary load`.
//!
//! ```text
//! gather: create the meetings ─► participants join at a fixed rate, on the nodes in turn ─► all receive media
//! reset measurements ─► hold ─► leave: collect the reports ─► end and remove the meetings
//! ```

mod attendee;
mod figures;
mod limits;
mod owner;

use std::collections::BTreeMap;
use std::pin::pin;
use std::time::{Duration, Instant};

use futures_util::FutureExt;
use futures_util::future::{FusedFuture, join_all};
use tokio::task::JoinSet;
use tokio::time::sleep_until;

pub use figures::{Person, Spread, Summary};
pub use limits::{Limit, Limits};

use self::attendee::Attendee;
use self::owner::Owner;
use crate::clock;
use crate::error_text::error_text;
use crate::options::Options;
use crate::participant::Participant;
use crate::report::{Report, SlotReport};
use crate::rest::RestError;
use crate::source::Video;

/// A video track whose last frame is older than this counts as frozen.
const FROZEN_AFTER: Duration = Duration::from_secs(1);

/// The plan of a load test.
#[derive(Debug, Clone)]
pub struct Plan {
    /// The HTTP addresses of the nodes, at least one. Participants are distributed over them in turn.
    pub nodes: Vec<String>,
    /// The token of the user who creates the meetings; without one, a guest user is created.
    pub user_token: Option<String>,
    /// An existing meeting for all participants to join. If unset, meetings are created, and removed at the end.
    pub meeting: Option<String>,
    /// The number of meetings.
    pub rooms: usize,
    /// The participants per meeting who publish audio and video.
    pub publishers: usize,
    /// The participants per meeting who only subscribe.
    pub subscribers: usize,
    /// The number of spare seats in each meeting.
    pub spare: usize,
    /// The number of joins that start per second.
    pub joins_per_second: f64,
    /// How long the participants stay once all are present.
    pub hold: Duration,
    /// The video that publishers send; `None` for audio only.
    pub video: Option<Video>,
    /// The maximum number of video tracks that each participant receives.
    pub pictures: u16,
    /// The maximum number of audio tracks that each participant receives simultaneously.
    pub voices: u16,
    /// Uses separate connections for publishing and subscribing, as some servers require: publishers receive no media,
    /// and subscribers have no publish m-lines.
    pub apart: bool,
    /// Publishers join without sending media.
    pub silent: bool,
    /// Publishers send [`crate::Clip::test_pattern`], which can be decoded.
    pub decodable: bool,
    /// Publishers agree to be recorded.
    pub recording_consent: bool,
    /// Subscribers join as audience: they are counted, but not listed.
    pub audience: bool,
    /// Whether participants continue on another node if their own node fails.
    pub resumes: bool,
    /// Participants keep an idle media connection to their standby node.
    pub warm: bool,
    /// The timeout for a join, and then for the first media.
    pub deadline: Duration,
}

/// Why a load test could not start.
#[derive(Debug, thiserror::Error)]
pub enum LoadError {
    /// Signing in failed.
    #[error("no user token from {node} (give one where guest users are not allowed)")]
    SignIn {
        /// The node that the request was sent to.
        node: String,
        #[source]
        cause: RestError,
    },
    /// Creating a meeting failed.
    #[error("a meeting could not be created on {node}")]
    Meeting {
        /// The node that the request was sent to.
        node: String,
        #[source]
        cause: RestError,
    },
}

/// The packets that all participants have received.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Received {
    /// Received RTP packets.
    pub packets: u64,
    /// The payload bytes of those packets.
    pub bytes: u64,
    /// Lost packets.
    pub missing: u64,
}

/// A participant who has joined.
struct JoinedParticipant {
    participant: Participant,
    /// The time from the first request of the join until the first signalling request is sent.
    before: Duration,
}

impl Plan {
    /// The total number of participants.
    #[must_use]
    pub const fn people(&self) -> usize {
        self.rooms * (self.publishers + self.subscribers)
    }

    /// Runs the load test and returns the results. It ends early when `stop` completes. `tell` receives progress
    /// messages.
    ///
    /// # Errors
    ///
    /// [`LoadError`] when there is no meeting to join. Failed joins are part of the results.
    pub async fn run(&self, stop: impl Future<Output = ()>, tell: impl Fn(String)) -> Result<Summary, LoadError> {
        // Fuse the future, because it is polled in several places, even after it has completed.
        let mut stop = pin!(stop.fuse());
        tell(format!("{} people join {} meetings", self.people(), self.rooms));
        let mut crowd = self.gather(&mut stop).await?;
        if !stop.is_terminated() {
            tell(format!("{} have joined; they stay for {:?}", crowd.present(), self.hold));
            crowd.measure().await;
            tokio::select! {
                () = tokio::time::sleep(self.hold) => {}
                () = &mut stop => {}
            }
        }
        let stopped = stop.is_terminated();
        let (summary, left) = crowd.leave().await;
        if left > 0 {
            tell(format!("{left} meetings could not be ended and removed"));
        }
        Ok(Summary { stopped, ..summary })
    }

    /// Creates the meetings, lets all participants join, and waits until each of them receives the expected media. No
    /// more joins start once `stop` has completed.
    ///
    /// # Errors
    ///
    /// [`LoadError`] when there is no meeting to join.
    pub async fn gather(&self, stop: &mut (impl FusedFuture<Output = ()> + Unpin)) -> Result<Crowd, LoadError> {
        let (owner, meetings) = match &self.meeting {
            Some(meeting) => (None, vec![meeting.clone(); self.rooms]),
            None => {
                let owner = Owner::sign_in(&self.nodes, self.user_token.as_deref(), self.deadline).await?;
                let meetings = self.make_meetings(&owner, stop).await?;
                (Some(owner), meetings)
            }
        };
        let attendees: Vec<Attendee> = self.attendees().collect();
        let everyone = self.join_all(&attendees, &meetings, stop).await;
        let everyone = self.wait_for_all(&attendees, everyone, stop).await;
        Ok(Crowd { plan: self.clone(), owner, meetings, attendees, everyone, began: clock::now() })
    }

    async fn make_meetings(
        &self,
        owner: &Owner,
        stop: &mut (impl FusedFuture<Output = ()> + Unpin),
    ) -> Result<Vec<String>, LoadError> {
        let mut meetings = Vec::new();
        for room in 1..=self.rooms {
            if stop.is_terminated() || stop.now_or_never().is_some() {
                // Stop creating meetings. Nobody joins, and the meetings created so far are removed as usual.
                break;
            }
            match owner.make(&format!("load {room}"), self.publishers + self.subscribers + self.spare).await {
                Ok(meeting) => meetings.push(meeting),
                Err(error) => {
                    owner.remove_all().await;
                    return Err(error);
                }
            }
        }
        Ok(meetings)
    }

    /// Lets all participants join, until `stop` completes.
    async fn join_all(
        &self,
        attendees: &[Attendee],
        meetings: &[String],
        stop: &mut (impl FusedFuture<Output = ()> + Unpin),
    ) -> Vec<Result<JoinedParticipant, String>> {
        let mut joining = JoinSet::new();
        let began = clock::now();
        for (number, attendee) in attendees.iter().enumerate() {
            if stop.is_terminated() {
                break;
            }
            tokio::select! {
                biased;
                () = &mut *stop => break,
                () = sleep_until((began + self.join_time(number)).into()) => {}
            }
            let options = self.options(attendee, &meetings[attendee.room]);
            joining.spawn(async move { (number, join(options).await) });
        }
        gather_in_order(attendees.len(), "stopped before the join started", joining).await
    }

    /// Waits until all participants who have joined receive the expected media.
    async fn wait_for_all(
        &self,
        attendees: &[Attendee],
        everyone: Vec<Result<JoinedParticipant, String>>,
        stop: &mut (impl FusedFuture<Output = ()> + Unpin),
    ) -> Vec<Result<JoinedParticipant, String>> {
        if stop.is_terminated() {
            return everyone;
        }
        let mut waiting = JoinSet::new();
        for (number, (attendee, one)) in attendees.iter().zip(everyone).enumerate() {
            let ((sound, pictures), deadline) = (self.expected_media(attendee), self.deadline);
            waiting.spawn(async move {
                let one = match one {
                    Ok(present) => wait_for_media(present, sound, pictures, deadline).await,
                    Err(failure) => Err(failure),
                };
                (number, one)
            });
        }
        gather_in_order(attendees.len(), "the wait was aborted", waiting).await
    }
}

/// The joined participants of a load test, with their meetings.
pub struct Crowd {
    plan: Plan,
    /// The user who created the meetings and removes them.
    owner: Option<Owner>,
    meetings: Vec<String>,
    attendees: Vec<Attendee>,
    everyone: Vec<Result<JoinedParticipant, String>>,
    /// When the measurement started.
    began: Instant,
}

impl Crowd {
    /// The number of participants who have joined.
    #[must_use]
    pub fn present(&self) -> usize {
        self.everyone.iter().flatten().count()
    }

    /// The participants who have joined, in the order of their joins.
    pub fn participants(&self) -> impl Iterator<Item = &Participant> {
        self.everyone.iter().flatten().map(|present| &present.participant)
    }

    /// Resets the measurements of gaps, freezes and delays.
    pub async fn measure(&mut self) {
        join_all(self.everyone.iter().flatten().map(|present| present.participant.measure())).await;
        self.began = clock::now();
    }

    /// The packets that all participants have received so far.
    pub async fn received(&self) -> Received {
        let mut sum = Received::default();
        for present in self.everyone.iter().flatten() {
            for SlotReport { stats, .. } in present.participant.report().await.slots {
                sum.packets += stats.packets;
                sum.bytes += stats.payload_bytes;
                sum.missing += stats.missing_packets;
            }
        }
        sum
    }

    /// Lets another subscriber join the first room, receive the expected media, and leave.
    ///
    /// # Errors
    ///
    /// A description of the missing media.
    pub async fn newcomer(&self) -> Result<Person, String> {
        let (plan, node) = (&self.plan, self.plan.nodes[0].clone());
        let attendee =
            Attendee { room: 0, index: 0, node, name: "newcomer".to_owned(), publishes: false, is_first: false };
        let present = join(plan.options(&attendee, &self.meetings[0])).await?;
        let (sound, pictures) = plan.expected_media(&attendee);
        let JoinedParticipant { participant, before } = wait_for_media(present, sound, pictures, plan.deadline).await?;
        Ok(attendee.results(&participant.leave().await, before, 0))
    }

    /// The results so far.
    pub async fn summary(&self) -> Summary {
        let Self { plan, attendees, everyone, began, .. } = self;
        // Count only publishers who joined, so that a failed join does not also count as missing media.
        let mut publishers: BTreeMap<usize, usize> = BTreeMap::new();
        for (attendee, _) in attendees.iter().zip(everyone).filter(|(attendee, one)| attendee.publishes && one.is_ok())
        {
            *publishers.entry(attendee.room).or_default() += 1;
        }
        let held = clock::now().saturating_duration_since(*began);
        let mut people = Vec::new();
        for (attendee, one) in attendees.iter().zip(everyone) {
            let there_publish = publishers.get(&attendee.room).copied().unwrap_or(0);
            let pictures = plan.others(attendee, there_publish).min(plan.pictures_seen().into());
            people.push(async move {
                match one {
                    Err(failure) => Person { failure: Some(failure.clone()), ..attendee.person() },
                    Ok(present) => attendee.results(&present.participant.report().await, present.before, pictures),
                }
            });
        }
        Summary::of(join_all(people).await, held)
    }

    /// Lets all participants leave, then ends and removes the meetings. Returns the results, and how many meetings
    /// could not be removed.
    pub async fn leave(self) -> (Summary, usize) {
        // Collect all reports before any participant leaves, or the others would report its media as missing.
        let summary = self.summary().await;
        let mut leaving: JoinSet<_> = self.everyone.into_iter().flatten().map(|one| one.participant.leave()).collect();
        while leaving.join_next().await.is_some() {}
        let left = match self.owner {
            Some(owner) => owner.remove_all().await,
            None => 0,
        };
        (summary, left)
    }
}

impl std::fmt::Debug for Crowd {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Crowd").field("attendees", &self.attendees).finish_non_exhaustive()
    }
}

async fn join(options: Options) -> Result<JoinedParticipant, String> {
    let began = clock::now();
    let participant = Participant::join(options).await.map_err(|error| error_text(&error))?;
    let report = participant.report().await;
    let before = signalling_began(&report, clock::now()).saturating_duration_since(began);
    Ok(JoinedParticipant { participant, before })
}

/// Waits until a participant is connected and receives the expected media.
async fn wait_for_media(
    present: JoinedParticipant,
    sound: bool,
    pictures: bool,
    deadline: Duration,
) -> Result<JoinedParticipant, String> {
    let complete = |report: &Report| {
        let times = report.times;
        times.connected.is_some()
            && (times.first_audio.is_some() || !sound)
            && (times.first_video.is_some() || !pictures)
    };
    let Err(late) = present.participant.wait_for(complete, deadline).await else { return Ok(present) };
    let times = late.report.times;
    present.participant.leave().await;
    Err(match (times.connected, times.first_audio) {
        _ if late.report.ended.is_some() => error_text(&late),
        (None, _) => format!("no media connection within {deadline:?}"),
        (_, None) if sound => format!("no audio within {deadline:?}"),
        (Some(_), _) => format!("no video within {deadline:?}"),
    })
}

/// Collects the results of tasks by index. `none` is the error for tasks that did not start or were aborted.
async fn gather_in_order<T: 'static>(
    count: usize,
    none: &str,
    mut tasks: JoinSet<(usize, Result<T, String>)>,
) -> Vec<Result<T, String>> {
    let mut all: Vec<Result<T, String>> = (0..count).map(|_| Err(none.to_owned())).collect();
    while let Some(done) = tasks.join_next().await {
        // A task that panicked returns no index, so its entry keeps the default error.
        if let Ok((number, one)) = done {
            all[number] = one;
        }
    }
    all
}

/// When the first signalling request was sent. The times in a report count from there.
fn signalling_began(report: &Report, now: Instant) -> Instant {
    now.checked_sub(report.times.reported).unwrap_or(now)
}
