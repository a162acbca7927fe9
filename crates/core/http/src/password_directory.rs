//! The interface to a directory that checks the passwords of its people, such as LDAP.

use alphorn_engine::ReadError;
use alphorn_model::Refusal;
use alphorn_store::Reader;
use futures_util::future::BoxFuture;

/// Checks the passwords of accounts that have `has_directory_password`.
pub trait PasswordDirectory: Send + Sync {
    /// Returns true if this is the password of a user. `is_known_network`: the account was used from the caller's
    /// network before.
    fn verify<'a>(
        &'a self,
        user: &'a str,
        password: &'a str,
        is_known_network: bool,
    ) -> BoxFuture<'a, Result<bool, Refusal>>;

    /// The hosts of its servers.
    fn hosts(&self) -> Vec<String>;

    /// Returns true if it is known not to check passwords now.
    fn is_failing(&self, reader: &Reader<'_>) -> Result<bool, ReadError>;

    /// Returns true if a user has a saved password that works without the directory.
    fn has_saved_password(&self, reader: &Reader<'_>, user: &str) -> Result<bool, ReadError>;
}
