//! A course: preparation, the content and limits of each date, groups, and attendance across dates.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, Nonce, UnboundKey};
use plenary_directory::directory::Directory as _;
use serde_json::{Value, json};

use crate::support::campus::{as_admin, text};
use crate::support::lesson::Lesson;
use crate::support::{World, request};

const WEEK_MINUTES: i64 = 7 * 24 * 60 - 1;
const DATE: &str = "2040-03-05T10:00:00Z";

async fn course(mut settings: Value) -> Lesson {
    settings["meeting_start_time"] = "2020-01-06T10:00:00Z".into();
    settings["recurrence"] = json!({"rrule": "FREQ=WEEKLY", "timezone": "UTC"});
    settings["features"] = json!({"breakout_rooms_enabled": true});
    Lesson::scheduled(World::new(), settings).await
}

impl Lesson {
    async fn get(&self, user: &str, path: &str) -> Value {
        self.succeed(user, "GET", path, Value::Null).await
    }

    /// Starts a date, and returns the participant ids.
    async fn begin(&self, users: &[&str]) -> Vec<String> {
        self.host("POST", "/start", json!({})).await;
        let mut ids = Vec::new();
        for user in users {
            ids.push(self.enter(user).await);
        }
        ids
    }

    /// Ends a date, and returns the query for its content.
    async fn finish(&mut self) -> String {
        self.host("POST", "/end", json!({})).await;
        self.wait(WEEK_MINUTES).await;
        let held = self.held().await.pop().unwrap();
        format!("?from={}&to={}", text(&held["started_at"]), text(&held["ended_at"]))
    }

    async fn held(&self) -> Vec<Value> {
        self.get("host", "/held-occurrences").await["occurrences"].as_array().unwrap().clone()
    }

    async fn show(&self, deck: &str, page: u16) {
        self.host("PATCH", deck, json!({"shown": true, "page": page})).await;
    }

    /// One field of each item of a list.
    async fn column(&self, user: &str, list: &str, query: &str, field: &str) -> Vec<String> {
        let data = self.get(user, &format!("/{list}{query}")).await;
        data[list].as_array().unwrap().iter().map(|one| text(&one[field])).collect()
    }

    /// Opens a room for each of these participants.
    async fn open_rooms(&self, ids: &[String]) -> Vec<String> {
        let groups: Vec<Value> =
            ids.iter().zip(1..).map(|(id, n)| json!({"name": format!("Group {n}"), "participants": [id]})).collect();
        self.host("PUT", "/planned-groups", json!({"planned_for": DATE, "groups": groups})).await;
        self.host("POST", "/planned-groups/use", json!({"planned_for": DATE})).await;
        self.host("PATCH", "/breakout-rooms", json!({"open": true})).await;
        ids.iter().map(|id| self.record(id).room.unwrap().to_string()).collect()
    }

    async fn worksheet_of(&self, user: &str) -> String {
        let listed = self.get(user, "/whiteboards").await;
        let sheets: Vec<&Value> =
            listed["whiteboards"].as_array().unwrap().iter().filter(|one| one["slides"]["worksheet"] == true).collect();
        assert_eq!(sheets.len(), 1, "{listed}");
        format!("/whiteboards/{}", text(&sheets[0]["id"]))
    }
}

#[tokio::test]
async fn a_visit_by_hosts_alone_is_preparation_and_leaves_the_last_date_as_it_was() {
    let mut course = course(json!({"co_hosts": ["tutor"]})).await;
    let (old, next) =
        (course.add_deck(json!({"name": "Old"}), 3).await, course.add_deck(json!({"name": "Next"}), 2).await);
    course.begin(&["host", "kim"]).await;
    course.show(&old, 1).await;
    course.show(&old, 2).await;
    course.host("POST", "/polls", json!({"question": "Clear?", "options": ["yes", "no"]})).await;
    let lecture = course.finish().await;

    course.begin(&["host", "tutor"]).await;
    course.show(&old, 3).await;
    course.show(&next, 2).await;
    course.finish().await;

    let held = course.held().await;
    assert_eq!([&held[0]["is_preparation"], &held[1]["is_preparation"]], [&Value::Null, &json!(true)]);
    let latest = course.get("host", &format!("/attendance?at={}", text(&held[0]["started_at"]))).await;
    assert_eq!((&latest["started_at"], &latest["total_absent"]), (&held[0]["started_at"], &json!(2)));
    let visit = course.get("host", "/attendance").await;
    assert_eq!((&visit["total_attended"], &visit["total_absent"]), (&json!(2), &json!(0)));
    // Kim is not invited, and has attended the last date that counts.
    assert_eq!(course.column("kim", "polls", &lecture, "question").await, ["Clear?"]);
    assert_eq!(course.column("kim", "whiteboards", &lecture, "name").await, ["Old"]);
    assert_eq!(course.pages("kim", &old).await, ["Old 1", "Old 2"]);
    assert_eq!(course.pages("kim", &next).await, [""; 0]);
}

