//! What a desktop program shows about an alert that waits for no answer: updates, the all-clear, and who comes to help.

use alphorn_alert_tables::prelude::*;
use alphorn_engine::ReadError;
use alphorn_model::{TimestampMs, alert::Ending, feature_level::FIFTH};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    link::short_hash,
    message::{help_status, update_text},
    queries::Queries as _,
};

const ALERTS_MAX: usize = 20;
const NOTICES_MAX: usize = 20;

/// How long an update is shown once a later one exists.
const UPDATE_SHOWN_MS: TimestampMs = 15 * 60_000;

/// The people of a place can be outside for a long time.
const END_SHOWN_MS: TimestampMs = 2 * 3_600_000;

#[derive(PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum DesktopNoticeKind {
    Update,
    Ended,
    Help,
}

/// News about an alert.
#[derive(Serialize, JsonSchema)]
pub(super) struct DesktopNotice {
    /// It is unique.
    key: String,
    kind: DesktopNoticeKind,
    /// The title of the alert.
    title: String,
    text: String,
    at: TimestampMs,
    drill: bool,
    silent: bool,
}

impl DesktopNotice {
    pub(super) fn is_help(&self) -> bool {
        self.kind == DesktopNoticeKind::Help
    }

    /// Returns the recent notices of a person or place, the newest first.
    pub(super) fn read(reader: &Reader<'_>, owner: &str, now: TimestampMs) -> Result<Vec<Self>, ReadError> {
        let mut notices = Vec::new();
        for alert in reader.recent_alerts_to(owner, ALERTS_MAX)? {
            if alert.closure.as_ref().is_some_and(|closure| now > closure.at + END_SHOWN_MS) {
                continue;
            }
            let recipient = reader.recipient(&alert.id, owner)?.unwrap_or_default();
            let alert = reader.translate(alert, owner)?;
            let mut add = |kind, text: String, at| {
                let key = short_hash(&format!("{} {at} {text}", alert.id), 16);
                notices.push(Self {
                    key,
                    kind,
                    title: alert.plan.title.clone(),
                    text,
                    at,
                    drill: alert.drill,
                    silent: alert.plan.silent,
                });
            };

            if let Some(closure) = &alert.closure {
                if closure.ending == Ending::Ended && alert.is_end_announced(FIFTH) {
                    add(DesktopNoticeKind::Ended, closure.note.clone(), closure.at);
                }
            } else if let Some(answer) = &recipient.answer {
                let latest_at = alert.updates.last().map(|update| update.at);
                let is_shown = |at| Some(at) == latest_at || now <= at + UPDATE_SHOWN_MS;
                for update in alert.updates.iter().filter(|update| is_shown(update.at)) {
                    add(
                        DesktopNoticeKind::Update,
                        update_text(reader, update, alert.plan.language)?,
                        update.at,
                    );
                }
                if let Some(status) = help_status(reader, &alert, &recipient)? {
                    add(DesktopNoticeKind::Help, status, answer.at);
                }
            }
        }

        notices.sort_by_key(|notice| std::cmp::Reverse(notice.at));
        notices.truncate(NOTICES_MAX);
        Ok(notices)
    }
}
