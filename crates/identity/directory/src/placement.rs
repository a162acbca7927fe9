//! Which account an entry of a directory has. Names and e-mail addresses never lead to an existing account: only the
//! entry's permanent id, an identity at the OpenID provider, or an administrator's assignment does.

use alphorn_engine::ReadError;
use alphorn_http::{App, usernames};
use alphorn_model::{
    OwnedUserId,
    provisioning::{DirectoryPerson, DirectorySource, EntryKind, PersonStatus},
    text::fold,
};
use alphorn_store::{Account, Reader};

use crate::queries::Queries as _;
use crate::report::{Problem, ProblemKind};

/// Usernames with a number that are tried if other entries have the first one.
const USERNAMES_TRIED_MAX: usize = 200;

/// Longest username that is derived from a name.
const USERNAME_CHARS_MAX: usize = 64;

/// A user id, or why the entry gets none.
pub(crate) type Placement = Result<String, Problem>;

/// Returns true if an account can belong to an entry.
pub(crate) const fn is_person(account: &Account) -> bool {
    !account.deactivated && !account.guest && account.appservice.is_none()
}

/// Returns the id of a new account with this username, unless the username is invalid or reserved.
pub(crate) fn new_user_id(app: &App, username: &str) -> Option<OwnedUserId> {
    let user = usernames::parse_username(app, username).ok()?;
    let is_service = alphorn_model::alert::is_service(user.as_str(), user.as_str());
    (!is_service && !usernames::is_reserved(app, &user)).then_some(user)
}

/// Returns the user id for an entry. The account may not exist yet.
pub(crate) fn place(app: &App, reader: &Reader<'_>, entry: &DirectoryPerson) -> Result<Placement, ReadError> {
    let problem = |kind, existing: &str| Ok(Err(Problem::new(kind, &entry.name).with(existing)));
    let linked = reader.linked_person_by_subject(entry.source, &entry.subject)?;
    let is_renamed = linked.as_ref().is_none_or(|linked| linked.entry.name != entry.name);
    if entry.source == DirectorySource::Scim
        && is_renamed
        && let Some(other) = reader.linked_person_by_name(entry.source, &entry.name)?
        && other.entry.subject != entry.subject
    {
        return problem(ProblemKind::UsernameTaken, &other.user);
    }
    if let Some(linked) = &linked
        && reader.account(&linked.user)?.is_some_and(|account| !account.deactivated)
    {
        return Ok(Ok(linked.user.clone()));
    }
    if let Some(assignment) = reader.assignment(entry.source, EntryKind::Person, &entry.name)? {
        return match reader.account(&assignment.target)? {
            Some(account) if !is_person(&account) => problem(ProblemKind::Deactivated, &account.user),
            _ => Ok(Ok(assignment.target)),
        };
    }
    if let Some(linked) = linked {
        return problem(ProblemKind::Deactivated, &linked.user);
    }
    if let (Some(issuer), Some(id)) = (&entry.issuer, &entry.external_id)
        && let Some(owner) = reader.identity_owner(issuer, id)?
    {
        let Some(account) = reader.account(&owner)?.filter(is_person) else {
            return problem(ProblemKind::Deactivated, &owner);
        };
        // Otherwise SCIM could lock accounts without the limit, by creating disabled users for them.
        let can_link = entry.source == DirectorySource::Ldap || entry.status == PersonStatus::Active;
        match reader.linked_person(&owner)? {
            // The id of somebody who has left may have been given to somebody else.
            Some(other) if other.entry.status == PersonStatus::Gone => {}
            None if account.admin => return problem(ProblemKind::AdministratorIdentity, &owner),
            None if can_link => return Ok(Ok(owner)),
            _ => return problem(ProblemKind::IdentityTaken, &owner),
        }
    }
    place_by_name(app, reader, entry)
}

/// Finds a free username.
fn place_by_name(app: &App, reader: &Reader<'_>, entry: &DirectoryPerson) -> Result<Placement, ReadError> {
    let username = username(&entry.name);
    let problem = |kind| Problem::new(kind, &entry.name);
    for number in 1..=USERNAMES_TRIED_MAX {
        let candidate = if number == 1 { username.clone() } else { format!("{username}{number}") };
        let Some(user) = new_user_id(app, &candidate) else {
            return Ok(Err(problem(ProblemKind::InvalidName)));
        };
        if reader.account(user.as_str())?.is_none() {
            return Ok(Ok(user.to_string()));
        }
        // An account without an entry may belong to the same person. People from LDAP sign in with their username, and
        // would not know of a number.
        let is_other_person = entry.source == DirectorySource::Scim
            && reader.linked_person(user.as_str())?.is_some_and(|other| other.entry.source == entry.source);
        if !is_other_person {
            return Ok(Err(problem(ProblemKind::UsernameTaken).with(user.as_str())));
        }
    }
    Ok(Err(problem(ProblemKind::UsernameTaken)))
}

/// Derives a username from a name such as `Anna.Meier@example.org` or `EXAMPLE\anna`.
fn username(name: &str) -> String {
    let name = name.rsplit('\\').next().unwrap_or(name);
    let name = fold(name.split('@').next().unwrap_or(name).trim()).replace(' ', ".");
    let valid =
        name.chars().filter(|character| character.is_ascii_alphanumeric() || "._=-+".contains(*character));
    valid.skip_while(|character| !character.is_ascii_alphanumeric()).take(USERNAME_CHARS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::username;

    #[test]
    fn usernames_are_derived_from_names() {
        for (name, expected) in [
            ("Anna.Meier@example.org", "anna.meier"),
            ("EXAMPLE\\anna", "anna"),
            ("Zoé D'Amico", "zoe.damico"),
            ("_bridge", "bridge"),
            ("李", ""),
        ] {
            assert_eq!(username(name), expected);
        }
    }
}
