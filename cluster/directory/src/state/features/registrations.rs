//! Registration for a public meeting. `api/adr/0037-public-webinars.md` gives the reasons.
//!
//! | step | what is stored |
//! |---|---|
//! | somebody enters an address | only the email that asks for a confirmation |
//! | its owner confirms it, and a host has to approve | a [`RegistrationRequest`] |
//! | it is approved | a participant record with `registered_at`, and an invitation email |

pub(crate) mod content;
pub(crate) mod rejection;

use std::sync::Arc;
use std::time::Duration;

use crate::format::{enum_layout, struct_layout};
use crate::model::{
    Author, Mail, MailKind, MailQuota, Meeting, MeetingId, Participant, ParticipantId, ParticipantStatus,
    RegistrationMode, Role, Timestamp, is_same_address,
};
use crate::state::features::mail::ADDRESS_MAX;
use crate::state::features::participants::{PARTICIPANT_TEXT_MAX, new_participant};
use crate::state::{Applied, FeatureCommand, Growth, Properties, RegistrationRejection, Rejection, State};

/// The maximum number of registrations for a meeting. One command can remind that many.
pub const REGISTRATIONS_MAX: usize = if cfg!(test) { 4 } else { 10_000 };

/// How long the link in a confirmation email is valid, from [`Mail::written_at`].
pub const CONFIRMATION_LIFETIME: Duration = Duration::from_hours(48);

/// The maximum number of valid, unused confirmation emails to one mailbox: for one meeting, and for all of a tenant's.
const CONFIRMATIONS_MAX: (usize, usize) = (3, 10);

/// A confirmed registration that is not approved.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RegistrationRequest {
    pub address: String,
    pub name: String,
    pub registered_at: Timestamp,
    pub is_declined: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RegistrationCommand {
    /// Asks the owner of an address to confirm. The result does not depend on the address, so it reveals nothing.
    Request { meeting: MeetingId, address: String, name: String, quota: MailQuota },
    /// Registers a confirmed address. Has no effect if it is registered already, or was declined.
    Confirm { meeting: MeetingId, address: String, name: String },
    /// Approves or declines registrations, whatever was decided before.
    Decide { meeting: MeetingId, addresses: Vec<String>, is_approved: bool },
}

struct_layout!(RegistrationRequest { address, name, registered_at, is_declined });
enum_layout!(RegistrationCommand {
    0 since 6: Request { meeting, address, name, quota },
    1 since 6: Confirm { meeting, address, name },
    2 since 6: Decide { meeting, addresses, is_approved },
});

impl FeatureCommand for RegistrationCommand {
    fn meeting(&self) -> Option<MeetingId> {
        let (Self::Request { meeting, .. } | Self::Confirm { meeting, .. } | Self::Decide { meeting, .. }) = self;
        Some(*meeting)
    }

    fn properties(&self) -> Properties<'_> {
        match self {
            Self::Request { .. } | Self::Confirm { .. } => Properties::default(),
            Self::Decide { meeting, is_approved: true, .. } => Properties::audited_in("registration.approve", *meeting),
            Self::Decide { meeting, .. } => Properties::audited_in("registration.decline", *meeting),
        }
    }

    fn growth(&self) -> Option<Growth<'_>> {
        self.meeting().filter(|_| !matches!(self, Self::Decide { .. })).map(Growth::Content)
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        match self {
            Self::Request { meeting, address, name, quota } => {
                let meeting = state.open_for_registration(*meeting, address, name)?;
                state.request_registration(&meeting, address, name, *quota)?;
            }
            Self::Confirm { meeting, address, name } => {
                let meeting = state.open_for_registration(*meeting, address, name)?;
                state.confirm_registration(&meeting, address, name)?;
            }
            Self::Decide { meeting, addresses, is_approved } => {
                let meeting = state.unless_ended(*meeting)?.clone();
                state.decide_registrations(&meeting, addresses, *is_approved)?;
            }
        }
        state.trim_mails();
        Ok(Applied::Done)
    }
}

