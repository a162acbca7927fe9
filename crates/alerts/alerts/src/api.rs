//! The API under `/_alphorn/v1/alerts`. Routes and the OpenAPI document are built from the same table.

mod audiences;
mod boards;
mod channels;
mod desktop_calls;
mod desktops;
mod entry;
mod folder;
mod inbox;
mod lifecycle;
pub mod meetings;
mod phone_system;
mod places;
mod providers;
mod readiness;
pub mod request;
mod role_holders;
mod speech;
mod templates;

use alphorn_alert_channels::{sms::report::CALLBACK_PATH, voice};
use alphorn_http::{
    ApiBuilder, App, Callers,
    openapi::{Empty, OperationTypes},
};
use axum::{Extension, Router, routing::get};
use http::Method;

use self::request::BASE;
use crate::{access::callers::OF_ONE_ALERT, link, link_page, part::Parts, service::Alerts, sms::callback};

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
        providers::add,
        desktops::add,
        desktop_calls::add,
        places::add,
        folder::add,
        readiness::add,
        entry::add,
        meetings::add,
        add_texts,
    ];
    let api =
        areas.into_iter().fold(ApiBuilder::new(BASE).with_body_limit(BODY_BYTES_MAX), |api, add| add(api));
    parts.iter().fold(api, |api, part| part.add_routes(api))
}

/// Adds the endpoints whose responses are not JSON.
fn add_texts(api: ApiBuilder) -> ApiBuilder {
    let text = |content_type| OperationTypes::of::<Empty, Empty, String>().with_response_type(content_type);
    let below_base = |path: &'static str| path.strip_prefix(BASE).unwrap_or(path);

    let about_report =
        ("boards.getReport", "Returns the report of an alert, with one line for each recipient.");
    let about_speech = ("channels.getSpeech", "Returns the speech of a current call to Asterisk.");
    let speech = format!("{}/{{file}}", below_base(voice::AUDIO_PATH));
    let file_name = Callers::Secret("the name of the file, which only the phone system is told");
    let api = api
        .on_raw(
            (Method::GET, "/{alert_id}/report"),
            OF_ONE_ALERT,
            about_report,
            &text("text/csv"),
            boards::report,
        )
        .on_raw((Method::GET, &speech), file_name, about_speech, &text("audio/wav"), channels::audio);

    let summary = "Reports a reply or a delivery receipt, in the fields that the configuration of the gateway names. The \
                   token can also be in the query parameter `access_token`.";
    let gateways = Callers::Token("the `callback_token` of the gateway");
    let methods = [(Method::POST, "channels.reportSms"), (Method::GET, "channels.reportSmsInQuery")];
    methods.into_iter().fold(api, |api, (method, id)| {
        api.on_raw(
            (method, below_base(CALLBACK_PATH)),
            gateways,
            (id, summary),
            &text("text/plain"),
            callback::receive,
        )
    })
}

/// Returns the routes of this package and its parts.
pub fn routes(alerts: Alerts, parts: &Parts) -> Router<App> {
    let description = "Sending, answering and following alerts. Permissions follow from alert roles, not from administrator \
                       rights. Lists are paginated: pass `next` of a response as `from` in the next request.";
    api(parts)
        .finish("Alphorn alerts API", description)
        .route(&format!("{}/{{token}}", link::PATH), get(link_page::show).post(link_page::submit))
        .layer(Extension(alerts))
}
