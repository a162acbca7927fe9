//! Layer 4: third-party identifiers. E-mail addresses of accounts, identity servers, invites by address, and captchas.
//! Everything is off unless the administrator configures it. See docs/people/email-addresses.md and decision 0078.

mod addresses;
mod bindings;
mod captcha;
pub mod config;
mod exchange;
mod identity_server;
mod invites;
mod password_reset;
mod queries;
mod room;
mod settings;
pub mod start;
mod texts;
mod third_parties;
mod validation;

use std::sync::Arc;

use alphorn_engine::budget::Rate;
use alphorn_http::App;
use axum::{
    Extension, Router,
    routing::{get, post, put},
};

pub use bindings::unbind_deactivated_accounts;
pub use exchange::forward_queued_invites;
pub use settings::{Captcha, EmailSettings, IdentityServer, Mail, Requirement, Settings, Threepids};

/// The rate limits of this package.
pub const RATES: [(&str, Rate); 8] = [
    ("validation mail", Rate { per_second: 1.0 / 180.0, burst: 20.0 }),
    ("validation mail to address", Rate { per_second: 1.0 / 900.0, burst: 5.0 }),
    ("validation mail of strangers", Rate { per_second: 1.0 / 12.0, burst: 300.0 }),
    ("validation link", Rate { per_second: 1.0, burst: 60.0 }),
    ("captcha", Rate { per_second: 0.1, burst: 20.0 }),
    ("identity server", Rate { per_second: 1.0 / 60.0, burst: 50.0 }),
    ("bound invite", Rate { per_second: 1.0, burst: 200.0 }),
    ("invite key", Rate { per_second: 0.1, burst: 20.0 }),
];

/// Returns the routes of this package.
pub fn routes(service: Arc<Threepids>) -> Router<App> {
    // Clients still use the prefix `unstable` that these two had in MSC2290.
    let binding = Router::new()
        .route("/account/3pid/bind", post(bindings::bind))
        .route("/account/3pid/unbind", post(bindings::unbind));
    let client = Router::new()
        .route("/account/3pid", get(addresses::list).post(addresses::add_deprecated))
        .route("/account/3pid/add", post(addresses::add))
        .route("/account/3pid/delete", post(addresses::delete))
        .route("/account/3pid/email/requestToken", post(validation::for_account))
        .route("/account/3pid/msisdn/requestToken", post(validation::for_phone_of_account))
        .route("/account/password/email/requestToken", post(validation::for_password))
        .route("/account/password/msisdn/requestToken", post(validation::for_phone))
        .route("/register/email/requestToken", post(validation::for_registration))
        .route("/register/msisdn/requestToken", post(validation::for_phone))
        .merge(binding.clone());
    Router::new()
        .nest("/_matrix/client/v3", client.clone())
        .nest("/_matrix/client/r0", client)
        .nest("/_matrix/client/unstable", binding)
        .route(validation::PATH, get(validation::open_link).post(validation::confirm))
        // The specification says `PUT`, and identity servers use `POST`.
        .route("/_matrix/federation/v1/3pid/onbind", put(exchange::on_bind).post(exchange::on_bind))
        .route("/_matrix/federation/v1/exchange_third_party_invite/{room}", put(exchange::for_server))
        .layer(Extension(service))
}
