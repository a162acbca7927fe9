//! Stops the disposal by classes when it has destroyed more than 5 % of all messages in a day.

use alphorn_model::{
    Aggregate, Fact, Refusal, TimestampMs,
    fact::{Actor, AuditAction, ComplianceFact},
};

use crate::{Engine, audit::audit_fact};

/// One in this many messages can be destroyed in a day.
const SHARE: u64 = 20;

/// This many messages can always be destroyed in a day. On a small server, a few are a large share.
const MESSAGES_MIN: u64 = 200;

/// Remembers how many messages the server has at least, so that they are counted rarely.
#[derive(Default)]
pub(super) struct Brake {
    /// The start of the day to which the count belongs.
    since: TimestampMs,
    messages: u64,
}

impl Brake {
    /// Returns true if the lifetimes of classes may destroy more now.
    pub(super) async fn allows(&mut self, engine: &Engine) -> Result<bool, Refusal> {
        let disposal = engine.read(|reader| Ok(reader.disposal()?)).await?;
        if disposal.stopped_of.is_some() {
            return Ok(false);
        }
        let destroyed = disposal.destroyed_at(engine.now_ms());
        let needed = destroyed.saturating_mul(SHARE);
        if destroyed < MESSAGES_MIN || (self.since == disposal.since && self.messages >= needed) {
            return Ok(true);
        }
        let left =
            engine.read(move |reader| Ok(reader.count_all_messages(needed.saturating_mul(2))?)).await?;
        let messages = left + destroyed;
        *self = Self { since: disposal.since, messages };
        if messages >= needed {
            return Ok(true);
        }
        tracing::warn!(destroyed, messages, "disposal stopped: a records manager must confirm it");
        let action = AuditAction::new(Actor::server(), "classes.stop_disposal");
        let action = action.with("destroyed", destroyed).with("messages", messages);
        let facts = vec![Fact::Compliance(ComplianceFact::DisposalStopped { messages }), audit_fact(action)];
        engine.append_facts(Aggregate::Server, facts).await?;
        Ok(false)
    }
}
