//! Locks, guests and the tenant's policy.

use plenary_directory::directory::Directory;
use plenary_directory::model::{Meeting, ParticipantStatus, Permission, PrivateChat, Role};
use plenary_directory::state::{Command, MeetingPatch, Quota, QuotaCommand, QuotaSetting};
use serde_json::{Value, json};

use super::platform::{Platform, STUDENT, TEACHER};
use crate::support::campus::as_admin;

#[tokio::test]
async fn each_lock_denies_its_permission() {
    let lms = Platform::new().await;
    for (name, permission) in [
        ("lockSettingsDisableCam", Permission::Camera),
        ("lockSettingsDisableMic", Permission::Unmute),
        ("lockSettingsHideUserList", Permission::SeeAttendees),
        ("muteOnStart", Permission::JoinUnmuted),
    ] {
        let meeting = lms.meeting(&lms.create(&format!("{name}=true")).await);
        assert_eq!(meeting.denied, [permission, Permission::Rename, Permission::ShareScreen, Permission::Draw].into());
        lms.end().await;
    }
    let query = "lockSettingsDisablePrivateChat=true&maxParticipants=7&disabledFeatures=chat";
    let meeting = lms.meeting(&lms.create(query).await);
    assert_eq!((meeting.private_chat, meeting.max_participants), (PrivateChat::Hosts, 7));
    assert!(!meeting.features.chat_enabled && !meeting.features.recording_enabled);
}

/// Whether attendees can show cameras, draw, draw in groups and write to each other, and whether the chat is recorded.
fn exposure(meeting: &Meeting) -> [bool; 5] {
    let [camera, draws] = [Permission::Camera, Permission::Draw].map(|one| !meeting.denied.contains(&one));
    let has_private_chat = meeting.private_chat == PrivateChat::Everyone;
    [camera, draws, meeting.breakout_permissions.draw, has_private_chat, meeting.recording.record_chat]
}

#[tokio::test]
async fn what_a_platform_wants_hidden_is_off_also_in_a_room_from_before_the_upgrade() {
    for (parameter, expected) in [
        ("webcamsOnlyForModerator=false", [true; 5]),
        ("webcamsOnlyForModerator=true", [false, true, true, true, true]),
        ("webcamsOnlyForModerator=yes", [false, true, true, true, true]),
        ("lockSettingsHideViewersAnnotation=true", [true, false, false, true, true]),
        ("lockSettingsHideViewersCursor=true", [true, false, false, true, true]),
        ("breakoutRoomsPrivateChatEnabled=false", [true, true, true, false, true]),
        ("meta_bbb-anonymize-chat=false", [true; 5]),
        ("meta_bbb-anonymize-chat=true", [true, true, true, true, false]),
        ("meta_bbb-anonymize-chat-moderators=true", [true, true, true, true, false]),
    ] {
        let lms = Platform::of_version(6).await;
        let open = lms.meeting(&lms.create("record=true&multiUserWhiteboardEnabled=true").await);
        lms.end().await;
        let id = lms.create(&format!("record=true&multiUserWhiteboardEnabled=true&{parameter}")).await;
        assert_eq!(exposure(&lms.meeting(&id)), expected, "{parameter}");

        // As version 0.6 has opened it.
        let patch = MeetingPatch {
            permissions: [(Permission::Camera, true), (Permission::Draw, true)].into(),
            breakout_permissions: Some(open.breakout_permissions),
            private_chat: Some(open.private_chat),
            recording: Some(open.recording.clone()),
            ..MeetingPatch::default()
        };
        lms.propose(Command::UpdateMeeting { meeting: id.parse().unwrap(), patch: patch.into(), expected: None }).await;
        lms.start_recording(&lms.enter(TEACHER).await).await;
        assert_eq!(exposure(&lms.meeting(&id)), [true; 5]);
        lms.propose(Command::SetClusterVersion { version: 7 }).await;
        assert_eq!(exposure(&lms.meeting(&id)), expected, "{parameter}");
        assert_eq!(lms.state().all_recordings().next().unwrap().chat, expected[4], "{parameter}");
    }
}

#[tokio::test]
async fn a_limit_on_the_chat_covers_all_free_text() {
    use Permission::{Ask, Chat, Draw, Rename, ShareScreen};
    let lms = Platform::new().await;
    for limit in ["lockSettingsDisablePublicChat=true", "disabledFeatures=chat"] {
        let id = lms.create(&format!("{limit}&multiUserWhiteboardEnabled=true")).await;
        assert_eq!(lms.meeting(&id).denied, [Chat, Ask, Draw, Rename, ShareScreen].into());
        let (teacher, student) = (lms.enter(TEACHER).await, lms.enter(STUDENT).await);
        for (list, body) in [
            ("chat", json!({"message": "Boo"})),
            ("questions", json!({"text": "Boo"})),
            ("questions", json!({"text": "Boo", "anonymous": true})),
            ("whiteboards", json!({"name": "Boo"})),
            ("whiteboards", json!({"name": "Boo", "slides": true})),
        ] {
            let path = format!("/api/meeting/{id}/{list}");
            let answer = lms.world().ask("POST", &path, Some(&student.token), Some(&body)).await;
            assert_eq!(answer.status, 403, "{limit}, {body}: {}", answer.text);
        }
        lms.rest(&teacher, "POST", "questions", json!({"text": "Any questions?"})).await;
        lms.end().await;
    }
}

