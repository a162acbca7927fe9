//! The log servers of all sites lose old records by themselves, but none that a node or the backup lacks.

use std::time::Duration;

use alphorn_tests::User;
use alphorn_tests::alerts::until;
use alphorn_tests::archive::command;
use alphorn_tests::fake_clock::FakeClock;
use alphorn_tests::nats::ClusterBuilder;
use alphorn_tests::nodes::{Nodes, NodesBuilder, STREAM};
use alphorn_tests::user::room_path;
use base64::{Engine as _, engine::general_purpose::STANDARD};
use serde_json::{Value, json};

use crate::nats::client::NatsClient;

const MIRROR: &str = "ALPHORN_alphorn--second";
const MIRRORED_FILES: &str = "OBJ_ALPHORN_alphorn--second_media";
const DAY_S: i64 = 24 * 3_600;
/// The code with which JetStream says that no further message exists.
const NO_MESSAGE: &str = "10037";

pub(crate) async fn active_site(builder: NodesBuilder) -> Nodes {
    builder.nats(ClusterBuilder::default().servers(1).domain("first")).try_start().await.unwrap()
}

pub(crate) async fn standby_site(builder: NodesBuilder, first: &Nodes) -> Nodes {
    let nats = ClusterBuilder::default().servers(1).name("second").domain("second");
    let builder = builder.nats(nats.leaf_of(first.nats.leaf_address(0))).nodes(1);
    builder.mirrors("second", "first", first.size()).try_start().await.unwrap()
}

/// Searches a stream without any code of Alphorn.
async fn has(site: &Nodes, stream: &str, text: &str) -> bool {
    let mut client = NatsClient::connect(site.nats.address(0), site.nats.credentials(), None).await.unwrap();
    let (subject, mut next) = (format!("$JS.API.STREAM.MSG.GET.{stream}"), 1);
    loop {
        let query = json!({ "seq": next, "next_by_subj": ">" }).to_string();
        let response = match client.request(&subject, None, &query).await {
            Err(error) if error.contains(NO_MESSAGE) => return false,
            response => response.unwrap(),
        };
        let data = STANDARD.decode(response["message"]["data"].as_str().unwrap_or_default()).unwrap();
        if String::from_utf8_lossy(&data).contains(text) {
            return true;
        }
        next = response["message"]["seq"].as_u64().unwrap() + 1;
    }
}

/// Sends a message, and returns its path. Another record follows, because the last one is never trimmed.
async fn send(user: &User, room: &str, text: &str) -> String {
    let event = user.send_text(room, text).await;
    user.send_text(room, "and so on").await;
    room_path(room, &format!("event/{}", alphorn_tests::segment(&event)))
}

async fn back_up(site: &Nodes) {
    let folder = tempfile::tempdir().unwrap();
    command(site.node(0), &["backup", folder.path().join("backup").to_str().unwrap()]).await;
}

/// Returns why nothing was trimmed.
async fn trim(site: &Nodes, options: &[&str]) -> String {
    let result = command(site.node(0), &[&["cluster", "trim", "--keep-days=0"], options].concat()).await;
    result["why"].as_str().unwrap_or_default().to_owned()
}

/// Returns how late the trimming is, according to the first node of a site.
async fn overdue_s(site: &Nodes) -> i64 {
    let metrics = String::from_utf8(site.node(0).get("/metrics").await.bytes.to_vec()).unwrap();
    let overdue = metrics.lines().find_map(|line| line.strip_prefix("alphorn_cluster_trim_overdue_seconds "));
    overdue.unwrap().parse().unwrap()
}

async fn log_info(site: &Nodes) -> Value {
    let mut client = NatsClient::connect(site.nats.address(0), site.nats.credentials(), None).await.unwrap();
    client.request(&format!("$JS.API.STREAM.INFO.{STREAM}"), None, "{}").await.unwrap()
}

fn fake_clock() -> Option<FakeClock> {
    let clock = FakeClock::find();
    if clock.is_none() {
        alphorn_tests::skip::needs("libfaketime");
    }
    clock
}

struct FastClock {
    clock: FakeClock,
    offset_s: i64,
}

