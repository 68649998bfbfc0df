//! A node that gets no CPU time for a moment is not mistaken for one behind a firewall.

use std::time::Duration;

use anyhow::{Result, ensure};
use plenary_tests::Cluster;

/// Longer than a handshake of the media link may take, and shorter than `doctor` waits for the control port.
const STALL: Duration = Duration::from_millis(1_600);

#[tokio::test(flavor = "multi_thread")]
async fn doctor_blames_no_port_for_a_stalled_node() -> Result<()> {
    let (cluster, request) = (Cluster::start(3).await?, "doctor".into());
    cluster.pause(3)?;
    let stall = async {
        tokio::time::sleep(STALL).await;
        cluster.resume(3)
    };
    let (report, ()) = tokio::try_join!(cluster.node(1).admin_request(&request), stall)?;
    ensure!(!report.to_string().contains("media_link.advertise"), "{report}");
    Ok(())
}
