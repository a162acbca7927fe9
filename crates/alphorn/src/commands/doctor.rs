//! `alphorn doctor`: finds problems of this server, and suggests corrections.

mod address;
mod backup;
mod certificate;
mod channels;
mod cluster;
mod machine;
mod proxy;
mod sites;
pub(super) mod upgrade;

use alphorn_monitoring::support::Filter;
use serde::Serialize;
use serde_json::json;

use super::Output;
use crate::config::{Config, Loaded};
use crate::control_socket::client;
use crate::data_dir::read_text;

/// The severity of a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
enum Grade {
    Good,
    /// A problem for some users, or in the near future.
    Warning,
    /// A problem for all users.
    Problem,
}

/// The result of one check.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Finding {
    check: &'static str,
    grade: Grade,
    found: String,
    /// The suggested correction; empty if there is no problem.
    remedy: String,
}

impl Finding {
    fn good(check: &'static str, found: impl Into<String>) -> Self {
        Self { check, grade: Grade::Good, found: found.into(), remedy: String::new() }
    }

    fn warning(check: &'static str, found: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { check, grade: Grade::Warning, found: found.into(), remedy: remedy.into() }
    }

    fn problem(check: &'static str, found: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { check, grade: Grade::Problem, found: found.into(), remedy: remedy.into() }
    }
}

fn examine(config: &Config) -> anyhow::Result<Vec<Finding>> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let name = read_text(&config.data_dir.join("server_name"))?.map(|name| name.trim().to_owned());
    let running = runtime.block_on(client::connect(&config.data_dir))?.is_some();
    let mut findings = vec![address::name(name.as_deref()), machine::server(running)];
    if let (Some(name), true) = (&name, running) {
        findings.extend(runtime.block_on(address::check(config, name)));
        findings.extend(runtime.block_on(sites::check(config, name)));
        findings.extend(runtime.block_on(channels::check(config)));
    }
    findings.extend(runtime.block_on(channels::proxy(config)));
    findings.extend(certificate::acme_failure(config));
    findings.extend(runtime.block_on(machine::ports(config, running)));
    findings.extend(runtime.block_on(cluster::check(config)));
    findings.extend(runtime.block_on(upgrade::leftovers(config)));
    findings.extend(
        [certificate::missing_secret(config), Some(machine::clock()), machine::disk(config)]
            .into_iter()
            .flatten(),
    );
    findings.extend(backup::check(config));
    Ok(findings)
}

/// The findings for a support bundle.
pub(super) fn filtered_findings(config: &Config, filter: &Filter) -> serde_json::Value {
    let filtered = |finding: &Finding| json!({ "check": finding.check, "grade": finding.grade, "found": filter.sentence(&finding.found) });
    match examine(config) {
        Ok(findings) => json!({ "findings": findings.iter().map(filtered).collect::<Vec<_>>() }),
        Err(error) => json!({ "error": filter.sentence(&format!("{error:#}")) }),
    }
}

/// `alphorn doctor`
pub(crate) fn doctor(loaded: &Loaded, output: Output) -> anyhow::Result<()> {
    let mut findings = examine(&loaded.config)?;
    findings.extend(upgrade::ignored_settings(loaded));
    report(&findings, output)
}

/// Prints findings, and fails if one is a problem.
pub(super) fn report(findings: &[Finding], output: Output) -> anyhow::Result<()> {
    output.print(&json!({ "findings": findings }), |_| findings.iter().map(line).collect())?;
    let problems = findings.iter().filter(|finding| finding.grade == Grade::Problem).count();
    anyhow::ensure!(problems == 0, "problems found: {problems}");
    Ok(())
}

fn line(finding: &Finding) -> String {
    let grade = match finding.grade {
        Grade::Good => "good",
        Grade::Warning => "warning",
        Grade::Problem => "problem",
    };
    let mut text = format!("{grade:<8} {:<12} {}\n", finding.check, finding.found);
    if !finding.remedy.is_empty() {
        text.push_str(&format!("{:21} {}\n", "", finding.remedy));
    }
    text
}
