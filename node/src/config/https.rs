//! What `tls.domain` implies for other keys: their checks and their defaults.

use std::net::Ipv4Addr;

use serde::Deserialize;

use super::sections::tls::HTTPS_PORT;
use super::tree::Entry;
use super::{Config, ConfigError, Http, invalid, read};

/// Whether the file or the environment has a value for `http.listen`.
pub(super) fn sets_http_listen(written: &Entry) -> bool {
    #[derive(Default, Deserialize)]
    #[serde(default)]
    struct Root {
        http: Section,
    }
    #[derive(Default, Deserialize)]
    #[serde(default)]
    struct Section {
        listen: Option<String>,
    }
    read::read(written).is_ok_and(|(Root { http }, _)| http.listen.is_some())
}

impl Config {
    pub(super) fn check_tls(&self) -> Result<(), ConfigError> {
        let Self { http, tls, .. } = self;
        // The other way round is valid, because the certificate's file may contain the key.
        if tls.certificate.as_os_str().is_empty() && !tls.key.as_os_str().is_empty() {
            return Err(invalid("tls.certificate", "set it to the certificate file of `tls.key`"));
        }
        if !tls.is_on() {
            return Ok(());
        }
        if tls.node_domain == tls.domain {
            return Err(invalid("tls.node_domain", "must differ from `tls.domain`; remove it if there is one name"));
        }
        for (key, url) in [("http.url", &http.url), ("http.node_url", &http.node_url)] {
            if reqwest::Url::parse(url).is_ok_and(|url| url.scheme() != "https") {
                return Err(invalid(key, "must begin with https:// when `tls.domain` is set; change it or remove it"));
            }
        }
        Ok(())
    }

    /// Sets the defaults that depend on TLS. Call it when the configuration is complete, since a joining node gets
    /// `tls.domain` from its cluster.
    ///
    /// # Errors
    /// When keys of `[tls]` are set that have no effect without `tls.domain`.
    pub(crate) fn apply_tls(&mut self) -> Result<(), ConfigError> {
        const NO_DOMAIN: &str = "needs the name that all nodes share: set `tls.domain`, or add --domain";
        if !self.tls.is_on() {
            return if !self.tls.node_domain.is_empty() {
                Err(invalid("tls.node_domain", NO_DOMAIN))
            } else if !self.tls.certificate.as_os_str().is_empty() {
                Err(invalid("tls.certificate", NO_DOMAIN))
            } else {
                Ok(())
            };
        }
        let http = &mut self.http;
        if !http.is_listen_set && http.listen == Http::default().listen {
            http.listen.set_ip(Ipv4Addr::LOCALHOST.into());
            // Other machines can't reach the port, and the command line would look for it at this address.
            http.advertise = None;
        } else if http.listen.ip().is_unspecified() && http.proxies.is_empty() {
            tracing::warn!(
                listen = %http.listen,
                "other machines can use plain HTTP: remove `http.listen` to allow only this machine"
            );
        }
        self.derive_urls();
        Ok(())
    }

