//! A person with three ids: an account, and the users of two providers that followed it.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::TryStreamExt as _;
use plenary_api::Archives;
use plenary_api::ports::storage::Storage as _;
use plenary_api::settings::{Limits, Settings};
use plenary_directory::directory::Directory as _;
use plenary_directory::state::State;
use serde_json::{Value, json};

use crate::support::campus::{as_admin, succeed, text};
use crate::support::{World, conformance};

/// Is in each of the person's names, addresses and texts, and in the ids that a provider has chosen.
const MARKER: &str = "zyxomma";

const IDS: [&str; 2] = ["zyxomma-ldap", "zyxomma-sso"];

struct Scene {
    world: World,
    /// The person's ids and tokens, oldest first.
    users: Vec<(String, String)>,
    meetings: Vec<String>,
}

impl Scene {
    async fn new() -> Self {
        let world = World::with(Settings { limits: Limits::NONE, sends_mails: true, ..World::new().settings });
        as_admin(&world, "POST", "webhooks", json!({"url": "https://hooks.example/"})).await;
        let invitation = as_admin(&world, "POST", "auth/invitations", json!({"email": "zyxomma@old.example"})).await;
        let accept =
            json!({"invitation": invitation["link"], "name": "Ada zyxomma", "password": "correct horse battery"});
        let account = succeed(&world, "POST", "auth/accept", None, accept).await;
        let mut users = vec![(text(&account["user_id"]), text(&account["token"]))];
        users.extend(IDS.map(|id| (id.to_owned(), world.token(id))));
        let mut scene = Self { world, users, meetings: Vec::new() };
        for (_, token) in &scene.users {
            succeed(&scene.world, "POST", "me/calendar", Some(token), json!({})).await;
            succeed(&scene.world, "POST", "me/room", Some(token), json!({})).await;
        }
        // An ended meeting moves into an archive and a series into segments. The last one stays live.
        for (recurrence, ends) in
            [(Value::Null, true), (json!({"rrule": "FREQ=DAILY", "timezone": "UTC"}), true), (Value::Null, false)]
        {
            scene.hold(recurrence, ends).await;
        }
        scene.prepare().await;
        scene
    }

    async fn post(&self, token: &str, meeting: &str, path: &str, body: Value) -> Value {
        succeed(&self.world, "POST", &format!("meeting/{meeting}/{path}"), Some(token), body).await
    }

    /// A meeting in which each of the ids writes something.
    async fn hold(&mut self, recurrence: Value, ends: bool) {
        let (host, ids) = (self.world.token("host"), Vec::from_iter(self.users.iter().map(|(id, _)| id)));
        let new = json!({
            "meeting_name": "Class", "meeting_start_time": "2030-01-01T09:00:00Z", "recurrence": recurrence,
            "co_hosts": ids, "features": {"whiteboard_enabled": true},
        });
        let id = self.world.meeting(&host, &new).await;
        self.post(&host, &id, "start", json!({})).await;
        for token in [&host].into_iter().chain(self.users.iter().map(|(_, token)| token)) {
            self.world.connect(&id, &text(&self.post(token, &id, "join", json!({})).await["participant_id"])).await;
        }
        for (_, token) in &self.users {
            let path = format!("/api/meeting/{id}/files?name={MARKER}.txt");
            let file = self.world.ask_as("POST", &path, Some(token), "text/plain", MARKER.to_owned()).await.json();
            self.post(token, &id, "chat", json!({"message": MARKER, "files": [file["data"]["files"][0]["id"]]})).await;
            self.post(token, &id, "questions", json!({"text": MARKER})).await;
            self.post(token, &id, "polls", json!({"question": MARKER, "options": ["a", "b"]})).await;
            self.post(token, &id, "whiteboards", json!({"name": MARKER})).await;
        }
        if ends {
            self.post(&host, &id, "end", json!({})).await;
        }
        self.meetings.push(id);
    }

    /// The account prepares a meeting without joining it. After the links, only the content still has that id.
    async fn prepare(&mut self) {
        let token = &self.users[0].1;
        let new =
            json!({"meeting_name": "With Ada zyxomma", "co_hosts": ["host"], "features": {"whiteboard_enabled": true}});
        let id = self.world.meeting(token, &new).await;
        let deck = self.post(token, &id, "whiteboards", json!({"name": MARKER, "slides": true})).await;
        let path =
            format!("/api/meeting/{id}/whiteboards/{}/slides/1?pages=1&width=1600&height=900", text(&deck["id"]));
        let field = |name| {
            format!("--edge\r\nContent-Disposition: form-data; name=\"{name}\"\r\n\r\nRIFF0000WEBPVP8 {MARKER}\r\n")
        };
        let form = format!("{}--edge--\r\n", ["small", "large", "text"].map(field).concat());
        let added = self.world.ask_as("PUT", &path, Some(token), "multipart/form-data; boundary=edge", form).await;
        assert!(added.status.is_success(), "{}", added.text);
        self.meetings.push(id);
    }

    async fn link(&self) {
        for pair in self.users.windows(2) {
            // Archives must have passed to a user before that user can hand them on.
            self.rewrite_archives().await;
            as_admin(&self.world, "POST", &format!("users/{}/link", pair[0].0), json!({"user_id": pair[1].0})).await;
        }
        as_admin(&self.world, "DELETE", &format!("accounts/{}", self.users[0].0), Value::Null).await;
    }

