//! The API under `/_alphorn/v1/alerts`. Routes and the OpenAPI document are built from the same table.

mod audiences;
mod boards;
mod cap;
mod channels;
mod desktop_calls;
mod desktops;
mod inbox;
mod incidents;
mod integrations;
mod lifecycle;
mod meetings;
mod phone_system;
mod places;
mod readiness;
mod request;
mod role_holders;
mod rosters;
mod rotas;
mod source_calls;
mod templates;

use alphorn_http::{ApiBuilder, App, Json};
use axum::{Extension, Router, routing::get};
use serde_json::{Value, json};

use self::request::BASE;
use crate::{link, link_page, service::Alerts, sms_callback, voice};

const BODY_BYTES_MAX: usize = 64 << 10;

fn api() -> ApiBuilder {
    let areas = [
        lifecycle::add,
        boards::add,
        inbox::add,
        templates::add,
        audiences::add,
        role_holders::add,
        channels::add,
        phone_system::add,
        desktops::add,
        desktop_calls::add,
        places::add,
        readiness::add,
        rotas::add,
        rosters::add,
        rotas::add_exceptions,
        incidents::add,
        meetings::add,
        cap::add,
        integrations::add,
        source_calls::add,
    ];
    areas.into_iter().fold(ApiBuilder::new(BASE).with_body_limit(BODY_BYTES_MAX), |api, add| add(api))
}

/// Returns the routes of this package.
pub fn routes(alerts: Alerts) -> Router<App> {
    let document = document();
    api()
        .router
        .route(&format!("{BASE}/openapi.json"), get(move || std::future::ready(Json(document.clone()))))
        .route(&format!("{BASE}/{{alert_id}}/report"), get(boards::report))
        .route(&format!("{BASE}/calendar/{{token}}/shifts.ics"), get(rotas::feed))
        .route(&format!("{}/{{token}}", link::PATH), get(link_page::show).post(link_page::submit))
        .route(&format!("{}/{{file}}", voice::AUDIO_PATH), get(channels::audio))
        .route(sms_callback::PATH, get(sms_callback::receive).post(sms_callback::receive))
        .layer(Extension(alerts))
}

/// Returns the OpenAPI document of these routes.
#[must_use]
pub fn document() -> Value {
    let description = "Sending, answering and following alerts. Permissions follow from alert roles, not from administrator \
                       rights. Lists are paginated: pass `next` of a response as `from` in the next request.";
    let mut document = api().document.finish("Alphorn alerts API", description);
    incidents::describe(&mut document);
    cap::describe(&mut document);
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
        document["paths"][sms_callback::PATH][method] = callback;
    }

    let mut feed =
        text_operation(("rotas", "getCalendar"), "Returns a calendar feed.", "token", "text/calendar");
    feed["security"] = json!([]);
    document["paths"][format!("{BASE}/calendar/{{token}}/shifts.ics")]["get"] = feed;

    let summary = "Reports problems in the format of the source, and counts as its heartbeat. It needs the token of the \
                   source, as a bearer token or in the query parameter `access_token`.";
    let mut signals = text_operation(("sources", "sendSignals"), summary, "source_id", "text/plain");
    signals["requestBody"] = json!({ "content": { "application/json": { "schema": { "type": "object" } } } });
    document["paths"][format!("{BASE}/sources/{{source_id}}/signals")]["post"] = signals;
    document
}

/// Describes an endpoint whose response is not JSON.
fn text_operation((tag, id): (&str, &str), summary: &str, parameter: &str, content_type: &str) -> Value {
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
