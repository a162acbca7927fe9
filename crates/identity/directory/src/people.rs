//! Changes an account to match its entry in a directory, in one record.

use alphorn_engine::ReadError;
use alphorn_model::{
    Aggregate, Fact, RawJson, Refusal,
    fact::{AccountFact, IdentityFact, ProvisioningFact},
    feature_level::SIXTH,
    phone,
    provisioning::{DirectoryPerson, DirectorySource, EntryKind, PersonStatus},
    work_profile::{DEPARTMENT, EMAIL, EXTENSION, PHONE, PRIVATE_MOBILE, ROLE, SITE},
};
use alphorn_store::{Account, LinkedPerson, Reader};

use crate::queries::Queries as _;
use crate::{
    assignments,
    placement::place,
    report::{Problem, ProblemKind},
    service::{Directory, action, audit},
};

/// Most people of one directory.
pub(crate) const PEOPLE_MAX: usize = 100_000;

pub(crate) const DISPLAY_NAME: &str = "displayname";

/// The fields that a directory provides. All but the last belong to the profile.
pub(crate) const FIELDS: [&str; 8] =
    [DISPLAY_NAME, EMAIL, PHONE, DEPARTMENT, ROLE, SITE, EXTENSION, PRIVATE_MOBILE];

/// A change of an entry.
#[derive(Debug, Clone)]
pub(crate) struct Update {
    pub(crate) entry: DirectoryPerson,
    /// The stored entry on which the change is based.
    pub(crate) previous: Option<DirectoryPerson>,
}

/// The result of a change.
#[derive(Debug)]
pub(crate) enum Outcome {
    /// The account matches the entry, except for this problem.
    Done(Option<Problem>),
    /// Nothing was changed.
    Refusal(Problem),
    /// Nothing was changed, because somebody else has changed the entry or taken the username.
    Conflict,
}

impl Directory {
    /// Creates or changes the account of an entry. The caller checks the limit of locks.
    pub(crate) async fn save_person(&self, update: Update) -> Result<Outcome, Refusal> {
        let (app, entry) = (self.app.clone(), update.entry.clone());
        let read = self
            .engine()
            .read(move |reader| Ok((place(&app, reader, &entry)?, former_owner(reader, &entry)?)));
        let (user, former_owner) = match read.await? {
            (Ok(user), former_owner) => (user, former_owner),
            (Err(problem), _) => return Ok(Outcome::Refusal(problem)),
        };
        if let Some((owner, unlinked)) = former_owner.filter(|(owner, _)| *owner != user) {
            self.engine().append_facts(Aggregate::User(owner), vec![unlinked]).await?;
        }
        let (app, id, name) = (self.app.clone(), user.clone(), update.entry.name.clone());
        let (is_leaver, previous) = (update.entry.status != PersonStatus::Active, update.previous.clone());
        let decision = self.engine().decide(Aggregate::User(user.clone()), move |reader| {
            let stored = reader.linked_person_by_subject(update.entry.source, &update.entry.subject)?;
            if stored.map(|stored| stored.entry) != update.previous
                || place(&app, reader, &update.entry)?.as_ref() != Ok(&id)
            {
                return Ok((Vec::new(), (Outcome::Conflict, false)));
            }
            let was_admin = reader.account(&id)?.is_some_and(|account| account.admin);
            let (facts, outcome) = decide(reader, &id, update.entry.clone(), app.country_code())?;
            Ok((facts, (outcome, was_admin)))
        });
        let (outcome, was_admin) = decision.await?;
        if is_leaver && was_admin && self.restore_last_admin(user.clone(), previous).await? {
            return Ok(Outcome::Refusal(Problem::new(ProblemKind::LastAdministrator, &name).with(&user)));
        }
        Ok(outcome)
    }

    /// Undoes the lock of an administrator if another one was locked at the same time, and none is left.
    async fn restore_last_admin(
        &self,
        user: String,
        previous: Option<DirectoryPerson>,
    ) -> Result<bool, Refusal> {
        let decision = self.engine().decide(Aggregate::User(user.clone()), move |reader| {
            if reader.has_admin()? {
                return Ok((Vec::new(), false));
            }
            let mut facts = vec![
                Fact::Account(AccountFact::LockChanged { locked: false }),
                Fact::Account(AccountFact::AdminChanged { admin: true }),
                audit(action("people.lock", &user).with("locked", false)),
                audit(action("people.admin", &user).with("admin", true)),
            ];
            facts.extend(previous.clone().map(|entry| person_changed(entry, false)));
            Ok((facts, true))
        });
        decision.await
    }
}

fn person_changed(entry: DirectoryPerson, holds_lock: bool) -> Fact {
    Fact::Provisioning(ProvisioningFact::PersonChanged { person: Box::new(entry), holds_lock })
}

/// The issuer and subject of an entry at the OpenID provider.
fn openid(entry: &DirectoryPerson) -> Option<(String, String)> {
    entry.issuer.clone().zip(entry.external_id.clone())
}

