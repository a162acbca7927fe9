//! The endpoints of this package: those of the specification, and the API under `/_alphorn/v1/federation`.

mod operations;
mod server;
mod sites;

use std::sync::Arc;

use alphorn_http::{
    App, Json,
    openapi::{Document, Empty, OperationInfo, OperationTypes},
};
use axum::{
    Extension, Router,
    routing::{MethodRouter, get, post},
};
use http::Method;

use crate::transport::Transport;

pub use operations::{Backlog, Difference, Operations, repair_room};
pub use sites::{SiteStatus, site_statuses};

const BASE: &str = "/_alphorn/v1/federation";

/// Returns the routes of this package. Without federation, the API reports that there are no other sites.
pub fn routes(subsystem: Option<(Arc<Transport>, Arc<dyn Operations>)>) -> Router<App> {
    let for_servers = subsystem.as_ref().map(|(transport, _)| server::routes(Arc::clone(transport)));
    own_routes().layer(Extension(subsystem)).merge(for_servers.unwrap_or_default())
}

/// Builds the routes and the OpenAPI document from the same table.
fn own_routes() -> Router<App> {
    let (mut router, mut document) = (Router::new(), Document::default());
    let mut add =
        |method: Method, path: &str, (id, summary), types: OperationTypes, handler: MethodRouter<App>| {
            let path = format!("{BASE}{path}");
            document.add(&method, &path, OperationInfo { id, summary }, &types);
            router = std::mem::take(&mut router).route(&path, handler);
        };
    let info = ("sites.listSites", "Lists the sites, and since when they are cut off.");
    add(
        Method::GET,
        "/sites",
        info,
        OperationTypes::of::<Empty, Empty, sites::SiteList>(true),
        get(sites::list),
    );
    let info =
        ("administration.getStatus", "Lists the sites with their errors, clocks, backlogs and differences.");
    add(
        Method::GET,
        "/status",
        info,
        OperationTypes::of::<Empty, Empty, sites::Status>(true),
        get(sites::status),
    );
    let info = ("administration.repairRoom", "Resolves the state of a room again from its events.");
    let types = OperationTypes::of::<Empty, Empty, sites::Repair>(true);
    add(Method::POST, "/rooms/{room_id}/repair", info, types, post(sites::repair));
    let description = "Shows the sites of an organisation. The area `administration` is for administrators.";
    let document = document.finish("Alphorn federation API", description);
    router.route(&format!("{BASE}/openapi.json"), get(move || std::future::ready(Json(document.clone()))))
}
