//! Gives `plenary doctor` the parts of the node that it examines.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use plenary_api::Server;

use super::parts::Parts;
use super::tasks::Tasks;
use crate::admin::server::Diagnose;
use crate::doctor::Doctor;
use crate::health::HealthMonitor;

impl Parts {
    /// Answers the requests of other nodes from now on. Returns the handler for the admin socket.
    pub(super) fn start_doctor(&self) -> Diagnose {
        let doctor = Arc::new(Doctor {
            config: self.config.clone(),
            identity: Arc::clone(&self.identity),
            directory: Arc::clone(&self.raft),
            control: Arc::clone(&self.control_link),
            media_link: Arc::clone(&self.media_link),
            media: Arc::clone(&self.media),
            measurements: self.peer_requests.quality.clone(),
            reachability: Arc::clone(&self.workers.reachability),
            udp_addresses: self.workers.addresses().concat(),
            tcp_addresses: self.workers.tcp_addresses.clone(),
            certificates: self.certificates.clone(),
            storage: Arc::clone(&self.peer_requests.storage),
            speech_model: self.peer_requests.speech_model.clone(),
            telephone: Arc::clone(&self.peer_requests.telephone),
            has_services: AtomicBool::new(false),
        });
        self.peer_requests.doctor.get_or_init(|| Arc::clone(&doctor));
        Box::new(move |status| {
            let doctor = Arc::clone(&doctor);
            Box::pin(async move {
                serde_json::to_value(doctor.examine_cluster(status).await).expect("a report is plain data")
            })
        })
    }

    pub(super) fn start_health_monitor(&self, tasks: &mut Tasks, server: &Server) {
        let Some(doctor) = self.peer_requests.doctor.get().cloned() else { return };
        tasks.spawn("health monitor", |cancelled| HealthMonitor::new(doctor, server.media_failures()).run(cancelled));
    }

    /// Lets the doctor check the TURN server and the speech model, so call this after starting them. Also logs what is
    /// wrong with the node's names and addresses.
    pub(super) fn start_service_checks(&self, tasks: &mut Tasks) {
        let Some(doctor) = self.peer_requests.doctor.get().cloned() else { return };
        doctor.has_services.store(true, Ordering::Relaxed);
        tasks.spawn("address check", |cancelled| async move {
            cancelled.run_until_cancelled(doctor.log_address_faults()).await;
            cancelled.cancelled().await;
        });
    }
}
