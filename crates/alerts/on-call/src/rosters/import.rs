//! What planners do with a roster: preview, import and remove it.

use std::sync::Arc;

use alphorn_alert_tables::prelude::*;
use alphorn_alerts::{
    access::require,
    commands::audit,
    people::is_active,
    plan::check_id,
    principal::Principal,
    queries::rotas::RotaQueries as _,
    schedule::{Zone, layer_shifts, parse_day},
};
use alphorn_egress::Egress;
use alphorn_engine::ReadError;
use alphorn_model::form::{check_line, check_range};
use alphorn_model::{
    Aggregate, Fact, Refusal, TimestampMs,
    fact::RotaFact,
    rota::{Period, Roster, RosterName, Rota, ShiftCode},
};
use alphorn_rosters::{CodeUse, NameUse, RosterFile};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::difference::{Draft, SUBSCRIPTION, download};
use crate::rotas;

const GAPS_MAX: usize = 100;

/// A roster, with answers about it. Those of earlier imports stay valid.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct RosterImport {
    /// They replace the shifts of their days, and end a subscription. At most 12 MiB.
    pub(crate) files: Vec<RosterFile>,
    /// Instead of files: a calendar or CSV file to subscribe to. By default, the present subscription.
    pub(crate) url: Option<String>,
    /// The month of a sheet that does not name it, such as `2027-01`.
    pub(crate) month: Option<String>,
    pub(crate) codes: Vec<ShiftCode>,
    pub(crate) names: Vec<RosterName>,
    /// The rota to create if there is none with this id. It needs no layers.
    pub(crate) rota: Option<Rota>,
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
    /// Sheets, rows and events that were not understood.
    skipped: Vec<String>,
}

fn preview(
    reader: &Reader<'_>,
    (id, rota): (&str, &Rota),
    draft: &Draft,
    now: TimestampMs,
) -> Result<RosterPreview, ReadError> {
    let (mut difference, ahead) =
        (draft.compare(reader, (id, rota), now)?, Period { start: now, end: draft.span.end.max(now) });
    for layer in &rota.layers {
        difference.shifts.extend(layer_shifts(&Zone::named(&rota.zone)?, layer, ahead)?);
    }
    let mut covered: Vec<_> = reader
        .rota_overrides(id, ahead)?
        .iter()
        .filter(|change| change.replaces.is_none())
        .map(|change| change.period)
        .collect();
    for own in difference.shifts.chunk_by(|one, next| one.people == next.people) {
        if is_active(reader, &own[0].people[0])? {
            covered.extend(own.iter().map(|shift| shift.period).filter(|period| period.start < ahead.end));
        }
    }
    covered.sort_unstable_by_key(|period| period.start);
    let (mut gaps, mut reached) = (Vec::new(), now);
    for period in covered.into_iter().chain([Period::at(ahead.end)]) {
        gaps.extend((period.start > reached).then_some(Period { start: reached, end: period.start }));
        reached = reached.max(period.end);
    }
    Ok(RosterPreview {
        period: draft.span,
        zone: rota.zone.clone(),
        codes: draft.plan.codes.clone(),
        names: draft.plan.names.clone(),
        added: difference.added,
        removed: difference.removed,
        uncovered_ms: gaps.iter().map(|gap| gap.end - gap.start).sum(),
        gaps: gaps.into_iter().take(GAPS_MAX).collect(),
        skipped: draft.skipped.clone(),
    })
}

/// Returns what a roster changes, and with `save` imports it. Subscribing needs `egress`.
pub(crate) async fn import(
    principal: &Principal,
    egress: Option<&Egress>,
    id: String,
    request: RosterImport,
    save: bool,
) -> Result<RosterPreview, Refusal> {
    let (engine, RosterImport { mut files, url, month, codes, names, rota }) = (&principal.engine, request);
    check_id(&id)?;
    check_range("the number of answers", codes.len() + names.len(), 0..=1_000)?;
    let month = month
        .map(|month| parse_day(&format!("{month}-01")))
        .transpose()
        .map_err(|_| Refusal::invalid_param("expected a month such as 2027-01"))?;
    let key = id.clone();
    let read = principal.read(move |reader, context| {
        require(context.access.can_edit_rotas())?;
        for user in names.iter().filter_map(|name| name.person.as_ref()) {
            reader
                .account(user)?
                .ok_or_else(|| Refusal::invalid_param(format!("{user:.255} has no account")))?;
        }
        let (old, _) = reader.roster(&key)?.unwrap_or_default();
        let rota = reader.rota(&key)?.map(|stored| stored.rota).or(rota);
        let rota = rota.ok_or_else(|| Refusal::not_found("rota not found: a new one needs a time zone"))?;
        check_range("the number of layers", rota.layers.len(), 0..=10)?;
        Ok((rota, Roster { codes: [codes, old.codes].concat(), names: [names, old.names].concat(), ..old }))
    });
    let (rota, mut roster) = read.await?;
    let stored_url =
        roster.subscription.take().and_then(|sealed| engine.open::<String>(SUBSCRIPTION, &sealed));
    if let Some((url, egress)) = url.or(stored_url).filter(|_| files.is_empty()).zip(egress) {
        check_line("the URL", url.trim(), 1..=2_000)?;
        files.push(download(egress, url.trim()).await?);
        roster.subscription = Some(engine.seal(SUBSCRIPTION, &url.trim()));
    }
    let draft = Draft::read(engine, &rota, roster.clone(), files, month).await?;
    let shared = Arc::new((id.clone(), rota, draft));
    let copy = Arc::clone(&shared);
    let result = principal
        .read(move |reader, context| preview(reader, (&copy.0, &copy.1), &copy.2, context.now))
        .await?;
    if !save {
        return Ok(result);
    }
    let decision = principal.change(Aggregate::Rota(id), move |reader, context| {
        let (id, rota, draft) = &*shared;
        require(context.access.can_edit_rotas())?;
        if let Some(questions) = draft.plan.questions() {
            return Err(Refusal::invalid_param(questions).into());
        }
        draft.check_not_empty(context.now)?;
        let (difference, mut facts) = (draft.compare(reader, (id, rota), context.now)?, Vec::new());
        if reader.rota(id)?.is_none() {
            rotas::check(reader, rota, None)?;
            facts.push(Fact::Rota(RotaFact::Saved(Box::new(rota.clone()))));
        }
        let action = context
            .action("alerts.import_roster", id)
            .with("added", difference.added)
            .with("removed", difference.removed);
        facts.extend([
            Fact::Rota(RotaFact::RosterSaved(Box::new(draft.plan.answers(roster.clone())))),
            audit(action),
        ]);
        facts.extend(difference.facts);
        Ok(facts)
    });
    decision.await.map(|()| result)
}

/// Removes the imported shifts, the answers and the subscription.
pub(crate) async fn remove(principal: &Principal, id: String) -> Result<(), Refusal> {
    let decision = principal.change(Aggregate::Rota(id.clone()), move |reader, context| {
        require(context.access.can_edit_rotas())?;
        let facts =
            vec![Fact::Rota(RotaFact::RosterRemoved {}), audit(context.action("alerts.remove_roster", &id))];
        Ok(if reader.roster(&id)?.is_some() { facts } else { Vec::new() })
    });
    decision.await
}
