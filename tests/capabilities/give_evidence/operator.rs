//! Operators look after drills, backups and upgrades, and get no access to people or messages.

use std::collections::BTreeSet;

use alphorn_tests::{Server, User, user::room_path};
use http::Method;
use serde_json::{Value, json};

use super::{API, check_store, evidence, line, run};
use crate::admin_api::administrator;

const DRILLS: &str = "/_alphorn/v1/drills";

/// Everything that the role adds to the rights of an ordinary account.
const ALLOWED: [&str; 12] = [
    "GET /_alphorn/admin/v1/backups/status",
    "GET /_alphorn/admin/v1/nodes",
    "GET /_alphorn/admin/v1/storage",
    "GET /_alphorn/admin/v1/upgrade",
    "GET /_alphorn/v1/drills/readiness",
    "GET /_alphorn/v1/drills/status",
    "GET /_alphorn/v1/operation/checks",
    "GET /_alphorn/v1/operation/report",
    "POST /_alphorn/admin/v1/backups/unmute",
    "POST /_alphorn/v1/drills/approve",
    "POST /_alphorn/v1/drills/stop",
    "POST /_alphorn/v1/drills/withdraw",
];

async fn operator(server: &Server) -> User {
    let otto = server.register("otto").await;
    run(server, "role set otto --operator").await;
    otto
}

/// Returns the method and path of each endpoint in the OpenAPI documents, with `user` for every parameter.
fn endpoints(user: &str) -> Vec<(Method, String)> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/openapi")).unwrap() {
        let file = entry.unwrap().path();
        if !file.to_string_lossy().ends_with(".openapi.json") {
            continue;
        }
        let document: Value = serde_json::from_slice(&std::fs::read(file).unwrap()).unwrap();
        for (path, operations) in document["paths"].as_object().unwrap() {
            let parts: Vec<_> =
                path.split('/').map(|part| if part.starts_with('{') { user } else { part }).collect();
            let methods = operations.as_object().unwrap().keys();
            found.extend(
                methods.map(|method| (method.to_uppercase().parse::<Method>().unwrap(), parts.join("/"))),
            );
        }
    }
    found
}

async fn is_refused(user: &User, method: &Method, path: &str) -> bool {
    let body = if method == Method::GET { "" } else { "{}" };
    user.raw(method.clone(), path, &[], body.into()).await.status == 403
}

#[tokio::test]
async fn of_all_endpoints_the_role_opens_only_those_for_operation() {
    let server = Server::start().await;
    let (otto, ben, anna) =
        (operator(&server).await, server.register("ben").await, server.register("anna").await);
    let room = anna.create_room(json!({ "name": "planted room" })).await;
    anna.send_text(&room, "planted message").await;
    run(&server, "alert roles anna --sender critical").await;
    let (mut refused, mut opened) = (0, BTreeSet::new());
    for (method, path) in endpoints(&alphorn_tests::segment(&anna.user_id)) {
        if is_refused(&ben, &method, &path).await {
            refused += 1;
            if !is_refused(&otto, &method, &path).await {
                opened.insert(format!("{method} {path}"));
            }
        }
    }
    assert_eq!(Vec::from_iter(opened), ALLOWED);
    assert!(refused > 100, "only {refused} endpoints refused an ordinary account");
    otto.get(&room_path(&room, "messages?dir=b")).await.expect_status(403);
    let roles = format!("/_alphorn/v1/compliance/roles/{}", alphorn_tests::segment(&otto.user_id));
    otto.put(&roles, json!({ "operator": true, "auditor": true })).await.expect_status(403);

    let pages = || ALLOWED.iter().filter_map(|endpoint| endpoint.strip_prefix("GET "));
    for path in pages() {
        let page = otto.get(path).await.expect_ok().to_string();
        assert!(
            !page.contains("planted") && !page.contains("@anna") && !page.contains(&room),
            "{path}: {page}"
        );
    }
    run(&server, "role set otto --auditor --remove-others").await;
    for path in pages() {
        otto.get(path).await.expect_status(403);
    }
}

#[tokio::test]
async fn an_operator_approves_drills_until_an_access_review_removes_the_role() {
    let mut server = super::start("").await;
    let (root, otto) = (administrator(&server).await, operator(&server).await);
    let approvers =
        async || root.get(&format!("{DRILLS}/status")).await.expect_ok()["kinds"][1]["approved_by"].take();
    otto.post(&format!("{DRILLS}/approve"), json!({ "kind": "kill_node", "terms": 0 })).await.expect_ok();
    assert_eq!(approvers().await, json!([otto.user_id]));

    let review = format!("{API}/access-review");
    let held = root.get(&review).await.expect_ok()["roles"][0].take();
    assert_eq!((&held["role"], &held["is_unused"]), (&json!("operator"), &json!(false)), "{held}");
    assert!(held["last_used_at_ms"].is_u64(), "{held}");
    let removal = json!({ "user_id": otto.user_id, "role": "operator", "keep": false });
    root.post(&review, json!({ "decisions": [removal] })).await.expect_ok();
    assert_eq!(approvers().await, json!([]));
    otto.post(&format!("{DRILLS}/stop"), json!({})).await.expect_status(403);

    // The role adds nothing to the rights of an administrator, so the evidence does not report the combination.
    run(&server, "role set root --operator").await;
    assert_eq!(line(&evidence(&server).await, "administrators")["values"]["with_roles"], 0);
    run(&server, "role set root --auditor --remove-others").await;
    run(&server, "role set root --operator --remove-others").await;
    assert_eq!(line(&evidence(&server).await, "administrators")["values"]["with_roles"], 1);
    check_store(&mut server).await;
}

#[tokio::test]
async fn an_approved_change_of_site_is_overdue_until_it_has_passed() {
    let server = super::start("").await;
    let (root, otto) = (administrator(&server).await, operator(&server).await);
    let is_overdue =
        async || root.get(&format!("{DRILLS}/status")).await.expect_ok()["sites"]["is_overdue"].take();
    assert_eq!(is_overdue().await, false);
    assert_eq!(line(&evidence(&server).await, "site_drills")["values"], json!({}));
    for user in [&root, &otto] {
        user.post(&format!("{DRILLS}/approve"), json!({ "kind": "change_site", "terms": 0 }))
            .await
            .expect_ok();
    }
    assert_eq!(is_overdue().await, true);
    let report = evidence(&server).await;
    let sites = line(&report, "site_drills");
    assert!(sites["basis"] == "unchecked" && sites["values"]["overdue"] == 1, "{sites}");
}
