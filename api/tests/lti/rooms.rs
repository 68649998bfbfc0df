//! The roles, meetings and recordings that a launch leads to.

use std::collections::BTreeSet;

use axum::http::StatusCode;
use plenary_directory::directory::Directory;
use plenary_directory::model::{LtiRole, Participant, Platform, Role};
use plenary_directory::state::Command;
use serde_json::{Value, json};

use super::platform::{LEARNER, MockPlatform, claims, lti, merged, text};
use super::{Campus, TENANT, ada, assert_refused, ben};
use crate::support::Answer;
use crate::support::campus::as_admin;
use crate::support::recorder::Recorder;

/// Somebody who has followed their join link.
struct Joined {
    token: String,
    record: Participant,
}

impl Campus {
    async fn room(&self, page: &str) -> Value {
        let room = self.read(page).await.json()["data"].take();
        let polled = self.world.ask("GET", "/lti/running", Some(page), None).await.json();
        assert_eq!(polled["data"], json!({"is_running": room["is_running"]}));
        room
    }

    async fn join(&self, page: &str) -> Joined {
        let url = text(&self.world.ask("POST", "/lti/join", Some(page), Some(&json!({"name": "Typed"}))).await, "url");
        let (meeting, token) = url.split_once("/m/").unwrap().1.split_once("#link=").unwrap();
        let session = self.world.ask("POST", &format!("/api/meeting/{meeting}/link-session"), Some(token), None).await;
        assert_eq!(text(&session, "return_url"), "https://example.org/video/lti");
        let (state, id) = (self.world.directory.read_local(), text(&session, "participant_id"));
        let record = state.participant(meeting.parse().unwrap(), id.parse().unwrap()).unwrap().clone();
        let joined = Joined { token: token.to_owned(), record };
        self.act(&joined, "POST", "join", json!({})).await;
        self.world.connect(meeting, &id).await;
        joined
    }

    async fn act(&self, who: &Joined, method: &str, path: &str, body: Value) -> Value {
        let path = format!("/api/meeting/{}/{path}", who.record.meeting);
        let answer = self.world.ask(method, &path, Some(&who.token), Some(&body)).await;
        assert!(answer.status.is_success(), "{path}: {}", answer.text);
        answer.json()["data"].take()
    }

    /// Records until the end of the meeting, and returns the recording's id.
    async fn record(&self, host: &Joined, options: Value) -> String {
        let id = self.act(host, "POST", "recordings/start", options).await["id"].as_str().unwrap().to_owned();
        let recorder = Recorder::assigned(&self.world, &host.record.meeting.to_string(), &id).await;
        self.act(host, "POST", "end", json!({})).await;
        recorder.finish(&host.record.id.to_string()).await;
        id
    }

    async fn publish(&self, page: &str, recording: &str, published: bool) -> Answer {
        let body = json!({"recording_id": recording, "published": published});
        self.world.ask("POST", "/lti/publish", Some(page), Some(&body)).await
    }

    async fn plays(&self, recording: &Value) -> bool {
        self.play(recording).await.status.is_success()
    }

    async fn play(&self, recording: &Value) -> Answer {
        let (path, token) =
            recording["url"].as_str().unwrap().split_once("/m/").unwrap().1.split_once("#share=").unwrap();
        self.world.ask("GET", &format!("/api/meeting/{path}"), Some(token), None).await
    }
}

#[tokio::test]
async fn only_an_instructor_of_the_course_opens_the_meeting_and_hosts() {
    let campus = Campus::new().await;
    let mut registration = campus.lms.registration("lms");
    registration["lti"]["host_roles"] = json!(["instructor"]);
    campus.register(TENANT, &registration).await;
    // A replacement keeps the roles.
    campus.register(TENANT, &campus.lms.registration("lms")).await;
    for role in [
        LEARNER,
        "institution/person#Instructor",
        "system/person#Administrator",
        "membership/Instructor#TeachingAssistant",
    ] {
        assert_refused(&campus.lms.enter(&campus.world, &claims("ben", role, "algebra")).await, 409, "has not started");
    }
    let (instructor, learner) = (campus.page(&ada()).await, campus.page(&ben()).await);
    assert_eq!(campus.room(&learner).await["is_running"], false);
    assert_eq!(campus.room(&learner).await["roles"], json!([LEARNER]));
    let host = campus.join(&instructor).await;
    assert_eq!(campus.room(&learner).await["is_running"], true);
    let attendee = campus.join(&learner).await.record;
    assert_eq!((host.record.role, attendee.role, attendee.meeting), (Role::Host, Role::Attendee, host.record.meeting));
    campus.act(&host, "POST", "end", json!({})).await;
    assert_eq!(campus.room(&learner).await["is_running"], false);
    assert_ne!(campus.join(&instructor).await.record.meeting, attendee.meeting);
}

