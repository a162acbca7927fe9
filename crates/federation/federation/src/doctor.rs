//! Whether the running server reaches the sites in its table.

use alphorn_config::Config;
use alphorn_host::doctor::Finding;
use alphorn_host::show::{items, text};

use crate::cli::request_status;
use crate::config::FederationConfig;

const CHECK: &str = "sites";
const RESTART: &str = "restart the server after a change of its table of sites";

/// Returns the findings of `alphorn doctor`.
pub async fn check(config: &Config, own: &str) -> Vec<Finding> {
    if !config.section::<FederationConfig>().enabled {
        return Vec::new();
    }
    let status = match request_status(config).await {
        Ok(status) => status,
        Err(error) => return vec![Finding::warning(CHECK, format!("{error:#}"), RESTART)],
    };
    let mut findings = Vec::new();
    for name in config.section::<FederationConfig>().sites.keys().filter(|name| *name != own) {
        findings.push(
            match items(&status, "sites").find(|site| site["server"] == name.as_str()) {
                None => Finding::warning(CHECK, format!("the running server does not know {name}"), RESTART),
                Some(site) if site["unreachable_since"].is_null() && site["last_response_at"].is_u64() => {
                    Finding::good(CHECK, format!("the server reaches {name}"))
                }
                Some(site) => Finding::fault(
                    CHECK,
                    format!(
                        "the server does not reach {name}; waiting events: {}",
                        text(&site["backlog"], "events")
                    ),
                    "`alphorn federation check` says why",
                ),
            }
            .about(name),
        );
    }
    findings
}
