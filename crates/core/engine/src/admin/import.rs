//! Importing people from a list. A repetition changes nothing, so that an interrupted import can be started again.

use alphorn_model::{
    Aggregate, ErrorCode, Fact, OwnedUserId, RawJson, Refusal,
    fact::{AccountFact, AuditAction},
    work_profile::{DEPARTMENT, EMAIL, PRIVATE_MOBILE},
};
use alphorn_store::Reader;

use super::Admin;
use crate::ReadError;

/// The fields by which later imports recognise a person and a change of department.
const IDENTITY_FIELDS: [&str; 3] = ["displayname", EMAIL, DEPARTMENT];

/// A person of an imported list.
#[derive(Debug, Clone, Default)]
pub struct ImportedPerson {
    /// Profile fields with their values, such as `displayname`. Other fields of the profile remain.
    pub fields: Vec<(&'static str, String)>,
}

/// What an import changes for a person.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ImportEffect {
    /// The account is created, without a password.
    Created,
    /// These profile fields change; none if the account is as in the list.
    Changed(Vec<&'static str>),
}

impl ImportedPerson {
    /// Returns what the import changes for a person, without changing it.
    ///
    /// # Errors
    /// `M_USER_DEACTIVATED` if the username belonged to somebody who left, or `M_EXCLUSIVE` for accounts of guests and
    /// application services.
    pub fn preview(&self, reader: &Reader<'_>, user: &str) -> Result<ImportEffect, ReadError> {
        let Some(account) = reader.account(user)? else { return Ok(ImportEffect::Created) };
        if account.deactivated {
            let message = "this username belonged to somebody who left";
            return Err(Refusal::new(ErrorCode::UserDeactivated, message).into());
        }
        if account.guest || account.appservice.is_some() {
            return Err(
                Refusal::new(ErrorCode::Exclusive, "this account belongs to a guest or a service").into()
            );
        }
        let mut changed = Vec::new();
        for (key, value) in &self.fields {
            if *key == PRIVATE_MOBILE {
                changed.extend((reader.imported_field(user, key)?.as_ref() != Some(value)).then_some(*key));
                continue;
            }
            let stored = reader.profile_field(user, key)?;
            let stored: Option<String> = stored.and_then(|stored| serde_json::from_str(stored.get()).ok());
            let is_outdated =
                IDENTITY_FIELDS.contains(key) && reader.imported_field(user, key)?.as_ref() != Some(value);
            if is_outdated || stored.as_ref() != Some(value) {
                changed.push(*key);
            }
        }
        Ok(ImportEffect::Changed(changed))
    }

    fn facts(&self, effect: &ImportEffect) -> Result<Vec<Fact>, Refusal> {
        let is_new = *effect == ImportEffect::Created;
        let registered =
            AccountFact::Registered { password_hash: None, admin: false, guest: false, appservice: None };
        let mut facts = Vec::from_iter(is_new.then_some(Fact::Account(registered)));
        for (key, value) in &self.fields {
            if is_new || matches!(effect, ImportEffect::Changed(keys) if keys.contains(key)) {
                if IDENTITY_FIELDS.contains(key) || *key == PRIVATE_MOBILE {
                    facts.push(Fact::Account(AccountFact::FieldImported {
                        key: (*key).to_owned(),
                        value: value.clone(),
                    }));
                }
                if *key != PRIVATE_MOBILE {
                    let value = Some(RawJson::of(value).map_err(|error| Refusal::caused_by(&error))?);
                    facts.push(Fact::Account(AccountFact::ProfileChanged { key: (*key).to_owned(), value }));
                }
            }
        }
        Ok(facts)
    }
}

impl Admin {
    /// Creates the account of a person, or updates the profile.
    ///
    /// # Errors
    /// Those of [`ImportedPerson::preview`], or that nothing can be written now.
    pub async fn import_person(
        &self,
        user: &OwnedUserId,
        person: ImportedPerson,
    ) -> Result<ImportEffect, Refusal> {
        let name = user.to_string();
        let action: AuditAction = self.action("people.import").on_target(user.as_str());
        self.execute(Aggregate::User(name.clone()), action, move |reader| {
            let effect = person.preview(reader, &name)?;
            let mut facts = person.facts(&effect)?;
            // The previous address may belong to somebody else, who has received the invitation.
            let changes_email = matches!(&effect, ImportEffect::Changed(keys) if keys.contains(&EMAIL));
            if changes_email
                && reader.imported_field(&name, EMAIL)?.is_some()
                && reader.invitation(&name)?.is_some()
            {
                facts.push(Fact::Account(AccountFact::InvitationEnded {}));
            }
            Ok((facts, effect))
        })
        .await
    }
}
