//! Tests that need no server. `tests/providers/ldap.py` signs in at a real one.

use std::collections::HashMap;

use ldap3::controls::{Control, RawControl};
use ldap3::{LdapResult, SearchEntry};
use plenary_directory::model::Timestamp;

use super::schema::{self, Schema};
use super::*;
use crate::config::{GroupRole, Secret};

const BASE: &str = "ou=People, DC=school, DC=example";

fn settings() -> config::Ldap {
    config::Ldap { urls: vec!["ldaps://127.0.0.1:1".to_owned()], base: BASE.to_owned(), ..config::Ldap::default() }
}

fn entry(attribute: &str, value: &[u8]) -> Entry {
    let bin_attrs = HashMap::from([(attribute.to_owned(), vec![value.to_vec()])]);
    SearchEntry { dn: "cn=Ada (staff),dc=example".to_owned(), attrs: HashMap::new(), bin_attrs }.into()
}

#[test]
fn names_are_read_as_people_type_them() {
    let table: [(&str, &[&str]); 6] = [
        (" Ada Lovelace ", &["Ada Lovelace"]),
        ("SCHOOL\\ada", &["ada"]),
        ("ada@School.Example", &["ada@School.Example", "ada"]),
        ("ada@other.example", &["ada@other.example"]),
        ("@school.example", &["@school.example"]),
        ("SCHOOL\\ ", &[]),
    ];
    for (typed, expected) in table {
        assert_eq!(schema::names(typed, BASE), expected, "{typed}");
    }
    assert_eq!(schema::group_base(&settings()), "dc=school,dc=example");
}

#[test]
fn values_in_filters_are_escaped() {
    let schema = Schema::new(&settings(), false);
    assert_eq!(schema.named("*)(a=\\\0"), r"(|(uid=\2a\29\28a=\5c\00)(mail=\2a\29\28a=\5c\00))");
    let groups = schema.groups_of_user(&entry("uid", b"a*"));
    assert!(groups.contains(r"(member=cn=Ada \28staff\29,dc=example)") && groups.contains(r"(memberUid=a\2a)"));
    assert!(ldap3::parse_filter(schema.users(&groups)).is_ok());
}

#[test]
fn a_posix_account_is_in_its_primary_group() {
    let (user, primary) = (entry("gidNumber", b"500*"), r"(&(objectClass=posixGroup)(gidNumber=500\2a))");
    assert!(Schema::new(&settings(), false).groups_of_user(&user).contains(primary));
    assert!(!Schema::new(&settings(), true).groups_of_user(&user).contains("gidNumber"));
}

fn bind(rc: u32, text: String, policy: Option<&[u8]>) -> Option<LdapCause> {
    let control = |value: &[u8]| Control(None, RawControl { val: Some(value.to_vec()), ..refusal::policy_request() });
    let ctrls = policy.map(control).into_iter().collect();
    refusal::of_bind(&LdapResult { rc, matched: String::new(), text, refs: Vec::new(), ctrls }).map(|error| error.cause)
}

#[test]
fn active_directory_says_why_it_refuses_a_bind() {
    let table = [
        ("52e", LdapCause::WrongPassword),
        ("775", LdapCause::WrongPassword),
        ("532", LdapCause::PasswordMustChange),
        ("773", LdapCause::PasswordMustChange),
        ("533", LdapCause::Disabled),
        ("701", LdapCause::Disabled),
    ];
    for (data, cause) in table {
        let text =
            format!("80090308: LdapErr: DSID-0C090447, comment: AcceptSecurityContext error, data {data}, v4563");
        assert_eq!(bind(49, text, None), Some(cause), "{data}");
    }
}

