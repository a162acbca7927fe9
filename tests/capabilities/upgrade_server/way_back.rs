//! Upgrading to the next release, returning from it, and finalising it. The next release is this program with a higher
//! version and feature level, other tables, and one more setting. `tests/clients/upgrade` does the same with clusters.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use alphorn_model::release::FEATURE_LEVEL;
use alphorn_tests::user::room_path;
use alphorn_tests::{Server, User, binary};
use http::Method;
use serde_json::{Value, json};
use tokio::sync::watch;

use crate::admin_api::administrator;

const UPGRADE: &str = "/_alphorn/admin/v1/upgrade";
const TOKENS: &str = "/_alphorn/admin/v1/registration_tokens";
const DAY_MS: u64 = 24 * 3600 * 1000;

#[test]
fn no_variable_turns_the_real_program_into_the_next_release() {
    let version = |program: PathBuf| {
        let output =
            Command::new(program).arg("--version").env("ALPHORN_SIMULATE_NEXT_RELEASE", "1").output();
        String::from_utf8(output.unwrap().stdout).unwrap()
    };
    assert!(version(binary::next_release().unwrap()).contains("999.0.0"));
    assert!(version(binary::alphorn().unwrap()).contains(env!("CARGO_PKG_VERSION")));
}

async fn install(server: &mut Server, program: &Path) {
    server.stop().await;
    server.set_binary(program);
    server.start_again().await;
}

/// Returns whether a command succeeds, and all that it prints.
pub(super) async fn run(server: &Server, arguments: &[&str]) -> (bool, String) {
    let output = server.run_async(arguments).await;
    (output.status.success(), String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned())
}

async fn status(server: &Server) -> Value {
    let (_, printed) = run(server, &["upgrade", "status", "--json"]).await;
    serde_json::from_str(&printed).unwrap_or_else(|_| printed.into())
}

fn has_tables_of_next_release(server: &Server) -> bool {
    let count = rusqlite::Connection::open(server.data_dir().join("alphorn.db")).and_then(|database| {
        database.query_row("SELECT count(*) FROM sqlite_schema WHERE name LIKE 'next%'", [], |row| {
            row.get::<_, i64>(0)
        })
    });
    assert!(count.is_ok(), "{count:?}");
    count.is_ok_and(|count| count > 0)
}

/// Sends numbered messages, each until it is acknowledged, and counts them.
async fn write(user: User, room: String, acknowledged: watch::Sender<usize>) {
    for number in 0..usize::MAX {
        let path = room_path(&room, &format!("send/m.room.message/load{number}"));
        let message = json!({ "msgtype": "m.text", "body": number.to_string() });
        loop {
            tokio::time::sleep(Duration::from_millis(40)).await;
            let response = user.client().json(Method::PUT, Some(&user.access_token), &path, &message).await;
            if response.is_ok_and(|response| response.status == 200) {
                break;
            }
        }
        acknowledged.send_replace(number + 1);
    }
}

/// All texts in a room, oldest first.
async fn texts(user: &User, room: &str) -> Vec<String> {
    let (mut texts, mut from) = (Vec::new(), String::new());
    loop {
        let page = user.get(&room_path(room, &format!("messages?dir=f&limit=100{from}"))).await.expect_ok();
        let events = page["chunk"].as_array().cloned().unwrap_or_default();
        texts.extend(events.iter().filter_map(|event| event["content"]["body"].as_str()).map(str::to_owned));
        let Some(end) = page["end"].as_str().filter(|_| !events.is_empty()) else { return texts };
        from = format!("&from={end}");
    }
}

async fn wait_for_more(acknowledged: &mut watch::Receiver<usize>) -> usize {
    let wanted = *acknowledged.borrow() + 3;
    let more = tokio::time::timeout(Duration::from_secs(60), acknowledged.wait_for(|count| *count >= wanted));
    assert!(more.await.is_ok_and(|count| count.is_ok()), "no messages are acknowledged");
    wanted
}

