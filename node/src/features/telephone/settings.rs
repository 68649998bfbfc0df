//! Checks `[telephone]`, and turns it into trunks and prompts.

use std::collections::BTreeSet;
use std::fs;
use std::ops::RangeInclusive;
use std::path::Path;

use plenary_api::telephone::TelephoneNumber;
use plenary_input::text::compatible;
use plenary_telephone::{Account, Number, Prompts, Server, Transport, Trunk};
use rustls::ClientConfig;

use crate::config::{self, Config, ConfigError, Srtp, invalid};
use crate::tls_client::trust;

#[derive(rust_embed::RustEmbed)]
#[folder = "telephone/prompts"]
struct BuiltIn;

const TRUNKS: &str = "telephone.trunks";

pub(crate) fn check(config: &Config) -> Result<(), ConfigError> {
    let telephone = &config.telephone;
    if telephone.trunks.is_empty() {
        return Ok(());
    }
    if telephone.wrong_codes_per_minute == 0 {
        return Err(invalid("telephone.wrong_codes_per_minute", "must be at least 1"));
    }
    media_ports(telephone)?;
    let (trunks, prompts) = (trunks(telephone)?, prompts(telephone)?);
    let languages: Vec<&str> = prompts.languages().map(|(language, _)| language).collect();
    let mut numbers = trunks.iter().flat_map(|trunk| &trunk.numbers);
    if let Some(Number { language, .. }) = numbers.find(|one| !languages.contains(&one.language.as_str())) {
        let known = languages.join(", ");
        return Err(invalid(
            TRUNKS,
            &format!("no prompts exist in \"{language}\": use one of {known}, or add them to `telephone.prompts`"),
        ));
    }
    telephone.trunks.iter().filter(|trunk| !trunk.ca.0.is_empty()).try_for_each(|trunk| tls_client(trunk).map(drop))
}

/// `tls.domain` can be inherited, so this can't be part of [`check`].
pub(crate) fn check_certificate(config: &Config) -> Result<(), ConfigError> {
    const NEEDS: &str = "needs a certificate: set `tls.domain`";
    let telephone = &config.telephone;
    if config.tls.is_on() || telephone.trunks.is_empty() {
        Ok(())
    } else if let Some(Trunk { name, .. }) = trunks(telephone)?.iter().find(|trunk| uses_tls(trunk)) {
        Err(invalid(TRUNKS, &format!("trunk \"{name}\": with TLS, this node {NEEDS}, or use another transport")))
    } else {
        telephone.tls_listen.map_or(Ok(()), |_| Err(invalid("telephone.tls_listen", NEEDS)))
    }
}

pub(crate) fn uses_tls(trunk: &Trunk) -> bool {
    trunk.server.as_ref().is_some_and(|server| server.transport == Transport::Tls)
}

/// The numbers that invitations name.
pub(crate) fn numbers(telephone: &config::Telephone) -> Vec<TelephoneNumber> {
    let (all, mut seen) = (telephone.trunks.iter().flat_map(|trunk| &trunk.numbers), BTreeSet::new());
    // A number can lead to several trunks, for failover.
    let distinct = all.filter(|one| seen.insert(&one.number));
    distinct.map(|one| TelephoneNumber { number: typed_number(&one.number), label: one.label.clone() }).collect()
}

/// A number without the invisible characters and special dashes of a copied one, and without the `(0)` that is not
/// dialled after a country code.
fn typed_number(number: &str) -> String {
    let plain = compatible(number).replace(['‐', '‑', '‒', '–', '−'], "-").replace("(0)", " ");
    let visible: String = plain.chars().filter(|one| one.is_ascii() || one.is_alphanumeric()).collect();
    Vec::from_iter(visible.split_whitespace()).join(" ")
}

pub(crate) fn media_ports(telephone: &config::Telephone) -> Result<RangeInclusive<u16>, ConfigError> {
    let mut ends = telephone
        .media_ports
        .split(|one: char| !one.is_ascii_digit())
        .filter(|end| !end.is_empty())
        .map(str::parse::<u16>);
    match (ends.next(), ends.next(), ends.next()) {
        (Some(Ok(first)), Some(Ok(last)), None) if 0 < first && first < last => Ok(first..=last),
        _ => {
            Err(invalid("telephone.media_ports", "must be a range like \"20000-29999\", with two ports for each call"))
        }
    }
}

