//! A random history that is compacted at random points gives the responses of the whole log.

use std::path::Path;

use alphorn_tests::Server;
use rusqlite::Connection;
use serde_json::Value;

use super::random_work::RandomWork;
use crate::back_up_continuously::result_of;

/// Removes what depends on the time of the request, or on the run of the server.
fn remove_variable(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|name, _| !["age", "start", "next_batch", "presence"].contains(&name.as_str()));
            fields.values_mut().for_each(remove_variable);
        }
        Value::Array(items) => items.iter_mut().for_each(remove_variable),
        _ => {}
    }
}

/// Returns the responses of a copy of the stopped server, whose tables are rebuilt from the log in `database`.
async fn responses(server: &Server, database: &Path, work: &RandomWork) -> Vec<(String, Value)> {
    let mut copy = Server::builder().standalone().prepare().unwrap();
    assert!(
        std::process::Command::new("cp")
            .arg("-aT")
            .args([server.data_dir(), copy.data_dir()])
            .status()
            .unwrap()
            .success()
    );
    std::fs::copy(database, copy.data_dir().join("alphorn.db")).unwrap();
    result_of(&copy, "store rebuild").await;
    copy.start_again().await;
    let mut responses = Vec::new();
    for (user, paths) in work.reads(true) {
        for path in paths {
            let response = user.with_client(copy.client().clone()).get(&path).await;
            assert!(response.status == 200 || path.contains("dehydrated"), "{}", response.summary());
            let mut body = serde_json::from_slice(&response.bytes).unwrap();
            remove_variable(&mut body);
            responses.push((path, body));
        }
    }
    responses
}

/// `ALPHORN_SEED` tries another history.
#[tokio::test]
async fn a_random_history_keeps_its_responses() {
    let seed = alphorn_tests::binary::environment("ALPHORN_SEED").map_or(1, |seed| seed.parse().unwrap());
    let (mut server, folder) = (Server::builder().standalone().start().await, tempfile::tempdir().unwrap());
    result_of(&server, &format!("backup {}", folder.path().display())).await;
    let [database, whole] = [&server.data_dir(), folder.path()].map(|folder| folder.join("alphorn.db"));
    let mut work = RandomWork::begin(&server, seed).await;
    for _ in 0..3 {
        work.work(&server).await;
        server.stop().await;
        let sql = format!(
            "ATTACH '{}' AS live; INSERT OR IGNORE INTO main.log SELECT * FROM live.log",
            database.display()
        );
        Connection::open(&whole).unwrap().execute_batch(&sql).unwrap();
        assert_ne!(result_of(&server, "store compact --keep-hours 0").await["removed"], 0);
        result_of(&server, "store check").await;
        let (found, expected) =
            (responses(&server, &database, &work).await, responses(&server, &whole, &work).await);
        found.iter().zip(&expected).for_each(|(found, expected)| assert_eq!(found, expected));
        server.start_again().await;
    }
}
