//! Finds the next events that the archiver has to read: those that were sent while the supervisor was a member.

use alphorn_archive_keys::review::{Batch, CONTEXT_BEFORE, NewMessage, RoomEvent};
use alphorn_archive_tables::prelude::*;
use alphorn_engine::ReadError;
use alphorn_model::{
    Aggregate, Fact, Position, Record, Seq, TimestampMs,
    compliance::Archiving,
    fact::{EventFact, Placement, RoomFact},
};
use alphorn_store::{Membership, Reader, server_of};
use serde_json::Value;

use super::{OPEN_ITEMS_MAX, parse_event, require_supervision, text};
use crate::queries::Queries as _;
use crate::require_archive;

/// Records that are examined for one batch.
const RECORDS_MAX: usize = 500;

/// A batch ends after the message with which it has this number of them, or this size.
const MESSAGES_MAX: usize = 100;
const BYTES_MAX: usize = 1 << 20;

/// Events that are examined to find the messages before another one.
const EARLIER_EVENTS_MAX: usize = 30;

/// Most open items of one user of this server, and of all users of another server, which can invent them.
const ITEMS_PER_USER_MAX: u64 = 100;
const ITEMS_PER_SERVER_MAX: u64 = 1_000;

/// A record that is further in the future has a wrong time, and its key is not waited for.
const FUTURE_MS_MAX: TimestampMs = 60_000;

struct Builder<'a> {
    reader: &'a Reader<'a>,
    supervisor: String,
    archive: String,
    now: TimestampMs,
    /// Outsiders can have any number of accounts and servers, so they must not fill more than half of the queue.
    admits_outsiders: bool,
    batch: Batch,
    size_bytes: usize,
}

/// A room in which the supervisor has a membership.
#[derive(Clone, Copy)]
struct Room<'a> {
    id: &'a str,
    nid: i64,
}

/// Returns the next messages. The archiver knows that there are none up to `empty_up_to`.
pub(crate) fn read_batch(
    reader: &Reader<'_>,
    empty_up_to: i64,
    now: TimestampMs,
) -> Result<Batch, ReadError> {
    let (supervision, (setup, _)) = (require_supervision(reader)?, require_archive(reader)?);
    let (stored, applied) = (supervision.read_up_to, reader.applied()?);
    let after =
        Some(Position(empty_up_to)).filter(|hint| (stored..=Position::end_of(applied)).contains(hint));
    let after = after.unwrap_or(stored);
    let mut batch =
        Batch { stored_up_to: stored.0, up_to: after.0, grace_ms: setup.grace_ms, ..Batch::default() };
    let open = reader.open_review_items("")?;
    if open >= OPEN_ITEMS_MAX {
        return Ok(Batch { is_queue_full: true, ..batch });
    }
    // The previous batch may have ended inside a record.
    let records = reader.accepted_records_after(after.seq().saturating_sub(1), RECORDS_MAX)?;
    (batch.up_to, batch.has_more) = (Position::end_of(records.up_to).0, records.up_to < applied);
    let mut builder = Builder {
        reader,
        supervisor: supervision.user_id,
        archive: setup.user_id,
        now,
        admits_outsiders: open < OPEN_ITEMS_MAX / 2,
        batch,
        size_bytes: 0,
    };
    for (seq, record) in &records.records {
        if let Some(last) = builder.add_record(*seq, record, after)? {
            return Ok(Batch { up_to: last.0, has_more: true, ..builder.batch });
        }
    }
    Ok(builder.batch)
}

