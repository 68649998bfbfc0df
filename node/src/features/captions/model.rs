//! This node's speech model. It is downloaded and checked when the node starts, and loaded when captions are first
//! needed. It recognises one phrase at a time.

use std::path::PathBuf;
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use plenary_speech::{Context, DownloadError, Hub, Job, Phrase, Progress, Recognized, Recognizer};
use rustix::process::setpriority_process;
use tokio::sync::{Mutex, OwnedMutexGuard, oneshot};
use tokio::time::{Instant, sleep};

use crate::config::{Config, Speech};
use crate::features::model_status::{ModelStatus, SharedModelStatus};

/// The nice value for the lowest priority.
const LOWEST_PRIORITY: i32 = 19;

/// The first and the maximum delay before retrying a failed download or load. The delay doubles with each attempt.
const RETRY: Duration = Duration::from_mins(1);
const LONGEST_RETRY: Duration = Duration::from_hours(1);

/// How often download progress is logged.
const REPORT: Duration = Duration::from_secs(10);

/// Recognises speech.
#[derive(Clone)]
pub(crate) struct Model {
    source: Arc<Source>,
    state: Arc<Mutex<State>>,
}

struct Source {
    /// A folder, or a model on Hugging Face that is downloaded to `cache`.
    name: String,
    cache: PathBuf,
    hub: Hub,
    threads: usize,
    status: SharedModelStatus,
}

enum State {
    /// Not downloaded yet.
    Missing,
    /// Downloaded to this folder. After a failed load, also holds the earliest time for a retry.
    Unloaded(PathBuf, Option<Instant>),
    Loaded(Box<Recognizer>),
}

impl Model {
    /// Creates the model without downloading or loading it. Returns `None` if no model is configured.
    pub(crate) fn from_config(config: &Config, status: SharedModelStatus) -> Option<Self> {
        let Speech { model, threads } = &config.speech;
        if model.is_empty() {
            return None;
        }
        let half = || thread::available_parallelism().map_or(1, |all| all.get().div_ceil(2));
        let source = Source {
            name: model.clone(),
            cache: config.data_dir.join("models"),
            hub: Hub::new(|name| std::env::var_os(name)?.into_string().ok()),
            threads: if *threads == 0 { half() } else { usize::from(*threads) },
            status,
        };
        Some(Self { source: Arc::new(source), state: Arc::new(Mutex::new(State::Missing)) })
    }

    /// The status of the model as far as its files tell, without downloading anything. This blocks.
    pub(crate) fn inspect(&self) -> ModelStatus {
        let Source { name, cache, .. } = &*self.source;
        let offline = Hub::new(|variable| (variable == "HF_HUB_OFFLINE").then(|| "1".to_owned()));
        match offline.folder(name, cache, |_| {}) {
            Ok(folder) => Recognizer::check(&folder).map_or_else(failed, |()| ModelStatus::Ready),
            Err(DownloadError::Offline(_)) => ModelStatus::Missing,
            Err(error) => failed(error),
        }
    }

    /// Makes the model ready, and tries to load it again after each failure. No meeting does that, because hosts can't
    /// turn on recognition meanwhile. Never returns.
    pub(super) async fn keep_ready(&self) {
        self.download().await;
        let mut changes = self.source.status.subscribe();
        while changes.wait_for(|status| *status != ModelStatus::Ready).await.is_ok() {
            sleep(RETRY).await;
            self.load().await;
        }
    }

    /// Downloads the model and checks its files, retrying until it succeeds.
    async fn download(&self) {
        let mut pause = RETRY;
        loop {
            let source = Arc::clone(&self.source);
            if let Some(Some(folder)) = on_own_thread(move || source.download()).await {
                *self.state.lock().await = State::Unloaded(folder, None);
                self.source.status.send_replace(ModelStatus::Ready);
                return;
            }
            sleep(pause).await;
            pause = (pause * 2).min(LONGEST_RETRY);
        }
    }

    pub(crate) fn is_ready(&self) -> bool {
        *self.source.status.borrow() == ModelStatus::Ready
    }

    /// Preloads the model, so that the first phrase is not delayed.
    pub(super) async fn load(&self) {
        let (source, mut state) = (Arc::clone(&self.source), Arc::clone(&self.state).lock_owned().await);
        on_own_thread(move || source.load(&mut state).is_some()).await;
    }

