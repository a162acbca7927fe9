//! Markers and cached results never change what a reader returns, not even in an old snapshot.

use alphorn_model::{Position, RecordSink as _};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;
use crate::{Membership, Store, Writer};

const USERS: [&str; 2] = ["@anna:here.test", "@ben:here.test"];
const ROOMS: [&str; 2] = ["!one:here.test", "!two:here.test"];

/// A change: its kind, a user, a room, and a number that selects details.
type Change = (u8, &'static str, &'static str, u64);

fn append(writer: &mut Writer, aggregate: &Value, facts: &[Value]) {
    let time = writer.applied();
    let record = json!({"v": 1, "id": "id", "aggregate": aggregate, "node": 1, "time": time, "facts": facts});
    writer.append_batch(vec![Arc::new(serde_json::from_str(&record.to_string()).unwrap())]).unwrap();
}

/// Returns the facts of the record `seq` of a room.
fn room_facts((kind, user, _, number): Change, seq: Seq) -> Vec<Value> {
    let event = |id: String, kind: &str, state_key: Option<&str>, content: Value| {
        let pdu = json!({"type": kind, "sender": user, "state_key": state_key, "content": content});
        json!({"room": {"event": {"event_id": id, "pdu": pdu, "placement": "timeline"}}})
    };
    let (id, earlier) = (format!("${seq}"), seq.saturating_sub(number));
    let relation = json!({"rel_type": "m.reference", "event_id": format!("${earlier}")});
    let membership = ["join", "leave", "join", "invite"][number as usize % 4];
    match kind {
        0 | 1 => vec![event(id, "m.room.member", Some(user), json!({"membership": membership}))],
        2 => vec![event(id, "m.room.message", None, json!({"m.relates_to": relation}))],
        3 => (0..number * 3).map(|index| event(format!("{id}.{index}"), "m.x", None, json!({}))).collect(),
        4 => vec![event(id, "m.room.redaction", None, json!({"redacts": format!("${earlier}")}))],
        5 => vec![event(id, "m.room.retention", Some(""), json!({"max_lifetime": number}))],
        _ => {
            let fact =
                alphorn_model::fact::RoomFact::Expired { up_to: Position::end_of(earlier), state: false };
            vec![json!({"room": fact})]
        }
    }
}

/// Returns the fact of the record `seq` of a user.
fn user_fact((kind, _, room, number): Change, seq: Seq) -> Value {
    let key = format!("curve:{}", number % 2);
    let message = json!({"user": USERS[number as usize % 2], "device": "D", "kind": "m.x", "content": {}});
    let receipt =
        json!({"room": room, "kind": "m.read", "event": format!("${}", seq.saturating_sub(number)), "ts": 1});
    let lifetime = json!({"message_lifetime_default_ms": number});
    match kind {
        7 => json!({"account": {"account_data_set": {"kind": "m.x", "content": {"seq": seq}}}}),
        8 => json!({"account": {"receipt_moved": receipt}}),
        9 => json!({"account": {"pusher_set": {"app_id": "a", "pushkey": "k", "pusher": {}, "device": "D"}}}),
        10 => json!({"account": {"device_deleted": {"device": "D"}}}),
        11 | 12 => json!({"account": {"device_created": {"device": "D"}}}),
        13 => json!({"account": {"deactivated": {"erase": true}}}),
        14 => json!({"account": {"room_forgotten": {"room": room}}}),
        15 => json!({"keys": {"one_time_keys_uploaded": {"device": "D", "keys": {key: "k"}}}}),
        16 => json!({"keys": {"one_time_key_claimed": {"device": "D", "key": key}}}),
        17 => json!({"keys": {"fallback_keys_uploaded": {"device": "D", "keys": {key: "k"}}}}),
        18 => json!({"keys": {"fallback_key_used": {"device": "D", "algorithm": "curve"}}}),
        19 => json!({"keys": {"to_device_sent": {"messages": [message]}}}),
        20 => json!({"keys": {"to_device_received": {"device": "D", "upto": seq}}}),
        21 => json!({"keys": {"device_keys_uploaded": {"device": "D", "keys": {"seq": seq}}}}),
        _ => json!({"administration": {"settings_changed": {"changes": lifetime}}}),
    }
}

fn apply(writer: &mut Writer, change: Change) {
    let (seq, (kind, user, room, _)) = (writer.applied() + 1, change);
    if kind < 7 {
        append(writer, &json!({"room": room}), &room_facts(change, seq));
    } else {
        append(writer, &json!({"user": user}), &[user_fact(change, seq)]);
    }
}

