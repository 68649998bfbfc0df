//! The connections that clients open and close for their commands about sessions.

use plenary_directory::model::SessionId;
use plenary_directory::state::Command;

use crate::network::Network;

/// Connects or disconnects the clients that are about to send a command. Returns the sessions of the new ones.
pub(super) fn prepare(network: &Network, command: &Command) -> Vec<SessionId> {
    if let Command::Batch(commands) = command {
        return commands.iter().flat_map(|(command, _)| prepare(network, command)).collect();
    }
    if let Command::CloseSession { session, .. } = command {
        disconnect(network, &[*session]);
    }
    let (Command::OpenSession { meeting, participant, session, node, .. }
    | Command::ResumeSession { meeting, participant, session, node, .. }) = *command
    else {
        return Vec::new();
    };
    if let Some(host) = network.host(node) {
        host.connections.connect(meeting, participant, session);
    }
    vec![session]
}

pub(super) fn disconnect(network: &Network, sessions: &[SessionId]) {
    for session in sessions {
        for (_, host) in network.hosts() {
            host.connections.disconnect(*session);
        }
    }
}
