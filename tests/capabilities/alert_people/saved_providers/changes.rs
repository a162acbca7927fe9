//! What else follows when a saved provider is missing, replaced, removed, damaged or restored.

use alphorn_tests::alerts::{ALERTS, number, nurse, officer, plan, raise, set_profile, until};
use alphorn_tests::mock::Mock;
use alphorn_tests::sms::SmsGateway;
use alphorn_tests::smtp::SmtpServer;
use alphorn_tests::{Server, User, segment};
use serde_json::{Value, json};

use super::{
    BASE_URL, DAY, MOBILE, ROOT, assert_refused, described, mail_server, save, saved, start, wait_for_mail,
    with,
};
use crate::admin_api::{ADMIN, administrator};

/// Invitations of each kind. At one in two seconds, they outlast the saving of another mail server.
const BACKLOG: usize = 20;

async fn doctor(server: &Server) -> String {
    String::from_utf8(server.run_async(&["doctor"]).await.stdout).unwrap()
}

async fn flows(server: &Server) -> Value {
    let response = server.post("/_matrix/client/v3/register", json!({})).await;
    serde_json::from_str::<Value>(&super::text_of(&response)).unwrap()["flows"].clone()
}

async fn test_call(root: &User, number: &str) -> String {
    let result = root.post(&format!("{ALERTS}/phone_system/test"), json!({ "number": number })).await;
    result.expect_ok()["error"].to_string()
}

#[tokio::test]
async fn the_first_prefix_names_the_country_also_for_calls_and_after_the_gateway_is_removed() {
    let (server, root) = start("").await;
    let (gateway, phone_system) = (SmsGateway::start().await.unwrap(), Mock::start().await.unwrap());
    let (anna, officer) = (nurse(&server, 0).await, officer(&server).await);
    set_profile(&anna, "phone", "079 555 01 03").await;
    let system = json!({
        "address": phone_system.address.to_string(), "transport": "tcp", "user": "alphorn", "extensions": ["1xx"],
    });
    root.put(&format!("{ALERTS}/phone_system"), system).await.expect_ok();

    save(&root, &with(&described(&gateway), &json!({ "prefixes": ["+417", "+49"] })), MOBILE).await;
    raise(&officer, plan("Fire")).await;
    until("the alert", async || gateway.messages("Fire").iter().any(|sms| sms.to == "+41795550103")).await;
    assert!(test_call(&root, "143").await.contains("143 is not among"));

    root.delete(&format!("{ALERTS}/providers/sms")).await.expect_ok();
    assert_eq!(saved(&root).await["country_code"], 41);
    assert!(test_call(&root, "143").await.contains("143 is not among"));
    assert!(test_call(&root, MOBILE).await.contains("+41795550102 is not among"));
}

#[tokio::test]
async fn the_saved_country_applies_to_staff_lists_profiles_and_test_calls_unless_the_file_names_one() {
    for (config, expected) in [("", "+41795550102"), ("[alerts]\ncountry_code = 33", "+33795550102")] {
        let (server, root) = start(config).await;
        let (gateway, phone_system) = (SmsGateway::start().await.unwrap(), Mock::start().await.unwrap());
        let system = json!({
            "address": phone_system.address.to_string(), "transport": "tcp", "user": "alphorn", "extensions": ["1xx"],
        });
        root.put(&format!("{ALERTS}/phone_system"), system).await.expect_ok();
        save(&root, &described(&gateway), "+41795550100").await;

        let list = json!({ "people": [{ "username": "ben", "display_name": "Ben", "phone": "795550102" }] });
        let imported = root.post(&format!("{ADMIN}/people/import"), list).await.expect_ok();
        assert_eq!(imported["people"][0]["phone"], expected, "{imported}");

        set_profile(&root, "phone", "795550102").await;
        let profile = root.get(&format!("/_matrix/client/v3/profile/{}", segment(&root.user_id))).await;
        assert_eq!(profile.expect_ok()["io.alphorn.phone"], expected);

        let call = server.run_async(&["alert", "test", "--call", MOBILE]).await;
        assert!(
            String::from_utf8_lossy(&call.stdout).contains(&format!("{expected} is not among")),
            "{call:?}"
        );
    }
}

#[tokio::test]
async fn findings_write_times_as_people_do() {
    let ((server, root), gateway) = (start("").await, SmsGateway::start().await.unwrap());
    save(&root, &described(&gateway), MOBILE).await;

    let findings = doctor(&server).await;
    let time = findings.split_once("responded at ").expect(&findings).1.lines().next().unwrap();
    assert_eq!(time.replace(|c: char| c.is_ascii_digit(), "0"), "0000-00-00 00:00 UTC");
}

#[tokio::test]
async fn a_gateway_can_be_replaced_when_the_budget_is_used_up() {
    let (_server, root) = start("[alerts]\nmax_sms_per_day = 1").await;
    for _ in 0..2 {
        let gateway = SmsGateway::start().await.unwrap();
        save(&root, &described(&gateway), MOBILE).await;
        assert_eq!(gateway.messages("").len(), 1);
    }
}

