//! Layer 4: signing in. The OAuth 2.0 API with its pages, second factors, OpenID providers and policies.
//! Specification: Client-Server API, "OAuth 2.0 API". See docs/people/index.md and decisions 0062 to 0064.

mod account_names;
mod api;
pub mod cli;
mod client_certificate;
pub mod config;
mod confirmation;
mod context;
mod declarations;
mod device_requests;
mod doctor;
mod factors;
mod flow;
mod form;
mod oauth;
mod pages;
mod policy;
mod providers;
mod rendezvous;
mod rules;
mod service;
mod settings;
mod shared;
pub mod start;
mod texts;

use std::{net::IpAddr, sync::Arc};

use alphorn_engine::Engine;
use alphorn_http::{App, TtlCache};
use axum::{Extension, Router};

use self::{policy::SessionTerms, providers::Provider, shared::SharedEntries};

pub use client_certificate::ClientCertificate;
pub use oauth::check_untrusted;
pub use providers::cas_response::{CasPerson, parse_cas_response};
pub use settings::{
    CasSettings, LogoutEffect, NetworkFilter, PasswordMode, Policy, ProviderSettings, Settings, usable_origin,
};
pub use shared::SharedEntry;

/// Signs people in.
pub struct SignIn {
    engine: Engine,
    settings: Settings,
    /// The settings that administrators change while the server runs.
    declared: alphorn_http::settings::Settings,
    providers: Vec<Provider>,
    shared: SharedEntries,
    session_terms: TtlCache<SessionTerms>,
    /// The addresses from which refresh tokens were first used, by their keys.
    refresh_addresses: TtlCache<IpAddr>,
}

/// Returns the routes of this package, except for [`token_routes`].
pub fn routes(service: Arc<SignIn>) -> Router<App> {
    let routes = api::routes().merge(oauth::routes()).merge(pages::routes()).merge(rendezvous::routes());
    routes.layer(Extension(service))
}

/// Returns the routes with which clients refresh their tokens. Nothing else may answer in their place: matrix-js-sdk signs
/// out if it receives a Matrix error here, even with status 503.
pub fn token_routes(service: Arc<SignIn>) -> Router<App> {
    oauth::token_routes().layer(Extension(service))
}
