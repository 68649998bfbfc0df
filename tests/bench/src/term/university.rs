//! Everything around the cluster: the calendar, the services that it uses, the users' tokens and the teaching material.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use aws_lc_rs::hmac;
use axum::Router;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use plenary_directory::model::Timestamp;
use plenary_participant::Clip;
use plenary_tests::{Bucket, DEFAULTS, Rest, clip, until};
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::task::JoinSet;

use super::calendar::Calendar;
use super::client::{Client, text};
use super::nodes::Nodes;
use super::receivers::{self, Receiver};
use super::timetable::Timetable;

const WEEK: Duration = Duration::from_hours(7 * 24);

/// Signs the users' tokens.
const ISSUER_SECRET: &str = "the secret of the university's portal";

/// The application id of the learning platform.
const PLATFORM: &str = "moodle";

pub(super) struct University {
    pub(super) timetable: Timetable,
    pub(super) bucket: Bucket,
    pub(super) webhooks: Arc<Receiver>,
    pub(super) callbacks: Arc<Receiver>,
    pub(super) mail: Arc<Receiver>,
    pub(super) platform: Platform,
    /// What a recorded teacher sends.
    pub(super) clip: Arc<Clip>,
    /// The small and the large image from which every slide is made.
    pub(super) images: [Vec<u8>; 2],
    calendar: Calendar,
    first_week: Timestamp,
    /// The URL and the API of each node.
    nodes: Vec<(String, Rest)>,
    _servers: JoinSet<()>,
}

#[derive(Default)]
pub(super) struct Platform {
    /// Receives the callbacks.
    pub(super) url: String,
    /// For BigBlueButton's API.
    pub(super) secret: String,
    /// Reads the platform's meetings through the REST API.
    pub(super) key: String,
}

impl University {
    /// Starts the services and the cluster, and connects them as an administrator would.
    pub(super) async fn open(timetable: Timetable) -> Result<(Self, Nodes)> {
        let folder = tempfile::Builder::new().prefix("plenary-term-").tempdir()?;
        let calendar = Calendar::new(folder.path())?;
        let (bucket, mut servers) = (Bucket::start().await?, JoinSet::new());
        let [webhooks, callbacks, mail] = [(); 3].map(|()| Arc::new(Receiver::default()));
        let portal = Router::new().fallback(receivers::webhook).with_state(Arc::clone(&webhooks));
        let platform = Router::new().fallback(receivers::callback).with_state(Arc::clone(&callbacks));
        let (portal, platform) = (serve(portal, &mut servers).await?, serve(platform, &mut servers).await?);
        let (listener, smtp) = listen().await?;
        servers.spawn(receivers::mail(listener, Arc::clone(&mail)));

        let settings = format!(
            "{DEFAULTS}[[auth.issuers]]\nalgorithm = 'HS256'\nsecret = {ISSUER_SECRET:?}\n\
             [mail]\nsmtp = 'smtp://{smtp}'\nfrom = 'plenary@example.org'\n\
             [webhooks]\nprivate_networks = ['127.0.0.1/32']\nallow_http = true\n{}",
            bucket.settings()
        );
        let mut environment = calendar.environment();
        // Emails need it for their links, which nobody opens.
        environment.push(("PLENARY__HTTP__URL".to_owned(), portal.clone()));
        let nodes = Nodes::start(folder, settings.leak(), environment).await?;

        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let (clips, icons) = (root.join("tests/browser/clips"), root.join("api/web/public/assets"));
        let mut university = Self {
            timetable,
            platform: Platform { url: platform, ..Platform::default() },
            clip: Arc::new(clip(&clips.join("blue.ivf"), &clips.join("tone.opus"))?),
            images: [std::fs::read(icons.join("icon-192.png"))?, std::fs::read(icons.join("icon-512.png"))?],
            // A series starts on a whole minute.
            first_week: Timestamp::from_millis(calendar.now().millis() / 60_000 * 60_000 + 60_000),
            nodes: nodes.interfaces()?,
            calendar,
            bucket,
            webhooks,
            callbacks,
            mail,
            _servers: servers,
        };
        let administrator = university.administrator();
        let events = ["meeting.started", "meeting.ended", "recording.ready"];
        administrator.post("/api/webhooks", json!({"url": portal, "events": events})).await?;
        let secret =
            json!({"name": "Moodle", "application": PLATFORM, "platform": "bigbluebutton", "trust_user_ids": true});
        university.platform.secret = text(&administrator.post("/api/keys", secret).await?, "key")?;
        let key = json!({"name": "Moodle's reports", "application": PLATFORM});
        university.platform.key = text(&administrator.post("/api/keys", key).await?, "key")?;
        Ok((university, nodes))
    }

