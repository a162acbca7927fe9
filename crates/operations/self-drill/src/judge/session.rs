//! The judge as a Matrix client. It signs in for each drill, and writes in a new room.

use std::{collections::HashSet, fmt};

use alphorn_egress::{Egress, EgressError};
use alphorn_model::json;
use http::{Method, Request, header};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Value, json};

use super::JudgeSettings;

const CLIENT: &str = "/_matrix/client/v3";

/// Most pages of messages that are read. An hour of writing fills fewer.
const PAGES_MAX: usize = 500;

/// Why a request failed.
pub(super) enum Failure {
    /// There was no response.
    Connection(EgressError),
    /// The response had this status, and was not what was requested.
    Status(u16),
}

impl fmt::Display for Failure {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Connection(error) => error.fmt(formatter),
            Self::Status(status) => write!(formatter, "unexpected response with status {status}"),
        }
    }
}

pub(super) async fn call<T: DeserializeOwned>(
    egress: &Egress,
    method: Method,
    url: &str,
    token: Option<&str>,
    body: Option<Value>,
) -> Result<T, Failure> {
    let mut request =
        Request::builder().method(method).uri(url).header(header::CONTENT_TYPE, "application/json");
    if let Some(token) = token {
        request = request.header(header::AUTHORIZATION, format!("Bearer {token}"));
    }
    let request = request.body(body.map(|body| body.to_string()).unwrap_or_default().into());
    let request =
        request.map_err(|_| Failure::Connection(EgressError::Url("it is not valid in a request")))?;
    let response = Box::pin(egress.exchange(request)).await.map_err(Failure::Connection)?;
    let status = response.status().as_u16();
    json::parse(response.body()).ok().filter(|_| status == 200).ok_or(Failure::Status(status))
}

fn encode(text: &str) -> String {
    form_urlencoded::byte_serialize(text.as_bytes()).collect()
}

#[derive(Deserialize)]
struct Login {
    access_token: String,
}

#[derive(Deserialize)]
struct Room {
    room_id: String,
}

#[derive(Deserialize)]
struct Event {
    event_id: String,
}

#[derive(Deserialize)]
struct Page {
    chunk: Vec<Event>,
    end: Option<String>,
}

/// A device with its room.
pub(super) struct Session<'a> {
    settings: &'a JudgeSettings,
    token: String,
    pub(super) room: String,
}

impl<'a> Session<'a> {
    pub(super) async fn open(settings: &'a JudgeSettings) -> Result<Self, String> {
        let JudgeSettings { egress, public_url, username, password, source, .. } = settings;
        // With the same device each time, a watcher that is killed leaves no devices behind.
        let login = json!({
            "type": "m.login.password", "identifier": { "type": "m.id.user", "user": username },
            "password": password, "device_id": format!("WATCHER-{source}"),
        });
        let login =
            call(egress, Method::POST, &format!("{public_url}{CLIENT}/login"), None, Some(login)).await;
        let Login { access_token: token } = login.map_err(|error| format!("could not sign in: {error}"))?;
        let (url, room) = (
            format!("{public_url}{CLIENT}/createRoom"),
            json!({ "creation_content": { "m.federate": false } }),
        );
        let room = call(egress, Method::POST, &url, Some(&token), Some(room)).await;
        let Room { room_id } = room.map_err(|error| format!("could not create a room: {error}"))?;
        Ok(Self { settings, token, room: room_id })
    }

    fn room_url(&self, address: &str, rest: &str) -> String {
        format!("{address}{CLIENT}/rooms/{}/{rest}", encode(&self.room))
    }

    /// Sends a message, and returns its event id.
    pub(super) async fn send(&self, address: &str, transaction: &str) -> Result<String, Failure> {
        let url = self.room_url(address, &format!("send/m.room.message/{transaction}"));
        let content = json!({ "msgtype": "m.text", "body": transaction });
        let event = call::<Event>(&self.settings.egress, Method::PUT, &url, Some(&self.token), Some(content));
        Ok(event.await?.event_id)
    }

    /// Returns the ids of all events. It writes first: a node that has acknowledged a message has all earlier ones.
    pub(super) async fn read(&self, address: &str, transaction: &str) -> Result<HashSet<String>, Failure> {
        self.send(address, transaction).await?;
        let (mut found, mut from) = (HashSet::new(), String::new());
        for _ in 0..PAGES_MAX {
            let url = self.room_url(address, &format!("messages?dir=b&limit=100{from}"));
            let page: Page = call(&self.settings.egress, Method::GET, &url, Some(&self.token), None).await?;
            let end = page.end.filter(|_| !page.chunk.is_empty());
            found.extend(page.chunk.into_iter().map(|event| event.event_id));
            let Some(end) = end else { break };
            from = format!("&from={}", encode(&end));
        }
        Ok(found)
    }

    /// Leaves the room, and signs out.
    pub(super) async fn close(self) {
        let JudgeSettings { egress, public_url, .. } = self.settings;
        for url in [self.room_url(public_url, "leave"), format!("{public_url}{CLIENT}/logout")] {
            if let Err(error) =
                call::<Value>(egress, Method::POST, &url, Some(&self.token), Some(json!({}))).await
            {
                tracing::info!(%error, "could not clean up after the drill");
            }
        }
    }
}
