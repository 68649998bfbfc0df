//! Accounts, and invitations to create them.

use crate::model::{ApiKey, Author, Invitation, InvitationId, KeyId, MailQuota, ParticipantStatus};
use crate::state::tests::*;
use crate::state::{AccountCommand, AccountRejection, INVITATIONS_CAP, Import, InvitedPerson, NewAccount, Secret};

fn id(n: u128) -> InvitationId {
    InvitationId::from_uuid(Uuid::from_u128(n))
}

fn invite(n: u128, email: Option<&str>, expires_at: i64) -> Command {
    Command::Account(AccountCommand::Invite(Arc::new(Invitation {
        id: id(n),
        tenant: campus(),
        email: email.map(str::to_owned),
        user_type: Some("admin".to_owned()),
        digest: [0; 32],
        created_at: Timestamp::default(),
        expires_at: Timestamp::from_millis(expires_at),
        created_by: None,
        name: None,
    })))
}

fn accept(n: u128, who: &str) -> Command {
    let email = format!("{who}@Example.org");
    let account = NewAccount { id: user(who), email, name: who.to_owned(), password_hash: "$argon2id$1".to_owned() };
    Command::Account(AccountCommand::Accept { invitation: id(n), account: Arc::new(account) })
}

fn set_password(who: &str, replaces: u64) -> Command {
    let (tenant, user, password_hash) = (campus(), user(who), "$argon2id$2".to_owned());
    Command::Account(AccountCommand::SetPassword { tenant, user, password_hash, replaces })
}

fn remove(who: &str) -> Command {
    Command::Account(AccountCommand::Remove { tenant: campus(), user: user(who), keep: Vec::new() })
}

pub(crate) fn disable(who: &str) -> Command {
    Command::Account(AccountCommand::Disable { tenant: campus(), user: user(who), keep: Vec::new() })
}

/// An account command for randomised tests.
pub(crate) fn account_command(n: u128, who: &str, yes: bool, what: u8) -> Command {
    match what {
        0 => invite(n, yes.then_some("ada@example.org"), i64::MAX),
        1 => Command::Account(AccountCommand::RevokeInvitation { tenant: campus(), invitation: id(n) }),
        2 => accept(n, who),
        _ => remove(who),
    }
}

const LATER: i64 = 1_000_000;

#[test]
fn invitation_creates_one_account_with_its_email_and_type() {
    let mut log = Log::with_node();
    assert_eq!(log.run(invite(1, Some("ada@example.org"), LATER)), Applied::Done);
    assert_eq!(log.run(accept(1, "bob")), Applied::Done);
    assert_eq!(log.run(accept(1, "eve")), refused(AccountRejection::InvitationNotFound.into()));
    let account = log.state.account(&campus(), &user("bob")).expect("an account");
    assert_eq!((account.email.as_str(), account.user_type.as_deref()), ("ada@example.org", Some("admin")));
    assert_eq!(account.password_revision, log.state.revision() - 1);
    assert_eq!(log.state.accounts(&campus()).count(), 1);
}

#[test]
fn invitations_expire_and_can_be_revoked() {
    let mut log = Log::with_node();
    log.run(invite(1, None, 0));
    assert_eq!(log.run(accept(1, "ada")), refused(AccountRejection::InvitationNotFound.into()));
    log.run(invite(2, None, LATER));
    assert_eq!(log.state.invitations(&campus()).count(), 1, "expired ones are deleted");
    let revoke = |tenant: &str| {
        let tenant = tenant.parse().expect("a printable name");
        Command::Account(AccountCommand::RevokeInvitation { tenant, invitation: id(2) })
    };
    assert_eq!(log.run(revoke("elsewhere")), refused(AccountRejection::InvitationNotFound.into()));
    assert_eq!(log.run(revoke("campus")), Applied::Done);
    assert_eq!(log.run(accept(2, "ada")), refused(AccountRejection::InvitationNotFound.into()));
}

#[test]
fn open_invitations_per_tenant_are_limited() {
    let mut log = Log::with_node();
    let cap = u128::try_from(INVITATIONS_CAP).expect("small");
    assert!((0..cap).all(|n| log.run(invite(n, None, i64::MAX)) == Applied::Done));
    assert_eq!(log.run(invite(cap, None, i64::MAX)), refused(AccountRejection::TooManyInvitations.into()));
}

