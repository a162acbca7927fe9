//! The lines about roles, logs, and what only people can say.

use std::collections::BTreeSet;

use alphorn_engine::ReadError;
use alphorn_host::show::readable_time;
use alphorn_model::{TimestampMs, evidence::ReviewedRole};
use alphorn_store::{AuditEntry, AuditFilter, Reader};

use super::line::{Line, Period, count};
use crate::queries::Queries as _;
use crate::tables::security_log::{SECURITY_LOG_LIFETIME_MS, SecurityLogQueries as _};
use crate::{
    access_review::{COMPLETE, DECISIONS_MAX, holders},
    security_log::Forwarding,
};

/// The statements that the server cannot measure, by their ids.
pub(super) const DECLARED: [(&str, &str); 4] = [
    ("continuity_plan", "The continuity plan covers this service, and was reviewed within the last year."),
    ("training", "People with roles were trained for them."),
    ("watcher_independence", "The watcher and the rehearsal machine do not depend on the server's site."),
    ("archive_officers", "No administrator holds a share of the archive's key, or controls the archiver."),
];

/// The number of entries among which the last one before a time is searched. The clocks of nodes differ a little.
const SEARCHED_MAX: usize = 100;

pub(super) fn access_review(reader: &Reader<'_>, period: &Period) -> Result<Line, ReadError> {
    let statement = "Was each role confirmed or removed?";
    let mut line =
        Line::new("access_review", statement, "The decisions of administrators in the access review");
    let decisions = reader.access_decisions(&period.quarter, DECISIONS_MAX)?;
    let confirmed = count(decisions.iter().filter(|one| one.is_kept));
    let removed = count(&decisions) - confirmed;
    let own = count(decisions.iter().filter(|one| one.is_kept && one.by == one.user));
    let values = [("confirmed", confirmed), ("removed", removed), ("self_confirmed", own)];
    let counts = format!("Roles confirmed: {confirmed}; by their own holder: {own}. Removed: {removed}.");
    let Some((by, time)) = reader.access_review(&period.quarter)? else {
        return Ok(line.unchecked(&format!("The review was not completed. {counts}")).with(values));
    };
    for action in [COMPLETE, "access.remove", "access.confirm"] {
        line.actions(reader, period, action)?;
    }
    let people = decisions.into_iter().map(|one| one.by).chain([by]);
    Ok(line.declared(format!("Completed on {}. {counts}", readable_time(time)), people).with(values))
}

pub(super) fn administrators(reader: &Reader<'_>, period: &Period) -> Result<Line, ReadError> {
    let statement = "Do administrators also have roles for records, privacy, audits or cases?";
    let mut line = Line::new("administrators", statement, "The roles, and their changes in the audit log");
    let (admins, others): (Vec<_>, Vec<_>) =
        holders(reader)?.into_iter().partition(|(_, role)| *role == ReviewedRole::Administrator);
    let mut admins: BTreeSet<String> = admins.into_iter().map(|(user, _)| user).collect();
    let others =
        others.into_iter().filter(|(_, role)| !matches!(role, ReviewedRole::Alerts | ReviewedRole::Operator));
    let mut people: BTreeSet<String> = others.map(|(user, _)| user).collect();
    // Nobody must disappear from this line by giving up one of the two roles before the report is made.
    let since = Period { quarter: String::new(), until: period.now + 1, ..*period };
    admins.extend(
        line.actions(reader, &since, "people.admin")?.into_iter().filter_map(|one| one.action.target),
    );
    for action in ["compliance.set_roles", "access.remove"] {
        for AuditEntry { action, .. } in line.actions(reader, &since, action)? {
            let is_other = action
                .details
                .get("role")
                .is_some_and(|role| matches!(role.as_str(), Some("alerts" | "administrator" | "operator")));
            people.extend(action.target.filter(|_| !is_other));
        }
    }
    people.retain(|user| admins.contains(user));
    let (all, with_roles) = (count(&admins), count(&people));
    line.people = people.into_iter().collect();
    let figure = format!(
        "Administrators at any time since the period began: {all}. Of these, with such a role at any time since then: \
         {with_roles}."
    );
    Ok(line.measured(figure).with([("administrators", all), ("with_roles", with_roles)]))
}

pub(super) fn audit_log(reader: &Reader<'_>, period: &Period) -> Result<Line, ReadError> {
    let mut line = Line::new("audit_log", "Are actions with special rights recorded?", "The audit log");
    let last_before = |time: TimestampMs| {
        let filter = AuditFilter { until: Some(time), ..AuditFilter::default() };
        reader.audit_before(&filter, None, 1, SEARCHED_MAX).map(|(mut entries, _)| entries.pop())
    };
    let (before, last) =
        (last_before(period.from)?.map_or(0, |entry| entry.entry), last_before(period.until)?);
    let entries = last.as_ref().map_or(0, |last| last.entry.saturating_sub(before));
    if let Some(last) = last {
        line.add_record(format!("alphorn audit verify --expect {}:{}", last.entry, last.hash));
    }
    Ok(line.measured(format!("Entries: {entries}.")).with([("entries", entries)]))
}

pub(super) fn security_log(reader: &Reader<'_>, period: &Period) -> Result<Line, ReadError> {
    let statement = "Are sign-ins, failed attempts, new devices and exports recorded?";
    let mut line = Line::new("security_log", statement, "The security log");
    if period.from + SECURITY_LOG_LIFETIME_MS < period.now {
        return Ok(line.unchecked("The server no longer has all entries of this period."));
    }
    let end = reader.first_security_entry(period.until)?.unwrap_or(reader.security_log_head()? + 1);
    let first = reader.first_security_entry(period.from)?.unwrap_or(end);
    let entries = end.saturating_sub(first);
    if entries > 0 {
        line.add_record(format!("security entries {first} to {}", end - 1));
    }
    Ok(line.measured(format!("Entries: {entries}.")).with([("entries", entries)]))
}

pub(super) fn forwarded(reader: &Reader<'_>, forwarding: Option<Forwarding>) -> Result<Line, ReadError> {
    let statement = "Does another system have copies of the audit log and the security log?";
    let mut line = Line::new("forwarding", statement, "What the collector has taken from the server");
    let Some(Forwarding { collector, audit_entry, security_entry, sent_at_ms }) = forwarding else {
        return Ok(line.unchecked("No collector is configured."));
    };
    let waiting = reader.audit_head()?.0.saturating_sub(audit_entry)
        + reader.security_log_head()?.saturating_sub(security_entry);
    let contact = sent_at_ms.map_or_else(|| "never".to_owned(), readable_time);
    if sent_at_ms.is_some() {
        line.add_record(format!(
            "{collector}: audit entries to {audit_entry}, security entries to {security_entry}"
        ));
    }
    let figure = format!("Entries waiting when this report was made: {waiting}. Last delivery: {contact}.");
    Ok(line.measured(figure).with([("waiting", waiting)]))
}

pub(super) fn declarations(reader: &Reader<'_>, period: &Period) -> Result<Vec<Line>, ReadError> {
    let mut lines = Vec::new();
    for (id, statement) in DECLARED {
        let mut line = Line::new(id, statement, "A declaration; the server cannot check it");
        line.is_declarable = true;
        lines.push(match reader.declaration(&period.quarter, id)? {
            Some(declaration) => {
                line.add_record(format!(
                    "audit entry `declarations.set` of {}",
                    readable_time(declaration.time)
                ));
                line.declared(declaration.text, [declaration.by]).with([("declared_at_ms", declaration.time)])
            }
            None => line.unchecked("Nobody has declared this."),
        });
    }
    Ok(lines)
}
