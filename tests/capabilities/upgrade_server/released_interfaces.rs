//! Every command, flag, setting, metric and route of a release still exists. `interfaces.txt` lists them, and may only grow.
//!
//! To add those of a new release, run this in its checkout, and add routes that no OpenAPI document describes by hand:
//!
//! ```sh
//! ALPHORN_RELEASE=NAME cargo test --workspace --test=capabilities the_list_only_grows
//! ```

use std::collections::BTreeSet;
use std::process::Command;
use std::time::Duration;

use alphorn_tests::Server;
use alphorn_tests::http::HttpError;
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::watch_operation::TIMEOUT;
use crate::watch_operation::metrics::{series, single_server, sites};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
const LIST: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/capabilities/upgrade_server/interfaces.txt");

type Names = BTreeSet<String>;

pub(crate) fn released(kind: &str) -> Names {
    let list = std::fs::read_to_string(LIST).unwrap();
    let names: Names =
        list.lines().filter_map(|line| Some(line.strip_prefix(kind)?.trim().to_owned())).collect();
    assert!(names.len() > 50, "{kind}");
    names
}

/// Returns all that the program prints.
fn printed(words: &str) -> String {
    let mut command = Command::new(alphorn_tests::binary::alphorn().unwrap());
    let output = command.args(words.split_whitespace()).env_clear().output().unwrap();
    String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
}

/// Returns a command's subcommands and flags, at any depth.
pub(crate) fn commands_below(command: &str) -> Names {
    let (mut names, mut section) = (Names::new(), "");
    for line in printed(&format!("{command} -h")).lines() {
        let flag = line.split_whitespace().take(2).find(|word| word.starts_with("--"));
        match (line.strip_prefix("  "), flag) {
            (None, _) => section = line,
            (Some(_), Some(flag)) if section == "Options:" && line.trim_start().starts_with('-') => {
                names.insert(format!("{command} {flag}").trim().to_owned());
            }
            (Some(rest), _)
                if (section == "Commands:" || command.is_empty() && section != "Options:")
                    && !rest.starts_with(' ') =>
            {
                let below = format!("{command} {}", rest.split(' ').next().unwrap()).trim().to_owned();
                names.extend(commands_below(&below));
                names.insert(below);
            }
            _ => {}
        }
    }
    names.retain(|name| command.is_empty() || !name.ends_with("--help") && !name.ends_with("--version"));
    names
}

/// Aliases count too, which the help does not show.
pub(crate) fn has_command(words: &str) -> bool {
    let (parent, last) = words.rsplit_once(' ').unwrap_or(("", words));
    let help = printed(&format!("{words} --help"));
    if last.starts_with("--") {
        return !help.contains("unexpected argument") && !help.contains("unrecognized subcommand");
    }
    !help.starts_with("error") && help != printed(&format!("{parent} --help"))
}

fn settings() -> Names {
    let (mut names, mut section) = (Names::new(), String::new());
    for line in printed("config reference").lines() {
        if let Some(heading) = line.strip_prefix("## `") {
            section = format!("{}.", heading.trim_matches(['`', '[', ']']));
        } else if let Some(key) = line.strip_prefix("### ") {
            names.insert(format!("{section}{}", key.trim_matches('`')));
        }
    }
    names
}

/// Returns each series as `name{label,label}`.
fn metrics_of(page: &str) -> impl Iterator<Item = String> {
    page.lines().map(|line| {
        let (name, rest) = line.split_at(line.find(['{', ' ']).unwrap());
        let labels: BTreeSet<_> = rest
            .split('"')
            .step_by(2)
            .filter_map(|part| part.trim_start_matches(['{', ',']).strip_suffix('='))
            .collect();
        format!("{name}{{{}}}", Vec::from_iter(labels).join(","))
    })
}

/// Reads the metrics of a single server and of a cluster until all `wanted` have appeared, and returns all that have.
async fn metrics(wanted: &Names) -> Names {
    let (single, [first, second]) = tokio::join!(Box::pin(single_server()), Box::pin(sites()));
    let (mut found, end) = (Names::new(), Instant::now() + TIMEOUT);
    while !wanted.is_subset(&found) && Instant::now() < end {
        for server in [&single, first.node(0), second.node(0)] {
            found.extend(metrics_of(&series(server).await));
        }
    }
    found
}

