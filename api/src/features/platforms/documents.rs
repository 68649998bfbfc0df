//! Stores the documents that a platform sends. A URL is downloaded once and immediately, by the node that received it,
//! because Moodle's URLs work only twice. It is never stored.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Bytes;
use axum::http::Request;
use axum::http::header::LOCATION;
use futures_util::future::join_all;
use futures_util::{StreamExt, stream};
use parking_lot::Mutex;
use plenary_directory::model::{ApiKey, FileId, KeyId, MeetingId};
use plenary_directory::state::{Command, PlatformCommand};
use plenary_input::text::shortened;
use tokio::sync::Semaphore;
use tokio::time::timeout;
use url::Url;
use uuid::Uuid;

use crate::app::App;
use crate::features::files::media_types::by_signature;
use crate::features::files::names;
use crate::http::problem::{Problem, shown_size};
use crate::limits::fair_queue::FairQueue;
use crate::ports::converter::{NO_CONVERTER, is_office_file};
use crate::ports::web::ResponseLimits;

/// The maximum size of a document in bytes.
pub(crate) const DOCUMENT_BYTES_MAX: usize = 30_000_000;

/// A document that has not arrived after this long is shown as failed, since its node may have died.
pub(super) const LOADING_TIME: Duration = Duration::from_mins(3);

const LIMITS: ResponseLimits = ResponseLimits { bytes: DOCUMENT_BYTES_MAX, time: Duration::from_mins(1) };

/// The answer to a platform waits this long for the downloads, because Sakai offers its files only until then.
const ANSWER_DELAY: Duration = Duration::from_secs(5);

/// Greenlight redirects to its storage.
const REDIRECTS_MAX: usize = 5;

/// Longer names are cut to this many bytes, so that all of them fit into one command.
const NAME_BYTES: usize = 200;

/// The maximum number of concurrent downloads for each key and for the node. Each is held in memory.
const DOWNLOADS_PER_KEY: usize = 4;
const DOWNLOADS_MAX: usize = 12;

/// Queues the downloads of a node, so that a slow platform does not hold up the others.
#[derive(Debug)]
pub(crate) struct Downloads {
    by_key: Mutex<BTreeMap<KeyId, Arc<Semaphore>>>,
    all: Arc<FairQueue>,
}

impl Default for Downloads {
    fn default() -> Self {
        Self { by_key: Mutex::default(), all: FairQueue::new(DOWNLOADS_MAX, usize::MAX) }
    }
}

impl Downloads {
    fn of_key(&self, key: KeyId) -> Arc<Semaphore> {
        let mut by_key = self.by_key.lock();
        by_key.retain(|_, permits| Arc::strong_count(permits) > 1);
        Arc::clone(by_key.entry(key).or_insert_with(|| Arc::new(Semaphore::new(DOWNLOADS_PER_KEY))))
    }
}

pub(crate) struct SentDocument {
    pub(crate) name: String,
    pub(crate) source: Source,
    pub(crate) is_downloadable: bool,
}

pub(crate) enum Source {
    Url(String),
    Content(Vec<u8>),
    /// With the reason.
    Missing(String),
}

/// The documents of one request. A command announces their [names](Self::names), and then they are loaded.
pub(crate) struct NewDocuments(Vec<(FileId, SentDocument)>);

impl NewDocuments {
    pub(crate) fn new(sent: Vec<SentDocument>) -> Self {
        Self(sent.into_iter().map(|one| (FileId::from_uuid(Uuid::now_v7()), one)).collect())
    }

    pub(crate) fn names(&self) -> Vec<(FileId, String)> {
        let short = |name: &str| names::clean(&name[..name.floor_char_boundary(NAME_BYTES)]);
        self.0.iter().map(|(id, one)| (*id, short(&one.name))).collect()
    }

    /// Those that the attendees are to get as files. Older nodes can't store that.
    pub(crate) fn downloadable(&self, app: &App) -> Vec<FileId> {
        let is_stored = app.directory().read_local().cluster_version() >= 6;
        self.0.iter().filter(|(_, one)| one.is_downloadable && is_stored).map(|(id, _)| *id).collect()
    }

