//! Joins that wait in this node's queue.

use std::time::Duration;

use plenary_protocol::{ErrorCode, ProtocolError};

use super::{Completed, Connection};
use crate::app::App;
use crate::balance::queue::{Lane, Place};
use crate::signalling::admission::{Entry, admit};
use crate::signalling::wire::error;

/// A shorter wait is not worth showing.
const FIRST_REPORT: Duration = Duration::from_millis(500);
const REPORT_INTERVAL: Duration = Duration::from_secs(2);

/// How long a client waits that knows no queue. Released ones give up after 10 s, including the request for the token.
const MAX_WAIT: Duration = Duration::from_secs(5);

/// The same for a resume, for which they allow up to 30 s, and after the waiting room, where they allow 25 to 40 s.
const LONG_WAIT: Duration = Duration::from_secs(20);

impl<Tx, Rx> Connection<Tx, Rx> {
    /// Decides on a join when it is its turn.
    pub(super) fn enqueue(&mut self, entry: Result<Entry, ProtocolError>) {
        let placed = entry.and_then(|entry| {
            let lane = entry.lane(&self.app.directory().read_local());
            Ok((lane, self.app.joins.enter(lane).ok_or_else(|| busy(&self.app))?, entry))
        });
        match placed {
            Ok((_, place, entry)) if self.session.waits_in_queue => self.await_turn(place, entry, FIRST_REPORT),
            Ok((lane, place, entry)) => {
                let is_patient = lane == Lane::Resume || self.waiting.is_some();
                self.await_turn(place, entry, if is_patient { LONG_WAIT } else { MAX_WAIT });
            }
            Err(fault) => self.operations.push_back(Box::pin(async { Completed::Admission(Err(fault)) })),
        }
    }

    /// Handles a join whose turn has not come in time.
    pub(super) fn still_queued(&mut self, place: Place, entry: Entry) {
        if self.app.clients.is_closed() {
            self.enqueue(Err(self.closed_to_joins()));
        } else if self.session.waits_in_queue {
            self.session.handle_queued(u32::try_from(place.ahead()).unwrap_or(u32::MAX));
            self.await_turn(place, entry, REPORT_INTERVAL);
        } else {
            self.enqueue(Err(busy(&self.app)));
        }
    }

    fn await_turn(&mut self, mut place: Place, mut entry: Entry, time: Duration) {
        let (app, address, disconnected) = (self.app.clone(), self.address, self.disconnected.clone());
        entry.roster_limit = self.session.roster_limit;
        self.operations.push_back(Box::pin(async move {
            let has_turn = tokio::select! {
                biased;
                has_turn = place.turn_within(time) => has_turn,
                () = disconnected.cancelled() => false,
            };
            if has_turn {
                Completed::Admission(admit(&app, entry, address).await)
            } else {
                Completed::Queued(place, Box::new(entry))
            }
        }));
    }
}

fn busy(app: &App) -> ProtocolError {
    metrics::counter!("plenary_joins_refused_total").increment(1);
    let retry_after_ms = u64::try_from(app.services.loads.retry_after().as_millis()).ok();
    let message = "too many people are joining at once: try again after `retry_after_ms`";
    ProtocolError { retry_after_ms, ..error(ErrorCode::NodeFull, message) }
}
