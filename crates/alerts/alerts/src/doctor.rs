//! The checks of alerts: their providers, push gateways and refused sources.

mod readiness;

use std::time::Duration;

use alphorn_host::checks::Check;
use alphorn_host::doctor::{Announcement, Finding};
use alphorn_host::node::Node;
use alphorn_host::show::readable_time;
use alphorn_model::{Refusal, TimestampMs, alert::Channel};

use crate::channel_status::{ChannelStatus, GatewayStatus};
use crate::providers::slot::{ProviderForm, Slot};
use crate::texts::{DeliveryTexts, Texts};
use crate::{health::ordinary_budget, locations, service::Alerts};

const RUNBOOK: &str = "operate/runbooks/phones-are-silent.md";
const NAMED_GATEWAYS_MAX: usize = 3;
/// Nobody is warned of shorter failures of a push gateway.
const GATEWAY_FAILURE_MS_MIN: TimestampMs = 15_000;

pub(crate) fn add_checks(node: &Node, alerts: &Alerts) {
    // An officer who has just sent an alert has to know at once.
    let urgent = Check {
        interval: Duration::from_secs(3),
        patience: Duration::ZERO,
        ..Check::often("channels", RUNBOOK)
    };
    node.checks.add(urgent, alerts, channels);
    node.checks.add(Check::often("names", "operate/runbooks/internet-is-gone.md"), alerts, names);
    node.checks.add(Check::often("speech", "alerts/improve-speech.md").local(), alerts, async |alerts| {
let voice = &alerts.settings.voice;
let remedy = "calls use eSpeak NG instead, or only alarm tones: correct the program, and press \"Listen\" in a template";
let failure = voice.speech.failure().filter(|_| voice.route.is_set_up());
Ok(Vec::from_iter(failure.map(|error| Finding::fault("speech", error, remedy))))
});
    node.checks.add(
        Check::rarely("copies", "reference/organisation.md#copies"),
        alerts,
        crate::sites::overview::check,
    );
    node.checks.add(Check::rarely("readiness", "install/get-ready.md"), alerts, readiness::check);
    locations::hosts(&alerts.settings).iter().for_each(|host| alphorn_egress::keep_resolved(host));
}

async fn names(alerts: Alerts) -> Result<Vec<Finding>, Refusal> {
    let mut hosts = locations::hosts(&alerts.settings);
    hosts.iter().for_each(|host| alphorn_egress::keep_resolved(host));
    hosts.retain(|host| alphorn_egress::is_stale(host));
    let found = format!(
        "the name server gives no answer for {}, so the last known addresses serve",
        hosts.join(", ")
    );
    Ok(Vec::from_iter(
        (!hosts.is_empty()).then(|| Finding::fault("dns", found, "check the name server and its line")),
    ))
}

async fn channels(alerts: Alerts) -> Result<Vec<Finding>, Refusal> {
    let list = alerts.channel_list().await?;
    let used = list.channels.iter().filter(|status| !status.providers.is_empty());
    let mut findings: Vec<_> = used.flat_map(|status| channel(&alerts, status)).collect();
    findings.extend(unusable(&alerts, "e-mail", &alerts.settings.mail_slot));
    findings.extend(unusable(&alerts, "sms", &alerts.settings.sms_slot));
    findings.push(gateways(&alerts, &list.failing_gateways));
    for name in &list.refused_sources {
        let found = format!("a request of {name} was refused within the last day");
        // The source tells its own duty officer.
        findings.push(
            Finding::fault("sources", found, "the page of the source says why")
                .about(name)
                .announced(Announcement::Nobody),
        );
    }
    Ok(findings)
}

/// A saved provider that cannot be opened is missing from the list of its channel.
fn unusable<F: ProviderForm>(alerts: &Alerts, check: &'static str, slot: &Slot<F>) -> Option<Finding> {
    let (name, error) = (F::NAME, slot.saved.error().filter(|_| !slot.is_in_file)?);
    let texts = Texts::of(alerts.settings.language);
    let warning = texts.labelled(texts.provider_failing, &format!("{name}\n{error}"));

    let found = format!("the saved provider {name} cannot be used: {error}");
    let finding = Finding::problem(check, found, "enter it again on the page \"Channels\", or remove it");
    Some(finding.about(name).announced(Announcement::Officers(warning)))
}

