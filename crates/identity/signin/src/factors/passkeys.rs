//! Passkeys (Web Authentication): discoverable credentials with user verification, so one of them is two factors.

use std::sync::Arc;

use alphorn_engine::{ReadError, budget::Caller, credentials_stamp};
use alphorn_model::{
    Aggregate, OwnedUserId, Refusal, UserId,
    fact::{Factor, FactorKind},
};
use alphorn_store::Reader;
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use serde::{Deserialize, Serialize};
use url::Url;
use webauthn_rp::{
    AuthenticatedCredential, DiscoverableAuthenticationServerState, DiscoverableCredentialRequestOptions,
    PublicKeyCredentialCreationOptions, Registration, RegistrationServerState,
    bin::{Decode as _, Encode as _},
    request::{
        AsciiDomain, PublicKeyCredentialDescriptor, RpId,
        auth::AuthenticationVerificationOptions,
        register::{
            CredProtect, PublicKeyCredentialUserEntity, RegistrationVerificationOptions, UserHandle, Username,
        },
    },
    response::{
        AuthTransports, CredentialId,
        auth::DiscoverableAuthentication,
        register::{CompressedPubKey, DynamicState, StaticState},
    },
};

use crate::{SignIn, context::Context};

const HANDLE_BYTES: usize = 32;

type PublicKey = CompressedPubKey<[u8; 32], [u8; 32], [u8; 48], Vec<u8>>;

#[derive(Serialize, Deserialize)]
struct Credential {
    /// The credential id and the static state, in base64.
    id: String,
    key: String,
    counters: [u8; 7],
}

/// What a page needs to create or use a passkey.
pub(crate) struct Ceremony {
    /// The options for the browser, as JSON.
    pub(crate) options: String,
    /// The sealed challenge, which the form sends back.
    pub(crate) state: String,
}

/// Creates and checks the passkeys of one flow.
#[derive(Clone)]
pub(crate) struct Passkeys {
    service: Arc<SignIn>,
    party: RpId,
    origin: String,
    purpose: String,
}

fn failed<T>(error: impl std::fmt::Display) -> Option<T> {
    tracing::debug!(%error, "a passkey was refused");
    None
}

impl Passkeys {
    /// Returns `None` if the host of the request cannot have passkeys, as an IP address cannot.
    pub(crate) fn new(context: &Context, flow: &str) -> Option<Self> {
        let domain_of = |origin: &str| Url::parse(origin).ok()?.domain().map(str::to_owned);
        let domain =
            context.service.settings.passkey_domain.clone().or_else(|| domain_of(&context.public))?;
        domain_of(&context.origin).filter(|host| *host == domain || host.ends_with(&format!(".{domain}")))?;
        Some(Self {
            service: Arc::clone(&context.service),
            party: RpId::Domain(AsciiDomain::try_from(domain).ok()?),
            origin: context.origin.clone(),
            purpose: format!("passkey challenge {flow}"),
        })
    }

    fn handle(&self, user: &str) -> UserHandle<HANDLE_BYTES> {
        self.service.derive("passkey user", &[user]).into()
    }

    /// Authenticators choose credential ids. With the handle, nobody can take the id of another user's factor.
    fn factor_id(&self, handle: &[u8], credential: &[u8]) -> String {
        self.service
            .keyed_hash("passkey", &[&URL_SAFE_NO_PAD.encode(handle), &URL_SAFE_NO_PAD.encode(credential)])
    }

    pub(crate) fn start_creation(&self, user: &OwnedUserId, factors: &[Factor]) -> Option<Ceremony> {
        let known = factors.iter().filter(|factor| factor.kind == FactorKind::Passkey).filter_map(|factor| {
            let credential: Credential = self.service.open_factor(user.as_str(), factor)?;
            let id = CredentialId::try_from(URL_SAFE_NO_PAD.decode(credential.id).ok()?).ok()?;
            Some(PublicKeyCredentialDescriptor { id, transports: AuthTransports::NONE })
        });
        let handle = self.handle(user.as_str());
        let name = Username::try_from(user.localpart()).ok()?;
        let entity = PublicKeyCredentialUserEntity { name, id: &handle, display_name: None };
        let mut options = PublicKeyCredentialCreationOptions::passkey(&self.party, entity, known.collect());
        // The authenticators of many phones do not support this extension.
        options.extensions.cred_protect = CredProtect::None;
        let (server, client) = options.start_ceremony().ok()?;
        let state = self.service.engine.seal(&format!("{} {user}", self.purpose), &server.encode().ok()?);
        Some(Ceremony { options: serde_json::to_string(&client).ok()?, state })
    }

