//! Expired contents are removed from the log and all tables, and stores with different histories end up the same.

use std::{path::Path, sync::Arc};

use alphorn_model::{
    Aggregate, EventId, Fact, LogEntry, OwnedEventId, RawJson, Record, RecordId, RecordSink as _,
    TimestampMs, UserId,
    fact::{AccountFact, EventFact, Placement, RoomFact},
    record::RECORD_VERSION,
};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::*;
use crate::{Purge, SearchKey, Store, Writer, maintenance};

const ROOM: &str = "!room:here.test";
const HOUR: TimestampMs = 3_600_000;

fn id(name: &str) -> OwnedEventId {
    EventId::parse(format!("${name}")).unwrap()
}

fn event(name: &str, kind: &str, key: Option<&str>, content: &Value) -> Fact {
    let mut pdu = json!({
        "type": kind, "sender": "@nina:here.test", "content": content, "depth": 1, "prev_events": [],
        "auth_events": [], "origin_server_ts": 1, "hashes": {"sha256": name}, "unsigned": {"age": 1},
    });
    if let Some(key) = key {
        pdu["state_key"] = json!(key);
    }
    Fact::Room(RoomFact::Event(EventFact {
        event_id: id(name),
        pdu: RawJson::of(&pdu).unwrap(),
        placement: Placement::Timeline,
        transaction: None,
        resolved: Vec::new(),
        original_time: None,
        graph: None,
        kept_pdu: None,
        is_purged: false,
    }))
}

fn message(name: &str, body: &str) -> Fact {
    event(name, "m.room.message", None, &json!({"msgtype": "m.text", "body": body}))
}

fn related(name: &str, rel_type: &str, to: &str) -> Fact {
    let relation = json!({"rel_type": rel_type, "event_id": format!("${to}"), "key": "x"});
    event(name, "m.room.message", None, &json!({"body": "more", "m.relates_to": relation}))
}

fn record(number: u64, time: TimestampMs, aggregate: Aggregate, facts: Vec<Fact>) -> Record {
    let id = RecordId(format!("id{number}"));
    Record { v: RECORD_VERSION, id, aggregate, prev: None, node: 1, time, facts }
}

/// A room with one record per hour. The last record removes the messages of the first three hours.
fn history(state: bool) -> Vec<Record> {
    let file = json!({"body": "scan.png", "url": "mxc://here.test/scan"});
    let nina = UserId::parse("@nina:here.test").unwrap();
    let read = AccountFact::ReceiptMoved {
        room: alphorn_model::RoomId::parse(ROOM).unwrap(),
        kind: "m.read".to_owned(),
        thread: None,
        event: id("late"),
        ts: 1,
    };
    let facts = [
        vec![
            Fact::Room(RoomFact::Opened { version: "11".to_owned() }),
            event("create", "m.room.create", Some(""), &json!({"room_version": "11"})),
            event(
                "nina",
                "m.room.member",
                Some("@nina:here.test"),
                &json!({"membership": "join", "displayname": "Nina"}),
            ),
            event("name", "m.room.name", Some(""), &json!({"name": "Ward Four"})),
            event("kept", "m.room.retention", Some(""), &json!({"max_lifetime": 2 * HOUR})),
        ],
        vec![message("root", "liver transplant at noon"), related("reply", "m.thread", "root")],
        vec![
            message("regretted", "never said"),
            event("regret", "m.room.redaction", None, &json!({"redacts": "$regretted", "reason": "words"})),
            event("file", "m.room.message", None, &file),
            // In the same record as expired messages.
            event("topic", "m.room.topic", Some(""), &json!({"topic": "Beds"})),
        ],
        vec![event("copy", "m.room.message", None, &file), related("late", "m.thread", "root")],
    ];
    let room = || Aggregate::Room(ROOM.to_owned());
    let mut records: Vec<_> =
        (1..).zip(facts).map(|(number, facts)| record(number, number * HOUR, room(), facts)).collect();
    records.push(record(5, 5 * HOUR, Aggregate::User(nina.to_string()), vec![Fact::Account(read)]));
    if state {
        records.push(record(6, 6 * HOUR, room(), vec![Fact::Room(RoomFact::PurgeBegan {})]));
    }
    let up_to = if state { Position::end_of(5) } else { Position::end_of(3) };
    let number = records.len() as u64 + 1;
    let gone = Fact::Room(RoomFact::Expired { up_to, state });
    records.push(record(number, number * HOUR, room(), vec![gone]));
    if state {
        records.push(record(8, 8 * HOUR, room(), vec![Fact::Room(RoomFact::PurgeEnded {})]));
    }
    records
}

