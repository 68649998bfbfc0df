//! Tests against a mock mail server.

mod encryption;
mod mock;
mod oauth;
mod outages;
mod webhooks;

use std::net::SocketAddr;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};

use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use plenary_directory::changes::Changes;
use plenary_directory::directory::{RaftStatus, ReadError, Written};
use plenary_directory::local::Local;
use plenary_directory::model::{
    Author, MailQuota, MailStatus, MeetingId, MeetingType, NodeId, ParticipantId, Role, RoomId,
};
use plenary_directory::state::{Invitee, MeetingPatch, NewMeeting, ObjectCommand};
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::JoinSet;
use uuid::Uuid;

use super::*;
use crate::config;
use mock::{Mock, Policy};

/// The longest wait for any condition.
const DEADLINE: Duration = Duration::from_secs(20);

/// The time at which each test begins.
const START: i64 = 1_900_000_000_000;

/// Rejects `nobody@` permanently and `busy@` temporarily.
fn usual(_: &Arc<AtomicI64>) -> Policy {
    Box::new(|line| {
        let rejected = [("RCPT TO:<nobody@", "550 no such mailbox"), ("RCPT TO:<busy@", "451 come back later")];
        rejected.iter().find(|(command, _)| line.starts_with(command)).map(|(_, reply)| (*reply).to_owned())
    })
}

/// A cluster of several nodes that share one directory. The test chooses the leader and the time.
struct Cluster {
    directory: Arc<Local>,
    leader: Arc<AtomicU64>,
    now: Arc<AtomicI64>,
    server: SocketAddr,
    mail_server: Arc<Mock>,
    tasks: JoinSet<()>,
}

/// The directory as one of the nodes sees it.
struct NodeDirectory {
    directory: Arc<Local>,
    leader: Arc<AtomicU64>,
    node: NodeId,
}

impl Directory for NodeDirectory {
    fn propose_for(
        &self,
        author: Option<Arc<Author>>,
        meeting: Option<MeetingId>,
        command: Command,
    ) -> BoxFuture<'_, Result<Written, ProposeError>> {
        self.directory.propose_for(author, meeting, command)
    }

    fn read_local(&self) -> Arc<State> {
        self.directory.read_local()
    }

    fn read_at_least(&self, revision: u64) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        self.directory.read_at_least(revision)
    }

    fn read_linearizable(&self) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        self.directory.read_linearizable()
    }

    fn changes(&self) -> &Changes {
        self.directory.changes()
    }

    fn revisions(&self) -> watch::Receiver<u64> {
        self.directory.revisions()
    }

    fn status(&self) -> RaftStatus {
        let leader = Some(NodeId::new(self.leader.load(Ordering::SeqCst)));
        RaftStatus { node: self.node, leader, ..self.directory.status() }
    }
}

fn meeting() -> MeetingId {
    MeetingId::from_uuid(Uuid::from_u128(1))
}

impl Cluster {
    /// Creates nodes 1 and 2, of which node 1 leads, and a meeting that starts in `minutes`, with these people invited.
    async fn with_meeting(minutes: i64, invited: &[&str]) -> Self {
        let mut cluster = Self::new(minutes, usual).await;
        cluster.invite(invited).await;
        for node in [1, 2] {
            let mailer = cluster.mailer(node);
            cluster.tasks.spawn(mailer.run(CancellationToken::new()));
        }
        cluster
    }

