//! The endpoints of this package in the alerts API.

mod rosters;
mod rotas;

use alphorn_alerts::api::{request::BASE, text_operation};
use alphorn_http::ApiBuilder;
use axum::routing::get;
use serde_json::{Value, json};

pub(crate) fn add(api: ApiBuilder) -> ApiBuilder {
    let mut api = rotas::add_exceptions(rosters::add(rotas::add(api)));
    api.router = api.router.route(&format!("{BASE}/calendar/{{token}}/shifts.ics"), get(rotas::feed));
    api
}

pub(crate) fn describe(document: &mut Value) {
    let mut feed =
        text_operation(("rotas", "getCalendar"), "Returns a calendar feed.", "token", "text/calendar");
    feed["security"] = json!([]);
    document["paths"][format!("{BASE}/calendar/{{token}}/shifts.ics")]["get"] = feed;
}
