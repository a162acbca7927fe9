//! The engine with the simulated log, which injects conflicts, refusals, unknown outcomes, gaps and crashes. No
//! acknowledged event is lost, duplicated or reordered, and all stores that read the log are the same.

#![expect(clippy::unwrap_used, clippy::panic, reason = "a test whose setup fails must stop")]

use std::{collections::HashMap, path::Path, sync::Arc};

use alphorn_domain::{MemberDetails, NewEvent, NewRoom, Preset, Signer};
use alphorn_engine::budget::WriteBudget;
use alphorn_engine::{CommandResult, Dependencies, Engine, NewAccount, Notifier, PasswordCost, RoomCommand};
use alphorn_log::{Faults, SimulatedLog};
use alphorn_model::{
    Aggregate, Entropy, ErrorCode, Fact, OwnedEventId, OwnedRoomId, OwnedUserId, Position, RawJson, Refusal,
    RoomVersionId, SystemClock, UserId,
    fact::{AccountFact, Transaction},
};
use alphorn_store::{Store, maintenance};
use parking_lot::Mutex;
use proptest::prelude::{ProptestConfig, any, proptest};
use rand::{Rng as _, RngExt as _, SeedableRng as _, rngs::StdRng};

struct SeededEntropy(Mutex<StdRng>);

impl Entropy for SeededEntropy {
    fn fill(&self, bytes: &mut [u8]) {
        self.0.lock().fill_bytes(bytes);
    }
}

struct Node {
    engine: Engine,
    log: SimulatedLog,
    store: Store,
}

fn open(path: &Path, seed: u64, faults: Faults, log: Option<SimulatedLog>) -> Node {
    let notifier = Arc::new(Notifier::default());
    alphorn_store::register_table_sets(&[]);
    let (store, writer) = Store::open(path, false, Arc::<Notifier>::clone(&notifier)).unwrap();
    let log = match log {
        Some(log) => {
            log.restart(Box::new(writer)).unwrap();
            log
        }
        None => SimulatedLog::new(seed, faults, Box::new(writer)),
    };
    let name = alphorn_model::ServerName::parse("sim.example").unwrap();
    let engine = Engine::new(Dependencies {
        store: store.clone(),
        log: Arc::new(log.clone()),
        signer: Arc::new(Signer::from_seed(name, "1", &[7; 32]).unwrap()),
        clock: Arc::new(SystemClock),
        entropy: Arc::new(SeededEntropy(Mutex::new(StdRng::seed_from_u64(seed)))),
        notifier,
        node: 1,
        password_cost: PasswordCost { memory_kib: 8, iterations: 1, parallelism: 1 },
        write_budget: WriteBudget::default(),
    });
    Node { engine, log, store }
}

fn user(number: usize) -> OwnedUserId {
    UserId::parse(format!("@user{number}:sim.example")).unwrap()
}

fn message(sender: &OwnedUserId, id: &str) -> RoomCommand {
    let content = RawJson::of(&serde_json::json!({ "msgtype": "m.text", "body": id })).unwrap();
    RoomCommand::Event(NewEvent {
        transaction: Some(Transaction { user: sender.clone(), device: "D".to_owned(), id: id.to_owned() }),
        ..NewEvent::new(sender.clone(), "m.room.message", None, content)
    })
}

/// Executes a command, and retries it with the same transaction id after temporary errors, as clients do.
async fn execute_with_retry(engine: &Engine, room: &OwnedRoomId, command: RoomCommand) -> OwnedEventId {
    for _ in 0..100 {
        match engine.room(room).execute(command.clone()).await {
            Ok(sent) => return sent.event_id,
            Err(refusal) if refusal.code.status() == 503 => {}
            Err(refusal) => panic!("refused: {refusal}"),
        }
    }
    panic!("never accepted");
}

