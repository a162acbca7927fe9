//! A small server for requests: the real routes with the real engine and database, two users and two rooms.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use alphorn_engine::{Dependencies, Engine, Notifier, PasswordCost};
use alphorn_http::{App, AppServices, HandlerConfig, RateLimits, Shutdown};
use alphorn_log::EmbeddedLog;
use alphorn_media::{MediaConfig, MediaRepository};
use alphorn_model::{Clock, Entropy, TimestampMs};
use anyhow::{Context, Result};
use axum::body::Body;
use axum::{Router, http};
use http_body_util::{BodyExt as _, Limited};
use serde_json::Value;
use tempfile::TempDir;
use tokio::runtime::{Builder, Runtime};
use tokio::sync::watch;
use tower::ServiceExt as _;

use super::request::{ApiRequest, Names};
use crate::random::Random;

/// Time limit for each response. Long polls are interrupted, which the server must handle, too.
const RESPONSE_TIMEOUT: Duration = Duration::from_millis(200);

/// Larger than any response of a server of this size.
const RESPONSE_BYTES_MAX: usize = 8 << 20;

/// The result of a request.
pub(super) enum ApiResponse {
    /// No response within [`RESPONSE_TIMEOUT`].
    TimedOut,
    Received {
        status: u16,
        body: Vec<u8>,
    },
}

/// A clock that advances by a second each time it is read.
struct SteppingClock(AtomicU64);

impl Clock for SteppingClock {
    fn now_ms(&self) -> TimestampMs {
        self.0.fetch_add(1000, Ordering::Relaxed)
    }
}

struct SeededEntropy(std::sync::Mutex<Random>);

impl Entropy for SeededEntropy {
    fn fill(&self, bytes: &mut [u8]) {
        let mut random = self.0.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
        bytes.fill_with(|| random.number().to_le_bytes()[0]);
    }
}

/// The server and its content.
pub(super) struct TestServer {
    /// Names that requests can use.
    pub(super) names: Names,
    tokens: Vec<(&'static str, String)>,
    router: Router,
    runtime: Runtime,
    _stop: watch::Sender<bool>,
    _folder: TempDir,
}

impl TestServer {
    pub(super) fn new() -> Result<TestServer> {
        let folder = tempfile::tempdir()?;
        let runtime = Builder::new_current_thread().enable_all().build()?;
        let (stop, stopping) = watch::channel(false);
        let router = runtime.block_on(async { router(&folder, stopping) })?;
        let mut server =
            Self { names: Vec::new(), tokens: Vec::new(), router, runtime, _stop: stop, _folder: folder };
        server.create_content()?;
        Ok(server)
    }

    /// Sends a request and waits for the response until [`RESPONSE_TIMEOUT`].
    pub(super) fn send(&self, request: &ApiRequest) -> ApiResponse {
        let token =
            self.tokens.iter().find(|(user, _)| *user == request.user).map(|(_, token)| token.as_str());
        let mut http_request = http::Request::builder()
            .method(request.method.as_str())
            .uri(request.path_and_query.as_str())
            .header(http::header::CONTENT_TYPE, request.content_type.as_str());
        if let Some(token) = token {
            http_request = http_request.header(http::header::AUTHORIZATION, format!("Bearer {token}"));
        }
        let Ok(http_request) = http_request.body(Body::from(request.body.clone())) else {
            // An invalid HTTP request never reaches the routes.
            return ApiResponse::TimedOut;
        };
        let response = async {
            let response =
                self.router.clone().oneshot(http_request).await.unwrap_or_else(|never| match never {});
            let status = response.status().as_u16();
            let body = Limited::new(response.into_body(), RESPONSE_BYTES_MAX).collect().await;
            let body = body.map(|body| body.to_bytes().to_vec()).unwrap_or_default();
            ApiResponse::Received { status, body }
        };
        let limited = async { tokio::time::timeout(RESPONSE_TIMEOUT, response).await };
        self.runtime.block_on(limited).unwrap_or(ApiResponse::TimedOut)
    }

