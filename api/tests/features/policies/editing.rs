//! Programs of every release read a policy, change it and send it back.

use plenary_directory::directory::Directory as _;
use plenary_directory::state::Command;
use serde_json::{Value, json};

use super::{choose, token};
use crate::support::World;
use crate::support::campus::{as_admin, succeed, text};

async fn read(world: &World) -> Value {
    as_admin(world, "GET", "policy", Value::Null).await["policy"].take()
}

async fn searches(world: &World, role: &str) -> bool {
    world.ask("GET", "/api/people?q=ada", Some(&token(world, role, role)), None).await.status.is_success()
}

async fn upgrade(world: &World) {
    world.directory.propose(None, Command::SetClusterVersion { version: 6 }).await.expect("a known version");
}

fn push(list: &mut Value, item: Value) {
    list.as_array_mut().expect("a list").push(item);
}

#[tokio::test]
async fn a_policy_is_returned_as_it_was_sent() {
    let world = World::new();
    let student = |more: &[&str]| json!([{"role": "student", "rights": [], "denied_rights": more}]);
    for (rules, student_searches) in [
        (json!({"roles": [{"role": "student", "rights": ["host"]}]}), true),
        (json!({"roles": [{"role": "student", "rights": []}], "lists_account_rights": true}), false),
        (json!({"roles": student(&["search_users"])}), false),
        (json!({"roles": student(&["erase_self"])}), true),
        (json!({"roles": [], "denied_rights": {"other_roles": ["search_users"], "guests": []}}), false),
    ] {
        let mut sent =
            as_admin(&world, "PUT", "policy", json!({"other_roles": [], "guests": []})).await["policy"].take();
        sent.as_object_mut().unwrap().extend(rules.as_object().unwrap().clone());
        as_admin(&world, "PUT", "policy", sent.clone()).await;
        assert_eq!((read(&world).await, searches(&world, "student").await), (sent, student_searches));
    }
    as_admin(&world, "PUT", "policy", json!({"denied_rights": {"other_roles": ["search_users"]}})).await;
    assert!(!searches(&world, "student").await, "an omitted list overrides no denial");
    let teacher = json!({"role": "teacher", "rights": ["search_users"], "denied_rights": ["erase_self"]});
    as_admin(&world, "PUT", "policy", json!({"roles": [{"role": "student", "rights": []}, teacher]})).await;
    assert!(searches(&world, "student").await, "one role's denial takes nothing from another");
    let (admin, misplaced) =
        (world.token_with("root", "campus_123", Some("admin")), json!({"denied_rights": {"student": ["erase_self"]}}));
    assert_eq!(world.ask("PUT", "/api/policy", Some(&admin), Some(&misplaced)).await.status, 400);
}

#[tokio::test]
async fn sending_a_policy_back_takes_no_right_away() {
    let world = World::new();
    let teacher = |denied: &[&str]| json!([{"role": "teacher", "rights": ["erase_self"], "denied_rights": denied}]);
    for policy in [
        json!({"roles": teacher(&[]), "other_roles": [], "lists_account_rights": false}),
        json!({"roles": teacher(&["erase_self"]), "other_roles": []}),
    ] {
        as_admin(&world, "PUT", "policy", policy.clone()).await;
        as_admin(&world, "PUT", "policy", read(&world).await).await;
        assert!(searches(&world, "teacher").await && searches(&world, "janitor").await, "{policy}");
    }
}

#[tokio::test]
async fn emptying_a_presets_list_warns_that_it_keeps_the_account_rights() {
    let world = World::new();
    let (admin, mut policy) = (token(&world, "root", "admin"), read(&world).await);
    let warns = async |policy: &Value| {
        world.ask("PUT", "/api/policy", Some(&admin), Some(policy)).await.text.contains("keeps `search_users`")
    };
    assert!(!warns(&policy).await);
    policy["guests"] = json!([]);
    assert!(warns(&policy).await);
}

#[tokio::test]
async fn a_program_that_does_not_know_a_right_does_not_take_it_away() {
    for (version, is_upgraded) in [(4, true), (5, false), (5, true), (6, false)] {
        for origin in ["unchosen", "own", "open"] {
            let world = World::at_cluster_version(version).await;
            match origin {
                "own" => drop(as_admin(&world, "PUT", "policy", json!({"other_roles": ["host"]})).await),
                "open" => choose(&world, "open").await,
                _ => {}
            }
            if is_upgraded {
                upgrade(&world).await;
            }
            let mut policy = read(&world).await;
            push(&mut policy["roles"], json!({"role": "tutor", "rights": ["host"]}));
            policy["other_roles"] = json!([]);
            as_admin(&world, "PUT", "policy", policy).await;
            assert!(searches(&world, "tutor").await && searches(&world, "janitor").await, "{version}, {origin}");
        }
    }
    for version in [5, 6] {
        let world = World::at_cluster_version(version).await;
        choose(&world, "school").await;
        upgrade(&world).await;
        let mut policy = read(&world).await;
        push(&mut policy["roles"], json!({"role": "tutor", "rights": ["host"]}));
        as_admin(&world, "PUT", "policy", policy).await;
        assert_eq!([searches(&world, "tutor").await, searches(&world, "student").await], [true, false], "{version}");
    }
}

#[tokio::test]
async fn a_program_that_knows_only_the_lists_grants_and_denies_with_them() {
    let world = World::new();
    choose(&world, "school").await;
    let mut policy = read(&world).await;
    push(&mut policy["roles"][2]["rights"], json!("search_users"));
    policy["roles"][3]["rights"].as_array_mut().unwrap().retain(|right| right != "search_users");
    let saved = world.ask("PUT", "/api/policy", Some(&token(&world, "root", "admin")), Some(&policy)).await;
    assert!(saved.text.contains("`search_users` is also granted"), "{}", saved.text);
    assert_eq!([searches(&world, "student").await, searches(&world, "teacher").await], [true, false]);
}

#[tokio::test]
async fn revoking_an_applications_key_does_not_change_its_meetings() {
    for (version, key) in [
        (5, json!({"name": "Timetable"})),
        (6, json!({"name": "Timetable"})),
        (6, json!({"name": "Timetable", "user_id": "timetable"})),
    ] {
        let world = World::at_cluster_version(version).await;
        let application = json!({"role": "application", "rights": ["host", "create_meetings", "admit_guests"]});
        let teacher = json!({"role": "teacher", "rights": ["host", "admit_guests", "record"]});
        as_admin(&world, "PUT", "policy", json!({"roles": [application, teacher], "other_roles": []})).await;
        let key = as_admin(&world, "POST", "keys", key).await;
        let new = json!({"meeting_name": "Class", "co_hosts": ["bob"], "guests_allowed": true});
        let path = format!("meeting/{}", world.meeting(&text(&key["key"]), &new).await);
        as_admin(&world, "DELETE", &format!("keys/{}", text(&key["id"])), Value::Null).await;
        upgrade(&world).await;

        let bob = token(&world, "bob", "teacher");
        succeed(&world, "POST", &format!("{path}/start"), Some(&bob), json!({})).await;
        assert_eq!(succeed(&world, "GET", &path, Some(&bob), Value::Null).await["guests_allowed"], true, "{key}");
        let recorded = json!({"recording_config": {"auto_record": true}});
        let refusal = world.ask("PATCH", &format!("/api/{path}"), Some(&bob), Some(&recorded)).await;
        assert_eq!(refusal.code(), "POLICY_DENIED", "it gains no right either");
    }
}
