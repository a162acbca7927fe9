//! The line about drills that change the site.

use alphorn_engine::ReadError;
use alphorn_host::show::readable_time;
use alphorn_store::{AuditEntry, AuditFilter, Reader};

use super::line::{COUNTED_MAX, Line, Period, count, detail};
use crate::quarter::format_duration;

/// The target of all entries about this kind of drill.
pub(super) const KIND: &str = "change_site";

/// A change of site and back is due after the longest quarter.
const INTERVAL_MS: u64 = 92 * 86_400_000;

fn has_outcome(entry: &AuditEntry, name: &str) -> bool {
    entry.action.details.get("outcome").is_some_and(|outcome| outcome == name)
}

/// The server marks a change as a return if the previous one went in the opposite direction, and has passed.
fn ends_round_trip(entry: &AuditEntry) -> bool {
    let change = entry.action.details.get("site_change");
    has_outcome(entry, "passed") && change.is_some_and(|change| change["is_return"] == true)
}

pub(super) fn site_drills(reader: &Reader<'_>, period: &Period) -> Result<Line, ReadError> {
    let source = "Planned changes of site in production, judged by a watcher on another machine";
    let mut line = Line::new("site_drills", "Can the standby site take over, and hand back?", source);
    let (target, area) = (Some(KIND.to_owned()), Some("drill".to_owned()));
    let filter = AuditFilter { target, area, until: Some(period.until), ..AuditFilter::default() };
    let (entries, next) = reader.audit_before(&filter, None, COUNTED_MAX, COUNTED_MAX)?;
    line.is_incomplete = next.is_some();
    if entries.is_empty() {
        return Ok(
            line.unchecked("Nobody has approved a change of site as a drill. It needs a standby site.")
        );
    }
    let last_ms = entries.iter().find(|entry| ends_round_trip(entry)).map(|entry| entry.time);
    let is_overdue = last_ms.is_none_or(|at| period.until.saturating_sub(at) > INTERVAL_MS);
    let mut figure = match last_ms {
        Some(at) => format!("A change of site and back last passed on {}.", readable_time(at)),
        None => "No change of site and back has passed yet.".to_owned(),
    };
    if is_overdue {
        figure.push_str(" It is overdue: one is expected every 92 days.");
    }
    line.values.extend(last_ms.map(|at| ("last_round_trip_at_ms".to_owned(), at)));
    let in_period = entries.iter().rev().filter(|entry| period.contains(entry.time));
    let results: Vec<_> = in_period.filter(|entry| entry.action.details.contains_key("outcome")).collect();
    for entry in &results {
        line.add_record(format!("audit entry {}", entry.entry));
    }
    let with_outcome = |name: &str| count(results.iter().filter(|entry| has_outcome(entry, name)));
    let (passed, failed) = (with_outcome("passed"), with_outcome("failed"));
    let without_verdict = count(&results) - passed - failed;
    let line = line.with([("overdue", u64::from(is_overdue)), ("without_verdict", without_verdict)]);
    if passed + failed == 0 {
        return Ok(line.unchecked(&format!("{figure} No change of site was judged in this period.")));
    }
    let pause_ms = results.iter().filter_map(|entry| detail(entry, "pause_ms")).max().unwrap_or(0);
    let lost = results.iter().filter_map(|entry| detail(entry, "lost")).fold(0, u64::saturating_add);
    figure.push_str(&format!(
        " Changes in one direction passed: {passed}. Failed: {failed}. Skipped, stopped or not judged: \
         {without_verdict}. Longest time without sending: {}. Acknowledged messages lost: {lost}.",
        format_duration(pause_ms)
    ));
    let values = [("passed", passed), ("failed", failed), ("longest_pause_ms", pause_ms), ("lost", lost)];
    Ok(line.measured(figure).with(values))
}
