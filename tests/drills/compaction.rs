//! Nothing acknowledged is lost if a server is killed, its disk fills, or a node is cut off while the log is compacted.

use std::time::{Duration, Instant};

use alphorn_tests::alerts::until;
use alphorn_tests::archive::command;
use alphorn_tests::fake_clock::FakeClock;
use alphorn_tests::machines::Machines;
use alphorn_tests::nodes::Nodes;
use alphorn_tests::server::ServerBuilder;
use alphorn_tests::server::register;
use alphorn_tests::small_disk::SmallDisk;
use alphorn_tests::working_day::Ward;
use alphorn_tests::{Server, nats, segment, skip};
use futures_util::future::join_all;
use rusqlite::{Connection, OpenFlags};
use serde_json::json;

use crate::cluster_conversion::{cluster, success};
use crate::three_machines::{send, start, start_standby, wait_until_complete};
use crate::trimming::{active_site, standby_site};

fn with_clock(clock: &FakeClock) -> ServerBuilder {
    clock.environment().iter().fold(Server::builder(), |builder, (name, value)| builder.env(name, value))
}

fn count(server: &Server, query: &str) -> u64 {
    let database =
        Connection::open_with_flags(server.data_dir().join("alphorn.db"), OpenFlags::SQLITE_OPEN_READ_ONLY);
    database.and_then(|it| it.query_row(query, [], |row| row.get(0))).unwrap_or(0)
}

fn removed(server: &Server) -> u64 {
    count(server, "SELECT max(seq) - count(*) FROM log")
}

fn applied(server: &Server) -> u64 {
    count(server, "SELECT max(seq) FROM log")
}

