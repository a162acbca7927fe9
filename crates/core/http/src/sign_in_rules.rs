//! What second factors, identity providers and policies mean for other endpoints. `alphorn-signin` implements it.

use std::net::IpAddr;

use alphorn_engine::{ReadError, Requester};
use alphorn_model::{OwnedUserId, Refusal, Standing, TimestampMs};
use alphorn_store::Reader;
use futures_util::future::BoxFuture;
use serde_json::{Map, Value};

/// Whether a user has confirmed an operation.
pub enum Confirmation {
    /// They have, in the browser.
    Given,
    /// Their password confirms it. With the session of a page, they can also confirm it there.
    ByPassword(Option<String>),
}

/// The rules for signing in.
pub trait SignInRules: Send + Sync + 'static {
    /// Whether the server offers the OAuth 2.0 API and its pages.
    fn offers_oauth(&self) -> bool;

    /// Whether the server offers the deprecated login type `m.login.cas`.
    fn offers_cas(&self) -> bool;

    /// Whether anybody can sign in with a password.
    fn offers_passwords(&self) -> bool;

    /// Whether [`SignInRules::check_session`] can refuse anything.
    fn has_policies(&self) -> bool;

    /// Refuses a request whose session does not satisfy the policies of its user.
    fn check_session<'a>(
        &'a self,
        requester: &'a Requester,
        address: IpAddr,
    ) -> BoxFuture<'a, Result<(), Refusal>>;

    /// Returns when the policies end the session of a device, unless it is used or renewed before.
    ///
    /// # Errors
    /// If the store fails.
    fn session_end(&self, reader: &Reader<'_>, user: &str, device: &str) -> Result<TimestampMs, ReadError>;

    /// Refuses a session for a user who has entered the correct password, if that is not enough.
    fn check_password_login<'a>(
        &'a self,
        user: &'a OwnedUserId,
        address: IpAddr,
    ) -> BoxFuture<'a, Result<(), Refusal>>;

    /// Returns true if a user can have a password of their own.
    fn may_set_password<'a>(&'a self, user: &'a OwnedUserId) -> BoxFuture<'a, Result<bool, Refusal>>;

    /// Returns the standing of an account, including the role that follows from the settings for signing in.
    ///
    /// # Errors
    /// If the store fails.
    fn standing(&self, reader: &Reader<'_>, user: &str) -> Result<Standing, ReadError>;

    /// Returns true if a user has more rights than others, or must have more than a password.
    fn is_protected<'a>(&'a self, user: &'a OwnedUserId) -> BoxFuture<'a, Result<bool, Refusal>>;

    /// Returns true if a user is protected, or if their sessions have to begin at the sign-in pages.
    ///
    /// # Errors
    /// If the store fails.
    fn needs_full_sign_in(&self, reader: &Reader<'_>, user: &str) -> Result<bool, ReadError>;

    /// Returns whether the user has confirmed an operation in the browser, or their password confirms it.
    /// Otherwise the refusal is the response of user-interactive authentication that leads to the browser.
    fn check_confirmation<'a>(
        &'a self,
        requester: &'a Requester,
        operation: &'a str,
        parameters: &'a Map<String, Value>,
    ) -> BoxFuture<'a, Result<Confirmation, Refusal>>;
}
