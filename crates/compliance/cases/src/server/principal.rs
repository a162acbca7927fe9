//! Who acts, and what all actions share.

use std::sync::Arc;

use alphorn_archive_tables::prelude::*;
use alphorn_engine::{Engine, ReadError};
use alphorn_model::{
    Aggregate, ErrorCode, Fact, Refusal,
    approval::State,
    fact::{Actor, AdministrationFact, AuditAction},
};
use alphorn_room_journal_format::{Source, SourceError};
use alphorn_store::Reader;
use tokio::sync::Semaphore;

use crate::tables::{CaseQueries as _, StoredCase};

/// What the endpoints of a node share.
#[derive(Clone)]
pub(super) struct Services {
    pub(super) journal: Arc<dyn Source>,
    /// Has one permit.
    pub(super) downloads: Arc<Semaphore>,
}

/// A person who is signed in.
#[derive(Clone)]
pub(super) struct Principal {
    pub(super) engine: Engine,
    pub(super) services: Services,
    pub(super) user: String,
    pub(super) actor: Actor,
}

/// The refusal of a request that the current state does not allow.
pub(super) fn conflict(message: impl Into<String>) -> Refusal {
    Refusal::new(ErrorCode::BadState, message).with_status(409)
}

pub(super) fn journal_failed(error: SourceError) -> Refusal {
    tracing::warn!(%error, "could not read the journal for a case");
    Refusal::new(ErrorCode::Unknown, "the journal cannot be read now").with_status(503)
}

pub(super) fn can_approve(reader: &Reader<'_>, user: &str) -> Result<bool, ReadError> {
    let roles = reader.compliance_roles(user)?;
    Ok(roles.reviewer || roles.records_manager)
}

pub(super) fn require_journal(reader: &Reader<'_>) -> Result<(), ReadError> {
    if reader.has_room_journal()? { Ok(()) } else { Err(conflict("this server has no journal").into()) }
}

pub(super) fn find_case(reader: &Reader<'_>, id: &str) -> Result<StoredCase, ReadError> {
    Ok(reader.case(id)?.ok_or_else(|| Refusal::not_found("case not found"))?)
}

impl Principal {
    pub(super) fn require_reviewer(&self, reader: &Reader<'_>) -> Result<(), ReadError> {
        if reader.compliance_roles(&self.user)?.reviewer {
            return Ok(());
        }
        Err(Refusal::forbidden("only reviewers can do this").into())
    }

    /// Returns the state that a case has now.
    pub(super) fn state(&self, case: &StoredCase) -> State {
        let is_active = matches!(case.state, State::Open | State::Approved);
        if is_active && self.engine.now_ms() >= case.expires_at { State::Expired } else { case.state }
    }

    /// The fact that writes an action to the audit log. Administrators read that, so it has neither rooms nor reasons.
    pub(super) fn audit(&self, action: &str, id: &str) -> Fact {
        Fact::Administration(AdministrationFact::Acted(
            AuditAction::new(self.actor.clone(), action).on_target(id),
        ))
    }

    /// People without a role learn nothing, not even whether a case exists.
    fn require_role(&self, reader: &Reader<'_>) -> Result<(), ReadError> {
        if can_approve(reader, &self.user)? {
            return Ok(());
        }
        Err(Refusal::forbidden("only reviewers and records managers can do this").into())
    }

    /// Reads from one snapshot, if the caller has a role.
    pub(super) async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Self, &Reader<'_>) -> Result<T, ReadError> + Send + 'static,
    ) -> Result<T, Refusal> {
        let this = self.clone();
        self.engine.read(move |reader| this.require_role(reader).and_then(|()| read(&this, reader))).await
    }

    /// Decides a change, if the caller has a role. The node catches up first, because roles, keys and rooms belong to other
    /// aggregates.
    pub(super) async fn change<T: Send + 'static>(
        &self,
        decide: impl Fn(&Self, &Reader<'_>) -> Result<(Vec<Fact>, T), ReadError> + Send + Sync + 'static,
    ) -> Result<T, Refusal> {
        self.engine.read_barrier().await?;
        // People without a role must not delay changes of the server by taking its lock.
        self.read(|_, _| Ok(())).await?;
        let this = self.clone();
        let decide =
            move |reader: &Reader<'_>| this.require_role(reader).and_then(|()| decide(&this, reader));
        Box::pin(self.engine.decide(Aggregate::Server, decide)).await
    }
}
