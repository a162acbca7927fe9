//! What other packages ask of this one.

use std::net::IpAddr;

use alphorn_http::{App, PeerAddr, Result, Stage, ThirdParties, ThirdPartyInvite};
use alphorn_model::{OwnedRoomId, OwnedUserId, Refusal};
use futures_util::{FutureExt as _, future::BoxFuture};
use serde::Deserialize as _;
use serde_json::{Map, Value};

use crate::{
    addresses, password_reset,
    settings::{EmailSettings, Requirement, Threepids},
    validation::{Credentials, Purpose},
};

/// Returns the alternatives of a step. `without` stands for leaving it out.
fn alternatives(requirement: Option<Requirement>, without: Option<Stage>, with: Stage) -> Vec<Option<Stage>> {
    match requirement.unwrap_or_default() {
        Requirement::Off => vec![without],
        Requirement::Optional => vec![without, Some(with)],
        Requirement::Required => vec![Some(with)],
    }
}

impl ThirdParties for Threepids {
    fn registration_flows(&self) -> Vec<Vec<Stage>> {
        let captcha = self.settings.captcha.as_ref().map(|captcha| captcha.registration);
        // Without a mail server, a required address keeps registration closed.
        let is_offered =
            |email: &&EmailSettings| email.registration == Requirement::Required || email.can_send();
        let email = self.settings.email.as_ref().filter(is_offered).map(|email| email.registration);
        let mut flows = Vec::new();
        for first in alternatives(captcha, None, Stage::Captcha) {
            // The dummy stage keeps a flow from ending before the client could add an address.
            for last in alternatives(email, Some(Stage::Dummy), Stage::Email) {
                flows.push(first.into_iter().chain(last).collect());
            }
        }
        flows
    }

    fn captcha_key(&self) -> Option<&str> {
        self.settings.captcha.as_ref().map(|captcha| captcha.public_key.as_str())
    }

    fn validates_addresses(&self) -> bool {
        self.settings.email.as_ref().is_some_and(EmailSettings::can_send)
    }

    fn resets_passwords(&self) -> bool {
        self.settings.email.as_ref().is_some_and(|email| email.password_reset && email.can_send())
    }

    fn check_captcha<'a>(&'a self, response: &'a str, address: IpAddr) -> BoxFuture<'a, Result<bool>> {
        async move {
            self.settings.captcha.as_ref().ok_or_else(|| Refusal::internal())?.verify(response, address).await
        }
        .boxed()
    }

    fn address_proof<'a>(
        &'a self,
        app: &'a App,
        operation: &'a str,
        credentials: &'a Value,
    ) -> BoxFuture<'a, Result<Option<String>>> {
        let purpose =
            if operation == password_reset::OPERATION { Purpose::Password } else { Purpose::Registration };
        async move {
            let credentials = Credentials::deserialize(credentials)
                .map_err(|_| Refusal::bad_json("`threepid_creds` must have `sid` and `client_secret`"))?;
            credentials.proof(app.engine(), purpose).await
        }
        .boxed()
    }

    fn add_address<'a>(
        &'a self,
        app: &'a App,
        user: Option<&'a OwnedUserId>,
        proof: &'a str,
    ) -> BoxFuture<'a, Result<()>> {
        addresses::add_address(app, user, proof).boxed()
    }

    fn reset_password<'a>(
        &'a self,
        app: &'a App,
        peer: PeerAddr,
        body: &'a Map<String, Value>,
        password: String,
        logout_devices: bool,
    ) -> BoxFuture<'a, Result<()>> {
        password_reset::reset(app, peer, body, password, logout_devices).boxed()
    }

    fn unbind_all<'a>(&'a self, app: &'a App, user: &'a str) -> BoxFuture<'a, bool> {
        self.remove_bindings(app.engine(), user).boxed()
    }

    fn check_invite(&self, invite: &ThirdPartyInvite) -> Result<()> {
        self.server_of_invite(invite).map(drop)
    }

    fn invite<'a>(
        &'a self,
        app: &'a App,
        sender: &'a OwnedUserId,
        room: &'a OwnedRoomId,
        invite: &'a ThirdPartyInvite,
    ) -> BoxFuture<'a, Result<()>> {
        self.send_invite(app, sender, room, invite).boxed()
    }

    fn redeem<'a>(
        &'a self,
        app: &'a App,
        user: &'a OwnedUserId,
        room: &'a OwnedRoomId,
        signed: Value,
    ) -> BoxFuture<'a, Result<()>> {
        self.exchange_for_join(app, user, room, signed).boxed()
    }
}