#[tokio::test]
async fn a_prepared_poll_that_was_only_tried_out_is_a_draft_again() {
    let mut course = course(json!({})).await;
    let new = json!({"question": "Clear?", "options": ["a", "b"], "status": "draft", "planned_for": DATE});
    let poll = format!("/polls/{}", text(&course.host("POST", "/polls", new).await["id"]));
    for (users, status) in [(&["host"][..], "draft"), (&["host", "kim"], "closed")] {
        course.begin(users).await;
        let opened = course.host("PATCH", &poll, json!({"status": "open"})).await;
        assert_eq!(opened["results"]["voters"], 0);
        course.host("PUT", &format!("{poll}/vote"), json!({"choices": [0]})).await;
        course.finish().await;
        assert_eq!(course.get("host", &poll).await["status"], status);
    }
}

#[tokio::test]
async fn a_poll_for_a_date_never_opens_with_its_creation() {
    let course = course(json!({})).await;
    course.begin(&["host", "kim"]).await;
    let mut new = json!({"question": "Exam", "options": ["a", "b"], "planned_for": DATE});
    assert_eq!(course.host("POST", "/polls", new.clone()).await["status"], "draft");
    new["status"] = json!("open");
    assert_eq!(course.ask("host", "POST", "/polls", new.clone()).await.status, 400);
    assert_eq!(course.get("kim", "/polls").await["polls"], json!([]));
    new["planned_for"] = Value::Null;
    assert_eq!(course.host("POST", "/polls", new).await["status"], "open");
}

#[tokio::test]
async fn a_recorded_visit_is_no_preparation() {
    let mut course = course(json!({})).await;
    course.begin(&["host"]).await;
    course.host("POST", "/recordings/start", json!({})).await;
    course.finish().await;
    assert_eq!(course.held().await[0]["is_preparation"], Value::Null);
}

#[tokio::test]
async fn each_date_keeps_its_polls_questions_and_pages_for_those_who_may_read_it() {
    let mut course = course(json!({})).await;
    course.host("POST", "/participants", json!({"participants": ["kim"]})).await;
    let deck = course.add_deck(json!({"name": "Optics", "planned_for": DATE}), 4).await;
    let mut dates = Vec::new();
    for (topic, users, pages) in
        [("Lenses", &["host", "kim"][..], [1, 2]), ("Mirrors", &["host", "kim", "late"], [2, 4])]
    {
        course.begin(users).await;
        for page in pages {
            course.show(&deck, page).await;
        }
        course.host("POST", "/polls", json!({"question": topic, "options": ["a", "b"]})).await;
        course.succeed("kim", "POST", "/questions", json!({"text": topic})).await;
        dates.push(course.finish().await);
    }
    for (date, topic) in dates.iter().zip(["Lenses", "Mirrors"]) {
        assert_eq!(course.column("kim", "polls", date, "question").await, [topic]);
        assert_eq!(course.column("kim", "questions", date, "text").await, [topic]);
        assert_eq!(course.column("kim", "whiteboards", date, "planned_for").await, [DATE]);
    }
    assert_eq!(course.column("kim", "polls", "", "question").await, ["Mirrors"], "as released without a time");
    assert_eq!(course.pages("kim", &deck).await, ["Optics 1", "Optics 2", "Optics 4"]);
    assert_eq!(course.pages("late", &deck).await, ["Optics 2", "Optics 4"]);
    assert_eq!(course.column("late", "polls", &dates[0], "question").await, [""; 0]);
    assert_eq!(course.column("late", "questions", &dates[0], "text").await, [""; 0]);
}

