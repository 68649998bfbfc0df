//! The status that clients receive while they wait for a host or for the start of the meeting.

use plenary_directory::model::{Meeting, Participant};
use plenary_directory::state::State;
use plenary_protocol::Waiting;

use super::admission::WaitingClient;
use super::resume::standbys;
use crate::app::App;
use crate::client_address::ClientAddress;
use crate::features::moderation::view::message_in;

/// The maximum number of host names in the status.
const MAX_HOSTS: usize = 3;

/// Builds the waiting status for a client.
pub(super) fn describe(
    app: &App,
    WaitingClient { grant, what, id, .. }: &WaitingClient,
    client: ClientAddress,
) -> Waiting {
    let state = app.directory().read_local();
    Waiting {
        what: *what,
        hosts: state.listed_meeting(grant.meeting).map(|meeting| hosts_of(&state, &meeting)).unwrap_or_default(),
        message: message_in(&state, grant.meeting),
        standbys: standbys(app, *id, client),
    }
}

/// The names of the hosts and co-hosts who are in the meeting, or else that of its creator.
fn hosts_of(state: &State, meeting: &Meeting) -> Vec<String> {
    let hosts = state.connected(meeting.id).filter(|one| one.role.can_moderate());
    let mut names: Vec<String> = hosts.map(|host| host.name.clone()).take(MAX_HOSTS).collect();
    if names.is_empty() {
        let own = state.participant_of(meeting.id, &meeting.creator).map(|creator: &Participant| &creator.name);
        let name = own.or_else(|| state.person(&meeting.tenant, &meeting.creator).map(|person| &person.name));
        names.extend(name.filter(|name| !name.is_empty()).cloned());
    }
    names
}
