//! The WebSocket through which clients negotiate their media. LiveKit's clients open `/rtc/v1` or `/rtc`; if that
//! fails, they request the reason from `validate`.

use std::sync::Arc;
use std::time::Duration;

use alphorn_engine::{Topic, budget::Subject};
use alphorn_http::federation::Site;
use alphorn_http::{App, Query};
use alphorn_model::RoomId;
use alphorn_sfu::{Join, JoinError, ParticipantId, parse_join_request};
use axum::Extension;
use axum::extract::State;
use axum::extract::ws::{Message, WebSocket, WebSocketUpgrade};
use axum::response::{IntoResponse as _, Response};
use http::header::AUTHORIZATION;
use http::{HeaderMap, StatusCode};
use serde::Deserialize;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep_until, timeout};

use crate::access::may_take_part;
use crate::calls::Calls;
use crate::rules::Rules;
use crate::token::Claims;

/// The maximum size of a client's message. Offers in large calls are the largest ones.
const MESSAGE_BYTES_MAX: usize = 640 * 1024;

/// The size of the message queue for a client.
const MESSAGES_MAX: usize = 512;

/// The number of messages that a client may send at once, and the interval for further ones.
const MESSAGES_AT_ONCE: u32 = 300;
const MESSAGE_INTERVAL: Duration = Duration::from_millis(20);

/// How much longer than its processing a message counts. All calls share one thread, of which a participant can use a
/// tenth. Offers take much longer than other messages.
const TIME_FACTOR: u32 = 10;

/// The interval at which permission is checked even if nothing has changed, in case that an earlier check failed.
const CHECK_INTERVAL: Duration = Duration::from_secs(10);

/// The time limit for sending a message to a client.
const SEND_TIME_MAX: Duration = Duration::from_secs(10);

/// The time without messages after which a connection is closed. Clients send pings every few seconds.
const SILENCE_MAX: Duration = Duration::from_secs(30);

#[derive(Deserialize)]
pub(super) struct Parameters {
    access_token: Option<String>,
    join_request: Option<String>,
    auto_subscribe: Option<String>,
}

/// Returns the response for a client that cannot join.
fn refuse(status: StatusCode, reason: &'static str) -> Response {
    (status, reason).into_response()
}

/// A client that may join.
struct Admission {
    claims: Claims,
    rules: watch::Receiver<Arc<Rules>>,
    /// The rules when it was admitted.
    first_rules: Arc<Rules>,
}

/// Verifies a client's token. Browsers cannot send headers with a WebSocket, so they add the token to the URL.
async fn check(
    app: &App,
    calls: &Calls,
    headers: &HeaderMap,
    parameters: &Parameters,
) -> Result<Admission, Response> {
    let invalid = || refuse(StatusCode::UNAUTHORIZED, "invalid token");
    let header = headers.get(AUTHORIZATION).and_then(|header| header.to_str().ok()?.strip_prefix("Bearer "));
    let token = parameters.access_token.as_deref().or(header).ok_or_else(invalid)?;
    let claims = calls.tokens.verify(app.engine().now_ms(), token).ok_or_else(invalid)?;
    let busy = |_| refuse(StatusCode::SERVICE_UNAVAILABLE, "the server is busy");
    if !may_take_part(app, &claims.owner, &claims.room).await.map_err(busy)? {
        return Err(invalid());
    }
    let room = RoomId::parse(&claims.room).map_err(|_| invalid())?;
    let mut rules = calls.rules.follow(app.engine(), room).await.map_err(busy)?;
    let first_rules = Arc::clone(&rules.borrow_and_update());
    if !first_rules.admits(&claims.owner.user, app.engine().now_ms()) {
        return Err(refuse(StatusCode::UNAUTHORIZED, "a host has ended this call"));
    }
    Ok(Admission { claims, rules, first_rules })
}

