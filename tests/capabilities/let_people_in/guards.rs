//! Whom a link does not let in, and what does not spend it.

use alphorn_tests::User;
use alphorn_tests::alerts::{number, officer, plan, raise};
use serde_json::json;

use super::{DAY, Ward, code_in};
use crate::admin_api::ADMIN;
use crate::alert_people::{filled_form, link_of, submit};

#[tokio::test]
async fn who_becomes_an_administrator_or_leaves_after_the_sending_is_refused() {
    let people =
        [("boss", Some(1)), ("mover", Some(2)), ("leaver", Some(3)), ("chief", Some(4)), ("zoe", Some(5))];
    let ward = Ward::start(&people).await;
    let run = async |arguments: &[&str]| assert!(ward.server.run_async(arguments).await.status.success());
    run(&["user", "admin", "chief"]).await;
    ward.open().await;
    let for_zoe = ward.wait_for_code(5, 1).await;
    assert!(ward.codes_sent_to(4).is_empty());
    ward.show_code("chief").await.expect_status(409);

    run(&["user", "admin", "boss"]).await;
    ward.change_member(&ward.group, "remove", "mover").await;
    run(&["user", "leave", "leaver", "--yes"]).await;
    for (name, index) in [("boss", 1), ("mover", 2), ("leaver", 3)] {
        assert_eq!(ward.refusal(&ward.wait_for_code(index, 1).await, name).await, "invalid_link", "{name}");
    }
    ward.enter(&for_zoe, "zoe").await.expect_ok();
}

#[tokio::test]
async fn an_account_with_keys_and_no_device_is_no_newcomer() {
    let ward = Ward::start(&[("anna", Some(1))]).await;
    ward.open().await;
    let session = ward.enter(&ward.wait_for_code(1, 1).await, "anna").await.expect_ok();
    let anna = User::from_login(ward.server.client(), &session).unwrap();

    let key = "nqOvzeuGWT/sRx3h7+MHoInYj3Uk2LD/unI9kDYcHwk";
    let master =
        json!({ "user_id": anna.user_id, "usage": ["master"], "keys": { format!("ed25519:{key}"): key } });
    anna.post("/_matrix/client/v3/keys/device_signing/upload", json!({ "master_key": master }))
        .await
        .expect_ok();
    anna.post("/_matrix/client/v3/logout", json!({})).await.expect_ok();

    ward.open().await;
    ward.server.settle().await;
    assert_eq!(ward.codes_sent_to(1).len(), 1);
    assert_eq!(ward.overview().await["outside"][0]["obstacle"], "returning");
    ward.show_code("anna").await.expect_status(409);
}

#[tokio::test]
async fn neither_fetching_a_link_nor_a_forbidden_network_spends_it() {
    let policy = "[[signin.policies]]\ngroups = ['Indoors']\nnetworks = ['192.0.2.0/24']";
    let mut ward =
        Ward::start_with(&[("anna", Some(1))], |providers| [&providers.config, policy].concat()).await;
    ward.server.stop().await;
    ward.server.configure("signin.passwords = 'off'".parse().unwrap());
    ward.server.start_again().await;

    let indoors = ward.add_group("Indoors", "anna").await;
    ward.open().await;
    let code = ward.wait_for_code(1, 1).await;
    // Browsers keep the fragment to themselves, but a scanner may escape it.
    for path in ["/".to_owned(), format!("/%23/enter/{code}")] {
        ward.server.get(&path).await;
    }
    assert_eq!(ward.refusal(&code, "anna").await, "network");

    ward.change_member(&indoors, "remove", "anna").await;
    ward.enter(&code, "anna").await.expect_ok();
}

#[tokio::test]
async fn the_answer_link_of_an_alert_takes_an_answer_and_admits_nobody() {
    let ward = Ward::start(&[("anna", Some(1))]).await;
    ward.open().await;
    let code = ward.wait_for_code(1, 1).await;

    let mut outage = plan("IT outage");
    outage["steps"][0]["audience"] = json!([{ "kind": "person", "id": ward.user_id("anna") }]);
    raise(&officer(&ward.server).await, outage).await;
    let link = link_of(&ward.providers, 1).await;
    assert_eq!(ward.refusal(&code_in(&link), "anna").await, "invalid_link");

    let form = filled_form(&ward.server, &link, 1).await;
    for page in [ward.server.get(&link).await, submit(&ward.server, &link, &form).await] {
        let text = String::from_utf8_lossy(&page.bytes);
        assert!(text.contains("IT outage") && !text.contains("/enter/") && !text.contains(&code), "{text}");
        assert!(!page.headers.contains_key("set-cookie"));
    }

    // Her own link would be refused if the account had a device.
    ward.enter(&code, "anna").await.expect_ok();
}

#[tokio::test]
async fn a_private_number_counts_however_it_is_written() {
    let ward = Ward::start(&[("ben", Some(1))]).await;
    let import = async |name: &str, number: &str| {
        let row =
            json!({ "username": name, "display_name": name, "private_mobile": number, "groups": ["Ward"] });
        ward.root.post(&format!("{ADMIN}/people/import"), json!({ "people": [row] })).await.expect_ok();
    };
    import("anna", "079 555 01 02").await;
    ward.server.advance(8 * DAY).await;
    ward.open().await;
    assert_eq!(number(5_550_102), "+41795550102");
    ward.enter(&ward.wait_for_code(5_550_102, 1).await, "anna").await.expect_ok();

    let for_ben = ward.wait_for_code(1, 1).await;
    import("twin", "079 000 00 01").await;
    assert_eq!(ward.refusal(&for_ben, "ben").await, "invalid_link");
}
