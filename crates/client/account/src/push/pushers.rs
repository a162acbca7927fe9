//! `GET /_matrix/client/v3/pushers` and `POST /_matrix/client/v3/pushers/set`.
//! Specification: "Push Notifications"; MSC4076; MSC4174.

use alphorn_engine::{
    Engine, ReadError,
    push::{self, AUTH_PURPOSE, WEB_PUSH, channel_of},
};
use alphorn_http::{App, Client, JsonBody, JsonResponse, NonGuestClient, Result, empty_object};
use alphorn_model::{Aggregate, ErrorCode, Fact, RawJson, Refusal, fact::AccountFact};
use alphorn_store::Reader;
use axum::extract::State;
use http::{HeaderMap, StatusCode, Uri};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::{own_addresses::OwnAddresses, web_push};

/// The maximum number of pushers of one user.
const PUSHERS_MAX: usize = 100;

/// The maximum length of a push key in bytes.
const PUSHKEY_BYTES_MAX: usize = 512;

/// The maximum length of an application id in characters.
const APP_ID_CHARS_MAX: usize = 64;

/// The maximum size of a pusher in bytes.
const PUSHER_BYTES_MAX: usize = 16_384;

/// Lower limits for pushers that lead to this server's push server, because one follower serves all of them.
const LOCAL_PUSHER_BYTES_MAX: usize = 2_048;
const LOCAL_PUSHERS_MAX: usize = 20;

/// The maximum number of pushers of one topic, or of one subscription of a browser.
const PUSHERS_PER_ADDRESS_MAX: usize = 8;

/// The pushers of a channel that are examined for that limit.
const CHANNEL_PUSHERS_MAX: usize = 200;

/// The path at which push gateways accept notifications. Specification: Push Gateway API.
const GATEWAY_PATH: &str = "/_matrix/push/v1/notify";

/// Lists the user's pushers.
pub(super) async fn get(State(app): State<App>, NonGuestClient(client): NonGuestClient) -> Result {
    let name = client.user.to_string();
    let pushers = app.engine().read(move |reader| Ok(reader.pushers(&name)?)).await?;
    let pushers: Vec<_> =
        pushers.into_iter().map(|(_, _, pusher, _)| for_client(app.engine(), &pusher)).collect();
    JsonResponse::from_value(&json!({ "pushers": pushers }))
}

/// Returns a pusher as its client has set it.
fn for_client(engine: &Engine, stored: &RawJson) -> Map<String, Value> {
    let mut pusher: Map<String, Value> = serde_json::from_str(stored.get()).unwrap_or_default();
    pusher.retain(|key, _| !key.starts_with("io.alphorn."));
    if pusher.get("kind").is_some_and(|kind| kind == WEB_PUSH)
        && let Some(Value::String(auth)) = pusher.get_mut("data").and_then(|data| data.get_mut("auth"))
    {
        let opened = engine.signer().secrets().open(AUTH_PURPOSE, auth).unwrap_or_default();
        *auth = String::from_utf8_lossy(&opened).into_owned();
    }
    pusher
}

#[derive(Deserialize)]
pub(super) struct Body {
    pushkey: String,
    app_id: String,
    /// `null` removes the pusher. Unlike other optional fields, this one must not be missing.
    #[serde(deserialize_with = "Option::deserialize")]
    kind: Option<String>,
    app_display_name: Option<String>,
    device_display_name: Option<String>,
    profile_tag: Option<String>,
    lang: Option<String>,
    data: Option<Map<String, Value>>,
    append: Option<bool>,
    #[serde(rename = "org.matrix.msc4076.disable_badge_count")]
    unstable_disable_badge_count: Option<bool>,
    disable_badge_count: Option<bool>,
}

