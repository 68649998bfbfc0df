//! Passes the shared settings of one node to another node that has not configured them.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::{Value, json};

use super::loading::Check;
use super::shared::{Setting, settings};
use super::tree::{Entry, Place};
use super::{Config, ConfigError, read};

/// Values by key, in a form that the configuration accepts. They include secrets.
pub(crate) type Values = BTreeMap<String, Value>;

impl Config {
    /// The settings that other nodes can inherit and that don't have their default value.
    pub(crate) fn inheritable_values(&self) -> Values {
        let defaults = Self::default().inheritable();
        let changed = self.inheritable().into_iter().filter(|(key, setting)| setting.value != defaults[key].value);
        changed.map(|(key, setting)| (key.to_owned(), setting.value)).collect()
    }

    /// Takes from `values` the settings that still have their default value here. `source` names the values in errors.
    /// Keys of later releases are ignored.
    ///
    /// # Errors
    /// When a value is invalid, or can't work on this node.
    pub(crate) fn inherit(&mut self, values: &Values, source: &str, check_features: Check) -> Result<(), ConfigError> {
        let (configured, mut settings) = (self.inheritable_values(), self.inheritable());
        settings.retain(|key, _| values.contains_key(*key) && !configured.contains_key(*key));
        let mut nested = json!({});
        for key in settings.keys() {
            *key.split('.').fold(&mut nested, |section, part| &mut section[part]) = values[*key].clone();
        }
        // In the form that nodes pass on, this value says that the operator has not set the key.
        let saml = nested.pointer_mut("/auth/saml").and_then(Value::as_array_mut);
        for section in saml.into_iter().flatten().filter_map(Value::as_object_mut) {
            section.retain(|key, value| key != "trust_emails" || *value != Value::Bool(true));
        }
        let written = Entry::from_json(nested, &Place::Variable(Arc::from(source)));
        let (inherited, _): (Self, _) = read::read(&written).map_err(ConfigError::Parse)?;
        for setting in settings.values() {
            (setting.copy)(self, &inherited);
        }
        self.validate(&written, check_features)
    }

    /// The shared settings, and the settings that they can't work without.
    fn inheritable(&self) -> BTreeMap<&'static str, Setting> {
        let mut settings = self.shared();
        // The bucket is inherited as a whole, so that the credentials of one node never mix with those of another.
        settings.retain(|key, _| !key.starts_with("storage.bucket."));
        let config = self;
        // Without the paths of the certificate, a joining node would order one that the operator did not ask for.
        settings.extend(settings! { config: auth.issuers, storage.bucket, tls.certificate, tls.key, });
        settings
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::SAMPLE;
    use crate::config::tests::load;
    use crate::features::check_config;

    const FIRST: &str = r#"
        zone = "a"
        http.url = "https://meet.example.org"
        retention.meeting_days = "2 weeks"
        quotas.user_mb = 0
        webhooks.private_networks = ["10.0.0.0/8"]
        mail = { smtp = "smtps://ada:pa%23ss@mail.example.org", from = '"Plenary, School" <plenary@example.org>' }
        storage.bucket = { name = "files", access_key = "ada", secret = " s3cret" }
        [[auth.issuers]]
        secret = "a secret of more than thirty-two bytes"
        admins = []
        claims.user = "uid"
    "#;

    fn inherited(own: &str, values: &Values) -> Result<Config, String> {
        let mut config = load(own)?;
        config.inherit(values, "the cluster", check_config).map_err(|error| error.to_string())?;
        Ok(config)
    }

    #[test]
    fn a_node_without_settings_gets_the_shared_ones_and_no_others() {
        let first = load(FIRST).expect("a good file");
        // The packaged file sets every key to its default.
        for own in ["", SAMPLE] {
            let config = inherited(own, &first.inheritable_values()).expect("good values");
            assert_eq!(config.shared_settings(), first.shared_settings());
            assert_eq!((config.storage.bucket.secret.0.as_str(), config.zone.as_str()), (" s3cret", ""));
        }
    }

    #[test]
    fn a_provider_is_inherited_and_other_issuers_keep_the_form_of_earlier_releases() {
        let provider = "[[auth.issuers]]\nissuer = 'https://id.example.org'\nclient_id = 'meet'\nclient_secret = 's'\n";
        let first = load(provider).expect("a good file");
        let config = inherited("", &first.inheritable_values()).expect("good values");
        assert_eq!(config.auth.issuers[0].client_secret.0, "s");
        assert_eq!(config.shared_settings(), first.shared_settings());
        assert_ne!(
            load(&provider.replace("'s'", "'t'")).expect("a good file").shared_settings(),
            first.shared_settings()
        );
        let values = load(FIRST).expect("a good file").inheritable_values();
        assert_eq!(values["auth.issuers"][0].as_object().expect("a table").len(), 9);
    }

    #[test]
    fn ldap_is_inherited_with_its_password_and_roles() {
        let first = "[auth.ldap]\nurls = 'ldaps://a.example, ldap://b.example'\nbase = 'ou=A B,dc=example'\n\
                     bind_dn = 'cn=meet,dc=example'\nbind_password = 's'\nfilter = '(|(a=b)(c=d))'\n\
                     roles = [{ groups = ['cn=staff,dc=example'], user_type = 'teacher' }]\nattributes.email = ''";
        let first = load(first).expect("a good file");
        let config = inherited("", &first.inheritable_values()).expect("good values");
        assert_eq!((config.auth.ldap.urls.len(), config.auth.ldap.bind_password.0.as_str()), (2, "s"));
        assert_eq!(config.shared_settings(), first.shared_settings());
    }

    #[test]
    fn only_an_operators_trust_in_saml_addresses_is_inherited() {
        let section = "http.url = 'https://meet.example.org'\n[[auth.saml]]\nmetadata = 'https://id.example.org'\n";
        for (key, passed_on, expected) in [
            // This is also what a node of 0.6.0 passes on, and what its followers have stored.
            ("", json!(true), None),
            ("trust_emails = true", json!("true"), Some(true)),
            ("trust_emails = false", json!(false), Some(false)),
        ] {
            let values = load(&format!("{section}{key}")).expect("a good file").inheritable_values();
            assert_eq!(values["auth.saml"][0]["trust_emails"], passed_on);
            assert_eq!(inherited("", &values).expect("good values").auth.saml[0].trust_emails, expected);
        }
    }

    #[test]
    fn configured_settings_are_kept() {
        let own = "retention.meeting_days = 30\n[storage.bucket]\nname = 'files'\n\
                   role = { source = 'instance', url = 'http://127.0.0.1:1' }";
        let config = inherited(own, &load(FIRST).expect("a good file").inheritable_values()).expect("good values");
        assert_eq!((config.retention.meeting_days, config.storage.bucket.access_key.as_str()), (30, ""));
        assert_eq!(config.quotas.user_mb, Some(0));
    }

    #[test]
    fn an_unknown_key_is_ignored_and_an_unusable_value_names_its_source() {
        let values = |key: &str, value: Value| Values::from([(key.to_owned(), value)]);
        assert!(inherited("", &values("future.key", json!(1))).is_ok());
        let problem = inherited("", &values("webhooks.retry_days", json!(0))).expect_err("too small");
        assert!(problem.contains("the cluster: `webhooks.retry_days`"), "{problem}");
    }
}
