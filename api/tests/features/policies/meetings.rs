//! The ways around a policy: succession, invitations, keys, changed roles, and what existed before it.

use plenary_directory::directory::Directory as _;
use plenary_directory::model::Role;
use serde_json::{Value, json};

use super::{choose, token};
use crate::support::campus::{as_admin, succeed, text};
use crate::support::recorder::Recorder;
use crate::support::socket::LiveServer;
use crate::support::{Answer, World};

struct Class<'w> {
    world: &'w World,
    id: String,
}

impl<'w> Class<'w> {
    async fn new(world: &'w World, creator: &str, mut settings: Value) -> Self {
        settings["meeting_name"] = "Class".into();
        Self { world, id: world.meeting(creator, &settings).await }
    }

    async fn send(&self, token: &str, method: &str, path: &str, body: Value) -> Answer {
        let path = format!("/api/meeting/{}{path}", self.id);
        self.world.ask(method, &path, Some(token), Some(&body).filter(|body| !body.is_null())).await
    }

    async fn ask(&self, token: &str, method: &str, path: &str, body: Value) -> Value {
        succeed(self.world, method, &format!("meeting/{}{path}", self.id), Some(token), body).await
    }

    /// Joins and connects, and returns the participant id.
    async fn attend(&self, token: &str) -> String {
        let id = text(&self.ask(token, "POST", "/join", json!({})).await["participant_id"]);
        self.world.connect(&self.id, &id).await;
        id
    }

    fn role_of(&self, participant: &str) -> Role {
        let state = self.world.directory.read_local();
        state.participant(self.id.parse().unwrap(), participant.parse().unwrap()).unwrap().role
    }
}

/// The cause of a refusal by the policy.
fn denial(answer: &Answer) -> String {
    assert_eq!(answer.code(), "POLICY_DENIED", "{}", answer.text);
    text(&answer.json()["errors"][0]["code"])
}

async fn create(world: &World, token: &str, mut settings: Value) -> Answer {
    settings["meeting_name"] = "Class".into();
    world.ask("POST", "/api/meeting", Some(token), Some(&settings)).await
}

#[tokio::test]
async fn new_meetings_and_personal_rooms_begin_with_the_defaults() {
    let world = World::new();
    choose(&world, "confidential").await;
    let ada = world.token("ada");
    let class = Class::new(&world, &ada, json!({"features": {"chat_enabled": false}})).await;
    let visit = text(&succeed(&world, "POST", "me/room/open", Some(&ada), json!({})).await["meeting_id"]);
    for id in [&class.id, &visit] {
        let meeting = succeed(&world, "GET", &format!("meeting/{id}"), Some(&ada), Value::Null).await;
        let values =
            ["waiting_room_enabled", "guests_allowed", "chat_history", "recording_access"].map(|one| &meeting[one]);
        assert_eq!(json!(values), json!([true, true, "hidden", "hosts"]));
        assert_eq!(meeting["features"]["recording_enabled"], false);
    }
    let open = create(&world, &ada, json!({"waiting_room_enabled": false})).await;
    assert_eq!((denial(&open), open.paths()), ("locked".to_owned(), vec!["waiting_room_enabled".to_owned()]));
}

#[tokio::test]
async fn only_someone_who_may_host_succeeds_the_host() {
    let world = World::new();
    choose(&world, "school").await;
    let [ada, sam, tom] =
        [("ada", "teacher"), ("sam", "student"), ("tom", "staff")].map(|(who, role)| token(&world, who, role));
    let class = Class::new(&world, &ada, json!({"participants": ["sam", "tom"]})).await;
    class.attend(&ada).await;
    let (student, colleague) = (class.attend(&sam).await, class.attend(&tom).await);
    class.ask(&ada, "POST", "/leave", json!({})).await;
    assert_eq!([class.role_of(&student), class.role_of(&colleague)], [Role::Attendee, Role::CoHost]);
    class.ask(&tom, "POST", "/leave", json!({})).await;
    assert_eq!(class.role_of(&student), Role::Attendee);
}

