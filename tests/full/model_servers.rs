//! Transcripts and summaries from the built-in model, whisper.cpp and llama.cpp, while their nodes are killed. The models
//! are the smallest, so this tests the protocols, not the quality. `scripts/test model-servers` installs them.

use std::fs::{self, File};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use plenary_participant::{Clip, Options, Participant};
use plenary_tests::{Cluster, Rest, opus_packets, say, until, until_within};
use serde::Deserialize;
use serde_json::{Value, json};
use tempfile::NamedTempFile;
use tokio::process::{Child, Command};

/// conda-forge builds both servers without AVX, so they are slow.
const JOB_DEADLINE: Duration = Duration::from_mins(4);

/// Each person repeats their words at this interval, in packets of 20 ms.
const PERIOD: usize = 225;

/// The length of the recording, in which each person says all their words at least twice.
const SECONDS: u64 = 15;

struct Speaker {
    name: &'static str,
    /// Their packets of `speech.opus`.
    packets: Range<usize>,
    /// A word that only they say.
    word: &'static str,
    /// What they allow to leave the cluster.
    external_processing: Option<&'static str>,
}

const SPEAKERS: [Speaker; 3] = [
    Speaker { name: "Ada", packets: 0..90, word: "faster", external_processing: Some("speech") },
    Speaker { name: "Ben", packets: 243..360, word: "announcement", external_processing: Some("speech") },
    Speaker { name: "Cleo", packets: 90..243, word: "longer", external_processing: None },
];

#[derive(Debug, PartialEq, Deserialize)]
struct Line {
    id: String,
    participant_name: String,
    text: String,
    start_ms: u64,
    end_ms: u64,
}

fn installed(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).with_file_name(".run").join(path)
}

struct Server {
    process: Child,
    address: SocketAddr,
    log: NamedTempFile,
}

impl Server {
    async fn start(program: &str, model: &str, arguments: &str) -> Result<Self> {
        let (address, log) = (TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?.local_addr()?, NamedTempFile::new()?);
        let mut command = Command::new(installed(program));
        command.arg("--model").arg(installed(model)).args(arguments.split(' '));
        command.args(["--threads", "1", "--port", &address.port().to_string()]);
        command.stdout(File::try_clone(log.as_file())?).stderr(File::try_clone(log.as_file())?).kill_on_drop(true);
        let process = command.spawn().with_context(|| format!("`scripts/test model-servers` installs {program}"))?;
        let rest = Rest::new(address)?;
        let is_ready = async || Ok(rest.get("/health").await?.status.is_success().then_some(()));
        until(program, is_ready).await.with_context(|| fs::read_to_string(&log).unwrap_or_default())?;
        Ok(Self { process, address, log })
    }

    /// Ends the server, and checks that `plenary doctor` notices that.
    async fn assert_doctor_names_it(mut self, cluster: &Cluster, name: &str) -> Result<()> {
        let doctor = async || cluster.node(1).command(&["doctor"]).await;
        let report = doctor().await?;
        ensure!(report.contains(&format!("{name} at http://{} answers", self.address)), "{report}");
        self.process.kill().await?;
        let report = doctor().await?;
        ensure!(report.contains(&format!("http://{}: {name} can't be reached", self.address)), "{report}");
        Ok(())
    }
}

/// A finished recording of [`SPEAKERS`] without captions, on three nodes.
struct Class {
    cluster: Cluster,
    recording: String,
}

impl Class {
    async fn record(settings: &str) -> Result<Self> {
        let common = "[recording]\ncompose = false\n\
                      [transcription]\nenabled = true\nlanguage = \"en\"";
        let cluster = Cluster::start_with(3, 1, format!("{common}\n{settings}\n").leak()).await?;
        let (meeting, host) = (cluster.create_live_meeting().await?, cluster.host(1)?);
        let (path, mut people) = (format!("/api/meeting/{}/recordings", meeting.id), Vec::new());
        let speech = opus_packets(include_bytes!("../../node/speech/tests/speech.opus").to_vec())?;
        for Speaker { name, packets, external_processing, .. } in SPEAKERS {
            let (mut voice, silence) = (speech[packets].to_vec(), vec![0xF8, 0xFF, 0xFE]);
            voice.resize(PERIOD, silence);
            // A clip needs a keyframe and another frame, but only the microphone is published.
            let clip = Some(Arc::new(Clip::new(30, vec![vec![0; 3], vec![1; 3]], voice)?));
            let token = cluster.token_with_claims("default", name, name, "student")?;
            let mut options = cluster.participant_options(1, &meeting, name);
            options.publish.truncate(1);
            people.push(Participant::join(Options { clip, user_token: Some(token.clone()), ..options }).await?);
            let consent = json!({"consent": true, "external_processing": external_processing});
            host.with_token(token).post(&format!("{path}/consent"), consent).await?.success()?;
        }
        host.post(&format!("{path}/start"), json!({})).await?.success()?;
        let id = until("everyone has spoken", async || {
            let recording = host.get(&path).await?.success()?["data"]["recordings"][0].take();
            Ok(recording["id"]
                .as_str()
                .filter(|_| recording["duration_seconds"].as_u64() >= Some(SECONDS))
                .map(String::from))
        })
        .await?;
        host.post(&format!("/api/meeting/{}/end", meeting.id), json!({})).await?.success()?;
        Ok(Self { cluster, recording: format!("{path}/{id}") })
    }

