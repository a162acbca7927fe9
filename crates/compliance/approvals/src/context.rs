//! Reading and deciding for a person or system.

use std::sync::Arc;

use alphorn_engine::{Engine, ReadError};
use alphorn_model::{
    Aggregate, ErrorCode, Fact, Refusal, TimestampMs,
    fact::{Actor, AdministrationFact, AuditAction},
};
use alphorn_store::Reader;

use crate::{
    access::{Access, is_active, require},
    notices::Settings,
};

/// The result of a command. A repeated command has no facts.
pub(crate) type Facts = Result<Vec<Fact>, ReadError>;

/// The refusal of a command that does not fit the current state.
pub(crate) fn conflict(message: &str) -> ReadError {
    Refusal::new(ErrorCode::BadState, message).with_status(409).into()
}

/// Who reads or changes something.
#[derive(Clone)]
pub(crate) struct Principal {
    pub(crate) engine: Engine,
    pub(crate) settings: Arc<Settings>,
    pub(crate) actor: Actor,
    /// See [`Access::caller`].
    pub(crate) caller: String,
}

/// The circumstances of a query or command.
pub(crate) struct Context<'a> {
    pub(crate) reader: &'a Reader<'a>,
    pub(crate) settings: &'a Settings,
    pub(crate) actor: &'a Actor,
    pub(crate) access: Access,
    pub(crate) now: TimestampMs,
}

impl Context<'_> {
    /// An entry for the audit log.
    pub(crate) fn audit(&self, action: &str, target: &str) -> Fact {
        Fact::Administration(AdministrationFact::Acted(
            AuditAction::new(self.actor.clone(), action).on_target(target),
        ))
    }
}

impl Principal {
    fn context<'a>(&'a self, reader: &'a Reader<'a>) -> Result<Context<'a>, ReadError> {
        let access = Access::of(reader, &self.caller)?;
        Ok(Context {
            reader,
            settings: &self.settings,
            actor: &self.actor,
            access,
            now: self.engine.now_ms(),
        })
    }

    pub(crate) async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Context<'_>) -> Result<T, ReadError> + Send + 'static,
    ) -> Result<T, Refusal> {
        let principal = self.clone();
        self.engine.read(move |reader| read(&principal.context(reader)?)).await
    }

    /// Changes a document, or a request under it. A command that is refused or repeated locks nothing, so it cannot delay
    /// others.
    pub(crate) async fn change(
        &self,
        document: String,
        decide: impl Fn(&Context<'_>) -> Facts + Send + Sync + 'static,
    ) -> Result<(), Refusal> {
        // A decision without facts is not checked against the log, so it must not rest on outdated tables.
        self.engine.read_barrier().await?;
        let (decide, principal) = (Arc::new(decide), self.clone());
        let trial = Arc::clone(&decide);
        let trial = self.read(move |context| {
            require(context.actor.user.is_none() || is_active(context.reader, &context.access.caller)?)?;
            trial(context)
        });
        if trial.await?.is_empty() {
            return Ok(());
        }
        let aggregate = Aggregate::Approvals(document);
        self.engine.decide(aggregate, move |reader| Ok((decide(&principal.context(reader)?)?, ()))).await
    }
}
