//! Finds the [`Standing`] of the person behind a token. The directory decides what follows from it.

use aws_lc_rs::digest::{SHA256, digest};
use plenary_directory::model::{Meeting, UserId, UserKind};
use plenary_directory::state::{Principal, Rejection, Standing, State};

use super::credential::{Credential, End};
use super::{GUEST, Grant, Owner, User};
use crate::input::address;

impl User {
    pub(crate) fn standing<'s>(&'s self, state: &'s State, meeting: &'s Meeting) -> Standing<'s> {
        let (user, email) = (Some(&self.id), self.address_in(state, meeting));
        state.standing(meeting, Principal { tenant: &self.tenant, user, email, is_guest: self.is_guest() })
    }

    fn address_in<'s>(&'s self, state: &State, meeting: &'s Meeting) -> Option<&'s str> {
        let others = self.other_emails.iter().map(|email| as_listed(meeting, email));
        Some(state.address_in(meeting, &self.id, as_listed(meeting, self.email.as_deref()?), others))
    }

    /// The guest whom the link in an email stands for. `None` if the invitation was revoked, or if the person has an
    /// account and must sign in, or is disabled.
    pub(crate) fn invited_at(state: &State, meeting: &Meeting, address: &str) -> Option<Self> {
        Self::guest_at(meeting, address)
            .filter(|user| Credential::MailLink(user, meeting).check(state, state.now()).is_ok())
    }

    /// The guest who owns an address.
    pub(crate) fn guest_at(meeting: &Meeting, address: &str) -> Option<Self> {
        Some(Self {
            email: Some(address.to_owned()),
            user_type: Some(GUEST.to_owned()),
            ..Self::new(UserId::of_address(address)?, meeting.tenant.clone())
        })
    }

    /// Whether the owner of an address belongs to the meeting, and can't sign in to prove it.
    pub(crate) fn needs_mail_link(state: &State, meeting: &Meeting, address: &str) -> bool {
        let can_sign_in =
            state.users_at(&meeting.tenant, address).any(|user| state.signs_in_here(&meeting.tenant, user));
        !can_sign_in && Self::invited_at(state, meeting, address).is_some()
    }
}

/// An address as the meeting's invitations spell it, since older versions did not normalise international domains.
fn as_listed<'s>(meeting: &'s Meeting, email: &'s str) -> &'s str {
    if email.is_ascii() || meeting.invites(None, Some(email)) {
        return email;
    }
    let forms = address::forms(email);
    let listed = meeting.invited.iter().find(|one| forms.iter().any(|form| form.eq_ignore_ascii_case(one)));
    listed.map_or(email, String::as_str)
}

impl Owner {
    fn standing<'s>(&'s self, state: &'s State, meeting: &'s Meeting) -> Standing<'s> {
        self.user.standing(state, meeting).with_pseudonyms(|| self.pseudonym.into_iter().collect())
    }

    pub(super) fn is_erased(&self, state: &State, meeting: &Meeting) -> bool {
        let User { tenant, id, .. } = &self.user;
        let is_listed = || {
            if id.kind() == UserKind::IntegrationUser {
                state.participant_of(meeting.id, id).is_some()
            } else {
                state.person(tenant, id).is_some()
            }
        };
        self.listed_at.is_some_and(|at| state.revision() >= at) && !is_listed()
    }

    pub(super) fn has_new_password(&self, state: &State) -> bool {
        let account = || state.account(&self.user.tenant, &self.user.id);
        self.account.is_some_and(|known_at| account().is_some_and(|account| account.password_revision > known_at))
    }

    pub(super) fn has_lost_account(&self, state: &State) -> bool {
        let is_known = self.account.is_some_and(|known_at| state.revision() >= known_at);
        is_known && state.account(&self.user.tenant, &self.user.id).is_none()
    }

    pub(super) fn was_disabled(&self, state: &State) -> bool {
        let User { tenant, id, .. } = &self.user;
        if id.address().is_some() {
            return state.has_lost_access(tenant, id);
        }
        state.is_disabled(tenant, id) || state.disabled_at(tenant, id) > self.disabled_at
    }

    /// Whether they came with the link in an email, and no longer belong to the meeting.
    pub(super) fn has_lost_invitation(&self, state: &State, meeting: &Meeting) -> bool {
        self.user.id.address().is_some() && !self.standing(state, meeting).belongs()
    }
}

impl Grant {
    /// The standing of the token's participant or, for a viewer, of their user.
    pub(crate) fn standing<'s>(&'s self, state: &'s State, meeting: &'s Meeting) -> Standing<'s> {
        let known = if self.audience {
            self.owner.as_ref().map(|owner| owner.standing(state, meeting))
        } else {
            state.participant(meeting.id, self.participant).map(|record| state.standing_of(meeting, record))
        };
        known.unwrap_or_else(|| state.anonymous_standing(meeting))
    }

    /// Whether the client is a viewer, an encoder or a player, whose person no participant record stands for.
    pub(crate) const fn is_indirect(&self) -> bool {
        self.audience || self.owner.is_some()
    }

    /// The revisions of the records on which [`Self::check_person`] mainly depends. They are much cheaper to compare.
    pub(crate) fn revisions(&self, state: &State, meeting: &Meeting) -> [Option<u64>; 3] {
        let user = self.owner.as_ref().map(|owner| &owner.user);
        let record = user.and_then(|user| user.standing(state, meeting).record());
        let credentials = user.and_then(|user| state.credential_revision(&user.tenant, &user.id));
        let erased = self.owner.as_ref().filter(|owner| owner.is_erased(state, meeting)).map(|_| state.revision());
        [Some(meeting.revision), record.map(|record| record.revision), erased.or(credentials)]
    }

    /// Checks that the person behind an [indirect](Self::is_indirect) client may still use it.
    pub(crate) fn check_person(&self, state: &State, meeting: &Meeting) -> Result<(), Rejection> {
        if !self.audience {
            let Some(owner) = &self.owner else { return Ok(()) };
            let checked = Credential::DeviceToken(owner, meeting).check(state, state.now());
            checked.map_err(|_| Rejection::ParticipantRemoved)?;
            return owner.standing(state, meeting).check_device();
        }
        let token = Credential::ViewerToken(self, self.owner.as_deref(), meeting);
        if let Some(end) = token.ends(state, state.now()).find(|end| !Self::VIEWER_REVOCATIONS.contains(end)) {
            let is_over = end == End::NextOccurrence;
            return Err(if is_over { Rejection::ParticipantNotFound } else { Rejection::ParticipantRemoved });
        }
        let has_password = self.password.is_none_or(|given| given == password_version(meeting));
        self.standing(state, meeting).check_viewer(self.inside, has_password)
    }
}

/// A number that changes with the meeting's password. It reveals nothing, because the hash's salt is secret.
pub(crate) fn password_version(meeting: &Meeting) -> u32 {
    let Some(hash) = &meeting.password_hash else { return 0 };
    digest(&SHA256, hash.as_bytes()).as_ref().first_chunk().copied().map_or(0, u32::from_be_bytes)
}
