//! The log servers of all sites lose old records by themselves, but none that a node or the backup lacks.

#![expect(clippy::unwrap_used, reason = "a failure of the helpers fails the test")]

use std::time::Duration;

use alphorn_tests::User;
use alphorn_tests::alerts::until;
use alphorn_tests::archive::command;
use alphorn_tests::fake_clock::FakeClock;
use alphorn_tests::nats::ClusterBuilder;
use alphorn_tests::nodes::{Nodes, NodesBuilder, STREAM};
use alphorn_tests::user::room_path;
use base64::{Engine as _, engine::general_purpose::STANDARD};
use serde_json::json;

use crate::nats::client::NatsClient;

const MIRROR: &str = "ALPHORN_alphorn--second";
const MIRRORED_FILES: &str = "OBJ_ALPHORN_alphorn--second_media";
const DAY_S: i64 = 24 * 3_600;
/// The code with which JetStream says that no further message exists.
const NO_MESSAGE: &str = "10037";

async fn active_site(builder: NodesBuilder) -> Nodes {
    builder.nats(ClusterBuilder::default().servers(1).domain("first")).try_start().await.unwrap()
}

async fn standby_site(builder: NodesBuilder, first: &Nodes) -> Nodes {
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
    let Some(clock) = FakeClock::find() else {
        println!("skipped: requires libfaketime (`apt install libfaketime`)");
        return;
    };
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
    let metrics = String::from_utf8(second.node(0).get("/metrics").await.bytes.to_vec()).unwrap();
    let overdue = metrics.lines().find_map(|line| line.strip_prefix("alphorn_cluster_trim_overdue_seconds "));
    assert!(overdue.unwrap().parse::<i64>().unwrap() > DAY_S, "{overdue:?}");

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
