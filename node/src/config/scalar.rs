//! Lenient parsers for single values: numbers, durations, booleans and addresses.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;

use plenary_input::text::is_zero_width;

use super::sections::{network, telephone, tls};
use super::text::trimmed;

/// Default ports, for addresses that are written without one.
const PORTS: [(&str, u16); 11] = [
    ("http.listen", network::DEFAULT_HTTP_PORT),
    ("http.socket_io_listen", network::SOCKET_IO_PORT),
    ("http.metrics_listen", network::METRICS_PORT),
    ("tls.listen", tls::HTTPS_PORT),
    ("tls.redirect_listen", tls::REDIRECT_PORT),
    ("control.listen", network::CONTROL_PORT),
    ("media_link.listen", network::MEDIA_LINK_PORT),
    ("media.listen", network::MEDIA_PORT),
    ("media.tcp", network::MEDIA_PORT),
    ("telephone.listen", telephone::SIP_PORT),
    ("telephone.tls_listen", telephone::SIP_TLS_PORT),
];

/// Units of time and their length in milliseconds.
const UNITS: [(&[&str], i128); 6] = [
    (&["ms", "msec", "milliseconds", "millisecond", "millis"], 1),
    (&["s", "sec", "secs", "seconds", "second"], 1_000),
    (&["m", "min", "mins", "minutes", "minute"], 60_000),
    (&["h", "hr", "hrs", "hours", "hour"], 3_600_000),
    (&["d", "days", "day"], 86_400_000),
    (&["w", "weeks", "week"], 604_800_000),
];

/// The suffixes of keys that hold a duration, as in `linger_ms`.
const KEY_UNITS: [&str; 8] = ["ms", "millis", "seconds", "secs", "minutes", "hours", "days", "weeks"];

pub(super) fn is_blank(text: &str) -> bool {
    unquoted(text).is_empty()
}

/// `text` without surrounding white space and without enclosing quotation marks.
pub(super) fn unquoted(text: &str) -> &str {
    const PAIRS: [(char, &[char]); 7] = [
        ('"', &['"']),
        ('\'', &['\'']),
        ('“', &['”', '“']),
        ('„', &['“', '”']),
        ('‘', &['’', '‘']),
        ('«', &['»']),
        ('»', &['«']),
    ];
    let text = trimmed(text);
    let inner = PAIRS.iter().find_map(|(open, close)| text.strip_prefix(*open)?.strip_suffix(*close));
    inner.map_or(text, trimmed)
}

/// Splits a string into list entries: at commas, and also at spaces between addresses. Names keep their spaces (`Domain
/// Admins`), and LDAP names keep their commas (`CN=Admins,OU=Groups`).
pub(super) fn list(text: &str) -> Vec<&str> {
    let parts: Vec<&str> = text.split([',', ';', '\n', '\r']).map(unquoted).filter(|part| !part.is_empty()).collect();
    if parts.len() > 1 && parts.iter().all(|part| part.contains('=') && !part.contains(':')) {
        return vec![text];
    }
    let is_address = |word: &str| word.contains(['.', ':', '/']) || word == "localhost";
    let mut entries = Vec::new();
    for part in parts {
        if part.split_whitespace().all(is_address) {
            entries.extend(part.split_whitespace().map(unquoted));
        } else {
            entries.push(part);
        }
    }
    entries
}

/// Parses a boolean, such as `yes`, `True`, `on` or `1`.
pub(super) fn boolean(text: &str) -> Result<bool, String> {
    match unquoted(text).to_lowercase().as_str() {
        "true" | "yes" | "on" | "y" | "1" => Ok(true),
        "false" | "no" | "off" | "n" | "0" => Ok(false),
        _ => Err(format!("\"{text}\" must be true or false")),
    }
}

/// Parses an integer. If `key` ends in a unit of time, a duration with any unit is accepted too.
pub(super) fn whole_number(text: &str, key: &str) -> Result<i128, String> {
    let text = unquoted(text);
    if let Some(number) = integer(text) {
        return Ok(number);
    }
    if let Some(plain) = without_separators(text) {
        return Err(format!("\"{text}\" is ambiguous: write {plain}, without separators"));
    }
    // Accept whole numbers in floating-point notation, such as 2.0 and 2e3.
    if let Ok(number) = text.parse::<f64>()
        && number.fract() == 0.0
        && let Some(number) = integer(&format!("{number:.0}"))
    {
        return Ok(number);
    }
    if let Some((per_unit, name)) = key_unit(key)
        && let Some(millis) = duration(text)
    {
        return match millis % per_unit {
            0 => Ok(millis / per_unit),
            _ => Err(format!("\"{text}\" is not a whole number of {name}")),
        };
    }
    match key_unit(key) {
        Some((_, name)) => Err(format!("\"{text}\" is not a whole number of {name}, or a time like \"2 h\"")),
        None => Err(format!("\"{text}\" is not a whole number")),
    }
}