impl Builder<'_> {
    /// Adds the events after a position. Returns the position of the last one if the batch is full.
    fn add_record(
        &mut self,
        seq: Seq,
        record: &Record,
        after: Position,
    ) -> Result<Option<Position>, ReadError> {
        let Aggregate::Room(id) = &record.aggregate else { return Ok(None) };
        let Some(row) = self.reader.room(id)? else { return Ok(None) };
        let is_supervised = self
            .reader
            .room_class(row.nid)?
            .is_some_and(|stored| stored.class.archive == Archiving::Supervised);
        if !is_supervised && self.reader.member(row.nid, &self.supervisor)?.is_none() {
            return Ok(None);
        }
        let room = Room { id, nid: row.nid };
        for (index, fact) in record.facts.iter().enumerate() {
            let (Fact::Room(RoomFact::Event(fact)), position) = (fact, Position::new(seq, index)) else {
                continue;
            };
            let is_new = matches!(fact.placement, Placement::Timeline | Placement::Early | Placement::Missed);
            if position <= after || !is_new || fact.original_time.is_some() {
                continue;
            }
            let event = parse_event(fact.pdu.get());
            // The invites of a new room precede the join of the supervisor.
            let is_contact = self.is_outside_contact(room, position, &event)?
                && (is_supervised || self.was_supervised(room, position)?);
            if is_contact || self.is_message(room, position, &event)? {
                let message = self.new_message(room, position, fact, &event, record.time)?;
                self.batch.messages.push(NewMessage { is_outside_contact: is_contact, ..message });
            }
            if self.batch.messages.len() >= MESSAGES_MAX || self.size_bytes >= BYTES_MAX {
                return Ok(Some(position));
            }
        }
        Ok(None)
    }

    fn was_supervised(&self, room: Room<'_>, position: Position) -> Result<bool, ReadError> {
        Ok(self.reader.membership_at(room.nid, &self.supervisor, position)? == Some(Membership::Join))
    }

    /// Returns true for what people and programs send under supervision, except for state and deletions.
    fn is_message(&self, room: Room<'_>, position: Position, event: &Value) -> Result<bool, ReadError> {
        let is_own = event["sender"] == self.supervisor || event["sender"] == self.archive;
        Ok(event.get("state_key").is_none()
            && event["type"] != "m.room.redaction"
            && !is_own
            && self.was_supervised(room, position)?)
    }

    fn is_local(&self, user: &str) -> bool {
        server_of(user) == server_of(&self.supervisor)
    }

    fn is_outsider(&self, user: &str) -> Result<bool, ReadError> {
        Ok(!self.is_local(user) || self.reader.account(user)?.is_some_and(|account| account.guest))
    }

    /// Returns true if a guest or a user of another server is invited, or joins without an invite.
    fn is_outside_contact(
        &self,
        room: Room<'_>,
        position: Position,
        event: &Value,
    ) -> Result<bool, ReadError> {
        let enters = matches!(event["content"]["membership"].as_str(), Some("invite" | "join"));
        let Some(user) = event["state_key"].as_str().filter(|_| enters && event["type"] == "m.room.member")
        else {
            return Ok(false);
        };
        if !self.is_outsider(user)? {
            return Ok(false);
        }
        let before = self.reader.membership_at(room.nid, user, Position(position.0 - 1))?;
        Ok(!matches!(before, Some(Membership::Invite | Membership::Join)))
    }

    fn room_event(
        &mut self,
        position: Position,
        event_id: &str,
        event: &Value,
    ) -> Result<RoomEvent, ReadError> {
        let has_excerpt = self.reader.review_excerpt(position)?.is_some();
        let content = if has_excerpt { String::new() } else { event["content"].to_string() };
        self.size_bytes += content.len();
        Ok(RoomEvent {
            position: position.0,
            event_id: event_id.to_owned(),
            sender: text(&event["sender"]),
            kind: text(&event["type"]),
            content,
            has_excerpt,
            is_item: has_excerpt && self.reader.review_item(position)?.is_some(),
        })
    }

    fn new_message(
        &mut self,
        room: Room<'_>,
        position: Position,
        fact: &EventFact,
        event: &Value,
        time: TimestampMs,
    ) -> Result<NewMessage, ReadError> {
        if !self.batch.earlier.contains_key(room.id) {
            let earlier = self.messages_before(room, position)?;
            self.batch.earlier.insert(room.id.to_owned(), earlier);
        }
        let sender = event["sender"].as_str().unwrap_or_default();
        let (source, items_max) = match self.is_local(sender) {
            true => (sender, ITEMS_PER_USER_MAX),
            false => (server_of(sender), ITEMS_PER_SERVER_MAX),
        };
        if !self.batch.budgets.contains_key(source) {
            let left = items_max.saturating_sub(self.reader.open_review_items_of(source)?);
            let is_admitted = self.admits_outsiders || !self.is_outsider(sender)?;
            self.batch.budgets.insert(source.to_owned(), if is_admitted { left } else { 0 });
        }
        Ok(NewMessage {
            room_id: room.id.to_owned(),
            event: self.room_event(position, fact.event_id.as_str(), event)?,
            source: source.to_owned(),
            age_ms: if time > self.now + FUTURE_MS_MAX { u64::MAX } else { self.now.saturating_sub(time) },
            is_outside_contact: false,
            edits: self.edited_message(room, position, event)?,
        })
    }

    fn messages_before(&mut self, room: Room<'_>, position: Position) -> Result<Vec<RoomEvent>, ReadError> {
        let (reader, mut found) = (self.reader, Vec::new());
        let end = Position(position.0 - 1);
        for stored in reader.timeline_backwards(room.nid, Position::START, end, EARLIER_EVENTS_MAX)? {
            let stored = stored?;
            let event = parse_event(stored.pdu.get());
            if self.is_message(room, stored.position, &event)?
                || reader.review_item(stored.position)?.is_some()
            {
                found.insert(0, self.room_event(stored.position, stored.event_id.as_str(), &event)?);
            }
            if found.len() == CONTEXT_BEFORE {
                break;
            }
        }
        Ok(found)
    }

    fn edited_message(
        &mut self,
        room: Room<'_>,
        position: Position,
        event: &Value,
    ) -> Result<Option<RoomEvent>, ReadError> {
        let relation = &event["content"]["m.relates_to"];
        let Some(id) = relation["event_id"].as_str().filter(|_| relation["rel_type"] == "m.replace") else {
            return Ok(None);
        };
        let original = self.reader.event(id)?.filter(|stored| {
            stored.room == room.nid && (Position::START..position).contains(&stored.position)
        });
        let Some(stored) = original else { return Ok(None) };
        let original = parse_event(stored.pdu.get());
        // Clients ignore edits of other people.
        if original["sender"] != event["sender"] || !self.is_message(room, stored.position, &original)? {
            return Ok(None);
        }
        self.room_event(stored.position, id, &original).map(Some)
    }
}
