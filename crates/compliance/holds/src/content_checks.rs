//! The blocks and reasons that clients report, for records managers.

use alphorn_engine::ReadError;
use alphorn_model::{
    Aggregate, DAY_MS, ErrorCode, Fact, Position, Refusal, TimestampMs,
    content_checks::{ContentCheck, ContentCheckOutcome},
    fact::ComplianceFact,
};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use crate::queries::Queries as _;
use crate::queries::StoredContentCheck;
use crate::{
    changes::room_name,
    principal::{Principal, check_id, check_text},
};

const REASON_CHARS_MAX: usize = 300;

/// Most checks of one person that are recorded within a day.
const CHECKS_PER_DAY_MAX: usize = 100;

const PAGE_SIZE: usize = 50;

/// A check in a list.
#[derive(Debug, Serialize, JsonSchema)]
struct ListedContentCheck {
    /// Its place in the log.
    position: i64,
    /// The person who wanted to send.
    user_id: String,
    /// The name of the rule when the check was recorded. Null if the rule had been removed by then.
    rule_name: Option<String>,
    /// The current name of the room, if it has one.
    room_name: Option<String>,
    /// When the server recorded it, in milliseconds since the Unix epoch.
    recorded_at_ms: TimestampMs,
    /// What the client reported.
    check: ContentCheck,
}

/// A page of the blocks and reasons that clients have reported.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ContentCheckPage {
    /// At most 50, the latest first.
    checks: Vec<ListedContentCheck>,
    /// The value of `before` for the next page, or null if this is the last one.
    next: Option<i64>,
}

fn check_report(id: &str, check: &ContentCheck) -> Result<(), Refusal> {
    check_id(id)?;
    check_id(&check.rule_id)?;
    check_text("reason", &check.reason, REASON_CHARS_MAX)?;
    if check.reason.is_empty() != (check.outcome == ContentCheckOutcome::Blocked) {
        return Err(Refusal::invalid_param("`reason` must be empty for a block, and only then"));
    }
    Ok(())
}

/// The limit is derived from the log, so it holds across nodes and restarts.
fn check_budget(reader: &Reader<'_>, user: &str, now: TimestampMs) -> Result<(), ReadError> {
    let oldest = reader.content_check_time(user, CHECKS_PER_DAY_MAX - 1)?;
    let wait_ms = oldest.map_or(0, |time| time.saturating_add(DAY_MS).saturating_sub(now));
    if wait_ms == 0 {
        return Ok(());
    }
    let message = format!("at most {CHECKS_PER_DAY_MAX} checks of one person are recorded within a day");
    Err(Refusal::new(ErrorCode::LimitExceeded, message).with("retry_after_ms", wait_ms).into())
}

fn describe(reader: &Reader<'_>, stored: StoredContentCheck) -> Result<ListedContentCheck, ReadError> {
    let room = reader.room(&stored.check.room_id)?;
    Ok(ListedContentCheck {
        position: stored.position.0,
        user_id: stored.user,
        rule_name: stored.rule_name,
        room_name: room.map_or(Ok(None), |room| room_name(reader, room.nid))?,
        recorded_at_ms: stored.recorded_at,
        check: stored.check,
    })
}

impl Principal {
    /// Records a check of the caller, once for each id.
    pub(crate) async fn record_content_check(&self, id: String, check: ContentCheck) -> Result<(), Refusal> {
        check_report(&id, &check)?;
        self.decide(Aggregate::User(self.person()?.to_owned()), move |this, reader| {
            let (user, now) = (this.person()?, this.engine.now_ms());
            if reader.has_content_check(user, &id)? {
                return Ok((Vec::new(), ()));
            }
            // The person may have left the room while the client was offline, so any membership counts.
            let unknown = || Refusal::not_found("room not found");
            let room = reader.room(&check.room_id)?.ok_or_else(unknown)?;
            reader.member(room.nid, user)?.ok_or_else(unknown)?;
            check_budget(reader, user, now)?;
            let fact = ComplianceFact::ContentCheckRecorded {
                id: id.clone(),
                rule_name: reader.content_rule(&check.rule_id)?.map(|rule| rule.name),
                check: ContentCheck { checked_at_ms: check.checked_at_ms.min(now), ..check.clone() },
            };
            Ok((vec![Fact::Compliance(fact)], ()))
        })
        .await
    }

    /// Lists the checks before a position.
    pub(crate) async fn content_checks(&self, before: Option<i64>) -> Result<ContentCheckPage, Refusal> {
        self.read(move |this, reader| {
            this.require_manager(reader)?;
            let before = before.map_or(Position::END, Position);
            let mut stored = reader.content_checks_before(before, PAGE_SIZE + 1)?;
            let has_more = stored.len() > PAGE_SIZE;
            stored.truncate(PAGE_SIZE);
            let next = stored.last().filter(|_| has_more).map(|last| last.position.0);
            let checks = stored.into_iter().map(|one| describe(reader, one)).collect::<Result<_, _>>()?;
            Ok(ContentCheckPage { checks, next })
        })
        .await
    }
}
