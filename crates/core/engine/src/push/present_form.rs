//! What a notification of the web client says about its message beyond the specification, so that it shows the present
//! text, and only for as long as the room does (`docs/decisions/0176`).

use alphorn_store::Reader;
use serde_json::Value;

use super::web_push::web_push_body;
use crate::{
    Engine, ReadError,
    view::{EventHead, View, VisibleEvent},
};

/// The `origin_server_ts` of the message.
pub(super) const AT: &str = "io.alphorn.at";

/// When the server has read the message. Of two pushes for one message, the later one counts.
const AS_OF: &str = "io.alphorn.as_of";

/// The `origin_server_ts` of the latest edit. With this field, `content` is that of the edit.
const EDITED_AT: &str = "io.alphorn.edited_at";

/// The end of the message's lifetime.
pub(super) const EXPIRES_AT: &str = "io.alphorn.expires_at";

/// Says that the message is deleted or erased. Nothing is said about it then, not even its sender.
const DELETED: &str = "io.alphorn.deleted";

/// Brings the fields of a notification to the present form of its message.
pub(super) fn write_present_form(
    engine: &Engine,
    reader: &Reader<'_>,
    view: &View<'_>,
    message: &VisibleEvent,
    fields: &mut Value,
) -> Result<(), ReadError> {
    let (head, Some(fields)) = (EventHead::parse(message)?, fields.as_object_mut()) else { return Ok(()) };
    fields.insert(AT.to_owned(), head.origin_server_ts.into());
    fields.insert(AS_OF.to_owned(), engine.now_ms().into());
    if head.state_key.is_some() {
        return Ok(());
    }

    fields.retain(|name, _| ![EDITED_AT, EXPIRES_AT].contains(&name.as_str()));
    if message.redacted_by.is_some() {
        fields
            .retain(|name, _| !["content", "type", "sender", "sender_display_name"].contains(&name.as_str()));
        fields.insert(DELETED.to_owned(), true.into());
        return Ok(());
    }

    let edit = view.replacement(message)?;
    let content = view.content(edit.as_ref().unwrap_or(message))?;
    fields.insert("content".to_owned(), serde_json::from_str(content.get()).unwrap_or_default());
    if let Some(edit) = &edit {
        fields.insert(EDITED_AT.to_owned(), EventHead::parse(edit)?.origin_server_ts.into());
    }

    if let Some(room) = reader.room_by_nid(message.room)?
        && let Some(lifetime) = reader.message_lifetime(&room)?
        && let Some(record) = reader.record(message.position.seq())?
    {
        fields.insert(EXPIRES_AT.to_owned(), record.time.saturating_add(lifetime).into());
    }
    Ok(())
}

/// Returns the body of a notification that has waited, with the present form of its message; `None` if it stays as it is.
///
/// # Errors
/// If the store fails.
pub fn refreshed_body(
    engine: &Engine,
    reader: &Reader<'_>,
    user: &str,
    body: &str,
) -> Result<Option<String>, ReadError> {
    let mut fields: Value = serde_json::from_str(body).unwrap_or_default();
    let Some(id) = fields["event_id"].as_str().filter(|_| fields[AT].is_number()) else { return Ok(None) };
    let view = View::new(reader, user, "", 0);
    let Some(message) = reader.event(id)?.map(|event| view.visible_event(event)).transpose()?.flatten()
    else {
        return Ok(None);
    };

    write_present_form(engine, reader, &view, &message, &mut fields)?;
    Ok(Some(web_push_body(fields)))
}
