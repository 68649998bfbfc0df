//! Kills the host's node while people vote, write, ask, raise their hands and wait to be admitted. Afterwards, every
//! node must have each action exactly once, and in the same order.
//!
//! ```text
//! half of the votes ─► kill the host's node ─► the other half ─► all is answered ─► the node is back ─► check
//!        └───────────── messages, questions, hands ───────────┘
//! ```

mod check;

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use plenary_tests::bot::{Bot, change_meeting, crowd, ignore_notifications, join_as_host, large_meeting};
use plenary_tests::history::Consistency;
use plenary_tests::{Cluster, Meeting, until_within};
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::time::timeout;
use tokio::try_join;

use self::check::{Answers, Lists, differences, disagreements, misplaced_messages};

const NODES: usize = 3;
const VOTERS: usize = 60;

/// How often the host's node is killed. The first one is the node that created the cluster, and so normally the leader.
const ROUNDS: u16 = 3;

/// The options of each poll.
const OPTIONS: [&str; 3] = ["Red", "Green", "Blue"];

/// The number of voters who also write messages, at most [`MESSAGES`] each.
const WRITERS: usize = 20;
const MESSAGES: usize = 25;

/// The number of questions, and how many more upvotes each gets than the previous one.
const QUESTIONS: usize = 5;
const FANS: usize = 6;

/// The people who raise their hands, one after the other.
const RAISERS: usize = 10;

const WAITING: usize = 10;

/// The timeout for all replies, and for everybody to reconnect.
const TIMEOUT: Duration = Duration::from_secs(60);

/// The people in the meeting and in its waiting room.
struct People {
    host: Bot,
    voters: Vec<Bot>,
    waiting: Vec<Bot>,
}

#[tokio::test(flavor = "multi_thread")]
async fn every_action_counts_once_when_the_node_of_the_host_is_killed() -> Result<()> {
    let mut cluster = Cluster::start(NODES).await?;
    let meeting = large_meeting(&cluster).await?;
    let people = gather(&cluster, &meeting).await?;
    for number in 1..=ROUNDS {
        play(&mut cluster, &meeting, &people, number).await.with_context(|| format!("round {number}"))?;
    }
    people.host.change("POST", "waiting-room/admit-all", Value::Null).await?;
    try_join_all(people.waiting.iter().map(Bot::until_joined)).await.context("after a host admitted them")?;
    Ok(())
}

async fn gather(cluster: &Cluster, meeting: &Meeting) -> Result<People> {
    let host = join_as_host(cluster, meeting).await?;
    let voters = crowd(cluster, meeting, "Voter", VOTERS, |_| ignore_notifications()).await?;
    // Enable the waiting room only now, so that the voters do not need to be admitted.
    change_meeting(cluster, meeting, json!({"waiting_room_enabled": true})).await?;
    let mut waiting = Vec::new();
    for index in 0..WAITING {
        let options = cluster.participant_options(1 + index % NODES, meeting, &format!("Newcomer {index}"));
        let newcomer = Bot::start(&options, ignore_notifications()).await?;
        newcomer.until_waiting().await?;
        waiting.push(newcomer);
    }
    Ok(People { host, voters, waiting })
}

/// Runs a round: kills the host's node, restarts it, and compares the state of all nodes.
async fn play(cluster: &mut Cluster, meeting: &Meeting, people: &People, number: u16) -> Result<()> {
    let node = people.host.until_joined().await?;
    let victim = cluster.nodes().iter().position(|one| one.ports().node == node);
    let victim = victim.context("the host is on no node of the cluster")? + 1;
    let scene = Scene::begin(people, number).await?;
    let kill = async {
        scene.until_votes(people.voters.len() / 4).await;
        cluster.kill(victim);
        scene.killed.send_replace(true);
        anyhow::Ok(())
    };
    let acting = async { try_join!(kill, scene.vote(), scene.write(), scene.ask(), scene.raise_hands()) };
    let ((), (), written, (), ()) = timeout(TIMEOUT, acting).await.context("somebody got no answer")??;
    cluster.restart(victim).await?;
    cluster.until_all_are_voters().await?;
    let faults = scene.check(cluster, meeting, &written).await?;
    ensure!(faults.is_empty(), "after node {victim} was killed:\n{}", faults.join("\n"));
    people.host.change("PATCH", &format!("polls/{}", scene.poll), json!({"status": "closed"})).await?;
    people.host.change("DELETE", "hands", Value::Null).await?;
    Ok(())
}

