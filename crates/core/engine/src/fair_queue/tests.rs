//! No account delays another one.

use futures_util::FutureExt as _;

use super::*;

fn account(name: &str) -> Subject {
    Subject::User(name.to_owned())
}

/// A turn that starts without waiting.
fn immediate_turn(queue: &FairQueue, subject: &Subject) -> Option<Turn> {
    let turn = queue.wait_for_turn(subject.clone()).now_or_never();
    turn.map(|turn| turn.unwrap_or_else(|_| panic!("refused")))
}

#[tokio::test]
async fn an_account_with_many_requests_delays_only_itself() {
    let queue = FairQueue::default();
    let (mallory, anna) = (account("mallory"), account("anna"));
    let mut running: Vec<_> =
        (0..TURNS_PER_SUBJECT_MAX).map(|_| immediate_turn(&queue, &mallory).unwrap()).collect();
    let mut waiting: Vec<_> = (0..100).map(|_| Box::pin(queue.wait_for_turn(mallory.clone()))).collect();
    assert!(waiting.iter_mut().all(|turn| turn.now_or_never().is_none()));
    assert!(immediate_turn(&queue, &anna).is_some(), "others have turns left");

    // All turns are taken: the subject that has used less time comes first.
    let others = [
        immediate_turn(&queue, &Subject::Unauthenticated).unwrap(),
        immediate_turn(&queue, &Subject::Server).unwrap(),
    ];
    let mut annas = Box::pin(queue.wait_for_turn(anna.clone()));
    assert!(annas.as_mut().now_or_never().is_none());
    running.pop();
    let annas = annas.now_or_never().expect("the next turn is Anna's");
    drop((annas, others));

    // Cancelled requests are skipped, and the queue is empty in the end.
    let last = waiting.pop().unwrap();
    drop(waiting);
    running.clear();
    drop(last.await);
    let state = queue.0.lock();
    assert_eq!((state.running, state.lanes.len(), state.ready.len()), (0, 0, 0));
}

#[tokio::test]
async fn the_number_of_waiting_requests_is_limited() {
    let queue = FairQueue::default();
    let mallory = account("mallory");
    let _running: Vec<_> =
        (0..TURNS_PER_SUBJECT_MAX).map(|_| immediate_turn(&queue, &mallory).unwrap()).collect();
    let mut waiting: Vec<_> =
        (0..WAITING_PER_ACCOUNT_MAX).map(|_| Box::pin(queue.wait_for_turn(mallory.clone()))).collect();
    assert!(waiting.iter_mut().all(|turn| turn.now_or_never().is_none()));
    let refusal = queue.wait_for_turn(mallory.clone()).await.err().expect("one too many");
    assert_eq!(refusal.code, ErrorCode::LimitExceeded);
}

#[tokio::test]
async fn work_that_is_not_polled_does_not_keep_its_turn() {
    let queue = FairQueue::default();
    let running: Vec<_> =
        (0..TURNS_PER_SUBJECT_MAX).map(|_| immediate_turn(&queue, &Subject::Server).unwrap()).collect();
    let mut paused: Vec<_> =
        (0..TURNS_PER_SUBJECT_MAX).map(|_| Box::pin(queue.run_blocking(Subject::Server, || ()))).collect();
    assert!(paused.iter_mut().all(|work| work.now_or_never().is_none()));
    drop(running);
    let next = tokio::time::timeout(Duration::from_secs(30), queue.run_blocking(Subject::Server, || 7));
    assert_eq!(next.await.expect("the queue is deadlocked").ok(), Some(7));
}

#[test]
fn a_stream_of_new_accounts_does_not_starve_the_server() {
    const COST: Duration = Duration::from_millis(1);
    let queue = FairQueue::default();
    for subject in [Subject::Server, account("a"), account("b"), account("c")] {
        assert!(queue.0.lock().try_start(&subject));
    }
    let mut places = vec![queue.enter(Subject::Server)];

    let mut last = Subject::Server;
    let gets_turn = (0..20).any(|number| {
        places.push(queue.enter(account(&number.to_string())));
        let mut state = queue.0.lock();
        state.end(&last, COST);
        last = state.next().unwrap().0;
        last == Subject::Server
    });
    assert!(gets_turn, "{} requests were queued", places.len());
}
