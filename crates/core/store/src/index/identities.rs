//! External identities. An account belongs to an issuer and a subject, never to an e-mail address or a name.

use alphorn_model::fact::IdentityFact;

use super::Write;
use crate::{Reader, Result};

/// Who a user is at an identity provider or in a directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Identity {
    /// The issuer of an OpenID provider, `ldap` or `scim`.
    pub issuer: String,
    /// The permanent id of the person at the issuer.
    pub subject: String,
}

impl Reader<'_> {
    /// Returns the user to whom an identity belongs.
    pub fn identity_owner(&self, issuer: &str, subject: &str) -> Result<Option<String>> {
        let sql = "SELECT user FROM identities WHERE issuer = ?1 AND subject = ?2";
        self.one(sql, (issuer, subject), |row| row.get(0))
    }

    /// Returns the identities of a user.
    pub fn identities(&self, user: &str) -> Result<Vec<Identity>> {
        let sql = "SELECT issuer, subject FROM identities INDEXED BY identities_by_user WHERE user = ?1";
        self.all(sql, [user], |row| Ok(Identity { issuer: row.get(0)?, subject: row.get(1)? }))
    }
}

pub(super) fn apply(write: &Write<'_>, fact: &IdentityFact) -> Result<()> {
    match fact {
        IdentityFact::Linked { issuer, subject } => write
            .run("INSERT OR IGNORE INTO identities VALUES (?1, ?2, ?3)", (issuer, subject, write.subject))?,
        IdentityFact::Unlinked { issuer, subject } => write.run(
            "DELETE FROM identities WHERE issuer = ?1 AND subject = ?2 AND user = ?3",
            (issuer, subject, write.subject),
        )?,
    };
    Ok(())
}