#[tokio::test]
async fn an_older_cluster_turns_questions_off_with_the_chat() {
    let lms = Platform::of_version(5).await;
    let meeting = lms.meeting(&lms.create("lockSettingsDisablePublicChat=true").await);
    assert!(meeting.features.questions_disabled && !meeting.denied.contains(&Permission::Ask));
}

#[tokio::test]
async fn features_are_disabled_by_the_list_and_by_older_switches() {
    let lms = Platform::new().await;
    let older = "breakoutRoomsEnabled=false&learningDashboardEnabled=true&virtualBackgroundsDisabled=true";
    let meeting = lms.meeting(&lms.create(&format!("disabledFeatures=userReactions,quizzes&{older}")).await);
    assert!(meeting.denied.contains(&Permission::React) && !meeting.features.breakout_rooms_enabled);
    let shown = lms.rest(&lms.enter(TEACHER).await, "GET", "platform", Value::Null).await;
    assert_eq!(shown["unsupported"], json!(["disabledFeatures=quizzes", "disabledFeatures=virtualBackgrounds"]));
}

#[tokio::test]
async fn only_hosts_see_their_message_and_the_parameters_that_are_not_in_force() {
    let lms = Platform::new().await;
    let welcome = "%3Cp%3EIn+%3Cb%3E%25%25CONFNAME%25%25%3C/b%3E:%3Cbr+/%3E1+%3C+2+%26+Q%26amp;A%3C/p%3E";
    let unsupported = "webcamsOnlyForModerator=true&endWhenNoModerator=false&disabledFeatures=polls,sharedNotes";
    lms.create(&format!("welcome={welcome}&moderatorOnlyMessage=Code+123&{unsupported}")).await;
    let shown = async |who| lms.rest(&lms.enter(who).await, "GET", "platform", Value::Null).await;
    let for_host = shown(TEACHER).await;
    assert_eq!(for_host["unsupported"], json!(["webcamsOnlyForModerator", "disabledFeatures=polls"]));
    assert_eq!(for_host["welcome"], "In **Maths**:\n1 < 2 & Q&A\n\nCode 123");
    assert_eq!(
        shown(STUDENT).await,
        json!({"welcome": "In **Maths**:\n1 < 2 & Q&A", "unsupported": [], "documents": []})
    );
}

#[tokio::test]
async fn an_automatic_recording_begins_with_the_first_person_and_asks_for_consent() {
    let lms = Platform::new().await;
    lms.create("record=true&autoStartRecording=true").await;
    assert_eq!(lms.state().all_recordings().count(), 0);
    lms.enter(TEACHER).await;
    let joined = lms.rest(&lms.arrive(STUDENT).await, "POST", "join", json!({})).await;
    assert_eq!(joined["recording"], json!({"is_active": true, "consent_needed": true}));
}

#[tokio::test]
async fn the_guest_policy_spares_only_moderators_and_declared_members() {
    let lms = Platform::new().await;
    let people = [
        ("MODERATOR&guest=true", true),
        ("VIEWER&guest=false", true),
        ("VIEWER&guest=true", false),
        ("VIEWER&userID=3", false),
    ];
    for policy in ["ALWAYS_ACCEPT", "ASK_MODERATOR", "ALWAYS_DENY"] {
        lms.create(&format!("guestPolicy={policy}")).await;
        for (role, is_exempt) in people {
            let who = format!("fullName=Kim&role={role}");
            if policy == "ALWAYS_DENY" && !is_exempt {
                assert_eq!(lms.refusal("join", &format!("meetingID=maths&{who}")).await, "guestDeny");
                continue;
            }
            let record = lms.participant(&lms.arrive(&who).await);
            assert_eq!(record.status == ParticipantStatus::Waiting, policy == "ASK_MODERATOR" && !is_exempt, "{who}");
            assert_eq!(record.is_unverified(), role.starts_with("VIEWER"), "{who}");
        }
        lms.end().await;
    }
}

#[tokio::test]
async fn with_always_accept_auth_only_guests_wait() {
    let lms = Platform::new().await;
    lms.trust_user_ids(true).await;
    lms.create("guestPolicy=ALWAYS_ACCEPT_AUTH").await;
    assert_eq!(lms.participant(&lms.arrive(STUDENT).await).status, ParticipantStatus::Joining);
    let guest = lms.arrive("fullName=Kim&role=VIEWER&userID=9&guest=true").await;
    assert_eq!(lms.participant(&guest).status, ParticipantStatus::Waiting);
}

