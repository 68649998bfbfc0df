//! Linked ids, and the devices of those who hand over a meeting.

use crate::model::{Account, ParticipantStatus, Permission, Pseudonym};
use crate::state::tests::second_device::connect_device;
use crate::state::tests::*;
use crate::state::{AccountRejection, HandoverCommand, HandoverRejection, LINKED_IDS_MAX};

fn link(from: &str, to: &str) -> Command {
    Command::Handover(HandoverCommand::Link { tenant: campus(), from: user(from), to: user(to) })
}

fn forget(who: &str) -> Command {
    let pseudonyms = vec![Pseudonym::new(7)];
    Command::ForgetPerson { tenant: campus(), user: user(who), alias: user("somebody_1"), pseudonyms }
}

/// A lecture of ada, with bob and cyd. All three and `others` are in the user directory and in the audit trail.
fn lecture(version: u8, others: &[&str]) -> Log {
    let mut log = Log::denying(&[Permission::Camera]);
    log.run(Command::SetClusterVersion { version });
    for (n, who) in (1..).zip(["ada", "bob", "cyd"].iter().chain(others)) {
        log.run(chat::update_person(who, who));
        let own = NewMeeting { creator: user(who), ..new_meeting(100 + u128::from(n)) };
        log.run_for(webhooks::author(who, n), Command::CreateMeeting(Arc::new(own)));
    }
    log
}

fn ids(log: &Log, of: &str) -> String {
    log.state.linked_ids(&campus(), &user(of)).iter().map(UserId::as_str).collect::<Vec<_>>().join(" ")
}

#[test]
fn links_of_cluster_version_5_are_recovered_from_the_audit_trail() {
    let mut log = lecture(5, &["dan", "eve"]);
    for (from, to) in [("ada", "bob"), ("bob", "cyd"), ("dan", "eve")] {
        assert_eq!(log.run_for(webhooks::author("root", 99), link(from, to)), Applied::Done);
    }
    log.run(forget("eve"));
    assert!(log.state.linked_ids.is_empty());
    log.run(Command::SetClusterVersion { version: 6 });
    assert_eq!([ids(&log, "ada"), ids(&log, "cyd"), ids(&log, "dan")], ["cyd bob ada", "cyd bob ada", ""]);
}

#[test]
fn version_7_finds_the_former_ids_that_were_used_after_their_link_and_refuses_further_commands() {
    let mut log = lecture(6, &["dan", "eve", "fay"]);
    let create =
        |n: u128, who: &str| Command::CreateMeeting(Arc::new(NewMeeting { creator: user(who), ..new_meeting(n) }));
    for from in ["bob", "cyd", "dan", "eve"] {
        log.run_for(webhooks::author("root", 99), link(from, "fay"));
    }
    // The audit trail shows Bob's and Dan's use. Cyd's entry is gone, but the meeting is not.
    log.run_for(webhooks::author("bob", 2), create(201, "ada"));
    log.run(create(202, "cyd"));
    log.run_for(webhooks::author("dan", 4), create(203, "dan"));
    log.run_for(webhooks::author("root", 99), link("dan", "fay"));
    log.run(Command::SetClusterVersion { version: 7 });
    assert_eq!(Vec::from_iter(log.state.contested_links().map(|(_, id)| id.as_str())), ["bob", "cyd"]);
    assert_eq!(log.run_for(webhooks::author("eve", 5), create(204, "eve")), refused(AccountRejection::Disabled.into()));
}

#[test]
fn the_latest_link_of_an_id_counts() {
    let mut log = lecture(6, &[]);
    for (from, to, expected) in [
        ("ada", "bob", ["bob ada", "bob ada", ""]),
        ("ada", "bob", ["bob ada", "bob ada", ""]),
        ("bob", "ada", ["ada bob", "ada bob", ""]),
        ("bob", "cyd", ["", "cyd bob", "cyd bob"]),
        ("ada", "bob", ["cyd bob ada"; 3]),
    ] {
        assert_eq!(log.run(link(from, to)), Applied::Done);
        assert_eq!(["ada", "bob", "cyd"].map(|of| ids(&log, of)), expected, "{from} to {to}");
    }
}

#[test]
fn a_former_id_erases_only_itself_and_its_address_the_whole_person() {
    let is_known = |log: &Log| ["ada", "bob"].map(|who| log.state.person(&campus(), &user(who)).is_some());
    for (named, expected, linked) in [("ada", [false, true], "bob ada"), ("mailto:ada@example.org", [false; 2], "")] {
        let mut log = lecture(6, &[]);
        log.run(link("ada", "bob"));
        assert_eq!(log.run(forget(named)), Applied::Done);
        assert_eq!((is_known(&log), ids(&log, "ada").as_str()), (expected, linked), "{named}");
    }
}

