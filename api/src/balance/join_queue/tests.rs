use uuid::Uuid;

use super::*;

fn lane(meeting: u128) -> Lane {
    Lane::Session(MeetingId::from_uuid(Uuid::from_u128(meeting)))
}

/// A queue without tokens, which only the test refills.
fn exhausted() -> JoinQueue {
    JoinQueue(Arc::new(Mutex::new(Queue { spent: BURST, is_paced: true, ..Queue::default() })))
}

#[test]
fn resumes_go_first_then_hosts_then_each_meeting_in_turn() {
    let queue = exhausted();
    let arrivals = [lane(1), lane(1), lane(1), lane(2), lane(2), Lane::Host, Lane::Resume];
    let mut places: Vec<Place> = arrivals.iter().map(|lane| queue.enter(*lane).unwrap()).collect();
    assert_eq!(places.iter().map(Place::ahead).collect::<Vec<_>>(), [0, 1, 2, 0, 1, 0, 0]);
    queue.0.lock().spent = 0.0;
    let order = arrivals.map(|_| {
        queue.0.lock().serve_next().unwrap();
        places.iter_mut().position(|place| place.waits.take_if(|(_, turn)| turn.try_recv().is_ok()).is_some()).unwrap()
    });
    assert_eq!(order, [6, 5, 0, 3, 1, 4, 2]);
    drop(places);
    assert_eq!(queue.0.lock().running, 0);
}

#[test]
fn a_lecture_leaves_space_for_others_and_resumes_always_fit() {
    let queue = exhausted();
    let fill = |meeting| std::iter::from_fn(|| queue.enter(lane(meeting))).collect::<Vec<_>>();
    let places = [1, 2, 3].map(fill);
    assert_eq!(places.each_ref().map(Vec::len), [CAPACITY / 2, CAPACITY / 2, 0]);
    assert!(queue.enter(Lane::Resume).is_some());
    drop(places);
    assert!(queue.waiting() == 0 && queue.0.lock().lanes.is_empty());
}

#[tokio::test]
async fn uncommitted_joins_hold_back_newcomers_but_no_resume() {
    let (queue, long) = (JoinQueue::default(), Duration::from_secs(30));
    let mut running = Vec::new();
    for _ in 0..MAX_RUNNING {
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
