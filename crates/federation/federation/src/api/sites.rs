//! The sites and their state, for people and for administrators.

use std::sync::Arc;

use alphorn_http::{App, Json, NonGuestClient, Path, Result};
use alphorn_model::{OwnedRoomId, Refusal, TimestampMs, fact::Actor};
use axum::{Extension, extract::State};
use schemars::JsonSchema;
use serde::Serialize;

use super::operations::{Backlog, Difference, Operations, repair_room};
use crate::{
    health::Health,
    settings::{Mode, SiteSettings},
    transport::Transport,
};

/// The extractor for the parts of federation, if it is enabled.
pub(super) type Subsystem = Extension<Option<(Arc<Transport>, Arc<dyn Operations>)>>;

/// This server.
#[derive(Serialize, JsonSchema)]
pub(super) struct OwnSite {
    /// The server name.
    server: String,
    /// The name that people see.
    name: String,
    /// The residency labels.
    labels: Vec<String>,
}

/// Another site.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct OtherSite {
    /// The server name.
    server: String,
    /// The name that people see.
    name: String,
    /// The residency labels.
    labels: Vec<String>,
    /// Whether the link carries only a few kilobits a second.
    slow: bool,
    /// The origins at which browsers reach it.
    urls: Vec<String>,
    /// Since when the site is cut off, as far as the responding node has observed since it started.
    unreachable_since: Option<TimestampMs>,
}

/// The sites.
#[derive(Serialize, JsonSchema)]
pub(super) struct SiteList {
    /// The servers with which this one federates; `null` if federation is disabled.
    mode: Option<Mode>,
    own: OwnSite,
    sites: Vec<OtherSite>,
}

/// Another site, with the details for administrators.
#[derive(Debug, Serialize, JsonSchema)]
pub struct SiteStatus {
    #[serde(flatten)]
    site: OtherSite,
    /// Whether both sides present certificates of the sites' authority.
    mutual_tls: bool,
    /// When the site last responded.
    last_response_at: Option<TimestampMs>,
    /// Why the site is cut off.
    last_error: Option<String>,
    /// How far the site's clock is ahead, in milliseconds. More than 30 seconds in either direction is a problem.
    clock_skew_ms: Option<i64>,
    /// Whether the site has last said that it reaches this one. Only sites of the organisation say that.
    reaches_this_site: Option<bool>,
    /// Why this site would not reach the other after a promotion there.
    standby_error: Option<String>,
    backlog: Backlog,
    differences: Vec<Difference>,
}

/// The state of federation.
#[derive(Serialize, JsonSchema)]
pub(super) struct Status {
    /// The servers with which this one federates; `null` if federation is disabled.
    mode: Option<Mode>,
    own: OwnSite,
    sites: Vec<SiteStatus>,
}

/// The result of a repair.
#[derive(Serialize, JsonSchema)]
pub(super) struct Repair {
    /// The number of state entries that changed.
    changed: usize,
}

fn own_site(app: &App, transport: Option<&Transport>) -> (Option<Mode>, OwnSite) {
    let (server, settings) =
        (app.engine().server_name().to_string(), transport.map(|all| &all.client.settings));
    let name = settings.map_or(&server, |settings| &settings.name).clone();
    let labels = settings.map(|settings| settings.labels.clone()).unwrap_or_default();
    (settings.map(|settings| settings.mode), OwnSite { server, name, labels })
}

fn other_site(entry: &SiteSettings, health: &Health) -> OtherSite {
    OtherSite {
        server: entry.site.server.to_string(),
        name: entry.site.name.clone(),
        labels: entry.site.labels.clone(),
        slow: entry.site.is_slow,
        urls: entry.urls.clone(),
        unreachable_since: health.problem_since.or(health.unreachable_since),
    }
}

pub(super) async fn list(
    State(app): State<App>,
    _: NonGuestClient,
    Extension(subsystem): Subsystem,
) -> Json<SiteList> {
    let transport = subsystem.as_ref().map(|(transport, _)| &**transport);
    let (mode, own) = own_site(&app, transport);
    let mut sites = Vec::new();
    if let Some(client) = transport.map(|transport| &transport.client) {
        sites.extend(
            client.settings.sites.iter().map(|entry| other_site(entry, &client.health(&entry.site.server))),
        );
    }
    Json(SiteList { mode, own, sites })
}

pub(super) async fn status(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    Extension(subsystem): Subsystem,
) -> Result<Json<Status>> {
    client.require_admin()?;
    let (mode, own) = own_site(&app, subsystem.as_ref().map(|(transport, _)| &**transport));
    let sites = match &subsystem {
        Some((transport, operations)) => site_statuses(transport, &**operations).await?,
        None => Vec::new(),
    };
    Ok(Json(Status { mode, own, sites }))
}

/// Returns the state of all other sites.
///
/// # Errors
/// If the events that wait for a site cannot be counted.
pub async fn site_statuses(
    transport: &Transport,
    operations: &dyn Operations,
) -> std::result::Result<Vec<SiteStatus>, Refusal> {
    let mut sites = Vec::new();
    for entry in &transport.client.settings.sites {
        let server = &entry.site.server;
        let health = transport.client.health(server);
        sites.push(SiteStatus {
            site: other_site(entry, &health),
            mutual_tls: entry.has_mutual_tls,
            last_response_at: health.last_response_at,
            last_error: health.problem.or(health.last_error),
            clock_skew_ms: health.clock_skew_ms,
            reaches_this_site: health.reaches_us,
            standby_error: health.standby_problem,
            backlog: operations.backlog(server).await?,
            differences: operations.differences(server),
        });
    }
    Ok(sites)
}

pub(super) async fn repair(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    Extension(subsystem): Subsystem,
    Path(room): Path<OwnedRoomId>,
) -> Result<Json<Repair>> {
    client.require_admin()?;
    let (_, operations) =
        subsystem.ok_or_else(|| Refusal::forbidden("federation is disabled on this server"))?;
    let actor = Actor::person(client.user.clone(), &client.device);
    Ok(Json(Repair { changed: repair_room(app.engine(), &*operations, actor, &room).await? }))
}
