//! What people see of rotas: who is on duty now, and the shifts of some days.

use std::collections::{BTreeMap, BTreeSet};

use alphorn_alert_tables::{StoredRota, prelude::*};
use alphorn_alerts::{
    access::{needs, require},
    duty::{NEXT_HANDOVER_MS, on_duty, shifts},
    people::{Person, is_colleague},
    principal::{Context, Principal},
    queries::rotas::RotaQueries as _,
    schedule::{Shift, Zone, clip, days_from, layer_shifts, parse_day},
};
use alphorn_engine::ReadError;
use alphorn_model::{DAY_MS, form::check_range};
use alphorn_model::{
    Refusal, TimestampMs,
    rota::{HandoverNote, Override, Period, Rota, Swap},
};
use alphorn_store::Reader;
use jiff::civil::Time;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{ahead, can_open, members, rules, visible_rota};

/// How far shifts are followed beyond the days that are shown, so that people replace and swap whole shifts.
const MARGIN_MS: TimestampMs = 35 * DAY_MS;

/// A roster that ends within this time is running out.
const NOTICE_MS: TimestampMs = 7 * DAY_MS;

/// The imported shifts of a rota.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RosterStatus {
    /// The end of the last one, in milliseconds since the Unix epoch.
    pub(crate) until: Option<TimestampMs>,
    /// Whether that is within seven days, or over.
    pub(crate) is_running_out: bool,
    is_subscribed: bool,
    /// Why the subscription fails.
    pub(crate) error: Option<String>,
}

impl RosterStatus {
    pub(crate) fn read(reader: &Reader<'_>, id: &str, now: TimestampMs) -> Result<Option<Self>, ReadError> {
        let (until, roster) = (reader.roster_end(id)?, reader.roster(id)?);
        let is_running_out = until.is_none_or(|end| end < now + NOTICE_MS);
        Ok(roster.map(|(roster, error)| Self {
            until,
            is_running_out,
            is_subscribed: roster.subscription.is_some(),
            error,
        }))
    }
}

/// Who is on duty in one rota.
#[derive(Debug, Serialize, JsonSchema)]
struct Duty {
    /// The id of the rota.
    id: String,
    name: String,
    /// If this is empty, alerts go to the officers.
    people: Vec<Person>,
    /// Whether the fallback is on duty.
    gap: bool,
    /// The next change, if it is within eight days, in milliseconds since the Unix epoch.
    until: Option<TimestampMs>,
    /// Whether you can see the shifts.
    can_open: bool,
    /// Whether the rota can be written to.
    has_chats: bool,
    /// The number of swaps that wait for your answer.
    requests: usize,
    roster: Option<RosterStatus>,
}

/// The rotas that you can see, ordered by id.
#[derive(Debug, Serialize, JsonSchema)]
pub struct RotaList {
    rotas: Vec<Duty>,
    /// Whether you have a calendar feed.
    has_calendar: bool,
}

/// Returns who is on duty now.
///
/// # Errors
/// If the store fails.
pub async fn list(principal: &Principal) -> Result<RotaList, Refusal> {
    let read = principal.read(|reader, context| {
        let (Context { access, now, .. }, mut rotas) = (context, Vec::new());
        let within = Period { start: *now, end: now + NEXT_HANDOVER_MS };
        for stored in reader.rotas()? {
            let can_open = can_open(reader, context, &stored)?;
            if (can_open
                || stored.rota.public
                || stored.rota.chats.is_some()
                || access.can_choose_audiences())
                && let Some(shift) = shifts(reader, &stored, within)?.first()
            {
                rotas.push(Duty {
                    people: shift
                        .people
                        .iter()
                        .map(|user| Person::find(reader, user))
                        .collect::<Result<_, _>>()?,
                    gap: shift.gap,
                    until: Some(shift.period.end).filter(|end| *end < within.end),
                    can_open,
                    has_chats: stored.rota.chats.is_some(),
                    requests: reader
                        .rota_swaps(&stored.id, *now)?
                        .iter()
                        .filter(|swap| swap.to == access.user)
                        .count(),
                    roster: RosterStatus::read(reader, &stored.id, *now)?.filter(|_| can_open),
                    id: stored.id,
                    name: stored.rota.name,
                });
            }
        }
        Ok(RotaList { rotas, has_calendar: reader.has_rota_feed(&access.user)? })
    });
    read.await
}

/// Some days in the zone of a rota.
#[derive(Debug, Deserialize, JsonSchema)]
pub struct Days {
    /// The first day, such as `2027-01-04`; by default, today.
    pub from: Option<String>,
    /// The number of days, at most 92; by default, 7.
    pub days: Option<usize>,
}

