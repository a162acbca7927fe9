//! What a reviewer reads and decides.

use alphorn_archive_keys::{
    Excerpt, encrypted_part,
    review::{CONTEXT_AFTER, CONTEXT_BEFORE},
};
use alphorn_archive_tables::{StoredReviewItem, prelude::*};
use alphorn_domain::jws::sha256;
use alphorn_engine::ReadError;
use alphorn_model::{
    Fact, Position, Refusal, TimestampMs,
    fact::{Actor, AdministrationFact, ArchiveFact, AuditAction},
    review::ReviewOutcome,
    text::shorten,
};
use alphorn_store::{Reader, StoredEvent};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{SupervisionStatus, parse_event, supervision_status, text};
use crate::conflict;
use crate::queries::Queries as _;

/// Most items in a list.
const ITEMS_MAX: usize = 20;

/// The longest encrypted note.
const NOTE_BYTES_MAX: usize = 6_000;

/// A page of the queue.
#[derive(Serialize, JsonSchema)]
pub(super) struct ReviewList {
    /// Null if the server has no supervisor.
    supervision: Option<SupervisionStatus>,
    /// At most 20 items. The caller's own messages are left out.
    items: Vec<Item>,
    /// The `from` of the next page, if there is one.
    next: Option<i64>,
}

/// A message that the archiver has selected.
#[derive(Serialize, JsonSchema)]
struct Item {
    /// The id.
    item_id: i64,
    /// The room.
    room_id: String,
    /// The name that the room has now, or an empty text.
    room_name: String,
    /// The user who sent the message.
    sender: String,
    /// When it entered the queue.
    queued_at_ms: TimestampMs,
    /// Whether the archiver could read it.
    is_readable: bool,
    /// The number of later messages of the sender, or of the sender's server, that did not fit into the queue.
    left_out: u64,
    /// Null if the message was not encrypted for the caller.
    message: Option<SealedMessage>,
    /// Null while the item is open.
    decision: Option<Decision>,
}

/// A message with what a reviewer needs to read it.
#[derive(Serialize, JsonSchema)]
struct SealedMessage {
    /// Its place in the log, which is also the id of its item if it has one.
    position: i64,
    /// The envelope of the archiver, as JSON.
    excerpt: String,
    /// The supervisor's signature of the envelope.
    signature: String,
    /// Null if the event has expired or was purged.
    event: Option<ReviewedEvent>,
}

/// An event as it was sent.
#[derive(Serialize, JsonSchema)]
struct ReviewedEvent {
    /// The id.
    event_id: String,
    /// When this server received it.
    received_at_ms: TimestampMs,
    /// Whether it was deleted in the room.
    is_deleted: bool,
    /// For an encrypted event, the part of the Megolm message that AES has encrypted, in unpadded base64.
    ciphertext: Option<String>,
    /// For another event, its `type`, `state_key` and `content`, as JSON.
    clear: Option<String>,
}

/// The decision about an item.
#[derive(Serialize, JsonSchema)]
struct Decision {
    /// What was decided.
    outcome: ReviewOutcome,
    /// The reviewer.
    user_id: String,
    /// When it was recorded.
    decided_at_ms: TimestampMs,
    /// The encrypted note, or an empty text.
    note: String,
}

/// The messages around an item.
#[derive(Serialize, JsonSchema)]
pub(super) struct ReviewContext {
    /// The message that it edits, 5 earlier ones, the item and 3 later ones, as far as they were encrypted for the caller.
    messages: Vec<SealedMessage>,
}

/// A decision about an item.
#[derive(Deserialize, JsonSchema)]
pub(super) struct NewDecision {
    /// The decision.
    outcome: ReviewOutcome,
    /// A note, encrypted to the `public_key` of the envelope. Escalating needs one, and so does clearing a message that
    /// could not be read. A reviewer for whom the message was not encrypted can only escalate it, and needs no note.
    #[serde(default)]
    note: String,
}

/// A reviewer and a snapshot of the store.
pub(super) struct Queue<'a> {
    reader: &'a Reader<'a>,
    user: &'a str,
}

impl<'a> Queue<'a> {
    /// Refuses people without the role.
    pub(super) fn open(reader: &'a Reader<'a>, user: &'a str) -> Result<Self, ReadError> {
        if !reader.compliance_roles(user)?.reviewer {
            return Err(Refusal::forbidden("only reviewers can use the review queue").into());
        }
        Ok(Self { reader, user })
    }

    /// Nobody learns here that their own message was selected.
    fn item(&self, id: i64) -> Result<StoredReviewItem, ReadError> {
        let item = self.reader.review_item(Position(id))?.filter(|item| item.sender != self.user);
        Ok(item.ok_or_else(|| Refusal::not_found("item not found"))?)
    }

    fn excerpt(&self, position: Position) -> Result<Option<Excerpt>, ReadError> {
        let stored = self.reader.review_excerpt(position)?;
        let excerpt = stored.and_then(|json| serde_json::from_str::<Excerpt>(&json).ok());
        Ok(excerpt.filter(|excerpt| excerpt.is_for(self.user)))
    }

    fn event(&self, position: Position) -> Result<Option<StoredEvent>, ReadError> {
        let Some(event) = self.reader.event_of_graph_at(position)? else { return Ok(None) };
        Ok((!self.reader.has_expired(&event)?).then_some(event))
    }

