//! Opens a sample of the term's classes, and compares their content with what was put in.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use plenary_directory::model::Timestamp;
use plenary_tests::Player;
use serde_json::{Value, json};

use super::class::{Held, POLL_OPTIONS};
use super::client::{Client, items, text};
use super::metrics::Metrics;
use super::nodes::Nodes;
use super::timetable::{Class, Kind, student};
use super::university::University;
use super::week::{RECORDED, Records};

/// About this many classes of each week are opened, besides all recorded ones. Among them is each kind of meeting, with
/// and without slides, ended and deserted.
const SAMPLE: u32 = 18;

/// What a recording may lack at its start, until a node has taken it and has got a keyframe.
const RECORDING_DELAY: Duration = Duration::from_secs(2);

/// The audio in one packet.
const AUDIO_PACKET: Duration = Duration::from_millis(20);

/// Adds what is missing to the problems, and returns the number of classes that it has opened.
pub(super) async fn term(university: &University, nodes: &Nodes, records: &mut Records) -> Result<usize> {
    // The timetable repeats after 2, 3, 4 and 9 courses.
    let mut strides = university.timetable.courses / SAMPLE..;
    let stride = strides.find(|stride| !stride.is_multiple_of(2) && !stride.is_multiple_of(3)).unwrap_or(1);
    let is_sampled =
        |Held { class, .. }: &&Held| class.is_recorded || (class.course + class.week).is_multiple_of(stride);
    let sample: Vec<&Held> = records.held.iter().filter(is_sampled).collect();
    for held in &sample {
        let class = &held.class;
        let token = match class.kind {
            Kind::Room => university.platform.key.clone(),
            Kind::Series | Kind::Single => university.token(&class.teacher(), "teacher"),
        };
        let reader = Reader { university, held, client: university.client(class.course).with_token(&token) };
        let outcomes = [
            ("chat", reader.chat().await),
            ("poll", reader.poll().await),
            ("slides", reader.slides().await),
            ("recording", reader.recording().await),
            ("audit trail", reader.audit_trail().await),
            ("attendance", reader.attendance().await),
        ];
        let failed = outcomes.into_iter().filter_map(|(what, outcome)| Some((what, outcome.err()?)));
        records.problems.extend(failed.map(|(what, error)| format!("{class}, {what}: {error:#}")));
    }
    let meetings = records.held.iter().map(|held| &held.meeting).chain(records.scheduled.values());
    let made = meetings.collect::<BTreeSet<_>>().len();
    let stored = Metrics::of(&nodes.steady()?).await?.value("plenary_usage_meetings");
    if stored < made as u64 {
        records.problems.push(format!("the cluster has {stored} of {made} meetings"));
    }
    records.problems.extend(nodes.verify_audit_trail().await.err().map(|error| format!("{error:#}")));
    Ok(sample.len())
}

/// Reads a class as its teacher or its platform.
struct Reader<'r> {
    university: &'r University,
    held: &'r Held,
    client: Client,
}

