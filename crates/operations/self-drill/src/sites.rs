//! Drills that change the site (`docs/decisions/0101`). Each direction is a drill of its own. The server checks and records
//! it, and the judge measures it, but only an operator's command promotes the standby site.

use alphorn_model::TimestampMs;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::drill::{DrillResult, Outcome, SiteChange};

/// A change of site and back is due after the longest quarter.
const INTERVAL_MS: u64 = 92 * 86_400_000;

/// What the earlier changes of site have shown.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct SiteHistory {
    /// The last change, if it has passed and the change back is still missing.
    outward: Option<SiteChange>,
    round_trip_at_ms: Option<TimestampMs>,
}

/// Whether the change of site and back is due.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SiteStatus {
    /// When a change of site and the change back have last passed.
    pub round_trip_at_ms: Option<TimestampMs>,
    /// Whether a change has passed, and the change back is still missing.
    pub awaits_return: bool,
    /// Whether this kind is approved or has passed before, and has not passed in both directions within 92 days.
    pub is_overdue: bool,
}

impl SiteHistory {
    pub(crate) fn next_change(&self, from: &str, to: &str) -> SiteChange {
        let is_return = self.outward.as_ref().is_some_and(|last| last.from == to && last.to == from);
        SiteChange { from: from.to_owned(), to: to.to_owned(), is_return, has_happened: false }
    }

    /// Takes the result of any drill.
    pub(crate) fn record(&mut self, result: &DrillResult) {
        let Some(change) = result.site_change.as_ref().filter(|change| change.has_happened) else { return };
        let has_passed = result.outcome == Outcome::Passed;
        self.outward = (has_passed && !change.is_return).then(|| change.clone());
        if has_passed && change.is_return {
            self.round_trip_at_ms = Some(result.at_ms);
        }
    }

    pub(crate) fn status(&self, is_approved: bool, now: TimestampMs) -> SiteStatus {
        SiteStatus {
            round_trip_at_ms: self.round_trip_at_ms,
            awaits_return: self.outward.is_some(),
            is_overdue: self.round_trip_at_ms.map_or(is_approved, |at| now.saturating_sub(at) > INTERVAL_MS),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{drill::Drill, plan::Kind};

    fn finish(history: &mut SiteHistory, (from, to): (&str, &str), outcome: Outcome, at_ms: TimestampMs) {
        let change =
            SiteChange { has_happened: outcome != Outcome::Skipped, ..history.next_change(from, to) };
        let result = Drill::new(Kind::ChangeSite, 0, 5_000, 0).result();
        history.record(&DrillResult { outcome, at_ms, site_change: Some(change), ..result });
    }

    #[test]
    fn only_two_passed_changes_in_opposite_directions_count() {
        let (there, back, mut history) = (("", "seeburg"), ("seeburg", ""), SiteHistory::default());
        assert!(history.status(true, 0).is_overdue && !history.status(false, 0).is_overdue);
        for (direction, outcome) in [
            (there, Outcome::Passed),
            (back, Outcome::Failed),
            (there, Outcome::Passed),
            (there, Outcome::Passed),
            (back, Outcome::Skipped),
        ] {
            finish(&mut history, direction, outcome, 1);
            assert_eq!(history.round_trip_at_ms, None);
        }
        assert!(history.status(true, 1).awaits_return);
        finish(&mut history, back, Outcome::Passed, 2);
        let expected = SiteStatus { round_trip_at_ms: Some(2), awaits_return: false, is_overdue: false };
        assert_eq!(history.status(true, 2 + INTERVAL_MS), expected);
        assert!(history.status(false, 3 + INTERVAL_MS).is_overdue);
    }
}
