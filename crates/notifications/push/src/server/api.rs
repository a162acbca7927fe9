//! The API below `/_alphorn/v1/push`, for the page "How I am reached" and for administrators.

use std::time::Duration;

use alphorn_engine::{
    budget::{Caller, Subject},
    push::Pusher,
};
use alphorn_http::{
    ApiBuilder, App, Callers, Json, JsonBody, NonGuestClient, OptionalJsonBody, Query, Result,
    openapi::{Empty, OperationTypes},
};
use alphorn_model::{Refusal, alert::Language};
use axum::{Extension, Router};
use http::{HeaderMap, Method, Uri};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::server::{
    PushServer, alert_topic,
    reachability::{self, Device, Unreachable},
    status::status_key,
};

const BASE: &str = "/_alphorn/v1/push";
const RECEIPT_PURPOSE: &str = "push receipt";
const TEST_DELAY_S_MAX: u8 = 30;

pub(crate) fn routes() -> Router<App> {
    ApiBuilder::new(BASE)
        .on_raw(
            (Method::GET, "/devices"),
            Callers::Accounts,
            ("push.listDevices", "Returns your devices that receive notifications."),
            &OperationTypes::of::<Empty, Empty, Devices>(),
            devices,
        )
        .on_raw(
            (Method::POST, "/test"),
            Callers::Accounts,
            ("push.sendTest", "Sends you a message that rings like an urgent alert."),
            &OperationTypes::of::<Empty, Test, Empty>(),
            test,
        )
        .on_raw(
            (Method::POST, "/receipt-token"),
            Callers::Accounts,
            ("push.createReceiptToken", "Returns the token with which this device confirms notifications."),
            &OperationTypes::of::<Empty, Empty, ReceiptToken>(),
            create_receipt_token,
        )
        .on_raw(
            (Method::POST, "/confirm"),
            Callers::Secret("the receipt token of a device"),
            ("push.confirm", "Confirms that a device has displayed a notification."),
            &OperationTypes::of::<Empty, Confirmation, Empty>(),
            confirm,
        )
        .on_raw(
            (Method::POST, "/alert-topic"),
            Callers::Staff,
            ("push.createAlertTopic", "Creates your topic for loud alerts, and ends the previous one."),
            &OperationTypes::of::<Empty, Empty, AlertTopic>(),
            create_topic,
        )
        .on_raw(
            (Method::DELETE, "/alert-topic"),
            Callers::Staff,
            ("push.removeAlertTopic", "Ends your topic for loud alerts."),
            &OperationTypes::of::<Empty, Empty, Empty>(),
            remove_topic,
        )
        .on_raw(
            (Method::GET, "/unreachable"),
            Callers::ADMINISTRATORS,
            (
                "push.listUnreachable",
                "Returns the people without a connected device. Only for administrators.",
            ),
            &OperationTypes::of::<Page, Empty, Unreachable>(),
            unreachable,
        )
        .finish(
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