#[test]
fn a_password_policy_can_demand_a_change_even_after_a_successful_bind() {
    let table: [(&str, u32, &[u8], Option<LdapCause>); 7] = [
        ("nothing to report", 0, &[0x30, 0], None),
        ("two grace logins left", 0, &[0x30, 5, 0xa0, 3, 0x81, 1, 2], None),
        ("reset", 0, &[0x30, 3, 0x81, 1, 2], Some(LdapCause::PasswordMustChange)),
        ("reset, expires soon", 0, &[0x30, 8, 0xa0, 3, 0x80, 1, 9, 0x81, 1, 2], Some(LdapCause::PasswordMustChange)),
        ("expired", 49, &[0x30, 3, 0x81, 1, 0], Some(LdapCause::PasswordMustChange)),
        ("locked", 49, &[0x30, 3, 0x81, 1, 1], Some(LdapCause::WrongPassword)),
        ("truncated", 49, &[0x30, 3, 0x81], Some(LdapCause::WrongPassword)),
    ];
    for (what, rc, policy, cause) in table {
        assert_eq!(bind(rc, String::new(), Some(policy)), cause, "{what}");
    }
}

#[test]
fn a_guid_is_written_as_windows_shows_it() {
    let schema = Schema::new(&settings(), true);
    let id = schema.id_of(&entry("objectguid", &Vec::from_iter(0..16))).unwrap();
    assert_eq!(id.as_str(), "ldap-03020100-0504-0706-0809-0a0b0c0d0e0f");
    assert_eq!(schema.with_ids(&[&id]), r"(|(objectGUID=\00\01\02\03\04\05\06\07\08\09\0a\0b\0c\0d\0e\0f))");
}

#[test]
fn an_account_is_disabled_by_an_administrator_and_not_by_wrong_passwords() {
    let table = [
        ("userAccountControl", "514", true),
        ("userAccountControl", "528", false),
        ("accountExpires", "132000000000000000", true),
        ("accountExpires", "140000000000000000", false),
        ("accountExpires", "9223372036854775807", false),
        ("accountExpires", "0", false),
        ("pwdAccountLockedTime", "000001010000Z", true),
        ("pwdAccountLockedTime", "20260101120000Z", false),
        ("nsAccountLock", "TRUE", true),
    ];
    for (attribute, value, expected) in table {
        let found = entry(attribute, value.as_bytes()).is_disabled(Timestamp::from_millis(1_790_000_000_000));
        assert_eq!(found, expected, "{attribute}: {value}");
    }
}

#[test]
fn an_unusable_setting_is_named() {
    let with_url = |url: &str| config::Ldap { urls: vec![url.to_owned()], ..settings() };
    let by_name = GroupRole { groups: vec!["staff".to_owned()], user_type: "teacher".to_owned() };
    let table = [
        ("urls", with_url("dc1.school.example")),
        ("urls", with_url("ldapi:///")),
        ("urls", with_url("ldaps://ada:s3cret@dc1.school.example")),
        ("urls", config::Ldap { urls: Vec::new(), ..settings() }),
        ("base", config::Ldap { base: "school.example".to_owned(), ..settings() }),
        ("filter", config::Ldap { filter: "(a=b".to_owned(), ..settings() }),
        ("filter", config::Ldap { filter: "(uid=%s)".to_owned(), ..settings() }),
        ("bind_password", config::Ldap { bind_dn: "cn=plenary".to_owned(), ..settings() }),
        ("ca", config::Ldap { ca: Secret("/etc/ca.pem".to_owned()), ..settings() }),
        ("roles", config::Ldap { roles: vec![by_name], ..settings() }),
        ("require_role", config::Ldap { require_role: true, ..settings() }),
    ];
    for (key, config) in table {
        let error = LdapServers::from_config(&config).err().expect("a refusal").to_string();
        assert!(error.contains(&format!("`auth.ldap.{key}`")) && !error.contains("s3cret"), "{key}: {error}");
    }
}

#[tokio::test]
async fn an_empty_password_is_refused_without_asking_a_server() {
    let servers = LdapServers::from_config(&settings()).unwrap().unwrap();
    for password in ["", "\0"] {
        let refusal = servers.sign_in("ada", password, &mut |_| true).await.unwrap_err();
        assert_eq!(refusal.cause, LdapCause::WrongPassword);
    }
}
