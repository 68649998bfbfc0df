//! The section `[storage.bucket]`: where the bucket is, and where its credentials come from.

use reqwest::Url;
use serde::{Deserialize, Serialize};

use super::Secret;
use crate::config::validation::{ConfigError, check_url, invalid};

/// A bucket of S3 or an S3-compatible service.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Bucket {
    /// The name of the bucket; empty if no bucket is used.
    pub name: String,
    /// The URL of the service, if it is not Amazon's.
    pub endpoint: String,
    pub region: String,
    /// Whether the name of the bucket is part of the host name instead of the path.
    pub virtual_hosted: bool,
    pub access_key: String,
    /// The secret access key.
    pub secret: Secret,
    /// The session token, which temporary keys require.
    pub session_token: Secret,
    /// The IAM role that provides temporary keys instead of `access_key` and `secret`.
    pub role: Role,
    /// The prefix of all object names.
    pub prefix: String,
}

/// An IAM role.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Role {
    /// Where the role's credentials come from; `None` if no role is used.
    pub source: Option<RoleSource>,
    /// The credentials endpoint. It has no default, so a node never contacts a metadata service that its operator has
    /// not named.
    pub url: String,
    /// The file with the token that authenticates requests to the credentials endpoint.
    pub token_file: String,
    /// The role that a web identity assumes.
    pub arn: String,
}

/// The source of a role's credentials.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RoleSource {
    /// The instance metadata service of EC2, version 2.
    Instance,
    /// The container credentials endpoint of ECS, or of EKS Pod Identity.
    Container,
    /// STS, which exchanges an OpenID Connect token (such as a Kubernetes service account's) for credentials.
    WebIdentity,
}

impl Bucket {
    /// The URL to send requests to. In virtual-hosted style, its host name begins with the bucket's name. `None` for
    /// Amazon.
    pub(crate) fn request_endpoint(&self) -> Option<String> {
        let url = Url::parse(&self.endpoint).ok()?;
        let (endpoint, label) = (url.as_str().trim_end_matches('/'), format!("{}.", self.name));
        // Don't add the bucket's name twice: the web consoles of such services show it as part of the endpoint.
        let lacks_name = self.virtual_hosted && url.domain().is_some_and(|host| !host.starts_with(&label));
        Some(if lacks_name { endpoint.replacen("://", &format!("://{label}"), 1) } else { endpoint.to_owned() })
    }

    pub(crate) fn check(&self) -> Result<(), ConfigError> {
        let Self { name, endpoint, region, virtual_hosted, access_key, secret, session_token, role, prefix } = self;
        let has_keys = [access_key, &secret.0, &session_token.0].iter().any(|text| !text.is_empty());
        let has_role = *role != Role::default();
        if name.is_empty() {
            let is_used = has_keys || has_role || [endpoint, region, prefix].iter().any(|text| !text.is_empty());
            return if is_used {
                Err(invalid("storage.bucket.name", "set it to the name of the bucket"))
            } else {
                Ok(())
            };
        }
        check_url("storage.bucket.endpoint", endpoint, "s3.example.org")?;
        if *virtual_hosted && Url::parse(endpoint).is_ok_and(|url| url.domain().is_none()) {
            return Err(invalid("storage.bucket.virtual_hosted", "needs a host name in `endpoint`, not an IP address"));
        }
        match (has_role, has_keys) {
            (true, true) => Err(invalid("storage.bucket.role", "set either a role, or `access_key` and `secret`")),
            (true, false) => role.check(),
            (false, _) if access_key.is_empty() != secret.0.is_empty() => Err(if access_key.is_empty() {
                invalid("storage.bucket.access_key", "must be set when `secret` is set")
            } else {
                invalid("storage.bucket.secret", "must be set when `access_key` is set")
            }),
            (false, _) if secret.0.is_empty() => Err(invalid(
                "storage.bucket.secret",
                "set `access_key` and `secret` of a user who may use the bucket, or `[storage.bucket.role]`",
            )),
            (false, _) => Ok(()),
        }
    }
}

