//! Account data as events.

use alphorn_store::AccountDataRow;
use serde_json::{Value, json};

use crate::context::{ReadResult, SyncContext};

/// Returns the event for an entry of account data.
pub(crate) fn event(entry: AccountDataRow) -> Value {
    json!({ "type": entry.kind, "content": entry.content })
}

impl SyncContext<'_> {
    /// Returns the event with the user's push rules. Every user has push rules, also before any are stored.
    pub(crate) fn push_rules_event(&self) -> ReadResult<Value> {
        let (_, rules) = self.engine.unread().push_rules(self.reader, self.user)?;
        Ok(json!({ "type": "m.push_rules", "content": { "global": &*rules } }))
    }
}
