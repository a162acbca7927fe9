//! Who can be let in, and how.

use alphorn_alert_tables::prelude::*;
use alphorn_engine::ReadError;
use alphorn_model::alert::Channel;
use alphorn_model::{DAY_MS, TimestampMs};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use crate::people::{address, addresses, is_active};
use crate::phone_book::PhoneBook;
use crate::queries::Queries as _;
use crate::service::Alerts;

/// Whoever has taken over the directory or the staff list could have entered a number of their own.
const NUMBER_AGE_MS_MIN: TimestampMs = 7 * DAY_MS;

const MOVED_TO: &str = "io.alphorn.moved_to";
const SIMILAR_NUMBERS_MAX: usize = 100;

/// Why somebody who is outside gets no text message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum EntryObstacle {
    /// The account is locked or suspended, or has moved.
    Restricted,
    /// It has a role, or needs a second factor or the sign-in pages.
    Protected,
    /// The person has signed in before, so the account has earlier messages.
    Returning,
    /// There is no number that a gateway may write to.
    NoNumber,
    /// Somebody else has the same number.
    SharedNumber,
    /// One of the person's numbers was written within the last seven days.
    NewNumber,
}

/// How a person gets in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Prospect {
    /// She has a device.
    Inside,
    /// With a text message to this number.
    ByText(String),
    /// With the QR code of a duty officer.
    InPerson(EntryObstacle),
    /// Not with a code for newcomers.
    Barred(EntryObstacle),
}

/// Returns how a person gets in, unless that depends on her number.
pub(crate) fn bar(reader: &Reader<'_>, alerts: &Alerts, user: &str) -> Result<Option<Prospect>, ReadError> {
    if !reader.devices(user)?.is_empty() {
        return Ok(Some(Prospect::Inside));
    }
    let is_usable =
        is_active(reader, user)? && reader.account(user)?.is_some_and(|one| !one.locked && !one.suspended);
    if !is_usable || reader.profile_field(user, MOVED_TO)?.is_some() {
        return Ok(Some(Prospect::Barred(EntryObstacle::Restricted)));
    }

    let is_protected = match alerts.sign_in_rules() {
        Some(rules) => rules.needs_full_sign_in(reader, user)?,
        None => reader.standing(user)?.is_privileged(),
    };
    if is_protected {
        return Ok(Some(Prospect::Barred(EntryObstacle::Protected)));
    }

    // A spent code bars nobody: the node may have stopped before it created the session.
    let has_keys = reader.cross_signing_key(user, "master")?.is_some();
    Ok(has_keys.then_some(Prospect::Barred(EntryObstacle::Returning)))
}

/// Returns true if the number to which a code was sent is still to be trusted. Unlike a [`Judge`], it does not read all numbers.
pub(crate) fn has_trusted_number(
    reader: &Reader<'_>,
    alerts: &Alerts,
    user: &str,
) -> Result<bool, ReadError> {
    let Some(number) = address(reader, &alerts.settings, user, Channel::Sms)? else { return Ok(false) };
    for other in reader.people_with_similar_number(&number, SIMILAR_NUMBERS_MAX)? {
        if other != user && addresses(reader, &alerts.settings, &other, Channel::Sms)?.contains(&number) {
            return Ok(false);
        }
    }
    Ok(!has_new_number(reader, user, alerts.engine.now_ms())?)
}

fn has_new_number(reader: &Reader<'_>, user: &str, now: TimestampMs) -> Result<bool, ReadError> {
    Ok(reader.number_changed_at(user)?.is_some_and(|at| now < at + NUMBER_AGE_MS_MIN))
}

/// Judges many people with one reading of all numbers.
pub(crate) struct Judge<'a> {
    reader: &'a Reader<'a>,
    alerts: &'a Alerts,
    book: PhoneBook,
}

impl<'a> Judge<'a> {
    pub(crate) fn new(reader: &'a Reader<'a>, alerts: &'a Alerts) -> Result<Self, ReadError> {
        Ok(Self { reader, alerts, book: PhoneBook::read(reader, alerts.settings.country_code())? })
    }

    pub(crate) fn prospect(&self, user: &str) -> Result<Prospect, ReadError> {
        let Self { reader, alerts, book } = self;
        if let Some(prospect) = bar(reader, alerts, user)? {
            return Ok(prospect);
        }

        let number = address(reader, &alerts.settings, user, Channel::Sms)?;
        Ok(match number.filter(|_| alerts.settings.sms.is_set_up()) {
            None => Prospect::InPerson(EntryObstacle::NoNumber),
            Some(number) if book.owners(&number) != [user] => Prospect::InPerson(EntryObstacle::SharedNumber),
            Some(_) if has_new_number(reader, user, alerts.engine.now_ms())? => {
                Prospect::InPerson(EntryObstacle::NewNumber)
            }
            Some(number) => Prospect::ByText(number),
        })
    }
}
