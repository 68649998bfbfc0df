//! Creates a password reset link for an operator.

use std::sync::Arc;

use plenary_api::auth::{self, Tokens};
use plenary_directory::directory::Directory;
use plenary_directory::model::{Account, Author, TenantId};
use plenary_directory::state::{Command, ProfileCommand, State};

use super::ResetLink;
use super::server::AdminServer;

impl AdminServer {
    pub(super) async fn reset_link(&self, email: &str, tenant: Option<&TenantId>) -> Result<ResetLink, String> {
        let state = self.directory.read_linearizable().await.map_err(|error| error.to_string())?;
        let account = find_account(&state, email.trim(), tenant)?;
        let (tenant, user) = (account.tenant.clone(), account.id.clone());
        let operator = auth::operator(self.keyring.loaded()?).ok_or("the system provides no random numbers")?;
        let author = Arc::new(Author { tenant: tenant.clone(), ..operator });
        let command = Command::Profile(ProfileCommand::RecordResetLink { tenant, user });
        self.directory.propose_for(Some(author), None, command).await.map_err(|error| error.to_string())?;
        let issued =
            Tokens::with_keys(&self.identity.token_keys()).issue_operator_reset_link(account, self.directory.time());
        let (path, expires) = issued.map_err(|error| error.to_string())?;
        Ok(ResetLink { link: self.link(&path)?, expires })
    }
}

fn find_account<'s>(state: &'s State, email: &str, tenant: Option<&TenantId>) -> Result<&'s Account, String> {
    let mut found = state.accounts_at(email).filter(|one| tenant.is_none_or(|tenant| one.tenant == *tenant));
    let account = found.next().ok_or_else(|| {
        format!(
            "no account has the address {email}; check it and --tenant, or create an administrator with `plenary init`"
        )
    })?;
    if let Some(other) = found.next() {
        return Err(format!(
            "{email} has several accounts; add --tenant, such as {} or {}",
            account.tenant, other.tenant
        ));
    }
    if state.is_disabled(&account.tenant, &account.id) {
        return Err(format!(
            "{email} is disabled; enable the account first, or create an administrator with `plenary init`"
        ));
    }
    Ok(account)
}