    /// Creates Alice and Bob, a room with both and a message, and a room with Alice alone.
    fn create_content(&mut self) -> Result<()> {
        for name in ["alice", "bob"] {
            let body = format!(
                r#"{{"username": "{name}", "password": "correct horse", "device_id": "{name}s-phone", "auth": {{"type": "m.login.dummy"}}}}"#
            );
            let response = self.request("", "POST", "/_matrix/client/v3/register", &body)?;
            let token = response["access_token"].as_str().context("registration returned no token")?;
            self.tokens.push((name, token.to_owned()));
        }
        self.names.extend([
            ("{alice}", "@alice:localhost".to_owned()),
            ("{bob}", "@bob:localhost".to_owned()),
            ("{device}", "alices-phone".to_owned()),
        ]);
        let room = r#"{"preset": "public_chat", "room_alias_name": "here", "name": "Here", "invite": ["@bob:localhost"]}"#;
        self.save_name("{room}", "room_id", "alice", "POST", "/_matrix/client/v3/createRoom", room);
        self.save_name("{other_room}", "room_id", "alice", "POST", "/_matrix/client/v3/createRoom", "{}");
        self.save_name("{joined}", "room_id", "bob", "POST", "/_matrix/client/v3/join/{room}", "{}");
        let send = "/_matrix/client/v3/rooms/{room}/send/m.room.message/1";
        self.save_name(
            "{message}",
            "event_id",
            "bob",
            "PUT",
            send,
            r#"{"msgtype": "m.text", "body": "hello"}"#,
        );
        self.save_name("{since}", "next_batch", "alice", "GET", "/_matrix/client/v3/sync", "");
        let filter = r#"{"room": {"timeline": {"limit": 2}}}"#;
        self.save_name(
            "{filter}",
            "filter_id",
            "alice",
            "POST",
            "/_matrix/client/v3/user/{alice}/filter",
            filter,
        );
        self.save_name("{media}", "content_uri", "alice", "POST", "/_matrix/media/v3/upload", "some bytes");
        Ok(())
    }

    /// Sends a request and saves a field of the response under a name. If the request fails, the name is not
    /// defined.
    fn save_name(
        &mut self,
        name: &'static str,
        field: &str,
        user: &str,
        method: &str,
        path: &str,
        body: &str,
    ) {
        if let Ok(response) = self.request(user, method, path, body)
            && let Some(text) = response[field].as_str()
        {
            // Paths contain only the last part of a media URI.
            let value = text.strip_prefix("mxc://localhost/").unwrap_or(text);
            self.names.push((name, value.to_owned()));
        }
    }

    fn request(&mut self, user: &str, method: &str, path: &str, body: &str) -> Result<Value> {
        let value = serde_json::json!({"as": user, "method": method, "path": path, "body": body});
        let request = ApiRequest::parse(&value, &self.names).context("not a request")?;
        match self.send(&request) {
            ApiResponse::Received { status: 200, body } => Ok(serde_json::from_slice(&body)?),
            ApiResponse::Received { status, body } => {
                anyhow::bail!("{method} {path}: {status} {}", String::from_utf8_lossy(&body))
            }
            ApiResponse::TimedOut => anyhow::bail!("{method} {path}: no response"),
        }
    }
}

/// Builds the routes with an engine of their own, like `alphorn serve`, but without rate limits.
fn router(folder: &TempDir, stopping: watch::Receiver<bool>) -> Result<Router> {
    let clock: Arc<dyn Clock> = Arc::new(SteppingClock(AtomicU64::new(1_700_000_000_000)));
    let name = alphorn_model::OwnedServerName::try_from("localhost")?;
    let signer = alphorn_domain::Signer::from_seed(name, "1", &[7; 32]).context("no signer")?;
    let notifier = Arc::new(Notifier::default());
    let observer: Arc<Notifier> = Arc::clone(&notifier);
    alphorn_store::register_table_sets(&[
        &alphorn_alert_tables::AlertTables,
        &alphorn_approvals::ApprovalTables,
        &alphorn_archive_tables::ArchiveTables,
        &alphorn_cases::CaseTables,
    ]);
    let (store, writer) = alphorn_store::Store::open(&folder.path().join("alphorn.db"), false, observer)?;
    let (log, _writer) = EmbeddedLog::start(writer)?;
    let engine = Engine::new(Dependencies {
        store,
        log: Arc::new(log),
        signer: Arc::new(signer),
        clock: Arc::clone(&clock),
        entropy: Arc::new(SeededEntropy(std::sync::Mutex::new(Random::new(1)))),
        notifier,
        node: 1,
        password_cost: PasswordCost { memory_kib: 8, iterations: 1, parallelism: 1 },
        write_budget: alphorn_engine::budget::WriteBudget::default(),
    });
    let site = HandlerConfig {
        registration_open: true,
        registration_shared_secret: Some("secret".to_owned()),
        allow_guests: true,
        public_directory_open: true,
        ..HandlerConfig::default()
    };
    let app =
        App::new(engine, site, RateLimits::new(clock, []), Shutdown::new(stopping), AppServices::default());
    let storage = alphorn_media::storage::Storage::open_local(&folder.path().join("media"))?;
    let routes = Router::new()
        .merge(alphorn_client_account::routes())
        .merge(alphorn_client_keys::routes())
        .merge(alphorn_client_media::routes(Arc::new(MediaRepository::new(storage, MediaConfig::default()))))
        .merge(alphorn_client_rooms::routes())
        .merge(alphorn_client_sync::routes(&alphorn_client_sync::Connections::default()));
    Ok(alphorn_http::with_middleware(routes, app, |_| |_: &axum::response::Response| ()))
}
