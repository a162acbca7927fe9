//! `GET /_matrix/client/v3/capabilities`. Specification: Client-Server API, "Capabilities negotiation"; MSC4452.

use alphorn_engine::{
    DELAY_MS_MAX, DELAYED_EVENTS_MAX,
    push::{WEB_PUSH, vapid_public_key},
};
use alphorn_http::{App, Client, JsonResponse, Result};
use axum::extract::State;
use serde_json::{Map, Value, json};

/// The supported room versions, all of them stable. Specification: "Room Versions".
const ROOM_VERSIONS: [&str; 12] = ["1", "2", "3", "4", "5", "6", "7", "8", "9", "10", "11", "12"];

/// Returns the capabilities.
pub(super) async fn get(State(app): State<App>, client: Client) -> Result {
    let available: Map<String, Value> =
        ROOM_VERSIONS.iter().map(|version| ((*version).to_owned(), "stable".into())).collect();
    let preview_url = json!({ "enabled": app.link_previews() && !client.guest });
    let may_set_password = match app.sign_in_rules() {
        Some(rules) => rules.may_set_password(&client.user).await?,
        None => true,
    };
    let changes_addresses = app.third_parties().is_some_and(alphorn_http::ThirdParties::validates_addresses);
    let mut capabilities = json!({
        "m.room_versions": { "default": app.config().default_room_version, "available": available },
        "m.change_password": { "enabled": may_set_password && !client.guest },
        "m.set_displayname": { "enabled": true },
        "m.set_avatar_url": { "enabled": true },
        "m.profile_fields": { "enabled": true },
        "m.3pid_changes": { "enabled": changes_addresses && !client.guest },
        "m.get_login_token": { "enabled": !client.guest },
        "m.preview_url": preview_url,
        "io.element.msc4452.preview_url": preview_url,
        "m.delayed_events": { "max_delay_ms": DELAY_MS_MAX, "max_scheduled": DELAYED_EVENTS_MAX },
    });
    capabilities[WEB_PUSH] = json!({ "enabled": !client.guest, "vapid": vapid_public_key(app.engine()) });
    if client.admin {
        capabilities["m.account_moderation"] = json!({ "lock": true, "suspend": true });
    }
    JsonResponse::from_value(&json!({ "capabilities": capabilities }))
}