    /// When the classes of a week begin.
    pub(super) fn start_of(&self, week: u32) -> Timestamp {
        self.first_week.after(WEEK * (week - 1))
    }

    /// Advances the clock, and waits until every node believes it. Until a node has heard that the other clocks have
    /// jumped too, it takes its own for wrong.
    pub(super) async fn advance_to(&self, time: Timestamp) -> Result<()> {
        self.calendar.advance_to(time)?;
        for (_, node) in &self.nodes {
            until("a node has the new time", async || {
                let mut health = node.get("/api/meeting/system/health").await?.success()?;
                let shown: Timestamp = serde_json::from_value(health["data"]["timestamp"].take())?;
                Ok((shown >= time).then_some(()))
            })
            .await?;
        }
        Ok(())
    }

    /// The URLs of the nodes, in the order in which the people of a course try them.
    pub(super) fn urls(&self, course: u32) -> impl Iterator<Item = &str> {
        self.nodes_of(course).map(|(url, _)| url.as_str())
    }

    /// A caller without a token, for a course.
    pub(super) fn client(&self, course: u32) -> Client {
        Client::new(self.nodes_of(course).map(|(_, rest)| rest.clone()).collect())
    }

    /// The people of a course begin at the same node, where the cluster would also place them. Each node gets courses
    /// of every kind.
    fn nodes_of(&self, course: u32) -> impl Iterator<Item = &(String, Rest)> {
        let count = self.nodes.len();
        self.nodes.iter().cycle().skip((course + course / 3) as usize % count).take(count)
    }

    pub(super) fn administrator(&self) -> Client {
        self.client(0).with_token(&self.token("administrator", "admin"))
    }

    /// A user token that is valid for an hour.
    pub(super) fn token(&self, user: &str, user_type: &str) -> String {
        let (email, expiry) = (format!("{user}@example.org"), self.calendar.now().millis() / 1_000 + 3_600);
        let claims = json!({"sub": user, "name": user, "email": email, "user_type": user_type, "exp": expiry});
        let encode = |part: Value| URL_SAFE_NO_PAD.encode(part.to_string());
        let signed = format!("{}.{}", encode(json!({"alg": "HS256", "typ": "JWT"})), encode(claims));
        let signature = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, ISSUER_SECRET.as_bytes()), signed.as_bytes());
        format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature))
    }

    /// The receivers, each with the name of what it receives.
    pub(super) fn receivers(&self) -> [(&'static str, &Receiver); 3] {
        [("webhook event", &*self.webhooks), ("callback", &*self.callbacks), ("email", &*self.mail)]
    }
}

async fn listen() -> Result<(TcpListener, SocketAddr)> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.context("no port for a service")?;
    let address = listener.local_addr()?;
    Ok((listener, address))
}

/// Serves HTTP on loopback, and returns the URL.
async fn serve(router: Router, servers: &mut JoinSet<()>) -> Result<String> {
    let (listener, address) = listen().await?;
    servers.spawn(async move { drop(axum::serve(listener, router).await) });
    Ok(format!("http://{address}"))
}
