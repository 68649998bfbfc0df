//! People who are not in the user directory: who vouches for their names, and how an administrator finds them.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::sync::Arc;
use std::time::Duration;

use plenary_api::auth::User;
use plenary_api::settings::{Limits, Settings};
use plenary_directory::directory::Directory as _;
use serde_json::{Value, json};

use crate::lti::platform::{INSTRUCTOR, LEARNER, MockPlatform, claims};
use crate::support::World;
use crate::support::campus::{as_admin, succeed, text};

/// The meeting of an LTI platform, with its instructor.
struct Course {
    world: World,
    lms: Arc<MockPlatform>,
    meeting: String,
    teacher: String,
}

impl Course {
    async fn new(world: World) -> Self {
        let lms = MockPlatform::new("https://lms.example.org");
        let settings =
            Settings { limits: Limits::NONE, platform_client: Some(Arc::clone(&lms) as _), ..world.settings };
        let mut world = World { settings, ..world };
        world.router = world.server().router();
        as_admin(&world, "POST", "keys", lms.registration("lms")).await;
        let mut course = Self { world, lms, meeting: String::new(), teacher: String::new() };
        (course.meeting, course.teacher) = course.enter("7", INSTRUCTOR, json!("Ms Weber")).await;
        course
    }

    /// Someone without a name in the platform types that of the instructor. Returns the meeting and the link's token.
    async fn link(&self, sub: &str, role: &str, name: Value) -> (String, String) {
        let mut claims = claims(sub, role, "algebra");
        claims["name"] = name;
        let page = self.lms.launch(&self.world, &claims).await.json();
        let typed = json!({"name": "Ms Weber"});
        let link = self.world.ask("POST", "/lti/join", page["data"]["token"].as_str(), Some(&typed)).await.json();
        let (meeting, token) =
            link["data"]["url"].as_str().unwrap().split_once("/m/").unwrap().1.split_once("#link=").unwrap();
        (meeting.to_owned(), token.to_owned())
    }

    async fn enter(&self, sub: &str, role: &str, name: Value) -> (String, String) {
        let (meeting, token) = self.link(sub, role, name).await;
        join(&self.world, &meeting, &token, json!({})).await;
        (meeting, token)
    }

    async fn search(&self, text: &str) -> Value {
        as_admin(&self.world, "GET", &format!("users?q={text}"), Value::Null).await["users"].take()
    }
}

async fn join(world: &World, meeting: &str, token: &str, body: Value) {
    let joined = succeed(world, "POST", &format!("meeting/{meeting}/join"), Some(token), body).await;
    world.connect(meeting, &text(&joined["participant_id"])).await;
}

/// Whether each participant is marked, in the order of their arrival.
async fn marks(world: &World, meeting: &str, token: &str) -> Vec<bool> {
    let list = succeed(world, "GET", &format!("meeting/{meeting}/participants"), Some(token), Value::Null).await;
    list["participants"].as_array().unwrap().iter().map(|one| one["unverified"] == true).collect()
}

#[tokio::test]
async fn a_name_that_a_learner_has_typed_is_marked_on_all_their_devices() {
    let course = Course::new(World::new()).await;
    let (world, meeting) = (&course.world, &course.meeting);
    let (_, learner) = course.enter("8", LEARNER, Value::Null).await;
    join(world, meeting, &learner, json!({"second_device": true})).await;
    // The typed name stays while they are inside, so its mark must too.
    course.link("8", LEARNER, json!("Sam")).await;
    assert_eq!(marks(world, meeting, &course.teacher).await, [false, true, true]);
    let state = world.directory.read_local();
    assert!(!state.participants(meeting.parse().unwrap()).take(2).any(|one| one.is_guest()), "they keep their rights");
}

#[tokio::test]
async fn cluster_version_5_admits_a_learner_with_a_typed_name() {
    let course = Course::new(World::at_cluster_version(5).await).await;
    let (_, learner) = course.link("8", LEARNER, Value::Null).await;
    succeed(&course.world, "POST", &format!("meeting/{}/join", course.meeting), Some(&learner), json!({})).await;
}

