//! Nothing acknowledged is lost if a server is killed, its disk fills, or a node is cut off while the log is compacted.

use std::time::Duration;

use alphorn_tests::alerts::until;
use alphorn_tests::fake_clock::FakeClock;
use alphorn_tests::server::ServerBuilder;
use alphorn_tests::small_disk::SmallDisk;
use alphorn_tests::working_day::Ward;
use alphorn_tests::{Server, nats, segment, skip};
use futures_util::future::join_all;
use rusqlite::{Connection, OpenFlags};
use serde_json::json;

use crate::cluster_conversion::{cluster, success};

fn with_clock(clock: &FakeClock) -> ServerBuilder {
    clock.environment().iter().fold(Server::builder(), |builder, (name, value)| builder.env(name, value))
}

fn removed(server: &Server) -> u64 {
    let database =
        Connection::open_with_flags(server.data_dir().join("alphorn.db"), OpenFlags::SQLITE_OPEN_READ_ONLY);
    database
        .and_then(|it| it.query_row("SELECT max(seq) - count(*) FROM log", [], |row| row.get(0)))
        .unwrap_or(0)
}

async fn until_more_are_removed(server: &Server, count: u64) {
    let start = std::time::Instant::now();
    while removed(server) <= count {
        assert!(start.elapsed().as_secs() < 120, "the log is not compacted");
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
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
