//! A purge of history respects holds and classes.

use serde_json::json;

use super::{Attachment, Office, change, has_message};
use crate::purge_history::{purge, start};

#[tokio::test]
async fn a_hold_keeps_purged_history_and_a_class_prevents_the_purge() {
    let mut office = Office::open().await;
    let anna = office.server.register("anna").await;
    let class = json!({ "name": "Care", "lifetime_ms": 365 * 86_400_000_u64 });
    change(&office.rita, &json!({ "save_class": { "class_id": "care", "class": class } })).await.expect_ok();
    let classified = anna.create_room(json!({ "io.alphorn.class": "care" })).await;
    let body = json!({ "purge_up_to_ts": 1_u64 << 50, "delete_local_events": true });
    start(&office.root, &classified, body).await.expect_error(403, "M_FORBIDDEN");
    let shutdown = crate::shut_down_rooms::shut_down(&office.root, "v2", &classified, json!({})).await;
    shutdown.expect_error(403, "M_FORBIDDEN");
    anna.send_text(&classified, "still open").await;

    let room = anna.create_room(json!({})).await;
    let file = Attachment::send(&anna, &room, "evidence").await;
    let last = anna.send_text(&room, "last").await;
    office.hold("a", json!({ "rooms": [room] })).await;
    purge(&office.root, &room, &last, true).await;
    assert!(!json!(anna.messages(&room).await).to_string().contains("evidence"));
    file.download(&anna).await.expect_status(404);
    assert!(has_message(&office.export("a").await, "evidence"));
    assert_eq!(office.held_file("a", &file).await.bytes, "evidence");
    office.check_store().await;
}
