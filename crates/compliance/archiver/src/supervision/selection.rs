//! Selects the messages of a batch that reviewers get, and encrypts their excerpts. The same batch always results in the same
//! items, also on another archiver with the same rules.

use std::collections::BTreeSet;

use alphorn_archive_keys::{
    ArchiverKey, Excerpt,
    review::{Batch, CONTEXT_AFTER, CONTEXT_BEFORE, NewMessage, RoomEvent, SelectedItem, Selection},
};
use serde::Serialize;
use serde_json::json;
use zeroize::Zeroizing;

use super::{
    keys::KeyStore,
    reading::{Outcome, Problem, read},
    rules::{Phrase, Rules},
};
use crate::ArchiverError;

/// The server accepts 64 KiB from the archiver. A selection ends before a message that could take it above this size.
const SELECTION_BYTES_MAX: usize = 62 << 10;

/// The largest size of an excerpt without its readers, of a reader without the user id, and of what an item adds.
const EXCERPT_BYTES_MAX: usize = 3_000;
const READER_BYTES_MAX: usize = 140;
const ITEM_BYTES_MAX: usize = 4_000;

/// The reasons of every item are padded to a multiple of this size, so that the server cannot tell a match from a sample.
const REASONS_BYTES: usize = 1_024;

/// Why a message is selected.
#[derive(Default, Serialize)]
struct Reasons {
    words: Vec<Phrase>,
    is_sample: bool,
    is_outside_contact: bool,
    /// It edits a message that was selected.
    is_edit: bool,
    is_unreadable: bool,
}

impl Reasons {
    fn apply(&self) -> bool {
        !self.words.is_empty()
            || self.is_sample
            || self.is_outside_contact
            || self.is_edit
            || self.is_unreadable
    }
}

/// Works on one batch.
pub(super) struct Selector<'a> {
    key: &'a ArchiverKey,
    rules: &'a Rules,
    keys: &'a mut KeyStore,
    /// The time since the archiver asked for the keys that it has.
    keys_age_ms: u64,
    selection: Selection,
    /// The positions of the new items.
    selected: BTreeSet<i64>,
    size_bytes: usize,
}

impl<'a> Selector<'a> {
    pub(super) fn new(
        key: &'a ArchiverKey,
        rules: &'a Rules,
        keys: &'a mut KeyStore,
        keys_age_ms: u64,
    ) -> Self {
        let (selection, selected) = (Selection::default(), BTreeSet::new());
        Self { key, rules, keys, keys_age_ms, selection, selected, size_bytes: 0 }
    }

    /// Examines messages up to the first one whose key may still arrive. Returns `None` if that is the first of the batch.
    pub(super) fn select(mut self, batch: Batch) -> Result<Option<Selection>, ArchiverError> {
        let Batch { stored_up_to, mut up_to, grace_ms, messages, mut earlier, mut budgets, .. } = batch;
        let readers_bytes: usize =
            self.rules.reviewers.keys().map(|user| user.len() + READER_BYTES_MAX).sum();
        // An item comes with its context, and with the message that it edits.
        let message_bytes_max = (CONTEXT_BEFORE + 2) * (EXCERPT_BYTES_MAX + readers_bytes) + ITEM_BYTES_MAX;
        for message in messages {
            let outcome = read(self.keys, &message.room_id, &message.event)?;
            let must_wait = matches!(outcome, Err(Problem::NoKey))
                && message.age_ms < grace_ms.saturating_add(self.keys_age_ms);
            if must_wait && self.selection.messages == 0 {
                return Ok(None);
            }
            if must_wait || (self.size_bytes > 0 && self.size_bytes + message_bytes_max > SELECTION_BYTES_MAX)
            {
                up_to = message.event.position.saturating_sub(1);
                break;
            }
            let before = earlier.entry(message.room_id.clone()).or_default();
            self.examine(&message, &outcome, before, budgets.entry(message.source.clone()).or_default())?;
            before.push(message.event);
        }
        Ok(Some(Selection { after: stored_up_to, up_to, ..self.selection }))
    }

    fn is_item(&self, event: &RoomEvent) -> bool {
        event.is_item || self.selected.contains(&event.position)
    }

    fn reasons(&self, message: &NewMessage, outcome: &Outcome) -> Reasons {
        let mut reasons = Reasons {
            is_outside_contact: message.is_outside_contact,
            is_edit: message.edits.as_ref().is_some_and(|original| self.is_item(original)),
            is_unreadable: outcome.is_err(),
            ..Reasons::default()
        };
        if let Ok(reading) = outcome {
            reasons.words = self.rules.matches(&reading.content);
            reasons.is_sample = reading.is_message
                && self.key.draw(&message.event.event_id) % 1_000_000
                    < u64::from(self.rules.sample_per_million);
        }
        reasons
    }

    /// `before` has the preceding messages of the room, and `budget` the number of items that its source can still have.
    fn examine(
        &mut self,
        message: &NewMessage,
        outcome: &Outcome,
        before: &[RoomEvent],
        budget: &mut u64,
    ) -> Result<(), ArchiverError> {
        let NewMessage { room_id, event, source, .. } = message;
        self.selection.messages += 1;
        self.selection.unreadable += u32::from(outcome.is_err());
        let reasons = self.reasons(message, outcome);
        if reasons.apply() {
            self.size_bytes += json!([event.sender, source]).to_string().len() + 100;
        }
        if reasons.apply() && *budget > 0 {
            *budget -= 1;
            self.selected.insert(event.position);
            self.selection.items.push(SelectedItem {
                position: event.position,
                sender: event.sender.clone(),
                source: source.clone(),
                is_readable: outcome.is_ok(),
            });
            for context in before.iter().rev().take(CONTEXT_BEFORE).chain(&message.edits) {
                if !context.has_excerpt && !self.selection.excerpts.contains_key(&context.position) {
                    let outcome = read(self.keys, room_id, context)?;
                    self.add_excerpt(room_id, context, &outcome, None)?;
                }
            }
            return self.add_excerpt(room_id, event, outcome, Some(&reasons));
        }
        if reasons.apply() {
            *self.selection.left_out.entry(source.clone()).or_default() += 1;
        }
        if before.iter().rev().take(CONTEXT_AFTER).any(|earlier| self.is_item(earlier)) {
            self.add_excerpt(room_id, event, outcome, None)?;
        }
        Ok(())
    }

    fn add_excerpt(
        &mut self,
        room_id: &str,
        event: &RoomEvent,
        outcome: &Outcome,
        reasons: Option<&Reasons>,
    ) -> Result<(), ArchiverError> {
        let content = json!({
            "room_id": room_id,
            "event_id": event.event_id,
            "sender": event.sender,
            "key": outcome.as_ref().ok().and_then(|reading| reading.key.as_ref()),
            "problem": outcome.as_ref().err(),
            "reasons": reasons,
        });
        let reasons_bytes = reasons.map_or(0, |reasons| json!(reasons).to_string().len());
        let padding = " ".repeat(reasons_bytes.next_multiple_of(REASONS_BYTES) - reasons_bytes);
        let content = Zeroizing::new(format!("{content}{padding}"));
        // Nobody reviews their own message, whatever the server does.
        let readers =
            self.rules.reviewers.iter().filter(|(user, _)| reasons.is_none() || **user != event.sender);
        let excerpt = Excerpt::seal(self.key, readers, content.as_bytes())?;
        self.size_bytes += json!([event.position, room_id, excerpt]).to_string().len();
        self.selection.excerpts.insert(event.position, (room_id.to_owned(), excerpt));
        Ok(())
    }
}
