//! Lets a provider's message work only once in the whole cluster.

use std::sync::Arc;

use plenary_directory::directory::ProposeError;
use plenary_directory::model::{Author, Pseudonym, TenantId, UserId};
use plenary_directory::state::{Command, ProfileCommand, Rejection};

use crate::app::App;
use crate::http::problem::Problem;

/// The sessions that a message ends.
#[derive(Default)]
pub(crate) struct EndedSessions {
    pub(super) labels: Vec<Pseudonym>,
    /// The tenant whose audit trail records their end.
    pub(super) tenant: Option<TenantId>,
    pub(super) user: Option<UserId>,
}

/// Records the label of a message, and ends sessions. Returns the revision, or `None` if the message was used before.
pub(crate) async fn use_once(app: &App, message: Pseudonym, ended: EndedSessions) -> Result<Option<u64>, Problem> {
    // The state machine checks this too, but a replay should not cost a log entry.
    if app.directory().read_local().knows_sign_out(message) {
        return Ok(None);
    }
    // Nodes of version 4 would not add the audit entry.
    let tenant = ended.tenant.filter(|_| app.directory().read_local().cluster_version() >= 5);
    let (author, user) = (tenant.clone().map(Author::provider).map(Arc::new), tenant.zip(ended.user));
    // The id of an erased user must not get into the log again.
    let user = user.filter(|(tenant, user)| app.directory().read_local().knows_user(tenant, user));
    let command = Command::Profile(ProfileCommand::SignOut { request: message, labels: ended.labels, user });
    match app.directory().propose_for(author, None, command).await {
        Ok(written) => Ok(Some(written.revision)),
        Err(ProposeError::Rejected(Rejection::AlreadyExists)) => Ok(None),
        Err(error) => Err(error.into()),
    }
}
