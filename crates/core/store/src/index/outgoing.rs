//! The index of what other servers may have to receive, in the order of the log. An entry exists once, however many
//! servers it concerns, and each of them has a cursor outside the log. Rooms without other servers have no entries.

use alphorn_model::{
    Fact, Position, TimestampMs,
    fact::{AccountFact, EventFact, KeysFact},
};
use serde::{Deserialize, Serialize};

use super::{EventSequence, Write, membership::Membership, room_servers::server_of, timeline::Head};
use crate::{Reader, Result, StoreError};

/// The type of the state event that marks a room as urgent, with `"priority": "urgent"`.
const PRIORITY: &str = "io.alphorn.priority";

/// The field of a creation event that marks the room of an incident, which is urgent by default.
const INCIDENT: &str = "io.alphorn.incident";

/// Events whose type starts with this text are urgent.
pub const ALERT_PREFIX: &str = "io.alphorn.alert";

/// The bits of a device list's stream id that count changes. The others contain the epoch of the log.
const STREAM_BITS: u32 = 40;

/// The events for the server `?1`, among the first `?3` entries after the position `?2`.
const EVENTS_OF_SERVER: &str = "FROM (SELECT * FROM outgoing WHERE pos > ?2 ORDER BY pos LIMIT ?3) o \
    WHERE o.lane = 2 AND o.origin <> ?1 AND (o.server = ?1 OR EXISTS ( \
    SELECT 1 FROM room_servers s INDEXED BY room_servers_by_server WHERE s.server = ?1 AND s.room = o.room \
    AND s.membership = 0 AND s.until >= o.pos AND s.since <= o.pos))";

/// Most entries that are examined to summarise a backlog.
const BACKLOG_ENTRIES_MAX: usize = 500_000;

/// Entries that a server receives in their order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lane {
    /// Urgent events, which are also in the lane of all events.
    Urgent,
    /// To-device messages and changes of keys.
    Keys,
    /// Events.
    Events,
    /// What must follow the events that it refers to: read receipts, and the devices of users who joined.
    Receipts,
    /// Occasions to send presence. No cursor follows this lane.
    Presence,
}

/// What an entry stands for.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OutgoingItem {
    /// The event at the entry's position.
    Event,
    /// The event at the entry's position, which may overtake others.
    UrgentEvent,
    /// The to-device messages at the entry's position.
    Messages,
    /// The receipt at the entry's position.
    Receipt,
    /// Devices changed.
    Devices {
        /// Their owner.
        user: String,
        /// The devices, whose changes have consecutive stream ids.
        devices: Vec<String>,
        /// The stream id of the first change.
        stream_id: u64,
    },
    /// The cross-signing keys of a user changed.
    SigningKeys(String),
    /// A device, as user id and device id, has new fallback keys.
    FallbackKeys(String, String),
    /// A user of this server joined the entry's room.
    UserJoined(String),
    /// The entry's server joined the entry's room.
    ServerJoined,
}

/// An entry of the index.
#[derive(Debug, Clone)]
pub struct Outgoing {
    /// The position of the fact.
    pub position: Position,
    /// What it stands for.
    pub item: OutgoingItem,
    /// The numeric id of the room whose servers it concerns.
    pub room: Option<i64>,
    /// A server that it concerns even without members in the room.
    pub server: Option<String>,
    /// For an event, the server of its sender, which has it already.
    pub origin: Option<String>,
}

