//! The operations of the actors. They record what the server has acknowledged.

use std::time::Duration;

use http::Method;
use rand::RngExt as _;
use serde_json::{Value, json};
use tokio::sync::watch;

use super::actor::{Actor, SentMessage, expect_ok, expect_text};
use super::record::{Session, Upload, file_bytes};
use super::request::RetriedRequest;
use crate::http::segment;
use crate::server::PASSWORD;
use crate::user::room_path;

/// Type of the actors' state events.
pub const COUNTER_TYPE: &str = "org.alphorn.test.counter";
/// Type of the messages between devices.
pub const DEVICE_MESSAGE_TYPE: &str = "org.alphorn.test.mail";
/// Number of different types of account data.
const ACCOUNT_DATA_TYPES: u64 = 3;
/// Maximum size of a file.
const FILE_BYTES_MAX: usize = 40_000;
/// Maximum number of rooms, accounts and active sessions that each actor creates.
const CREATED_MAX: usize = 12;

/// Longest pause between two operations.
const PAUSE_MS: u64 = 6;
/// Limit for reported faults.
const FAULTS_MAX: usize = 20;

type Outcome = Result<(), String>;

impl Actor {
    /// Performs operations until `stop` is true, and completes the last one.
    pub async fn work(mut self, stop: watch::Receiver<bool>) -> Self {
        while !*stop.borrow() && self.record.faults.len() < FAULTS_MAX {
            if let Err(fault) = random(&mut self).await {
                self.record.faults.push(format!("{}: {fault}", self.user.user_id));
            }
            let pause = self.rng.random_range(0..=PAUSE_MS);
            tokio::time::sleep(Duration::from_millis(pause)).await;
        }
        self
    }
}

/// Performs a random operation.
async fn random(actor: &mut Actor) -> Outcome {
    match actor.rng.random_range(0..100_u32) {
        0..40 => message(actor).await,
        40..48 => state(actor).await,
        48..55 => redact(actor).await,
        55..62 => join_or_leave_lobby(actor).await,
        62..75 => to_device(actor).await,
        75..80 => receipt(actor).await,
        80..86 => account_data(actor).await,
        86..90 => upload(actor).await,
        90..92 => sign_in(actor).await,
        92..93 => sign_out(actor).await,
        93..94 => register(actor).await,
        94..95 => create_room(actor).await,
        95..96 => upload_keys(actor).await,
        96..98 => claim_key(actor).await,
        _ => repeat_message(actor).await,
    }
}

/// Sends a message. Because of the transaction id, it can be repeated safely (Client-server API, "Sending
/// events to a room").
async fn message(actor: &mut Actor) -> Outcome {
    let (room, mark) = (actor.any_room(), actor.next_mark());
    let content = json!({"msgtype": "m.text", "body": format!("message {mark}"), "mark": mark});
    let path = room_path(&room, &format!("send/m.room.message/{}", segment(&mark)));
    let request = RetriedRequest::json(Method::PUT, path, &content);
    let exchange = actor.send(&request).await?;
    let event_id = expect_text(&expect_ok(&exchange)?, "event_id")?;
    let ack = actor.ack(&exchange, &event_id, Some(&mark));
    actor.record.events.entry(room).or_default().push(ack);
    actor.record.count("messages");
    actor.last_sent = Some(SentMessage { request, event_id });
    Ok(())
}

/// Repeats an acknowledged request. The response must contain the same event id.
async fn repeat_message(actor: &mut Actor) -> Outcome {
    let Some(sent) = actor.last_sent.clone() else { return Ok(()) };
    let exchange = actor.send(&sent.request).await?;
    let event_id = expect_text(&expect_ok(&exchange)?, "event_id")?;
    if event_id != sent.event_id {
        let request_line = &exchange.response.request_line;
        return Err(format!(
            "{request_line}: acknowledged as {} and, repeated, as {event_id}",
            sent.event_id
        ));
    }
    actor.record.count("repeated messages");
    Ok(())
}

/// Sends a state event. State events have no transaction id, so a repeated request may create two events. The
/// acknowledged one must exist once, and the last value must be the current one.
async fn state(actor: &mut Actor) -> Outcome {
    let room = actor.any_room();
    let value = actor.record.state.get(&room).copied().unwrap_or(0) + 1;
    let key = segment(&actor.index.to_string());
    let path = room_path(&room, &format!("state/{COUNTER_TYPE}/{key}"));
    let exchange = actor.send(&RetriedRequest::json(Method::PUT, path, &json!({"value": value}))).await?;
    let event_id = expect_text(&expect_ok(&exchange)?, "event_id")?;
    let ack = actor.ack(&exchange, &event_id, None);
    actor.record.events.entry(room.clone()).or_default().push(ack);
    actor.record.state.insert(room, value);
    actor.record.count("state changes");
    Ok(())
}

