//! A person of an imported list, and the username of that person.

use alphorn_engine::ReadError;
use alphorn_model::phone::{self, PhoneError};
use alphorn_model::{OwnedUserId, UserId, text::fold, work_profile::EMAIL};
use alphorn_store::{Account, Reader};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The maximum length of a display name in characters.
const NAME_CHARS_MAX: usize = 256;

/// The maximum length of other fields in bytes.
const FIELD_BYTES_MAX: usize = 255;

/// The maximum number of groups of one person in the list.
const GROUPS_MAX: usize = 20;

/// Usernames with a number that are tried if others have the suggested one.
const USERNAMES_TRIED_MAX: usize = 200;

/// A person of a list. Empty fields do not change an existing person.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ImportRow {
    /// The username.
    pub(super) username: String,
    /// Whether the username is only a suggestion. If the account belongs to the same person (the e-mail address is the same,
    /// or the display name if one of them has no address), it is updated. If it belongs to somebody else, the server appends
    /// a number.
    #[serde(default)]
    suggested: bool,
    /// Whether a matching account is used even if no import has created it: see the problem `unconfirmed_account`.
    #[serde(default)]
    confirmed: bool,
    /// How many suitable usernames to skip, because other people of the list with the same suggestion have them.
    #[serde(default)]
    pub(super) skip: usize,
    /// The display name.
    pub(super) display_name: String,
    /// The department.
    #[serde(default)]
    pub(super) department: Option<String>,
    /// The role.
    #[serde(default)]
    pub(super) role: Option<String>,
    /// The place of work.
    #[serde(default)]
    pub(super) site: Option<String>,
    /// The phone number.
    #[serde(default)]
    pub(super) phone: Option<String>,
    /// The mobile number for alerts, which colleagues do not see. It does not replace one that the person has entered.
    #[serde(default)]
    pub(super) private_mobile: Option<String>,
    /// The extension on the phone system.
    #[serde(default)]
    pub(super) extension: Option<String>,
    /// The e-mail address.
    #[serde(default)]
    pub(super) email: Option<String>,
    /// The language of alerts, as a tag such as `fr` or `de-CH`.
    #[serde(default)]
    pub(super) language: Option<String>,
    /// The names of groups to which the person is added. Missing groups are created. If the department changes and is one of
    /// these groups, the person leaves the group with the name of the former department.
    #[serde(default)]
    pub(super) groups: Vec<String>,
}

/// Why a person cannot be imported.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
pub(super) enum ImportProblem {
    /// The display name is missing or too long.
    InvalidName,
    /// The username contains other characters than `a-z`, digits and `._=-/+`.
    InvalidUsername,
    /// The username is reserved, or belongs to a guest or an application service.
    ReservedUsername,
    /// The username belongs to somebody else.
    UsernameTaken,
    /// The username belonged to somebody who left, and cannot be used again.
    FormerPerson,
    /// An account has this name or e-mail address, but its user could have entered them. Repeat with `confirmed` if it
    /// belongs to this person.
    UnconfirmedAccount,
    /// The phone number cannot be dialled.
    InvalidPhone,
    /// A spreadsheet has rounded the phone number.
    RoundedPhone,
    /// The phone number starts neither with a country code nor with 0, and cannot be completed.
    PhoneWithoutCountry,
    /// The e-mail address is not valid.
    InvalidEmail,
    /// A field is too long.
    FieldTooLong,
    /// A group has an invalid name, or there are more than 20.
    InvalidGroup,
}

impl ImportRow {
    /// Checks everything that does not depend on existing accounts, and repairs the phone number.
    pub(super) fn check(&mut self, country_code: Option<u16>) -> Result<(), ImportProblem> {
        let is_printable = |text: &str| !text.chars().any(char::is_control);
        let name = self.display_name.trim();
        if name.is_empty() || name.chars().count() > NAME_CHARS_MAX || !is_printable(name) {
            return Err(ImportProblem::InvalidName);
        }
        let given = |field: &Option<String>| field.as_deref().map(str::trim).unwrap_or_default().to_owned();
        let (phone, email) = (given(&self.phone), given(&self.email));
        for field in [
            &given(&self.department),
            &given(&self.role),
            &given(&self.site),
            &given(&self.language),
            &phone,
            &given(&self.private_mobile),
            &given(&self.extension),
            &email,
        ] {
            if field.len() > FIELD_BYTES_MAX || !is_printable(field) {
                return Err(ImportProblem::FieldTooLong);
            }
        }
        let repair = |text: &str| match phone::for_profile(text, country_code) {
            // Lists have dashes for "none".
            _ if !text.contains(char::is_alphanumeric) => Ok(None),
            Ok(number) => Ok(Some(number)),
            Err(PhoneError::Rounded) => Err(ImportProblem::RoundedPhone),
            Err(PhoneError::NoCountry) => Err(ImportProblem::PhoneWithoutCountry),
            Err(_) => Err(ImportProblem::InvalidPhone),
        };
        (self.phone, self.extension) = (repair(&phone)?, repair(&given(&self.extension))?);
        let private = repair(&given(&self.private_mobile))?;
        self.private_mobile = private.map(|number| phone::parse(&number, country_code).unwrap_or(number));
        let parts = email.split_once('@');
        let is_address =
            parts.is_some_and(|(name, host)| !name.is_empty() && !host.is_empty() && !host.contains('@'));
        if !email.is_empty() && (!is_address || email.contains(char::is_whitespace)) {
            return Err(ImportProblem::InvalidEmail);
        }
        let is_group = |name: &String| name.trim().len() <= FIELD_BYTES_MAX && is_printable(name.trim());
        if self.groups.len() > GROUPS_MAX || !self.groups.iter().all(is_group) {
            return Err(ImportProblem::InvalidGroup);
        }
        Ok(())
    }
}

