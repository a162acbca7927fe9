//! `POST /_matrix/client/v3/keys/device_signing/upload`: publishes a user's cross-signing keys.
//! Specification: Client-Server API, "Cross-signing".
//!
//! The first upload requires no user-interactive authentication, and neither does repeating an upload. Changing the
//! keys does, because otherwise anybody with an access token could impersonate the user.

use alphorn_engine::ReadError;
use alphorn_http::{App, Client, JsonBody, JsonResponse, PeerAddr, Result, empty_object};
use alphorn_model::{Aggregate, ErrorCode, Fact, RawJson, Refusal, TimestampMs, fact::KeysFact};
use alphorn_store::Reader;
use axum::extract::State;
use serde_json::{Map, Value, json};

use super::cross_signing::{CrossSigningKey, Usage};
use crate::signed_json;

/// The field of a master key's `unsigned` that says when it replaced another one. Clients that never saw the earlier key
/// need it to know that an identity was reset.
const REPLACED_AT: &str = "io.alphorn.replaced_ts";

/// The keys of one upload.
#[derive(Debug, Clone)]
struct Upload {
    user: String,
    master: Option<CrossSigningKey>,
    self_signing: Option<CrossSigningKey>,
    user_signing: Option<CrossSigningKey>,
}

/// The result of an upload.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum UploadResult {
    Stored,
    NeedsAuth,
}

pub(crate) async fn upload(
    State(app): State<App>,
    client: Client,
    peer: PeerAddr,
    JsonBody(body): JsonBody<Map<String, Value>>,
) -> Result<JsonResponse> {
    let user = client.user.to_string();
    let upload = Upload {
        master: key(&body, Usage::Master, &user)?,
        self_signing: key(&body, Usage::SelfSigning, &user)?,
        user_signing: key(&body, Usage::UserSigning, &user)?,
        user,
    };
    if upload.store(&app, false).await? == UploadResult::NeedsAuth {
        let operation = "POST /keys/device_signing/upload";
        let completed_auth = app.require_user_auth(&client, operation, &body, peer).await?;
        upload.store(&app, true).await?;
        app.finish_auth(&completed_auth);
    }
    empty_object()
}

fn key(
    body: &Map<String, Value>,
    usage: Usage,
    user: &str,
) -> std::result::Result<Option<CrossSigningKey>, Refusal> {
    match body.get(usage.field()) {
        None | Some(Value::Null) => Ok(None),
        Some(value) => {
            let raw = RawJson::of(value).map_err(|error| Refusal::caused_by(&error))?;
            CrossSigningKey::check(&raw, usage, user).map(Some)
        }
    }
}

/// Sets the `unsigned` of a master key, which only the server writes.
fn with_age(mut key: CrossSigningKey, stored: Option<CrossSigningKey>, now: TimestampMs) -> CrossSigningKey {
    let unsigned = stored.and_then(|mut stored| match stored.public_key == key.public_key {
        true => stored.object.remove("unsigned"),
        false => json!({ REPLACED_AT: now }).try_into().ok(),
    });
    key.object.remove("unsigned");
    key.object.extend(unsigned.map(|unsigned| ("unsigned".to_owned(), unsigned)));
    key
}

impl Upload {
    async fn store(&self, app: &App, is_authenticated: bool) -> std::result::Result<UploadResult, Refusal> {
        let (upload, now) = (self.clone(), app.engine().now_ms());
        let decide = move |reader: &Reader<'_>| upload.decide(reader, is_authenticated, now);
        app.engine().decide(Aggregate::User(self.user.clone()), decide).await
    }

    fn keys(&self) -> [(Usage, Option<&CrossSigningKey>); 3] {
        [
            (Usage::Master, self.master.as_ref()),
            (Usage::SelfSigning, self.self_signing.as_ref()),
            (Usage::UserSigning, self.user_signing.as_ref()),
        ]
    }

    fn decide(
        &self,
        reader: &Reader<'_>,
        is_authenticated: bool,
        now: TimestampMs,
    ) -> std::result::Result<(Vec<Fact>, UploadResult), ReadError> {
        let stored_master = CrossSigningKey::stored(reader, &self.user, Usage::Master)?;
        self.check(reader, stored_master.as_ref())?;
        if self.is_stored(reader)? {
            return Ok((Vec::new(), UploadResult::Stored));
        }
        if stored_master.is_some() && !is_authenticated {
            return Ok((Vec::new(), UploadResult::NeedsAuth));
        }
        let raw = |key: &Option<CrossSigningKey>| -> std::result::Result<Option<RawJson>, Refusal> {
            key.as_ref().map(CrossSigningKey::to_raw).transpose()
        };
        let fact = KeysFact::CrossSigningUploaded {
            master: raw(&self.master.clone().map(|key| with_age(key, stored_master, now)))?,
            self_signing: raw(&self.self_signing)?,
            user_signing: raw(&self.user_signing)?,
        };
        Ok((vec![Fact::Keys(fact)], UploadResult::Stored))
    }

    /// Checks that the new or stored master key has signed all keys, and that no device id equals a public key, because
    /// signatures are stored by that name.
    fn check(
        &self,
        reader: &Reader<'_>,
        stored_master: Option<&CrossSigningKey>,
    ) -> std::result::Result<(), ReadError> {
        let master = self.master.as_ref().or(stored_master);
        for (usage, key) in self.keys() {
            let Some(key) = key else { continue };
            if usage != Usage::Master {
                let master = master.ok_or_else(|| Refusal::missing_param("missing master key"))?;
                key.check_signed_by(master, &self.user, usage)?;
            }
            if reader.device(&self.user, &key.public_key)?.is_some() {
                let refusal = Refusal::new(ErrorCode::Forbidden, "a device id equals this public key");
                return Err(refusal.into());
            }
        }
        Ok(())
    }

    fn is_stored(&self, reader: &Reader<'_>) -> std::result::Result<bool, ReadError> {
        for (usage, key) in self.keys() {
            let Some(key) = key else { continue };
            let stored = CrossSigningKey::stored(reader, &self.user, usage)?;
            if !stored.is_some_and(|stored| signed_json::same_content(&stored.object, &key.object)) {
                return Ok(false);
            }
        }
        Ok(true)
    }
}