    /// Slow downloads continue in the background. Hosts see each document's status.
    pub(crate) async fn load(self, app: &App, key: &ApiKey, meeting: MeetingId) {
        let mut downloads = Vec::new();
        for (id, SentDocument { source, .. }) in self.0 {
            match source {
                Source::Content(content) => finish(app, meeting, id, Ok(content)).await,
                Source::Missing(reason) => finish(app, meeting, id, Err(reason)).await,
                Source::Url(url) => {
                    let work = fetch(app.clone(), key.clone(), meeting, id, url);
                    downloads.push(app.sessions.spawn(app.shutdown.clone().run_until_cancelled_owned(work)));
                }
            }
        }
        // Dropping the handle of a task leaves it running.
        let _ = timeout(ANSWER_DELAY, join_all(downloads)).await;
    }
}

async fn fetch(app: App, key: ApiKey, meeting: MeetingId, id: FileId, url: String) {
    let downloads = app.feature::<Downloads>();
    let _permits = (downloads.of_key(key.id).acquire_owned().await, downloads.all.take(key.tenant.as_str()).await);
    if app.directory().read_local().document(meeting, id).is_none() {
        return;
    }
    let content = download(&app, &url).await.map_err(|cause| format!("the download has failed: {cause}"));
    finish(&app, meeting, id, content).await;
}

async fn download(app: &App, url: &str) -> Result<Vec<u8>, String> {
    let client = app.settings.platform_client.as_ref().ok_or("this server makes no downloads")?;
    let mut url = Url::parse(url).map_err(|error| format!("the URL is not valid ({error})"))?;
    for _ in 0..=REDIRECTS_MAX {
        app.settings.receivers.check(&url).map_err(|problem| format!("the URL {problem}"))?;
        let request = Request::get(url.as_str()).extension(LIMITS).body(Vec::new());
        let response = client.send(request.map_err(|error| error.to_string())?).await;
        let response = response.map_err(|error| error.to_string())?;
        let status = response.status();
        match response.headers().get(LOCATION).and_then(|target| url.join(target.to_str().ok()?).ok()) {
            Some(target) if status.is_redirection() => url = target,
            _ if status.is_success() => return Ok(response.into_body()),
            _ => return Err(format!("the platform has answered with {status}")),
        }
    }
    Err(format!("there are more than {REDIRECTS_MAX} redirects"))
}

async fn finish(app: &App, meeting: MeetingId, document: FileId, content: Result<Vec<u8>, String>) {
    if let Err(error) = async { store(app, meeting, document, content?).await }.await {
        let command = PlatformCommand::FailDocument { meeting, document, error: shortened(error) };
        // If this fails too, the document times out.
        let _ = app.directory().propose(Some(meeting), Command::Platform(command)).await;
    }
}

/// Browsers render PDFs and pictures themselves.
fn check_type(app: &App, content: &[u8]) -> Result<(), &'static str> {
    // PDF readers accept the header anywhere in the first 1,024 bytes.
    if content.windows(5).take(1_024).any(|bytes| bytes == b"%PDF-") || by_signature(content).is_some() {
        Ok(())
    } else if !is_office_file(content) {
        Err("the file is not a PDF, a picture or an office document: export it as a PDF")
    } else if app.settings.converter.as_ref().is_some_and(|converter| converter.is_available()) {
        Ok(())
    } else {
        Err(NO_CONVERTER)
    }
}

async fn store(app: &App, meeting: MeetingId, document: FileId, content: Vec<u8>) -> Result<(), String> {
    check_type(app, &content)?;
    let (size, limit) = (content.len() as u64, app.settings.largest_file.min(DOCUMENT_BYTES_MAX as u64));
    if size > limit {
        return Err(format!("the file is larger than {}", shown_size(limit)));
    }
    let written = app.services.storage.write(stream::iter([Ok(Bytes::from(content))]).boxed(), Some(size)).await;
    let (object, quota) = (Arc::new(written.map_err(|error| error.to_string())?), app.settings.storage_quota);
    let command = Command::Platform(PlatformCommand::StoreDocument { meeting, document, object, quota });
    app.directory().propose(Some(meeting), command).await.map(drop).map_err(|error| Problem::from(error).message)
}