/// Parses a number that may have a decimal point.
pub(super) fn number(text: &str) -> Result<f64, String> {
    let text = unquoted(text);
    let number = text.replace('_', "").parse::<f64>().ok().filter(|number| number.is_finite());
    number.ok_or_else(|| format!("\"{text}\" is not a number; write it like 0.5"))
}

fn integer(text: &str) -> Option<i128> {
    let digits = text.replace('_', "").to_lowercase();
    for (prefix, radix) in [("0x", 16), ("0o", 8), ("0b", 2)] {
        if let Some(digits) = digits.strip_prefix(prefix) {
            return i128::from_str_radix(digits, radix).ok();
        }
    }
    digits.parse().ok()
}

/// Removes the thousands separators from a number such as `2,000`, `2.000`, `2 000` or `2'000`.
fn without_separators(text: &str) -> Option<String> {
    let mut groups = text.split(|one: char| ",.'’".contains(one) || one.is_whitespace());
    let is_group = |group: &str| group.len() == 3 && group.bytes().all(|byte| byte.is_ascii_digit());
    let first = groups.next().filter(|first| (1..=3).contains(&first.len()) && first.parse::<u16>().is_ok())?;
    let rest: Vec<&str> = groups.collect();
    (!rest.is_empty() && rest.iter().all(|group| is_group(group))).then(|| format!("{first}{}", rest.concat()))
}

/// The unit of a key: its length in milliseconds, and its name.
fn key_unit(key: &str) -> Option<(i128, &'static str)> {
    let ending = key.rsplit(['_', '.']).next()?;
    let unit = KEY_UNITS.into_iter().find(|unit| *unit == ending)?;
    UNITS.iter().find(|(names, _)| names.contains(&unit)).map(|(_, length)| (*length, unit))
}

/// Parses a duration such as `90 s` or `2m`. A plain number means seconds.
pub(crate) fn time(text: &str) -> Option<Duration> {
    let text = unquoted(text);
    let millis = text.parse::<u64>().ok().map_or_else(|| duration(text), |seconds| Some(i128::from(seconds) * 1_000));
    millis.and_then(|millis| u64::try_from(millis).ok()).map(Duration::from_millis)
}

/// Parses a duration such as `90 s`, `1h 30min` or `0.5 h` into milliseconds.
fn duration(text: &str) -> Option<i128> {
    let mut rest = text;
    let mut total = 0.0;
    while !rest.is_empty() {
        let digits = rest.find(|one: char| !one.is_ascii_digit() && one != '.').filter(|digits| *digits > 0)?;
        let number: f64 = rest[..digits].parse().ok()?;
        rest = rest[digits..].trim_start();
        let unit = rest.find(|one: char| !one.is_alphabetic()).unwrap_or(rest.len());
        let name = rest[..unit].to_lowercase();
        let (_, length) = UNITS.iter().find(|(names, _)| names.contains(&name.as_str()))?;
        #[expect(clippy::cast_precision_loss, reason = "the lengths of units are small")]
        let length = *length as f64;
        total += number * length;
        rest = rest[unit..].trim_start_matches([' ', ',']);
    }
    integer(&format!("{total:.0}"))
}

/// Parses an address to bind or to advertise. Accepts `localhost:4500`, `:4500`, `4500`, `*:4500`, and an address
/// without a port.
pub(super) fn socket_address(text: &str, key: &str) -> Result<String, String> {
    let text = unquoted(text);
    let bare = text.strip_prefix("http://").unwrap_or(text).trim_end_matches('/');
    if bare.parse::<SocketAddr>().is_ok() {
        return Ok(bare.to_owned());
    }
    let is_advertised = key.ends_with("advertise");
    if let Ok(address) = ip(bare) {
        let default = PORTS.iter().find(|(of, _)| *of == key).map(|(_, port)| *port);
        // In an advertised address, port 0 stands for the bound port.
        return match default {
            Some(port) => Ok(SocketAddr::new(address, port).to_string()),
            None if is_advertised => Ok(SocketAddr::new(address, 0).to_string()),
            None => Err(format!("\"{text}\" has no port: write \"{}\"", SocketAddr::new(address, 4500))),
        };
    }
    let (host, port) = bare.rsplit_once(':').unwrap_or(("", bare));
    let host = if matches!(host, "" | "*") && !is_advertised { Ok(Ipv4Addr::UNSPECIFIED.into()) } else { ip(host) };
    match (host, port.parse::<u16>()) {
        (Ok(host), Ok(port)) => Ok(SocketAddr::new(host, port).to_string()),
        (Ok(host), Err(_)) if port.bytes().all(|byte| byte.is_ascii_digit()) && !port.is_empty() => {
            Err(format!("\"{text}\": the port must be between 0 and 65535, like {host}:4500"))
        }
        (_, _) => Err(format!("\"{text}\" is not an IP address with a port; write it like 192.0.2.10:4500")),
    }
}