    /// Like `with_meeting`, but without a running mailer.
    async fn new(minutes: i64, policy: impl FnOnce(&Arc<AtomicI64>) -> Policy) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let now = Arc::new(AtomicI64::new(START));
        let mail_server = Mock::new(policy(&now));
        let clock = clock(&now);
        let server = listener.local_addr().expect("it is bound");
        let (directory, leader) = (Arc::new(Local::single(clock, 1)), Arc::new(AtomicU64::new(1)));
        let mut tasks = JoinSet::new();
        tasks.spawn(Arc::clone(&mail_server).serve(listener));
        let cluster = Self { directory, leader, now, server, mail_server, tasks };
        let start = cluster.now.load(Ordering::SeqCst) + minutes * 60_000;
        cluster.run(Command::CreateMeeting(Arc::new(new_meeting(Timestamp::from_millis(start))))).await;
        cluster
    }

    fn mailer(&self, node: u64) -> Mailer {
        let (directory, leader) = (Arc::clone(&self.directory), Arc::clone(&self.leader));
        let mail = config::Mail {
            smtp: config::Secret(format!("smtp://{}", self.server)),
            from: "Plenary <plenary@example.org>".to_owned(),
            ..config::Mail::default()
        };
        let mut config = Config { mail, ..Config::default() };
        config.http.url = "https://meet.example.org".to_owned();
        let directory_of_node = Arc::new(NodeDirectory { directory, leader, node: NodeId::new(node) });
        let mailer = Mailer::from_config(
            &config,
            Tokens::new(b"the secret of a cluster"),
            CodeKey::new(b"codes"),
            directory_of_node,
            clock(&self.now),
        );
        mailer.expect("a good configuration").expect("there is a mail server")
    }

    async fn run(&self, command: Command) {
        self.directory.propose(None, command).await.expect("agreed on");
    }

    /// Invites people by full address, or by the part before `@example.org`.
    async fn invite(&self, names: &[&str]) {
        let invitee = |name: &&str| Invitee {
            participant: ParticipantId::from_uuid(Uuid::now_v7()),
            user: None,
            email: Some(if name.contains('@') { (*name).to_owned() } else { format!("{name}@example.org") }),
            name: (*name).to_owned(),
            role: Role::Attendee,
        };
        let (people, from) = (names.iter().map(invitee).collect(), "ada".parse().expect("an id"));
        let (message, quota) = ("Do come".into(), MailQuota::default());
        self.run(Command::InviteByMail { meeting: meeting(), people, notify: false, from, message, quota }).await;
    }

    /// Waits until the replicated state fulfils a condition.
    async fn until(&self, what: &str, holds: impl Fn(&State) -> bool) {
        let mut revisions = self.directory.revisions();
        let found = async {
            while !holds(&self.directory.read_local()) {
                revisions.changed().await.expect("the directory is there");
            }
        };
        tokio::time::timeout(DEADLINE, found).await.unwrap_or_else(|_| panic!("{what}"));
    }

    /// Waits until the outbox has no email left to send, now or later.
    async fn until_settled(&self) {
        self.until("all is sent", |state| state.next_mail().is_none()).await;
    }

    fn accepted_for(&self, name: &str) -> Vec<String> {
        let to = format!("\r\nTo: {name}@example.org\r\n");
        self.mail_server.accepted.lock().iter().filter(|mail| mail.contains(&to)).cloned().collect()
    }
}

fn clock(now: &Arc<AtomicI64>) -> Clock {
    let now = Arc::clone(now);
    Clock::from_fn(move || Timestamp::from_millis(now.load(Ordering::SeqCst)))
}

fn new_meeting(start: Timestamp) -> NewMeeting {
    let (tenant, creator) = ("campus".parse().expect("an id"), "ada".parse().expect("an id"));
    let plain = NewMeeting::new(meeting(), RoomId::from_uuid(Uuid::from_u128(1)), tenant, creator, "Standup");
    NewMeeting { start_time: Some(start), meeting_type: MeetingType::Scheduled, ..plain }
}

fn mail_to(state: &State, name: &str) -> Option<Mail> {
    let tenant = "campus".parse().expect("an id");
    state.mails(&tenant).find(|mail| mail.address.starts_with(name)).cloned()
}

#[tokio::test]
async fn an_invitation_is_sent_once_with_its_calendar() {
    let cluster = Cluster::with_meeting(600, &["bob"]).await;
    cluster.until_settled().await;
    let mails = cluster.accepted_for("bob");
    let [mail] = &mails[..] else { panic!("one mail and not {mails:?}") };
    let id = mail_to(&cluster.directory.read_local(), "bob").expect("it is kept").id;
    for part in [
        "From: Plenary <plenary@example.org>",
        "Subject: Invitation: Standup",
        &format!("Message-ID: <{id}@example.org>"),
        "Content-Type: text/calendar; charset=utf-8; method=REQUEST",
        "METHOD:REQUEST",
        "> Do come",
    ] {
        assert!(mail.lines().any(|line| line == part), "{part} in {mail}");
    }
    // Long lines are folded (RFC 2045 §6.7).
    let link = format!("Join: https://meet.example.org/m/{}#invitation=3D", meeting());
    assert!(mail.replace("=\r\n", "").contains(&link), "{link} in {mail}");
}

