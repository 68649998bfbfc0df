//! Starts telephone dial-in, if the cluster has a trunk.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use anyhow::Context;
use plenary_api::Server;
use plenary_telephone::Local;
use tokio::net::{TcpListener, UdpSocket};
use tokio::runtime::Handle;

use super::listeners::bind_error;
use super::parts::Parts;
use super::tasks::Tasks;
use crate::config::{Config, SIP_TLS_PORT};
use crate::features::telephone::{Exchange, Services, SipPorts, settings};
use crate::link::StreamKind;

/// Binds the SIP ports. Without a trunk, there are none.
pub(super) async fn bind_sip(config: &Config) -> anyhow::Result<Option<SipPorts>> {
    let (listen, tls_listen) = (config.telephone.listen, config.telephone.tls_listen);
    if config.telephone.trunks.is_empty() {
        return Ok(None);
    }
    settings::check_certificate(config)?;
    let needs_tls = settings::trunks(&config.telephone)?.iter().any(settings::uses_tls);
    let tls_listen = tls_listen.or_else(|| needs_tls.then(|| SocketAddr::new(listen.ip(), SIP_TLS_PORT)));
    let tcp = TcpListener::bind(listen).await.map_err(|error| bind_error("telephone.listen", listen, &error))?;
    let udp =
        UdpSocket::bind(tcp.local_addr()?).await.map_err(|error| bind_error("telephone.listen", listen, &error))?;
    let Some(wanted) = tls_listen else { return Ok(Some(SipPorts { udp, tcp, tls: None })) };
    let tls = TcpListener::bind(wanted).await.map_err(|error| bind_error("telephone.tls_listen", wanted, &error))?;
    Ok(Some(SipPorts { udp, tcp, tls: Some(tls) }))
}

impl Parts {
    pub(super) fn start_telephone(&self, tasks: &mut Tasks, server: &Server, ports: SipPorts) -> anyhow::Result<()> {
        let (config, port) = (&self.config.telephone, ports.udp.local_addr()?.port());
        let ip = self
            .telephone_address()
            .context("`telephone.advertise`: set the address at which trunks reach this node")?;
        let tls_port = ports.tls.as_ref().map(TcpListener::local_addr).transpose()?.map(|address| address.port());
        // The shared name would lead the requests of a call to other nodes.
        let name =
            Some(self.config.tls.node_domain.clone()).filter(|name| !name.is_empty()).unwrap_or_else(|| ip.to_string());
        let local =
            Local { ip, port, tls: tls_port.map(|port| (name, port)), instance: self.identity.cluster().to_string() };
        let status = Arc::clone(&self.peer_requests.telephone);
        status.address.get_or_init(|| (SocketAddr::new(ip, port), tls_port));
        let services = Services {
            node: self.id(),
            directory: self.directory(),
            clock: self.raft.agreed_clock(),
            peers: self.peer_streams(StreamKind::Client),
            callers: server.callers(),
            media: Arc::clone(&self.media) as _,
            mailboxes: self.workers.mailboxes().to_vec(),
            fence: Arc::clone(self.workers.fence()),
            secret: self.identity.keys().first_secret().as_bytes().to_vec(),
            prompts: Arc::new(settings::prompts(config)?),
            packets: Arc::default(),
            status,
            main: Handle::current(),
        };
        let reachability = Arc::clone(&self.workers.reachability);
        let exchange = Exchange::new(services, &self.config, (local, ports), self.certificates.clone(), reachability)?;
        tasks.spawn("telephone", |cancelled| exchange.run(cancelled));
        Ok(())
    }

    /// Behind 1:1 NAT, the address for media is the public one.
    fn telephone_address(&self) -> Option<IpAddr> {
        let (config, listen) = (&self.config, self.config.telephone.listen.ip());
        let own = Some(listen).filter(|ip| !ip.is_unspecified());
        let mut media =
            self.workers.addresses().iter().flatten().map(SocketAddr::ip).filter(|ip| ip.is_ipv4() == listen.is_ipv4());
        let is_translated = !config.media.advertise.is_empty();
        config.telephone.advertise.or_else(|| own.filter(|_| !is_translated)).or_else(|| media.next()).or(own)
    }
}
