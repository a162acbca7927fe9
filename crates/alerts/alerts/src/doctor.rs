//! Whether alerts would arrive: people, senders and tests, the providers, and push gateways.

use alphorn_config::Config;
use alphorn_config::time::format_time;
use alphorn_host::control::client;
use alphorn_host::doctor::Finding;
use alphorn_model::alert::Channel;
use anyhow::Context as _;
use serde::de::DeserializeOwned;

use crate::readiness::{Gap, Readiness};
use crate::start::{CONTROL_PATH, READINESS_PATH};
use crate::{ChannelList, ChannelStatus};

async fn request<T: DeserializeOwned>(config: &Config, path: &str) -> anyhow::Result<T> {
    let stream = client::connect(&config.data_dir).await?.context("the server has stopped")?;
    Ok(serde_json::from_value(client::post(stream, path, Vec::new()).await?)?)
}

/// Returns the findings of `alphorn doctor`.
pub async fn check(config: &Config) -> Vec<Finding> {
    let list: ChannelList = match request(config, CONTROL_PATH).await {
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
    // A server of an earlier version does not know this request.
    findings.extend(request(config, READINESS_PATH).await.iter().flat_map(readiness));
    findings
}

fn readiness(state: &Readiness) -> Vec<Finding> {
    let Readiness { people, signed_in, ringing, .. } = state;
    let senders: Vec<_> = state.senders.iter().take(5).map(|sender| sender.user_id.as_str()).collect();
    let senders = if senders.is_empty() { "nobody".to_owned() } else { senders.join(", ") };
    let test = state.last_test.as_ref().map_or("none was sent yet".to_owned(), |test| {
        format!("{} of {people} people answered the one of {}", test.answered, format_time(test.sent_at))
    });
    let lines: [(_, _, &[_], _); 5] = [
        (
            "people",
            format!("{signed_in} of {people} are signed in"),
            &[Gap::People, Gap::SignedIn],
            "add and invite people on the page \"People\"",
        ),
        (
            "phones",
            format!("{ringing} of {people} people have a device that rings"),
            &[Gap::Ringing],
            "the page \"Channels\" says whom no alert reaches, and why",
        ),
        (
            "senders",
            format!("{senders} can send alerts"),
            &[Gap::Senders],
            "see `alphorn alert roles --help`",
        ),
        (
            "templates",
            state.templates.to_string(),
            &[Gap::Templates],
            "add the standard ones on the administration's first page",
        ),
        (
            "test alert",
            test,
            &[Gap::TestDue, Gap::TestAnswers],
            "send one on the administration's first page",
        ),
    ];
    let finding = |(check, found, gaps, remedy): (_, String, &[Gap], &str)| match gaps
        .iter()
        .any(|gap| state.gaps.contains(gap))
    {
        true => Finding::warning(check, found, remedy),
        false => Finding::good(check, found),
    };
    lines.map(finding).into()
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
