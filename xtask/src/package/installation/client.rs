//! A Matrix client made of `curl`.

use std::cell::Cell;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::SERVER;
use super::machine::Machine;

/// A signed-in device.
pub(super) struct Client<'a> {
    machine: &'a Machine,
    token: String,
    user_id: String,
    sent: Cell<u32>,
}

impl<'a> Client<'a> {
    /// Signs in to an existing account.
    pub(super) fn sign_in(machine: &'a Machine, name: &str, password: &str) -> Result<Self> {
        let body = json!({
            "type": "m.login.password",
            "identifier": { "type": "m.id.user", "user": name },
            "password": password,
        });
        Self::from_session(machine, &request(machine, "", "POST", "login", &body)?)
    }

    /// Creates an account with a registration token.
    pub(super) fn register(machine: &'a Machine, name: &str, password: &str, token: &str) -> Result<Self> {
        let mut body = json!({ "username": name, "password": password });
        let refusal = request(machine, "", "POST", "register", &body)?;
        let session = text(&refusal, "session")?;
        body["auth"] = json!({ "type": "m.login.registration_token", "token": token, "session": session });
        Self::from_session(machine, &request(machine, "", "POST", "register", &body)?)
    }

    fn from_session(machine: &'a Machine, session: &Value) -> Result<Self> {
        let (token, user_id) = (text(session, "access_token")?, text(session, "user_id")?);
        Ok(Self { machine, token, user_id, sent: Cell::new(0) })
    }

    /// The same device, connected to another machine.
    pub(super) fn on<'b>(&self, machine: &'b Machine) -> Client<'b> {
        let (token, user_id) = (self.token.clone(), self.user_id.clone());
        Client { machine, token, user_id, sent: Cell::new(self.sent.get()) }
    }

    pub(super) fn user_id(&self) -> &str {
        &self.user_id
    }

    /// Creates a room and invites somebody.
    pub(super) fn create_room(&self, invited: &str) -> Result<String> {
        text(&self.request("POST", "createRoom", &json!({ "invite": [invited] }))?, "room_id")
    }

    pub(super) fn join(&self, room: &str) -> Result<()> {
        text(&self.request("POST", &format!("join/{room}"), &json!({}))?, "room_id").map(drop)
    }

    /// Sends a message. After a failure, the next call uses the same transaction id.
    pub(super) fn send(&self, room: &str, message: &str) -> Result<()> {
        let path = format!("rooms/{room}/send/m.room.message/{}", self.sent.get());
        let body = json!({ "msgtype": "m.text", "body": message });
        text(&self.request("PUT", &path, &body)?, "event_id")?;
        self.sent.set(self.sent.get() + 1);
        Ok(())
    }

    /// The texts in a room.
    pub(super) fn messages(&self, room: &str) -> Result<Vec<String>> {
        let page = self.request("GET", &format!("rooms/{room}/messages?dir=f&limit=1000"), &Value::Null)?;
        let events = page["chunk"].as_array().with_context(|| format!("expected messages, found {page}"))?;
        let messages = events.iter().filter(|event| event["type"] == "m.room.message");
        messages.map(|event| text(&event["content"], "body")).collect()
    }

    fn request(&self, method: &str, path: &str, body: &Value) -> Result<Value> {
        request(self.machine, &self.token, method, path, body)
    }
}

fn request(machine: &Machine, token: &str, method: &str, path: &str, body: &Value) -> Result<Value> {
    let body = if body.is_null() { String::new() } else { format!("--data '{body}'") };
    ensure!(!body.contains('\\') && body.matches('\'').count() <= 2, "the shell would change {body}");
    let answer = machine.run(&format!(
        "curl --silent --show-error --max-time 20 --request {method} --header 'Authorization: Bearer {token}' {body} \
         '{SERVER}/_matrix/client/v3/{path}'"
    ))?;
    serde_json::from_str(&answer).with_context(|| format!("{method} {path} was answered with {answer:?}"))
}

fn text(answer: &Value, key: &str) -> Result<String> {
    let value = answer.get(key).and_then(Value::as_str);
    Ok(value.with_context(|| format!("expected {key}, found {answer}"))?.to_owned())
}
