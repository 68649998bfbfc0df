//! A participant without media who draws on a whiteboard. Like the web client, it sends the hashes of its elements
//! after moving to another node, and then the elements that the node lacks.

use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use anyhow::Result;
use plenary_participant::Options;
use plenary_protocol::Drawing;
use plenary_tests::bot::Bot;
use plenary_tests::now;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use serde_json::{Map, Value, json};
use tokio::sync::{Notify, watch};
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::board::Board;

/// The interval between updates to a line that is being drawn.
const STEP: Duration = Duration::from_millis(60);

/// The steps per line. A finished line has 100 points, and then the pen rests for a moment.
const STEPS: usize = 20;
const POINTS_PER_STEP: usize = 5;
const REST: Duration = Duration::from_millis(300);

/// After this many lines, an artist moves another person's line.
const LINES_PER_MOVE: u64 = 5;

/// How soon a refused request is repeated.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// A participant who draws. Dropping it ends the connection without notice.
pub(super) struct Artist {
    bot: Arc<Bot>,
    desk: Arc<SharedState>,
    _tasks: JoinSet<()>,
}

/// The state that the connection and the drawing task share.
#[derive(Default)]
struct SharedState {
    board: Mutex<Board>,
    /// When the artist last joined a node.
    joined_at: Mutex<Option<Instant>>,
    joined: Notify,
    /// Notified when there may be something to send.
    drawn: Notify,
    /// Whether the artist draws at the moment.
    draws: watch::Sender<bool>,
}

impl Artist {
    /// Joins a meeting and opens one of its whiteboards. `number` is unique for each artist.
    pub(super) async fn join(options: &Options, whiteboard: &str, number: u64) -> Result<Self> {
        let desk = Arc::<SharedState>::default();
        let listening = Arc::clone(&desk);
        let bot = Bot::join(options, Arc::new(move |kind: &str, text: &str| listening.handle(kind, text))).await?;
        let (bot, mut tasks) = (Arc::new(bot), JoinSet::new());
        tasks.spawn(open(Arc::clone(&bot), Arc::clone(&desk), whiteboard.to_owned()));
        tasks.spawn(send(Arc::clone(&bot), Arc::clone(&desk), whiteboard.to_owned()));
        tasks.spawn(draw(Arc::clone(&desk), number));
        Ok(Self { bot, desk, _tasks: tasks })
    }

    /// The id of the node that the artist is on.
    pub(super) async fn node(&self) -> Result<u64> {
        self.bot.until_joined().await
    }

    /// Starts or stops drawing.
    pub(super) fn set_drawing(&self, draws: bool) {
        self.desk.draws.send_replace(draws);
    }

    pub(super) fn board(&self) -> MutexGuard<'_, Board> {
        lock(&self.desk.board)
    }

    /// Whether the artist has joined a node after `since`, and has loaded the whiteboard from it.
    pub(super) fn has_returned(&self, since: Instant) -> bool {
        lock(&self.desk.joined_at).is_some_and(|at| at > since) && self.board().is_loaded()
    }
}

impl fmt::Display for Artist {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (elements, checksum) = self.board().digest();
        write!(f, "{}: {elements} elements, checksum {checksum}", self.bot)
    }
}

impl SharedState {
    fn handle(&self, kind: &str, text: &str) {
        if kind == "joined" {
            lock(&self.board).begin();
            *lock(&self.joined_at) = Some(now());
            self.joined.notify_one();
        } else if kind == "drawing"
            && let Ok(drawing) = serde_json::from_str::<Drawing>(text)
        {
            lock(&self.board).receive(drawing);
            self.drawn.notify_one();
        }
    }
}

/// Opens the whiteboard each time the artist joins a node.
async fn open(bot: Arc<Bot>, desk: Arc<SharedState>, whiteboard: String) {
    loop {
        desk.joined.notified().await;
        let known = lock(&desk.board).hashes();
        let request = json!({"type": "open_whiteboard", "whiteboard": whiteboard, "known": known});
        match bot.ask(request).await {
            Ok(reply) if reply["type"] == "ok" => {}
            Ok(_) => {
                sleep(RETRY_INTERVAL).await;
                desk.joined.notify_one();
            }
            Err(_) => return,
        }
    }
}

/// Sends the elements that the node lacks.
async fn send(bot: Arc<Bot>, desk: Arc<SharedState>, whiteboard: String) {
    loop {
        desk.drawn.notified().await;
        loop {
            let elements = lock(&desk.board).take_unsent();
            if elements.is_empty() {
                break;
            }
            let request = json!({"type": "draw", "whiteboard": whiteboard, "elements": elements});
            match bot.ask(request).await {
                Ok(reply) if reply["type"] == "ok" => {}
                Ok(_) => {
                    lock(&desk.board).take_back(&elements);
                    sleep(RETRY_INTERVAL).await;
                }
                Err(_) => return,
            }
        }
    }
}

/// Draws one line after the other, and sometimes moves another person's line.
async fn draw(desk: Arc<SharedState>, number: u64) {
    let (mut random, mut draws) = (StdRng::seed_from_u64(number), desk.draws.subscribe());
    for line in 0.. {
        if draws.wait_for(|draws| *draws).await.is_err() {
            return;
        }
        let place = [random.random_range(0..2000), random.random_range(0..1000)];
        let mut points = Vec::new();
        for _ in 0..STEPS {
            sleep(STEP).await;
            if !*draws.borrow() {
                break;
            }
            let mut point = || json!([random.random_range(0..40_000), random.random_range(0..20_000)]);
            points.extend((0..POINTS_PER_STEP).map(|_| point()));
            lock(&desk.board).draw(&format!("{number} {line}"), element(place, &points), random.random());
            desk.drawn.notify_one();
        }
        sleep(REST).await;
        if line % LINES_PER_MOVE == 0 && *draws.borrow() {
            lock(&desk.board).change_other(random.random_range(0..10_000), random.random());
            desk.drawn.notify_one();
        }
    }
}

/// A line of the pen in the format of Excalidraw.
fn element([x, y]: [u32; 2], points: &[Value]) -> Map<String, Value> {
    let line = json!({
        "type": "freedraw", "x": x, "y": y, "width": 400, "height": 200, "strokeColor": "#1e1e1e", "strokeWidth": 2,
        "opacity": 100, "groupIds": [], "seed": 1, "isDeleted": false, "points": points, "pressures": [], "simulatePressure": true,
    });
    match line {
        Value::Object(line) => line,
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) | Value::Array(_) => Map::new(),
    }
}

fn lock<T>(value: &Mutex<T>) -> MutexGuard<'_, T> {
    value.lock().unwrap_or_else(PoisonError::into_inner)
}
