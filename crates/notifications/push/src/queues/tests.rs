//! The order of attempts, and what happens when memory is short.

use super::*;
use crate::notification::Transport;

fn key(user: usize) -> PusherKey {
    PusherKey { user: user.to_string(), app_id: String::new(), pushkey: String::new() }
}

fn notification(user: usize, position: i64, is_urgent: bool) -> Notification {
    Notification {
        key: key(user),
        pusher: Position(1),
        position: Position(position),
        time_ms: 0,
        url: String::new(),
        gateway: String::new(),
        body: String::new(),
        event_id: None,
        topic: None,
        expires_at: None,
        is_count: false,
        is_urgent,
        is_priority: false,
        transport: Transport::Gateway,
    }
}

fn failure(wait_s: u64) -> Result<(), Failure> {
    let cause = GatewayFailure { gateway: String::new(), error: String::new(), is_outage: true };
    Err(Failure { cause, wait: Some(Duration::from_secs(wait_s)), is_refusal: true })
}

fn take(queues: &mut Queues, user: usize, now: Instant) -> Option<Entry> {
    match queues.next(&key(user), now) {
        Step::Send(entry, _) => Some(*entry),
        _ => None,
    }
}

#[test]
fn only_an_urgent_notification_overtakes_a_requested_pause_or_a_stalled_attempt() {
    let (mut queues, batch, now) = (Queues::new(1 << 20), BatchRef::default(), Instant::now());
    queues.put(notification(0, 10, true), &batch, now);
    let first = take(&mut queues, 0, now).unwrap();
    queues.finish(&key(0), first, failure(600), now);
    queues.put(notification(0, 11, false), &batch, now);
    assert!(take(&mut queues, 0, now + STALL).is_none());
    queues.put(notification(0, 12, true), &batch, now);
    queues.put(notification(0, 13, true), &batch, now);
    assert_eq!(take(&mut queues, 0, now).unwrap().notification.position.0, 12);
    assert!(take(&mut queues, 0, now).is_none());
    let overtaking = take(&mut queues, 0, now + STALL).unwrap();
    assert_eq!(overtaking.notification.position.0, 13);
}

#[test]
fn a_notification_is_given_up_only_if_the_gateway_accepts_others() {
    let (mut queues, batch, mut now) = (Queues::new(1 << 20), BatchRef::default(), Instant::now());
    queues.put(notification(0, 10, true), &batch, now);
    let mut fail = |queues: &mut Queues| {
        now += Duration::from_secs(300);
        let entry = take(queues, 0, now).unwrap();
        queues.finish(&key(0), entry, failure(0), now)
    };
    assert!((0..100).all(|_| fail(&mut queues)));
    queues.put(notification(0, 11, false), &batch, Instant::now());
    let other = take(&mut queues, 0, Instant::now() + Duration::from_secs(40_000)).unwrap();
    queues.finish(&key(0), other, Ok(()), Instant::now());
    assert!(!fail(&mut queues));
    assert_eq!(queues.bytes, 0);
}

#[test]
fn many_dead_pushers_cost_no_notification_and_little_memory() {
    let (mut queues, batch, now) = (Queues::new(100_000), BatchRef::default(), Instant::now());
    for user in 0..20_000 {
        assert!(queues.put(notification(user, 10, true), &batch, now));
        let entry = take(&mut queues, user, now).unwrap();
        queues.finish(&key(user), entry, failure(0), now);
    }
    assert!(queues.put(notification(20_000, 11, true), &batch, now));
    assert!(queues.bytes <= 100_000);
    assert!(take(&mut queues, 20_000, now).is_some());
    assert!((0..20_000).all(|user| queues.by_pusher[&key(user)].delayed_after() == Some(Position(9))));
    let spilled = (0..20_000).find(|user| queues.by_pusher[&key(*user)].entries.is_empty()).unwrap();
    let Step::Read(range) = queues.next(&key(spilled), now + STALL) else { panic!("nothing is read again") };
    assert_eq!(range, (Position(9), Position(10)));
}

#[test]
fn a_batch_is_confirmed_when_its_notifications_are_delivered() {
    let (mut queues, now) = (Queues::new(1 << 20), Instant::now());
    let batches = [BatchRef::default(), BatchRef::default()];
    queues.put(notification(0, 10, true), &batches[0], now);
    queues.put(notification(0, 20, true), &batches[1], now);
    let first = take(&mut queues, 0, now).unwrap();
    queues.finish(&key(0), first, Ok(()), now);
    assert_eq!(batches.each_ref().map(Arc::strong_count), [1, 2]);
}
