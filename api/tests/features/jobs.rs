//! What administrators see of background jobs, and "retry all".

use axum::http::StatusCode;
use plenary_directory::directory::Directory as _;
use plenary_directory::model::{MailStatus, NodeId, Timestamp};
use plenary_directory::state::{
    AttemptResult, Command, DeliveryAttempt, Job, JobCommand, Queue, State, WebhookCommand,
};
use serde_json::{Value, json};

use crate::support::World;
use crate::support::campus::{as_admin, succeed, text};

const NEVER: Timestamp = Timestamp::from_millis(1 << 45);

async fn propose(world: &World, command: Command) {
    world.directory.propose(None, command).await.expect("possible");
}

fn queue(queues: &Value, name: &str) -> Value {
    queues.as_array().expect("a list").iter().find(|one| one["queue"] == name).expect("it is listed").clone()
}

/// The numbers of waiting, retrying and failed jobs.
fn counts(queues: &Value, name: &str) -> [u64; 3] {
    ["waiting", "retrying", "failed"].map(|field| queue(queues, name)[field].as_u64().expect("a number"))
}

#[tokio::test]
async fn a_tenant_sees_and_retries_only_its_own_jobs_and_the_operator_all() {
    let (world, mut jobs) = (World::new(), Vec::new());
    for tenant in ["campus_123", "elsewhere"] {
        let meeting = world.meeting(&world.token_of("ada", tenant), &json!({"meeting_name": "M"})).await;
        jobs.push(Job { queue: Queue::Archives, meeting: meeting.parse().expect("an id"), item: 0 });
    }
    let (faulty_node, cause) = (None, "the bucket is away".to_owned());
    for _ in 0..3 {
        let postpone = JobCommand::Postpone { jobs: jobs.clone(), epoch: None, faulty_node, cause: cause.clone() };
        propose(&world, Command::Job(postpone)).await;
    }
    propose(&world, Command::Job(JobCommand::Bar { queue: Queue::Composites, node: NodeId::new(1), cause })).await;

    let own = as_admin(&world, "GET", "jobs", Value::Null).await;
    assert_eq!((counts(&own, "archives"), &queue(&own, "composites")["barred_nodes"]), ([1, 1, 0], &json!([])));
    assert_eq!(queue(&own, "archives")["problem"], "the bucket is away");
    let operator = world.token_with("root", "default", Some("admin"));
    let all = succeed(&world, "GET", "jobs?all_tenants=true", Some(&operator), Value::Null).await;
    assert_eq!(counts(&all, "archives"), [2, 2, 0]);
    assert_eq!(queue(&all, "composites")["barred_nodes"][0]["node_id"], 1);
    let (admin, everything) = (world.token_with("root", "campus_123", Some("admin")), json!({"all_tenants": true}));
    for (method, path, body) in
        [("GET", "/api/jobs?all_tenants=true", None), ("POST", "/api/jobs/retry", Some(&everything))]
    {
        assert_eq!(world.ask(method, path, Some(&admin), body).await.status, StatusCode::FORBIDDEN);
    }

    let are_due = |state: &State| [0, 1].map(|at| state.is_job_due(jobs[at], state.now()));
    as_admin(&world, "POST", "jobs/retry", json!({"queue": "archives"})).await;
    assert_eq!(are_due(&world.directory.read_local()), [true, false]);
    assert_eq!(as_admin(&world, "GET", "audit?user_id=root", Value::Null).await[0]["action"], "jobs.retry");
    succeed(&world, "POST", "jobs/retry", Some(&operator), everything).await;
    assert_eq!(are_due(&world.directory.read_local()), [true, true]);
}

#[tokio::test]
async fn retrying_replays_abandoned_events_but_those_of_a_disabled_webhook_are_no_backlog() {
    let world = World::new();
    let webhook = text(&as_admin(&world, "POST", "webhooks", json!({"url": "https://app.example.org/"})).await["id"]);
    for retry_at in [None, Some(NEVER)] {
        as_admin(&world, "POST", &format!("webhooks/{webhook}/test"), Value::Null).await;
        let state = world.directory.read_local();
        let (_, next) = state.next_deliveries(webhook.parse().expect("an id")).next().expect("the event");
        let (result, response_text) = (AttemptResult::Failed { retry_at, pause_until: None }, "Ada".to_owned());
        let attempt = DeliveryAttempt {
            webhook: next.webhook,
            delivery: next.id,
            result,
            response_status: Some(500),
            response_text,
        };
        propose(&world, Command::Webhook(WebhookCommand::Record(vec![attempt]))).await;
    }
    let queues = as_admin(&world, "GET", "jobs", Value::Null).await;
    assert_eq!(counts(&queues, "webhooks"), [1, 1, 1]);
    assert_eq!(queue(&queues, "webhooks")["problem"], format!("{webhook}: the answer was 500"));
    let [waiting, _, failed] = counts(&as_admin(&world, "POST", "jobs/retry", Value::Null).await, "webhooks");
    assert_eq!((waiting, failed), (2, 0));
    as_admin(&world, "PATCH", &format!("webhooks/{webhook}"), json!({"is_enabled": false})).await;
    assert_eq!(counts(&as_admin(&world, "GET", "jobs", Value::Null).await, "webhooks"), [0; 3]);
}

#[tokio::test]
async fn retrying_sends_deferred_emails_but_not_refused_ones() {
    let world = World::new();
    let (meeting, host) =
        (world.meeting(&world.token("host"), &json!({"meeting_name": "M"})).await, world.token("host"));
    let people = json!({"participants": ["a@example.org", "b@example.org", "c@example.org"], "send_invitation": true});
    succeed(&world, "POST", &format!("meeting/{meeting}/participants"), Some(&host), people).await;
    let state = world.directory.read_local();
    let (tenant, deferred) = ("campus_123".parse().expect("a tenant"), Some(state.now()));
    let results =
        [(MailStatus::Failed, None), (MailStatus::Failed, deferred), (MailStatus::Waiting { until: NEVER }, deferred)];
    for (mail, (status, refused_since)) in state.mails(&tenant).map(|one| one.id).zip(results) {
        let fault = Some("450 try later".to_owned());
        propose(&world, Command::RecordMailAttempt { mail, status, fault, refused_since, pause: None }).await;
    }
    assert_eq!(counts(&as_admin(&world, "GET", "jobs", Value::Null).await, "mail"), [1, 1, 1]);
    assert_eq!(counts(&as_admin(&world, "POST", "jobs/retry", Value::Null).await, "mail"), [2, 2, 0]);
}

#[tokio::test]
async fn an_older_cluster_lists_its_queues_but_refuses_to_retry() {
    let world = World::at_cluster_version(5).await;
    assert_eq!(counts(&as_admin(&world, "GET", "jobs", Value::Null).await, "composites"), [0; 3]);
    let admin = world.token_with("root", "campus_123", Some("admin"));
    assert_eq!(world.ask("POST", "/api/jobs/retry", Some(&admin), None).await.status, StatusCode::CONFLICT);
}
