//! Erasure ("forgetting") of a person: deletes or anonymises their personal data, and keeps the records of what
//! happened.
//!
//! - It covers all ids that were linked to theirs ([`State::whole_identity_of`]).
//! - Their participant records are anonymised. A block on them remains.
//! - Their attendance of each occurrence is deleted, but still counts in its totals.
//! - Their chat messages, questions, answers and captions are deleted. In a live meeting, each message leaves an
//!   anonymous tombstone, so that connected clients delete it too.
//! - Their votes still count in poll results, but are no longer linked to them.
//! - Other people's content is unchanged, even if it mentions them.
//! - Their content in a held recording is anonymised, and deleted when the hold is released ([`crate::state::content::holds`]).
//! - Archived meetings follow when they are restored ([`State::erase_in_meeting`]).
//! - All nodes delete the keys of their audit subjects, which makes the personal data in the audit trail unreadable.
//! - Older log entries, rows and snapshots are deleted from disk; see [`State::forgot_at`].

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::redaction::{map_json_texts, replace_word};
use crate::model::{
    Device, Mail, MailId, Meeting, MeetingId, MeetingStatus, Participant, ParticipantId, ParticipantStatus, Pseudonym,
    Role, SubjectId, TenantId, UserId, UserKind, is_same_address,
};
use crate::state::archives::deferred::{Deferred, Work};
use crate::state::content::{ANONYMOUS, declarations};
use crate::state::features::accounts::access::Cause;
use crate::state::records::participants::is_blocked_person;
use crate::state::{Applied, PersonIdentity, Rejection, State};

/// The reason shown to a connected participant who is removed because their data is erased.
const FORGOTTEN_REASON: &str = "you were forgotten here, as was asked for";

/// The platform name of encoders. An encoder publishes media alongside the person's own client.
const WHIP: &str = "WHIP";

/// The platform name of players. A player receives media alongside the person's own client.
const WHEP: &str = "WHEP";

/// The minimum length of a name that is redacted in texts, in characters. Shorter names are often ordinary words.
const MIN_NAME_LENGTH: usize = 3;

impl PersonIdentity {
    /// Replaces the person's names in a text.
    fn redact(&self, text: &str) -> String {
        // Replace the longest names first, since one name may contain another.
        let mut names: Vec<&String> =
            self.names.iter().filter(|name| name.chars().count() >= MIN_NAME_LENGTH).collect();
        names.sort_by_key(|name| std::cmp::Reverse(name.len()));
        names.into_iter().fold(text.to_owned(), |text, name| replace_word(&text, name, ANONYMOUS))
    }

    /// The pseudonyms that keep up a block in this record. A former account can't return, and its removal has left records
    /// that look like a block, which must not shut out the person's later id.
    fn blocked_as<'p>(&self, record: &Participant, pseudonyms: &'p [Pseudonym]) -> &'p [Pseudonym] {
        let is_former_account = |id: &UserId| id.kind() == UserKind::Account && self.former_ids.contains_key(id);
        if record.user.as_ref().is_some_and(is_former_account) { &[] } else { pseudonyms }
    }
}

impl State {
    /// Log index of the latest erasure; 0 if there is none. Data from before that index must be purged from disk.
    #[must_use]
    pub const fn forgot_at(&self) -> u64 {
        self.forgot_at
    }

    /// The audit subjects whose keys every node has to delete.
    pub fn forgotten(&self) -> impl Iterator<Item = SubjectId> {
        self.forgotten.keys().copied()
    }

    /// The emails that a person has sent or received, oldest first.
    pub fn mails_of<'s>(&'s self, identity: &'s PersonIdentity) -> impl Iterator<Item = &'s Mail> {
        let entered = identity.entered_addresses.iter().map(|(_, address)| address);
        let addresses = identity.addresses.iter().chain(entered).map(String::as_str).collect();
        let found = identity.ids().flat_map(|id| self.mails_with(&identity.tenant, &addresses, id));
        let found: BTreeMap<MailId, &Mail> = found.map(|mail| (mail.id, mail)).collect();
        found.into_values().filter(|mail| identity.concerns(mail))
    }