/// A pusher as it is stored.
#[derive(Serialize)]
struct Pusher<'a> {
    pushkey: &'a str,
    app_id: &'a str,
    kind: &'a str,
    app_display_name: &'a str,
    device_display_name: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    profile_tag: Option<&'a str>,
    lang: &'a str,
    data: Map<String, Value>,
    #[serde(rename = "org.matrix.msc4076.disable_badge_count", skip_serializing_if = "Option::is_none")]
    disable_badge_count: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    activated: Option<bool>,
    /// Set if the device connects to this server's push server. All nodes then agree on who notifies it.
    #[serde(rename = "io.alphorn.channel", skip_serializing_if = "Option::is_none")]
    channel: Option<String>,
    #[serde(rename = "io.alphorn.subscription", skip_serializing_if = "Option::is_none")]
    subscription: Option<String>,
}

/// Sets or removes a pusher.
pub(super) async fn set(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    headers: HeaderMap,
    uri: Uri,
    JsonBody(body): JsonBody<Body>,
) -> Result<(StatusCode, JsonResponse)> {
    if body.pushkey.len() > PUSHKEY_BYTES_MAX || body.app_id.chars().count() > APP_ID_CHARS_MAX {
        return Err(Refusal::invalid_param("`pushkey` or `app_id` is too long").into());
    }
    let (mut status, mut address) = (StatusCode::OK, None);
    let fact = match parse_pusher(&app, &OwnAddresses::new(&app, &headers, &uri), &body)? {
        None => AccountFact::PusherRemoved { app_id: body.app_id.clone(), pushkey: body.pushkey.clone() },
        Some(mut pusher) => {
            if pusher.kind == WEB_PUSH {
                let is_active =
                    web_push::is_active(&app, &client, &body.app_id, &body.pushkey, &pusher.data).await?;
                pusher.activated = Some(is_active);
                status = if is_active { StatusCode::OK } else { StatusCode::CREATED };
            }
            address = pusher.channel.clone().map(|channel| (channel, pusher.subscription.clone()));
            let bytes_max = if address.is_some() { LOCAL_PUSHER_BYTES_MAX } else { PUSHER_BYTES_MAX };
            let pusher =
                RawJson::of(&pusher).map_err(|_| Refusal::bad_json("the pusher cannot be stored"))?;
            if pusher.get().len() > bytes_max {
                let message = format!("the pusher exceeds {bytes_max} bytes");
                return Err(Refusal::new(ErrorCode::TooLarge, message).into());
            }
            if body.append != Some(true) {
                remove_from_other_users(&app, &client, &body).await?;
            }
            AccountFact::PusherSet {
                app_id: body.app_id.clone(),
                pushkey: body.pushkey.clone(),
                pusher,
                device: client.device.clone(),
            }
        }
    };
    let name = client.user.to_string();
    app.engine()
        .decide(Aggregate::User(name.clone()), move |reader| {
            let pushers = reader.pushers(&name)?;
            let exists = pushers.iter().any(|(app, key, ..)| *app == body.app_id && *key == body.pushkey);
            match &fact {
                AccountFact::PusherRemoved { .. } if !exists => return Ok((Vec::new(), ())),
                AccountFact::PusherSet { .. } if !exists && pushers.len() >= PUSHERS_MAX => {
                    let message = format!("the account already has {PUSHERS_MAX} pushers");
                    return Err(Refusal::new(ErrorCode::ResourceLimitExceeded, message).into());
                }
                _ => {}
            }
            if let Some((channel, subscription)) = &address {
                check_local_limits(reader, &name, &body, channel, subscription.as_deref())?;
            }
            Ok((vec![Fact::Account(fact.clone())], ()))
        })
        .await?;
    Ok((status, empty_object()?))
}

