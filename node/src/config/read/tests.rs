use std::ffi::OsString;

use super::super::{Config, LogFormat};

/// Loads a configuration from a file's text and variables.
fn load(file: &str, variables: &[(&str, &str)]) -> Result<Config, String> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join("plenary.toml");
    std::fs::write(&path, file).expect("the file is written");
    let variables = variables.iter().map(|(name, value)| (OsString::from(name), OsString::from(value)));
    Config::from_sources(Some(&path), variables, crate::features::check_config).map_err(|error| error.to_string())
}

/// A function that returns the value of one configuration key as text.
type Look = fn(&Config) -> String;

const LISTEN: Look = |config| config.http.listen.to_string();
const WORKERS: Look = |config| config.media.workers.to_string();
const GUESTS: Look = |config| config.auth.guest_users.to_string();
const ORIGINS: Look = |config| config.http.origins.join(" ");
const TURN: Look = |config| format!("{} {}", config.turn.urls.join(" "), config.turn.secret.0);
const MEDIA: Look = |config| format!("{:?} {:?}", config.media.listen, config.media.advertise);
const PROXIES: Look = |config| config.http.proxies.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ");
const PEERS: Look = |config| config.control.peers.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ");
const ADVERTISED: Look = |config| config.control.advertise.as_ref().map(ToString::to_string).unwrap_or_default();
const ISSUERS: Look = |config| {
    let issuers = config.auth.issuers.iter();
    issuers
        .map(|one| format!("{} {} {}", one.algorithm, one.secret.0, one.claims.tenant))
        .collect::<Vec<_>>()
        .join(", ")
};

const SECRET: &str = "a shared secret of thirty-two bytes or more";

