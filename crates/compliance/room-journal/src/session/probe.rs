//! A setting proves nothing, so the server tests what its target does.

use alphorn_model::{
    Aggregate, Fact,
    fact::{Actor, AdministrationFact, AuditAction},
    secret,
};
use bytes::Bytes;

use super::Session;
use crate::{
    DAY_MS,
    error::{JournalError, Result},
    objects::PROBES,
    plan::{PROBE, since_plan},
};

impl Session {
    fn probe_name(&self) -> String {
        format!("{PROBES}/{}-{}.txt", self.engine.now_ms(), secret::alphanumeric(self.engine.entropy(), 8))
    }

    /// Checks that the target refuses to create an object twice. Otherwise two nodes could write the same segment.
    pub(super) async fn check_writes_once(&self) -> Result<()> {
        let (target, name) = (&self.objects.target, self.probe_name());
        target.create(&name, Bytes::from_static(b"first\n"), None).await?;
        let is_replaced = target.create(&name, Bytes::from_static(b"second\n"), None).await?;
        target.delete(&name).await?;
        if is_replaced {
            return Err(JournalError::impossible(
                "the target replaces objects: it must support If-None-Match",
            ));
        }
        Ok(())
    }

    /// Once a day, tries to delete a locked object, and records the result in the audit log.
    pub(crate) async fn probe_lock(&self) -> Result<()> {
        if !self.plan.object_lock {
            return Ok(());
        }
        let (target, now) = (&self.objects.target, self.engine.now_ms());
        let last = self.engine.read(|reader| Ok(since_plan(reader, PROBE)?)).await?;
        if last.is_some_and(|last| now.abs_diff(last.time) < DAY_MS) {
            return Ok(());
        }
        let locked_until = self.lock(now + DAY_MS).await?.unwrap_or(now);
        let holds = target.probe_lock(&self.probe_name(), locked_until).await?;
        let action = AuditAction::new(Actor::server(), PROBE).with("holds", holds);
        let fact = Fact::Administration(AdministrationFact::Acted(action));
        self.engine.append_facts(Aggregate::Server, vec![fact]).await?;
        for name in target.list(PROBES).await? {
            let time = name.split('-').next().and_then(|time| time.parse::<u64>().ok());
            if time.is_some_and(|time| time.saturating_add(2 * DAY_MS) < now) {
                target.delete(&format!("{PROBES}/{name}")).await?;
            }
        }
        Ok(())
    }
}
