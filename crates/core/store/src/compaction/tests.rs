//! A log that is compacted at any points has the tables and the digest of the whole one, also after a rebuild or a copy.

mod every_page;

use std::path::PathBuf;

use alphorn_model::{LogEntry, RecordSink as _};
use proptest::prelude::*;
use serde_json::{Value, json};
use tempfile::TempDir;

use super::*;
use crate::{Store, Writer, maintenance, schema};

const ROOM: &str = "!room:here.test";
const USERS: [&str; 3] = ["@anna:here.test", "@ben:here.test", "@cleo:here.test"];
const DEVICES: [&str; 2] = ["A", "B"];
const ALL: CompactionLimit = CompactionLimit { up_to: Seq::MAX, now: 0, age_ms: 0 };
/// These tables list records, so they lose the rows of removed ones.
const LISTS: [&str; 3] = ["person_facts", "to_device_transactions", "voids"];

fn open(path: &Path) -> (Store, Writer) {
    let (store, mut writer) = Store::open(path, false, Arc::new(())).unwrap();
    writer.mark_caught_up().unwrap();
    (store, writer)
}

fn event(id: &str, user: &str, kind: &str, key: Option<&str>, content: &Value) -> Value {
    let mut pdu = json!({ "type": kind, "sender": user, "content": content, "depth": 1, "prev_events": [], "origin_server_ts": 1 });
    if let Some(key) = key {
        pdu["state_key"] = json!(key);
    }
    json!({ "room": { "event": { "event_id": format!("${id}"), "pdu": pdu, "placement": "timeline" } } })
}

fn tables(path: &Path) -> Vec<(&'static str, Vec<String>)> {
    let connection = Connection::open(path).unwrap();
    let text = |row: &rusqlite::Row<'_>| Ok(format!("{row:?}"));
    let names = schema::all()
        .flat_map(|it| it.tables)
        .map(|it| it.0)
        .chain(["rooms"])
        .filter(|name| !LISTS.contains(name));
    let rows = |name| {
        let mut rows =
            Reader::new(&connection, None).all(&format!("SELECT * FROM {name}"), [], text).unwrap();
        rows.sort();
        (name, rows)
    };
    names.map(rows).collect()
}

/// Two nodes with the same records, of which the first compacts its log.
struct Pair {
    nodes: [(Store, Writer); 2],
    round: Option<Compaction>,
    messages: usize,
    folder: TempDir,
}

impl Pair {
    fn new(level: u32) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let nodes = ["compacted", "whole"].map(|name| open(&folder.path().join(name)));
        let mut pair = Self { nodes, round: None, messages: 0, folder };
        pair.on_server(&json!({ "log": { "feature_level_raised": { "level": level } } }));
        pair.in_room(&json!({ "room": { "opened": { "version": "11" } } }));
        for user in USERS {
            let [a, b] =
                DEVICES.map(|device| json!({ "account": { "device_created": { "device": device } } }));
            pair.of(user, &json!([{ "account": { "registered": {} } }, a, b]));
            pair.join(user);
        }
        pair
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn last(&self) -> Seq {
        self.nodes[1].1.applied()
    }

    fn head(&self, user: &str) -> Seq {
        self.nodes[1].1.head(&Aggregate::User(user.to_owned())).unwrap()
    }

    fn add(&mut self, aggregate: &Value, prev: Option<Seq>, facts: &Value) {
        let seq = self.last() + 1;
        let json = json!({ "v": 1, "id": format!("id{seq}"), "aggregate": aggregate, "prev": prev, "node": 1, "time": seq, "facts": facts });
        let body = json.to_string().into_bytes();
        let entries = [LogEntry { seq, record: Arc::new(decode(seq, &body).unwrap()), body: body.into() }];
        let [one, other] = self.nodes.each_mut().map(|(_, writer)| writer.apply(&entries).unwrap().remove(0));
        assert_eq!((one.accepted, one.digest), (other.accepted, other.digest));
    }

    fn of(&mut self, user: &str, facts: &Value) {
        self.add(&json!({ "user": user }), Some(self.head(user)), facts);
    }

    fn on_server(&mut self, fact: &Value) {
        self.add(&json!("server"), None, &json!([fact]));
    }

    fn in_room(&mut self, fact: &Value) {
        self.add(&json!({ "room": ROOM }), None, &json!([fact]));
    }

    fn join(&mut self, user: &str) {
        self.in_room(&event(
            &format!("j{}", self.last()),
            user,
            "m.room.member",
            Some(user),
            &json!({ "membership": "join" }),
        ));
    }

