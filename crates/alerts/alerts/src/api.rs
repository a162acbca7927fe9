//! The API under `/_alphorn/v1/alerts`. Routes and the OpenAPI document are built from the same table.

mod audiences;
mod boards;
mod channels;
mod desktop_calls;
mod desktops;
mod folder;
mod inbox;
mod lifecycle;
pub mod meetings;
mod phone_system;
mod places;
mod readiness;
pub mod request;
mod role_holders;
mod speech;
mod templates;

use alphorn_alert_channels::{sms::report::CALLBACK_PATH, voice};
use alphorn_http::{ApiBuilder, App, Json};
use axum::{Extension, Router, routing::get};
use serde_json::{Value, json};

use self::request::BASE;
use crate::{link, link_page, part::Parts, service::Alerts, sms::callback};

const BODY_BYTES_MAX: usize = 64 << 10;

fn api(parts: &Parts) -> ApiBuilder {
    let areas = [
        lifecycle::add,
        boards::add,
        inbox::add,
        templates::add,
        speech::add,
        audiences::add,
        role_holders::add,
        channels::add,
        phone_system::add,
        desktops::add,
        desktop_calls::add,
        places::add,
        folder::add,
        readiness::add,
        meetings::add,
    ];
    let api =
        areas.into_iter().fold(ApiBuilder::new(BASE).with_body_limit(BODY_BYTES_MAX), |api, add| add(api));
    parts.iter().fold(api, |api, part| part.add_routes(api))
}

/// Returns the routes of this package and its parts.
pub fn routes(alerts: Alerts, parts: &Parts) -> Router<App> {
    let document = document(parts);
    api(parts)
        .router
        .route(&format!("{BASE}/openapi.json"), get(move || std::future::ready(Json(document.clone()))))
        .route(&format!("{BASE}/{{alert_id}}/report"), get(boards::report))
        .route(&format!("{}/{{token}}", link::PATH), get(link_page::show).post(link_page::submit))
        .route(&format!("{}/{{file}}", voice::AUDIO_PATH), get(channels::audio))
        .route(CALLBACK_PATH, get(callback::receive).post(callback::receive))
        .layer(Extension(alerts))
}

/// Returns the OpenAPI document of these routes.
fn document(parts: &Parts) -> Value {
    let description = "Sending, answering and following alerts. Permissions follow from alert roles, not from administrator \
                       rights. Lists are paginated: pass `next` of a response as `from` in the next request.";
    let mut document = api(parts).document.finish("Alphorn alerts API", description);
    parts.iter().for_each(|part| part.describe(&mut document));
    let summary = "Returns the report of an alert, with one line for each recipient.";
    document["paths"][format!("{BASE}/{{alert_id}}/report")]["get"] =
        text_operation(("boards", "getReport"), summary, "alert_id", "text/csv");

    let summary = "Returns the speech of a current call to Asterisk. The name of the file is the secret.";
    let mut audio = text_operation(("channels", "getSpeech"), summary, "file", "audio/wav");
    audio["security"] = json!([]);
    document["paths"][format!("{}/{{file}}", voice::AUDIO_PATH)]["get"] = audio;

    let summary = "Reports a reply or a delivery receipt, in the fields that the configuration of the gateway names. It \
                   needs its `callback_token`, as a bearer token or in the query parameter `access_token`.";
    for (method, id) in [("post", "reportSms"), ("get", "reportSmsInQuery")] {
        let mut callback = text_operation(("channels", id), summary, "", "text/plain");
        callback["parameters"] = json!([]);
        document["paths"][CALLBACK_PATH][method] = callback;
    }

    document
}

/// Describes an endpoint whose response is not JSON.
pub fn text_operation((tag, id): (&str, &str), summary: &str, parameter: &str, content_type: &str) -> Value {
    json!({
        "operationId": id,
        "tags": [tag],
        "summary": summary,
        "parameters": [{ "name": parameter, "in": "path", "required": true, "schema": { "type": "string" } }],
        "responses": {
            "200": { "description": "Success.", "content": { content_type: { "schema": { "type": "string" } } } },
            "default": { "$ref": "#/components/responses/Refused" },
        },
    })
}
