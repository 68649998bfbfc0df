//! The keys `admins`, `roles` and `require_role`, which all kinds of identity provider have.

use anyhow::{Result, ensure};
use plenary_api::auth::Mapping;
use serde::{Deserialize, Serialize};

/// A user type, with the roles or groups that give it.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default, expecting = "a table with `user_type` and `values`")]
pub struct Role {
    pub user_type: String,
    #[serde(alias = "groups")]
    pub values: Vec<String>,
}

pub(crate) fn mapping(admins: &[String], roles: &[Role], requires_role: bool) -> Result<Mapping> {
    let is_complete = roles.iter().all(|role| !role.user_type.trim().is_empty() && !role.values.is_empty());
    ensure!(is_complete, "an entry in `roles` is incomplete: set its `user_type` and its `values`");
    let roles =
        roles.iter().flat_map(|role| role.values.iter().map(|value| (value.clone(), role.user_type.trim().to_owned())));
    Ok(Mapping { admins: admins.to_vec(), roles: roles.collect(), requires_role })
}
