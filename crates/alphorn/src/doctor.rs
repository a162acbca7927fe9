//! `alphorn doctor`: finds problems of this server, and suggests corrections.

use alphorn_client_calls::config::CallsConfig;
use alphorn_config::{Config, Loaded};
use alphorn_federation::config::FederationConfig;
use alphorn_host::control::client;
use alphorn_host::data_dir::{DataDirError, read_text};
use alphorn_host::doctor::machine::egress_proxy;
use alphorn_host::doctor::{Finding, machine, report};
use alphorn_host::output::Output;
use alphorn_listener::doctor::{certificate, ports};
use alphorn_log_server::standby_sites::{self, StandbySite};
use alphorn_upgrade::doctor::{ignored_settings, leftovers};

pub(crate) fn examine(config: &Config) -> anyhow::Result<Vec<Finding>> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let name = read_text(&config.data_dir.join("server_name"))?.map(|name| name.trim().to_owned());
    let running = runtime.block_on(client::connect(&config.data_dir))?.is_some();
    let has_sites = !config.section::<FederationConfig>().sites.is_empty();
    let mut findings =
        vec![alphorn_listener::doctor::name(name.as_deref(), has_sites), machine::server(running)];
    if let (Some(name), true) = (&name, running) {
        findings.extend(runtime.block_on(alphorn_listener::doctor::check(
            config,
            name,
            config.section::<CallsConfig>().enabled,
        )));
        findings.extend(runtime.block_on(alphorn_federation::doctor::check(config, name)));
        findings.extend(runtime.block_on(alphorn_alerts::doctor::check(config)));
    }
    findings.extend(runtime.block_on(egress_proxy(config)));
    findings.extend(certificate::acme_failure(config));
    findings.extend(runtime.block_on(ports(config, running)));
    findings.extend(runtime.block_on(alphorn_log_server::doctor::check(config)));
    let standby_sites = runtime.block_on(standby_sites::list(config));
    findings.extend(standby_sites.iter().map(StandbySite::finding));
    findings.extend(runtime.block_on(leftovers(config)));
    findings.extend(
        [certificate::missing_secret(config), Some(machine::clock()), machine::disk(config)]
            .into_iter()
            .flatten(),
    );
    // The active site makes the backups, and only it knows how they are.
    if !standby_sites.iter().any(|site| site.here) {
        findings.extend(alphorn_backup::doctor::check(config));
    }
    if !alphorn_host::cluster::is_node(config) {
        findings
            .push(Finding::good("machines", "one: if it fails, Alphorn stops until the backup is restored"));
    }
    Ok(findings)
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
