//! `POST /_alphorn/v1/hooks/{secret}`: another system posts a message. The response follows when that is durable.

use alphorn_egress::hmac_sha256;
use alphorn_engine::{
    budget::{Caller, Subject},
    token_hash,
};
use alphorn_http::{ApiError, App, Path, RawBody, Result};
use alphorn_model::{ErrorCode, Refusal, hook::HookKind};
use alphorn_payloads::{FIELDS_KEY, Format, Payload, is_compressed, parse_request, show_fields};
use alphorn_store::StoredHook;
use axum::{
    extract::FromRequestParts,
    response::{IntoResponse as _, Response},
};
use http::{HeaderMap, StatusCode, request::Parts};
use serde_json::json;
use subtle::ConstantTimeEq as _;

use crate::{
    groups,
    listing::{Obstacle, obstacle},
    service::{Hooks, ID_CHARS, parse_room},
};

/// Larger bodies take so long to parse that other requests would wait for a thread.
const LARGE_BODY_BYTES: usize = 16 << 10;

/// The headers with which senders mark a retry.
const DELIVERY_HEADERS: [&str; 5] = [
    "idempotency-key",
    "webhook-id",
    "x-github-delivery",
    "x-atlassian-webhook-identifier",
    "x-gitlab-event-uuid",
];

/// The hook whose secret is in the path. From here on, the request uses the budgets of the owner's hooks.
pub(crate) struct CalledHook {
    hooks: Hooks,
    token: String,
}

/// The secret starts with the id of its hook. An unknown id cannot be told from a wrong secret.
async fn find(hooks: &Hooks, token: &str) -> Result<(StoredHook, Option<Obstacle>), Refusal> {
    let (service, id, hash) =
        (hooks.clone(), token.get(..ID_CHARS).unwrap_or_default().to_owned(), token_hash(token));
    let read = hooks.engine().read(move |reader| {
        let stored = reader.hook(&id)?.filter(|stored| {
            stored.hook.settings.kind == HookKind::Incoming
                && service.keys(&stored.hook).iter().any(|key| key.token_hash == hash)
        });
        let stored = stored.ok_or_else(|| Refusal::not_found("unknown hook"))?;
        let obstacle = obstacle(&service, reader, &stored)?;
        Ok((stored, obstacle))
    });
    read.await
}

fn charge_stranger(hooks: &Hooks) -> Result<(), Refusal> {
    let subject =
        Caller::current().map_or(Subject::Unauthenticated, |caller| Subject::Address(caller.network()));
    hooks.app.limits().check("unknown hook", subject).map_err(|error| error.0)
}

impl FromRequestParts<App> for CalledHook {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self> {
        let Path(token) = Path::<String>::from_request_parts(parts, app).await?;
        // `routes` adds a layer that sets it.
        let hooks: Hooks = parts.extensions.get().cloned().ok_or_else(|| Refusal::internal())?;
        let (stored, _) = match find(&hooks, &token).await {
            // Senders do not retry after this refusal, and another node may have created the hook a moment ago.
            Err(refusal) if refusal.code == ErrorCode::NotFound => {
                charge_stranger(&hooks)?;
                app.engine().read_barrier().await?;
                find(&hooks, &token).await?
            }
            found => found?,
        };
        Caller::identify(&format!("hooks of {}", stored.hook.owner));
        Ok(Self { hooks, token })
    }
}

