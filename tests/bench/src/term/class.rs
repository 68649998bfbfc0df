//! Holds one class, as its teacher, its students and their platform would.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use futures_util::future::{join_all, try_join_all};
use hyper::Method;
use plenary_participant::{Options, Participant};
use plenary_tests::RETRY_AFTER;
use plenary_tests::bot::{Bot, ignore_notifications};
use serde_json::json;
use tokio::time::sleep;

use super::client::{Client, text};
use super::timetable::{Class, Kind, student};
use super::university::University;

const PLANNED_LENGTH: Duration = Duration::from_mins(90);

/// The pages that a teacher shows. Turning a page leaves little behind.
const SHOWN_PAGES: u32 = 3;

/// How often someone tries each node before they give up joining.
const JOIN_ROUNDS: usize = 10;

pub(super) const POLL_OPTIONS: [&str; 3] = ["Too slow", "Just right", "Too fast"];

/// A class that was held, with the ids of what it has made.
pub(super) struct Held {
    pub(super) class: Class,
    pub(super) meeting: String,
    pub(super) poll: String,
    pub(super) deck: Option<String>,
    pub(super) recording: Option<String>,
}

/// The teacher's connection.
enum Teacher {
    Silent(Bot),
    Recorded(Participant),
}

impl Class {
    /// The students who write in the chat.
    pub(super) fn writes(student: u32) -> bool {
        student.is_multiple_of(2)
    }

    pub(super) fn message(&self, author: &str) -> String {
        format!("This is {author} in {}. Could you please go through the last step again?", self.label())
    }

    /// The option of the poll for which a student votes.
    pub(super) const fn choice(student: u32) -> usize {
        student as usize % POLL_OPTIONS.len()
    }

    pub(super) fn slide_text(&self, page: u32) -> String {
        format!("Page {page} of {}.{}", self.label(), " A point that the lecture makes.".repeat(8))
    }

    /// An image that no other page has. Decoders ignore what follows the end of a PNG.
    pub(super) fn slide_image(&self, page: u32, image: &[u8]) -> Vec<u8> {
        [image, format!("{page} {}", self.label()).as_bytes()].concat()
    }
}

/// Creates the meeting of a series, or of one class. Returns its id.
pub(super) async fn schedule(university: &University, class: &Class) -> Result<String> {
    let teacher = university.client(class.course).with_token(&university.token(&class.teacher(), "teacher"));
    let start = university.start_of(class.week);
    let mut fields = json!({
        "meeting_name": format!("Introduction to the subject of course {}", class.course),
        "meeting_type": "scheduled",
        "meeting_start_time": start,
        "meeting_end_time": start.after(PLANNED_LENGTH),
    });
    if class.kind == Kind::Series {
        (fields["meeting_type"], fields["recurrence"]) =
            (json!("recurring"), json!({"rrule": "FREQ=WEEKLY", "timezone": "UTC"}));
    }
    let meeting = text(&teacher.post("/api/meeting", fields).await?, "id")?;
    // An email is dropped once its meeting has ended, so only those about a later week are sure to be sent.
    if class.week > 1 {
        let guest = format!("guest-of-{}@example.org", class.label());
        let invitation = json!({"participants": [guest], "send_invitation": true});
        teacher.post(&format!("/api/meeting/{meeting}/participants"), invitation).await?;
        university.mail.expect(guest).await;
    }
    Ok(meeting)
}

/// Holds a class in its `scheduled` meeting, or else in its platform's room. A recording runs for `recorded`.
pub(super) async fn hold(
    university: &University,
    class: Class,
    scheduled: Option<&String>,
    recorded: Duration,
) -> Result<Held> {
    let client = university.client(class.course);
    let meeting = match scheduled {
        Some(meeting) => meeting.clone(),
        None => open_room(university, &client, &class).await?,
    };
    let lesson = Lesson { university, client, class: &class, meeting: &meeting };
    let token = lesson.token(&class.teacher(), "teacher").await?;
    let host = lesson.client.with_token(&token);
    if class.kind != Kind::Room {
        host.post(&lesson.path("start"), json!({})).await?;
    }
    university.webhooks.expect(format!("meeting.started {meeting}")).await;
    let teacher = lesson.enter_as_teacher(&token).await?;
    let deck = if class.pages > 0 { Some(lesson.add_deck(&host).await?) } else { None };
    let students = try_join_all(class.students.iter().map(|number| lesson.enter_as_student(*number))).await?;
    let recording = if class.is_recorded { Some(lesson.start_recording(&host).await?) } else { None };
    let speech = sleep(if class.is_recorded { recorded } else { Duration::ZERO });

    if let Some(deck) = &deck {
        for page in 1..=class.pages.min(SHOWN_PAGES) {
            let path = lesson.path(&format!("whiteboards/{deck}"));
            host.change(Method::PATCH, &path, json!({"shown": true, "page": page})).await?;
        }
    }
    let poll = lesson.ask_and_chat(&host, &students).await?;
    speech.await;

    if class.is_deserted {
        leave(teacher, &students).await;
    } else {
        host.post(&lesson.path("end"), json!({})).await?;
    }
    if !class.stays_live() {
        university.webhooks.expect(format!("meeting.ended {meeting}")).await;
    }
    Ok(Held { class, meeting, poll, deck, recording })
}

