//! A learning platform with a shared secret, a web server of its own, and a clock that tests can advance.

use std::collections::VecDeque;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use aws_lc_rs::digest::{Algorithm, SHA256, digest};
use axum::http::{Request, Response};
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use plenary_api::ports::web::WebClient;
use plenary_api::settings::Settings;
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::local::Local;
use plenary_directory::model::versions::FORMAT;
use plenary_directory::model::{self, Meeting, NodeId, Timestamp};
use plenary_directory::state::{Command, DueCommands, State};
use saml_rs::xml::dom::{Node, parse};
use serde_json::{Value, json};

use crate::support::campus::{as_admin, succeed, text};
use crate::support::recorder::Recorder;
use crate::support::socket::LiveServer;
use crate::support::{Answer, World};

pub(super) const PDF: &str = "%PDF-1.7 slides";
pub(super) const TEACHER: &str = "fullName=Ada&userID=2&role=MODERATOR";
pub(super) const STUDENT: &str = "fullName=Ben&userID=3&role=VIEWER";

/// The platform's web server. It sends the prepared responses, and after them a PDF. `/silent` never answers.
#[derive(Default)]
pub(super) struct Site {
    pub(super) requests: Mutex<Vec<Request<Vec<u8>>>>,
    responses: Mutex<VecDeque<Response<Vec<u8>>>>,
}

impl Site {
    pub(super) fn answer(&self, status: u16, location: &str) {
        let response = Response::builder().status(status).header("location", location).body(Vec::new());
        self.responses.lock().push_back(response.unwrap());
    }

    pub(super) fn urls(&self) -> Vec<String> {
        self.requests.lock().iter().map(|request| request.uri().to_string()).collect()
    }
}

impl WebClient for Site {
    fn send(&self, request: Request<Vec<u8>>) -> BoxFuture<'static, io::Result<Response<Vec<u8>>>> {
        if request.uri().path() == "/silent" {
            return Box::pin(std::future::pending());
        }
        self.requests.lock().push(request);
        let response = self.responses.lock().pop_front().unwrap_or_else(|| Response::new(PDF.into()));
        Box::pin(async { Ok(response) })
    }
}

/// A response in well-formed XML.
pub(super) struct Xml(Node);

impl Xml {
    pub(super) fn of(answer: &Answer) -> Self {
        Self(parse(&answer.text).unwrap_or_else(|_| panic!("not XML: {answer:?}")).root)
    }

    /// The texts of the elements at a path such as `meetings/meeting/meetingID`.
    pub(super) fn all(&self, path: &str) -> Vec<&str> {
        let found = path.split('/').fold(vec![&self.0], |nodes, name| {
            nodes.into_iter().flat_map(|node| &node.children).filter(|node| node.local_name == name).collect()
        });
        found.into_iter().map(|node| node.text.as_str()).collect()
    }

    pub(super) fn at(&self, path: &str) -> &str {
        let [text] = self.all(path)[..] else { panic!("not one {path} in {:?}", self.0) };
        text
    }

    pub(super) fn recorded(&self, path: &str) -> &str {
        self.at(&format!("recordings/recording/{path}"))
    }
}

pub(crate) fn signed(algorithm: &'static Algorithm, secret: &str, call: &str, query: &str) -> String {
    let hash = digest(algorithm, [call, query, secret].concat().as_bytes());
    let checksum: Vec<String> = hash.as_ref().iter().map(|byte| format!("{byte:02x}")).collect();
    format!("/bigbluebutton/api/{call}?{query}&checksum={}", checksum.concat())
}

/// Someone who has followed a `join` URL.
pub(super) struct Person {
    pub(super) meeting: String,
    pub(super) token: String,
    pub(super) id: String,
}

pub(super) struct Platform {
    pub(super) server: LiveServer,
    pub(super) site: Arc<Site>,
    /// The response with which the key was created.
    pub(super) key: Value,
    millis: Arc<AtomicI64>,
}

impl Platform {
    pub(super) async fn new() -> Self {
        Self::with(|_| ()).await
    }