pub(crate) fn documented_routes() -> Names {
    let files = std::fs::read_dir(format!("{ROOT}/docs/openapi")).unwrap().map(|entry| entry.unwrap().path());
    let mut routes = Names::new();
    for file in files.filter(|file| file.to_string_lossy().ends_with(".openapi.json")) {
        let document: Value = serde_json::from_slice(&std::fs::read(file).unwrap()).unwrap();
        for (path, methods) in document["paths"].as_object().unwrap() {
            let methods = methods.as_object().unwrap().keys();
            routes.extend(methods.map(|method| format!("{} {path}", method.to_uppercase())));
        }
    }
    routes
}

/// Asks without an access token, so that nothing changes.
async fn has_route(server: &Server, route: &str) -> bool {
    let (method, path) = route.split_once(' ').unwrap();
    let path: Vec<_> = path.split('/').map(|part| if part.starts_with('{') { "x" } else { part }).collect();
    let client = server.client().separate().with_response_timeout(Duration::from_secs(5));
    match client.json(method.parse().unwrap(), None, &path.join("/"), &json!({})).await {
        // Some routes respond with a stream that does not end.
        Err(error) => matches!(error, HttpError::Timeout { .. }),
        Ok(response) => {
            response.status != 405
                && !String::from_utf8_lossy(&response.bytes).contains("unrecognised endpoint")
        }
    }
}

#[test]
fn released_commands_and_flags_exist() {
    assert!(!has_command("user lisst") && !has_command("backup plaan") && !has_command("user list --al"));
    let missing: Vec<_> = released("command").into_iter().filter(|words| !has_command(words)).collect();
    assert!(missing.is_empty(), "{missing:?}");
}

#[test]
fn released_settings_exist() {
    let (released, current) = (released("setting"), settings());
    assert!(released.is_subset(&current), "{:?}", released.difference(&current).collect::<Vec<_>>());
}

#[tokio::test]
async fn released_metrics_exist_with_their_labels() {
    let released = released("metric");
    let current = metrics(&released).await;
    assert!(released.is_subset(&current), "{:?}", released.difference(&current).collect::<Vec<_>>());
}

#[tokio::test]
async fn released_routes_exist() {
    let (server, mut missing) = (single_server().await, Vec::new());
    for absent in ["GET /_alphorn/v1/nothing", "DELETE /_matrix/client/versions"] {
        assert!(!has_route(&server, absent).await);
    }
    for route in released("route") {
        if !has_route(&server, &route).await {
            missing.push(route);
        }
    }
    assert!(missing.is_empty(), "{missing:?}");
}

#[tokio::test]
async fn the_list_only_grows() {
    if alphorn_tests::binary::environment("ALPHORN_RELEASE").is_some() {
        Box::pin(record_the_interfaces()).await;
    }
    let list = std::fs::read_to_string(LIST).unwrap();
    let lines: BTreeSet<_> = list.lines().collect();
    let log = Command::new("git")
        .args(["-C", ROOT, "log", "--follow", "--patch", "--format=", "--", LIST])
        .output();
    let Some(log) = log.ok().filter(|log| log.status.success()) else {
        return alphorn_tests::skip::needs("the history of the repository");
    };
    for added in String::from_utf8_lossy(&log.stdout).lines().filter_map(|line| line.strip_prefix('+')) {
        assert!(added.starts_with("++ ") || lines.contains(added), "{added} was removed");
    }
}

async fn record_the_interfaces() {
    let mut lines: Names = std::fs::read_to_string(LIST).unwrap().lines().map(str::to_owned).collect();
    // No metric has an empty name, so all that appear within the timeout are recorded.
    let metrics = metrics(&Names::from([String::new()])).await;
    for (kind, names) in [
        ("command", commands_below("")),
        ("setting", settings()),
        ("metric", metrics),
        ("route", documented_routes()),
    ] {
        lines.extend(names.iter().map(|name| format!("{kind} {name}")));
    }
    std::fs::write(LIST, Vec::from_iter(lines).join("\n") + "\n").unwrap();
}
