//! Signing in on a cluster, also while its log has no majority.

#![expect(clippy::unwrap_used, reason = "a failed helper function fails the test")]

#[expect(dead_code, reason = "the capability tests use the rest")]
#[path = "../../capabilities/sign_in_with_a_browser/browser.rs"]
mod browser;

use std::time::Duration;

use alphorn_tests::nodes::Nodes;
use futures_util::future::join_all;
use http::Method;
use serde_json::json;

use self::browser::{Browser, OAuthApp, PUBLIC, post_form};

#[tokio::test]
async fn codes_work_once_on_all_nodes_and_an_outage_signs_nobody_out() {
    let config = format!("public_base_url = '{PUBLIC}'\n[signin]\naccess_token_seconds = 4");
    let mut nodes = Nodes::builder().config(&config).try_start().await.unwrap();
    let alice = nodes.register("alice").await;
    nodes.wait_for_all_nodes(&alice, browser::WHOAMI).await;
    let app = OAuthApp::register(&nodes.client(0)).await;
    let apps: Vec<_> = nodes.clients().into_iter().map(|client| OAuthApp { client, ..app.clone() }).collect();

    for round in 0..10 {
        let mut browser = Browser::new(nodes.clients());
        browser.open(&app.url(&format!("PHONE{round}"))).await;
        browser.enter_password("alice").await;
        let code = OAuthApp::consent(&mut browser).await;
        let responses = join_all(apps.iter().map(|app| app.exchange(&code))).await;
        let granted: Vec<_> = responses.iter().filter(|response| response.status == 200).collect();
        assert_eq!(granted.len(), 1, "round {round}");
        let tokens = granted[0].json();
        let refreshed = join_all(apps.iter().map(|app| app.refresh(&tokens))).await;
        assert!(refreshed.iter().all(|response| response.expect_ok() == refreshed[0].json()));
    }

    let request = apps[0].request_for_device("TABLET").await;
    let mut browser = Browser::new(vec![nodes.client(1)]);
    browser.open(request["verification_uri_complete"].as_str().unwrap()).await;
    browser.enter_password("alice").await;
    browser.submit("allow", &[]).await;
    tokio::time::sleep(Duration::from_millis(500)).await;
    apps[2].poll(&request).await.expect_ok();

    let path = "/_matrix/client/unstable/io.element.msc4388/rendezvous";
    let created = nodes.node(0).post(path, json!({ "data": "hello" })).await.expect_ok();
    let path = format!("{path}/{}", created["id"].as_str().unwrap());
    assert_eq!(nodes.node(1).get(&path).await.expect_ok()["data"], "hello");
    let reply = json!({ "data": "reply", "sequence_token": created["sequence_token"] });
    nodes.client(2).json(Method::PUT, None, &path, &reply).await.unwrap().expect_ok();

    let (kept, revoked) = (app.sign_in("alice", "KEPT").await, app.sign_in("alice", "REVOKED").await);
    post_form(&app.client, "/oauth2/revoke", &[("token", revoked["access_token"].as_str().unwrap())])
        .await
        .expect_ok();
    tokio::time::sleep(Duration::from_secs(4)).await;
    app.whoami(&kept).await.expect_error(401, "M_UNKNOWN_TOKEN");
    nodes.kill_machine(1);
    nodes.kill_machine(2);
    let refusal = app.refresh(&kept).await.expect_status(503);
    assert_eq!((&refusal["error"], refusal.get("errcode")), (&json!("temporarily_unavailable"), None));
    let noticed = async {
        while app.whoami(&kept).await.status != 200 {
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(20), noticed).await.expect("the expired token reads");
    assert_ne!(app.whoami(&revoked).await.status, 200);
}