/// Users choose their gateways, so all of them together are one finding.
fn gateways(alerts: &Alerts, failing: &[GatewayStatus]) -> Finding {
    let Some(since) = failing.iter().map(|gateway| gateway.failing_since).min() else {
        return Finding::good("push", "no notification waits for a failing gateway");
    };
    let (people, language) =
        (failing.iter().map(|gateway| gateway.people).sum::<u32>(), alerts.settings.language);
    let mut text =
        Texts::of(language).labelled(DeliveryTexts::of(language).gateway_failing, &people.to_string());
    let mut found = String::new();
    for GatewayStatus { name, error, failing_since, .. } in failing.iter().take(NAMED_GATEWAYS_MAX) {
        text += &format!("\n{name}: {error}");
        found += &format!("{name} has failed since {}: {error}; ", readable_time(*failing_since));
    }
    let is_short = alerts.engine.now_ms().abs_diff(since) < GATEWAY_FAILURE_MS_MIN;
    let remedy = "check that the firewall or `egress.proxy` lets this server reach it";
    Finding::fault("push", format!("{found}people whose notifications wait: {people}"), remedy)
        .announced(if is_short { Announcement::Nobody } else { Announcement::Officers(text) })
}

fn channel(alerts: &Alerts, status: &ChannelStatus) -> Vec<Finding> {
    let (check, protocol, test) = match status.channel {
        Channel::Sms => ("sms", "SMS", "alphorn alert test NUMBER"),
        Channel::Voice => ("calls", "PBX", "alphorn alert test --call NUMBER"),
        Channel::Email | Channel::Chat => ("e-mail", "SMTP", "alphorn alert test ADDRESS"),
    };
    let texts = Texts::of(alerts.settings.language);
    let warning = |label: &str, value: &str| Announcement::Officers(texts.labelled(label, value));
    let has_other = status.providers.iter().any(|provider| provider.error.is_none());
    let grade = if has_other { Finding::fault } else { Finding::problem };
    let mut findings = Vec::new();
    for provider in &status.providers {
        let name = &provider.name;
        let finding = match (&provider.error, provider.checked_at) {
            (Some(error), _) => {
                let remedy =
                    format!("remove the cause, and test it on the page \"Channels\" or with `{test}`");
                grade(check, format!("the provider {name} fails: {error}"), remedy)
                    .announced(warning(texts.provider_failing, &format!("{name} ({protocol})\n{error}")))
            }
            (None, Some(at)) => {
                Finding::good(check, format!("the provider {name} responded at {}", readable_time(at)))
            }
            (None, None) => Finding::warning(
                check,
                format!("the provider {name} has not been used yet"),
                "send a test on the page \"Channels\"",
            ),
        };
        findings.push(finding.about(name));
    }

    let route = alerts.settings.route(status.channel);
    if route.test_address.is_some() && alerts.settings.test_address(status.channel).is_none() {
        let found = "`alerts.sms_test_number` cannot be dialled, so the gateway gets no test messages";
        findings.push(Finding::fault(check, found, "write it like +41795550102").about("test-number"));
    }

    let remedy = "raise it in the section [alerts]";
    if status.sent >= ordinary_budget(route).max(1) {
        let finding = Finding::fault(
            check,
            "half of the daily budget is used up, and the rest is for critical alerts",
            remedy,
        );
        findings.push(finding.about("budget").announced(warning(texts.budget_low, protocol)));
    }
    if status.sent >= status.budget {
        let finding = Finding::problem(check, "the daily budget is used up", remedy);
        findings.push(finding.about("reserve").announced(warning(texts.budget_used_up, protocol)));
    }
    findings
}
