//! The API of the setup page. Every request except the first one contains the code.

use std::fmt::Write as _;
use std::sync::Arc;
use std::time::Duration;

use alphorn_config::Config;
use alphorn_host::control::ControlError;
use alphorn_host::control::socket::PATH;
use alphorn_host::data_dir::DataDir;
use alphorn_host::os;
use alphorn_listener::reach;
use alphorn_listener::reach::Reach;
use alphorn_model::{ErrorCode, Refusal, SystemEntropy, secret};
use axum::extract::{DefaultBodyLimit, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::sync::{Mutex, watch};

use crate::answers::{Answers, SetupResult, WrongAnswer};
use crate::apply::apply;
use crate::code::Code;
use crate::control::ControlRequest;

/// Certificates with long chains fit easily.
const BODY_BYTES_MAX: usize = 256 * 1024;
/// A wrong code costs time, so that nobody can try many over one connection.
const WRONG_CODE_DELAY: Duration = Duration::from_secs(1);

/// The running setup.
#[derive(Clone)]
pub(super) struct Page(Arc<Setup>);

struct Setup {
    config: Config,
    folder: Arc<DataDir>,
    /// The page's URLs, first for this machine.
    urls: Vec<String>,
    code: Code,
    /// Identifies this process, to check whether an address leads to it.
    instance: String,
    finished: watch::Sender<bool>,
    /// One setup at a time, and only one can succeed.
    turn: Mutex<()>,
}

#[derive(Deserialize)]
struct WithCode {
    code: String,
}

#[derive(Deserialize)]
struct CheckAddress {
    code: String,
    url: String,
}

#[derive(Deserialize)]
struct FinishRequest {
    code: String,
    answers: Answers,
}

impl Page {
    pub(super) fn new(
        config: &Config,
        folder: Arc<DataDir>,
        urls: Vec<String>,
    ) -> (Self, watch::Receiver<bool>) {
        let (finished, outcome) = watch::channel(false);
        let setup = Setup {
            config: config.clone(),
            folder,
            urls,
            code: Code::new(&SystemEntropy),
            instance: secret::alphanumeric(&SystemEntropy, 20),
            finished,
            turn: Mutex::new(()),
        };
        (Self(Arc::new(setup)), outcome)
    }

    /// The page with its files and requests.
    pub(super) fn router(&self) -> Router {
        Router::new()
            .route("/_alphorn/v1/setup", get(identify))
            .route("/_alphorn/v1/setup/begin", post(begin))
            .route("/_alphorn/v1/setup/address", post(check_address))
            .route("/_alphorn/v1/setup/finish", post(finish))
            .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
            .with_state(self.clone())
            .merge(alphorn_web::setup_router())
    }

    /// The requests of `alphorn setup` on this machine.
    pub(super) fn control_router(&self) -> Router {
        let route = post(control).layer(DefaultBodyLimit::max(BODY_BYTES_MAX));
        Router::new().route(PATH, route).with_state(self.clone())
    }

    /// What the person at the terminal has to do.
    pub(super) fn instructions(&self) -> String {
        let (urls, code) = (&self.0.urls, self.0.code.text());
        let mut text = String::from("This server is not set up yet. Open its page in a browser:\n");
        for url in urls {
            let note = if url.contains("//localhost") { "on this machine" } else { "on other machines" };
            let _ = writeln!(text, "  {url}/#{code}  ({note})");
        }
        if urls.iter().any(|url| url.starts_with("https")) {
            text.push_str(
                "At https addresses, the browser warns about the certificate, because it is temporary.\n",
            );
        }
        let _ = writeln!(
            text,
            "The page asks for the code {code}. To answer here instead, run: alphorn setup --help"
        );
        text
    }

    /// Applies the answers, even if the browser closes the connection meanwhile.
    async fn finish(&self, answers: Answers) -> Result<SetupResult, WrongAnswer> {
        let page = self.clone();
        let applied = tokio::spawn(async move { page.apply_once(answers).await });
        applied.await.unwrap_or_else(|_| Err(WrongAnswer::new("", Refusal::internal())))
    }

    async fn apply_once(&self, answers: Answers) -> Result<SetupResult, WrongAnswer> {
        let _turn = self.0.turn.lock().await;
        if *self.0.finished.borrow() {
            let message = "this server has been set up in the meantime";
            return Err(WrongAnswer::new("", Refusal::new(ErrorCode::Forbidden, message)));
        }
        let setup = Arc::clone(&self.0);
        let applied =
            tokio::task::spawn_blocking(move || apply(&setup.folder, &setup.config, &answers)).await;
        let done = applied.map_err(|error| WrongAnswer::new("", Refusal::caused_by(&error)))??;
        self.0.finished.send_replace(true);
        Ok(done)
    }

    async fn check_code(&self, typed: &str) -> Result<(), WrongAnswer> {
        if self.0.code.matches(typed) {
            return Ok(());
        }
        tokio::time::sleep(WRONG_CODE_DELAY).await;
        let refusal =
            Refusal::new(ErrorCode::Forbidden, "the code differs from the one on the server's terminal");
        Err(WrongAnswer::new("code", refusal))
    }
}

fn failure(wrong: &WrongAnswer) -> Response {
    let status = match wrong.errcode.as_str() {
        "M_FORBIDDEN" => StatusCode::FORBIDDEN,
        "M_UNKNOWN" => StatusCode::INTERNAL_SERVER_ERROR,
        _ => StatusCode::BAD_REQUEST,
    };
    (status, Json(wrong)).into_response()
}

/// Says that this server waits for its setup.
async fn identify(State(page): State<Page>) -> Json<Value> {
    Json(json!({ "instance": page.0.instance }))
}

/// Returns what the page suggests.
async fn begin(State(page): State<Page>, Json(request): Json<WithCode>) -> Response {
    if let Err(wrong) = page.check_code(&request.code).await {
        return failure(&wrong);
    }
    let addresses: Vec<_> = page.0.urls.iter().filter(|url| !url.contains("//localhost")).collect();
    let config = &page.0.config;
    Json(json!({
        "host_name": os::host_name(),
        "addresses": addresses,
        "public_base_url": config.public_base_url,
        "own_certificate": config.tls.cert_file.is_some() || config.tls.acme.enabled,
        "password_length_min": config.passwords.min_length,
    }))
    .into_response()
}

/// Checks whether a URL leads to this server.
async fn check_address(State(page): State<Page>, Json(request): Json<CheckAddress>) -> Response {
    if let Err(wrong) = page.check_code(&request.code).await {
        return failure(&wrong);
    }
    let found = reach::get(&request.url, "/_alphorn/v1/setup").await;
    let result = match found {
        Ok(answer) if answer.json_text("instance").as_deref() == Some(&page.0.instance) => Reach::Here,
        Ok(_) => Reach::Elsewhere,
        Err(reach) => reach,
    };
    Json(json!({ "result": result })).into_response()
}

async fn finish(State(page): State<Page>, Json(request): Json<FinishRequest>) -> Response {
    if let Err(wrong) = page.check_code(&request.code).await {
        return failure(&wrong);
    }
    match page.finish(request.answers).await {
        Ok(done) => Json(done).into_response(),
        Err(wrong) => failure(&wrong),
    }
}

/// Executes a command of this machine. Only the owner of the data directory can send one, so it needs no code.
async fn control(State(page): State<Page>, Json(request): Json<Value>) -> Response {
    let refuse = |errcode: &str, error: String| {
        let error = ControlError { errcode: errcode.to_owned(), error };
        (StatusCode::UNPROCESSABLE_ENTITY, Json(error)).into_response()
    };
    match serde_json::from_value(request) {
        Ok(ControlRequest::SetupInstructions) => {
            Json(json!({ "instructions": page.instructions() })).into_response()
        }
        Ok(ControlRequest::SetUp { answers }) => match page.finish(*answers).await {
            Ok(done) => Json(done).into_response(),
            Err(wrong) => refuse(&wrong.errcode, wrong.error),
        },
        Err(_) => refuse("M_FORBIDDEN", format!("this server is not set up yet\n{}", page.instructions())),
    }
}
