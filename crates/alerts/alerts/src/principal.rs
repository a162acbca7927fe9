//! The person for whom rotas, sources and webhooks are read and changed, by the API or by the command line.

use std::sync::Arc;

use alphorn_engine::{Engine, ReadError};
use alphorn_model::{
    Aggregate, Fact, Refusal, TimestampMs,
    fact::{Actor, AuditAction},
};
use alphorn_store::Reader;

use crate::access::Access;

/// Who reads or changes something.
pub struct Principal {
    /// The engine.
    pub engine: Engine,
    /// Who appears in the audit log.
    pub actor: Actor,
    /// The person whose roles apply. Without one, everything can be read and nothing changed.
    pub user: Option<String>,
}

/// The circumstances of a query or decision.
pub struct Context {
    /// The permissions of the principal.
    pub access: Access,
    /// When the request began.
    pub now: TimestampMs,
    actor: Actor,
}

impl Context {
    /// An entry for the audit log.
    pub fn action(&self, name: &'static str, target: &str) -> AuditAction {
        let action = AuditAction::new(self.actor.clone(), name).on_target(target);
        if self.actor.user.is_some() { action } else { action.with("from", self.access.user.as_str()) }
    }
}

impl Principal {
    fn context(&self) -> impl Fn(&Reader<'_>) -> Result<Context, ReadError> + Send + Sync + use<> {
        let (user, actor, now) = (self.user.clone(), self.actor.clone(), self.engine.now_ms());
        move |reader| {
            let access =
                user.as_ref().map_or_else(|| Ok(Access::read_only()), |user| Access::of(reader, user))?;
            Ok(Context { access, now, actor: actor.clone() })
        }
    }

    /// Reads the store, with the permissions in the same snapshot.
    pub async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Reader<'_>, &Context) -> Result<T, ReadError> + Send + 'static,
    ) -> Result<T, Refusal> {
        let context = self.context();
        self.engine.read(move |reader| read(reader, &context(reader)?)).await
    }

    /// Decides on a change. A request that is refused never locks the aggregate, so it cannot delay others.
    pub async fn decide<T: Send + 'static>(
        &self,
        aggregate: Aggregate,
        decide: impl Fn(&Reader<'_>, &Context) -> Result<(Vec<Fact>, T), ReadError> + Send + Sync + 'static,
    ) -> Result<T, Refusal> {
        // A decision without facts is not checked against the log, so it must not rest on outdated tables.
        self.engine.read_barrier().await?;
        let (decide, context) = (Arc::new(decide), self.context());
        let trial = Arc::clone(&decide);
        self.read(move |reader, context| trial(reader, context).map(drop)).await?;
        self.engine.decide(aggregate, move |reader| decide(reader, &context(reader)?)).await
    }

    /// Like [`Principal::decide`], without a result.
    pub async fn change(
        &self,
        aggregate: Aggregate,
        decide: impl Fn(&Reader<'_>, &Context) -> Result<Vec<Fact>, ReadError> + Send + Sync + 'static,
    ) -> Result<(), Refusal> {
        self.decide(aggregate, move |reader, context| Ok((decide(reader, context)?, ()))).await
    }
}
