//! The server under test, with its users, their clients and a virtual clock.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use plenary_api::settings::Limits;
use plenary_directory::clock::Clock;
use plenary_directory::model::Timestamp;
use serde_json::{Value, json};

use super::Outcome;
use super::clients::Client;
use super::facts::{Facts, Kind, Person, Secret};
use super::node::Node;
use super::steps::Step;
use crate::features::profiles::mock_provider::MockProvider;
use crate::lti::platform::MockPlatform;
use crate::support::World;
use crate::support::applications::{PORTAL, signed, with_applications};
use crate::support::campus::Campus;
use crate::support::telephone::numbers;

pub(crate) const TENANT: &str = "campus_123";
pub(crate) const SITE: &str = "https://meet.example.org";

pub(crate) struct School {
    pub(crate) facts: Facts,
    pub(crate) node: Node,
    /// Probes use this copy of the node, so that no client notices them.
    pub(crate) copy: Node,
    pub(crate) clients: Vec<Client>,
    pub(crate) campus: Option<Campus>,
    pub(crate) provider: Arc<MockProvider>,
    /// The token of an administrator who takes no part in meetings, and their LiveKit key.
    pub(crate) operator: String,
    pub(crate) livekit_key: Value,
    /// The key of the application that owns the meetings, if one does.
    pub(crate) application_key: Value,
    pub(crate) lti: Arc<MockPlatform>,
    pub(crate) played: Vec<Step>,
    millis: Arc<AtomicI64>,
}

pub(crate) fn external_token(id: &str, address: &str, user_type: &str) -> String {
    signed(PORTAL, json!({"sub": id, "name": "Someone", "email": address, "user_type": user_type}))
}

impl School {
    pub(crate) async fn new(kind: Kind) -> Outcome<Self> {
        let millis = Arc::new(AtomicI64::new(Clock::system().now().millis()));
        let (time, provider) = (Arc::clone(&millis), MockProvider::new("https://id.example.org"));
        let clock = Clock::from_fn(move || Timestamp::from_millis(time.load(Ordering::Relaxed)));
        let (mut world, mut copy) = (with_applications(World::new()), World::new());
        world.settings.limits = Limits::NONE;
        world.settings.sends_mails = true;
        world.settings.telephone_numbers = numbers();
        world.settings.url = Some(SITE.to_owned());
        world.settings.providers = std::iter::once(provider.registered()).collect();
        let lti = MockPlatform::new("https://lms.example.org");
        world.settings.platform_client = Some(Arc::clone(&lti) as _);
        copy.settings = world.settings.clone();
        copy.services.storage = Arc::clone(&world.services.storage);
        let operator = external_token("operator", "operator@example.org", "admin");
        let (node, copy) = (Node::new(world, clock.clone()).await, Node::new(copy, clock).await);
        let livekit_key = node.post("livekit/keys", &operator, json!({"name": "App"})).await?;
        let users = [
            (Person::Host, "principal"),
            (Person::Admin, "admin"),
            (Person::Member, "teacher"),
            (Person::ExternalAdmin, "admin"),
            (Person::External, "student"),
        ];
        let (facts, clients, played) =
            (Facts { kind, user_types: users.into(), ..Facts::default() }, Vec::new(), Vec::new());
        let mut school = Self {
            facts,
            node,
            copy,
            clients,
            campus: None,
            provider,
            operator,
            livekit_key,
            application_key: Value::Null,
            lti,
            played,
            millis,
        };
        school.facts.issue(Person::Stranger, Secret::None, "");
        for (who, _) in users {
            school.sign_in(who).await?;
        }
        if kind.is_application() {
            school.create_application_key().await?;
        }
        school.create_meeting().await?;
        Ok(school)
    }

    /// Takes a step, and checks everything.
    pub(crate) async fn play(&mut self, step: Step) -> Outcome {
        self.take(step).await?;
        Box::pin(self.probe(step)).await.map_err(|difference| self.explain(&difference))
    }

    pub(crate) fn explain(&self, difference: &str) -> String {
        format!("{difference}\n  after {} steps: {:?}", self.played.len(), self.played)
    }

    pub(crate) fn advance(&self, seconds: i64) {
        self.millis.fetch_add(seconds * 1_000, Ordering::Relaxed);
    }

    /// Lets more time pass. Room tokens are renewed and links to files dropped, so that expiry hides no fault.
    pub(crate) fn skip(&mut self, seconds: i64) {
        self.advance(seconds);
        self.facts.credentials.retain(|one| !matches!(one.secret, Secret::FileLink(..) | Secret::TrackLink));
        let World { tokens, services, .. } = self.node.world();
        for one in &mut self.facts.credentials {
            if matches!(one.secret, Secret::RoomToken(_) | Secret::DeviceToken(_) | Secret::ViewerToken(_)) {
                one.text = tokens.issue_room(&tokens.verify_room(&one.text).unwrap(), services.clock.now()).unwrap();
            }
        }
    }

    /// A person's user token or join link, or else their room token.
    pub(crate) fn token(&self, who: Person) -> &str {
        let in_meeting = if who.is_linked() { Secret::JoinLink } else { Secret::RoomToken };
        let secret = if who.has_token() { Secret::UserToken } else { in_meeting(self.facts.current()) };
        &self.facts.newest(who, secret).unwrap().text
    }

    pub(crate) fn path(&self, rest: &str) -> String {
        format!("meeting/{}{rest}", self.facts.meeting().id)
    }

    /// Sends a request about the current meeting.
    pub(crate) async fn by(&self, who: Person, method: &str, path: &str, body: Value) -> Outcome<Value> {
        self.node.ask(method, &self.path(path), self.token(who), body).await
    }

    pub(crate) async fn by_host(&self, method: &str, path: &str, body: Value) -> Outcome<Value> {
        self.by(self.facts.creator(), method, path, body).await
    }

    pub(crate) async fn by_operator(&self, method: &str, path: &str, body: Value) -> Outcome<Value> {
        self.node.ask(method, path, &self.operator, body).await
    }
}
