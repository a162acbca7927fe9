//! Shows a planner what an import changes, before it counts.

use std::collections::{BTreeMap, BTreeSet};

use alphorn_alerts::{
    people::{Person, is_colleague},
    queries::rotas::RotaQueries as _,
    schedule::{Shift, Zone, clip, final_shifts, layer_shifts},
};
use alphorn_engine::ReadError;
use alphorn_model::{
    DAY_MS, TimestampMs,
    rota::{Override, Period, Rota},
};
use alphorn_rosters::{CodeUse, NameUse, SheetOverview};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use super::difference::Draft;

const GAPS_MAX: usize = 100;
const SHIFTS_MAX: usize = 5_000;

/// What an import does to a shift.
#[derive(Clone, Copy, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum ShiftChange {
    Added,
    Removed,
    Unchanged,
}

/// An imported shift.
#[derive(Serialize, JsonSchema)]
struct PreviewShift {
    period: Period,
    /// The user id.
    person: String,
    change: ShiftChange,
}

/// Who is on duty in the next 24 hours, with layers, overrides and the fallback.
#[derive(Serialize, JsonSchema)]
struct Tonight {
    before: Vec<Shift>,
    after: Vec<Shift>,
}

/// What an import changes.
#[derive(Serialize, JsonSchema)]
pub(crate) struct RosterPreview {
    /// The days of the roster.
    period: Period,
    /// The time zone of the rota.
    zone: String,
    codes: Vec<CodeUse>,
    names: Vec<NameUse>,
    /// The number of new shifts.
    added: usize,
    /// The number of shifts from earlier imports that are removed.
    removed: usize,
    /// The first 100 periods from now to its end in which only the fallback is on duty.
    gaps: Vec<Period>,
    /// The length of all such periods.
    uncovered_ms: u64,
    /// The first 1,000 sheets, columns, rows and events that are left out.
    skipped: Vec<String>,
    tonight: Tonight,
    /// The first 5,000 shifts on the days of the roster that are not over, in their order.
    shifts: Vec<PreviewShift>,
    /// The number of all such shifts.
    shift_count: usize,
    /// The swaps and overrides that keep somebody else on duty during a new shift. They stay until somebody removes them.
    contradictions: Vec<Override>,
    /// The names of the people in `shifts`, `tonight` and `contradictions`, by user id.
    people: BTreeMap<String, String>,
    /// The days of the previous file, if this one replaces only some of them and shifts stay on the others.
    previous_period: Option<Period>,
    /// How each table was read. Only with `with_sheets`.
    pub(super) sheets: Vec<SheetOverview>,
    /// Why the roster cannot be imported yet, apart from open names and codes. Only with `with_sheets`.
    problem: Option<String>,
}

/// Returns the periods in which only the fallback is on duty.
fn gaps(
    reader: &Reader<'_>,
    (id, rota): (&str, &Rota),
    mut shifts: Vec<Shift>,
    ahead: Period,
) -> Result<Vec<Period>, ReadError> {
    for layer in &rota.layers {
        shifts.extend(layer_shifts(&Zone::named(&rota.zone)?, layer, ahead)?);
    }
    let mut covered: Vec<_> = reader
        .rota_overrides(id, ahead)?
        .iter()
        .filter(|change| change.replaces.is_none())
        .map(|change| change.period)
        .collect();
    for own in shifts.chunk_by(|one, next| one.people == next.people) {
        if is_colleague(reader, &own[0].people[0])? {
            covered.extend(own.iter().map(|shift| shift.period).filter(|period| period.start < ahead.end));
        }
    }
    covered.sort_unstable_by_key(|period| period.start);
    let (mut gaps, mut reached) = (Vec::new(), ahead.start);
    for period in covered.into_iter().chain([Period::at(ahead.end)]) {
        gaps.extend((period.start > reached).then_some(Period { start: reached, end: period.start }));
        reached = reached.max(period.end);
    }
    Ok(gaps)
}