#[tokio::test]
async fn a_permanent_rejection_is_final_and_a_temporary_one_is_retried() {
    let cluster = Cluster::with_meeting(600, &["nobody", "busy", "bob"]).await;
    let tried = |state: &State| {
        ["nobody", "busy", "bob"].iter().all(|name| mail_to(state, name).is_some_and(|mail| mail.tries > 0))
    };
    cluster.until("each is tried", tried).await;
    let state = cluster.directory.read_local();
    let of = |name| mail_to(&state, name).expect("it is kept");
    assert_eq!((of("bob").status, of("nobody").status, of("nobody").tries), (MailStatus::Sent, MailStatus::Failed, 1));
    assert!(of("nobody").fault.is_some_and(|fault| fault.contains("no such mailbox")));
    let MailStatus::Waiting { until } = of("busy").status else { panic!("{:?}", of("busy")) };

    // No further attempt is made before that time.
    cluster.invite(&["cyd"]).await;
    cluster
        .until("another is sent", |state| mail_to(state, "cyd").is_some_and(|mail| mail.status == MailStatus::Sent))
        .await;
    assert_eq!(mail_to(&cluster.directory.read_local(), "busy").map(|mail| mail.tries), Some(1));
    cluster.now.store(until.millis(), Ordering::SeqCst);
    cluster.invite(&["dan"]).await;
    cluster.until("it is tried again", |state| mail_to(state, "busy").is_some_and(|mail| mail.tries == 2)).await;
    assert_eq!((cluster.accepted_for("nobody").len(), cluster.accepted_for("bob").len()), (0, 1));
}

#[tokio::test]
async fn a_new_leader_sends_what_is_left_and_nothing_twice() {
    let cluster = Cluster::with_meeting(600, &["bob", "cyd"]).await;
    cluster.until_settled().await;
    cluster.leader.store(2, Ordering::SeqCst);
    cluster.invite(&["dan"]).await;
    cluster.until_settled().await;
    assert_eq!(["bob", "cyd", "dan"].map(|name| cluster.accepted_for(name).len()), [1, 1, 1]);
}

#[tokio::test]
async fn people_are_reminded_of_upcoming_meetings() {
    let cluster = Cluster::with_meeting(9, &["bob"]).await;
    cluster
        .until("they are reminded", |state| {
            state
                .meeting(meeting())
                .and_then(|meeting| meeting.start_time)
                .is_some_and(|start| state.is_reminded(meeting(), start))
        })
        .await;
    cluster.until_settled().await;
    let mails = cluster.accepted_for("bob");
    let reminders = mails.iter().filter(|mail| mail.contains("\r\nSubject: Soon: Standup\r\n"));
    assert_eq!((mails.len(), reminders.count()), (2, 1));
}

#[tokio::test]
async fn an_unreachable_server_postpones_a_mail() {
    let mut cluster = Cluster::with_meeting(600, &[]).await;
    cluster.tasks.abort_all();
    while cluster.tasks.join_next().await.is_some() {}
    let mailer = cluster.mailer(1);
    cluster.tasks.spawn(mailer.run(CancellationToken::new()));
    cluster.invite(&["bob"]).await;
    cluster.until("it is tried", |state| mail_to(state, "bob").is_some_and(|mail| mail.tries == 1)).await;
    let mail = mail_to(&cluster.directory.read_local(), "bob").expect("it is kept");
    assert!(matches!(mail.status, MailStatus::Waiting { .. }) && mail.fault.is_some(), "{mail:?}");
}

#[tokio::test]
async fn addresses_with_umlauts_get_mail_as_far_as_the_server_supports_them() {
    let unicode = |_: &Arc<AtomicI64>| -> Policy {
        Box::new(|line| line.starts_with("EHLO").then(|| "250-mail.example.org\r\n250 SMTPUTF8".to_owned()))
    };
    for supported in [false, true] {
        let cluster = if supported { Cluster::new(600, unicode).await } else { Cluster::new(600, usual).await };
        cluster.invite(&["info@müller.example", "jürgen@example.org"]).await;
        cluster.mailer(1).send_due(&CancellationToken::new()).await;
        let accepted = cluster.mail_server.accepted.lock().clone();
        let has = |to: &str| accepted.iter().any(|mail| mail.contains(&format!("\r\nTo: {to}\r\n")));
        assert!(has("info@xn--mller-kva.example"), "{accepted:?}");
        assert_eq!(has("jürgen@example.org"), supported, "{accepted:?}");
        let mail = mail_to(&cluster.directory.read_local(), "jürgen").expect("it is kept");
        assert_eq!(mail.status, if supported { MailStatus::Sent } else { MailStatus::Failed });
        assert_eq!(mail.fault.is_some_and(|fault| fault.contains("SMTPUTF8")), !supported);
    }
}

