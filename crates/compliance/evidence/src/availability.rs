//! What the server does with the sums of a watcher. A watcher can belong to another release, so fields are only added to
//! their messages.

use alphorn_engine::ReadError;
use alphorn_model::{Aggregate, Fact, Refusal, TimestampMs, evidence::ProbeSum, fact::EvidenceFact};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::queries::Queries as _;
use crate::tables::EvidenceQueries as _;
use crate::{
    quarter::{DAY_MS, HOUR_MS, MINUTE_MS},
    service::Evidence,
};

/// The path of all endpoints.
pub(crate) const BASE: &str = "/_alphorn/v1/evidence";

/// The server ignores sums that are older than this.
pub(crate) const ACCEPTED_DAYS: u64 = 400;

/// By how much the clock of a watcher can be ahead.
const CLOCK_SKEW_MS: u64 = MINUTE_MS;

/// Most sums of one report: those of a day.
const SUMS_MAX: usize = 24;

/// Most watchers whose measurements are listed.
const WATCHERS_MAX: usize = 50;

/// What a watcher has measured.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub(crate) struct ProbeReport {
    /// At most 24 sums, oldest first.
    pub(crate) sums: Vec<ProbeSum>,
}

/// The response to a watcher.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub(crate) struct ProbeReceipt {
    /// The start of the last hour for which the server had a sum before this report.
    pub(crate) last_hour_ms: Option<TimestampMs>,
}

fn is_valid(sum: &ProbeSum) -> bool {
    let Some(length) = sum.until_ms.checked_sub(sum.hour_ms) else { return false };
    sum.hour_ms.is_multiple_of(HOUR_MS)
        && length <= HOUR_MS
        && sum.available_ms.saturating_add(sum.unavailable_ms) <= length
        && sum.outages <= sum.probes
        && sum.probes <= HOUR_MS
}

/// Nobody with the watcher's token can remove an outage afterwards, or prevent its report by claiming that time as available.
fn extends(new: &ProbeSum, old: &ProbeSum) -> bool {
    new != old
        && (new.available_ms >= old.available_ms || new.unavailable_ms > old.unavailable_ms)
        && new.unavailable_ms >= old.unavailable_ms
        && new.outages >= old.outages
}

impl Evidence {
    /// Stores those of a watcher's sums that say something new.
    pub(crate) async fn accept_probes(
        &self,
        watcher: String,
        report: ProbeReport,
    ) -> Result<ProbeReceipt, Refusal> {
        let ProbeReport { sums } = report;
        if sums.len() > SUMS_MAX
            || !sums.iter().all(is_valid)
            || !sums.is_sorted_by(|a, b| a.hour_ms < b.hour_ms)
        {
            return Err(Refusal::invalid_param("expected at most 24 sums of different hours, oldest first"));
        }
        let now = self.engine.now_ms();
        let accepted = now.saturating_sub((ACCEPTED_DAYS + 1) * DAY_MS)..=now + CLOCK_SKEW_MS;
        let decision = self.engine.decide(Aggregate::Server, move |reader| {
            let mut new = Vec::new();
            for sum in sums.iter().filter(|sum| accepted.contains(&sum.until_ms)) {
                let old = reader.probe_sums(&watcher, sum.hour_ms, sum.hour_ms + 1)?;
                new.extend(old.iter().all(|old| extends(sum, old)).then_some(*sum));
            }
            let last_hour_ms = reader.last_probe_sum(&watcher)?.map(|sum| sum.hour_ms);
            let fact = (!new.is_empty())
                .then(|| EvidenceFact::ProbesReported { watcher: watcher.clone(), sums: new });
            Ok((fact.into_iter().map(Fact::Evidence).collect(), ProbeReceipt { last_hour_ms }))
        });
        decision.await
    }
}

/// What one watcher has measured in a period.
pub(crate) struct Measurement {
    pub(crate) watcher: String,
    /// The time of the last probe that it has reported.
    pub(crate) reported_until_ms: TimestampMs,
    pub(crate) probes: u64,
    pub(crate) available_ms: u64,
    pub(crate) unavailable_ms: u64,
    pub(crate) unknown_ms: u64,
    pub(crate) outages: u64,
}

impl Measurement {
    /// The share of the period in thousandths of a percent, rounded down. Unknown time does not count as available.
    pub(crate) fn available_millipercent(&self) -> u64 {
        let period_ms = self.available_ms + self.unavailable_ms + self.unknown_ms;
        (self.available_ms * 100_000).checked_div(period_ms).unwrap_or(0)
    }
}

/// Returns the measurements of the watchers that have probed in a period, which starts with a full hour.
pub(crate) fn measure(
    reader: &Reader<'_>,
    from: TimestampMs,
    until: TimestampMs,
) -> Result<Vec<Measurement>, ReadError> {
    let (mut measurements, mut previous) = (Vec::new(), String::new());
    while measurements.len() < WATCHERS_MAX
        && let Some(watcher) = reader.next_watcher(&previous)?
    {
        previous.clone_from(&watcher);
        let sums = reader.probe_sums(&watcher, from, until)?;
        if sums.is_empty() {
            continue;
        }
        let total = |field: fn(&ProbeSum) -> u64| sums.iter().map(field).sum::<u64>();
        let (available_ms, unavailable_ms) = (total(|sum| sum.available_ms), total(|sum| sum.unavailable_ms));
        measurements.push(Measurement {
            reported_until_ms: reader.last_probe_sum(&watcher)?.map_or(0, |sum| sum.until_ms),
            watcher,
            probes: total(|sum| sum.probes),
            available_ms,
            unavailable_ms,
            unknown_ms: until.saturating_sub(from).saturating_sub(available_ms + unavailable_ms),
            outages: total(|sum| sum.outages),
        });
    }
    Ok(measurements)
}
