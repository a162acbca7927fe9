//! Servers join an organisation with a token, and are removed from it.

use alphorn_tests::alerts::{ALERTS, nurse, officer, plan, raise, until};
use alphorn_tests::{Server, smtp::SmtpServer};
use serde_json::{Value, json};

async fn start(name: &str) -> Server {
    let listener = SmtpServer::free_address().unwrap();
    let config =
        format!("server_name = '{name}'\n[federation]\nprobe_seconds = 1\nsite_listeners = ['{listener}']");
    Server::builder().config(&config).start().await
}

/// Returns what a command prints, or its error.
async fn run(server: &Server, words: &str) -> Result<String, String> {
    let output = server.run_async(&Vec::from_iter(words.split(' '))).await;
    let text = |bytes| String::from_utf8(bytes).unwrap();
    if output.status.success() { Ok(text(output.stdout)) } else { Err(text(output.stderr)) }
}

async fn json_of(server: &Server, words: &str) -> Value {
    serde_json::from_str(&run(server, &format!("{words} --json")).await.unwrap_or_default())
        .unwrap_or_default()
}

async fn invite(server: &Server) -> String {
    format!("site join {}", json_of(server, "site invite").await["token"].as_str().unwrap())
}

async fn wait_for_links(server: &Server, expected: &[&str]) {
    let is_linked = |site: &Value, name: &str| site["server"] == name && site["reaches_this_site"] == true;
    until("the links", async || {
        json_of(server, "federation status").await["sites"].as_array().is_some_and(|sites| {
            sites.len() == expected.len()
                && sites.iter().zip(expected).all(|(site, name)| is_linked(site, name))
        })
    })
    .await;
}

#[tokio::test]
async fn sites_join_with_one_token_each_learn_of_each_other_and_stay_removed() {
    let (hospital, clinic, home) =
        tokio::join!(start("hospital.test"), start("clinic.test"), start("home.test"));

    let join = invite(&hospital).await;
    assert!(run(&hospital, &join).await.unwrap_err().contains("this site has created the token"));
    let joined = run(&clinic, &format!("{join} --name Seeburg")).await.unwrap();
    assert!(joined.contains("hospital.test: both directions work"), "{joined}");
    assert!(run(&home, &join).await.unwrap_err().contains("the token has expired, or was used"));

    let join = invite(&clinic).await;
    assert!(
        run(&home, &format!("{join} --name Seeburg"))
            .await
            .unwrap_err()
            .contains("another site is called Seeburg")
    );
    run(&home, &join).await.unwrap();
    wait_for_links(&hospital, &["clinic.test", "home.test"]).await;

    let (sender, anna) = (officer(&hospital).await, nurse(&home, 0).await);
    let mut plan = plan("Fire");
    plan["steps"][0] =
        json!({ "audience": [{ "kind": "remote", "id": "home.test" }], "wait_seconds": 3_600 });
    raise(&sender, plan).await;
    until("the alert", async || {
        anna.get(&format!("{ALERTS}/inbox")).await.expect_ok()["entries"][0].is_object()
    })
    .await;

    run(&clinic, "site update --name Lakeside").await.unwrap();
    let name = async || json_of(&hospital, "federation status").await["sites"][0]["name"].clone();
    until("the new name", async || name().await == "Lakeside").await;

    let copies =
        async || sender.get(&format!("{ALERTS}/sites")).await.expect_ok()["sites"].as_array().unwrap().len();
    until("both copies", async || copies().await == 2).await;
    assert!(run(&hospital, "site remove home").await.unwrap_err().contains("clinic.test, home.test"));
    run(&hospital, "site remove home.test").await.unwrap();
    wait_for_links(&hospital, &["clinic.test"]).await;
    let files = || std::fs::read_dir(hospital.data_dir().join("site-copies")).unwrap().count();
    until("the copy is deleted", async || copies().await == 1 && files() == 1).await;
    assert!(!hospital.log_text().contains("waiting for the database to close"));
}
