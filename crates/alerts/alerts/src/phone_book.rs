//! Whose phone a number is. An address is not a person: the phone of a ward stands in many profiles.

use std::collections::{BTreeSet, HashMap};

use alphorn_alert_channels::phone_numbers::parse_number;
use alphorn_alert_tables::prelude::*;
use alphorn_engine::ReadError;
use alphorn_model::{
    place::PLACE_PREFIX,
    work_profile::{EXTENSION, PHONE},
};
use alphorn_store::Reader;

use crate::people::Person;

/// The people and places of each number.
#[derive(Default)]
pub(crate) struct PhoneBook(HashMap<String, BTreeSet<String>>);

/// Who can be at a phone.
pub(crate) enum Listeners {
    /// Its only owner.
    Owner(String),
    /// Several people. These are the recipients among them.
    Shared(Vec<Person>),
}

impl PhoneBook {
    /// Reads all numbers, because people write them in too many ways for an index.
    pub(crate) fn read(reader: &Reader<'_>, country_code: Option<u16>) -> Result<Self, ReadError> {
        let sql = "SELECT user, CAST(value ->> '$' AS TEXT) FROM accounts CROSS JOIN profiles USING (user) \
                   WHERE key IN (?1, ?2) AND deactivated = 0 \
                   UNION ALL SELECT user, contact ->> 'mobile' FROM alert_contacts";
        let people: Vec<(String, Option<String>)> =
            reader.all(sql, (EXTENSION, PHONE), |row| row.try_into())?;
        let places = reader
            .places()?
            .into_iter()
            .map(|stored| (format!("{PLACE_PREFIX}{}", stored.id), stored.place.number));

        let mut book = Self::default();
        for (owner, written) in people.into_iter().chain(places) {
            if let Some(number) = written.and_then(|text| parse_number(text.trim(), country_code).ok()) {
                book.0.entry(number).or_default().insert(owner);
            }
        }
        Ok(book)
    }

    /// Returns the people who have a number, and then the places.
    pub(crate) fn owners(&self, number: &str) -> Vec<String> {
        self.0.get(number).into_iter().flatten().cloned().collect()
    }
}

impl Listeners {
    /// Returns who can answer an alert at a phone of `user`, which has these owners.
    pub(crate) fn read(
        reader: &Reader<'_>,
        alert: &str,
        user: &str,
        owners: &[String],
    ) -> Result<Self, ReadError> {
        if owners.iter().all(|owner| owner == user) {
            return Ok(Self::Owner(user.to_owned()));
        }

        let mut recipients = Vec::new();
        for owner in owners {
            if owner == user || reader.recipient(alert, owner)?.is_some() {
                recipients.push(Person::find(reader, owner)?);
            }
        }
        Ok(Self::Shared(recipients))
    }
}
