//! Signing in with access tokens, against mocks of the identity provider and the mail server.

use axum::Router;
use axum::http::StatusCode;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use lettre::Message;
use serde_json::{Value, json};

use super::encryption::{certificates, serve_mock};
use super::*;

const SECRET: &str = "s3c~ret&=";

/// The expected token request.
const FORM: &str = "grant_type=client_credentials&client_id=app&client_secret=s3c%7Eret%26%3D\
    &scope=https%3A%2F%2Foutlook.office365.com%2F.default";

/// The behaviour of the mocks, and the requests that they have received.
#[derive(Default)]
struct Script {
    /// The `expires_in` of tokens.
    lifetime: Value,
    /// The number of tokens so far. They are called `token1`, `token2` and so on.
    issued: usize,
    /// The number of tokens, counted from `token1`, that the mail server refuses.
    revoked: usize,
    /// Whether the mail server refuses tokens with a challenge, as Google does.
    challenges: bool,
    /// Whether the mail server supports only passwords.
    lacks_oauth: bool,
    /// The decoded responses with which clients signed in.
    logins: Vec<String>,
}

impl Script {
    fn token_response(&mut self, form: &str) -> (StatusCode, String) {
        if form != FORM {
            let description = "AADSTS7000215: Invalid client secret 'wrong-secret' provided.\r\nTrace ID: 1";
            return (
                StatusCode::UNAUTHORIZED,
                json!({"error": "invalid_client", "error_description": description}).to_string(),
            );
        }
        self.issued += 1;
        (
            StatusCode::OK,
            json!({"access_token": format!("token{}", self.issued), "expires_in": self.lifetime}).to_string(),
        )
    }

    fn reply(&mut self, line: &str) -> Option<&'static str> {
        const REFUSED: &str = "535 5.7.3 Authentication unsuccessful";
        if line.starts_with("EHLO") {
            return Some(if self.lacks_oauth {
                "250-mail\r\n250 AUTH LOGIN"
            } else {
                "250-mail\r\n250 AUTH LOGIN XOAUTH2"
            });
        }
        if line.is_empty() {
            return Some(REFUSED);
        }
        let login = String::from_utf8(STANDARD.decode(line.strip_prefix("AUTH XOAUTH2 ")?).ok()?).ok()?;
        let is_valid = (self.revoked + 1..=self.issued).any(|n| login.ends_with(&format!("Bearer token{n}\x01\x01")));
        self.logins.push(login);
        Some(match (is_valid, self.challenges) {
            (true, _) => "235 2.7.0 Authentication successful",
            (false, true) => "334 eyJzdGF0dXMiOiI0MDEifQ==",
            (false, false) => REFUSED,
        })
    }
}

struct Scene {
    script: Arc<Mutex<Script>>,
    mail_server: Arc<Mock>,
    delivery: Delivery,
    _tasks: JoinSet<()>,
}

impl Scene {
    /// Sets up the mocks. `change` modifies an otherwise working configuration.
    #[expect(clippy::disallowed_methods, reason = "a test's own server")]
    async fn new(lifetime: Value, change: impl FnOnce(&mut config::Mail)) -> Self {
        let (script, mut tasks) = (Arc::new(Mutex::new(Script { lifetime, ..Script::default() })), JoinSet::new());
        let (for_tokens, for_mail) = (Arc::clone(&script), Arc::clone(&script));
        let issue = move |form: String| std::future::ready(for_tokens.lock().token_response(&form));
        let provider = Router::new().route("/token", axum::routing::post(issue));
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let token_url = format!("http://{}/token", listener.local_addr().expect("it is bound"));
        tasks.spawn(async move { axum::serve(listener, provider).await.expect("it serves") });

        let mail_server = Mock::new(Box::new(move |line| for_mail.lock().reply(line).map(str::to_owned)));
        let (certificate, key, authority) = certificates();
        let port = serve_mock(&mut tasks, Arc::clone(&mail_server), certificate, key).await;
        let (client_id, secret) = ("app".to_owned(), config::Secret(SECRET.to_owned()));
        let mut mail = config::Mail {
            smtp: config::Secret(format!("smtps://localhost:{port}")),
            from: "Plenary <plenary@example.org>".to_owned(),
            oauth: config::OAuth { token_url, client_id, secret, ..config::OAuth::default() },
            ..config::Mail::default()
        };
        change(&mut mail);
        let server = transport(&mail).expect("a good configuration").trusting(move || vec![authority.clone()]);
        Self { script, mail_server, delivery: Delivery::new(server), _tasks: tasks }
    }

