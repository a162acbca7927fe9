//! `alphorn outage declare`, and what the server does for it.

use alphorn_config::Config;
use alphorn_engine::Engine;
use alphorn_host::control::{Operation, execute};
use alphorn_host::output::Output;
use alphorn_host::show::{items, table, text};
use alphorn_model::{Refusal, fact::Actor};
use clap::Args;
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::config::SignInConfig;
use crate::declarations::{Declaration, SignInServices};

/// The options of the command.
#[derive(Debug, Args)]
pub struct DeclareOptions {
    /// Name of an identity provider, or `directory`.
    #[arg(requires = "state")]
    service: Option<String>,
    /// A failed service is not asked. If the directory is compromised, its saved passwords are refused as well.
    #[arg(value_parser = ["failed", "compromised", "working"])]
    state: Option<String>,
    /// Reason, for the audit log.
    #[arg(long, value_name = "TEXT", requires = "service")]
    reason: Option<String>,
}

impl DeclareOptions {
    /// Executes the command, and prints the states.
    pub fn run(&self, config: &Config, output: Output) -> anyhow::Result<()> {
        let state = serde_json::from_value(json!(self.state))?;
        let change = self.service.clone().zip(state).map(|(service, state)| Declaration {
            service,
            state,
            reason: self.reason.clone(),
        });
        output.print(&execute(config, ControlRequest::SignInServices { change })?, |result| {
            let rows: Vec<_> =
                items(result, "services").map(|one| [text(one, "name"), text(one, "state")]).collect();
            match rows.is_empty() {
                true => "This server has neither an identity provider nor a directory.\n".to_owned(),
                false => table(["SERVICE", "DECLARED"], rows),
            }
        })
    }
}

/// A request to the server.
#[derive(Serialize, Deserialize)]
#[serde(tag = "operation", rename_all = "snake_case", deny_unknown_fields)]
pub enum ControlRequest {
    /// Lists the services, perhaps after a change.
    SignInServices {
        /// The change.
        change: Option<Declaration>,
    },
}

impl Operation for ControlRequest {
    fn handle<'a>(self, engine: &'a Engine, config: &'a Config) -> BoxFuture<'a, Result<Value, Refusal>> {
        let (Self::SignInServices { change }, signin) = (self, config.section::<SignInConfig>());
        let providers = signin.providers.iter().map(|one| (one.issuer.clone(), one.name.clone()));
        let known =
            providers.chain(signin.cas.iter().map(|one| (one.url.clone(), one.name.clone()))).collect();
        let has_ldap = config.to_json().pointer("/directory/ldap/urls/0").is_some();
        Box::pin(async move {
            let mut services = SignInServices::read(engine, known, has_ldap).await?;
            if let Some(change) = change {
                services = services.declare(engine, Actor::command_line(), change).await?;
            }
            Ok(json!(services))
        })
    }
}
