//! The API below `/_alphorn/v1/push`, for the page "Does this device ring?" and for administrators.

use std::time::Duration;

use alphorn_engine::{
    budget::{Caller, Subject},
    push::Pusher,
};
use alphorn_http::{
    App, Json, JsonBody, NonGuestClient, OptionalJsonBody, Query, Result,
    openapi::{Document, Empty, OperationInfo, OperationTypes},
};
use alphorn_model::{Refusal, alert::Language};
use axum::{
    Extension, Router,
    routing::{get, post},
};
use http::{HeaderMap, Method, Uri};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::server::{
    PushServer, alert_topic,
    reachability::{self, Device, Unreachable},
    status::status_key,
};

const BASE: &str = "/_alphorn/v1/push";
const RECEIPT_PURPOSE: &str = "push receipt";
const TEST_DELAY_S_MAX: u8 = 30;

pub(crate) fn routes() -> Router<App> {
    let document = document();
    Router::new()
        .route(&format!("{BASE}/openapi.json"), get(move || std::future::ready(Json(document.clone()))))
        .route(&format!("{BASE}/devices"), get(devices))
        .route(&format!("{BASE}/test"), post(test))
        .route(&format!("{BASE}/confirm"), post(confirm))
        .route(&format!("{BASE}/receipt-token"), post(create_receipt_token))
        .route(&format!("{BASE}/alert-topic"), post(create_topic).delete(remove_topic))
        .route(&format!("{BASE}/unreachable"), get(unreachable))
}

fn document() -> Value {
    let mut document = Document::default();
    let mut add = |method: Method, path: &str, (id, summary), types: OperationTypes| {
        document.add(&method, &format!("{BASE}{path}"), OperationInfo { id, summary }, &types);
    };
    let empty = || OperationTypes::of::<Empty, Empty, Empty>(true);
    let about = ("push.listDevices", "Returns your devices that receive notifications.");
    add(Method::GET, "/devices", about, OperationTypes::of::<Empty, Empty, Devices>(true));
    let about = ("push.sendTest", "Sends you a message that rings like an urgent alert.");
    add(Method::POST, "/test", about, OperationTypes::of::<Empty, Test, Empty>(true));
    let about =
        ("push.createReceiptToken", "Returns the token with which this device confirms notifications.");
    add(Method::POST, "/receipt-token", about, OperationTypes::of::<Empty, Empty, ReceiptToken>(true));
    let about = ("push.confirm", "Confirms that a device has displayed a notification.");
    add(Method::POST, "/confirm", about, OperationTypes::of::<Empty, Confirmation, Empty>(false));
    let about = ("push.createAlertTopic", "Creates your topic for loud alerts, and ends the previous one.");
    add(Method::POST, "/alert-topic", about, OperationTypes::of::<Empty, Empty, AlertTopic>(true));
    add(
        Method::DELETE,
        "/alert-topic",
        ("push.removeAlertTopic", "Ends your topic for loud alerts."),
        empty(),
    );
    let about =
        ("push.listUnreachable", "Returns the people without a connected device. Only for administrators.");
    add(Method::GET, "/unreachable", about, OperationTypes::of::<Page, Empty, Unreachable>(true));
    document.finish(
        "Alphorn push API",
        "Shows and tests which devices ring. See docs/alerts/make-devices-ring.md.",
    )
}

/// Your devices.
#[derive(Serialize, JsonSchema)]
struct Devices {
    /// The address that is entered in the ntfy app as its default server.
    server_url: String,
    devices: Vec<Device>,
}

async fn devices(
    Extension(server): Extension<PushServer>,
    NonGuestClient(client): NonGuestClient,
    headers: HeaderMap,
    uri: Uri,
) -> Result<Json<Devices>> {
    server.app.limits().check("push status", Subject::User(client.user.to_string()))?;
    let devices = reachability::devices(&server, &client).await?;
    Ok(Json(Devices { server_url: server.base_url(&headers, &uri), devices }))
}

/// A test.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
struct Test {
    /// The time to lock the phone, at most 30.
    delay_seconds: u8,
    language: Language,
}

