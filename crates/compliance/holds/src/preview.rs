//! What a change would hide or destroy.

use alphorn_engine::ReadError;
use alphorn_model::{Refusal, TimestampMs, compliance::ComplianceChange};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use crate::principal::Principal;

/// Most events that one preview examines.
const EVENTS_MAX: u64 = 200_000;

/// Most rooms of a class that one preview examines.
const ROOMS_MAX: usize = 5_000;

/// Most hidden files that one preview examines.
const FILES_MAX: usize = 500;

/// What will go if a change is made.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub struct Preview {
    /// The number of messages. A new lifetime hides them at once and destroys them after 7 days. A release destroys at once
    /// what has expired or was purged under the hold, including state events.
    messages: u64,
    /// The number of their rooms.
    rooms: u64,
    /// For a release, the number of deleted files that only this hold keeps.
    files: u64,
    /// Whether the count ended early, so that there can be more.
    is_partial: bool,
    /// Whether the change needs a second person.
    needs_second_person: bool,
}

impl Principal {
    /// Counts what a change would hide or destroy, and changes nothing.
    ///
    /// # Errors
    /// Those of [`Principal::change`].
    pub async fn preview(&self, change: ComplianceChange) -> Result<Preview, Refusal> {
        let administers_room = self.administers_room(&change).await?;
        self.read(move |this, reader| {
            let needs_second_person = this.plan(reader, &change, administers_room)?.needs_second_person;
            let now = this.engine.now_ms();
            let preview = match &change {
                ComplianceChange::ReleaseHold { hold_id } => of_release(reader, hold_id)?,
                ComplianceChange::SaveContentRule { .. } => Preview::default(),
                ComplianceChange::SaveClass { class_id, class } => {
                    let time = now.saturating_sub(class.lifetime_ms.unwrap_or(0));
                    let rooms = reader.rooms_of_class(class_id, time, (0, 0), ROOMS_MAX)?;
                    let rooms: Vec<_> = rooms.iter().map(|room| (room.nid, room.lifetime)).collect();
                    of_lifetime(reader, &rooms, class.lifetime_ms, now)?
                }
                ComplianceChange::ClassifyRoom { room_id, class_id } => {
                    let class = class_id.as_deref().map_or(Ok(None), |id| reader.class(id))?;
                    let room = reader.room(room_id)?.map(|room| (room.nid, room.lifetime));
                    of_lifetime(
                        reader,
                        room.as_slice(),
                        class.and_then(|stored| stored.class.lifetime_ms),
                        now,
                    )?
                }
            };
            Ok(Preview { needs_second_person, ..preview })
        })
        .await
    }
}

fn of_release(reader: &Reader<'_>, hold: &str) -> Result<Preview, ReadError> {
    let (messages, rooms, is_complete) = reader.events_kept_only_by(hold, EVENTS_MAX)?;
    let hidden = reader.media_hidden("", FILES_MAX)?;
    let is_partial = !is_complete || hidden.len() == FILES_MAX;
    let mut preview = Preview { messages, rooms, is_partial, ..Preview::default() };
    for file in &hidden {
        preview.files += u64::from(reader.is_file_kept_only_by(file, hold)?);
    }
    Ok(preview)
}

/// Counts the visible messages that are older than the lifetime of a class. `rooms` has the numeric id of each room with its
/// own setting, which applies if the class has no lifetime.
fn of_lifetime(
    reader: &Reader<'_>,
    rooms: &[(i64, Option<TimestampMs>)],
    lifetime: Option<TimestampMs>,
    now: TimestampMs,
) -> Result<Preview, ReadError> {
    let (settings, mut budget, mut preview) = (reader.lifetimes()?, EVENTS_MAX, Preview::default());
    for (nid, own) in rooms {
        let Some(lifetime) = lifetime.or(settings.effective(*own)) else { continue };
        let messages = reader.count_messages_until(*nid, now.saturating_sub(lifetime), &mut budget)?;
        preview.messages += messages;
        preview.rooms += u64::from(messages > 0);
    }
    Ok(Preview { is_partial: budget == 0 || rooms.len() == ROOMS_MAX, ..preview })
}
