//! Whether the organisation is ready, and what closes the gaps.

use alphorn_http::{ApiBuilder, Result, openapi::Empty};
use alphorn_model::{TimestampMs, alert::Language};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::request::{Request, Session};
use crate::{
    access::{Access, require},
    readiness::Readiness,
    standard::add_standard_templates,
};

pub(super) fn add(api: ApiBuilder) -> ApiBuilder {
    let summary = "Adds the standard templates of a language. For planners and administrators.";
    api.on_request(
        Method::GET,
        "/readiness",
        ("readiness.getReadiness", "Returns whether an alert would reach the people now."),
        get,
    )
    .on_request(
        Method::POST,
        "/readiness/test",
        ("readiness.sendTest", "Sends a test alert to everybody. For officers and administrators."),
        send_test,
    )
    .on_request(
        Method::PUT,
        "/readiness/schedule",
        (
            "readiness.scheduleTests",
            "Starts or stops a test every four weeks. For officers and administrators.",
        ),
        schedule,
    )
    .on_request(
        Method::POST,
        "/readiness/templates",
        ("readiness.addStandardTemplates", summary),
        add_templates,
    )
}

async fn get(Request { session, .. }: Request) -> Result<Readiness> {
    session.limit("alert overview")?;
    let alerts = session.alerts.clone();
    let read = session.read(move |reader, access| {
        require(access.can_see_setup())?;
        Readiness::read(reader, &alerts)
    });
    read.await
}

async fn admit(session: &Session, is_permitted: fn(&Access) -> bool) -> Result<()> {
    session.limit("alert setup")?;
    session.read(move |_, access| Ok(require(is_permitted(&access))?)).await
}

/// A test alert. Requests within ten minutes return the same one.
#[derive(Serialize, JsonSchema)]
struct SentTest {
    alert_id: String,
}

async fn send_test(Request { session, .. }: Request) -> Result<SentTest> {
    admit(&session, Access::can_test_channels).await?;
    session.limit("alert")?;
    Ok(SentTest { alert_id: session.alerts.send_test(session.actor()).await? })
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct TestSchedule {
    /// When the first test is sent; `null` stops the tests.
    first_at: Option<TimestampMs>,
}

async fn schedule(Request { session, body, .. }: Request<(), Empty, TestSchedule>) -> Result<Empty> {
    admit(&session, Access::can_test_channels).await?;
    session.alerts.schedule_tests(session.actor(), body.first_at).await?;
    Ok(Empty {})
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct TemplateLanguage {
    language: Language,
}

async fn add_templates(Request { session, body, .. }: Request<(), Empty, TemplateLanguage>) -> Result<Empty> {
    admit(&session, |access| access.can_edit_templates() || access.can_assign_roles()).await?;
    add_standard_templates(&session.alerts.engine, session.actor(), body.language).await?;
    Ok(Empty {})
}
