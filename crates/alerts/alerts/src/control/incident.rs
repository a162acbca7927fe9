//! Executes the requests of `alphorn incident` and `alphorn cap`.

use alphorn_engine::Engine;
use alphorn_model::cap::CapSource;
use alphorn_model::incident::IncidentChange;
use alphorn_model::{Refusal, secret};
use serde_json::{Value, json};

use crate::arguments::incident::{CapRequest, IncidentRequest};
use crate::arguments::on_call::ChangeOptions;
use crate::control::on_call::{author, observer, user};
use crate::incidents::NewIncident;
use crate::{cap, incidents};

pub(super) async fn incident(engine: &Engine, request: IncidentRequest) -> Result<Value, Refusal> {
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
    incidents::change(&author(engine, &change)?, change.id, transaction, entry).await
}

pub(super) async fn cap(engine: &Engine, request: CapRequest) -> Result<Value, Refusal> {
    let reader = observer(engine);
    match request {
        CapRequest::Sources => return Ok(json!(cap::list(&reader).await?)),
        CapRequest::Warnings => return Ok(json!(cap::warnings(&reader, None).await?)),
        CapRequest::Export { id, cancel } => {
            return Ok(json!({ "file": cap::export(&reader, id, cancel).await? }));
        }
        CapRequest::Feed => return Ok(json!({ "file": cap::atom_feed(&reader).await? })),
        CapRequest::Save { change, template, name, feed, poll, area, automatic, renew } => {
            let name = name.unwrap_or_else(|| change.id.clone());
            let source = CapSource {
                name,
                template,
                feed_url: feed,
                poll_seconds: poll,
                areas: area,
                automatic_from: automatic,
            };
            return Ok(json!(cap::save(&author(engine, &change)?, change.id, source, renew).await?));
        }
        CapRequest::Delete(change) => cap::delete(&author(engine, &change)?, change.id).await?,
        CapRequest::Release(change) => cap::decide(&author(engine, &change)?, change.id, true).await?,
        CapRequest::Dismiss(change) => cap::decide(&author(engine, &change)?, change.id, false).await?,
    }
    Ok(json!({}))
}