async fn create(engine: &Engine, creator: &OwnedUserId) -> OwnedRoomId {
    for _ in 0..100 {
        let room =
            NewRoom { preset: Some(Preset::PublicChat), ..NewRoom::new(creator.clone(), RoomVersionId::V11) };
        if let Ok(room) = engine.create_room(room).await {
            return room;
        }
    }
    panic!("never created");
}

/// Lets several users send messages in several rooms at the same time. Returns the acknowledged events of each user in
/// order, by room.
async fn send_messages(node: &Node, seed: u64) -> HashMap<OwnedRoomId, Vec<Vec<OwnedEventId>>> {
    let mut random = StdRng::seed_from_u64(seed);
    let mut rooms = Vec::new();
    for number in 0..2 {
        rooms.push(create(&node.engine, &user(number)).await);
    }
    let mut senders = Vec::new();
    for room in &rooms {
        for number in 0..4 {
            let (engine, room, user) = (node.engine.clone(), room.clone(), user(number));
            let (count, tag) = (random.random_range(3..12), random.random::<u32>());
            senders.push(tokio::spawn(async move {
                let details = MemberDetails::default();
                let join = RoomCommand::Join { user: user.clone(), details };
                execute_with_retry(&engine, &room, join).await;
                let mut acknowledged = Vec::new();
                for step in 0..count {
                    acknowledged.push(
                        execute_with_retry(&engine, &room, message(&user, &format!("{tag}-{step}"))).await,
                    );
                }
                (room, acknowledged)
            }));
        }
    }
    let mut history: HashMap<OwnedRoomId, Vec<Vec<OwnedEventId>>> = HashMap::new();
    for sender in senders {
        let (room, acknowledged) = sender.await.unwrap();
        history.entry(room).or_default().push(acknowledged);
    }
    history
}

fn timeline(store: &Store, room: &OwnedRoomId) -> Vec<OwnedEventId> {
    store
        .read::<_, alphorn_store::StoreError>(|reader| {
            let row = reader.room(room.as_str())?.unwrap();
            let events = reader.timeline_forwards(row.nid, Position::START, Position::END, 10_000)?;
            events.map(|event| Ok(event?.event_id)).collect()
        })
        .unwrap()
}

fn check(history: &HashMap<OwnedRoomId, Vec<Vec<OwnedEventId>>>, store: &Store) {
    for (room, senders) in history {
        let timeline = timeline(store, room);
        for sender in senders {
            let mut last = 0;
            for event in sender {
                let positions: Vec<_> =
                    timeline.iter().enumerate().filter(|(_, id)| *id == event).map(|(at, _)| at).collect();
                assert_eq!(positions.len(), 1, "{event} is in the timeline {} times", positions.len());
                assert!(positions[0] >= last, "{event} is out of order");
                last = positions[0];
            }
        }
    }
}

fn run(seed: u64, faults: Faults) {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
    let folder = tempfile::tempdir().unwrap();
    let first = folder.path().join("first.db");
    let node = open(&first, seed, faults, None);
    let history = runtime.block_on(send_messages(&node, seed));
    check(&history, &node.store);

    // The node crashes. Another one with an empty store reads the log, and has the same events.
    node.log.crash();
    let second = folder.path().join("second.db");
    let other = open(&second, seed ^ 1, Faults::default(), Some(node.log.clone()));
    check(&history, &other.store);
    for room in history.keys() {
        assert_eq!(timeline(&node.store, room), timeline(&other.store, room));
    }
    // It continues where the first one stopped, and knows the transactions of clients.
    let more = runtime.block_on(send_messages(&other, seed ^ 2));
    check(&more, &other.store);
    drop(other.engine);
    other.log.crash();
    let report = maintenance::check_at(&second, &folder.path().join("scratch.db"), |_, _| {}).unwrap();
    assert_eq!(report.problems, Vec::<String>::new());
    // A rebuild needs a database that nobody has open.
    let copy = folder.path().join("copy.db");
    maintenance::backup(&second, &copy).unwrap();
    maintenance::rebuild_at(&copy, |_, _| {}).unwrap();
    let report = maintenance::check_at(&copy, &folder.path().join("scratch.db"), |_, _| {}).unwrap();
    assert_eq!(report.problems, Vec::<String>::new());
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 12, max_shrink_iters: 0, ..ProptestConfig::default() })]

    #[test]
    fn nothing_acknowledged_is_lost_on_a_faulty_log(seed in any::<u64>()) {
        let faults =
            Faults { conflict: 0.1, refused: 0.05, ambiguous_stored: 0.1, ambiguous_lost: 0.1, delay: 0.2, gap: 0.2 };
        run(seed, faults);
    }
}

