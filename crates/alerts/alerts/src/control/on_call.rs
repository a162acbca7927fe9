//! Executes the requests of `alphorn oncall`, `alphorn source` and `alphorn webhook`.

use alphorn_calendar::Calendar;
use alphorn_engine::Engine;
use alphorn_host::control::users::user_id;
use alphorn_model::alert::Language;
use alphorn_model::fact::Actor;
use alphorn_model::integration::{Mapping, Source};
use alphorn_model::rota::{RosterName, Rota, ShiftCode};
use alphorn_model::{Refusal, secret};
use alphorn_rosters::RosterFile;
use serde_json::{Value, json};

use crate::arguments::on_call::{
    ChangeOptions, ImportOptions, RotaFile, RotaRequest, SourceRequest, WebhookRequest,
};
use crate::mail_port::{self, MailSettings};
use crate::rosters::{self, RosterImport};
use crate::rotas::{Days, LocalPeriod, NewOverride};
use crate::{Principal, rotas, sources, webhooks};

pub(super) fn user(engine: &Engine, name: &str) -> Result<String, Refusal> {
    Ok(user_id(engine.server_name(), name)?.to_string())
}

pub(super) fn observer(engine: &Engine) -> Principal {
    Principal { engine: engine.clone(), actor: Actor::command_line(), user: None }
}

pub(super) fn author(engine: &Engine, change: &ChangeOptions) -> Result<Principal, Refusal> {
    Ok(Principal { user: Some(user(engine, &change.from)?), ..observer(engine) })
}

pub(super) async fn rota(engine: &Engine, request: RotaRequest) -> Result<Value, Refusal> {
    match request {
        RotaRequest::Now => return Ok(json!(rotas::list(&observer(engine)).await?)),
        RotaRequest::Shifts { id, start, days } => {
            let days = Days { from: start, days: Some(days) };
            return Ok(json!(rotas::schedule(&observer(engine), id, days).await?));
        }
        RotaRequest::Export { id } => {
            let schedule = rotas::schedule(&observer(engine), id, Days { from: None, days: None }).await?;
            return Ok(json!(schedule)["rota"].take());
        }
        RotaRequest::Import { change, file, options } => {
            return Box::pin(import(engine, change, file, options)).await;
        }
        RotaRequest::Save { change, rota: RotaFile::Roster(file) } => {
            return Box::pin(import(engine, change, file, ImportOptions::default())).await;
        }
        RotaRequest::Save { change, rota: RotaFile::Rules(rota) } => {
            rotas::save(&author(engine, &change)?, change.id, rota).await?;
        }
        RotaRequest::Delete(change) => rotas::delete(&author(engine, &change)?, change.id).await?,
        RotaRequest::Override { change, person, start, end, replaces } => {
            let replaces = replaces.map(|name| user(engine, &name)).transpose()?;
            let new =
                NewOverride { period: LocalPeriod { start, end }, person: user(engine, &person)?, replaces };
            let id = secret::alphanumeric(engine.entropy(), 10).to_ascii_lowercase();
            rotas::add_override(&author(engine, &change)?, change.id, id.clone(), new).await?;
            return Ok(json!({ "id": id }));
        }
        RotaRequest::RemoveOverride { change, override_id } => {
            rotas::remove_override(&author(engine, &change)?, change.id, override_id).await?;
        }
    }
    Ok(json!({}))
}

async fn import(
    engine: &Engine,
    change: ChangeOptions,
    file: RosterFile,
    options: ImportOptions,
) -> Result<Value, Refusal> {
    let (name, fallback) = (change.id.clone(), user(engine, &change.from)?);
    let zone = options.zone.or_else(|| Calendar::parse(&file.text).ok()?.zone_name());
    let rota = zone.map(|zone| Rota {
        name,
        zone,
        layers: Vec::new(),
        fallback,
        public: true,
        language: Language::default(),
    });
    let code = |(code, hours): (String, String)| ShiftCode {
        code,
        on_duty: hours != "off",
        hours: hours.replace("off", ""),
    };
    let person = |(name, account): (String, String)| {
        Ok(RosterName { name, person: (!account.is_empty()).then(|| user(engine, &account)).transpose()? })
    };
    let (codes, names) = (
        options.code.into_iter().map(code).collect(),
        options.person.into_iter().map(person).collect::<Result<_, Refusal>>()?,
    );
    let request = RosterImport { files: vec![file], url: None, month: options.month, codes, names, rota };
    Ok(json!(rosters::import(&author(engine, &change)?, None, change.id, request, !options.dry_run).await?))
}

fn mapping(parts: Vec<(String, String)>) -> Result<Option<Mapping>, Refusal> {
    let mut result: Option<Mapping> = None;
    for (part, value) in parts {
        let mapping = result.get_or_insert_default();
        match part.as_str() {
            "title" => mapping.title = value,
            "text" => mapping.text = value,
            "key" => mapping.key = value,
            "status" => mapping.status = value,
            "resolved" => mapping.resolved = value,
            _ => return Err(Refusal::invalid_param("expected title, text, key, status or resolved")),
        }
    }
    Ok(result)
}

pub(super) async fn source(engine: &Engine, request: SourceRequest) -> Result<Value, Refusal> {
    match request {
        SourceRequest::List => Ok(json!(sources::list(&observer(engine)).await?)),
        SourceRequest::Save { change, template, format, name, map, heartbeat, repeat, renew } => {
            let (name, mapping) = (name.unwrap_or_else(|| change.id.clone()), mapping(map)?);
            let source = Source {
                name,
                template,
                format,
                mapping,
                heartbeat_seconds: heartbeat,
                repeat_seconds: repeat,
            };
            Ok(json!(sources::save(&author(engine, &change)?, change.id, source, renew).await?))
        }
        SourceRequest::Mail { listen, allow, off } => mail_port::save(
            engine,
            Actor::command_line(),
            (!off).then_some(MailSettings { listen, networks: allow }),
        )
        .await
        .map(|()| json!({})),
        SourceRequest::Delete(change) => {
            sources::delete(&author(engine, &change)?, change.id).await.map(|()| json!({}))
        }
    }
}

pub(super) async fn webhook(engine: &Engine, request: WebhookRequest) -> Result<Value, Refusal> {
    match request {
        WebhookRequest::List => return Ok(json!(webhooks::list(&observer(engine)).await?)),
        WebhookRequest::Test(change) => webhooks::test(&author(engine, &change)?, change.id).await?,
        WebhookRequest::Delete(change) => webhooks::delete(&author(engine, &change)?, change.id).await?,
    }
    Ok(json!({}))
}