/// Whether an existing account belongs to a person of the list.
enum Ownership {
    SamePerson,
    OtherPerson,
    /// Only the administrator can decide.
    Uncertain(ImportProblem),
}

/// The username of a person: the given one, or the first suitable one that starts with the suggestion.
pub(super) fn resolve_username(
    reader: &Reader<'_>,
    suggested: &OwnedUserId,
    row: &ImportRow,
) -> Result<Result<OwnedUserId, ImportProblem>, ReadError> {
    if !row.suggested {
        return Ok(Ok(suggested.clone()));
    }
    let (mut skip, mut doubt) = (row.skip, None);
    for number in 1..=USERNAMES_TRIED_MAX {
        let number = if number == 1 { String::new() } else { number.to_string() };
        let id = format!("@{}{number}:{}", suggested.localpart(), suggested.server_name());
        let Ok(user) = UserId::parse(id) else { break };
        let account = reader.account(user.as_str())?;
        match account.map(|account| ownership(reader, &account, row)).transpose()? {
            Some(Ownership::OtherPerson) => {}
            // An account with a higher number may be known to be this person's.
            Some(Ownership::Uncertain(problem)) => doubt = doubt.or(Some(problem)),
            None if doubt.is_some() => break,
            None | Some(Ownership::SamePerson) if skip > 0 => skip -= 1,
            None | Some(Ownership::SamePerson) => return Ok(Ok(user)),
        }
    }
    Ok(Err(doubt.unwrap_or(ImportProblem::UsernameTaken)))
}

fn ownership(reader: &Reader<'_>, account: &Account, row: &ImportRow) -> Result<Ownership, ReadError> {
    let is_imported = reader.imported_field(&account.user, "displayname")?.is_some();
    if account.deactivated && !is_imported {
        return Ok(Ownership::Uncertain(ImportProblem::FormerPerson));
    }
    let field = |key: &str| match is_imported {
        true => Ok(reader.imported_field(&account.user, key)?),
        false => profile_text(reader, &account.user, key),
    };
    let email = row.email.as_deref().map(str::trim).filter(|email| !email.is_empty());
    let matches = match (field(EMAIL)?.filter(|email| !email.is_empty()), email) {
        (Some(stored), Some(email)) => stored.eq_ignore_ascii_case(email),
        _ => field("displayname")?.is_some_and(|name| fold(name.trim()) == fold(row.display_name.trim())),
    };
    // Anybody with a registration token can create an account with a colleague's name.
    let is_trusted = is_imported || account.admin || row.confirmed;
    Ok(match (matches, is_trusted) {
        (false, _) => Ownership::OtherPerson,
        (true, true) => Ownership::SamePerson,
        (true, false) => Ownership::Uncertain(ImportProblem::UnconfirmedAccount),
    })
}

/// Returns a profile field, if it is a text.
pub(super) fn profile_text(reader: &Reader<'_>, user: &str, key: &str) -> Result<Option<String>, ReadError> {
    Ok(reader.profile_field(user, key)?.and_then(|value| serde_json::from_str(value.get()).ok()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(change: impl FnOnce(&mut ImportRow)) -> Result<(), ImportProblem> {
        let mut row: ImportRow =
            serde_json::from_str(r#"{"username": "anna", "display_name": "Anna Meier"}"#).unwrap();
        change(&mut row);
        row.check(None)
    }

    #[test]
    fn invalid_fields_are_found() {
        let text = |text: &str| Some(text.to_owned());
        assert_eq!(row(|_| {}), Ok(()));
        assert_eq!(row(|row| row.phone = text("+41 44 555 01 02")), Ok(()));
        assert_eq!(row(|row| row.email = text(" anna@example.org ")), Ok(()));
        assert_eq!(row(|row| row.display_name = " ".to_owned()), Err(ImportProblem::InvalidName));
        assert_eq!(row(|row| row.phone = text("ask Anna")), Err(ImportProblem::InvalidPhone));
        for email in ["anna", "anna@", "@example.org", "a nna@example.org", "a@b@c"] {
            assert_eq!(row(|row| row.email = text(email)), Err(ImportProblem::InvalidEmail), "{email}");
        }
        assert_eq!(row(|row| row.role = text(&"x".repeat(256))), Err(ImportProblem::FieldTooLong));
        assert_eq!(row(|row| row.groups = vec!["x".repeat(256)]), Err(ImportProblem::InvalidGroup));
    }
}
