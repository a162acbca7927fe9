//! Entries of the audit log.

use alphorn_model::{
    Fact,
    fact::{AdministrationFact, AuditAction},
};

/// The fact that writes an action to the audit log.
pub(crate) const fn audit_fact(action: AuditAction) -> Fact {
    Fact::Administration(AdministrationFact::Acted(action))
}
