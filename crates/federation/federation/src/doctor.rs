//! Whether the running server reaches the sites in its table.

use alphorn_config::Config;
use alphorn_host::doctor::Finding;
use alphorn_host::show::{items, text};
use serde_json::Value;

use crate::cli::request_status;
use crate::config::FederationConfig;
use crate::organisation::Organisation;

const CHECK: &str = "sites";
const RESTART: &str = "restart the server after a change of its table of sites";

/// Returns the findings of `alphorn doctor`.
pub async fn check(config: &Config, own: &str) -> Vec<Finding> {
    let config = &Organisation::read_at(config).configure(config);
    if !config.section::<FederationConfig>().enabled {
        return Vec::new();
    }
    let status = match request_status(config).await {
        Ok(status) => status,
        Err(error) => return vec![Finding::warning(CHECK, format!("{error:#}"), RESTART)],
    };

    let mut findings = Vec::new();
    for name in config.section::<FederationConfig>().sites.keys().filter(|name| *name != own) {
        let site = items(&status, "sites").find(|site| site["server"] == name.as_str());
        findings.push(link(name, site).about(name));

        if let Some(error) = site.and_then(|site| site["standby_error"].as_str()) {
            let found = format!("after a promotion, the server would not reach {name}: {error}");
            let remedy = "let the firewalls pass connections from this site to the standby site there";
            findings.push(Finding::warning(CHECK, found, remedy).about(name).about("standby"));
        }
    }

    if status["is_replaced"] == true {
        let found = "other sites know a newer server of this name, which has continued its log; what is written here stays here";
        let remedy = "keep people away from this server, and turn it into the standby site of the newer one; go on with it \
                      only if the newer one is lost for good";
        let runbook = "operate/switch-sites.md#when-the-first-site-returns";
        findings.push(Finding::problem(CHECK, found, remedy).about("replaced").with_runbook(runbook));
    }
    findings
}

fn link(name: &str, site: Option<&Value>) -> Finding {
    let Some(site) = site else {
        return Finding::warning(CHECK, format!("the running server does not know {name}"), RESTART);
    };
    if site["unreachable_since"].is_u64() || site["last_response_at"].is_null() {
        let found =
            format!("the server does not reach {name}; waiting events: {}", text(&site["backlog"], "events"));
        return Finding::fault(CHECK, found, "`alphorn federation check` says why");
    }

    match site["reaches_this_site"].as_bool() {
        Some(true) => Finding::good(CHECK, format!("the server reaches {name}, and is reached from there")),
        Some(false) => {
            let found = format!("{name} does not reach this server, so its messages and alerts wait");
            Finding::fault(CHECK, found, "`alphorn federation check` there says why")
        }
        None => Finding::good(CHECK, format!("the server reaches {name}")),
    }
}
