//! `alphorn source`, `alphorn webhook` and `alphorn cap`.

mod teaching;

use alphorn_alerts::cli::execute_on_server;
use alphorn_config::Config;
use alphorn_host::control::execute;
use alphorn_host::output::Output;
use alphorn_host::show::{items, table, text, timestamp};

use crate::arguments::{CapRequest, SourceRequest, WebhookRequest};
use crate::control::ControlRequest;

/// `alphorn webhook`
pub fn webhook(config: &Config, output: Output, request: &WebhookRequest) -> anyhow::Result<()> {
    let result = execute(config, ControlRequest::Webhook { request: request.clone() })?;
    output.print(&result, |result| match request {
        WebhookRequest::List => {
            let rows = items(result, "webhooks").map(|status| {
                let [id, waiting, expired, error] =
                    ["id", "waiting", "expired", "error"].map(|field| text(status, field));
                [
                    id,
                    text(&status["webhook"], "url"),
                    timestamp(status, "attempted_at"),
                    waiting,
                    expired,
                    error,
                ]
            });
            table(["ID", "HOST", "LAST ATTEMPT", "WAITING", "GIVEN UP", "ERROR"], rows.collect())
        }
        WebhookRequest::Test(_) => {
            "Queued a test event. `alphorn webhook list` shows the result.\n".to_owned()
        }
        WebhookRequest::Delete(_) => "Deleted the webhook.\n".to_owned(),
    })
}

/// `alphorn source`
pub fn source(config: &Config, output: Output, request: &SourceRequest) -> anyhow::Result<()> {
    let result = execute(config, ControlRequest::Source { request: request.clone() })?;
    output.print(&result, |result| match request {
        SourceRequest::List => {
            let rows = items(result, "sources").map(|status| {
                let [format, template] = ["format", "template"].map(|field| text(&status["source"], field));
                [text(status, "id"), format, template, timestamp(status, "called_at"), text(status, "silent")]
            });
            table(["ID", "FORMAT", "TEMPLATE", "LAST CALL", "SILENT"], rows.collect())
        }
        SourceRequest::Save { change, .. } => format!(
            "Saved the source.\nURL:   {}/_alphorn/v1/alerts/sources/{}/signals\n{}Token: {}\n",
            config.public_base_url.as_deref().unwrap_or_default().trim_end_matches('/'),
            change.id,
            result["mailbox"]
                .as_str()
                .map(|name| format!("E-mail: {name}@alphorn.internal\n"))
                .unwrap_or_default(),
            result["token"].as_str().unwrap_or("(unchanged)")
        ),
        SourceRequest::Mail { off: true, .. } => "The server receives no e-mails.\n".to_owned(),
        SourceRequest::Mail { listen, .. } => {
            format!("Saved. `alphorn doctor` says whether the server listens on {listen}.\n")
        }
        SourceRequest::Inbox { .. } => teaching::inbox(result),
        SourceRequest::Teach(lesson) => teaching::lesson(result, lesson.save),
        SourceRequest::Rules { .. } => teaching::rules(result),
        SourceRequest::Forget { .. } => "Deleted the rule.\n".to_owned(),
        SourceRequest::Delete(_) => "Deleted the source.\n".to_owned(),
    })
}

/// `alphorn cap`
pub fn cap(config: &Config, output: Output, request: &CapRequest) -> anyhow::Result<()> {
    let submit = if matches!(request, CapRequest::Release(_)) { execute_on_server } else { execute };
    let result = submit(config, ControlRequest::Cap { request: request.clone() })?;
    output.print(&result, |result| match request {
        CapRequest::Sources => {
            let rows = items(result, "sources").map(|status| {
                let [template, feed, automatic] =
                    ["template", "feed_url", "automatic_from"].map(|field| text(&status["source"], field));
                [text(status, "id"), template, feed, automatic, text(status, "error")]
            });
            table(["ID", "TEMPLATE", "FEED", "AUTOMATIC", "ERROR"], rows.collect())
        }
        CapRequest::Warnings => {
            let all = items(result, "waiting").chain(items(result, "warnings"));
            let rows = all.map(|warning| {
                ["id", "source", "state", "severity", "drill", "title"].map(|field| text(warning, field))
            });
            table(["ID", "SOURCE", "STATE", "SEVERITY", "DRILL", "TITLE"], rows.collect())
        }
        CapRequest::Save { change, .. } => format!(
            "Saved the source.\nURL:   {}/_alphorn/v1/alerts/cap/sources/{}/messages\nToken: {}\n",
            config.public_base_url.as_deref().unwrap_or_default().trim_end_matches('/'),
            change.id,
            result["token"].as_str().unwrap_or("(unchanged)")
        ),
        CapRequest::Delete(_) => "Deleted the source.\n".to_owned(),
        CapRequest::Release(_) => "Released the warning.\n".to_owned(),
        CapRequest::Dismiss(_) => "Dismissed the warning.\n".to_owned(),
        CapRequest::Export { .. } | CapRequest::Feed => {
            result["file"].as_str().unwrap_or_default().to_owned()
        }
    })
}