fn log_entries(records: &[Record]) -> Vec<LogEntry> {
    (1..)
        .zip(records)
        .map(|(seq, record)| {
            let body = serde_json::to_vec(record).unwrap().into();
            LogEntry { seq, record: Arc::new(record.clone()), body }
        })
        .collect()
}

fn open(folder: &TempDir, name: &str) -> (Store, Writer) {
    let (store, mut writer) = Store::open(&folder.path().join(name), false, Arc::new(())).unwrap();
    writer.mark_caught_up().unwrap();
    (store, writer)
}

fn assert_valid(folder: &TempDir, name: &str) {
    let scratch = folder.path().join("scratch");
    let report = maintenance::check_at(&folder.path().join(name), &scratch, |_, _| {}).unwrap();
    assert_eq!(report.problems, Vec::<String>::new(), "{name}");
}

fn log_of(path: &Path) -> Vec<(u64, String, Option<Vec<u8>>)> {
    let connection = Connection::open(path).unwrap();
    let sql = "SELECT l.seq, CAST(substr(l.body, instr(l.body, CAST('{\"v\"' AS BLOB))) AS TEXT), s.hash FROM log l LEFT JOIN spent s ON s.seq = l.seq ORDER BY 1";
    let mut statement = connection.prepare(sql).unwrap();
    statement
        .query_map([], |row| Ok((row.get(0)?, row.get(1)?, row.get(2)?)))
        .unwrap()
        .collect::<rusqlite::Result<_>>()
        .unwrap()
}

fn append(writer: &mut Writer, records: Vec<Record>) {
    writer.append_batch(records.into_iter().map(Arc::new).collect()).unwrap();
}

#[test]
fn expired_messages_are_hidden_before_they_are_removed() {
    let folder = tempfile::tempdir().unwrap();
    let (store, mut writer) = open(&folder, "store.db");
    append(&mut writer, history(false).into_iter().take(5).collect());
    let shown = |now| {
        store
            .read_at::<_, StoreError>(now, std::time::Duration::MAX, |reader| {
                let row = reader.room(ROOM)?.unwrap();
                let events = reader.timeline_backwards(row.nid, Position::START, Position::END, 50)?;
                let forwards = reader.timeline_forwards(row.nid, Position::START, Position::END, 50)?;
                let shown = events.len();
                assert_eq!(shown, forwards.len());
                for event in events {
                    assert!(reader.event(event?.event_id.as_str())?.is_some());
                }
                let gone =
                    reader.event("$root")?.is_none() && reader.event_at(Position::new(2, 0))?.is_none();
                assert!(reader.event_of_graph("$root")?.is_some());
                assert!(reader.timeline_has(row.nid, Position::START, Position::END)?);
                Ok((shown, gone))
            })
            .unwrap()
    };
    assert_eq!(shown(4 * HOUR - 1), (12, false));
    assert_eq!(shown(4 * HOUR), (10, true));
    assert_eq!(shown(100 * HOUR), (5, true), "state stays");
}

#[test]
fn expired_contents_are_removed_from_log_and_tables() {
    let folder = tempfile::tempdir().unwrap();
    let (store, mut writer) = open(&folder, "store.db");
    let records = history(false);
    let found = |word: &str| {
        let words = crate::SearchTerm::parse(word);
        store.read(|reader| reader.search(&[1], &words, &SearchKey::ALL, Position::END, 10)).unwrap().len()
    };
    append(&mut writer, records[..5].to_vec());
    assert_eq!(found("transplant"), 1);
    // This read fills the cache.
    store.read(|reader| reader.event("$root")).unwrap().unwrap();
    let (up_to, files, stays) = store
        .read::<_, StoreError>(|reader| {
            let up_to = reader.expired_until(1, 3 * HOUR, 100)?.unwrap();
            let stays = reader.is_media_used_elsewhere("here.test/scan", 1, up_to, false)?;
            Ok((up_to, reader.media_expiring(1, up_to, false)?, stays))
        })
        .unwrap();
    assert_eq!((up_to, stays), (Position::new(3, 3), true), "a later message has the file, too");
    assert_eq!(files, [("here.test/scan".to_owned(), Position::new(3, 2))]);
    append(&mut writer, records[5..].to_vec());
    assert_eq!((found("transplant"), found("beds"), found("ward")), (0, 1, 1));
    store
        .read::<_, StoreError>(|reader| {
            assert!(reader.event("$root")?.is_none() && reader.event_position("$root")?.is_none());
            let rest = reader.event_of_graph("$root")?.unwrap();
            let rest: Value = serde_json::from_str(rest.pdu.get()).unwrap();
            assert_eq!((&rest["content"], &rest["hashes"]["sha256"]), (&json!({}), &json!("root")));
            assert!(rest.get("unsigned").is_none());
            assert_eq!(
                reader.relations_backwards(1, "$root", Position::START, Position::END, 10)?.len(),
                1,
                "the late reply"
            );
            assert!(!reader.is_media_used_elsewhere("here.test/scan", 1, Position::END, false)?);
            let row = reader.room(ROOM)?.unwrap();
            assert_eq!((row.expired, row.lifetime), (Position::end_of(3), Some(2 * HOUR)));
            assert_eq!(reader.rooms_with_lifetime(0, 10)?[0].oldest, Some(4 * HOUR));
            Ok(())
        })
        .unwrap();
    drop((store, writer));
    assert_valid(&folder, "store.db");
    let bytes = std::fs::read(folder.path().join("store.db")).unwrap();
    for words in ["liver transplant", "never said", "scan.png"] {
        let copies = bytes.windows(words.len()).filter(|window| *window == words.as_bytes()).count();
        assert_eq!(copies, usize::from(words == "scan.png"), "{words}");
    }
    // A record without contents can be applied again.
    maintenance::rebuild_at(&folder.path().join("store.db"), |_, _| {}).unwrap();
    assert_valid(&folder, "store.db");
}

