//! The three commands of docs/install/cluster.md, on three machines that only share a network. The machine that leads the log
//! loses power while people write, and a machine with an empty disk takes its place. A standby site joins with a token,
//! and takes over.

use std::process::Output;
use std::time::{Duration, Instant};

use alphorn_tests::alerts::until;
use alphorn_tests::machines::Machines;
use alphorn_tests::user::{new_transaction_id, room_path};
use alphorn_tests::{User, server};
use http::Method;
use serde_json::{Value, json};

const COPY_TIMEOUT: Duration = Duration::from_secs(60);
/// Longer than the interval in which a log server counts.
const COUNTING: Duration = Duration::from_secs(12);

fn refusal(output: &Output) -> String {
    assert!(!output.status.success(), "the command must be refused");
    String::from_utf8_lossy(&output.stderr).into_owned()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("expected a string, found {value}"))
}

/// Starts both programs of a machine.
pub(crate) async fn start(machines: &mut Machines, machine: usize) {
    machines.start(machine, &["cluster", "log-server"]);
    machines.start(machine, &["serve"]);
    machines.wait_ready(machine).await;
}

/// Lets a machine join through another one.
async fn join(machines: &mut Machines, machine: usize, through: usize, token: &str) {
    let address = machines.address(through).ip().to_string();
    machines.run_json(machine, &["cluster", "join", &address, "--token", token]);
    start(machines, machine).await;
}

