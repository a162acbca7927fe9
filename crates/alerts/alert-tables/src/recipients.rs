//! The recipients of alerts, and their totals, so that a board does not have to count them.

use std::collections::{BTreeMap, BTreeSet};

use alphorn_model::{
    Position, TimestampMs,
    alert::{Answer, Channel, DeliveryOutcome, Stage},
    reach::Obstacle,
};
use alphorn_store::{
    Reader, Result, Write,
    sql::{from_json, to_json},
};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::state::Alert;
use crate::prelude::*;

/// A recipient of an alert.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Recipient {
    /// The user id.
    pub user: String,
    /// The department when the person became a recipient.
    pub department: String,
    /// The recipient whose deputy this person is.
    pub deputy_of: Option<String>,
    /// What is proven.
    pub stage: Stage,
    /// When a device or the person first confirmed the alert.
    pub reached_at: Option<TimestampMs>,
    /// The answer that counts.
    pub answer: Option<Answer>,
    /// The position at which that answer was given.
    pub answer_position: Option<Position>,
    /// When the person last gave that answer.
    pub last_answer_at: Option<TimestampMs>,
    /// The last remark.
    pub remark: Option<String>,
    /// The last attempt to send the alert on each channel, with its time.
    pub attempts: BTreeMap<Channel, (DeliveryOutcome, TimestampMs)>,
    /// The keys of the last replies by text message.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub replies: Vec<String>,
    /// When the newest of them was sent, by the clock of the gateway.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replied_at: Option<TimestampMs>,
    /// Whether the person was told how to answer by text message.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_hint: bool,
    /// Whether a browser has reported that it cannot play the sound.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_sound_blocked: bool,
    /// The gateways that have reported a text message as lost.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub lost_by: BTreeSet<String>,
    /// The delivered parts of text messages that are not yet complete, each after the hash of its message.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub parts: BTreeSet<(String, String)>,
    /// Set for a person of another site.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remote: Option<Box<RemoteDetails>>,
    /// Whether this site has alerted such a person itself, because it did not reach theirs.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_alerted_here: bool,
    /// The number of the last update or end that was sent by e-mail, text message or call, and its outcomes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub follow_up: Option<(usize, BTreeMap<Channel, DeliveryOutcome>)>,
    /// Whether that has so far failed on all of them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_untold: bool,
    /// Whether an e-mail, text message or call has told the person that they are no longer needed. `None` before the first attempt.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub knows_release: Option<bool>,
    /// How often the person was told by e-mail, text message or call how their call for help stands.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub help_notices: Option<u8>,
    /// If the person needs help: the id of the alert that calls the officers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub help_alert: Option<String>,
    /// The officer who has taken that over.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub helper: Option<String>,
}

/// What another site has said about one of its people.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct RemoteDetails {
    /// The server name of the site.
    pub site: String,
    /// The display name.
    pub name: String,
    /// The phone number.
    pub phone: Option<String>,
    /// What keeps the alert from reaching the person.
    pub obstacles: Vec<Obstacle>,
    /// Whether all this is from a copy, because the site has not reported the person yet.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unconfirmed: bool,
}

impl Recipient {
    /// The number of the answer; 0 without one.
    #[must_use]
    pub fn choice(&self) -> u8 {
        self.answer.as_ref().map_or(0, |answer| answer.choice)
    }
}

/// Returns 12 characters that identify a recipient within an alert. Links contain them instead of the user id.
#[must_use]
pub fn recipient_handle(alert: &str, user: &str) -> String {
    let hash = Sha256::new().chain_update(alert).chain_update(user).finalize();
    hex::encode(&hash[..6])
}

/// Queries about recipients.
#[easy_ext::ext(RecipientQueries)]
pub impl Reader<'_> {
    /// Returns a recipient of an alert.
    fn recipient(&self, alert: &str, user: &str) -> Result<Option<Recipient>> {
        let sql = "SELECT recipient FROM alert_recipients WHERE alert = ?1 AND user = ?2";
        self.one(sql, (alert, user), |row| from_json(row, 0))
    }
}

/// Adds a recipient. Returns false if the person already is one.
pub(super) fn insert(write: &Write<'_>, alert: &Alert, recipient: &Recipient) -> Result<bool> {
    let (id, user, changed) = (&alert.id, &recipient.user, alert.origin().map(|_| write.pos.0));
    let is_new = write.run(
        "INSERT OR IGNORE INTO alert_recipients (alert, user, pos, handle, remote, changed, recipient) \
         VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)",
        (
            id,
            user,
            write.pos.0,
            recipient_handle(id, user),
            recipient.remote.is_some(),
            changed,
            to_json(recipient)?,
        ),
    )? == 1;
    if is_new {
        count(write, id, recipient, 1)?;
    }
    Ok(is_new)
}

/// Changes a recipient, and the totals with it.
pub(super) fn update(
    write: &Write<'_>,
    alert: &str,
    user: &str,
    change: impl FnOnce(&mut Recipient),
) -> Result<()> {
    let Some(before) = write.reader().recipient(alert, user)? else { return Ok(()) };
    let mut after = before.clone();
    change(&mut after);
    let at = after.answer.as_ref().map_or(write.time, |answer| answer.at);
    let arrives_at = |stage| before.stage < stage && after.stage >= stage;
    let (reached, answered) = (arrives_at(Stage::OnDevice), arrives_at(Stage::Answered));
    if reached {
        after.reached_at = Some(at);
    }
    if reached || answered {
        add_to_curve(write, alert, at, reached, answered)?;
    }
    if (before.stage, before.choice()) != (after.stage, after.choice()) {
        count(write, alert, &before, -1)?;
        count(write, alert, &after, 1)?;
    }
    write.run(
        "UPDATE alert_recipients SET stage = ?3, choice = ?4, recipient = ?5, changed = iif(changed IS NULL, NULL, ?6) \
         WHERE alert = ?1 AND user = ?2",
        (alert, user, after.stage as u8, after.choice(), to_json(&after)?, write.pos.0),
    )?;
    Ok(())
}

fn count(write: &Write<'_>, alert: &str, recipient: &Recipient, change: i32) -> Result<()> {
    write.run(
        "INSERT INTO alert_counts VALUES (?1, ?2, ?3, ?4, ?5) ON CONFLICT DO UPDATE SET count = count + ?5",
        (alert, &recipient.department, to_json(&recipient.stage)?, recipient.choice(), change),
    )?;
    Ok(())
}

fn add_to_curve(
    write: &Write<'_>,
    alert: &str,
    at: TimestampMs,
    reached: bool,
    answered: bool,
) -> Result<()> {
    let Some(found) = write.reader().alert(alert)? else { return Ok(()) };
    let seconds = at.saturating_sub(found.raised_at) / 1_000;
    // With two significant digits, a curve has a few hundred points at most.
    let unit = 10_u64.pow(seconds.checked_ilog10().unwrap_or(0).saturating_sub(1));
    write.run(
        "INSERT INTO alert_curve VALUES (?1, ?2, ?3, ?4) \
         ON CONFLICT DO UPDATE SET reached = reached + ?3, answered = answered + ?4",
        (alert, seconds / unit * unit, reached, answered),
    )?;
    Ok(())
}
