//! Everything that one person can issue or own, and whether it still works.

use std::collections::BTreeSet;

use http::Method;
use serde_json::{Value, json};

use crate::alerts::{ALERTS, plan, until};
use crate::mock::Mock;
use crate::user::new_transaction_id;
use crate::{Server, User, segment};

/// The path of the API for holdings.
pub const HOLDINGS: &str = "/_alphorn/admin/v1/holdings";

/// Lets webhooks and commands reach [`Issued::receiver`].
pub const CONFIG: &str =
    "hooks.internal_hosts = ['127.0.0.1']\nalerts.webhook_internal_hosts = ['127.0.0.1']";

/// The kinds that stop by themselves when their holder leaves.
pub const STOPPING: [&str; 6] =
    ["command", "invitation", "registration_token", "room_hook", "watcher", "webhook"];

/// The kinds that work until somebody ends them.
pub const CONTINUING: [&str; 6] = ["bot", "bridge", "cap_source", "place_link", "scim_token", "source"];

const ADMIN: &str = "/_alphorn/admin/v1";
const INTEGRATIONS: &str = "/_alphorn/v1/integrations";
const WHOAMI: &str = "/_matrix/client/v3/account/whoami";

/// The server accepts it, and alerts nobody.
const TEST_WARNING: &str = "<alert xmlns='urn:oasis:names:tc:emergency:cap:1.2'><identifier>1</identifier><sender>weather</sender>\
                            <sent>2020-01-01T00:00:00-00:00</sent><status>Test</status><msgType>Alert</msgType>\
                            <scope>Public</scope></alert>";

/// What a person has issued. All its ids end in the person's username.
pub struct Issued {
    /// Where their webhook and their slash command lead.
    pub receiver: Mock,
    /// A room that they lead, with their colleague in it.
    pub room: String,
    /// The path of their weekly meeting, to which the colleague is invited.
    pub meeting: String,
    name: String,
    colleague: User,
    /// For each secret, a request that works as long as it does. See [`accepted`].
    pub probes: Vec<Value>,
}

fn text(value: &Value) -> String {
    value.as_str().unwrap().to_owned()
}

/// Gives somebody all roles that [`Issued::create`] needs.
pub async fn empower(server: &Server, name: &str) {
    for command in [
        &["user", "admin", name][..],
        &["alert", "roles", name, "--sender", "critical", "--officer", "--planner"],
    ] {
        let output = server.run_async(command).await;
        assert!(output.status.success(), "{output:?}");
    }
}

/// Returns the path of a person in the API for holdings.
#[must_use]
pub fn person_path(person: &User) -> String {
    format!("{HOLDINGS}/people/{}", segment(&person.user_id))
}

/// Returns the kinds in a preview.
#[must_use]
pub fn kinds(preview: &Value) -> BTreeSet<&str> {
    preview["holdings"].as_array().unwrap().iter().map(|things| things["kind"].as_str().unwrap()).collect()
}

/// Returns the kinds whose secrets a server accepts.
pub async fn accepted(server: &Server, probes: &[Value]) -> BTreeSet<&'static str> {
    let mut kinds = BTreeSet::new();
    for probe in probes {
        let method = text(&probe["method"]).parse().unwrap();
        let body = probe["body"].as_str().map_or_else(|| probe["body"].to_string(), str::to_owned);
        let headers =
            [("content-type", if body.starts_with('<') { "application/xml" } else { "application/json" })];
        let response = server
            .client()
            .send(method, &text(&probe["path"]), probe["token"].as_str(), &headers, body.into())
            .await
            .unwrap();

        let is_accepted = response.status.is_success()
            && (probe["kind"] != "registration_token" || response.json()["valid"] == true);
        kinds.extend(
            STOPPING.into_iter().chain(CONTINUING).filter(|kind| is_accepted && probe["kind"] == *kind),
        );
    }
    kinds
}

impl Issued {
    /// Lets `issuer` create one of everything. Their temporary passwords and one-time codes cannot be tried without using them up.
    pub async fn create(issuer: &User, colleague: &User) -> Self {
        let name = issuer.user_id[1..].split(':').next().unwrap().to_owned();
        let room = issuer
            .create_room(json!({ "name": format!("Team {name}"), "invite": [colleague.user_id] }))
            .await;
        colleague.join(&room).await;

        let schedule = json!({ "start": "2030-01-07T09:00", "minutes": 30, "zone": "Europe/Zurich", "recurrence": "weekly" });
        let meeting = json!({
            "transaction_id": new_transaction_id(), "title": format!("Weekly {name}"), "schedule": schedule,
            "invitees": [colleague.user_id],
        });
        let meeting = issuer.post("/_alphorn/v1/meetings", meeting).await.expect_ok();
        let meeting = format!("/_alphorn/v1/meetings/{}", text(&meeting["meeting"]["id"]));

        let receiver = Mock::start().await.unwrap();
        let mut issued =
            Self { receiver, room, meeting, name, colleague: colleague.clone(), probes: Vec::new() };
        issued.create_ways_in(issuer).await;
        issued.create_integrations(issuer).await;
        issued.create_for_alerts(issuer).await;
        issued
    }

    fn probe(&mut self, kind: &'static str, request: (Method, &str), token: Option<&Value>, body: Value) {
        let (method, path) = request;
        self.probes.push(
            json!({ "kind": kind, "method": method.as_str(), "path": path, "token": token, "body": body }),
        );
    }

    fn url(&self, path: &str) -> String {
        format!("http://{}/{path}", self.receiver.address)
    }