impl State {
    /// The registrations that wait for approval or were declined, by address.
    pub fn registration_requests(&self, meeting: MeetingId) -> impl Iterator<Item = &RegistrationRequest> {
        self.registration_requests.prefixed(&meeting, None).map(|(_, request)| &**request)
    }

    #[must_use]
    pub fn registration_request(&self, meeting: MeetingId, address: &str) -> Option<&RegistrationRequest> {
        self.registration_requests.get(&(meeting, address.to_lowercase())).map(|request| &**request)
    }

    /// The participant whose registration with this address is approved.
    #[must_use]
    pub fn registrant(&self, meeting: MeetingId, address: &str) -> Option<&Participant> {
        self.participant_at(meeting, address).filter(|one| one.registered_at.is_some())
    }

    fn open_for_registration(&self, id: MeetingId, address: &str, name: &str) -> Result<Meeting, Rejection> {
        let meeting = self.unless_ended(id)?;
        if address.len() > ADDRESS_MAX || name.len() > PARTICIPANT_TEXT_MAX {
            return Err(Rejection::TooLarge);
        }
        if meeting.is_open_for_registration() { Ok(meeting.clone()) } else { Err(RegistrationRejection::Closed.into()) }
    }

    fn check_registration_limit(&self, meeting: MeetingId) -> Result<(), RegistrationRejection> {
        let approved = self.participants(meeting).filter(|one| one.registered_at.is_some()).count();
        let [waiting, declined] =
            [false, true].map(|kind| self.registration_requests(meeting).filter(|one| one.is_declined == kind).count());
        // Declining a flood of registrations frees their places.
        if approved + waiting < REGISTRATIONS_MAX && declined < 2 * REGISTRATIONS_MAX {
            Ok(())
        } else {
            Err(RegistrationRejection::TooMany)
        }
    }

    fn can_be_confirmed(&self, mail: &Mail) -> bool {
        Duration::from_millis(self.now.millis_since(mail.written_at)) < CONFIRMATION_LIFETIME
    }

    fn request_registration(
        &mut self,
        meeting: &Meeting,
        address: &str,
        name: &str,
        quota: MailQuota,
    ) -> Result<(), Rejection> {
        self.check_registration_limit(meeting.id)?;
        // Strangers can use up only half of a quota, so that invitations and reminders still go out.
        let half = MailQuota { per_user: quota.per_user.div_ceil(2), per_tenant: quota.per_tenant.div_ceil(2) };
        self.check_mail_quota(&meeting.tenant, &meeting.creator, 1, half)?;
        let unused: Vec<&Mail> =
            self.confirmations_to(&meeting.tenant, address).filter(|mail| self.can_be_confirmed(mail)).collect();
        let own = unused.iter().filter(|mail| mail.meeting == meeting.id).count();
        if own < CONFIRMATIONS_MAX.0 && unused.len() < CONFIRMATIONS_MAX.1 {
            self.queue_mail(meeting, &[], address.to_owned(), MailKind::Confirmation { name: name.to_owned() });
            self.count_mails(&meeting.tenant, &meeting.creator, 1);
        }
        Ok(())
    }

    fn confirm_registration(&mut self, meeting: &Meeting, address: &str, name: &str) -> Result<(), Rejection> {
        let folded = address.to_lowercase();
        // An approval would count as a new invitation, and so lift the block on the user with this address.
        let of_users = self.users_at(&meeting.tenant, address).filter_map(|user| self.participant_of(meeting.id, user));
        let mut known = self.participant_at(meeting.id, address).into_iter().chain(of_users);
        if known.any(|one| one.status == ParticipantStatus::Removed) {
            return Err(Rejection::ParticipantRemoved);
        }
        drop(known);
        let used = self.confirmations_to(&meeting.tenant, address);
        let used = used.filter(|mail| mail.meeting == meeting.id && is_same_address(&mail.address, address));
        let used: Vec<_> = used.map(|mail| mail.id).collect();
        if self.registrant(meeting.id, address).is_some() {
            // Somebody who has lost their link registers again.
            if !used.is_empty() {
                self.queue_link(meeting, &[], address.to_owned());
            }
        } else if self.registration_request(meeting.id, address).is_none() {
            self.check_registration_limit(meeting.id)?;
            let (address, name) = (address.to_owned(), name.to_owned());
            let request = RegistrationRequest { address, name, registered_at: self.now, is_declined: false };
            if meeting.webinar.registration == RegistrationMode::Automatic || meeting.invites(None, Some(&folded)) {
                self.approve(meeting, request, 0);
            } else {
                self.registration_requests.insert((meeting.id, folded.clone()), Arc::new(request));
            }
        }
        self.delete_mails(used);
        Ok(())
    }