    /// Whether there is anything to erase.
    #[must_use]
    pub fn has_data_of(&self, identity: &PersonIdentity) -> bool {
        let (tenant, user) = (&identity.tenant, &identity.user);
        let invites = |meeting: &Meeting| meeting.invited.iter().any(|one| identity.invites(meeting.id, one));
        // Cluster version 2 can't erase a person who has only been invited to create an account.
        let awaits_account = |address: &String| self.cluster_version() >= 3 && self.is_being_invited(tenant, address);
        self.person(tenant, user).is_some()
            || self.has_account_data(tenant, user)
            || !identity.former_ids.is_empty()
            || self.subjects_of(identity).next().is_some()
            || self.participants_of(identity).next().is_some()
            || self.meetings_naming_person(identity).into_iter().filter_map(|id| self.meeting(id)).any(invites)
            || self.mails_of(identity).next().is_some()
            || self.registration_requests_of(identity).next().is_some()
            || identity.addresses.iter().any(awaits_account)
            || self.archives_of(identity).next().is_some()
    }

    pub(crate) fn forget_person(
        &mut self,
        tenant: &TenantId,
        user: &UserId,
        alias: &UserId,
        pseudonyms: &[Pseudonym],
    ) -> Result<Applied, Rejection> {
        let mut forgotten = Err(Rejection::PersonNotFound);
        let owners: Vec<UserId> =
            user.address().into_iter().flat_map(|at| self.users_at(tenant, at)).cloned().collect();
        let owner = |state: &Self| state.user_at(tenant, user.address()?).cloned();
        // Repeat, because several users may have the same address.
        while owner(self).is_some_and(|owner| owners.contains(&owner)) {
            forgotten = self.forget_user(tenant, user, alias, pseudonyms).or(forgotten);
        }
        // By now, the address may name somebody who has it as a secondary one.
        if owner(self).is_none() {
            forgotten = self.forget_user(tenant, user, alias, pseudonyms).or(forgotten);
        }
        forgotten?;
        self.forgot_at = self.revision;
        Ok(Applied::Done)
    }

    fn forget_user(
        &mut self,
        tenant: &TenantId,
        user: &UserId,
        alias: &UserId,
        pseudonyms: &[Pseudonym],
    ) -> Result<(), Rejection> {
        let identity = self.whole_identity_of(tenant, user);
        if !self.has_data_of(&identity) {
            return Err(Rejection::PersonNotFound);
        }
        let subjects: Vec<SubjectId> = self.subjects_of(&identity).collect();
        let mut records: Vec<Participant> = self.participants_of(&identity).cloned().collect();
        // Cluster version 2 matches records by name instead of by identity.
        let by_identity = self.cluster_version() >= 3;
        if by_identity {
            records.extend(self.clients_without_owner(&identity, &subjects));
        }
        let work = Work::Erase { alias: alias.clone(), pseudonyms: pseudonyms.to_vec(), subjects: subjects.clone() };
        self.defer(Deferred {
            identity: PersonIdentity { entered_addresses: BTreeSet::new(), ..identity.clone() },
            work,
        });
        self.erase_in_segments(&identity, self.meetings_naming_person(&identity), &records);
        for key in identity.ids().map(|id| (tenant.clone(), id.clone())) {
            if let Some(person) = self.people.remove(&key) {
                self.index.remove_person(&person);
            }
            self.former_names.remove(&key);
        }
        self.delete_links(&identity);
        self.delete_archived_names(&identity);
        if self.cluster_version() >= 4 {
            for former in identity.former_ids.keys() {
                self.end_access(&PersonIdentity::of_user(tenant, former), Cause::Erased, &[], None);
            }
            self.end_access(&identity, Cause::Erased, &[], None);
        }
        for record in &records {
            self.anonymise_participant(record, identity.blocked_as(record, pseudonyms));
        }
        let requested: Vec<MeetingId> = self.registration_requests_of(&identity).map(|(meeting, _)| meeting).collect();
        let joined = records.iter().map(|one| one.meeting);
        for meeting in self.meetings_naming_person(&identity).into_iter().chain(joined).chain(requested) {
            declarations().for_each(|kind| (kind.erasure.author)(self, meeting, &identity));
        }
        let separate =
            if by_identity { BTreeSet::new() } else { self.anonymise_whip_participants(&identity, &records) };
        self.anonymise_events(&identity, &records, &separate);
        self.anonymise_meetings(&identity, self.meetings_naming_person(&identity), &records, alias);
        self.anonymise_deliveries(&identity, None, &records, &separate, alias);
        if self.cluster_version() < 4 {
            self.revoke_issued(tenant, &identity.user, &[], None);
        }
        identity.ids().for_each(|id| self.delete_account_data(tenant, id, &identity.addresses));
        let mails: Vec<MailId> = self.mails_of(&identity).map(|mail| mail.id).collect();
        self.delete_mails(mails);
        for id in identity.ids() {
            self.remove_waiting_room_messages_of(tenant, id);
            self.anonymise_mail_count(tenant, id, alias);
        }
        // Clear the pause, because the mail server's error message in it may contain the person's address.
        self.mail_pause = None;
        for subject in subjects {
            self.unlink_subject(subject);
            self.revoke_subject_key(subject);
        }
        Ok(())
    }

