//! Questions that hosts review and panellists answer, and a host's search among many attendees.

use serde_json::{Value, json};

use super::scene::{Page, Webinar};
use crate::support::campus::text;

async fn statuses(webinar: &Webinar, page: &Page) -> Value {
    let listed = webinar.with(&page.token, "GET", "/questions", Value::Null).await;
    listed["questions"].as_array().unwrap().iter().map(|one| one["status"].clone()).collect()
}

#[tokio::test]
async fn attendees_see_a_question_once_it_is_approved_and_a_panellist_answers_it() {
    let webinar = Webinar::new().await;
    webinar.by("host", "PATCH", "", json!({"webinar": {"review_questions": true}, "presenters": ["pat"]})).await;
    let (ada, bob, pat) = (webinar.enter("ada").await, webinar.enter("bob").await, webinar.enter("pat").await);
    for (anonymous, question) in [(false, "Named?"), (true, "Unnamed?")] {
        let asked =
            webinar.with(&ada.token, "POST", "/questions", json!({"text": question, "anonymous": anonymous})).await;
        assert_eq!(asked["status"], "pending");
    }
    webinar.host.socket.find(&["Unnamed?"]).await.unwrap().unwrap();
    webinar.settle(&[&bob.socket, &pat.socket]).await;
    assert_eq!(statuses(&webinar, &ada).await, json!(["pending", "pending"]));
    for other in [&bob, &pat] {
        assert_eq!(statuses(&webinar, other).await, json!([]));
        assert!(!other.has_received("amed?"));
    }

    let path = format!(
        "/questions/{}",
        text(&webinar.by("host", "GET", "/questions", Value::Null).await["questions"][0]["id"])
    );
    let status = async |page: &Page, body| webinar.ask(&page.token, "PATCH", &path, body).await.status.as_u16();
    assert_eq!(webinar.ask(&bob.token, "PUT", &format!("{path}/vote"), json!({})).await.status, 404);
    assert_eq!(status(&pat, json!({"answer": "Yes."})).await, 403, "presenters answer only if the meeting says so");
    webinar.by("host", "PATCH", "", json!({"webinar": {"presenters_answer": true}})).await;
    assert_eq!(status(&pat, json!({"status": "open"})).await, 404);
    webinar.by("host", "PATCH", &path, json!({"status": "open"})).await;
    bob.socket.find(&["Named?"]).await.unwrap().unwrap();
    assert_eq!(
        [status(&pat, json!({"status": "dismissed"})).await, status(&bob, json!({"answer": "No."})).await],
        [403, 403]
    );
    assert_eq!(status(&pat, json!({"answer": "Yes."})).await, 200);
    assert_eq!(statuses(&webinar, &bob).await, json!(["answered"]));
}

#[tokio::test]
async fn the_field_presenters_replaces_the_invited_panellists() {
    let webinar = Webinar::new().await;
    let roles = async |change: Value| {
        webinar.by("host", "PATCH", "", change).await;
        let listed = webinar.by("host", "GET", "/invitees", Value::Null).await;
        listed["invitees"].as_array().unwrap().iter().map(|one| one["role"].clone()).collect::<Value>()
    };
    assert_eq!(roles(json!({"presenters": ["pat", "quinn@example.org"]})).await, json!(["presenter", "presenter"]));
    assert_eq!(
        roles(json!({"presenters": ["quinn@example.org"], "co_hosts": ["pat"]})).await,
        json!(["co_host", "presenter"])
    );
    assert_eq!(roles(json!({"presenters": ["pat"], "co_hosts": []})).await, json!(["presenter", "attendee"]));
}

#[tokio::test]
async fn a_search_adds_only_its_first_matches_to_a_roster_and_none_to_an_attendees() {
    let webinar = Webinar::new().await;
    let guests = webinar.fill(120).await;
    let (last, ada) = (&guests[119].0, webinar.enter("ada").await);
    webinar.by("host", "PATCH", &format!("/participants/{last}"), json!({"name": "Zoë"})).await;
    for page in [&webinar.host, &ada] {
        page.send(json!({"type": "limit_roster", "limit": 5, "search": " ZOE"})).await;
    }
    webinar.host.until_roster(|roster| roster.len() == 6 && roster.contains_key(last)).await;
    webinar.host.send(json!({"type": "limit_roster", "limit": 10, "search": "guest"})).await;
    webinar.host.until_roster(|roster| roster.len() == 11 && !roster.contains_key(last)).await;
    webinar.settle(&[&ada.socket]).await;
    assert!(!ada.has_received("Zoë"));
}