    fn say(&mut self, user: &str) {
        self.messages += 1;
        self.in_room(&event(
            &format!("m{}", self.messages),
            user,
            "m.room.message",
            None,
            &json!({ "body": "some words" }),
        ));
    }

    fn receipt(&self, kind: &str) -> Value {
        json!({ "account": { "receipt_moved": { "room": ROOM, "kind": kind, "event": format!("$m{}", self.messages), "ts": self.last() } } })
    }

    /// Returns a fact with a message for each device whose bit is set.
    fn sent(&self, bits: usize, text: &str) -> Value {
        let message = |bit: usize| json!({ "user": USERS[bit % 3], "device": DEVICES[bit % 2], "kind": "k", "content": { "text": text, "bit": bit } });
        let messages: Vec<_> = (0..8).filter(|bit| bits >> bit & 1 == 1).map(message).collect();
        json!({ "keys": { "to_device_sent": { "transaction": ["A", format!("t{}", self.last())], "messages": messages } } })
    }

    fn received(&self, device: &str, back: Seq) -> Value {
        json!(alphorn_model::Fact::Keys(alphorn_model::fact::KeysFact::ToDeviceReceived {
            device: device.to_owned(),
            up_to: self.last().saturating_sub(back)
        }))
    }

    fn fact(&self, kind: usize, number: usize) -> Value {
        let (device, unique) = (DEVICES[number % 2], json!({ "n": self.last() }));
        let key = |offset: usize| format!("curve:{}", (number / 2 + offset) % 4);
        match kind % 20 {
            0..3 => self.receipt(["m.read", "m.read.private"][number % 2]),
            3..5 => json!({ "account": { "account_data_set": { "kind": device, "content": unique } } }),
            5..8 => self.sent(number, "key"),
            8..11 => self.received(device, number as Seq % 7),
            11 => {
                json!({ "keys": { "one_time_keys_uploaded": { "device": device, "keys": { key(0): unique, key(1): unique } } } })
            }
            12 | 13 => json!({ "keys": { "one_time_key_claimed": { "device": device, "key": key(0) } } }),
            14 => {
                json!({ "keys": { "fallback_keys_uploaded": { "device": device, "keys": { key(0): unique } } } })
            }
            15 => json!({ "keys": { "fallback_key_used": { "device": device, "algorithm": "curve" } } }),
            16 => json!({ "keys": { "dehydrated_device_set": { "device": device, "data": unique } } }),
            17 => json!({ "account": { "device_deleted": { "device": device } } }),
            18 => json!({ "account": { "device_created": { "device": device } } }),
            _ => {
                json!({ "keys": { "backup_keys_stored": { "version": 1, "sessions": [[ROOM, key(0), unique]] } } })
            }
        }
    }

    fn erase(&mut self, user: &str) {
        // Unlike a server, the actions upload keys for deleted devices, which a deactivation would leave behind.
        self.of(
            user,
            &json!(DEVICES.map(|device| json!({ "account": { "device_created": { "device": device } } }))),
        );
        self.of(user, &json!([{ "account": { "deactivated": { "erase": true } } }, { "privacy": { "erasure_requested": {} } }]));
        let entries = self.nodes[1].0.read(|reader| reader.person_entries(user, None, true, 10_000)).unwrap();
        let positions: Vec<_> = entries.iter().map(|entry| entry.position).collect();
        self.of(user, &json!([{ "privacy": { "content_erased": { "positions": positions } } }]));
        self.of(user, &json!([{ "privacy": { "erasure_ended": { "up_to": Position::end_of(self.last()), "deferred": 0 } } }]));
    }

    fn hold(&mut self, id: usize, hold: &Value) {
        self.on_server(&json!({ "compliance": { "hold_placed": { "id": id.to_string(), "hold": hold } } }));
    }

