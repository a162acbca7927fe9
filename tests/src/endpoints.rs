//! Sends valid and invalid requests to every operation in the specification's OpenAPI documents. The server
//! must not return internal errors or panic, and must still respond to other users immediately.

mod request;

use std::time::{Duration, Instant};

use bytes::Bytes;
use http::Method;
use rand::{SeedableRng as _, rngs::StdRng};
use serde_json::json;

use crate::http::{Client, HttpError, segment};
use crate::server::{PASSWORD, Server};
use crate::user::User;

use request::{KnownIds, Operation, Request};

/// Response timeout.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);

/// Longest acceptable delay for other users, for debug builds on busy machines.
const DELAY_MAX: Duration = Duration::from_secs(3);

/// Number of requests between two checks of other users.
const CHECK_INTERVAL: usize = 50;

/// Number of findings after which a run ends.
const FINDINGS_MAX: usize = 20;

/// Settings of a run.
#[derive(Clone, Copy, Debug)]
pub struct Settings {
    /// Seed of the random requests.
    pub seed: u64,
    /// Number of requests to each operation.
    pub rounds: u32,
    /// No round starts after this time.
    pub time_max: Duration,
}

/// Results of a run.
#[derive(Clone, Debug, Default)]
pub struct Report {
    /// Number of requests.
    pub requests: usize,
    /// Number of successful requests.
    pub accepted: usize,
    /// Longest delay of another user.
    pub longest_delay: Duration,
    /// Violations, with the request that caused them.
    pub findings: Vec<String>,
}

/// Starts a server and sends the requests.
pub async fn run(settings: Settings) -> Report {
    let server = Server::builder().config("[metrics]\nenabled = true").start().await;
    let mut run = Run::start(&server, settings.seed).await;
    let (operations, start) = (Operation::all(), Instant::now());
    for _ in 0..settings.rounds {
        for operation in &operations {
            let request = Request::random(operation, &run.known_ids, &mut run.random);
            run.send(&request).await;
            if run.report.requests.is_multiple_of(CHECK_INTERVAL) {
                run.check_other_users().await;
            }
        }
        if start.elapsed() > settings.time_max || run.report.findings.len() >= FINDINGS_MAX {
            break;
        }
    }
    run.check_other_users().await;
    run.check_panics().await;
    run.report
}

struct Run<'a> {
    server: &'a Server,
    client: Client,
    random: StdRng,
    known_ids: KnownIds,
    /// Sends the requests. It is replaced if a request signed it out or deactivated it.
    sender: User,
    senders: usize,
    /// Another user, who must not be affected.
    alice: User,
    room: String,
    report: Report,
}

impl<'a> Run<'a> {
    async fn start(server: &'a Server, seed: u64) -> Self {
        let alice = server.register("alice").await;
        let room = alice.create_room(json!({ "preset": "public_chat", "room_alias_name": "ward" })).await;
        let sender = server.register("sender0").await;
        let mut run = Self {
            server,
            client: server.client().clone().with_response_timeout(RESPONSE_TIMEOUT),
            random: StdRng::seed_from_u64(seed),
            known_ids: KnownIds::default(),
            sender,
            senders: 1,
            alice,
            room,
            report: Report::default(),
        };
        run.create_known_ids().await;
        run
    }

    /// Lets the sender join the room, and creates content whose ids requests can use.
    async fn create_known_ids(&mut self) {
        let sender = &self.sender;
        sender.join(&self.room).await;
        let message = sender.send_text(&self.room, "hello").await;
        let filter = format!("/_matrix/client/v3/user/{}/filter", segment(&sender.user_id));
        let filter = sender.post(&filter, json!({ "room": { "timeline": { "limit": 5 } } })).await.json();
        let since = sender.sync(None).await;
        let media =
            sender.raw(Method::POST, "/_matrix/media/v3/upload", &[], Bytes::from("bytes")).await.json();
        let text = |value: &serde_json::Value| value.as_str().unwrap_or_default().to_owned();
        self.known_ids = KnownIds {
            users: vec![sender.user_id.clone(), self.alice.user_id.clone()],
            device: sender.device_id.clone(),
            room: self.room.clone(),
            event: message,
            filter: text(&filter["filter_id"]),
            since: text(&since["next_batch"]),
            media: text(&media["content_uri"]).rsplit('/').next().unwrap_or_default().to_owned(),
            password: PASSWORD.to_owned(),
        };
    }

    async fn send(&mut self, request: &Request) {
        let token = request.signed_in.then_some(self.sender.access_token.as_str());
        let headers = [("content-type", "application/json")];
        let body = Bytes::from(request.body.clone());
        let response = self.client.send(request.method.clone(), &request.path, token, &headers, body).await;
        self.report.requests += 1;
        let finding = match response {
            // A path that is not valid HTTP cannot be sent.
            Err(HttpError::Build(_)) => None,
            Err(error) => Some(error.to_string()),
            Ok(response) => {
                self.report.accepted += usize::from(response.status.is_success());
                if response.json()["errcode"] == "M_UNKNOWN_TOKEN"
                    || response.json()["errcode"] == "M_USER_DEACTIVATED"
                {
                    self.replace_sender().await;
                }
                // These errors are specified for other services and for long polls.
                let specified = matches!(response.status.as_u16(), 0..500 | 502..=504);
                (!specified || response.json().is_null() && response.status.is_client_error())
                    .then(|| response.summary())
            }
        };
        if let Some(finding) = finding {
            self.report.findings.push(format!("{request}: {finding}"));
        }
    }

    async fn replace_sender(&mut self) {
        self.sender = self.server.register(&format!("sender{}", self.senders)).await;
        self.senders += 1;
        self.create_known_ids().await;
    }

    async fn check_other_users(&mut self) {
        let start = Instant::now();
        self.alice.send_text(&self.room, "check").await;
        self.alice.get("/_matrix/client/v3/joined_rooms").await.expect_ok();
        self.alice.sync(None).await;
        let delay = start.elapsed();
        self.report.longest_delay = self.report.longest_delay.max(delay);
        if delay > DELAY_MAX {
            self.report.findings.push(format!("another user waited {delay:?}"));
        }
    }

    async fn check_panics(&mut self) {
        let page = self.server.get("/metrics").await;
        let page = String::from_utf8_lossy(&page.bytes).into_owned();
        let panics = page.lines().find_map(|line| line.strip_prefix("alphorn_panics_total "));
        if panics != Some("0") {
            self.report.findings.push(format!("panics: {panics:?}"));
        }
    }
}
