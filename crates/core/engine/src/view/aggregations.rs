//! Bundled aggregations, computed from the events that the viewer may see. Specification: Client-Server API,
//! "Aggregations of child events", "Event replacements", "Threading", "Reference relations".

use std::collections::BTreeMap;

use alphorn_model::Position;
use alphorn_store::{Relation, RelationQuery};
use serde::Deserialize;
use serde_json::Value;

use super::{EventHead, UnsignedFields, View, VisibleEvent};
use crate::ReadError;

/// Most replies of a thread that are counted.
const THREAD_COUNT_MAX: usize = 10_000;

/// Most references in one bundle.
const REFERENCES_MAX: usize = 50;

/// Number of a user's latest edits of an event that are searched for a valid one.
const EDITS_MAX: usize = 5;

impl View<'_> {
    /// Appends `,"m.relations":{...}` if anything refers to the event.
    pub(super) fn bundle(&self, out: &mut String, event: &VisibleEvent) -> Result<(), ReadError> {
        if !self.reader.has_relations(event.room, event.event_id.as_str())? {
            return Ok(());
        }
        let mut parts = Vec::new();
        if let Some(edit) = self.replacement(event)? {
            let mut part = String::from("\"m.replace\":");
            self.write(&mut part, &edit, true, UnsignedFields::Plain)?;
            parts.push(part);
        }
        parts.extend(self.thread(event)?);
        let references = self.related(event, "m.reference", None, REFERENCES_MAX)?;
        let mut chunk = Vec::new();
        for reference in references.iter().rev() {
            if let Some(event) = self.related_event(event, reference)? {
                chunk.push(serde_json::json!({ "event_id": event.event_id }));
            }
        }
        if !chunk.is_empty() {
            parts.push(format!("\"m.reference\":{}", serde_json::json!({ "chunk": chunk })));
        }
        if !parts.is_empty() {
            out.push_str(",\"m.relations\":{");
            out.push_str(&parts.join(","));
            out.push('}');
        }
        Ok(())
    }

    /// Returns the latest `limit` relations of one type to an event, newest first, that the viewer may see. Those of
    /// ignored users are left out.
    fn related(
        &self,
        event: &VisibleEvent,
        rel_type: &str,
        sender: Option<&str>,
        limit: usize,
    ) -> Result<Vec<Relation>, ReadError> {
        let ignored = self.ignored_json()?;
        let mut found = Vec::new();
        for (from, up_to) in self.visible_ranges(event.room, event.position)?.into_iter().rev() {
            let (room, parent) = (event.room, event.event_id.as_str());
            let query = RelationQuery { room, parent, rel_type, from, up_to, sender, ignored: &ignored };
            found.extend(self.reader.relations_of_type(&query, limit - found.len())?);
            if found.len() == limit {
                break;
            }
        }
        Ok(found)
    }

    fn related_count(&self, event: &VisibleEvent, rel_type: &str) -> Result<u64, ReadError> {
        let ignored = self.ignored_json()?;
        let mut count = 0;
        for (from, up_to) in self.visible_ranges(event.room, event.position)? {
            let (room, parent) = (event.room, event.event_id.as_str());
            let query =
                RelationQuery { room, parent, rel_type, from, up_to, sender: None, ignored: &ignored };
            count += self.reader.relations_count(&query, THREAD_COUNT_MAX)?;
        }
        Ok(count.min(THREAD_COUNT_MAX as u64))
    }

    fn ignored_json(&self) -> Result<String, ReadError> {
        let ignored: Vec<_> = self.ignored()?.iter().collect();
        Ok(serde_json::to_string(&ignored).unwrap_or_else(|_| "[]".to_owned()))
    }

    fn related_event(
        &self,
        event: &VisibleEvent,
        relation: &Relation,
    ) -> Result<Option<VisibleEvent>, ReadError> {
        let found = self.reader.event_at(relation.position)?.filter(|found| found.room == event.room);
        Ok(found.map(|found| self.visible_event(found)).transpose()?.flatten())
    }

    /// Returns the latest valid replacement of a message that the viewer may see: by the same sender, of the same type, with
    /// new content, and not redacted. State events, redacted events and replacements cannot be replaced.
    ///
    /// # Errors
    /// If the store fails.
    pub fn replacement(&self, event: &VisibleEvent) -> Result<Option<VisibleEvent>, ReadError> {
        if event.redacted_by.is_some() || !self.reader.has_relations(event.room, event.event_id.as_str())? {
            return Ok(None);
        }
        let original = EventHead::parse(event)?;
        if original.state_key.is_some() || original.edited_event().is_some() {
            return Ok(None);
        }

        for edit in self.edits(event, &original)?.iter().take(EDITS_MAX) {
            if let Some(edit) = self.related_event(event, edit)?
                && has_new_content(&EventHead::parse(&edit)?)
            {
                return Ok(Some(edit));
            }
        }
        Ok(None)
    }

    /// Returns the last edits of a message by its sender, the latest first. Those of other servers arrive in any order, so
    /// their timestamps decide, and then the order of arrival.
    fn edits(&self, event: &VisibleEvent, original: &EventHead<'_>) -> Result<Vec<Relation>, ReadError> {
        let mut edits = self.related(event, "m.replace", Some(&original.sender), REFERENCES_MAX)?;

        // Those that were backfilled, or arrived before the message.
        let earlier = RelationQuery {
            room: event.room,
            parent: event.event_id.as_str(),
            rel_type: "m.replace",
            from: Position::EARLIEST,
            up_to: event.position.max(Position::START),
            sender: Some(&original.sender),
            ignored: &self.ignored_json()?,
        };
        edits.extend(self.reader.relations_of_type(&earlier, REFERENCES_MAX)?);

        let mut by_time = BTreeMap::new();
        for edit in edits.into_iter().filter(|edit| edit.kind == original.event_type) {
            by_time.insert((self.reader.sent_at(event.room, edit.position)?, edit.position), edit);
        }
        Ok(by_time.into_values().rev().collect())
    }

    /// Returns the position of the latest reply in a thread that the viewer may see.
    ///
    /// # Errors
    /// If the store fails.
    pub fn latest_reply(&self, root: &VisibleEvent) -> Result<Option<Position>, ReadError> {
        Ok(self.related(root, "m.thread", None, 1)?.first().map(|latest| latest.position))
    }

    /// Returns true if the viewer started a thread or replied in it.
    ///
    /// # Errors
    /// If the store fails.
    pub fn has_participated(&self, root: &VisibleEvent) -> Result<bool, ReadError> {
        Ok(EventHead::parse(root)?.sender == self.user
            || !self.related(root, "m.thread", Some(self.user), 1)?.is_empty())
    }

    fn thread(&self, event: &VisibleEvent) -> Result<Option<String>, ReadError> {
        let Some(latest) = self.related(event, "m.thread", None, 1)?.pop() else { return Ok(None) };
        let Some(latest) = self.related_event(event, &latest)? else { return Ok(None) };
        let (count, participated) = (self.related_count(event, "m.thread")?, self.has_participated(event)?);
        let mut part =
            format!("\"m.thread\":{{\"count\":{count},\"current_user_participated\":{participated}");
        part.push_str(",\"latest_event\":");
        // The latest reply contains its own replacement, but no further aggregations.
        self.write_with_edit(&mut part, &latest)?;
        part.push('}');
        Ok(Some(part))
    }

    fn write_with_edit(&self, out: &mut String, event: &VisibleEvent) -> Result<(), ReadError> {
        let Some(edit) = self.replacement(event)? else {
            return self.write(out, event, true, UnsignedFields::Plain);
        };
        let mut text = String::new();
        self.write(&mut text, event, true, UnsignedFields::Plain)?;
        let mut value: Value = serde_json::from_str(&text).unwrap_or_default();
        let mut edited = String::new();
        self.write(&mut edited, &edit, true, UnsignedFields::Plain)?;
        if let Some(unsigned) = value.get_mut("unsigned")
            && let Ok(edited) = serde_json::from_str::<Value>(&edited)
        {
            unsigned["m.relations"] = serde_json::json!({ "m.replace": edited });
        }
        out.push_str(&value.to_string());
        Ok(())
    }
}

/// Returns true if a replacement has new content. That of encrypted events is not known.
fn has_new_content(edit: &EventHead<'_>) -> bool {
    #[derive(Deserialize)]
    struct Content {
        #[serde(rename = "m.new_content")]
        new_content: Value,
    }
    let has_object = |content: Content| content.new_content.is_object();
    edit.event_type == "m.room.encrypted" || serde_json::from_str(edit.content.get()).is_ok_and(has_object)
}