impl FastClock {
    async fn run_until(&mut self, what: &str, mut holds: impl AsyncFnMut() -> bool) {
        until(what, async || {
            self.offset_s += 600;
            self.clock.set(self.offset_s).unwrap();
            tokio::time::sleep(Duration::from_millis(200)).await;
            holds().await
        })
        .await;
    }
}

#[tokio::test]
async fn both_sites_trim_after_a_week_or_say_what_prevents_it() {
    let Some(clock) = fake_clock() else { return };
    let builder = Nodes::builder().nodes(2).env(0, &clock.environment()).env(1, &clock.environment());
    let first = Box::pin(active_site(builder.clone())).await;
    let mut second = Box::pin(standby_site(builder, &first)).await;
    let alice = first.register("alice").await;
    command(first.node(0), &["user", "admin", "alice"]).await;
    let room = alice.create_room(json!({})).await;
    alice.upload("text/plain", "a kept file").await;
    let file = alice.upload("text/plain", "a deleted file").await;
    let old = send(&alice, &room, "in the backup").await;
    back_up(&first).await;
    second.wait_for_all_nodes(&alice, &send(&alice, &room, "after the backup").await).await;
    until("the file is mirrored", async || has(&second, MIRRORED_FILES, "a deleted file").await).await;
    let path = format!("/_alphorn/admin/v1/media/{}", file.rsplit('/').next().unwrap());
    alice.delete(&path).await.expect_ok();

    let mut time = FastClock { clock, offset_s: 3 * DAY_S };
    time.run_until("the file is gone", async || !has(&second, MIRRORED_FILES, "a deleted file").await).await;
    assert!(has(&second, MIRRORED_FILES, "a kept file").await);
    assert!(has(&first, STREAM, "in the backup").await && has(&second, MIRROR, "in the backup").await);

    time.offset_s = 8 * DAY_S;
    time.run_until("the mirror is trimmed", async || !has(&second, MIRROR, "in the backup").await).await;
    assert!(!has(&first, STREAM, "in the backup").await);
    time.run_until("the administrator is alerted", async || {
        command(first.node(0), &["alert", "list"]).await.to_string().contains("Deleted content remains")
    })
    .await;
    assert_eq!(trim(&first, &[]).await, "the newest backup lacks the oldest records");
    assert!(has(&first, STREAM, "after the backup").await && has(&second, MIRROR, "after the backup").await);
    assert!(overdue_s(&second).await > DAY_S);

    second.kill(0);
    let missed = send(&alice, &room, "without the standby node").await;
    back_up(&first).await;
    time.run_until("the node is named", async || trim(&first, &[]).await.starts_with("node 3 lacks")).await;
    assert!(has(&first, STREAM, "without the standby node").await);
    time.run_until("the node is forgotten", async || {
        trim(&first, &["--forget-node=3"]).await;
        !has(&first, STREAM, "without the standby node").await
    })
    .await;
    second.spawn(0);
    for path in [&old, &missed] {
        first.wait_for_all_nodes(&alice, path).await;
        second.wait_for_all_nodes(&alice, path).await;
    }
}

#[tokio::test]
async fn a_standby_site_that_is_added_after_trimming_has_everything() {
    let mut first = Box::pin(active_site(Nodes::builder().nodes(1))).await;
    let alice = first.register("alice").await;
    let room = alice.create_room(json!({})).await;
    let old = send(&alice, &room, "before the site").await;
    // A node reports its position when it starts.
    first.restart(0).await;
    assert_eq!(trim(&first, &[]).await, "the cluster has no backup");
    back_up(&first).await;
    until("the log is trimmed", async || {
        trim(&first, &[]).await;
        !has(&first, STREAM, "before the site").await
    })
    .await;

    let mut second = Box::pin(standby_site(Nodes::builder(), &first)).await;
    let new = send(&alice.with_client(first.client(0)), &room, "with the site").await;
    let empty = tempfile::tempdir().unwrap();
    let refusal =
        second.node(0).run_async(&["--data-dir", empty.path().to_str().unwrap(), "cluster", "promote"]).await;
    assert!(String::from_utf8_lossy(&refusal.stderr).contains("has only 0 records"), "{refusal:?}");
    command(second.node(0), &["cluster", "promote"]).await;
    second.wait_ready(0).await;
    let promoted = send(&alice.with_client(second.client(0)), &room, "after the promotion").await;
    for path in [&old, &new, &promoted] {
        second.wait_for_all_nodes(&alice, path).await;
    }
    assert_eq!(second.check_store(0), Ok(()));
}

