//! Large files are streamed through the nodes, and are never held in memory.

use std::fs;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::stream;
use plenary_tests::{Cluster, Node, Signalling, say, setting};
use reqwest::{Body, Method};
use serde_json::{Value, json};

/// The size of the chunks in which the test sends a file. Consecutive chunks are filled with different bytes.
const PART: usize = 64 * 1024;

/// The maximum memory growth of a node, whatever the file size. It allows for buffers, and for code that is paged in on
/// first use.
const MAX_GROWTH_MB: u64 = 100;

const TIMEOUT: Duration = Duration::from_mins(8);

/// The byte of the file at this offset.
fn byte_at(place: usize) -> u8 {
    u8::try_from(place / PART % 251).expect("below 251")
}

/// Resets a node's peak memory to its current usage, which is returned in megabytes (proc_pid_clear_refs(5)).
fn reset_peak(node: &Node) -> Result<u64> {
    fs::write(format!("/proc/{}/clear_refs", node.pid()?), "5")?;
    peak(node)
}

/// The peak memory of a node in megabytes.
fn peak(node: &Node) -> Result<u64> {
    let status = fs::read_to_string(format!("/proc/{}/status", node.pid()?))?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).context("VmHWM")?;
    Ok(line.trim().trim_end_matches("kB").trim().parse::<u64>()? / 1024)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_memory_of_nodes_does_not_depend_on_the_size_of_files() -> Result<()> {
    let size = usize::try_from(setting("FILE_MB", 500))? * 1_000_000 / PART * PART;
    let cluster = Cluster::start(3).await?;
    let meeting = cluster.create_live_meeting().await?;
    let path = format!("/api/meeting/{}", meeting.id);
    let host = cluster.host(1)?;
    let joined = host.post(&format!("{path}/join"), json!({})).await?.success()?;
    let token = joined["data"]["access_token"].as_str().context("a room token")?;
    let _present = Signalling::join(cluster.node(1).ports().http, &meeting.id, token).await?;

    let before = cluster.nodes().iter().map(reset_peak).collect::<Result<Vec<_>>>()?;
    let parts = (0..size).step_by(PART).map(|at| Ok::<_, std::io::Error>(vec![byte_at(at); PART]));
    let upload = host.with_timeout(TIMEOUT).request(Method::POST, &format!("{path}/files?name=large.bin"));
    let stored = upload.body(Body::wrap_stream(stream::iter(parts))).send().await?;
    let stored: Value = stored.error_for_status()?.json().await?;
    let file = &stored["data"]["files"][0];
    ensure!(file["size"] == size, "{stored}");

    // One of the other nodes has no copy, and fetches the file from a node that does.
    for number in 1..=3 {
        let file = format!("{path}/files/{}", file["id"].as_str().context("an id")?);
        let reader = cluster.host(number)?.with_timeout(TIMEOUT);
        let request = reader.request(Method::GET, &file).header("plenary-consistency", "linearizable");
        let mut answer = request.send().await?.error_for_status()?;
        let mut read = 0;
        while let Some(received) = answer.chunk().await? {
            let mut rest = &received[..];
            // Compare whole slices: in an unoptimised build, comparing byte by byte would take a minute.
            while !rest.is_empty() {
                let (part, others) = rest.split_at(rest.len().min(PART - read % PART));
                ensure!(
                    part == vec![byte_at(read); part.len()],
                    "node {number} returns something else after {read} bytes"
                );
                (read, rest) = (read + part.len(), others);
            }
        }
        ensure!(read == size, "node {number} returns {read} of {size} bytes");
    }
    for (node, before) in cluster.nodes().iter().zip(before) {
        let after = peak(node)?;
        say(format!("node {}: {before} MB before, at most {after} MB with a file of {size} bytes", node.ports().node));
        ensure!(after < before + MAX_GROWTH_MB, "node {} needed {after} MB, and {before} before", node.ports().node);
    }
    Ok(())
}
