//! Which changes wake a long poll at once.

use futures_util::FutureExt as _;
use serde_json::{Value, json};

use super::*;

const ROOM: &str = "!all:here.test";
const ANNA: &str = "@anna:here.test";
const BEN: &str = "@ben:here.test";
const NOW: Urgency = Urgency::Now(Priority::Conversation);

fn record(aggregate: &Value, fact: &Value) -> Record {
    let record = json!({"v": 1, "id": "id", "aggregate": aggregate, "node": 1, "time": 1, "facts": [fact]});
    serde_json::from_str(&record.to_string()).unwrap()
}

fn event(id: &str, pdu: &Value) -> Record {
    let is_local = pdu["sender"].as_str().unwrap().ends_with(":here.test");
    let transaction = is_local.then(|| json!({"user": pdu["sender"], "device": "D", "id": id}));
    let fact = json!({"event_id": id, "pdu": pdu, "placement": "timeline", "transaction": transaction});
    record(&json!({"room": ROOM}), &json!({"room": {"event": fact}}))
}

fn message(sender: &str) -> Value {
    json!({"type": "m.room.message", "sender": sender, "content": {"msgtype": "m.text"}})
}

fn route_after_annas_message(record: &Record) -> Vec<(Topic, Urgency)> {
    let mut routing = Routing::default();
    routing.route(&event("$first", &message(ANNA)));
    routing.route(record)
}

#[test]
fn messages_calls_and_alerts_wake_a_room_at_once_and_what_everybody_does_is_gathered() {
    let member = |sender, to| json!({"type": "m.room.member", "sender": sender, "state_key": BEN, "content": {"membership": to}});
    let related = |kind, to, key| json!({"type": "m.room.encrypted", "sender": BEN, "content": {"m.relates_to": {"rel_type": kind, "event_id": to, "key": key}}});
    for (pdu, urgency) in [
        (message(BEN), NOW),
        (message("@_alerts:here.test"), Urgency::Now(Priority::Alert)),
        (message("@_alerts:elsewhere.test"), NOW),
        (related("m.thread", "$first", ""), NOW),
        (related("m.replace", "$first", ""), NOW),
        (related("m.reference", "$participant", ""), NOW),
        (related("m.annotation", "$participant", "🖐️"), NOW),
        (related("m.annotation", "$first", "👍"), Urgency::Gathered),
        (related("m.reference", "$first", ""), Urgency::Gathered),
        (member(BEN, "join"), Urgency::NowIfRare(Kind::Recipients)),
        (member(ANNA, "leave"), NOW),
    ] {
        assert_eq!(
            route_after_annas_message(&event("$next", &pdu)).last(),
            Some(&(Topic::room(ROOM), urgency)),
            "{pdu}"
        );
    }
}

#[test]
fn an_author_learns_early_of_public_receipts_only() {
    let reaches_anna = |kind| {
        let fact =
            json!({"account": {"receipt_moved": {"room": ROOM, "kind": kind, "event": "$first", "ts": 1}}});
        route_after_annas_message(&record(&json!({"user": BEN}), &fact))
            .contains(&(Topic::user(ANNA), Urgency::Gathered))
    };
    assert_eq!(["m.read", "m.read.private"].map(reaches_anna), [true, false]);
}

/// Returns what is due at once after some changes. It must not matter whether a poll subscribes before or after them.
fn due_after(members: u64, changes: &[Urgency]) -> Option<Priority> {
    let notifier = Arc::new(Notifier::default());
    let since = notifier.notification_count();
    let subscribe = || notifier.subscribe_poll(vec![Interest { topic: Topic::room(ROOM), members }], since);
    let early = subscribe();
    changes.iter().for_each(|urgency| notifier.notify(&Topic::room(ROOM), *urgency));

    let due = early.due(None).now_or_never();
    assert_eq!(subscribe().due(None).now_or_never(), due);
    due
}

#[tokio::test]
async fn only_large_rooms_gather_and_a_message_ends_that() {
    assert_eq!(due_after(2, &[Urgency::Gathered]), Some(Priority::Background));
    assert_eq!(due_after(2, &[Urgency::Never]), None);
    assert_eq!(due_after(3_000, &[Urgency::Gathered; 3]), None);
    assert_eq!(due_after(20, &[Urgency::Gathered, NOW]), Some(Priority::Conversation));
    assert_eq!(due_after(3_000, &[Urgency::Gathered, NOW]), Some(Priority::Broadcast));
    assert_eq!(due_after(2, &[Urgency::Now(Priority::Alert), NOW]), Some(Priority::Alert));
}

#[tokio::test]
async fn one_join_arrives_at_once_and_a_crowd_is_gathered() {
    let notifier = Arc::new(Notifier::default());
    let topic = Topic::room(ROOM);
    notifier.notify(&topic, Urgency::NowIfRare(Kind::Typing));
    let is_due = |()| {
        let interest = Interest { topic: topic.clone(), members: 3_000 };
        let poll = notifier.subscribe_poll(vec![interest], notifier.notification_count());
        notifier.notify(&topic, Urgency::NowIfRare(Kind::Recipients));
        poll.due(None).now_or_never().is_some()
    };
    assert_eq!([(); 3].map(is_due), [true, false, false]);
}

#[tokio::test]
async fn a_device_that_returns_moves_ahead_only_for_an_alert() {
    let notifier = Arc::new(Notifier::default());
    let interests = || vec![Interest { topic: Topic::room(ROOM), members: 2 }];
    let subscribe = || notifier.subscribe_poll(interests(), notifier.notification_count());
    let early = subscribe();
    let mut waiting = Box::pin(early.alerted());

    notifier.notify(&Topic::room(ROOM), NOW);
    assert!((&mut waiting).now_or_never().is_none());

    notifier.notify(&Topic::room(ROOM), Urgency::Now(Priority::Alert));
    assert!(waiting.now_or_never().is_some());
    assert!(subscribe().alerted().now_or_never().is_some());
}