/// Checks the signature or token if the hook requires one. Returns what identifies the delivery.
fn authenticate(
    hooks: &Hooks,
    stored: &StoredHook,
    headers: &HeaderMap,
    body: &[u8],
) -> Result<Option<String>, Refusal> {
    let has = |name: &str, expected: &str| {
        headers.get(name).is_some_and(|found| found.as_bytes().ct_eq(expected.as_bytes()).into())
    };
    let id = DELIVERY_HEADERS
        .iter()
        .find_map(|name| headers.get(*name)?.to_str().ok().filter(|id| !id.is_empty()));
    let id = id.map(|id| format!("delivery {id}"));
    if !stored.hook.settings.signed {
        return Ok(id);
    }
    for key in hooks.keys(&stored.hook) {
        let secret = hooks.secret_text(key);
        let signature = format!("sha256={}", hex::encode(hmac_sha256(secret.as_bytes(), body)));
        if has("x-hub-signature-256", &signature) || has("x-hub-signature", &signature) {
            // The signature does not cover the delivery id, so a replay could have any.
            return Ok(Some(hex::encode(hmac_sha256(b"delivery", body))));
        }
        if has("x-gitlab-token", &secret) {
            return Ok(id);
        }
    }
    charge_stranger(hooks)?;
    Err(Refusal::forbidden("the signature or token is missing or wrong"))
}

/// Posts what a request says. Returns its format, and the message if that is an example.
async fn post(
    hooks: &Hooks,
    (stored, obstacle): (&StoredHook, Option<Obstacle>),
    headers: &HeaderMap,
    body: &[u8],
) -> Result<(Format, Option<String>), Refusal> {
    let settings = &stored.hook.settings;
    let parse = || -> Result<_, Refusal> {
        // Forged requests do not use up the limit of the hook.
        let delivery = authenticate(hooks, stored, headers, body)?;
        hooks.check_hook_rate(stored, body)?;
        Ok((delivery, parse_request(headers, body, &settings.template)?))
    };
    let (delivery, (format, payload)) = if body.len() <= LARGE_BODY_BYTES && !is_compressed(body) {
        parse()?
    } else {
        let _turn = hooks.engine().wait_for_body_turn().await?;
        tokio::task::block_in_place(parse)?
    };
    match obstacle {
        None => {}
        Some(Obstacle::Encrypted) => {
            return Err(Refusal::forbidden(
                "the room is encrypted, and nobody has accepted unencrypted messages",
            ));
        }
        Some(Obstacle::OwnerLeft) => {
            return Err(Refusal::forbidden("the hook has stopped until another moderator takes it over"));
        }
        Some(Obstacle::Removed) => return Err(Refusal::forbidden("the hook was removed from its room")),
    }
    let (user, room, once) = (hooks.user(&stored.id)?, parse_room(&stored.hook.room)?, delivery.as_deref());
    match payload {
        Payload::Nothing => {}
        Payload::Message(text) => {
            hooks.send(&user, &room, once, &text.content(settings.mention_room)).await?;
        }
        Payload::Group { key, alerts, text, is_resolved } => {
            groups::show(hooks, stored, &key, &alerts, &text, is_resolved).await?;
        }
        Payload::Fields(fields) => {
            let mut content = show_fields(&fields).content(false);
            content[FIELDS_KEY] = json!(fields);
            return Ok((format, Some(hooks.send(&user, &room, once, &content).await?.to_string())));
        }
    }
    Ok((format, None))
}

/// Senders expect exactly the responses of Slack and Teams.
pub(crate) async fn receive(
    CalledHook { hooks, token }: CalledHook,
    headers: HeaderMap,
    RawBody(body): RawBody,
) -> Result<Response> {
    // Another node may have replaced the secret, or encrypted the room.
    hooks.engine().read_barrier().await?;
    let (stored, obstacle) = find(&hooks, &token).await?;
    match Box::pin(post(&hooks, (&stored, obstacle), &headers, &body)).await {
        Ok((format, example)) => {
            hooks.record_use(&stored, None, example).await;
            Ok(match format {
                Format::MessageCard => "1".into_response(),
                Format::AdaptiveCard => StatusCode::ACCEPTED.into_response(),
                Format::Other => "ok".into_response(),
            })
        }
        Err(refusal) => {
            if refusal.code != ErrorCode::WritesUnavailable {
                hooks.record_use(&stored, Some(&refusal.message), None).await;
            }
            Err(refusal.into())
        }
    }
}