    async fn create_ways_in(&mut self, issuer: &User) {
        let spare = json!({ "username": format!("spare-{}", self.name), "administrator": true, "expires_in_ms": 90 * 86_400_000_u64 });
        let invitation = issuer.post(&format!("{ADMIN}/people"), spare).await.expect_ok();
        self.probe(
            "invitation",
            (Method::POST, "/_alphorn/v1/invitation"),
            None,
            json!({ "code": invitation["code"] }),
        );

        let token = json!({ "token": format!("code-{}", self.name) });
        issuer.post(&format!("{ADMIN}/registration_tokens"), token).await.expect_ok();
        let validity = format!(
            "/_matrix/client/v1/register/m.login.registration_token/validity?token=code-{}",
            self.name
        );
        self.probe("registration_token", (Method::GET, &validity), None, json!({}));

        let scim =
            issuer.post(&format!("{ADMIN}/directory/tokens"), json!({ "name": self.name })).await.expect_ok();
        self.probe("scim_token", (Method::GET, "/_alphorn/scim/v2/Users"), Some(&scim["token"]), json!({}));
    }

    async fn create_integrations(&mut self, issuer: &User) {
        let hooks = format!("{INTEGRATIONS}/hooks");
        let command =
            json!({ "url": self.url("command"), "settings": { "kind": "command", "name": self.name } });
        issuer.post(&hooks, command).await.expect_ok();

        let incoming = json!({ "room_id": self.room, "settings": { "kind": "incoming", "name": "Builds" } });
        let url = text(&issuer.post(&hooks, incoming).await.expect_ok()["url"]);
        self.probe(
            "room_hook",
            (Method::POST, &url[url.find("/_alphorn").unwrap()..]),
            None,
            json!({ "text": "Built" }),
        );

        let bot = json!({ "username": format!("bot-{}", self.name), "name": "Bot" });
        let bot = issuer.post(&format!("{INTEGRATIONS}/bots"), bot).await.expect_ok();
        self.probe("bot", (Method::GET, WHOAMI), Some(&bot["access_token"]), json!({}));

        let token = json!(format!("the-token-of-the-bridge-of-{}-0123456789", self.name));
        let registration = json!({
            "id": format!("bridge-{}", self.name), "url": null, "as_token": token, "hs_token": format!("to-{}", text(&token)),
            "sender_localpart": format!("bridge-{}", self.name), "namespaces": {},
        });
        let bridge = json!({ "registration": registration.to_string() });
        issuer.post("/_alphorn/v1/appservices/services", bridge).await.expect_ok();
        self.probe("bridge", (Method::GET, WHOAMI), Some(&token), json!({}));
    }

    async fn create_for_alerts(&mut self, issuer: &User) {
        let name = self.name.clone();
        let put =
            async |path: String, body: Value| issuer.put(&format!("{ALERTS}/{path}"), body).await.expect_ok();

        let mut template = plan("Failure");
        template["steps"] = json!([{ "audience": [{ "kind": "person", "id": self.colleague.user_id }], "wait_seconds": 3_600 }]);
        put(format!("templates/{name}"), template).await;
        put(
            format!("webhooks/{name}"),
            json!({ "name": name, "url": self.url("webhook"), "events": ["alert.raised"] }),
        )
        .await;

        let source = |format: &str| json!({ "name": format!("{format} {name}"), "template": name, "format": format, "repeat_seconds": 3_600 });
        let created = put(format!("sources/source-{name}"), source("alertmanager")).await;
        let signals = format!("{ALERTS}/sources/source-{name}/signals");
        let recovery = json!({ "status": "resolved", "groupKey": "disk", "alerts": [{ "status": "resolved", "labels": { "alertname": "Disk" } }] });
        self.probe("source", (Method::POST, &signals), Some(&created["token"]), recovery);

        let mut watcher = source("watcher");
        watcher["heartbeat_seconds"] = (32 * 86_400).into();
        let created = put(format!("sources/watcher-{name}"), watcher).await;
        let call_list = format!("{ALERTS}/sources/watcher-{name}/call_list");
        self.probe("watcher", (Method::GET, &call_list), Some(&created["token"]), json!({}));

        let cap = json!({ "name": name, "template": name, "poll_seconds": 300, "areas": [] });
        let created = put(format!("cap/sources/{name}"), cap).await;
        let messages = format!("{ALERTS}/cap/sources/{name}/messages");
        self.probe("cap_source", (Method::POST, &messages), Some(&created["token"]), TEST_WARNING.into());

        put(format!("places/{name}"), json!({ "name": format!("Desk {name}") })).await;
        let link = issuer.post(&format!("{ALERTS}/places/{name}/link"), json!({})).await.expect_ok();
        let sync = format!("{ALERTS}/desktop/sync");
        self.probe("place_link", (Method::POST, &sync), Some(&link["key"]), json!({ "can_sound": true }));
    }

    /// Returns the kinds that still let somebody in, or send something out. `officer` has the roles for alerts.
    pub async fn working(&self, server: &Server, officer: &User) -> BTreeSet<&'static str> {
        let mut working = accepted(server, &self.probes).await;

        let command = format!("{INTEGRATIONS}/rooms/{}/commands", segment(&self.room));
        let test = format!("{ALERTS}/webhooks/{}/test", self.name);
        let requests = [
            ("command", &self.colleague, command, json!({ "name": self.name })),
            ("webhook", officer, test, json!({})),
        ];
        for (kind, user, path, body) in requests {
            let before = self.receiver.calls(kind).len();
            if user.post(&path, body).await.status.is_success() && kind == "webhook" {
                until("the test of the webhook", async || self.receiver.calls(kind).len() > before).await;
            }
            if self.receiver.calls(kind).len() > before {
                working.insert(kind);
            }
        }
        working
    }
}
