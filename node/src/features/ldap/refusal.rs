//! Reads from the result of a user's bind why they can't sign in.

use ldap3::LdapResult;
use ldap3::asn1::{TagClass, parse_tag};
use ldap3::controls::RawControl;
use plenary_api::ports::ldap::{LdapCause, LdapError};

/// The control of draft-behera-ldap-password-policy §6, which OpenLDAP's `ppolicy` answers.
const PASSWORD_POLICY: &str = "1.3.6.1.4.1.42.2.27.8.5.1";

/// The tag of `error` in the control's response, and two of its values.
const POLICY_ERROR: u64 = 1;
const PASSWORD_EXPIRED: u8 = 0;
const CHANGE_AFTER_RESET: u8 = 2;

const EXPIRED: &str = "the password has expired";
const MUST_CHANGE: &str = "the password must be changed first";

/// Active Directory has one result code for all of these. It reports a lockout for any password, and the others only for
/// the right one.
const ACTIVE_DIRECTORY: [(&str, LdapCause, &str); 5] = [
    ("data 532", LdapCause::PasswordMustChange, EXPIRED),
    ("data 773", LdapCause::PasswordMustChange, MUST_CHANGE),
    ("data 533", LdapCause::Disabled, "the account is disabled"),
    ("data 701", LdapCause::Disabled, "the account has expired"),
    ("data 775", LdapCause::WrongPassword, "the account is locked after wrong passwords"),
];

/// Asks for the state of the password. Servers that don't know the control ignore it.
pub(super) fn policy_request() -> RawControl {
    RawControl { ctype: PASSWORD_POLICY.to_owned(), crit: false, val: None }
}

/// `None` if the user may sign in.
pub(super) fn of_bind(result: &LdapResult) -> Option<LdapError> {
    let (cause, reason) = match policy_error(result) {
        Some(PASSWORD_EXPIRED) => (LdapCause::PasswordMustChange, EXPIRED),
        // The bind succeeds, but only so that the password can be changed.
        Some(CHANGE_AFTER_RESET) => (LdapCause::PasswordMustChange, MUST_CHANGE),
        _ if result.rc == 0 => return None,
        _ => match ACTIVE_DIRECTORY.into_iter().find(|(code, ..)| result.text.contains(code)) {
            Some((_, cause, reason)) => (cause, reason),
            None => (LdapCause::WrongPassword, "the server refuses the password"),
        },
    };
    Some(LdapError::new(cause, format!("{reason} (result code {})", result.rc)))
}

fn policy_error(result: &LdapResult) -> Option<u8> {
    let response = result.ctrls.iter().find(|control| control.1.ctype == PASSWORD_POLICY)?;
    let (_, value) = parse_tag(response.1.val.as_deref()?).ok()?;
    let mut fields = value.expect_constructed()?.into_iter();
    let error = fields.find(|field| field.class == TagClass::Context && field.id == POLICY_ERROR)?;
    error.expect_primitive()?.first().copied()
}
