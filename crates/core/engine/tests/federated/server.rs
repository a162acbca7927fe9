//! One server with its own store, log, key and clock, and the room that it shares.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use alphorn_domain::{
    MemberDetails, NewEvent, NewRoom, Preset, Signer, complete_template,
    graph::{VerifiedEvent, sort_topologically},
};
use alphorn_engine::{
    Dependencies, Engine, Notifier, PasswordCost, ReadError, RoomCommand,
    budget::WriteBudget,
    graph::{Arrival, ServerView, Verdict},
};
use alphorn_log::{Faults, SimulatedLog};
use alphorn_model::{
    Clock, Entropy, EventId, OwnedEventId, OwnedRoomId, OwnedUserId, Position, RawJson, RoomId,
    RoomVersionId, ServerName, UserId, fact::Placement,
};
use alphorn_store::{Membership, Reader, Store, maintenance};
use parking_lot::Mutex;
use rand::{Rng as _, SeedableRng as _, rngs::StdRng};
use serde_json::{Map, Value, json};

/// The number of users of each server.
pub(crate) const USERS: usize = 3;

/// The events of a state.
pub(crate) type State = BTreeSet<OwnedEventId>;

pub(crate) fn user(server: usize, number: usize) -> OwnedUserId {
    UserId::parse(format!("@user{number}:site{server}.example")).unwrap()
}

pub(crate) fn event(
    sender: &OwnedUserId,
    event_type: &str,
    key: Option<&str>,
    content: &Value,
) -> RoomCommand {
    RoomCommand::Event(NewEvent::new(
        sender.clone(),
        event_type,
        key.map(str::to_owned),
        RawJson::of(content).unwrap(),
    ))
}

struct SeededEntropy(Mutex<StdRng>);

impl Entropy for SeededEntropy {
    fn fill(&self, bytes: &mut [u8]) {
        self.0.lock().fill_bytes(bytes);
    }
}

/// Advances whenever it is read.
struct CountingClock(AtomicU64);

impl Clock for CountingClock {
    fn now_ms(&self) -> u64 {
        self.0.fetch_add(1, Ordering::Relaxed)
    }
}

pub(crate) struct Server {
    engine: Engine,
    log: SimulatedLog,
    path: PathBuf,
    room: OwnedRoomId,
}

impl Server {
    fn open(folder: &Path, number: usize, seed: u64) -> Self {
        let (path, notifier) = (folder.join(format!("{number}.db")), Arc::new(Notifier::default()));
        alphorn_store::register_table_sets(&[]);
        let (store, writer) = Store::open(&path, false, Arc::<Notifier>::clone(&notifier)).unwrap();
        let mut random = StdRng::seed_from_u64(seed ^ number as u64);
        let faults = Faults { conflict: 0.1, gap: 0.2, ..Faults::default() };
        let log = SimulatedLog::new(random.next_u64(), faults, Box::new(writer));
        let name = ServerName::parse(format!("site{number}.example")).unwrap();
        let engine = Engine::new(Dependencies {
            store,
            log: Arc::new(log.clone()),
            signer: Arc::new(Signer::from_seed(name, "1", &[number as u8; 32]).unwrap()),
            // The clocks differ by about as much as a run takes.
            clock: Arc::new(CountingClock(AtomicU64::new(1_700_000_000_000 + random.next_u64() % 300))),
            entropy: Arc::new(SeededEntropy(Mutex::new(random))),
            notifier,
            node: 1,
            password_cost: PasswordCost { memory_kib: 8, iterations: 1, parallelism: 1 },
            write_budget: WriteBudget::default(),
        });
        Self { engine, log, path, room: RoomId::parse("!none:example").unwrap() }
    }

    /// Starts servers, and lets user 0 of each join a room of the first. Also returns all events so far.
    pub(crate) async fn share_room(
        folder: &Path,
        count: usize,
        seed: u64,
        version: &RoomVersionId,
    ) -> (Vec<Self>, Vec<VerifiedEvent>) {
        let mut servers: Vec<_> = (0..count).map(|number| Self::open(folder, number, seed)).collect();
        let is_privileged = version.rules().unwrap().authorization.explicitly_privilege_room_creators;
        let admins: Map<_, _> =
            (usize::from(is_privileged)..count).map(|at| (user(at, 0).to_string(), json!(100))).collect();
        let mut new =
            NewRoom { preset: Some(Preset::PublicChat), ..NewRoom::new(user(0, 0), version.clone()) };
        new.power_level_content_override =
            json!({ "users": admins, "events": {} }).as_object().unwrap().clone();
        let room = loop {
            if let Ok(room) = servers[0].engine.create_room(new.clone()).await {
                break room;
            }
        };
        servers.iter_mut().for_each(|server| server.room = room.clone());
        for at in 1..count {
            let join = servers[at].join(&servers[0], user(at, 0), version).await;
            for earlier in &servers[1..at] {
                assert_eq!(earlier.receive(std::slice::from_ref(&join)).await, [Verdict::Accepted]);
            }
        }
        let events = servers[0].timeline().iter().map(|id| servers[0].event(id)).collect();
        (servers, events)
    }

