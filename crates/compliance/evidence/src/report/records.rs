//! The lines about what is kept and what is erased.

use alphorn_archive_tables::{ReviewTotals, prelude::*};
use alphorn_engine::ReadError;
use alphorn_store::{AuditEntry, Reader};

use super::line::{COUNTED_MAX, Line, Period, count};
use crate::quarter::format_duration;

pub(super) fn holds(reader: &Reader<'_>, period: &Period) -> Result<Line, ReadError> {
    let mut line = Line::new("holds", "Were legal holds in force?", "The audit log");
    let placed = count(line.actions(reader, period, "holds.place")?);
    let released = count(line.actions(reader, period, "holds.release")?);
    let in_force = count(reader.holds(false, COUNTED_MAX)?);
    let figure =
        format!("Placed: {placed}. Released: {released}. In force when this report was made: {in_force}.");
    Ok(line.measured(figure).with([("placed", placed), ("released", released), ("in_force", in_force)]))
}

pub(super) fn erasures(reader: &Reader<'_>, period: &Period) -> Result<Line, ReadError> {
    let source = "The audit log; the server does not know when a person asked";
    let mut line = Line::new("erasures", "Were erasures completed?", source);
    let requests = line.actions(reader, period, "privacy.erase")?;
    let mut durations = Vec::new();
    for user in requests.iter().filter_map(|request| request.action.target.as_deref()) {
        let erasure = reader.erasure(user)?;
        durations.extend(erasure.and_then(|it| Some(it.completed_at?.saturating_sub(it.requested_at))));
    }
    let (begun, completed) = (count(&requests), count(&durations));
    let mut figure = format!("Erasures begun: {begun}. Of these, complete: {completed}.");
    if let Some(longest_ms) = durations.into_iter().max() {
        figure.push_str(&format!(" Longest: {}.", format_duration(longest_ms)));
        line = line.with([("longest_duration_ms", longest_ms)]);
    }
    Ok(line.measured(figure).with([("begun", begun), ("completed", completed)]))
}

pub(super) fn journal(reader: &Reader<'_>, period: &Period) -> Result<Line, ReadError> {
    let source = "The journal, and the server's daily attempt to delete a locked object";
    let mut line = Line::new("journal", "Does the storage of archived rooms refuse deletion?", source);
    let totals = reader.journal_totals()?;
    let values = [("entries", totals.entries), ("without_timestamp", totals.without_timestamp)];
    let state = format!(
        "Entries when this report was made: {}. Segments without a timestamp: {}.",
        totals.entries, totals.without_timestamp
    );
    let probes = line.actions(reader, period, "journal.probe")?;
    if probes.is_empty() {
        return Ok(line
            .unchecked(&format!("No lock was tested, so deletion may be possible. {state}"))
            .with(values));
    }
    let holds = |probe: &&AuditEntry| probe.action.details.get("holds").is_some_and(|holds| *holds == true);
    let passed = count(probes.iter().filter(holds));
    let failed = count(&probes) - passed;
    let figure = format!("Tests of the storage passed: {passed}. Failed: {failed}. {state}");
    Ok(line.measured(figure).with(values).with([("passed", passed), ("failed", failed)]))
}

pub(super) fn archive(reader: &Reader<'_>, _: &Period) -> Result<Line, ReadError> {
    let source = "The server compares each encrypted message with the sealed keys, without opening them";
    let line =
        Line::new("archive", "Does the archive have the keys of all messages in archived rooms?", source);
    if reader.archive()?.is_none() {
        return Ok(line.unchecked("The server has no archive."));
    }
    let counts = reader.archive_counts()?;
    let messages: u64 = counts.iter().map(|class| class.messages).sum();
    let missing: u64 = counts.iter().map(|class| class.missing).sum();
    let figure =
        format!("Messages checked until this report was made: {messages}. Without a key: {missing}.");
    let mut line = line.measured(figure).with([("messages", messages), ("without_key", missing)]);
    line.add_record("the gaps that the archive lists".to_owned());
    Ok(line)
}

pub(super) fn supervision(reader: &Reader<'_>, period: &Period) -> Result<Line, ReadError> {
    let source =
        "The archiver counts what it reads and selects; the server records each decision of a reviewer";
    let mut line = Line::new("supervision", "Were the messages of supervised rooms reviewed?", source);
    if reader.supervisor_user()?.is_none() {
        return Ok(line.unchecked("The server has no supervised rooms."));
    }
    line.actions(reader, period, "review.change_rules")?;
    line.actions(reader, period, "review.escalate")?;
    let ReviewTotals { messages, unreadable, items, left_out, cleared, escalated } =
        reader.review_totals(period.from, period.until.saturating_sub(1))?;
    let open = reader.open_review_items("")?;
    let figure = format!(
        "Messages examined: {messages}. Not readable: {unreadable}. Queued for review: {items}. Selected, but not queued: \
         {left_out}. Cleared: {cleared}. Escalated: {escalated}. Open when this report was made: {open}."
    );
    let read =
        [("messages", messages), ("unreadable", unreadable), ("queued", items), ("left_out", left_out)];
    Ok(line.measured(figure).with(read).with([
        ("cleared", cleared),
        ("escalated", escalated),
        ("open", open),
    ]))
}
