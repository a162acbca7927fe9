//! Deletes old entries of the outgoing index. The cursors are not on the log, so the sending node decides, and a fact makes
//! all nodes delete the same entries.

use std::time::Duration;

use alphorn_model::{Aggregate, Fact, Refusal, TimestampMs, fact::LogFact, feature_level};
use alphorn_worker::{Backoff, NextRound, Worker};

use crate::sender::queues::Queues;

/// How long entries are kept for servers that are not sites. Sites get them however long they were away.
const AGE_MS_MIN: TimestampMs = 90 * 24 * 3_600_000;

/// Most entries that one record deletes, and the pause before the next one.
const ENTRIES_MAX: usize = 5_000;
const PAUSE: Duration = Duration::from_secs(1);

const INTERVAL: Duration = Duration::from_hours(24);

pub(crate) async fn trim_daily(queues: &Queues) {
    let round = || async { Ok(NextRound::After(if trim(queues).await? { PAUSE } else { INTERVAL })) };
    let worker = Worker::new("trimming of federation").first_after(PAUSE);
    worker.error_backoff(Backoff::new(PAUSE, INTERVAL)).run(round).await;
}

/// Returns true if it has deleted entries.
async fn trim(queues: &Queues) -> Result<bool, Refusal> {
    let (sender, checkpoint) = (&queues.sender, queues.checkpoint());
    if sender.engine.feature_level().await? < feature_level::SECOND {
        return Ok(false);
    }
    let of_sites = checkpoint.behind.iter().filter(|(server, _)| sender.federation.site(server).is_some());
    let confirmed =
        of_sites.map(|(_, progress)| progress.cursor.confirmed()).fold(checkpoint.dispatched, Ord::min);
    let before = sender.engine.now_ms().saturating_sub(AGE_MS_MIN);
    let read =
        sender.engine.read(move |reader| Ok(reader.last_old_outgoing(confirmed, before, ENTRIES_MAX)?));
    let Some(up_to) = read.await? else { return Ok(false) };
    sender
        .engine
        .append_facts(Aggregate::Server, vec![Fact::Log(LogFact::OutgoingTrimmed { up_to })])
        .await?;
    Ok(true)
}
