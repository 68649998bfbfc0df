use uuid::Uuid;

use super::*;

fn lane(meeting: u128) -> Lane {
    Lane::Session(MeetingId::from_uuid(Uuid::from_u128(meeting)))
}

/// A queue without tokens, which only the test refills.
fn exhausted(pacing: Pacing) -> PacedQueue {
    let queue = PacedQueue::new(pacing);
    queue.0.lock().spent = pacing.burst;
    queue.0.lock().is_paced = true;
    queue
}

#[test]
fn resumes_go_first_then_hosts_then_each_meeting_in_turn() {
    let queue = exhausted(JOINS);
    let arrivals = [lane(1), lane(1), lane(1), lane(2), lane(2), Lane::Host, Lane::Resume];
    let mut places: Vec<Place> = arrivals.iter().map(|lane| queue.enter(*lane).unwrap()).collect();
    assert_eq!(places.iter().map(Place::ahead).collect::<Vec<_>>(), [0, 1, 2, 0, 1, 0, 0]);
    queue.0.lock().spent = 0.0;
    let order = arrivals.map(|_| {
        queue.0.lock().serve_next().unwrap();
        places
            .iter_mut()
            .position(|place| place.waits.take_if(|(_, _, turn)| turn.try_recv().is_ok()).is_some())
            .unwrap()
    });
    assert_eq!(order, [6, 5, 0, 3, 1, 4, 2]);
    drop(places);
    assert_eq!(queue.0.lock().running, 0);
}

#[test]
fn a_lecture_leaves_space_for_others_and_resumes_always_fit() {
    let queue = exhausted(JOINS);
    let fill = |meeting| std::iter::from_fn(|| queue.enter(lane(meeting))).collect::<Vec<_>>();
    let places = [1, 2, 3].map(fill);
    assert_eq!(places.each_ref().map(Vec::len), [JOINS.capacity / 2, JOINS.capacity / 2, 0]);
    assert!(queue.enter(Lane::Resume).is_some());
    drop(places);
    assert!(queue.waiting() == 0 && queue.0.lock().lanes.is_empty());
}

#[tokio::test]
async fn uncommitted_joins_hold_back_newcomers_but_no_resume() {
    let (queue, long) = (PacedQueue::for_joins(), Duration::from_secs(30));
    let mut running = Vec::new();
    for _ in 0..JOINS.max_running {
        queue.0.lock().spent = 0.0;
        running.push(queue.enter(lane(1)).unwrap());
        assert!(running.last_mut().unwrap().turn_within(long).await);
    }
    let mut next = queue.enter(lane(1)).unwrap();
    queue.0.lock().spent = 0.0;
    assert_eq!(queue.0.lock().serve_next(), None);
    assert!(queue.enter(Lane::Resume).unwrap().turn_within(long).await);
    running.pop();
    assert!(next.turn_within(long).await);
}

#[test]
fn pollers_leave_space_and_turns_for_writes_and_for_other_clients() {
    let (queue, key) = (exhausted(REQUESTS), |n| Client::Key(KeyId::from_uuid(Uuid::from_u128(n))));
    let fill = |n| std::iter::from_fn(|| queue.enter(Lane::Reads(key(n)))).collect::<Vec<_>>();
    let polls = [1, 2, 3, 4, 5].map(fill);
    assert_eq!(polls[0].len(), REQUESTS.capacity / 4);
    let others = [Lane::Writes(key(1)), Lane::Writes(key(6)), Lane::Reads(Client::Person(1))];
    let others = others.map(|lane| queue.enter(lane).unwrap());
    queue.0.lock().spent = 0.0;
    for _ in 0..polls.len() + others.len() {
        queue.0.lock().serve_next().unwrap();
    }
    assert!(queue.0.lock().lanes.keys().all(|lane| matches!(lane, Lane::Reads(Client::Key(_)))));
}

#[tokio::test]
async fn requests_are_paced_only_if_the_runtime_never_runs_out_of_work() {
    let queue = PacedQueue::new(Pacing { burst: 2.0, unpaced_rate: 0.0, ..REQUESTS });
    for _ in 0..5 {
        assert_eq!(std::iter::from_fn(|| queue.begin_request()).count(), 2);
        let parks = || Handle::current().metrics().worker_park_count(0);
        let before = parks();
        while parks() == before {
            sleep(Duration::from_millis(1)).await;
        }
    }
}
