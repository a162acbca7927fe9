//! What senders can choose as an audience, and whom it would reach.

use alphorn_alert_tables::prelude::*;
use alphorn_engine::ReadError;
use alphorn_http::{ApiBuilder, Callers, Result, openapi::Empty};
use alphorn_model::form::check_range;
use alphorn_store::Reader;
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;

use super::request::Request;
use crate::queries::Queries as _;
use crate::{
    access::callers,
    access::{Access, ROLE_HOLDERS_MAX, needs, require},
    audience::{Audiences, check_target},
    people::Person,
    plan::{self, TARGETS_MAX},
    preview::{Audience, Preview},
    sites::{self, SiteAudiences, overview::CopiedSites},
};

pub(super) fn add(api: ApiBuilder) -> ApiBuilder {
    api.on_request(
        Method::GET,
        "/audiences",
        callers::ANY_ROLE,
        ("audiences.listAudiences", "Lists rotas, groups, departments, roles, sites and officers."),
        choices,
    )
    .on_request(
        Method::GET,
        "/audiences/remote",
        callers::ANY_ROLE,
        ("audiences.listRemoteAudiences", "Asks the other sites whom this one can alert there."),
        remote_choices,
    )
    .on_request(
        Method::POST,
        "/audiences/preview",
        callers::ANY_ROLE,
        ("audiences.previewAudience", "Returns whom an audience would reach."),
        preview,
    )
    .on_request(
        Method::GET,
        "/sites",
        Callers::Staff,
        (
            "audiences.listSites",
            "Returns the copies of the other sites: who is on duty, templates and readiness.",
        ),
        copied_sites,
    )
}

/// What can be chosen for an alert, in addition to people and your rooms.
#[derive(Serialize, JsonSchema)]
struct Choices {
    #[serde(flatten)]
    audiences: Audiences,
    /// The people who can be duty officers.
    officers: Vec<Person>,
}

async fn choices(Request { session, .. }: Request) -> Result<Choices> {
    let read = session.read(|reader, access| {
        require(access.roles.sender.is_some() || access.can_see_setup(), needs::ANY_ROLE)?;
        let officers = reader
            .alert_role_holders("", ROLE_HOLDERS_MAX)?
            .into_iter()
            .filter(|holder| holder.roles.officer);
        Ok(Choices {
            audiences: Audiences::read(reader)?,
            officers: officers.map(|holder| Person::find(reader, &holder.user)).collect::<Result<_, _>>()?,
        })
    });
    read.await
}

/// The other sites.
#[derive(Serialize, JsonSchema)]
struct RemoteChoices {
    sites: Vec<SiteAudiences>,
}

async fn remote_choices(Request { session, .. }: Request) -> Result<RemoteChoices> {
    session.limit("alert overview")?;
    session
        .read(|_, access| {
            Ok(require(access.roles.sender.is_some() || access.can_see_setup(), needs::ANY_ROLE)?)
        })
        .await?;
    Ok(RemoteChoices { sites: sites::audiences(&session.alerts).await })
}

async fn copied_sites(Request { session, .. }: Request) -> Result<CopiedSites> {
    session.limit("alert overview")?;
    let alerts = session.alerts.clone();
    session.read(move |reader, access| CopiedSites::read(reader, &alerts, &access)).await
}

async fn preview(Request { session, body, .. }: Request<(), Empty, Audience>) -> Result<Preview> {
    check_range("the number of audiences", body.audience.len(), 0..=TARGETS_MAX)?;
    session.limit("alert setup")?;
    let (alerts, request) = (session.alerts.clone(), body.clone());
    let read = session.read(move |reader, access| {
        check(reader, &access, &request)?;
        Preview::of(reader, &alerts, &request)
    });
    let mut preview = read.await?;
    sites::add_previews(&session.alerts, &body, &mut preview).await?;
    Ok(preview)
}

fn check(reader: &Reader<'_>, access: &Access, request: &Audience) -> Result<(), ReadError> {
    let id = request.template.as_deref().unwrap_or_default();
    let template = reader.alert_template(id)?.filter(|plan| access.can_see_template(id, plan.severity));
    for target in &request.audience {
        if !template.iter().flat_map(plan::targets).any(|known| known == target) {
            require(access.can_choose_audiences() || access.can_see_setup(), needs::AUDIENCE_READER)?;
            check_target(reader, &access.user, target)?;
        }
    }
    Ok(())
}
