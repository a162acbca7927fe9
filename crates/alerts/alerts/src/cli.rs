//! `alphorn alert`.

use crate::arguments::{AlertCommand, AlertRequest};
use crate::phone_setup::{CONTROL_PATH, TestCallResult};
use crate::provider_setup::{self, SavedProviderTest};
use alphorn_alert_channels::{
    country::Country,
    phone_numbers::parse_number,
    provider::{Provider as _, ProviderError, test_message},
};
use alphorn_config::Config;
use alphorn_host::control::{Operation, client, execute};
use alphorn_host::output::Output;
use alphorn_host::show::{is, items, table, text, timestamp};
use alphorn_http::settings::Settings;
use alphorn_mail::config::Email;
use alphorn_model::alert::Channel;
use alphorn_model::{SystemEntropy, phone};
use anyhow::Context as _;
use serde_json::{Value, json};

use crate::config::AlertsConfig;
use crate::control::ControlRequest;
use crate::start::{COUNTRY_PATH, email_route, sms_route, voice};

/// `alphorn alert`
pub fn alert(config: &Config, output: Output, command: &AlertCommand) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let request = match command {
        AlertCommand::Test { to, call: true } => return runtime.block_on(test_call(config, output, to)),
        AlertCommand::Test { to, .. } => return runtime.block_on(test(config, output, to)),
        AlertCommand::Request(request) => request,
    };
    let control_request = ControlRequest::Alert { request: request.clone() };
    let result = if matches!(
        request,
        AlertRequest::Send { .. }
            | AlertRequest::Answer { .. }
            | AlertRequest::Update { .. }
            | AlertRequest::End(_)
            | AlertRequest::Withdraw(_)
    ) {
        execute_on_server(config, control_request)?
    } else {
        execute(config, control_request)?
    };
    output.print(&result, |result| match request {
        AlertRequest::Send { .. } => format!("Raised the alert {}.\n", text(result, "id")),
        AlertRequest::List => list(result),
        AlertRequest::Board { .. } => board(result),
        AlertRequest::Report { .. } => result["csv"].as_str().unwrap_or_default().to_owned(),
        AlertRequest::Answer { .. } => "Entered the answer.\n".to_owned(),
        AlertRequest::Update { .. } => "Updated the alert.\n".to_owned(),
        AlertRequest::End(_) => "The alert has ended.\n".to_owned(),
        AlertRequest::Withdraw(_) => "The alert is withdrawn.\n".to_owned(),
        AlertRequest::Roles { .. } => format!("Set the alert roles of {}.\n", text(result, "user_id")),
    })
}

/// Executes a command that alerts people. Without a running server, it would succeed and nobody would be notified.
pub fn execute_on_server<R: Operation>(config: &Config, request: R) -> anyhow::Result<Value> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let stream = runtime.block_on(client::connect(&config.data_dir))?;
    let stream = stream.context("nothing was sent, because the server is not running")?;
    runtime.block_on(client::send(stream, &request))
}

async fn test(config: &Config, output: Output, to: &str) -> anyhow::Result<()> {
    let is_address = to.contains('@');
    let (channel, route) =
        if is_address { (Channel::Email, email_route(config)?) } else { (Channel::Sms, sms_route(config)?) };

    let is_in_file =
        if is_address { config.section::<Email>().server.is_some() } else { !route.providers.is_empty() };
    let mut results = Vec::from_iter(if is_in_file { None } else { test_saved(config, to).await? });
    anyhow::ensure!(
        !(results.is_empty() && route.providers.is_empty()),
        "no provider is configured for this kind of address; if the server runs with --config, name the same file; one from \
         the page \"Channels\" needs a running server"
    );

    for provider in &route.providers {
        let to = if is_address {
            to.to_owned()
        } else {
            phone::parse(to, country_code(config).await?)
                .context("expected an e-mail address, or a number such as +41795550102")?
        };
        let error = provider
            .send(&test_message(&SystemEntropy, config.section::<AlertsConfig>().language, &to))
            .await
            .err();
        // A running server notes the result, for `alphorn doctor` and the page of channels.
        if let Ok(Some(stream)) = client::connect(&config.data_dir).await {
            let (provider, error) = (provider.name().to_owned(), error.as_ref().map(ToString::to_string));
            drop(client::send(stream, &ControlRequest::ProviderTested { channel, provider, error }).await);
        }
        results.push(test_result(provider.name(), error));
    }
    print_tests(output, &results)
}

/// Only a running server knows the provider that an administrator has entered.
async fn test_saved(config: &Config, to: &str) -> anyhow::Result<Option<Value>> {
    if !matches!(client::connect(&config.data_dir).await, Ok(Some(_))) {
        return Ok(None);
    }

    let (folder, to) = (config.data_dir.clone(), to.to_owned());
    let ask = move || client::ask_server(&folder, provider_setup::CONTROL_PATH, &to);
    let test: Option<SavedProviderTest> = serde_json::from_value(tokio::task::spawn_blocking(ask).await??)?;
    Ok(test.map(|test| test_result(&test.name, test.error.map(ProviderError::Refused))))
}

