//! Records a lecture through the API alone, so that an earlier release can do the same.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use futures_util::future::try_join_all;
use hyper::Method;
use plenary_participant::{Clip, Options, Participant};
use plenary_tests::{Cluster, HostOptions, Rest, until_within};
use serde_json::{Value, json};
use tokio::time::sleep;

use super::lecture::{Lecture, SLIDE_MS};
use super::{Figures, TICKS_PER_SECOND, TIMEOUT, Viewer};
use crate::host::{ticks_of_children, used};

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// A node with a recording that has no MP4 yet.
struct Recorded {
    cluster: Cluster,
    host: Rest,
    path: String,
}

pub(super) async fn measure(seconds: u64, before: Option<PathBuf>) -> Result<Figures> {
    let lecture = Lecture::new(false)?;
    // A headless participant's clip has one layer. Beside slides, only the small one of a browser's would be read.
    let mut runs = vec![("inset", None, &lecture.inset), ("no inset", None, &lecture.camera)];
    runs.extend(before.map(|program| ("before", Some(program), &lecture.camera)));
    let all = runs.iter().map(|(_, program, camera)| Recorded::new(program.clone(), &lecture, camera, seconds * 1_000));
    let (all, mut figures) = (try_join_all(all).await?, Figures::new());
    for ((name, program, _), recorded) in runs.iter().zip(&all) {
        let mut add = |figure: &str, value: f64| {
            figures.push((format!("{name}: {figure} per hour"), value * 3_600.0 / seconds as f64))
        };
        let ([ffmpeg, node], bytes) = recorded.compose().await?;
        add("ffmpeg's CPU minutes", ffmpeg as f64 / TICKS_PER_SECOND / 60.0);
        add("the node's CPU minutes", node as f64 / TICKS_PER_SECOND / 60.0);
        add("MB of MP4", bytes as f64 / 1e6);
        if program.is_some() {
            continue;
        }
        let viewer = Viewer::open(recorded.host.clone(), &recorded.path, POLL_INTERVAL).await?;
        add("MB of sound", viewer.read(&viewer.playback["sound"]["name"], None).await? as f64 / 1e6);
        for (list, field) in [("clips", "name"), ("slides", "picture")] {
            let files = viewer.playback[list].as_array().into_iter().flatten();
            let bytes: u64 = try_join_all(files.map(|one| viewer.read(&one[field], None))).await?.iter().sum();
            add(&format!("MB of {list}"), bytes as f64 / 1e6);
        }
    }
    Ok(figures)
}

impl Recorded {
    async fn new(program: Option<PathBuf>, lecture: &Lecture, camera: &[Vec<u8>], length_ms: u64) -> Result<Self> {
        let (options, settings) = (HostOptions { program, ..HostOptions::default() }, "[recording]\ncompose = false\n");
        let cluster = Cluster::start_in(tempfile::tempdir()?, 1, 1, settings, &options).await?;
        let (meeting, host) = (cluster.create_live_meeting().await?, cluster.host(1)?);
        let _teacher = Participant::join(Options {
            user_token: Some(cluster.user_token("host").await?),
            recording_consent: true,
            clip: Some(Arc::new(Clip::new(30, camera.to_vec(), lecture.voice.clone())?)),
            ..cluster.participant_options(1, &meeting, "Ada")
        })
        .await?;
        let create = async |list: &str, action: &str, body: Value| {
            let path = format!("/api/meeting/{}/{list}", meeting.id);
            let created = host.post(&format!("{path}{action}"), body).await?.success()?;
            anyhow::Ok(format!("{path}/{}", created["data"]["id"].as_str().context("an id")?))
        };
        let deck = create("whiteboards", "", json!({"name": "Deck", "slides": true})).await?;
        let (pages, mut path) = (length_ms.div_ceil(SLIDE_MS), String::new());
        for page in 1..=pages {
            let [small, large] = ["small", "large"].map(|size| {
                let head = format!("--edge\r\nContent-Disposition: form-data; name=\"{size}\"\r\n\r\n");
                [head.as_bytes(), &lecture.slide, b"\r\n"].concat()
            });
            let upload =
                host.request(Method::PUT, &format!("{deck}/slides/{page}?pages={pages}&width=1600&height=900"));
            let upload = upload.header("content-type", "multipart/form-data; boundary=edge");
            upload.body([&small[..], &large, b"--edge--\r\n"].concat()).send().await?.error_for_status()?;
            host.send(Method::PATCH, &deck, Some(json!({"shown": true, "page": page}).to_string())).await?.success()?;
            if page == 1 {
                path = create("recordings", "/start", json!({})).await?;
            }
            sleep(Duration::from_millis(SLIDE_MS.min(length_ms - (page - 1) * SLIDE_MS))).await;
        }
        host.post(&format!("/api/meeting/{}/end", meeting.id), json!({})).await?.success()?;
        Ok(Self { cluster, host, path })
    }

    /// The details of the recording, once they are as wanted.
    async fn until(&self, what: &str, is_wanted: impl Fn(&Value) -> bool) -> Result<Value> {
        until_within(TIMEOUT, what, async || {
            sleep(POLL_INTERVAL).await;
            Ok(Some(self.host.get(&self.path).await?.success()?["data"].take()).filter(&is_wanted))
        })
        .await
    }

    /// Makes the MP4. Returns the CPU time of ffmpeg and of the node in ticks, and its size.
    async fn compose(&self) -> Result<([u64; 2], usize)> {
        self.until("the recording is ready", |one| one["status"] == "ready").await?;
        let pid = self.cluster.node(1).pid()?;
        let before = [ticks_of_children(pid), used(&[pid])];
        self.host.send(Method::PATCH, &self.path, Some(json!({"compose": true}).to_string())).await?.success()?;
        let has_result = |one: &Value| matches!(one["composition"]["status"].as_str(), Some("ready" | "failed"));
        let composition = self.until("the MP4 is made", has_result).await?["composition"].take();
        let ticks = [ticks_of_children(pid) - before[0], used(&[pid]) - before[1]];
        let video = self.host.request(Method::GET, &format!("{}/files/recording.mp4", self.path)).send().await?;
        Ok((ticks, video.error_for_status().with_context(|| composition.to_string())?.bytes().await?.len()))
    }
}
