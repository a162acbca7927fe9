//! To-device messages to and from other servers. Specification: Server-Server API, "Send-to-device messaging".

use std::{collections::BTreeMap, sync::Arc};

use alphorn_engine::{ReadError, budget::Subject};
use alphorn_http::{
    App,
    federation::{Edu, Site},
};
use alphorn_model::{
    Aggregate, ErrorCode, Fact, OwnedServerName, OwnedUserId, RawJson, Refusal, ServerName, TimestampMs,
    UserId,
    fact::{KeysFact, RemoteKeysFact, ToDeviceMessage},
    ids::ID_BYTES_MAX,
    json, secret,
};
use alphorn_store::Reader;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{ByDevice, MESSAGE_BYTES_MAX, MESSAGES_MAX, receiving_devices};

/// Messages are split into EDUs of about this size, so that transactions stay small, above all on slow links.
const EDU_BYTES: usize = 48 << 10;
const SLOW_EDU_BYTES: usize = 3_000;

/// The approximate size of an EDU without its type and messages.
const EDU_OVERHEAD_BYTES: usize = 150;

/// Most EDUs for one request. A record holds a few more facts.
const EDUS_MAX: usize = 4_000;

/// The rate limit for messages to servers that share no room with this one. Each may have to be retried for months.
const UNKNOWN_SERVERS_LIMIT: &str = "unknown server";

/// The rate limit for the bytes that one account sends to a site over a slow link, where they go before all events.
const SLOW_LINK_LIMIT: &str = "to-device bytes on slow link";

/// The maximum size of the messages of a received EDU, after `*` is expanded.
const RECEIVED_BYTES_MAX: usize = 4 << 20;

/// Most unknown devices in an EDU of a server that is not a site. Each costs queries, and no write budget limits them.
const UNKNOWN_DEVICES_MAX: usize = 500;

/// A server can invent senders, each with a budget of its own. So those who share no room with the recipient, and are not
/// from a site, can leave messages only while fewer wait from their server, and from all servers that are not sites: a
/// number and a size in bytes.
const STRANGER_INBOX_MAX: (u64, u64) = (200, 512 << 10);
const STRANGERS_INBOX_MAX: (u64, u64) = (5_000, 8 << 20);

/// Clients trust messages of these types, because only their own server writes them.
const LOCAL_TYPES: [&str; 2] = ["io.alphorn.command_response", "io.alphorn.recovery.request_changed"];

/// A message from an unknown device makes a list stale only if that is this old, so that it is not fetched for each.
const LIST_AGE_MS_MIN: TimestampMs = 10 * 60_000;

/// The content of `m.direct_to_device`.
#[derive(Serialize, Deserialize)]
struct Content {
    sender: OwnedUserId,
    #[serde(rename = "type")]
    kind: String,
    message_id: String,
    messages: BTreeMap<String, ByDevice>,
}

/// Returns the facts that queue messages for other servers. Those for servers that are not allowed are dropped.
pub(super) async fn queue(
    app: &App,
    sender: &OwnedUserId,
    kind: &str,
    messages: Vec<(OwnedUserId, ByDevice)>,
) -> Result<Vec<Fact>, Refusal> {
    let Some(federation) = app.federation() else { return Ok(Vec::new()) };
    let mut edus = BTreeMap::<OwnedServerName, Vec<(usize, BTreeMap<String, ByDevice>)>>::new();
    for (user, by_device) in
        messages.into_iter().filter(|(user, _)| federation.is_allowed(user.server_name()))
    {
        let is_slow = federation.site(user.server_name()).is_some_and(|site| site.is_slow);
        let bytes_max = if is_slow { SLOW_EDU_BYTES } else { EDU_BYTES };
        for (device, content) in by_device.into_iter().filter(|(device, _)| device.len() <= ID_BYTES_MAX) {
            let size = user.as_str().len() + device.len() + content.get().len();
            let edus = edus.entry(user.server_name().to_owned()).or_default();
            if edus.last().is_none_or(|(bytes, _)| bytes + size > bytes_max) {
                edus.push(Default::default());
            }
            if let Some((bytes, messages)) = edus.last_mut() {
                *bytes += size;
                messages.entry(user.to_string()).or_default().insert(device, content);
            }
        }
    }
    if edus.values().map(Vec::len).sum::<usize>() > EDUS_MAX {
        return Err(Refusal::new(ErrorCode::TooLarge, "too many messages in one request"));
    }
    let servers = edus.keys().filter(|server| federation.site(server).is_none()).cloned().collect();
    check_unknown_servers(app, sender, servers).await?;
    let slow = edus.iter().filter(|(server, _)| federation.site(server).is_some_and(|site| site.is_slow));
    charge_slow_links(
        app,
        sender,
        slow.map(|(server, edus)| {
            (server, edus.iter().map(|(bytes, _)| bytes + EDU_OVERHEAD_BYTES + kind.len()).sum())
        }),
    )?;
    let mut facts = Vec::new();
    for (server, edus) in edus {
        for (_, messages) in edus {
            let message_id = secret::alphanumeric(app.engine().entropy(), 20);
            let content = Content { sender: sender.clone(), kind: kind.to_owned(), message_id, messages };
            let content = RawJson::of(&content).map_err(|error| Refusal::caused_by(&error))?;
            facts.push(Fact::RemoteKeys(RemoteKeysFact::MessagesQueued { server: server.clone(), content }));
        }
    }
    Ok(facts)
}

