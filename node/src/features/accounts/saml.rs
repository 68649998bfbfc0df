//! Builds the SAML providers of a configuration.

use std::sync::Arc;

use anyhow::{Context, Result, bail, ensure};
use plenary_api::auth::{EmailTrust, NameIdPolicy, SamlAttributes, SamlProvider, SamlRegistration, SamlUsers};

use super::web::ProviderClient;
use crate::config::{Config, Saml, mapping};

pub(crate) fn providers(config: &Config) -> Result<Vec<Arc<SamlProvider>>> {
    // The configuration is checked before `http.url` is derived from the domain.
    let is_derived = config.http.url.is_empty() && !config.tls.domain.is_empty();
    let site = if is_derived { format!("https://{}", config.tls.domain) } else { config.http.url.clone() };
    let mut providers: Vec<Arc<SamlProvider>> = Vec::new();
    for one in &config.auth.saml {
        let provider = SamlProvider::new(registration(one)?, &site, Arc::new(ProviderClient::new()?));
        let provider = provider.map_err(anyhow::Error::msg)?;
        let is_new = providers.iter().all(|other| other.issuer() != provider.issuer());
        ensure!(is_new, "two providers have the same `metadata`: remove one of them");
        providers.push(Arc::new(provider));
    }
    Ok(providers)
}

fn registration(
    Saml { metadata, label, tenant, attributes, name_id, admins, roles, require_role, trust_emails }: &Saml,
) -> Result<SamlRegistration> {
    let given = |text: &String| Some(text.trim().to_owned()).filter(|text| !text.is_empty());
    let [user, name, email, user_type] =
        [&attributes.user, &attributes.name, &attributes.email, &attributes.user_type].map(given);
    let name_id = match name_id.trim().to_lowercase().as_str() {
        "" => NameIdPolicy::Automatic,
        "persistent" => NameIdPolicy::Persistent,
        "any" => NameIdPolicy::Any,
        _ => bail!("`name_id` must be \"persistent\" or \"any\""),
    };
    let users = SamlUsers {
        name_id,
        attributes: SamlAttributes { user, name, email, user_type },
        tenant: given(tenant).map(|tenant| tenant.parse()).transpose().context("`tenant`")?,
        mapping: mapping(admins, roles, *require_role)?,
        email_trust: EmailTrust::of_setting(*trust_emails),
    };
    Ok(SamlRegistration { metadata: metadata.trim().to_owned(), label: given(label), users })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error(url: &str, sections: &[Saml]) -> String {
        let mut config = Config::default();
        (config.http.url, config.auth.saml) = (url.to_owned(), sections.to_vec());
        providers(&config).err().map(|error| error.to_string()).unwrap_or_default()
    }

    #[test]
    fn a_provider_needs_a_public_url_and_metadata_that_nobody_can_alter() {
        let site = "https://meet.example.org";
        let at = |metadata: &str| Saml { metadata: metadata.to_owned(), ..Saml::default() };
        let good = || at("https://id.example.org/metadata");
        assert_eq!(error(site, &[good(), Saml { label: "School".to_owned(), ..at("/etc/plenary/idp.xml") }]), "");
        for (url, sections, fix) in [
            ("", vec![good()], "`http.url`"),
            (site, vec![at("")], "set `metadata`"),
            (site, vec![at("http://id.example.org/metadata")], "use https://"),
            (site, vec![at("/etc/plenary/idp.xml")], "set `label`"),
            (site, vec![Saml { name_id: "email".to_owned(), ..good() }], "`name_id` must be"),
            (site, vec![good(), good()], "remove one"),
        ] {
            let error = error(url, &sections);
            assert!(error.contains(fix), "{fix}: {error}");
        }
    }
}
