//! Verifies the checksum of a call, and reads its parameters.

use std::collections::BTreeMap;
use std::sync::Arc;

use aws_lc_rs::constant_time::verify_slices_are_equal;
use aws_lc_rs::digest::{Context, SHA1_FOR_LEGACY_USE_ONLY, SHA256, SHA384, SHA512};
use plenary_directory::model::{ApiKey, KeyId, MeetingId};
use plenary_directory::state::{Command, PLATFORM_METADATA_BYTES_MAX, State};
use url::form_urlencoded;

use super::callbacks;
use super::failure::Failure;
use super::unknown_secrets::UnknownSecrets;
use crate::app::App;
use crate::balance::queue::Client;
use crate::client_address::ClientAddress;
use crate::features::files::names::hex;
use crate::features::integrations::{Integration, return_url};
use crate::features::platforms::rooms;
use crate::http::caller::count_anonymous;
use crate::http::origin::Site;
use crate::http::queueing::anonymous;

/// The metadata in which Canvas and Moodle name a teacher and their email address. Erasure would not find them there.
const PERSONAL_METADATA: [&str; 2] = ["canvas-recording-ready-user", "bn-recording-status"];

/// A call with a valid checksum.
pub(super) struct Call {
    pub(super) app: App,
    pub(super) site: Site,
    pub(super) integration: Integration,
    /// The cluster's latest state when the call arrived.
    pub(super) state: Arc<State>,
    /// In lower case.
    pub(super) checksum: String,
    parameters: BTreeMap<String, String>,
}

/// A call that was compared only with the secrets that this node knows, which may be outdated.
pub(super) struct Unverified<'n> {
    name: &'n str,
    /// The query without the checksum.
    signed: String,
    checksum: String,
    address: ClientAddress,
    signer: Option<KeyId>,
}

impl<'n> Unverified<'n> {
    pub(super) fn read(app: &App, address: ClientAddress, name: &'n str, query: &str) -> Result<Self, Failure> {
        count_anonymous(app, address)?;
        // Clients encode in different ways, so the query is hashed as it was sent.
        let (checksums, signed): (Vec<&str>, Vec<&str>) =
            query.split('&').partition(|one| one.starts_with("checksum="));
        let checksum = checksums.concat().trim_start_matches("checksum=").to_ascii_lowercase();
        let call = Self { name, signed: signed.join("&"), checksum, address, signer: None };
        let signer = call.signer_in(app, &app.directory().read_local()).map(|key| key.id);
        Ok(Self { signer, ..call })
    }

    pub(super) fn client(&self) -> Client {
        self.signer.map_or_else(|| anonymous(self.address), Client::Key)
    }

    pub(super) async fn verify(self, app: App, site: Site, unknown: &UnknownSecrets) -> Result<Call, Failure> {
        let state = if self.signer.is_some() {
            app.directory().read_linearizable().await?
        } else {
            unknown.catch_up(&app.services.directory).await?;
            app.directory().read_local()
        };
        // A key's secret never changes.
        let key = self.signer.map_or_else(|| self.signer_in(&app, &state), |id| state.key(id)).ok_or_else(|| {
            let message = "the checksum is wrong: the URL was changed, or the platform needs a valid shared secret";
            Failure::new("checksumError", message)
        })?;
        let integration = Integration::new(&app, key, self.address)?;
        let parameters = form_urlencoded::parse(self.signed.as_bytes()).into_owned().collect();
        Ok(Call { app, site, integration, state, checksum: self.checksum, parameters })
    }

    fn signer_in<'s>(&self, app: &App, state: &'s State) -> Option<&'s ApiKey> {
        let find = |query: &str| signer(app, state, &[self.name, query].concat(), &self.checksum);
        // Browsers and Node.js escape apostrophes that a client has signed unescaped.
        let unescaped = self.signed.contains("%27").then(|| self.signed.replace("%27", "'"));
        find(&self.signed).or_else(|| find(&unescaped?))
    }
}

impl Call {
    /// An empty parameter counts as absent.
    pub(super) fn text(&self, name: &str) -> Option<&str> {
        self.parameters.get(name).map(|value| value.trim()).filter(|value| !value.is_empty())
    }

