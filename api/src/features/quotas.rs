//! What the users and meetings of a tenant store, for its administrators. The directory enforces the quotas.

pub(crate) mod routes;
mod view;