impl Reader<'_> {
    /// Returns at most `limit` entries in `(after, up_to]`, of one lane or of all.
    pub fn outgoing(
        &self,
        lane: Option<Lane>,
        after: Position,
        up_to: Position,
        limit: usize,
    ) -> Result<Vec<Outgoing>> {
        let rows = self.all(
            "SELECT pos, item, room, server, origin FROM outgoing WHERE pos > ?2 AND pos <= ?3 \
             AND lane = coalesce(?1, lane) ORDER BY pos LIMIT ?4",
            (lane.map(|lane| lane as i64), after.0, up_to.0, limit),
            |row| Ok((row.get(0)?, row.get::<_, String>(1)?, row.get(2)?, row.get(3)?, row.get(4)?)),
        )?;
        let entry = |(pos, item, room, server, origin): (i64, String, _, _, _)| {
            let item = serde_json::from_str(&item)
                .map_err(|error| StoreError::Inconsistent(format!("invalid outgoing entry: {error}")))?;
            Ok(Outgoing { position: Position(pos), item, room, server, origin })
        };
        rows.into_iter().map(entry).collect()
    }

    /// Returns the position of the first entry since a time, among the last `limit` entries.
    pub fn first_outgoing_since(&self, time: TimestampMs, limit: usize) -> Result<Option<Position>> {
        let sql = "SELECT min(pos) FROM (SELECT pos, time FROM outgoing ORDER BY pos DESC LIMIT ?2) WHERE time >= ?1";
        Ok(self.one(sql, (time, limit), |row| row.get::<_, Option<i64>>(0))?.flatten().map(Position))
    }

    /// Returns the number of events for a server after a position, and the time of the oldest. The number is too low for
    /// a very large backlog.
    pub fn outgoing_events_count(&self, server: &str, after: Position) -> Result<(u64, Option<TimestampMs>)> {
        let sql = format!("SELECT count(*), min(o.time) {EVENTS_OF_SERVER}");
        let found =
            self.one(&sql, (server, after.0, BACKLOG_ENTRIES_MAX), |row| Ok((row.get(0)?, row.get(1)?)))?;
        Ok(found.unwrap_or_default())
    }

    /// Returns the newest event for a server after a position in each of at most `limit` rooms, urgent ones first.
    /// Redactions are left out: that of an edit must not overtake that of its message.
    pub fn newest_outgoing_events(
        &self,
        server: &str,
        after: Position,
        limit: usize,
    ) -> Result<Vec<Position>> {
        let sql = format!(
            "SELECT max(o.pos) {EVENTS_OF_SERVER} \
             AND NOT EXISTS (SELECT 1 FROM redactions r WHERE r.pos = o.pos) GROUP BY o.room \
             ORDER BY max(o.item = '\"urgent_event\"') DESC, 1 DESC LIMIT ?4"
        );
        self.all(&sql, (server, after.0, BACKLOG_ENTRIES_MAX, limit), |row| row.get(0).map(Position))
    }

    /// Returns the servers that had joined members in a room directly before or after a position.
    pub fn room_servers_at(&self, room: i64, at: Position) -> Result<Vec<String>> {
        self.all(
            "SELECT server FROM room_servers WHERE room = ?1 AND until >= ?2 AND membership = 0 AND since <= ?2",
            (room, at.0),
            |row| row.get(0),
        )
    }

    /// Returns the servers with joined members in the rooms of a user. This includes the user's own.
    pub fn servers_of_user(&self, user: &str) -> Result<Vec<String>> {
        self.all(
            "SELECT DISTINCT s.server FROM members m INDEXED BY members_by_user CROSS JOIN room_servers s \
             WHERE m.user = ?1 AND m.membership = 0 AND s.room = m.room AND s.until = ?2 AND s.membership = 0",
            (user, Position::END.0),
            |row| row.get(0),
        )
    }

    /// Returns at most `limit` rooms that a user and a server have both been in since a position, or longer.
    pub fn rooms_shared_with_server(
        &self,
        user: &str,
        server: &str,
        since: Position,
        limit: usize,
    ) -> Result<Vec<i64>> {
        self.all(
            "SELECT m.room FROM members m INDEXED BY members_by_user CROSS JOIN room_servers s \
             WHERE m.user = ?1 AND m.membership = 0 AND s.room = m.room AND s.until = ?3 AND s.membership = 0 \
             AND s.server = ?2 AND m.since <= ?4 AND s.since <= ?4 LIMIT ?5",
            (user, server, Position::END.0, since.0, limit),
            |row| row.get(0),
        )
    }

    /// Returns true if the events of a room overtake others.
    pub fn is_room_urgent(&self, room: i64) -> Result<bool> {
        let content = |kind: &str| -> Result<Option<serde_json::Value>> {
            let event = self.state_event(room, kind, "")?;
            let pdu = event.and_then(|event| serde_json::from_str::<serde_json::Value>(event.pdu.get()).ok());
            Ok(pdu.and_then(|mut pdu| pdu.get_mut("content").map(serde_json::Value::take)))
        };
        Ok(match content(PRIORITY)? {
            Some(content) => content["priority"] == "urgent",
            None => content("m.room.create")?.is_some_and(|content| content.get(INCIDENT).is_some()),
        })
    }

    /// Returns the position of the last of the first `limit` entries up to a position, if all are older than a time.
    /// Otherwise it is that of the last one before the first newer entry.
    pub fn last_old_outgoing(
        &self,
        up_to: Position,
        before: TimestampMs,
        limit: usize,
    ) -> Result<Option<Position>> {
        let sql = "SELECT pos, time FROM outgoing WHERE pos <= ?1 ORDER BY pos LIMIT ?2";
        let rows = self.all(sql, (up_to.0, limit), |row| Ok((row.get(0)?, row.get::<_, TimestampMs>(1)?)))?;
        Ok(rows.into_iter().take_while(|(_, time)| *time < before).last().map(|(pos, _)| Position(pos)))
    }

    /// Returns the stream id of the last change of a local user's devices.
    pub fn device_stream_id(&self, user: &str) -> Result<u64> {
        Ok(self.one("SELECT id FROM device_streams WHERE user = ?1", [user], |row| row.get(0))?.unwrap_or(0))
    }
}