    fn act(&mut self, (action, user, kind, number): (u8, usize, usize, usize)) {
        let user = USERS[user];
        match (action, number % 8) {
            (0..50, _) => self.of(user, &json!([self.fact(kind, number)])),
            (50..60, _) => self.of(user, &json!([self.fact(kind, number), self.fact(number, kind)])),
            (60..65, _) => {
                let prev = self.head(user);
                self.of(user, &json!([self.fact(kind, number)]));
                self.add(&json!({ "user": user }), Some(prev), &json!([self.fact(number, kind)]));
            }
            (65..73, _) => self.say(user),
            (73..76, _) => (0..number / 4).for_each(|_| self.add(&json!({ "node": 1 }), None, &json!([]))),
            (76, 0..3) => self.hold(self.messages, &json!({ "name": "x", "people": [user] })),
            (76, 3) => self.hold(self.messages, &json!({ "name": "x", "rooms": [ROOM] })),
            (76, 4) => self.erase(user),
            (76, 5) => self.on_server(
                &json!({ "log": { "epoch_began": { "epoch": self.last(), "site": "", "records_lost": true } } }),
            ),
            (76, _) => self.join("@far:there.test"),
            (77, _) => (0..=self.messages).for_each(|id| {
                self.on_server(&json!({ "compliance": { "hold_released": { "id": id.to_string() } } }));
            }),
            (78, _) => self.on_server(
                &json!({ "log": { "outgoing_trimmed": { "up_to": Position::end_of(self.last()) } } }),
            ),
            (79, _) => self.round = None,
            _ => {
                let limit = CompactionLimit { up_to: self.last().saturating_sub(kind as Seq % 9), ..ALL };
                let mut round =
                    self.round.take().or_else(|| self.nodes[0].0.compaction(limit).unwrap()).unwrap();
                self.round = round.step(1 + number / 2).unwrap().then_some(round);
            }
        }
    }

    /// Runs a whole round, and returns the number of remaining records.
    fn compact(&mut self, limit: CompactionLimit) -> usize {
        self.round = None;
        let mut round = self.nodes[0].0.compaction(limit).unwrap().unwrap();
        while round.step(100).unwrap() {}
        self.nodes[0].0.read(|reader| reader.records_after(0, 100_000)).unwrap().len()
    }

    fn problems(&self) -> Vec<String> {
        maintenance::check_at(&self.path("compacted"), &self.path("scratch"), |_, _| {}).unwrap().problems
    }

    fn assert_equals_whole(&self, name: &str) {
        for (found, expected) in tables(&self.path(name)).into_iter().zip(tables(&self.path("whole"))) {
            assert_eq!(found, expected, "{name}");
        }
    }

    fn verify(&self) {
        self.assert_equals_whole("compacted");
        assert_eq!(self.problems(), [""; 0]);
        let digest = maintenance::digest_at(&self.path("whole")).unwrap();
        assert_eq!(
            maintenance::find_snapshot_problem(&self.path("compacted"), self.last(), &digest).unwrap(),
            None
        );
    }

    /// Founds a cluster with the compacted log, whose second node reads all of it.
    fn verify_copy(&self) {
        let path = self.path("compacted");
        let records = maintenance::LogSnapshot::open(&path).unwrap().records(0, 100_000).unwrap();
        let entries: Vec<_> = records
            .into_iter()
            .map(|(seq, record, body)| LogEntry { seq, record: Arc::new(record), body })
            .collect();
        let digest = open(&self.path("copy")).1.apply(&entries).unwrap().pop().unwrap().digest;
        self.assert_equals_whole("copy");
        maintenance::set_cluster_at(&path, None).unwrap();
        maintenance::rebase_at(&path).unwrap();
        maintenance::set_cluster_at(&path, Some("new")).unwrap();
        assert_eq!(maintenance::snapshot_digest(&path).unwrap(), (self.last(), digest));
        maintenance::copy_verified(&path, &self.path("rebuilt"), None).unwrap();
        self.assert_equals_whole("rebuilt");
    }

    /// Adds messages that are read and keys that are delivered.
    fn work(&mut self, count: usize) {
        for _ in 0..count {
            self.say(USERS[1]);
            self.of(USERS[0], &json!([self.receipt("m.read")]));
            self.of(USERS[1], &json!([self.sent(1, "key")]));
            self.of(USERS[0], &json!([self.received("A", 0)]));
        }
    }
}

proptest! {
    // `PROPTEST_CASES` and `PROPTEST_RNG_SEED` search further.
    #![proptest_config(ProptestConfig { cases: 24, rng_seed: proptest::test_runner::RngSeed::Fixed(1), max_shrink_iters: 0, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn random_histories_keep_their_tables(actions in prop::collection::vec((0..100_u8, 0..3_usize, 0..256_usize, 0..256_usize), 50..600)) {
        let mut pair = Pair::new(FOURTH + actions.len() as u32 % 2);
        for part in actions.chunks(150) {
            part.iter().for_each(|action| pair.act(*action));
            pair.verify();
        }
        pair.compact(ALL);
        pair.verify();
        pair.verify_copy();
    }
}

