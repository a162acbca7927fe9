//! Building sync responses, from the request to the response body, without a network.

use std::sync::Arc;

use alphorn_domain::{MemberDetails, NewEvent, NewRoom, Preset, Signer};
use alphorn_engine::budget::WriteBudget;
use alphorn_engine::{Dependencies, Engine, Notifier, PasswordCost, RoomCommand};
use alphorn_http::{App, AppServices, HandlerConfig, RateLimits, Shutdown};
use alphorn_log::EmbeddedLog;
use alphorn_model::{OwnedRoomId, OwnedUserId, RawJson, RoomVersionId, SystemClock, SystemEntropy};
use alphorn_store::Store;
use alphorn_tests::segment;
use axum::Router;
use axum::body::Body;
use criterion::Criterion;
use http::Request;
use http_body_util::BodyExt as _;
use serde_json::{Value, json};
use tokio::runtime::Runtime;
use tower::ServiceExt as _;

/// Rooms that the account has joined.
const ROOMS: usize = 50;
/// Members of each room.
const MEMBERS: usize = 50;
/// Messages in each room.
const MESSAGES: usize = 20;

/// An account with its rooms, and the API in front of the engine.
struct Account {
    runtime: Runtime,
    router: Router,
    engine: Engine,
    user: OwnedUserId,
    token: String,
    rooms: Vec<OwnedRoomId>,
    _stop: tokio::sync::watch::Sender<bool>,
    _folder: tempfile::TempDir,
}

impl Account {
    fn new() -> Self {
        let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build().expect("a runtime");
        let folder = tempfile::tempdir().expect("a folder");
        let engine = engine(folder.path());
        let (stop, stopping) = tokio::sync::watch::channel(false);
        let site = HandlerConfig { registration_open: true, ..HandlerConfig::default() };
        let limits = RateLimits::new(Arc::new(SystemClock), []);
        let app = App::new(engine.clone(), site, limits, Shutdown::new(stopping), AppServices::default());
        let routes = Router::new()
            .merge(alphorn_client_account::routes())
            .merge(alphorn_client_sync::routes(&alphorn_client_sync::Connections::default()));
        let router = alphorn_http::with_middleware(routes, app, |_| |_: &axum::response::Response| ());
        let body =
            json!({"username": "u0", "password": "a long password", "auth": {"type": "m.login.dummy"}});
        let body = runtime.block_on(request(&router, "POST", "/_matrix/client/v3/register", "", Some(&body)));
        let token = body["access_token"].as_str().expect("a token").to_owned();
        let user = user(0);
        let mut account =
            Self { runtime, router, engine, user, token, rooms: Vec::new(), _stop: stop, _folder: folder };
        account.rooms = (0..ROOMS).map(|_| account.create_room()).collect();
        account
    }

    fn create_room(&self) -> OwnedRoomId {
        self.runtime.block_on(async {
            let new_room = NewRoom::new(self.user.clone(), RoomVersionId::V12);
            let new_room =
                NewRoom { preset: Some(Preset::PublicChat), name: Some("a room".into()), ..new_room };
            let room = self.engine.create_room(new_room).await.expect("a room");
            for number in 1..MEMBERS {
                let details = MemberDetails::default();
                let join = RoomCommand::Join { user: user(number), details };
                self.engine.room(&room).execute(join).await.expect("joined");
            }
            for number in 0..MESSAGES {
                send(&self.engine, &room, &user(number % MEMBERS)).await;
            }
            room
        })
    }

    fn request(&self, method: &str, path: &str, body: Option<&Value>) -> Value {
        self.runtime.block_on(request(&self.router, method, path, &self.token, body))
    }
}

fn engine(folder: &std::path::Path) -> Engine {
    let notifier = Arc::new(Notifier::default());
    let observer: Arc<Notifier> = Arc::clone(&notifier);
    alphorn_store::register_table_sets(&[]);
    let (store, writer) = Store::open(&folder.join("bench.db"), false, observer).expect("a store");
    let (log, _thread) = EmbeddedLog::start(writer).expect("a log");
    let name = "bench.localhost".try_into().expect("a server name");
    Engine::new(Dependencies {
        store,
        log: Arc::new(log),
        signer: Arc::new(Signer::from_seed(name, "a", &[7; 32]).expect("a key")),
        clock: Arc::new(SystemClock),
        entropy: Arc::new(SystemEntropy),
        notifier,
        node: 1,
        password_cost: PasswordCost { memory_kib: 8, iterations: 1, parallelism: 1 },
        write_budget: WriteBudget::default(),
    })
}

fn user(number: usize) -> OwnedUserId {
    format!("@u{number}:bench.localhost").try_into().expect("a user id")
}

async fn send(engine: &Engine, room: &OwnedRoomId, sender: &OwnedUserId) {
    let content = json!({"msgtype": "m.text", "body": "a message of usual length in a room"});
    let content = RawJson::of(&content).expect("JSON");
    let event = NewEvent::new(sender.clone(), "m.room.message", None, content);
    engine.room(room).execute(RoomCommand::Event(event)).await.expect("sent");
}

async fn request(router: &Router, method: &str, path: &str, token: &str, body: Option<&Value>) -> Value {
    let body = body.map_or_else(Body::empty, |body| Body::from(body.to_string()));
    let request = Request::builder()
        .method(method)
        .uri(path)
        .header("authorization", format!("Bearer {token}"))
        .header("content-type", "application/json")
        .body(body)
        .expect("a request");
    let response = router.clone().oneshot(request).await.expect("a response");
    let status = response.status();
    let bytes = response.into_body().collect().await.expect("a body").to_bytes();
    let body = serde_json::from_slice(&bytes).expect("JSON");
    assert_eq!(status, 200, "{path}: {body}");
    body
}

/// Measures first syncs, and syncs that return no or one new message, in both protocols.
pub(crate) fn sync(criterion: &mut Criterion) {
    let account = Account::new();
    let mut group = criterion.benchmark_group(format!("sync: {ROOMS} rooms of {MEMBERS} members"));
    let lazy = segment(r#"{"room":{"state":{"lazy_load_members":true}}}"#);
    let first = format!("/_matrix/client/v3/sync?timeout=0&filter={lazy}");
    group.bench_function("first, lazy members", |bencher| {
        bencher.iter(|| account.request("GET", &first, None));
    });
    group.bench_function("first, sliding, 20 rooms", |bencher| {
        bencher.iter(|| account.request("POST", SLIDING, Some(&sliding_body())));
    });
    let token = account.request("GET", &first, None);
    let token = token["next_batch"].as_str().expect("a token").to_owned();
    let incremental = format!("{first}&since={}", segment(&token));
    group.bench_function("nothing new", |bencher| {
        bencher.iter(|| account.request("GET", &incremental, None));
    });
    let room = account.rooms.first().expect("a room");
    account.runtime.block_on(send(&account.engine, room, &user(1)));
    group.bench_function("one new message", |bencher| {
        bencher.iter(|| {
            let body = account.request("GET", &incremental, None);
            assert!(body["rooms"]["join"][room.as_str()].is_object(), "the room is missing: {body}");
        });
    });
    group.finish();
}

const SLIDING: &str = "/_matrix/client/unstable/org.matrix.simplified_msc3575/sync?timeout=0";

fn sliding_body() -> Value {
    let state = json!([["m.room.name", ""], ["m.room.encryption", ""], ["m.room.member", "$LAZY"]]);
    json!({
        "conn_id": "bench",
        "lists": {"all": {"ranges": [[0, 19]], "timeline_limit": 1, "required_state": state}},
    })
}