    fn decide_registrations(
        &mut self,
        meeting: &Meeting,
        addresses: &[String],
        is_approved: bool,
    ) -> Result<(), Rejection> {
        let id = meeting.id;
        if addresses
            .iter()
            .any(|one| self.registrant(id, one).is_none() && self.registration_request(id, one).is_none())
        {
            return Err(RegistrationRejection::NotFound.into());
        }
        let is_uninvited = |address: &&String| {
            self.registrant(id, address).is_some_and(|one| !meeting.invites(one.user.as_ref(), Some(address)))
        };
        let cancelled: Vec<&String> = addresses.iter().filter(|_| !is_approved).filter(is_uninvited).collect();
        for (place, address) in (0..).zip(addresses) {
            let key = (id, address.to_lowercase());
            let request = self.registration_requests.remove(&key).map(Arc::unwrap_or_clone);
            let request =
                if is_approved { request } else { request.or_else(|| self.withdraw_approval(meeting, address)) };
            match request {
                Some(request) if is_approved => {
                    self.approve(meeting, request, place);
                    self.count_mails(&meeting.tenant, &meeting.creator, 1);
                }
                Some(request) => {
                    self.registration_requests
                        .insert(key, Arc::new(RegistrationRequest { is_declined: true, ..request }));
                }
                None => {}
            }
        }
        if !cancelled.is_empty() {
            self.cancel_mails(meeting, |other| cancelled.iter().any(|address| is_same_address(other, address)));
            self.apply_admission_rules(id);
        }
        Ok(())
    }

    /// `place` tells apart the approvals of one command.
    fn approve(&mut self, meeting: &Meeting, request: RegistrationRequest, place: u32) {
        let RegistrationRequest { address, name, registered_at, .. } = request;
        let seed = place.to_be_bytes();
        let record = self.participant_at(meeting.id, &address).cloned().unwrap_or_else(|| {
            let id = ParticipantId::from_uuid(self.derived_id(&seed));
            let new = new_participant(meeting.id, id, None, Role::Attendee, self.now);
            Participant { status: ParticipantStatus::Invited, email: Some(address.clone()), ..new }
        });
        let name = if record.name.is_empty() { name } else { record.name.clone() };
        self.put_participant(Participant { name, registered_at: Some(registered_at), ..record });
        self.queue_link(meeting, &seed, address);
    }

    /// An email that follows a confirmation does not count again, or strangers could use up the whole quota after all.
    fn queue_link(&mut self, meeting: &Meeting, seed: &[u8], address: String) {
        let kind = MailKind::Invitation { from: meeting.creator.clone(), message: Arc::default() };
        self.queue_mail(meeting, seed, address, kind);
    }

    /// Someone who is in the call stays there, until they leave or a host removes them.
    fn withdraw_approval(&mut self, meeting: &Meeting, address: &str) -> Option<RegistrationRequest> {
        let record = self.registrant(meeting.id, address)?.clone();
        let (name, registered_at) = (record.name.clone(), record.registered_at?);
        let request = RegistrationRequest { address: record.email.clone()?, name, registered_at, is_declined: true };
        let is_invited = meeting.invites(record.user.as_ref(), Some(address));
        let has_come = record.joined_at.is_some() || record.status == ParticipantStatus::Removed;
        if is_invited || has_come {
            let has_left = !is_invited && record.status == ParticipantStatus::Left;
            let lapsed_at = record.lapsed_at.or_else(|| has_left.then_some(self.now));
            self.put_participant(Participant { registered_at: None, lapsed_at, ..record });
        } else {
            self.remove_participant(meeting.id, record.id);
        }
        Some(request)
    }
}
