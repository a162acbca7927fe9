//! Executes the requests of `alphorn alert`.

use alphorn_alert_tables::{Alert, prelude::*};
use alphorn_engine::{Engine, ReadError};
use alphorn_host::control::users::user_id;
use alphorn_model::alert::{AlertUpdate, Ending, Roles};
use alphorn_model::fact::Actor;
use alphorn_model::{Position, Refusal, secret};
use alphorn_store::Reader;
use serde_json::{Value, json};

use crate::arguments::{AlertRequest, Closing};
use crate::control::names;
use crate::{NewAlert, Summary, board, report_csv};

const OPEN_ALERTS_MAX: usize = 1_000;
const CLOSED_ALERTS_MAX: usize = 20;

pub(super) async fn handle(engine: &Engine, request: AlertRequest) -> Result<Value, Refusal> {
    let engine = &engine.with_fallback();
    let (actor, now) = (Actor::command_line(), engine.now_ms());
    match request {
        AlertRequest::Send { template, from, fill, drill, transaction_id } => {
            let new = NewAlert {
                transaction_id: transaction_id.unwrap_or_else(|| secret::token(engine.entropy(), 16)),
                template: Some(template),
                values: fill.into_iter().collect(),
                drill,
                ..NewAlert::default()
            };
            let sender = user_id(engine.server_name(), &from)?.to_string();
            Ok(json!({ "id": crate::raise(engine, actor, sender, new).await? }))
        }
        AlertRequest::List => engine.read(list).await,
        AlertRequest::Board { id } => {
            engine.read(move |reader| Ok(json!(board(reader, find(reader, &id)?, now)?))).await
        }
        AlertRequest::Report { id } => {
            engine.read(move |reader| Ok(json!({ "csv": report_csv(reader, &find(reader, &id)?)? }))).await
        }
        AlertRequest::Answer { change, person, choice, how } => {
            let (officer, user) = (names::author(engine, &change)?, names::user(engine, &person)?);
            crate::answer_for(&officer, change.id, user, choice, how).await.map(|()| json!({}))
        }
        AlertRequest::Update { change, text } => {
            let update = AlertUpdate {
                transaction_id: secret::token(engine.entropy(), 16),
                text,
                translations: Vec::new(),
            };
            crate::updates::add(engine, actor, names::user(engine, &change.from)?, change.id, update)
                .await
                .map(|()| json!({}))
        }
        AlertRequest::End(closing) => close(engine, closing, Ending::Ended).await,
        AlertRequest::Withdraw(closing) => close(engine, closing, Ending::Withdrawn).await,
        AlertRequest::Roles { name, sender, templates, sites, officer, planner, auditor, .. } => {
            let user = user_id(engine.server_name(), &name)?;
            let roles = Roles { sender, templates, sites, officer, planner, auditor };
            crate::set_roles(engine, actor, user.to_string(), roles.clone()).await?;
            Ok(json!({ "user_id": user, "roles": roles }))
        }
    }
}

fn find(reader: &Reader<'_>, id: &str) -> Result<Alert, ReadError> {
    Ok(reader.alert(id)?.ok_or_else(|| Refusal::not_found("alert not found"))?)
}

fn list(reader: &Reader<'_>) -> Result<Value, ReadError> {
    let mut alerts = reader.alerts(true, Position::END, OPEN_ALERTS_MAX)?;
    alerts.extend(reader.alerts(false, Position::END, CLOSED_ALERTS_MAX)?);
    let alerts: Result<Vec<_>, _> = alerts.iter().map(|alert| Summary::of(reader, alert)).collect();
    Ok(json!({ "alerts": alerts? }))
}

async fn close(
    engine: &Engine,
    Closing { id, from, note }: Closing,
    ending: Ending,
) -> Result<Value, Refusal> {
    let user = user_id(engine.server_name(), &from)?.to_string();
    crate::close(engine, Actor::command_line(), user, id.clone(), ending, note.unwrap_or_default()).await?;
    Ok(json!({ "id": id }))
}