    /// Recognises a phrase. Unfinished phrases are skipped while the model is busy, in which case this returns `None`.
    pub(super) async fn recognize<S: Sync>(&self, job: &Job<S>) -> Option<Recognized> {
        let state = Arc::clone(&self.state);
        let state = if job.is_complete { state.lock_owned().await } else { state.try_lock_owned().ok()? };
        self.run(state, &job.phrase, &job.context).await
    }

    /// Recognises a phrase of a recording. `None` if the model fails.
    pub(crate) async fn transcribe(&self, phrase: &Phrase, context: &Context) -> Option<Recognized> {
        self.run(Arc::clone(&self.state).lock_owned().await, phrase, context).await
    }

    async fn run(&self, mut state: OwnedMutexGuard<State>, phrase: &Phrase, context: &Context) -> Option<Recognized> {
        let (source, phrase, mut context) = (Arc::clone(&self.source), phrase.clone(), context.clone());
        let recognized = on_own_thread(move || {
            let recognizer = source.load(&mut state)?;
            let started = now();
            match recognizer.recognize(&phrase, &mut context) {
                Ok(lines) => Some(Recognized { lines, context, took: now() - started }),
                Err(error) => {
                    tracing::warn!(%error, "speech was not recognised");
                    None
                }
            }
        });
        recognized.await?
    }
}

impl Source {
    /// Downloads the model if necessary, and returns its folder.
    fn download(&self) -> Option<PathBuf> {
        let (ready, mut reported) = (metrics::gauge!("plenary_speech_model_ratio"), now());
        ready.set(0.0);
        let report = |Progress { received, length }| {
            let ratio = length.map_or(0.0, |length| received as f64 / length as f64);
            ready.set(ratio);
            if now() - reported >= REPORT {
                reported = now();
                let percent = format!("{:.0}", ratio * 100.0);
                tracing::info!(model = %self.name, bytes = received, percent, "downloading the speech model");
            }
        };
        let folder = self.hub.folder(&self.name, &self.cache, report).map_err(anyhow::Error::from);
        match folder.and_then(|folder| Ok(Recognizer::check(&folder).map(|()| folder.clone())?)) {
            Ok(folder) => {
                ready.set(1.0);
                tracing::info!(model = %self.name, "the speech model is ready");
                Some(folder)
            }
            Err(error) => {
                ready.set(0.0);
                let error = format!("{error:#}");
                tracing::warn!(error, "live captions don't work: `speech.model` is not available; trying again later");
                self.status.send_replace(ModelStatus::Failed(error));
                None
            }
        }
    }

    /// Loads the model, unless it is loaded.
    fn load<'s>(&self, state: &'s mut OwnedMutexGuard<State>) -> Option<&'s Recognizer> {
        if let State::Unloaded(folder, retry) = &mut **state
            && retry.is_none_or(|retry| retry <= now())
        {
            let lower_priority = || {
                // Ignore a failure: recognition then just runs at normal priority.
                let _ = setpriority_process(None, LOWEST_PRIORITY);
            };
            match Recognizer::load(folder, self.threads, lower_priority) {
                Ok(recognizer) => {
                    **state = State::Loaded(Box::new(recognizer));
                    self.status.send_replace(ModelStatus::Ready);
                }
                Err(error) => {
                    let error = format!("{:#}", anyhow::Error::from(error));
                    tracing::warn!(error, "live captions don't work: `speech.model` can't be loaded");
                    self.status.send_replace(ModelStatus::Failed(error));
                    *retry = Some(now() + RETRY);
                }
            }
        }
        match &**state {
            State::Loaded(recognizer) => Some(recognizer),
            State::Missing | State::Unloaded(..) => None,
        }
    }
}

fn failed(error: impl Into<anyhow::Error>) -> ModelStatus {
    ModelStatus::Failed(format!("{:#}", error.into()))
}

/// Runs `work` on a dedicated thread. Unlike the runtime's blocking threads, it does not delay shutdown.
async fn on_own_thread<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Option<T> {
    let (sender, result) = oneshot::channel();
    let thread = thread::Builder::new().name("speech".to_owned());
    // The receiver is gone if the node is stopping.
    let started = thread.spawn(move || drop(sender.send(work())));
    if let Err(error) = started {
        tracing::warn!(%error, "a thread for speech recognition can't be started");
    }
    result.await.ok()
}

fn now() -> Instant {
    Instant::now()
}
