//! Layer 3: what all endpoints share. Handlers use [`App`] as their state, and extractors for the client ([`Client`]),
//! path, query and body. The extractors refuse invalid requests with the error codes of the specification.

mod admin_contact;
mod app;
mod appservice;
mod auth;
mod body;
mod client;
mod config;
pub mod filter;
mod last_seen;
mod limit;
mod login_attempt;
mod login_response;
pub mod middleware;
pub mod openapi;
mod path;
mod peer_addr;
mod pending_joins;
mod receive_body;
mod response;
mod response_memory;
mod router;
pub mod settings;
mod shutdown;
mod ttl_cache;
mod uiaa;
pub mod usernames;

pub use app::App;
pub use appservice::{AppServices, Appservice, Namespaces};
pub use auth::{MaybeClient, NonGuestClient, bearer_token};
pub use body::{JsonBody, OptionalJsonBody, RawBody, parse_body, parse_json};
pub use client::Client;
pub use config::HandlerConfig;
pub use last_seen::{LastSeen, LastSeenCache};
pub use limit::{RateLimits, rate_limited};
pub use login_attempt::LoginAttempt;
pub use login_response::login_response;
pub use path::{Path, Query};
pub use peer_addr::PeerAddr;
pub use pending_joins::{JoinResponse, PendingJoin, PendingJoins};
pub use response::{ApiError, Json, JsonResponse, Result, empty_object};
pub use router::with_middleware;
pub use settings::Registration;
pub use shutdown::Shutdown;
pub use ttl_cache::TtlCache;
pub use uiaa::{AuthRequirement, AuthSession, CompletedAuth, Parameters, Stage};