pub(crate) fn trunks(telephone: &config::Telephone) -> Result<Vec<Trunk>, ConfigError> {
    let mut names = BTreeSet::new();
    let read = |written: &config::Trunk| {
        if written.name.is_empty() || !names.insert(written.name.clone()) {
            return Err(invalid(TRUNKS, "each trunk needs a `name` of its own"));
        }
        trunk(written).map_err(|problem| invalid(TRUNKS, &format!("trunk \"{}\": {problem}", written.name)))
    };
    telephone.trunks.iter().map(read).collect()
}

fn trunk(written: &config::Trunk) -> Result<Trunk, String> {
    let server = Some(&written.server).filter(|server| !server.is_empty()).map(|server| server.parse::<Server>());
    let server = server.transpose().map_err(|problem| format!("`server` {problem}"))?;
    let is_number = |number: &str| {
        let rest = number.strip_prefix('+').unwrap_or(number);
        rest.contains(|one: char| one.is_ascii_digit())
            && rest.chars().all(|one| one.is_ascii_digit() || " -./()".contains(one))
    };
    if server.is_none() && written.addresses.is_empty() {
        return Err("set `addresses` or `server`, since only they may call".to_owned());
    } else if written.addresses.iter().chain(&written.media_addresses).any(|range| range.prefix_len() == 0) {
        return Err("a range of all addresses would let anybody call: list the provider's addresses".to_owned());
    } else if written.username.is_empty() != written.password.0.is_empty()
        || server.is_none() && !written.username.is_empty()
    {
        return Err("an account needs `server`, `username` and `password`".to_owned());
    } else if written.numbers.is_empty() || !written.numbers.iter().all(|one| is_number(&typed_number(&one.number))) {
        return Err("set the numbers that people dial, like `numbers = [{ number = \"+1 555 0100\" }]`".to_owned());
    }
    // Providers often give the account as a SIP address.
    let address = written.username.strip_prefix("sip:").unwrap_or(&written.username);
    let (username, domain) = address.split_once('@').unwrap_or((address, ""));
    let first = |texts: &[&str]| texts.iter().copied().find(|text| !text.is_empty()).unwrap_or_default().to_owned();
    let account = server.as_ref().filter(|_| !username.is_empty()).map(|server| Account {
        username: username.to_owned(),
        login: first(&[&written.login, username]),
        password: written.password.0.clone(),
        domain: first(&[&written.domain, domain, &server.host]),
    });
    let number = |one: &config::Number| {
        let language = one.language.split(['-', '_']).next().unwrap_or_default().to_lowercase();
        Number { number: typed_number(&one.number), language: first(&[&language, "en"]) }
    };
    Ok(Trunk {
        name: written.name.clone(),
        networks: written.addresses.clone(),
        media_networks: written.media_addresses.clone(),
        server_addresses: Vec::new(),
        earlier_addresses: Vec::new(),
        server,
        account,
        requires_srtp: written.srtp == Srtp::Required,
        numbers: written.numbers.iter().map(number).collect(),
    })
}

pub(super) fn tls_client(trunk: &config::Trunk) -> Result<ClientConfig, ConfigError> {
    let trusted = if trunk.ca.0.is_empty() { Ok(trust::installed()) } else { trust::in_file(trunk.ca.0.as_bytes()) };
    Ok(trust::settings(
        trusted.map_err(|fault| invalid(TRUNKS, &format!("trunk \"{}\": `ca_file` {fault}", trunk.name)))?,
    ))
}

/// The built-in prompts, and the operator's in their place.
pub(crate) fn prompts(telephone: &config::Telephone) -> Result<Prompts, ConfigError> {
    let mut prompts = Prompts::default();
    for path in BuiltIn::iter() {
        if let Some(((language, name), file)) =
            path.strip_suffix(".opus").and_then(|one| one.split_once('/')).zip(BuiltIn::get(&path))
        {
            prompts.add(language, name, &file.data).expect("the built-in prompts are tested");
        }
    }
    if !telephone.prompts.as_os_str().is_empty() {
        add_folder(&mut prompts, &telephone.prompts).map_err(|problem| invalid("telephone.prompts", &problem))?;
    }
    Ok(prompts)
}

