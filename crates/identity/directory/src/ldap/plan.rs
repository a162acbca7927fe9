//! Compares an LDAP directory with the accounts and groups. Nothing is changed here.

use std::collections::{BTreeMap, BTreeSet};

use alphorn_model::{
    Refusal,
    provisioning::{DirectoryPerson, DirectorySource::Ldap, PersonStatus},
};
use alphorn_store::{Account, LinkedGroup, LinkedPerson};
use sha2::{Digest as _, Sha256};

use super::{
    listing::{Listing, Statuses},
    members::LdapGroup,
};
use crate::queries::Queries as _;
use crate::{
    groups::{GROUPS_MAX, MEMBERS_MAX, place_group},
    people::Update,
    placement::place,
    removal_limit::{allows, window_ms},
    report::{ChangeKind, Problem, ProblemKind, Report, Stop},
    service::Directory,
};

/// People in one read of the store.
pub(super) const PEOPLE_PER_READ: usize = 1_000;

/// If all disabled people return at once, and they are at least this many, the run stops.
const RETURNS_MIN: usize = 3;

/// The accounts that have an entry in LDAP, by subject.
pub(super) type Accounts = BTreeMap<String, (LinkedPerson, Account)>;

/// The change of a group.
pub(super) struct GroupUpdate {
    /// `None` for a new group.
    pub(super) id: Option<String>,
    pub(super) subject: String,
    pub(super) name: String,
    /// The subjects of new members.
    pub(super) add: Vec<String>,
    /// The user ids of former members.
    pub(super) remove: Vec<String>,
}

/// What a run changes.
#[derive(Default)]
pub(super) struct Plan {
    pub(super) people: Vec<Update>,
    pub(super) groups: Vec<GroupUpdate>,
    /// Whether the run is above the limit, and was confirmed.
    pub(super) is_confirmed: bool,
    pub(super) report: Report,
    /// The subjects of people who are locked.
    locks: BTreeSet<String>,
    /// The subjects of people who are unlocked.
    unlocks: BTreeSet<String>,
    /// The subjects of other people who leave groups, with the ids of the groups.
    removals: BTreeMap<String, Vec<String>>,
    /// The subjects of active people who have or get an account, with their names.
    active: BTreeMap<String, String>,
}

pub(super) async fn read_accounts(directory: &Directory) -> Result<Accounts, Refusal> {
    let mut accounts = Accounts::new();
    loop {
        let after = accounts.last_key_value().map(|(subject, _)| subject.clone()).unwrap_or_default();
        let read = directory.engine().read(move |reader| {
            let mut page = Vec::new();
            for person in reader.linked_people_after(Ldap, &after, PEOPLE_PER_READ)? {
                let account = reader.account(&person.user)?.ok_or_else(|| Refusal::internal())?;
                page.push((person.entry.subject.clone(), (person, account)));
            }
            Ok(page)
        });
        let page = read.await?;
        if page.is_empty() {
            return Ok(accounts);
        }
        accounts.extend(page);
    }
}

fn is_active((person, _): &(LinkedPerson, Account)) -> bool {
    person.entry.status == PersonStatus::Active
}

/// Returns true if the directory lists none of the active people. That is a mistake, however few they are.
fn lists_nobody(accounts: &Accounts, is_listed: impl Fn(&String) -> bool) -> bool {
    let mut active = accounts.iter().filter(|(_, account)| is_active(account)).peekable();
    active.peek().is_some() && !active.any(|(subject, _)| is_listed(subject))
}

/// Returns the leavers who can be locked without a confirmation. If too many people are missing, those who were disabled
/// are still locked. `since`: when the directory was asked.
pub(super) async fn plan_leavers(
    directory: &Directory,
    accounts: &Accounts,
    statuses: &Statuses,
    since: u64,
) -> Result<Vec<Update>, Refusal> {
    let mut leavers = Vec::new();
    for (subject, (person, _)) in accounts.iter().filter(|(_, account)| is_active(account)) {
        let status = statuses.get(subject).copied().unwrap_or(PersonStatus::Gone);
        if status != PersonStatus::Active && person.changed_at < since {
            let entry = DirectoryPerson { status, ..person.entry.clone() };
            leavers.push(Update { entry, previous: Some(person.entry.clone()) });
        }
    }
    if leavers.is_empty() || lists_nobody(accounts, |subject| statuses.contains_key(subject)) {
        return Ok(Vec::new());
    }
    let read = directory.engine().read(move |reader| {
        if !allows(reader, Ldap, (leavers.len(), 0), since)? {
            leavers.retain(|leaver| leaver.entry.status == PersonStatus::Disabled);
        }
        Ok(if allows(reader, Ldap, (leavers.len(), 0), since)? { leavers } else { Vec::new() })
    });
    read.await
}

