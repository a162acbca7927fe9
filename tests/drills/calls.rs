//! A call of six people on three nodes, of which one is killed.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use alphorn_tests::User;
use alphorn_tests::caller::{Arrival, Caller, Role, request_token};
use alphorn_tests::nodes::Nodes;
use serde_json::json;
use tokio::time::sleep;

const NAMES: [&str; 6] = ["anna", "ben", "carla", "dario", "emil", "fritz"];

/// The longest silence of others that people notice as a failure.
const SILENCE_MAX: Duration = Duration::from_millis(1_500);

/// How long people whose node was killed need to hear the others again. Busy test machines are slow.
const RETURN_MAX: Duration = Duration::from_secs(10);

/// Somebody who speaks, and notes when packets of each other identity arrive.
struct Participant {
    arrivals: Arc<Mutex<HashMap<String, Vec<Instant>>>>,
    _caller: Caller,
}

impl Participant {
    async fn join(node: SocketAddr, token: &str) -> Self {
        let arrivals = Arc::new(Mutex::new(HashMap::<_, Vec<_>>::new()));
        let shared = Arc::clone(&arrivals);
        let note = move |arrival: Arrival<'_>| {
            shared.lock().unwrap().entry(arrival.sender.to_owned()).or_default().push(Instant::now());
        };
        Self { arrivals, _caller: Caller::join(node, token, Role::Speaker, note).await }
    }

    fn heard(&self, user: &User) -> Vec<Instant> {
        self.arrivals.lock().unwrap().get(&format!("{}:PHONE", user.user_id)).cloned().unwrap_or_default()
    }
}

/// Waits until each of these participants has heard each other one after `since`.
async fn wait_until_heard(callers: &[(&User, &Participant)], since: Instant, timeout: Duration) {
    loop {
        let is_heard = |listener: &Participant, speaker: &User| {
            listener.heard(speaker).last().is_some_and(|last| *last > since)
        };
        let missing = callers.iter().flat_map(|(user, listener)| {
            let others = callers.iter().filter(move |(other, _)| other.user_id != user.user_id);
            let silent = others.filter(move |(other, _)| !is_heard(listener, other));
            silent.map(move |(other, _)| format!("{} does not hear {}", user.user_id, other.user_id))
        });
        let missing = missing.collect::<Vec<_>>();
        if missing.is_empty() {
            return;
        }
        assert!(since.elapsed() < timeout, "{missing:?}");
        sleep(Duration::from_millis(20)).await;
    }
}

/// Returns the longest time after `since` without a packet.
fn longest_silence(heard: &[Instant], since: Instant) -> Duration {
    let times = heard.iter().copied().filter(|time| *time >= since);
    let times = std::iter::once(since).chain(times).chain([Instant::now()]).collect::<Vec<_>>();
    times.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_call_outlives_a_killed_node() {
    let config = "[calls]\nlisten = \"127.0.0.1:0\"\n";
    let mut nodes = Nodes::builder().config(config).try_start().await.unwrap();
    let mut users = Vec::new();
    for name in NAMES {
        users.push(nodes.register(name).await);
    }
    let room = users[0].create_room(json!({"preset": "public_chat"})).await;
    let mut tokens = Vec::new();
    for user in &users {
        user.join(&room).await;
        tokens.push(request_token(user, &room).await);
    }
    let state = format!("/_matrix/client/v3/rooms/{room}/state");
    nodes.wait_for_all_nodes(&users[5], &state).await;
    // Two people on each node.
    let mut callers = Vec::new();
    for (index, token) in tokens.iter().enumerate() {
        callers.push(Participant::join(nodes.node(index % 3).address(), token).await);
    }
    let everybody = users.iter().zip(&callers).collect::<Vec<_>>();
    wait_until_heard(&everybody, Instant::now(), Duration::from_secs(60)).await;

    nodes.kill(0);
    let killed_at = Instant::now();
    // Anna's and dario's clients notice that their WebSocket is closed, and join elsewhere with the same token.
    for index in [0, 3] {
        callers[index] = Participant::join(nodes.node(1).address(), &tokens[index]).await;
    }
    let everybody = users.iter().zip(&callers).collect::<Vec<_>>();
    // The last packets of the killed node may still arrive.
    wait_until_heard(&everybody, killed_at + Duration::from_millis(100), RETURN_MAX).await;

    println!("everybody heard everybody again {:?} after the kill", killed_at.elapsed());
    // Meanwhile, the other nodes have noticed that it is dead.
    sleep(2 * SILENCE_MAX).await;
    let others = [1, 2, 4, 5];
    for listener in others {
        for speaker in others.into_iter().filter(|speaker| *speaker != listener) {
            let silence = longest_silence(&callers[listener].heard(&users[speaker]), killed_at);
            println!("{} did not hear {} for {silence:?}", NAMES[listener], NAMES[speaker]);
            assert!(silence < SILENCE_MAX);
        }
    }
}