    /// Sends an email over a new connection. The error is the text shown to administrators.
    async fn send(&mut self) -> Result<(), String> {
        let address = || "ada@example.org".parse().expect("an address");
        let message = Message::builder().from(address()).to(address()).body(String::new()).expect("a message");
        let sent = self.delivery.send(&message).await;
        self.delivery.close().await;
        sent.map_err(|failure| {
            let Failure::Refused(refusal) = failure else { panic!("{failure:?}") };
            assert_eq!(refusal.meaning(), Meaning::NoMail, "no mail is given up for {refusal}");
            refusal.to_string()
        })
    }
}

#[tokio::test]
async fn a_token_is_used_until_it_expires_soon() {
    for (lifetime, tokens) in [(json!(3599), 1), (json!("3599"), 1), (json!(200), 2), (Value::Null, 2)] {
        let mut scene = Scene::new(lifetime.clone(), |_| ()).await;
        assert_eq!((scene.send().await, scene.send().await), (Ok(()), Ok(())));
        let logins = [1, tokens].map(|n| format!("user=plenary@example.org\x01auth=Bearer token{n}\x01\x01"));
        assert_eq!(scene.script.lock().logins, logins, "{lifetime}");
        assert_eq!(scene.mail_server.accepted.lock().len(), 2);
    }
}

#[tokio::test]
async fn the_url_can_name_another_mailbox_than_the_sender() {
    let named = |mail: &mut config::Mail| mail.smtp.0 = mail.smtp.0.replace("://", "://office@example.org@");
    let mut scene = Scene::new(json!(3599), named).await;
    assert_eq!(scene.send().await, Ok(()));
    assert!(scene.script.lock().logins[0].starts_with("user=office@example.org\x01"));
}

#[tokio::test]
async fn a_refused_token_is_replaced_once() {
    for challenges in [false, true] {
        let mut scene = Scene::new(json!(3599), |_| ()).await;
        scene.script.lock().challenges = challenges;
        assert_eq!(scene.send().await, Ok(()));
        scene.script.lock().revoked = 1;
        assert_eq!(scene.send().await, Ok(()));
        scene.script.lock().revoked = 100;
        let refused = scene.send().await.expect_err("no token is valid");
        assert!(refused.contains("refused the access token") && refused.contains("535 5.7.3"), "{refused}");
        assert_eq!(scene.script.lock().issued, 3);
    }
}

#[tokio::test]
async fn errors_name_their_cause_and_no_secret() {
    let mut scene = Scene::new(json!(3599), |mail| "wrong-secret".clone_into(&mut mail.oauth.secret.0)).await;
    let expected =
        "`mail.oauth` got no access token: invalid_client: AADSTS7000215: Invalid client secret '…' provided.";
    assert_eq!(scene.send().await, Err(expected.to_owned()));

    let mut scene = Scene::new(json!(3599), |mail| mail.oauth.token_url.push_str("/authorize")).await;
    let refused = scene.send().await.expect_err("no token endpoint");
    assert!(refused.contains("404") && refused.contains("`token_url`"), "{refused}");

    let mut scene = Scene::new(json!(3599), |_| ()).await;
    scene.script.lock().lacks_oauth = true;
    let refused = scene.send().await.expect_err("only passwords");
    assert!(refused.contains("does not offer XOAUTH2"), "{refused}");
}
