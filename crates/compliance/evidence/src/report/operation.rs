//! The lines about operation: availability, restores, drills, upgrades and incidents.

use alphorn_alert_tables::{Incident, prelude::*};
use alphorn_engine::ReadError;
use alphorn_host::show::readable_time;
use alphorn_model::Position;
use alphorn_store::{AuditEntry, AuditFilter, Reader};

use super::line::{COUNTED_MAX, Line, Period, count, detail};
use crate::tables::EvidenceQueries as _;
use crate::{
    availability::{Measurement, measure},
    deadlines::deadlines,
    quarter::format_duration,
};

/// The number of incidents that are read at once.
const PAGE: usize = 100;

pub(super) fn availability(reader: &Reader<'_>, period: &Period) -> Result<Vec<Line>, ReadError> {
    let new = || {
        let source = "Probes of a watcher on another machine, which ask whether a node can use the log";
        Line::new("availability", "Was the service available?", source)
    };
    let mut lines = Vec::new();
    for one in measure(reader, period.from, period.until)? {
        let share = one.available_millipercent();
        let Measurement {
            watcher,
            reported_until_ms,
            probes,
            available_ms,
            unavailable_ms,
            unknown_ms,
            outages,
        } = one;
        let mut line = new().measured(format!(
            "Available for at least {}.{:03} % of the period. Unavailable: {}. Outages: {outages}. \
             Without probes, and therefore unknown: {}. Probes from {watcher}: {probes}.",
            share / 1_000,
            share % 1_000,
            format_duration(unavailable_ms),
            format_duration(unknown_ms),
        ));
        line.add_record(format!("the folder `probes` in the data directory of the watcher {watcher}"));
        add_authors(reader, &mut line, &watcher)?;
        line.watcher = Some(watcher);
        lines.push(line.with([
            ("available_millipercent", share),
            ("available_ms", available_ms),
            ("unavailable_ms", unavailable_ms),
            ("unknown_ms", unknown_ms),
            ("outages", outages),
            ("probes", probes),
            ("reported_until_ms", reported_until_ms),
        ]));
    }
    if lines.is_empty() {
        let unknown = new().unchecked("Unknown: no watcher has reported a probe of this period.");
        lines.push(unknown.with([("unknown_ms", period.until - period.from)]));
    }
    Ok(lines)
}

/// Those who set up the source of a watcher get its token, and could report probes themselves. So the line names them.
fn add_authors(reader: &Reader<'_>, line: &mut Line, watcher: &str) -> Result<(), ReadError> {
    let (action, target) = (Some("alerts.save_source".to_owned()), Some(watcher.to_owned()));
    let filter = AuditFilter { action, target, ..AuditFilter::default() };
    let (mut entries, next) = reader.audit_before(&filter, None, COUNTED_MAX, COUNTED_MAX)?;
    line.is_incomplete |= next.is_some();
    entries.reverse();
    if let Some(first) = entries.first() {
        line.figure.push_str(&format!(" That watcher was first set up on {}.", readable_time(first.time)));
        line.values.insert("set_up_at_ms".to_owned(), first.time);
    }
    for entry in entries {
        line.add_record(format!("audit entry {}", entry.entry));
        line.people.extend(entry.action.actor.user.map(|user| user.to_string()));
    }
    line.people.sort();
    line.people.dedup();
    Ok(())
}

pub(super) fn restores(reader: &Reader<'_>, period: &Period) -> Result<Line, ReadError> {
    let source =
        "Rehearsals by a holder of the rehearsal key, whose results the server compares with its log";
    let mut line = Line::new("restores", "Can backups be restored?", source);
    let successes = line.actions(reader, period, "backup.rehearsal")?;
    let (passed, failed) =
        (count(&successes), count(line.actions(reader, period, "backup.rehearsal_failed")?));
    if passed + failed == 0 {
        return Ok(line.unchecked("No restore was rehearsed."));
    }
    let times: Vec<_> = [period.from].into_iter().chain(successes.iter().map(|one| one.time)).collect();
    let ends = times.iter().skip(1).chain([&period.until]);
    let gap_ms = times.iter().zip(ends).map(|(start, end)| end.saturating_sub(*start)).max().unwrap_or(0);
    let mut figure = format!(
        "Rehearsals passed: {passed}. Failed: {failed}. Longest part of the period without a successful one: {}.",
        format_duration(gap_ms)
    );
    if let Some(longest_ms) = successes.iter().filter_map(|one| detail(one, "duration_ms")).max() {
        figure.push_str(&format!(" Longest rehearsal: {}.", format_duration(longest_ms)));
        line = line.with([("longest_duration_ms", longest_ms)]);
    }
    Ok(line.measured(figure).with([("passed", passed), ("failed", failed), ("longest_gap_ms", gap_ms)]))
}

pub(super) fn drills(reader: &Reader<'_>, period: &Period) -> Result<Line, ReadError> {
    let source = "Self-drills in production, judged by a watcher on another machine";
    let mut line = Line::new("drills", "Does the service survive the failure of a machine?", source);
    let mut results = line.actions(reader, period, "drill.result")?;
    results.retain(|one| one.action.target.as_deref() != Some(super::site_drills::KIND));
    let with_outcome = |name: &str| {
        let has =
            |one: &&AuditEntry| one.action.details.get("outcome").is_some_and(|outcome| outcome == name);
        count(results.iter().filter(has))
    };
    let (passed, failed) = (with_outcome("passed"), with_outcome("failed"));
    let without_verdict = count(&results) - passed - failed;
    if passed + failed == 0 {
        return Ok(line.unchecked("No drill was judged.").with([("without_verdict", without_verdict)]));
    }
    let pause_ms = results.iter().filter_map(|one| detail(one, "pause_ms")).max().unwrap_or(0);
    let lost: u64 = results.iter().filter_map(|one| detail(one, "lost")).fold(0, u64::saturating_add);
    let figure = format!(
        "Drills passed: {passed}. Failed: {failed}. Skipped, stopped or not judged: {without_verdict}. \
         Longest time without sending: {}. Acknowledged messages lost: {lost}.",
        format_duration(pause_ms)
    );
    let counts = [("passed", passed), ("failed", failed), ("without_verdict", without_verdict)];
    Ok(line.measured(figure).with(counts).with([("longest_pause_ms", pause_ms), ("lost", lost)]))
}