    async fn read(&self, part: &str) -> Result<Value> {
        Ok(self.cluster.host(1)?.get(&format!("{}{part}", self.recording)).await?.success()?["data"].take())
    }

    async fn lines(&self) -> Result<Vec<Line>> {
        Ok(serde_json::from_value(self.read("/transcript").await?["lines"].take())?)
    }

    /// Kills the node that has the job of a queue, and restarts it once another node has taken the job over.
    async fn kill_node_of(&mut self, queue: &str) -> Result<()> {
        let start = format!("starting a background job queue={queue:?}");
        let starter =
            |cluster: &Cluster, except| (1..=3).find(|at| *at != except && cluster.node(*at).log().contains(&start));
        let victim = until("a node has the job", async || Ok(starter(&self.cluster, 0))).await?;
        self.cluster.kill(victim);
        until("another node has the job", async || Ok(starter(&self.cluster, victim))).await?;
        self.cluster.restart(victim).await
    }

    /// Kills the node that has transcribed the first speaker. Returns the transcript, which must have only these speakers.
    async fn transcript_despite_a_kill(&mut self, speakers: &[Speaker]) -> Result<Vec<Line>> {
        let has_lines = async || Ok(Some(self.lines().await?).filter(|lines| !lines.is_empty()));
        let first = until_within(JOB_DEADLINE, "the first lines are stored", has_lines).await?;
        self.kill_node_of("transcripts").await?;
        let is_done = async || Ok(self.read("").await?["transcription"].is_null().then_some(()));
        until_within(JOB_DEADLINE, "the transcript is complete", is_done).await?;
        let lines = self.lines().await?;
        say(format!("{lines:#?}"));
        ensure!(first.iter().all(|line| lines.contains(line)), "lines are lost or replaced: {first:#?}");
        ensure!(lines.iter().all(|line| speakers.iter().any(|one| one.name == line.participant_name)));
        for Speaker { name, word, .. } in speakers {
            let (own, others): (Vec<&Line>, Vec<&Line>) = lines.iter().partition(|line| line.participant_name == *name);
            let count = |lines: &[&Line]| lines.iter().filter(|line| line.text.to_lowercase().contains(word)).count();
            ensure!(count(&own) >= 2 && count(&others) == 0, "only {name} says {word:?}, and at least twice");
            ensure!(own.is_sorted_by(|a, b| a.end_ms <= b.start_ms), "a line of {name} is there twice");
        }
        Ok(lines)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn whisper_cpp_transcribes_those_who_have_agreed() -> Result<()> {
    let arguments = "--inference-path /v1/audio/transcriptions --audio-ctx 320 --no-fallback";
    let server = Server::start("tools/whisper.cpp/bin/whisper-server", "models/whisper.bin", arguments).await?;
    let mut class = Class::record(&format!("url = \"http://{}/v1\"", server.address)).await?;
    // There is no built-in model, so Cleo has lines only if her speech is sent.
    class.transcript_despite_a_kill(&SPEAKERS[..2]).await?;
    server.assert_doctor_names_it(&class.cluster, "the speech server").await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_built_in_model_transcribes_everyone_and_llama_cpp_summarises_those_who_have_agreed() -> Result<()> {
    // The verbose log has the requests.
    let arguments = "--ctx-size 4096 --temp 0 --verbose";
    let server = Server::start("tools/llama.cpp/bin/llama-server", "models/llama.gguf", arguments).await?;
    let (model, address) = (json!(installed("models/openai/whisper-tiny")), server.address);
    let mut class =
        Class::record(&format!("[speech]\nmodel = {model}\n[summary]\nurl = \"http://{address}/v1\"")).await?;
    let lines = class.transcript_despite_a_kill(&SPEAKERS).await?;

    let has_logged = |text: &str| anyhow::Ok(String::from_utf8_lossy(&fs::read(&server.log)?).contains(text));
    until("the server is at work", async || Ok(has_logged("processing task")?.then_some(()))).await?;
    class.kill_node_of("summaries").await?;
    let points = async || Ok(class.read("/summary").await?["summary"]["points"].as_array().cloned());
    let points = until_within(JOB_DEADLINE, "the summary is stored", points).await?;
    say(format!("{:#}", json!(points)));
    let is_cited =
        |point: &Value| lines.iter().any(|line| line.participant_name != "Cleo" && point["start_ms"] == line.start_ms);
    ensure!(points.len() >= 3 && points.iter().all(is_cited));
    ensure!(has_logged("] Ben: ")? && !has_logged("] Cleo: ")?);
    server.assert_doctor_names_it(&class.cluster, "the language model's server").await
}
