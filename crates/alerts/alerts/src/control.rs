//! Requests of the command line about alerts, rotas, incidents, sources and webhooks.

mod alert;
mod incident;
mod on_call;

use alphorn_config::Config;
use alphorn_engine::Engine;
use alphorn_host::control::Operation;
use alphorn_model::Refusal;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::arguments::alert::AlertRequest;
use crate::arguments::incident::{CapRequest, IncidentRequest};
use crate::arguments::on_call::{RotaRequest, SourceRequest, WebhookRequest};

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
    /// Shows or changes rotas.
    Rota {
        /// What is requested.
        request: RotaRequest,
    },
    /// Shows or changes incidents.
    Incident {
        /// What is requested.
        request: IncidentRequest,
    },
    /// Shows or changes CAP sources and warnings.
    Cap {
        /// What is requested.
        request: CapRequest,
    },
    /// Shows or changes sources.
    Source {
        /// What is requested.
        request: SourceRequest,
    },
    /// Shows or changes webhooks.
    Webhook {
        /// What is requested.
        request: WebhookRequest,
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
                Self::Rota { request } => on_call::rota(engine, request).await,
                Self::Incident { request } => incident::incident(engine, request).await,
                Self::Cap { request } => incident::cap(engine, request).await,
                Self::Source { request } => on_call::source(engine, request).await,
                Self::Webhook { request } => on_call::webhook(engine, request).await,
            }
        }
        .boxed()
    }
}