/// `GET /rtc/validate` and `GET /rtc/v1/validate`.
pub(super) async fn validate(
    State(app): State<App>,
    Extension(calls): Extension<Calls>,
    headers: HeaderMap,
    Query(parameters): Query<Parameters>,
) -> Response {
    match check(&app, &calls, &headers, &parameters).await {
        Ok(_) => "success".into_response(),
        Err(refusal) => refusal,
    }
}

/// `GET /rtc`: the server offers a second connection, on which the client receives.
pub(super) async fn open(
    State(app): State<App>,
    Extension(calls): Extension<Calls>,
    headers: HeaderMap,
    Query(parameters): Query<Parameters>,
    upgrade: WebSocketUpgrade,
) -> Response {
    let admission = match check(&app, &calls, &headers, &parameters).await {
        Ok(admission) => admission,
        Err(refusal) => return refusal,
    };
    let auto_subscribe = !matches!(parameters.auto_subscribe.as_deref(), Some("0" | "false"));
    let join = Join { auto_subscribe, ..prepare(&admission) };
    accept(app, calls, admission, join, upgrade)
}

/// `GET /rtc/v1`: the client makes all offers.
pub(super) async fn open_with_request(
    State(app): State<App>,
    Extension(calls): Extension<Calls>,
    headers: HeaderMap,
    Query(parameters): Query<Parameters>,
    upgrade: WebSocketUpgrade,
) -> Response {
    let admission = match check(&app, &calls, &headers, &parameters).await {
        Ok(admission) => admission,
        Err(refusal) => return refusal,
    };
    let Ok(request) = parse_join_request(parameters.join_request.as_deref().unwrap_or_default()) else {
        return refuse(StatusCode::BAD_REQUEST, "invalid join request");
    };
    let join = Join {
        one_connection: true,
        auto_subscribe: request.connection_settings.is_none_or(|settings| settings.auto_subscribe),
        tracks: request.add_track_requests,
        offer: request.publisher_offer,
        ..prepare(&admission)
    };
    accept(app, calls, admission, join, upgrade)
}

fn prepare(Admission { claims, first_rules, .. }: &Admission) -> Join {
    let role = first_rules.role(&claims.owner.user);
    Join {
        is_listener: role.is_listener,
        may_listen: first_rules.has_hosts(),
        voice: role.voice,
        conference: claims.video.room.clone(),
        identity: claims.sub.clone(),
        owner: claims.owner.user.clone(),
        can_publish: claims.video.can_publish,
        ..Join::default()
    }
}

fn accept(app: App, calls: Calls, admission: Admission, join: Join, upgrade: WebSocketUpgrade) -> Response {
    let server = alphorn_store::server_of(&admission.claims.owner.user);
    let is_site = |site: &Site| site.server.as_str() == server;
    let is_external = server != app.engine().server_name().as_str()
        && app.federation().is_some_and(|federation| !federation.sites().iter().any(is_site));
    let join = if is_external { Join { owner: server.to_owned(), is_external, ..join } } else { join };
    // Joining takes time on the thread of all calls, above all if the request contains an offer.
    if app.limits().check("call", Subject::User(join.owner.clone())).is_err() {
        return refuse(StatusCode::TOO_MANY_REQUESTS, "too many attempts to join calls");
    }
    upgrade
        .max_message_size(MESSAGE_BYTES_MAX)
        .max_frame_size(MESSAGE_BYTES_MAX)
        .on_upgrade(move |socket| Box::pin(Session { app, calls, socket }.run(admission, join)))
}

/// Receives the next message, but not before `at`.
async fn receive(socket: &mut WebSocket, at: Instant) -> Option<Result<Message, axum::Error>> {
    sleep_until(at).await;
    socket.recv().await
}

/// Removes a participant as soon as the user is no longer allowed to take part. Never ends.
async fn watch_permission(app: App, calls: Calls, claims: Claims, participant: ParticipantId) {
    let changes = app.engine().notifier().subscribe(vec![Topic::user(&claims.owner.user)]);
    loop {
        // The first check is immediate, because the user may have been removed while the connection was opened.
        if let Ok(false) = may_take_part(&app, &claims.owner, &claims.room).await {
            // The last message contains the reason, and then the queue is closed.
            calls.expel(participant).await;
        }
        let _elapsed = timeout(CHECK_INTERVAL, changes.changed()).await;
    }
}

