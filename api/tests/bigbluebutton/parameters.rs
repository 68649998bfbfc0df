//! Holds the code to the manual's table of parameters.

use std::collections::BTreeMap;

use plenary_directory::model::Timestamp;
use plenary_directory::state::RoomSettings;
use serde_json::Value;

use super::platform::{Platform, TEACHER};

const TABLE: &str = include_str!("../../../docs/operators/bigbluebutton-parameters.md");
const WORDS: &str = include_str!("../../web/src/features/platforms/settings.ts");

/// What some parameters need in order to have an effect.
const CREATE: &str = "meetingID=maths&name=Maths&attendeePW=a&moderatorPW=m&record=true&lockSettingsDisableCam=true&\
    preUploadedPresentation=https://lms.example/a.pdf";
const JOIN: &str = "meetingID=maths&fullName=Ben&userID=3&password=a&redirect=false";

/// The names, example values and results in the rows of one call.
fn rows(call: &str) -> Vec<(&'static str, &'static str, &'static str)> {
    let cells = TABLE.lines().map(|line| Vec::from_iter(line.split('|').map(str::trim)));
    let rows = cells.filter(|cells| cells.get(1) == Some(&call)).flat_map(|cells| {
        let examples = cells[2].split('`').skip(1).step_by(2).map(|one| one.split_once('=').unwrap_or((one, "true")));
        examples.map(move |(name, value)| (name, value, cells[3]))
    });
    let rows: Vec<_> = rows.collect();
    assert!(
        rows.len() > 5 && rows.iter().all(|row| ["applied", "stricter", "reported", "harmless"].contains(&row.2)),
        "{rows:?}"
    );
    rows
}

fn query(base: &str, name: &str, value: Option<&str>) -> String {
    let mut all: BTreeMap<&str, &str> = base.split('&').filter_map(|one| one.split_once('=')).collect();
    all.extend(value.map(|value| (name, value)));
    url::form_urlencoded::Serializer::new(String::new()).extend_pairs(all).finish()
}

/// Opens a room, and returns all that it has apart from its ids and times, and the parameters that hosts are told of.
async fn opened(lms: &Platform, query: &str, body: &str) -> (String, Vec<String>) {
    let answer = lms.post("create", query, body).await;
    let (state, meeting) = (lms.state(), lms.meeting(answer.at("internalMeetingID")));
    let id = meeting.id;
    let own =
        (&meeting.name, meeting.max_participants, meeting.waiting_room_enabled, &meeting.features, &meeting.denied);
    let settings = state.room_settings(id).unwrap().clone();
    let ends_at = settings.ends_at.map(|_| Timestamp::default());
    let documents = Vec::from_iter(state.documents(id).map(|(_, one)| (&one.name, one.is_downloadable, &one.error)));
    let all = (
        own,
        meeting.private_chat,
        meeting.breakout_permissions,
        &meeting.recording,
        state.platform_meeting(id),
        documents,
    );
    let all = format!("{all:?} {:?}", RoomSettings { ends_at, unsupported: Vec::new(), ..settings.clone() });
    lms.call("end", query).await;
    (all, settings.unsupported)
}

#[tokio::test]
async fn each_parameter_of_create_does_what_the_table_says() {
    let lms = Platform::new().await;
    for (name, value, result) in rows("`create`") {
        let base = match name {
            "disabledFeaturesExclude" => format!("{CREATE}&disabledFeatures={value}"),
            "webcamsOnlyForModerator" => format!("{CREATE}&lockSettingsDisableCam=false"),
            _ => CREATE.to_owned(),
        };
        let (plain, _) = opened(&lms, &query(&base, "", None), "").await;
        let (changed, reported) = opened(&lms, &query(&base, name, Some(value)), "").await;
        let expected = if name == "disabledFeatures" { format!("{name}={value}") } else { name.to_owned() };
        if matches!(result, "stricter" | "reported") {
            assert!(changed != plain || result == "reported", "{name} has no effect");
            assert_eq!(reported, [&*expected]);
            let word = expected.trim_start_matches("disabledFeatures=").trim_start_matches("meta_bbb-");
            assert!(WORDS.contains(&format!("'{word}'")), "the web client has no words for {expected}");
        } else {
            assert_eq!((changed != plain, reported), (result == "applied", Vec::new()), "{name}={value}");
        }
    }
}

#[tokio::test]
async fn each_attribute_of_a_document_does_what_the_table_says() {
    let lms = Platform::new().await;
    let with = async |attribute: &str| {
        let body = format!(
            "<modules><document name='1.pdf'>JVBERi0=</document><document {attribute}>JVBERi0=</document></modules>"
        );
        opened(&lms, "meetingID=maths&attendeePW=a&moderatorPW=m", &body).await.0
    };
    let plain = with("").await;
    for (name, value, result) in rows("document") {
        assert_eq!(with(&format!("{name}='{value}'")).await != plain, result == "applied", "{name}");
    }
}

#[tokio::test]
async fn each_parameter_of_join_does_what_the_table_says() {
    let lms = Platform::new().await;
    lms.call("create", &format!("{CREATE}&guestPolicy=ASK_MODERATOR")).await;
    lms.enter(TEACHER).await;
    let joined = async |query: String| {
        let answer = lms.get(&lms.url("join", &query)).await;
        let Some((page, token)) = answer.text.split_once("/m/").and_then(|(_, link)| link.split_once("#link=")) else {
            return answer.status.to_string() + &answer.text;
        };
        let meeting = page.split('?').next().unwrap();
        let path = format!("/api/meeting/{meeting}/link-session");
        let session: Value = lms.world().ask("POST", &path, token.split('<').next(), None).await.json()["data"].take();
        let state = lms.state();
        let who =
            state.participant(meeting.parse().unwrap(), session["participant_id"].as_str().unwrap().parse().unwrap());
        format!("{page} {:?} {}", who.map(|one| (&one.user, &one.name, one.link)), session["return_url"])
    };
    for (name, value, result) in rows("`join`") {
        let (plain, changed) = (joined(query(JOIN, "", None)).await, joined(query(JOIN, name, Some(value))).await);
        assert_eq!(changed != plain, result == "applied", "{name}: {changed}");
    }
}
