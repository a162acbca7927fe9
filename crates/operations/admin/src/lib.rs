//! Layer 4: the administration API under `/_alphorn/admin/v1`, for the web client and for scripts, and a few endpoints
//! for people who are not signed in. Each endpoint is one function. The OpenAPI document
//! `docs/openapi/admin-api.openapi.json` is generated from its types, so that the two cannot differ.

mod api;
mod audit;
pub mod cli;
pub mod control;
mod group_rooms;
mod groups;
mod host;
mod invitations;
mod media;
mod operation;
mod page;
mod people;
mod queries;
mod recovery;
mod reports;
mod rooms;
mod settings;
mod synapse;
#[cfg(test)]
mod tests;
mod tokens;
mod unreadable;
mod upgrade;
mod upgrade_status;

use std::sync::Arc;

use alphorn_http::App;
use alphorn_media::MediaRepository;
use axum::{Extension, Router};

use api::{ApiBuilder, Services};
pub use host::{CallNode, Disk, HostInfo, Node};
pub use upgrade_status::{UpgradeNode, UpgradeRestart, UpgradeStage, UpgradeStatus};

/// Returns the routes of this package.
pub fn routes(media: Arc<MediaRepository>, host: Arc<dyn HostInfo>) -> Router<App> {
    api().into_router().merge(synapse::routes()).layer(Extension(Services { media, host }))
}

/// Returns the OpenAPI document of these routes.
#[must_use]
pub fn document() -> serde_json::Value {
    api().document()
}

fn api() -> ApiBuilder {
    let areas = [
        people::add,
        invitations::add,
        groups::add,
        tokens::add,
        audit::add,
        rooms::add,
        reports::add,
        media::add,
        operation::add,
        settings::add,
        recovery::add,
        unreadable::add,
        upgrade::add,
    ];
    areas.into_iter().fold(ApiBuilder::new(), |api, add| add(api))
}
