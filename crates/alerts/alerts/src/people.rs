//! What alerts need to know about people: whether they can be alerted, their names and their addresses.

use alphorn_alert_channels::phone_numbers::parse_number;
use alphorn_alert_tables::{Alert, Recipient, prelude::*};
use alphorn_engine::ReadError;
use alphorn_model::{
    alert::{Channel, is_service},
    cap::CAP_PREFIX,
    feature_level::SIXTH,
    integration::SOURCE_PREFIX,
    place::{PLACE_PREFIX, is_place},
    reach::Cause,
    work_profile::{EMAIL, EXTENSION, PHONE},
};
use alphorn_store::{Account, Membership, Reader};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{copies::items::CopiedPerson, service::Settings};

/// The sender of an alert that was raised by phone is this text, followed by the place or else the number. Unlike with its
/// button, the place stays a recipient.
pub(crate) const PHONE_PREFIX: &str = "phone:";

/// Profile fields are cut to this length, because people can store long texts in them.
const FIELD_CHARS_MAX: usize = 100;

/// A person.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct Person {
    /// The user id, or `place:` and the id of a place. For the sender of an alert, it can also be `source:` and the id of a source, or `site:` and the
    /// server name of another site, or `phone:` and the number of a caller.
    pub user_id: String,
    /// The display name, or the user id without one.
    pub name: String,
}

impl Person {
    /// Looks up the name.
    pub fn find(reader: &Reader<'_>, user: &str) -> Result<Self, ReadError> {
        let name = match user.strip_prefix(SOURCE_PREFIX) {
            Some(_)
                if let Some(id) = user.strip_prefix(CAP_PREFIX).and_then(|rest| rest.split(':').next()) =>
            {
                reader.cap_source(id)?.map(|stored| stored.source.name)
            }
            None if let Some(id) = user.strip_prefix(PLACE_PREFIX) => {
                reader.place(id)?.map(|stored| stored.place.name)
            }
            None if let Some(phone) = user.strip_prefix(PHONE_PREFIX) => {
                Some(Self::find(reader, phone)?.name)
            }
            None if is_service(user, user) => Some("Alphorn".to_owned()),
            Some(id) => reader.alert_source(id)?.map(|stored| stored.source.name),
            None if let Some(mut colleague) = reader.site_person(user)? => {
                colleague.profile.remove("displayname").map(|name| line(&name))
            }
            None => profile_text(reader, user, "displayname")?,
        };
        let name = name.unwrap_or_else(|| user.to_owned());
        Ok(Self { user_id: user.to_owned(), name })
    }

    /// Returns the sender of an alert, also of another site.
    pub fn sender_of(reader: &Reader<'_>, alert: &Alert) -> Result<Self, ReadError> {
        let remote = alert.sender_name.clone().map(|name| Self { user_id: alert.sender.clone(), name });
        remote.map_or_else(|| Self::find(reader, &alert.sender), Ok)
    }

    /// Returns a recipient, also of another site.
    pub fn of_recipient(reader: &Reader<'_>, recipient: &Recipient) -> Result<Self, ReadError> {
        let remote = recipient
            .remote
            .as_ref()
            .map(|remote| Self { user_id: recipient.user.clone(), name: remote.name.clone() });
        remote.map_or_else(|| Self::find(reader, &recipient.user), Ok)
    }

    /// Like [`Person::find`], if there is an id.
    pub fn find_optional(reader: &Reader<'_>, user: Option<&str>) -> Result<Option<Self>, ReadError> {
        user.map(|user| Self::find(reader, user)).transpose()
    }
}

/// Returns true if an account belongs to a person who can receive alerts.
pub(crate) const fn is_active_account(account: &Account) -> bool {
    !account.deactivated && !account.locked && !account.guest && account.appservice.is_none()
}

/// Like [`is_active_account`], by user id.
pub fn is_active(reader: &Reader<'_>, user: &str) -> Result<bool, ReadError> {
    Ok(reader.account(user)?.is_some_and(|account| is_active_account(&account)))
}

/// Returns true if a person has an active account here or at another site.
pub fn is_colleague(reader: &Reader<'_>, user: &str) -> Result<bool, ReadError> {
    Ok(is_active(reader, user)? || (reader.site_person(user)?.is_some() && reader.feature_level()? >= SIXTH))
}

/// Returns true if a user has joined a room.
pub fn is_member(reader: &Reader<'_>, room: &str, user: &str) -> Result<bool, ReadError> {
    let Some(room) = reader.room(room)? else { return Ok(false) };
    Ok(reader.member(room.nid, user)?.is_some_and(|member| member.membership == Membership::Join))
}

/// Returns a text of a profile as one short line.
pub fn profile_text(reader: &Reader<'_>, user: &str, key: &str) -> Result<Option<String>, ReadError> {
    let text: Option<String> =
        reader.profile_field(user, key)?.and_then(|value| serde_json::from_str(value.get()).ok());
    Ok(text.map(|text| line(&text)).filter(|text| !text.is_empty()))
}