/// Returns the user who has left and still has the OpenID identity of an entry, with the fact that unlinks it. Leavers
/// keep their identity until somebody else needs it, so that a sign-in at the provider creates no new account for them.
fn former_owner(reader: &Reader<'_>, entry: &DirectoryPerson) -> Result<Option<(String, Fact)>, ReadError> {
    let Some((issuer, subject)) = openid(entry).filter(|_| entry.status != PersonStatus::Gone) else {
        return Ok(None);
    };
    let Some(owner) = reader.identity_owner(&issuer, &subject)? else { return Ok(None) };
    let has_left =
        reader.linked_person(&owner)?.is_some_and(|owner| owner.entry.status == PersonStatus::Gone);
    Ok(has_left.then_some((owner, Fact::Identity(IdentityFact::Unlinked { issuer, subject }))))
}

fn decide(
    reader: &Reader<'_>,
    user: &str,
    mut entry: DirectoryPerson,
    country_code: Option<u16>,
) -> Result<(Vec<Fact>, Outcome), ReadError> {
    let (account, old) = (reader.account(user)?, reader.linked_person(user)?);
    let (is_admin, is_locked) =
        account.as_ref().map_or((false, false), |account| (account.admin, account.locked));
    let is_active = entry.status == PersonStatus::Active;
    if !is_active && is_admin && !reader.has_other_admin(user)? {
        let problem = Problem::new(ProblemKind::LastAdministrator, &entry.name).with(user);
        return Ok((Vec::new(), Outcome::Refusal(problem)));
    }
    let mut facts = Vec::new();
    let same =
        old.as_ref().filter(|old| (old.entry.source, &old.entry.subject) == (entry.source, &entry.subject));
    if let Some(same) = same
        && entry.source == DirectorySource::Scim
        && replaces_identity(reader, user, &same.entry, &entry)?
    {
        let problem = Problem::new(ProblemKind::IdentityChanged, &entry.name).with(user);
        return Ok((Vec::new(), Outcome::Refusal(problem)));
    }
    if same.is_none() {
        facts.extend(link_facts(reader, user, account.as_ref(), old.as_ref(), &entry)?);
    }
    let problem =
        change_openid(reader, user, (old.as_ref(), is_admin && same.is_some()), &mut entry, &mut facts)?;
    let profile = profile_facts(reader, user, same.map(|same| &same.entry), &entry, country_code)?;
    let problem = problem.or_else(|| phone_problem(&entry, country_code));
    if same.is_some() && !profile.is_empty() {
        facts.push(audit(action("people.import", user)));
    }
    facts.extend(profile);
    let had_lock = old.as_ref().is_some_and(|old| old.holds_lock);
    if !is_active && is_admin {
        // Administrators cannot be locked.
        facts.extend(second_password_removal(reader, user)?);
        facts.push(Fact::Account(AccountFact::AdminChanged { admin: false }));
        facts.push(audit(action("people.admin", user).with("admin", false)));
    }
    if (!is_active && !is_locked) || (is_active && is_locked && had_lock) {
        facts.push(Fact::Account(AccountFact::LockChanged { locked: !is_active }));
        facts.push(audit(action("people.lock", user).with("locked", !is_active)));
    }
    if !facts.is_empty() || same.is_none_or(|same| same.entry != entry) {
        facts.push(person_changed(entry, !is_active && (had_lock || !is_locked)));
    }
    Ok((facts, Outcome::Done(problem)))
}

/// Returns true if a change would let somebody else sign in as a person who has an identity at the provider. That
/// includes removing the identity, after which any other could be linked.
fn replaces_identity(
    reader: &Reader<'_>,
    user: &str,
    old: &DirectoryPerson,
    new: &DirectoryPerson,
) -> Result<bool, ReadError> {
    let identities = reader.identities(user)?;
    let has = |(issuer, subject): &(String, String)| {
        identities.iter().any(|identity| (&identity.issuer, &identity.subject) == (issuer, subject))
    };
    Ok(match openid(new) {
        Some(wanted) if has(&wanted) || openid(old).as_ref() == Some(&wanted) => false,
        Some((issuer, _)) => identities.iter().any(|identity| identity.issuer == issuer),
        None => new.external_id.is_none() && openid(old).as_ref().is_some_and(has),
    })
}

/// The facts that create an account for an entry, or link an existing one to it.
fn link_facts(
    reader: &Reader<'_>,
    user: &str,
    account: Option<&Account>,
    old: Option<&LinkedPerson>,
    entry: &DirectoryPerson,
) -> Result<Vec<Fact>, ReadError> {
    let mut facts = Vec::new();
    match account {
        None => {
            let registered =
                AccountFact::Registered { password_hash: None, admin: false, guest: false, appservice: None };
            facts.extend([Fact::Account(registered), profile_changed(DISPLAY_NAME, Some(&entry.name))?]);
        }
        // Administrators keep their password, for the time when the directory fails.
        Some(account) if entry.source == DirectorySource::Ldap && !account.admin => {
            facts.push(Fact::Account(AccountFact::PasswordChanged { password_hash: None }));
        }
        Some(_) => {}
    }
    if let Some(LinkedPerson { entry: old, .. }) = old {
        let (issuer, subject) = (old.source.as_str().to_owned(), old.subject.clone());
        facts.push(Fact::Identity(IdentityFact::Unlinked { issuer, subject }));
    }
    let (issuer, subject) = (entry.source.as_str().to_owned(), entry.subject.clone());
    facts.push(Fact::Identity(IdentityFact::Linked { issuer, subject }));
    if let Some(assignment) = reader.assignment(entry.source, EntryKind::Person, &entry.name)? {
        facts.push(assignments::removal(assignment));
    }
    let name = if account.is_some() { "directory.link" } else { "people.add" };
    facts.push(audit(
        action(name, user).with("source", entry.source.as_str()).with("subject", entry.subject.as_str()),
    ));
    Ok(facts)
}

