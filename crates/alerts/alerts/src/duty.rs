//! Who is on duty, according to the rotas, overrides and accounts in the store.

use std::collections::HashMap;

use alphorn_alert_tables::{Alert, StoredRota, prelude::*};
use alphorn_engine::ReadError;
use alphorn_model::{
    DAY_MS, TimestampMs,
    alert::Target,
    rota::{Override, Period, Rota},
};
use alphorn_store::Reader;

use crate::queries::rotas::RotaQueries as _;
use crate::{
    access::officers,
    people::{is_active, is_colleague},
    schedule::{Shift, final_shifts},
};

/// How far ahead the next handover is looked for.
pub const NEXT_HANDOVER_MS: TimestampMs = 8 * DAY_MS;

/// Returns the final shifts of rules and overrides that need not be stored.
pub fn shifts_with(
    reader: &Reader<'_>,
    (id, rota): (&str, &Rota),
    overrides: &[Override],
    within: Period,
) -> Result<Vec<Shift>, ReadError> {
    let mut known = HashMap::<String, bool>::new();
    final_shifts(rota, reader.roster_shifts(id, within)?, overrides, within, |user| match known.get(user) {
        Some(active) => Ok(*active),
        None => Ok(*known.entry(user.to_owned()).or_insert(is_colleague(reader, user)?)),
    })
}

/// Returns the final shifts of a rota.
pub fn shifts(reader: &Reader<'_>, stored: &StoredRota, within: Period) -> Result<Vec<Shift>, ReadError> {
    shifts_with(reader, (&stored.id, &stored.rota), &reader.rota_overrides(&stored.id, within)?, within)
}

/// Returns the people who are on duty at an instant.
pub fn on_duty(reader: &Reader<'_>, stored: &StoredRota, at: TimestampMs) -> Result<Vec<String>, ReadError> {
    Ok(shifts(reader, stored, Period::at(at))?.into_iter().flat_map(|shift| shift.people).collect())
}

/// Returns whom an alert to a rota reaches. If the rota was deleted or has no active account left, these are the officers.
pub(crate) fn on_call_anywhere(
    reader: &Reader<'_>,
    id: &str,
    at: TimestampMs,
) -> Result<Vec<String>, ReadError> {
    let people = reader.rota(id)?.map(|stored| on_duty(reader, &stored, at)).transpose()?.unwrap_or_default();
    if people.is_empty() { officers(reader) } else { Ok(people) }
}

/// Returns those on call whose account is at this site, and else the officers. The server can bring only them into a room.
pub fn on_call(reader: &Reader<'_>, id: &str, at: TimestampMs) -> Result<Vec<String>, ReadError> {
    let mut local = Vec::new();
    for user in on_call_anywhere(reader, id, at)? {
        local.extend(is_active(reader, &user)?.then_some(user));
    }
    if local.is_empty() { officers(reader) } else { Ok(local) }
}

/// Returns the ids of the rotas to which an alert has gone so far.
pub fn rotas_of(alert: &Alert) -> impl Iterator<Item = &String> {
    let targets = alert.plan.steps.iter().take(alert.steps_at.len()).flat_map(|step| &step.audience);
    targets.filter_map(|target| if let Target::OnCall(id) = target { Some(id) } else { None })
}