async fn test(
    Extension(server): Extension<PushServer>,
    NonGuestClient(client): NonGuestClient,
    OptionalJsonBody(Test { delay_seconds, language }): OptionalJsonBody<Test>,
) -> Result<Json<Empty>> {
    if delay_seconds > TEST_DELAY_S_MAX {
        return Err(Refusal::invalid_param(format!("`delay_seconds` exceeds {TEST_DELAY_S_MAX}")).into());
    }
    server.app.limits().check("push test", Subject::User(client.user.to_string()))?;
    // A phone that is locked closes the connection of this request.
    tokio::spawn(async move {
        tokio::time::sleep(Duration::from_secs(delay_seconds.into())).await;
        if let Err(error) = server.alerts.send_test(client.user.as_str(), language).await {
            tracing::warn!(%error, "could not send a test notification");
        }
    });
    Ok(Json(Empty {}))
}

/// A secret for a service worker, which cannot refresh access tokens. It works while the device has a pusher.
#[derive(Serialize, JsonSchema)]
struct ReceiptToken {
    token: String,
}

async fn create_receipt_token(
    Extension(server): Extension<PushServer>,
    NonGuestClient(client): NonGuestClient,
) -> Result<Json<ReceiptToken>> {
    let (engine, owner) = (server.engine(), format!("{} {}", client.user, client.device));
    let token = engine.signer().secrets().seal(RECEIPT_PURPOSE, owner.as_bytes(), engine.entropy());
    Ok(Json(ReceiptToken { token }))
}

/// A notification that a device has displayed.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Confirmation {
    /// The receipt token of the device.
    token: String,
    /// The alert that the notification was about.
    alert_id: Option<String>,
}

async fn confirm(
    Extension(server): Extension<PushServer>,
    JsonBody(Confirmation { token, alert_id }): JsonBody<Confirmation>,
) -> Result<Json<Empty>> {
    let (engine, unknown) = (server.engine(), || Refusal::not_found("this token is no longer valid"));
    let opened = engine.signer().secrets().open(RECEIPT_PURPOSE, &token);
    let owner = opened.and_then(|bytes| String::from_utf8(bytes.to_vec()).ok()).ok_or_else(unknown)?;
    let (user, device) = owner.split_once(' ').ok_or_else(unknown)?;
    // A genuine token does not share the budgets of unauthenticated clients, which strangers can use up.
    Caller::identify(user);
    server.app.limits().check("push receipt", Subject::User(user.to_owned()))?;
    let name = user.to_owned();
    let mut pushers = engine.read(move |reader| Pusher::of_user(reader, &name)).await?;
    pushers.retain(|pusher| pusher.device == device);
    if pushers.is_empty() {
        return Err(unknown().into());
    }
    for pusher in &pushers {
        server.statuses.change(&status_key(pusher), |status| status.confirmed_ms = Some(engine.now_ms()));
    }
    if let Some(alert) = alert_id {
        server.alerts.confirm_receipt(&alert, user).await?;
    }
    Ok(Json(Empty {}))
}

/// A topic for loud alerts. It is a secret, and is shown only once.
#[derive(Serialize, JsonSchema)]
struct AlertTopic {
    topic: String,
    /// The link that subscribes the ntfy app to it.
    link: String,
}

async fn create_topic(
    Extension(server): Extension<PushServer>,
    NonGuestClient(client): NonGuestClient,
    headers: HeaderMap,
    uri: Uri,
) -> Result<Json<AlertTopic>> {
    server.app.limits().check("push test", Subject::User(client.user.to_string()))?;
    let (topic, base_url) =
        (alert_topic::create(server.engine(), &client).await?, server.base_url(&headers, &uri));
    let link = match base_url.strip_prefix("http://") {
        Some(address) => format!("ntfy://{address}/{topic}?secure=false"),
        None => format!("ntfy://{}/{topic}", base_url.trim_start_matches("https://")),
    };
    Ok(Json(AlertTopic { topic, link }))
}

async fn remove_topic(
    Extension(server): Extension<PushServer>,
    NonGuestClient(client): NonGuestClient,
) -> Result<Json<Empty>> {
    alert_topic::remove(server.engine(), &client).await?;
    Ok(Json(Empty {}))
}

#[derive(Deserialize, JsonSchema)]
struct Page {
    /// The value of `next` in the previous part.
    #[serde(default)]
    from: String,
}

async fn unreachable(
    Extension(server): Extension<PushServer>,
    NonGuestClient(client): NonGuestClient,
    Query(page): Query<Page>,
) -> Result<Json<Unreachable>> {
    client.require_admin()?;
    Ok(Json(reachability::unreachable(&server, page.from).await?))
}