#[test]
fn a_log_without_faults_loses_nothing() {
    run(1, Faults::default());
}

#[test]
fn only_one_of_several_concurrent_registrations_succeeds() {
    let folder = tempfile::tempdir().unwrap();
    let faults = Faults { conflict: 0.2, ambiguous_stored: 0.2, ..Faults::default() };
    let node = open(&folder.path().join("a.db"), 5, faults, None);
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
    let registered_count = runtime.block_on(async {
        let tries: Vec<_> = (0..8)
            .map(|_| {
                let engine = node.engine.clone();
                tokio::spawn(
                    async move { engine.account(&user(9)).register(NewAccount::default()).await.is_ok() },
                )
            })
            .collect();
        let mut registered_count = 0;
        for attempt in tries {
            registered_count += usize::from(attempt.await.unwrap());
        }
        registered_count
    });
    assert_eq!(registered_count, 1);
    let registered = |facts: &[Fact]| {
        facts.iter().filter(|fact| matches!(fact, Fact::Account(AccountFact::Registered { .. }))).count()
    };
    let aggregate = Aggregate::User(user(9).to_string());
    let total: usize = node
        .log
        .records()
        .iter()
        .filter(|(_, r)| r.aggregate == aggregate)
        .map(|(_, r)| registered(&r.facts))
        .sum();
    assert_eq!(total, 1);
}

fn reaction(sender: &OwnedUserId, message: &OwnedEventId, id: &str) -> RoomCommand {
    let relation = serde_json::json!({ "rel_type": "m.annotation", "event_id": message, "key": "+1" });
    let content = RawJson::of(&serde_json::json!({ "m.relates_to": relation })).unwrap();
    RoomCommand::Event(NewEvent {
        transaction: Some(Transaction { user: sender.clone(), device: "D".to_owned(), id: id.to_owned() }),
        ..NewEvent::new(sender.clone(), "m.reaction", None, content)
    })
}

#[test]
fn identical_reactions_sent_together_are_accepted_once() {
    let folder = tempfile::tempdir().unwrap();
    let node = open(&folder.path().join("a.db"), 7, Faults::default(), None);
    // With one thread, the room's task receives all commands of a `join!` as one batch.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        let alice = user(0);
        let room_id = create(&node.engine, &alice).await;
        let text = execute_with_retry(&node.engine, &room_id, message(&alice, "hello")).await;
        let room = node.engine.room(&room_id);
        let react = |id: &str| room.execute(reaction(&alice, &text, id));
        let is_duplicate = |result: Result<CommandResult, Refusal>| {
            result.is_err_and(|refusal| refusal.code == ErrorCode::DuplicateAnnotation)
        };

        let (first, second) = tokio::join!(react("1"), react("2"));
        let first = first.unwrap().event_id;
        assert!(is_duplicate(second), "in the same batch");
        assert!(is_duplicate(react("3").await), "in a later batch");

        let redact = room.execute(RoomCommand::Redact {
            sender: alice.clone(),
            target: first,
            reason: None,
            further: serde_json::Map::new(),
            transaction: None,
        });
        let (redacted, again, repeated) = tokio::join!(redact, react("4"), react("5"));
        assert!(redacted.is_ok() && again.is_ok(), "a redacted reaction can be sent again");
        assert!(is_duplicate(repeated), "but only once");
    });
}
