//! Checks values that have the right type but can't work, alone or together.

use super::{Config, origin};

/// The maximum size of a file in a bucket; see `storage/backend.rs`.
const MAX_BUCKET_FILE_MB: u32 = 50_000;

/// Why a configuration can't be used.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// The file or the environment can't be read as a configuration.
    #[error("configuration: {0}")]
    Parse(String),
    /// A value is invalid.
    #[error("configuration: {place}`{key}`: {problem}")]
    Value {
        /// Where the value was written, followed by a colon; empty for a default.
        place: String,
        key: &'static str,
        /// The problem and its fix.
        problem: String,
    },
}

pub(crate) fn invalid(key: &'static str, problem: &str) -> ConfigError {
    ConfigError::Value { place: String::new(), key, problem: problem.to_owned() }
}

impl Config {
    pub(super) fn check(&self) -> Result<(), ConfigError> {
        for (key, number) in [
            ("media.sessions_per_shard", self.media.sessions_per_shard),
            ("media.sessions_per_worker", self.media.sessions_per_worker),
            ("media.loudest", u32::from(self.media.loudest)),
            ("limits.hashes", self.limits.hashes),
            ("http.idle_timeout", self.http.idle_timeout),
            ("storage.copy_mb_per_second", self.storage.copy_mb_per_second),
            ("recording.camera_height", u32::from(self.recording.camera_height)),
            ("streaming.memory_mb", self.streaming.memory_mb),
            ("webhooks.retry_ms", self.webhooks.retry_ms),
            ("webhooks.retry_days", self.webhooks.retry_days),
        ] {
            if number == 0 {
                return Err(invalid(key, "must be at least 1"));
            }
        }
        if let Some((zone, _)) = self.media_link.zone_limits_mbps.iter().find(|(_, mbps)| **mbps == 0) {
            let problem = format!("the limit for \"{zone}\" must be at least 1; for no limit, leave the zone out");
            return Err(invalid("media_link.zone_limits_mbps", &problem));
        }
        if self.media_link.zone_limits_mbps.keys().any(|zone| zone.trim().is_empty()) {
            return Err(invalid("media_link.zone_limits_mbps", "a zone's name is empty"));
        }
        self.check_media()?;
        self.check_http()?;
        self.check_tls()?;
        self.check_storage()?;
        self.bootstrap.check(&self.control)?;
        self.check_issuers()
    }

    fn check_media(&self) -> Result<(), ConfigError> {
        let Self { media, turn, .. } = self;
        if media.listen.is_empty() {
            return Err(invalid("media.listen", "set at least one address, such as \"0.0.0.0:4520\""));
        }
        if !media.advertise.is_empty() && media.advertise.len() != media.listen.len() {
            return Err(invalid("media.advertise", "set as many addresses as in `media.listen`, or none"));
        }
        if !media.tcp_advertise.is_empty() && media.tcp_advertise.len() != media.tcp_addresses().len() {
            return Err(invalid("media.tcp_advertise", "set as many addresses as in `media.tcp`, or none"));
        }
        for (key, percent) in [("media.soft_limit", media.soft_limit), ("media.hard_limit", media.hard_limit)] {
            if percent > 100 {
                return Err(invalid(key, "must be at most 100; 0 means no limit"));
            }
        }
        if media.hard_limit > 0 && media.soft_limit > media.hard_limit {
            return Err(invalid("media.soft_limit", "must not be above `media.hard_limit`"));
        }
        if !(180..=2_160).contains(&media.max_video_height) {
            return Err(invalid("media.max_video_height", "must be between 180 and 2160, such as 720 or 1080"));
        }
        if media.workers > 128 {
            return Err(invalid("media.workers", "must be at most 128; 0 means one per CPU core"));
        }
        if let Some(url) = turn.urls.iter().find(|url| !url.starts_with("turn:") && !url.starts_with("turns:")) {
            return Err(invalid("turn.urls", &format!("`{url}` must begin with turn: or turns:")));
        }
        if !turn.urls.is_empty() && turn.secret.0.is_empty() {
            return Err(invalid("turn.secret", "set it to the `static-auth-secret` of the TURN servers"));
        }
        Ok(())
    }

    fn check_http(&self) -> Result<(), ConfigError> {
        check_url("http.url", &self.http.url, "meet.example.org")?;
        check_url("http.node_url", &self.http.node_url, "node3.meet.example.org")?;
        check_url("streaming.cdn_url", &self.streaming.cdn_url, "live.example.org")?;
        if self.http.url.is_empty() && !self.tls.is_on() && !self.mail.smtp.0.is_empty() {
            return Err(invalid(
                "http.url",
                "must be set when `mail.smtp` is set, because links in emails begin with it",
            ));
        }
        for text in &self.http.origins {
            origin(text).map_err(|error| invalid("http.origins", &error.to_string()))?;
        }
        Ok(())
    }

    fn check_storage(&self) -> Result<(), ConfigError> {
        self.storage.bucket.check()?;
        if !(2..=3).contains(&self.storage.max_copies) {
            return Err(invalid("storage.max_copies", "must be 2 or 3"));
        }
        if !self.storage.bucket.name.is_empty() && self.storage.file_mb > MAX_BUCKET_FILE_MB {
            return Err(invalid("storage.file_mb", "must be at most 50000 with a bucket"));
        }
        Ok(())
    }

    fn check_issuers(&self) -> Result<(), ConfigError> {
        for issuer in &self.auth.issuers {
            let shared = issuer.secret.0.len();
            let signs_in = !issuer.client_id.is_empty();
            if !signs_in
                && (!issuer.client_secret.0.is_empty() || !issuer.label.is_empty() || !issuer.scopes.is_empty())
            {
                return Err(invalid("auth.issuers", "`client_secret`, `label` and `scopes` need `client_id`: set it"));
            }
            if signs_in && shared > 0 {
                let problem = "can't be combined with `client_id`: put the provider's secret into `client_secret`";
                return Err(invalid("auth.issuers.secret", problem));
            }
            if !signs_in && (shared > 0) != issuer.jwks.is_empty() {
                let problem = if shared > 0 {
                    "an issuer has both `secret` and `jwks`: remove one of them"
                } else {
                    "an issuer has no keys: set `secret` or `jwks`, or `client_id` for single sign-on"
                };
                return Err(invalid("auth.issuers", problem));
            }
            // RFC 7518 §3.2: the secret must be at least as long as the hash output.
            if shared > 0 && shared < 32 {
                let problem = "must be at least 32 bytes long, because a shorter one can be guessed";
                return Err(invalid("auth.issuers.secret", problem));
            }
        }
        Ok(())
    }
}

pub(super) fn check_url(key: &'static str, written: &str, example: &str) -> Result<(), ConfigError> {
    let url = reqwest::Url::parse(written).ok();
    let is_address = |url: &reqwest::Url| matches!(url.scheme(), "http" | "https") && url.query().is_none();
    if written.is_empty() || url.is_some_and(|url| is_address(&url)) {
        return Ok(());
    }
    let without_scheme = !written.contains("://") && !written.contains(char::is_whitespace);
    let example = if without_scheme { written } else { example };
    Err(invalid(key, &format!("\"{written}\" must be a URL like https://{example}")))
}