/// A rota with its shifts on some days.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Schedule {
    rota: Rota,
    /// The days. Those with a clock change are not 24 hours long.
    days: Vec<Period>,
    /// Who is on duty, after all overrides. Shifts are whole, unless they reach more than 35 days beyond these days.
    shifts: Vec<Shift>,
    /// The shifts of each layer, before overrides, and cut at the first and the last midnight.
    layers: Vec<Vec<Shift>>,
    /// All overrides that have not ended.
    overrides: Vec<Override>,
    /// The open requests for swaps.
    swaps: Vec<Swap>,
    note: Option<HandoverNote>,
    roster: Option<RosterStatus>,
    /// The user ids of those who are on duty now.
    on_duty: Vec<String>,
    /// The names of all people in this response, by user id.
    names: BTreeMap<String, String>,
    /// Those of them who are left out because they have no active account.
    inactive: Vec<String>,
    /// If the rota can be written to: those who have never signed in, and so cannot read what is written before they do.
    without_keys: Vec<String>,
    /// In a preview: the people whose duty would change.
    affected: Vec<String>,
    /// The time of the server, in milliseconds since the Unix epoch.
    now: TimestampMs,
}

fn schedule_of(
    reader: &Reader<'_>,
    stored: StoredRota,
    days: &Days,
    affected: Vec<String>,
    now: TimestampMs,
) -> Result<Schedule, ReadError> {
    let (zone, count) = (Zone::named(&stored.rota.zone)?, days.days.unwrap_or(7));
    check_range("`days`", count, 1..=92)?;
    let first = days.from.as_deref().map_or_else(|| Ok(zone.day(now)), parse_day)?;
    let midnights = || days_from(first).map(|day| zone.instant(day.to_datetime(Time::MIN)));
    let days: Vec<_> =
        midnights().zip(midnights().skip(1)).take(count).map(|(start, end)| Period { start, end }).collect();
    let within = days
        .iter()
        .copied()
        .reduce(|first, last| Period { end: last.end, ..first })
        .ok_or_else(|| Refusal::internal())?;
    let around = Period { start: within.start.saturating_sub(MARGIN_MS), end: within.end + MARGIN_MS };
    let mut shifts = shifts(reader, &stored, around)?;
    shifts.retain(|shift| clip(shift.period, within).is_some());
    let layers = stored
        .rota
        .layers
        .iter()
        .map(|layer| layer_shifts(&zone, layer, within))
        .collect::<Result<_, _>>()?;
    let (overrides, swaps) =
        (reader.rota_overrides(&stored.id, ahead(now))?, reader.rota_swaps(&stored.id, now)?);

    let imported = reader.roster_shifts(&stored.id, within)?;
    let mut people: BTreeSet<_> =
        members(&stored.rota).chain(imported.iter().flat_map(|shift| &shift.people)).collect();
    people.extend(overrides.iter().map(|change| &change.person));
    let (mut names, mut inactive) = (BTreeMap::new(), Vec::new());
    let mut without_keys = Vec::new();
    for user in people.iter().copied() {
        if !is_colleague(reader, user)? {
            inactive.push(user.clone());
        } else if stored.rota.chats.is_some() && reader.cross_signing_key(user, "master")?.is_none() {
            without_keys.push(user.clone());
        }
    }
    people.extend(shifts.iter().flat_map(|shift| &shift.people).chain(&affected));
    people.extend(overrides.iter().filter_map(|change| change.replaces.as_ref()));
    people.extend(
        swaps.iter().flat_map(|swap| [&swap.from, &swap.to]).chain(stored.note.iter().map(|note| &note.by)),
    );
    for user in people {
        names.insert(user.clone(), Person::find(reader, user)?.name);
    }
    let on_duty = on_duty(reader, &stored, now)?;
    let StoredRota { id, rota, note, .. } = stored;
    Ok(Schedule {
        roster: RosterStatus::read(reader, &id, now)?,
        rota,
        days,
        shifts,
        layers,
        overrides,
        swaps,
        note,
        on_duty,
        names,
        inactive,
        without_keys,
        affected,
        now,
    })
}

/// Returns a rota with its shifts.
///
/// # Errors
/// If the person cannot see the rota, or the days are invalid.
pub async fn schedule(principal: &Principal, id: String, days: Days) -> Result<Schedule, Refusal> {
    let read = principal.read(move |reader, context| {
        schedule_of(reader, visible_rota(reader, context, &id)?, &days, Vec::new(), context.now)
    });
    read.await
}

/// Returns what would result if rules were saved.
pub(crate) async fn preview(
    principal: &Principal,
    id: String,
    days: Days,
    rota: Rota,
) -> Result<Schedule, Refusal> {
    let read = principal.read(move |reader, context| {
        require(context.access.can_edit_rotas(), needs::PLANNER)?;
        let before = reader.rota(&id)?.map(|stored| stored.rota);
        rules::check(reader, &rota, before.as_ref())?;
        let affected = rules::affected_by(reader, &id, [before.as_ref(), Some(&rota)], context.now)?;
        schedule_of(
            reader,
            StoredRota { id, rota, announced: Vec::new(), note: None, handover: None },
            &days,
            affected,
            context.now,
        )
    });
    read.await
}
