//! `POST /_matrix/client/v3/keys/signatures/upload`: uploads signatures of devices and keys.
//! Specification: Client-Server API, "Cross-signing".
//!
//! Each signature is verified before it is stored. The user's devices are signed by the self-signing key, the user's
//! master key by the user's devices, and other users' master keys by the user-signing key.

use std::collections::BTreeMap;

use alphorn_engine::ReadError;
use alphorn_http::{App, Client, JsonBody, JsonResponse, Result};
use alphorn_model::{
    Aggregate, ErrorCode, Fact, OwnedUserId, Position, RawJson, Refusal, UserId, fact::KeysFact,
};
use alphorn_store::{KeySignature, Reader};
use axum::extract::State;
use futures_util::future::join_all;
use ruma_common::CanonicalJsonObject;
use serde_json::{Value, json};

use super::{
    cross_signing::{CrossSigningKey, Usage},
    remote_lists,
};
use crate::signed_json;

/// The maximum number of signed objects in a request.
const OBJECTS_MAX: usize = 500;
/// The maximum number of signatures by one user on one object.
const SIGNATURES_MAX: usize = 8;
/// The maximum number of remote users whose keys are fetched for one request.
const FETCHED_USERS_MAX: usize = 10;

type Body = BTreeMap<String, BTreeMap<String, RawJson>>;
type Failures = BTreeMap<String, BTreeMap<String, Value>>;

pub(crate) async fn upload(State(app): State<App>, client: Client, JsonBody(body): JsonBody<Body>) -> Result {
    if body.values().map(BTreeMap::len).sum::<usize>() > OBJECTS_MAX {
        return Err(
            Refusal::invalid_param(format!("more than {OBJECTS_MAX} signed objects in one request")).into()
        );
    }
    Box::pin(fetch_unknown_master_keys(&app, &body)).await?;
    let signer = client.user.to_string();
    let failures = app
        .engine()
        .decide(Aggregate::User(signer.clone()), move |reader| decide(reader, &signer, &body))
        .await?;
    JsonResponse::from_value(&json!({ "failures": failures }))
}

/// Fetches the keys of remote users whose signed master key is not the stored one. If that fails, the key is not found.
async fn fetch_unknown_master_keys(app: &App, body: &Body) -> Result<(), Refusal> {
    let Some(federation) = app.federation() else { return Ok(()) };
    let signed =
        body.iter().filter_map(|(user, keys)| Some((UserId::parse(user).ok()?, keys.keys().next()?.clone())));
    let signed: Vec<_> =
        signed.filter(|(user, _)| user.server_name() != app.engine().server_name()).collect();
    let inner = app.clone();
    let unknown = app.engine().read(move |reader| {
        let mut unknown = Vec::new();
        for (user, key) in signed {
            let master = CrossSigningKey::stored(reader, user.as_str(), Usage::Master)?;
            if master.is_none_or(|master| master.public_key != key) && unknown.len() < FETCHED_USERS_MAX {
                let is_followed = remote_lists::shares_room(&inner, reader, user.as_str(), Position::END)?;
                unknown.push((user, is_followed));
            }
        }
        Ok(unknown)
    });
    let unknown = unknown.await?;
    for _ in &unknown {
        app.limits().check_caller("remote query")?;
    }
    let fetches = unknown.into_iter().map(|(user, is_followed)| async move {
        if is_followed {
            remote_lists::refresh(app, &**federation, &user).await
        } else {
            remote_lists::refresh_signing_keys(app, &**federation, &user).await
        }
    });
    join_all(fetches).await;
    Ok(())
}

fn decide(
    reader: &Reader<'_>,
    signer: &str,
    body: &Body,
) -> std::result::Result<(Vec<Fact>, Failures), ReadError> {
    let (mut facts, mut failures) = (Vec::new(), Failures::new());
    for (target, objects) in body {
        let target = UserId::parse(target)
            .map_err(|_| Refusal::invalid_param(format!("invalid user id {target:?}")))?;
        let stored_signatures = reader.key_signatures(target.as_str(), signer)?;
        for (key, raw) in objects {
            let signed_object =
                SignedObject { reader, signer, target: &target, key, stored_signatures: &stored_signatures };
            match signed_object.check(raw) {
                Ok(new) => facts.extend(new.into_iter().map(Fact::Keys)),
                Err(ReadError::Refused(error)) => {
                    let error = json!({ "errcode": error.code.as_str(), "error": error.message });
                    failures.entry(target.to_string()).or_default().insert(key.clone(), error);
                }
                Err(error) => return Err(error),
            }
        }
    }
    Ok((facts, failures))
}