    pub(super) async fn with(change: impl FnOnce(&mut Settings)) -> Self {
        let millis = Arc::new(AtomicI64::new(Clock::system().now().millis()));
        let (mut world, time, site) = (World::new(), Arc::clone(&millis), Arc::<Site>::default());
        world.services.clock = Clock::from_fn(move || Timestamp::from_millis(time.fetch_add(1, Ordering::Relaxed)));
        world.directory = Arc::new(Local::single(world.services.clock.clone(), 1));
        world.services.directory = Arc::clone(&world.directory) as _;
        world.settings.platform_client = Some(Arc::clone(&site) as _);
        change(&mut world.settings);
        let mut platform = Self { server: LiveServer::with(world).await, site, key: Value::Null, millis };
        platform.use_new_key("campus_123", "moodle").await;
        platform
    }

    /// Returns the previous key.
    pub(super) async fn use_new_key(&mut self, tenant: &str, application: &str) -> Value {
        self.use_key(tenant, json!({"name": "Courses", "application": application, "platform": "bigbluebutton"})).await
    }

    pub(super) async fn trust_user_ids(&self, is_trusted: bool) -> Value {
        let path = format!("keys/{}", text(&self.key["id"]));
        as_admin(self.world(), "PATCH", &path, json!({"trust_user_ids": is_trusted})).await
    }

    /// A cluster whose nodes support the newest version, and which has not been raised to it yet.
    pub(super) async fn of_version(version: u8) -> Self {
        let mut lms = Self::new().await;
        lms.world().directory.restore(Arc::default());
        lms.world().register_node(NodeId::new(1), "127.0.0.1:4500", model::Node::version_of("test", FORMAT)).await;
        lms.propose(Command::SetClusterVersion { version }).await;
        lms.use_new_key("campus_123", "moodle").await;
        lms
    }

    pub(super) async fn propose(&self, command: Command) {
        self.world().directory.propose(None, command).await.unwrap();
    }

    pub(super) async fn use_key(&mut self, tenant: &str, body: Value) -> Value {
        let admin = self.world().token_with("root", tenant, Some("admin"));
        let key = succeed(self.world(), "POST", "keys", Some(&admin), body).await;
        std::mem::replace(&mut self.key, key)
    }

    pub(super) async fn choose_policy(&self, preset: &str) {
        let policy = as_admin(self.world(), "GET", "policy", Value::Null).await["presets"][preset].take();
        as_admin(self.world(), "PUT", "policy", policy).await;
    }

    pub(super) fn world(&self) -> &World {
        &self.server.world
    }

    pub(super) fn state(&self) -> Arc<State> {
        self.world().directory.read_local()
    }

    pub(super) fn meeting(&self, id: &str) -> Meeting {
        self.state().meeting(id.parse().unwrap()).unwrap().clone()
    }

    pub(super) fn url(&self, call: &str, query: &str) -> String {
        signed(&SHA256, &text(&self.key["key"]), call, query)
    }

    pub(super) async fn get(&self, url: &str) -> Answer {
        self.world().ask("GET", url, None, None).await
    }

    pub(super) async fn post(&self, call: &str, query: &str, body: &str) -> Xml {
        Xml::of(&self.world().ask_as("POST", &self.url(call, query), None, "text/xml", body.to_owned()).await)
    }

    /// Makes a call that has to succeed.
    pub(super) async fn call(&self, call: &str, query: &str) -> Xml {
        let answer = self.get(&self.url(call, query)).await;
        assert_eq!(Xml::of(&answer).at("returncode"), "SUCCESS", "{call}: {}", answer.text);
        Xml::of(&answer)
    }

    /// Makes a call that has to fail, and returns its `messageKey`.
    pub(super) async fn refusal(&self, call: &str, query: &str) -> String {
        let xml = Xml::of(&self.get(&self.url(call, query)).await);
        assert_eq!(xml.at("returncode"), "FAILED", "{call}?{query}");
        xml.at("messageKey").to_owned()
    }