    /// Erases a person from one meeting, which was archived when the erasure was requested. Other meetings are left
    /// alone, because the person may have returned since.
    pub(crate) fn erase_in_meeting(
        &mut self,
        meeting: MeetingId,
        identity: &PersonIdentity,
        alias: &UserId,
        pseudonyms: &[Pseudonym],
        subjects: &[SubjectId],
    ) {
        self.end_access_to(meeting, identity, Cause::Erased);
        // A user id that is the person's email address may have been given in another letter case.
        let is_theirs = |one: &&Participant| {
            let is_address = |user: &UserId| {
                identity.has_address(identity.user.as_str()) && is_same_address(user.as_str(), identity.user.as_str())
            };
            identity.owns(one) || one.account().is_some_and(is_address)
        };
        let mut records: Vec<Participant> = self.participants(meeting).filter(is_theirs).cloned().collect();
        let identity = self.with_entered_addresses(identity.clone(), &records);
        records
            .extend(self.clients_without_owner(&identity, subjects).into_iter().filter(|one| one.meeting == meeting));
        self.erase_in_segments(&identity, [meeting].into(), &records);
        for record in &records {
            self.anonymise_participant(record, identity.blocked_as(record, pseudonyms));
        }
        declarations().for_each(|kind| (kind.erasure.author)(self, meeting, &identity));
        self.anonymise_events(&identity, &records, &BTreeSet::new());
        self.anonymise_meetings(&identity, [meeting].into(), &records, alias);
        self.anonymise_deliveries(&identity, Some(meeting), &records, &BTreeSet::new(), alias);
        let mails = self.mails_about(meeting).filter(|mail| identity.concerns(mail)).map(|mail| mail.id).collect();
        self.delete_mails(mails);
    }

    /// A person's WHIP and WHEP clients that joined before cluster version 3 and therefore have no owner. Candidates
    /// are found by name, and kept only if the audit trail shows that this person made the join.
    fn clients_without_owner(&self, identity: &PersonIdentity, subjects: &[SubjectId]) -> Vec<Participant> {
        let is_client = |one: &&Participant| is_client_without_owner(one);
        let mut clients: Vec<&Participant> =
            self.records_of_guests(&identity.tenant, &identity.names).filter(is_client).collect();
        if !clients.is_empty() {
            let theirs = self
                .audit_with_evidence()
                .filter(|entry| subjects.contains(&entry.subject) && entry.action == "meeting.join");
            let joined: BTreeSet<&ParticipantId> = theirs.flat_map(|entry| &entry.participants).collect();
            clients.retain(|one| joined.contains(&one.id));
        }
        clients.into_iter().cloned().collect()
    }

