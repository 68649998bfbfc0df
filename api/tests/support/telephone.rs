//! A server's telephone numbers, and a caller's signalling connection.

use plenary_api::telephone::{Callers, Line, Refusal, Seat, TelephoneNumber};
use serde_json::{Value, json};
use tokio::time::timeout;

use super::socket::DEADLINE;

pub(crate) const MASKED: &str = "+49 … 42";

pub(crate) fn numbers() -> Vec<TelephoneNumber> {
    let number = |(number, label): (&str, &str)| TelephoneNumber { number: number.to_owned(), label: label.to_owned() };
    [("+49 30 1234567", "Berlin"), ("+1 (202) 555-0100", "")].map(number).into()
}

pub(crate) struct Caller {
    pub(crate) seat: Seat,
    pub(crate) line: Line,
    /// All frames that were read.
    pub(crate) frames: Vec<Value>,
    id: u64,
}

impl Caller {
    pub(crate) async fn dial(callers: &Callers, code: &str) -> Result<Self, Refusal> {
        Self::dial_from(callers, code, None).await
    }

    /// `None` is a withheld number.
    pub(crate) async fn dial_from(callers: &Callers, code: &str, number: Option<&str>) -> Result<Self, Refusal> {
        Self::connect(callers, callers.join(code, MASKED.to_owned(), number).await?, false).await
    }

    pub(crate) async fn connect(callers: &Callers, seat: Seat, muted: bool) -> Result<Self, Refusal> {
        Ok(Self { seat, line: callers.connect(seat, muted).await?, frames: Vec::new(), id: 1 })
    }

    pub(crate) fn id(&self) -> String {
        self.seat.participant.to_string()
    }

    /// The next frame that fulfils a condition.
    pub(crate) async fn until(&mut self, wanted: impl Fn(&Value) -> bool) -> Value {
        loop {
            let frame = timeout(DEADLINE, self.line.next()).await.ok().flatten();
            let frame = json!(frame.unwrap_or_else(|| panic!("the frame did not come after {:?}", self.frames)));
            self.frames.push(frame.clone());
            if wanted(&frame) {
                return frame;
            }
        }
    }

    /// What becomes of the join: `joined`, the code of an error, or a wait for the `host` or the `start`.
    pub(crate) async fn outcome(&mut self) -> String {
        let frame = self.until(|frame| frame["re"] == 1 || frame["type"] == "waiting").await;
        ["for", "code", "type"].iter().find_map(|name| frame[name].as_str()).expect("a type").to_owned()
    }

    pub(crate) async fn joined(&mut self) -> Value {
        let reply = self.until(|frame| frame["re"] == 1).await;
        assert_eq!(reply["type"], "joined", "{reply}");
        reply
    }

    /// Sends a request and returns its id.
    pub(crate) async fn send(&mut self, mut request: Value) -> u64 {
        self.id += 1;
        (request["v"], request["id"]) = (1.into(), self.id.into());
        self.line.send(serde_json::from_value(request).expect("a request")).await;
        self.id
    }

    pub(crate) async fn ask(&mut self, request: Value) -> Value {
        let id = self.send(request).await;
        self.until(|frame| frame["re"] == id).await
    }
}