impl Reader<'_> {
    fn path(&self, rest: &str) -> String {
        format!("/api/meeting/{}/{rest}", self.held.meeting)
    }

    /// The query that selects the class's week, and so one occurrence of a series.
    fn week(&self) -> String {
        let [from, to] = [0, 1].map(|later| self.university.start_of(self.held.class.week + later));
        format!("from={from}&to={}&limit=1000", to.before(Duration::from_secs(1)))
    }

    /// The names of the teacher and of the students who attended.
    fn people(&self) -> impl Iterator<Item = String> {
        let class = &self.held.class;
        class.students.iter().copied().map(student).chain([class.teacher()])
    }

    async fn chat(&self) -> Result<()> {
        let class = &self.held.class;
        let chat = self.client.get(&self.path(&format!("chat?{}", self.week()))).await?;
        let read = items(&chat["messages"]).map(|one| json!([one["participant_name"], one["message"]]).to_string());
        let authors = class.students.iter().copied().filter(|number| Class::writes(*number)).map(student);
        same(read.collect(), authors.map(|name| json!([name, class.message(&name)]).to_string()).collect())
    }

    async fn poll(&self) -> Result<()> {
        let poll = self.client.get(&self.path(&format!("polls/{}", self.held.poll))).await?;
        let mut votes = [0; POLL_OPTIONS.len()];
        self.held.class.students.iter().for_each(|number| votes[Class::choice(*number)] += 1);
        ensure!(poll["results"]["votes"] == json!(votes), "the votes are {}, not {votes:?}", poll["results"]);
        Ok(())
    }

    /// Only an occurrence that has ended has a list, so this can change the meeting.
    async fn attendance(&self) -> Result<()> {
        if self.held.class.stays_live() {
            self.client.post(&self.path("end"), json!({})).await?;
        }
        let start = self.university.start_of(self.held.class.week);
        let held = self.client.get(&self.path("held-occurrences")).await?;
        let starts =
            items(&held["occurrences"]).filter_map(|one| serde_json::from_value(one["started_at"].clone()).ok());
        let at = starts.filter(|at: &Timestamp| *at >= start).min().context("its occurrence is not listed")?;
        let attendance = self.client.get(&self.path(&format!("attendance?status=attended&at={at}"))).await?;
        same(names(&attendance["people"])?, self.people().collect())
    }

    async fn slides(&self) -> Result<()> {
        let (class, Some(deck)) = (&self.held.class, &self.held.deck) else { return Ok(()) };
        let path = self.path(&format!("whiteboards/{deck}/slides"));
        let list = self.client.get(&path).await?;
        let texts = items(&list["slides"]).map(|slide| text(slide, "text")).collect::<Result<_>>()?;
        same(texts, (1..=class.pages).map(|page| class.slide_text(page)).collect())?;
        for page in 1..=class.pages {
            for (size, image) in ["small", "large"].into_iter().zip(&self.university.images) {
                let read = self.client.download(&format!("{path}/{page}?size={size}")).await?;
                ensure!(read == class.slide_image(page, image), "the {size} image of page {page} has changed");
            }
        }
        Ok(())
    }

    async fn recording(&self) -> Result<()> {
        let Some(id) = &self.held.recording else { return Ok(()) };
        let recording = self.client.get(&self.path(&format!("recordings/{id}"))).await?;
        let [status, missing, problem] = ["status", "missing", "problem"].map(|field| &recording[field]);
        ensure!(status == "ready" && missing.is_null(), "it is {status}; missing: {missing}; problem: {problem}");
        let (mut audio, mut video_frames, least) = (Duration::ZERO, 0, RECORDED - RECORDING_DELAY);
        for track in items(&recording["tracks"]) {
            let frames = u32::try_from(self.open(track).await?.times_ms()?.len())?;
            if track["source"] == "microphone" {
                audio += AUDIO_PACKET * frames;
            } else {
                video_frames += frames;
            }
        }
        ensure!(audio >= least && video_frames > 0, "it has {audio:?} of speech and {video_frames} frames of video");
        let composite = items(&recording["files"]).find(|file| file["name"] == "recording.mp4");
        let composite = composite.with_context(|| format!("no composite: {}", recording["composition"]))?;
        let length = Duration::from_millis(self.open(composite).await?.duration_ms()?);
        // A deserted recording can keep its empty end, but not the hours by which the clock was advanced.
        let most = audio + Duration::from_mins(10);
        ensure!((least..most).contains(&length), "its composite lasts {length:?}, for {audio:?} of speech");
        Ok(())
    }

    /// Downloads a file of a recording.
    async fn open(&self, file: &Value) -> Result<Player> {
        let url = text(file, "url")?;
        let path = &url[url.find("/api/").with_context(|| format!("{url} is no link to a file"))?..];
        Player::new(&self.university.client(self.held.class.course).download(path).await?)
    }

    /// Someone who had to try again can have joined twice.
    async fn audit_trail(&self) -> Result<()> {
        let path = format!("/api/audit?meeting_id={}&action=meeting.join&{}", self.held.meeting, self.week());
        let joined: BTreeSet<String> = names(&self.university.administrator().get(&path).await?)?.into_iter().collect();
        same(joined.into_iter().collect(), self.people().collect())
    }
}

fn names(list: &Value) -> Result<Vec<String>> {
    items(list).map(|one| text(one, "name")).collect()
}

/// Checks that two lists have the same entries, in any order.
fn same(mut read: Vec<String>, mut expected: Vec<String>) -> Result<()> {
    read.sort_unstable();
    expected.sort_unstable();
    let lacking = expected.iter().find(|one| !read.contains(one));
    ensure!(
        read == expected,
        "{} entries instead of {}; the first that is missing: {lacking:?}",
        read.len(),
        expected.len()
    );
    Ok(())
}
