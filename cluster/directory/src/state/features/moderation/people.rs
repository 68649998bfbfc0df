//! Moderation acts on a person, who can have several participant records: with their account, through the link in an
//! email, and one for each encoder or player.

use std::collections::{BTreeMap, BTreeSet};

use crate::model::{Meeting, Participant, ParticipantId, ParticipantStatus, UserId};
use crate::state::State;
use crate::state::records::participants::is_present;

impl State {
    /// Finds the other records of the people behind `named`. Hosts and co-hosts are affected only if they are named
    /// themselves, so that they can remove their own encoder.
    pub(super) fn other_records(&self, meeting: &Meeting, named: &[ParticipantId]) -> Vec<ParticipantId> {
        if self.cluster_version() < 5 {
            return self.records_with_same_address(meeting, named);
        }
        let owners = self.owners(meeting, named);
        let own = owners.keys().filter_map(|owner| self.standing_of_user(meeting, owner).record());
        let mut all: Vec<ParticipantId> = named.iter().copied().chain(own.map(|one| one.id)).collect();
        all.extend(self.records_with_same_address(meeting, &all));
        let users = all.iter().filter_map(|id| self.participant(meeting.id, *id)?.user.as_ref());
        let users: BTreeSet<&UserId> = users.chain(owners.keys()).collect();
        all.extend(
            users
                .iter()
                .flat_map(|user| self.devices_of(meeting, user))
                .filter(|one| is_present(one))
                .map(|one| one.id),
        );
        all.split_off(named.len())
    }

    /// Makes a named encoder's record that of its owner, if they have never been in the meeting themselves. The host's
    /// decision then has a record in which all ways of joining find it.
    pub(super) fn attribute_devices(&mut self, meeting: &Meeting, named: &[ParticipantId]) {
        if self.cluster_version() < 5 {
            return;
        }
        for (owner, device) in self.owners(meeting, named) {
            let own = self.standing_of_user(meeting, &owner).record().cloned();
            if own.as_ref().is_some_and(|one| one.joined_at.is_some() || one.status == ParticipantStatus::Removed) {
                continue;
            }
            let Some(device) = self.participant(meeting.id, device).cloned() else { continue };
            own.iter().for_each(|unused| self.remove_participant(meeting.id, unused.id));
            let role = own.as_ref().map_or(device.role, Participant::assigned_role);
            self.put_participant(Participant {
                user: Some(owner),
                role,
                email: own.and_then(|one| one.email),
                ..device
            });
        }
    }

    /// The owners of the encoders and players in `named`, except hosts and co-hosts, each with one of these records.
    fn owners(&self, meeting: &Meeting, named: &[ParticipantId]) -> BTreeMap<UserId, ParticipantId> {
        let records = named.iter().filter_map(|id| self.participant(meeting.id, *id));
        let devices = records.filter(|one| one.user.is_none() && one.status != ParticipantStatus::Removed);
        let is_exempt = |owner: &UserId| {
            *owner == meeting.creator
                || self.standing_of_user(meeting, owner).record().is_some_and(|one| one.role.can_moderate())
        };
        devices
            .filter_map(|one| Some((one.device.owner.clone()?, one.id)))
            .filter(|(owner, _)| !is_exempt(owner))
            .collect()
    }

    /// Matches the records of accounts with those of email links, and the other way round.
    fn records_with_same_address(&self, meeting: &Meeting, named: &[ParticipantId]) -> Vec<ParticipantId> {
        let records = named.iter().filter_map(|id| self.participant(meeting.id, *id));
        let (accounts, linked): (Vec<_>, Vec<_>) = records.partition(|one| one.account().is_some());
        let by_mail = accounts.into_iter().flat_map(|one| self.addresses_of_account(meeting, one));
        let by_mail = by_mail.filter_map(|address| self.participant_at(meeting.id, address));
        let by_mail = by_mail.filter(|one| one.account().is_none());
        let mut others: Vec<ParticipantId> = by_mail.map(|one| one.id).collect();
        let addresses: BTreeSet<String> =
            linked.iter().filter_map(|one| Some(one.email.as_ref()?.to_lowercase())).collect();
        if !addresses.is_empty() {
            let is_theirs = |one: &&Participant| {
                let own = self.addresses_of_account(meeting, one);
                !one.role.can_moderate() && own.iter().any(|address| addresses.contains(&address.to_lowercase()))
            };
            others.extend(self.participants(meeting.id).filter(is_theirs).map(|one| one.id));
        }
        others
    }
}
