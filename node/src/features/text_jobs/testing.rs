//! A recorded class and a server with OpenAI's API, for the tests of transcripts and summaries.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Bytes;
use axum::http::{HeaderMap, StatusCode, Uri};
use parking_lot::Mutex;
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::model::{
    Caption, CaptionSource, ConsentAnswer, ConsentSource, Cut, ExternalProcessing, NodeId, RecordingStatus, Source,
};
use plenary_directory::state::{
    CaptionCommand, CaptionWriter, Command, ConsentCommand, Job, JobCommand, JobRecord, Queue, RecordingCommand,
    RecordingPatch,
};
use plenary_recording::{Codec, Frame, PartWriter, Setup, TrackInfo};
use tokio::net::TcpListener;
use tokio::task::JoinSet;

use super::TextJobs;
use crate::config::Config;
use crate::features::jobs::Work;
use crate::features::recordings::Settings;
use crate::features::recordings::testing::{MEETING, RECORDING, World, participant};

const CLASS_MS: u64 = 10_000;

/// A server that keeps the bodies of its requests.
pub(crate) struct Server {
    /// A configuration that names it for both jobs.
    pub(crate) config: Config,
    pub(crate) requests: Arc<Mutex<Vec<Bytes>>>,
    _task: JoinSet<()>,
}

impl Server {
    /// `answer` gets the number of the request, from 0, and its body.
    pub(crate) async fn start(
        answer: impl Fn(usize, &[u8]) -> (StatusCode, String) + Clone + Send + Sync + 'static,
    ) -> Self {
        let (listener, requests) =
            (TcpListener::bind("127.0.0.1:0").await.unwrap(), Arc::<Mutex<Vec<Bytes>>>::default());
        let (mut config, url, kept) =
            (Config::default(), format!("http://{}/v1/", listener.local_addr().unwrap()), Arc::clone(&requests));
        (config.transcription.enabled, config.transcription.url, config.summary.url) = (true, url.clone(), url);
        (config.transcription.key.0, config.summary.key.0) = ("sesame".to_owned(), "sesame".to_owned());
        let router = Router::new().fallback(async move |uri: Uri, headers: HeaderMap, body: Bytes| {
            assert!(["/v1/audio/transcriptions", "/v1/chat/completions"].contains(&uri.path()), "{uri}");
            assert_eq!(headers["authorization"], "Bearer sesame");
            let mut kept = kept.lock();
            kept.push(body.clone());
            answer(kept.len() - 1, &body)
        });
        let mut task = JoinSet::new();
        task.spawn(async { axum::serve(listener, router).await.unwrap() });
        Self { config, requests, _task: task }
    }
}

/// A microphone with a tone in the second and third of every five seconds.
fn two_phrases(writer: &mut PartWriter, speaker: u128) {
    let mut encoder = opus_pure::OpusEncoder::new(48_000, 1, opus_pure::Application::Voip).unwrap();
    for time_ms in (0..CLASS_MS).step_by(20) {
        let (speech, mut data) = ((1_000..3_000).contains(&(time_ms % 5_000)), vec![0; 200]);
        let samples: Vec<f32> = (0..960_u16)
            .map(|at| if speech { (f32::from(at) * std::f32::consts::TAU / 120.0).sin() / 4.0 } else { 0.0 })
            .collect();
        let length = encoder.encode(&samples, 960, &mut data).unwrap();
        data.truncate(length);
        let setup = Setup { bytes: vec![1], ..Setup::default() };
        let frame = Frame { time_ms, audio_samples: 960, codec: Codec::Opus, keyframe: true, speech, data, setup };
        writer.push(TrackInfo { participant: participant(speaker), source: Source::Microphone }, &frame);
    }
}

impl World {
    /// A finished recording with both jobs, in which Ada, Bob and Cyd say two phrases each. Ada lets her speech leave the
    /// cluster, Bob only his text, and Cyd nothing. `meanwhile` runs before it ends.
    pub(crate) async fn with_text_jobs(meanwhile: impl AsyncFnOnce(&Self)) -> Self {
        Self::with_pause(None, meanwhile).await
    }

