//! Invitations, changes and cancellations reach calendars by e-mail and as a file.

use alphorn_tests::alerts::until;
use alphorn_tests::smtp::SmtpServer;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value, json};

use super::{API, Meeting, start};

/// Waits for the `count`th e-mail to an address, and returns its calendar with unfolded lines.
async fn calendar(smtp: &SmtpServer, address: &str, count: usize) -> String {
    let find = || smtp.mails().into_iter().filter(|mail| mail.recipient.contains(address)).nth(count - 1);
    until("an e-mail", async || find().is_some()).await;
    let text = find().unwrap().text.replace('\r', "");
    let part = text.split_once("text/calendar").unwrap().1.split_once("\n\n").unwrap().1;
    let encoded = part.split_once("\n--").unwrap().0.replace('\n', "");
    String::from_utf8(BASE64_STANDARD.decode(encoded).unwrap()).unwrap().replace("\r\n ", "")
}

fn assert_lines(calendar: &str, lines: &[&str]) {
    for line in lines {
        assert!(calendar.split("\r\n").any(|found| found == *line), "{line}\n{calendar}");
    }
}

/// A Monday, two weeks before the clocks change.
fn weekly(start: &str, invitees: Value) -> Value {
    let schedule = json!({ "start": start, "zone": "Europe/Zurich", "minutes": 30, "recurrence": "weekly", "until": "2098-04-14" });
    json!({ "title": "Rapport; Zürich, 3", "schedule": schedule, "invitees": invitees })
}

fn mail_config(address: std::net::SocketAddr) -> String {
    format!(
        "public_base_url = 'https://chat.example.org'\n[email]\nserver = '127.0.0.1'\nport = {}\n\
         encryption = 'none'\nsender = 'chat@example.org'",
        address.port()
    )
}

#[tokio::test]
async fn invitees_get_every_change_although_the_mail_server_is_down_at_first() {
    let address = SmtpServer::free_address().unwrap();
    let (mut server, host) = start(&mail_config(address)).await;
    let ben = server.register("ben").await;
    let invitees = json!(["Ada Lovelace <ada@example.com>", "mailto:bo@example.com", ben.user_id]);
    let meeting = Meeting::create(&host, weekly("2098-03-17T09:00", invitees)).await;
    assert_eq!(ben.get(API).await.expect_ok()["meetings"][0]["title"], "Rapport; Zürich, 3");
    assert!(host.get(&meeting.path).await.expect_ok()["unsent"].to_string().contains("ada@example.com"));
    assert_eq!(ben.get(&meeting.path).await.expect_ok()["invitees"], json!([]));
    server.kill();
    let smtp = SmtpServer::start(address).await.unwrap();
    server.start_again().await;

    let invitation = calendar(&smtp, "ada@", 1).await;
    let link = format!("URL:https://chat.example.org/#/meet/{}", meeting.code);
    let start = "DTSTART;TZID=Europe/Zurich:20980317T090000";
    assert_lines(
        &invitation,
        &["METHOD:REQUEST", "SEQUENCE:0", r"SUMMARY:Rapport\; Zürich\, 3", &link, start],
    );
    assert!(!invitation.contains("bo@example.com"));
    let uid = invitation.lines().find(|line| line.starts_with("UID:")).unwrap();
    let file = ben.get(&format!("{}/invitation.ics", meeting.path)).await;
    assert_lines(&String::from_utf8_lossy(&file.bytes).replace("\r\n ", ""), &["METHOD:PUBLISH", uid, start]);

    calendar(&smtp, "bo@", 1).await;
    host.put(&meeting.path, weekly("2098-03-17T10:00", json!(["ada@example.com", ben.user_id])))
        .await
        .expect_ok();
    let moved = "DTSTART;TZID=Europe/Zurich:20980317T100000";
    assert_lines(&calendar(&smtp, "ada@", 2).await, &["METHOD:REQUEST", "SEQUENCE:1", uid, moved, &link]);
    assert_lines(&calendar(&smtp, "bo@", 2).await, &["METHOD:CANCEL", uid]);
    host.delete(&meeting.path).await.expect_ok();
    assert_eq!(ben.get(API).await.expect_ok()["meetings"], json!([]));
    assert_lines(
        &calendar(&smtp, "ada@", 3).await,
        &["METHOD:CANCEL", "SEQUENCE:2", "STATUS:CANCELLED", uid],
    );
}

