//! Executes the requests of `alphorn incident`.

use alphorn_alerts::arguments::ChangeOptions;
use alphorn_alerts::control::names::{author, observer, user};
use alphorn_config::Config;
use alphorn_engine::Engine;
use alphorn_host::control::Operation;
use alphorn_model::incident::IncidentChange;
use alphorn_model::{Refusal, secret};
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::arguments::IncidentRequest;
use crate::incidents;
use crate::incidents::NewIncident;

/// A request to the server.
#[derive(Clone, Serialize, Deserialize)]
#[serde(tag = "operation", rename_all = "snake_case", deny_unknown_fields)]
pub enum ControlRequest {
    /// Shows or changes incidents.
    Incident {
        /// What is requested.
        request: IncidentRequest,
    },
}

impl Operation for ControlRequest {
    fn handle<'a>(self, engine: &'a Engine, _config: &'a Config) -> BoxFuture<'a, Result<Value, Refusal>> {
        match self {
            Self::Incident { request } => Box::pin(incident(engine, request)),
        }
    }
}

async fn incident(engine: &Engine, request: IncidentRequest) -> Result<Value, Refusal> {
    let reader = observer(engine);
    match request {
        IncidentRequest::List { closed } => return Ok(json!(incidents::list(&reader, closed, None).await?)),
        IncidentRequest::Show { id } => return Ok(json!(incidents::details(&reader, id, None).await?)),
        IncidentRequest::Templates => return Ok(json!(incidents::templates(&reader).await?)),
        IncidentRequest::Report { id, format } => {
            return Ok(json!({ "file": incidents::report(&reader, id, format).await? }));
        }
        IncidentRequest::SaveTemplate { change, template } => {
            incidents::save_template(&author(engine, &change)?, change.id, Some(template)).await
        }
        IncidentRequest::DeleteTemplate(change) => {
            incidents::save_template(&author(engine, &change)?, change.id, None).await
        }
        IncidentRequest::Open { change, title, template, drill } => {
            incidents::open(&author(engine, &change)?, change.id, NewIncident { template, title, drill })
                .await
                .map(drop)
        }
        IncidentRequest::Update { change, text, next } => {
            add(engine, change, IncidentChange::Update { text, next_seconds: u32::from(next) * 60 }).await
        }
        IncidentRequest::Note { change, text } => add(engine, change, IncidentChange::Note { text }).await,
        IncidentRequest::AddTask { change, text } => {
            add(engine, change, IncidentChange::AddTask { text }).await
        }
        IncidentRequest::Done { change, task, undo } => {
            add(engine, change, IncidentChange::CheckTask { task, done: !undo }).await
        }
        IncidentRequest::Assign { change, person, role, task } => {
            let user = user(engine, &person)?;
            let entry = match task {
                Some(task) => IncidentChange::AssignTask { task, user },
                None => IncidentChange::AssignRole { role: role.unwrap_or_default(), user: Some(user) },
            };
            add(engine, change, entry).await
        }
        IncidentRequest::Close { change, text } => add(engine, change, IncidentChange::Close { text }).await,
    }?;
    Ok(json!({}))
}

async fn add(engine: &Engine, change: ChangeOptions, entry: IncidentChange) -> Result<(), Refusal> {
    let transaction = secret::alphanumeric(engine.entropy(), 16);
    incidents::change(&author(engine, &change)?, change.id, transaction, entry, None).await
}