/// Refuses a pusher that leads to this server's push server, if its account or its address has too many of them.
fn check_local_limits(
    reader: &Reader<'_>,
    user: &str,
    body: &Body,
    channel: &str,
    subscription: Option<&str>,
) -> Result<(), ReadError> {
    let is_other = |other: &push::Pusher| {
        other.user != user || other.app_id != body.app_id || other.pushkey != body.pushkey
    };
    let own = push::Pusher::of_user(reader, user)?.into_iter().filter(is_other);
    let neighbours = reader
        .pushers_of_channel(channel, CHANNEL_PUSHERS_MAX)?
        .into_iter()
        .filter_map(push::Pusher::parse)
        .filter(is_other);
    let message = if own.filter(|other| other.channel.is_some()).count() >= LOCAL_PUSHERS_MAX {
        format!("the account already has {LOCAL_PUSHERS_MAX} pushers that lead to this server")
    } else if neighbours.filter(|other| other.subscription.as_deref() == subscription).count()
        >= PUSHERS_PER_ADDRESS_MAX
    {
        format!("this address already has {PUSHERS_PER_ADDRESS_MAX} pushers")
    } else {
        return Ok(());
    };
    Err(Refusal::new(ErrorCode::ResourceLimitExceeded, message).into())
}

/// Returns the requested pusher, or `None` if it is to be removed.
fn parse_pusher<'a>(app: &App, own: &OwnAddresses, body: &'a Body) -> Result<Option<Pusher<'a>>> {
    let Some(kind) = body.kind.as_deref() else { return Ok(None) };
    let mut data = body.data.clone().ok_or_else(|| Refusal::missing_param("missing field `data`"))?;
    let (channel, subscription) = match kind {
        "http" => {
            check_gateway(&data)?;
            (own.topic(&body.pushkey).map(channel_of), None)
        }
        WEB_PUSH => web_push::prepare(app, own, &body.pushkey, &mut data)?,
        _ => {
            let message = format!("only pushers of kind `http` and `{WEB_PUSH}` are supported");
            return Err(Refusal::invalid_param(message).into());
        }
    };
    Ok(Some(Pusher {
        pushkey: &body.pushkey,
        app_id: &body.app_id,
        kind,
        app_display_name: required(&body.app_display_name, "app_display_name")?,
        device_display_name: required(&body.device_display_name, "device_display_name")?,
        profile_tag: body.profile_tag.as_deref(),
        lang: required(&body.lang, "lang")?,
        data,
        disable_badge_count: body.disable_badge_count.or(body.unstable_disable_badge_count),
        activated: None,
        channel,
        subscription,
    }))
}

fn required<'a>(value: &'a Option<String>, name: &str) -> Result<&'a str> {
    value.as_deref().ok_or_else(|| Refusal::missing_param(format!("missing field `{name}`")).into())
}

/// Refuses URLs that cannot belong to a push gateway. Private networks may have gateways without TLS.
fn check_gateway(data: &Map<String, Value>) -> Result<()> {
    let url = match data.get("url") {
        Some(Value::String(url)) => url,
        Some(_) => return Err(Refusal::bad_json("`data.url` must be a string").into()),
        None => return Err(Refusal::missing_param("missing field `data.url`").into()),
    };
    let is_gateway = url.parse::<Uri>().is_ok_and(|uri| {
        matches!(uri.scheme_str(), Some("http" | "https"))
            && uri.host().is_some()
            && uri.path() == GATEWAY_PATH
    });
    if !is_gateway {
        let message = format!("`data.url` must be a URL with the path {GATEWAY_PATH}");
        return Err(Refusal::invalid_param(message).into());
    }
    Ok(())
}

/// Removes the same pusher from other users: a device that changes hands must not display its previous owner's
/// notifications.
async fn remove_from_other_users(app: &App, client: &Client, body: &Body) -> Result<()> {
    let (app_id, pushkey) = (body.app_id.clone(), body.pushkey.clone());
    let owners = app.engine().read(move |reader| Ok(reader.pusher_owners(&app_id, &pushkey)?)).await?;
    for owner in owners.into_iter().filter(|owner| client.user != owner.as_str()) {
        let fact = AccountFact::PusherRemoved { app_id: body.app_id.clone(), pushkey: body.pushkey.clone() };
        app.engine().append_facts(Aggregate::User(owner), vec![Fact::Account(fact)]).await?;
    }
    Ok(())
}
