//! Clients that give the archiver work. Random commands rarely produce a meeting that ends with content, so these
//! clients hold whole meetings, and then keep changing them.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use parking_lot::Mutex;
use plenary_cluster::simulation::{Random, sleep};
use plenary_directory::directory::Directory;
use plenary_directory::model::{
    Device, MeetingId, MeetingType, Mentions, MessageId, ParticipantId, Person, Role, RoomId, SessionId, Timestamp,
    UserId,
};
use plenary_directory::state::{Applied, Command, MeetingPatch, NewMeeting};
use uuid::Uuid;

use crate::client::{CLIENTS, Clients};
use crate::commands::text;
use crate::history::{Outcome, Request};
use crate::network::Host;

/// The number of clients that hold meetings, and also the number that send late writes.
const CLIENTS_OF_EACH_KIND: usize = 2;

/// Late writes go to this many of the meetings that ended last. It is kept low, so that the writes race with seals.
const RECENT_MEETINGS: usize = 5;

/// The number of people in use at a time.
const PEOPLE: u64 = 4;

/// The maximum pause between two late writes of a client. Much shorter pauses would make most seals stale.
const LATE_WRITE_PAUSE: Duration = Duration::from_millis(500);

#[derive(Clone)]
pub(crate) struct Workload {
    clients: Clients,
    shared: Arc<Mutex<Shared>>,
}

#[derive(Default)]
struct Shared {
    /// The meetings that clients have tried to end, oldest first.
    ended: Vec<Meeting>,
    /// The number of requested erasures. It is also the number of the person who is erased next.
    erasures: u64,
}

#[derive(Clone)]
struct Meeting {
    id: MeetingId,
    is_series: bool,
    messages: Vec<MessageId>,
}

impl Workload {
    /// Starts the clients. They stop when the faults end.
    pub(crate) fn start(clients: &Clients, random: &mut Random) {
        let workload = Self { clients: clients.clone(), shared: Arc::default() };
        for _ in 0..CLIENTS_OF_EACH_KIND {
            drop(clients.handle.spawn_in(CLIENTS, workload.clone().hold_meetings(random.fork())));
            drop(clients.handle.spawn_in(CLIENTS, workload.clone().write_late(random.fork())));
        }
    }

    fn is_running(&self) -> bool {
        !self.clients.stopped.load(Ordering::Relaxed)
    }

    /// Holds one meeting after another. Some are further occurrences of a series.
    async fn hold_meetings(self, mut random: Random) {
        let random = &mut random;
        while self.is_running() {
            let mut meeting = match self.recent_meeting(random).filter(|meeting| meeting.is_series) {
                Some(series) => series,
                None => match self.create(random).await {
                    Some(meeting) => meeting,
                    None => continue,
                },
            };
            let id = meeting.id;
            if send(&self.clients, random, |_| Command::StartMeeting { meeting: id }).await.is_some() {
                for _ in 0..random.between(1, 2) {
                    meeting.messages.extend(self.attend(random, id).await);
                }
            }
            send(&self.clients, random, |_| Command::EndMeeting { meeting: id }).await;
            self.shared.lock().ended.push(meeting);
        }
    }

    async fn create(&self, random: &mut Random) -> Option<Meeting> {
        // As in the API, the directory knows a user before they create a meeting.
        let creator = self.person(random);
        let person = Person {
            tenant: text("default"),
            id: creator.clone(),
            name: creator.to_string(),
            email: None,
            user_type: None,
            other_emails: Vec::new(),
            image: None,
            seen_at: Timestamp::default(),
        };
        send(&self.clients, random, |_| Command::UpdatePerson(Arc::new(person))).await?;
        let (id, room) = (MeetingId::from_uuid(uuid(random)), RoomId::from_uuid(uuid(random)));
        let is_series = random.chance(30);
        let meeting_type = if is_series { MeetingType::Recurring } else { MeetingType::Instant };
        let new = NewMeeting { meeting_type, ..NewMeeting::new(id, room, text("default"), creator, "new") };
        send(&self.clients, random, |_| Command::CreateMeeting(Arc::new(new))).await?;
        Some(Meeting { id, is_series, messages: Vec::new() })
    }