/// Whether somebody who has only a role in the institution gets the instructor's page.
async fn visitor_hosts(campus: &Campus, role: &str) -> bool {
    let page = campus.page(&claims("otto", &format!("institution/person#{role}"), "algebra")).await;
    campus.room(&page).await["is_instructor"] == true
}

#[tokio::test]
async fn an_instructor_of_the_institution_hosts_only_on_open_edx_or_by_choice() {
    let campus = Campus::new().await;
    assert!(!visitor_hosts(&campus, "Instructor").await && !visitor_hosts(&campus, "Faculty").await);
    let mut open_edx = campus.lms.registration("lms");
    open_edx["lti"]["authorization_url"] = json!("https://lms.example.org/api/lti_consumer/v1/launch/");
    campus.register(TENANT, &open_edx).await;
    assert!(visitor_hosts(&campus, "Instructor").await && !visitor_hosts(&campus, "Student").await);
    let mut chosen = campus.lms.registration("lms");
    chosen["lti"]["host_roles"] = json!(["instructor", "institution_instructor"]);
    // A replacement keeps the choice.
    for registration in [chosen, campus.lms.registration("lms")] {
        campus.register(TENANT, &registration).await;
        assert!(visitor_hosts(&campus, "Instructor").await);
    }
}

#[tokio::test]
async fn the_default_of_version_6_makes_no_visitor_a_host_until_an_administrator_decides() {
    let campus = Campus::new().await;
    let directory = &campus.world.directory;
    let mut key = directory.read_local().platform_keys().next().unwrap().clone();
    directory.propose(None, Command::RevokeKey { tenant: key.tenant.clone(), key: key.id }).await.unwrap();
    let Some(Platform::Lti(registration)) = &mut key.platform else { panic!("{key:?}") };
    registration.host_roles.push(LtiRole::InstitutionInstructor);
    directory.propose(None, Command::CreateKey(key.into())).await.unwrap();
    assert!(!visitor_hosts(&campus, "Instructor").await);
    // A replacement decides nothing.
    let replacement = as_admin(&campus.world, "POST", "keys", campus.lms.registration("lms")).await;
    assert_eq!((&replacement["needs_decision"], visitor_hosts(&campus, "Instructor").await), (&json!(true), false));
    let path = format!("keys/{}", replacement["id"].as_str().unwrap());
    for (roles, hosts) in [(json!(["instructor", "institution_instructor"]), true), (json!(["instructor"]), false)] {
        let key = as_admin(&campus.world, "PATCH", &path, json!({"lti": {"host_roles": roles}})).await;
        assert_eq!((&key["needs_decision"], visitor_hosts(&campus, "Instructor").await), (&Value::Null, hosts));
    }
}

#[tokio::test]
async fn links_that_name_a_room_share_it_within_their_course() {
    let campus = Campus::new().await;
    let page = async |link: &str, course: &str| {
        let changes = json!({
            lti("resource_link"): {"id": link}, lti("context"): {"id": course}, lti("custom"): {"plenary_room": "course"},
            lti("launch_presentation"): {"return_url": format!("https://lms.example.org/{course}")},
        });
        campus.page(&merged(ada(), &changes)).await
    };
    campus.join(&page("1", "a").await).await;
    let [same, other] = [campus.room(&page("2", "a").await).await, campus.room(&page("3", "b").await).await];
    assert_eq!([&same["is_running"], &other["is_running"]], [true, false]);
    assert_eq!(other["return_url"], "https://lms.example.org/b");
}

#[tokio::test]
async fn names_and_titles_are_optional() {
    let campus = Campus::new().await;
    let untitled = merged(ada(), &json!({"name": null, lti("resource_link"): {"id": "algebra"}}));
    assert_refused(&campus.lms.enter(&campus.world, &untitled).await, 400, "`name`");
    for (changes, name, title) in [
        (json!({"name": " "}), "Typed", None),
        (json!({"sub": "2", "given_name": "Ada", "family_name": "King"}), "Ada King", None),
        (json!({"sub": "3".repeat(255), "name": "Ada", lti("context"): {"title": "Maths"}}), "Ada", Some("Maths")),
    ] {
        let page = campus.page(&merged(untitled.clone(), &changes)).await;
        assert_eq!(campus.room(&page).await["title"].as_str(), title);
        assert_eq!(campus.join(&page).await.record.name, name);
    }
}

