//! Undoes the two settings of the web client that lead beyond loopback.
//!
//! The configuration in `servers` has no mail server or SMS provider, no budget for calls, and a proxy that refuses all HTTP
//! requests. But no configuration prevents an administrator from connecting a phone system or opening a port for e-mail.

use std::time::Duration;

use anyhow::{Context as _, Result};
use http::Method;
use serde_json::json;

use crate::api::ALERTS;
use crate::hospital::{GUIDE, Hospital};
use crate::terminal::note;

const INTERVAL: Duration = Duration::from_secs(1);
const SETTINGS: [(&str, &str); 2] = [
    ("phone_system", "The phone system was removed, because the demo must not reach real phones."),
    (
        "mail_intake",
        "The port for e-mail was closed, because the demo must not be reachable from other machines.",
    ),
];

/// Returns only if the settings cannot be checked, which ends the demo.
pub(crate) async fn enforce(hospital: &Hospital) -> Result<()> {
    let failure = || format!("the demo needs the administrator {GUIDE} to keep real phones disconnected");
    loop {
        for (setting, explanation) in SETTINGS {
            let path = format!("{ALERTS}/{setting}");
            if hospital.guide.get(path.clone()).await.with_context(failure)?["settings"].is_null() {
                continue;
            }

            hospital.guide.send(Method::DELETE, path, &json!({})).await.with_context(failure)?;
            note(explanation);
            hospital.guide.say(&hospital.tour_room, explanation).await.with_context(failure)?;
        }
        tokio::time::sleep(INTERVAL).await;
    }
}
