//! Sends the example requests of the API contract to three real nodes. Node 1 accepts each, and its response has every
//! key of the example with a value of the same type. Requests that only read are sent to node 3 too, right after the
//! write on node 1.

use anyhow::{Context, Result, ensure};
use plenary_api::auth::{ADMIN, User};
use plenary_participant::Participant;
use plenary_tests::history::Consistency;
use plenary_tests::{Cluster, Meeting, Response, Rest, say, until};
use reqwest::Method;
use serde_json::{Value, json};

/// The titles of the examples, in an order in which one meeting can be used for all.
const ORDER: [&str; 28] = [
    "Create Meeting",
    "Get All Meetings",
    "Update Meeting",
    "Start Meeting",
    "Join Meeting",
    "Get Meeting Details",
    "Search Users to Add",
    "Add Participants",
    "Get Participants",
    "Update Participant Role",
    "Remove Participants",
    "Get Chat History",
    "Get Recordings",
    "Get Analytics",
    "Get Live Stats",
    "List Call Quality",
    QUALITY_HISTORY,
    "Get WebRTC Config",
    "System Statistics",
    "Infrastructure Health",
    "WebRTC Service Health",
    "Tenant Usage",
    "Usage by User",
    "Usage by Meeting",
    "End Meeting",
    "List Held Occurrences",
    "Get Attendance",
    "Delete Meeting",
];

/// This example uses POST, but writes nothing.
const SEARCH: &str = "Search Users to Add";

/// This example is about a participant who is in the call.
const QUALITY_HISTORY: &str = "Get Quality History";

/// Fields that may be `null`: the meeting has no recording, so it has no recording URL and an empty recording list.
const MAY_BE_NULL: [&str; 1] = ["data.final_stats.recording_url"];
/// Lists that may be empty. An absent invitee has no visits.
const MAY_BE_EMPTY: [&str; 2] = ["data.recordings", "data.people.visits"];

/// Configures TURN, because the example response has a list of ICE servers.
const TURN: &str = "[turn]\nurls = [\"turn:turn.example.org:3478\"]\nsecret = \"north\"\n";

fn check(path: &str, expected: &Value, actual: &Value) -> Result<()> {
    if MAY_BE_NULL.contains(&path) && actual.is_null() {
        return Ok(());
    }
    match (expected, actual) {
        (Value::Object(expected), Value::Object(actual)) => {
            for (key, value) in expected {
                let inner = if path.is_empty() { key.clone() } else { format!("{path}.{key}") };
                check(&inner, value, actual.get(key).with_context(|| format!("`{inner}` is missing"))?)?;
            }
        }
        (Value::Array(expected), Value::Array(actual)) => {
            if let Some(first) = expected.first() {
                ensure!(!actual.is_empty() || MAY_BE_EMPTY.contains(&path), "`{path}` is empty");
                actual.iter().try_for_each(|item| check(path, first, item))?;
            }
        }
        (Value::String(_), Value::String(_))
        | (Value::Number(_), Value::Number(_))
        | (Value::Bool(_), Value::Bool(_))
        | (Value::Null, Value::Null) => {}
        (expected, actual) => anyhow::bail!("`{path}` should be like {expected}, but is {actual}"),
    }
    Ok(())
}

/// Compares a response with the one in the example.
fn check_response(example: &Value, response: Response) -> Result<Value> {
    let actual = response.success()?;
    ensure!(actual["warnings"].is_null(), "the request has unknown fields: {actual}");
    if let Some(expected) = example.get("response") {
        check("", expected, &actual)?;
        // Compare the text without the numbers in it.
        let words =
            |response: &Value| response["message"].as_str().map(|text| text.replace(|c: char| c.is_ascii_digit(), ""));
        let unchanged = words(expected).is_none_or(|expected| words(&actual) == Some(expected));
        ensure!(unchanged, "{} instead of {}", actual["message"], expected["message"]);
    }
    Ok(actual)
}

/// Checks that the stored meeting equals the request, except for the password.
fn check_stored(sent: &Value, data: &Value) -> Result<()> {
    let unchanged =
        ["meeting_name", "meeting_start_time", "participants", "features", "recording_config", "max_participants"];
    for key in unchanged {
        ensure!(data[key] == sent[key], "`{key}` was {}, but is {}", sent[key], data[key]);
    }
    ensure!(
        data["has_password"] == true && data.get("meeting_password").is_none(),
        "the password is in the response: {data}"
    );
    ensure!(data["campus_id"] == "campus_123" && data["creator_id"] == "user_123", "{data}");
    ensure!(data["meeting_meta_data"]["virtual"] == true, "{data}");
    Ok(())
}

/// The tenant of the examples.
const TENANT: &str = "campus_123";

/// A meeting that is used for all examples.
struct Fixture {
    cluster: Cluster,
    token: String,
    first: Rest,
    third: Rest,
    /// The id of the meeting.
    id: String,
    /// The id of a participant who was added.
    added: String,
    /// The two participants in the call.
    participants: Vec<Participant>,
}