/// The actions of a round.
struct Scene<'p> {
    people: &'p People,
    /// The prefix of this round's messages and questions.
    prefix: String,
    /// The id of the poll.
    poll: String,
    /// The number of votes that were acknowledged.
    votes: watch::Sender<usize>,
    /// Whether the host's node was killed.
    killed: watch::Sender<bool>,
}

impl<'p> Scene<'p> {
    async fn begin(people: &'p People, number: u16) -> Result<Self> {
        let content = json!({"question": format!("Round {number}"), "options": OPTIONS, "results_for": "everyone"});
        let poll = people.host.change("POST", "polls", content).await?;
        let poll = poll["id"].as_str().context("the poll has no id")?.to_owned();
        let (votes, killed) = (watch::Sender::new(0), watch::Sender::new(false));
        Ok(Self { people, prefix: format!("{number}: "), poll, votes, killed })
    }

    async fn until_votes(&self, count: usize) {
        // Can't fail, since `self` holds the sender.
        let _ = self.votes.subscribe().wait_for(|votes| *votes >= count).await;
    }

    async fn until_killed(&self) {
        let _ = self.killed.subscribe().wait_for(|killed| *killed).await;
    }

    /// One half votes immediately, and the other half after the node is killed.
    async fn vote(&self) -> Result<()> {
        let path = format!("polls/{}/vote", self.poll);
        let voting = self.people.voters.iter().enumerate().map(async |(index, voter)| {
            if index % 2 == 1 {
                self.until_killed().await;
            }
            voter.change("PUT", &path, json!({"choices": [index % OPTIONS.len()]})).await?;
            self.votes.send_modify(|votes| *votes += 1);
            anyhow::Ok(())
        });
        try_join_all(voting).await.map(drop)
    }

    /// Lets the writers send messages until the node is killed, and one more after that. Returns each one's messages.
    async fn write(&self) -> Result<Vec<Vec<String>>> {
        let writing = self.people.voters[..WRITERS].iter().map(async |writer| {
            let mut written = Vec::new();
            loop {
                if written.len() + 1 == MESSAGES {
                    self.until_killed().await;
                }
                let is_last = *self.killed.borrow();
                let message = format!("{}{}, message {}", self.prefix, writer.name, written.len());
                writer.change("POST", "chat", json!({"message": message})).await?;
                written.push(message);
                if is_last {
                    return anyhow::Ok(written);
                }
            }
        });
        try_join_all(writing).await
    }

    /// Lets some people ask questions and others upvote them. Half of the upvotes are sent after the node is killed.
    async fn ask(&self) -> Result<()> {
        let asking = self.people.voters[..QUESTIONS].iter().enumerate().map(async |(index, asker)| {
            let question = asker.change("POST", "questions", json!({"text": self.question(index)})).await?;
            let path = format!("questions/{}/vote", question["id"].as_str().context("the question has no id")?);
            let fans = &self.people.voters[WRITERS..][..FANS * (index + 1)];
            let voting = fans.iter().enumerate().map(async |(place, fan)| {
                if place % 2 == 1 {
                    self.until_killed().await;
                }
                fan.change("PUT", &path, Value::Null).await
            });
            try_join_all(voting).await
        });
        try_join_all(asking).await.map(drop)
    }

    fn question(&self, index: usize) -> String {
        format!("{}question {index}", self.prefix)
    }

    async fn raise_hands(&self) -> Result<()> {
        for (place, raiser) in self.raisers().enumerate() {
            if place == RAISERS / 2 {
                self.until_killed().await;
            }
            raiser.change("PUT", &format!("participants/{}/hand", raiser.id), Value::Null).await?;
        }
        Ok(())
    }

