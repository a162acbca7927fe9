//! People approve self-drills, and a server that is not ready for one says why. `tests/clients/self-drill` injects the faults.

use alphorn_tests::alerts::{ALERTS, command, nurse, officer, plan, raise};
use alphorn_tests::{Server, User};
use serde_json::{Value, json};

use crate::admin_api::administrator;

const API: &str = "/_alphorn/v1/drills";

/// Returns the result of a command, or its error.
async fn run(server: &Server, command: &str) -> Result<Value, String> {
    let output = server.run_async(&command.split(' ').chain(["--json"]).collect::<Vec<_>>()).await;
    if output.status.success() {
        Ok(serde_json::from_slice(&output.stdout).unwrap())
    } else {
        Err(String::from_utf8(output.stderr).unwrap())
    }
}

/// The approvals of `kill_node`.
async fn approvers(user: &User) -> Value {
    user.get(&format!("{API}/status")).await.expect_ok()["kinds"][1]["approved_by"].take()
}

/// Whether a precondition of `kill_node` holds.
async fn holds(user: &User, condition: &str) -> bool {
    let readiness = user.get(&format!("{API}/readiness")).await.expect_ok();
    readiness["kinds"][1]["unmet"].as_array().unwrap().iter().all(|unmet| unmet["condition"] != condition)
}

#[tokio::test]
async fn a_kind_of_drill_needs_two_people_who_have_seen_its_terms_and_keep_their_roles() {
    let server = Server::start().await;
    let (root, officer, anna) =
        (administrator(&server).await, officer(&server).await, server.register("anna").await);
    let (approve, stop) = (format!("{API}/approve"), format!("{API}/stop"));
    let approval = |terms: u64| json!({ "kind": "kill_node", "terms": terms });
    anna.get(&format!("{API}/status")).await.expect_error(403, "M_FORBIDDEN");
    anna.post(&stop, json!({})).await.expect_error(403, "M_FORBIDDEN");
    command(&server, "roles anna --sender information").await;
    assert_eq!(anna.post(&stop, json!({})).await.expect_ok()["stopped"], false);
    anna.post(&approve, approval(0)).await.expect_error(403, "M_FORBIDDEN");

    root.post(&approve, approval(0)).await.expect_ok();
    server.login("root").await.post(&approve, approval(0)).await.expect_ok();
    assert!(!holds(&anna, "approval").await, "two devices are one person");
    officer.post(&approve, approval(0)).await.expect_ok();
    assert!(holds(&anna, "approval").await);
    assert!(
        run(&server, "drill now kill-leader").await.unwrap_err().contains("approval of 2 people, found 0")
    );

    let planned = run(&server, "drill plan --day sunday --at 03:10 --zone Europe/Zurich").await.unwrap();
    assert!(planned["next"]["at_ms"].is_u64() && planned["approvals_removed"] == false, "{planned}");
    assert!(run(&server, "drill plan --day sunday --at 25:00").await.unwrap_err().contains("such as 03:10"));
    assert!(run(&server, "drill plan --rota nobody").await.unwrap_err().contains("rota not found"));
    run(&server, "drill plan --off --usual-pause kill-node=2.5").await.unwrap();
    assert_eq!(approvers(&anna).await, json!([]));
    root.post(&approve, approval(0)).await.expect_error(409, "M_BAD_STATE");
    for user in [&root, &officer] {
        user.post(&approve, approval(1)).await.expect_ok();
    }
    command(&server, "roles officer --planner").await;
    assert_eq!(approvers(&anna).await, json!([root.user_id]));
    root.post(&format!("{API}/withdraw"), json!({ "kind": "kill_node" })).await.expect_ok();
    assert_eq!(approvers(&anna).await, json!([]));

    let document = server.get(&format!("{API}/openapi.json")).await.expect_ok();
    let document = serde_json::to_string_pretty(&document).unwrap() + "\n";
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/openapi/drills-api.openapi.json");
    if std::env::var_os("ALPHORN_WRITE_DOCS").is_some() {
        std::fs::write(path, &document).unwrap();
    }
    assert!(std::fs::read_to_string(path).unwrap() == document, "run this test with ALPHORN_WRITE_DOCS=1");
}

#[tokio::test]
async fn a_server_that_is_not_ready_refuses_a_drill_and_names_each_reason() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let refusal = run(&server, "drill now kill-node").await.unwrap_err();
    for reason in ["approval", "rehearsal", "no watcher", "no duty officer"] {
        assert!(refusal.contains(reason), "{refusal}");
    }
    let refusal = run(&server, "drill now change-site").await.unwrap_err();
    assert_eq!(refusal.contains("not a cluster"), server.cluster_name().is_none(), "{refusal}");
    assert!(!holds(&root, "nodes").await && holds(&root, "alerts").await);
    assert!(root.get(&format!("{API}/status")).await.expect_ok()["current"].is_null());

    let officer = officer(&server).await;
    nurse(&server, 1).await;
    raise(&officer, plan("Fire")).await;
    assert!(holds(&root, "duty_officer").await && !holds(&root, "alerts").await);

    // Only the token of a watcher can report results.
    officer.put(&format!("{ALERTS}/templates/it"), plan("Outage")).await.expect_ok();
    for (format, status) in [("heartbeat", 403), ("watcher", 200)] {
        let save =
            format!("source save {format} --template it --format {format} --heartbeat 3600 --from officer");
        let token = run(&server, &save).await.unwrap()["token"].as_str().unwrap().to_owned();
        let judge = format!("{API}/judges/{format}");
        root.post(&judge, json!({})).await.expect_error(401, "M_UNKNOWN_TOKEN");
        assert_eq!(server.post(&format!("{judge}?access_token={token}"), json!({})).await.status, status);
    }
}
