//! Joins a cluster before the node starts, because the cluster's settings decide which ports the node binds.

use std::net::{IpAddr, SocketAddr};

use super::listeners::{bind_http, bind_socket_io, check_addresses};
use crate::config::Config;
use crate::data_folder;
use crate::link::{Resolver, reach};
use crate::membership::identity::{self, Origin};
use crate::membership::{names, nat};

/// Obtains the identity of a joining node, and returns the origin with which the node then starts.
pub(super) async fn join(config: &mut Config, origin: Origin) -> anyhow::Result<Origin> {
    let Origin::Join { addresses: members, .. } = &origin else { return Ok(origin) };
    // Check the ports first, so that a mistake does not use up the token.
    drop((bind_http(config).await?, bind_socket_io(config).await?));
    data_folder::prepare(&config.data_dir)?;
    let (control, mut announced) = check_addresses(config, &origin, &Resolver::default()).await?;
    if let Some(public) = address_outside_nat(config, members).await? {
        announced.set_ip(public);
    }
    identity::obtain(origin, &config.data_dir, control.bound, announced).await?;
    // Keep a port that the system has picked, because the cluster now knows the node by it.
    config.control.listen = control.bound;
    Ok(Origin::Resume)
}

/// The public address of this machine, if it is behind NAT and joins through a public address. The member may then be in
/// another network, and it admits only a node that it can reach.
async fn address_outside_nat(config: &Config, members: &[SocketAddr]) -> anyhow::Result<Option<IpAddr>> {
    if config.control.advertise.is_some() || !members.iter().all(|member| reach::is_public(member.ip())) {
        return Ok(None);
    }
    let mut tls = config.tls.clone();
    names::read(&identity::folder(&config.data_dir), &mut tls)?;
    Ok(nat::public_address(&tls, config.control.listen).await)
}