impl Role {
    fn check(&self) -> Result<(), ConfigError> {
        const URL: &str = "storage.bucket.role.url";
        let Some(source) = self.source else {
            return Err(invalid("storage.bucket.role.source", "set it to instance, container or web_identity"));
        };
        let (service, schemes): (_, &[&str]) = match source {
            RoleSource::Instance => {
                ("the instance metadata service, such as http://169.254.169.254", &["http", "https"])
            }
            RoleSource::Container => {
                ("the credentials endpoint, such as http://169.254.170.23/v1/credentials", &["http", "https"])
            }
            RoleSource::WebIdentity => ("STS, such as https://sts.eu-central-1.amazonaws.com", &["https"]),
        };
        if !Url::parse(&self.url).is_ok_and(|url| schemes.contains(&url.scheme())) {
            return Err(invalid(URL, &format!("set it to the URL of {service}")));
        }
        if source == RoleSource::WebIdentity && self.arn.is_empty() {
            return Err(invalid(
                "storage.bucket.role.arn",
                "set it to the role, such as arn:aws:iam::123456789012:role/plenary",
            ));
        }
        if source == RoleSource::WebIdentity && self.token_file.is_empty() {
            return Err(invalid("storage.bucket.role.token_file", "set it to the file with the web identity token"));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use crate::config::tests::load;

    const KEYS: &str = "access_key = \"ada\"\nsecret = \"s3cret\"";

    fn fault(keys: &str) -> String {
        load(&format!("[storage.bucket]\n{keys}\n")).err().unwrap_or_default()
    }

    #[test]
    fn a_bucket_needs_its_name_and_keys() {
        assert_eq!(fault(&format!("name = \"files\"\n{KEYS}")), "");
        assert_eq!(fault(&format!("name = \"files\"\nendpoint = \"https://s3.example.org\"\n{KEYS}")), "");
        assert!(fault(KEYS).contains("storage.bucket.name"));
        assert!(fault("name = \"files\"").contains("storage.bucket.secret"));
        assert!(fault("name = \"files\"\nsecret = \"s3cret\"").contains("`storage.bucket.access_key`: must be set"));
        assert!(fault("name = \"files\"\naccess_key = \"ada\"").contains("`storage.bucket.secret`: must be set"));
        let unclear = fault(&format!("name = \"files\"\nendpoint = \"s3.example.org\"\n{KEYS}"));
        assert!(unclear.contains("https://s3.example.org") && !unclear.contains("s3cret"), "{unclear}");
    }

    #[test]
    fn a_role_needs_its_source_and_address() {
        let role = |keys: &str| fault(&format!("name = \"files\"\n[storage.bucket.role]\n{keys}"));
        for source in ["instance", "container", "web_identity"] {
            assert!(role(&format!("source = \"{source}\"")).contains("`storage.bucket.role.url`"), "{source}");
        }
        let (instance, sts) = ("source = \"instance\"\nurl = \"http://127.0.0.1:1\"", "url = \"https://127.0.0.1:1\"");
        assert_eq!(role(instance), "");
        assert!(role(sts).contains("`storage.bucket.role.source`"));
        let web = format!("source = \"web_identity\"\n{sts}");
        assert!(role(&web).contains("`storage.bucket.role.arn`"));
        assert!(role(&format!("{web}\narn = \"a\"")).contains("`storage.bucket.role.token_file`"));
        assert_eq!(role(&format!("{web}\narn = \"a\"\ntoken_file = \"token\"")), "");
        assert!(fault(&format!("name = \"files\"\n{KEYS}\n[storage.bucket.role]\n{instance}")).contains("either"));
    }

    #[test]
    fn a_virtual_host_begins_with_the_bucket_once() {
        let endpoint = |endpoint: &str| {
            let keys = format!("name = \"files\"\nvirtual_hosted = true\nendpoint = \"{endpoint}\"\n{KEYS}");
            load(&format!("[storage.bucket]\n{keys}\n")).map(|config| config.storage.bucket.request_endpoint())
        };
        for written in ["https://oss.example.org/", "https://files.oss.example.org"] {
            assert_eq!(endpoint(written), Ok(Some("https://files.oss.example.org".to_owned())));
        }
        assert_eq!(endpoint(""), Ok(None));
        assert!(endpoint("http://127.0.0.1:9000").is_err_and(|fault| fault.contains("storage.bucket.virtual_hosted")));
    }
}
