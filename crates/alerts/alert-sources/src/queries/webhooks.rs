//! Queries about webhooks.

use alphorn_alert_tables::{StoredWebhook, prelude::*};
use alphorn_model::integration::WebhookEvent;
use alphorn_model::{Position, TimestampMs};
use alphorn_store::sql::from_json;
use alphorn_store::{Reader, Result};
use serde_json::Value;

/// An event that has to be sent to a webhook.
#[derive(Debug, Clone)]
pub(crate) struct WebhookDelivery {
    /// The position of the fact that caused it.
    pub(crate) position: Position,
    /// When it happened.
    pub(crate) time: TimestampMs,
    /// When it is tried next.
    pub(crate) due: TimestampMs,
    /// What happened.
    pub(crate) event: WebhookEvent,
    /// The id of the alert; empty for a test.
    pub(crate) alert: String,
    /// An object with what is specific to the event.
    pub(crate) details: Value,
}

#[easy_ext::ext(WebhookQueries)]
pub(crate) impl Reader<'_> {
    /// Returns a webhook by its id.
    fn webhook(&self, id: &str) -> Result<Option<StoredWebhook>> {
        Ok(self.webhooks()?.into_iter().find(|stored| stored.id == id))
    }

    /// Returns the next `limit` events for a webhook.
    fn webhook_deliveries(&self, id: &str, limit: usize) -> Result<Vec<WebhookDelivery>> {
        let sql = "SELECT pos, time, due, event, alert, details FROM webhook_deliveries \
                   INDEXED BY webhook_deliveries_due WHERE webhook = ?1 ORDER BY due, pos LIMIT ?2";
        self.all(sql, (id, limit), |row| {
            Ok(WebhookDelivery {
                position: Position(row.get(0)?),
                time: row.get(1)?,
                due: row.get(2)?,
                event: from_json(row, 3)?,
                alert: row.get(4)?,
                details: from_json(row, 5)?,
            })
        })
    }
}