#[tokio::test]
async fn a_user_whose_token_has_no_name_is_marked_where_names_are_locked() {
    for (rename, is_marked) in [(true, false), (false, true)] {
        let world = World::new();
        let (host, permissions) = (world.token("host"), json!({"rename": rename}));
        let new = json!({"meeting_name": "M", "meeting_type": "instant", "attendee_permissions": permissions});
        let meeting = world.meeting(&host, &new).await;
        let nameless = User::new("sam".parse().unwrap(), "campus_123".parse().unwrap());
        let nameless = world.tokens.issue_user(&nameless, world.services.clock.now(), Duration::from_mins(5)).unwrap();
        for token in [&host, &world.token("bob"), &nameless] {
            join(&world, &meeting, token, json!({"participant_name": "host"})).await;
        }
        assert_eq!(marks(&world, &meeting, &host).await, [false, false, is_marked]);
    }
}

#[tokio::test]
async fn an_administrator_finds_exports_and_erases_a_learner_while_any_data_is_stored() {
    let course = Course::new(World::new()).await;
    let (world, path) = (&course.world, format!("meeting/{}", course.meeting));
    let (_, sam) = course.enter("sam@school.example", LEARNER, json!("Sam Sorrel")).await;
    course.enter("4711", LEARNER, Value::Null).await;
    succeed(world, "POST", &format!("{path}/chat"), Some(&sam), json!({"message": "My homework"})).await;
    succeed(world, "POST", &format!("{path}/end"), Some(&course.teacher), json!({})).await;
    let id = "plenary-app:lms:9c88d603cf77:sam@school.example";
    let mut found = json!([{
        "user_id": id, "name": "Sam Sorrel", "email": null, "user_type": null, "sign_in": "application", "application": "lms",
    }]);
    for _ in ["resident", "archived"] {
        for text in ["sorr", "sam@school.example", id] {
            assert_eq!(course.search(text).await, found, "{text}");
        }
        assert_eq!(course.search("4711").await[0]["unverified"], true);
        let export = as_admin(world, "GET", &format!("people/{id}/export"), Value::Null).await;
        assert_eq!(export["messages"][0]["message"], "My homework");
        assert_eq!(world.archive().await, 1);
    }
    assert!(!course.search("").await.to_string().contains("Sam"), "the list has only the organisation's own users");
    let (stranger, member) = (world.token_with("root", "other", Some("admin")), world.token("bob"));
    assert_eq!(succeed(world, "GET", "users?q=sorr", Some(&stranger), Value::Null).await["total"], 0);
    assert_eq!(succeed(world, "GET", "people?q=sorr", Some(&member), Value::Null).await["total_found"], 0);

    as_admin(world, "DELETE", &path, Value::Null).await;
    found[0]["unverified"] = json!(true);
    assert_eq!(course.search("sorr").await, found, "the audit trail still has the name");
    as_admin(world, "DELETE", &format!("people/{id}?is_id=true"), Value::Null).await;
    assert_eq!(course.search("sorr").await, json!([]));
}

#[tokio::test]
async fn an_invited_address_is_found_and_an_unknown_one_has_no_export() {
    let world = World::new();
    world.meeting(&world.token("host"), &json!({"meeting_name": "M", "participants": ["kim@else.example"]})).await;
    let found = as_admin(&world, "GET", "users?q=kim@else.example", Value::Null).await["users"][0].take();
    assert_eq!([&found["user_id"], &found["sign_in"]], ["mailto:kim@else.example", "guest"]);
    for (id, is_unknown) in
        [("mailto:kim@else.example", false), ("lee@else.example", true), ("plenary-app:lms:4711", true)]
    {
        let export = as_admin(&world, "GET", &format!("people/{id}/export"), Value::Null).await;
        assert_eq!(export["is_unknown"] == true, is_unknown, "{id}");
    }
}