/// Redacts one of the actor's latest messages.
async fn redact(actor: &mut Actor) -> Outcome {
    let (room, mark) = (actor.any_room(), actor.next_mark());
    let events = actor.record.events.get(&room).map(Vec::as_slice).unwrap_or_default();
    let mut messages = events.iter().rev().filter(|ack| ack.mark.is_some());
    let Some(target) = messages.nth(3).map(|ack| ack.id.clone()) else { return Ok(()) };
    if actor.record.redacted.iter().any(|(_, redacted)| *redacted == target) {
        return Ok(());
    }
    let path = room_path(&room, &format!("redact/{}/{}", segment(&target), segment(&mark)));
    let exchange = actor.send(&RetriedRequest::json(Method::PUT, path, &json!({"reason": "a test"}))).await?;
    let event_id = expect_text(&expect_ok(&exchange)?, "event_id")?;
    let ack = actor.ack(&exchange, &event_id, None);
    actor.record.events.entry(room.clone()).or_default().push(ack);
    actor.record.redacted.push((room, target));
    actor.record.count("redactions");
    Ok(())
}

/// Joins or leaves the lobby. If the response to a successful leave was lost, the repeated request may be
/// refused.
async fn join_or_leave_lobby(actor: &mut Actor) -> Outcome {
    let enter = !actor.record.in_lobby;
    let path = room_path(&actor.shared.lobby, if enter { "join" } else { "leave" });
    let exchange = actor.send(&RetriedRequest::json(Method::POST, path, &json!({}))).await?;
    let had_left = !enter && exchange.attempts > 1 && exchange.response.status == 403;
    if !had_left {
        expect_ok(&exchange)?;
    }
    actor.record.in_lobby = enter;
    actor.record.count(if enter { "joins" } else { "leaves" });
    Ok(())
}

/// Sends a message to all devices of another actor (Client-server API, "Send-to-Device messaging").
async fn to_device(actor: &mut Actor) -> Outcome {
    let Some(to) = actor.neighbour() else { return Ok(()) };
    let mark = actor.next_mark();
    let mut devices = serde_json::Map::new();
    devices.insert("*".to_owned(), json!({"mark": mark}));
    let mut messages = serde_json::Map::new();
    messages.insert(to.user_id.clone(), Value::Object(devices));
    let path = format!("/_matrix/client/v3/sendToDevice/{DEVICE_MESSAGE_TYPE}/{}", segment(&mark));
    let exchange =
        actor.send(&RetriedRequest::json(Method::PUT, path, &json!({"messages": messages}))).await?;
    expect_ok(&exchange)?;
    let ack = actor.ack(&exchange, &mark, Some(&mark));
    actor.record.device_messages.entry(to.user_id).or_default().push(ack);
    actor.record.count("to-device messages");
    Ok(())
}

/// Marks the actor's latest event as read, because receipts can only move forward.
async fn receipt(actor: &mut Actor) -> Outcome {
    let room = actor.any_room();
    let Some(event_id) =
        actor.record.events.get(&room).and_then(|acks| acks.last()).map(|ack| ack.id.clone())
    else {
        return Ok(());
    };
    let path = room_path(&room, &format!("receipt/m.read/{}", segment(&event_id)));
    let exchange = actor.send(&RetriedRequest::json(Method::POST, path, &json!({}))).await?;
    expect_ok(&exchange)?;
    actor.record.receipts.insert(room, event_id);
    actor.record.count("receipts");
    Ok(())
}

/// Returns the path of account data.
#[must_use]
pub fn account_data_path(user_id: &str, event_type: &str) -> String {
    format!("/_matrix/client/v3/user/{}/account_data/{}", segment(user_id), segment(event_type))
}

async fn account_data(actor: &mut Actor) -> Outcome {
    let event_type = format!("org.alphorn.test.data{}", actor.rng.random_range(0..ACCOUNT_DATA_TYPES));
    let value = actor.record.account_data.get(&event_type).copied().unwrap_or(0) + 1;
    let path = account_data_path(&actor.user.user_id, &event_type);
    let exchange = actor.send(&RetriedRequest::json(Method::PUT, path, &json!({"value": value}))).await?;
    expect_ok(&exchange)?;
    actor.record.account_data.insert(event_type, value);
    actor.record.count("account data");
    Ok(())
}

async fn upload(actor: &mut Actor) -> Outcome {
    let (seed, length) = (actor.rng.random(), actor.rng.random_range(1..FILE_BYTES_MAX));
    let request =
        RetriedRequest::bytes(Method::POST, "/_matrix/media/v3/upload", file_bytes(seed, length).into());
    let exchange = actor.send(&request).await?;
    let uri = expect_text(&expect_ok(&exchange)?, "content_uri")?;
    actor.record.uploads.push(Upload { uri, seed, length });
    actor.record.count("uploads");
    Ok(())
}

/// Returns the request body for a login with a password.
#[must_use]
pub fn login_body(user: &str, device_id: &str) -> Value {
    json!({
        "type": "m.login.password",
        "identifier": {"type": "m.id.user", "user": user},
        "password": PASSWORD,
        "device_id": device_id,
    })
}

