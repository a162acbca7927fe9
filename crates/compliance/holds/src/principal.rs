//! Who acts, and what all actions share.

use alphorn_engine::{Engine, ReadError};
use alphorn_model::{
    Aggregate, ErrorCode, Fact, Refusal,
    fact::{Actor, AdministrationFact, AuditAction},
};
use alphorn_store::Reader;

/// Most characters of a name, label or department.
const NAME_CHARS_MAX: usize = 100;

/// A person who is signed in, or the command line.
#[derive(Clone)]
pub struct Principal {
    pub(crate) engine: Engine,
    actor: Actor,
}

impl Principal {
    /// Creates a principal. An actor without a user has the rights of the command line.
    #[must_use]
    pub const fn new(engine: Engine, actor: Actor) -> Self {
        Self { engine, actor }
    }

    /// The user id; `None` for the command line.
    pub(crate) fn user(&self) -> Option<&str> {
        self.actor.user.as_ref().map(|user| user.as_str())
    }

    /// The user id, for a step that needs two people.
    pub(crate) fn person(&self) -> Result<&str, Refusal> {
        self.user().ok_or_else(|| Refusal::forbidden("this needs two people who are signed in"))
    }

    pub(crate) fn is_manager(&self, reader: &Reader<'_>) -> Result<bool, ReadError> {
        self.user().map_or(Ok(true), |user| Ok(reader.compliance_roles(user)?.records_manager))
    }

    pub(crate) fn require_manager(&self, reader: &Reader<'_>) -> Result<(), ReadError> {
        if self.is_manager(reader)? {
            return Ok(());
        }
        Err(Refusal::forbidden("only records managers can do this").into())
    }

    /// An entry for the audit log.
    pub(crate) fn action(&self, name: &str) -> AuditAction {
        AuditAction::new(self.actor.clone(), name)
    }

    /// Reads from one snapshot.
    pub(crate) async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Self, &Reader<'_>) -> Result<T, ReadError> + Send + 'static,
    ) -> Result<T, Refusal> {
        let principal = self.clone();
        self.engine.read(move |reader| read(&principal, reader)).await
    }

    /// Decides a change. The node catches up first, because roles, rooms and accounts belong to other aggregates.
    pub(crate) async fn decide<T: Send + 'static>(
        &self,
        aggregate: Aggregate,
        decide: impl Fn(&Self, &Reader<'_>) -> Result<(Vec<Fact>, T), ReadError> + Send + Sync + 'static,
    ) -> Result<T, Refusal> {
        self.engine.read_barrier().await?;
        let principal = self.clone();
        self.engine.decide(aggregate, move |reader| decide(&principal, reader)).await
    }
}

/// The fact that writes an action to the audit log.
pub(crate) const fn audit(action: AuditAction) -> Fact {
    Fact::Administration(AdministrationFact::Acted(action))
}

/// The refusal for a request that the current state does not allow.
pub(crate) fn conflict(message: impl Into<String>) -> Refusal {
    Refusal::new(ErrorCode::InvalidParam, message).with_status(409)
}

/// Checks the id of a hold or class.
pub(crate) fn check_id(id: &str) -> Result<(), Refusal> {
    let is_valid = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
    if (1..=64).contains(&id.len()) && id.bytes().all(is_valid) {
        return Ok(());
    }
    Err(Refusal::invalid_param("an id must have 1 to 64 letters, digits, hyphens or underscores"))
}

/// Checks a text of one line.
pub(crate) fn check_name(field: &str, name: &str) -> Result<(), Refusal> {
    let length = name.chars().count();
    if (1..=NAME_CHARS_MAX).contains(&length) && name.trim() == name && !name.contains(char::is_control) {
        return Ok(());
    }
    let message = format!("`{field}` must have 1 to {NAME_CHARS_MAX} characters, without spaces around them");
    Err(Refusal::invalid_param(message))
}

/// Checks a text of one line that can be empty.
pub(crate) fn check_text(field: &str, text: &str, chars_max: usize) -> Result<(), Refusal> {
    if text.chars().count() <= chars_max && text.trim() == text && !text.contains(char::is_control) {
        return Ok(());
    }
    let message =
        format!("`{field}` must be one line of at most {chars_max} characters, without spaces around them");
    Err(Refusal::invalid_param(message))
}

/// Checks the length of a list.
pub(crate) fn check_count(field: &str, list: &[String], max: usize) -> Result<(), Refusal> {
    if list.len() > max {
        return Err(Refusal::invalid_param(format!("`{field}` has more than {max} entries")));
    }
    Ok(())
}