/// Charges a sender for the bytes to each server, or for none if one budget is used up.
fn charge_slow_links<'a>(
    app: &App,
    sender: &UserId,
    sizes: impl Iterator<Item = (&'a OwnedServerName, usize)>,
) -> Result<(), Refusal> {
    let Some(rate) = app.limits().rate(SLOW_LINK_LIMIT) else { return Ok(()) };
    let mut charged = Vec::new();
    for (server, bytes) in sizes {
        let (subject, bytes) = (
            Subject::User(format!("{sender} {server}")),
            f64::from(u32::try_from(bytes).unwrap_or(u32::MAX)),
        );
        let outcome = if bytes > rate.burst {
            Err(Refusal::new(ErrorCode::TooLarge, format!("too many messages for the slow link to {server}")))
        } else {
            app.limits().check_amount(SLOW_LINK_LIMIT, &subject, bytes, bytes).map_err(|error| error.0)
        };
        if outcome.is_err() {
            for (subject, bytes) in &charged {
                app.limits().refund(SLOW_LINK_LIMIT, subject, *bytes);
            }
            return outcome;
        }
        charged.push((subject, bytes));
    }
    Ok(())
}

async fn check_unknown_servers(
    app: &App,
    sender: &UserId,
    servers: Vec<OwnedServerName>,
) -> Result<(), Refusal> {
    if servers.is_empty() {
        return Ok(());
    }
    let unknown = app.engine().read(move |reader| {
        let mut unknown = 0_u32;
        for server in servers {
            unknown += u32::from(reader.rooms_of_server(server.as_str(), 0, 1)?.is_empty());
        }
        Ok(f64::from(unknown))
    });
    let (unknown, subject) = (unknown.await?, Subject::User(sender.to_string()));
    app.limits().check_amount(UNKNOWN_SERVERS_LIMIT, &subject, unknown, unknown).map_err(|error| error.0)
}

/// Stores the messages among the EDUs of a transaction, in their order.
pub(crate) async fn receive(app: &App, origin: &ServerName, edus: &[Edu]) -> Result<(), Refusal> {
    let Some(federation) = app.federation() else { return Ok(()) };
    for edu in edus.iter().filter(|edu| edu.edu_type == "m.direct_to_device") {
        let Ok(content) = json::parse::<Content>(edu.content.get().as_bytes()) else { continue };
        if content.sender.server_name() != origin
            || LOCAL_TYPES.contains(&content.kind.as_str())
            || content.kind.len().max(content.message_id.len()) > ID_BYTES_MAX
        {
            continue;
        }
        let (aggregate, now_ms) = (Aggregate::User(content.sender.to_string()), app.engine().now_ms());
        let federation = Arc::clone(federation);
        app.engine()
            .decide(aggregate, move |reader| Ok((content.facts(reader, federation.sites(), now_ms)?, ())))
            .await?;
    }
    Ok(())
}

