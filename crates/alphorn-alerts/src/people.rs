//! What alerts need to know about people: whether they can be alerted, their names and their addresses.

use alphorn_engine::ReadError;
use alphorn_model::{
    alert::{Channel, is_service},
    cap::CAP_PREFIX,
    integration::SOURCE_PREFIX,
    work_profile::{EMAIL, PHONE},
};
use alphorn_store::{Account, Membership, Reader};
use schemars::JsonSchema;
use serde::Serialize;

use crate::service::Settings;

/// Profile fields are cut to this length, because people can store long texts in them.
const FIELD_CHARS_MAX: usize = 100;

/// A person.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Person {
    /// The user id. For the sender of an alert, it can also be `source:` and the id of a source.
    pub(crate) user_id: String,
    /// The display name, or the user id without one.
    pub(crate) name: String,
}

impl Person {
    pub(crate) fn find(reader: &Reader<'_>, user: &str) -> Result<Self, ReadError> {
        let name = match user.strip_prefix(SOURCE_PREFIX) {
            Some(_)
                if let Some(id) = user.strip_prefix(CAP_PREFIX).and_then(|rest| rest.split(':').next()) =>
            {
                reader.cap_source(id)?.map(|stored| stored.source.name)
            }
            None if is_service(user, user) => Some("Alphorn".to_owned()),
            Some(id) => reader.alert_source(id)?.map(|stored| stored.source.name),
            None => profile_text(reader, user, "displayname")?,
        };
        let name = name.unwrap_or_else(|| user.to_owned());
        Ok(Self { user_id: user.to_owned(), name })
    }

    pub(crate) fn find_optional(reader: &Reader<'_>, user: Option<&str>) -> Result<Option<Self>, ReadError> {
        user.map(|user| Self::find(reader, user)).transpose()
    }
}

/// Returns true if an account belongs to a person who can receive alerts.
pub(crate) const fn is_active_account(account: &Account) -> bool {
    !account.deactivated && !account.locked && !account.guest && account.appservice.is_none()
}

/// Like [`is_active_account`], by user id.
pub(crate) fn is_active(reader: &Reader<'_>, user: &str) -> Result<bool, ReadError> {
    Ok(reader.account(user)?.is_some_and(|account| is_active_account(&account)))
}

pub(crate) fn is_member(reader: &Reader<'_>, room: &str, user: &str) -> Result<bool, ReadError> {
    let Some(room) = reader.room(room)? else { return Ok(false) };
    Ok(reader.member(room.nid, user)?.is_some_and(|member| member.membership == Membership::Join))
}

/// Returns a text of a profile as one short line.
pub(crate) fn profile_text(reader: &Reader<'_>, user: &str, key: &str) -> Result<Option<String>, ReadError> {
    let text: Option<String> =
        reader.profile_field(user, key)?.and_then(|value| serde_json::from_str(value.get()).ok());
    let line = |text: String| text.trim().chars().filter(|c| !c.is_control()).take(FIELD_CHARS_MAX).collect();
    Ok(text.map(line).filter(|text: &String| !text.is_empty()))
}

/// Returns the address at which a channel reaches a person.
pub(crate) fn address(
    reader: &Reader<'_>,
    settings: &Settings,
    user: &str,
    channel: Channel,
) -> Result<Option<String>, ReadError> {
    if !is_active(reader, user)? {
        return Ok(None);
    }
    Ok(match channel {
        Channel::Chat => Some(user.to_owned()),
        Channel::Email => profile_text(reader, user, EMAIL)?.filter(|address| address.contains('@')),
        Channel::Sms | Channel::Voice => {
            let numbers = [reader.alert_contact(user)?.mobile, profile_text(reader, user, PHONE)?];
            numbers.into_iter().flatten().find_map(|number| allowed_number(settings, channel, &number))
        }
    })
}

/// Returns a number in international format, if the channel may use it.
pub(crate) fn allowed_number(settings: &Settings, channel: Channel, text: &str) -> Option<String> {
    let number = parse_phone_number(text, settings.country_code)?;
    let prefixes = if channel == Channel::Voice { &settings.voice.prefixes } else { &settings.sms_prefixes };
    prefixes.iter().any(|prefix| number.starts_with(prefix)).then_some(number)
}

/// Converts a phone number as people write it into the format of E.164. Extensions result in `None`.
#[must_use]
pub fn parse_phone_number(text: &str, country_code: Option<u16>) -> Option<String> {
    let compact: String =
        text.replace("(0)", "").chars().filter(|c| !c.is_whitespace() && !"-/().".contains(*c)).collect();
    let digits = match compact.strip_prefix('+').or_else(|| compact.strip_prefix("00")) {
        Some(digits) => digits.to_owned(),
        None => format!("{}{}", country_code?, compact.strip_prefix('0')?),
    };
    let is_valid = (8..=15).contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_digit());
    (is_valid && !digits.starts_with('0')).then(|| format!("+{digits}"))
}