#[tokio::test]
async fn learners_play_the_published_recordings_also_after_archiving() {
    let campus = Campus::new().await;
    let (instructor, learner) = (campus.page(&ada()).await, campus.page(&ben()).await);
    let id = campus.record(&campus.join(&instructor).await, json!({})).await;
    let kept = campus.room(&learner).await["recordings"][0].take();
    assert_eq!((&kept["id"], &kept["duration_seconds"]), (&json!(id), &json!(6)));
    assert_refused(&campus.publish(&learner, &id, false).await, 403, "only instructors");
    for published in [false, true] {
        assert_eq!(campus.publish(&instructor, &id, published).await.status, StatusCode::OK);
        assert_eq!(campus.world.archive().await, 1);
        assert_eq!(campus.room(&learner).await["recordings"].as_array().unwrap().len(), usize::from(published));
        assert_eq!(campus.plays(&kept).await, published);
        let own = campus.room(&instructor).await["recordings"][0].take();
        assert!(own["published"] == published && campus.plays(&own).await, "{own}");
    }
}

#[tokio::test]
async fn an_instructor_who_hosted_edits_the_recording_also_after_archiving() {
    let campus = Campus::new().await;
    let (instructor, learner) = (campus.page(&ada()).await, campus.page(&ben()).await);
    let colleague = campus.page(&merged(ada(), &json!({"sub": "cyd"}))).await;
    let body = json!({"recording_id": campus.record(&campus.join(&instructor).await, json!({})).await});
    assert_eq!(campus.world.archive().await, 1);
    let edit = async |page| campus.world.ask("POST", "/lti/edit", Some(page), Some(&body)).await;
    assert_refused(&edit(&learner).await, 403, "only instructors");
    assert_refused(&edit(&colleague).await, 403, "only the hosts");
    let url = text(&edit(&instructor).await, "url");
    let (path, token) = url.split_once("/m/").unwrap().1.split_once("#link=").unwrap();
    let title = json!({"title": "Groups"});
    let answer = campus.world.ask("PATCH", &format!("/api/meeting/{path}"), Some(token), Some(&title)).await;
    assert!(answer.status.is_success(), "{}", answer.text);
    assert_eq!(campus.room(&learner).await["recordings"][0]["title"], "Groups");
}

#[tokio::test]
async fn the_recording_of_a_breakout_room_is_not_for_the_course() {
    let campus = Campus::new().await;
    let (instructor, learner) = (campus.page(&ada()).await, campus.page(&ben()).await);
    let host = campus.join(&instructor).await;
    let made = campus.act(&host, "POST", "breakout-rooms", json!({"rooms": ["Poets"]})).await;
    let room = json!({"room_id": made["rooms"][0]["id"]});
    campus.act(&host, "PATCH", "breakout-rooms", json!({"open": true})).await;
    campus.act(&host, "POST", "breakout-rooms/enter", room.clone()).await;
    let id = campus.record(&host, room).await;
    assert_eq!(campus.room(&instructor).await["recordings"][0]["breakout_room"], "Poets");
    assert_eq!(campus.publish(&instructor, &id, true).await.status, StatusCode::NOT_FOUND);
    assert_eq!(campus.room(&learner).await["recordings"], json!([]));
}

#[tokio::test]
async fn other_links_deployments_issuers_applications_and_tenants_have_their_own_rooms() {
    let campus = Campus::new().await;
    let (own, lms) = (campus.page(&ada()).await, &campus.lms);
    let recording = campus.record(&campus.join(&own).await, json!({})).await;
    let first = campus.join(&own).await.record;
    let other_issuer = MockPlatform::new("https://other.example.org");
    campus.register(TENANT, &other_issuer.registration("lms")).await;
    let mut pages = vec![
        campus.page(&merged(ada(), &json!({lti("resource_link"): {"id": "biology"}}))).await,
        campus.page(&merged(ada(), &json!({lti("deployment_id"): "2"}))).await,
        text(&other_issuer.launch(&campus.world, &ada()).await, "token"),
    ];
    // These have the same issuer, deployment, link and user as the first.
    for (tenant, application, client) in [(TENANT, "second", "b"), ("campus_456", "lms", "c")] {
        let mut registration = lms.registration(application);
        registration["lti"]["client_id"] = json!(client);
        campus.register(tenant, &registration).await;
        let tab = super::Tab::of(&lms.start(&campus.world, &json!({"client_id": client})).await);
        pages.push(text(&tab.finish(&campus.world, &lms.id_token(&campus.world, &tab, &ada())).await, "token"));
    }
    assert_refused(&lms.start(&campus.world, &json!({"client_id": null})).await, 400, "several registrations");
    let (mut meetings, mut is_same_user) = (BTreeSet::from([first.meeting]), Vec::new());
    for page in &pages {
        let room = campus.room(page).await;
        assert_eq!((&room["is_running"], &room["recordings"]), (&json!(false), &json!([])));
        assert_eq!(campus.publish(page, &recording, false).await.status, StatusCode::NOT_FOUND);
        let joined = campus.join(page).await.record;
        assert!(meetings.insert(joined.meeting));
        is_same_user.push(room["campus_id"] == TENANT && joined.user == first.user);
    }
    assert_eq!(is_same_user, [true, true, false, false, false]);
}

