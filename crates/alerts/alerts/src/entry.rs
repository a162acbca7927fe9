//! Lets people in who have never signed in, while mail and the usual sign-in are down
//! (`docs/decisions/0170-one-text-message-lets-a-newcomer-in.md`).
//!
//! An administrator *opens* entry for some groups. `newcomers.rs` says who qualifies, `sender.rs` sends each of them a code, and
//! `admission.rs` takes it. Every condition is checked again when a code is used, so nothing has to be revoked.

pub(crate) mod admission;
pub(crate) mod newcomers;
pub(crate) mod sender;

use std::collections::BTreeSet;

use alphorn_alert_tables::prelude::*;
use alphorn_engine::{ReadError, token_hash};
use alphorn_model::alert::Target;
use alphorn_model::entry::{EntryCode, EntryState};
use alphorn_model::fact::AlertSetupFact;
use alphorn_model::{Fact, Role, TimestampMs, secret};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::audience::resolve;
use crate::service::Alerts;

/// The setting with the latest opening.
pub(crate) const SETTING: &str = "entry_opening";

/// What NIST SP 800-63A allows for a code in a text message.
const VALIDITY_MS: TimestampMs = 600_000;
/// About 119 bits.
const CODE_CHARS: usize = 20;
/// After this many wrong names, only a duty officer can let the person in.
pub(crate) const WRONG_NAMES_MAX: u8 = 5;
/// How often somebody gets another text message in one opening.
const RENEWALS_MAX: u8 = 3;

/// A time in which newcomers can enter.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "EntryOpening")]
pub(crate) struct Opening {
    /// The ids of the groups.
    pub(crate) groups: Vec<String>,
    /// The name of the Wi-Fi, for the text message.
    pub(crate) wifi: String,
    /// The user id of the administrator. Entry ends when they lose that role.
    pub(crate) by: String,
    pub(crate) opened_at: TimestampMs,
    pub(crate) until: TimestampMs,
}

impl Opening {
    /// Returns the opening, unless it has ended.
    pub(crate) fn current(reader: &Reader<'_>, now: TimestampMs) -> Result<Option<Self>, ReadError> {
        let stored =
            reader.settings()?.remove(SETTING).and_then(|value| serde_json::from_value::<Self>(value).ok());
        let Some(opening) = stored.filter(|opening| now < opening.until) else { return Ok(None) };
        Ok(reader.standing(&opening.by)?.has(Role::Administrator).then_some(opening))
    }

    pub(crate) fn includes(&self, reader: &Reader<'_>, user: &str) -> Result<bool, ReadError> {
        Ok(reader.groups_of(user)?.iter().any(|group| self.groups.contains(&group.id)))
    }

    /// Returns the person's code of this opening.
    pub(crate) fn code_of(&self, reader: &Reader<'_>, user: &str) -> Result<Option<EntryCode>, ReadError> {
        Ok(reader.entry_code(user)?.filter(|code| code.opened_at == self.opened_at))
    }
}

/// Returns the people of this site in some groups.
pub(crate) fn members(
    reader: &Reader<'_>,
    groups: &[String],
    now: TimestampMs,
) -> Result<BTreeSet<String>, ReadError> {
    resolve(reader, &Vec::from_iter(groups.iter().cloned().map(Target::Group)), now)
}

/// Returns a new link, and its code as it is stored.
pub(crate) fn new_link(alerts: &Alerts, opening: &Opening, state: EntryState) -> (String, EntryCode) {
    let code = secret::alphanumeric(alerts.engine.entropy(), CODE_CHARS);
    let stored = EntryCode {
        opened_at: opening.opened_at,
        state,
        hash: Some(token_hash(&code)),
        expires_at: alerts.engine.now_ms() + VALIDITY_MS,
        wrong_names: 0,
        failures: 0,
        renewals: 0,
    };
    // Neither servers nor previews of links get what follows the `#`.
    (format!("{}/#/enter/{code}", alerts.settings.base_url), stored)
}

/// Returns true if a text message is still to be sent. A QR code that nobody has scanned does not replace it.
pub(crate) fn is_due(code: Option<&EntryCode>, now: TimestampMs) -> bool {
    code.is_none_or(|code| {
        let has_lapsed = code.state == EntryState::Shown && code.expires_at <= now && code.wrong_names == 0;
        code.state == EntryState::Due || has_lapsed
    })
}

/// Returns true if a code has expired, and no text message will follow.
pub(crate) fn is_used_up(code: &EntryCode, now: TimestampMs) -> bool {
    let is_last = match code.state {
        EntryState::Sent => code.renewals >= RENEWALS_MAX,
        EntryState::Shown => code.wrong_names > 0,
        EntryState::Due | EntryState::Refused | EntryState::Used => false,
    };
    is_last && code.expires_at <= now
}

pub(crate) const fn changed(code: EntryCode) -> Fact {
    Fact::AlertSetup(AlertSetupFact::EntryChanged(code))
}