#[test]
fn stores_with_different_histories_are_the_same() {
    for state in [false, true] {
        let folder = tempfile::tempdir().unwrap();
        let log = log_entries(&history(state));
        let (one, mut writer) = open(&folder, "one.db");
        let steps: Vec<_> =
            log.iter().flat_map(|record| writer.apply(std::slice::from_ref(record)).unwrap()).collect();
        drop((one, writer));
        // A new node reads what the log still has.
        let (two, mut writer) = open(&folder, "two.db");
        let at_once = writer.apply(&log).unwrap();
        drop((two, writer));
        assert_eq!(steps, at_once);
        let (one, two) = (folder.path().join("one.db"), folder.path().join("two.db"));
        assert_eq!(log_of(&one), log_of(&two));
        assert!(log_of(&one).iter().any(|(_, _, hash)| hash.is_some()));
        assert_valid(&folder, "one.db");
        assert_valid(&folder, "two.db");
        let last = steps.last().unwrap();
        assert_eq!(maintenance::find_snapshot_problem(&one, last.seq, &last.digest).unwrap(), None);
        maintenance::rebuild_at(&one, |_, _| {}).unwrap();
        assert_valid(&folder, "one.db");
        assert_eq!(log_of(&one), log_of(&two));
        // The database of a single server is the log itself.
        maintenance::set_cluster_at(&one, None).unwrap();
        assert!(log_of(&one).iter().all(|(_, _, hash)| hash.is_none()));
        assert_valid(&folder, "one.db");
    }
}

#[test]
fn a_purged_room_has_no_contents_left() {
    let folder = tempfile::tempdir().unwrap();
    let (store, mut writer) = open(&folder, "store.db");
    let records = history(true);
    append(&mut writer, records[..6].to_vec());
    store
        .read::<_, StoreError>(|reader| {
            assert_eq!(reader.rooms_to_purge(10)?.len(), 1);
            assert!(reader.purge_left(1, 100)? > 8);
            assert_eq!(reader.expired_until(1, TimestampMs::MAX >> 1, 3)?, Some(Position::new(1, 3)));
            Ok(())
        })
        .unwrap();
    append(&mut writer, records[6..].to_vec());
    store
        .read::<_, StoreError>(|reader| {
            let row = reader.room(ROOM)?.unwrap();
            assert_eq!((row.purge, row.lifetime), (Purge::Done, None));
            assert_eq!(reader.timeline_forwards(1, Position::START, Position::END, 100)?.len(), 5);
            let nina = reader.state_event(1, "m.room.member", "@nina:here.test")?.unwrap();
            assert!(nina.redacted_by.is_some() && !nina.pdu.get().contains("Nina"), "{}", nina.pdu.get());
            assert!(nina.pdu.get().contains("join"));
            assert!(reader.words_of_room(1)?.is_empty());
            assert!(reader.receipts_of(1, "@nina:here.test")?.is_empty());
            assert_eq!((reader.rooms_to_purge(10)?.len(), reader.purge_left(1, 100)?), (0, 0));
            Ok(())
        })
        .unwrap();
    drop((store, writer));
    assert_valid(&folder, "store.db");
    let bytes = std::fs::read(folder.path().join("store.db")).unwrap();
    for words in ["liver transplant", "Ward Four", "scan.png", "Nina"] {
        assert!(!bytes.windows(words.len()).any(|window| window == words.as_bytes()), "{words}");
    }
}