/// Returns the results of all queries that use markers or the cache.
fn observe(reader: &Reader<'_>, after: Seq) -> Result<Vec<String>> {
    let applied = reader.applied()?;
    let (from, end) = (Position::end_of(after), Position::end_of(applied));
    let mut results = vec![format!(
        "{:?}",
        (reader.has_erased()?, reader.has_pushers(crate::PushRoute::External)?, reader.lifetimes()?)
    )];
    let mut add = |result: &dyn std::fmt::Debug| results.push(format!("{result:?}"));
    for user in USERS {
        add(&(reader.account_datum(user, "", "m.x")?, reader.account_data_changes(user, after, applied)?));
        add(&(reader.rooms_of(user)?, reader.room_ids_with_membership(user, Membership::Join)?));
        add(&(reader.one_time_key_counts(user, "D")?, reader.unused_fallback_algorithms(user, "D")?));
        add(&(
            reader.to_device(user, "D", after, applied, 9)?,
            reader.has_to_device_messages(user, "D", after)?,
        ));
        add(&reader.device_lists(user, after, applied)?);
        for room in [1, 2] {
            add(&(reader.member(room, user)?, reader.receipts_of(room, user)?));
            let history = reader.state_entry_history(room, "m.room.member", user)?;
            add(&history);
            for (_, event) in history {
                add(&(reader.event_at(event)?, reader.state_before(room, "m.room.member", user, event)?));
            }
            for at in [Position(from.0 - 1), from, Position(from.0 + 1), Position::END] {
                add(&reader.state_position_at(room, "m.room.member", user, at)?);
            }
        }
    }
    for room in [1, 2] {
        add(&(reader.room_by_nid(room)?, reader.room_has_pushers(crate::PushRoute::External, room)?));
        add(&(
            reader.receipt_changes(room, after, applied, 9)?,
            reader.is_server_in_room(room, "here.test")?,
        ));
        add(&reader.has_relations(room, &format!("${after}"))?);
        add(&(reader.state_changes(room, from, end)?, reader.membership_changes(room, from, end)?));
        // Reading forwards does not use the end of the timeline from the cache.
        let mut forwards: Vec<_> =
            reader.timeline_forwards(room, from, end, 1_000)?.collect::<Result<_>>()?;
        forwards.reverse();
        let backwards: Vec<_> = reader.timeline_backwards(room, from, end, 1_000)?.collect::<Result<_>>()?;
        let summary = |event: &crate::StoredEvent| (event.position, event.redacted_by);
        assert!(forwards.iter().map(summary).eq(backwards.iter().map(summary)));
    }
    Ok(results)
}

fn assert_same_as_uncached(reader: &Reader<'_>, after: Seq) -> Result<()> {
    let uncached = Reader { now: reader.now, ..Reader::new(reader.connection, None) };
    assert_eq!(observe(reader, after)?, observe(&uncached, after)?);
    Ok(())
}

#[test]
fn a_cached_outlier_loses_its_content_with_its_record() {
    let folder = tempfile::tempdir().unwrap();
    let (store, mut writer) = Store::open(&folder.path().join("db"), true, Arc::new(())).unwrap();
    let room = json!({"room": ROOMS[0]});
    let pdu =
        json!({"type": "m.room.topic", "sender": USERS[0], "state_key": "", "content": {"topic": "secret"}});
    append(&mut writer, &room, &[json!({"room": {"opened": {"version": "11"}}})]);
    append(
        &mut writer,
        &room,
        &[json!({"room": {"event": {"event_id": "$1", "pdu": pdu, "placement": "outlier"}}})],
    );
    let has_content = |reader: &Reader<'_>| {
        Ok::<_, StoreError>(reader.graph_event("$1")?.unwrap().event.pdu.get().contains("secret"))
    };
    assert!(store.read(has_content).unwrap());
    let read = store.read(|old| {
        assert!(old.cached_outlier(Position::new(old.applied()?, 0)).is_some());
        append(
            &mut writer,
            &room,
            &[json!({"room": {"purge_began": {}}}), json!({"room": {"purge_ended": {}}})],
        );
        // The older snapshot still has the content, and must not put it back into a cache.
        has_content(old)
    });
    assert!(read.unwrap());
    assert!(!store.read(has_content).unwrap());
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(12))]

    #[test]
    fn cached_results_are_those_of_the_snapshot(
        changes in prop::collection::vec(
            ((0..23_u8, prop::sample::select(&USERS[..]), prop::sample::select(&ROOMS[..]), 1..7_u64), 0..4_u64),
            100,
        ),
    ) {
        let folder = tempfile::tempdir().unwrap();
        let (store, mut writer) = Store::open(&folder.path().join("db"), false, Arc::new(())).unwrap();
        writer.mark_caught_up().unwrap();
        for (user, room) in USERS.into_iter().zip(ROOMS) {
            append(&mut writer, &json!({"user": user}), &[json!({"account": {"registered": {}}})]);
            append(&mut writer, &json!({"room": room}), &[json!({"room": {"opened": {"version": "11"}}})]);
        }
        for (change, age) in changes {
            let (now, limit) = (writer.applied(), Duration::from_secs(60));
            let after = now.saturating_sub(age);
            store.read_at(now, limit, |old| {
                old.applied()?;
                apply(&mut writer, change);
                // Only the first read meets outdated results.
                if now.is_multiple_of(2) {
                    store.read_at(now, limit, |new| new.latest(|| assert_same_as_uncached(new, after)))?;
                }
                store.read_at(now, limit, |new| assert_same_as_uncached(new, after))?;
                // The cache now has results from a later snapshot.
                assert_same_as_uncached(old, after)
            }).unwrap();
        }
    }
}
