//! Writes refusals because of residency to the audit log. The log is permanent, so the entries have a budget.

use alphorn_engine::budget::{Rate, Subject, TokenBuckets};
use alphorn_model::{
    Aggregate, Fact, Refusal, RoomId, ServerName, UserId,
    fact::{Actor, AdministrationFact, AuditAction},
};

use crate::rooms::Shared;

/// The same attempt of a server in a room.
const REPETITIONS: Rate = Rate { per_second: 1.0 / 3_600.0, burst: 1.0 };

/// A local user, a site, or all other servers together.
const ENTRIES: Rate = Rate { per_second: 100.0 / 86_400.0, burst: 20.0 };

/// What was refused.
#[derive(Clone, Copy)]
pub(crate) enum Attempt<'a> {
    /// A local user has invited a user of the server.
    Invite(&'a UserId),
    /// The server has asked to change a membership.
    Membership,
    /// The server has asked for events or state.
    Read,
}

/// How many entries can still be written.
pub(crate) struct Budget {
    repetitions: TokenBuckets,
    entries: TokenBuckets,
}

impl Default for Budget {
    fn default() -> Self {
        Self { repetitions: TokenBuckets::new(REPETITIONS), entries: TokenBuckets::new(ENTRIES) }
    }
}

impl Shared {
    /// Returns a result, after it has recorded a refusal because of residency.
    pub(crate) async fn audit_residency<T>(
        &self,
        attempt: Attempt<'_>,
        (room, server): (&RoomId, &ServerName),
        result: Result<T, Refusal>,
    ) -> Result<T, Refusal> {
        let refusal = match result {
            Ok(value) => return Ok(value),
            Err(refusal) => refusal,
        };
        let Some(label) = refusal.extra.get("io.alphorn.missing_label").and_then(|label| label.as_str())
        else {
            return Err(refusal);
        };
        let (name, user) = match attempt {
            Attempt::Invite(user) => ("rooms.residency_invite", Some(user.to_owned())),
            Attempt::Membership => ("rooms.residency_membership", None),
            Attempt::Read => ("rooms.residency_read", None),
        };
        let payer = match &user {
            Some(user) => Subject::User(user.to_string()),
            None if self.is_site(server) => Subject::User(server.to_string()),
            None => Subject::Unauthenticated,
        };
        let (budget, now) = (&self.residency_audit, self.engine().now_ms());
        let same = Subject::User(format!("{name} {room} {server} {payer:?}"));
        if budget.repetitions.take(&same, 1.0, 1.0, now).is_err()
            || budget.entries.take(&payer, 1.0, 1.0, now).is_err()
        {
            return Err(refusal);
        }
        let actor =
            Actor { via: if user.is_some() { "person" } else { "server" }.to_owned(), user, device: None };
        let mut action = AuditAction::new(actor, name)
            .on_target(room.as_str())
            .with("server", server.as_str())
            .with("label", label.chars().take(64).collect::<String>());
        action.refused = Some(refusal.code.as_str().to_owned());
        let facts = vec![Fact::Administration(AdministrationFact::Acted(action))];
        if let Err(error) = Box::pin(self.engine().append_facts(Aggregate::Server, facts)).await {
            tracing::warn!(%error, "could not write a refusal because of residency to the audit log");
        }
        Err(refusal)
    }
}
