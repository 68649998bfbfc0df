//! The number of a caller, unless they withhold it.

use bytes::Bytes;
use sipx_sip::{Address, HeaderName, Headers};

use super::message;
use crate::trunk::digits;

/// What gateways put into `From` in place of a withheld number. The number is "anonymous" on a keypad.
const PLACEHOLDERS: [&str; 7] =
    ["anonymous", "restricted", "private", "withheld", "blocked", "unavailable", "266696687"];

/// Trunks differ in the prefixes of countries and areas, so numbers are compared by this many digits at their end.
const COMPARED_DIGITS: usize = 9;

/// The user in `From`. `None` if it is no number, or if any header says that it is withheld: trunks often leave it there.
pub(super) fn number(headers: &Headers, from: &Address) -> Option<String> {
    let user = message::user(&from.uri);
    let is_real = digits(&user).chars().any(|digit| digit != '0');
    (is_real && !is_withheld(headers) && !is_anonymous(from)).then_some(user)
}

fn is_withheld(headers: &Headers) -> bool {
    let tokens =
        |name: &'static str| message::tokens(headers, &HeaderName::parse(&Bytes::from_static(name.as_bytes())));
    let asks_for_privacy = |token: &String| {
        token.split_once('=').is_some_and(|(name, value)| {
            name.trim().ends_with("privacy") && !value.trim_matches([' ', '"']).starts_with("off")
        })
    };
    // RFC 3323 §4.2.
    tokens("Privacy").iter().any(|kind| kind != "none")
        // The drafts before RFC 3325, which FreeSWITCH, Asterisk and Cisco's gateways still follow.
        || ["Remote-Party-ID", "RPID-Privacy"].into_iter().flat_map(&tokens).any(|token| asks_for_privacy(&token))
        || tokens("Anonymity").iter().any(|kind| kind != "off")
        || tokens("Proxy-Require").iter().any(|extension| extension == "privacy")
}

/// RFC 3323 §4.1.1.3, and the variants of gateways that replace only the name or only the user.
fn is_anonymous(from: &Address) -> bool {
    let name = from.display_name.as_deref().map(message::text).unwrap_or_default();
    let is_placeholder =
        |text: &String| PLACEHOLDERS.contains(&text.trim_matches([' ', '"', '+']).to_lowercase().as_str());
    [name, message::user(&from.uri)].iter().any(is_placeholder)
        || from.uri.to_string().to_lowercase().contains("@anonymous.invalid")
}

/// Shows the last four digits, and at most half of a short extension.
pub(super) fn masked(number: &str) -> String {
    let digits = digits(number);
    format!("•••• {}", &digits[digits.len() - (digits.len() / 2).min(4)..]).trim_end().to_owned()
}

/// The part of a number that is the same in all its notations. A SIP user's name stays as it is.
pub(super) fn comparable(number: &str) -> String {
    if number.contains(char::is_alphabetic) {
        return number.to_owned();
    }
    let digits = digits(number);
    digits[digits.len().saturating_sub(COMPARED_DIGITS)..].to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_never_has_more_than_half_of_the_number() {
        assert_eq!(["+1-555-010-1234", "4711", ""].map(masked), ["•••• 1234", "•••• 11", "••••"]);
    }

    #[test]
    fn the_notations_of_a_number_are_equal() {
        assert_eq!(["+49-30-1234567", "0049301234567", "0301234567"].map(comparable), ["301234567"; 3]);
        assert_eq!(["4711", "ada1", "bob1"].map(comparable), ["4711", "ada1", "bob1"]);
    }
}
