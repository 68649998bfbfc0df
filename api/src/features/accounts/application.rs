//! The fields that make a new API key that of an application or a learning platform.

use plenary_directory::model::{ADMIN, ApiKey, LtiRegistration, LtiRole, Platform, TenantId, UserId};
use plenary_directory::state::Rejection;
use schemars::JsonSchema;
use serde::Serialize;
use url::Url;

use crate::app::App;
use crate::http::fields::Fields;
use crate::http::problem::{Code, Problem};

/// Canvas has a deployment for each account or course that installs a tool.
const DEPLOYMENTS_MAX: usize = 50;

const HOST_ROLES: [(&str, LtiRole); 6] = [
    ("instructor", LtiRole::Instructor),
    ("teaching_assistant", LtiRole::TeachingAssistant),
    ("content_developer", LtiRole::ContentDeveloper),
    ("administrator", LtiRole::Administrator),
    ("institution_instructor", LtiRole::InstitutionInstructor),
    ("institution_administrator", LtiRole::InstitutionAdministrator),
];

/// The protocol of a learning platform.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum PlatformName {
    BigBlueButton,
    Lti,
}

impl From<&Platform> for PlatformName {
    fn from(platform: &Platform) -> Self {
        match platform {
            Platform::BigBlueButton { .. } => Self::BigBlueButton,
            Platform::Lti(_) => Self::Lti,
        }
    }
}

pub(super) struct Application {
    /// The user that all keys of the application act as.
    pub(super) user: UserId,
    pub(super) platform: Option<PlatformName>,
    pub(super) lti: Option<LtiRegistration>,
    pub(super) trusts_user_ids: bool,
    pub(super) has_lasting_links: bool,
}

impl Application {
    /// `user` and `user_type` are the key's other fields.
    pub(super) fn read(fields: &mut Fields<'_>, user: Option<&UserId>, user_type: Option<&str>) -> Option<Self> {
        fields.about(
            "application",
            "A short id, such as `moodle`, which lets the key make join links. Keys with the same id share their \
             users and meetings, so give it to a key's replacement too.",
        );
        fields.about("platform", "Makes this the key of a learning platform, which the REST API does not accept.");
        fields.about("lti", "The platform's details, if `platform` is `lti`.");
        let trust_user_ids = read_trust(fields);
        fields.about(
            "lasting_links",
            "Whether a `bigbluebutton` platform's links to published recordings keep playing, even if the policy \
             forbids public links. Default: false.",
        );
        let has_lasting_links = fields.boolean("lasting_links") == Some(true);
        let name = fields.text("application", 1..=40);
        let names = [("bigbluebutton", PlatformName::BigBlueButton), ("lti", PlatformName::Lti)];
        let (platform, lti) = (fields.choice("platform", &names), fields.object("lti", read_registration));
        let application = name.as_ref().and_then(|name| UserId::of_integration(&name.to_lowercase()));
        let (field, message) = if name.is_some() && application.is_none() {
            ("application", "`application` may contain only the letters a to z, digits, dots, hyphens and underscores")
        } else if user.is_some_and(|user| name.is_some() || user.integration_name().is_some()) {
            ("user_id", "an application's key acts as that application: send `application` without `user_id`")
        } else if name.is_some() && user_type == Some(ADMIN) {
            ("user_type", "an application's key can't be an administrator: create a second key for administration")
        } else if name.is_none() && platform.is_some() {
            ("application", "a platform's key needs `application`, such as `moodle`")
        } else if lti.is_some() != (platform == Some(PlatformName::Lti)) {
            ("lti", "send `lti` if, and only if, `platform` is `lti`")
        } else if trust_user_ids == Some(false) && platform != Some(PlatformName::BigBlueButton) {
            ("trust_user_ids", "`trust_user_ids` applies only if `platform` is `bigbluebutton`")
        } else if has_lasting_links && platform != Some(PlatformName::BigBlueButton) {
            ("lasting_links", "`lasting_links` applies only if `platform` is `bigbluebutton`")
        } else {
            let trusts_user_ids = trust_user_ids == Some(true);
            return Some(Self { user: application?, platform, lti: lti.flatten(), trusts_user_ids, has_lasting_links });
        };
        fields.add_error(field, "not_allowed", message);
        None
    }