fn line(text: &str) -> String {
    text.trim().chars().filter(|c| !c.is_control()).take(FIELD_CHARS_MAX).collect()
}

/// Returns the address at which a channel reaches a person.
pub fn address(
    reader: &Reader<'_>,
    settings: &Settings,
    user: &str,
    channel: Channel,
) -> Result<Option<String>, ReadError> {
    Ok(addresses(reader, settings, user, channel)?.into_iter().next())
}

/// Returns all addresses of a person or place, in the order in which they are tried.
pub(crate) fn addresses(
    reader: &Reader<'_>,
    settings: &Settings,
    user: &str,
    channel: Channel,
) -> Result<Vec<String>, ReadError> {
    let exists = is_place(user) || is_active(reader, user)? || settings.copies.person(user).is_some();
    Ok(if exists {
        addresses_or_cause(reader, settings, user, channel)?.unwrap_or_default()
    } else {
        Vec::new()
    })
}

/// Returns the addresses of a place or an active account, or why there is none.
pub(crate) fn addresses_or_cause(
    reader: &Reader<'_>,
    settings: &Settings,
    user: &str,
    channel: Channel,
) -> Result<Result<Vec<String>, Cause>, ReadError> {
    if let Some(person) = settings.copies.person(user) {
        return Ok(copied_addresses(settings, &person, channel));
    }
    let written = match channel {
        Channel::Chat => return Ok(Ok(vec![user.to_owned()])),
        Channel::Email => Vec::from_iter(profile_text(reader, user, EMAIL)?),
        Channel::Sms => numbers(reader, user)?.collect(),
        Channel::Voice => phones(reader, user)?,
    };
    Ok(usable_addresses(settings, channel, written))
}

/// Returns the addresses of a person of another site, from its copy. That site's extensions do not ring from here.
pub(crate) fn copied_addresses(
    settings: &Settings,
    person: &CopiedPerson,
    channel: Channel,
) -> Result<Vec<String>, Cause> {
    let written = match channel {
        Channel::Chat => return Err(Cause::NoDevice),
        Channel::Email => Vec::from_iter(person.email.clone()),
        Channel::Sms | Channel::Voice => person.mobile.iter().chain(&person.phone).cloned().collect(),
    };

    let mut addresses = usable_addresses(settings, channel, written)?;
    addresses.retain(|address| channel != Channel::Voice || address.starts_with('+'));
    if addresses.is_empty() { Err(Cause::UnusableAddress) } else { Ok(addresses) }
}

fn usable_addresses(
    settings: &Settings,
    channel: Channel,
    written: Vec<String>,
) -> Result<Vec<String>, Cause> {
    let mut usable = Vec::new();
    let mut cause = Cause::NoAddress;
    for text in written {
        let address = match channel {
            Channel::Email => is_email_address(&text).then_some(text).ok_or(Cause::UnusableAddress),
            _ => allowed_number(settings, channel, &text),
        };
        match address {
            Ok(address) if usable.contains(&address) => {}
            Ok(address) => usable.push(address),
            Err(why) => cause = why,
        }
    }
    if usable.is_empty() { Err(cause) } else { Ok(usable) }
}

/// Returns the phones of a person or place as they are written. The extension comes first, because it still rings when the lines
/// to the outside are gone.
pub(crate) fn phones(reader: &Reader<'_>, user: &str) -> Result<Vec<String>, ReadError> {
    if let Some(id) = user.strip_prefix(PLACE_PREFIX) {
        let place = reader.place(id)?.filter(|stored| !stored.is_deleted);
        return Ok(Vec::from_iter(place.and_then(|stored| stored.place.number)));
    }
    Ok(profile_text(reader, user, EXTENSION)?.into_iter().chain(numbers(reader, user)?).collect())
}

fn is_email_address(text: &str) -> bool {
    text.split_once('@')
        .is_some_and(|(name, host)| !name.is_empty() && !host.is_empty() && !host.contains([' ', '@']))
}

/// Returns the phone numbers of a person as they are written, the preferred one first.
pub(crate) fn numbers(
    reader: &Reader<'_>,
    user: &str,
) -> Result<impl Iterator<Item = String> + use<>, ReadError> {
    Ok([reader.alert_contact(user)?.mobile, profile_text(reader, user, PHONE)?].into_iter().flatten())
}

/// Returns an extension or a number in international format, if the channel may use it.
pub(crate) fn allowed_number(settings: &Settings, channel: Channel, text: &str) -> Result<String, Cause> {
    let number = parse_number(text, settings.country_code()).map_err(|_| Cause::UnusableAddress)?;
    let is_allowed = match channel {
        Channel::Voice => settings.voice.systems.iter().any(|system| system.allows(&number)),
        _ if !number.starts_with('+') => return Err(Cause::UnusableAddress),
        _ => settings.allows_sms(&number),
    };
    is_allowed.then_some(number).ok_or(Cause::NumberNotAllowed)
}