#[tokio::test]
async fn a_replacement_keeps_the_rooms_and_users() {
    let campus = Campus::new().await;
    let before = campus.join(&campus.page(&ada()).await).await.record;
    campus.register(TENANT, &campus.lms.registration("lms")).await;
    let page = campus.page(&ada()).await;
    campus.administer("DELETE", &format!("/api/keys/{}", campus.key)).await;
    let after = campus.join(&page).await.record;
    assert_eq!((after.meeting, after.id), (before.meeting, before.id));
}

#[tokio::test]
async fn a_disabled_user_loses_the_page() {
    let campus = Campus::new().await;
    let page = campus.page(&ada()).await;
    campus.join(&page).await;
    // Stored ids contain the hash of the issuer, so it must stay the same.
    campus.administer("POST", "/api/users/plenary-app:lms:9c88d603cf77:ada/disable").await;
    assert_eq!(campus.read(&page).await.code(), "ACCOUNT_DISABLED");
    campus.administer("POST", "/api/users/plenary-app:lms:9c88d603cf77:ada/enable").await;
    assert_eq!(campus.read(&page).await.code(), "ACCOUNT_DISABLED");
    assert_eq!(campus.read(&campus.page(&ada()).await).await.status, StatusCode::OK);
}

#[tokio::test]
async fn an_instructors_links_end_with_their_access_and_with_the_registration() {
    for (method, path) in [("POST", "users/USER/disable"), ("DELETE", "people/USER"), ("DELETE", "keys/KEY")] {
        let campus = Campus::new().await;
        let host = campus.join(&campus.page(&merged(ada(), &json!({"sub": "cy"}))).await).await;
        let page = campus.page(&ada()).await;
        let user = campus.join(&page).await.record.user.unwrap();
        let id = campus.record(&host, json!({})).await;
        campus.publish(&page, &id, false).await;
        let link = campus.room(&page).await["recordings"][0].take();
        let track = campus.play(&link).await.json()["data"]["tracks"][0]["url"].take();
        let track = track.as_str().unwrap().strip_prefix("https://example.org/video").unwrap();
        assert_eq!(campus.world.ask("HEAD", track, None, None).await.status, StatusCode::OK);
        campus
            .administer(method, &format!("/api/{}", path.replace("USER", user.as_str()).replace("KEY", &campus.key)))
            .await;
        assert!(!campus.plays(&link).await, "{path}");
        assert_eq!(campus.world.ask("HEAD", track, None, None).await.status, StatusCode::NOT_FOUND, "{path}");
    }
}

#[tokio::test]
async fn a_room_stays_with_the_first_course_and_another_one_with_the_same_link_id_gets_its_own() {
    let campus = Campus::new().await;
    let from = async |course: &str| campus.page(&merged(ada(), &json!({lti("context"): {"id": course}}))).await;
    // Like the meetings of earlier versions, this one has no context.
    let earlier = campus.join(&campus.page(&ada()).await).await;
    let recording = campus.record(&earlier, json!({})).await;
    assert_eq!(campus.world.archive().await, 1);
    let (maths, art) = (from("maths").await, from("art").await);
    assert_eq!(campus.room(&maths).await["recordings"][0]["id"], recording);
    assert_eq!(campus.room(&art).await["recordings"], json!([]));
    let lesson = campus.join(&maths).await.record.meeting;
    campus.administer("DELETE", &format!("/api/meeting/{}", earlier.record.meeting)).await;
    assert_eq!(campus.room(&art).await["is_running"], false);
    let own = campus.join(&art).await.record.meeting;
    assert_ne!(own, lesson);
    campus.administer("POST", &format!("/api/meeting/{lesson}/end")).await;
    campus.administer("DELETE", &format!("/api/meeting/{lesson}")).await;
    assert_eq!(campus.join(&from("art").await).await.record.meeting, own);
    assert_eq!(campus.room(&maths).await["is_running"], false);
}