#[tokio::test]
async fn decks_are_counted_for_each_date_and_the_refusal_names_the_limit() {
    let mut world = World::new();
    world.settings.limits = plenary_api::settings::Limits::NONE;
    let weekly = json!({"meeting_start_time": "2020-01-06T10:00:00Z", "recurrence": {"rrule": "FREQ=WEEKLY", "timezone": "UTC"}});
    let mut course = Lesson::scheduled(world, weekly).await;
    for date in [json!(DATE), json!("2040-03-12T10:00:00Z"), Value::Null, Value::Null] {
        course.begin(&["host", "kim"]).await;
        let new = json!({"slides": true, "planned_for": date});
        for _ in 0..20 {
            course.host("POST", "/whiteboards", new.clone()).await;
        }
        let refused = course.ask("host", "POST", "/whiteboards", new).await;
        assert_eq!(refused.code(), "CONFLICT");
        assert_eq!(refused.json()["limit"], json!({"name": "whiteboards_per_date", "max": 20}));
        course.finish().await;
    }
}

#[tokio::test]
async fn only_hosts_prepare_a_deck_for_a_date() {
    let course = course(json!({})).await;
    course.begin(&["host", "kim"]).await;
    course.succeed("kim", "POST", "/whiteboards", json!({"slides": true})).await;
    assert_eq!(
        course.ask("kim", "POST", "/whiteboards", json!({"slides": true, "planned_for": DATE})).await.status,
        403
    );
}

#[tokio::test]
async fn a_series_keeps_more_chat_and_questions_with_every_ten_dates() {
    let mut course = course(json!({})).await;
    let mut allowances = Vec::new();
    for _ in 0..10 {
        course.begin(&[]).await;
        course.finish().await;
        allowances.push(course.server.world.directory.read_local().allowance(course.id.parse().unwrap()));
    }
    assert_eq!(allowances, [1, 1, 1, 1, 1, 1, 1, 1, 1, 2]);
}

#[tokio::test]
async fn groups_begin_with_the_current_slide_and_the_host_can_show_one_to_all() {
    let denied = json!({"draw": false, "share_screen": false});
    let course =
        course(json!({"attendee_permissions": denied, "breakout_permissions": {"draw": true, "share_screen": true}}))
            .await;
    let deck = course.add_deck(json!({"name": "Task"}), 3).await;
    let ids = course.begin(&["ada", "bob", "host"]).await;
    course.show(&deck, 2).await;
    assert_eq!(course.ask("ada", "POST", "/whiteboards", json!({})).await.status, 403);
    let rooms = course.open_rooms(&ids[..2]).await;

    let (adas, bobs) = (course.worksheet_of("ada").await, course.worksheet_of("bob").await);
    let sheet = course.get("ada", &adas).await;
    assert_eq!([&sheet["name"], &sheet["room"], &sheet["shown"]], [&json!("Group 1"), &json!(rooms[0]), &json!(true)]);
    assert_eq!(course.pages("ada", &adas).await, ["Task 2"]);
    assert!(course.ask("ada", "GET", &format!("{adas}/slides/1"), Value::Null).await.text.ends_with("Task 2"));
    assert_eq!(course.ask("ada", "GET", &bobs, Value::Null).await.status, 404);
    course.succeed("ada", "POST", "/whiteboards", json!({"shown": true})).await;
    course.succeed("ada", "POST", "/whiteboards", json!({"slides": true})).await;
    course.succeed("ada", "PATCH", &adas, json!({"shown": true})).await;

    course.host("PATCH", "/breakout-rooms", json!({"open": false})).await;
    assert_eq!(course.ask("ada", "POST", "/whiteboards", json!({})).await.status, 403);
    assert_eq!(course.ask("bob", "PATCH", &bobs, json!({"shown": true})).await.status, 403);
    course.host("PATCH", &bobs, json!({"shown": true})).await;
    assert_eq!(course.pages("ada", &bobs).await, ["Task 2"]);
    assert_eq!(course.ask("bob", "GET", &adas, Value::Null).await.status, 404);

    course.host("DELETE", &deck, Value::Null).await;
    assert_eq!(course.get("host", &adas).await["slides"], Value::Null, "the group keeps its whiteboard");
}