/// Parses an IP address without a port.
pub(super) fn ip_address(text: &str) -> Result<String, String> {
    let text = unquoted(text);
    ip(text).map(|address| address.to_string()).map_err(|()| match text.parse::<SocketAddr>() {
        Ok(address) => format!("\"{text}\": write only the IP address, without the port: {}", address.ip()),
        Err(_) => format!("\"{text}\" is not an IP address; write it like 192.0.2.10"),
    })
}

fn ip(text: &str) -> Result<IpAddr, ()> {
    if text.eq_ignore_ascii_case("localhost") {
        return Ok(Ipv4Addr::LOCALHOST.into());
    }
    let inner = text.strip_prefix('[').and_then(|text| text.strip_suffix(']')).unwrap_or(text);
    inner.parse().map_err(drop)
}

/// Cleans up a pasted URL: removes white space, invisible characters and the trailing slash.
pub(super) fn pasted_url(text: &str) -> String {
    let visible: String = unquoted(text).chars().filter(|one| !is_zero_width(*one)).collect();
    visible.trim_end_matches('/').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_understood_as_typed_or_refused_with_the_right_spelling() {
        for (text, key, right) in [
            ("12", "limits.requests", 12),
            (" \"2_000\" ", "media.sessions_per_worker", 2_000),
            ("2.0", "media.workers", 2),
            ("0x10", "media.workers", 16),
            ("10 min", "mail.remind_minutes", 10),
            ("1h 30m", "mail.remind_minutes", 90),
            ("0.5 s", "media.linger_ms", 500),
            ("2 weeks", "retention.meeting_days", 14),
        ] {
            assert_eq!(whole_number(text, key), Ok(right), "{text}");
        }
        for (text, key, fix) in [
            ("2,000", "limits.requests", "write 2000"),
            ("2.000", "limits.requests", "write 2000"),
            ("1 000 000", "limits.requests", "write 1000000"),
            ("2.5", "media.workers", "not a whole number"),
            ("90 s", "mail.remind_minutes", "not a whole number of minutes"),
            ("10 min", "media.workers", "not a whole number"),
            ("soon", "mail.remind_minutes", "a time like"),
        ] {
            assert!(whole_number(text, key).is_err_and(|error| error.contains(fix)), "{text}");
        }
    }

    #[test]
    fn a_text_is_a_list_of_addresses_or_names() {
        for (text, right) in [
            ("https://a.example,https://b.example", &["https://a.example", "https://b.example"][..]),
            ("10.0.0.0/8  ::1", &["10.0.0.0/8", "::1"]),
            ("turn:a?transport=udp, turn:b?transport=tcp,", &["turn:a?transport=udp", "turn:b?transport=tcp"]),
            ("Domain Admins", &["Domain Admins"]),
            ("Domain Admins, staff", &["Domain Admins", "staff"]),
            ("CN=Admins,OU=Groups", &["CN=Admins,OU=Groups"]),
        ] {
            assert_eq!(list(text), right, "{text}");
        }
    }

    #[test]
    fn addresses_are_understood_as_typed_or_refused_with_an_example() {
        for (text, key, right) in [
            ("localhost:4500", "http.listen", "127.0.0.1:4500"),
            ("Localhost", "control.listen", "127.0.0.1:4510"),
            ("0.0.0.0", "media.listen", "0.0.0.0:4520"),
            (":8080", "http.listen", "0.0.0.0:8080"),
            ("8080", "http.listen", "0.0.0.0:8080"),
            ("*:8080", "http.listen", "0.0.0.0:8080"),
            ("http://127.0.0.1:4500/", "http.listen", "127.0.0.1:4500"),
            ("::1", "http.listen", "[::1]:4500"),
            ("[::]:80", "http.listen", "[::]:80"),
            ("192.0.2.10", "http.advertise", "192.0.2.10:0"),
        ] {
            assert_eq!(socket_address(text, key).as_deref(), Ok(right), "{text}");
        }
        for (text, key) in [
            ("meet.example.org:4500", "http.listen"),
            ("nowhere", "http.listen"),
            ("127.0.0.1:99999", "http.listen"),
            (":4500", "http.advertise"),
            ("https://127.0.0.1:4500", "http.listen"),
        ] {
            assert!(socket_address(text, key).is_err_and(|error| error.contains(":4500")), "{text}");
        }
        assert_eq!(ip_address("localhost").as_deref(), Ok("127.0.0.1"));
        assert!(ip_address("192.0.2.5:80").is_err_and(|error| error.contains("port: 192.0.2.5")));
    }
}
