//! Administrators invite people by e-mail.

use std::net::SocketAddr;

use alphorn_tests::server::SERVER_NAME;
use alphorn_tests::smtp::{ReceivedMail, STALLED, SmtpServer};
use alphorn_tests::wait;
use alphorn_tests::{Server, User};
use serde_json::{Value, json};

use crate::admin_api::{ADMIN, administrator};

const BASE_URL: &str = "https://chat.example.org";

fn config(mail: SocketAddr) -> String {
    format!(
        "public_base_url = '{BASE_URL}'\n[email]\nserver = '127.0.0.1'\nport = {}\nencryption = 'none'\n\
         sender = 'Hospital <chat@example.org>'\nuser = 'chat'\npassword = 'a password for tests'",
        mail.port()
    )
}

async fn import(root: &User, names: &[&str]) -> Vec<String> {
    let people: Vec<Value> = names
        .iter()
        .map(|name| json!({"username": name, "display_name": name, "email": format!("{name}@example.org")}))
        .collect();
    root.post(&format!("{ADMIN}/people/import"), json!({"people": people})).await.expect_ok();
    names.iter().map(|name| format!("@{name}:{SERVER_NAME}")).collect()
}

async fn wait_for_mails(server: &SmtpServer, count: usize) -> Vec<ReceivedMail> {
    let enough = async || {
        Some(server.mails())
            .filter(|mails| mails.len() >= count)
            .ok_or_else(|| format!("{:?}", server.mails()))
    };
    wait::eventually("the e-mails", enough).await
}

fn code_in(mail: &ReceivedMail) -> &str {
    let (_, rest) = mail.text.split_once("/#/invitation/").unwrap();
    rest.lines().next().unwrap()
}

#[tokio::test]
async fn invitations_are_sent_although_the_mail_server_and_the_server_fail() {
    let address = SmtpServer::free_address().unwrap();
    let mut server = Server::builder().config(&config(address)).start().await;
    let root = administrator(&server).await;
    let people = import(&root, &["anna", "ben", "refused"]).await;
    let mails = format!("{ADMIN}/people/invitation_mails");
    let requested = root.post(&mails, json!({"user_ids": people})).await.expect_ok();
    assert_eq!((&requested["available"], &requested["waiting"]), (&json!(true), &json!(3)));
    server.kill();

    let smtp = SmtpServer::start(address).await.unwrap();
    server.start_again().await;
    let received = wait_for_mails(&smtp, 2).await;
    assert!(received[0].recipient.contains("anna@example.org"), "{received:?}");
    assert!(received[0].text.contains("From: Hospital <chat@example.org>"), "{}", received[0].text);
    assert!(received[0].text.contains(BASE_URL));
    let accept = json!({"code": code_in(&received[0]), "password": "correct horse battery"});
    server.post("/_alphorn/v1/invitation/accept", accept).await.expect_ok();

    // The administrator sees which address was refused.
    let state = wait::for_value(
        "no waiting e-mail",
        async || root.get(&mails).await.expect_ok(),
        |state| state["waiting"] == 0,
    )
    .await;
    assert_eq!(state["refused"][0]["user_id"], people[2]);
    assert!(state["refused"][0]["reason"].as_str().unwrap().contains("no such person"), "{state}");
    assert_eq!(smtp.mails().len(), 2);
    // People who have chosen a password need no invitation.
    let again = root.post(&mails, json!({"user_ids": [people[0]]})).await.expect_ok();
    assert_eq!(again["waiting"], 0);
    assert!(!server.log_text().contains(code_in(&received[1])));
}

#[tokio::test]
async fn without_a_mail_server_nobody_is_invited_by_mail() {
    let server = Server::start().await;
    let root = administrator(&server).await;
    let people = import(&root, &["anna"]).await;
    let mails = format!("{ADMIN}/people/invitation_mails");
    assert_eq!(root.get(&mails).await.expect_ok()["available"], false);
    root.post(&mails, json!({"user_ids": people})).await.expect_error(403, "M_FORBIDDEN");
}

#[tokio::test]
async fn a_stalled_connection_does_not_stop_the_other_invitations() {
    let mail = SmtpServer::start(SmtpServer::free_address().unwrap()).await.unwrap();
    let server = Server::builder().moving_clock().config(&config(mail.address)).start().await;
    let root = administrator(&server).await;
    let request = json!({"user_ids": import(&root, &[STALLED, "zoe"]).await, "language": "en"});
    root.post(&format!("{ADMIN}/people/invitation_mails"), request).await.expect_ok();
    // The time limit of the connection is real, and the pause after it is not.
    server.pass_until("the other invitation", async || !mail.mails().is_empty()).await;
    assert!(mail.mails()[0].recipient.contains("zoe"));
}
