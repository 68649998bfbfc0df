//! Emails about webhooks that have stopped working.

use plenary_directory::model::{ADMIN, Person, WebhookId};
use plenary_directory::state::{AttemptResult, DeliveryAttempt, Webhook, WebhookCommand};

use super::*;

const DAY: i64 = 24 * 3_600_000;

fn webhook() -> WebhookId {
    WebhookId::from_uuid(Uuid::from_u128(1))
}

impl Cluster {
    /// A webhook whose receiver has refused an event for a day.
    async fn with_failing_webhook() -> Self {
        let cluster = Self::new(600, usual).await;
        let tenant = new_meeting(Timestamp::default()).tenant;
        let root = Person {
            tenant: tenant.clone(),
            id: "root".parse().expect("an id"),
            name: "Root".to_owned(),
            email: Some("root@example.org".to_owned()),
            user_type: Some(ADMIN.to_owned()),
            other_emails: Vec::new(),
            image: None,
            seen_at: Timestamp::default(),
        };
        cluster.run(Command::UpdatePerson(Arc::new(root))).await;
        let new = Webhook {
            id: webhook(),
            tenant,
            url: "https://app.example/events?token=secret".to_owned(),
            description: "<b>Timetable</b>\r\nBcc: eve@example.org".to_owned(),
            events: None,
            secrets: Vec::new(),
            created_at: Timestamp::default(),
            created_by: None,
            disabled: None,
            failures: 0,
            failing_since: None,
            is_reported: false,
            livekit_key: None,
            paused_until: Timestamp::default(),
            lost: 0,
        };
        cluster.run(Command::Webhook(WebhookCommand::Create(Arc::new(new)))).await;
        cluster.run(Command::StartMeeting { meeting: meeting() }).await;
        for _ in 0..2 {
            cluster.try_event(AttemptResult::Failed { retry_at: Some(Timestamp::default()), pause_until: None }).await;
            cluster.now.fetch_add(DAY, Ordering::SeqCst);
        }
        cluster
    }

    async fn try_event(&self, result: AttemptResult) {
        let delivery = self.directory.read_local().next_deliveries(webhook()).next().expect("an event").1.id;
        let response_text = "<i>no such page</i>".to_owned();
        let attempt =
            DeliveryAttempt { webhook: webhook(), delivery, result, response_status: Some(404), response_text };
        self.run(Command::Webhook(WebhookCommand::Record(vec![attempt]))).await;
    }
}

#[tokio::test]
async fn administrators_get_one_mail_about_a_failing_webhook_although_the_leader_changes() {
    let mut cluster = Cluster::with_failing_webhook().await;
    for node in [1, 2] {
        let mailer = cluster.mailer(node);
        cluster.tasks.spawn(mailer.run(CancellationToken::new()));
    }
    cluster.until_settled().await;
    cluster.leader.store(2, Ordering::SeqCst);
    cluster.try_event(AttemptResult::Failed { retry_at: Some(Timestamp::default()), pause_until: None }).await;
    cluster.invite(&["bob"]).await;
    cluster.until_settled().await;
    let mails = cluster.accepted_for("root");
    let [mail] = &mails[..] else { panic!("one mail and not {mails:?}") };
    // Long lines are folded (RFC 2045 §6.7).
    let text = mail.replace("=\r\n", "").replace("=3D", "=");
    let link = format!("Show the webhook: https://meet.example.org/webhooks#{}", webhook());
    for line in [
        "Subject: Webhook failing: app.example",
        "This webhook has not accepted any event since Sunday, 17 March 2030, 17:46 (UTC).",
        "<b>Timetable</b> Bcc: eve@example.org",
        "<p>&lt;b&gt;Timetable&lt;/b&gt; Bcc: eve@example.org</p>",
        "> HTTP 404: <i>no such page</i>",
        &link,
    ] {
        assert!(text.lines().any(|found| found == line), "{line} in {text}");
    }
    assert!(!text.contains("token=secret"), "{text}");
}

#[tokio::test]
async fn no_warning_is_sent_for_a_recovered_webhook() {
    let cluster = Cluster::with_failing_webhook().await;
    cluster.try_event(AttemptResult::Accepted).await;
    cluster.mailer(1).send_due(&CancellationToken::new()).await;
    let mail = mail_to(&cluster.directory.read_local(), "root").expect("it is kept");
    assert_eq!((mail.status, mail.fault.as_deref()), (MailStatus::Failed, Some("the webhook works again")));
    assert_eq!(cluster.accepted_for("root"), Vec::<String>::new());
}
