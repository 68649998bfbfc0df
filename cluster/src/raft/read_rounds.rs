//! Lets the linearizable reads of a node share their rounds of confirming the leader (Raft §6.4).
//!
//! ```text
//! read ─► bounded queue ─► a round for all that wait: when none is in flight, or after a delay ─► the read index
//! ```
//!
//! **Invariant:** a read shares only a round that begins after it has arrived. An earlier one could miss a write.

use std::time::Duration;

use futures_util::future::{BoxFuture, FutureExt};
use tokio::sync::{mpsc, oneshot};

use super::forward::next_completed;
use crate::runtime::{now, sleep_until};

/// Size of the queue. Callers wait when it is full.
pub(super) const QUEUE_SIZE: usize = 8192;

/// The longest that a read waits for the previous round, which may have a distant leader or none.
const MAX_DELAY: Duration = Duration::from_millis(20);

/// Gets the index that a read must wait for, or `None` if there is no quorum.
pub(super) type Reader = oneshot::Sender<Option<u64>>;

/// Serves the queue until it is closed. `round` asks the leader for the read index.
pub(super) async fn run(mut queue: mpsc::Receiver<Reader>, round: impl Fn() -> BoxFuture<'static, Option<u64>>) {
    let mut in_flight: Vec<BoxFuture<'static, ()>> = Vec::new();
    let mut overdue_at = now();
    loop {
        let (may_begin, mut readers) = (in_flight.is_empty() || now() >= overdue_at, Vec::new());
        tokio::select! {
            biased;
            done = next_completed(&mut in_flight), if !in_flight.is_empty() => drop(in_flight.swap_remove(done)),
            () = sleep_until(overdue_at), if !may_begin => {}
            taken = queue.recv_many(&mut readers, QUEUE_SIZE), if may_begin => {
                if taken == 0 {
                    return;
                }
                overdue_at = now() + MAX_DELAY;
                in_flight.push(round().map(move |index| answer(readers, index)).boxed());
            }
        }
    }
}

fn answer(readers: Vec<Reader>, index: Option<u64>) {
    for reader in readers {
        // The caller may have given up.
        let _ = reader.send(index);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn reads_share_the_next_round_and_do_not_wait_for_a_stuck_one() {
        let ((reads, queue), (begun, mut rounds)) = (mpsc::channel(QUEUE_SIZE), mpsc::channel(1));
        let round = move || {
            let (finish, index) = oneshot::channel();
            begun.try_send(finish).unwrap();
            index.map(Result::ok).boxed()
        };
        let read = || {
            let (reader, index) = oneshot::channel();
            reads.try_send(reader).unwrap();
            index
        };
        let story = async {
            let first = read();
            let stuck: oneshot::Sender<u64> = rounds.recv().await.unwrap();
            let later: Vec<_> = (0..100).map(|_| read()).collect();
            rounds.recv().await.unwrap().send(2).unwrap();
            for index in later {
                assert_eq!(index.await, Ok(Some(2)));
            }
            stuck.send(1).unwrap();
            assert_eq!(first.await, Ok(Some(1)));
            assert!(rounds.is_empty());
        };
        tokio::select! {
            () = run(queue, round) => panic!("the queue is open"),
            () = story => {}
        }
    }
}