#[tokio::test]
async fn a_group_keeps_its_slide_when_a_room_is_added_at_a_later_one() {
    let course = course(json!({})).await;
    let deck = course.add_deck(json!({"name": "Task"}), 2).await;
    let ids = course.begin(&["ada", "host"]).await;
    course.show(&deck, 1).await;
    course.open_rooms(&ids[..1]).await;
    course.show(&deck, 2).await;
    course.host("POST", "/breakout-rooms", json!({"rooms": ["Latecomers"]})).await;
    assert_eq!(course.pages("ada", &course.worksheet_of("ada").await).await, ["Task 1"]);
}

#[tokio::test]
async fn blank_worksheets_go_with_their_date() {
    let mut course = course(json!({})).await;
    let deck = course.add_deck(json!({"name": "Task"}), 1).await;
    let ids = course.begin(&["ada", "host"]).await;
    course.show(&deck, 1).await;
    course.open_rooms(&ids[..1]).await;
    course.worksheet_of("ada").await;
    course.finish().await;
    assert_eq!(course.column("host", "whiteboards", "", "name").await, ["Task"]);
}

#[tokio::test]
async fn groups_keep_the_denials_of_an_api_caller_and_of_a_policy() {
    let course = course(json!({"attendee_permissions": {"draw": false}})).await;
    let ids = course.begin(&["ada", "host"]).await;
    course.open_rooms(&ids[..1]).await;
    let draws = async || course.ask("ada", "POST", "/whiteboards", json!({})).await.status.is_success();
    assert!(!draws().await);
    let both = json!({"breakout_permissions": {"draw": true, "share_screen": true}});
    course.host("PATCH", "", both.clone()).await;
    assert!(draws().await);

    let mut policy = as_admin(&course.server.world, "GET", "policy", Value::Null).await;
    let mut policy = if policy["policy"].is_object() { policy["policy"].take() } else { policy };
    policy["meeting_defaults"]["attendee_permissions"] = json!({"draw": false});
    policy["locked"] = json!(["attendee_permissions.draw"]);
    as_admin(&course.server.world, "PUT", "policy", policy).await;
    assert!(!draws().await);
    assert_eq!(
        course.host("PATCH", "", both).await["breakout_permissions"],
        json!({"draw": false, "share_screen": true})
    );
}

#[tokio::test]
async fn an_erased_person_leaves_the_prepared_groups_and_open_rooms_are_not_replaced() {
    let course = course(json!({})).await;
    let ids = course.begin(&["ada", "bob", "host"]).await;
    course.open_rooms(&ids[..2]).await;
    assert_eq!(
        course.ask("host", "POST", "/planned-groups/use", json!({"planned_for": DATE})).await.code(),
        "CONFLICT"
    );
    let world = &course.server.world;
    assert_eq!(as_admin(world, "GET", "people/ada/export", Value::Null).await["planned_groups"][0]["name"], "Group 1");
    as_admin(world, "DELETE", "people/ada", Value::Null).await;
    let groups = course.get("host", "/planned-groups").await;
    assert_eq!(
        [&groups["groups"][0]["participants"], &groups["groups"][1]["participants"]],
        [&json!([]), &json!([ids[1]])]
    );
}

#[tokio::test]
async fn the_attendance_table_tells_absence_from_a_later_enrolment() {
    let mut course = course(json!({})).await;
    course.host("POST", "/participants", json!({"participants": ["kim"]})).await;
    course.begin(&["host", "kim"]).await;
    course.finish().await;
    course.begin(&["host"]).await;
    course.finish().await;
    course.host("POST", "/participants", json!({"participants": ["late"]})).await;
    course.begin(&["host", "late"]).await;
    course.finish().await;

    let table = course.get("host", "/attendance/series").await;
    let row = |field: &str, who: &str| {
        let one = table["people"].as_array().unwrap().iter().find(|one| one[field] == who).unwrap();
        json!([one["attended"], one["absent"], one["seconds"]])
    };
    assert_eq!(table["dates"].as_array().unwrap().len(), 2);
    assert_eq!(row("user_id", "kim"), json!([1, 1, [1, 0]]));
    assert_eq!(row("user_id", "late"), json!([1, 0, [null, 1]]));
    assert_eq!(row("email", "sam@example.org"), json!([0, 2, [0, 0]]));
    let file = course.ask("host", "GET", "/attendance/series/export?format=csv", Value::Null).await.text;
    assert!(file.contains("sam@example.org,sam@example.org,attendee,0,2,,,,absent,absent\r\n"), "{file}");

    let calls = as_admin(&course.server.world, "GET", "people/kim/calls", Value::Null).await;
    assert_eq!((calls.as_array().unwrap().len(), &calls[0]["started_at"]), (1, &table["dates"][0]));
}

