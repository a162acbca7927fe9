//! Whether the running server reaches the sites in its table.

use super::Finding;
use crate::commands::federation::request_status;
use crate::commands::show::{items, text};
use crate::config::Config;

const CHECK: &str = "sites";
const RESTART: &str = "restart the server after a change of its table of sites";

pub(super) async fn check(config: &Config, own: &str) -> Vec<Finding> {
    if !config.federation.enabled {
        return Vec::new();
    }
    let status = match request_status(config).await {
        Ok(status) => status,
        Err(error) => return vec![Finding::warning(CHECK, format!("{error:#}"), RESTART)],
    };
    let mut findings = Vec::new();
    for name in config.federation.sites.keys().filter(|name| *name != own) {
        findings.push(match items(&status, "sites").find(|site| site["server"] == name.as_str()) {
            None => Finding::warning(CHECK, format!("the running server does not know {name}"), RESTART),
            Some(site) if site["unreachable_since"].is_null() && site["last_response_at"].is_u64() => {
                Finding::good(CHECK, format!("the server reaches {name}"))
            }
            Some(site) => Finding::warning(
                CHECK,
                format!(
                    "the server does not reach {name}; waiting events: {}",
                    text(&site["backlog"], "events")
                ),
                "`alphorn federation check` says why",
            ),
        });
    }
    findings
}