    /// The role alone opens nothing, also in a room that is not encrypted.
    fn message(&self, position: Position) -> Result<Option<SealedMessage>, ReadError> {
        let Some(Excerpt { text: excerpt, signature }) = self.excerpt(position)? else { return Ok(None) };
        let received_at_ms = self.reader.record(position.seq())?.map_or(0, |record| record.time);
        let event = self.event(position)?.map(|stored| {
            let event = parse_event(stored.pdu.get());
            let clear = (event["type"] != "m.room.encrypted").then(|| {
                let (kind, key, content) = (&event["type"], &event["state_key"], &event["content"]);
                serde_json::json!({ "type": kind, "state_key": key, "content": content }).to_string()
            });
            ReviewedEvent {
                event_id: stored.event_id.to_string(),
                received_at_ms,
                is_deleted: stored.redacted_by.is_some(),
                ciphertext: event["content"]["ciphertext"].as_str().and_then(encrypted_part),
                clear,
            }
        });
        Ok(Some(SealedMessage { position: position.0, excerpt, signature, event }))
    }

    fn describe(&self, item: StoredReviewItem) -> Result<Item, ReadError> {
        let name = self.reader.state_event(item.room, "m.room.name", "")?;
        let name =
            name.map(|event| text(&parse_event(event.pdu.get())["content"]["name"])).unwrap_or_default();
        Ok(Item {
            item_id: item.position.0,
            room_id: self.reader.room_by_nid(item.room)?.map(|room| room.room_id).unwrap_or_default(),
            room_name: shorten(&name, 100),
            sender: item.sender,
            queued_at_ms: item.queued_at,
            is_readable: item.is_readable,
            left_out: item.left_out,
            message: self.message(item.position)?,
            decision: item.decision.map(|decision| Decision {
                outcome: decision.outcome,
                user_id: decision.by,
                decided_at_ms: decision.at,
                note: decision.note,
            }),
        })
    }

    pub(super) fn list(
        &self,
        outcome: Option<ReviewOutcome>,
        from: Option<i64>,
        now: TimestampMs,
    ) -> Result<ReviewList, ReadError> {
        let mut stored = self.reader.review_items(outcome, self.user, from.map(Position), ITEMS_MAX + 1)?;
        let has_more = stored.len() > ITEMS_MAX;
        stored.truncate(ITEMS_MAX);
        Ok(ReviewList {
            supervision: supervision_status(self.reader, Some(self.user), now)?,
            next: stored.last().filter(|_| has_more).map(|item| item.position.0),
            items: stored.into_iter().map(|item| self.describe(item)).collect::<Result<_, _>>()?,
        })
    }

    pub(super) fn context(&self, id: i64) -> Result<ReviewContext, ReadError> {
        let item = self.item(id)?;
        let mut positions =
            self.reader.review_context(item.room, item.position, CONTEXT_BEFORE, CONTEXT_AFTER)?;
        let event =
            self.event(item.position)?.map(|stored| parse_event(stored.pdu.get())).unwrap_or_default();
        let relation = &event["content"]["m.relates_to"];
        if relation["rel_type"] == "m.replace"
            && let Some((room, original)) = self.reader.event_position(&text(&relation["event_id"]))?
            && room == item.room
            && !positions.contains(&original)
        {
            positions.insert(0, original);
        }
        let messages = positions.into_iter().filter_map(|position| self.message(position).transpose());
        Ok(ReviewContext { messages: messages.collect::<Result<_, _>>()? })
    }

    /// Returns the facts of a decision, or none if it is a repetition.
    pub(super) fn decide(&self, actor: &Actor, id: i64, new: &NewDecision) -> Result<Vec<Fact>, ReadError> {
        let (item, NewDecision { outcome, note }) = (self.item(id)?, new);
        match &item.decision {
            Some(old) if old.by == self.user && old.outcome == *outcome => return Ok(Vec::new()),
            Some(_) => return Err(conflict("this item was decided already").into()),
            None => {}
        }
        let is_base64 = |byte: u8| byte.is_ascii_alphanumeric() || b"+/.".contains(&byte);
        let is_encrypted = note.split('.').count() == 3 && note.bytes().all(is_base64);
        if !(note.is_empty() || (is_encrypted && note.len() <= NOTE_BYTES_MAX)) {
            return Err(
                Refusal::invalid_param("expected an encrypted note of at most 1,000 characters").into()
            );
        }
        let (is_reader, clears) =
            (self.excerpt(item.position)?.is_some(), *outcome == ReviewOutcome::Cleared);
        if clears && !is_reader {
            return Err(
                Refusal::forbidden("you cannot clear a message that was not encrypted for you").into()
            );
        }
        let needs_note = is_reader && !(clears && item.is_readable);
        if needs_note && note.is_empty() {
            return Err(Refusal::invalid_param("this decision needs a note").into());
        }
        // Administrators read the audit log, so it names neither room nor sender.
        let action = AuditAction::new(actor.clone(), if clears { "review.clear" } else { "review.escalate" })
            .on_target(id.to_string())
            .with("note_sha256", sha256(note));
        let (position, by, outcome, note) = (item.position, self.user.to_owned(), *outcome, note.clone());
        Ok(vec![
            Fact::Archive(ArchiveFact::ReviewDecided { position, by, outcome, note }),
            Fact::Administration(AdministrationFact::Acted(action)),
        ])
    }
}