/// Signs in on a new device. If the request is repeated with the same device id, only the latest token is
/// valid.
async fn sign_in(actor: &mut Actor) -> Outcome {
    if actor.record.sessions.iter().filter(|session| session.alive).count() >= CREATED_MAX {
        return Ok(());
    }
    let device_id = format!("S{}", actor.next_mark());
    let body = login_body(&actor.user.user_id, &device_id);
    let exchange =
        actor.send_as(None, &RetriedRequest::json(Method::POST, "/_matrix/client/v3/login", &body)).await?;
    let body = expect_ok(&exchange)?;
    actor.record.sessions.push(Session {
        user_id: expect_text(&body, "user_id")?,
        device_id: expect_text(&body, "device_id")?,
        access_token: expect_text(&body, "access_token")?,
        alive: true,
    });
    actor.record.count("logins");
    Ok(())
}

async fn sign_out(actor: &mut Actor) -> Outcome {
    let Some(index) = actor.record.sessions.iter().position(|session| session.alive) else { return Ok(()) };
    let Some(token) = actor.record.sessions.get(index).map(|session| session.access_token.clone()) else {
        return Ok(());
    };
    let request = RetriedRequest::json(Method::POST, "/_matrix/client/v3/logout", &json!({}));
    let exchange = actor.send_as(Some(&token), &request).await?;
    let was_done = exchange.attempts > 1 && exchange.response.status == 401;
    if !was_done {
        expect_ok(&exchange)?;
    }
    if let Some(session) = actor.record.sessions.get_mut(index) {
        session.alive = false;
    }
    actor.record.count("logouts");
    Ok(())
}

/// Registers an account. If the response to the first attempt was lost, the username may be taken by this
/// actor.
async fn register(actor: &mut Actor) -> Outcome {
    if actor.record.accounts.len() >= CREATED_MAX {
        return Ok(());
    }
    let name = format!("new-{}", actor.next_mark());
    let body = json!({
        "username": name, "password": PASSWORD, "inhibit_login": true, "auth": {"type": "m.login.dummy"},
    });
    let exchange = actor
        .send_as(None, &RetriedRequest::json(Method::POST, "/_matrix/client/v3/register", &body))
        .await?;
    let was_done = exchange.attempts > 1 && exchange.response.json()["errcode"] == "M_USER_IN_USE";
    if !was_done {
        expect_ok(&exchange)?;
    }
    actor.record.accounts.push(name);
    actor.record.count("registrations");
    Ok(())
}

async fn create_room(actor: &mut Actor) -> Outcome {
    if actor.record.rooms_created.len() >= CREATED_MAX {
        return Ok(());
    }
    let name = actor.next_mark();
    let body = json!({"preset": "private_chat", "name": name, "topic": "created under load"});
    let exchange =
        actor.send(&RetriedRequest::json(Method::POST, "/_matrix/client/v3/createRoom", &body)).await?;
    let room_id = expect_text(&expect_ok(&exchange)?, "room_id")?;
    actor.record.rooms_created.push(room_id);
    actor.record.count("rooms");
    Ok(())
}

/// Uploads one-time keys. Uploading the same keys again has no effect.
async fn upload_keys(actor: &mut Actor) -> Outcome {
    const KEYS: u64 = 5;
    let mark = actor.next_mark();
    let mut signed_by = serde_json::Map::new();
    let device_key = format!("ed25519:{}", actor.user.device_id);
    signed_by.insert(actor.user.user_id.clone(), json!({device_key: "c2lnbmF0dXJl"}));
    let mut keys = serde_json::Map::new();
    for number in 0..KEYS {
        let key = json!({"key": format!("{mark}-{number}"), "signatures": signed_by});
        keys.insert(format!("signed_curve25519:{mark}-{number}"), key);
    }
    let body = json!({"one_time_keys": keys});
    let exchange =
        actor.send(&RetriedRequest::json(Method::POST, "/_matrix/client/v3/keys/upload", &body)).await?;
    expect_ok(&exchange)?;
    actor.record.keys_uploaded += KEYS;
    actor.record.count("one-time key uploads");
    Ok(())
}

/// Claims a one-time key of another actor. No key may be returned twice.
async fn claim_key(actor: &mut Actor) -> Outcome {
    let Some(owner) = actor.neighbour() else { return Ok(()) };
    let mut devices = serde_json::Map::new();
    devices.insert(owner.device_id.clone(), "signed_curve25519".into());
    let mut users = serde_json::Map::new();
    users.insert(owner.user_id.clone(), Value::Object(devices));
    let body = json!({"one_time_keys": users});
    let exchange =
        actor.send(&RetriedRequest::json(Method::POST, "/_matrix/client/v3/keys/claim", &body)).await?;
    let body = expect_ok(&exchange)?;
    actor.record.claims_sent += u64::from(exchange.attempts);
    let claimed = body["one_time_keys"][&owner.user_id][&owner.device_id].as_object();
    for key_id in claimed.into_iter().flat_map(serde_json::Map::keys) {
        if !actor.record.keys_claimed.insert(key_id.clone()) {
            return Err(format!("the one-time key {key_id} of {} was returned twice", owner.user_id));
        }
        actor.record.count("one-time key claims");
    }
    Ok(())
}
