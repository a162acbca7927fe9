//! Slow tests of the push server: `cargo run -p alphorn-tests --bin push-drill`. It needs more than 10,000 file descriptors.

use std::collections::HashSet;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use alphorn_tests::gateway::Gateway;
use alphorn_tests::nodes::Nodes;
use alphorn_tests::phone::{Phone, notification, pusher, set_pusher};
use alphorn_tests::user::room_path;
use alphorn_tests::{Server, User};
use futures_util::future::join_all;
use http::Method;
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};
use serde_json::json;

const TOPIC: &str = "upAbCdEfGh1234";
const PHONES: usize = 200;
const ROOMS: usize = 40;
const MESSAGES: usize = 2_000;

/// The ids of the messages that a phone has received, and their events.
type Rings = Arc<Mutex<Vec<(String, String)>>>;

#[tokio::main]
async fn main() {
    Box::pin(a_million_guessed_topics_reveal_nothing_and_silence_nobody()).await;
    Box::pin(a_phone_leaves_a_node_that_is_cut_off()).await;
    Box::pin(ten_thousand_waiting_phones_need_less_than_100_mb()).await;
    Box::pin(phones_hear_the_newest_messages_once_while_nodes_are_killed()).await;
}

fn topic(index: usize) -> String {
    format!("up{index:012}")
}

/// Behaves like the app behind a load balancer: it continues after its last message, five seconds after a failure.
async fn run_phone(index: usize, nodes: Vec<SocketAddr>, heard: Rings) {
    let mut since = "none".to_owned();
    for address in nodes.iter().cycle().skip(index) {
        let Some(mut phone) = Phone::subscribe(*address, &topic(index), &since).await else {
            tokio::time::sleep(Duration::from_millis(100)).await;
            continue;
        };
        while let Some(message) = phone.receive().await {
            since = message["id"].as_str().unwrap().to_owned();
            let event = notification(&message)["event_id"].as_str().unwrap_or_default().to_owned();
            heard.lock().unwrap().push((since.clone(), event));
        }
        tokio::time::sleep(Duration::from_secs(5)).await;
    }
}

/// Waits until each phone has heard the newest message of its two rooms.
async fn wait_for_newest(phones: &[Rings], newest: &[String], seed: u64) {
    let start = Instant::now();
    for (index, heard) in phones.iter().enumerate() {
        for room in [index % ROOMS, (index + 1) % ROOMS] {
            while !heard.lock().unwrap().iter().any(|(_, event)| *event == newest[room]) {
                assert!(
                    start.elapsed() < Duration::from_secs(60),
                    "phone {index} missed room {room}, seed {seed}"
                );
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        }
    }
}

async fn prepare_phone(nodes: &Nodes, index: usize, rooms: &[String], gateway: &Gateway) -> User {
    let user = nodes.register(&format!("user{index}")).await;
    user.join(&rooms[index % ROOMS]).await;
    user.join(&rooms[(index + 1) % ROOMS]).await;
    let mut definition = pusher(user.client().address(), &topic(index));
    // Any request for this pusher would arrive here.
    definition["data"] = gateway.pusher("")["data"].clone();
    user.post("/_matrix/client/v3/pushers/set", definition).await.expect_ok();
    user
}

async fn phones_hear_the_newest_messages_once_while_nodes_are_killed() {
    let seed = rand::random();
    let mut random = StdRng::seed_from_u64(seed);
    let mut nodes =
        Nodes::builder().config("[egress]\nallow_private_addresses = true\n").try_start().await.unwrap();
    let mut gateway = Gateway::start().await.unwrap();
    let sender = nodes.register("sender").await;
    let rooms = join_all((0..ROOMS).map(|_| sender.create_room(json!({"preset": "public_chat"})))).await;
    let mut users = Vec::new();
    for first in (0..PHONES).step_by(10) {
        users.extend(
            join_all((first..first + 10).map(|index| prepare_phone(&nodes, index, &rooms, &gateway))).await,
        );
    }
    let addresses: Vec<_> = nodes.clients().iter().map(|client| client.address()).collect();
    let phones: Vec<Rings> = (0..PHONES).map(|_| Rings::default()).collect();
    for (index, heard) in phones.iter().enumerate() {
        tokio::spawn(run_phone(index, addresses.clone(), Arc::clone(heard)));
    }
    let (mut client, mut newest) = (nodes.failover_client(0), vec![String::new(); ROOMS]);
    for round in 0..4 {
        let (victim, kill_at, mut killed_at) =
            (random.random_range(0..3), random.random_range(400..500), Instant::now());
        for number in 0..MESSAGES / 4 {
            if number == kill_at {
                nodes.kill(victim);
                killed_at = Instant::now();
            }
            let room = if number < ROOMS { number } else { random.random_range(0..ROOMS) };
            let path = room_path(&rooms[room], &format!("send/m.room.message/{round}-{number}"));
            let body = json!({"msgtype": "m.text", "body": "hello"});
            let sent = client.send(
                Method::PUT,
                &path,
                Some(&sender.access_token),
                Some(&body),
                Duration::from_secs(60),
            );
            newest[room] =
                sent.await.ok().unwrap().response.expect_ok()["event_id"].as_str().unwrap().to_owned();
        }
        wait_for_newest(&phones, &newest, seed).await;
        println!(
            "round {round}: all phones are up to date {:?} after node {victim} was killed",
            killed_at.elapsed()
        );
        nodes.restart(victim).await;
    }
    for heard in &phones {
        let heard = heard.lock().unwrap();
        assert_eq!(heard.iter().map(|(id, _)| id).collect::<HashSet<_>>().len(), heard.len(), "seed {seed}");
        assert_eq!(
            heard.iter().map(|(_, event)| event).collect::<HashSet<_>>().len(),
            heard.len(),
            "seed {seed}"
        );
    }
    gateway.expect_nothing().await;
    println!("{} rings", phones.iter().map(|heard| heard.lock().unwrap().len()).sum::<usize>());
    // Every node knows that a phone is connected, and passes on messages of other apps to it.
    for (node, client) in nodes.clients().into_iter().enumerate() {
        let devices = users[0].with_client(client.clone()).get("/_alphorn/v1/push/devices").await.expect_ok();
        assert_eq!(devices["devices"][0]["connected"], true);
        let event = format!("$through{node}");
        let body = json!({"notification": {"event_id": event}});
        client.json(Method::POST, None, &format!("/{}", topic(0)), &body).await.unwrap().expect_ok();
        wait_for_newest(&phones[..1], &[event.clone(), event], seed).await;
    }
}

async fn a_phone_leaves_a_node_that_is_cut_off() {
    let nodes = Nodes::builder().proxies().try_start().await.unwrap();
    let bob = nodes.register("bob").await;
    set_pusher(&bob, TOPIC).await;
    let mut phone = Phone::subscribe(nodes.node(1).address(), TOPIC, "none").await.unwrap();
    nodes.block(1);
    let start = Instant::now();
    assert_eq!(tokio::time::timeout(Duration::from_secs(30), phone.receive()).await, Ok(None));
    println!("disconnected after {:?}", start.elapsed());
}

fn memory_mb(server: &Server) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{}/status", server.pid().unwrap())).unwrap();
    let line = status.lines().find(|line| line.starts_with("RssAnon:")).unwrap();
    line.split_whitespace().nth(1).unwrap().parse::<u64>().unwrap() / 1_024
}