impl Content {
    fn facts(
        &self,
        reader: &Reader<'_>,
        sites: &[Site],
        now_ms: TimestampMs,
    ) -> Result<Vec<Fact>, ReadError> {
        if reader.has_received_messages(self.sender.server_name().as_str(), &self.message_id)? {
            return Ok(Vec::new());
        }
        let messages = self.deliverable(reader, sites)?;
        let Some(first) = messages.first() else { return Ok(Vec::new()) };
        let is_stale = self.is_from_unknown_device(reader, &first.content, now_ms)?;
        let mut facts = vec![
            Fact::RemoteKeys(RemoteKeysFact::MessagesArrived { id: self.message_id.clone() }),
            Fact::Keys(KeysFact::ToDeviceSent { transaction: None, messages }),
        ];
        facts.extend(is_stale.then_some(Fact::RemoteKeys(RemoteKeysFact::ListBecameStale {})));
        Ok(facts)
    }

    /// Returns the valid messages for devices of this server, as far as the limits allow.
    fn deliverable(&self, reader: &Reader<'_>, sites: &[Site]) -> Result<Vec<ToDeviceMessage>, ReadError> {
        let is_site = sites.iter().any(|site| site.server == self.sender.server_name());
        let (mut messages, mut bytes, mut unknown) = (Vec::new(), 0, 0);
        for (user, by_device) in self.messages.iter().take(MESSAGES_MAX) {
            let Ok(user) = UserId::parse(user) else { continue };
            let is_stranger = !is_site && !reader.share_room(self.sender.as_str(), user.as_str())?;
            for (device, content) in by_device {
                if !content.get().starts_with('{') || content.get().len() > MESSAGE_BYTES_MAX {
                    continue;
                }
                let devices = receiving_devices(reader, user.as_str(), device)?;
                unknown += usize::from(devices.is_empty());
                if !is_site && unknown > UNKNOWN_DEVICES_MAX {
                    return Ok(messages);
                }
                for device in devices {
                    if is_stranger && !self.has_space_for_stranger(reader, sites, &user, &device)? {
                        continue;
                    }
                    bytes += content.get().len() + self.kind.len();
                    if messages.len() >= MESSAGES_MAX || bytes > RECEIVED_BYTES_MAX {
                        return Ok(messages);
                    }
                    let (user, kind, content) = (user.clone(), self.kind.clone(), content.clone());
                    messages.push(ToDeviceMessage { user, device, kind, content });
                }
            }
        }
        Ok(messages)
    }

    fn has_space_for_stranger(
        &self,
        reader: &Reader<'_>,
        sites: &[Site],
        user: &UserId,
        device: &str,
    ) -> Result<bool, ReadError> {
        let (mut own, mut all) = ((0, 0), (0, 0));
        for (server, messages, bytes) in reader.inbox_by_server(user.as_str(), device)? {
            if server == self.sender.server_name().as_str() {
                own = (messages, bytes);
            }
            if server != user.server_name().as_str()
                && sites.iter().all(|site| site.server.as_str() != server)
            {
                all = (all.0 + messages, all.1 + bytes);
            }
        }
        let is_below = |used: (u64, u64), max: (u64, u64)| used.0 < max.0 && used.1 < max.1;
        Ok(is_below(own, STRANGER_INBOX_MAX) && is_below(all, STRANGERS_INBOX_MAX))
    }

    /// Returns true if an encrypted message is from a device that the stored list of its sender lacks.
    fn is_from_unknown_device(
        &self,
        reader: &Reader<'_>,
        message: &RawJson,
        now_ms: TimestampMs,
    ) -> Result<bool, ReadError> {
        let list = reader.remote_device_list(self.sender.as_str())?;
        if list.fetched_after == 0 || list.is_stale || now_ms < list.changed_at + LIST_AGE_MS_MIN {
            return Ok(false);
        }
        let message: Value = serde_json::from_str(message.get()).unwrap_or_default();
        let Some(key) = message["sender_key"].as_str().filter(|_| self.kind == "m.room.encrypted") else {
            return Ok(false);
        };
        Ok(!reader.all_device_keys(self.sender.as_str())?.iter().any(|(_, keys)| keys.get().contains(key)))
    }
}