#[tokio::test]
async fn meetings_of_guests_have_no_reminders() {
    let cluster = Cluster::new(5, usual).await;
    let guest = "guest_0f8fad5bd9cb469fa16570867728950e".parse().expect("an id");
    let by_guest = NewMeeting {
        id: MeetingId::from_uuid(Uuid::from_u128(2)),
        room: RoomId::from_uuid(Uuid::from_u128(2)),
        creator: guest,
        ..new_meeting(Timestamp::from_millis(START + 300_000))
    };
    cluster.run(Command::CreateMeeting(Arc::new(by_guest))).await;
    let due = Reminders::default().due(&cluster.directory.read_local(), Timestamp::from_millis(START), DEADLINE * 60);
    assert_eq!(due.into_iter().map(|(id, _)| id).collect::<Vec<_>>(), [meeting()]);
}

#[tokio::test]
async fn reminders_follow_the_clock_and_changes_of_their_meeting() {
    let (cluster, mut reminders) = (Cluster::new(60, usual).await, Reminders::default());
    let mut due_at = |minutes: i64| {
        let now = Timestamp::from_millis(START + minutes * 60_000);
        reminders.due(&cluster.directory.read_local(), now, Duration::from_mins(10)).len()
    };
    assert_eq!([0, 55, 61, 55].map(&mut due_at), [0, 1, 0, 1]);
    cluster.run(Command::StartMeeting { meeting: meeting() }).await;
    assert_eq!(due_at(56), 0);
}

#[tokio::test]
async fn names_in_headers_are_encoded_and_add_no_headers() {
    let cluster = Cluster::new(600, usual).await;
    let name = Some("Grüße\r\nBcc: eve@example.org".to_owned());
    let patch = Arc::new(MeetingPatch { name, ..MeetingPatch::default() });
    cluster.run(Command::UpdateMeeting { meeting: meeting(), patch, expected: None }).await;
    cluster.invite(&["bob"]).await;
    let mut mailer = cluster.mailer(1);
    mailer.sender = "Schule Zürich <plenary@example.org>".parse().expect("a sender");
    mailer.send_due(&CancellationToken::new()).await;
    let mails = cluster.accepted_for("bob");
    let (headers, _) = mails[0].split_once("\r\n\r\n").expect("headers and a body");
    assert!(headers.is_ascii() && !headers.contains("\r\nBcc"), "{headers}");
    // "Schule Zürich" and the beginning of the title (RFC 2047).
    assert!(headers.contains("=?utf-8?b?U2NodWxlIFrDvHJpY2g=?= <plenary@example.org>"), "{headers}");
    assert!(headers.contains("\r\nSubject: Invitation: =?utf-8?b?R3LDvMOf"), "{headers}");
}

#[tokio::test]
async fn a_node_that_stops_finishes_the_mail_that_it_is_sending() {
    let stopping = CancellationToken::new();
    let stops = stopping.clone();
    // The node is told to stop after the server has received the message.
    let cluster = Cluster::new(600, |_| {
        Box::new(move |line| {
            if line == "DATA" {
                stops.cancel();
            }
            None
        })
    })
    .await;
    cluster.invite(&["bob", "cyd"]).await;
    tokio::time::timeout(DEADLINE, cluster.mailer(1).run(stopping)).await.expect("it stops");
    let state = cluster.directory.read_local();
    let sent = ["bob", "cyd"].map(|name| mail_to(&state, name).is_some_and(|mail| mail.status == MailStatus::Sent));
    assert_eq!(sent.iter().filter(|sent| **sent).count(), 1, "what was sent is recorded, and no other mail is sent");
    assert_eq!(cluster.mail_server.accepted.lock().len(), 1);
}

#[tokio::test]
async fn a_restored_cluster_sends_no_email_until_the_takeover() {
    let cluster = Cluster::new(600, usual).await;
    cluster.invite(&["bob"]).await;
    let mut state = State::clone(&cluster.directory.read_local());
    state.separate("original".to_owned(), "copy".to_owned(), None);
    cluster.directory.restore(Arc::new(state));
    let mut mailer = cluster.mailer(1);
    mailer.send_due(&CancellationToken::new()).await;
    assert_eq!(cluster.accepted_for("bob").len(), 0);
    cluster.run(Command::Object(ObjectCommand::TakeOver)).await;
    mailer.send_due(&CancellationToken::new()).await;
    assert_eq!(cluster.accepted_for("bob").len(), 1);
}