#[tokio::test]
async fn a_room_can_stay_empty_for_longer_before_and_after_its_use() {
    let lms = Platform::new().await;
    for (is_used, minutes) in [(false, 60), (true, 20)] {
        let id = lms.create("meetingExpireIfNoUserJoinedInMinutes=60&meetingExpireWhenLastUserLeftInMinutes=20").await;
        if is_used {
            lms.rest(&lms.enter(TEACHER).await, "POST", "leave", json!({})).await;
        }
        for (passed, has_ended) in [(minutes - 1, false), (1, true)] {
            lms.wait(passed).await;
            assert_eq!(lms.meeting(&id).ended_at.is_some(), has_ended, "{minutes}");
        }
    }
}

#[tokio::test]
async fn the_page_gets_the_language_of_the_platform() {
    let lms = Platform::new().await;
    lms.create("").await;
    for (sent, query) in [("pt_br", "?language=pt-br#"), ("de_comm_x", "?language=de-comm#"), ("%23a", "")] {
        let query_of_join =
            format!("meetingID=maths&{STUDENT}&redirect=false&userdata-bbb_override_default_locale={sent}");
        let url = lms.call("join", &query_of_join).await.at("url").to_owned();
        assert!(url.contains(query) && url.contains('?') != query.is_empty(), "{url}");
    }
}

#[tokio::test]
async fn the_school_policy_overrides_the_platform() {
    let lms = Platform::new().await;
    lms.choose_policy("school").await;
    lms.trust_user_ids(true).await;
    let id = lms.create("record=true&lockSettingsDisablePrivateChat=false&guestPolicy=ALWAYS_ACCEPT").await;
    assert_eq!(lms.meeting(&id).private_chat, PrivateChat::Hosts);
    assert_eq!(lms.participant(&lms.arrive(TEACHER).await).role, Role::Host);
    assert_eq!(lms.participant(&lms.arrive(STUDENT).await).status, ParticipantStatus::Joining);
    assert_eq!(lms.participant(&lms.arrive("fullName=Kim&role=VIEWER").await).status, ParticipantStatus::Waiting);
    lms.record_class("").await;
    let listed = lms.call("getRecordings", "").await;
    assert_eq!(listed.recorded("state"), "unpublished");
    assert!(!lms.plays(listed.recorded("playback/format/url")).await);
    lms.call("publishRecordings", &format!("recordID={id}&publish=true")).await;
    assert!(lms.plays(listed.recorded("playback/format/url")).await);
}

#[tokio::test]
async fn a_platform_is_told_that_the_policy_keeps_a_published_recording_protected() {
    let lms = Platform::new().await;
    let recording = format!("recordID={}", lms.record_class("").await);
    let unprotect = format!("{recording}&protect=false");
    lms.call("updateRecordings", &unprotect).await;
    lms.choose_policy("school").await;
    lms.call("publishRecordings", &format!("{recording}&publish=true")).await;
    assert_eq!(lms.refusal("updateRecordings", &unprotect).await, "protectionRequired");
    lms.call("updateRecordings", &format!("{recording}&meta_name=New")).await;
    lms.call("updateRecordings", &format!("{recording}&protect=true")).await;
    // This is how Greenlight unpublishes.
    lms.call("publishRecordings", &format!("{recording}&publish=false")).await;
    lms.call("updateRecordings", &unprotect).await;
}

#[tokio::test]
async fn a_policy_can_forbid_recordings_and_meetings() {
    let lms = Platform::new().await;
    lms.choose_policy("confidential").await;
    lms.create("record=true&autoStartRecording=true").await;
    let shown = lms.rest(&lms.enter(TEACHER).await, "GET", "platform", Value::Null).await;
    assert_eq!((&shown["unsupported"], lms.state().all_recordings().count()), (&json!(["record"]), 0));
    let mut policy = as_admin(lms.world(), "GET", "policy", Value::Null).await["policy"].take();
    policy["roles"] = json!([{"role": "application", "rights": []}]);
    as_admin(lms.world(), "PUT", "policy", policy).await;
    lms.refusal("create", "meetingID=art").await;
    assert_eq!(lms.state().meetings().count(), 1);
}

#[tokio::test]
async fn a_quota_refuses_new_meetings_but_not_a_repeated_create() {
    let lms = Platform::new().await;
    let quota = QuotaCommand::SetQuotas(vec![(Quota::TenantMeetings, QuotaSetting { limit: 1, is_default: false })]);
    lms.world().directory.propose(None, Command::Quota(quota)).await.unwrap();
    assert_eq!(lms.create("").await, lms.create("").await);
    assert_eq!(lms.refusal("create", "meetingID=art").await, "QUOTA_REACHED");
}
