//! Alerts while the log accepts no records: at a site that is cut off, without a majority, and during an election.

use std::collections::{HashMap, HashSet};
use std::io::Write as _;
use std::time::{Duration, Instant};

use futures_util::{StreamExt as _, stream};
use http::Method;
use serde_json::{Value, json};

use super::drill::nurses;
use super::{ALERTS, Providers, chat_messages, number, officer, plan, raise, until, wait_for_chat};
use crate::nats::ClusterBuilder;
use crate::nodes::{Nodes, STREAM};
use crate::tcp_proxy::TcpProxy;
use crate::{Server, User};

const JOURNAL: &str = "alerts.journal";

fn at(node: &Server, user: &User) -> User {
    user.with_client(node.client().separate())
}

/// The number of different text messages to each person. A repetition with the same id does not count.
fn texts(providers: &Providers, text: &str) -> HashMap<String, usize> {
    let messages = [&providers.sms, &providers.second_sms].map(|gateway| gateway.messages(text)).concat();
    let mut counts = HashMap::new();
    for (to, _) in messages.into_iter().map(|sms| (sms.to, sms.id)).collect::<HashSet<_>>() {
        *counts.entry(to).or_default() += 1;
    }
    counts
}

async fn wait_until_reached(providers: &Providers, text: &str, people: usize) {
    until(text, async || {
        let mails = providers.smtp.mails().into_iter().filter(|mail| mail.text.contains(text));
        texts(providers, text).len() == people
            && mails.map(|mail| mail.recipient).collect::<HashSet<_>>().len() == people
    })
    .await;
}

async fn wait_for_board(officer: &User, alert: &str, pointer: &str, expected: Value) {
    let what = format!("{pointer} is {expected}");
    until(&what, async || officer.get(alert).await.json().pointer(pointer) == Some(&expected)).await;
}

async fn answer(node: &Server, user: &User, alert: &str, choice: u8) {
    let user = at(node, user);
    until("the alert in the inbox", async || {
        let inbox = user.get(&format!("{ALERTS}/inbox")).await.expect_ok();
        inbox["entries"]
            .as_array()
            .unwrap()
            .iter()
            .any(|entry| alert.ends_with(entry["alert"]["id"].as_str().unwrap()))
    })
    .await;
    user.put(&format!("{alert}/answer"), json!({ "choice": choice })).await.expect_ok();
}

/// Gives the second answer with the link that the first nurse has received.
async fn answer_by_link(node: &Server, providers: &Providers, title: &str) {
    let sms = providers.sms.messages(title).into_iter().find(|sms| sms.to == number(0)).unwrap();
    let link = sms.text.split_once("https://chat.example.org").unwrap().1.split_whitespace().next().unwrap();
    until("the page of the link", async || node.get(link).await.status.is_success()).await;
    let page = String::from_utf8(node.get(link).await.bytes.to_vec()).unwrap();
    let form = format!("choice=2&digits={}", &page.split_once("<b>").unwrap().1[..2]);
    assert!(
        node.client().send(Method::POST, link, None, &[], form.into()).await.unwrap().status.is_success()
    );
}

/// Waits until no node has a journal, and all e-mails and text messages are sent.
async fn wait_until_settled(nodes: &[&Server], officer: &User) {
    until("empty journals", async || nodes.iter().all(|node| !node.data_dir().join(JOURNAL).exists())).await;
    for node in nodes {
        for pointer in ["/channels/0/waiting", "/channels/1/waiting"] {
            wait_for_board(&at(node, officer), &format!("{ALERTS}/channels"), pointer, json!(0)).await;
        }
    }
}

/// Starts a site with one node, and a standby site with two. Each has its own providers.
async fn two_sites(first: &Providers, second: &Providers) -> (Nodes, TcpProxy, Nodes) {
    let nats = ClusterBuilder::default().servers(1);
    let active = Nodes::builder().config(&first.config).nats(nats.clone().domain("first")).nodes(1);
    let active = active.try_start().await.unwrap();
    let line = TcpProxy::start(active.nats.leaf_address(0)).unwrap();
    let nats = nats.name("second").domain("second").leaf_of(line.address());
    let standby = Nodes::builder().config(&second.config).nats(nats).nodes(2).mirrors("second", "first", 1);
    (active, line, standby.try_start().await.unwrap())
}

