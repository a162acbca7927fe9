//! What tests of alerts share: providers, people with addresses, and what a Matrix client sees.

pub mod ari;
pub mod asterisk;
pub mod drill;
pub mod outage;
pub mod providers;
pub mod watcher;

use serde_json::{Value, json};

use crate::server::SERVER_NAME;
use crate::sms::SmsGateway;
use crate::smtp::SmtpServer;
use crate::user::new_transaction_id;
pub use crate::wait::until;
use crate::{Response, Server, User, segment};

/// The path of the alerts API.
pub const ALERTS: &str = "/_alphorn/v1/alerts";

/// A mail server and two SMS gateways.
pub struct Providers {
    /// The fallback mail server. The first one does not exist.
    pub smtp: SmtpServer,
    /// The preferred gateway.
    pub sms: SmsGateway,
    /// The second gateway.
    pub second_sms: SmsGateway,
    /// The server's configuration for them.
    pub config: String,
}

impl Providers {
    /// Starts the providers.
    pub async fn start() -> Self {
        let smtp = SmtpServer::start(([127, 0, 0, 1], 0).into()).await.unwrap();
        let (sms, second_sms) = (SmsGateway::start().await.unwrap(), SmsGateway::start().await.unwrap());
        let mail = "server = '127.0.0.1'\nencryption = 'none'\nsender = 'chat@example.org'";
        let config = format!(
            "public_base_url = 'https://chat.example.org'\n[email]\n{mail}\nport = 1\n\
             [alerts]\nsms_prefixes = ['+4179']\n[alerts.fallback_email]\n{mail}\nport = {}\n{}{}",
            smtp.address.port(),
            sms.config("first"),
            second_sms.config("second"),
        );
        Self { smtp, sms, second_sms, config }
    }
}

/// Runs `alphorn alert` with arguments that are separated by spaces, and returns its output.
pub async fn command(server: &Server, arguments: &str) -> String {
    let output =
        server.run_async(&["alert"].into_iter().chain(arguments.split(' ')).collect::<Vec<_>>()).await;
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Registers `officer`, who has all roles.
pub async fn officer(server: &Server) -> User {
    let officer = server.register("officer").await;
    set_profile(&officer, "phone", "+41799999999").await;
    command(server, "roles officer --sender critical --officer --planner").await;
    officer
}

/// The phone number of [`nurse`].
#[must_use]
pub fn number(index: usize) -> String {
    format!("+4179{index:07}")
}

/// Sets a field of the work profile.
pub async fn set_profile(user: &User, field: &str, value: &str) {
    let key = format!("io.alphorn.{field}");
    let path = format!("/_matrix/client/v3/profile/{}/{key}", segment(&user.user_id));
    user.put(&path, json!({ key: value })).await.expect_ok();
}

/// Registers a person of the department `Ward` with a phone number and an e-mail address.
pub async fn nurse(server: &Server, index: usize) -> User {
    let user = server.register(&format!("nurse{index}")).await;
    set_profile(&user, "department", "Ward").await;
    set_profile(&user, "phone", &number(index)).await;
    set_profile(&user, "email", &format!("nurse{index}@example.org")).await;
    user
}

/// A critical alert to the department `Ward` on all channels, with one step.
#[must_use]
pub fn plan(title: &str) -> Value {
    let audience = json!([{ "kind": "department", "id": "Ward" }]);
    json!({
        "severity": "critical", "title": title, "answers": ["Coming", "Cannot come"], "lifetime_seconds": 86_400,
        "steps": [{ "audience": audience, "email": true, "sms": true, "wait_seconds": 3_600 }],
    })
}

/// Requests an alert, with a new transaction id.
pub async fn try_raise(sender: &User, mut body: Value) -> Response {
    body["transaction_id"] = new_transaction_id().into();
    sender.post(ALERTS, body).await
}

/// Raises an alert, and returns its path.
pub async fn raise(sender: &User, plan: Value) -> String {
    format!(
        "{ALERTS}/{}",
        try_raise(sender, json!({ "plan": plan })).await.expect_ok()["id"].as_str().unwrap()
    )
}

/// Returns the messages of the alert service that a Matrix client receives and that contain a text.
pub async fn chat_messages(user: &User, text: &str) -> Vec<Value> {
    let rooms = user.get("/_matrix/client/v3/joined_rooms").await.expect_ok();
    let mut events = Vec::new();
    for room in rooms["joined_rooms"].as_array().unwrap() {
        events.extend(user.messages(room.as_str().unwrap()).await);
    }
    events.retain(|event| event["sender"] == format!("@_alerts:{SERVER_NAME}"));
    events.retain(|event| event["content"]["body"].as_str().is_some_and(|body| body.contains(text)));
    events
}

/// Waits for a message of the alert service, and returns its room and event id.
pub async fn wait_for_chat(user: &User, text: &str) -> (String, String) {
    until(text, async || !chat_messages(user, text).await.is_empty()).await;
    let event = chat_messages(user, text).await.remove(0);
    ["room_id", "event_id"].map(|field| event[field].as_str().unwrap().to_owned()).into()
}

/// Returns what the board of an alert says about a recipient; `null` if the person is none.
pub async fn recipient(officer: &User, alert: &str, user_id: &str) -> Value {
    officer.get(&format!("{alert}/recipients?user_id={}", segment(user_id))).await.expect_ok()["recipients"]
        [0]
    .clone()
}

/// Returns the field `name` of that item of a list which is about a channel.
#[must_use]
pub fn on_channel<'a>(list: &'a Value, channel: &str, name: &str) -> Option<&'a str> {
    list.as_array()?.iter().find(|item| item["channel"] == channel)?[name].as_str()
}
