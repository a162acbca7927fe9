//! The EDUs with which other servers announce changes of their users' keys. Specification: Server-Server API, "Device
//! Management", "End-to-End Encryption".

use std::collections::BTreeMap;

use alphorn_engine::{FALLBACK_KEYS, ReadError};
use alphorn_http::{App, federation::Edu};
use alphorn_model::{
    Aggregate, Fact, OwnedUserId, Position, RawJson, Refusal, ServerName,
    fact::{KeysFact, RemoteKeysFact},
    json,
};
use alphorn_store::Reader;
use futures_util::future::try_join_all;
use serde::Deserialize;
use serde_json::Value;

use super::remote_lists::{self, DEVICES_MAX, STREAM_ID_MAX};

#[derive(Clone, Copy)]
enum Kind {
    Device,
    SigningKeys,
    FallbackKeys,
}

#[derive(Deserialize)]
struct Head {
    user_id: OwnedUserId,
}

/// Applies the updates among the EDUs of a transaction. They are parsed one at a time, because a tree can be a hundred times as
/// large as its text.
pub(crate) async fn receive(app: &App, origin: &ServerName, edus: &[Edu]) -> Result<(), Refusal> {
    let mut by_user = BTreeMap::<String, Vec<(Kind, RawJson)>>::new();
    for edu in edus {
        let kind = match edu.edu_type.as_str() {
            "m.device_list_update" => Kind::Device,
            "m.signing_key_update" => Kind::SigningKeys,
            FALLBACK_KEYS if remote_lists::copies_fallback_keys(app, origin) => Kind::FallbackKeys,
            _ => continue,
        };
        if let Ok(Head { user_id }) = json::parse(edu.content.get().as_bytes())
            && user_id.server_name() == origin
        {
            by_user.entry(user_id.into()).or_default().push((kind, edu.content.clone()));
        }
    }
    let writes = by_user.into_iter().map(|(user, updates)| {
        let (inner, aggregate) = (app.clone(), Aggregate::User(user.clone()));
        app.engine().decide(aggregate, move |reader| Ok((decide(&inner, reader, &user, &updates)?, ())))
    });
    try_join_all(writes).await.map(drop)
}

fn decide(
    app: &App,
    reader: &Reader<'_>,
    user: &str,
    updates: &[(Kind, RawJson)],
) -> Result<Vec<Fact>, ReadError> {
    if !remote_lists::shares_room(app, reader, user, Position::END)? {
        return Ok(Vec::new());
    }
    let stale = Fact::RemoteKeys(RemoteKeysFact::ListBecameStale {});
    let list = reader.remote_device_list(user)?;
    if !remote_lists::is_current(app, reader, user, list)? {
        return Ok(vec![stale]);
    }
    let devices = reader.all_device_keys(user)?.into_iter().map(|(device, keys)| (device, keys.to_string()));
    let mut changes =
        Changes { user, stream_id: list.stream_id, devices: devices.collect(), facts: Vec::new() };
    for (kind, content) in updates {
        let Ok(content) = &json::parse::<Value>(content.get().as_bytes()) else { continue };
        match (kind, content["device_id"].as_str()) {
            (Kind::Device, Some(device)) if !changes.add_device(device, content) => return Ok(vec![stale]),
            (Kind::SigningKeys, _) => {
                changes.facts.extend(remote_lists::signing_keys_fact(reader, user, content)?);
            }
            (Kind::FallbackKeys, Some(device)) if changes.devices.contains_key(device) => {
                changes.facts.extend(remote_lists::fallback_key_fact(
                    reader,
                    user,
                    device,
                    &content["keys"],
                )?);
            }
            _ => {}
        }
    }
    let Changes { stream_id, mut facts, .. } = changes;
    if stream_id != list.stream_id {
        facts.push(Fact::Keys(KeysFact::DeviceListChanged {}));
    }
    if !facts.is_empty() {
        facts.push(Fact::RemoteKeys(RemoteKeysFact::ListUpdated { stream_id, fetched_after: None }));
    }
    Ok(facts)
}

/// A list with the updates so far.
struct Changes<'a> {
    user: &'a str,
    stream_id: u64,
    /// The keys by device.
    devices: BTreeMap<String, String>,
    facts: Vec<Fact>,
}

impl Changes<'_> {
    /// Applies the update of a device. Returns false if it shows that the list lacks others.
    fn add_device(&mut self, device: &str, content: &Value) -> bool {
        let Some(stream_id) = content["stream_id"].as_u64().filter(|id| *id <= STREAM_ID_MAX) else {
            return false;
        };
        let name = content["device_display_name"].as_str();
        let keys = remote_lists::valid_device_keys(self.user, device, &content["keys"], name)
            .filter(|_| content["deleted"] != true);
        let is_known = self.devices.get(device).map(String::as_str) == keys.as_ref().map(|keys| keys.get());
        // A repetition, unless the server has lost its stream.
        if stream_id <= self.stream_id {
            return is_known;
        }
        let mut previous = json::items(content, "prev_id").peekable();
        if previous.peek().is_none() || !previous.all(|id| id.as_u64().is_some_and(|id| id <= self.stream_id))
        {
            return false;
        }
        self.stream_id = stream_id;
        if !is_known {
            match &keys {
                Some(keys) => self.devices.insert(device.to_owned(), keys.to_string()),
                None => self.devices.remove(device),
            };
            self.facts.push(remote_lists::device_fact(device.to_owned(), keys));
        }
        self.devices.len() <= DEVICES_MAX
    }
}