/// Links the identity at the OpenID provider. If that is not possible, the rest of the change still applies. An account
/// that `is_protected` gets no new identity, with which somebody else could sign in.
fn change_openid(
    reader: &Reader<'_>,
    user: &str,
    (old, is_protected): (Option<&LinkedPerson>, bool),
    entry: &mut DirectoryPerson,
    facts: &mut Vec<Fact>,
) -> Result<Option<Problem>, ReadError> {
    let (old, new) = (old.and_then(|old| openid(&old.entry)), openid(entry));
    let note = |name: &str, issuer: &str, subject: &str| {
        audit(action(name, user).with("issuer", issuer).with("subject", subject))
    };
    if let Some((issuer, subject)) = old.filter(|old| Some(old) != new.as_ref()) {
        facts.push(note("directory.unlink_identity", &issuer, &subject));
        facts.push(Fact::Identity(IdentityFact::Unlinked { issuer, subject }));
    }
    let Some((issuer, subject)) = new else { return Ok(None) };
    let problem = match reader.identity_owner(&issuer, &subject)? {
        None if is_protected => Problem::new(ProblemKind::AdministratorIdentity, &entry.name),
        Some(owner) if owner != user => Problem::new(ProblemKind::IdentityTaken, &entry.name).with(&owner),
        Some(_) => return Ok(None),
        None => {
            facts.push(note("directory.link_identity", &issuer, &subject));
            facts.push(Fact::Identity(IdentityFact::Linked { issuer, subject }));
            return Ok(None);
        }
    };
    entry.issuer = None;
    Ok(Some(problem))
}

/// The fact that removes the second password of somebody from LDAP, which the directory cannot revoke.
pub(crate) fn second_password_removal(reader: &Reader<'_>, user: &str) -> Result<Option<Fact>, ReadError> {
    let has_one = reader
        .account(user)?
        .is_some_and(|account| account.has_directory_password && account.password_hash.is_some());
    Ok(has_one.then_some(Fact::Account(AccountFact::PasswordChanged { password_hash: None })))
}

fn profile_changed(key: &str, value: Option<&String>) -> Result<Fact, Refusal> {
    let value = value.map(RawJson::of).transpose().map_err(|error| Refusal::caused_by(&error))?;
    Ok(Fact::Account(AccountFact::ProfileChanged { key: key.to_owned(), value }))
}

/// Reports a phone number that nobody can dial. It does not keep the person out.
pub(crate) fn phone_problem(entry: &DirectoryPerson, country_code: Option<u16>) -> Option<Problem> {
    let number = entry.fields.get(PHONE).filter(|_| entry.status == PersonStatus::Active)?;
    phone::for_profile(number, country_code)
        .err()
        .map(|_| Problem::new(ProblemKind::InvalidPhone, &entry.name))
}

/// Writes the fields that have changed in the directory. Other fields stay as the user has set them.
fn profile_facts(
    reader: &Reader<'_>,
    user: &str,
    old: Option<&DirectoryPerson>,
    entry: &DirectoryPerson,
    country_code: Option<u16>,
) -> Result<Vec<Fact>, ReadError> {
    let mut facts = Vec::new();
    for key in FIELDS {
        let value = entry.fields.get(key);
        if value == old.and_then(|old| old.fields.get(key)) || (key == DISPLAY_NAME && value.is_none()) {
            continue;
        }
        if key == PRIVATE_MOBILE {
            if reader.feature_level()? < SIXTH {
                let message = "private numbers need a finalised upgrade: see `alphorn upgrade status`";
                return Err(Refusal::new(alphorn_model::ErrorCode::UpgradeNotFinalised, message).into());
            }
            let number = value.map(|text| phone::parse(text, country_code).unwrap_or_else(|_| text.clone()));
            facts.push(Fact::Account(AccountFact::FieldImported {
                key: key.to_owned(),
                value: number.unwrap_or_default(),
            }));
            continue;
        }
        // A damaged number stays as it is, so that the pages of alerts can say what is wrong.
        let number =
            value.filter(|_| key == PHONE).and_then(|text| phone::for_profile(text, country_code).ok());
        facts.push(profile_changed(key, number.as_ref().or(value))?);
        // The previous address may belong to somebody else, who has received the invitation.
        if key == EMAIL && reader.invitation(user)?.is_some() {
            facts.push(Fact::Account(AccountFact::InvitationEnded {}));
        }
    }
    Ok(facts)
}
