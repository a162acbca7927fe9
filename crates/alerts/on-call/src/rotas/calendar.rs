//! The calendar feed with a person's shifts, in the format iCalendar (RFC 5545).

use alphorn_alert_tables::prelude::*;
use alphorn_alerts::{
    duty::shifts,
    link::{short_hash, token_hash},
    people::is_active,
    principal::Principal,
    queries::rotas::RotaQueries as _,
    schedule::{format_utc, periods_of},
    texts::Texts,
};
use alphorn_calendar::Component;
use alphorn_engine::ReadError;
use alphorn_model::{Aggregate, DAY_MS, Fact, Refusal, TimestampMs, fact::RotaFact, rota::Period};
use alphorn_store::Reader;

use super::{recent, takes_part};
use crate::texts::OnCallTexts;

const PAST_MS: TimestampMs = 7 * DAY_MS;
const FUTURE_MS: TimestampMs = 180 * DAY_MS;

/// Replaces the token of a person's feed, or revokes the feed.
pub(crate) async fn set_token(principal: &Principal, token: Option<&str>) -> Result<(), Refusal> {
    let (user, hash) = (principal.user.clone().ok_or_else(|| Refusal::internal())?, token.map(token_hash));
    principal
        .change(Aggregate::User(user), move |_, _| Ok(vec![Fact::Rota(RotaFact::FeedChanged(hash.clone()))]))
        .await
}

/// Returns whose feed has a token.
pub(crate) fn owner(reader: &Reader<'_>, token: &str) -> Result<String, ReadError> {
    match reader.rota_feed_owner(&token_hash(token))? {
        Some(user) if is_active(reader, &user)? => Ok(user),
        _ => Err(Refusal::not_found("calendar not found").into()),
    }
}

/// Returns the feed of a person. It has final shifts in UTC, so that calendars need not know the rules or the zone.
pub(crate) fn feed(reader: &Reader<'_>, user: &str, now: TimestampMs) -> Result<String, ReadError> {
    let within = Period { start: recent(now).start, end: now + FUTURE_MS };
    let (since, time) = (now.saturating_sub(PAST_MS), |instant| format_utc(instant, "%Y%m%dT%H%M%SZ"));
    let mut events = Vec::new();
    for stored in reader.rotas()? {
        if !takes_part(reader, &stored, user, since)? {
            continue;
        }
        let language = stored.rota.language;
        let summary = Texts::of(language).labelled(OnCallTexts::of(language).on_call, &stored.rota.name);

        for period in
            periods_of(&shifts(reader, &stored, within)?, user).into_iter().filter(|own| own.end > since)
        {
            // The start of a very long shift is not known, and must not change the id with every request.
            let origin = if period.start == within.start { 0 } else { period.start };
            let id = short_hash(&format!("{} {user} {origin}", stored.id), 32);
            let [stamp, start, end] = [now, period.start, period.end].map(time);
            let event = Component::new("VEVENT")
                .with("UID", id)
                .with("DTSTAMP", stamp)
                .with("DTSTART", start)
                .with("DTEND", end);
            events.push(event.with("SUMMARY", &summary).with("TRANSP", "TRANSPARENT"));
        }
    }
    Ok(Component::calendar("On call").with("X-WR-CALNAME", "Alphorn").with_children(events).write())
}
