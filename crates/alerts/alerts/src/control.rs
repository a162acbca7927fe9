//! Requests of the command line about alerts.

mod alert;
pub mod names;

use alphorn_config::Config;
use alphorn_engine::Engine;
use alphorn_host::control::Operation;
use alphorn_model::Refusal;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::arguments::AlertRequest;

/// A request to the server.
#[derive(Clone, Serialize, Deserialize)]
#[serde(tag = "operation", rename_all = "snake_case", deny_unknown_fields)]
pub enum ControlRequest {
    /// Records the result of `alphorn alert test` for one provider.
    ProviderTested {
        /// Its channel.
        channel: alphorn_model::alert::Channel,
        /// Its name.
        provider: String,
        /// Why it did not accept the message.
        error: Option<String>,
    },
    /// Sends, shows or ends alerts, or sets roles.
    Alert {
        /// What is requested.
        request: AlertRequest,
    },
}

impl Operation for ControlRequest {
    fn handle<'a>(self, engine: &'a Engine, _config: &'a Config) -> BoxFuture<'a, Result<Value, Refusal>> {
        async move {
            match self {
                Self::ProviderTested { channel, provider, error } => {
                    Box::pin(crate::record_test(engine, (channel, &provider), true, error))
                        .await
                        .map(|()| json!({}))
                }
                Self::Alert { request } => alert::handle(engine, request).await,
            }
        }
        .boxed()
    }
}