    pub(crate) fn finish_creation(&self, user: &str, state: &str, response: &str) -> Option<Factor> {
        let state: Vec<u8> = self.service.engine.open(&format!("{} {user}", self.purpose), state)?;
        let state = RegistrationServerState::<HANDLE_BYTES>::decode(state.as_slice()).ok()?;
        let response = Registration::from_json_custom(response.as_bytes()).map_or_else(failed, Some)?;
        let options = RegistrationVerificationOptions::<&str, &str> {
            allowed_origins: &[self.origin.as_str()],
            error_on_unsolicited_extensions: false,
            ..Default::default()
        };
        let created = state.verify(&self.party, &response, &options).map_or_else(failed, Some)?;
        let (Ok(key), Ok(counters)) = (created.static_state().encode(), created.dynamic_state().encode());
        let credential = Credential {
            id: URL_SAFE_NO_PAD.encode(created.id()),
            key: URL_SAFE_NO_PAD.encode(key),
            counters,
        };
        let id = self.factor_id(self.handle(user).as_ref(), created.id().as_ref());
        Some(self.service.new_factor(user, (FactorKind::Passkey, &id), &credential))
    }

    pub(crate) fn start_use(&self) -> Option<Ceremony> {
        let (server, client) =
            DiscoverableCredentialRequestOptions::passkey(&self.party).start_ceremony().ok()?;
        let state = self.service.engine.seal(&self.purpose, &server.encode().ok()?);
        Some(Ceremony { options: serde_json::to_string(&client).ok()?, state })
    }

    /// Checks a signature. Returns the credential with its new counters, and whether they have changed.
    fn verify(&self, user: &str, factor: &Factor, state: &str, response: &str) -> Option<(Credential, bool)> {
        let state: Vec<u8> = self.service.engine.open(&self.purpose, state)?;
        let state = DiscoverableAuthenticationServerState::decode(state.as_slice()).ok()?;
        let response =
            DiscoverableAuthentication::<HANDLE_BYTES>::from_json_custom(response.as_bytes()).ok()?;
        let stored: Credential = self.service.open_factor(user, factor)?;
        let (id, key) = (URL_SAFE_NO_PAD.decode(&stored.id).ok()?, URL_SAFE_NO_PAD.decode(&stored.key).ok()?);
        let handle = self.handle(user);
        let mut credential = AuthenticatedCredential::new(
            CredentialId::try_from(id.as_slice()).ok()?,
            &handle,
            StaticState::<PublicKey>::decode(key.as_slice()).ok()?,
            DynamicState::decode(stored.counters).ok()?,
        )
        .ok()?;
        let options = AuthenticationVerificationOptions::<&str, &str> {
            allowed_origins: &[self.origin.as_str()],
            error_on_unsolicited_extensions: false,
            ..Default::default()
        };
        let has_changed =
            state.verify(&self.party, &response, &mut credential, &options).map_or_else(failed, Some)?;
        let Ok(counters) = credential.dynamic_state().encode();
        Some((Credential { counters, ..stored }, has_changed))
    }

    /// Returns the user whose passkey has signed the challenge, and the stamp of their credentials at that moment.
    pub(crate) async fn finish_use(
        self,
        state: &str,
        response: &str,
    ) -> Result<Option<(OwnedUserId, String)>, Refusal> {
        let parsed = DiscoverableAuthentication::<HANDLE_BYTES>::from_json_custom(response.as_bytes());
        let Some(parsed) = parsed.map_or_else(failed, Some) else { return Ok(None) };
        let id = self.factor_id(parsed.response().user_handle().as_ref(), parsed.raw_id().as_ref());
        let (engine, wanted) = (self.service.engine.clone(), id.clone());
        let Some(user) = engine.read(move |reader| Ok(reader.factor_owner(&wanted)?)).await? else {
            return Ok(None);
        };
        let (name, state, response) = (user.clone(), state.to_owned(), response.to_owned());
        let check = move |reader: &Reader<'_>| -> Result<_, ReadError> {
            let factor = reader.factors(&name)?.into_iter().find(|factor| factor.id == id);
            let verified = factor.as_ref().and_then(|factor| self.verify(&name, factor, &state, &response));
            let Some((factor, (credential, has_changed))) = factor.zip(verified) else {
                return Ok((Vec::new(), None));
            };
            let changed = Factor { data: self.service.seal_factor(&name, &credential), ..factor };
            let stamp = credentials_stamp(reader, &name)?;
            Ok((Vec::from_iter(has_changed.then(|| super::set(changed))), Some(stamp)))
        };
        if engine.read(check.clone()).await?.1.is_none() {
            return Ok(None);
        }
        // The account pays for the record, and not the budget that all strangers share.
        Caller::identify(&user);
        let stamp = engine.decide(Aggregate::User(user.clone()), check).await?;
        Ok(UserId::parse(user).ok().zip(stamp))
    }
}