/// Only a running server knows the country that an administrator has saved.
async fn country_code(config: &Config) -> anyhow::Result<Option<u16>> {
    let configured = config.section::<AlertsConfig>().country_code();
    if configured.is_some() || !matches!(client::connect(&config.data_dir).await, Ok(Some(_))) {
        return Ok(configured);
    }

    let folder = config.data_dir.clone();
    let ask = move || client::ask_server(&folder, COUNTRY_PATH, &());
    // A server of version 1.1 has neither this path nor a saved country.
    Ok(tokio::task::spawn_blocking(ask).await?.ok().and_then(|code| serde_json::from_value(code).ok()))
}

async fn test_call(config: &Config, output: Output, to: &str) -> anyhow::Result<()> {
    let country = Country { configured: country_code(config).await?, settings: Settings::default() };
    let to = parse_number(to, country.code()).context("expected a number such as +41795550102 or 4711")?;
    let mut results = Vec::new();
    for system in voice(config, &country)?.systems {
        // Only a running server knows the system that is connected by SIP.
        if !system.is_set_up() {
            if matches!(client::connect(&config.data_dir).await, Ok(Some(_))) {
                let (folder, to) = (config.data_dir.clone(), to.clone());
                let response =
                    tokio::task::spawn_blocking(move || client::ask_server(&folder, CONTROL_PATH, &to))
                        .await??;
                let result: Option<TestCallResult> = serde_json::from_value(response)?;
                results.extend(
                    result.map(|result| test_result(system.name(), result.error.map(ProviderError::Refused))),
                );
            }
            continue;
        }
        let message = test_message(&SystemEntropy, config.section::<AlertsConfig>().language, &to);
        results.push(test_result(system.name(), system.announce(&message, None).await.err()));
    }
    anyhow::ensure!(!results.is_empty(), "no phone system is configured");
    print_tests(output, &results)
}

fn test_result(name: &str, error: Option<ProviderError>) -> Value {
    json!({ "name": name, "accepted": error.is_none(), "error": error.map(|error| error.to_string()) })
}

fn print_tests(output: Output, results: &[Value]) -> anyhow::Result<()> {
    output.print(&json!({ "providers": results }), |_| {
        let row = |result| ["name", "accepted", "error"].map(|field| text(result, field));
        table(["PROVIDER", "ACCEPTED", "ERROR"], results.iter().map(row).collect())
    })?;
    anyhow::ensure!(results.iter().all(|result| is(result, "accepted")), "a provider failed");
    Ok(())
}

fn title(alert: &Value) -> String {
    format!("{}{}", if is(alert, "drill") { "DRILL - " } else { "" }, text(alert, "title"))
}

fn state(alert: &Value) -> String {
    alert["closure"]["ending"].as_str().unwrap_or("open").to_owned()
}

fn list(result: &Value) -> String {
    let row = |alert| {
        [
            text(alert, "id"),
            timestamp(alert, "raised_at"),
            text(alert, "severity"),
            state(alert),
            title(alert),
        ]
    };
    table(["ID", "SENT", "SEVERITY", "STATE", "TITLE"], items(result, "alerts").map(row).collect())
}

fn board(result: &Value) -> String {
    let alert = &result["alert"];
    let row = |name: String, of: &Value| {
        let count = |stage| text(&of["totals"], stage);
        [name, count("answered"), count("seen"), count("on_device"), count("handed_over"), count("waiting")]
    };
    let mut rows = vec![row("(all)".to_owned(), result)];
    rows.extend(items(result, "departments").map(|department| row(text(department, "name"), department)));
    let stages = table(["DEPARTMENT", "ANSWERED", "SEEN", "ON DEVICE", "HANDED OVER", "WAITING"], rows);
    let answers = items(alert, "answers").zip(items(result, "answer_counts"));
    let answers =
        answers.map(|(answer, count)| [answer.as_str().unwrap_or_default().to_owned(), count.to_string()]);
    format!(
        "{} ({})\n{}\n{stages}\n{}",
        title(alert),
        state(alert),
        String::from_iter(items(result, "sites").map(site_line)),
        table(["ANSWER", "PEOPLE"], answers.collect())
    )
}

fn site_line(site: &Value) -> String {
    let has_alert = if site["has_alert"] == true { "has the alert" } else { "has not confirmed the alert" };
    let mut parts = vec![has_alert.to_owned()];
    parts.extend(site["problem"].as_str().map(|problem| problem.replace('_', " ")));
    parts.extend(site["alerted_from_here"].as_u64().map(|count| format!("people tried from here: {count}")));
    parts.extend(items(site, "unknown").map(|target| format!("skipped {}", text(target, "id"))));
    format!("{}: {}\n", text(site, "name"), parts.join("; "))
}