/// Waits until the cluster survives the loss of any machine, and returns its status.
pub(crate) async fn wait_until_complete(machines: &Machines, machine: usize) -> Value {
    let end = Instant::now() + COPY_TIMEOUT;
    loop {
        // The command can fail while replicas move.
        let output = machines.run(machine, &["cluster", "status", "--json"]);
        let status: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
        if status["any_machine_can_fail"] == true {
            return status;
        }
        assert!(Instant::now() < end, "the log was not copied in time: {output:?}");
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
}

/// Sends a message until a node acknowledges it.
pub(crate) async fn send(user: &User, machines: &Machines, nodes: &[usize], room: &str, body: &str) {
    let path = room_path(room, &format!("send/m.room.message/{}", new_transaction_id()));
    let message = json!({ "msgtype": "m.text", "body": body });
    let end = Instant::now() + COPY_TIMEOUT;
    for node in nodes.iter().cycle() {
        let client = machines.client(*node).with_response_timeout(Duration::from_secs(5));
        let response = client.json(Method::PUT, Some(&user.access_token), &path, &message).await;
        if response.is_ok_and(|response| response.status == 200) {
            return;
        }
        assert!(Instant::now() < end, "nobody accepted the message {body:?}\n{}", machines.logs());
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

/// The texts in a room, oldest first; none while the node is catching up.
async fn messages(user: &User, room: &str) -> Vec<String> {
    let response = user.get(&room_path(room, "messages?dir=b&limit=100")).await;
    if response.status == 503 {
        return Vec::new();
    }
    let body = response.expect_ok();
    let events = body["chunk"].as_array().into_iter().flatten().rev();
    events.filter_map(|event| event["content"]["body"].as_str()).map(str::to_owned).collect()
}

/// Waits until a node has all messages of a room. It can be behind the node that acknowledged them.
async fn expect_messages(user: &User, room: &str, expected: &[String]) {
    let end = Instant::now() + COPY_TIMEOUT;
    loop {
        let found = messages(user, room).await;
        if found == expected {
            return;
        }
        assert!(Instant::now() < end, "expected {expected:?}, found {found:?}");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

#[tokio::test]
async fn three_commands_make_a_cluster_that_survives_the_loss_of_a_machine() {
    let Some(mut machines) = Machines::create(3) else {
        return alphorn_tests::skip::needs("network namespaces (root and the program ip)");
    };
    // A single server with people who talk.
    machines.run_json(0, &["setup", "--server-name", "ward.example"]);
    machines.start(0, &["serve"]);
    machines.wait_ready(0).await;
    let anna = server::register(&machines.client(0), "anna").await.unwrap();
    let ben = server::register(&machines.client(0), "ben").await.unwrap();
    let room = anna.create_room(json!({ "invite": [ben.user_id] })).await;
    ben.join(&room).await;
    anna.send_text(&room, "alone").await;
    assert!(refusal(&machines.run(0, &["cluster", "create"])).contains("stop the server first"));
    machines.kill(0);

    // The first command.
    let created = machines.run_json(0, &["cluster", "create"]);
    start(&mut machines, 0).await;
    anna.send_text(&room, "one machine").await;
    let log_server = std::fs::read_to_string(machines.data_dir(0).join("cluster/nats.json")).unwrap();
    assert!(log_server.contains(r#""sync_interval": "always""#), "only the copy may do without flushes");

    // The second one. Strangers cannot join, and a token works once.
    let (second, third) = (text(&created["tokens"][0]), text(&created["tokens"][1]));
    let address = machines.address(0).ip().to_string();
    // The end of a token is the secret.
    let wrong = format!("{}AAAAAAAAAAAAAAAAAAAA", &second[..second.len() - 20]);
    let refused = refusal(&machines.run(1, &["cluster", "join", &address, "--token", &wrong]));
    assert!(refused.contains("the token is wrong") && refused.contains("cluster token"), "{refused}");
    join(&mut machines, 1, 0, second).await;
    let refused = refusal(&machines.run(2, &["cluster", "join", &address, "--token", second]));
    assert!(refused.contains("was used"), "{refused}");
    let status = String::from_utf8(machines.run(1, &["cluster", "status"]).stdout).unwrap();
    assert!(status.contains("only three machines survive the loss of one"), "{status}");
    ben.with_client(machines.client(1)).send_text(&room, "two machines").await;

    // The third one.
    join(&mut machines, 2, 0, third).await;
    let status = wait_until_complete(&machines, 2).await;
    let mut said = vec!["alone".to_owned(), "one machine".to_owned(), "two machines".to_owned()];

    // The machine that leads the log loses power while people write.
    let lost = machines.leader(&status).unwrap();
    let others: Vec<usize> = (0..3).filter(|machine| *machine != lost).collect();
    for number in 0..20 {
        if number == 5 {
            machines.kill(lost);
        }
        let body = format!("message {number}");
        send(&anna, &machines, &others, &room, &body).await;
        said.push(body);
    }
    for other in &others {
        expect_messages(&ben.with_client(machines.client(*other)), &room, &said).await;
    }

    // The same machine returns with an empty disk.
    let helper = others[0];
    machines.replace_disk(lost);
    let numbers = status["machines"].as_array().unwrap();
    let ip = machines.address(lost).ip().to_string();
    let number =
        numbers.iter().find(|machine| machine["address"] == ip.as_str()).unwrap()["node"].to_string();
    let replaced = machines.run_json(helper, &["cluster", "replace", &number]);
    join(&mut machines, lost, helper, text(&replaced["token"])).await;
    let status = wait_until_complete(&machines, lost).await;
    assert_eq!(status["machines"].as_array().unwrap().len(), 3, "{status}");
    expect_messages(&ben.with_client(machines.client(lost)), &room, &said).await;

    // An older copy of a disk is recognised.
    let (folder, copy) = (machines.data_dir(helper).join("cluster"), machines.data_dir(helper).join("copy"));
    let copied = |from: &std::path::Path, to: &std::path::Path| {
        assert!(std::process::Command::new("cp").arg("-a").args([from, to]).status().unwrap().success());
    };
    copied(&folder, &copy);
    tokio::time::sleep(COUNTING).await;
    machines.kill(helper);
    std::fs::remove_dir_all(&folder).unwrap();
    copied(&copy, &folder);
    let refused = refusal(&machines.run(helper, &["cluster", "log-server"]));
    assert!(refused.contains("older than it was") && refused.contains("cluster replace"), "{refused}");
}

/// Waits until the node of a machine serves reads.
async fn wait_readable(machines: &Machines, machine: usize) {
    let end = Instant::now() + COPY_TIMEOUT;
    loop {
        let response = machines.client(machine).get(None, "/readable").await;
        if response.as_ref().is_ok_and(|response| response.status == 200) {
            return;
        }
        let log = machines.log(machine);
        let errors: Vec<_> = log.lines().filter(|line| line.contains("ERR")).collect();
        assert!(Instant::now() < end, "machine {machine} serves no reads: {response:?}\n{errors:#?}");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

pub(crate) async fn start_standby(machines: &mut Machines, machine: usize) {
    machines.start(machine, &["cluster", "log-server"]);
    machines.start(machine, &["serve"]);
    wait_readable(machines, machine).await;
}

/// Sends messages to a new room until `work` ends. NATS stops a mirror if one arrives while it gets more replicas.
async fn write_while(writer: User, work: impl Future) {
    let room = writer.create_room(json!({})).await;
    let (stop, stopped) = tokio::sync::watch::channel(false);
    let writing = tokio::spawn(async move {
        while !*stopped.borrow() {
            writer.send_text(&room, "meanwhile").await;
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    });
    work.await;
    stop.send_replace(true);
    writing.await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_standby_site_joins_with_a_token_and_takes_over() {
    let Some(mut machines) = Machines::create(4) else {
        return alphorn_tests::skip::needs("network namespaces (root and the program ip)");
    };
    let addresses: Vec<_> = (0..4).map(|machine| machines.address(machine).ip().to_string()).collect();
    machines.run_json(0, &["setup", "--server-name", "ward.example"]);
    machines.run_json(0, &["cluster", "create"]);
    start(&mut machines, 0).await;
    let anna = server::register(&machines.client(0), "anna").await.unwrap();
    let room = anna.create_room(json!({})).await;
    anna.send_text(&room, "one site").await;
    let mut said = vec!["one site".to_owned()];

    // A machine that loses power while it joins can start again.
    let token = machines.run_json(0, &["cluster", "token", "--standby", "Seeburg"]);
    machines.start(1, &["cluster", "join", &addresses[0], "--token", text(&token["token"])]);
    until("the sites connect", async || machines.log(0).contains("Leafnode connection created")).await;
    machines.kill(1);
    until("the link is gone", async || machines.log(0).contains("Leafnode connection closed")).await;

    // One command on each side makes the site, and it grows like any other.
    let token = machines.run_json(0, &["cluster", "token", "--standby", "Seeburg"]);
    let joined = machines.run_json(1, &["cluster", "join", &addresses[0], "--token", text(&token["token"])]);
    assert_eq!((&joined["site"], &joined["node"]), (&json!("seeburg"), &json!(101)));
    start_standby(&mut machines, 1).await;
    expect_messages(&anna.with_client(machines.client(1)), &room, &said).await;
    let refused = refusal(&machines.run(0, &["cluster", "token", "--standby", "seeburg"]));
    assert!(refused.contains("there is a site seeburg already"), "{refused}");
    let refused = refusal(&machines.run(1, &["cluster", "token", "--standby", "third"]));
    assert!(refused.contains("not the active one"), "{refused}");
    for machine in [2, 3] {
        let token = machines.run_json(1, &["cluster", "token"]);
        machines.run_json(machine, &["cluster", "join", &addresses[1], "--token", text(&token["token"])]);
        start_standby(&mut machines, machine).await;
    }
    write_while(anna.with_client(machines.client(0)), wait_until_complete(&machines, 3)).await;
    anna.send_text(&room, "two sites").await;
    said.push("two sites".to_owned());
    expect_messages(&anna.with_client(machines.client(3)), &room, &said).await;

    assert_eq!(machines.run_json(0, &["cluster", "status"])["standby_sites"][0]["site"], "seeburg");
    let public = format!("--set=public_base_url=http://{}", machines.address(1));
    let findings = String::from_utf8(machines.run(1, &["doctor", &public]).stdout).unwrap();
    assert!(findings.contains("this is the standby site seeburg"), "{findings}");
    assert!(findings.contains("leads to a standby site"), "{findings}");

    // The first site accepts a message while it is cut off, and then loses power.
    (1..4).for_each(|machine| machines.network().block(0, machine));
    anna.send_text(&room, "not replicated").await;
    machines.kill(0);
    machines.run_json(2, &["cluster", "promote", "--other-site-is-gone"]);
    send(&anna, &machines, &[1, 2, 3], &room, "promoted").await;
    said.push("promoted".to_owned());
    machines.network().unblock();

    // It returns as the standby site, without the message that only it had.
    machines.start(0, &["cluster", "log-server"]);
    let end = Instant::now() + COPY_TIMEOUT;
    while !machines.run(1, &["cluster", "lost"]).status.success() {
        assert!(Instant::now() < end, "the sites did not connect again");
    }
    assert!(machines.run_json(1, &["cluster", "lost"])["described"].to_string().contains("m.room.message"));
    machines.run_json(0, &["cluster", "standby", "--of", "seeburg", "--discard-ended-log"]);
    machines.start(0, &["serve"]);
    wait_readable(&machines, 0).await;
    expect_messages(&anna, &room, &said).await;

    // A planned switch back loses nothing, and the second site follows again.
    assert_eq!(machines.run_json(0, &["cluster", "promote"])["planned"], true);
    send(&anna, &machines, &[0], &room, "back").await;
    said.push("back".to_owned());
    machines.run_json(2, &["cluster", "standby", "--of", "first", "--discard-ended-log"]);
    machines.kill(3);
    start_standby(&mut machines, 3).await;
    expect_messages(&anna.with_client(machines.client(3)), &room, &said).await;
}