#[tokio::test]
async fn a_class_that_is_started_again_after_a_break_is_one_date() {
    let mut course = course(json!({})).await;
    course.host("POST", "/participants", json!({"participants": ["kim", "bea"]})).await;
    for (users, break_minutes) in [(["host", "kim"], 50), (["host", "bea"], 70), (["host", "kim"], 0)] {
        course.begin(&users).await;
        course.host("POST", "/end", json!({})).await;
        course.wait(break_minutes).await;
    }
    let (table, held) = (course.get("host", "/attendance/series").await, course.held().await);
    assert_eq!(table["dates"], json!([held[0]["started_at"], held[2]["started_at"]]));
    let seconds = |field: &str, who: &str| {
        &table["people"].as_array().unwrap().iter().find(|one| one[field] == who).unwrap()["seconds"]
    };
    assert_eq!(
        json!([seconds("user_id", "kim"), seconds("user_id", "bea"), seconds("email", "sam@example.org")]),
        json!([[1, 1], [1, 0], [0, 0]])
    );
}

#[tokio::test]
async fn only_the_next_page_can_be_prefetched_and_only_its_showing_gives_its_key() {
    let course = course(json!({})).await;
    let (deck, world) = (course.add_deck(json!({"name": "Quiz"}), 3).await, &course.server.world);
    course.begin(&["host", "kim"]).await;
    let sealed = async |page: u16| {
        let path = format!("/api/meeting/{}{deck}/slides/{page}/sealed", course.id);
        let response = world.respond(request("GET", &path, Some(&world.token("kim")), None)).await;
        let is_found = response.status() == 200;
        is_found.then_some(axum::body::to_bytes(response.into_body(), usize::MAX).await.unwrap().to_vec())
    };
    let open = async |mut image: Vec<u8>| {
        let key = text(&course.get("kim", &deck).await["slides"]["key"]);
        let key: Vec<u8> = (0..32).map(|at| u8::from_str_radix(&key[2 * at..2 * at + 2], 16).unwrap()).collect();
        let key = LessSafeKey::new(UnboundKey::new(&AES_256_GCM, &key).unwrap());
        key.open_in_place(Nonce::assume_unique_for_key([0; 12]), Aad::empty(), &mut image)
            .ok()
            .map(|plain| plain.to_vec())
    };
    assert_eq!(sealed(1).await, None);
    course.show(&deck, 1).await;
    let second = sealed(2).await.unwrap();
    assert_eq!((sealed(3).await, open(second.clone()).await), (None, None));
    course.show(&deck, 2).await;
    assert_eq!(open(second).await.unwrap(), b"RIFF0000WEBPVP8 Quiz 2");
}

#[tokio::test]
async fn what_is_prepared_follows_its_date_through_moves() {
    let weekly = json!({"meeting_start_time": DATE, "recurrence": {"rrule": "FREQ=WEEKLY", "timezone": "UTC"}});
    let course = Lesson::scheduled(World::new(), weekly).await;
    let (tuesday, friday) = ("2040-03-06T10:00:00Z", "2040-03-09T10:00:00Z");
    course.host("PATCH", &format!("/occurrences/{DATE}"), json!({"start_time": tuesday})).await;
    course.host("POST", "/whiteboards", json!({"slides": true, "planned_for": tuesday})).await;
    let poll = json!({"question": "?", "options": ["a", "b"], "status": "draft", "planned_for": tuesday});
    course.host("POST", "/polls", poll).await;
    course.host("PUT", "/planned-groups", json!({"planned_for": tuesday, "groups": [{"name": "A"}]})).await;
    course.host("PATCH", &format!("/occurrences/{tuesday}"), json!({"start_time": friday})).await;
    for (path, list) in [("/whiteboards", "whiteboards"), ("/polls", "polls"), ("/planned-groups", "groups")] {
        assert_eq!(course.get("host", path).await[list][0]["planned_for"], friday, "{list}");
    }
}
