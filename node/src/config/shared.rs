//! The list of the settings that must be the same on every node. The sample file marks them with `(shared)`.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::{Claims, Config, Issuer};

/// One setting of a configuration.
pub(super) struct Setting {
    pub(super) value: Value,
    /// Copies the setting from the second configuration to the first.
    pub(super) copy: fn(&mut Config, &Config),
}

/// Lists keys with their values. A key is the path of its field; `=> value` replaces the field's value.
macro_rules! settings {
    ($config:ident: $($first:ident $(.$rest:ident)* $(=> $value:expr)?,)+) => {
        BTreeMap::from([$((
            concat!(stringify!($first) $(, ".", stringify!($rest))*),
            Setting {
                value: settings!(@value $config.$first$(.$rest)* $(, $value)?),
                copy: |to, from| to.$first$(.$rest)*.clone_from(&from.$first$(.$rest)*),
            },
        ),)+])
    };
    (@value $field:expr) => { json!($field) };
    (@value $field:expr, $value:expr) => { json!($value) };
}
pub(super) use settings;

impl Config {
    /// The shared settings by key, including secrets. Different spellings of a value give the same result. Releases
    /// compare these values with each other, so the form of a value must not change.
    pub(crate) fn shared_settings(&self) -> BTreeMap<&'static str, Value> {
        self.shared().into_iter().map(|(key, setting)| (key, setting.value)).collect()
    }

    pub(super) fn shared(&self) -> BTreeMap<&'static str, Setting> {
        let (config, bucket) = (self, &self.storage.bucket);
        settings! { config:
            http.url => config.http.address(),
            tls.domain,
            tls.acme.directory,
            tls.acme.email,
            tls.acme.eab_id,
            tls.acme.eab_key => config.tls.acme.eab_key.0,
            media.placement,
            auth.guest_users,
            auth.issuers => config.auth.issuers.iter().map(issuer).collect::<BTreeSet<_>>(),
            auth.ldap,
            auth.saml,
            retention.meeting_days,
            retention.occurrence_days,
            retention.audit_days,
            storage.file_mb,
            storage.meeting_mb,
            storage.tenant_mb,
            storage.max_copies,
            storage.bucket.name,
            storage.bucket.endpoint => bucket.request_endpoint(),
            storage.bucket.region => if bucket.region.is_empty() { "us-east-1" } else { bucket.region.as_str() },
            storage.bucket.virtual_hosted,
            storage.bucket.prefix,
            quotas.meeting_mb,
            quotas.user_mb,
            quotas.user_meetings,
            quotas.tenant_mb,
            quotas.tenant_meetings,
            quotas.cluster_mb,
            quotas.cluster_meetings,
            recording.camera_height,
            recording.av1_screens,
            recording.compose,
            recording.compose_on_demand,
            recording.keep_days,
            recording.wait_seconds,
            streaming.cdn_url => config.streaming.cdn_base().unwrap_or_default(),
            streaming.tenant_streams,
            telephone.trunks,
            speech.model,
            speech.threads,
            transcription.enabled,
            transcription.language,
            transcription.url,
            transcription.model,
            transcription.key => config.transcription.key.0,
            summary.url,
            summary.model,
            summary.key => config.summary.key.0,
            mail.smtp => config.mail.smtp.0,
            mail.from,
            mail.remind_minutes,
            mail.daily_per_user,
            mail.daily_per_tenant,
            mail.oauth.token_url,
            mail.oauth.client_id,
            mail.oauth.secret => config.mail.oauth.secret.0,
            mail.oauth.scope,
            webhooks.private_networks => unordered(&config.webhooks.private_networks),
            webhooks.allow_http,
            webhooks.retry_ms,
            webhooks.retry_days,
        }
    }
}

fn issuer(issuer: &Issuer) -> String {
    let Issuer {
        algorithm,
        secret,
        jwks,
        issuer,
        audience,
        tenant,
        claims,
        admins,
        roles,
        require_role,
        trust_emails,
        shares_users,
        client_id,
        client_secret,
        label,
        scopes,
    } = issuer;
    let Claims { user, tenant: tenant_claim, name, email, user_type } = claims;
    let claims = [user, tenant_claim, name, email, user_type];
    let tokens = json!([algorithm, secret.0, jwks, issuer, audience, tenant, claims, unordered(admins), trust_emails]);
    // Without the newer keys, the value has the form that earlier releases compare.
    let tokens = if *shares_users { json!([tokens, shares_users]) } else { tokens };
    let tokens = if roles.is_empty() && !require_role { tokens } else { json!([tokens, roles, require_role]) };
    let all = if client_id.is_empty() {
        tokens
    } else {
        json!([tokens, client_id, client_secret.0, label, unordered(scopes)])
    };
    all.to_string()
}

fn unordered(list: &[impl ToString]) -> BTreeSet<String> {
    list.iter().map(ToString::to_string).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::SAMPLE;
    use crate::config::tests::load;

    /// The keys and sections that the sample file marks as shared.
    fn documented() -> BTreeSet<String> {
        let (mut keys, mut section) = (BTreeSet::new(), "");
        for line in SAMPLE.lines() {
            let line = line.trim_start_matches(['#', ' ']);
            let is_shared = line.contains(" # (shared) ");
            if let Some((name, _)) = line.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
                section = name.trim_start_matches('[');
                keys.extend(is_shared.then(|| section.to_owned()));
            } else if let Some((key, _)) = line.split_once(" = ") {
                keys.extend(is_shared.then(|| format!("{section}.{key}")));
            }
        }
        keys
    }

    #[test]
    fn the_keys_that_the_docs_mark_as_shared_are_compared() {
        let compared: BTreeSet<String> = Config::default().shared_settings().into_keys().map(str::to_owned).collect();
        let documented = documented();
        let unmatched: Vec<&String> = compared.symmetric_difference(&documented).collect();
        assert!(unmatched.is_empty(), "list {unmatched:?} both in `Config::shared_settings` and in plenary.toml");
    }

    #[test]
    fn values_are_compared_and_not_their_spelling() {
        let shared = |text: &str| load(text).expect("a good file").shared_settings();
        let issuer = |secret: &str| format!("[[auth.issuers]]\nsecret = \"{}\"\n", secret.repeat(32));
        let one = "zone = 'a'\nhttp.url = 'https://example.org'\nretention.meeting_days = 14\n\
                   webhooks.private_networks = ['10.0.0.0/8', 'fd00::/8']\n";
        let other = "zone = 'b'\nhttp.url = 'https://example.org/'\nretention.meeting_days = '2 weeks'\n\
                     webhooks.private_networks = 'fd00::/8, 10.0.0.0/8'\n";
        let (a, b) = (issuer("a"), issuer("b"));
        assert_eq!(shared(&format!("{one}{a}{b}")), shared(&format!("{other}{b}{a}")));
        assert_ne!(shared(&a), shared(&b));
    }
}