#[test]
fn variables_mean_what_people_type() {
    let json = format!(r#"[{{"secret": "{SECRET}", "claims": {{"tenant": "t"}}}}]"#);
    let toml = format!(r#"[{{ secret = "{SECRET}", claims = {{ tenant = "t" }} }}]"#);
    let one = format!(r#"{{"algorithm": "hs256", "secret": "{SECRET}", "claims": {{"tenant": "t"}}}}"#);
    let issuer = format!("HS256 {SECRET} t");
    let cases: &[(&str, &str, Look, &str)] = &[
        ("PLENARY__HTTP__LISTEN", " localhost:80 ", LISTEN, "127.0.0.1:80"),
        ("PLENARY__HTTP__LISTEN", "\"127.0.0.1:80\"", LISTEN, "127.0.0.1:80"),
        ("plenary__http__listen", "127.0.0.1:80", LISTEN, "127.0.0.1:80"),
        ("PLENARY__HTTP__LISTEN", "", LISTEN, "127.0.0.1:7"),
        ("PLENARY__CONTROL__PEERS", "node1:4510, 192.0.2.1:4510", PEERS, "node1:4510 192.0.2.1:4510"),
        ("PLENARY__CONTROL__ADVERTISE", "Node1.example.org:4510", ADVERTISED, "node1.example.org:4510"),
        ("PLENARY__CONTROL__ADVERTISE", "", ADVERTISED, ""),
        ("PLENARY__MEDIA__WORKERS", "3", WORKERS, "3"),
        ("PLENARY__MEDIA__WORKERS", " ", WORKERS, "5"),
        ("PLENARY__AUTH__GUEST_USERS", "Yes", GUESTS, "true"),
        ("PLENARY__AUTH__GUEST_USERS", "on", GUESTS, "true"),
        ("PLENARY__AUTH__GUEST_USERS", "0", GUESTS, "false"),
        (
            "PLENARY__HTTP__ORIGINS",
            "https://a.example,https://b.example",
            ORIGINS,
            "https://a.example https://b.example",
        ),
        (
            "PLENARY__HTTP__ORIGINS",
            "https://a.example  https://b.example",
            ORIGINS,
            "https://a.example https://b.example",
        ),
        (
            "PLENARY__HTTP__ORIGINS",
            r#"["https://a.example", "https://b.example",]"#,
            ORIGINS,
            "https://a.example https://b.example",
        ),
        ("PLENARY__HTTP__ORIGINS", "['https://a.example']", ORIGINS, "https://a.example"),
        ("PLENARY__HTTP__PROXIES", "10.0.0.0/8, 192.0.2.5", PROXIES, "10.0.0.0/8 192.0.2.5/32"),
        ("PLENARY__HTTP__LISTEN", "[::1]:80", LISTEN, "[::1]:80"),
        ("PLENARY__MEDIA__LISTEN", "[::1]:4520, 192.0.2.1:4520", MEDIA, "[[::1]:4520, 192.0.2.1:4520] []"),
        ("PLENARY__MEDIA__ADVERTISE", "192.0.2.1", MEDIA, "[0.0.0.0:4520] [192.0.2.1]"),
        ("PLENARY__AUTH__ISSUERS", &json, ISSUERS, &issuer),
        ("PLENARY__AUTH__ISSUERS", &toml, ISSUERS, &issuer),
        ("PLENARY__AUTH__ISSUERS", &one, ISSUERS, &issuer),
        ("PLENARY__AUTH__ISSUERS__0__SECRET", SECRET, ISSUERS, &format!("HS256 {SECRET} campus_id")),
    ];
    let file = "http.listen = \"127.0.0.1:7\"\nmedia.workers = 5\n";
    for (name, written, look, right) in cases {
        let config = load(file, &[(name, written)]).unwrap_or_else(|error| panic!("{name}={written}: {error}"));
        assert_eq!(look(&config), *right, "{name}={written}");
    }
}

#[test]
fn zone_limits_come_from_the_file_or_from_variables() {
    let file = "[media_link]\nzone_limits_mbps = { \"US-East\" = 200 }";
    let limit =
        |file: &str, variables: &[(&str, &str)]| load(file, variables).unwrap().media_link.zone_limit("US-East");
    let (all, one) = ("PLENARY__MEDIA_LINK__ZONE_LIMITS_MBPS", "PLENARY__MEDIA_LINK__ZONE_LIMITS_MBPS__US_EAST");
    assert_eq!(limit("", &[]), None);
    assert_eq!(limit(file, &[]), Some(200_000_000));
    assert_eq!(limit(file, &[(all, "")]), Some(200_000_000));
    assert_eq!(limit(file, &[(all, r#"{"US-East": 3}"#)]), Some(3_000_000));
    assert_eq!(limit(file, &[(one, "4")]), Some(4_000_000));
    assert_eq!(limit("", &[(one, "5")]), Some(5_000_000));
    let link = load(file, &[]).unwrap().media_link;
    assert!(link.unknown_zones(&["eu", "us-east"]).is_empty());
    assert_eq!(link.unknown_zones(&["eu", "us-west"]), ["US-East"]);
}

#[test]
fn a_senseless_zone_limit_is_refused_with_its_key_and_zone() {
    for value in ["0", "-5", "0.5", "nan", "\"fast\"", "[1]"] {
        let error = load(&format!("[media_link]\nzone_limits_mbps = {{ us-east = {value} }}"), &[]).unwrap_err();
        assert!(error.contains("`media_link.zone_limits_mbps") && error.contains("us-east"), "{value}: {error}");
    }
}

#[test]
fn malformed_zone_limits_are_refused_with_the_reason() {
    for (limits, reason) in [("200", "like { "), ("{ us = -1 }", "negative"), ("{ \"\" = 5 }", "name is empty")] {
        let error = load(&format!("[media_link]\nzone_limits_mbps = {limits}"), &[]).unwrap_err();
        assert!(error.contains(reason), "{limits}: {error}");
    }
}

#[test]
fn a_file_means_what_people_type() {
    let cases: &[(&str, Look, &str)] = &[
        ("[media]\nworkers = \"2\"", WORKERS, "2"),
        ("[media]\nworkers = \"\"", WORKERS, "0"),
        ("[Media]\nWorkers = 2", WORKERS, "2"),
        ("[http]\nlisten = 8080", LISTEN, "0.0.0.0:8080"),
        ("[auth]\nguest-users = \"yes\"", GUESTS, "true"),
        (
            "[http]\norigins = \"https://a.example, https://b.example/\"",
            ORIGINS,
            "https://a.example https://b.example/",
        ),
        ("[turn]\nurls = [\"turn:a\", \"\"]\nsecret = 123456", TURN, "turn:a 123456"),
        ("[log]\nformat = \"JSON\"", |config| format!("{:?}", config.log.format == LogFormat::Json), "true"),
        ("[mail]\nremind_minutes = \"2 h\"", |config| config.mail.remind_minutes.to_string(), "120"),
        ("[http]\nurl = \" https://meet.example.org/ \"", |config| config.http.url.clone(), "https://meet.example.org"),
        ("max_cluster_version = \"\"", |config| format!("{:?}", config.max_cluster_version), "None"),
        (&format!("[auth.issuers]\nsecret = \"{SECRET}\""), ISSUERS, &format!("HS256 {SECRET} campus_id")),
    ];
    for (text, look, right) in cases {
        let config = load(text, &[]).unwrap_or_else(|error| panic!("{text}: {error}"));
        assert_eq!(look(&config), *right, "{text}");
    }
}

#[test]
fn invalid_values_are_reported_with_location_key_and_fix() {
    let cases: &[(&str, &[&str])] = &[
        ("\n[http]\nlisten = \"meet:80\"", &["plenary.toml, line 3: `http.listen`", "192.0.2.10:4500"]),
        ("[http]\nurl = “https://meet.example.org”", &["plenary.toml, line 2", "quotation marks"]),
        ("[http]\nurl = https://meet.example.org", &["plenary.toml, line 2", "key = \"text\""]),
        ("zone =\n", &["plenary.toml, line 1", "write a value"]),
        ("server:\n  port: 80", &["plenary.toml, line 1", "--print-config"]),
        ("[http]\nlistn = \"a\"", &["line 2: `http.listn`", "did you mean `listen`?"]),
        ("smtp = \"a\"", &["line 1: `smtp`", "did you mean `mail.smtp`?"]),
        ("[htpp]\nlisten = \"a\"", &["line 1: `htpp`", "did you mean `http`?"]),
        ("[server]\norigins = \"a\"", &["line 1: `server`", "did you mean `http.origins`?"]),
        ("[colours]\nprimary = \"blue\"", &["line 1: `colours`", "--print-config"]),
        ("[media]\nworkers = \"2,000\"", &["line 2: `media.workers`", "write 2000"]),
        ("[media]\nworkers = 70000", &["line 2: `media.workers`", "between 0 and 65535"]),
        ("[auth]\nguest_users = \"maybe\"", &["line 2: `auth.guest_users`", "true or false"]),
        ("[log]\nformat = \"xml\"", &["line 2: `log.format`", "text, json"]),
        ("[http]\nurl = \"meet.example.org\"", &["line 2: `http.url`", "https://meet.example.org"]),
        ("[http]\norigins = [\"https://a.example/app\"]", &["line 2: `http.origins`", "like https://a.example"]),
        ("[http]\nproxies = [\"proxy\"]", &["line 2: `http.proxies`", "write it like"]),
        ("[turn]\nsecret = \"a\"\nsecret_file = \"b\"", &["`turn.secret`", "set twice"]),
    ];
    for (text, parts) in cases {
        let error = load(text, &[]).map(|config| format!("{config:?}")).expect_err(text);
        for part in *parts {
            assert!(error.contains(part), "{text}: {error}");
        }
    }
    for (variable, right) in [
        ("PLENARY__HTTP_LISTEN", "PLENARY__HTTP__LISTEN"),
        ("PLENARY__HTP__LISTEN", "PLENARY__HTTP__LISTEN"),
        ("PLENARY__MIAL__SMTP", "PLENARY__MAIL__SMTP"),
        ("PLENARY__SERVER__ORIGINS", "PLENARY__HTTP__ORIGINS"),
        ("PLENARY__AUTH__ISSUER__0__SECRET", "PLENARY__AUTH__ISSUERS__0__SECRET"),
        ("PLENARY__CLUSTR__JOIN", "PLENARY_JOIN_TOKEN"),
    ] {
        let error = load("", &[(variable, "a")]).expect_err("no such key");
        assert!(error.contains(&format!("did you mean {right}?")), "{error}");
    }
    let error = load("", &[("PLENARY__HTTP__LISTEN", "a b")]).expect_err("no address");
    assert!(error.contains("PLENARY__HTTP__LISTEN: `http.listen`"), "{error}");
}

#[test]
fn a_secret_file_may_come_from_windows() {
    let file = tempfile::NamedTempFile::new().expect("a temporary file");
    let (text, path) = ("\u{feff}s3cret\r\n", file.path().to_str().expect("a path"));
    for bytes in [text.as_bytes().to_vec(), text.encode_utf16().flat_map(u16::to_le_bytes).collect()] {
        std::fs::write(path, bytes).expect("written");
        let config = load("[turn]\nurls = \"turn:a\"\n", &[("PLENARY__TURN__SECRET_FILE", path)]).expect("valid");
        assert_eq!((config.turn.secret.0.as_str(), config.warnings.len()), ("s3cret", 0));
    }
}

#[test]
fn trusted_roots_that_the_tls_library_would_skip_cause_a_warning() {
    let file = tempfile::NamedTempFile::new().expect("a temporary file");
    let (text, path) = ("-----BEGIN CERTIFICATE-----\r\n", file.path().to_str().expect("a path"));
    let marked = format!("\u{feff}{text}");
    let wide = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for (bytes, warnings) in [(text.as_bytes().to_vec(), 0), (format!("{text}{marked}").into_bytes(), 1), (wide, 1)] {
        std::fs::write(path, bytes).expect("written");
        assert_eq!(load("", &[("SSL_CERT_FILE", path)]).expect("valid").warnings.len(), warnings);
    }
}

#[test]
fn a_certificate_in_der_is_read_where_certificates_are_expected() {
    let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).expect("a certificate").cert;
    let file = tempfile::NamedTempFile::new().expect("a temporary file");
    let path = file.path().to_str().expect("a path");
    std::fs::write(path, made.der()).expect("written");
    let ldap = "[auth.ldap]\nurls = \"ldaps://localhost\"\nbase = \"dc=example\"\n";
    let config = load(ldap, &[("PLENARY__AUTH__LDAP__CA_FILE", path)]).expect("valid");
    assert_eq!((config.auth.ldap.ca.0.as_str(), config.warnings.len()), (made.pem().trim(), 0));
    let error = load("[turn]\nurls = \"turn:a\"\n", &[("PLENARY__TURN__SECRET_FILE", path)]).expect_err("no text");
    assert!(error.contains("is not text"), "{error}");
    let warnings = load("", &[("SSL_CERT_FILE", path)]).expect("valid").warnings;
    assert!(matches!(&warnings[..], [one] if one.contains("-inform DER")), "{warnings:?}");
}

#[test]
fn a_secret_is_taken_as_it_stands() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let file = folder.path().join("secret");
    std::fs::write(&file, "from a file \r\n").expect("written");
    let path = file.to_str().expect("a path");
    for (name, written, right, warnings) in [
        ("PLENARY__TURN__SECRET", "00123456", "00123456", 0),
        ("PLENARY__TURN__SECRET", "1e5", "1e5", 0),
        ("PLENARY__TURN__SECRET", "TRUE", "TRUE", 0),
        ("PLENARY__TURN__SECRET", "[a, b]", "[a, b]", 0),
        ("PLENARY__TURN__SECRET", " a ", " a ", 1),
        ("PLENARY__TURN__SECRET", "\"a\"", "\"a\"", 1),
        ("PLENARY__TURN__SECRET_FILE", path, "from a file ", 1),
    ] {
        let config = load("[turn]\nurls = \"turn:a\"\nsecret = \"b\"\n", &[(name, written)]).expect(written);
        assert_eq!(config.turn.secret.0, right, "{written}");
        assert_eq!(config.warnings.len(), warnings, "{written}: {:?}", config.warnings);
    }
}
