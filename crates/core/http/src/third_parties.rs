//! What e-mail addresses, identity servers and captchas mean for other endpoints. `alphorn-threepids` implements it.

use std::{net::IpAddr, sync::Arc};

use alphorn_model::{OwnedRoomId, OwnedUserId};
use futures_util::future::BoxFuture;
use serde::Deserialize;
use serde_json::{Map, Value};

use crate::{App, PeerAddr, Result, Stage};

/// An invite by e-mail address or phone number. Specification: Client-Server API, "Third-party invites".
#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub struct ThirdPartyInvite {
    /// The host of the identity server, perhaps with a port.
    pub id_server: String,
    /// The inviter's access token at the identity server.
    pub id_access_token: String,
    /// `email` or `msisdn`.
    pub medium: String,
    /// The address.
    pub address: String,
}

/// Third-party identifiers, and the outside services that prove something about a person.
pub trait ThirdParties: Send + Sync + 'static {
    /// The flows of open registration.
    fn registration_flows(&self) -> Vec<Vec<Stage>>;

    /// The public key of the captcha.
    fn captcha_key(&self) -> Option<&str>;

    /// Whether users can add e-mail addresses to their accounts.
    fn validates_addresses(&self) -> bool;

    /// Whether users can reset their passwords by e-mail.
    fn resets_passwords(&self) -> bool;

    /// Returns true if a captcha was solved.
    fn check_captcha<'a>(&'a self, response: &'a str, address: IpAddr) -> BoxFuture<'a, Result<bool>>;

    /// Returns the proof of an address, if the session in `threepid_creds` was validated for this operation.
    fn address_proof<'a>(
        &'a self,
        app: &'a App,
        operation: &'a str,
        credentials: &'a Value,
    ) -> BoxFuture<'a, Result<Option<String>>>;

    /// Adds the address of a proof to an account. Without an account, it only checks that the address is free.
    fn add_address<'a>(
        &'a self,
        app: &'a App,
        user: Option<&'a OwnedUserId>,
        proof: &'a str,
    ) -> BoxFuture<'a, Result<()>>;

    /// Responds to `POST /account/password` without an access token. The arguments after `body` were read from it.
    fn reset_password<'a>(
        &'a self,
        app: &'a App,
        peer: PeerAddr,
        body: &'a Map<String, Value>,
        password: String,
        logout_devices: bool,
    ) -> BoxFuture<'a, Result<()>>;

    /// Removes all bindings of an account. Returns false if an identity server still has one.
    fn unbind_all<'a>(&'a self, app: &'a App, user: &'a str) -> BoxFuture<'a, bool>;

    /// Refuses an invite that is incomplete, or names an identity server that is not trusted.
    ///
    /// # Errors
    /// The reason.
    fn check_invite(&self, invite: &ThirdPartyInvite) -> Result<()>;

    /// Invites the owner of an address, now or when they bind it.
    fn invite<'a>(
        &'a self,
        app: &'a App,
        sender: &'a OwnedUserId,
        room: &'a OwnedRoomId,
        invite: &'a ThirdPartyInvite,
    ) -> BoxFuture<'a, Result<()>>;

    /// Turns the `third_party_signed` of a join into an invite of the user.
    fn redeem<'a>(
        &'a self,
        app: &'a App,
        user: &'a OwnedUserId,
        room: &'a OwnedRoomId,
        signed: Value,
    ) -> BoxFuture<'a, Result<()>>;
}

impl App {
    /// Sets what handles third-party identifiers, once, before requests are served.
    pub fn set_third_parties(&self, third_parties: Arc<dyn ThirdParties>) {
        self.third_parties_slot().get_or_init(|| Box::new(third_parties));
    }

    /// E-mail addresses, identity servers and captchas.
    #[must_use]
    pub fn third_parties(&self) -> Option<&dyn ThirdParties> {
        self.third_parties_slot().get()?.downcast_ref::<Arc<dyn ThirdParties>>().map(Arc::as_ref)
    }

    /// Returns the flows of a registration without a token.
    #[must_use]
    pub fn open_registration_flows(&self) -> Vec<Vec<Stage>> {
        self.third_parties().map_or_else(|| vec![vec![Stage::Dummy]], ThirdParties::registration_flows)
    }
}
