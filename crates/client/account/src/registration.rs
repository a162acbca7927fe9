//! Registration. Specification: Client-Server API, "Account registration and management".

mod appservice;
mod available;
mod register;
mod request;
mod shared_secret;
mod token_validity;

use axum::routing::{get, post};

use crate::versioned_routes::RouteBuilder;

pub(crate) fn add_routes(routes: RouteBuilder) -> RouteBuilder {
    routes
        .v3("/register", post(register::post))
        .v3("/register/available", get(available::get))
        .v1("/register/m.login.registration_token/validity", get(token_validity::get))
        .at("/_synapse/admin/v1/register", get(shared_secret::get).post(shared_secret::post))
}
