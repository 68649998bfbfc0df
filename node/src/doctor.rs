//! `plenary doctor`: finds what is wrong with a cluster, who is affected, and how to fix it.
//!
//! ```text
//! command ─► this node ─► each node examines itself ─► findings, merged into one report
//!                          ├► its links to all other nodes
//!                          ├► another node sends probes to its media ports
//!                          └► its machine, and the services in its configuration
//! ```
//!
//! Each file has one group of checks: a function that observes, and a pure function that judges the observation.
//!
//! **Invariant:** a check contacts only members of the cluster, what the configuration names, and a loopback port
//! that it has opened itself.
//!
//! **Invariant:** no check needs a quorum, and each one of a running node ends within [`CHECK_TIMEOUT`].

mod api_keys;
mod bucket;
mod certificate;
mod cluster;
mod dns;
mod failover;
mod ffmpeg;
mod files;
mod finding;
mod jobs;
mod ldap;
mod links;
mod load;
mod machine;
mod mail;
mod media;
mod model_servers;
mod panics;
mod peers;
mod platforms;
mod policies;
mod probes;
mod providers;
mod relays;
mod speech;
mod streams;
mod takeover;
mod telephone;
mod time_zones;
mod turn;
mod users;

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use futures_util::future::join_all;
use plenary_cluster::raft::RaftNode;
use plenary_directory::directory::Directory;
use plenary_directory::model::{Node, NodeId, Timestamp};
use serde::{Deserialize, Serialize};
use tokio::join;
use uuid::Uuid;

use self::finding::Member;
pub(crate) use self::finding::{Finding, Level, Report};
use self::links::Link;
use self::peers::Request;
use crate::admin::{Status, WrongClock};
use crate::certificates::Certificates;
use crate::config::Config;
use crate::features::model_status::SharedModelStatus;
use crate::features::quality::survey::Measurements;
use crate::link::{ControlLink, Identity, MediaLink};
use crate::membership::identity;
use crate::storage::ObjectStorage;
use crate::workers::driver::reachability::Reachability;
use crate::workers::media_adapter::MediaAdapter;

/// How long one check may take. All checks run concurrently.
const CHECK_TIMEOUT: Duration = Duration::from_secs(6);

/// How long a node may take to examine itself. The admin socket waits ten seconds for the whole report.
const EXAMINATION_TIMEOUT: Duration = Duration::from_secs(8);

/// The parts of a running node that the checks look at.
pub(crate) struct Doctor {
    pub(crate) config: Config,
    pub(crate) identity: Arc<Identity>,
    pub(crate) directory: Arc<RaftNode>,
    pub(crate) control: Arc<ControlLink>,
    pub(crate) media_link: Arc<MediaLink>,
    pub(crate) media: Arc<MediaAdapter>,
    pub(crate) measurements: Measurements,
    pub(crate) reachability: Arc<Reachability>,
    /// The UDP addresses that the workers announce to clients.
    pub(crate) udp_addresses: Vec<SocketAddr>,
    /// The TCP addresses that they announce.
    pub(crate) tcp_addresses: Vec<SocketAddr>,
    /// `None` if the node serves no TLS.
    pub(crate) certificates: Option<Arc<Certificates>>,
    /// Empty until this node has registered.
    pub(crate) storage: Arc<OnceLock<ObjectStorage>>,
    pub(crate) speech_model: SharedModelStatus,
    pub(crate) telephone: Arc<crate::features::telephone::status::Status>,
    /// Whether the node has started its TURN server and its speech recognition. It needs a quorum for that.
    pub(crate) has_services: AtomicBool,
}

/// What one node has found out.
#[derive(Debug, Default, Serialize, Deserialize)]
struct Examination {
    findings: Vec<Finding>,
    links: Vec<Link>,
    wrong_clocks: Vec<WrongClock>,
    /// The release of the time zone database that the node uses.
    #[serde(default = "time_zones::unreported_version")]
    time_zone_rules: String,
    /// Its `media_link.zone_limits_mbps`. Release 0.6.0 has none.
    #[serde(default)]
    zone_limits_mbps: BTreeMap<String, u32>,
}

