//! Upgrading the server: the current version opens a data folder that an earlier version created.
//!
//! `save-data-folder` (`tests/src/bin`) creates the archive. It was run with the program of commit 9a7d1e8.

mod released_data;
pub(crate) mod released_interfaces;
mod way_back;

use std::process::Command;

use alphorn_tests::{Response, Server, User, segment};
use serde_json::Value;

const ARCHIVE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/capabilities/upgrade_server/data.tar.gz");

/// Fields that depend on the time of the request or on the position in the log.
const VARIABLE_FIELDS: [&str; 8] =
    ["age", "etag", "now", "start", "end", "next_batch", "prev_batch", "last_active_ago"];

/// Describes the first saved value that is missing in a response. Additional fields are allowed.
fn first_difference(saved: &Value, response: &Value) -> Option<String> {
    match (saved, response) {
        (Value::Object(fields), Value::Object(_)) => {
            let fields = fields.iter().filter(|(name, _)| !VARIABLE_FIELDS.contains(&name.as_str()));
            let mut differences = fields.filter_map(|(name, value)| {
                first_difference(value, &response[name]).map(|difference| format!("{name}.{difference}"))
            });
            differences.next()
        }
        // Later versions can have more default push rules.
        (Value::Array(rules), Value::Array(others)) if others.iter().any(|rule| rule["default"] == true) => {
            rules.iter().find(|rule| !others.contains(rule)).map(|rule| format!(" {rule} is missing"))
        }
        (Value::Array(items), Value::Array(others)) if items.len() == others.len() => {
            let mut pairs = items.iter().zip(others).enumerate();
            pairs.find_map(|(index, (item, other))| {
                first_difference(item, other).map(|difference| format!("{index}.{difference}"))
            })
        }
        _ => (saved != response).then(|| format!(" {response} instead of {saved}")),
    }
}

/// Returns the body of a successful response, as JSON or as text.
fn body_of(response: &Response) -> Value {
    assert_eq!(response.status, 200, "{}", response.summary());
    let body = String::from_utf8_lossy(&response.bytes);
    serde_json::from_str(&body).unwrap_or_else(|_| Value::from(&*body))
}

#[tokio::test]
async fn a_data_folder_of_an_earlier_version_is_compacted_without_loss() {
    open_earlier_folder(true).await;
}

#[tokio::test]
async fn a_data_folder_of_an_earlier_version_opens_without_loss() {
    let (server, _home) = open_earlier_folder(false).await;
    // What the earlier version could not read is written only after the finalisation.
    let rotate = ["federation", "rotate-key"];
    let (done, printed) = way_back::run(&server, &rotate).await;
    assert!(!done && printed.contains("needs feature level 2"), "{printed}");
    for command in [&["upgrade", "finalise", "--yes"][..], &rotate[..]] {
        let (done, printed) = way_back::run(&server, command).await;
        assert!(done, "{printed}");
    }
}

async fn open_earlier_folder(compacts: bool) -> (Server, tempfile::TempDir) {
    let home = tempfile::tempdir().unwrap();
    let tar = Command::new("tar").arg("-xzf").arg(ARCHIVE).arg("-C").arg(home.path()).status();
    assert!(tar.unwrap().success());
    let saved = std::fs::read_to_string(home.path().join("saved.json")).unwrap();
    let saved: Value = serde_json::from_str(&saved).unwrap();
    let mut server = Server::builder().home(home.path()).start().await;
    if compacts {
        crate::back_up_continuously::result_of(&server, "upgrade finalise --yes").await;
        crate::compact_the_log::compact(&mut server).await;
    }
    let user = |index: usize| User::from_login(server.client(), &saved["users"][index]).unwrap();
    let (alice, bob) = (user(0), user(1));

    let responses = saved["responses"].as_array().unwrap();
    assert!(responses.len() > 15);
    for request in responses {
        let path = request["path"].as_str().unwrap();
        let response = match request["method"].as_str() {
            Some("GET") => alice.get(path).await,
            _ => alice.post(path, request["body"].clone()).await,
        };
        assert_eq!(first_difference(&request["response"], &body_of(&response)), None, "{path}");
    }

    // The sync token of the earlier version is valid, and returns what was sent after it.
    let room = saved["room"].as_str().unwrap();
    let sync = bob.sync(saved["since"].as_str()).await;
    assert_eq!(sync["to_device"]["events"][0]["content"]["text"], "to a device");
    let timeline = sync["rooms"]["join"][room]["timeline"]["events"].as_array().unwrap();
    assert_eq!(timeline[0]["content"]["body"], "after the token");

    // The server can be used as before, and its log and tables agree.
    let event = server.login("alice").await.send_text(room, "after the upgrade").await;
    server.stop().await;
    let check = server.run(&["store", "check"]);
    assert!(check.status.success(), "{}", String::from_utf8_lossy(&check.stdout));
    server.start_again().await;
    bob.get(&alphorn_tests::user::room_path(room, &format!("event/{}", segment(&event)))).await.expect_ok();

    (server, home)
}