pub(super) fn outage_rehearsals(reader: &Reader<'_>, period: &Period) -> Result<Line, ReadError> {
    let source = "Test alerts that used only the gateways that count as inside, by their address or an administrator's word";
    let mut line = Line::new("outage_rehearsals", "Do alerts reach the people without the Internet?", source);
    let results = line.actions(reader, period, "alerts.rehearsal_result")?;
    let Some(last) = results.last() else {
        return Ok(line.unchecked("No rehearsal of an outage has ended."));
    };
    let values @ [(_, people), (_, reached), (_, answered)] =
        ["people", "reached", "answered"].map(|name| (name, detail(last, name).unwrap_or(0)));
    let figure = format!(
        "Rehearsals: {}. The last one reached {reached} of {people} people, and {answered} answered.",
        results.len()
    );
    Ok(line.measured(figure).with(values).with([("rehearsals", count(&results))]))
}

pub(super) fn upgrades(reader: &Reader<'_>, period: &Period) -> Result<Line, ReadError> {
    let mut line = Line::new("upgrades", "Did upgrades change the format of the data?", "The audit log");
    let entries = line.actions(reader, period, "server.finalise_upgrade")?;
    let versions: Vec<_> = entries.iter().filter_map(|entry| entry.action.target.as_deref()).collect();
    let figure = match versions.is_empty() {
        true => "No upgrade was finalised.".to_owned(),
        false => format!("Finalised: {}.", versions.join(", ")),
    };
    Ok(line.measured(figure).with([("finalised", count(&entries))]))
}

/// Returns the incidents that were opened in the period.
fn opened_in(reader: &Reader<'_>, period: &Period, line: &mut Line) -> Result<Vec<Incident>, ReadError> {
    let mut found = Vec::new();
    for finished in [false, true] {
        let mut before = Some(Position::END);
        for _ in 0..COUNTED_MAX / PAGE {
            let Some(position) = before else { break };
            let page = reader.incidents(finished, position, PAGE)?;
            let last = page.last().filter(|last| page.len() == PAGE && last.opened_at >= period.from);
            before = last.map(|last| last.position);
            found.extend(page.into_iter().filter(|incident| period.contains(incident.opened_at)));
        }
        line.is_incomplete |= before.is_some();
    }
    Ok(found)
}

pub(super) fn incidents(reader: &Reader<'_>, period: &Period) -> Result<Line, ReadError> {
    let mut line = Line::new("incidents", "Were there incidents?", "The incidents of this server");
    let all = opened_in(reader, period, &mut line)?;
    let (mut opened, mut still_open, mut not_assessed) = (0, 0, 0);
    for incident in all.iter().filter(|incident| !incident.opening.drill) {
        line.add_record(format!("incident {}", incident.id));
        opened += 1;
        still_open += u64::from(incident.closed_at.is_none());
        not_assessed += u64::from(reader.incident_reporting(&incident.id)?.is_none());
    }
    let exercises = count(&all) - opened;
    let figure = format!(
        "Opened: {opened}. Of these, still open: {still_open}; not assessed for reporting: {not_assessed}. \
         Exercises: {exercises}."
    );
    let values = [
        ("opened", opened),
        ("still_open", still_open),
        ("not_assessed", not_assessed),
        ("exercises", exercises),
    ];
    Ok(line.measured(figure).with(values))
}

pub(super) fn incident_reports(reader: &Reader<'_>, period: &Period) -> Result<Line, ReadError> {
    let source = "The times that people have recorded; the server does not see what is sent";
    let mut line = Line::new("incident_reports", "Were incidents reported to authorities in time?", source);
    let (mut people, mut in_time, mut late, mut overdue, mut not_due, mut reassessed) =
        (Vec::new(), 0, 0, 0, 0, 0);
    for incident in
        opened_in(reader, period, &mut line)?.into_iter().filter(|incident| !incident.opening.drill)
    {
        let Some(reporting) = reader.incident_reporting(&incident.id)? else { continue };
        line.add_record(format!("incident {}", incident.id));
        reassessed += u64::from(reporting.assessments > 1);
        for deadline in deadlines(&reporting) {
            let is_late =
                deadline.due_at_ms.is_some_and(|due| deadline.sent_at_ms.unwrap_or(period.now) > due);
            match (deadline.sent_at_ms.is_some(), is_late) {
                (true, false) => in_time += 1,
                (true, true) => late += 1,
                (false, true) => overdue += 1,
                (false, false) => not_due += 1,
            }
            people.extend(deadline.sent_by);
        }
        people.push(reporting.by);
    }
    if people.is_empty() {
        return Ok(line.unchecked("Nobody has assessed an incident of this period."));
    }
    let figure = format!(
        "Reports sent in time: {in_time}. Sent late: {late}. Overdue: {overdue}. Not due yet: {not_due}. \
         Incidents whose assessment was changed: {reassessed}."
    );
    let values = [("in_time", in_time), ("late", late), ("overdue", overdue), ("not_due", not_due)];
    Ok(line.declared(figure, people).with(values).with([("reassessed", reassessed)]))
}
