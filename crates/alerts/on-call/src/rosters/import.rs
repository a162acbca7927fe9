//! What planners do with a roster: preview, import and remove it.

use std::sync::Arc;

use alphorn_alert_tables::prelude::*;
use alphorn_alerts::{
    access::{needs, require},
    commands::audit,
    plan::check_id,
    principal::Principal,
    queries::rotas::RotaQueries as _,
    schedule::parse_day,
};
use alphorn_egress::Egress;
use alphorn_model::form::{check_line, check_range};
use alphorn_model::{
    Aggregate, Fact, Refusal,
    fact::RotaFact,
    feature_level::FIFTH,
    rota::{Roster, RosterName, Rota, SheetLayout, ShiftCode},
};
use alphorn_rosters::{Choices, RosterFile};
use schemars::JsonSchema;
use serde::Deserialize;

use super::difference::{Draft, SUBSCRIPTION, download};
use super::preview::{RosterPreview, preview};
use crate::rotas;

const ANSWERS_MAX: usize = 2_000;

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
    /// How sheets are read. The sheet of a subscription has an empty name.
    pub(crate) layouts: Vec<SheetLayout>,
    /// The first day that the files replace, such as `2027-01-04`. Their entries on other days are left out.
    pub(crate) first_day: Option<String>,
    /// The last such day.
    pub(crate) last_day: Option<String>,
    /// Whether the response has `sheets`. A preview then returns a `problem` instead of refusing the roster.
    pub(crate) with_sheets: bool,
}

impl RosterImport {
    fn choices(&self) -> Result<Choices, Refusal> {
        let month = self.month.as_ref().map(|month| parse_day(&format!("{month}-01"))).transpose();
        let month = month.map_err(|_| Refusal::invalid_param("expected a month such as 2027-01"))?;
        let [first, last] =
            [&self.first_day, &self.last_day].map(|day| day.as_deref().map(parse_day).transpose());
        let days = match (first?, last?) {
            (None, None) => None,
            _ if self.files.is_empty() => {
                return Err(Refusal::invalid_param("a subscription replaces all days: choose none"));
            }
            (Some(first), Some(last)) if first <= last => Some(first..=last),
            _ => {
                return Err(Refusal::invalid_param(
                    "expected a first day, and a last day that is not before it",
                ));
            }
        };
        Ok(Choices { month, days, layouts: self.layouts.clone(), ..Choices::default() })
    }
}

/// Returns what a roster changes, and with `save` imports it. Subscribing needs `egress`.
pub(crate) async fn import(
    principal: &Principal,
    egress: Option<&Egress>,
    id: String,
    request: RosterImport,
    save: bool,
) -> Result<RosterPreview, Refusal> {
    let engine = &principal.engine;
    let choices = Choices { can_remember: engine.feature_level().await? >= FIFTH, ..request.choices()? };
    let RosterImport { mut files, url, codes, names, rota, with_sheets, .. } = request;
    check_id(&id)?;
    check_range("the number of answers", codes.len() + names.len(), 0..=ANSWERS_MAX)?;

    let key = id.clone();
    let read = principal.read(move |reader, context| {
        require(context.access.can_edit_rotas(), needs::PLANNER)?;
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

    let mut draft = Draft::read(engine, &rota, roster.clone(), files, choices).await?;
    if save || !with_sheets {
        draft.check_readable()?;
    }
    let sheets = std::mem::take(&mut draft.reading.sheets);
    let shared = Arc::new((id, rota, draft));
    let copy = Arc::clone(&shared);
    let mut result = principal
        .read(move |reader, context| preview(reader, (&copy.0, &copy.1), &copy.2, context.now))
        .await?;
    if with_sheets {
        result.sheets = sheets;
    }
    if save {
        publish(principal, shared, roster).await?;
    }
    Ok(result)
}

async fn publish(
    principal: &Principal,
    shared: Arc<(String, Rota, Draft)>,
    roster: Roster,
) -> Result<(), Refusal> {
    let decision = principal.change(Aggregate::Rota(shared.0.clone()), move |reader, context| {
        let (id, rota, draft) = &*shared;
        require(context.access.can_edit_rotas(), needs::PLANNER)?;
        if let Some(questions) = draft.plan.questions() {
            return Err(Refusal::invalid_param(questions).into());
        }
        draft.check_not_empty(context.now)?;
        let (difference, mut facts) = (draft.compare(reader, (id, rota), context.now)?, Vec::new());
        if reader.rota(id)?.is_none() {
            rotas::check(reader, rota, None)?;
            facts.push(Fact::Rota(RotaFact::Saved(Box::new(rota.clone()))));
        }

        let mut roster =
            Roster { layouts: draft.reading.layouts.clone(), ..draft.plan.answers(roster.clone()) };
        // Earlier programs cannot read hours by weekday. With the new fields, the engine refuses them until the upgrade is finalised.
        let has_weekdays =
            draft.plan.codes.iter().any(|code| code.meaning.hours.contains(char::is_alphabetic));
        if has_weekdays || reader.feature_level()? >= FIFTH {
            roster.planner = Some(context.access.user.clone());
            roster.period = draft.windows.is_some().then_some(draft.span);
        }

        let action = context
            .action("alerts.import_roster", id)
            .with("added", difference.added)
            .with("removed", difference.removed);
        facts.extend([Fact::Rota(RotaFact::RosterSaved(Box::new(roster))), audit(action)]);
        facts.extend(difference.facts);
        Ok(facts)
    });
    decision.await
}

/// Removes the imported shifts, the answers and the subscription.
pub(crate) async fn remove(principal: &Principal, id: String) -> Result<(), Refusal> {
    let decision = principal.change(Aggregate::Rota(id.clone()), move |reader, context| {
        require(context.access.can_edit_rotas(), needs::PLANNER)?;
        let facts =
            vec![Fact::Rota(RotaFact::RosterRemoved {}), audit(context.action("alerts.remove_roster", &id))];
        Ok(if reader.roster(&id)?.is_some() { facts } else { Vec::new() })
    });
    decision.await
}
