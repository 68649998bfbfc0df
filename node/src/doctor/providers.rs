//! Checks the identity providers for single sign-on and tokens: reads what they publish, but signs nobody in.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use futures_util::future::join_all;
use plenary_api::auth::{Provider, SamlProvider};
use plenary_directory::clock::Clock;
use plenary_directory::model::Timestamp;
use tokio::join;
use x509_parser::parse_x509_certificate;

use super::answer_in_time;
use super::finding::Finding;
use crate::config::{Config, Issuer};
use crate::features::accounts;

const CHECK: &str = "single_sign_on";
const AFFECTED: &str = "its users can't sign in on this node; built-in accounts can";

/// How many days before its last certificate expires a provider is reported.
const NOTICE_DAYS: i64 = 30;

pub(super) async fn check(config: &Config, now: Timestamp) -> Vec<Finding> {
    // Loading the configuration has already reported invalid settings.
    let open_id = accounts::providers(&config.auth, &Clock::system()).unwrap_or_default();
    let saml = accounts::saml::providers(config).unwrap_or_default();
    let (open_id, saml) = join!(
        join_all(open_id.iter().map(|provider| check_open_id(provider))),
        join_all(saml.iter().map(|provider| check_saml(provider, now))),
    );
    let refusals = config.auth.issuers.iter().filter_map(Issuer::refusal);
    let refusals =
        refusals.map(|problem| Finding::from_message("issuers", &problem, "requests with these tokens get 401"));
    [open_id, saml, refusals.collect()].concat()
}

async fn check_open_id(provider: &Provider) -> Finding {
    let issuer = provider.issuer();
    match answer_in_time(provider.check()).await {
        Ok(()) => Finding::ok(CHECK, format!("{issuer} publishes its configuration and its keys")),
        Err(error) => {
            let fix = "correct `issuer` in `auth.issuers`, or allow this machine to connect to the provider";
            Finding::problem(CHECK, format!("{issuer} can't be used: {error}"), AFFECTED, fix)
        }
    }
}

async fn check_saml(provider: &SamlProvider, now: Timestamp) -> Finding {
    let source = provider.issuer();
    match answer_in_time(async { Ok(provider.metadata(now).await) }).await {
        Ok(Ok(metadata)) => judge_certificates(&metadata.entity_id, &metadata.certificates, now),
        Ok(Err(failure)) => Finding::problem(CHECK, format!("{source}: {}", failure.problem), AFFECTED, failure.fix),
        Err(late) => {
            let fix = "correct `metadata` in `auth.saml`, or allow this machine to connect to the provider";
            Finding::problem(CHECK, format!("{source}: {late}"), AFFECTED, fix)
        }
    }
}

/// Sign-ins ignore the dates of certificates, but a provider changes its key when its certificate expires.
fn judge_certificates(entity: &str, certificates: &[String], now: Timestamp) -> Finding {
    let expiry = |certificate: &String| {
        let der = STANDARD.decode(certificate).ok()?;
        let (_, parsed) = parse_x509_certificate(&der).ok()?;
        Some(parsed.validity().not_after.timestamp())
    };
    let days_left = certificates.iter().filter_map(expiry).max().map(|last| (last - now.millis() / 1000) / 86_400);
    if days_left.is_none_or(|days| days >= NOTICE_DAYS) {
        return Finding::ok(CHECK, format!("the metadata of {entity} has a sign-in page and a signing certificate"));
    }
    Finding::warning(
        CHECK,
        format!("all signing certificates of {entity} have expired or expire within {NOTICE_DAYS} days"),
        "its users can't sign in once it signs with a key that is not in the metadata",
        "add the next certificate at the provider; if `metadata` in `auth.saml` is a file, replace it on every node",
    )
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, KeyPair, date_time_ymd};

    use super::*;
    use crate::config::Saml;
    use crate::doctor::finding::assert_faults;

    /// 1 January 2030.
    const NOW: Timestamp = Timestamp::from_millis(1_893_456_000_000);

    fn expiring(month: u8) -> String {
        let mut params = CertificateParams::default();
        params.not_after = date_time_ymd(2030, month, 15);
        STANDARD.encode(params.self_signed(&KeyPair::generate().unwrap()).unwrap().der())
    }

    #[test]
    fn a_certificate_that_expires_soon_needs_a_successor() {
        assert_faults(&[judge_certificates("school", &[expiring(1)], NOW)], &["Warning…school…replace it"]);
        assert_faults(&[judge_certificates("school", &[expiring(1), expiring(6)], NOW)], &[]);
    }

    #[tokio::test]
    async fn published_keys_without_issuer_or_audience_are_a_problem() {
        for (issuer, audience, expected) in [
            ("", "", &["Problem issuers…keys.json…set `issuer`…and `audience`"][..]),
            ("school", "", &["Problem issuers…keys.json…set `audience`"]),
            ("", "plenary", &["Problem issuers…keys.json…set `issuer`"]),
            ("school", "plenary", &[]),
        ] {
            let [jwks, issuer, audience] = ["keys.json", issuer, audience].map(str::to_owned);
            let mut config = Config::default();
            config.auth.issuers = vec![Issuer { jwks, issuer, audience, ..Issuer::default() }];
            assert_faults(&check(&config, NOW).await, expected);
        }
    }

    #[tokio::test]
    async fn missing_metadata_is_a_problem() {
        let mut config = Config::default();
        config.http.url = "https://meet.example.org".to_owned();
        let (metadata, label) = ("no-such-metadata.xml".to_owned(), "School".to_owned());
        config.auth.saml = vec![Saml { metadata, label, ..Saml::default() }];
        assert_faults(&check(&config, NOW).await, &["Problem single_sign_on…no-such-metadata.xml…`auth.saml`"]);
    }
}