#[tokio::test]
async fn an_invitation_does_not_make_a_student_co_host() {
    let world = World::new();
    choose(&world, "school").await;
    let ada = token(&world, "ada", "teacher");
    // Sam has never signed in, so nobody knows his role yet.
    let class = Class::new(&world, &ada, json!({"co_hosts": ["sam@example.org"]})).await;
    class.attend(&ada).await;
    let sam = token(&world, "sam", "student");
    let poll = json!({"question": "Which?", "options": ["a", "b"]});
    assert_eq!(class.send(&sam, "POST", "/polls", poll).await.code(), "ACCESS_DENIED");
    assert_eq!(class.role_of(&class.attend(&sam).await), Role::Attendee);

    assert_eq!(denial(&create(&world, &ada, json!({"co_hosts": ["sam@example.org"]})).await), "cannot_host");
    assert_eq!(world.directory.read_local().meetings().count(), 1, "the refused meeting was not created");
    let other = Class::new(&world, &ada, json!({})).await;
    let invitation = json!({"participants": [{"user_id": "sam", "role": "co_host"}]});
    assert_eq!(denial(&other.send(&ada, "POST", "/participants", invitation).await), "cannot_host");
}

#[tokio::test]
async fn a_refused_update_keeps_the_co_hosts() {
    let world = World::new();
    choose(&world, "school").await;
    let (ada, tom) = (token(&world, "ada", "teacher"), token(&world, "tom", "teacher"));
    let class = Class::new(&world, &ada, json!({"co_hosts": ["tom"], "participants": ["sam"]})).await;
    class.attend(&ada).await;
    let colleague = class.attend(&tom).await;
    class.attend(&token(&world, "sam", "student")).await;
    for update in [json!({"co_hosts": ["sam"]}), json!({"co_hosts": [], "private_chat": "everyone"})] {
        denial(&class.send(&ada, "PATCH", "", update).await);
        assert_eq!(class.role_of(&colleague), Role::CoHost);
    }
}

#[tokio::test]
async fn a_lock_on_guests_also_holds_for_the_guests_of_an_issuer() {
    let world = World::new();
    let policy = json!({"meeting_defaults": {"guests_allowed": false}, "locked": ["guests_allowed"]});
    as_admin(&world, "PUT", "policy", policy).await;
    let class = Class::new(&world, &world.token("ada"), json!({"participants": ["ivy"]})).await;
    for body in [json!({"audience": true}), json!({})] {
        assert_eq!(denial(&class.send(&token(&world, "eve", "guest"), "POST", "/join", body.clone()).await), "locked");
        class.ask(&token(&world, "ivy", "guest"), "POST", "/join", body).await;
    }
}

#[tokio::test]
async fn a_host_who_may_not_admit_guests_admits_everyone_else() {
    let world = World::new();
    let teacher = json!({"role": "teacher", "rights": ["host", "create_meetings", "admit_guests"]});
    as_admin(&world, "PUT", "policy", json!({"roles": [teacher], "other_roles": ["host"]})).await;
    let [ada, tom, sam] =
        [("ada", "teacher"), ("tom", "tutor"), ("sam", "student")].map(|(who, role)| token(&world, who, role));
    let settings = json!({"waiting_room_enabled": true, "guests_allowed": true, "co_hosts": ["tom"]});
    let class = Class::new(&world, &ada, settings).await;
    class.attend(&ada).await;
    class.attend(&tom).await;
    let student = text(&class.ask(&sam, "POST", "/join", json!({})).await["participant_id"]);
    let join = format!("meeting/{}/join", class.id);
    let guest = text(&succeed(&world, "POST", &join, None, json!({"participant_name": "Eve"})).await["participant_id"]);
    for waiting in [&student, &guest] {
        world.wait_for_host(&class.id, waiting).await;
    }

    let by_name = class.send(&tom, "POST", "/waiting-room/admit", json!({"participant_ids": [guest]})).await;
    assert_eq!(denial(&by_name), "admit_guests");
    for (host, expected) in [(&tom, &student), (&ada, &guest)] {
        let admitted = class.ask(host, "POST", "/waiting-room/admit-all", json!({})).await;
        assert_eq!(admitted["participant_ids"], json!([expected]));
    }
}

#[tokio::test]
async fn members_imported_users_and_own_domains_are_no_outsiders() {
    let world = World::new();
    let policy = json!({"other_roles": ["host", "create_meetings"], "domains": ["school.example"]});
    as_admin(&world, "PUT", "policy", policy).await;
    as_admin(&world, "POST", "auth/invitations", json!({"email": "new@example.org"})).await;
    let (ada, members) = (world.token("ada"), ["root@example.org", "new@example.org", "Bo@School.example", "bob"]);
    let class = Class::new(&world, &ada, json!({"participants": members})).await;
    let listed = json!({"participants": ["bob", "eve@school.example.org"]});
    assert_eq!(denial(&class.send(&ada, "PATCH", "", listed).await), "invite_outsiders");
    let disguised = json!({"participants": [{"user_id": "cyd", "email": "eve@example.org"}]});
    assert_eq!(denial(&class.send(&ada, "POST", "/participants", disguised).await), "invite_outsiders");
}

