//! Whether the organisation is ready, and what closes the gaps.

use alphorn_engine::ReadError;
use alphorn_http::{ApiBuilder, Callers, Result, openapi::Empty};
use alphorn_model::Refusal;
use alphorn_model::{Role, TimestampMs, alert::Language};
use alphorn_store::Reader;
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::request::{Request, Session};
use crate::{
    access::callers,
    access::{Access, needs, require},
    readiness::Readiness,
    standard::add_standard_templates,
};
use crate::{
    locations,
    rehearsal::{OutageReach, Rehearsal},
    service::Alerts,
};

pub(super) fn add(api: ApiBuilder) -> ApiBuilder {
    let summary = "Adds the standard templates of a language. For planners and administrators.";
    api.on_request(
        Method::GET,
        "/readiness",
        callers::SETUP_READERS,
        ("readiness.getReadiness", "Returns whether an alert would reach the people now."),
        get,
    )
    .on_request(
        Method::POST,
        "/readiness/test",
        callers::OFFICERS_AND_ADMINISTRATORS,
        ("readiness.sendTest", "Sends a test alert to everybody. For officers and administrators."),
        send_test,
    )
    .on_request(
        Method::PUT,
        "/readiness/schedule",
        callers::OFFICERS_AND_ADMINISTRATORS,
        (
            "readiness.scheduleTests",
            "Starts or stops a test every four weeks. For officers and administrators.",
        ),
        schedule,
    )
    .on_request(
        Method::POST,
        "/readiness/templates",
        Callers::Roles(&[Role::Administrator, Role::AlertPlanner]),
        ("readiness.addStandardTemplates", summary),
        add_templates,
    )
    .on_request(
        Method::POST,
        "/readiness/rehearsal",
        callers::OFFICERS_AND_ADMINISTRATORS,
        (
            "readiness.rehearse",
            "Sends a test alert as if the Internet were gone. For officers and administrators.",
        ),
        rehearse,
    )
    .on_request(
        Method::GET,
        "/readiness/rehearsal",
        callers::SETUP_READERS,
        ("readiness.getRehearsal", "Returns whom the last rehearsal has missed, and why."),
        last_rehearsal,
    )
    .on_request(
        Method::GET,
        "/readiness/without-internet",
        callers::SETUP_READERS,
        ("readiness.predictOutage", "Returns whom an alert would miss without the Internet, and why."),
        predict,
    )
}

async fn overview<T: Send + 'static>(
    session: &Session,
    read: fn(&Reader<'_>, &Alerts) -> Result<T, ReadError>,
) -> Result<T> {
    session.limit("alert overview")?;
    let alerts = session.alerts.clone();
    alphorn_egress::learn_addresses(&locations::hosts(&alerts.settings)).await;
    session
        .read(move |reader, access| {
            require(access.can_see_setup(), needs::SETUP_READER)?;
            read(reader, &alerts)
        })
        .await
}

async fn get(Request { session, .. }: Request) -> Result<Readiness> {
    overview(&session, Readiness::read).await
}

async fn predict(Request { session, .. }: Request) -> Result<OutageReach> {
    overview(&session, OutageReach::predict).await
}

async fn last_rehearsal(Request { session, .. }: Request) -> Result<Rehearsal> {
    Ok(overview(&session, Rehearsal::last)
        .await?
        .ok_or_else(|| Refusal::not_found("there was no rehearsal yet"))?)
}

async fn admit(session: &Session, is_permitted: fn(&Access) -> bool, needed: &'static str) -> Result<()> {
    session.limit("alert setup")?;
    session.read(move |_, access| Ok(require(is_permitted(&access), needed)?)).await
}

/// A test alert. Requests within ten minutes return the same one, except for rehearsals.
#[derive(Serialize, JsonSchema)]
struct SentTest {
    alert_id: String,
}

async fn send(session: &Session, is_rehearsal: bool, cut_off: Option<String>) -> Result<SentTest> {
    admit(session, Access::can_test_channels, needs::OFFICER_OR_ADMIN).await?;
    session.limit("alert")?;
    Ok(SentTest { alert_id: session.alerts.send_test(session.actor(), is_rehearsal, cut_off).await? })
}

async fn send_test(Request { session, .. }: Request) -> Result<SentTest> {
    send(&session, false, None).await
}

#[derive(Deserialize, JsonSchema)]
struct RehearsalQuery {
    /// The server name of another site. Its people get the test through this site's gateways, as if the link were cut.
    cut_off: Option<String>,
}

async fn rehearse(Request { session, query, .. }: Request<(), RehearsalQuery>) -> Result<SentTest> {
    send(&session, true, query.cut_off).await
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct TestSchedule {
    /// When the first test is sent; `null` stops the tests.
    first_at: Option<TimestampMs>,
    /// Whether the tests are rehearsals of an outage.
    #[serde(default)]
    without_internet: bool,
}

async fn schedule(Request { session, body, .. }: Request<(), Empty, TestSchedule>) -> Result<Empty> {
    admit(&session, Access::can_test_channels, needs::OFFICER_OR_ADMIN).await?;
    session.alerts.schedule_tests(session.actor(), body.first_at, body.without_internet).await?;
    Ok(Empty {})
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct TemplateLanguage {
    language: Language,
}

async fn add_templates(Request { session, body, .. }: Request<(), Empty, TemplateLanguage>) -> Result<Empty> {
    admit(
        &session,
        |access| access.can_edit_templates() || access.can_assign_roles(),
        needs::PLANNER_OR_ADMIN,
    )
    .await?;
    add_standard_templates(&session.alerts.engine, session.actor(), body.language).await?;
    Ok(Empty {})
}
