//! Several servers on simulated logs share a room over a simulated network, which delays, doubles, reorders and cuts.
//! Afterwards all have the same verdicts and states, and these equal what ruma computes from the complete graph.

#![expect(clippy::unwrap_used, clippy::panic, reason = "a test whose setup fails must stop")]

mod reference;
mod server;

use alphorn_domain::graph::VerifiedEvent;
use alphorn_engine::RoomCommand;
use alphorn_model::{OwnedEventId, RoomVersionId, fact::Placement};
use proptest::prelude::{ProptestConfig, any, proptest};
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng, seq::SliceRandom as _};
use serde_json::json;

use reference::Reference;
use server::{Server, USERS, event, user};

const SERVERS: usize = 3;
const STEPS: usize = 70;

struct Network {
    servers: Vec<Server>,
    /// The events on their way to each server.
    queues: Vec<Vec<VerifiedEvent>>,
    /// All events since the last server joined.
    sent: Vec<VerifiedEvent>,
    random: StdRng,
}

impl Network {
    /// Executes a command at a server. The rules refuse many.
    async fn execute(&mut self, at: usize, command: RoomCommand) -> Option<OwnedEventId> {
        let event = self.servers[at].execute(command).await?;
        if self.sent.iter().all(|sent| sent.pdu.event_id != event.pdu.event_id) {
            self.queues.iter_mut().for_each(|queue| queue.push(event.clone()));
            self.sent.push(event.clone());
        }
        Some(event.pdu.event_id.clone())
    }

    /// Delivers a random part of what is on its way, in any order. Events that come too early, and some others, come again.
    async fn deliver(&mut self, to: usize, share: f64) {
        let mut queue = std::mem::take(&mut self.queues[to]);
        if self.random.random_bool(0.5) {
            queue.shuffle(&mut self.random);
        }
        let (now, later): (Vec<_>, Vec<_>) = queue.into_iter().partition(|_| self.random.random_bool(share));
        let verdicts = self.servers[to].receive(&now).await;
        let again = now
            .into_iter()
            .zip(verdicts)
            .filter(|(_, verdict)| !verdict.is_final() || self.random.random_bool(0.1));
        self.queues[to] = again.map(|(event, _)| event).chain(later).collect();
    }

    async fn heal(&mut self) {
        for to in 0..SERVERS {
            while !self.queues[to].is_empty() {
                self.deliver(to, 1.0).await;
            }
        }
    }

    /// User 0 of each server is never the target of anything, so that each server can always write.
    fn random_command(&mut self, at: usize) -> RoomCommand {
        let random = &mut self.random;
        let (sender, own) =
            (user(at, random.random_range(0..USERS)), user(at, random.random_range(1..USERS)));
        let target = user(random.random_range(0..SERVERS), random.random_range(1..USERS));
        let member = |sender, target: &str, membership| {
            event(sender, "m.room.member", Some(target), &json!({ "membership": membership }))
        };
        match random.random_range(0..12) {
            0..=2 => member(&own, own.as_str(), "join"),
            3 => member(&own, own.as_str(), "leave"),
            4 | 5 => member(&sender, target.as_str(), ["ban", "leave", "invite"][random.random_range(0..3)]),
            6 | 7 => {
                let mut levels = self.servers[at].state_content("m.room.power_levels");
                levels["users"][target.as_str()] = json!([0, 50, 75][random.random_range(0..3)]);
                event(&sender, "m.room.power_levels", Some(""), &levels)
            }
            8 => {
                let rule = ["public", "public", "invite"][random.random_range(0..3)];
                event(&sender, "m.room.join_rules", Some(""), &json!({ "join_rule": rule }))
            }
            9 => event(
                &sender,
                "m.room.topic",
                Some(""),
                &json!({ "topic": random.random::<u32>().to_string() }),
            ),
            _ => event(&sender, "m.room.message", None, &json!({ "body": "text" })),
        }
    }

    async fn run_with_cuts(&mut self) {
        let mut isolated = 0;
        for step in 0..STEPS {
            if step % 20 == 0 {
                isolated = self.random.random_range(0..=SERVERS);
            }
            let at = self.random.random_range(0..SERVERS);
            let command = self.random_command(at);
            self.execute(at, command).await;
            let to = self.random.random_range(0..SERVERS);
            if to != isolated && self.random.random_bool(0.4) {
                self.deliver(to, 0.8).await;
            }
        }
    }
}

async fn run(seed: u64, version: RoomVersionId) {
    let folder = tempfile::tempdir().unwrap();
    let (servers, mut events) = Server::share_room(folder.path(), SERVERS, seed, &version).await;
    let mut network = Network {
        servers,
        queues: vec![Vec::new(); SERVERS],
        sent: Vec::new(),
        random: StdRng::seed_from_u64(seed),
    };
    network.run_with_cuts().await;
    network.heal().await;
    // Soft failure depends on the order of arrival. One more event from each server spreads what it has accepted.
    let mut last = Vec::new();
    for at in 0..SERVERS {
        last.push(
            network
                .execute(at, event(&user(at, 0), "m.room.message", None, &json!({ "body": "last" })))
                .await
                .unwrap(),
        );
    }
    network.heal().await;

    events.extend(network.sent.iter().cloned());
    let reference = (version != RoomVersionId::V1).then(|| Reference::new(&version, &events));
    let first = &network.servers[0];
    for (number, server) in network.servers.iter().enumerate() {
        for sent in &network.sent {
            let id = &sent.pdu.event_id;
            let expected =
                reference.as_ref().map_or_else(|| first.state_before(id), |all| all.state_before(id));
            assert_eq!(
                server.state_before(id),
                expected,
                "seed {seed}, server {number}: the state before {id}"
            );
            let shown = server.timeline().iter().filter(|shown| *shown == id).count();
            assert_eq!(shown, usize::from(server.placement(id) == Placement::Timeline), "seed {seed}: {id}");
        }
        assert!(last.iter().all(|id| server.placement(id) == Placement::Timeline), "seed {seed}");
        assert_eq!(server.current_state(), first.current_state(), "seed {seed}, server {number}");
        if let Some(reference) = &reference {
            assert_eq!(
                server.current_state(),
                reference.resolution_after(&server.extremities()),
                "seed {seed}"
            );
        }
        server.check_members(&(0..SERVERS).map(|at| user(at, 0)).collect::<Vec<_>>());
    }
    network.servers.into_iter().for_each(Server::check_rebuild);
}

/// The value of `PROPTEST_CASES`, or a few.
fn cases() -> u32 {
    if std::env::var_os("PROPTEST_CASES").is_some() { ProptestConfig::default().cases } else { 4 }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: cases(), max_shrink_iters: 0, ..ProptestConfig::default() })]

    #[test]
    fn servers_agree_whatever_the_network_does(seed in any::<u64>()) {
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
        for version in [RoomVersionId::V1, RoomVersionId::V10, RoomVersionId::V12] {
            runtime.block_on(run(seed, version));
        }
    }
}