/// Raises an alert on each side of a cut line, and continues earlier ones on both.
pub async fn cut_site(people: usize) {
    let (near, far) = (Providers::start().await, Providers::start().await);
    let (active, line, standby) = two_sites(&near, &far).await;
    let all @ [home, remote, neighbour] = [active.node(0), standby.node(0), standby.node(1)];
    let (nurses, officer) = (nurses(home, people).await, officer(home).await);
    let remote_officer = at(neighbour, &officer);
    let two_steps = |title| {
        let mut plan = plan(title);
        let first = json!({ "audience": plan["steps"][0]["audience"], "wait_seconds": 3_600 });
        plan["steps"] = json!([first, { "sms": true, "email": true, "wait_seconds": 3_600 }]);
        plan
    };
    let (storm, mistake) =
        (raise(&officer, two_steps("Storm")).await, raise(&officer, two_steps("Mistake")).await);
    standby.wait_for_all_nodes(&officer, &mistake).await;

    line.block();
    let (flood, fire) = (raise(&officer, plan("Flood")).await, raise(&remote_officer, plan("Fire")).await);
    let sent = remote_officer.get(&fire).await.expect_ok()["alert"].clone();
    assert_eq!(sent["journaled"], true);
    wait_until_reached(&near, "Flood", people).await;
    wait_until_reached(&far, "Fire", people).await;
    answer_by_link(remote, &far, "Fire").await;
    let answers =
        stream::iter(nurses.iter().enumerate().skip(2)).for_each_concurrent(8, async |(index, nurse)| {
            answer(all[1 + index % 2], nurse, &fire, 1).await;
            answer(home, nurse, &flood, 1).await;
        });
    answers.await;
    wait_for_board(&remote_officer, &fire, "/answer_counts", json!([people - 2, 1])).await;
    // The later answer counts, on whichever side it was given.
    for (nurse, first, second) in [(&nurses[0], home, neighbour), (&nurses[1], neighbour, home)] {
        answer(first, nurse, &storm, 1).await;
        answer(second, nurse, &storm, 2).await;
    }
    officer.post(&format!("{mistake}/withdraw"), json!({})).await.expect_ok();
    for (officer, alert) in [(&officer, &storm), (&remote_officer, &storm), (&remote_officer, &mistake)] {
        officer.post(&format!("{alert}/escalate"), json!({ "steps_taken": 1 })).await.expect_ok();
    }
    wait_until_reached(&far, "Storm", people - 2).await;
    wait_until_reached(&far, "Mistake", people).await;
    officer.get(&fire).await.expect_status(404);

    line.unblock();
    let start = Instant::now();
    wait_until_settled(&all, &officer).await;
    eprintln!("merged and sent {:?} after the line was restored", start.elapsed());
    let reached = |text| {
        [&near, &far].into_iter().flat_map(|side| texts(side, text).into_keys()).collect::<HashSet<_>>()
    };
    until("the withdrawal", async || reached("WITHDRAWN: Mistake").len() == people).await;
    for officer in all.map(|node| at(node, &officer)) {
        for (alert, counts) in [(&fire, [people - 2, 1]), (&flood, [people - 2, 0]), (&storm, [0, 2])] {
            wait_for_board(&officer, alert, "/answer_counts", json!(counts)).await;
        }
        assert_eq!(officer.get(&fire).await.expect_ok()["alert"], sent);
        assert_eq!(officer.get(ALERTS).await.expect_ok()["alerts"].as_array().unwrap().len(), 3);
    }
    assert_eq!(texts(&near, "Fire"), HashMap::new(), "the alert was sent again");
    assert!(texts(&far, "Fire").values().all(|count| *count == 1));
    eprintln!("{} text messages for {people} people", far.sms.messages("Fire").len());
    wait_for_chat(&nurses[1], "Fire\nRaised during an outage").await;
    assert_eq!(chat_messages(&nurses[1], "Fire").await.len(), 1);
}