impl Plan {
    pub(super) async fn new(
        directory: &Directory,
        accounts: &Accounts,
        listing: Listing,
    ) -> Result<Self, Refusal> {
        let Listing { people, groups, problems, unknown, unreadable } = listing;
        let mut plan = Self::default();
        plan.report.unreadable = unreadable;
        (plan.report.people, plan.report.groups) = (people.len(), groups.len());
        problems.into_iter().for_each(|problem| plan.report.add_problem(problem));
        let country_code = directory.app.country_code();
        let numbers = people.values().filter_map(|entry| crate::people::phone_problem(entry, country_code));
        numbers.for_each(|problem| plan.report.add_problem(problem));
        let lacks_people = lists_nobody(accounts, |subject| people.contains_key(subject));
        let lacks_groups = groups.is_empty();
        for (subject, (person, account)) in accounts {
            if !account.deactivated && !people.contains_key(subject) {
                plan.add_person(
                    DirectoryPerson { status: PersonStatus::Gone, ..person.entry.clone() },
                    person,
                    account,
                );
            }
        }
        let mut newcomers = Vec::new();
        for (subject, mut entry) in people {
            entry.issuer = directory.issuer_for(entry.external_id.as_deref());
            match accounts.get(&subject) {
                Some((person, account)) if !account.deactivated => {
                    if unknown.contains(&subject) {
                        entry.status = person.entry.status;
                    }
                    plan.add_person(entry, person, account);
                }
                _ if unknown.contains(&subject) => {}
                known => {
                    newcomers.push(Update { entry, previous: known.map(|(person, _)| person.entry.clone()) });
                }
            }
        }
        for part in newcomers.chunks(PEOPLE_PER_READ) {
            plan.add_newcomers(directory, part.to_vec()).await?;
        }
        plan.add_groups(directory, groups).await?;
        // In OpenLDAP, a hidden status looks like that of somebody who is active.
        let disabled =
            accounts.iter().filter(|(_, (person, _))| person.entry.status == PersonStatus::Disabled);
        let returns: Vec<bool> = disabled.map(|(subject, _)| plan.unlocks.contains(subject)).collect();
        let lacks_disabled = returns.len() >= RETURNS_MIN && !returns.contains(&false);
        let is_empty = lacks_people || lacks_disabled || (lacks_groups && !plan.removals.is_empty());
        plan.check_limit(directory, is_empty).await?;
        plan.report.failing_since = (lacks_people && !plan.is_confirmed).then(|| directory.engine().now_ms());
        Ok(plan)
    }

    fn add_person(&mut self, entry: DirectoryPerson, person: &LinkedPerson, account: &Account) {
        let (was_active, is_active) =
            (person.entry.status == PersonStatus::Active, entry.status == PersonStatus::Active);
        if is_active {
            self.active.insert(entry.subject.clone(), entry.name.clone());
        }
        // Somebody may have unlocked the account by hand.
        let kind = if !is_active && (was_active || !account.locked) {
            self.locks.insert(entry.subject.clone());
            ChangeKind::Lock
        } else if is_active && !was_active {
            self.unlocks.insert(entry.subject.clone());
            ChangeKind::Unlock
        } else if entry != person.entry {
            ChangeKind::Update
        } else {
            return;
        };
        self.report.add_change(kind, &entry.name);
        self.people.push(Update { entry, previous: Some(person.entry.clone()) });
    }

    async fn add_newcomers(&mut self, directory: &Directory, newcomers: Vec<Update>) -> Result<(), Refusal> {
        let app = directory.app.clone();
        let read = directory.engine().read(move |reader| {
            let mut placements = Vec::new();
            for update in newcomers {
                let exists = match place(&app, reader, &update.entry)? {
                    Ok(user) => Ok(reader.account(&user)?.is_some()),
                    Err(problem) => Err(problem),
                };
                placements.push((update, exists));
            }
            Ok(placements)
        });
        for (update, exists) in read.await? {
            let DirectoryPerson { subject, name, status, .. } = &update.entry;
            match (exists, *status == PersonStatus::Active) {
                (Err(problem), true) if name.is_empty() => {
                    self.report.add_problem(Problem::new(problem.kind, subject));
                }
                (Err(problem), true) => self.report.add_problem(problem),
                (Ok(exists), true) => {
                    self.active.insert(subject.clone(), name.clone());
                    self.report.add_change(if exists { ChangeKind::Link } else { ChangeKind::Create }, name);
                    self.people.push(update);
                }
                // Disabled people get no new account, but one that they have is locked.
                (Ok(true), false) => {
                    self.locks.insert(subject.clone());
                    self.report.add_change(ChangeKind::Lock, name);
                    self.people.push(update);
                }
                (_, false) => {}
            }
        }
        Ok(())
    }