    /// The bots that raise their hands, in the order in which they do so, which differs from the order of their ids.
    fn raisers(&self) -> impl Iterator<Item = &'p Bot> {
        self.people.voters.iter().rev().take(RAISERS)
    }

    /// The expected state of every node afterwards.
    fn expected(&self, written: &[Vec<String>]) -> Lists {
        let People { voters, waiting, .. } = self.people;
        let choice = |index: usize| index % OPTIONS.len();
        let votes = [0, 1, 2].map(|option| (0..voters.len()).filter(|voter| choice(*voter) == option).count());
        let attendees = voters.iter().map(|voter| format!("{}, attendee, connected", voter.name));
        let vote = |(index, voter): (usize, &Bot)| format!("{}: [{}]", voter.id, choice(index));
        let question = |index| format!("{}: {} votes", self.question(index), FANS * (index + 1));
        Lists::from([
            ("poll", vec![format!("open, {}", json!(votes))]),
            ("vote", voters.iter().enumerate().map(vote).collect()),
            ("message", written.concat()),
            ("question", (0..QUESTIONS).map(question).collect()),
            ("raised hand", names(self.raisers())),
            ("person", attendees.chain(["Host, host, connected".to_owned()]).collect()),
            ("waiting person", names(waiting.iter())),
        ])
    }

    /// Checks the state of every node, and returns the violations found.
    async fn check(&self, cluster: &Cluster, meeting: &Meeting, written: &[Vec<String>]) -> Result<Vec<String>> {
        let expected = self.expected(written);
        let people: Lists = expected.clone().into_iter().filter(|(what, _)| what.ends_with("person")).collect();
        let are_back = async || {
            let seen = people_on(cluster, meeting, 1).await?.lists(&self.prefix);
            anyhow::Ok(differences(&people, &seen).is_empty().then_some(()))
        };
        // Wait, because clients resume on another node before the cluster has registered them there. A client that
        // never returns is reported as a fault.
        let _ = until_within(TIMEOUT, "everybody is back", are_back).await;
        let raised = names(self.raisers());
        let (mut faults, mut first) = (Vec::new(), None);
        for number in 1..=cluster.nodes().len() {
            let answers = self.answers(cluster, meeting, number).await?;
            let seen = answers.lists(&self.prefix);
            let first = first.get_or_insert_with(|| seen.clone());
            let wrong = [
                differences(&expected, &seen),
                misplaced_messages(written, &seen),
                answers.misplaced_hands(&raised),
                disagreements(first, &seen),
            ];
            faults.extend(wrong.concat().into_iter().map(|fault| format!("node {number}: {fault}")));
        }
        Ok(faults)
    }

    /// Reads a node's state of the meeting, which must contain everything that was acknowledged.
    async fn answers(&self, cluster: &Cluster, meeting: &Meeting, number: usize) -> Result<Answers> {
        let read = async |what: &str| read(cluster, meeting, number, what).await;
        Ok(Answers {
            poll: read(&format!("polls/{}", self.poll)).await?,
            chat: read("chat?limit=1000").await?,
            questions: read("questions").await?,
            hands: read("hands").await?,
            ..people_on(cluster, meeting, number).await?
        })
    }
}

/// The people in the meeting and in its waiting room, according to a node.
async fn people_on(cluster: &Cluster, meeting: &Meeting, number: usize) -> Result<Answers> {
    Ok(Answers {
        participants: read(cluster, meeting, number, "participants").await?,
        waiting_room: read(cluster, meeting, number, "waiting-room").await?,
        ..Answers::default()
    })
}

async fn read(cluster: &Cluster, meeting: &Meeting, number: usize, what: &str) -> Result<Value> {
    let path = format!("/api/meeting/{}/{what}", meeting.id);
    let response = cluster.host(number)?.read(&path, Consistency::Linearizable).await?;
    let mut body = response.success().with_context(|| format!("node {number}, {what}"))?;
    Ok(body["data"].take())
}

fn names<'b>(bots: impl Iterator<Item = &'b Bot>) -> Vec<String> {
    bots.map(|bot| bot.name.clone()).collect()
}
