//! Alerts while servers are killed at random moments: nobody is missed, no step is taken twice, and no answer is lost.

use std::collections::{HashMap, HashSet};
use std::time::{Duration, Instant};

use super::{ALERTS, Providers, chat_messages, nurse, officer, plan, raise, until, wait_for_chat};
use crate::nodes::{Nodes, STREAM};
use crate::{Server, User};
use futures_util::{StreamExt as _, stream};
use serde_json::{Value, json};
use tokio::task::JoinSet;

const CLIENTS_AT_ONCE: usize = 32;

pub(super) async fn nurses(server: &Server, count: usize) -> Vec<User> {
    stream::iter(0..count).map(|index| nurse(server, index)).buffered(CLIENTS_AT_ONCE).collect().await
}

/// The first step uses e-mail and the second one SMS, so each person must receive one message on each of them.
fn two_steps(title: &str) -> Value {
    let mut plan = plan(title);
    let first = json!({ "audience": plan["steps"][0]["audience"], "email": true, "wait_seconds": 1 });
    plan["steps"] = json!([first, { "sms": true, "wait_seconds": 1 }]);
    plan
}

/// The alerts that have arrived at providers, as addresses and message ids.
fn arrivals(providers: &Providers, title: &str) -> Vec<(String, String)> {
    let id = |text: &str| text.lines().find(|line| line.starts_with("Message-ID")).unwrap().to_owned();
    let mails = providers
        .smtp
        .mails()
        .into_iter()
        .filter(|mail| mail.text.contains(title))
        .map(|mail| (mail.recipient, id(&mail.text)));
    let texts = [&providers.sms, &providers.second_sms].map(|gateway| gateway.messages("CRITICAL")).concat();
    mails
        .chain(texts.into_iter().filter(|sms| sms.text.contains(title)).map(|sms| (sms.to, sms.id)))
        .collect()
}

/// Waits for a random moment within one of several equal parts of the delivery.
async fn random_moment(providers: &Providers, title: &str, people: usize, part: usize, parts: usize) {
    let count = rand::random_range(2 * people * part / parts..2 * people * (part + 1) / parts);
    until("progress", async || arrivals(providers, title).len() >= count).await;
    eprintln!("kill after {} messages", arrivals(providers, title).len());
}

async fn check_arrivals(providers: &Providers, title: &str, officer: &User, nurses: &[User]) {
    wait_for_chat(officer, &format!("ANSWERS MISSING: {title}")).await;
    for channel in 0..2 {
        let path = format!("{ALERTS}/channels");
        until("an empty outbox", async || {
            officer.get(&path).await.expect_ok()["channels"][channel]["waiting"] == 0
        })
        .await;
    }
    let mut ids: HashMap<String, HashSet<String>> = HashMap::new();
    for (address, id) in arrivals(providers, title) {
        ids.entry(address).or_default().insert(id);
    }
    assert_eq!(ids.len(), 2 * nurses.len(), "somebody was missed");
    assert!(ids.values().all(|ids| ids.len() == 1), "a repetition had another id");
    assert_eq!(chat_messages(officer, &format!("ANSWERS MISSING: {title}")).await.len(), 1);
    eprintln!("{} addresses, {} repetitions", ids.len(), arrivals(providers, title).len() - ids.len());
}

async fn answer_in_chat(nurses: &[User]) {
    let answers = stream::iter(nurses).for_each_concurrent(CLIENTS_AT_ONCE, async |nurse| {
        let (room, _) = wait_for_chat(nurse, "CRITICAL: Fire").await;
        assert_eq!(chat_messages(nurse, "CRITICAL: Fire").await.len(), 1);
        assert!(chat_messages(nurse, "(repeated): Fire").await.len() <= 1);
        nurse.send_text(&room, "1").await;
    });
    answers.await;
}

async fn wait_for_total(officer: &User, alert: &str, stage: &str, count: usize) {
    until(stage, async || officer.get(alert).await.json()["totals"][stage] == count).await;
}

/// Kills a single server during the delivery, and after the answers.
pub async fn kill_server(people: usize) {
    const KILLS: usize = 6;
    let providers = Providers::start().await;
    let mut server = Server::builder().config(&providers.config).start().await;
    let (nurses, officer) = (nurses(&server, people).await, officer(&server).await);
    let alert = raise(&officer, two_steps("Fire")).await;
    for kill in 0..KILLS {
        random_moment(&providers, "Fire", people, kill, KILLS).await;
        server.kill();
        server.start_again().await;
    }
    check_arrivals(&providers, "Fire", &officer, &nurses).await;
    answer_in_chat(&nurses).await;
    server.kill();
    server.start_again().await;
    wait_for_total(&officer, &alert, "answered", nurses.len()).await;
    assert!(server.run_async(&["store", "check"]).await.status.success());
}