    /// Adds the default roles to a registration. Refuses a second role for the application, and a registration that would
    /// take another's launches or whose keys the nodes may not fetch.
    pub(super) async fn complete(
        &mut self,
        app: &App,
        tenant: &TenantId,
        user_type: Option<&str>,
    ) -> Result<(), Problem> {
        let state = app.directory().read_linearizable().await?;
        if state.keys_of(tenant, &self.user).any(|key| key.user_type.as_deref() != user_type) {
            let message = "all keys of an application need the same `user_type`: send that, or revoke the others first";
            return Err(Problem::of_field(Code::Conflict, "user_type", "not_allowed", message));
        }
        let Some(lti) = &mut self.lti else { return Ok(()) };
        if state.cluster_version() < 6 {
            if lti.is_pending() {
                return Err(Rejection::NotSupportedYet.into());
            }
            // That is what a registration without roles means.
            if lti.host_roles == [LtiRole::Instructor] {
                lti.host_roles.clear();
            }
        } else if lti.host_roles.is_empty() {
            // A replacement must not make new hosts.
            let earlier = state.keys_of(tenant, &self.user).filter_map(ApiKey::lti).last();
            lti.host_roles = earlier.map_or_else(|| vec![LtiRole::Instructor], |earlier| earlier.host_roles.clone());
            lti.has_confirmed_roles = earlier.is_some_and(|earlier| earlier.has_confirmed_roles);
        }
        if lti.is_pending() {
            return Ok(());
        }
        if state.is_registered_by_another(tenant, &self.user, lti) {
            let message = "another application has registered this deployment: revoke that registration first";
            return Err(Problem::of_field(Code::Conflict, "lti.deployment_ids", "not_allowed", message));
        }
        let url = Url::parse(&lti.jwks_url).map_err(|_| Problem::internal())?;
        app.settings.receivers.check(&url).map_err(|reason| {
            Problem::of_field(Code::ValidationFailed, "lti.jwks_url", "not_allowed", format!("`jwks_url` {reason}"))
        })
    }
}

pub(super) fn read_trust(fields: &mut Fields<'_>) -> Option<bool> {
    fields.about(
        "trust_user_ids",
        "Whether everyone with a `userID` is known to a `bigbluebutton` platform, as in Moodle and Canvas, and so skips \
         the waiting room. If not, only moderators and viewers with `guest=false` do. Default: false.",
    );
    fields.boolean("trust_user_ids")
}

pub(super) fn read_host_roles(fields: &mut Fields<'_>) -> Option<Vec<LtiRole>> {
    fields.about(
        "host_roles",
        "The roles that host. Default: those of the application's latest registration, or else `instructor`.",
    );
    let host_roles = fields.choices("host_roles", &HOST_ROLES);
    if host_roles.as_ref().is_some_and(Vec::is_empty) {
        fields.add_error("host_roles", "out_of_range", "`host_roles` needs a role, or nobody could start a meeting");
    }
    host_roles
}

fn read_registration(fields: &mut Fields<'_>) -> Option<LtiRegistration> {
    fields.about(
        "dynamic",
        "The platform registers itself, so the other details are left out. `key` is then the URL to enter there. It \
         works once, for a day.",
    );
    let pending = LtiRegistration::default().with_host_roles(read_host_roles(fields).unwrap_or_default());
    if fields.boolean("dynamic") == Some(true) {
        return Some(pending);
    }
    fields.about("issuer", "The platform's id, exactly as in the claim `iss`.");
    fields.about("client_id", "The id that the platform has given to Plenary.");
    fields.about("deployment_ids", "The deployments that may launch; `*` stands for all.");
    fields.about("authorization_url", "The platform's OpenID Connect authentication endpoint.");
    fields.about("jwks_url", "The URL of the platform's public keys.");
    let [issuer, client_id] = ["issuer", "client_id"].map(|name| {
        let text = fields.foreign_id(name, 1..=255);
        fields.require(name, text)
    });
    let [authorization_url, jwks_url] = ["authorization_url", "jwks_url"].map(|name| {
        let text = fields.text(name, 1..=1_000);
        let is_web = |text: &String| Url::parse(text).is_ok_and(|url| matches!(url.scheme(), "http" | "https"));
        if !text.iter().all(is_web) {
            fields.add_error(name, "malformed", format!("`{name}` must be a URL that begins with https://"));
        }
        fields.require(name, text)
    });
    let deployments = fields.texts("deployment_ids", DEPLOYMENTS_MAX, 1..=255).filter(|ids| !ids.is_empty());
    if deployments.iter().flatten().any(|id| !id.is_ascii()) {
        fields.add_error("deployment_ids", "malformed", "a deployment id has only ASCII characters: copy it again");
    }
    Some(LtiRegistration {
        deployment_ids: fields.require("deployment_ids", deployments)?,
        issuer: issuer?,
        client_id: client_id?,
        authorization_url: authorization_url?,
        jwks_url: jwks_url?,
        ..pending
    })
}
