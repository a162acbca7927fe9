//! `alphorn outage locate` and `alphorn outage accept`.

use alphorn_config::Config;
use alphorn_host::control::client::ask_server;
use alphorn_host::doctor::Finding;
use alphorn_host::output::Output;
use alphorn_host::show::{items, table, text};
use alphorn_model::Refusal;
use alphorn_model::fact::Actor;
use clap::Subcommand;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::CheckList;

pub(super) const CONTROL_PATH: &str = "/_alphorn/local/v1/readiness-answers";

/// What administrators say about findings.
#[derive(Debug, Subcommand, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CheckCommand {
    /// List which services work without the Internet, or say it for one.
    Locate {
        /// Id of the service, such as sms:modem.
        #[arg(requires = "location")]
        service: Option<String>,
        /// With `auto`, its address decides.
        #[arg(value_parser = ["inside", "outside", "auto"])]
        location: Option<String>,
    },
    /// List the gaps in the preparation, or accept one.
    Accept {
        /// Id of the gap, such as phones/offline.
        gap: Option<String>,
        /// Reason, for the audit log.
        #[arg(long, value_name = "TEXT", requires = "gap")]
        reason: Option<String>,
        /// Count the gap as open again.
        #[arg(long, requires = "gap")]
        undo: bool,
    },
}

impl CheckCommand {
    /// Sends the command to the server, and prints the result.
    pub fn run(&self, config: &Config, output: Output) -> anyhow::Result<()> {
        let service = |one: &Value| {
            let location =
                one["inside"].as_bool().map_or("unknown", |inside| if inside { "inside" } else { "outside" });
            let source = if one["declared"] == true { "an administrator" } else { "its address" };
            [text(one, "id"), location.to_owned(), source.to_owned()]
        };
        let gap = |one| ["id", "accepted", "found"].map(|field| text(one, field));
        let result = ask_server(&config.data_dir, CONTROL_PATH, self)?;
        output.print(&result, |_| match self {
            Self::Locate { .. } => table(
                ["SERVICE", "LOCATION", "ACCORDING TO"],
                items(&result, "services").map(service).collect(),
            ),
            Self::Accept { .. } => {
                table(["GAP", "ACCEPTED", "FOUND"], items(&result, "gaps").map(gap).collect())
            }
        })
    }

    pub(super) async fn handle(self, list: &CheckList) -> Result<Value, Refusal> {
        match self {
            Self::Locate { service, location } => {
                if let Some((id, location)) = service.zip(location) {
                    list.locate(
                        Actor::command_line(),
                        id,
                        (location != "auto").then_some(location == "inside"),
                    )
                    .await?;
                }
                Ok(
                    json!({ "services": Vec::from_iter(list.findings().await.into_iter().flat_map(|one| one.services)) }),
                )
            }
            Self::Accept { gap, reason, undo } => {
                if let Some(id) = gap {
                    list.accept(Actor::command_line(), id, !undo, reason).await?;
                }
                Ok(
                    json!({ "gaps": Vec::from_iter(list.findings().await.into_iter().filter(Finding::is_gap)) }),
                )
            }
        }
    }
}