    /// Sets the public URLs that are not configured. With port 0 in `tls.listen`, they stay empty until the port is
    /// bound.
    pub(crate) fn derive_urls(&mut self) {
        let Self { http, tls, .. } = self;
        let port = match tls.listen.port() {
            0 => return,
            HTTPS_PORT => String::new(),
            port => format!(":{port}"),
        };
        for (url, name) in [(&mut http.url, &tls.domain), (&mut http.node_url, &tls.node_domain)] {
            if url.is_empty() && !name.is_empty() {
                *url = format!("https://{name}{port}");
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::tests::load;
    use crate::config::{SAMPLE, dns_name};

    const DOMAIN: &str = "tls.domain = 'meet.example.org'\n";

    fn applied(text: &str) -> Result<Config, String> {
        let mut config = load(text)?;
        config.apply_tls().map_err(|error| error.to_string())?;
        Ok(config)
    }

    #[test]
    fn a_name_is_understood_as_typed_or_refused_with_its_fix() {
        for written in ["Meet.Example.ORG", " HTTPS://meet.example.org/ ", "meet.example.org.", "meet.example.org:443"]
        {
            assert_eq!(dns_name(written).as_deref(), Ok("meet.example.org"), "{written}");
        }
        assert_eq!(load("tls.domain = 'Bücher.example'").unwrap().tls.domain, "xn--bcher-kva.example");
        for (written, problem) in [
            ("192.0.2.10", "IP address"),
            ("https://[2001:db8::1]/", "IP address"),
            ("192.0.2.10:8443", "IP address"),
            ("*.example.org", "wildcard"),
            ("meet.example.org:8443", "`tls.listen`"),
            ("https://example.org/video", "`http.url`"),
            ("a.example.org,b.example.org", "one name"),
            ("meet..example.org", "not a DNS name"),
            ("", "not a DNS name"),
        ] {
            assert!(dns_name(written).is_err_and(|said| said.contains(problem)), "{:?}", dns_name(written));
        }
    }

    #[test]
    fn a_domain_sets_the_urls_and_closes_the_plain_port() {
        let shown = |text: &str| {
            let Http { listen, url, node_url, .. } = applied(text).expect("a good file").http;
            format!("{listen} {url} {node_url}")
        };
        assert_eq!(shown(""), "0.0.0.0:4500  ");
        for (more, expected) in [
            ("", "127.0.0.1:4500 https://meet.example.org "),
            ("http.idle_timeout = 5\nhttp.listen = ''", "127.0.0.1:4500 https://meet.example.org "),
            ("http.listen = '0.0.0.0:4500'", "0.0.0.0:4500 https://meet.example.org "),
            ("http.url = 'https://example.org/video'", "127.0.0.1:4500 https://example.org/video "),
            (
                "tls.listen = 8443\ntls.node_domain = 'a.example.org'",
                "127.0.0.1:4500 https://meet.example.org:8443 https://a.example.org:8443",
            ),
        ] {
            assert_eq!(shown(&format!("{DOMAIN}{more}")), expected, "{more}");
        }
        let packaged = SAMPLE.replacen("\ndomain = \"\"", "\ndomain = \"meet.example.org\"", 1);
        assert_eq!(shown(&packaged), "127.0.0.1:4500 https://meet.example.org ");
    }

    #[test]
    fn a_flag_counts_when_the_configuration_is_checked() {
        let flags = [("mail.smtp", Some("smtps://mail.example.org")), ("mail.from", Some("plenary@example.org"))];
        let load = |domain| {
            let flags = [flags[0], flags[1], ("tls.domain", domain)];
            Config::load_with(None, &flags, crate::features::check_config).map(|config| config.tls.domain)
        };
        assert_eq!(load(Some("meet.example.org")).expect("emails get their links"), "meet.example.org");
        assert!(load(None).is_err_and(|error| error.to_string().contains("`http.url`")));
    }

    #[test]
    fn keys_that_contradict_each_other_are_named() {
        for (text, problem) in [
            ("tls.domain = '*.example.org'".to_owned(), "line 1: `tls.domain`"),
            ("tls.node_domain = 'a.example.org'".to_owned(), "`tls.node_domain`: needs"),
            ("tls.certificate = 'a.pem'\ntls.key = 'a.key'".to_owned(), "`tls.certificate`: needs"),
            (format!("{DOMAIN}tls.key = 'a.key'"), "`tls.certificate`: set it"),
            (format!("{DOMAIN}tls.node_domain = 'Meet.example.org'"), "`tls.node_domain`: must differ"),
            (format!("{DOMAIN}http.node_url = 'http://192.0.2.10:4500'"), "`http.node_url`: must begin with https"),
        ] {
            let said = applied(&text).map(drop).expect_err(&text);
            assert!(said.contains(problem), "{said}");
        }
    }
}