fn add_folder(prompts: &mut Prompts, folder: &Path) -> Result<(), String> {
    let name = |path: &Path| path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
    // Hidden entries are those of a file manager, or the links of a Kubernetes volume.
    let entries = |folder: &Path| {
        let paths = fs::read_dir(folder)
            .map_err(|error| format!("{}: {error}", folder.display()))?
            .flatten()
            .map(|one| one.path());
        Ok::<Vec<_>, String>(paths.filter(|path| !name(path).starts_with(['.', '_'])).collect())
    };
    let is_sound = |path: &&std::path::PathBuf| {
        path.extension()
            .is_some_and(|kind| ["wav", "opus", "ogg", "mp3", "m4a"].iter().any(|one| kind.eq_ignore_ascii_case(one)))
    };
    let languages = entries(folder)?;
    if let Some(file) = languages.iter().find(is_sound) {
        return Err(format!("{}: move it into the folder of its language, such as `en`", file.display()));
    }
    for language in languages.iter().filter(|path| path.is_dir()) {
        for file in entries(language)?.iter().filter(is_sound) {
            let added = fs::read(file).map_err(|error| error.to_string());
            let added = added
                .and_then(|bytes| prompts.add(&name(language), &name(file), &bytes).map_err(|error| error.to_string()));
            added.map_err(|problem| format!("{}: {problem}", file.display()))?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use plenary_telephone::Prompt;

    use super::*;
    use crate::config::tests::load;

    fn with_trunk(keys: &str) -> Result<Config, String> {
        let numbers = if keys.contains("numbers") { "" } else { "numbers = [{ number = '+1 555 0100' }]" };
        load(&format!("[[telephone.trunks]]\nname = 'campus'\n{keys}\n{numbers}\n"))
    }

    #[test]
    fn every_language_has_every_prompt() {
        let prompts = prompts(&config::Telephone::default()).unwrap();
        let expected = ["ar", "de", "en", "es", "fr", "ja", "pt", "zh"].map(|language| (language, Prompt::ALL.len()));
        assert_eq!(Vec::from_iter(prompts.languages()), expected);
    }

    #[test]
    fn a_trunk_is_read_as_providers_describe_it_and_is_inherited() {
        let keys = "server = 'proxy.example.org'\nusername = 'sip:4711@example.org'\npassword = 's'\n\
            addresses = '192.0.2.1, 198.51.100.0/24'\nnumbers = [{ number = '\u{202a}+49 (0)30\u{a0}231‑25', language = 'de-DE' }]";
        let config = with_trunk(keys).unwrap();
        let trunk = &trunks(&config.telephone).unwrap()[0];
        let account = trunk.account.as_ref().unwrap();
        assert_eq!([&account.username, &account.login, &account.domain], ["4711", "4711", "example.org"]);
        assert_eq!(trunk.numbers, [Number { number: "+49 30 231-25".to_owned(), language: "de".to_owned() }]);
        let mut joined = load("").unwrap();
        joined.inherit(&config.inheritable_values(), "the cluster", crate::features::check_config).unwrap();
        assert_eq!(&trunks(&joined.telephone).unwrap()[0], trunk);
    }

    #[test]
    fn a_mistake_is_named_with_its_fix() {
        for (keys, fix) in [
            ("", "set `addresses` or `server`"),
            ("addresses = ['0.0.0.0/0']", "list the provider's addresses"),
            ("addresses = ['192.0.2.1']\nusername = 'a'\npassword = 'b'", "needs `server`"),
            ("server = 'example.org'\nnumbers = ['call us']", "{ number = "),
            ("server = 'example.org'\nnumbers = [{ number = '1', language = 'nl' }]", "ar, de, en"),
        ] {
            let problem = with_trunk(keys).err().unwrap_or_default();
            assert!(problem.contains(fix), "{keys}: {problem}");
        }
    }

    #[test]
    fn numbers_can_be_plain_texts() {
        for written in ["'+1 555 0100'", "['+1 555 0100']", "['+1 555 0100', { number = '+1 555 0100' }]"] {
            let config = with_trunk(&format!("server = 'example.org'\nnumbers = {written}")).unwrap();
            assert_eq!(Vec::from_iter(numbers(&config.telephone).into_iter().map(|one| one.number)), ["+1 555 0100"]);
        }
    }

    #[test]
    fn a_trunk_with_tls_needs_a_domain_which_may_be_inherited() {
        let mut config = with_trunk("server = 'sips:example.org'").unwrap();
        assert!(check_certificate(&config).is_err_and(|error| error.to_string().contains("`tls.domain`")));
        let cluster = load("tls.domain = 'meet.example.org'").unwrap();
        config.inherit(&cluster.inheritable_values(), "the cluster", crate::features::check_config).unwrap();
        assert_eq!((config.telephone.trunks.len(), check_certificate(&config).is_ok()), (1, true));
    }
}
