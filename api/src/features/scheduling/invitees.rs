//! Matches the entries of an invitation list, which are user ids or email addresses, with users and participants.

use std::collections::BTreeSet;

use plenary_directory::model::{Meeting, Participant, ParticipantStatus, Person, Role, TenantId, UserId};
use plenary_directory::state::State;

use super::view::InviteeView;
use crate::auth::User;

/// The known user with this id or address.
pub(super) fn person_named<'s>(state: &'s State, tenant: &TenantId, name: &str) -> Option<&'s Person> {
    let by_id = name.parse().ok().and_then(|id| state.person(tenant, &id));
    by_id.or_else(|| state.person(tenant, state.user_at(tenant, name)?))
}

/// The participant record of the person with this id or address, whichever of the two the record was created for.
pub(super) fn record_named<'s>(state: &'s State, meeting: &Meeting, name: &str) -> Option<&'s Participant> {
    let person = person_named(state, &meeting.tenant, name);
    let user = person.map(|person| person.id.clone()).or_else(|| name.parse().ok());
    let address = person.and_then(|person| state.stored_address_in(meeting, &person.id)).unwrap_or(name);
    let by_user = user.and_then(|user| state.participant_of(meeting.id, &user));
    let by_address =
        state.participant_at(meeting.id, address).filter(|one| person.is_none() || one.account().is_none());
    by_user.into_iter().chain(by_address).find(|one| one.status != ParticipantStatus::Removed)
}

/// Whether an id or address names the user who created the meeting.
pub(super) fn is_organizer(state: &State, meeting: &Meeting, name: &str) -> bool {
    let is_theirs = |person: &Person| person.id == meeting.creator;
    name == meeting.creator.as_str() || person_named(state, &meeting.tenant, name).is_some_and(is_theirs)
}

/// The id or address that names a participant. Guests have none.
pub(super) fn name_of(record: &Participant) -> Option<&str> {
    record.account().map(UserId::as_str).or(record.email.as_deref())
}

/// The participants who keep their role as host or co-host from one occurrence to the next.
pub(super) fn moderators<'s>(state: &'s State, meeting: &Meeting) -> impl Iterator<Item = &'s Participant> + use<'s> {
    let all = state.participants(meeting.id);
    all.filter(|one| one.status != ParticipantStatus::Removed && one.assigned_role().can_moderate())
}

/// The invited people, followed by the hosts and co-hosts who are not invited.
pub(super) fn list(state: &State, meeting: &Meeting, reader: &User) -> Vec<InviteeView> {
    let invited = meeting.invited.iter().map(String::as_str);
    let mut seen = BTreeSet::new();
    // The list may name one person twice, by id and by address.
    let is_new = |name: &&str| record_named(state, meeting, name).is_none_or(|record| seen.insert(record.id));
    let names = invited.chain(moderators(state, meeting).filter_map(name_of));
    let others = names.filter(|name| !is_organizer(state, meeting, name)).filter(is_new);
    others.map(|name| view(state, meeting, name, reader)).collect()
}

pub(super) fn view(state: &State, meeting: &Meeting, id: &str, reader: &User) -> InviteeView {
    let (person, record) = (person_named(state, &meeting.tenant, id), record_named(state, meeting, id));
    // Guests can't search the user directory, so they learn only the names of the organizer and of those who came.
    let person = person.filter(|person| reader.is_member() || person.id == meeting.creator);
    let seen = record.filter(|record| reader.is_member() || record.joined_at.is_some());
    let imported = state.invited_name(&meeting.tenant, id).filter(|_| reader.is_member());
    let names = [person.map(|person| &person.name), seen.map(|record| &record.name), imported];
    let name = names.into_iter().flatten().find(|name| !name.is_empty()).cloned().unwrap_or_default();
    let known = person.filter(|_| reader.is_member()).and_then(|person| person.email.clone());
    let email = known.or_else(|| id.contains('@').then(|| id.to_owned()));
    let default_role = if id == meeting.creator.as_str() { Role::Host } else { Role::Attendee };
    let role = record.map_or(default_role, Participant::assigned_role);
    InviteeView { id: id.to_owned(), name, email, role: role.into(), participant_id: seen.map(|record| record.id) }
}
