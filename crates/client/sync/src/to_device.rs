//! To-device messages. Specification: Client-Server API, "Send-to-Device messaging".

use alphorn_engine::{Engine, Requester};
use alphorn_model::{Aggregate, Fact, Refusal, Seq, SyncToken, fact::KeysFact};
use serde_json::{Value, json};

use crate::context::{ReadResult, SyncContext};

/// The maximum number of messages in a response.
pub(crate) const MESSAGES_MAX: usize = 100;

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

/// Deletes the messages up to a client's token, which shows that the client has received them.
pub(crate) async fn acknowledge(
    engine: &Engine,
    requester: &Requester,
    since: Option<SyncToken>,
) -> Result<(), Refusal> {
    let applied = engine.notifier().applied();
    // A token that is ahead of the store is from before a backup was restored, and refers to other messages.
    let is_known =
        |token: &SyncToken| token.epoch == engine.epochs().current() && token.seq > 0 && token.seq <= applied;
    let Some(since) = since.map(|since| engine.epochs().translate(since)).filter(is_known) else {
        return Ok(());
    };
    let (user, device, up_to) = (requester.user.to_string(), requester.device.clone(), since.inbox_seq());
    let is_pending =
        engine.read_short(move |reader| Ok(reader.has_to_device_messages(&user, &device, up_to)?)).await?;
    if is_pending {
        let fact = KeysFact::ToDeviceReceived { device: requester.device.clone(), up_to };
        // Syncs must work while writes are unavailable. The client's next token acknowledges the messages again.
        let append = engine.append_facts(Aggregate::User(requester.user.to_string()), vec![Fact::Keys(fact)]);
        // Boxed, so that waiting requests do not keep its memory.
        if let Err(error) = Box::pin(append).await {
            tracing::debug!(%error, "could not delete delivered to-device messages");
        }
    }
    Ok(())
}