    async fn join(&self, resident: &Self, user: OwnedUserId, version: &RoomVersionId) -> VerifiedEvent {
        let (room, rules) = (&self.room, version.rules().unwrap());
        let template = resident.engine.room(room).template(user.clone(), Membership::Join).await.unwrap();
        let details = MemberDetails::default();
        let fact =
            complete_template(template, (room, &rules), (&user, "join"), details, &self.engine.context())
                .unwrap();
        let join = VerifiedEvent::trusted(fact.event_id, room, fact.pdu).unwrap();
        assert_eq!(
            resident.engine.graph(room).submit(join.clone(), None).await.unwrap().0,
            Verdict::Accepted
        );
        let state: Vec<_> =
            resident.state_before(&join.pdu.event_id).unwrap().iter().map(|id| resident.event(id)).collect();
        let graph = self.engine.graph(room);
        graph.open(version).await.unwrap();
        graph.add_outliers(sort_topologically(state.clone())).await.unwrap();
        assert!(self.current_state().is_empty(), "the room must not be visible before the join is complete");
        let entries =
            state.iter().map(|event| (event.pdu.key().unwrap(), event.pdu.event_id.clone())).collect();
        assert!(graph.enter(join.clone(), entries).await.unwrap());
        join
    }

    /// Returns the new event, unless the command is refused or changes nothing.
    pub(crate) async fn execute(&self, command: RoomCommand) -> Option<VerifiedEvent> {
        let known = self.extremities();
        let id = self.engine.room(&self.room).execute(command).await.ok()?.event_id;
        (self.extremities() != known).then(|| self.event(&id))
    }

    pub(crate) async fn receive(&self, events: &[VerifiedEvent]) -> Vec<Verdict> {
        self.engine
            .graph(&self.room)
            .receive(events.iter().cloned().map(Arrival::from).collect())
            .await
            .unwrap()
    }

    fn read<T>(&self, read: impl FnOnce(&Reader<'_>, i64) -> Result<T, ReadError>) -> T {
        self.engine
            .store()
            .read(|reader| read(reader, reader.room(self.room.as_str())?.unwrap().nid))
            .unwrap()
    }

    fn event(&self, id: &EventId) -> VerifiedEvent {
        let stored = self.read(|reader, _| Ok(reader.graph_event(id.as_str())?.unwrap().event));
        VerifiedEvent::trusted(stored.event_id, &self.room, stored.pdu).unwrap()
    }

    pub(crate) fn placement(&self, id: &EventId) -> Placement {
        self.read(|reader, _| Ok(reader.graph_event(id.as_str())?.unwrap().placement))
    }

    /// `None` for a rejected event.
    pub(crate) fn state_before(&self, id: &EventId) -> Option<State> {
        let state = self.read(|reader, _| {
            ServerView::open(reader, &self.room, self.engine.server_name())?.state_before(id, true)
        });
        state.map(|response| response.state.into_iter().map(|(id, _)| id).collect())
    }

    pub(crate) fn current_state(&self) -> State {
        self.read(|reader, room| {
            let entries = reader.current_state(room, true)?.into_iter();
            Ok(entries.map(|(.., position)| reader.event_at(position).unwrap().unwrap().event_id).collect())
        })
    }

    pub(crate) fn state_content(&self, event_type: &str) -> Value {
        let event = self.read(|reader, room| Ok(reader.state_event(room, event_type, "")?.unwrap()));
        serde_json::from_str::<Value>(event.pdu.get()).unwrap()["content"].take()
    }

    pub(crate) fn extremities(&self) -> Vec<OwnedEventId> {
        self.read(|reader, room| {
            Ok(reader.extremities(room)?.into_iter().map(|(id, _)| EventId::parse(id).unwrap()).collect())
        })
    }

    pub(crate) fn timeline(&self) -> Vec<OwnedEventId> {
        self.read(|reader, room| {
            reader
                .timeline_forwards(room, Position::START, Position::END, 10_000)?
                .map(|event| Ok(event?.event_id))
                .collect()
        })
    }

    /// Checks that the table of members agrees with the current state, and has those whom nobody has removed.
    pub(crate) fn check_members(&self, never_removed: &[OwnedUserId]) {
        let events = self.current_state().into_iter().map(|id| self.event(&id).pdu);
        let expected: BTreeSet<_> = events
            .filter(|pdu| pdu.membership() == Some("join"))
            .filter_map(|pdu| pdu.state_key.clone())
            .collect();
        assert!(never_removed.iter().all(|user| expected.contains(user.as_str())), "{expected:?}");
        let members =
            self.read(|reader, room| Ok(reader.members_with_membership(room, Membership::Join, 100)?));
        assert_eq!(members.into_iter().map(|member| member.user).collect::<BTreeSet<_>>(), expected);
        assert_eq!(
            self.read(|reader, room| Ok(reader.room_by_nid(room)?.unwrap().joined)),
            expected.len() as u64
        );
    }

    /// Checks that the log alone results in the same tables.
    pub(crate) fn check_rebuild(self) {
        self.log.crash();
        let report =
            maintenance::check_at(&self.path, &self.path.with_extension("scratch"), |_, _| {}).unwrap();
        if let Some(problem) = report.problems.first() {
            panic!("{problem}");
        }
    }
}
