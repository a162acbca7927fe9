//! Messages that do not come from the log: those of other apps and websites, and the tests of Matrix clients. They are
//! passed on from memory, without a promise.

use std::net::IpAddr;

use alphorn_engine::{
    budget::Subject,
    push::{Subscription, channel_of, is_app_topic, topic_of_url},
};
use alphorn_http::{Json, Path, PeerAddr, RawBody, Result, parse_json};
use alphorn_model::{ErrorCode, Refusal};
use axum::{
    Extension,
    response::{IntoResponse as _, Response},
};
use http::{HeaderMap, Method, StatusCode, Uri, header};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::server::{
    PushServer,
    message::{Body, Message, MessageId},
    ntfy::unrecognised,
    peers::PeerMessage,
    subscriber::pushers_of,
};

const MESSAGE_BYTES_MAX: usize = 4_096;
const DEVICES_MAX: usize = 10;

/// How long a message waits for its device, in seconds.
const TTL_S_MAX: u64 = 12 * 3_600;

/// What somebody sends to a channel.
struct Publication {
    channel: String,
    subscription: Option<String>,
    body: Body,
    ttl_s: u64,
}

fn check_size(body: &[u8]) -> Result<()> {
    if body.len() > MESSAGE_BYTES_MAX {
        return Err(Refusal::new(
            ErrorCode::TooLarge,
            format!("the message exceeds {MESSAGE_BYTES_MAX} bytes"),
        )
        .into());
    }
    Ok(())
}

fn ttl_s(headers: &HeaderMap) -> u64 {
    headers.get("ttl").and_then(|ttl| ttl.to_str().ok()?.parse().ok()).unwrap_or(TTL_S_MAX).min(TTL_S_MAX)
}

fn text_or_binary(bytes: &[u8]) -> Body {
    str::from_utf8(bytes).map_or_else(|_| Body::binary(bytes), |text| Body::Text(text.to_owned()))
}

async fn publish(server: &PushServer, address: IpAddr, publication: Publication) -> Result<MessageId> {
    let (engine, limits) = (server.engine(), server.app.limits());
    let Publication { channel, subscription, body, ttl_s } = publication;
    limits.check("push sender", Subject::address(address))?;
    // Each website has a limit of its own in a browser.
    limits.check(
        "push topic",
        Subject::User(format!("{channel} {}", subscription.as_deref().unwrap_or_default())),
    )?;
    if !server.settings.other_apps {
        let channels = [channel.clone()];
        let pushers = engine.read_short(move |reader| pushers_of(reader, &channels)).await?;
        if !pushers.iter().any(|pusher| pusher.subscription == subscription) {
            return Err(Refusal::forbidden("this server passes on no messages of other apps").into());
        }
    }
    let (id, time_ms) = (MessageId::random(engine), engine.now_ms());
    let message = Message { id, channel, subscription, time_ms, body, rings: None };
    server.announce(PeerMessage::Published { message, expires_ms: time_ms + ttl_s * 1_000 });
    Ok(id)
}

/// `GET` and `POST /{topic}`. Nobody can publish to an alert topic.
pub(crate) async fn topic(
    Extension(server): Extension<PushServer>,
    address: PeerAddr,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: Result<RawBody>,
) -> Result<Response> {
    let topic = uri.path().strip_prefix('/').filter(|topic| is_app_topic(topic)).ok_or_else(unrecognised)?;
    match method {
        Method::GET => Ok(Json(json!({ "unifiedpush": { "version": 1 } })).into_response()),
        Method::POST | Method::PUT => {
            let (RawBody(body), ttl_s) = (body?, ttl_s(&headers));
            check_size(&body)?;
            let publication = Publication {
                channel: channel_of(topic),
                subscription: None,
                body: text_or_binary(&body),
                ttl_s,
            };
            let id = publish(&server, address.ip(), publication).await?.to_string();
            let event = json!({ "id": id, "time": server.engine().now_ms() / 1_000, "event": "message", "topic": topic });
            Ok(([("ttl", ttl_s.to_string())], Json(event)).into_response())
        }
        _ => Err(unrecognised().with_status(405).into()),
    }
}

/// Accepts a message for a subscription of a browser. Specification: RFC 8030, section 5.
pub(crate) async fn web_push(
    Extension(server): Extension<PushServer>,
    address: PeerAddr,
    Path(token): Path<String>,
    headers: HeaderMap,
    RawBody(body): RawBody,
) -> Result<Response> {
    let subscription = Subscription::open(server.engine(), &token);
    let Subscription { channel, id } =
        subscription.ok_or_else(|| Refusal::not_found("unknown subscription"))?;
    check_size(&body)?;
    if !body.is_empty()
        && headers.get(header::CONTENT_ENCODING).is_none_or(|encoding| encoding != "aes128gcm")
    {
        return Err(Refusal::invalid_param("expected the encoding `aes128gcm`").with_status(415).into());
    }
    let ttl_s = ttl_s(&headers);
    publish(
        &server,
        address.ip(),
        Publication { channel, subscription: Some(id), body: Body::binary(&body), ttl_s },
    )
    .await?;
    Ok((StatusCode::CREATED, [("ttl", ttl_s.to_string())]).into_response())
}

/// Tells apps that their gateway is here. They would use a public one otherwise.
pub(crate) async fn discover_gateway() -> Json<Value> {
    Json(json!({ "unifiedpush": { "gateway": "matrix" } }))
}

#[derive(Deserialize)]
struct GatewayRequest {
    notification: GatewayNotification,
}

#[derive(Deserialize)]
struct GatewayNotification {
    devices: Vec<GatewayDevice>,
}

#[derive(Deserialize)]
struct GatewayDevice {
    pushkey: String,
}

/// Accepts the notifications of other homeservers, and the tests of apps. Specification: Push Gateway API.
pub(crate) async fn gateway(
    Extension(server): Extension<PushServer>,
    address: PeerAddr,
    RawBody(body): RawBody,
) -> Result<Json<Value>> {
    check_size(&body)?;
    let devices = parse_json::<GatewayRequest>(&body)?.notification.devices;
    if devices.len() > DEVICES_MAX {
        return Err(Refusal::invalid_param(format!("expected at most {DEVICES_MAX} devices")).into());
    }
    let mut rejected = Vec::new();
    for GatewayDevice { pushkey } in &devices {
        let Some((_, topic)) = topic_of_url(pushkey) else {
            rejected.push(pushkey);
            continue;
        };
        let (channel, body) = (channel_of(topic), text_or_binary(&body));
        publish(&server, address.ip(), Publication { channel, subscription: None, body, ttl_s: TTL_S_MAX })
            .await?;
    }
    Ok(Json(json!({ "rejected": rejected })))
}