#[tokio::test]
async fn nothing_is_lost_on_the_way_up_and_back_until_the_upgrade_is_finalised() {
    let mut server = Server::start().await;
    let (this, next) = (server.binary().to_owned(), binary::next_release().unwrap());
    assert_eq!(status(&server).await["stage"], "settled", "a new server has all features");
    let root = administrator(&server).await;
    let room = root.create_room(json!({})).await;
    let (counter, mut acknowledged) = watch::channel(0);
    let writer = tokio::spawn(write(root.clone(), room.clone(), counter));
    wait_for_more(&mut acknowledged).await;

    std::fs::write(server.data_dir().join("setup.toml"), "[upgrade]\nnext_setting = true\n").unwrap();
    let (valid, printed) = run(&server, &["config", "check"]).await;
    assert!(!valid && printed.contains("unknown key"), "no release has used it yet: {printed}");
    install(&mut server, &next).await;
    assert_eq!(status(&server).await["stage"], "reversible", "this needs a debug build");
    assert!(has_tables_of_next_release(&server));
    // The next release has a new kind of fact, which this one could not read.
    root.post(TOKENS, json!({})).await.expect_error(409, "IO.ALPHORN.UPGRADE_NOT_FINALISED");
    wait_for_more(&mut acknowledged).await;

    install(&mut server, &this).await;
    assert!(!has_tables_of_next_release(&server));
    let (_, printed) = run(&server, &["upgrade", "check"]).await;
    assert!(printed.contains("`upgrade.next_setting` has no effect: version 999.0.0 used it"), "{printed}");
    wait_for_more(&mut acknowledged).await;

    install(&mut server, &next).await;
    let (done, printed) = run(&server, &["upgrade", "finalise"]).await;
    assert!(!done && printed.contains("only a restore goes back"), "{printed}");
    assert_eq!(status(&server).await["feature_level"], FEATURE_LEVEL);
    let count = wait_for_more(&mut acknowledged).await;
    let (done, printed) = run(&server, &["upgrade", "finalise", "--yes"]).await;
    assert!(done, "{printed}");
    root.post(TOKENS, json!({})).await.expect_ok();
    assert_eq!(root.get(UPGRADE).await.expect_ok()["feature_level"], FEATURE_LEVEL + 1);
    let audit = root.get("/_alphorn/admin/v1/audit").await.expect_ok();
    assert!(audit.to_string().contains("server.finalise_upgrade"), "{audit}");

    writer.abort();
    let expected: Vec<_> = (0..count).map(|number| number.to_string()).collect();
    assert_eq!(texts(&root, &room).await.get(..count), Some(&expected[..]));

    server.stop().await;
    server.set_binary(&this);
    assert!(server.launch().await.is_err());
    let reason = format!("an upgrade to feature level {} was finalised", FEATURE_LEVEL + 1);
    assert!(server.log_tail().contains(&reason), "{}", server.log_tail());
    assert!(has_tables_of_next_release(&server), "a refusal changes nothing");
}

#[tokio::test]
async fn an_upgrade_is_finalised_after_seven_days_without_a_crash() {
    let mut server = Server::start().await;
    let next = binary::next_release().unwrap();
    let set_quiet_time = |server: &Server, ms: u64| {
        let count = json!({ "version": "999.0.0", "quiet_ms": ms });
        std::fs::write(server.data_dir().join("quiet-time.json"), count.to_string()).unwrap();
    };
    let days_left = |status: Value| status["finalises_in_ms"].as_u64().map(|ms| ms.div_ceil(DAY_MS));
    set_quiet_time(&server, 6 * DAY_MS);
    install(&mut server, &next).await;
    install(&mut server, &next).await;
    assert_eq!(days_left(status(&server).await), Some(1), "a restart continues the count");
    server.kill();
    server.start_again().await;
    assert_eq!(days_left(status(&server).await), Some(7), "a crash starts it again");

    server.stop().await;
    set_quiet_time(&server, 7 * DAY_MS);
    server.start_again().await;
    let end = Instant::now() + Duration::from_secs(60);
    while status(&server).await["feature_level"] != FEATURE_LEVEL + 1 {
        assert!(Instant::now() < end, "{}", status(&server).await);
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

#[tokio::test]
async fn an_upgrade_is_not_finalised_while_another_program_is_installed() {
    let mut server = Server::start().await;
    // A link can be removed while other tests use the program. It must be on the same file system.
    let folder = tempfile::tempdir_in(server.binary().parent().unwrap()).unwrap();
    let (this, link) = (server.binary().to_owned(), folder.path().join("alphorn"));
    let next = binary::next_release().unwrap();
    std::fs::hard_link(&next, &link).or_else(|_| std::fs::copy(&next, &link).map(drop)).unwrap();
    install(&mut server, &link).await;
    server.set_binary(&next);
    std::fs::remove_file(&link).unwrap();
    std::os::unix::fs::symlink(&this, &link).unwrap();
    let (done, printed) = run(&server, &["upgrade", "finalise", "--yes"]).await;
    assert!(!done && printed.contains("has another version installed than it runs"), "{printed}");
}

#[tokio::test]
async fn a_version_that_was_not_replaced_runs_on_and_says_so() {
    let mut server = Server::builder().config("[metrics]\nenabled = true").start().await;
    let root = administrator(&server).await;
    server.set_binary(&binary::next_release().unwrap());
    let (done, printed) = run(&server, &["upgrade", "restart", "--with", "false"]).await;
    assert!(!done && printed.contains("continues with the version that it runs"), "{printed}");

    let state = root.get(UPGRADE).await.expect_ok();
    assert_eq!(state["stage"], "overdue");
    assert_eq!(state["nodes"][0]["restart"]["version"], "999.0.0");
    let metrics = server.get("/metrics").await;
    assert!(String::from_utf8_lossy(&metrics.bytes).contains("\nalphorn_upgrade_restart_overdue 1\n"));
    let (healthy, printed) = run(&server, &["doctor"]).await;
    assert!(!healthy && printed.contains("was not restarted, and still runs version"), "{printed}");
    let (done, printed) = run(&server, &["upgrade", "finalise", "--yes"]).await;
    assert!(!done && printed.contains("still runs the older version"), "{printed}");
}