    /// Removes a person from a meeting. If they had joined or are blocked, an anonymous participant record remains.
    fn anonymise_participant(&mut self, record: &Participant, pseudonyms: &[Pseudonym]) {
        let (meeting, id) = (record.meeting, record.id);
        let blocked_as =
            if self.participant(meeting, id).is_some_and(is_blocked_person) { pseudonyms.to_vec() } else { Vec::new() };
        declarations().for_each(|kind| (kind.erasure.participant)(self, record));
        let is_needed = || declarations().any(|kind| (kind.erasure.is_kept)(self, record));
        if record.joined_at.is_none() && blocked_as.is_empty() && !is_needed() {
            self.remove_participant(meeting, id);
            return;
        }
        declarations().for_each(|kind| (kind.erasure.unlink)(self, record));
        self.end_participation(record.clone(), Some(FORGOTTEN_REASON));
        if let Some(gone) = self.participant(meeting, id).cloned() {
            self.put_participant(Participant {
                user: None,
                email: None,
                name: ANONYMOUS.to_owned(),
                attributes: BTreeMap::new(),
                device: Device::default(),
                role: Role::Attendee,
                link: None,
                registered_at: None,
                revoked: Vec::new(),
                is_erased: self.cluster_version() >= 3,
                blocked_as,
                ..gone
            });
        }
        self.ensure_host(meeting);
    }

    /// Used before cluster version 3. Anonymises and returns the participant records that match the person only by
    /// name, such as the records of WHIP and WHEP clients.
    fn anonymise_whip_participants(
        &mut self,
        identity: &PersonIdentity,
        records: &[Participant],
    ) -> BTreeSet<(MeetingId, ParticipantId)> {
        let named = |one: &Participant| one.user.is_none() && one.email.is_none() && identity.names.contains(&one.name);
        let attended: BTreeSet<MeetingId> = records.iter().map(|record| record.meeting).collect();
        // Skip unrelated meetings, where the name belongs to someone else. Cluster version 1 does not skip them.
        let belongs = |meeting: &Meeting| {
            self.cluster_version() < 2
                || attended.contains(&meeting.id)
                || meeting.creator == identity.user
                || meeting.invited.iter().any(|one| identity.invites(meeting.id, one))
        };
        let is_there = |one: &Participant| self.meeting(one.meeting).is_some_and(belongs);
        let guests = self.records_of_guests(&identity.tenant, &identity.names);
        let theirs: Vec<Participant> = guests.filter(|one| named(one) && is_there(one)).cloned().collect();
        let ids = theirs.iter().map(|one| (one.meeting, one.id)).collect();
        for one in theirs {
            if one.device.platform == WHIP {
                self.erase_from_recordings(&one);
                self.forget_captions_of(&one);
            }
            self.put_and_notify(Participant { name: ANONYMOUS.to_owned(), attributes: BTreeMap::new(), ..one });
        }
        ids
    }

    /// Replaces the person as the creator of meetings, and removes them from all invitations and from the texts of their
    /// own meetings. It looks at the meetings in `candidates` and at those of `records`.
    fn anonymise_meetings(
        &mut self,
        identity: &PersonIdentity,
        mut candidates: BTreeSet<MeetingId>,
        records: &[Participant],
        alias: &UserId,
    ) {
        let entered: BTreeSet<MeetingId> = records.iter().map(|record| record.meeting).collect();
        let concerned = |meeting: &&Arc<Meeting>| {
            let named =
                || entered.contains(&meeting.id) || meeting.invited.iter().any(|one| identity.invites(meeting.id, one));
            meeting.tenant == identity.tenant && (identity.has_id(&meeting.creator) || named())
        };
        candidates.extend(&entered);
        let meetings: Vec<Arc<Meeting>> =
            candidates.iter().filter_map(|id| self.meetings.get(id)).filter(concerned).cloned().collect();
        for old in meetings {
            let meeting = self.without_person(&old, identity, alias);
            if meeting != *old {
                self.put_meeting(meeting);
            }
            if identity.has_id(&old.creator) {
                self.rewrite_room_names(old.id, |name| identity.redact(name));
                self.rewrite_recording_titles(old.id, |title| identity.redact(title));
                self.end_if_unstartable(old.id);
            }
        }
    }