/// The optional columns of a new entry.
#[derive(Default, Clone, Copy)]
struct Columns<'a> {
    room: Option<i64>,
    server: Option<&'a str>,
    origin: Option<&'a str>,
    /// The entry replaces an earlier one of the room with the same slot.
    slot: Option<&'a str>,
}

fn add(write: &Write<'_>, lane: Lane, item: &OutgoingItem, columns: Columns<'_>) -> Result<()> {
    let Columns { room, server, origin, slot } = columns;
    let item = serde_json::to_string(item).unwrap_or_default();
    write.run(
        "INSERT OR REPLACE INTO outgoing VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8)",
        (write.pos.0, lane as i64, write.time, item, room, server, origin, slot),
    )?;
    Ok(())
}

/// Returns true if a room has members of several servers, directly before or after the fact.
fn is_shared(write: &Write<'_>, room: i64) -> Result<bool> {
    let sql = "SELECT min(server) < max(server) FROM (SELECT server FROM room_servers WHERE room = ?1 AND until >= ?2 \
               LIMIT 5)";
    let found = write.reader().one(sql, (room, write.pos.0), |row| row.get::<_, Option<bool>>(0))?;
    Ok(found.flatten().unwrap_or(false))
}

fn is_local(write: &Write<'_>, user: &str) -> Result<bool> {
    Ok(write.reader().account(user)?.is_some())
}

/// Adds an event, after it was applied.
pub(super) fn add_event(
    write: &Write<'_>,
    room: i64,
    fact: &EventFact,
    sequence: &mut EventSequence,
) -> Result<()> {
    if fact.announces_erasure() {
        return add_announcement(write, room, fact);
    }
    if !fact.is_outgoing() {
        return Ok(());
    }
    let is_shared = !sequence.is_local && is_shared(write, room)?;
    sequence.is_local = !is_shared;
    if !is_shared && !fact.pdu.get().contains("\"m.room.member\"") {
        return Ok(());
    }
    let head = Head::parse(fact).map_err(|why| StoreError::Record { seq: write.seq, why })?;
    let server = dismissed_server(write, room, &head)?;
    if !is_shared && server.is_none() {
        return Ok(());
    }
    let columns = Columns { room: Some(room), server, origin: Some(server_of(&head.sender)), slot: None };
    if head.kind.starts_with(ALERT_PREFIX) || write.reader().is_room_urgent(room)? {
        add(write, Lane::Urgent, &OutgoingItem::UrgentEvent, columns)?;
        return add(write, Lane::Events, &OutgoingItem::UrgentEvent, columns);
    }
    add(write, Lane::Events, &OutgoingItem::Event, columns)
}

/// Adds the announcement of an erasure, if it has a place in the room's graph. This server may have left the room.
fn add_announcement(write: &Write<'_>, room: i64, fact: &EventFact) -> Result<()> {
    let head = Head::parse(fact).map_err(|why| StoreError::Record { seq: write.seq, why })?;
    let own = server_of(&head.sender);
    if head.previous().is_empty() || write.reader().room_servers(room)?.iter().all(|server| server == own) {
        return Ok(());
    }

    let columns = Columns { room: Some(room), origin: Some(own), ..Columns::default() };
    add(write, Lane::Events, &OutgoingItem::Event, columns)
}

/// Returns the server of a user whose invite or knock the event ends, unless the sender is from the same server.
fn dismissed_server<'a>(write: &Write<'_>, room: i64, head: &'a Head<'_>) -> Result<Option<&'a str>> {
    let Some(user) = head.state_key.as_deref().filter(|_| head.kind == "m.room.member") else {
        return Ok(None);
    };
    if server_of(user) == server_of(&head.sender)
        || !matches!(head.content().membership.as_deref(), Some("leave" | "ban"))
    {
        return Ok(None);
    }
    let before = write.reader().membership_at(room, user, Position(write.pos.0 - 1))?;
    Ok(matches!(before, Some(Membership::Invite | Membership::Knock)).then(|| server_of(user)))
}

