//! The limits of the audit trail in the cluster versions without archives.

mod archives;

use crate::model::{ApiKey, AuditCategory, AuditEntry, Author, ChainHash, KeyId, Pseudonym, SubjectId};
use crate::state::tests::*;

fn author(tenant: &str, name: &str) -> Author {
    let letters = [tenant, name].map(|text| u64::from(text.as_bytes()[0]));
    Author {
        tenant: tenant.parse().expect("a printable name"),
        user: Some(user(name)),
        subject: SubjectId::new(letters[0] << 8 | letters[1]),
        sealed: name.to_owned(),
        request: None,
        network: None,
        key: None,
    }
}

fn create_key(number: u128, tenant: &str) -> Command {
    Command::CreateKey(Arc::new(ApiKey {
        id: KeyId::from_uuid(Uuid::from_u128(number)),
        tenant: tenant.parse().expect("a printable name"),
        name: "a script".to_owned(),
        user: user("root"),
        user_type: None,
        digest: [0; 32],
        created_at: Timestamp::default(),
        expires_at: None,
        created_by: None,
        platform: None,
    }))
}

fn actions<'s>(state: &'s State, tenant: &str) -> Vec<&'s str> {
    state.audit(0).filter(|entry| entry.tenant.as_str() == tenant).map(|entry| entry.action.as_str()).collect()
}

#[test]
fn joins_do_not_push_other_entries_out_of_the_audit_trail() {
    let mut log = Log::with_node();
    let new = Command::CreateMeeting(Arc::new(new_meeting(1)));
    log.run_for(author("campus", "ada"), new);
    log.run(Command::SetClusterVersion { version: 2 });
    log.run_for(author("school", "root"), create_key(1, "school"));
    log.run_for(author("campus", "root"), create_key(2, "campus"));
    log.run_for(author("campus", "ada"), Command::StartMeeting { meeting: meeting(1) });
    log.run_for(author("school", "bob"), join(1, 1, Some("bob"), Role::Attendee));
    for _ in 0..60 {
        log.run_for(author("campus", "eve"), join(1, 2, Some("eve"), Role::Attendee));
    }
    assert_eq!(actions(&log.state, "school"), ["key.create", "meeting.join"]);
    let campus = actions(&log.state, "campus");
    assert_eq!(campus[..3], ["meeting.create", "key.create", "meeting.start"]);
    assert_eq!(campus[3..], ["meeting.join"; 20]);

    let own = |entry: &&AuditEntry| {
        entry.tenant == crate::state::tests::campus() && entry.category == Some(AuditCategory::Own)
    };
    let chain: Vec<&AuditEntry> = log.state.audit(0).filter(own).collect();
    assert!(chain.windows(2).all(|pair| pair[1].previous == pair[0].hash()));
    let starts = log.state.audit(0).filter(|entry| entry.previous == ChainHash::default()).count();
    assert_eq!(starts, 5, "the trail of version 1, and one of each tenant for each category");
}

#[test]
fn a_guest_pushes_out_only_their_own_audit_entries() {
    let mut log = Log::with_users();
    let guest = |subject: u64, network| Author {
        user: None,
        subject: SubjectId::new(subject),
        network: Some(Pseudonym::new(network)),
        ..author("campus", "guest")
    };
    log.run_for(author("campus", "bob"), recordings::answer(1, 2, true));
    log.run_for(guest(1, 1), join(1, 10, None, Role::Attendee));
    for n in 0..60 {
        log.run_for(guest(100 + n, 2), join(1, 100 + u128::from(n), None, Role::Attendee));
        if n == 5 {
            log.run_for(author("campus", "bob"), recordings::answer(1, 2, false));
        }
    }
    let chain: Vec<&AuditEntry> = log.state.audit(0).collect();
    let about: Vec<ParticipantId> = chain.iter().map(|entry| entry.participants[0]).collect();
    assert_eq!(about, [2, 10, 2].into_iter().chain(143..160).map(person).collect::<Vec<_>>());
    assert!(chain.windows(2).all(|pair| pair[1].follows.unwrap_or(pair[1].previous) == pair[0].hash()));
    assert_eq!(chain.iter().filter(|entry| entry.follows.is_some()).count(), 2, "one for each gap");
}
