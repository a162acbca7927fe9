//! An attacker with access to the NATS servers, but without `cluster.secret`, cannot become an administrator,
//! take nodes out of service, or send clients to other addresses.

use std::time::Duration;

use alphorn_tests::nats::{PASSWORD, USER};
use alphorn_tests::nodes::Nodes;
use alphorn_tests::user::new_transaction_id;
use serde_json::{Value, json};

use crate::nats::client::NatsClient;

/// Returns the next message whose body contains a text.
async fn next_message_containing(
    client: &mut NatsClient,
    number: u64,
    text: &str,
) -> (String, String, String) {
    for _ in 0..1_000 {
        match client.next_message(number).await {
            Ok(message) if message.2.contains(text) => return message,
            Ok(_) => {}
            Err(error) => panic!("cannot read messages: {error}"),
        }
    }
    panic!("no message contains {text:?}")
}

/// Returns the headers of the original publisher, without those that NATS adds when it republishes a message.
fn publisher_headers(headers: &str, without: &[&str]) -> String {
    let keep = |line: &&str| {
        line.starts_with("NATS/1.0")
            || line.starts_with("Alphorn") && !without.iter().any(|name| line.starts_with(name))
    };
    headers.lines().filter(keep).collect::<Vec<_>>().join("\r\n")
}

#[tokio::test]
async fn forged_nats_messages_are_ignored() {
    let nats = alphorn_tests::nats::Cluster::builder().servers(1);
    let mut nodes = Nodes::builder().nats(nats).nodes(2).try_start().await.unwrap();
    let mallory = nodes.register("mallory").await;
    let anna = nodes.register("anna").await;
    let administration = "/_alphorn/admin/v1/people";
    mallory.get(administration).await.expect_error(403, "M_FORBIDDEN");
    let mut client = NatsClient::connect(nodes.nats.address(0), (USER, PASSWORD), None).await.unwrap();
    let all = client.subscribe("alphorn.>").await.unwrap();

    // A forged record, and a modified one.
    let profile =
        format!("/_matrix/client/v3/profile/{}/displayname", alphorn_tests::segment(&mallory.user_id));
    mallory.put(&profile, json!({ "displayname": "caught" })).await.expect_ok();
    let (subject, headers, body) = next_message_containing(&mut client, all, "caught").await;
    let subject = subject.replace(".tail.", ".log.");
    let mut record: Value = serde_json::from_str(&body).unwrap();
    record["id"] = json!("forged");
    record["facts"] = json!([{ "account": { "admin_changed": { "admin": true } } }]);
    record.as_object_mut().unwrap().remove("prev");
    client.publish(&subject, &record.to_string()).await.unwrap();
    client
        .publish_with_headers(&subject, &publisher_headers(&headers, &[]), &record.to_string())
        .await
        .unwrap();
    // Invalid data, in the log and on the subject that republishes records.
    client.publish(&subject, "not a record").await.unwrap();
    record["v"] = json!(60_000);
    client.publish(&subject, &record.to_string()).await.unwrap();
    client.publish(&subject.replace(".log.", ".tail."), "not a record").await.unwrap();

    // A replayed record of a node: the device must receive the message only once.
    let message = json!({ "messages": { &anna.user_id: { &anna.device_id: { "once": true } } } });
    let path = format!("/_matrix/client/v3/sendToDevice/m.test/{}", new_transaction_id());
    mallory.put(&path, message).await.expect_ok();
    let (subject, headers, body) = next_message_containing(&mut client, all, "once").await;
    let subject = subject.replace(".tail.", ".log.");
    client.publish_with_headers(&subject, &publisher_headers(&headers, &[]), &body).await.unwrap();

    // Forged announcements of an unknown and a known node, and a replayed one from before a restart.
    let (subject, _, body) = next_message_containing(&mut client, all, "\"ready\":true").await;
    let mut announcement: Value = serde_json::from_str(&body).unwrap();
    for (node, url) in [(66, "https://evil.example"), (1, "https://evil.example")] {
        announcement["body"]["node"] = json!(node);
        announcement["body"]["run"] = json!("evil");
        announcement["body"]["url"] = json!(url);
        client.publish(&subject, &announcement.to_string()).await.unwrap();
        client.publish(&subject, &announcement["body"].to_string()).await.unwrap();
    }
    nodes.restart(0).await;
    nodes.wait_all_ready().await;
    client.publish(&subject, &body).await.unwrap();
    tokio::time::sleep(Duration::from_secs(1)).await;

    nodes.wait_all_ready().await;
    for index in 0..2 {
        let (mallory, anna) =
            (mallory.with_client(nodes.client(index)), anna.with_client(nodes.client(index)));
        mallory.get(administration).await.expect_error(403, "M_FORBIDDEN");
        let known = anna.get("/_alphorn/v1/nodes").await.expect_ok().to_string();
        assert!(!known.contains("evil") && known.contains("\"node\":2"), "{known}");
        let waiting = anna.sync(None).await["to_device"]["events"].as_array().map(Vec::len);
        assert_eq!(waiting, Some(1), "node {index}");
        mallory.create_room(json!({})).await;
    }
}
