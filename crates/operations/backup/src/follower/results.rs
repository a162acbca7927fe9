//! Reads the results of rehearsals, compares their digests with the live log, and writes them to the audit log.

use alphorn_model::{
    Aggregate, Fact, Seq, TimestampMs,
    fact::{Actor, AdministrationFact, AuditAction},
};
use alphorn_store::{Reader, StoreError};
use serde_json::Value;

use super::{Follower, Next};
use crate::{
    error::Result,
    hash::Hex,
    history::{
        REHEARSAL_FAILED, REHEARSAL_PASSED, broken_chain, has_last_rehearsal_failed, last_rehearsal_at,
    },
    names::{RESULTS, time_of},
    report::Report,
    seal,
    snapshot::PART_BYTES,
    state::Checkpoint,
};

const RESULTS_AT_ONCE: usize = 50;
const RESULT_BYTES_MAX: usize = 8_192;

/// How far the clock of the rehearsal machine may be ahead. Later results wait for their time.
const CLOCK_SKEW_MS_MAX: u64 = 600_000;

const UNSIGNED: &str =
    "the key of the rehearsal machine is lost, damaged or outdated, or its result is forged";

fn audit_action(report: &Report) -> Result<AuditAction> {
    let name = if report.problem.is_none() { REHEARSAL_PASSED } else { REHEARSAL_FAILED };
    let mut action = AuditAction::new(Actor::script(), name);
    if let Value::Object(details) = serde_json::to_value(report)? {
        action.details = details;
    }
    Ok(action)
}

fn last_result_at(reader: &Reader<'_>) -> std::result::Result<Option<TimestampMs>, StoreError> {
    Ok(last_rehearsal_at(reader, REHEARSAL_PASSED)?.max(last_rehearsal_at(reader, REHEARSAL_FAILED)?))
}

impl Follower {
    pub(super) async fn read_results(&self) -> Result<Next> {
        let mut names = self.target.list(RESULTS).await?;
        if names.is_empty() {
            return Ok(Next::Later);
        }
        let read = self.engine().read(|reader| Ok(last_result_at(reader)?));
        // Signatures cover the names, so an old result cannot count again.
        let (last, latest) = (read.await?, self.now() + CLOCK_SKEW_MS_MAX);
        names.retain(|name| time_of(name) > last && time_of(name) <= Some(latest));
        self.rejected_results.lock().retain(|name| names.binary_search(name).is_ok());
        names.retain(|name| !self.rejected_results.lock().contains(name));
        for name in names.iter().take(RESULTS_AT_ONCE) {
            let path = format!("{RESULTS}/{name}");
            let Some(signed) = self.target.get(&path).await? else { continue };
            match self.parse_result(&path, &signed) {
                Some(report) => self.record_result(report, &signed).await?,
                None => {
                    tracing::warn!(name, "found a result that no key of the plan has signed");
                    self.record_unsigned_result(name).await?;
                    self.rejected_results.lock().insert(name.clone());
                }
            }
            if let Err(error) = self.target.delete(&path).await {
                tracing::debug!(%error, "could not delete the result of a rehearsal");
            }
        }
        Ok(Next::Later)
    }

    fn parse_result(&self, path: &str, signed: &[u8]) -> Option<Report> {
        let signed = Some(signed).filter(|signed| signed.len() <= RESULT_BYTES_MAX)?;
        let report: Report =
            alphorn_model::json::parse(seal::verify(&self.plan.reporters, path, signed).ok()?).ok()?;
        (path == crate::rehearsal::result_path(&report)).then_some(report)
    }

    async fn record_result(&self, mut report: Report, signed: &[u8]) -> Result<()> {
        if report.problem.is_none() {
            // The restored time can be in the compacted part of the log. The digest at the end covers it, too.
            let (last, digest) = report
                .last_record
                .zip(report.last_digest.clone())
                .unwrap_or_else(|| (report.records, report.digest.clone().unwrap_or_default()));
            let (seq, compacted) = self.engine().read(|reader| Ok(reader.compacted()?)).await?;
            let horizon = Checkpoint { seq, digest: Hex(compacted) };
            let state = self.state();
            if report.chain != Some(state.chain) {
                // It could not have restored this chain yet.
                let began_ms = report.finished_at_ms.saturating_sub(report.duration_ms);
                if !state.has_all_files || began_ms < state.started_at_ms {
                    return Ok(());
                }
                report.fail("it restored another chain than the one that the server writes");
            } else if last < horizon.seq {
                report.fail(
                    "its result arrived after the log was compacted, and cannot be compared: rehearse again",
                );
            } else if self.live_digest(horizon, last).await?.map(String::from) != Some(digest) {
                report.fail("the restored log differs from the live one");
            }
        }

        // The target can lose a part between a rehearsal and this moment. That success must not end the alarm.
        let action = audit_action(&report)?.with("signed", String::from_utf8_lossy(signed));
        let finished_at = Some(report.finished_at_ms);
        let proven_chain = report.chain.filter(|_| report.problem.is_none());
        let recorded = self.engine().decide(Aggregate::Server, move |reader| {
            let is_outdated = broken_chain(reader)?.is_some_and(|broken| Some(broken.chain) == proven_chain);
            // A follower that was stopped for a new chain can have had this result on its way to the log.
            let is_new = finished_at > last_result_at(reader)?;
            let fact = Fact::Administration(AdministrationFact::Acted(action.clone()));
            Ok((Vec::from_iter((is_new && !is_outdated).then_some(fact)), ()))
        });
        Ok(recorded.await?)
    }

    /// Records a failure, unless the last rehearsal has failed. Others can write such results too, so they must neither fill the
    /// audit log, nor put text into it, nor hide later results with a time in the future.
    async fn record_unsigned_result(&self, name: &str) -> Result<()> {
        let mut report =
            Report { finished_at_ms: time_of(name).unwrap_or(0).min(self.now()), ..Report::default() };
        report.fail(UNSIGNED);
        let fact = Fact::Administration(AdministrationFact::Acted(audit_action(&report)?));
        let recorded = self.engine().decide(Aggregate::Server, move |reader| {
            Ok((Vec::from_iter((!has_last_rehearsal_failed(reader)?).then(|| fact.clone())), ()))
        });
        Ok(recorded.await?)
    }

    /// Computes the digest of this node's log up to a record, starting at a snapshot. `None` if the log is shorter.
    async fn live_digest(&self, horizon: Checkpoint, up_to: Seq) -> Result<Option<Hex>> {
        let mut at = self
            .state()
            .snapshots
            .into_iter()
            .find(|start| (horizon.seq..=up_to).contains(&start.seq))
            .unwrap_or(horizon);
        while at.seq < up_to {
            let read = self.engine().read(move |reader| {
                let records = reader.raw_records(at.seq, up_to, PART_BYTES)?;
                let digest =
                    Hex(records.iter().fold(at.digest.0, |digest, record| record.digest_after(&digest)));
                Ok(records.last().map(|last| Checkpoint { seq: last.seq, digest }))
            });
            let Some(next) = read.await? else { return Ok(None) };
            at = next;
        }
        Ok(Some(at.digest))
    }
}
