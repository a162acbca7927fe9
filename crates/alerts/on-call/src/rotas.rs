//! Rotas: their rules, overrides, swaps, handovers and calendar feeds. `docs/alerts/create-a-rota.md` describes what users see.

pub(crate) mod calendar;
pub(crate) mod handover;
mod matters;
mod overrides;
mod rules;
pub(crate) mod swaps;
pub(crate) mod takeover;
mod views;

use std::collections::BTreeMap;

use alphorn_alert_tables::{StoredRota, prelude::*};
use alphorn_alerts::{
    commands::conflict,
    people::is_colleague,
    principal::Context,
    queries::rotas::RotaQueries as _,
    schedule::{Shift, Zone},
    texts::Texts,
};
use alphorn_engine::ReadError;
use alphorn_model::{
    DAY_MS, Fact, Refusal, TimestampMs,
    fact::RotaFact,
    rota::{HISTORY_MS, Override, Period, Rota, Swap},
};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Deserialize;

pub(crate) use overrides::step_in;
pub use overrides::{NewOverride, add_override, remove_override};
pub(crate) use rules::check;
pub use rules::{delete, save};
pub use views::{Days, RotaList, Schedule, list, schedule};
pub(crate) use views::{RosterStatus, preview};

/// How far ahead overrides and swaps can end, and changes are looked for.
const HORIZON_MS: TimestampMs = 400 * DAY_MS;

/// A period as people write it: `2027-01-04T08:00` in the zone of the rota, or with an offset as in RFC 3339.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LocalPeriod {
    /// The start.
    pub start: String,
    /// The end: in the future, and at most 400 days from now.
    pub end: String,
}

impl LocalPeriod {
    fn resolve(&self, rota: &Rota, now: TimestampMs) -> Result<Period, Refusal> {
        let zone = Zone::named(&rota.zone)?;
        let (start, end) = (zone.parse(&self.start)?, zone.parse(&self.end)?);
        if end <= start.max(now) || end > now + HORIZON_MS {
            return Err(Refusal::invalid_param(
                "the end must be after the start, and within the next 400 days",
            ));
        }
        Ok(Period { start, end })
    }
}

const fn ahead(now: TimestampMs) -> Period {
    Period { start: now, end: now + HORIZON_MS }
}

/// The period in which overrides are kept.
const fn recent(now: TimestampMs) -> Period {
    Period { start: now.saturating_sub(HISTORY_MS), end: now + HORIZON_MS }
}

fn check_id_is_free(id: &str, overrides: &[Override], swaps: &[Swap]) -> Result<(), Refusal> {
    if overrides.iter().any(|other| other.id == id) || swaps.iter().any(|other| other.id == id) {
        return Err(conflict("another override or swap has this id"));
    }
    Ok(())
}

/// The people whom the rules name.
fn members(rota: &Rota) -> impl Iterator<Item = &String> {
    rota.layers.iter().flat_map(|layer| &layer.people).chain([&rota.fallback])
}

/// Returns true if the rules name a person, or an override that ends after `since`.
fn takes_part(
    reader: &Reader<'_>,
    stored: &StoredRota,
    user: &str,
    since: TimestampMs,
) -> Result<bool, ReadError> {
    Ok(members(&stored.rota).any(|member| member == user)
        || reader.has_roster_shift(&stored.id, user, since)?
        || reader.has_rota_override(&stored.id, user, since)?)
}

fn can_open(reader: &Reader<'_>, context: &Context, stored: &StoredRota) -> Result<bool, ReadError> {
    Ok(context.access.can_see_rotas() || takes_part(reader, stored, &context.access.user, context.now)?)
}

/// Returns a rota whose shifts the person can see.
fn visible_rota(reader: &Reader<'_>, context: &Context, id: &str) -> Result<StoredRota, ReadError> {
    match reader.rota(id)? {
        Some(stored) if can_open(reader, context, &stored)? => Ok(stored),
        _ => Err(Refusal::not_found("rota not found").into()),
    }
}

fn check_person(reader: &Reader<'_>, user: &str) -> Result<(), ReadError> {
    if is_colleague(reader, user)? {
        return Ok(());
    }
    Err(Refusal::invalid_param(format!("{user:.255} has no active account")).into())
}

/// Returns the people whose duty differs between two schedules.
fn affected(before: &[Shift], after: &[Shift]) -> Vec<String> {
    let mut duties = BTreeMap::<_, [Vec<Period>; 2]>::new();
    for (version, shifts) in [before, after].into_iter().enumerate() {
        for (user, period) in
            shifts.iter().flat_map(|shift| shift.people.iter().map(|user| (user, shift.period)))
        {
            let own = &mut duties.entry(user).or_default()[version];
            match own.last_mut() {
                Some(last) if last.end == period.start => last.end = period.end,
                _ => own.push(period),
            }
        }
    }
    duties.into_iter().filter(|(_, [before, after])| before != after).map(|(user, _)| user.clone()).collect()
}

/// The fact that sends a chat message about a rota.
pub(crate) fn message(rota: &Rota, user: &str, label: &str, lines: &[String]) -> Fact {
    let headline = Texts::of(rota.language).labelled(label, &rota.name);
    let text = lines.iter().fold(headline, |text, line| text + "\n" + line.as_str());
    Fact::Rota(RotaFact::MessageQueued { user: user.to_owned(), text })
}

fn period_text(rota: &Rota, period: Period) -> Result<String, Refusal> {
    let zone = Zone::named(&rota.zone)?;
    Ok(format!("{} – {} ({})", zone.format(period.start), zone.format(period.end), rota.zone))
}