#[test]
fn the_lifetime_of_messages_follows_the_current_state() {
    let folder = tempfile::tempdir().unwrap();
    let (store, mut writer) = open(&folder, "store.db");
    let room = || Aggregate::Room(ROOM.to_owned());
    append(&mut writer, history(false)[..1].to_vec());
    let mut number = 10;
    let mut lifetime = |kind: &str, content: Value, redacts: Option<&str>| {
        number += 1;
        let mut facts = vec![event(&format!("r{number}"), kind, Some(""), &content)];
        if let Some(target) = redacts {
            facts.push(event(&format!("x{number}"), "m.room.redaction", None, &json!({"redacts": target})));
        }
        append(&mut writer, vec![record(number, number, room(), facts)]);
        store.read(|reader| reader.room(ROOM)).unwrap().unwrap().lifetime
    };
    let stable = "m.room.retention";
    assert_eq!(lifetime("m.room.name", json!({"name": "x"}), None), Some(2 * HOUR));
    assert_eq!(lifetime(stable, json!({"max_lifetime": 5}), None), Some(5));
    for bad in [json!(null), json!(-1), json!(0), json!("5"), json!(1.5), json!({}), json!([5])] {
        assert_eq!(lifetime(stable, json!({"max_lifetime": bad}), None), None, "{bad}");
        assert_eq!(lifetime(stable, json!({"max_lifetime": 7}), None), Some(7));
    }
    assert_eq!(lifetime(stable, json!({}), None), None);
    assert_eq!(
        lifetime(stable, json!({"max_lifetime": 9_007_199_254_740_991_u64}), None),
        Some((1 << 53) - 1)
    );
    assert_eq!(
        lifetime("org.matrix.msc1763.retention", json!({"max_lifetime": 3}), None),
        Some((1 << 53) - 1)
    );
    assert_eq!(lifetime("m.room.name", json!({"name": "x"}), Some("$kept")), Some((1 << 53) - 1));
    let last = json!({"max_lifetime": 4});
    assert_eq!(lifetime(stable, last, Some("$r32")), Some(4), "another one was redacted");
}

#[test]
fn edits_and_files_are_deleted_with_a_message_in_every_store() {
    let folder = tempfile::tempdir().unwrap();
    let (store, mut writer) = open(&folder, "store.db");
    let room = || Aggregate::Room(ROOM.to_owned());
    let uploaded = alphorn_model::fact::MediaFact::Uploaded {
        user: UserId::parse("@nina:here.test").unwrap(),
        content_type: "image/png".to_owned(),
        file_name: None,
        size_bytes: 1,
        sha256: "00".to_owned(),
        object: "key".to_owned(),
    };
    let file = json!({"body": "scan.png", "url": "mxc://here.test/scan"});
    let redacts = |name: &str, target: &str| {
        event(name, "m.room.redaction", None, &json!({"redacts": format!("${target}")}))
    };
    let records = [
        record(1, 1, room(), history(false)[0].facts.clone()),
        record(2, 2, Aggregate::Media("scan".to_owned()), vec![Fact::Media(uploaded)]),
        record(
            3,
            3,
            room(),
            vec![event("one", "m.room.message", None, &file), message("said", "plain words")],
        ),
        record(
            4,
            4,
            room(),
            vec![event("two", "m.room.message", None, &file), related("edit", "m.replace", "said")],
        ),
        record(
            5,
            5,
            room(),
            vec![related("second", "m.replace", "edit"), redacts("r1", "said"), redacts("r2", "one")],
        ),
        record(6, 6, room(), vec![related("late", "m.replace", "said")]),
    ];
    append(&mut writer, records.to_vec());
    let state = || {
        store
            .read::<_, StoreError>(|reader| {
                let shown = |id: &str| reader.event(id).map(|event| event.is_some());
                let edits = [shown("$edit")?, shown("$second")?, shown("$late")?];
                let timeline = reader.timeline_backwards(1, Position::START, Position::END, 50)?.len();
                Ok((edits, timeline, reader.media_row("scan")?.unwrap().deleted))
            })
            .unwrap()
    };
    // Four events of the room's creation, three messages and two redactions.
    assert_eq!(state(), ([false; 3], 9, false), "another message has the file");
    let term = crate::SearchTerm::parse("more");
    let found = store.read(|reader| reader.search(&[1], &term, &SearchKey::ALL, Position::END, 9));
    assert_eq!(found.unwrap(), []);
    // The first half expires. Then the last message with the file is deleted.
    let expired = Fact::Room(RoomFact::Expired { up_to: Position::end_of(3), state: false });
    append(&mut writer, vec![record(7, 7, room(), vec![expired])]);
    append(&mut writer, vec![record(8, 8, room(), vec![redacts("r3", "two")])]);
    assert_eq!(state(), ([false; 3], 8, true));
    drop((store, writer));
    assert_valid(&folder, "store.db");
}
