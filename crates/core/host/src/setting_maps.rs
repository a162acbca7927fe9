//! Settings on the log that map ids to what an administrator has declared about them.

use alphorn_engine::{Engine, ReadError};
use alphorn_model::fact::{AdministrationFact, AuditAction};
use alphorn_model::{Aggregate, Fact, Refusal};
use alphorn_store::Reader;
use serde_json::{Map, Value};

const ENTRIES_MAX: usize = 200;

/// Returns the entries of a setting.
pub fn read(reader: &Reader<'_>, setting: &str) -> Result<Map<String, Value>, ReadError> {
    Ok(reader.settings()?.get(setting).and_then(Value::as_object).cloned().unwrap_or_default())
}

/// Sets or removes an entry, together with its entry in the audit log.
pub async fn change(
    engine: &Engine,
    setting: &'static str,
    (id, value): (String, Option<Value>),
    action: AuditAction,
) -> Result<(), Refusal> {
    let decision = engine.decide(Aggregate::Server, move |reader| {
        let mut entries = read(reader, setting)?;
        entries.remove(&id);
        entries.extend(value.clone().map(|value| (id.clone(), value)));
        if entries.len() > ENTRIES_MAX {
            return Err(Refusal::invalid_param(format!(
                "at most {ENTRIES_MAX} can be stored: withdraw some"
            ))
            .into());
        }
        let changes = Map::from_iter([(setting.to_owned(), entries.into())]);
        let facts = [
            AdministrationFact::SettingsChanged { changes },
            AdministrationFact::Acted(action.clone().on_target(&id)),
        ];
        Ok((facts.map(Fact::Administration).into(), ()))
    });
    decision.await
}
