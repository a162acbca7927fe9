//! Which events an event can refer to. Specification: Client-Server API, "Forming relationships between events", "Event
//! annotations and reactions", "Threading".

use std::collections::HashSet;

use alphorn_domain::NewEvent;
use alphorn_model::{ErrorCode, OwnedEventId, OwnedUserId, RawJson, Refusal, Relation};
use alphorn_store::{AnnotationQuery, Reader, StoredEvent};
use serde::Deserialize;

use super::RoomCommand;
use crate::ReadError;

/// The annotations and redactions of the batch that is being decided. The store does not have them yet.
#[derive(Default)]
pub(super) struct PendingRelations {
    annotations: Vec<(Annotation, OwnedEventId)>,
    redacted: HashSet<OwnedEventId>,
}

#[derive(PartialEq, Eq)]
struct Annotation {
    sender: OwnedUserId,
    event_type: String,
    relation: Relation,
}

impl Annotation {
    fn of(event: &NewEvent, relation: Relation) -> Self {
        Self { sender: event.sender.clone(), event_type: event.event_type.clone(), relation }
    }
}

impl PendingRelations {
    /// Adds an accepted command, which resulted in `event_id`.
    pub(super) fn add(&mut self, command: &RoomCommand, event_id: &OwnedEventId) {
        match command {
            RoomCommand::Redact { target, .. } => {
                self.redacted.insert(target.clone());
            }
            RoomCommand::Event(event) => {
                if let Some(relation) = relation_of(event).filter(is_annotation) {
                    self.annotations.push((Annotation::of(event, relation), event_id.clone()));
                }
            }
            _ => {}
        }
    }

    /// Refuses an annotation that its sender has sent before, unless that was redacted.
    fn check_new(
        &self,
        reader: &Reader<'_>,
        room: i64,
        event: &NewEvent,
        relation: Relation,
    ) -> Result<(), ReadError> {
        let annotation = Annotation::of(event, relation);
        let pending = self.annotations.iter().filter(|(earlier, _)| *earlier == annotation);
        let stored = reader.annotations(&AnnotationQuery {
            room,
            parent: &annotation.relation.parent,
            key: annotation.relation.key.as_deref(),
            sender: annotation.sender.as_str(),
            event_type: &annotation.event_type,
        })?;
        if pending.map(|(_, id)| id).chain(&stored).all(|id| self.redacted.contains(id)) {
            return Ok(());
        }
        Err(Refusal::new(ErrorCode::DuplicateAnnotation, "you have sent this annotation already").into())
    }
}

fn is_annotation(relation: &Relation) -> bool {
    relation.rel_type == "m.annotation"
}

/// State events have no relations.
fn relation_of(event: &NewEvent) -> Option<Relation> {
    if event.state_key.is_some() { None } else { Relation::parse(event.content.get()) }
}

/// Refuses repeated annotations, relations to events of other rooms, and threads that start from an event with a relation.
pub(super) fn check(
    reader: &Reader<'_>,
    room: i64,
    event: &NewEvent,
    pending: &PendingRelations,
) -> Result<(), ReadError> {
    let Some(relation) = relation_of(event) else { return Ok(()) };
    if let Some(parent) = reader.event(&relation.parent)? {
        if parent.room != room {
            return Err(bad_relation("an event can refer only to events of its own room").into());
        }
        if relation.rel_type == "m.thread" && has_relation(&parent) {
            return Err(bad_relation("a thread cannot start from an event with a relation").into());
        }
    }
    if is_annotation(&relation) { pending.check_new(reader, room, event, relation) } else { Ok(()) }
}

/// Returns true if an event refers to another one. A plain reply has no relation.
fn has_relation(event: &StoredEvent) -> bool {
    #[derive(Deserialize)]
    struct Event {
        content: RawJson,
    }
    event.redacted_by.is_none()
        && serde_json::from_str::<Event>(event.pdu.get())
            .is_ok_and(|event| Relation::parse(event.content.get()).is_some())
}

fn bad_relation(message: &str) -> Refusal {
    Refusal::new(ErrorCode::Unknown, message).with_status(400)
}
