//! Updating a running alert.

use alphorn_engine::Engine;
use alphorn_model::form::{check_line, check_range};
use alphorn_model::{
    Aggregate, Fact, Refusal,
    alert::AlertUpdate,
    fact::{Actor, AlertFact, AuditAction},
};

use crate::{
    access::Access,
    commands::{audit, conflict},
    plan::NOTE_CHARS_MAX,
    standard_plans::LANGUAGES,
};

/// Most updates of one alert. They need no budget, so this limits their cost.
pub(crate) const UPDATES_MAX: usize = 10;

pub(crate) fn check(update: &AlertUpdate) -> Result<(), Refusal> {
    check_line("`transaction_id`", &update.transaction_id, 1..=128)?;
    check_range("the number of translations", update.translations.len(), 0..=LANGUAGES.len())?;

    let mut texts = update.translations.iter().map(|one| &one.text).chain([&update.text]);
    texts.try_for_each(|text| {
        check_line("the update", &text.replace(['\r', '\n', '\t'], " "), 1..=NOTE_CHARS_MAX)
    })
}

/// Sends news in the name of `user` to everybody who may have received an alert.
pub(crate) async fn add(
    engine: &Engine,
    actor: Actor,
    user: String,
    id: String,
    update: AlertUpdate,
) -> Result<(), Refusal> {
    check(&update)?;
    let action = AuditAction::new(actor, "alerts.update").on_target(&id);
    let now = engine.now_ms();

    let decision = engine.decide(Aggregate::Alert(id.clone()), move |reader| {
        let alert = Access::of(reader, &user)?.managed_alert(reader, &id)?;
        let mut own = alert.updates.iter().filter(|known| known.by.as_ref() == Some(&user));
        match own.find(|known| known.content.transaction_id == update.transaction_id) {
            Some(known) if known.content == update => return Ok((Vec::new(), ())),
            Some(_) => return Err(conflict("another update was sent with this transaction id").into()),
            None => {}
        }

        if !alert.is_open(now) {
            return Err(conflict("the alert has ended").into());
        }
        if alert.updates.iter().filter(|known| !known.is_location).count() >= UPDATES_MAX {
            return Err(conflict(&format!("the alert has had {UPDATES_MAX} updates: send a new one")).into());
        }
        let updated = AlertFact::Updated { update: update.clone(), by: Some(user.clone()) };
        Ok((vec![Fact::Alert(updated), audit(action.clone())], ()))
    });
    decision.await
}
