//! The life cycle of the registrations that are not approved.

use super::RegistrationRequest;
use crate::model::{MailKind, MeetingId, MeetingStatus};
use crate::state::content::{Archiving, Audience, Declaration, Erasure, Expiry, Hold, Limit, tables};
use crate::state::{Action, Hooks, PersonIdentity, State};

tables!(Registrations {
    registration_requests => nobody,
});

pub(crate) const CONTENT: Declaration = Declaration {
    tables: TABLES,
    audience: Audience::only(Action::InvitePeople),
    permission: None,
    close: None,
    expiry: Expiry::WithOccurrence(|state, ends, inventory| {
        for request in state.registration_requests(ends.meeting) {
            let key = (ends.meeting, request.address.to_lowercase());
            let end = ends.first_since(0, request.registered_at);
            inventory.add(end, None, move |state, _| _ = state.registration_requests.remove(&key));
        }
    }),
    limit: Limit::OnWrite,
    hold: Hold::Exempt,
    archiving: Archiving {
        has_work: |state, meeting, _| !are_archived(state) && state.registration_requests(meeting).next().is_some(),
        ..Archiving::WITHOUT_SEGMENTS
    },
    erasure: Erasure {
        author: |state, meeting, person| {
            person
                .addresses()
                .for_each(|address| _ = state.registration_requests.remove(&(meeting, address.to_owned())));
        },
        ..Erasure::NOTHING
    },
    index: |_, _| (),
    check: |_| Ok(()),
};

pub(crate) const HOOKS: Hooks = Hooks { ended: delete_unused, ..Hooks::NONE };

/// Before cluster version 7, an archive does not list these addresses, so no erasure would find them in one.
fn are_archived(state: &State) -> bool {
    state.cluster_version() >= 7
}

/// Deletes the addresses whose confirmation has expired, and all unconfirmed ones once the meeting is over or dormant.
fn delete_unused(state: &mut State, id: MeetingId) {
    let is_over =
        state.meeting(id).is_some_and(|meeting| meeting.status == MeetingStatus::Ended || meeting.is_dormant());
    if is_over && !are_archived(state) {
        state.registration_requests.remove_meeting(id);
    }
    let confirmations = state.mails_about(id).filter(|mail| matches!(mail.kind, MailKind::Confirmation { .. }));
    let unused = confirmations.filter(|mail| is_over || !state.can_be_confirmed(mail)).map(|mail| mail.id).collect();
    state.delete_mails(unused);
}

impl State {
    /// A person's registrations that are not approved, in resident meetings. Only exports and erasures ask, so this needs no index.
    pub fn registration_requests_of<'s>(
        &'s self,
        person: &'s PersonIdentity,
    ) -> impl Iterator<Item = (MeetingId, &'s RegistrationRequest)> {
        let own = self.registration_requests.iter().filter(|((meeting, address), _)| {
            person.has_address(address) && self.meeting(*meeting).is_some_and(|one| one.tenant == *person.tenant())
        });
        own.map(|((meeting, _), request)| (*meeting, &**request))
    }
}
