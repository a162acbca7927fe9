//! The events of one room and day, in the words that pages, PDF files and mails share.

use alphorn_model::TimestampMs;
use serde_json::Value;

use super::{Event, ExportedFile, wording};
use crate::{
    case_file::CaseFile,
    error::Result,
    message::{Change, DELAY_MS_MAX, ENCRYPTED, Message},
    statements::Request,
    text::{one_line, utc_time},
};

/// A longer day continues in another transcript.
const ITEMS_MAX: usize = 2_000;
const TEXT_BYTES_MAX: usize = 2 << 20;

/// Most later edits, and most deletions, that an item names. Each of them is an item, too.
const CHANGES_MAX: usize = 10;

/// How events other than messages are shown.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Layout {
    /// As in version 1.0, whose exports have to stay valid.
    Json,
    Conversation,
}

/// An event. No text in it has a line break or a control character.
pub(super) struct Item {
    pub(super) number: u64,
    pub(super) time_ms: TimestampMs,
    pub(super) sender: String,
    /// What the export says about the event.
    pub(super) notes: Vec<String>,
    /// What the sender wrote.
    pub(super) lines: Vec<String>,
    pub(super) file: Option<ExportedFile>,
}

#[derive(Default)]
pub(super) struct Transcript {
    /// The place of the room in the request, from 1 on.
    pub(super) room: usize,
    day: String,
    part: u32,
    pub(super) items: Vec<Item>,
    text_bytes: usize,
    pub(super) attachment_bytes: u64,
}

impl Transcript {
    /// Returns a new transcript, unless an event of this room and day belongs into this one.
    pub(super) fn successor(&self, room: usize, day: &str) -> Option<Self> {
        let is_same_day = self.room == room && self.day == day;
        let has_space = self.items.len() < ITEMS_MAX && self.text_bytes < TEXT_BYTES_MAX;
        let part = if is_same_day { self.part + 1 } else { 1 };
        (!(is_same_day && has_space)).then(|| Self { room, day: day.to_owned(), part, ..Self::default() })
    }

    pub(super) fn add(&mut self, item: Item) {
        // Creating a room is about ten events.
        if let Some(last) = self.items.last()
            && [last, &item].iter().all(|item| item.notes == [wording::SETTINGS] && item.file.is_none())
            && last.sender == item.sender
            && last.time_ms.abs_diff(item.time_ms) < 2_000
        {
            return;
        }
        // The markup around a line counts, too.
        self.text_bytes += item.lines.iter().map(|line| line.len() + 8).sum::<usize>();
        let content = item.file.as_ref().and_then(|file| file.content.as_ref());
        self.attachment_bytes += content.map_or(0, |content| content.len() as u64);
        self.items.push(item);
    }

    /// The name of its files, without an extension.
    pub(super) fn name(&self) -> String {
        let part = if self.part > 1 { format!("-part-{}", self.part) } else { String::new() };
        format!("room-{}-{}{part}", self.room, self.day)
    }

    pub(super) fn title(&self, request: &Request) -> String {
        let part = if self.part > 1 { format!(", part {}", self.part) } else { String::new() };
        format!("{}, {}{part}", room_title(request, self.room), self.day)
    }
}

pub(super) fn room_title(request: &Request, room: usize) -> String {
    let room = request.rooms.get(room.wrapping_sub(1));
    room.map(|room| one_line(format!("{} ({})", room.name, room.room_id).trim_start())).unwrap_or_default()
}

fn lines_of(text: &str) -> Vec<String> {
    text.lines().map(|line| one_line(&line.replace('\t', "    "))).collect()
}

/// Returns what a sender wrote. Clients show `formatted_body` instead of `body`, and the two can differ, so both appear.
fn content_lines(message: &Message, layout: Layout, notes: &mut Vec<String>) -> Vec<String> {
    let content = message.visible_content();
    let is_text =
        message.state_key.is_none() && matches!(message.event_type.as_str(), "m.room.message" | "m.sticker");
    match content["body"].as_str() {
        Some(body) if is_text => {
            let other = |label: &str, name: &str| {
                content[name].as_str().map(|text| lines_of(&format!("({label}) {text}")))
            };
            let others = [
                other("formatted", "formatted_body"),
                other("file name", "filename"),
                other("location", "geo_uri"),
            ];
            lines_of(body).into_iter().chain(others.into_iter().flatten().flatten()).collect()
        }
        _ if message.event_type == ENCRYPTED => Vec::new(),
        _ if matches!(message.change, Some((Change::Deletion, _))) => {
            content["reason"].as_str().map(lines_of).unwrap_or_default()
        }
        _ if layout == Layout::Conversation => {
            let (note, texts) = wording::describe(message);
            notes.push(one_line(&note));
            texts.iter().flat_map(|text| lines_of(text)).collect()
        }
        _ => {
            let name = [Some(message.event_type.as_str()), message.state_key.as_deref()];
            let name = name.into_iter().flatten().collect::<Vec<_>>().join(" ");
            vec![one_line(&format!("({}) {}", name.trim_end(), Value::to_string(content)))]
        }
    }
}

