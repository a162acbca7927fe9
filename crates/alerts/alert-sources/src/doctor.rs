//! The checks of incoming mail, feeds and webhooks.

use std::sync::Arc;

use alphorn_alert_tables::prelude::*;
use alphorn_alerts::service::Alerts;
use alphorn_host::{checks::Check, doctor::Finding, node::Node};
use alphorn_model::Refusal;

use crate::mail_port::MailPort;

pub(crate) fn add_checks(node: &Node, alerts: &Alerts, port: &Arc<MailPort>) {
    let check = Check::rarely("feeds", "operate/runbooks/internet-is-gone.md");
    node.checks.add(check, alerts, feeds_and_webhooks);

    let check = Check::often("incoming mail", "operate/runbooks/email-port.md").local();
    node.checks.add(check, &(alerts.clone(), Arc::clone(port)), async |(alerts, port)| {
        Ok(incoming_mail(&alerts, &port))
    });
}

fn incoming_mail(alerts: &Alerts, port: &MailPort) -> Vec<Finding> {
    let Some(settings) = port.settings() else { return Vec::new() };
    let status = port.status.lock().clone();
    let port = match status.error {
        Some(error) => {
            Finding::problem("incoming mail", error, "choose a free port: Admin > Alerts > Integrations")
        }
        None => Finding::good("incoming mail", format!("listening on {}", settings.listen)),
    };
    let refused = status
        .refused
        .filter(|last| alerts.engine.now_ms().abs_diff(last.at) < alphorn_model::DAY_MS)
        .map(|last| {
            Finding::fault(
                "incoming mail",
                format!("an e-mail did not arrive: {}", last.reason),
                "correct the settings of that device",
            )
            .about("refused")
        });
    [port].into_iter().chain(refused).collect()
}

async fn feeds_and_webhooks(alerts: Alerts) -> Result<Vec<Finding>, Refusal> {
    let (feeds, webhooks) =
        alerts.engine.read(|reader| Ok((reader.cap_sources()?, reader.webhooks()?))).await?;
    let feeds = feeds.into_iter().map(|feed| ("warnings", feed.id, feed.source.name, feed.error));
    let webhooks = webhooks.into_iter().map(|hook| ("webhooks", hook.id, hook.webhook.name, hook.error));
    let remedy = "the server retries by itself once the cause is removed";
    Ok(feeds
        .chain(webhooks)
        .filter_map(|(check, id, name, error)| {
            Some(Finding::fault(check, format!("\"{name}\" fails: {}", error?), remedy).about(id))
        })
        .collect())
}