#[tokio::test]
async fn a_site_that_has_missed_trimmed_records_is_not_promoted() {
    let mut first = Box::pin(active_site(Nodes::builder().nodes(1))).await;
    let mut second = Box::pin(standby_site(Nodes::builder(), &first)).await;
    let alice = first.register("alice").await;
    let room = alice.create_room(json!({})).await;
    second.wait_for_all_nodes(&alice, &send(&alice, &room, "before the gap").await).await;
    second.kill(0);
    second.nats.terminate(0).await;

    send(&alice, &room, "in the gap").await;
    // A node reports its position when it starts.
    first.restart(0).await;
    back_up(&first).await;
    until("the log is trimmed", async || {
        trim(&first, &["--forget-node=2"]).await;
        !has(&first, STREAM, "in the gap").await
    })
    .await;
    send(&alice.with_client(first.client(0)), &room, "after the gap").await;
    second.nats.restart(0).await;
    until("the mirror continues", async || has(&second, MIRROR, "after the gap").await).await;
    assert!(has(&second, MIRROR, "before the gap").await && !has(&second, MIRROR, "in the gap").await);

    for arguments in [&["cluster", "promote"][..], &["cluster", "promote", "--other-site-is-gone"][..]] {
        let refusal = second.node(0).run_async(arguments).await;
        let text = String::from_utf8_lossy(&refusal.stderr);
        assert!(!refusal.status.success() && text.contains("has missed records"), "{refusal:?}");
    }
    assert_eq!(log_info(&first).await["config"]["sealed"], false);
}

#[tokio::test]
async fn the_backup_of_a_discarded_log_does_not_allow_trimming() {
    let mut first = Box::pin(active_site(Nodes::builder().nodes(1))).await;
    let second = Box::pin(standby_site(Nodes::builder(), &first)).await;
    first.register("alice").await.create_room(json!({})).await;
    back_up(&first).await;
    first.kill(0);
    command(second.node(0), &["cluster", "promote"]).await;

    let standby =
        ["cluster", "standby", "--of=second", "--domain=second", "--replicas=1", "--discard-ended-log"];
    command(first.node(0), &standby).await;
    command(first.node(0), &["cluster", "promote"]).await;
    assert_eq!(trim(&first, &[]).await, "the newest backup lacks the oldest records");
}

#[tokio::test]
async fn the_only_node_of_the_active_site_does_not_trim() {
    let Some(clock) = fake_clock() else { return };
    let builder = Nodes::builder().nodes(1).env(0, &clock.environment());
    let first = Box::pin(active_site(builder.clone())).await;
    first.register("alice").await.create_room(json!({})).await;
    let _second = Box::pin(standby_site(builder, &first)).await;
    back_up(&first).await;

    // The metric changes after each attempt to trim. The standby node has reported its position before the last one.
    let mut time = FastClock { clock, offset_s: 0 };
    for round in 1..=3 {
        time.offset_s += 8 * DAY_S;
        time.run_until("the node has tried", async || overdue_s(&first).await > (8 * round - 7) * DAY_S)
            .await;
    }
    assert_eq!(log_info(&first).await["state"]["first_seq"], 1);
}

#[tokio::test]
async fn a_slow_clock_of_another_node_does_not_hide_that_trimming_is_late() {
    let (Some(own), Some(slow)) = (fake_clock(), fake_clock()) else { return };
    let builder = Nodes::builder().nodes(2).env(0, &own.environment()).env(1, &slow.environment());
    let site = Box::pin(active_site(builder)).await;
    site.register("alice").await;
    own.set(30 * DAY_S).unwrap();
    // This clock gains less than a week before the timeout.
    let mut time = FastClock { clock: slow, offset_s: 0 };
    time.run_until("the delay is reported", async || overdue_s(&site).await > 20 * DAY_S).await;
}