    /// Opens the room `maths`, and returns the id of its meeting.
    pub(super) async fn create(&self, query: &str) -> String {
        self.call("create", &format!("meetingID=maths&name=Maths&{query}")).await.at("internalMeetingID").to_owned()
    }

    pub(super) async fn end(&self) {
        self.call("end", "meetingID=maths").await;
    }

    /// Opens a `join` URL and presses Join, without connecting.
    pub(super) async fn follow(&self, url: &str) -> Person {
        let answer = self.get(url).await;
        assert_eq!(answer.status, 302, "{}", answer.text);
        let link = answer.headers["location"].to_str().unwrap().split_once("/m/").unwrap().1;
        let (page, token) = link.split_once("#link=").unwrap();
        let meeting = page.split('?').next().unwrap();
        let path = format!("meeting/{meeting}/link-session");
        let session = succeed(self.world(), "POST", &path, Some(token), Value::Null).await;
        let person = Person {
            meeting: meeting.to_owned(),
            token: text(&session["token"]),
            id: text(&session["participant_id"]),
        };
        self.rest(&person, "POST", "join", json!({})).await;
        person
    }

    pub(super) async fn arrive(&self, who: &str) -> Person {
        self.follow(&self.url("join", &format!("meetingID=maths&{who}"))).await
    }

    pub(super) async fn enter(&self, who: &str) -> Person {
        let person = self.arrive(who).await;
        self.world().connect(&person.meeting, &person.id).await;
        person
    }

    pub(super) fn participant(&self, person: &Person) -> model::Participant {
        self.state().participant(person.meeting.parse().unwrap(), person.id.parse().unwrap()).unwrap().clone()
    }

    pub(super) async fn rest(&self, who: &Person, method: &str, path: &str, body: Value) -> Value {
        succeed(self.world(), method, &format!("meeting/{}/{path}", who.meeting), Some(&who.token), body).await
    }

    pub(super) async fn start_recording(&self, host: &Person) -> Recorder<'_> {
        self.rest(host, "POST", "recordings/start", json!({})).await;
        let id = self.state().recordings(host.meeting.parse().unwrap()).next_back().unwrap().id;
        Recorder::assigned(self.world(), &host.meeting, &id.to_string()).await
    }

    /// Holds a class whose recording can be played, and returns its `recordID`.
    pub(super) async fn record_class(&self, query: &str) -> String {
        self.create(&format!("record=true&{query}")).await;
        let teacher = self.enter(TEACHER).await;
        let recorder = self.start_recording(&teacher).await;
        self.end().await;
        recorder.finish(&teacher.id).await;
        teacher.meeting
    }

    /// Whether the player gets the recording with a playback URL.
    pub(super) async fn plays(&self, url: &str) -> bool {
        let (path, secret) = url.split_once("/m/").unwrap().1.split_once("#share=").unwrap();
        self.world().ask("GET", &format!("/api/meeting/{path}"), Some(secret), None).await.status.is_success()
    }

    /// Lets time pass, and then does what the leader does.
    pub(super) async fn wait(&self, minutes: i64) {
        self.millis.fetch_add(minutes * 60_000, Ordering::Relaxed);
        let now = self.world().services.clock.now();
        for command in DueCommands::default().groups(&self.state(), now, Duration::MAX).concat() {
            self.world().directory.propose(None, command).await.unwrap();
        }
    }

    /// Waits until the platform has accepted all callbacks that can be sent.
    pub(super) async fn delivered(&self) {
        self.server.until(|state| state.callbacks().all(|(_, one)| one.due_at.is_none())).await;
    }

    /// Waits until each document is ready or has failed, and returns what a host sees of them.
    pub(super) async fn documents(&self, host: &Person) -> Value {
        let id = host.meeting.parse().unwrap();
        let is_done = |state: &State| {
            state.documents(id).all(|(file, one)| one.error.is_some() || state.object(id, file).is_some())
        };
        self.server.until(is_done).await;
        self.rest(host, "GET", "platform", Value::Null).await["documents"].take()
    }
}