/// Applies changes of the room's rules to a participant. Never ends.
async fn watch_rules(calls: Calls, admission: Admission, participant: ParticipantId) {
    let Admission { claims, mut rules, first_rules } = admission;
    while rules.changed().await.is_ok() {
        let current = Arc::clone(&rules.borrow_and_update());
        let role = current.role(&claims.owner.user);
        if current.end().is_some() && current.end() != first_rules.end() {
            calls.expel(participant).await;
        } else if role.is_listener == first_rules.role(&claims.owner.user).is_listener {
            calls.set_voice(participant, role.voice).await;
        } else {
            calls.send_away(participant).await;
        }
    }
    std::future::pending::<()>().await;
}

/// Runs the WebSocket of a client.
struct Session {
    app: App,
    calls: Calls,
    socket: WebSocket,
}

impl Session {
    async fn run(mut self, admission: Admission, join: Join) {
        let mut random = [0; 8];
        self.app.engine().entropy().fill(&mut random);
        let session = u64::from_be_bytes(random);
        let ice_servers = self.calls.ice_servers(self.app.engine().now_ms(), &join.owner, session);
        let (sender, messages) = mpsc::channel(MESSAGES_MAX);
        let participant = match self.calls.join(Join { ice_servers, ..join }, session, sender).await {
            Ok(participant) => participant,
            Err(error) => return self.refuse(error).await,
        };
        // A client that does not read its messages must not delay its removal.
        let permission =
            watch_permission(self.app.clone(), self.calls.clone(), admission.claims.clone(), participant);
        let rules = watch_rules(self.calls.clone(), admission, participant);
        tokio::select! {
            () = self.pass_on(participant, messages) => {}
            () = permission => {}
            () = rules => {}
        }
        self.calls.leave(participant).await;
        // The client may already have disconnected.
        let _closed = timeout(SEND_TIME_MAX, self.socket.send(Message::Close(None))).await;
    }

    async fn refuse(&mut self, error: JoinError) {
        tracing::info!(%error, "a participant could not join a call");
        let message = Message::Binary(alphorn_sfu::refusal().into());
        let _closed = timeout(SEND_TIME_MAX, self.socket.send(message)).await;
    }

    /// Forwards messages in both directions until one side ends the call.
    async fn pass_on(&mut self, participant: ParticipantId, mut messages: mpsc::Receiver<Vec<u8>>) {
        let shutdown = self.app.shutdown().clone();
        let start = Instant::now();
        let mut read_at = start - MESSAGE_INTERVAL * MESSAGES_AT_ONCE;
        let mut silent_from = start + SILENCE_MAX;
        loop {
            tokio::select! {
                message = messages.recv() => {
                    let Some(message) = message else { return };
                    let sent = timeout(SEND_TIME_MAX, self.socket.send(Message::Binary(message.into()))).await;
                    if !matches!(sent, Ok(Ok(()))) {
                        return;
                    }
                }
                message = receive(&mut self.socket, read_at) => {
                    let now = Instant::now();
                    silent_from = now + SILENCE_MAX;
                    let time = match message {
                        Some(Ok(Message::Binary(message))) => self.calls.send(participant, message.into()).await,
                        Some(Ok(Message::Close(_)) | Err(_)) | None => return,
                        Some(Ok(_)) => Duration::ZERO,
                    };
                    // Messages above the limit are read later.
                    let earliest = now - MESSAGE_INTERVAL * MESSAGES_AT_ONCE;
                    read_at = read_at.max(earliest) + MESSAGE_INTERVAL.max(time * TIME_FACTOR);
                }
                () = sleep_until(silent_from) => return,
                () = shutdown.stopping() => return,
            }
        }
    }
}
