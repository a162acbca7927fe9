//! What a call of a source changes. A repetition writes next to nothing.

use std::collections::HashSet;

use alphorn_alert_tables::{StoredSource, prelude::*};
use alphorn_alerts::{queries::Queries as _, schedule::DAY_MS, service::Alerts};
use alphorn_engine::{Engine, ReadError};
use alphorn_model::{
    Aggregate, ErrorCode, Fact, Refusal, TimestampMs,
    alert::Language,
    fact::SourceFact,
    feature_level::FOURTH,
    integration::{RequestOutcome, RequestReading},
};
use alphorn_payloads::monitoring::State;
use alphorn_store::Reader;

use super::{
    SIGNALS_MAX, SILENCE, WINDOW_MS, call_precision_ms,
    formats::{PROBLEM_KEY_CHARS, Update},
};
use crate::queries::sources::SourceQueries as _;

/// After this many signals within a day, a source is throttled, so that it cannot fill the log.
const DAILY_SIGNALS_MAX: usize = 2_000;

/// Replaces [`SIGNALS_MAX`] for a source that is throttled.
const THROTTLED_SIGNALS_MAX: usize = 5;

/// Of requests in a row that change nothing, one is recorded within this time.
const READING_INTERVAL_MS: TimestampMs = 60_000;

/// The language of a source's alerts.
pub(crate) async fn language_of(alerts: &Alerts, stored: &StoredSource) -> Result<Language, Refusal> {
    let id = stored.source.template.clone();
    let template = alerts.engine.read(move |reader| Ok(reader.alert_template(&id)?)).await?;
    Ok(template.map_or(alerts.settings.language, |plan| plan.language))
}

/// Returns the source if it has a token with this hash. An unknown id cannot be told from a wrong token.
pub(crate) fn authenticate(
    reader: &Reader<'_>,
    id: &str,
    token_hash: &str,
) -> Result<StoredSource, ReadError> {
    let stored = reader.alert_source(id)?.filter(|stored| stored.grant.token_hash == token_hash);
    Ok(stored.ok_or_else(|| Refusal::new(ErrorCode::UnknownToken, "unknown source or token"))?)
}

/// Stores a call with its updates. If it has too many new signals, as many as possible are stored, and it is refused.
pub(crate) async fn receive(
    engine: &Engine,
    source: StoredSource,
    updates: Vec<Update>,
) -> Result<(), Refusal> {
    // On outdated tables, a new problem could look like a repetition.
    engine.read_barrier().await?;
    let now = engine.now_ms();
    let decision = engine.decide(Aggregate::Source(source.id.clone()), move |reader| {
        let stored = authenticate(reader, &source.id, &source.grant.token_hash)?;
        let (facts, is_complete) = decide(reader, &stored, &updates, now)?;
        Ok((facts.into_iter().map(Fact::Source).collect(), is_complete))
    });
    if decision.await? {
        return Ok(());
    }
    let refusal = Refusal::new(ErrorCode::LimitExceeded, "this source reports too many new problems");
    Err(refusal.with("retry_after_ms", WINDOW_MS))
}

fn decide(
    reader: &Reader<'_>,
    stored: &StoredSource,
    updates: &[Update],
    now: TimestampMs,
) -> Result<(Vec<SourceFact>, bool), ReadError> {
    let (StoredSource { id, source, .. }, mut facts) = (stored, Vec::new());
    if reader.last_signal(id, SILENCE, true)?.is_some() {
        facts.push(SourceFact::SignalResolved(SILENCE.to_owned()));
    }
    if !facts.is_empty() || stored.called_at.is_none_or(|at| now.abs_diff(at) >= call_precision_ms(source)) {
        facts.push(SourceFact::Called {});
    }
    let (mut keys, mut new, mut repeated) = (HashSet::new(), Vec::new(), Vec::new());
    let mut outcomes = Vec::new();
    for Update { signal, state, is_recognised } in
        updates.iter().filter(|update| keys.insert(update.signal.key.clone()))
    {
        let outcome = match state {
            State::Remark => RequestOutcome::Remark,
            State::Recovery | State::VagueRecovery => {
                let open = reader.active_signal_keys(id, &signal.key[..PROBLEM_KEY_CHARS])?;
                if open.is_empty() || (open.len() > 1 && *state == State::VagueRecovery) {
                    RequestOutcome::UnmatchedRecovery
                } else {
                    facts.extend(open.into_iter().map(SourceFact::SignalResolved));
                    RequestOutcome::Recovery
                }
            }
            State::Problem | State::NoData => match reader.last_signal(id, &signal.key, true)? {
                Some(last)
                    if last.alert.is_none() || now < last.time + u64::from(source.repeat_seconds) * 1_000 =>
                {
                    RequestOutcome::Repetition
                }
                last => {
                    if last.is_some() { &mut repeated } else { &mut new }.push(signal);
                    if *is_recognised { RequestOutcome::Problem } else { RequestOutcome::Unreadable }
                }
            },
        };
        outcomes.push((outcome, signal));
    }
    let reading = outcomes.into_iter().rev().min_by_key(|(outcome, _)| *outcome);
    let reading =
        reading.map(|(outcome, signal)| RequestReading { at: now, outcome, signal: signal.clone() });
    let can_record = reader.feature_level()? >= FOURTH;
    let reading = reading
        .filter(|reading| can_record && is_news(reading, stored.last_request.as_ref()))
        .map(SourceFact::RequestRead);
    // Known problems must not crowd out unknown ones.
    new.append(&mut repeated);
    if new.is_empty() {
        facts.extend(reading);
        return Ok((facts, true));
    }
    let is_throttled = reader.signal_time(id, DAILY_SIGNALS_MAX)?.is_some_and(|at| now.abs_diff(at) < DAY_MS);
    let limit = if is_throttled { THROTTLED_SIGNALS_MAX } else { SIGNALS_MAX };
    let recent = reader.recent_signals(id, limit)?;
    let space = limit - recent.iter().filter(|signal| now.abs_diff(signal.time) < WINDOW_MS).count();
    let is_complete = new.len() <= space;
    facts.extend(reading.filter(|_| space > 0));
    facts.extend(new.into_iter().take(space).cloned().map(SourceFact::SignalReceived));
    Ok((facts, is_complete))
}

fn is_news(reading: &RequestReading, last: Option<&RequestReading>) -> bool {
    last.is_none_or(|last| {
        let is_same = (reading.outcome, &reading.signal.key) == (last.outcome, &last.signal.key);
        reading.outcome.min(last.outcome) <= RequestOutcome::Recovery
            || (!is_same && reading.at.abs_diff(last.at) >= READING_INTERVAL_MS)
    })
}

/// Checks that a token belongs to a source with the format `watcher`.
///
/// # Errors
/// If it does not.
pub fn check_watcher(reader: &Reader<'_>, source: &str, token: &str) -> Result<(), ReadError> {
    let stored = authenticate(reader, source, &alphorn_alerts::link::token_hash(token))?;
    Ok(alphorn_alerts::access::require(
        stored.source.format == alphorn_model::integration::SourceFormat::Watcher,
    )?)
}