/// Opens a course's room as Moodle does. Returns the id of its meeting.
async fn open_room(university: &University, client: &Client, class: &Class) -> Result<String> {
    let (course, platform) = (class.course, &university.platform);
    let mut query = format!("meetingID=course-{course}&name=Course-{course}&record={}", class.is_recorded);
    let announcement = class.is_recorded.then_some("bn-recording-ready-url");
    for name in ["endCallbackUrl", "analytics-callback-url"].into_iter().chain(announcement) {
        let path = format!("/{}/{name}", class.label());
        query += &format!("&meta_{name}={}{path}", platform.url);
        university.callbacks.expect(path).await;
    }
    // No node reads a PDF. The teacher's browser makes the deck of it.
    let pdf = STANDARD.encode(format!("%PDF-1.4\n% {}\n", class.label()));
    let documents =
        format!(r#"<modules><module name="presentation"><document name="a.pdf">{pdf}</document></module></modules>"#);
    let body = if class.pages > 0 { documents.as_str() } else { "" };
    client.call(&platform.secret, "create", &query, body, "internalMeetingID").await
}

async fn leave(teacher: Teacher, students: &[Bot]) {
    // The connection can close before the reply arrives.
    let leave = async |bot: &Bot| drop(bot.ask(json!({"type": "leave"})).await);
    join_all(students.iter().map(&leave)).await;
    match teacher {
        Teacher::Silent(bot) => leave(&bot).await,
        Teacher::Recorded(participant) => drop(participant.leave().await),
    }
}

/// A class while it is held.
struct Lesson<'l> {
    university: &'l University,
    client: Client,
    class: &'l Class,
    meeting: &'l str,
}

impl Lesson<'_> {
    fn path(&self, rest: &str) -> String {
        format!("/api/meeting/{}/{rest}", self.meeting)
    }

    /// A user token, or in a room the token of a join link.
    async fn token(&self, user: &str, user_type: &str) -> Result<String> {
        if self.class.kind != Kind::Room {
            return Ok(self.university.token(user, user_type));
        }
        let (course, role) = (self.class.course, if user_type == "teacher" { "MODERATOR" } else { "VIEWER" });
        let query = format!("meetingID=course-{course}&userID={user}&fullName={user}&role={role}&redirect=false");
        let url = self.client.call(&self.university.platform.secret, "join", &query, "", "url").await?;
        Ok(url.split_once("#link=").context("a join link without a token")?.1.to_owned())
    }

    /// Tries the nodes in turn until `join` succeeds.
    async fn enter<T>(&self, name: &str, token: &str, join: impl AsyncFn(Options) -> Result<T>) -> Result<T> {
        let mut outcome = Err(anyhow::anyhow!("there is no node"));
        for _ in 0..JOIN_ROUNDS {
            for url in self.university.urls(self.class.course) {
                let options = Options { user_token: Some(token.to_owned()), ..Options::new(url, self.meeting, name) };
                outcome = join(options).await;
                if outcome.is_ok() {
                    return outcome;
                }
            }
            sleep(RETRY_AFTER).await;
        }
        outcome.with_context(|| format!("{name} could not join"))
    }

    async fn enter_as_teacher(&self, token: &str) -> Result<Teacher> {
        let join = async |options: Options| -> Result<Teacher> {
            if !self.class.is_recorded {
                return Ok(Teacher::Silent(Bot::join(&options, ignore_notifications()).await?));
            }
            let options = Options { clip: Some(Arc::clone(&self.university.clip)), recording_consent: true, ..options };
            Ok(Teacher::Recorded(Participant::join(options.resuming()).await?))
        };
        self.enter(&self.class.teacher(), token, join).await
    }

    async fn enter_as_student(&self, number: u32) -> Result<Bot> {
        let name = student(number);
        let token = self.token(&name, "student").await?;
        self.enter(&name, &token, async |options: Options| Bot::join(&options, ignore_notifications()).await).await
    }

    /// Uploads the slides, and returns the id of their deck.
    async fn add_deck(&self, host: &Client) -> Result<String> {
        let (class, pages) = (self.class, self.class.pages);
        let deck = host.post(&self.path("whiteboards"), json!({"name": class.label(), "slides": true})).await?;
        let deck = text(&deck, "id")?;
        for page in 1..=pages {
            let [small, large] = self.university.images.each_ref().map(|image| class.slide_image(page, image));
            let mut form: Vec<u8> = Vec::new();
            for (name, content) in [("small", small), ("large", large), ("text", class.slide_text(page).into_bytes())] {
                let head = format!("--boundary\r\nContent-Disposition: form-data; name=\"{name}\"\r\n\r\n");
                form.extend([head.as_bytes(), &content, b"\r\n"].concat());
            }
            form.extend(b"--boundary--\r\n");
            let path = self.path(&format!("whiteboards/{deck}/slides/{page}?pages={pages}&width=1600&height=900"));
            host.send(Method::PUT, &path, "multipart/form-data; boundary=boundary", form.into()).await?;
        }
        Ok(deck)
    }

    /// Returns the id of the recording. Nobody stops it.
    async fn start_recording(&self, host: &Client) -> Result<String> {
        let recording = text(&host.post(&self.path("recordings/start"), json!({})).await?, "id")?;
        self.university.webhooks.expect(format!("recording.ready {}", self.meeting)).await;
        Ok(recording)
    }

    /// Opens a poll, in which all students vote, and some write in the chat. Returns the id of the poll.
    async fn ask_and_chat(&self, host: &Client, students: &[Bot]) -> Result<String> {
        let class = self.class;
        let question = json!({"question": format!("How is the pace of {}?", class.label()), "options": POLL_OPTIONS});
        let poll = text(&host.post(&self.path("polls"), question).await?, "id")?;
        let vote = format!("polls/{poll}/vote");
        let take_part = async |(bot, number): (&Bot, &u32)| {
            if Class::writes(*number) {
                bot.change("POST", "chat", json!({"message": class.message(&bot.name)})).await?;
            }
            bot.change("PUT", &vote, json!({"choices": [Class::choice(*number)]})).await
        };
        try_join_all(students.iter().zip(&class.students).map(&take_part)).await?;
        Ok(poll)
    }
}
