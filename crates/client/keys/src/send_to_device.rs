//! `PUT /_matrix/client/v3/sendToDevice/{eventType}/{txnId}`: sends messages to devices.
//! Specification: Client-Server API, "Send-to-Device messaging".

pub(crate) mod remote;

use std::collections::BTreeMap;

use alphorn_engine::ReadError;
use alphorn_http::{App, Client, JsonBody, Path, Result, empty_object};
use alphorn_model::{
    Aggregate, ErrorCode, Fact, OwnedUserId, RawJson, Refusal, UserId,
    fact::{KeysFact, ToDeviceMessage},
    ids::ID_BYTES_MAX,
};
use alphorn_store::Reader;
use axum::extract::State;
use serde::Deserialize;

/// The maximum number of messages from one request, after `*` is expanded.
const MESSAGES_MAX: usize = 5_000;
/// The maximum size of these messages in bytes.
const MESSAGES_BYTES_MAX: usize = 8 << 20;
/// The maximum size of a message in bytes. Other servers accept no larger ones. Specification: "Size limits".
const MESSAGE_BYTES_MAX: usize = 64 << 10;
/// Selects all devices of a user, including a dehydrated one.
const ALL_DEVICES: &str = "*";

/// Contents by device id.
type ByDevice = BTreeMap<String, RawJson>;

#[derive(Deserialize)]
pub(crate) struct Body {
    messages: BTreeMap<String, ByDevice>,
}

pub(crate) async fn send(
    State(app): State<App>,
    client: Client,
    Path((kind, transaction)): Path<(String, String)>,
    JsonBody(mut body): JsonBody<Body>,
) -> Result {
    if kind.len() > ID_BYTES_MAX || transaction.len() > ID_BYTES_MAX {
        return Err(Refusal::invalid_param(format!(
            "event type and transaction id must not exceed {ID_BYTES_MAX} bytes"
        ))
        .into());
    }
    client.remove_strangers(&app, &mut body.messages).await?;
    let (mut local, mut remote) = (Vec::new(), Vec::new());
    for (user, by_device) in body.messages {
        let parsed =
            UserId::parse(&user).map_err(|_| Refusal::invalid_param(format!("invalid user id {user:?}")))?;
        if let Some((device, _)) = by_device.iter().find(|(_, content)| !content.get().starts_with('{')) {
            return Err(Refusal::bad_json(format!("the message to {device:?} must be an object")).into());
        }
        if by_device.values().any(|content| content.get().len() > MESSAGE_BYTES_MAX) {
            let message = format!("a message exceeds {MESSAGE_BYTES_MAX} bytes");
            return Err(Refusal::new(ErrorCode::TooLarge, message).into());
        }
        if parsed.server_name() == app.engine().server_name() {
            local.push((parsed, by_device));
        } else {
            remote.push((parsed, by_device));
        }
    }
    let request = SendRequest {
        queued: remote::queue(&app, &client.user, &kind, remote).await?,
        sender: client.user.to_string(),
        transaction: (client.device.clone(), transaction_key(&kind, &transaction)),
        kind,
        local,
    };
    let aggregate = Aggregate::User(request.sender.clone());
    app.engine().decide(aggregate, move |reader| Ok((request.decide(reader)?, ()))).await?;
    empty_object()
}

/// Returns the key by which a repeated request is recognised. Requests with the same transaction id and another event
/// type have different paths, so they are not repetitions. Specification: "Transaction identifiers".
fn transaction_key(kind: &str, transaction: &str) -> String {
    // The length shows where the event type ends.
    format!("{}:{kind}{transaction}", kind.len())
}

struct SendRequest {
    sender: String,
    /// The device, and the key of the transaction.
    transaction: (String, String),
    kind: String,
    local: Vec<(OwnedUserId, ByDevice)>,
    /// The facts for the messages to other servers.
    queued: Vec<Fact>,
}

impl SendRequest {
    fn decide(&self, reader: &Reader<'_>) -> std::result::Result<Vec<Fact>, ReadError> {
        let (device, id) = &self.transaction;
        if reader.to_device_transaction(&self.sender, device, id)? {
            return Ok(Vec::new());
        }
        let (mut messages, mut bytes) = (Vec::new(), 0_usize);
        for (user, by_device) in &self.local {
            for (device, content) in by_device {
                for device in receiving_devices(reader, user.as_str(), device)? {
                    bytes = bytes.saturating_add(content.get().len());
                    let kind = self.kind.clone();
                    messages.push(ToDeviceMessage {
                        user: user.clone(),
                        device,
                        kind,
                        content: content.clone(),
                    });
                    if messages.len() > MESSAGES_MAX || bytes > MESSAGES_BYTES_MAX {
                        let message = "too many messages in one request";
                        return Err(Refusal::new(ErrorCode::TooLarge, message).into());
                    }
                }
            }
        }
        if messages.is_empty() && self.queued.is_empty() {
            return Ok(Vec::new());
        }
        let transaction = Some(self.transaction.clone());
        let sent = Fact::Keys(KeysFact::ToDeviceSent { transaction, messages });
        Ok(std::iter::once(sent).chain(self.queued.iter().cloned()).collect())
    }
}

/// Returns the existing devices that receive a message. Messages to others would never be delivered.
fn receiving_devices(
    reader: &Reader<'_>,
    user: &str,
    device: &str,
) -> std::result::Result<Vec<String>, ReadError> {
    if device == ALL_DEVICES {
        let dehydrated = reader.dehydrated_device(user)?.map(|(device, _)| device);
        return Ok(reader.devices(user)?.into_iter().map(|device| device.device).chain(dehydrated).collect());
    }
    let exists = reader.device(user, device)?.is_some()
        || reader.dehydrated_device(user)?.is_some_and(|(dehydrated, _)| dehydrated == device);
    Ok(if exists { vec![device.to_owned()] } else { Vec::new() })
}
