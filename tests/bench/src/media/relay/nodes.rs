//! Measures rooms on Plenary nodes.

use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use plenary_participant::Video;
use plenary_participant::load::{Plan, Summary};

use super::super::setup::on_servers_cpu;
use super::super::window::{LoadedServer, ServerProcesses, Window};
use super::super::workload::{JOINS, SETTLE, TIMEOUT};
use super::{Carrier, Cell, Placement, ROOM};
use crate::directory::plenary::Plenary;
use crate::directory::system::System;
use crate::host::cpu_nanos;

/// Three nodes are needed: a two-node cluster has only one voter, so writes would not wait for replication.
const NODES: usize = 3;

impl ServerProcesses for Plenary {
    fn pids(&self) -> Vec<u32> {
        System::pids(self)
    }

    fn cpu_nanos(&self) -> Result<u64> {
        System::pids(self).into_iter().map(cpu_nanos).sum()
    }

    async fn stop(self) -> Result<()> {
        Ok(())
    }
}

/// Measures rooms whose subscribers are on the publisher's node or on the other node, depending on `place`.
pub(super) async fn measure(place: Placement, rooms: u16, seconds: u32, folder: &Path) -> Result<Cell> {
    std::fs::create_dir_all(folder)?;
    let nodes = on_servers_cpu(Plenary::start(folder, NODES)).await?;
    let (mut urls, token) = (nodes.urls(), nodes.token().to_owned());
    // Rooms start on the nodes in turn; the second participant of a room uses the next node.
    urls.truncate(if place == Placement::Together { 1 } else { 2 });
    let plan = Plan {
        meeting: None,
        nodes: urls,
        user_token: Some(token),
        rooms: rooms.into(),
        publishers: 1,
        subscribers: 1,
        spare: 0,
        joins_per_second: JOINS,
        hold: Duration::ZERO,
        video: Some(Video { bitrate: ROOM.kbps * 1000, ..Video::default() }),
        pictures: ROOM.pictures,
        voices: ROOM.voices,
        apart: true,
        silent: false,
        decodable: false,
        recording_consent: false,
        audience: false,
        resumes: false,
        warm: false,
        deadline: TIMEOUT,
    };
    let mut loaded_server = LoadedServer::begin(nodes, &plan, SETTLE).await?;
    let ((), window) = loaded_server.watch(tokio::time::sleep(Duration::from_secs(seconds.into()))).await?;
    let Summary { delay_ms, .. } = loaded_server.end().await?;
    let Window { packets, bytes, lost, cpu_ns, .. } = window;
    let (delay_p50_ms, delay_p99_ms) = (delay_ms.p50, delay_ms.p99);
    Ok(Cell { carrier: Carrier::Plenary, place, packets, bytes, lost, cpu_ns, delay_p50_ms, delay_p99_ms })
}