impl Doctor {
    /// Has all nodes examine themselves, and adds what follows from this node's status.
    pub(crate) async fn examine_cluster(&self, mut status: Status) -> Report {
        let others = self.others();
        let ask =
            async |node: &Node| (node.id, self.ask::<Examination>(node, &Request::Examine, EXAMINATION_TIMEOUT).await);
        let files = within_timeout(files::CHECK, self.check_files());
        let (own, answers, files) = join!(self.examine(), join_all(others.iter().map(ask)), files);
        let (mut findings, mut links, mut rules) = (Vec::new(), Vec::new(), BTreeMap::new());
        let mut limits = BTreeMap::new();
        for (node, answer) in [(status.node, Ok(own))].into_iter().chain(answers) {
            match answer {
                Ok(examination) => {
                    findings.extend(examination.findings.into_iter().map(|finding| finding.on([node])));
                    links.extend(examination.links);
                    status.wrong_clocks.extend(examination.wrong_clocks);
                    rules.insert(node, examination.time_zone_rules);
                    limits.insert(node, examination.zone_limits_mbps);
                }
                Err(error) => {
                    let responds = links.iter().any(|link: &Link| link.reaches_control_of(status.node, node));
                    findings.push(cluster::not_examined(&status, node, responds.then_some(&error)));
                }
            }
        }
        findings.extend(time_zones::judge(&rules, self.directory.time()));
        let state = self.directory.read_local();
        findings.extend(relays::check_limits(&state, limits));
        findings.extend(panics::check(&state, self.directory.time()));
        findings.extend(streams::check(state.streams()));
        findings.extend(jobs::check(&state, &self.config, self.directory.time()));
        findings.extend(takeover::check(&state));
        findings.extend(api_keys::check(&state.suspended_keys()));
        findings.extend(platforms::check(state.platform_keys()));
        findings.extend(policies::check(state.tenants_that_lost_tracks()));
        findings.extend(users::check(&state, &self.config.auth.saml));
        let member = |node: &Node| Member { node: node.id, host: node.host.clone(), people: state.people_on(node.id) };
        findings.retain(|finding| !cluster::is_superseded(finding, &status.warnings));
        let findings = [cluster::judge(&status), files, links::judge(&links, &status.unreachable), findings].concat();
        Report::new(status.nodes.iter().map(member).collect(), findings)
    }

    /// Examines this node.
    async fn examine(&self) -> Examination {
        let (config, has_services) = (&self.config, self.has_services.load(Ordering::Relaxed));
        let addresses = async {
            let names = dns::resolve(config).await;
            [self.check_media(&names).await, self.check_names(&names)].concat()
        };
        let (links, addresses, certificates, turn, telephone, services, zones) = join!(
            self.try_links(),
            within_timeout(media::CHECK, addresses),
            within_timeout(certificate::CHECK, self.check_certificates()),
            within_timeout(turn::CHECK, self.check_own_turn(has_services)),
            within_timeout(telephone::CHECK, self.check_telephone()),
            check_services(config, self.identity.cluster(), self.directory.time(), ffmpeg::SHORT_WAIT),
            within_timeout(time_zones::CHECK, time_zones::check_system()),
        );
        let model = has_services.then(|| self.speech_model.borrow().clone());
        let own = [
            self.check_load(),
            self.check_relays(),
            speech::judge(config, model.as_ref()),
            machine::check_open_files(),
        ];
        let wrong_clocks = self.directory.wrong_clocks().into_iter();
        let wrong_clocks = wrong_clocks.map(|(node, ahead_ms)| WrongClock { node, ahead_ms }).collect();
        let findings = [addresses, certificates, turn, telephone, services, zones, own.concat()].concat();
        let zone_limits_mbps = config.media_link.zone_limits_mbps.clone();
        Examination { findings, links, wrong_clocks, time_zone_rules: time_zones::version_in_use(), zone_limits_mbps }
    }

