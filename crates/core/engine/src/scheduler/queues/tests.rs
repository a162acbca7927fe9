//! The order in which requests start, and when they are refused.

use super::*;
use crate::Priority::{Alert, Background, Conversation, Ordinary};
use crate::overload::RECOVERY_TIME;

fn user(number: usize) -> Subject {
    Subject::User(format!("@{number}:here"))
}

/// Queues requests, and returns the indexes of those that start at the same instant, in their order.
fn order(requests: &[(Priority, usize)], backlog: Backlog) -> Vec<usize> {
    let mut queues = Queues::default();
    let now = Instant::now();
    let mut waiting: Vec<_> =
        requests.iter().map(|(priority, who)| queues.push(*priority, user(*who), now).unwrap()).collect();
    std::iter::from_fn(|| {
        queues.pop(backlog, now)?.send(()).unwrap();
        waiting.iter_mut().position(|request| request.try_recv().is_ok())
    })
    .collect()
}

#[test]
fn alerts_start_before_messages_and_those_before_the_rest() {
    let requests = [(Background, 1), (Ordinary, 2), (Conversation, 3), (Alert, 4), (Conversation, 5)];
    assert_eq!(order(&requests, Backlog::default()), [3, 2, 4, 1, 0]);
}

#[test]
fn an_account_with_many_requests_delays_only_itself() {
    assert_eq!(order(&[(Alert, 1), (Alert, 1), (Alert, 1), (Alert, 2)], Backlog::default()), [0, 3, 1, 2]);
}

#[test]
fn no_priority_starves() {
    let requests: Vec<_> = [(Background, 0)].into_iter().chain((1..100).map(|who| (Alert, who))).collect();
    assert_eq!(order(&requests, Backlog::default())[OVERTAKEN_MAX as usize], 0);
}

#[test]
fn a_backlog_holds_back_the_unimportant_first_and_never_an_alert() {
    let requests =
        [(Alert, 0), (Alert, 1), (Conversation, 2), (Conversation, 3), (Background, 4), (Background, 5)];
    assert_eq!(order(&requests, Backlog { writes: 200, ..Backlog::default() }), [0, 1, 2, 3, 4]);
    assert_eq!(order(&requests, Backlog { reads: 1_000, ..Backlog::default() }), [0, 1, 2, 4]);
    assert_eq!(order(&requests, Backlog { is_alerting: true, ..Backlog::default() }), [0, 1, 2, 4]);
}

#[test]
fn a_long_wait_refuses_all_but_alerts_and_is_reported_until_it_is_over() {
    let mut queues = Queues::default();
    let start = Instant::now();
    let late = start + DELAY_MAX;
    let _waiting = [Alert, Background].map(|priority| queues.push(priority, user(1), start));
    assert_eq!(
        [Alert, Conversation, Background].map(|priority| queues.shed(priority, &user(2), late)),
        [false, false, true]
    );

    while queues.pop(Backlog::default(), late).is_some() {}
    assert!(!queues.shed(Background, &user(2), late));
    assert_eq!(queues.load(Background, late).refused, 1);
    assert_eq!(
        [late, late + RECOVERY_TIME].map(|now| queues.load(Background, now).is_overloaded),
        [true, false]
    );
}

#[test]
fn a_full_queue_has_a_place_only_for_other_accounts() {
    let mut queues = Queues::default();
    let now = Instant::now();
    let waiting: Vec<_> = (0..WAITING_MAX)
        .map(|index| queues.push(Ordinary, user(index / WAITING_PER_ACCOUNT_MAX), now).unwrap())
        .collect();
    assert!(queues.push(Ordinary, user(0), now).is_none());
    assert_eq!([0, 99].map(|who| queues.shed(Ordinary, &user(who), now)), [true, false]);

    drop(waiting);
    assert!(queues.pop(Backlog::default(), now).is_none());
    assert_eq!(queues.highest_waiting(), None);
}

#[test]
fn cancelled_requests_take_neither_turns_nor_places() {
    let mut queues = Queues::default();
    let now = Instant::now();
    let mut push = |who| queues.push(Background, user(who), now).unwrap();
    let (cancelled, mut next, _other) = (push(1), push(1), push(2));
    drop(cancelled);
    (0..=WAITING_PER_ACCOUNT_MAX).for_each(|_| drop(push(3)));

    queues.pop(Backlog::default(), now).unwrap().send(()).unwrap();
    assert!(next.try_recv().is_ok());
    assert_eq!(queues.load(Background, now).waiting, 2);
}

#[test]
fn an_alert_holds_messages_back_for_longer_than_a_backlog_does() {
    let starts_within_a_second = |backlog| {
        let mut queues = Queues::default();
        let start = Instant::now();
        let _waiting: Vec<_> = (0..1_000).map(|who| queues.push(Conversation, user(who), start)).collect();
        (0..1_000).filter_map(|ms| queues.pop(backlog, start + Duration::from_millis(ms))).count()
    };
    assert_eq!(starts_within_a_second(Backlog { reads: 1_000, ..Backlog::default() }), 500);
    assert_eq!(starts_within_a_second(Backlog { is_alerting: true, ..Backlog::default() }), 50);
}