#[test]
fn the_erasure_of_a_person_with_the_most_ids_and_names_fits_into_one_row() {
    let others: Vec<String> = (0..LINKED_IDS_MAX).map(|n| format!("{n:0200}")).collect();
    let mut log = lecture(6, &others.iter().map(String::as_str).collect::<Vec<_>>());
    let (last, former) = others.split_last().expect("several ids");
    for (id, name) in former.iter().map(String::as_str).chain(["ada"]).zip(0..) {
        for n in 0..21 {
            log.run(chat::update_person(id, &format!("{name:0200}{n:0200}")));
        }
    }
    former.iter().for_each(|id| assert_eq!(log.run(link(id, "ada")), Applied::Done));
    assert_eq!(log.run(link(last, "ada")), refused(HandoverRejection::TooManyIds.into()));
    log.run(Command::EndMeeting { meeting: meeting(1) });
    log.seal(&mut Default::default(), 1);
    assert_eq!(log.run(forget("ada")), Applied::Done);
    assert_eq!(log.state.deferred.len(), 1);
    assert!(log.state.changes_since(&State::default()).all(|row| row.is_ok()));
}

/// Creates an administrator's account, links it to bob, and returns its id. It has attended the lecture, as bob has.
fn add_linked_account(log: &mut Log) -> String {
    let id = UserId::of_account(Uuid::from_u128(0x0193_0000_0000_7000_8000_0000_0000_0001)).to_string();
    for what in [0, 2] {
        assert_eq!(log.run(accounts::account_command(1, &id, false, what)), Applied::Done);
    }
    log.run(join(1, 4, Some(&id), Role::Attendee));
    log.open(4, 4);
    assert_eq!(log.run(link(&id, "bob")), Applied::Done);
    id
}

#[test]
fn nobody_erases_the_last_administrator_through_a_link() {
    let mut log = lecture(6, &[]);
    let id = add_linked_account(&mut log);
    assert_eq!(
        log.state.account(&campus(), &user(&id)).and_then(|one: &Account| one.user_type.as_deref()),
        Some("admin")
    );
    let applied = log.run_for(webhooks::author("bob", 2), forget("bob"));
    assert_eq!(applied, refused(AccountRejection::LastAdministrator.into()));
}

#[test]
fn the_removal_of_a_former_account_becomes_no_block() {
    let mut log = lecture(6, &[]);
    let id = add_linked_account(&mut log);
    assert_eq!(log.run(accounts::account_command(1, &id, false, 3)), Applied::Done);
    assert_eq!(log.member(4).status, ParticipantStatus::Removed);
    assert_eq!(log.run(forget("bob")), Applied::Done);
    assert!(log.member(4).is_erased);
    assert_eq!(log.state.blocked(meeting(1)).count(), 0);
}

#[test]
fn devices_follow_a_transfer_from_cluster_version_6() {
    for (version, expected) in [(5, [Role::Presenter, Role::Attendee]), (6, [Role::Attendee, Role::Presenter])] {
        let mut log = lecture(version, &[]);
        connect_device(&mut log, 4, "ada", Device::SECOND);
        connect_device(&mut log, 5, "bob", Device::SECOND);
        log.run(Command::Handover(HandoverCommand::Transfer {
            tenant: campus(),
            meeting: meeting(1),
            to: user("bob"),
        }));
        assert_eq!([4, 5].map(|n| log.member(n).role), expected, "version {version}");
    }
}

#[test]
fn the_encoder_of_a_creator_who_has_not_joined_follows_a_transfer() {
    let mut log = lecture(6, &["dan"]);
    let transfer =
        |to| Command::Handover(HandoverCommand::Transfer { tenant: campus(), meeting: meeting(1), to: user(to) });
    log.run(transfer("dan"));
    connect_device(&mut log, 4, "dan", "WHIP");
    assert_eq!(log.member(4).role, Role::Presenter);
    log.run(transfer("bob"));
    assert_eq!(log.member(4).role, Role::Attendee);
}

#[test]
fn a_link_disconnects_and_demotes_the_devices_of_the_former_id() {
    let mut log = lecture(6, &["dan"]);
    log.assign_role(2, Role::CoHost);
    connect_device(&mut log, 4, "bob", Device::SECOND);
    log.run(link("bob", "dan"));
    let device = log.member(4);
    assert_eq!((device.status, device.role, device.removals), (ParticipantStatus::Left, Role::Attendee, 1));
}
