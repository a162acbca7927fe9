//! The other machines of the cluster: whether they respond.

use std::collections::{BTreeMap, btree_map::Entry};
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;
use std::time::Instant;

use alphorn_cluster::{Machine, Stage};
use alphorn_config::Config;
use alphorn_host::doctor::Announcement;
use alphorn_host::doctor::Finding;
use alphorn_model::{Clock as _, SystemClock};
use hyper::Uri;
use tokio::net::TcpStream;
use tokio::sync::Mutex;

use crate::exchange::{CLOCK_SKEW_MS_MAX, HelloResponse};
use crate::files::LocalCluster;
use crate::{CLIENT_PORT, ROUTE_PORT, supervisor};

const CHECK: &str = "cluster";
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);

/// Checks the machines of a cluster whose log servers Alphorn manages.
pub async fn check(config: &Config) -> Vec<Finding> {
    let cluster = match LocalCluster::read(&config.data_dir) {
        Ok(Some(cluster)) => cluster,
        Ok(None) => return Vec::new(),
        Err(error) => {
            let remedy = "let this machine join again, with an empty data directory";
            return vec![Finding::problem(CHECK, format!("{error:#}"), remedy)];
        }
    };
    let mut findings = Vec::new();
    if let Some(own) = cluster.own().filter(|own| own.stage != Stage::Waiting)
        && !connects(own.address, CLIENT_PORT).await
    {
        let remedy = "run `systemctl start alphorn-log`; `journalctl --unit alphorn-log` says why it stopped";
        findings.push(Finding::problem(CHECK, "the log server of this machine does not run", remedy));
    }
    let responses = supervisor::say_hello(&cluster, 0).await;
    let needs_others = !cluster.machines.log_servers_except(Some(cluster.node)).is_empty();
    let is_alone = needs_others && responses.iter().all(|(_, response)| response.is_err());
    for (node, response) in responses {
        let Some(machine) = cluster.machines.get(node) else { continue };
        findings.push(
            match response {
                Ok(response) => judge(machine, &response).await,
                Err(error) => Finding::problem(
                    CHECK,
                    format!("machine {node}: {error}"),
                    match is_alone {
                        true => {
                            "if no other machine returns, run `alphorn cluster leave --alone` here".to_owned()
                        }
                        false => format!("if it does not return, run `alphorn cluster replace {node}`"),
                    },
                ),
            }
            .about(node),
        );
    }
    // The check `machines` tells the administrators.
    findings.into_iter().map(|finding| finding.announced(Announcement::Nobody)).collect()
}

/// Returns the IP address that a URL has in place of a name.
pub(crate) fn address_of(url: &str) -> Option<IpAddr> {
    url.parse::<Uri>().ok()?.host()?.trim_matches(['[', ']']).parse().ok()
}

/// NATS logs each bare connection as an error, so a running server tries an open port only once a day.
async fn connects(address: IpAddr, port: u16) -> bool {
    static OPEN: Mutex<BTreeMap<SocketAddr, Instant>> = Mutex::const_new(BTreeMap::new());
    let (target, mut open) = (SocketAddr::new(address, port), OPEN.lock().await);
    open.retain(|_, at| at.elapsed() < Duration::from_secs(86_400));
    if let Entry::Vacant(entry) = open.entry(target)
        && let Ok(Ok(_)) = tokio::time::timeout(CONNECT_TIMEOUT, TcpStream::connect(target)).await
    {
        entry.insert(Instant::now());
    }
    open.contains_key(&target)
}

/// Judges a machine that responds.
async fn judge(machine: &Machine, response: &HelloResponse) -> Finding {
    let node = machine.node;
    let skew_ms = SystemClock.now_ms().abs_diff(response.now_ms);
    if skew_ms > CLOCK_SKEW_MS_MAX {
        let found = format!("the clock of machine {node} differs by {} seconds", skew_ms / 1000);
        return Finding::problem(CHECK, found, "synchronise both, for example with systemd-timesyncd");
    }
    if response.version != alphorn_model::release::version() {
        let found = format!("the log server of machine {node} has version {} of Alphorn", response.version);
        let remedy = "upgrade all machines, and run `alphorn upgrade restart` where the installed version does not run";
        return Finding::warning(CHECK, found, remedy);
    }
    for port in [CLIENT_PORT, ROUTE_PORT] {
        if machine.stage != Stage::Waiting && !connects(machine.address, port).await {
            let found = format!("nobody answers at port {port} of machine {node}");
            let remedy =
                "let the firewalls between the machines pass this port, or start `alphorn-log` there";
            return Finding::problem(CHECK, found, remedy);
        }
    }
    Finding::good(CHECK, format!("machine {node} ({}) responds", machine.address))
}
