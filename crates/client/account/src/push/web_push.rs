//! Pushers for Web Push, and `POST /pushers/ack`, which activates them. Specification: MSC4174.

use alphorn_engine::push::{
    ACTIVATION_MS_MAX, AUTH_PURPOSE, ENDPOINT_PATH, Pusher, PusherKind, Subscription, WebPushKeys,
    activation_token, channel_of, is_listed_service,
};
use alphorn_http::{App, Client, JsonBody, NonGuestClient, Result, empty_object};
use alphorn_model::{Aggregate, ErrorCode, Fact, RawJson, Refusal, fact::AccountFact};
use axum::extract::State;
use serde::Deserialize;
use serde_json::{Map, Value};
use subtle::ConstantTimeEq as _;

use super::own_addresses::OwnAddresses;

/// Checks the data of a pusher, and seals its secret. If the URL leads to this server, it returns the channel, and the
/// subscription of a browser.
pub(super) fn prepare(
    app: &App,
    own: &OwnAddresses,
    pushkey: &str,
    data: &mut Map<String, Value>,
) -> Result<(Option<String>, Option<String>)> {
    let text = |name: &str| {
        let value = data.get(name).and_then(Value::as_str);
        value.ok_or_else(|| Refusal::missing_param(format!("missing string `data.{name}`")))
    };
    let (engine, url, auth) = (app.engine(), text("url")?, text("auth")?);
    if WebPushKeys::parse(pushkey, auth).is_none() {
        return Err(Refusal::invalid_param("`pushkey` must be a P-256 key, and `data.auth` 16 bytes").into());
    }
    let subscription = url.split_once(ENDPOINT_PATH).and_then(|(_, token)| Subscription::open(engine, token));
    let route = match (subscription, own.topic(url)) {
        (Some(Subscription { channel, id }), _) => (Some(channel), Some(id)),
        (None, Some(topic)) => (Some(channel_of(topic)), None),
        (None, None) if is_listed_service(url, &app.config().web_push_services) => (None, None),
        (None, None) => {
            return Err(Refusal::forbidden(
                "`data.url` must be an https URL of a service in `push.services`",
            )
            .into());
        }
    };
    let sealed = engine.signer().secrets().seal(AUTH_PURPOSE, auth.as_bytes(), engine.entropy());
    data.insert("auth".to_owned(), sealed.into());
    Ok(route)
}

/// Returns true if the user has already activated a pusher with this URL and secret.
pub(super) async fn is_active(
    app: &App,
    client: &Client,
    app_id: &str,
    pushkey: &str,
    data: &Map<String, Value>,
) -> Result<bool> {
    let user = client.user.to_string();
    let pushers = app.engine().read(move |reader| Pusher::of_user(reader, &user)).await?;
    let auth = |data: &Map<String, Value>| {
        app.engine().signer().secrets().open(AUTH_PURPOSE, data.get("auth")?.as_str()?)
    };
    Ok(pushers.iter().any(|pusher| {
        pusher.activated
            && pusher.app_id == app_id
            && pusher.pushkey == pushkey
            && pusher.data.get("url") == data.get("url")
            && auth(&pusher.data) == auth(data)
    }))
}

#[derive(Deserialize)]
pub(super) struct Body {
    app_id: String,
    ack_token: String,
}

/// Activates the pusher that has received a token.
pub(super) async fn activate(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    JsonBody(body): JsonBody<Body>,
) -> Result {
    let (engine, user) = (app.engine().clone(), client.user.to_string());
    let decision = app.engine().decide(Aggregate::User(user.clone()), move |reader| {
        let mut pushers = reader
            .pushers_of_user(&user)?
            .into_iter()
            .filter_map(|stored| {
                let pusher = Pusher::parse(stored.clone())?;
                (pusher.kind == PusherKind::WebPush && pusher.app_id == body.app_id)
                    .then_some((pusher, stored.pusher))
            })
            .peekable();
        pushers.peek().ok_or_else(|| Refusal::not_found("no pusher has this `app_id`"))?;
        let found = pushers.find(|(pusher, _)| {
            activation_token(&engine, pusher).as_bytes().ct_eq(body.ack_token.as_bytes()).into()
        });
        let (pusher, stored) =
            found.ok_or_else(|| Refusal::new(ErrorCode::UnknownActivationToken, "unknown token"))?;
        if engine.now_ms() > pusher.set_at_ms(reader)?.saturating_add(ACTIVATION_MS_MAX) {
            return Err(Refusal::new(ErrorCode::ExpiredActivationToken, "the token has expired").into());
        }
        let mut definition: Map<String, Value> = serde_json::from_str(stored.get()).unwrap_or_default();
        definition.insert("activated".to_owned(), true.into());
        let Pusher { app_id, pushkey, device, .. } = pusher;
        let pusher = RawJson::of(&definition).map_err(|error| Refusal::caused_by(&error))?;
        Ok((vec![Fact::Account(AccountFact::PusherSet { app_id, pushkey, pusher, device })], ()))
    });
    decision.await?;
    empty_object()
}
