//! The codes of newcomers, and the numbers to which they are sent.

use alphorn_model::{
    TimestampMs,
    alert::Contact,
    entry::EntryCode,
    fact::AccountFact,
    feature_level::SIXTH,
    work_profile::{PHONE, PRIVATE_MOBILE},
};
use alphorn_store::{
    Reader, Result, Write,
    sql::{from_json, to_json},
};

use crate::setup::SetupQueries as _;

/// Queries about the entry of newcomers.
#[easy_ext::ext(EntryQueries)]
pub impl Reader<'_> {
    /// Returns the latest code of a person.
    fn entry_code(&self, user: &str) -> Result<Option<EntryCode>> {
        self.one("SELECT code FROM entry_codes WHERE user = ?1", [user], |row| from_json(row, 0))
    }

    /// Returns whose code has a hash.
    fn entry_code_owner(&self, hash: &str) -> Result<Option<String>> {
        self.one("SELECT user FROM entry_codes WHERE hash = ?1", [hash], |row| row.get(0))
    }

    /// Returns whose code has a hash with this beginning.
    fn entry_code_owner_by_start(&self, start: &str) -> Result<Option<String>> {
        // The tilde is sorted after all characters of a hash.
        let sql = "SELECT user FROM entry_codes WHERE hash BETWEEN ?1 AND ?2 LIMIT 1";
        self.one(sql, [start, &format!("{start}~")], |row| row.get(0))
    }

    /// Returns when one of a person's numbers was last written.
    fn number_changed_at(&self, user: &str) -> Result<Option<TimestampMs>> {
        self.one("SELECT changed_at FROM alert_numbers WHERE user = ?1", [user], |row| row.get(0))
    }
}

pub(crate) fn set_code(write: &Write<'_>, code: &EntryCode) -> Result<usize> {
    write.run(
        "INSERT OR REPLACE INTO entry_codes VALUES (?1, ?2, ?3)",
        (write.subject, &code.hash, to_json(code)?),
    )
}

pub(crate) fn apply_account(write: &Write<'_>, fact: &AccountFact) -> Result<()> {
    match fact {
        AccountFact::ProfileChanged { key, .. } if key == PHONE => note_change(write),
        AccountFact::FieldImported { key, value } if key == PRIVATE_MOBILE => import_number(write, value),
        _ => Ok(()),
    }
}

/// An upgrade does not read the earlier records again, so a rebuild must leave them out too.
pub(crate) fn note_change(write: &Write<'_>) -> Result<()> {
    if write.feature_level()? < SIXTH {
        return Ok(());
    }
    let sql = "INSERT INTO alert_numbers VALUES (?1, ?2, NULL) ON CONFLICT DO UPDATE SET changed_at = ?2";
    write.run(sql, (write.subject, write.time)).map(drop)
}

/// A number that the person has entered herself stays. An empty one removes what was imported.
fn import_number(write: &Write<'_>, number: &str) -> Result<()> {
    let reader = write.reader();
    let number = Some(number.to_owned()).filter(|number| !number.is_empty());
    let before =
        reader
            .one("SELECT imported FROM alert_numbers WHERE user = ?1", [write.subject], |row| row.get(0))?;
    write.run(
        "INSERT OR REPLACE INTO alert_numbers VALUES (?1, ?2, ?3)",
        (write.subject, write.time, &number),
    )?;

    let contact = reader.alert_contact(write.subject)?;
    if contact.mobile.is_none() || contact.mobile == before.flatten() {
        let contact = Contact { mobile: number, ..contact };
        write.run(
            "INSERT OR REPLACE INTO alert_contacts VALUES (?1, ?2)",
            (write.subject, to_json(&contact)?),
        )?;
    }
    Ok(())
}