    /// Like [`Self::with_text_jobs`], with a pause at these times, whose speech has been stored anyway.
    pub(crate) async fn with_pause(pause_ms: Option<Range<u64>>, meanwhile: impl AsyncFnOnce(&Self)) -> Self {
        // The clock is behind until the recording has started, so that it has lasted long enough when it stops.
        let lag = Arc::new(Mutex::new(Duration::from_millis(CLASS_MS)));
        let (read, mut writer) = (Arc::clone(&lag), PartWriter::new(0));
        let clock = Clock::from_fn(move || Clock::system().now().before(*read.lock()));
        let world = Self::before_recording(&["Ada", "Bob", "Cyd"], clock).await;
        for (number, external) in (1..).zip([Some(ExternalProcessing::Speech), Some(ExternalProcessing::Text), None]) {
            let (participant, answer, given_by) = (participant(number), ConsentAnswer::Agreed, ConsentSource::Person);
            world
                .run(Command::Consent(ConsentCommand::Answer {
                    meeting: MEETING,
                    participant,
                    answer,
                    given_by,
                    external,
                }))
                .await;
            two_phrases(&mut writer, number);
        }
        let epoch = world.start(RECORDING).await;
        if let Some(Range { start, end }) = pause_ms {
            let (meeting, recording) = (MEETING, RECORDING);
            let steps = [
                (start, RecordingCommand::Pause { meeting, recording }),
                (end, RecordingCommand::Resume { meeting, recording }),
            ];
            for (at_ms, command) in steps {
                *lag.lock() = world.recorded_before(at_ms);
                world.run(Command::Recording(command)).await;
            }
        }
        *lag.lock() = Duration::ZERO;
        world.add_written(epoch, writer, 0..CLASS_MS, None).await;
        meanwhile(&world).await;
        world.stop().await;
        let settings = Settings { composes: false, transcribes: true, summarises: true, ..world.settings() };
        world.run_during(settings, world.until("it is ready", |one| one.status == RecordingStatus::Ready)).await;
        world
    }

    /// How long ago this time of the recording was.
    fn recorded_before(&self, at_ms: u64) -> Duration {
        Duration::from_millis(Clock::system().now().millis_since(self.recorded().started_at).saturating_sub(at_ms))
    }

    /// Adds a live caption of a second, from a time in the recording.
    pub(crate) async fn caption(&self, speaker: u128, start_ms: u64, text: &str) {
        let [start, end] =
            [start_ms, start_ms + 1_000].map(|ms| self.recorded().started_at.after(Duration::from_millis(ms)));
        let captions = vec![Caption {
            participant: Some(participant(speaker)),
            name: String::new(),
            text: text.to_owned(),
            start,
            end,
            language: None,
            source: CaptionSource::Program,
            room: None,
            number: 0,
            writer: None,
            is_untimed: false,
        }];
        self.run(Command::Caption(CaptionCommand::Add { meeting: MEETING, writer: CaptionWriter::Program, captions }))
            .await;
    }

    pub(crate) async fn cut_first_half(&self) {
        let patch =
            RecordingPatch { cuts: Some(vec![Cut { start_ms: 0, end_ms: CLASS_MS / 2 }]), ..RecordingPatch::default() };
        self.run(Command::Recording(RecordingCommand::Update { meeting: MEETING, recording: RECORDING, patch })).await;
    }

    pub(crate) fn text_jobs(&self) -> TextJobs {
        let (directory, storage) = (Arc::clone(&self.directory) as _, Arc::clone(&self.storage) as _);
        TextJobs { node: NodeId::new(1), directory, clock: Clock::system(), storage }
    }

    /// Works until the job is done, or an attempt fails. Returns the cause of that failure.
    pub(crate) async fn attempt<W: Work>(&self, work: &W) -> Option<String> {
        self.run(Command::Job(JobCommand::Retry { queue: None, tenant: None })).await;
        let (before, jobs) = (self.job(W::QUEUE).expect("it is queued").failures, self.text_jobs());
        let over = self.until("the attempt ends", |_| self.job(W::QUEUE).is_none_or(|job| job.failures > before));
        tokio::select! {
            () = jobs.work(work) => {}
            () = over => {}
        }
        self.job(W::QUEUE).map(|job| job.cause)
    }

    fn job(&self, queue: Queue) -> Option<JobRecord> {
        self.directory.read_local().job(Job::of_recording(queue, &self.recorded())).cloned()
    }
}