    /// Lets a person join, connect and send a message. The person's name and the message both contain the user id.
    async fn attend(&self, random: &mut Random, meeting: MeetingId) -> Option<MessageId> {
        let user = self.person(random);
        let join = Command::JoinMeeting {
            meeting,
            participant: ParticipantId::from_uuid(uuid(random)),
            user: Some(user.clone()),
            email: None,
            name: user.to_string(),
            role: Role::Attendee,
            device: Device::default(),
            waits: false,
        };
        let Applied::Joined { participant, .. } = send(&self.clients, random, |_| join).await? else { return None };
        let (session, message) = (SessionId::from_uuid(uuid(random)), MessageId::from_uuid(uuid(random)));
        let open = |host: &Host| {
            let (node, node_epoch) = (host.node.id(), host.node.epoch());
            Command::OpenSession { meeting, participant, session, node, node_epoch, worker: 0 }
        };
        send(&self.clients, random, open).await?;
        let say = Command::SendMessage {
            meeting,
            message,
            participant,
            to: None,
            text: format!("written by {user}").into(),
            reply_to: None,
            mentions: Mentions::default(),
            files: Vec::new(),
            scope: None,
        };
        send(&self.clients, random, |_| say).await.map(|_| message)
    }

    /// Changes and deletes meetings that have ended, and erases people.
    async fn write_late(self, mut random: Random) {
        while self.is_running() {
            sleep(random.time(Duration::ZERO, LATE_WRITE_PAUSE)).await;
            if let Some(meeting) = self.recent_meeting(&mut random) {
                let command = self.late_write(&mut random, &meeting);
                send(&self.clients, &mut random, |_| command).await;
            }
        }
    }

    fn late_write(&self, random: &mut Random, Meeting { id: meeting, messages, .. }: &Meeting) -> Command {
        let meeting = *meeting;
        match (random.below(100), random.pick(messages).copied()) {
            (0..15, _) => {
                let mut shared = self.shared.lock();
                let (user, alias) = (person(shared.erasures), text(&format!("somebody_{}", shared.erasures)));
                shared.erasures += 1;
                Command::ForgetPerson { tenant: text("default"), user, alias, pseudonyms: Vec::new() }
            }
            (15..22, _) => Command::DeleteMeeting { meeting },
            (22..40, Some(message)) => Command::DeleteMessage { meeting, message, participant: None, is_host: true },
            _ => {
                let patch = MeetingPatch { name: Some(format!("late {:x}", random.next())), ..MeetingPatch::default() };
                Command::UpdateMeeting { meeting, patch: Arc::new(patch), expected: None }
            }
        }
    }

    fn recent_meeting(&self, random: &mut Random) -> Option<Meeting> {
        let ended = &self.shared.lock().ended;
        random.pick(&ended[ended.len().saturating_sub(RECENT_MEETINGS)..]).cloned()
    }

    /// One of the people in use. It may be the person who was erased last, since erased people can return.
    fn person(&self, random: &mut Random) -> UserId {
        let next = self.shared.lock().erasures;
        person(if random.chance(5) { next.saturating_sub(1) } else { next + random.below(PEOPLE) })
    }
}

/// Ends all meetings, so that the archiver can seal them. Runs until it is killed.
pub(crate) async fn end_meetings(clients: Clients, mut random: Random) {
    loop {
        sleep(Duration::from_millis(100)).await;
        let Some(state) = random.pick(&clients.network.servers()).map(|(_, host)| host.node.read_local()) else {
            continue;
        };
        let open = state.meetings().filter(|one| {
            !state.can_archive(one, state.now()) && !crate::archives::is_between_occurrences(&state, one)
        });
        for meeting in open.map(|one| one.id).collect::<Vec<_>>() {
            // Only a live meeting can be ended.
            send(&clients, &mut random, |_| Command::StartMeeting { meeting }).await;
            send(&clients, &mut random, |_| Command::EndMeeting { meeting }).await;
        }
    }
}

/// Sends a command to a random node after a short pause. Returns the result if the write was acknowledged.
async fn send(clients: &Clients, random: &mut Random, command: impl FnOnce(&Host) -> Command) -> Option<Applied> {
    sleep(random.time(Duration::ZERO, Duration::from_millis(60))).await;
    let (node, command) = random.pick(&clients.network.servers()).map(|(node, host)| (*node, command(host)))?;
    match clients.request(node, Request::Write(Box::new(command))).await? {
        Outcome::Written { applied, .. } => Some(applied),
        Outcome::Rejected(_) | Outcome::State(_) | Outcome::Unknown => None,
    }
}

/// The user id of a person. No id is part of another, so a text search finds the data of exactly one person.
fn person(number: u64) -> UserId {
    text(&format!("person-{number:04}"))
}

fn uuid(random: &mut Random) -> Uuid {
    Uuid::from_u128(random.wide())
}
