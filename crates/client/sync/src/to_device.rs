//! To-device messages. Specification: Client-Server API, "Send-to-Device messaging".

use std::{collections::HashSet, sync::Arc};

use alphorn_engine::{Engine, Priority, Requester};
use alphorn_model::{Aggregate, Fact, Refusal, Seq, SyncToken, fact::KeysFact};
use parking_lot::Mutex;
use serde_json::{Value, json};

use crate::context::{ReadResult, SyncContext};

/// The maximum number of messages in a response.
pub(crate) const MESSAGES_MAX: usize = 100;

/// In an overload, delivered messages stay for this many records: about a minute of a crowd.
const DEFERRED_RECORDS_MAX: Seq = 20_000;

/// The users and devices whose messages are being deleted, so that each has one such task at most.
#[derive(Clone, Default)]
pub(crate) struct Deletions(Arc<Mutex<HashSet<(String, String)>>>);

/// A batch of messages.
pub(crate) struct MessageBatch {
    pub(crate) events: Vec<Value>,
    /// The batch contains all messages up to and including this record.
    pub(crate) up_to: Seq,
}

impl SyncContext<'_> {
    /// Returns the next messages to the device after a client's token.
    pub(crate) fn to_device_messages(
        &self,
        since: Option<SyncToken>,
        limit: usize,
    ) -> ReadResult<MessageBatch> {
        let after = since.map_or(0, |token| token.inbox_seq());
        let batch = self.reader.to_device(self.user.as_str(), self.device, after, self.applied, limit)?;
        let events = batch.messages.into_iter().map(
            |message| json!({ "type": message.kind, "sender": message.sender, "content": message.content }),
        );
        Ok(MessageBatch { up_to: batch.up_to, events: events.collect() })
    }
}

/// Deletes the messages up to a client's token, which shows that the client has received them. A long poll does not wait
/// for that: the message for which the client has just received a key is about to follow. An overloaded node leaves
/// them for a later token, which saves a record for each key of a crowd.
pub(crate) async fn acknowledge(
    engine: &Engine,
    deletions: &Deletions,
    requester: &Requester,
    since: Option<SyncToken>,
    is_long_poll: bool,
) -> Result<(), Refusal> {
    let applied = engine.notifier().applied();
    // A token that is ahead of the store is from before a backup was restored, and refers to other messages.
    let is_known =
        |token: &SyncToken| token.epoch == engine.epochs().current() && token.seq > 0 && token.seq <= applied;
    let Some(since) = since.map(|since| engine.epochs().translate(since)).filter(is_known) else {
        return Ok(());
    };
    let (user, device, up_to) = (requester.user.to_string(), requester.device.clone(), since.inbox_seq());
    let can_defer = is_long_poll && engine.scheduler().load(Priority::Background).is_overloaded;
    let due = if can_defer { up_to.saturating_sub(DEFERRED_RECORDS_MAX) } else { up_to };
    let is_pending = engine
        .read_short(move |reader| Ok(reader.latest(|| reader.has_to_device_messages(&user, &device, due))?))
        .await?;
    if !is_pending {
        return Ok(());
    }

    let engine = engine.clone();
    let aggregate = Aggregate::User(requester.user.to_string());
    let fact = KeysFact::ToDeviceReceived { device: requester.device.clone(), up_to };
    let device = (requester.user.to_string(), requester.device.clone());
    if is_long_poll && !deletions.0.lock().insert(device.clone()) {
        return Ok(());
    }

    let deletions = deletions.clone();
    let deletion = tokio::spawn(async move {
        // Syncs must work while writes are unavailable. The client's next token acknowledges the messages again.
        if let Err(error) = engine.append_facts(aggregate, vec![Fact::Keys(fact)]).await {
            tracing::debug!(%error, "could not delete delivered to-device messages");
        }
        deletions.0.lock().remove(&device);
    });
    if !is_long_poll {
        deletion.await.map_err(|error| Refusal::caused_by(&error))?;
    }
    Ok(())
}
