//! Typing notifications.

use serde_json::{Value, json};

use crate::context::{ReadResult, SyncContext};

impl SyncContext<'_> {
    /// Returns the content of `m.typing` if it changed after an ephemeral position. `None`: the client has none, so it
    /// is returned if somebody is typing. Ignored users are not included.
    pub(crate) fn typing(&self, room_id: &str, since: Option<u64>) -> ReadResult<Option<Value>> {
        let Some((mut users, version)) = self.engine.ephemeral().typing(room_id) else { return Ok(None) };
        if since.is_some_and(|since| version <= since) {
            return Ok(None);
        }

        let ignored = self.view.ignored()?;
        users.retain(|user| !ignored.contains(user.as_str()));
        Ok((since.is_some() || !users.is_empty()).then(|| json!({ "user_ids": users })))
    }
}