#[test]
fn email_addresses_are_unique_regardless_of_case() {
    let mut log = Log::with_node();
    for n in 1..=3 {
        log.run(invite(n, None, LATER));
    }
    log.run(accept(1, "ada"));
    assert_eq!(log.run(accept(2, "ADA")), refused(AccountRejection::EmailTaken.into()));
    assert_eq!(log.run(invite(4, Some("ada@EXAMPLE.org"), LATER)), refused(AccountRejection::EmailTaken.into()));
    let found = |email: &str, tenant: &str| {
        let tenant = tenant.parse().expect("a printable name");
        log.state.account_at(email, &tenant).map(|account| account.id.clone())
    };
    assert_eq!(found("aDa@example.ORG", "campus"), Some(user("ada")));
    assert_eq!(found("ada@example.org", "elsewhere"), None);
    assert_eq!(found("ada@example.or", "campus"), None);
    let everywhere: Vec<&UserId> = log.state.accounts_at("ADA@example.org").map(|account| &account.id).collect();
    assert_eq!(everywhere, [&user("ada")]);
}

#[test]
fn concurrent_password_change_is_rejected() {
    let mut log = Log::with_node();
    log.run(invite(1, None, LATER));
    log.run(accept(1, "ada"));
    let first = log.state.revision();
    assert_eq!(log.run(set_password("ada", first)), Applied::Done);
    assert_eq!(log.run(set_password("ada", first)), refused(Rejection::RecordChanged));
    assert_eq!(log.state.account(&campus(), &user("ada")).expect("known").password_revision, first + 1);
}

#[test]
fn removing_an_account_disconnects_and_uninvites_its_user() {
    let mut log = Log::with_node();
    log.live(1);
    log.run(invite(1, None, LATER));
    log.run(invite(2, Some("bob@example.org"), LATER));
    log.run(accept(1, "bob"));
    log.run(join(1, 2, Some("bob"), Role::Attendee));
    assert_eq!(log.open(2, 2), Applied::Done);
    assert_eq!(log.run(remove("bob")), Applied::Done);
    let removed = |event: &EventKind| matches!(event, EventKind::ParticipantRemoved { participant, .. } if *participant == person(2));
    assert!(log.last_events().iter().any(removed), "{:?}", log.last_events());
    assert_eq!(log.state.connected_count(meeting(1)), 1);
    assert_eq!(log.state.invitations(&campus()).count(), 0);
    assert_eq!(log.run(remove("bob")), refused(AccountRejection::NotFound.into()));
}

#[test]
fn a_removed_account_is_removed_from_ended_meetings() {
    for (version, status) in [(2, ParticipantStatus::Left), (3, ParticipantStatus::Removed)] {
        let mut log = Log::with_node();
        log.run(Command::SetClusterVersion { version });
        log.live(0);
        log.run(invite(1, None, LATER));
        log.run(accept(1, "bob"));
        log.run(join(1, 2, Some("bob"), Role::CoHost));
        log.open(2, 2);
        log.run(Command::EndMeeting { meeting: meeting(1) });
        log.run(remove("bob"));
        assert_eq!(log.state.participant(meeting(1), person(2)).map(|one| one.status), Some(status));
    }
}

fn key(n: u128) -> KeyId {
    KeyId::from_uuid(Uuid::from_u128(n))
}

fn create_key(n: u128) -> Command {
    Command::CreateKey(Arc::new(ApiKey {
        id: key(n),
        tenant: campus(),
        name: String::new(),
        user: user("sync"),
        user_type: Some("admin".to_owned()),
        digest: [0; 32],
        created_at: Timestamp::default(),
        expires_at: None,
        created_by: None,
        platform: None,
    }))
}

/// A log in which the administrator Eve has made key 1.
fn with_eve(version: u8) -> Log {
    let mut log = Log::with_node();
    log.state.cluster_version = version;
    log.run(invite(1, None, LATER));
    log.run(accept(1, "eve"));
    log.run_for(webhooks::author("eve", 1), create_key(1));
    log
}

fn with_key(n: u128) -> Author {
    Author { key: Some(key(n)), ..webhooks::author("sync", 2) }
}