/// A standby site flushes each record, which takes minutes on a slow disk.
async fn until_above(what: &str, least: u64, count: impl Fn() -> u64) {
    const HANG: Duration = Duration::from_secs(600);

    let start = Instant::now();
    while count() <= least {
        assert!(start.elapsed() < HANG, "only {} records are {what}", count());
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

async fn until_more_are_removed(server: &Server, records: u64) {
    until_above("removed", records, || removed(server)).await;
}

/// Works, and then writes this many superseded records.
async fn fill(server: &Server, records: usize) -> Ward {
    let ward = Ward::open(server.register("anna").await, server.register("ben").await).await;
    ward.work(50).await;
    let write = async |index: usize| {
        let user = server.register(&format!("user{index}")).await;
        let path = format!("/_matrix/client/v3/user/{}/account_data/org.example", segment(&user.user_id));
        for number in 0..records / 20 {
            user.put(&path, json!({ "number": number })).await.expect_ok();
        }
    };
    join_all((0..20).map(write)).await;
    ward
}

#[tokio::test]
async fn a_kill_and_a_full_disk_only_delay_it() {
    let (Some(clock), Some(disk)) = (FakeClock::find(), SmallDisk::mount(96)) else {
        return skip::needs("libfaketime, and the right to mount a file system (root)");
    };
    let mut server = with_clock(&clock).standalone().home(&disk.path().join("home")).start().await;
    let ward = fill(&server, 8_000).await;
    server.stop().await;
    clock.set(2 * 86_400).unwrap();
    server.start_again().await;
    disk.fill().unwrap();
    until("the failure", async || server.log_text().contains("could not compact the log")).await;
    assert!(
        String::from_utf8_lossy(&server.run_async(&["doctor"]).await.stdout).contains("cannot be compacted")
    );
    disk.free().unwrap();
    server.kill();
    server.start_again().await;
    until_more_are_removed(&server, removed(&server)).await;
    ward.work(1).await;
    let before = ward.view(&server).await;
    server.kill();
    success(&server.run(&["store", "check"]));
    server.start_again().await;
    until_more_are_removed(&server, 8_000).await;
    assert_eq!(ward.view(&server).await, before);
    success(&server.run(&["store", "check"]));
}

#[tokio::test]
async fn a_compacted_log_founds_a_cluster_whose_nodes_compact_by_themselves() {
    let Some(clock) = FakeClock::find() else { return skip::needs("libfaketime") };
    let (nats, home) = (nats::Cluster::start(1).await, tempfile::tempdir().unwrap());
    clock.set(-2 * 86_400).unwrap();
    let mut single = with_clock(&clock).standalone().home(home.path()).start().await;
    // A node leaves its latest 16,384 records whole.
    let (ward, address) = (fill(&single, 19_000).await, single.address());
    single.stop().await;
    success(&single.run(&["store", "compact", "--keep-hours", "0"]));
    drop(single);
    let builder = || Server::builder().home(home.path()).address(address).config(&cluster(&nats, 1));
    success(&builder().prepare().unwrap().run(&["cluster", "init", "--replicas", "1"]));
    // This one reads the whole log, because no other node runs.
    let second = Server::builder().config(&cluster(&nats, 2)).start().await;
    let first = builder().start().await;
    until_more_are_removed(&second, 0).await;
    second.pause();
    ward.work(3).await;
    let third = Server::builder().config(&cluster(&nats, 3)).start().await;
    second.resume();
    until_more_are_removed(&second, 2_000).await;
    let expected = ward.view(&first).await;
    for node in [&first, &second, &third] {
        until("the same responses", async || ward.view(node).await == expected).await;
        success(&node.run(&["store", "check"]));
        assert_eq!(node.log_errors(), [""; 0]);
    }
}

#[tokio::test]
async fn a_node_that_is_cut_off_and_a_standby_site_compact_without_loss() {
    let Some(clock) = FakeClock::find() else { return skip::needs("libfaketime") };
    let builder = Nodes::builder().nodes(2).env(0, &clock.environment()).env(1, &clock.environment());
    let mut first = Box::pin(active_site(builder.clone().proxies())).await;
    first.stop(1).await;
    let ward = fill(first.node(0), 19_000).await;
    first.stop(0).await;
    clock.set(2 * 86_400).unwrap();
    first.restart(0).await;
    // The first round of this node is due before it has the records.
    first.block(1);
    first.spawn(1);
    until_more_are_removed(first.node(0), 2_000).await;
    first.unblock(1);
    until_more_are_removed(first.node(1), 0).await;
    first.block(1);
    ward.author.send_text(&ward.room, "meanwhile").await;
    until_more_are_removed(first.node(1), 2_000).await;
    first.unblock(1);
    first.wait_ready(1).await;
    let mut second = Box::pin(standby_site(builder, &first)).await;
    // A node compacts soon after its start, and then not for hours.
    until_above("mirrored", applied(first.node(0)) - 1, || applied(second.node(0))).await;
    second.stop(0).await;
    second.spawn(0);
    second.try_wait_readable(0).await.unwrap();
    until_more_are_removed(second.node(0), 2_000).await;
    let expected = ward.view(first.node(0)).await;
    until("the same responses", async || ward.view(first.node(1)).await == expected).await;
    assert_eq!(first.check_store(1), Ok(()));
    command(second.node(0), &["cluster", "promote"]).await;
    second.wait_ready(0).await;
    assert_eq!(ward.view(second.node(0)).await, expected);
    ward.author.with_client(second.client(0)).send_text(&ward.room, "promoted").await;
    assert_eq!(second.check_store(0), Ok(()));
}

#[tokio::test]
async fn machines_receive_a_long_history_as_a_snapshot() {
    let Some(mut machines) = Machines::create(4) else {
        return skip::needs("network namespaces (root and the program ip)");
    };
    machines.run_json(0, &["setup", "--server-name", "ward.example"]);
    machines.start(0, &["serve"]);
    machines.wait_ready(0).await;
    let (client, address) = (machines.client(0), machines.address(0).ip().to_string());
    let ward =
        Ward::open(register(&client, "anna").await.unwrap(), register(&client, "ben").await.unwrap()).await;
    ward.work(30).await;
    machines.kill(0);
    machines.run_json(0, &["store", "compact", "--keep-hours", "0"]);
    let created = machines.run_json(0, &["cluster", "create", "--set=cluster.copy_from_records=50"]);
    start(&mut machines, 0).await;
    ward.work(2).await;
    for machine in [1, 2] {
        machines.run_json(
            machine,
            &["cluster", "join", &address, "--token", created["tokens"][machine - 1].as_str().unwrap()],
        );
        machines.start(machine, &["cluster", "log-server"]);
    }
    // Three replicas of the log are not enough while only one database has the history.
    let mut status = json!({});
    until("three replicas", async || {
        status = serde_json::from_slice(&machines.run(0, &["cluster", "status", "--json"]).stdout)
            .unwrap_or_default();
        (0..3).all(|index| status["replicas"][index]["current"] == true)
    })
    .await;
    assert!(status["first"].as_u64() > Some(90) && status["any_machine_can_fail"] == false, "{status}");
    (1..3).for_each(|machine| machines.start(machine, &["serve"]));
    wait_until_complete(&machines, 0).await;
    let token = machines.run_json(0, &["cluster", "token", "--standby", "Seeburg"]);
    machines.run_json(3, &["cluster", "join", &address, "--token", token["token"].as_str().unwrap()]);
    start_standby(&mut machines, 3).await;
    ward.work(2).await;
    let expected = ward.view_through(client).await;
    until("the standby site", async || ward.view_through(machines.client(3)).await == expected).await;

    // All lose power, and the first one does not return.
    (0..4).for_each(|machine| machines.kill(machine));
    machines.start(1, &["cluster", "log-server"]);
    machines.start(1, &["serve"]);
    start(&mut machines, 2).await;
    assert_eq!(ward.view_through(machines.client(2)).await, expected);
    send(&ward.author, &machines, &[1, 2], &ward.room, "without the first").await;
    machines.run_json(2, &["store", "check"]);
}