#[tokio::test]
async fn keys_guests_and_changed_roles_get_the_rights_of_their_role() {
    let world = World::new();
    choose(&world, "school").await;
    Class::new(&world, &token(&world, "sam", "teacher"), json!({})).await;
    assert_eq!(denial(&create(&world, &token(&world, "sam", "student"), json!({})).await), "create_meetings");
    for (key, is_allowed) in [
        (json!({"name": "Timetable"}), true),
        (json!({"name": "Pupil", "user_type": "student"}), false),
        (json!({"name": "For Sam", "user_id": "sam", "user_type": "teacher"}), false),
    ] {
        let secret = text(&as_admin(&world, "POST", "keys", key.clone()).await["key"]);
        assert_eq!(create(&world, &secret, json!({})).await.status.is_success(), is_allowed, "{key}");
    }
    as_admin(&world, "PUT", "policy", json!({"guests": []})).await;
    assert_eq!(denial(&create(&world, &token(&world, "eve", "guest"), json!({})).await), "create_meetings");
    Class::new(&world, &world.token("bob"), json!({})).await;
}

#[tokio::test]
async fn earlier_meetings_do_not_start_with_what_is_now_forbidden() {
    let world = World::new();
    let (sam, ada) = (token(&world, "sam", "student"), token(&world, "ada", "tutor"));
    let of_student = Class::new(&world, &sam, json!({})).await;
    let recorded = Class::new(&world, &ada, json!({"recording_config": {"auto_record": true}})).await;
    let encrypted = Class::new(&world, &ada, json!({"e2ee": true})).await;
    let visit = text(&succeed(&world, "POST", "me/room/open", Some(&ada), json!({})).await["meeting_id"]);
    let policy = json!({"roles": [{"role": "tutor", "rights": ["host"]}], "other_roles": []});
    as_admin(&world, "PUT", "policy", policy).await;

    let visit = Class { world: &world, id: visit };
    for path in ["/start", "/join"] {
        assert_eq!(denial(&of_student.send(&sam, "POST", path, json!({})).await), "host");
        assert_eq!(denial(&encrypted.send(&ada, "POST", path, json!({})).await), "encrypt");
        assert_eq!(denial(&visit.send(&ada, "POST", path, json!({})).await), "personal_room");
    }
    of_student.ask(&sam, "DELETE", "", Value::Null).await;
    encrypted.ask(&ada, "PATCH", "", json!({"e2ee": false})).await;
    encrypted.attend(&ada).await;
    recorded.attend(&ada).await;
    assert_eq!(world.directory.read_local().all_recordings().count(), 0);
}

#[tokio::test]
async fn a_meeting_that_was_archived_gets_the_locks_when_it_is_used_again() {
    let world = World::new();
    let ada = world.token("ada");
    let class = Class::new(&world, &ada, json!({"guests_allowed": true})).await;
    class.attend(&ada).await;
    class.ask(&ada, "POST", "/end", json!({})).await;
    assert_eq!(world.archive().await, 1);
    let defaults = json!({"guests_allowed": false, "private_chat": "hosts"});
    let policy = json!({"meeting_defaults": defaults, "locked": ["guests_allowed", "private_chat"]});
    as_admin(&world, "PUT", "policy", policy).await;

    class.ask(&ada, "POST", "/reopen", json!({})).await;
    let (join, guest) = (format!("/api/meeting/{}/join", class.id), json!({"participant_name": "Eve"}));
    assert_eq!(world.ask("POST", &join, None, Some(&guest)).await.code(), "AUTHENTICATION_REQUIRED");
    assert_eq!(denial(&class.send(&token(&world, "eve", "guest"), "POST", "/join", json!({})).await), "locked");
    let meeting = class.ask(&ada, "GET", "", Value::Null).await;
    assert_eq!((&meeting["guests_allowed"], &meeting["private_chat"]), (&json!(false), &json!("hosts")));
}

