//! Facts about external identities: who a user is at an identity provider or in a directory.

use serde::{Deserialize, Serialize};

/// A change of a user's external identities. The aggregate is the user.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum IdentityFact {
    /// An identity was linked to the account. This has no effect if it already belongs to an account.
    Linked {
        /// The issuer of an OpenID provider, `ldap` or `scim`.
        issuer: String,
        /// The permanent id of the person at the issuer.
        subject: String,
    },
    /// An identity was unlinked from the account.
    Unlinked {
        /// The issuer.
        issuer: String,
        /// The subject.
        subject: String,
    },
}