#[tokio::test]
async fn the_number_for_regular_tests_can_be_national_and_an_unusable_one_is_reported() {
    let config = "[alerts]\nsms_test_number = '079 555 01 00'";
    let server = Server::builder().moving_clock().config(BASE_URL).config(config).start().await;
    let (root, _officer, gateway) =
        (administrator(&server).await, officer(&server).await, SmsGateway::start().await.unwrap());
    save(&root, &described(&gateway), MOBILE).await;
    server.advance(DAY).await;
    server.pass_until("the test", async || gateway.messages("").len() > 1).await;
    assert_eq!(gateway.messages("")[1].to, "+41795550100");

    let (server, root) = start("[alerts]\nsms_test_number = 'the desk'").await;
    save(&root, &described(&gateway), MOBILE).await;
    assert!(doctor(&server).await.contains("`alerts.sms_test_number` cannot be dialled"));
}

#[tokio::test]
async fn waiting_invitations_go_through_the_mail_server_that_replaces_theirs() {
    let ((_server, root), (old, old_form), (new, new_form)) =
        (start("").await, mail_server().await, mail_server().await);
    let count = |smtp: &SmtpServer, name: &str| {
        smtp.mails().iter().filter(|mail| mail.recipient.contains(name)).count()
    };
    save(&root, &with(&old_form, &json!({ "max_per_minute": 60 })), ROOT).await;

    let names = Vec::from_iter((0..BACKLOG).map(|index| format!("ben{index}")));
    let person =
        |name| json!({ "username": name, "display_name": name, "email": format!("{name}@example.org") });
    let people = Vec::from_iter(names.iter().map(person));
    root.post(&format!("{ADMIN}/people/import"), json!({ "people": people })).await.expect_ok();
    let ids = Vec::from_iter(names.iter().map(|name| root.user_id.replace("root", name)));
    root.post(&format!("{ADMIN}/people/invitation_mails"), json!({ "user_ids": ids })).await.expect_ok();
    wait_for_mail(&old, "ben").await;

    let guests = Vec::from_iter((0..BACKLOG).map(|index| format!("guest{index}@example.com")));
    let meeting = json!({ "transaction_id": "one", "title": "Rapport", "invitees": guests });
    root.post("/_alphorn/v1/meetings", meeting).await.expect_ok();

    save(&root, &new_form, ROOT).await;
    for name in ["ben", "guest"] {
        until(name, async || count(&old, name) + count(&new, name) == BACKLOG).await;
        assert!(count(&new, name) > 0, "{name}");
    }
}

#[tokio::test]
async fn addresses_without_a_mail_server_are_reported_and_not_offered() {
    let (plain, by_mail) =
        (json!({ "stages": ["m.login.dummy"] }), json!({ "stages": ["m.login.email.identity"] }));
    let config = |requirement| format!("[addresses]\nvalidate = true\nregistration = '{requirement}'");
    let ((server, root), (_smtp, form)) = (start(&config("optional")).await, mail_server().await);
    assert_eq!(flows(&server).await, json!([plain]));
    assert!(doctor(&server).await.contains("so nobody can confirm an address"));

    save(&root, &form, ROOT).await;
    assert_eq!(flows(&server).await, json!([plain, by_mail]));
    assert!(!doctor(&server).await.contains("so nobody can confirm an address"));

    let closed = Server::builder().config(BASE_URL).config(&config("required")).start().await;
    assert_eq!(flows(&closed).await, json!([by_mail]));
    let request = json!({ "client_secret": "secret", "email": ROOT, "send_attempt": 1 });
    let response = closed.post("/_matrix/client/v3/register/email/requestToken", request).await;
    assert_refused(&response, 403, "M_THREEPID_DENIED");
    assert!(doctor(&closed).await.contains("so nobody can register"));
}

#[tokio::test]
async fn damaged_providers_are_reported_and_a_backup_brings_them_back() {
    let mut server = Server::builder().standalone().config(BASE_URL).start().await;
    let (root, (smtp, form), gateway) =
        (administrator(&server).await, mail_server().await, SmsGateway::start().await.unwrap());
    let (_anna, officer) = (nurse(&server, 0).await, officer(&server).await);
    save(&root, &form, ROOT).await;
    save(&root, &described(&gateway), MOBILE).await;
    let folder = tempfile::tempdir().unwrap();
    let backup = folder.path().join("one");
    assert!(server.run_async(&["backup", backup.to_str().unwrap()]).await.status.success());

    server.stop().await;
    let damage = r#"UPDATE settings SET value = '"damaged"' WHERE name IN ('mail_server', 'sms_gateway')"#;
    rusqlite::Connection::open(server.data_dir().join("alphorn.db")).unwrap().execute_batch(damage).unwrap();
    server.start_again().await;

    let (cause, findings) = ("its settings are damaged", doctor(&server).await);
    for name in ["Mail", "Gateway"] {
        assert!(
            findings.contains(&format!("the saved provider {name} cannot be used: {cause}")),
            "{findings}"
        );
    }
    assert!(server.log_text().contains(cause));
    assert!(saved(&root).await["email"]["error"].to_string().contains(cause));
    let invited = root.post(&format!("{ADMIN}/people/invitation_mails"), json!({ "user_ids": [] })).await;
    assert_refused(&invited, 403, "no mail server");

    server.kill();
    std::fs::remove_dir_all(server.data_dir()).unwrap();
    assert!(server.run_async(&["restore", backup.to_str().unwrap()]).await.status.success());
    server.start_again().await;
    raise(&officer, plan("Fire")).await;
    wait_for_mail(&smtp, "nurse0@example.org").await;
    until("the text message", async || gateway.messages("Fire").iter().any(|sms| sms.to == number(0))).await;
}