#[tokio::test]
async fn in_a_school_attendees_get_an_earlier_recording_only_once_it_is_shared() {
    let world = World::new();
    let (ada, sam) = (token(&world, "ada", "teacher"), token(&world, "sam", "student"));
    let class = Class::new(&world, &ada, json!({"participants": ["sam"]})).await;
    let speaker = class.attend(&ada).await;
    class.attend(&sam).await;
    let recording = text(&class.ask(&ada, "POST", "/recordings/start", json!({})).await["id"]);
    Recorder::assigned(&world, &class.id, &recording).await.finish(&speaker).await;
    let share = format!("/recordings/{recording}/share");
    let link = text(&class.ask(&ada, "PUT", &share, json!({"audience": "anyone"})).await["url"]);
    class.ask(&ada, "POST", "/end", json!({})).await;
    assert_eq!(world.archive().await, 1);
    let gets_it =
        async |token: &str| class.send(token, "GET", "/recordings", Value::Null).await.text.contains(&recording);
    let (page, secret) = link.split_once("#share=").unwrap();
    let public = format!("/api/meeting/{}/recordings", page.rsplit('/').nth(2).unwrap());
    let link_works = async || world.ask("GET", &public, Some(secret), None).await.text.contains(&recording);
    assert!(gets_it(&sam).await && link_works().await);

    choose(&world, "school").await;
    assert_eq!([gets_it(&ada).await, gets_it(&sam).await, link_works().await], [true, false, false]);
    class.ask(&ada, "PUT", &share, json!({"audience": "invitees"})).await;
    assert!(gets_it(&sam).await);
}

#[tokio::test]
async fn a_lock_on_recordings_keeps_the_tracks_from_everyone_but_hosts() {
    let world = World::new();
    let (ada, sam) = (token(&world, "ada", "teacher"), token(&world, "sam", "student"));
    let class = Class::new(&world, &ada, json!({"participants": ["sam"]})).await;
    let speaker = class.attend(&ada).await;
    class.attend(&sam).await;
    let recording = text(&class.ask(&ada, "POST", "/recordings/start", json!({})).await["id"]);
    Recorder::assigned(&world, &class.id, &recording).await.finish(&speaker).await;
    let path = format!("/recordings/{recording}");
    let releases = |access: &str| {
        [
            (format!("{path}/access"), json!({"access": access})),
            (format!("{path}/share"), json!({"audience": "organisation", "access": access})),
        ]
    };
    for (path, body) in releases("tracks") {
        class.ask(&ada, "PUT", &path, body).await;
    }
    // Bob did not attend, so he has only the share.
    let bob = token(&world, "bob", "student");
    let gets_tracks = async |token: &str| class.ask(token, "GET", &path, Value::Null).await["tracks"] != json!([]);
    assert_eq!([gets_tracks(&ada).await, gets_tracks(&sam).await, gets_tracks(&bob).await], [true; 3]);

    choose(&world, "school").await;
    assert_eq!([gets_tracks(&ada).await, gets_tracks(&sam).await, gets_tracks(&bob).await], [true, false, false]);
    let shown = class.ask(&ada, "GET", &path, Value::Null).await;
    assert_eq!([&shown["attendee_access"], &shown["share"]["access"]], ["download"; 2]);
    for (path, body) in releases("tracks") {
        assert_eq!(denial(&class.send(&ada, "PUT", &path, body).await), "locked");
    }
    for (path, body) in releases("download") {
        class.ask(&ada, "PUT", &path, body).await;
    }
}

#[tokio::test]
async fn a_new_policy_reaches_a_running_call() {
    let server = LiveServer::new().await;
    let (world, (meeting, host)) = (&server.world, server.world.live().await);
    let (mut client, joined) = server.joined(&meeting, "host").await;
    let class = Class { world, id: meeting };
    class.ask(&host, "POST", "/recordings/start", json!({})).await;

    choose(world, "school").await;
    let settings = client.until("the policy", |frame| frame["type"] == "settings" && frame["policy"].is_object()).await;
    let locked = ["private_chat", "recording_access", "attendee_permissions.rename"];
    assert_eq!(settings["policy"], json!({"rights": [], "locked": locked, "guests_cannot_host": true}));
    assert_eq!(settings["private_chat_limited"], true);
    assert_eq!(class.role_of(&text(&joined["participant"])), Role::Attendee);
    assert_eq!(world.directory.read_local().running_recordings().count(), 0);

    // The creator gets their role back after the call, so that they can delete the meeting.
    as_admin(world, "POST", &format!("meeting/{}/end", class.id), json!({})).await;
    class.ask(&host, "DELETE", "", Value::Null).await;
}
