//! Whom a server trusts: the table of sites, certificates, signatures and keys.

use alphorn_tests::{
    Server, segment,
    sites::{PEER_NAME, Peer, Sites},
};
use http::Method;
use serde_json::{Value, json};

const PING: &str = "/_matrix/federation/unstable/io.alphorn/ping";
const NOTARY: &str = "/_matrix/key/v2/query";

/// Returns the servers whose keys are in the response of a notary.
fn servers_of(response: &Value) -> Vec<&str> {
    let documents = response["server_keys"].as_array().unwrap();
    documents.iter().map(|document| document["server_name"].as_str().unwrap()).collect()
}

#[tokio::test]
async fn only_sites_are_accepted_and_learn_about_other_sites() {
    let sites = Sites::builder(2).with_peer().start().await;
    sites.peer(0).get(PING).await.expect_ok();
    let stranger = sites.peer_named(0, "stranger.test");
    stranger.get(PING).await.expect_error(403, "M_FORBIDDEN");
    sites[0].get(PING).await.expect_error(401, "M_UNAUTHORIZED");

    let question = json!({ "server_keys": { "site0.test": {}, "site1.test": {} } });
    assert_eq!(servers_of(&stranger.post(NOTARY, question.clone()).await.expect_ok()), ["site0.test"]);
    let response = sites.peer(0).post(NOTARY, question).await.expect_ok();
    assert_eq!(servers_of(&response), ["site0.test", "site1.test"]);
    let mut document = response["server_keys"][1].clone();
    let signatures = document.as_object_mut().unwrap().remove("signatures").unwrap();
    for name in ["site0.test", "site1.test"] {
        assert_eq!(signatures[name]["ed25519:test"], sites.peer_named(0, name).signature(document.clone()));
    }

    // The signature covers the canonical form, in which fractions remain.
    let content = json!({ "server_keys": { "site1.test": {} }, "a": [1.1, "\u{e9}"] });
    for (number, expected) in [("1.1", 1), ("1.2", 0)] {
        let text = format!(r#"{{ "server_keys": {{"site1.test": {{}}}}, "a": [{number}, "\u00E9"] }}"#);
        let response = sites.peer(0).send(Method::POST, NOTARY, Some(&content), text).await.expect_ok();
        assert_eq!(servers_of(&response).len(), expected, "{number}");
    }
}

#[tokio::test]
async fn a_site_cannot_be_impersonated_even_in_the_open_mode() {
    let sites = Sites::builder(1).with_peer().config("federation.mode = 'open'").start().await;
    let (peer, other) = (sites.peer(0), sites.peer_named(0, "other.test"));
    peer.get(PING).await.expect_ok();
    for forged in [
        Peer { address: sites[0].address(), tls: None, ..peer.clone() },
        Peer { tls: other.tls.clone(), ..peer.clone() },
        Peer { key: other.key.clone(), ..peer.clone() },
        Peer { destination: "other.test".to_owned(), ..peer.clone() },
    ] {
        forged.get(PING).await.expect_error(401, "M_UNAUTHORIZED");
    }
    for origin in [PEER_NAME.to_uppercase(), format!("{PEER_NAME}."), Sites::name(0)] {
        Peer { origin, ..peer.clone() }.get(PING).await.expect_error(403, "M_FORBIDDEN");
    }
}

#[tokio::test]
async fn keys_of_a_stranger_outlast_it_and_a_restart() {
    let sites = Sites::builder(1).config("federation.mode = 'open'").start().await;
    let ((mut notary, _), (mut stranger, name)) =
        tokio::join!(sites.start_stranger(), sites.start_stranger());
    let path = format!("{NOTARY}/{}", segment(&name));
    assert!(servers_of(&sites[0].get(&path).await.expect_ok()).is_empty(), "private addresses are filtered");
    let published = stranger.get("/_matrix/key/v2/server").await.expect_ok();
    assert_eq!(servers_of(&notary.get(&path).await.expect_ok()), [&name]);

    stranger.kill();
    notary.stop().await;
    notary.start_again().await;
    assert_eq!(
        notary.get(&path).await.expect_ok()["server_keys"][0]["verify_keys"],
        published["verify_keys"]
    );
}

#[tokio::test]
async fn mistakes_in_the_configuration_prevent_the_start() {
    for (config, expected) in [
        ("server_name = 'localhost'", "cannot federate"),
        ("federation.sites.'b.test'.addresses = ['b.test']", "each with a port"),
        ("federation.sites.'b.test'.keys.'ed25519:1' = 'short'", "not an Ed25519 key"),
        ("federation.sites.'b.test'.name = 'B'", "no certificate for mutual TLS"),
    ] {
        let started = Server::builder().config("federation.enabled = true").config(config).try_start().await;
        let error = started.unwrap_err().to_string();
        assert!(error.contains(expected), "{error}");
    }
}