    /// Does what the nodes do in the background.
    async fn rewrite_archives(&self) {
        let archives = Archives::new(Arc::clone(&self.world.directory) as _, Arc::clone(&self.world.storage) as _);
        let state = self.world.directory.read_local();
        for meeting in state.archives_to_restore(state.now()).collect::<BTreeSet<_>>() {
            archives.restore(&state.archives_due(meeting, state.now())).await.unwrap();
        }
        self.world.settings.keyring.forget(state.forgotten());
        assert_eq!(self.world.archive().await, 2);
    }

    fn is_in(&self, bytes: &[u8]) -> bool {
        let text = String::from_utf8_lossy(bytes).to_lowercase();
        text.contains(MARKER) || text.contains(&self.users[0].0)
    }

    /// Where a backup would have a trace of the person: in the rows of any table, or in an object, such as an archive.
    async fn traces_in_backup(&self) -> BTreeSet<String> {
        let (state, mut found) = (self.world.directory.read_local(), BTreeSet::new());
        for row in state.changes_since(&State::default()).map(Result::unwrap) {
            if self.is_in(&row.key) || self.is_in(&row.after.unwrap()) {
                found.insert(format!("table {}", row.key[0]));
            }
        }
        for (meeting, file, object) in state.objects() {
            let content = self.world.storage.read(object.clone(), 0..object.size).await.unwrap();
            if self.is_in(&content.try_collect::<Vec<_>>().await.unwrap().concat()) {
                let kind = if plenary_directory::state::is_archive_file(file) { "archive" } else { "file" };
                found.insert(format!("{kind} of {meeting}"));
            }
        }
        found
    }

    /// The routes that show a trace of the person to the host or to an administrator, or in the host's export.
    async fn traces_in_answers(&self) -> BTreeSet<String> {
        let tokens = [self.world.token("host"), self.world.token_with("root", "campus_123", Some("admin"))];
        let routes = conformance::document().await["paths"].as_object().unwrap();
        let routes = routes.iter().filter(|(_, methods)| methods.get("get").is_some()).map(|(route, _)| route.as_str());
        let mut found = BTreeSet::new();
        for route in routes.chain(["/api/users?q=zyx", "/api/people?q=zyx", "/api/events?since=0"]) {
            let paths = self.meetings.iter().map(|id| route.replace("{meeting_id}", id).replace("{user_id}", "host"));
            for path in paths.filter(|path| !path.contains('{')).collect::<BTreeSet<_>>() {
                for token in &tokens {
                    let answer = self.world.ask("GET", &path, Some(token), None).await;
                    found.extend(self.is_in(answer.text.as_bytes()).then(|| route.to_owned()));
                }
            }
        }
        found
    }

    async fn export(&self, id: &str) -> Value {
        let admin = self.world.token_with("root", "campus_123", Some("admin"));
        self.world.ask("GET", &format!("/api/people/{id}/export"), Some(&admin), None).await.json()
    }
}

#[tokio::test]
async fn any_id_or_address_exports_the_whole_person() {
    let scene = Scene::new().await;
    scene.link().await;
    let count = |list: &Value| list.as_array().unwrap().len();
    for id in scene.users.iter().map(|(id, _)| id.as_str()).chain(["zyxomma@old.example"]) {
        let data = scene.export(id).await["data"].take();
        assert_eq!(data["user_id"], IDS[1], "{id}");
        assert_eq!(["former_users", "messages", "questions"].map(|list| count(&data[list])), [2, 9, 9], "{id}");
        assert!(data["files"].to_string().contains(&scene.meetings[3]), "the slides: {}", data["files"]);
    }
    let former = scene.world.ask("GET", "/api/me/export", Some(&scene.users[1].1), None).await;
    assert_eq!(former.code(), "INVALID_TOKEN", "a former id gets nothing of a later one");
    let listed = as_admin(&scene.world, "GET", "users?q=zyxomma-sso", Value::Null).await;
    assert_eq!(listed["users"][0]["linked_user_ids"], json!([IDS[0], scene.users[0].0]));
}

#[tokio::test]
async fn an_erased_person_with_three_ids_is_in_no_answer_export_or_later_backup() {
    for named in 0..3 {
        let scene = Scene::new().await;
        scene.link().await;
        // Once, the erasure overtakes the last link on its way to the archives.
        if named > 0 {
            scene.rewrite_archives().await;
        }
        let before = scene.traces_in_backup().await;
        for place in
            [0, 1].map(|n| format!("archive of {}", scene.meetings[n])).into_iter().chain(["table 14".to_owned()])
        {
            assert!(before.contains(&place), "the search reaches {place}: {before:?}");
        }

        as_admin(&scene.world, "DELETE", &format!("people/{}", scene.users[named].0), Value::Null).await;
        scene.rewrite_archives().await;
        assert_eq!(scene.world.directory.read_local().deferred_work_count(), 0);
        assert_eq!(scene.traces_in_backup().await, BTreeSet::new(), "erased by id {named}");
        assert_eq!(scene.traces_in_answers().await, BTreeSet::new(), "erased by id {named}");
        for (id, _) in &scene.users {
            assert_eq!(scene.export(id).await["data"]["is_unknown"], true);
        }
    }
}