fn tonight(
    reader: &Reader<'_>,
    (id, rota): (&str, &Rota),
    after: &[Shift],
    now: TimestampMs,
) -> Result<Tonight, ReadError> {
    let day = Period { start: now, end: now + DAY_MS };
    let overrides = reader.rota_overrides(id, day)?;
    let with = |imported| final_shifts(rota, imported, &overrides, day, |user| is_colleague(reader, user));
    let after = after.iter().filter(|shift| shift.period.start < day.end && shift.period.end > day.start);
    Ok(Tonight { before: with(reader.roster_shifts(id, day)?)?, after: with(after.cloned().collect())? })
}

fn changes(before: &[Shift], after: &[Shift], within: Period) -> Vec<PreviewShift> {
    let [before, after] = [before, after].map(|shifts| {
        let inside =
            shifts.iter().filter(|shift| shift.period.start < within.end && shift.period.end > within.start);
        inside.map(|shift| (shift.period.start, shift.period.end, &shift.people[0])).collect::<BTreeSet<_>>()
    });
    let shift = |key @ &(start, end, person): &(_, _, &String)| {
        let change = match (before.contains(key), after.contains(key)) {
            (false, _) => ShiftChange::Added,
            (_, false) => ShiftChange::Removed,
            _ => ShiftChange::Unchanged,
        };
        PreviewShift { period: Period { start, end }, person: person.clone(), change }
    };
    before.union(&after).map(shift).collect()
}

fn contradicts(change: &Override, shift: &PreviewShift) -> bool {
    matches!(shift.change, ShiftChange::Added)
        && clip(shift.period, change.period).is_some()
        && change.person != shift.person
        && change.replaces.as_ref().is_none_or(|replaced| *replaced == shift.person)
}

pub(super) fn preview(
    reader: &Reader<'_>,
    (id, rota): (&str, &Rota),
    draft: &Draft,
    now: TimestampMs,
) -> Result<RosterPreview, ReadError> {
    let span = draft.span;
    let difference = draft.compare(reader, (id, rota), now)?;
    let tonight = tonight(reader, (id, rota), &difference.shifts, now)?;

    let replaced =
        if draft.windows.is_some() { span } else { Period { start: now, end: now + 1_000 * DAY_MS } };
    let shown = Period { start: replaced.start.max(now), ..replaced };
    let mut shifts = changes(&reader.roster_shifts(id, shown)?, &difference.shifts, shown);
    let mut contradictions = reader.rota_overrides(id, shown)?;
    contradictions.retain(|change| shifts.iter().any(|shift| contradicts(change, shift)));
    let shift_count = shifts.len();
    shifts.truncate(SHIFTS_MAX);

    let on_duty = tonight.before.iter().chain(&tonight.after).flat_map(|shift| &shift.people);
    let on_duty = on_duty
        .chain(contradictions.iter().flat_map(|change| [&change.person].into_iter().chain(&change.replaces)));
    let mut people = BTreeMap::new();
    for user in on_duty.chain(shifts.iter().map(|shift| &shift.person)).collect::<BTreeSet<_>>() {
        people.insert(user.clone(), Person::find(reader, user)?.name);
    }

    // A corrected list cannot say that its first or last day has become empty.
    let stays = |previous: &Period| {
        let mut periods = difference.shifts.iter().map(|shift| shift.period);
        periods.any(|period| {
            period.end > now && previous.contains(period.start) && !replaced.contains(period.start)
        })
    };
    let previous_period = reader.roster(id)?.and_then(|(roster, _)| roster.period);
    let previous_period = previous_period
        .filter(|previous| previous.start <= span.start && span.end <= previous.end && stays(previous));

    let gaps = gaps(reader, (id, rota), difference.shifts, Period { start: now, end: span.end.max(now) })?;
    Ok(RosterPreview {
        period: draft.span,
        zone: rota.zone.clone(),
        codes: draft.plan.codes.clone(),
        names: draft.plan.names.clone(),
        added: difference.added,
        removed: difference.removed,
        uncovered_ms: gaps.iter().map(|gap| gap.end - gap.start).sum(),
        gaps: gaps.into_iter().take(GAPS_MAX).collect(),
        skipped: draft.reading.skipped.clone(),
        tonight,
        shifts,
        shift_count,
        contradictions,
        people,
        previous_period,
        sheets: Vec::new(),
        problem: draft.reading.refusal.as_ref().map(|refusal| refusal.message.to_string()),
    })
}