impl Fixture {
    /// Creates the data that the next response has to contain.
    async fn prepare(&self, title: &str) -> Result<()> {
        let path = format!("/api/meeting/{}", self.id);
        match title {
            SEARCH => {
                let named = self.cluster.token_with_claims(TENANT, "john.smith", "John Smith", "teacher")?;
                // A user whose token has only a name.
                let minimal = User {
                    id: "john.roe".parse()?,
                    tenant: TENANT.parse()?,
                    name: Some("John Roe".to_owned()),
                    email: None,
                    user_type: Some("student".to_owned()),
                    other_emails: Vec::new(),
                    picture: None,
                };
                for token in [named, self.cluster.token_for(&minimal)?] {
                    let own = json!({"meeting_name": "John's own"});
                    self.first.with_token(token).post("/api/meeting", own).await?.success()?;
                }
            }
            "Get Meeting Details" => {
                until("the call has statistics", async || {
                    let details = self.third.get(&path).await?.success()?;
                    Ok(details["data"]["live_stats"]["quality_score"].as_f64().filter(|score| *score >= 1.0).map(drop))
                })
                .await?;
            }
            QUALITY_HISTORY => {
                let path = format!("{path}/participants/{}/quality", self.participants[0].id());
                until("the participant has been measured", async || {
                    Ok(self.first.get(&path).await?.success()?["data"]["periods"].get(0).map(drop))
                })
                .await?;
            }
            "Get Chat History" => {
                let message = json!({"message": "Hello everyone!"});
                self.first.post(&format!("{path}/chat"), message).await?.success()?;
            }
            _ => {}
        }
        Ok(())
    }

    /// Checks that node 3 returns what was just written on node 1.
    async fn read_on_node_3(&self, example: &Value, method: Method, path: &str, body: Option<String>) -> Result<()> {
        let title = &example["title"];
        let meeting = format!("/api/meeting/{}", self.id);
        let change = json!({"meeting_description": title}).to_string();
        let written = self.first.send(Method::PATCH, &meeting, Some(change)).await?;
        let revision = written.revision.context("the response to a write has no revision")?;
        written.success()?;
        let response = self.third.ask(method, path, body, Consistency::AtLeast(revision)).await?;
        // The health endpoint is exempt, because its response has no revision.
        let fresh = response.revision >= Some(revision) || path.ends_with("health");
        ensure!(fresh, "{:?} is older than {revision}: {}", response.revision, response.body);
        let actual = check_response(example, response)?;
        let description = &actual["data"]["meeting_description"];
        ensure!(path != meeting || description == title, "node 3 returned {description}, an older state");
        Ok(())
    }

    /// Sends the request of an example to node 1 and, if it only reads, to node 3 too. Returns whether it only reads.
    async fn send(&mut self, example: &Value) -> Result<bool> {
        let title = example["title"].as_str().context("a title")?;
        self.prepare(title).await?;
        let path = example["path"].as_str().context("a path")?;
        let path = path.replace(":meeting_id", &self.id).replace(":id", &self.id);
        let participant = if title == QUALITY_HISTORY { self.participants[0].id() } else { &self.added };
        let path = path.replace(":participant_id", participant);
        let method: Method = example["method"].as_str().context("a method")?.parse()?;
        let mut request = example.get("request").cloned();
        // Replace the example's participant ids with those of our participants.
        if let Some(ids) = request.as_mut().and_then(|request| request.get_mut("participant_ids")) {
            *ids = json!([self.added]);
        }
        let body = request.as_ref().map(Value::to_string);
        let reads = method == Method::GET || title == SEARCH;
        if reads {
            self.read_on_node_3(example, method.clone(), &path, body.clone()).await.context("node 3")?;
        }
        let actual = check_response(example, self.first.send(method, &path, body).await?).context("node 1")?;
        self.update_state(title, request, &actual["data"]).await?;
        Ok(reads)
    }

    async fn update_state(&mut self, title: &str, request: Option<Value>, data: &Value) -> Result<()> {
        match title {
            "Create Meeting" => {
                check_stored(&request.context("a request")?, data)?;
                data["id"].as_str().context("an id")?.clone_into(&mut self.id);
            }
            "Join Meeting" => {
                let meeting = Meeting { id: self.id.clone() };
                let other = self.cluster.token_with_claims(TENANT, "user1", "Somebody Else", "student")?;
                for (node, name, token) in [(1, "John Doe", self.token.clone()), (2, "Somebody Else", other)] {
                    let mut options = self.cluster.participant_options(node, &meeting, name);
                    (options.user_token, options.password) = (Some(token), Some("secure123".to_owned()));
                    self.participants.push(Participant::join(options).await?);
                }
                // A guest, who waits in the waiting room.
                let guest = json!({"participant_name": "Guest", "meeting_password": "secure123"});
                self.cluster.node(2).rest()?.post(&format!("/api/meeting/{}/join", self.id), guest).await?.success()?;
            }
            "Add Participants" => {
                data["added_participants"][0]["id"].as_str().context("an id")?.clone_into(&mut self.added);
            }
            _ => {}
        }
        Ok(())
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn three_nodes_accept_all_examples_of_the_api_contract() -> Result<()> {
    let examples: Vec<Value> = serde_json::from_str(include_str!("../../api/src/openapi/examples.json"))?;
    assert_eq!(examples.len(), ORDER.len());
    let cluster = Cluster::start_with(3, 1, TURN).await?;
    // An administrator may also read the figures of the system.
    let token = cluster.token_with_claims(TENANT, "user_123", "John Doe", ADMIN)?;
    let [first, third] = [1, 3].map(|number| cluster.node(number).rest().map(|rest| rest.with_token(&token)));
    let (first, third) = (first?, third?);
    let mut fixture =
        Fixture { cluster, token, first, third, id: String::new(), added: String::new(), participants: Vec::new() };
    let (mut sent, mut read) = (0, 0);
    for title in ORDER {
        let example = examples.iter().find(|example| example["title"] == title).context("an example")?;
        let reads = fixture.send(example).await.with_context(|| title.to_owned())?;
        (sent, read) = (sent + 1, read + u32::from(reads));
    }
    say(format!(
        "{sent} of {} examples passed on node 1; the {read} that only read passed on node 3 too",
        examples.len()
    ));
    Ok(())
}