#[test]
fn what_a_named_key_made_before_the_upgrade_has_no_known_maker() {
    let mut log = with_eve(3);
    log.run_for(webhooks::author("sync", 2), create_key(2));
    log.state.cluster_version = 4;
    log.run_for(with_key(1), create_key(3));
    let makers = [1, 2, 3].map(|n| log.state.person_behind(&campus(), Secret::ApiKey(key(n))).cloned());
    assert_eq!(makers, [Some(user("eve")), None, Some(user("eve"))]);
    log.run(remove("eve"));
    assert_eq!([1, 2, 3].map(|n| log.state.key(key(n)).is_some()), [false, true, false]);
    assert!(log.state.makers.is_empty() && log.state.made_secrets.is_empty());
}

#[test]
fn a_request_that_outlasts_its_authors_access_makes_no_secret() {
    let mut log = with_eve(4);
    log.run(disable("eve"));
    assert_eq!(log.run_for(webhooks::author("eve", 1), create_key(2)), refused(AccountRejection::Disabled.into()));
    assert_eq!(log.run_for(with_key(1), create_key(2)), refused(Rejection::KeyNotFound));
}

#[test]
fn of_two_administrators_who_erase_each_other_one_stays() {
    let (mut log, bob) = (with_eve(4), "user_00000000000070008000000000000001");
    log.run(invite(9, None, i64::MAX));
    assert_eq!(log.run(accept(9, bob)), Applied::Done);
    let erase =
        |who: &str| Command::ForgetPerson { tenant: campus(), user: user(who), alias: user("x"), pseudonyms: vec![] };
    assert_eq!(log.run_for(webhooks::author("eve", 1), erase(bob)), Applied::Done);
    assert_eq!(
        log.run_for(webhooks::author(bob, 2), erase("eve")),
        refused(AccountRejection::LastAdministrator.into())
    );
}

#[test]
fn an_erasure_does_not_refund_the_tenants_mail_quota() {
    let mut log = with_eve(4);
    log.state.count_mails(&campus(), &user("eve"), 5);
    log.run(Command::ForgetPerson {
        tenant: campus(),
        user: user("eve"),
        alias: user("somebody"),
        pseudonyms: Vec::new(),
    });
    assert!(log.state.mail_counts.keys().all(|(_, of)| *of != user("eve")));
    assert!(log.state.check_mail_quota(&campus(), &user("bob"), 1, MailQuota { per_user: 5, per_tenant: 5 }).is_err());
}

/// The commands of an import of six people, which needs several parts.
fn import(number: u64) -> Vec<Command> {
    let person = |n| InvitedPerson { email: format!("user{n}@Example.org"), name: None, user_type: None };
    let (people, expires_at) = ((0..6).map(person).collect(), Timestamp::from_millis(LATER));
    let import = Import { tenant: campus(), number, parts: 0, people, expires_at, mail: None };
    import.into_commands().into_iter().map(Command::Account).collect()
}

#[test]
fn an_import_takes_effect_only_with_its_last_command() {
    let mut log = Log::with_node();
    let mut commands = import(1);
    let last = commands.pop().expect("a command");
    assert!(!commands.is_empty() && commands.into_iter().all(|part| log.run(part) == Applied::Done));
    assert_eq!(log.state.invitations(&campus()).count(), 0);
    assert_eq!(log.run(last), Applied::Done);
    assert_eq!(log.state.invitations(&campus()).count(), 6);
    assert!(log.state.import_parts.is_empty());
}

#[test]
fn an_import_invites_nobody_if_another_one_interrupts_it_or_an_address_is_taken() {
    let mut log = Log::with_node();
    log.state.cluster_version = 3;
    let (mut first, mut second) = (import(1), import(2));
    let [last_of_first, last_of_second] = [first.pop(), second.pop()].map(|last| last.expect("a command"));
    for part in first.into_iter().chain(second) {
        log.run(part);
    }
    assert_eq!(log.run(last_of_first), refused(AccountRejection::ImportInterrupted.into()));
    log.run(invite(1, None, LATER));
    log.run(accept(1, "user0"));
    assert_eq!(log.run(last_of_second), refused(AccountRejection::EmailTaken.into()));
    assert_eq!(log.state.invitations(&campus()).count(), 0);

    let (user, alias) = (user("mailto:user1@example.org"), user("somebody"));
    assert_eq!(log.run(Command::ForgetPerson { tenant: campus(), user, alias, pseudonyms: Vec::new() }), Applied::Done);
    assert!(log.state.import_parts.is_empty());
}
