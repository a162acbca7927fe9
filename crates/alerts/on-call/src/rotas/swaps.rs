//! Swaps: one member of a rota asks, another one accepts, and overrides result.

use alphorn_alert_tables::StoredRota;
use alphorn_alerts::{
    access::{needs, require},
    commands::{audit, conflict},
    duty::shifts,
    people::Person,
    plan::check_id,
    principal::Principal,
    queries::rotas::RotaQueries as _,
    schedule::{clip, periods_of},
};
use alphorn_engine::ReadError;
use alphorn_model::{
    Aggregate, Fact, Refusal, TimestampMs,
    fact::RotaFact,
    rota::{Override, Rota, Swap},
};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    LocalPeriod, ahead, check_id_is_free, check_person, members, message, period_text, recent, visible_rota,
};
use crate::texts::OnCallTexts;

/// Most open requests of one person in one rota.
const OPEN_SWAPS_MAX: usize = 5;

/// Most recent and future overrides from the requests of one person, and from all requests in one rota.
const OWN_OVERRIDES_MAX: usize = 40;
const ALL_OVERRIDES_MAX: usize = 500;

/// A request to take over a shift.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewSwap {
    /// The user id of a member of the rota.
    to: String,
    /// A period in which you are on duty, and they are not.
    give: LocalPeriod,
    /// A period of their duty that you take in return.
    #[serde(default)]
    take: Option<LocalPeriod>,
}

fn halves(swap: &Swap) -> impl Iterator<Item = Override> {
    let halves = [(Some(swap.give), &swap.from, &swap.to), (swap.take, &swap.to, &swap.from)];
    halves.into_iter().filter_map(move |(period, giver, taker)| {
        let (replaces, asked_by) = (Some(giver.clone()), Some(swap.from.clone()));
        Some(Override { id: swap.id.clone(), period: period?, person: taker.clone(), replaces, asked_by })
    })
}

/// Returns the overrides that a swap would result in now. The rota can change between request and acceptance, so both
/// check this.
fn overrides_for(
    reader: &Reader<'_>,
    stored: &StoredRota,
    swap: &Swap,
    now: TimestampMs,
) -> Result<Vec<Override>, ReadError> {
    let mut existing = reader.rota_overrides(&stored.id, recent(now))?;
    existing.retain(|other| other.asked_by.is_some());
    let own = existing.iter().filter(|other| other.asked_by.as_ref() == Some(&swap.from)).count();
    if own >= OWN_OVERRIDES_MAX || existing.len() >= ALL_OVERRIDES_MAX {
        return Err(conflict("there are too many swaps: ask a planner for an override").into());
    }
    let check = |half: Override| -> Result<Override, ReadError> {
        if !members(&stored.rota).any(|member| *member == half.person)
            && !reader.has_roster_shift(&stored.id, &half.person, 0)?
        {
            return Err(Refusal::invalid_param("only members of the rota can take over a shift").into());
        }
        check_person(reader, &half.person)?;
        if reader.account(&half.person)?.is_none() {
            return Err(Refusal::invalid_param(
                "a colleague of another site cannot answer here: ask a planner for an override",
            )
            .into());
        }
        let period = clip(half.period, ahead(now)).ok_or_else(|| conflict("the shift is over"))?;
        let shifts = shifts(reader, stored, period)?;
        if periods_of(&shifts, half.replaces.as_deref().unwrap_or_default()) != [period] {
            return Err(conflict("people can only give away periods in which they are on duty").into());
        }
        if !periods_of(&shifts, &half.person).is_empty() {
            return Err(conflict("the person who takes over is already on duty in this period").into());
        }
        Ok(Override { period, ..half })
    };
    halves(swap).map(check).collect()
}

