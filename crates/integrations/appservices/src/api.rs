//! The endpoints of this package: those of the specification, and the API under `/_alphorn/v1/appservices`.

mod admin;
mod new_registration;
mod ping;
mod room_bridges;
mod room_directory;
mod status;
mod third_party;

use std::sync::Arc;

use alphorn_http::{
    App, Json,
    openapi::{Document, Empty, OperationInfo, OperationTypes},
};
use axum::{
    Extension, Router,
    routing::{MethodRouter, delete, get, post, put},
};
use http::Method;

use crate::{registry::Registry, setup::RegistrationFiles};

const BASE: &str = "/_alphorn/v1/appservices";

/// The extractor for the registry.
type Services = Extension<Arc<Registry>>;

/// Returns the routes of this package.
pub fn routes(registry: Arc<Registry>, files: RegistrationFiles) -> Router<App> {
    let v3 = third_party::routes().route(
        "/directory/list/appservice/{network}/{room_id}",
        put(room_directory::put).delete(room_directory::delete),
    );
    own_routes()
        .nest("/_matrix/client/v3", v3.clone())
        .nest("/_matrix/client/r0", v3)
        .route("/_matrix/client/v1/appservice/{id}/ping", post(ping::post))
        .layer(Extension(registry))
        .layer(Extension(files))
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
    let no_data = || OperationTypes::of::<Empty, Empty, Empty>(true);
    let info =
        ("services.listServices", "Lists the services, with their last contact and what waits for them.");
    let types = OperationTypes::of::<Empty, Empty, status::ServiceList>(true);
    add(Method::GET, "/services", info, types, get(status::list));
    let info = (
        "services.addService",
        "Adds the registration that a bridge generated, or replaces the one with its id.",
    );
    let types = OperationTypes::of::<Empty, admin::PastedRegistration, admin::ServiceId>(true);
    add(Method::POST, "/services", info, types, post(admin::add));
    let info =
        ("services.createService", "Generates and adds a registration. Its tokens are returned only once.");
    let types =
        OperationTypes::of::<Empty, new_registration::NewService, new_registration::NewRegistration>(true);
    add(Method::POST, "/registrations", info, types, post(new_registration::post));
    let info = ("services.removeService", "Removes a service. Its accounts and messages remain.");
    add(Method::DELETE, "/services/{id}", info, no_data(), delete(admin::remove));
    let info = ("services.setPaused", "Pauses or resumes a service. While it is paused, its events wait.");
    let types = OperationTypes::of::<Empty, admin::Pause, Empty>(true);
    add(Method::PUT, "/services/{id}/paused", info, types, put(admin::set_paused));
    let info = ("services.discardBacklog", "Discards the events that wait for a service.");
    add(Method::DELETE, "/services/{id}/backlog", info, no_data(), delete(admin::discard_backlog));
    let info = ("services.pingService", "Tests the connection to a service.");
    let types = OperationTypes::of::<Empty, Empty, admin::TestResult>(true);
    add(Method::POST, "/services/{id}/ping", info, types, post(admin::ping));
    let info =
        ("rooms.listRoomBridges", "Lists the services that receive the messages of a room, for its members.");
    let types = OperationTypes::of::<Empty, Empty, room_bridges::RoomBridges>(true);
    add(Method::GET, "/rooms/{room_id}", info, types, get(room_bridges::get));
    let description =
        "Manages application services, such as bridges. The area `services` is for administrators.";
    let document = document.finish("Alphorn application services API", description);
    router.route(&format!("{BASE}/openapi.json"), get(move || std::future::ready(Json(document.clone()))))
}
