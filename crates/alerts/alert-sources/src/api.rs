//! The endpoints of this package in the alerts API.

mod cap;
mod integrations;
mod source_calls;
mod teaching;

use alphorn_alerts::api::{request::BASE, text_operation};
use alphorn_http::ApiBuilder;
use serde_json::{Value, json};

pub(crate) fn add(api: ApiBuilder) -> ApiBuilder {
    source_calls::add(teaching::add(integrations::add(cap::add(api))))
}

pub(crate) fn describe(document: &mut Value) {
    cap::describe(document);

    let summary = "Reports problems in the format of the source, and counts as its heartbeat. It needs the token of the \
                   source, as a bearer token or in the query parameter `access_token`.";
    let mut signals = text_operation(("sources", "sendSignals"), summary, "source_id", "text/plain");
    signals["requestBody"] = json!({ "content": { "application/json": { "schema": { "type": "object" } } } });
    document["paths"][format!("{BASE}/sources/{{source_id}}/signals")]["post"] = signals;
}