/// One line for each half: when, from whom and to whom.
fn describe(reader: &Reader<'_>, rota: &Rota, swap: &Swap) -> Result<Vec<String>, ReadError> {
    let line = |half: Override| -> Result<String, ReadError> {
        let giver = Person::find(reader, half.replaces.as_deref().unwrap_or_default())?.name;
        Ok(format!(
            "{giver} → {}, {}",
            Person::find(reader, &half.person)?.name,
            period_text(rota, half.period)?
        ))
    };
    halves(swap).map(line).collect()
}

pub(crate) async fn ask(
    principal: &Principal,
    rota_id: String,
    id: String,
    new: NewSwap,
) -> Result<(), Refusal> {
    check_id(&id)?;
    let decision = principal.change(Aggregate::Rota(rota_id.clone()), move |reader, context| {
        let (stored, now) = (visible_rota(reader, context, &rota_id)?, context.now);
        require(context.access.is_unrestricted, needs::UNRESTRICTED)?;
        let give = new.give.resolve(&stored.rota, now)?;
        let take = new.take.as_ref().map(|take| take.resolve(&stored.rota, now)).transpose()?;
        let swap = Swap { id: id.clone(), from: context.access.user.clone(), to: new.to.clone(), give, take };
        let open = reader.rota_swaps(&rota_id, now)?;
        if open.contains(&swap) {
            return Ok(Vec::new());
        }
        check_id_is_free(&id, &reader.rota_overrides(&rota_id, recent(now))?, &open)?;
        if open.iter().filter(|other| other.from == swap.from).count() >= OPEN_SWAPS_MAX {
            return Err(conflict("you have too many open requests: take some of them back").into());
        }
        overrides_for(reader, &stored, &swap, now)?;
        let (texts, mut lines) =
            (OnCallTexts::of(stored.rota.language), describe(reader, &stored.rota, &swap)?);
        lines.push(texts.where_to_look.to_owned());
        Ok(vec![
            message(&stored.rota, &swap.to, texts.swap_asked, &lines),
            Fact::Rota(RotaFact::SwapAsked(swap)),
        ])
    });
    decision.await
}

/// Accepts a request, or else declines it or takes it back.
pub(crate) async fn close(
    principal: &Principal,
    rota_id: String,
    id: String,
    accept: bool,
) -> Result<(), Refusal> {
    let decision = principal.change(Aggregate::Rota(rota_id.clone()), move |reader, context| {
        let (stored, user) = (visible_rota(reader, context, &rota_id)?, &context.access.user);
        let Some(swap) = reader.rota_swaps(&rota_id, context.now)?.into_iter().find(|swap| swap.id == id)
        else {
            let overrides = reader.rota_overrides(&rota_id, ahead(context.now))?;
            let is_repeated = accept && overrides.iter().any(|half| half.id == id && half.person == *user);
            return if is_repeated {
                Ok(Vec::new())
            } else {
                Err(conflict("this request is no longer open").into())
            };
        };
        require(
            if accept {
                swap.to == *user && context.access.is_unrestricted
            } else {
                [&swap.from, &swap.to].contains(&user)
            },
            needs::PARTY_TO_SWAP,
        )?;
        let texts = OnCallTexts::of(stored.rota.language);
        let label = if accept { texts.swap_accepted } else { texts.swap_cancelled };
        let other = if swap.to == *user { &swap.from } else { &swap.to };
        let notice = message(&stored.rota, other, label, &describe(reader, &stored.rota, &swap)?);
        let mut facts = vec![Fact::Rota(RotaFact::SwapClosed(id.clone())), notice];
        if accept {
            let overrides = overrides_for(reader, &stored, &swap, context.now)?;
            facts.extend(overrides.into_iter().map(RotaFact::OverrideAdded).map(Fact::Rota));
            let action = context.action("alerts.accept_swap", &rota_id).with("id", id.as_str());
            facts.push(audit(
                action.with("person", swap.from).with("period", period_text(&stored.rota, swap.give)?),
            ));
        }
        Ok(facts)
    });
    decision.await
}
