//! The feature level of the log, which decides what may be written (`docs/decisions/0081`).

use std::sync::atomic::Ordering;

use alphorn_model::{
    Aggregate, ErrorCode, Fact, Record, Refusal,
    fact::{Actor, AuditAction, LogFact},
    feature_level::{Feature, find_unavailable},
    release,
};

use crate::{Engine, audit::audit_fact};

impl Engine {
    /// Reads the feature level of the log.
    ///
    /// # Errors
    /// If the store cannot be read.
    pub async fn feature_level(&self) -> Result<u32, Refusal> {
        let level = self.read(|reader| Ok(reader.feature_level()?)).await?;
        self.0.feature_level.fetch_max(level, Ordering::Relaxed);
        Ok(level)
    }

    /// Checks the feature level before a request has effects elsewhere. Records are checked when they are appended.
    ///
    /// # Errors
    /// `IO.ALPHORN.UPGRADE_NOT_FINALISED`.
    pub async fn check_feature(&self, feature: Feature) -> Result<(), Refusal> {
        if self.feature_level().await? < feature.level {
            return Err(Refusal::new(ErrorCode::UpgradeNotFinalised, feature.to_string()));
        }
        Ok(())
    }

    /// Gives an empty log the highest level of this program, because no older program has to read it.
    ///
    /// # Errors
    /// If nothing can be written now.
    pub async fn begin_log(&self) -> Result<(), Refusal> {
        let raised = Fact::Log(LogFact::FeatureLevelRaised { level: release::highest_level() });
        self.append_facts(Aggregate::Server, vec![raised]).await.map(drop)
    }

    /// Raises the log to the highest level of this program. Afterwards, older programs cannot read it.
    ///
    /// # Errors
    /// If nothing can be written now.
    pub async fn raise_feature_level(&self, actor: Actor) -> Result<(), Refusal> {
        let level = release::highest_level();
        let action = AuditAction::new(actor, "server.finalise_upgrade").on_target(release::version());
        let action = action.with("feature_level", level);
        self.decide(Aggregate::Server, move |reader| {
            let facts = vec![Fact::Log(LogFact::FeatureLevelRaised { level }), audit_fact(action.clone())];
            Ok((if reader.feature_level()? < level { facts } else { Vec::new() }, ()))
        })
        .await
    }

    /// Returns a part of a record that must not be written yet.
    pub(crate) async fn unavailable_feature(&self, record: &Record) -> Option<Feature> {
        // The level only rises, so the store is asked only if the known one is too low.
        let feature = find_unavailable(record, self.0.feature_level.load(Ordering::Relaxed))?;
        let level = Box::pin(self.feature_level()).await;
        level.map_or(Some(feature), |level| find_unavailable(record, level))
    }
}