/// Kills each machine of a cluster during the delivery, and the log's leader after the answers.
pub async fn kill_machines(people: usize) {
    let providers = Providers::start().await;
    let mut nodes = Nodes::builder().config(&providers.config).try_start().await.unwrap();
    let (nurses, officer) = (nurses(nodes.node(0), people).await, officer(nodes.node(0)).await);
    let mut alert = String::new();
    // The lease moves only when its holder fails, so at least one of these rounds kills the node that sends.
    for (machine, title) in ["Flood", "Storm", "Fire"].into_iter().enumerate() {
        let officer = officer.with_client(nodes.client((machine + 1) % 3));
        alert = raise(&officer, two_steps(title)).await;
        random_moment(&providers, title, people, 0, 4).await;
        nodes.kill_machine(machine);
        let start = Instant::now();
        check_arrivals(&providers, title, &officer, &nurses).await;
        eprintln!("complete {:?} after the kill", start.elapsed());
        nodes.restart_machine(machine).await;
        nodes.wait_all_ready().await;
        if machine < 2 {
            officer.post(&format!("{alert}/end"), json!({})).await.expect_ok();
        }
    }
    answer_in_chat(&nurses).await;
    let leader = nodes.nats.wait_stream_leader(STREAM).await;
    nodes.kill_machine(leader);
    wait_for_total(&officer.with_client(nodes.client((leader + 1) % 3)), &alert, "answered", nurses.len())
        .await;
}

/// Waits in long polls, and returns when a response with this text has arrived.
async fn sync_until_text(user: User, mut since: String, text: &str) -> Instant {
    loop {
        let response = user.sync_with(Some(&since), "timeout=120000&set_presence=offline").await;
        if response["rooms"].to_string().contains(text) {
            return Instant::now();
        }
        response["next_batch"].as_str().unwrap().clone_into(&mut since);
    }
}

/// Prints how long delivery and answers take. Every recipient has a connection, so the limit of open files must allow that.
pub async fn measure(people: usize) {
    let providers = Providers::start().await;
    let server = Server::builder().config(&providers.config).start().await;
    let (nurses, officer) = (nurses(&server, people).await, officer(&server).await);
    // Rooms are prepared in alphabetical order. That of the officer proves nothing: a warning creates it earlier.
    let (start, last) = (Instant::now(), nurses.iter().max_by_key(|nurse| &nurse.user_id).unwrap());
    while last.get("/_matrix/client/v3/joined_rooms").await.expect_ok()["joined_rooms"] == json!([]) {
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    eprintln!("rooms prepared: {:?}", start.elapsed());
    let mut clients = JoinSet::new();
    for nurse in &nurses {
        let since =
            nurse.sync_with(None, "set_presence=offline").await["next_batch"].as_str().unwrap().to_owned();
        let client = nurse.client().separate().with_response_timeout(Duration::from_secs(150));
        clients.spawn(sync_until_text(nurse.with_client(client), since, "Fire"));
    }
    tokio::time::sleep(Duration::from_secs(2)).await;
    let start = Instant::now();
    let alert = raise(&officer, plan("Fire")).await;
    until("the first SMS", async || !providers.sms.messages("").is_empty()).await;
    eprintln!("first SMS: {:?}", start.elapsed());
    let mut arrivals = clients.join_all().await;
    arrivals.sort_unstable();
    for percent in [50, 90, 99, 100] {
        let arrival = arrivals[(people * percent).div_ceil(100) - 1];
        eprintln!("{percent}% of {people} connected clients have the alert: {:?}", arrival - start);
    }
    let (start, path) = (Instant::now(), format!("{alert}/answer"));
    let answers = stream::iter(&nurses).for_each_concurrent(CLIENTS_AT_ONCE, async |nurse| {
        nurse.put(&path, json!({ "choice": 1 })).await.expect_ok();
    });
    answers.await;
    wait_for_total(&officer, &alert, "answered", nurses.len()).await;
    eprintln!("all answers on the board: {:?}", start.elapsed());
}
