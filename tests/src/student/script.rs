//! The scripted part of a student: it sends requests on order, downloads the slides that are shown, and notes what it
//! receives.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use memchr::memmem::Finder;
use parking_lot::Mutex;
use reqwest::RequestBuilder;
use serde::Serialize;
use serde_json::Value;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;
use tokio::time::sleep;
use tokio::time::{Instant, sleep_until};
use uuid::Uuid;

use super::{NAME_PREFIX, PING, PING_ID, RETRY_DELAY, type_of};
use crate::DEADLINE;
use crate::clock::wall_clock;

/// As in the client library. A node closes a connection on which it receives nothing, however much it sends.
const PING_INTERVAL: Duration = Duration::from_secs(10);

/// The ids up to this one belong to the student's own requests.
const RESERVED_IDS: u64 = 9;

/// What the scripted students of a group have received.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Observed {
    /// For each student, the size of all frames except the replies to pings.
    pub bytes: Vec<usize>,
    /// The bytes of the first student, by type of frame.
    pub bytes_by_type: BTreeMap<String, usize>,
    /// The numbers of the students whose names another student has received.
    pub names: BTreeSet<usize>,
    /// For each page of the slides, when its downloads ended, in milliseconds since 1970.
    pub pages: BTreeMap<u64, Vec<u128>>,
    /// The total size of those downloads.
    pub slide_bytes: usize,
    /// Why downloads have failed, with the number for each reason.
    pub failed_slides: BTreeMap<String, usize>,
}

/// A request that a student is to send, and the channel for its outcome.
#[derive(Debug)]
pub(super) struct Order {
    request: Value,
    reply: oneshot::Sender<String>,
    /// Its id on the current connection, once it is sent.
    id: Option<u64>,
    due: Instant,
}

impl Order {
    pub(super) fn new(mut request: Value, reply: oneshot::Sender<String>) -> Self {
        request["v"] = 1.into();
        if request["type"] == "rest" {
            request["idempotency_key"] = Uuid::now_v7().to_string().into();
        }
        Self { request, reply, id: None, due: Instant::now() }
    }

    fn needs_poll(&self) -> bool {
        self.request["path"].as_str().is_some_and(|path| path.starts_with("polls/"))
    }
}

/// A page of a deck of slides.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Slide {
    pub(super) deck: String,
    pub(super) page: u64,
    /// The key of the page's sealed image, in hexadecimal.
    key: String,
    pub(super) has_next: bool,
}

/// The web client prefetches the next page within this many milliseconds.
const PREFETCH_WINDOW_MS: usize = 3_000;

pub(super) struct Script {
    /// The idempotency key of the join, so that a retry doesn't create a second participant.
    pub(super) join_key: String,
    number: usize,
    orders: mpsc::Receiver<Order>,
    /// The orders that have no reply yet.
    open: Vec<Order>,
    last_id: u64,
    next_ping: Instant,
    /// Votes are held back until the node has announced a poll, as a person's would be.
    has_poll: bool,
    slide: Option<Slide>,
    download: JoinSet<()>,
    /// The prefetched image of the next page.
    sealed: Arc<Mutex<Option<Vec<u8>>>>,
    observed: Arc<Mutex<Observed>>,
}

impl Script {
    pub(super) fn new(number: usize, orders: mpsc::Receiver<Order>, observed: Arc<Mutex<Observed>>) -> Self {
        observed.lock().bytes.resize(number + 1, 0);
        Self {
            join_key: Uuid::now_v7().to_string(),
            number,
            orders,
            open: Vec::new(),
            last_id: RESERVED_IDS,
            next_ping: Instant::now(),
            has_poll: false,
            slide: None,
            download: JoinSet::new(),
            sealed: Arc::default(),
            observed,
        }
    }

    /// Starts a session, in which the requests without a reply are sent again.
    pub(super) fn start_session(&mut self) {
        self.open.iter_mut().for_each(|order| order.id = None);
        self.next_ping = Instant::now() + PING_INTERVAL;
    }

    /// Waits until a request is due, and returns its text. The future may be dropped at any time.
    pub(super) async fn next_request(&mut self) -> String {
        loop {
            let (now, has_poll) = (Instant::now(), self.has_poll);
            let unsent = self.open.iter_mut().filter(|order| order.id.is_none() && (has_poll || !order.needs_poll()));
            let wake = match unsent.min_by_key(|order| order.due) {
                Some(order) if order.due <= now => {
                    self.last_id += 1;
                    (order.id, order.request["id"]) = (Some(self.last_id), self.last_id.into());
                    return order.request.to_string();
                }
                Some(order) => order.due.min(self.next_ping),
                None => self.next_ping,
            };
            if self.next_ping <= now {
                self.next_ping = now + PING_INTERVAL;
                return PING.to_owned();
            }
            tokio::select! {
                Some(order) = self.orders.recv() => self.open.push(order),
                () = sleep_until(wake) => {}
            }
        }
    }

