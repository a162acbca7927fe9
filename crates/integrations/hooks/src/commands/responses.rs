//! The responses to commands: for the room or only for the caller, at once or later through `response_url`.

use alphorn_engine::{budget::Caller, member_details};
use alphorn_http::{Path, RawBody, Result};
use alphorn_model::{
    Aggregate, ErrorCode, Fact, OwnedUserId, RawJson, Refusal, TimestampMs,
    fact::{KeysFact, RotaFact, ToDeviceMessage},
    json,
    text::shorten,
};
use alphorn_payloads::{Markup, Text, slack};
use alphorn_store::StoredHook;
use axum::Extension;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{
    membership,
    service::{Hooks, INCOMING_PATH, is_active, is_encrypted, joined, parse_room, require_joined},
};

const PURPOSE: &str = "command response";
const RESPONSE_BYTES_MAX: usize = 64 << 10;

/// A call of a command. It is sealed into the URL for responses, so that every node understands that URL.
#[derive(Serialize, Deserialize)]
pub(super) struct Invocation {
    pub(super) id: String,
    /// The id of the hook.
    pub(super) command: String,
    pub(super) room: String,
    pub(super) user: OwnedUserId,
    pub(super) device: Option<String>,
    pub(super) expires_at: TimestampMs,
}

impl Invocation {
    pub(super) fn response_url(&self, hooks: &Hooks) -> String {
        let engine = hooks.engine();
        let token =
            engine.signer().secrets().seal(PURPOSE, json!(self).to_string().as_bytes(), engine.entropy());
        format!("{}{INCOMING_PATH}/responses/{token}", hooks.settings.base_url)
    }

    fn open(hooks: &Hooks, token: &str) -> Option<Self> {
        let invocation: Self =
            serde_json::from_slice(&hooks.engine().signer().secrets().open(PURPOSE, token)?).ok()?;
        (hooks.engine().now_ms() < invocation.expires_at).then_some(invocation)
    }
}

/// What a service responds.
pub(super) struct Response {
    text: Text,
    is_for_room: bool,
}

impl Response {
    /// Parses a message in Slack's format, or plain text.
    pub(super) fn parse(body: &[u8]) -> Result<Self, Refusal> {
        if body.len() > RESPONSE_BYTES_MAX {
            return Err(Refusal::new(
                ErrorCode::TooLarge,
                format!("the response exceeds {RESPONSE_BYTES_MAX} bytes"),
            ));
        }
        if !body.trim_ascii_start().starts_with(b"{") {
            return Ok(Self {
                text: Markup::Slack.parse(&String::from_utf8_lossy(body)),
                is_for_room: false,
            });
        }
        let body: Value = json::parse(body)?;
        Ok(Self { text: slack::message(&body), is_for_room: body["response_type"] == "in_channel" })
    }
}

/// Posts a response that is meant for the room. Returns the text if only the caller is to see it, or the room refuses it.
pub(super) async fn publish(
    hooks: &Hooks,
    stored: &StoredHook,
    invocation: &Invocation,
    arguments: &str,
    Response { text, is_for_room }: Response,
) -> Option<Text> {
    let is_done =
        text.is_blank() || (is_for_room && post(hooks, stored, invocation, arguments, &text).await.is_ok());
    (!is_done).then_some(text)
}

async fn post(
    hooks: &Hooks,
    stored: &StoredHook,
    invocation: &Invocation,
    arguments: &str,
    text: &Text,
) -> Result<(), Refusal> {
    let (room, user, settings) =
        (parse_room(&invocation.room)?, hooks.user(&stored.id)?, &stored.hook.settings);
    let (id, caller, member) = (invocation.room.clone(), invocation.user.to_string(), user.to_string());
    let read = hooks.engine().read(move |reader| {
        require_joined(reader, &id, &caller)?;
        if is_encrypted(reader, &id)? || !is_active(reader, &caller)? {
            return Err(Refusal::forbidden("the response cannot be posted to this room").into());
        }
        let name = member_details(reader, &caller)?.displayname;
        Ok((name.unwrap_or(caller), joined(reader, &id, &member)?.is_some()))
    });
    let (name, is_joined) = read.await?;
    let power = hooks.engine().room(&room).power_levels().await?;
    let level = power.required_level("m.room.message", false);
    if !power.of_user(&invocation.user).reaches(level) || !power.of_user(&user).reaches(level) {
        return Err(Refusal::forbidden("the caller or the command cannot write in this room"));
    }
    if !is_joined {
        membership::join(hooks, &room, &invocation.user, &user, settings).await?;
    }
    let call = Text::from(shorten(&format!("/{} {arguments}", settings.name), 300)).tag("code");
    let message = Text::lines([Text::from(name).then(": ").then(call), text.clone()]);
    hooks.send(&user, &room, None, &message.content(false)).await.map(drop)
}

/// Sends a text to a person's chat with the alert service, which every client shows.
pub(super) async fn send_to_chat(
    hooks: &Hooks,
    user: &str,
    command: &str,
    text: &str,
) -> Result<(), Refusal> {
    let queued = RotaFact::MessageQueued { user: user.to_owned(), text: format!("!{command}: {text}") };
    hooks.engine().append_facts(Aggregate::Hooks(String::new()), vec![Fact::Rota(queued)]).await.map(drop)
}

/// `POST /_alphorn/v1/hooks/responses/{token}`
pub(crate) async fn receive(
    Extension(hooks): Extension<Hooks>,
    Path(token): Path<String>,
    RawBody(body): RawBody,
) -> Result<&'static str> {
    let unknown = || Refusal::not_found("this URL is unknown or has expired");
    let invocation = Invocation::open(&hooks, &token).ok_or_else(unknown)?;
    Caller::identify(&format!("commands of {}", invocation.user));
    hooks.check_rate("command response", &invocation.id)?;
    hooks.engine().read_barrier().await?;
    let id = invocation.command.clone();
    let stored = hooks.engine().read(move |reader| Ok(reader.hook(&id)?)).await?.ok_or_else(unknown)?;
    let Some(text) = Box::pin(publish(&hooks, &stored, &invocation, "", Response::parse(&body)?)).await
    else {
        return Ok("ok");
    };
    let (Invocation { room, user, device, .. }, name) = (invocation, &stored.hook.settings.name);
    let Some(device) = device else {
        send_to_chat(&hooks, user.as_str(), name, &text.body()).await?;
        return Ok("ok");
    };
    let content = json!({ "room_id": room, "command": name, "response": text.content(false) });
    let content = RawJson::of(&content).map_err(|error| Refusal::caused_by(&error))?;
    let messages =
        vec![ToDeviceMessage { user, device, kind: "io.alphorn.command_response".to_owned(), content }];
    let sent = Fact::Keys(KeysFact::ToDeviceSent { transaction: None, messages });
    hooks.engine().append_facts(Aggregate::User(hooks.user(&stored.id)?.to_string()), vec![sent]).await?;
    Ok("ok")
}
