//! The review queue of supervised rooms (`docs/records/set-up-supervision.md`).

use alphorn_model::{
    DAY_MS, Position, TimestampMs,
    review::{ReviewExcerpt, ReviewItem, ReviewOutcome, ReviewRules},
};
use alphorn_store::{
    Reader, Result, Write,
    sql::{self, from_json, to_json},
};

const ITEMS: &str = "SELECT pos, room, sender, readable, queued_at, left_out, state, reviewer, decided_at, note \
                     FROM review_items";

/// The account that reads in supervised rooms, and how far it has read.
#[derive(Debug, Clone)]
pub struct Supervision {
    /// The account.
    pub user_id: String,
    /// The text that it sends to each room that it joins.
    pub notice: String,
    /// The last position that an archiver has examined.
    pub read_up_to: Position,
    /// The rules of the archiver that connected last.
    pub rules: ReviewRules,
}

/// A decision about an item.
#[derive(Debug, Clone)]
pub struct ReviewDecision {
    /// What was decided.
    pub outcome: ReviewOutcome,
    /// The reviewer.
    pub by: String,
    /// When it was recorded.
    pub at: TimestampMs,
    /// The encrypted note, or an empty text.
    pub note: String,
}

/// An item of the review queue.
#[derive(Debug, Clone)]
pub struct StoredReviewItem {
    /// The position of its event.
    pub position: Position,
    /// The numeric id of the room.
    pub room: i64,
    /// The user who sent the event.
    pub sender: String,
    /// Whether the archiver could read it.
    pub is_readable: bool,
    /// When it entered the queue.
    pub queued_at: TimestampMs,
    /// The number of later messages of its source that were selected, and did not fit into the budget.
    pub left_out: u64,
    /// The decision, unless the item is open.
    pub decision: Option<ReviewDecision>,
}

/// What happened in a period.
#[derive(Debug, Clone, Copy, Default)]
pub struct ReviewTotals {
    /// The events that an archiver examined.
    pub messages: u64,
    /// Those of them that it could not read.
    pub unreadable: u64,
    /// The items that entered the queue.
    pub items: u64,
    /// The selected messages that did not fit into a budget.
    pub left_out: u64,
    /// The items that were cleared.
    pub cleared: u64,
    /// The items that were escalated.
    pub escalated: u64,
}

/// The value of the column `state`.
const fn state(outcome: Option<ReviewOutcome>) -> i64 {
    match outcome {
        None => 0,
        Some(ReviewOutcome::Cleared) => 1,
        Some(ReviewOutcome::Escalated) => 2,
    }
}

fn stored_item(row: &sql::Row<'_>) -> sql::Result<StoredReviewItem> {
    let (value, by, at, note): (i64, _, _, _) = (row.get(6)?, row.get(7)?, row.get(8)?, row.get(9)?);
    let outcomes = [ReviewOutcome::Cleared, ReviewOutcome::Escalated];
    let outcome = outcomes.into_iter().find(|outcome| state(Some(*outcome)) == value);
    Ok(StoredReviewItem {
        position: Position(row.get(0)?),
        room: row.get(1)?,
        sender: row.get(2)?,
        is_readable: row.get(3)?,
        queued_at: row.get(4)?,
        left_out: row.get(5)?,
        decision: outcome.map(|outcome| ReviewDecision { outcome, by, at, note }),
    })
}