    pub(super) fn required(&self, name: &str, key: &'static str) -> Result<&str, Failure> {
        self.text(name).ok_or_else(|| Failure::new(key, format!("`{name}` is required")))
    }

    /// The items of a comma-separated parameter.
    pub(super) fn items(&self, name: &str) -> impl Iterator<Item = &str> {
        self.text(name).unwrap_or_default().split(',').map(str::trim).filter(|item| !item.is_empty())
    }

    /// Unknown values are refused, since a lock must not be dropped silently.
    pub(super) fn flag(&self, name: &str) -> Result<Option<bool>, Failure> {
        match self.text(name).map(str::to_ascii_lowercase).as_deref() {
            None => Ok(None),
            Some("true" | "1") => Ok(Some(true)),
            Some("false" | "0") => Ok(Some(false)),
            Some(_) => Err(Failure::invalid(name, "must be `true` or `false`")),
        }
    }

    pub(super) fn is_on(&self, name: &str) -> Result<bool, Failure> {
        Ok(self.flag(name)? == Some(true))
    }

    /// Zero and negative numbers mean no limit.
    pub(super) fn limit(&self, name: &str) -> Result<Option<u32>, Failure> {
        let number = self.text(name).map_or(Ok(0), str::parse::<i32>);
        let number = number.map_err(|_| Failure::invalid(name, "must be a whole number"))?;
        Ok((number > 0).then_some(number.unsigned_abs()))
    }

    /// Anything but a web address is ignored. Nextcloud, for one, can send a bare path.
    pub(super) fn return_url(&self) -> Option<String> {
        self.text("logoutURL").and_then(return_url)
    }

    /// The `meta_…` parameters, with their names in lower case and without the prefix.
    pub(super) fn meta(&self) -> impl Iterator<Item = (String, &str)> {
        let all = self.parameters.iter();
        all.filter_map(|(name, value)| Some((name.strip_prefix("meta_")?.to_ascii_lowercase(), value.as_str())))
    }

    /// The metadata to store. Its names become those of XML elements.
    pub(super) fn metadata(&self) -> Result<BTreeMap<String, String>, Failure> {
        let is_kept = |name: &str| {
            name.starts_with(|first: char| first.is_ascii_alphabetic())
                && name.chars().all(|letter| letter.is_ascii_alphanumeric() || matches!(letter, '-' | '_'))
                && callbacks::kind_of(name).is_none()
                && !PERSONAL_METADATA.contains(&name)
        };
        let kept = || self.meta().filter(|(name, _)| is_kept(name));
        if kept().map(|(name, value)| name.len() + value.len()).sum::<usize>() > PLATFORM_METADATA_BYTES_MAX {
            let problem = format!("can have at most {PLATFORM_METADATA_BYTES_MAX} bytes in all");
            return Err(Failure::invalid("meta_…", &problem));
        }
        Ok(kept().map(|(name, value)| (name, value.to_owned())).collect())
    }

    pub(super) fn room(&self) -> Result<&str, Failure> {
        self.required("meetingID", "missingParamMeetingID")
    }

    /// The running meeting of the room.
    pub(super) fn meeting(&self) -> Result<Option<MeetingId>, Failure> {
        Ok(rooms::running(&self.state, &self.integration, self.room()?))
    }

    pub(super) async fn propose(&self, meeting: MeetingId, command: Command) -> Result<(), Failure> {
        self.integration.propose(&self.app, meeting, command).await?;
        Ok(())
    }
}

/// Requests name no key, so this tries the secrets. The length of a checksum tells its algorithm.
fn signer<'s>(app: &App, state: &'s State, signed: &str, checksum: &str) -> Option<&'s ApiKey> {
    let algorithms = [&SHA1_FOR_LEGACY_USE_ONLY, &SHA256, &SHA384, &SHA512];
    let mut start = Context::new(algorithms.into_iter().find(|one| 2 * one.output_len() == checksum.len())?);
    start.update(signed.as_bytes());
    state.platform_keys().find(|key| {
        app.signing_secrets.of_platform(key).is_some_and(|secret| {
            let mut hash = start.clone();
            hash.update(&secret);
            verify_slices_are_equal(hex(hash.finish().as_ref()).as_bytes(), checksum.as_bytes()).is_ok()
        })
    })
}
