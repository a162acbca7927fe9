//! The check whether another server may take part in a room.

use alphorn_domain::server_access::{RESIDENCY, SERVER_ACL, is_allowed_by_acl, residency_labels};
use alphorn_model::{Refusal, ServerName, compliance::Invitees};
use alphorn_store::Reader;
use serde_json::Value;

use crate::{Engine, ReadError, class_refusals::outsider_refusal, view::EventHead};

/// Returns the content of a current state event with an empty key. A redaction does not lift a restriction.
pub(crate) fn state_content(reader: &Reader<'_>, room: i64, event_type: &str) -> Result<Value, ReadError> {
    let Some(event) = reader.state_event(room, event_type, "")? else { return Ok(Value::Null) };
    Ok(serde_json::from_str(EventHead::parse(&event)?.content.get()).unwrap_or_default())
}

impl Engine {
    /// Returns the labels that a site needs to hold a room. Those of its class apply even if another site removes them.
    ///
    /// # Errors
    /// If the store fails.
    pub fn residency(reader: &Reader<'_>, room: i64) -> Result<Vec<String>, ReadError> {
        let content = state_content(reader, room, RESIDENCY)?;
        let mut labels: Vec<String> = residency_labels(&content).map(str::to_owned).collect();
        let mut of_class = reader.room_class(room)?.map(|stored| stored.class.residency).unwrap_or_default();
        of_class.retain(|label| !labels.contains(label));
        labels.append(&mut of_class);
        Ok(labels)
    }

    /// Checks that the class and the ACL of a room allow a server, and that its `labels` include those of the room's residency.
    ///
    /// # Errors
    /// `M_FORBIDDEN`. If a label is missing, the field `io.alphorn.missing_label` names it.
    pub fn check_server_access(
        reader: &Reader<'_>,
        room: i64,
        server: &ServerName,
        labels: &[String],
    ) -> Result<(), ReadError> {
        if let Some(stored) =
            reader.room_class(room)?.filter(|stored| stored.class.invitees == Invitees::Local)
        {
            return Err(outsider_refusal(&stored.class).into());
        }
        if let Some(missing) =
            Self::residency(reader, room)?.into_iter().find(|label| !labels.contains(label))
        {
            let message =
                format!("only sites with the label '{missing}' can hold this room, and {server} lacks it");
            return Err(Refusal::forbidden(message).with("io.alphorn.missing_label", missing).into());
        }
        let acl = state_content(reader, room, SERVER_ACL)?;
        if !acl.is_null() && !is_allowed_by_acl(&acl, server) {
            return Err(Refusal::forbidden(format!("the server ACL of this room denies {server}")).into());
        }
        Ok(())
    }
}