/// Adds a public receipt of the aggregate's user, which replaces the previous one.
pub(super) fn add_receipt(write: &Write<'_>, room: i64, thread: &str) -> Result<()> {
    if !is_shared(write, room)? || !is_local(write, write.subject)? {
        return Ok(());
    }
    let slot = format!("{} {thread}", write.subject);
    let columns = Columns { room: Some(room), slot: Some(&slot), ..Columns::default() };
    add(write, Lane::Receipts, &OutgoingItem::Receipt, columns)
}

/// Adds what follows from a join, after it was counted.
pub(super) fn add_join(write: &Write<'_>, room: i64, user: &str) -> Result<()> {
    if !is_shared(write, room)? {
        return Ok(());
    }
    let columns = Columns { room: Some(room), ..Columns::default() };
    if is_local(write, user)? {
        return add(write, Lane::Receipts, &OutgoingItem::UserJoined(user.to_owned()), columns);
    }
    let server = server_of(user);
    let sql =
        "SELECT members FROM room_servers WHERE room = ?1 AND until = ?2 AND membership = 0 AND server = ?3";
    if write.reader().one(sql, (room, Position::END.0, server), |row| row.get::<_, i64>(0))? == Some(1) {
        add(write, Lane::Presence, &OutgoingItem::ServerJoined, Columns { server: Some(server), ..columns })?;
    }
    Ok(())
}

/// Adds to-device messages of the aggregate's user for another server.
pub(super) fn add_messages(write: &Write<'_>, server: &str) -> Result<()> {
    add(write, Lane::Keys, &OutgoingItem::Messages, Columns { server: Some(server), ..Columns::default() })
}

/// Adds the change of devices or keys that a fact makes, before it is applied.
pub(super) fn add_key_change(write: &Write<'_>, fact: &Fact) -> Result<()> {
    let (user, reader) = (write.subject, write.reader());
    let devices = match fact {
        Fact::Account(
            AccountFact::DeviceCreated { device, .. }
            | AccountFact::DeviceRenamed { device, .. }
            | AccountFact::DeviceDeleted { device },
        )
        | Fact::Keys(KeysFact::DeviceKeysUploaded { device, .. }) => vec![device.clone()],
        Fact::Account(AccountFact::Deactivated { .. }) => {
            reader.all_device_keys(user)?.into_iter().map(|(device, _)| device).collect()
        }
        Fact::Keys(KeysFact::DehydratedDeviceSet { .. }) => {
            Vec::from_iter(reader.dehydrated_device(user)?.map(|(device, _)| device))
        }
        Fact::Keys(KeysFact::SignatureUploaded { target_user, target_key, .. }) if target_user == user => {
            if reader.device_keys(user, target_key)?.is_none() {
                return add_of_user(write, &OutgoingItem::SigningKeys(user.to_owned()));
            }
            vec![target_key.clone()]
        }
        Fact::Keys(KeysFact::CrossSigningUploaded { master, self_signing, .. })
            if master.is_some() || self_signing.is_some() =>
        {
            return add_of_user(write, &OutgoingItem::SigningKeys(user.to_owned()));
        }
        Fact::Keys(KeysFact::FallbackKeysUploaded { device, .. }) => {
            return add_of_user(write, &OutgoingItem::FallbackKeys(user.to_owned(), device.clone()));
        }
        _ => return Ok(()),
    };
    if devices.is_empty() || !is_local(write, user)? {
        return Ok(());
    }
    // After a restore, ids continue above all that lost records may have used.
    let epoch = reader.epochs()?.last().map_or(0, |epoch| u64::from(epoch.number));
    let last = reader.device_stream_id(user)?.max(epoch << STREAM_BITS);
    write
        .run("INSERT OR REPLACE INTO device_streams VALUES (?1, ?2)", (user, last + devices.len() as u64))?;
    add_of_user(write, &OutgoingItem::Devices { user: user.to_owned(), devices, stream_id: last + 1 })
}

/// Adds an entry about the keys of the aggregate's user, if that is a local one who shares a room with another server.
fn add_of_user(write: &Write<'_>, item: &OutgoingItem) -> Result<()> {
    if !is_local(write, write.subject)? {
        return Ok(());
    }
    let shared = write.reader().one(
        "SELECT 1 FROM members m INDEXED BY members_by_user CROSS JOIN room_servers s WHERE m.user = ?1 \
         AND m.membership = 0 AND s.room = m.room AND s.until = ?3 AND s.membership = 0 AND s.server <> ?2 LIMIT 1",
        (write.subject, server_of(write.subject), Position::END.0),
        |_| Ok(()),
    )?;
    if shared.is_some() { add(write, Lane::Keys, item, Columns::default()) } else { Ok(()) }
}