#[test]
fn only_the_messages_of_further_work_remain_unless_a_hold_covers_it() {
    let mut pair = Pair::new(FOURTH);
    pair.work(5);
    let before = pair.compact(ALL);
    pair.work(300);
    assert_eq!(pair.compact(ALL), before + 300);
    pair.verify();
    pair.hold(1, &json!({ "name": "x", "people": [USERS[1]] }));
    pair.work(10);
    assert!(pair.compact(ALL) >= before + 340);
}

#[test]
fn recent_records_and_those_of_an_unfinished_upgrade_stay() {
    assert!(Pair::new(FOURTH - 1).nodes[0].0.compaction(ALL).unwrap().is_none());
    let mut pair = Pair::new(FOURTH);
    pair.work(20);
    pair.compact(CompactionLimit { now: pair.last(), age_ms: 30, ..ALL });
    let after = |count| {
        pair.nodes[0].0.read(|reader| reader.raw_records(pair.last() - count, pair.last(), usize::MAX))
    };
    assert_eq!(after(30).unwrap().len(), 30);
    assert!(after(31).is_err());
}

#[test]
fn an_inbox_that_has_overflowed_is_rebuilt_with_the_same_messages() {
    let mut pair = Pair::new(FOURTH);
    for _ in 0..130 {
        pair.of(USERS[1], &json!([pair.sent(1, &"x".repeat(80_000))]));
    }
    assert!(!pair.nodes[0].0.read(|reader| reader.has_to_device_messages(USERS[0], "A", 30)).unwrap());
    pair.compact(CompactionLimit { up_to: 40, ..ALL });
    assert_eq!(pair.problems(), [""; 0]);
}

#[test]
fn a_lost_record_is_noticed_in_the_compacted_part() {
    let mut pair = Pair::new(FOURTH);
    pair.work(5);
    pair.compact(ALL);
    Connection::open(pair.path("compacted")).unwrap().execute("DELETE FROM log WHERE seq = 1", []).unwrap();
    assert!(pair.problems().concat().contains("missing or damaged"));
}

#[test]
fn a_step_that_fails_changes_nothing() {
    let mut pair = Pair::new(FOURTH);
    pair.work(20);
    let mut round = pair.nodes[0].0.compaction(ALL).unwrap().unwrap();
    let trigger = "CREATE TEMP TRIGGER no_space BEFORE DELETE ON log WHEN old.seq > 50 BEGIN SELECT raise(FAIL, 'full'); END";
    round.connection.execute_batch(trigger).unwrap();
    assert!(round.step(100).is_err() && round.removed() == 0);
    pair.work(1);
    pair.verify();
}

#[test]
fn a_backup_leaves_out_the_freed_space() {
    let mut pair = Pair::new(FOURTH);
    for _ in 0..60 {
        pair.of(USERS[1], &json!([pair.sent(1, &"x".repeat(80_000))]));
    }
    pair.work(2);
    pair.compact(ALL);
    maintenance::backup(&pair.path("compacted"), &pair.path("backup")).unwrap();
    assert!(pair.path("backup").metadata().unwrap().len() < 2_000_000);
    pair.assert_equals_whole("backup");
}

#[test]
fn a_row_that_is_lost_stops_the_round_and_is_rebuilt() {
    for table in ["account_data", "to_device", "one_time_keys", "dehydrated_devices"] {
        let mut pair = Pair::new(FOURTH);
        for kind in [16, 3, 11] {
            pair.of(USERS[2], &json!([pair.fact(kind, 0)]));
        }
        pair.of(USERS[1], &json!([pair.sent(2, "waits")]));
        pair.work(3);

        let path = pair.path("compacted");
        assert!(Connection::open(&path).unwrap().execute(&format!("DELETE FROM {table}"), []).unwrap() > 0);
        let mut round = pair.nodes[0].0.compaction(ALL).unwrap().unwrap();
        let failure = std::iter::repeat_with(|| round.step(1)).find(|step| !matches!(step, Ok(true)));
        assert!(failure.unwrap().unwrap_err().to_string().contains("nothing in the log explains"), "{table}");

        pair.nodes[0].1.rebuild(|_, _| {}).unwrap();
        pair.assert_equals_whole("compacted");
    }
}

#[test]
fn a_receipt_stays_unless_the_log_has_its_successor() {
    let mut pair = Pair::new(FOURTH);
    pair.work(3);
    Connection::open(pair.path("compacted")).unwrap().execute("DELETE FROM receipts", []).unwrap();

    pair.compact(ALL);
    pair.nodes[0].1.rebuild(|_, _| {}).unwrap();
    pair.assert_equals_whole("compacted");
}
