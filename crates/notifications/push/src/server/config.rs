//! The section `[push]`.

use alphorn_config::{Check, Config, Section};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Notifications for phones and browsers: see docs/alerts/make-devices-ring.md.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct PushConfig {
    /// Pass on the notifications of other apps and websites. A phone or browser has only one push server, so they stop
    /// ringing without this.
    pub(crate) other_apps: bool,
    /// The Web Push services that can carry encrypted notifications to browsers. `*.` matches all subdomains. With an empty
    /// list, only browsers that connect to this server ring.
    pub services: Vec<String>,
    /// Maximum number of phones and browsers that wait for notifications on this node.
    pub max_connections: u32,
    /// A silent WebSocket receives a ping after this time. The ntfy app sends its own every 180 seconds, and shorter times
    /// cost battery. Lower it if a proxy or firewall closes silent connections sooner.
    pub(crate) keepalive_seconds: u16,
}

impl Default for PushConfig {
    fn default() -> Self {
        let services = [
            "*.push.apple.com",
            "fcm.googleapis.com",
            "*.notify.windows.com",
            "updates.push.services.mozilla.com",
        ];
        Self {
            other_apps: true,
            services: services.map(str::to_owned).into(),
            max_connections: 15_000,
            keepalive_seconds: 240,
        }
    }
}

impl Section for PushConfig {
    const NAME: &'static str = "push";

    fn check(check: &mut Check<'_>, config: &Config) {
        let push = config.section::<Self>();
        check.positive("push.max_connections", push.max_connections.into());
        check.positive("push.keepalive_seconds", push.keepalive_seconds.into());
    }
}