    /// Returns a copy of a meeting without the person as creator or invitee. If they created it, its texts are
    /// redacted.
    pub(crate) fn without_person(&self, old: &Meeting, identity: &PersonIdentity, alias: &UserId) -> Meeting {
        let mut meeting = old.clone();
        meeting.invited.retain(|one| !identity.invites(old.id, one));
        let was_theirs = identity.has_id(&meeting.creator);
        // Version 1 also replaces the names in other people's texts, and in the keys of `meta_data`.
        let by_version_1 = self.cluster_version() < 2;
        if was_theirs || by_version_1 {
            for text in [&mut meeting.name, &mut meeting.description, &mut meeting.location] {
                *text = identity.redact(text);
            }
            let redact = |text: &str| identity.redact(text);
            meeting.meta_data =
                if by_version_1 { redact(&meeting.meta_data) } else { map_json_texts(&meeting.meta_data, redact) };
        }
        meeting = self.with_checked_size(meeting.clone()).unwrap_or_else(|_| Meeting {
            description: String::new(),
            meta_data: "{}".to_owned(),
            ..meeting
        });
        if was_theirs {
            meeting.creator = alias.clone();
        }
        meeting
    }

    /// Ends a scheduled meeting that no one could start any more, or deletes it if it never took place.
    fn end_if_unstartable(&mut self, id: MeetingId) {
        let Some(meeting) = self.meetings.get(&id).cloned() else { return };
        let can_start = |one: &Participant| {
            one.role.can_moderate() && one.account().is_some() && one.status != ParticipantStatus::Removed
        };
        if meeting.status != MeetingStatus::Scheduled || self.participants(id).any(can_start) {
            return;
        }
        if meeting.started_at.is_none() {
            // This can't fail, since the meeting is not live.
            let _ = self.delete_meeting(id);
            return;
        }
        self.disconnect_all(id);
        self.remove_waiting_room_message(id);
        self.end_polls(id);
        let ended_at = meeting.ended_at.or(Some(self.now));
        self.put_meeting(Meeting { status: MeetingStatus::Ended, ended_at, ..Meeting::clone(&meeting) });
    }
}

/// Whether a participant record is of a WHIP or WHEP client whose owner was not recorded.
pub(crate) fn is_client_without_owner(one: &Participant) -> bool {
    one.user.is_none() && one.device.owner.is_none() && [WHIP, WHEP].contains(&one.device.platform.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::tests::meeting;

    #[test]
    fn names_are_replaced_only_as_whole_words() {
        let texts = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect();
        let identity = PersonIdentity {
            tenant: "campus".parse().expect("a printable name"),
            user: "ada".parse().expect("a printable name"),
            names: texts(&["Ada", "Ada Lovelace", "Al"]),
            addresses: texts(&["ada@example.org"]),
            entered_addresses: [(meeting(1), "ada@example.com".to_owned())].into(),
            is_id_shared: false,
            former_ids: BTreeMap::new(),
        };
        for (text, hidden) in [
            ("Meeting with Ada Lovelace", "Meeting with Somebody"),
            ("Ada, Bob: ADA", "Somebody, Bob: ADA"),
            ("Adam and Canada", "Adam and Canada"),
            ("Al fresco", "Al fresco"),
        ] {
            assert_eq!(identity.redact(text), hidden);
        }
        for name in ["ada", "Ada@Example.org", "ada@example.com"] {
            assert!(identity.invites(meeting(1), name), "{name}");
        }
        assert!(!identity.invites(meeting(1), "bob") && !identity.invites(meeting(2), "ada@example.com"));
    }
}