    /// Logs the faults of this node's names and addresses that need no probes.
    pub(crate) async fn log_address_faults(&self) {
        let advertised = self.advertised();
        // Such a node serves only its own machine.
        if advertised.iter().all(IpAddr::is_loopback) {
            return;
        }
        let names = dns::resolve(&self.config).await;
        let private = media::private_behind_public_name(&names, &advertised.into_iter().collect());
        for Finding { summary, affected, fix, .. } in private.into_iter().chain(self.check_names(&names)) {
            if let Some((affected, fix)) = affected.zip(fix) {
                tracing::warn!(problem = summary, affected, fix, "clients may not reach this node");
            }
        }
    }

    fn check_names(&self, names: &[dns::Name]) -> Vec<Finding> {
        [dns::judge(names, &self.advertised()), self.check_failover(names)].concat()
    }

    /// The IP addresses that clients get for media.
    fn advertised(&self) -> Vec<IpAddr> {
        self.udp_addresses.iter().chain(&self.tcp_addresses).map(SocketAddr::ip).collect()
    }

    fn id(&self) -> NodeId {
        self.directory.id()
    }

    /// The other members, whether they are up or down.
    fn others(&self) -> Vec<Node> {
        self.directory.read_local().nodes().filter(|node| node.id != self.id()).cloned().collect()
    }
}

/// Checks what needs no running node.
pub(crate) async fn examine_configuration(config: &Config) -> Vec<Finding> {
    let cluster = identity::load(&config.data_dir).map_or(Uuid::nil(), |identity| identity.cluster());
    let (names, services, speech) = join!(
        dns::resolve(config),
        check_services(config, cluster, crate::clock::now(), ffmpeg::FULL_WAIT),
        within_timeout(speech::CHECK, speech::check_files(config)),
    );
    [dns::judge(&names, &config.media.advertise), certificate::check_files(config), services, speech].concat()
}

/// Checks the machine and the configured services. Both are the same whether or not a node runs.
async fn check_services(config: &Config, cluster: Uuid, now: Timestamp, trial_wait: Duration) -> Vec<Finding> {
    let (turn, bucket, mail, ldap, providers, models, ffmpeg, disk) = join!(
        turn::check_servers(&config.turn, now),
        bucket::check(&config.storage.bucket, cluster),
        mail::check(&config.mail),
        ldap::check(&config.auth.ldap),
        providers::check(config, now),
        model_servers::check(config),
        ffmpeg::check(config, trial_wait),
        within_timeout(machine::DISK, machine::check_disk(config)),
    );
    let mut findings = [turn, bucket, mail, ldap, providers, models, ffmpeg, disk, machine::check_buffers()].concat();
    // Other servers may repeat a credential in their errors.
    let bucket = &config.storage.bucket;
    for secret in [&bucket.access_key, &bucket.secret.0, &bucket.session_token.0, &config.turn.secret.0] {
        findings.iter_mut().for_each(|finding| finding.redact(secret));
    }
    findings
}

async fn within_timeout(check: &str, checking: impl Future<Output = Vec<Finding>>) -> Vec<Finding> {
    tokio::time::timeout(CHECK_TIMEOUT, checking).await.unwrap_or_else(|_| {
        let summary = format!("the check did not finish within {} s", CHECK_TIMEOUT.as_secs());
        let fix = "run `plenary doctor` again; if this stays, look for a busy CPU or a slow disk on that machine";
        vec![Finding::warning(check, summary, "unknown", fix)]
    })
}

/// Limits the time of a request to another server.
async fn answer_in_time<T>(request: impl Future<Output = Result<T, String>>) -> Result<T, String> {
    let late = |_| format!("no answer within {} s", CHECK_TIMEOUT.as_secs());
    tokio::time::timeout(CHECK_TIMEOUT, request).await.map_err(late)?
}
