//! The emergency folder, and answers that have waited on a device.

use alphorn_tests::alerts::{ALERTS, nurse, officer, plan, raise, recipient, set_profile, until};
use alphorn_tests::{Server, User};
use serde_json::{Value, json};

use crate::{admin_api::administrator, purge_history::check_store};

const FOLDER: &str = "/_alphorn/v1/alerts/folder";

fn item(site: &str, text: &str) -> Value {
    json!({ "kind": "plan", "title": "Fire", "text": text, "audience": [{ "kind": "site", "id": site }] })
}

fn with_file(url: &str) -> Value {
    json!({ "kind": "plan", "title": "Fire", "file": { "url": url, "name": "fire.pdf" }, "audience": [{ "kind": "everybody" }] })
}

async fn counts(officer: &User) -> Value {
    let found = officer.get(&format!("{FOLDER}/coverage")).await.expect_ok();
    json!([found["devices_current"], found["devices_outdated"], found["devices_without_certificate"]])
}

#[tokio::test]
async fn each_site_gets_its_items_and_the_devices_with_the_current_version_are_counted() {
    let server = Server::start().await;
    let officer = officer(&server).await;
    let (anna, ben) = (nurse(&server, 1).await, nurse(&server, 2).await);
    anna.put(&format!("{FOLDER}/items/bern"), item("bern", "Run")).await.expect_status(403);

    for (person, site) in [(&anna, "bern"), (&ben, "thun")] {
        set_profile(person, "site", site).await;
        officer.put(&format!("{FOLDER}/items/{site}"), item(site, "Stairs\r\n\tonly")).await.expect_ok();
        let folder = person.get(FOLDER).await.expect_ok();
        assert_eq!(json!([folder["items"][0]["id"], folder["items"][1]]), json!([site, null]));
        person.put(&format!("{FOLDER}/copy"), json!({ "version": folder["version"] })).await.expect_ok();
    }
    officer.put(&format!("{FOLDER}/copy"), json!({ "problem": "certificate" })).await.expect_ok();
    assert_eq!(counts(&officer).await, json!([2, 0, 1]));

    officer.put(&format!("{FOLDER}/items/bern"), item("bern", "The other stairs")).await.expect_ok();
    assert_eq!(counts(&officer).await, json!([1, 1, 1]));
    ben.post("/_matrix/client/v3/logout", json!({})).await.expect_ok();
    assert_eq!(counts(&officer).await, json!([0, 1, 1]));
}

#[tokio::test]
async fn a_plan_outlasts_the_erasure_of_its_publisher_and_goes_when_it_is_withdrawn() {
    let mut server = Server::start().await;
    let (root, officer) = (administrator(&server).await, officer(&server).await);
    for refused in
        [root.upload("application/pdf", "not hers").await, officer.upload("text/html", "<p>").await]
    {
        officer.put(&format!("{FOLDER}/items/fire"), with_file(&refused)).await.expect_status(400);
    }
    let mut downloads = Vec::new();
    for id in ["fire", "flood"] {
        let url = officer.upload("application/pdf", id).await;
        officer.put(&format!("{FOLDER}/items/{id}"), with_file(&url)).await.expect_ok();
        downloads.push(url.replace("mxc:/", "/_matrix/client/v1/media/download"));
    }

    assert!(
        server.run_async(&["person", "erase", "officer", "--yes", "--reason", "17"]).await.status.success()
    );
    until("the erasure is complete", async || {
        let list: Value =
            serde_json::from_slice(&server.run_async(&["--json", "person", "erasures"]).await.stdout)
                .unwrap();
        list["erasures"][0]["completed_at_ms"].is_u64()
    })
    .await;
    root.delete(&format!("{FOLDER}/items/flood")).await.expect_ok();

    assert_eq!(root.get(&downloads[0]).await.status, 200);
    assert_eq!(root.get(&downloads[1]).await.status, 404);
    check_store(&mut server).await;
}

#[tokio::test]
async fn an_answer_that_has_waited_counts_with_its_time_unless_there_is_a_later_one() {
    let server = Server::builder().moving_clock().start().await;
    let (officer, anna) = (officer(&server).await, nurse(&server, 1).await);
    let alert = raise(&officer, plan("Fire")).await;
    let inbox = anna.get(&format!("{ALERTS}/inbox")).await.expect_ok();
    let given_at = inbox["entries"][0]["alert"]["raised_at"].as_u64().unwrap() + 1;
    let send_late =
        async || anna.put(&format!("{alert}/answer?done_at={given_at}"), json!({ "choice": 2 })).await;

    send_late().await.expect_ok();
    assert_eq!(recipient(&officer, &alert, &anna.user_id).await["answer"]["at"], given_at);

    // Longer than a device's clock can be wrong.
    server.advance(std::time::Duration::from_secs(6)).await;
    anna.put(&format!("{alert}/answer"), json!({ "choice": 1 })).await.expect_ok();
    assert_eq!(send_late().await.expect_status(409)["io.alphorn.reason"], "superseded");
    assert_eq!(recipient(&officer, &alert, &anna.user_id).await["answer"]["choice"], 1);
}
