//! Tests of loading and validation.

use super::*;

pub(crate) fn load(text: &str) -> Result<Config, String> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join("plenary.toml");
    std::fs::write(&path, text).expect("the file is written");
    Config::load(Some(&path), crate::features::check_config)
        .map_err(|error| format!("{:#}", anyhow::Error::from(error)))
}

#[test]
fn a_file_overrides_the_defaults() {
    let config = load("[media]\nworkers = 2\nlisten = [\"127.0.0.1:0\"]\n").expect("a good file");
    assert_eq!(config.media.workers, 2);
    assert_eq!(config.http.listen.port(), DEFAULT_HTTP_PORT);
}

#[test]
fn one_load_limit_is_enough() {
    let limits = |text: &str| {
        load(&format!("[media]\n{text}\n")).map(|loaded| loaded.media).map(|media| (media.soft_limit, media.hard_limit))
    };
    assert_eq!(limits("hard_limit = 60"), Ok((60, 60)));
    assert_eq!(limits("soft_limit = 95"), Ok((95, 95)));
    assert_eq!(limits("hard_limit = 0"), Ok((70, 0)));
    assert_eq!(limits("hard_limit = 80"), Ok((70, 80)));
}

#[test]
fn a_section_has_the_same_defaults_whether_it_is_named_or_not() {
    let sections: Vec<&str> = SAMPLE.lines().filter(|line| line.starts_with('[')).collect();
    assert!(sections.iter().any(|line| line.starts_with("[media_link]")), "{sections:?}");
    let named = load(&sections.join("\n")).expect("empty sections are valid");
    assert_eq!(format!("{named:?}"), format!("{:?}", Config::default()));
}

#[test]
fn the_sample_in_deploy_names_the_defaults() {
    let mut sample = load(SAMPLE).expect("the sample is valid");
    sample.data_dir = Config::default().data_dir;
    assert_eq!(format!("{sample:?}"), format!("{:?}", Config::default()));
}

#[test]
fn mail_needs_an_address_for_its_links_and_a_safe_way() {
    let fault = |url: &str, from: &str, smtp: &str| {
        let text = format!("[http]\nurl = \"{url}\"\n[mail]\nfrom = \"{from}\"\nsmtp = \"{smtp}\"\n");
        load(&text).err().unwrap_or_default()
    };
    let (url, from) = ("https://meet.example.org", "Plenary <plenary@example.org>");
    assert_eq!(fault(url, from, "smtps://ada:secret@mail.example.org"), "");
    assert_eq!(fault(url, from, "smtp://127.0.0.1:2525"), "");
    assert!(fault("", from, "smtp://mail.example.org").contains("`http.url`"));
    assert!(fault("meet.example.org", "", "").contains("`http.url`"));
    assert!(fault(url, "nobody", "smtp://mail.example.org").contains("`mail.from`"));
    assert!(fault(url, from, "mail.example.org").contains("`mail.smtp`"));
    for (password, right) in [("pa#ss", "%23"), ("pa/ss", "%2F"), ("12?3", "%3F"), ("a@b:c", ""), ("100%", "")] {
        let said = fault(url, from, &format!("smtps://ada:{password}@mail.example.org"));
        assert!(said.is_empty() == right.is_empty() && said.contains(right) && !said.contains(password), "{said}");
    }
    let open = fault(url, from, "smtp://ada:secret@mail.example.org");
    assert!(open.contains("`mail.smtp`") && !open.contains("secret"), "{open}");
}

#[test]
fn oauth_needs_a_client_and_encryption() {
    let fault = |smtp: &str, oauth: &str| {
        let mail = format!("[mail]\nfrom = \"plenary@example.org\"\nsmtp = \"{smtp}\"\n[mail.oauth]\n{oauth}\n");
        let fault = load(&format!("[http]\nurl = \"https://meet.example.org\"\n{mail}")).err().unwrap_or_default();
        assert!(!fault.contains("s3cret"), "{fault}");
        fault
    };
    let (smtp, url) = ("smtp://mail.example.org?tls=required", "token_url = \"https://id.example.org/token\"");
    let client = "client_id = \"app\"\nsecret = \"s3cret\"";
    let all = format!("{url}\n{client}");
    assert_eq!(fault(smtp, &all), "");
    assert!(fault(smtp, client).contains("`mail.oauth.token_url`"));
    assert!(fault(smtp, &all.replace("https:", "http:")).contains("`mail.oauth.token_url`"));
    assert!(fault(smtp, url).contains("`mail.oauth.client_id`"));
    assert!(fault(smtp, &format!("{url}\nclient_id = \"app\"")).contains("`mail.oauth.secret`"));
    assert!(fault("smtp://mail.example.org?tls=opportunistic", &all).contains("unencrypted"));
    assert!(fault("smtps://ada:s3cret@mail.example.org", &all).contains("remove the password"));
}

#[test]
fn an_unknown_key_is_named() {
    let error = load("[http]\nlisten_on = \"127.0.0.1:1\"\n").expect_err("an unknown key");
    assert!(error.contains("listen_on") && error.contains("plenary.toml"), "{error}");
}

#[test]
fn a_senseless_value_is_named_with_its_fix() {
    let error = load("[media]\nlisten = []\n").expect_err("no address");
    assert!(error.contains("media.listen") && error.contains("at least one"), "{error}");
    let error = load("[turn]\nurls = \"turn:a\"\n").expect_err("no secret");
    assert!(error.contains("turn.secret"), "{error}");
    let error = load("[turn]\nurls = \"stun:a\"\nsecret = \"b\"\n").expect_err("no relay");
    assert!(error.contains("stun:a"), "{error}");
    let error = load("[media]\nsoft_limit = 80\nhard_limit = 60\n").expect_err("the wrong way round");
    assert!(error.contains("media.soft_limit") && error.contains("hard_limit"), "{error}");
    let error = load("[[auth.issuers]]\nsecret = \"short\"\n").expect_err("a bad secret");
    assert!(error.contains("auth.issuers.secret") && error.contains("32"), "{error}");
    for (keys, fix) in [
        ("client_id = 'a'", "`issuer` must be the provider's URL"),
        ("client_id = 'a'\nissuer = 'https://id.example/.well-known/openid-configuration'", "\"https://id.example\""),
        ("client_id = 'a'\nissuer = 'https://id.example'\nsecret = 'b'", "into `client_secret`"),
        ("client_secret = 'b'\nissuer = 'https://id.example'", "need `client_id`"),
    ] {
        let error = load(&format!("[[auth.issuers]]\n{keys}\n")).expect_err("an unusable provider");
        assert!(error.contains(fix), "{error}");
    }
    let error = load("[http]\nlisten = \"nowhere\"\n").expect_err("no address");
    assert_eq!(error.matches("http.listen").count(), 1, "said once: {error}");
}

#[test]
fn an_issuer_needs_exactly_one_source_of_keys() {
    let fault =
        |keys: &str| load(&format!("[[auth.issuers]]\nissuer = \"https://id.example.org\"\n{keys}")).unwrap_err();
    assert!(fault("").contains("has no keys"), "{}", fault(""));
    let both = fault(&format!("secret = \"{}\"\njwks = \"https://id.example.org/keys\"", "s".repeat(32)));
    assert!(both.contains("has both `secret` and `jwks`"), "{both}");
}
