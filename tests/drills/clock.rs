//! A clock that is far ahead must not delete messages that a room still retains. They are hidden while the
//! clock is wrong, and visible again afterwards, even if the server was restarted in between.

use std::time::Duration;

use alphorn_tests::Server;
use alphorn_tests::alerts::{nurse, officer, plan, raise, until, wait_for_chat};
use alphorn_tests::fake_clock::FakeClock;
use alphorn_tests::user::room_path;
use serde_json::json;

const DAY_S: i64 = 24 * 3_600;

/// Longer than the interval at which the server looks for expired messages.
const EXPIRY_INTERVAL: Duration = Duration::from_secs(8);

#[tokio::test]
async fn a_clock_far_ahead_deletes_no_messages() {
    let Some(clock) = FakeClock::find() else {
        return alphorn_tests::skip::needs("libfaketime");
    };
    let mut builder = Server::builder();
    for (name, value) in &clock.environment() {
        builder = builder.env(name, value);
    }
    let mut server = builder.start().await;
    let alice = server.register("alice").await;
    let room = alice.create_room(json!({ "name": "ward" })).await;
    let event = alice.send_text(&room, "kept for a day").await;
    alice.send_state(&room, "m.room.retention", "", json!({ "max_lifetime": DAY_S * 1_000 })).await;
    let path = room_path(&room, &format!("event/{event}"));
    alice.get(&path).await.expect_ok();

    clock.set(400 * DAY_S).unwrap();
    alice.get(&path).await.expect_error(404, "M_NOT_FOUND");
    tokio::time::sleep(EXPIRY_INTERVAL).await;
    // Starting with a wrong clock counts as a jump, too, because no record was written since.
    server.stop().await;
    server.start_again().await;
    alice.get(&path).await.expect_error(404, "M_NOT_FOUND");
    tokio::time::sleep(EXPIRY_INTERVAL).await;
    assert!(server.log_text().contains("clock is far ahead"), "{}", server.log_tail());

    clock.set(0).unwrap();
    assert_eq!(alice.get(&path).await.expect_ok()["content"]["body"], "kept for a day");
}

#[tokio::test]
async fn a_clock_that_jumps_ahead_ends_no_alert() {
    let Some(clock) = FakeClock::find() else {
        return alphorn_tests::skip::needs("libfaketime");
    };
    let builder =
        clock.environment().iter().fold(Server::builder(), |builder, (name, value)| builder.env(name, value));
    let server = builder.start().await;
    let (officer, nurse) = (officer(&server).await, nurse(&server, 1).await);
    let alert = raise(&officer, plan("Fire")).await;
    wait_for_chat(&nurse, "Fire").await;
    clock.set(3 * DAY_S).unwrap();
    nurse.put(&format!("{alert}/answer"), json!({ "choice": 1 })).await.expect_ok();
    until("the jump is noticed", async || server.log_text().contains("the clock has jumped")).await;
    nurse.put(&format!("{alert}/answer"), json!({ "choice": 2 })).await.expect_ok();
}
