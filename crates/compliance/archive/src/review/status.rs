//! What reviewers, records managers and auditors see of the supervision as a whole.

use alphorn_archive_tables::prelude::*;
use alphorn_engine::ReadError;
use alphorn_model::TimestampMs;
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use super::OPEN_ITEMS_MAX;
use crate::SILENCE_MS;

const PERIOD_MS: TimestampMs = 29 * 24 * 3_600_000;

/// The state of the supervision.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct SupervisionStatus {
    /// The supervisor, which is a member of every supervised room.
    user_id: String,
    /// The people for whom the archiver encrypts.
    reviewers: Vec<ListedReviewer>,
    /// The number of words and phrases that the archiver looks for.
    words: u32,
    /// The number of messages in a million that it selects at random.
    sample_per_million: u32,
    /// Whether no archiver has read for 15 minutes, or ever.
    is_archiver_silent: bool,
    /// Whether reading has stopped, because too many items are open.
    is_queue_full: bool,
    /// The number of open items. In the list of a reviewer, their own messages do not count.
    open: u64,
    /// The number of messages that were examined in the last 30 days (UTC).
    messages: u64,
    /// The number of those that could not be read.
    unreadable: u64,
    /// The number of those that were selected, and did not fit into the budget of their sender.
    left_out: u64,
}

/// A reviewer in the rules of the archiver.
#[derive(Debug, Serialize, JsonSchema)]
struct ListedReviewer {
    /// The user id.
    user_id: String,
    /// The Curve25519 key, in unpadded base64.
    key: String,
}

/// Returns `None` if the server has no supervisor. The messages of `reviewer` do not count as open.
pub(crate) fn supervision_status(
    reader: &Reader<'_>,
    reviewer: Option<&str>,
    now: TimestampMs,
) -> Result<Option<SupervisionStatus>, ReadError> {
    let Some(supervision) = reader.supervision()? else { return Ok(None) };
    let archivers = reader.archivers_of(&supervision.user_id)?;
    let (rules, totals) = (supervision.rules, reader.review_totals(now.saturating_sub(PERIOD_MS), now)?);
    Ok(Some(SupervisionStatus {
        user_id: supervision.user_id,
        reviewers: rules
            .reviewers
            .into_iter()
            .map(|(user_id, key)| ListedReviewer { user_id, key })
            .collect(),
        words: rules.words,
        sample_per_million: rules.sample_per_million,
        is_archiver_silent: archivers
            .iter()
            .all(|archiver| now.saturating_sub(archiver.seen_at) > SILENCE_MS),
        is_queue_full: reader.open_review_items("")? >= OPEN_ITEMS_MAX,
        open: reader.open_review_items(reviewer.unwrap_or_default())?,
        messages: totals.messages,
        unreadable: totals.unreadable,
        left_out: totals.left_out,
    }))
}