async fn a_million_guessed_topics_reveal_nothing_and_silence_nobody() {
    let server = Server::builder().config("[limits]\nrate_limits = true\n").start().await;
    let (alice, bob) = (server.register("alice").await, server.register("bob").await);
    let room = alice.create_room(json!({"preset": "public_chat"})).await;
    bob.join(&room).await;
    set_pusher(&bob, TOPIC).await;
    let before = memory_mb(&server);
    let guess = async |worker: usize| {
        let (client, mut refused) = (server.client().separate(), 0);
        for request in (worker..1_000_000 / 64).step_by(4) {
            let topics: Vec<_> = (0..64).map(|index| topic(request * 64 + index)).collect();
            let response =
                client.get(None, &format!("/{}/json?poll=1&since=all", topics.join(","))).await.unwrap();
            assert!(
                response.status == 429 || (response.status == 200 && response.bytes.is_empty()),
                "{}",
                response.summary()
            );
            refused += usize::from(response.status == 429);
        }
        refused
    };
    let mut slowest = Duration::ZERO;
    let ring = async {
        loop {
            // The phone has the same address as the attacker.
            let (event, start) = (alice.send_text(&room, "hello").await, Instant::now());
            let mut phone = Phone::subscribe(server.address(), TOPIC, "none").await.unwrap();
            assert_eq!(notification(&phone.next().await)["event_id"], event);
            slowest = slowest.max(start.elapsed());
            tokio::time::sleep(Duration::from_secs(2)).await;
        }
    };
    let refused: usize = tokio::select! {
        refused = join_all((0..4).map(guess)) => refused.into_iter().sum(),
        () = ring => 0,
    };
    let grown = memory_mb(&server).saturating_sub(before);
    println!(
        "{refused} requests refused; slowest connection and ring: {slowest:?}; memory grew by {grown} MB"
    );
    assert!(refused > 0 && grown < 30 && slowest < Duration::from_secs(2));
}

async fn ten_thousand_waiting_phones_need_less_than_100_mb() {
    let server = Server::start().await;
    // Each account has the maximum number of pushers, and each of its topics the maximum number of connections.
    for account in 0..125 {
        let user = server.register(&format!("user{account}")).await;
        for index in 0..20 {
            set_pusher(&user, &topic(account * 20 + index)).await;
        }
    }
    let (before, mut phones) = (memory_mb(&server), Vec::new());
    for index in 0..10_000 {
        phones.push(Phone::subscribe(server.address(), &topic(index / 4), "none").await.unwrap());
    }
    let grown = memory_mb(&server) - before;
    println!("10,000 phones need {grown} MB");
    assert!(
        String::from_utf8_lossy(&server.get("/metrics").await.bytes)
            .contains("alphorn_push_connections 10000")
    );
    assert!(grown < 100);
}
