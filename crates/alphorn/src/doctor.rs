//! `alphorn doctor`, and the checks that need only the configuration. The command runs those itself, so that they also work while
//! the server is stopped, and asks the server for the others.

use std::sync::Arc;
use std::time::Duration;

use alphorn_client_calls::config::CallsConfig;
use alphorn_config::{Config, Loaded};
use alphorn_federation::config::FederationConfig;
use alphorn_host::checks::{Check, Selection, ServerFindings, node_of};
use alphorn_host::control::client;
use alphorn_host::data_dir::{DataDirError, read_text};
use alphorn_host::doctor::machine::egress_proxy;
use alphorn_host::doctor::{Finding, machine, report};
use alphorn_host::node::Node;
use alphorn_host::os::on_own_thread;
use alphorn_host::output::Output;
use alphorn_listener::doctor::{certificate, ports};
use alphorn_log_server::standby_sites::{self, StandbySite};
use alphorn_model::Refusal;
use alphorn_upgrade::doctor::{ignored_settings, leftovers};
use tokio::runtime::Runtime;

/// It may block.
type Examination = fn(&Config, &Runtime) -> Vec<Finding>;

const MINUTE: Duration = Duration::from_secs(60);

/// A check that would also fail during a restart of something else.
const fn patient(name: &'static str, runbook: &'static str) -> Check {
    Check { interval: MINUTE, patience: Duration::from_secs(150), ..Check::often(name, runbook) }
}

const CHECKS: [(Check, Examination); 11] = [
    (
        Check { reuse: MINUTE, ..Check::rarely("address", "operate/runbooks/nobody-can-sign-in.md") },
        |config, runtime| {
            let has_calls = config.section::<CallsConfig>().enabled;
            running_name(config, runtime).map_or_else(Vec::new, |name| {
                runtime.block_on(alphorn_listener::doctor::check(config, &name, has_calls))
            })
        },
    ),
    (patient("sites", "operate/runbooks/connected-systems.md#alphornsiteunreachable"), |config, runtime| {
        running_name(config, runtime)
            .map_or_else(Vec::new, |name| runtime.block_on(alphorn_federation::doctor::check(config, &name)))
    }),
    (patient("egress", "operate/runbooks/internet-is-gone.md"), |config, runtime| {
        Vec::from_iter(runtime.block_on(egress_proxy(config)))
    }),
    (
        Check::rarely("certificate", "operate/runbooks/nobody-can-sign-in.md#alphorncertificateexpires")
            .local(),
        |config, _| {
            certificate::acme_failure(config).into_iter().chain(certificate::missing_secret(config)).collect()
        },
    ),
    (patient("cluster", "operate/runbooks/machine-is-gone.md"), |config, runtime| {
        runtime.block_on(alphorn_log_server::doctor::check(config))
    }),
    (Check::rarely("failover", "install/load-balancer.md"), |config, runtime| {
        runtime.block_on(alphorn_log_server::failover::check(config))
    }),
    (patient("standby", "operate/runbooks/replication.md#alphornstandbylags"), |config, runtime| {
        runtime.block_on(standby_sites::list(config)).iter().map(StandbySite::finding).collect()
    }),
    (patient("upgrade", "operate/runbooks/server-errors.md#alphornupgradeoverdue"), |config, runtime| {
        runtime.block_on(leftovers(config))
    }),
    (
        Check { reuse: MINUTE, ..Check::rarely("clock", "operate/runbooks/clock-is-wrong.md").local() },
        |_, _| vec![machine::clock()],
    ),
    (patient("disk", "operate/runbooks/disk-is-full.md#alphornstoragelow").local(), |config, _| {
        Vec::from_iter(machine::disk(config))
    }),
    (patient("backup", "operate/runbooks/backups-fail.md#alphornbackupmissing"), |config, runtime| {
        // The active site makes the backups, and only it knows how they are.
        let is_standby = runtime.block_on(standby_sites::list(config)).iter().any(|site| site.here);
        if is_standby { Vec::new() } else { alphorn_backup::doctor::check(config) }
    }),
];

/// A restored server that is still mute connects to nothing, so it leaves these out.
const CONNECTING: [&str; 3] = ["address", "egress", "failover"];

fn runtime() -> std::io::Result<Runtime> {
    tokio::runtime::Builder::new_current_thread().enable_all().build()
}

fn server_name(config: &Config) -> Result<Option<String>, DataDirError> {
    Ok(read_text(&config.data_dir.join("server_name"))?.map(|name| name.trim().to_owned()))
}

fn running_name(config: &Config, runtime: &Runtime) -> Option<String> {
    runtime.block_on(client::connect(&config.data_dir)).ok()??;
    server_name(config).ok()?
}

/// Lets the server run the checks, each on a thread of its own.
pub(crate) fn add_checks(node: &Node) {
    let config = Arc::new(node.config.clone());
    for (check, examine) in CHECKS {
        node.checks.add(check, &config, move |config| async move {
            if CONNECTING.contains(&check.name) && alphorn_egress::check_unmuted().is_err() {
                return Ok(Vec::new());
            }
            let found =
                on_own_thread("check", move || runtime().map(|runtime| examine(&config, &runtime))).await;
            found.ok_or_else(|| Refusal::internal())?.map_err(|error| Refusal::caused_by(&error))
        });
    }
}

pub(crate) fn examine(config: &Config) -> anyhow::Result<Vec<Finding>> {
    let runtime = runtime()?;
    let running = runtime.block_on(client::connect(&config.data_dir))?.is_some();
    let has_sites = !config.section::<FederationConfig>().sites.is_empty();
    let mut findings = vec![
        alphorn_listener::doctor::name(server_name(config)?.as_deref(), has_sites),
        machine::server(running, &config.data_dir),
    ];
    if !running {
        let is_node = node_of(config).is_some();
        findings.extend(alphorn_maintenance::scrub::check_stopped(&config.data_dir, is_node));
    }
    findings.extend(runtime.block_on(ports(config, running)));
    for (check, examine) in CHECKS {
        findings.extend(check.complete(examine(config, &runtime), node_of(config)));
    }
    let others = Selection::Except(CHECKS.map(|(check, _)| check.name.to_owned()).into());
    let mut all = runtime.block_on(ServerFindings::request(config, &others)).unwrap_or_else(|error| {
        let found = format!("alerts and sign-in could not be checked: {error:#}");
        findings
            .extend(running.then(|| Finding::fault("server", found, "restart the server, and try again")));
        ServerFindings::default()
    });
    findings.append(&mut all.findings);
    findings.sort_by_key(|finding| finding.without_internet);
    // A lookup can still wait for a silent name server.
    runtime.shutdown_background();
    Ok(ServerFindings { findings, ..all }.into_list())
}

/// `alphorn doctor`
pub(crate) fn doctor(loaded: &Loaded, output: Output) -> anyhow::Result<()> {
    // Every finding would be about a server that does not exist.
    let data_dir = &loaded.config.data_dir;
    anyhow::ensure!(data_dir.exists(), DataDirError::Missing(data_dir.clone()));
    let mut findings = examine(&loaded.config)?;
    findings.extend(ignored_settings(loaded));
    report(&findings, output)
}
