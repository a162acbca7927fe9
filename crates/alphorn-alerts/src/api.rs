//! The API under `/_alphorn/v1/alerts`. Routes and the OpenAPI document are built from the same table.

mod audiences;
mod boards;
mod channels;
mod inbox;
mod lifecycle;
mod request;
mod role_holders;
mod templates;

use alphorn_http::{App, Json};
use axum::{Extension, Router, routing::get};
use serde_json::{Value, json};

use self::request::{ApiBuilder, BASE};
use crate::{link, link_page, service::Alerts};

fn api() -> ApiBuilder {
    let areas = [
        lifecycle::add,
        boards::add,
        inbox::add,
        templates::add,
        audiences::add,
        role_holders::add,
        channels::add,
    ];
    areas.into_iter().fold(ApiBuilder::default(), |api, add| add(api))
}

/// Returns the routes of this package.
pub fn routes(alerts: Alerts) -> Router<App> {
    let document = document();
    api()
        .router
        .route(&format!("{BASE}/openapi.json"), get(move || std::future::ready(Json(document.clone()))))
        .route(&format!("{BASE}/{{alert_id}}/report"), get(boards::report))
        .route(&format!("{}/{{token}}", link::PATH), get(link_page::show).post(link_page::submit))
        .layer(Extension(alerts))
}

/// Returns the OpenAPI document of these routes.
#[must_use]
pub fn document() -> Value {
    let description = "Sending, answering and following alerts. Permissions follow from alert roles, not from administrator \
                       rights. Lists are paginated: pass `next` of a response as `from` in the next request.";
    let mut document = api().document.finish("Alphorn alerts API", description);
    document["paths"][format!("{BASE}/{{alert_id}}/report")]["get"] = json!({
        "operationId": "getReport",
        "tags": ["boards"],
        "summary": "Returns the report of an alert, with one line for each recipient.",
        "parameters": [{ "name": "alert_id", "in": "path", "required": true, "schema": { "type": "string" } }],
        "responses": {
            "200": { "description": "Success.", "content": { "text/csv": { "schema": { "type": "string" } } } },
            "default": { "$ref": "#/components/responses/Refused" },
        },
    });
    document
}