    async fn add_groups(&mut self, directory: &Directory, groups: Vec<LdapGroup>) -> Result<(), Refusal> {
        let stored = directory.engine().read(|reader| Ok(reader.linked_groups(Ldap, 0, GROUPS_MAX)?)).await?;
        let mut stored: BTreeMap<_, _> =
            stored.into_iter().map(|group| (group.entry.subject.clone(), group)).collect();
        for group in groups {
            let linked = stored.remove(&group.subject);
            self.add_group(directory, group, linked).await?;
        }
        // A group that is missing keeps its rooms and rules, in case it returns.
        for (subject, linked) in stored {
            let group = LdapGroup { subject, name: linked.name.clone(), members: BTreeSet::new() };
            self.add_group(directory, group, Some(linked)).await?;
        }
        Ok(())
    }

    async fn add_group(
        &mut self,
        directory: &Directory,
        group: LdapGroup,
        linked: Option<LinkedGroup>,
    ) -> Result<(), Refusal> {
        let LdapGroup { subject, name, members } = group;
        let (id, key) = (linked.as_ref().map(|linked| linked.id.clone()), name.clone());
        let read = directory.engine().read(move |reader| {
            let id = match id {
                Some(id) => id,
                None => match place_group(reader, Ldap, &key)? {
                    Ok(assignment) => assignment.map(|assignment| assignment.target).unwrap_or_default(),
                    Err(problem) => return Ok(Err(problem)),
                },
            };
            let only_adds = reader.linked_group(&id)?.is_some_and(|group| group.entry.only_adds);
            Ok(Ok((reader.linked_members(Ldap, &id, MEMBERS_MAX)?, only_adds, id)))
        });
        let checked = read.await?.and_then(|found| match members.len() > MEMBERS_MAX {
            true => Err(Problem::new(ProblemKind::TooMany, &name)),
            false => Ok(found),
        });
        let Ok((current, only_adds, id)) = checked.map_err(|problem| self.report.add_problem(problem)) else {
            return Ok(());
        };
        let (mut add, mut remove) = (members, Vec::new());
        for (user, member) in current {
            if !add.remove(&member) && !only_adds {
                self.report.add_change(
                    ChangeKind::RemoveMember,
                    &format!("{} ({name})", self.active.get(&member).unwrap_or(&user)),
                );
                if self.active.contains_key(&member) {
                    self.removals.entry(member).or_default().push(id.clone());
                }
                remove.push(user);
            }
        }
        add.retain(|member| self.active.contains_key(member));
        for member in add.iter().filter_map(|member| self.active.get(member)) {
            self.report.add_change(ChangeKind::AddMember, &format!("{member} ({name})"));
        }
        match &linked {
            None => self.report.add_change(ChangeKind::CreateGroup, &name),
            Some(linked) if linked.name != name => self.report.add_change(ChangeKind::RenameGroup, &name),
            Some(_) if add.is_empty() && remove.is_empty() => return Ok(()),
            Some(_) => {}
        }
        self.groups.push(GroupUpdate {
            id: linked.map(|linked| linked.id),
            subject,
            name,
            add: Vec::from_iter(add),
            remove,
        });
        Ok(())
    }

    /// Stops the run if it affects too many people, unless exactly these changes were confirmed.
    async fn check_limit(&mut self, directory: &Directory, is_empty: bool) -> Result<(), Refusal> {
        let (counts, now) =
            ((self.locks.len(), self.removals.len() + self.unlocks.len()), directory.engine().now_ms());
        let read = directory
            .engine()
            .read(move |reader| Ok((allows(reader, Ldap, counts, now)?, reader.directory_state(Ldap)?)));
        let (is_allowed, state) = read.await?;
        if is_allowed && !is_empty {
            return Ok(());
        }
        let changes = serde_json::to_vec(&(&self.locks, &self.unlocks, &self.removals))
            .map_err(|error| Refusal::caused_by(&error))?;
        let fingerprint = hex::encode(&Sha256::digest(changes)[..16]);
        self.is_confirmed = state.fingerprint == fingerprint && now < state.confirmed_at + window_ms(Ldap);
        self.report.stop = (!self.is_confirmed).then_some(Stop { people: counts.0 + counts.1, fingerprint });
        Ok(())
    }
}