/// A signed object in the request.
struct SignedObject<'a> {
    reader: &'a Reader<'a>,
    signer: &'a str,
    target: &'a OwnedUserId,
    /// The id of the signed device, or the signed public key.
    key: &'a str,
    /// The stored signatures.
    stored_signatures: &'a [KeySignature],
}

impl SignedObject<'_> {
    fn check(&self, raw: &RawJson) -> std::result::Result<Vec<KeysFact>, ReadError> {
        let object = signed_json::parse(raw, "the signed object")?;
        let stored = self.stored()?.ok_or_else(|| Refusal::not_found("key not found"))?;
        if !signed_json::same_content(&stored, &object) {
            return Err(Refusal::invalid_param("the object differs from the stored key").into());
        }
        let signatures =
            signed_json::child(&object, "signatures").and_then(|all| signed_json::child(all, self.signer));
        let signatures = signatures.ok_or_else(|| invalid("missing signature by the uploading user"))?;
        if signatures.len() > SIGNATURES_MAX {
            return Err(Refusal::invalid_param("too many signatures on one object").into());
        }
        let mut facts = Vec::new();
        for (id, signature) in signatures {
            let signature = signature.as_str().unwrap_or_default();
            if self.is_known(&stored, id, signature) {
                continue;
            }
            let public =
                self.public_key(id)?.ok_or_else(|| invalid(format!("{id} cannot sign this object")))?;
            if !signed_json::is_signed(&object, self.signer, id, &public) {
                return Err(invalid(format!("invalid signature by {id}")).into());
            }
            facts.push(KeysFact::SignatureUploaded {
                target_user: self.target.clone(),
                target_key: self.key.to_owned(),
                signing_key: id.clone(),
                signature: signature.to_owned(),
            });
        }
        Ok(facts)
    }

    fn is_own(&self) -> bool {
        self.target.as_str() == self.signer
    }

    /// Returns the object as its owner uploaded it.
    fn stored(&self) -> std::result::Result<Option<CanonicalJsonObject>, ReadError> {
        if self.is_own()
            && let Some(keys) = self.reader.device_keys(self.signer, self.key)?
        {
            return Ok(Some(signed_json::parse(&keys, "device_keys")?));
        }
        let master = CrossSigningKey::stored(self.reader, self.target.as_str(), Usage::Master)?;
        Ok(master.filter(|master| master.public_key == self.key).map(|master| master.object))
    }

    fn is_known(&self, stored: &CanonicalJsonObject, id: &str, signature: &str) -> bool {
        signed_json::signature(stored, self.signer, id) == Some(signature)
            || self.stored_signatures.iter().any(|known| {
                known.target_key == self.key
                    && known.signer == self.signer
                    && known.signing_key == id
                    && known.signature == signature
            })
    }

    /// Returns the public key with a key id, if that key can sign this object.
    fn public_key(&self, id: &str) -> std::result::Result<Option<String>, ReadError> {
        let usage = if self.is_own() { Usage::SelfSigning } else { Usage::UserSigning };
        if let Some(key) = CrossSigningKey::stored(self.reader, self.signer, usage)?
            && key.id() == id
        {
            return Ok(Some(key.public_key));
        }
        let Some(device) = id.strip_prefix("ed25519:").filter(|_| self.is_own()) else { return Ok(None) };
        let Some(keys) = self.reader.device_keys(self.signer, device)? else { return Ok(None) };
        let keys = signed_json::parse(&keys, "device_keys")?;
        let public = signed_json::child(&keys, "keys").and_then(|keys| signed_json::text(keys, id));
        Ok(public.map(str::to_owned))
    }
}

fn invalid(message: impl Into<String>) -> Refusal {
    Refusal::new(ErrorCode::InvalidSignature, message)
}