/// Returns what only some clients show: the outer part of an edit, unless it repeats the new content, and a second file.
fn alternative_lines(message: &Message) -> Vec<String> {
    let (outer, shown) = (&message.content, message.visible_content());
    let text =
        |content: &Value, pointer: &str| content.pointer(pointer).and_then(Value::as_str).map(str::to_owned);
    let mut lines = Vec::new();
    for pointer in ["/body", "/formatted_body", "/url", "/file/url"] {
        let Some(fallback) = text(outer, pointer) else { continue };
        let is_repeated =
            |new: String| fallback == new || fallback.trim_start().strip_prefix("* ") == Some(&new);
        if !text(shown, pointer).is_some_and(is_repeated) {
            lines.extend(lines_of(&format!("(in clients that ignore the edit) {fallback}")));
        }
    }
    if let (Some(url), Some(exported)) = (text(shown, "/url"), text(shown, "/file/url"))
        && url != exported
    {
        lines.push(one_line(&format!("(a second file, which is not exported) {url}")));
    }
    lines
}

impl CaseFile {
    /// Returns number, time and sender of some events.
    fn related(
        &self,
        condition: &str,
        params: impl rusqlite::Params,
    ) -> Result<Vec<(u64, TimestampMs, String)>> {
        let sql = format!(
            "SELECT number, time_ms, sender FROM events WHERE {condition} ORDER BY id LIMIT {CHANGES_MAX}"
        );
        let mut statement = self.connection.prepare_cached(&sql)?;
        let rows = statement.query_map(params, |row| Ok((row.get(0)?, row.get(1)?, row.get(2)?)))?;
        Ok(rows.collect::<Result<_, _>>()?)
    }

    /// Says which earlier event an event edits or deletes.
    fn change_note(&self, event: &Event) -> Result<Option<String>> {
        let Some((change, target)) = &event.message.change else { return Ok(None) };
        let verb = if *change == Change::Edit { "Edit" } else { "Deletion" };
        Ok(Some(match self.related("room = ?1 AND event_id = ?2", (event.room, target))?.first() {
            Some((number, _, sender)) if *change == Change::Edit && *sender != event.message.sender => {
                format!("Invalid edit of no. {number}, which somebody else sent. Clients ignore it.")
            }
            Some((number, time_ms, _)) => format!("{verb} of no. {number} from {}.", utc_time(*time_ms)),
            None => format!("{verb} of a message that is not in this case."),
        }))
    }

    pub(super) fn describe(&self, event: Event, layout: Layout) -> Result<Item> {
        let (Event { room, id, message, .. }, mut notes) =
            (&event, Vec::from_iter(self.change_note(&event)?));
        let edits = self.related("room = ?1 AND edits = ?2 AND sender = ?3", (room, id, &message.sender))?;
        notes.extend(
            edits
                .iter()
                .map(|(number, time_ms, _)| format!("Edited at {}: see no. {number}.", utc_time(*time_ms))),
        );
        for (number, time_ms, sender) in self.related("room = ?1 AND deletes = ?2", (room, id))? {
            notes.push(format!(
                "Deleted at {} by {}: see no. {number}.",
                utc_time(time_ms),
                one_line(&sender)
            ));
        }
        let sent_ms = message.sent_ms.filter(|sent_ms| sent_ms.abs_diff(event.time_ms) > DELAY_MS_MAX);
        notes.extend(
            sent_ms
                .map(|sent_ms| format!("Sent at {}, according to the sender's server.", utc_time(sent_ms))),
        );
        notes.extend(event.problem.map(|problem| format!("Not readable. {}", problem.explanation())));
        let (sender, lines) = (
            one_line(&message.sender),
            [content_lines(message, layout, &mut notes), alternative_lines(message)].concat(),
        );
        Ok(Item { number: event.number, time_ms: event.time_ms, sender, notes, lines, file: event.file })
    }
}
