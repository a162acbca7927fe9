//! Whether messages get out: the providers of alerts, and push gateways.

use alphorn_config::Config;
use alphorn_config::time::format_time;
use alphorn_host::control::client;
use alphorn_host::doctor::Finding;
use alphorn_model::alert::Channel;
use anyhow::Context as _;

use crate::start::CONTROL_PATH;
use crate::{ChannelList, ChannelStatus};

async fn request(config: &Config) -> anyhow::Result<ChannelList> {
    let stream = client::connect(&config.data_dir).await?.context("the server has stopped")?;
    Ok(serde_json::from_value(client::post(stream, CONTROL_PATH, Vec::new()).await?)?)
}

/// Returns the findings of `alphorn doctor`.
pub async fn check(config: &Config) -> Vec<Finding> {
    let list = match request(config).await {
        Ok(list) => list,
        Err(error) => {
            return vec![Finding::warning(
                "channels",
                format!("{error:#}"),
                "restart the server, and try again",
            )];
        }
    };
    let mut findings: Vec<_> = list.channels.iter().flat_map(channel).collect();
    for gateway in &list.failing_gateways {
        let (name, since, error) = (&gateway.name, format_time(gateway.failing_since), &gateway.error);
        let found = format!(
            "{name} has failed since {since}: {error}; people whose notifications wait: {}",
            gateway.people
        );
        findings.push(Finding::warning(
            "push",
            found,
            "check that the firewall or `egress.proxy` lets this server reach it",
        ));
    }
    if list.failing_gateways.is_empty() {
        findings.push(Finding::good("push", "no notification waits for a failing gateway"));
    }
    for name in &list.refused_sources {
        let found = format!("a request of {name} was refused within the last day");
        findings.push(Finding::warning("sources", found, "the page of the source says why"));
    }
    findings
}

fn channel(status: &ChannelStatus) -> Vec<Finding> {
    let (check, test) = match status.channel {
        Channel::Sms => ("sms", "alphorn alert test NUMBER"),
        Channel::Voice => ("calls", "alphorn alert test --call NUMBER"),
        Channel::Email | Channel::Chat => ("e-mail", "alphorn alert test ADDRESS"),
    };
    let has_other = status.providers.iter().any(|provider| provider.error.is_none());
    let grade = if has_other { Finding::warning } else { Finding::problem };
    let mut findings = Vec::new();
    for provider in &status.providers {
        let name = &provider.name;
        findings.push(match (&provider.error, provider.checked_at) {
            (Some(error), _) => grade(
                check,
                format!("{name} fails: {error}"),
                format!("remove the cause, and test it on the page \"Channels\" or with `{test}`"),
            ),
            (None, Some(at)) => Finding::good(check, format!("{name} worked at {}", format_time(at))),
            (None, None) => Finding::warning(
                check,
                format!("{name} has not been used yet"),
                "send a test on the page \"Channels\"",
            ),
        });
    }
    if !status.providers.is_empty() && status.sent >= status.budget {
        findings.push(Finding::problem(
            check,
            "the daily budget is used up",
            "raise it in the section [alerts]",
        ));
    }
    findings
}
