//! `GET /_alphorn/v1/start`: what the web client reads after a sign-in, in one response
//! (`docs/decisions/0171-a-sign-in-asks-once.md`).

use std::collections::BTreeMap;

use alphorn_http::{App, Client, JsonResponse, Result, bundle, federation::encode_component};
use axum::{Extension, Router, routing::get};
use http::request::Parts;
use serde::Serialize;
use serde_json::{Value, value::RawValue};

const BACKUP: &str = "/_matrix/client/v3/room_keys/version";
const DEFAULT_KEY: &str = "m.secret_storage.default_key";

const PATHS: [&str; 17] = [
    "/_matrix/client/versions",
    "/_matrix/client/v3/capabilities",
    "/_matrix/client/v3/joined_rooms",
    "/_matrix/client/v3/profile/{user}",
    "/_matrix/client/v3/pushrules/",
    BACKUP,
    "/_matrix/client/v3/voip/turnServer",
    "/_matrix/client/unstable/io.alphorn.recovery/officers",
    "/_matrix/client/unstable/org.matrix.msc1763/retention/configuration",
    "/_matrix/client/unstable/org.matrix.msc3814.v1/dehydrated_device",
    "/_matrix/client/unstable/org.matrix.msc4143/rtc/transports",
    "/_alphorn/v1/approvals/inbox",
    "/_alphorn/v1/compliance/classes",
    "/_alphorn/v1/compliance/content-rules",
    "/_alphorn/v1/compliance/me",
    "/_alphorn/v1/organisation",
    "/_alphorn/v1/sign-in/options",
];

const ACCOUNT_DATA: [&str; 12] = [
    "io.alphorn.keyring.consents",
    "io.alphorn.keyring.devices",
    "io.alphorn.keyring.missing",
    "io.alphorn.keyring.passkeys",
    "io.alphorn.keyring.password",
    "io.alphorn.keyring.secrets",
    "io.alphorn.keyring.storage_key",
    "m.cross_signing.master",
    "m.cross_signing.self_signing",
    "m.cross_signing.user_signing",
    "m.megolm_backup.v1",
    DEFAULT_KEY,
];

#[derive(Default, Serialize)]
struct Document {
    /// The status and the body for each path.
    responses: BTreeMap<String, (u16, Box<RawValue>)>,
}

impl Document {
    async fn add(&mut self, api: &Router, parts: &Parts, paths: impl IntoIterator<Item = String>) {
        for path in paths {
            let response = bundle::read(api, parts, &path).await;
            self.responses.extend(response.map(|response| (path, response)));
        }
    }

    /// Returns a text of a response, as a segment of a path.
    fn segment(&self, path: &str, field: &str) -> Option<String> {
        let (_, body) = self.responses.get(path)?;
        let body: Value = serde_json::from_str(body.get()).ok()?;
        body[field].as_str().map(encode_component)
    }
}

/// Adds the route to those of `api`, which it reads from.
pub(crate) fn add_route(api: Router<App>, app: &App) -> Router<App> {
    let source: Router = api.clone().with_state(app.clone());

    api.route("/_alphorn/v1/start", get(document).layer(Extension(source)))
}

async fn document(Extension(api): Extension<Router>, client: Client, parts: Parts) -> Result {
    let user = encode_component(&client.user);
    let account_data = |kind: &str| format!("/_matrix/client/v3/user/{user}/account_data/{kind}");

    let mut document = Document::default();
    document.add(&api, &parts, PATHS.map(|path| path.replace("{user}", &user))).await;
    document.add(&api, &parts, ACCOUNT_DATA.map(account_data)).await;

    let backup = document.segment(BACKUP, "version").map(|version| format!("{BACKUP}/{version}"));
    let key_id = document.segment(&account_data(DEFAULT_KEY), "key");
    let key = key_id.map(|id| account_data(&format!("m.secret_storage.key.{id}")));
    document.add(&api, &parts, backup.into_iter().chain(key)).await;

    JsonResponse::from_value(&document)
}