#[tokio::test]
async fn a_bad_time_or_address_is_refused_with_its_cause() {
    let (_server, host) = start("").await;
    for (field, value, cause) in [
        ("/schedule/zone", json!("CEST"), "time zone"),
        ("/schedule/start", json!("17.3.2098"), "start"),
        ("/schedule/minutes", json!(0), "duration"),
        ("/schedule/until", json!("2098-03-01"), "last day"),
        ("/invitees", json!(["ada example.com"]), "ada example.com"),
    ] {
        let mut body = weekly("2098-03-17T09:00", json!([]));
        body["transaction_id"] = field.into();
        *body.pointer_mut(field).unwrap() = value;
        let refusal = host.post(API, body).await.expect_error(400, "M_INVALID_PARAM");
        assert!(refusal["error"].as_str().unwrap().contains(cause), "{refusal}");
    }
    assert_eq!(host.get("/_matrix/client/v3/joined_rooms").await.expect_ok()["joined_rooms"], json!([]));
}

#[tokio::test]
async fn calendars_follow_single_dates_a_postponement_and_a_change_of_name() {
    let address = SmtpServer::free_address().unwrap();
    let (smtp, (server, host)) =
        (SmtpServer::start(address).await.unwrap(), start(&mail_config(address)).await);
    let ada = server.register("ada").await;
    alphorn_tests::alerts::set_profile(&ada, "email", "Ada@example.com").await;
    let meeting = Meeting::create(&host, weekly("2098-03-17T09:00", json!(["ada@example.com"]))).await;
    let change = async |path: &str, body| {
        until("all e-mails", async || host.get(&meeting.path).await.expect_ok()["unsent"] == json!([])).await;
        host.put(&format!("{}{path}", meeting.path), body).await
    };
    let moved = [
        "METHOD:REQUEST",
        "RECURRENCE-ID;TZID=Europe/Zurich:20980324T090000",
        "DTSTART;TZID=Europe/Zurich:20980325T140000",
    ];
    change("/dates", json!({ "day": "2098-03-24", "start": "2098-03-25T14:00" })).await.expect_ok();
    assert_lines(&calendar(&smtp, "ada@", 2).await, &moved);
    change("/dates", json!({ "day": "2098-03-17", "start": null })).await.expect_ok();
    assert_lines(
        &calendar(&smtp, "ada@", 3).await,
        &["METHOD:CANCEL", "RECURRENCE-ID;TZID=Europe/Zurich:20980317T090000"],
    );
    change("/dates", json!({ "day": "2098-03-31", "start": "2098-03-25T16:00" })).await.expect_status(400);
    change("/dates", json!({ "day": "2098-03-18", "start": null })).await.expect_status(400);

    change("", weekly("2098-03-17T09:00", json!([ada.user_id]))).await.expect_ok();
    assert_lines(
        &calendar(&smtp, "Ada@", 1).await,
        &["METHOD:REQUEST", "EXDATE;TZID=Europe/Zurich:20980317T090000"],
    );
    assert_lines(&calendar(&smtp, "Ada@", 2).await, &moved);
    change("", json!({ "title": "Rapport", "invitees": [ada.user_id] })).await.expect_ok();
    assert_lines(&calendar(&smtp, "Ada@", 3).await, &["METHOD:CANCEL", "SEQUENCE:4"]);
    assert!(smtp.mails().len() == 6 && smtp.mails()[5].text.contains("Subject: Cancelled: Rapport"));
}