    /// Takes note of a frame. Returns the slide to download, if the frame shows another one.
    pub(super) fn note(&mut self, text: &str) -> Option<Slide> {
        let kind = type_of(text);
        let parsed = || serde_json::from_str::<Value>(text).unwrap_or_default();
        let reply = matches!(kind, "ok" | "error" | "response").then(parsed);
        if let Some(reply) = reply {
            if reply["re"] == PING_ID {
                return None;
            }
            self.handle_reply(&reply);
        }
        self.count(kind, text);
        self.has_poll |= kind == "polls" && text.contains(r#""status":"open""#);
        if kind != "whiteboards" {
            return None;
        }
        let before = std::mem::replace(&mut self.slide, shown_slide(&parsed()));
        self.slide.clone().filter(|_| self.slide != before)
    }

    /// Opens or downloads a page, and then prefetches the `next`. Cancels the downloads for the previous one.
    pub(super) fn download(&mut self, slide: Slide, request: RequestBuilder, next: Option<RequestBuilder>) {
        let (observed, sealed) = (Arc::clone(&self.observed), Arc::clone(&self.sealed));
        let prefetched = sealed.lock().take();
        // A prime factor spreads neighbouring numbers over the window.
        let delay = Duration::from_millis((self.number * 7_919 % PREFETCH_WINDOW_MS) as u64);
        self.download = JoinSet::new();
        self.download.spawn(async move {
            let size = match prefetched.and_then(|image| size_of_sealed(image, &slide.key)) {
                Some(size) => Ok(size),
                None => size_of_response(request).await,
            };
            match (size, &mut *observed.lock()) {
                (Ok(size), observed) => {
                    observed.slide_bytes += size;
                    observed.pages.entry(slide.page).or_default().push(wall_clock().as_millis());
                }
                (Err(error), observed) => {
                    *observed.failed_slides.entry(error.without_url().to_string()).or_default() += 1
                }
            }
            let Some(next) = next else { return };
            sleep(delay).await;
            // After a failure, the page is downloaded when it is shown.
            let image = async { next.send().await?.error_for_status()?.bytes().await }.await;
            *sealed.lock() = image.ok().map(Vec::from);
        });
    }

    fn count(&self, kind: &str, text: &str) {
        let mut observed = self.observed.lock();
        observed.bytes[self.number] += text.len();
        observed.names.extend(students_in(text).filter(|number| *number != self.number));
        if self.number == 0 {
            *observed.bytes_by_type.entry(kind.to_owned()).or_default() += text.len();
        }
    }

    fn handle_reply(&mut self, reply: &Value) {
        let Some(at) = self.open.iter().position(|order| order.id.is_some_and(|id| reply["re"] == id)) else { return };
        let status = reply["status"].as_u64();
        if status.is_some_and(|status| status >= 500) || reply["code"] == "NO_QUORUM" {
            (self.open[at].id, self.open[at].due) = (None, Instant::now() + RETRY_DELAY);
            return;
        }
        let code = reply["code"].as_str().or_else(|| reply["body"]["code"].as_str());
        // The caller may have stopped waiting.
        let _ = self.open.remove(at).reply.send(code.unwrap_or("ok").to_owned());
    }
}

/// `None` if the key is another page's.
fn size_of_sealed(mut image: Vec<u8>, key: &str) -> Option<usize> {
    let key: Option<Vec<u8>> =
        (0..key.len()).step_by(2).map(|at| u8::from_str_radix(key.get(at..at + 2)?, 16).ok()).collect();
    let key = LessSafeKey::new(UnboundKey::new(&AES_256_GCM, &key?).ok()?);
    let opened = key.open_in_place(Nonce::assume_unique_for_key([0; NONCE_LEN]), Aad::empty(), &mut image);
    opened.ok().map(|plain| plain.len())
}

async fn size_of_response(request: RequestBuilder) -> reqwest::Result<usize> {
    let mut response = request.timeout(DEADLINE).send().await?.error_for_status()?;
    let mut size = 0;
    while let Some(chunk) = response.chunk().await? {
        size += chunk.len();
    }
    Ok(size)
}

/// The current slide in a `whiteboards` notification.
fn shown_slide(frame: &Value) -> Option<Slide> {
    frame["whiteboards"].as_array()?.iter().find_map(|deck| {
        let (slides, deck) = (&deck["slides"], deck["id"].as_str()?.to_owned());
        let (page, key) = (slides["current"]["page"].as_u64()?, slides["key"].as_str().unwrap_or_default().to_owned());
        // Released nodes have no sealed images.
        Some(Slide { deck, page, has_next: !key.is_empty() && slides["ready"].as_u64() > Some(page), key })
    })
}

/// The numbers of the students whose names are in a text.
fn students_in(text: &str) -> impl Iterator<Item = usize> {
    static NAME: LazyLock<Finder<'static>> = LazyLock::new(|| Finder::new(NAME_PREFIX));
    NAME.find_iter(text.as_bytes())
        .filter_map(|at| text[at + NAME_PREFIX.len()..].split(|one: char| !one.is_ascii_digit()).next()?.parse().ok())
}
