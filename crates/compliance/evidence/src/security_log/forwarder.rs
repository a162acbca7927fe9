//! The follower that sends the audit log and the security log to a collector. It saves its cursor after the collector has
//! taken a batch, so an entry can arrive twice, and none is left out.

use std::{sync::Arc, time::Duration};

use alphorn_egress::Egress;
use alphorn_engine::{Engine, ReadError};
use alphorn_model::TimestampMs;
use alphorn_store::{AuditEntry, AuditFilter, Reader};
use alphorn_worker::{Backoff, Cursors, NextRound, Outcome, Worker};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{
    SecurityLogEntry,
    collector::{Collector, Message},
};
use crate::tables::security_log::SecurityLogQueries as _;
use crate::{quarter::MINUTE_MS, service::Evidence};

/// The key of the cursor.
const CURSOR: &str = "security-log";

/// Most entries of each log in a batch.
const BATCH_MAX: usize = 200;

/// The pause after a batch that was not full.
const PAUSE: Duration = Duration::from_secs(1);

/// The pause after a failure doubles up to this time.
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(60);

/// Without entries, the collector gets the last numbers after this time, so that it notices silence and a missing end.
const HEARTBEAT_MS: u64 = 5 * MINUTE_MS;

/// What a collector has taken.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub(crate) struct Forwarding {
    /// The scheme, host and port of the collector. Empty until it has taken something.
    pub(crate) collector: String,
    /// The last entry of the audit log.
    pub(crate) audit_entry: u64,
    /// The last entry of the security log.
    pub(crate) security_entry: u64,
    /// When it last took something, in milliseconds since the Unix epoch.
    pub(crate) sent_at_ms: Option<TimestampMs>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
struct Cursor {
    forwarding: Forwarding,
    /// The hash and the time of the last entries. After a restore, other entries can have their numbers.
    audit_hash: Option<String>,
    security_time: Option<TimestampMs>,
}

impl Cursor {
    /// Returns false if the logs no longer contain what was sent.
    fn matches(&self, reader: &Reader<'_>) -> Result<bool, ReadError> {
        let Forwarding { audit_entry, security_entry, .. } = self.forwarding;
        let found = reader.security_entries_after(security_entry.saturating_sub(1), 1)?.pop();
        // A later entry is found if the lifetime of that one has ended.
        let has_entry =
            found.is_some_and(|it| it.entry > security_entry || Some(it.time) == self.security_time);
        Ok((security_entry == 0 || has_entry) && reader.audit_hash(audit_entry)? == self.audit_hash)
    }

    /// Returns the next entries of both logs, and moves behind them.
    fn advance(&mut self, reader: &Reader<'_>) -> Result<Vec<Message>, ReadError> {
        let (mut messages, after) = (Vec::new(), self.forwarding.audit_entry);
        let last = reader.audit_head()?.0.min(after + BATCH_MAX as u64);
        let count = usize::try_from(last.saturating_sub(after)).unwrap_or(BATCH_MAX);
        let entries = reader.audit_before(&AuditFilter::default(), Some(last + 1), count, count)?.0;
        for AuditEntry { entry, time, node, action, hash, .. } in entries.into_iter().rev() {
            let content =
                json!({ "entry": entry, "at_ms": time, "node": node, "hash": hash, "action": action });
            messages.push(Message { log: "audit", time, content });
            (self.forwarding.audit_entry, self.audit_hash) = (entry, Some(hash));
        }
        for entry in reader.security_entries_after(self.forwarding.security_entry, BATCH_MAX)? {
            (self.forwarding.security_entry, self.security_time) = (entry.entry, Some(entry.time));
            messages.push(Message {
                log: "security",
                time: entry.time,
                content: json!(SecurityLogEntry::from(entry)),
            });
        }
        Ok(messages)
    }
}

async fn load(cursors: &dyn Cursors) -> Result<(Cursor, u64), String> {
    let (text, revision) = cursors.load(CURSOR).await.map_err(|error| error.to_string())?.unwrap_or_default();
    Ok((serde_json::from_str(&text).unwrap_or_default(), revision))
}

/// Returns how far the logs were forwarded, or `None` if no collector is configured.
pub(crate) async fn forwarding(service: &Evidence) -> Option<Forwarding> {
    let loaded = load(service.cursors.as_deref()?).await;
    let loaded =
        loaded.inspect_err(|error| tracing::warn!(%error, "could not read how far the logs were forwarded"));
    Some(loaded.map(|(cursor, _)| cursor.forwarding).unwrap_or_default())
}

/// Sends the logs to a collector. Only one node at a time should run it.
pub struct Forwarder {
    /// The engine.
    pub engine: Engine,
    /// Where the logs are sent.
    pub collector: Collector,
    /// The client for the collector.
    pub egress: Egress,
    /// Where the cursor is saved.
    pub cursors: Arc<dyn Cursors>,
}

impl Forwarder {
    /// Forwards until the future is dropped.
    pub async fn run(self: Arc<Self>) {
        let worker =
            Worker::new("forwarding of the audit log").on(|| self.engine.next_record()).gather(PAUSE);
        let worker = worker.error_backoff(Backoff::new(PAUSE, RETRY_PAUSE_MAX));
        worker.run_with((&*self, None), |(forwarder, saved)| Box::pin(forwarder.round(saved))).await;
    }

    /// Sends a batch. `saved` has the cursor and its revision, which are loaded again after a failure.
    async fn round(&self, saved: &mut Option<(Cursor, u64)>) -> Outcome {
        if saved.is_none() {
            // A node that is behind would take the missing entries for a restore.
            self.engine.read_barrier().await?;
        }
        let (mut cursor, mut revision) = match saved.take() {
            Some(saved) => saved,
            None => load(&*self.cursors).await?,
        };

        let (next, messages) = self.next_batch(cursor.clone()).await?;
        if !messages.is_empty() {
            self.collector.send(&self.egress, self.engine.server_name().as_str(), &messages).await?;
            revision = self.cursors.save(CURSOR, json!(next).to_string(), revision).await?;
            cursor = next;
        }

        *saved = Some((cursor, revision));
        Ok(NextRound::Within(RETRY_PAUSE_MAX).or_now_if(messages.len() >= BATCH_MAX))
    }

    /// Another collector, and one that has received another history, get everything from the start.
    async fn next_batch(&self, mut cursor: Cursor) -> Result<(Cursor, Vec<Message>), String> {
        let (collector, now) = (self.collector.origin(), self.engine.now_ms());
        let server = self.engine.server_name().to_string();
        let batch = self.engine.read(move |reader| {
            if cursor.forwarding.collector != collector || !cursor.matches(reader)? {
                cursor = Cursor {
                    forwarding: Forwarding { collector, ..Forwarding::default() },
                    ..Cursor::default()
                };
            }
            let mut messages = cursor.advance(reader)?;
            let Forwarding { audit_entry, security_entry, sent_at_ms, .. } = cursor.forwarding;
            if messages.is_empty() && sent_at_ms.is_none_or(|sent| sent.abs_diff(now) >= HEARTBEAT_MS) {
                let content =
                    json!({ "at_ms": now, "audit_entry": audit_entry, "security_entry": security_entry });
                messages.push(Message { log: "heartbeat", time: now, content });
            }
            for message in &mut messages {
                if let Value::Object(fields) = &mut message.content {
                    fields.insert("log".to_owned(), message.log.into());
                    fields.insert("server".to_owned(), server.as_str().into());
                }
            }
            cursor.forwarding.sent_at_ms = Some(now);
            Ok((cursor, messages))
        });
        batch.await.map_err(|refusal| refusal.message)
    }
}