/// Queries about the review queue.
#[easy_ext::ext(ReviewQueries)]
pub impl Reader<'_> {
    /// Returns the state of the supervision, if it is installed.
    fn supervision(&self) -> Result<Option<Supervision>> {
        self.one("SELECT user, notice, pos, rules FROM supervisor CROSS JOIN review_progress", [], |row| {
            Ok(Supervision {
                user_id: row.get(0)?,
                notice: row.get(1)?,
                read_up_to: Position(row.get(2)?),
                rules: from_json(row, 3)?,
            })
        })
    }

    /// Returns the item of the event at a position.
    fn review_item(&self, position: Position) -> Result<Option<StoredReviewItem>> {
        self.one(&format!("{ITEMS} WHERE pos = ?1"), [position.0], stored_item)
    }

    /// Returns at most `limit` items after `from` that were not sent by `reviewer`: open ones with the oldest first, or those
    /// with an outcome with the latest first.
    fn review_items(
        &self,
        outcome: Option<ReviewOutcome>,
        reviewer: &str,
        from: Option<Position>,
        limit: usize,
    ) -> Result<Vec<StoredReviewItem>> {
        let (order, first) = match outcome {
            None => ("pos > ?3 ORDER BY pos", Position::START),
            Some(_) => ("pos < ?3 ORDER BY pos DESC", Position::END),
        };
        self.all(
            &format!(
                "{ITEMS} INDEXED BY review_items_by_state WHERE state = ?1 AND sender <> ?2 AND {order} LIMIT ?4"
            ),
            (state(outcome), reviewer, from.unwrap_or(first).0, limit),
            stored_item,
        )
    }

    /// Returns the number of open items, without those that a user has sent. The queue's budget limits it.
    fn open_review_items(&self, except_sender: &str) -> Result<u64> {
        let sql = "SELECT count(*) FROM review_items INDEXED BY review_items_by_state WHERE state = 0 AND sender <> ?1";
        Ok(self.one(sql, [except_sender], |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns the sums of the days (UTC) from that of `from` to that of `until`.
    fn review_totals(&self, from: TimestampMs, until: TimestampMs) -> Result<ReviewTotals> {
        let sql = "SELECT sum(messages), sum(unreadable), sum(items), sum(left_out), sum(cleared), sum(escalated) \
                   FROM review_days WHERE day BETWEEN ?1 AND ?2";
        let totals = self.one(sql, (from / DAY_MS, until / DAY_MS), |row| {
            let sum = |column: usize| row.get::<_, Option<u64>>(column).map(Option::unwrap_or_default);
            Ok(ReviewTotals {
                messages: sum(0)?,
                unreadable: sum(1)?,
                items: sum(2)?,
                left_out: sum(3)?,
                cleared: sum(4)?,
                escalated: sum(5)?,
            })
        })?;
        Ok(totals.unwrap_or_default())
    }
}

/// Lets a new supervisor read only later records.
pub(super) fn install(write: &Write<'_>) -> Result<()> {
    let progress = (write.pos.0, to_json(&ReviewRules::default())?);
    write.run("INSERT INTO review_progress VALUES (0, ?1, ?2) ON CONFLICT DO NOTHING", progress).map(drop)
}

pub(super) fn set_rules(write: &Write<'_>, rules: &ReviewRules) -> Result<()> {
    write.run("UPDATE review_progress SET rules = ?1", [to_json(rules)?]).map(drop)
}

fn add_totals(write: &Write<'_>, totals: ReviewTotals) -> Result<()> {
    let ReviewTotals { messages, unreadable, items, left_out, cleared, escalated } = totals;
    write.run(
        "INSERT INTO review_days VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7) ON CONFLICT (day) DO UPDATE SET \
         messages = messages + ?2, unreadable = unreadable + ?3, items = items + ?4, left_out = left_out + ?5, \
         cleared = cleared + ?6, escalated = escalated + ?7",
        (write.time / DAY_MS, messages, unreadable, items, left_out, cleared, escalated),
    )?;
    Ok(())
}

/// Notes that an archiver has examined more events.
pub(super) fn advance(write: &Write<'_>, up_to: Position, messages: u32, unreadable: u32) -> Result<()> {
    write.run("UPDATE review_progress SET pos = ?1", [up_to.0])?;
    let (messages, unreadable) = (messages.into(), unreadable.into());
    add_totals(write, ReviewTotals { messages, unreadable, ..ReviewTotals::default() })
}

/// Adds what an archiver has selected.
pub(super) fn enqueue(
    write: &Write<'_>,
    excerpts: &[ReviewExcerpt],
    items: &[ReviewItem],
    left_out: &[(String, u32)],
) -> Result<()> {
    let mut totals = ReviewTotals::default();
    for excerpt in excerpts {
        write.run(
            "INSERT OR IGNORE INTO review_excerpts SELECT ?1, nid, ?3 FROM rooms WHERE room_id = ?2",
            (excerpt.position.0, &excerpt.room, excerpt.sealed.get()),
        )?;
    }
    for item in items {
        totals.items += write.run(
            "INSERT OR IGNORE INTO review_items SELECT pos, room, ?2, ?3, ?4, ?5, 0, 0, '', 0, '' \
             FROM review_excerpts WHERE pos = ?1",
            (item.position.0, &item.sender, &item.source, item.is_readable, write.time),
        )? as u64;
    }
    for (source, count) in left_out {
        write.run(
            "UPDATE review_items SET left_out = left_out + ?2 WHERE pos = (SELECT max(pos) FROM review_items \
             INDEXED BY review_items_open WHERE state = 0 AND source = ?1)",
            (source, count),
        )?;
        totals.left_out += u64::from(*count);
    }
    add_totals(write, totals)
}

/// Records the first decision about an item.
pub(super) fn decide(
    write: &Write<'_>,
    position: Position,
    by: &str,
    outcome: ReviewOutcome,
    note: &str,
) -> Result<()> {
    let decided = write.run(
        "UPDATE review_items SET state = ?2, reviewer = ?3, decided_at = ?4, note = ?5 WHERE pos = ?1 AND state = 0",
        (position.0, state(Some(outcome)), by, write.time, note),
    )? as u64;
    let totals = match outcome {
        ReviewOutcome::Cleared => ReviewTotals { cleared: decided, ..ReviewTotals::default() },
        ReviewOutcome::Escalated => ReviewTotals { escalated: decided, ..ReviewTotals::default() },
    };
    add_totals(write, totals)
}
