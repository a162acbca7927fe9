//! What a call of a source changes. A repetition writes nothing.

use std::collections::HashSet;

use alphorn_alert_tables::{StoredSource, prelude::*};
use alphorn_engine::{Engine, ReadError};
use alphorn_model::{Aggregate, ErrorCode, Fact, Refusal, TimestampMs, fact::SourceFact};
use alphorn_store::Reader;

use super::{SIGNALS_MAX, SILENCE, WINDOW_MS, call_precision_ms, formats::Update};
use crate::schedule::DAY_MS;

/// After this many signals within a day, a source is throttled, so that it cannot fill the log.
const DAILY_SIGNALS_MAX: usize = 2_000;

/// Replaces [`SIGNALS_MAX`] for a source that is throttled.
const THROTTLED_SIGNALS_MAX: usize = 5;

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
    for Update { signal, is_resolved } in
        updates.iter().filter(|update| keys.insert(update.signal.key.clone()))
    {
        match (reader.last_signal(id, &signal.key, true)?, is_resolved) {
            (Some(_), true) => facts.push(SourceFact::SignalResolved(signal.key.clone())),
            (Some(last), false)
                if last.alert.is_none() || now < last.time + u64::from(source.repeat_seconds) * 1_000 => {}
            (Some(_), false) => repeated.push(signal),
            (None, false) => new.push(signal),
            (None, true) => {}
        }
    }
    // Known problems must not crowd out unknown ones.
    new.append(&mut repeated);
    if new.is_empty() {
        return Ok((facts, true));
    }
    let is_throttled = reader.signal_time(id, DAILY_SIGNALS_MAX)?.is_some_and(|at| now.abs_diff(at) < DAY_MS);
    let limit = if is_throttled { THROTTLED_SIGNALS_MAX } else { SIGNALS_MAX };
    let recent = reader.recent_signals(id, limit)?;
    let space = limit - recent.iter().filter(|signal| now.abs_diff(signal.time) < WINDOW_MS).count();
    let is_complete = new.len() <= space;
    facts.extend(new.into_iter().take(space).cloned().map(SourceFact::SignalReceived));
    Ok((facts, is_complete))
}