/// Kills two of three machines, and then the last node while only its journal has an alert and its answers.
pub async fn lose_majority(people: usize) {
    let providers = Providers::start().await;
    let mut nodes = Nodes::builder().config(&providers.config).try_start().await.unwrap();
    let (nurses, officer) = (nurses(nodes.node(2), people).await, officer(nodes.node(2)).await);
    // Its next step is due as soon as its only recipient has declined.
    let mut storm = plan("Storm");
    let first = json!({ "audience": [{ "kind": "person", "id": officer.user_id }], "wait_seconds": 3_600 });
    (storm["steps"], storm["needed"]) = (json!([first, storm["steps"][0]]), json!(1));
    let storm = raise(&officer, storm).await;
    wait_for_chat(&officer, "Storm").await;

    nodes.kill_machine(0);
    nodes.kill_machine(1);
    let fire = raise(&officer, plan("Fire alarm")).await;
    wait_until_reached(&providers, "Fire", people).await;
    answer_by_link(nodes.node(2), &providers, "Fire").await;
    nodes.kill_machine(2);
    let path = nodes.node(2).data_dir().join(JOURNAL);
    assert!(!std::fs::read_to_string(&path).unwrap().contains("Fire alarm"), "the journal is not sealed");
    std::fs::OpenOptions::new().append(true).open(&path).unwrap().write_all(b"\nv1.interrupted").unwrap();

    // The node starts without any log server.
    nodes.spawn(2);
    until("the node responds", async || nodes.client(2).get(None, "/health").await.is_ok()).await;
    answer(nodes.node(2), &nurses[1], &fire, 1).await;
    answer(nodes.node(2), &officer, &storm, 2).await;
    wait_until_reached(&providers, "Storm", people).await;
    at(nodes.node(2), &officer).post(&format!("{fire}/withdraw"), json!({})).await.expect_ok();
    wait_until_reached(&providers, "WITHDRAWN: Fire", people).await;
    let before = at(nodes.node(2), &officer).get(&fire).await.expect_ok();
    nodes.kill(2);

    (0..3).for_each(|machine| nodes.nats.spawn(machine));
    nodes.nats.wait_ready().await;
    (0..3).for_each(|machine| nodes.spawn(machine));
    nodes.wait_all_ready().await;
    let all = [0, 1, 2].map(|index| nodes.node(index));
    wait_until_settled(&all, &officer).await;
    for officer in all.map(|node| at(node, &officer)) {
        wait_for_board(&officer, &fire, "/alert/closure", before["alert"]["closure"].clone()).await;
        wait_for_board(&officer, &fire, "/alert/raised_at", before["alert"]["raised_at"].clone()).await;
        wait_for_board(&officer, &fire, "/answer_counts", json!([1, 1])).await;
        wait_for_board(&officer, &storm, "/totals/recipients", json!(people + 1)).await;
    }
    assert!(
        texts(&providers, "Fire").values().all(|count| *count == 2),
        "expected one alert and one withdrawal: {:#?}",
        providers
            .sms
            .messages("Fire")
            .into_iter()
            .map(|sms| format!("{} {} {:?}", sms.to, sms.id, sms.text))
            .collect::<Vec<_>>()
    );
    assert!(texts(&providers, "Storm").values().all(|count| *count == 1));
    nodes.check_store(0).unwrap();
}

/// Kills the machine of the log's leader, raises an alert at once, and prints when the first text message arrives.
pub async fn election(people: usize, rounds: usize) {
    let providers = Providers::start().await;
    let mut nodes = Nodes::builder().config(&providers.config).try_start().await.unwrap();
    let (_, officer) = (nurses(nodes.node(0), people).await, officer(nodes.node(0)).await);
    for round in 0..rounds {
        // Nodes that have just started do not send.
        tokio::time::sleep(Duration::from_secs(4)).await;
        let leader = nodes.nats.wait_stream_leader(STREAM).await;
        let log = nodes.node(leader).log_text();
        let was_sender =
            log.lines().rfind(|line| line.contains("this_node")).is_some_and(|line| line.contains("true"));
        let (officer, title) =
            (at(nodes.node((leader + 1 + round % 2) % 3), &officer), format!("Fire {round}."));
        nodes.kill_machine(leader);
        let start = Instant::now();
        let alert = raise(&officer, plan(&title)).await;
        let confirmed = start.elapsed();
        until("the first SMS", async || !providers.sms.messages(&title).is_empty()).await;
        let first = start.elapsed();
        wait_until_reached(&providers, &title, people).await;
        wait_until_settled(&[1, 2].map(|step| nodes.node((leader + step) % 3)), &officer).await;
        let on_log = start.elapsed();
        nodes.restart_machine(leader).await;
        nodes.wait_all_ready().await;
        officer.post(&format!("{alert}/end"), json!({})).await.expect_ok();
        let repeated = providers.sms.messages(&title).len() - people;
        eprintln!(
            "confirmed {confirmed:.1?}, first SMS {first:.1?}, on the log {on_log:.1?}, {repeated} repeated, \
             sender killed: {was_sender}"
        );
    }
}
