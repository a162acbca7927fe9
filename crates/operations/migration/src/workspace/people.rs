//! Finds or creates an account for each person. Only the administrator's list assigns an existing account: the same name
//! or e-mail address does not prove that it is the same person.

use std::collections::{BTreeMap, BTreeSet};

use alphorn_model::{
    Aggregate, Fact, OwnedUserId, RawJson, UserId,
    alert::is_service,
    fact::{AccountFact, FollowUp},
    ids::is_valid_localpart,
    text::fold,
    work_profile::{EMAIL, ROLE},
};

use super::{
    model::{Person, Status, Workspace, WorkspaceOptions},
    text::Dialect,
};
use crate::{
    Error, Result, Target,
    account::without_follow_up,
    destination::{ORIGIN, digest, marked},
    report::printable,
};

const LOCALPART_CHARS_MAX: usize = 64;
/// Most names that an error lists.
const CLASHES_MAX: usize = 200;

/// The account of a person.
pub(super) struct Member {
    pub(super) user: OwnedUserId,
    pub(super) name: String,
    /// Whether the account is not deactivated.
    pub(super) has_access: bool,
    /// Whether the person can still use the source, so that its lists of members are complete for them.
    pub(super) is_current: bool,
}

/// Accounts by the ids of people at the source.
pub(super) type People = BTreeMap<String, Member>;

/// Chooses all user ids before any account is created.
struct Names<'a, 'b> {
    target: &'a Target<'b>,
    /// New accounts, and those of the list.
    reserved: BTreeSet<OwnedUserId>,
    clashes: Vec<String>,
}

pub(super) async fn import(
    target: &mut Target<'_>,
    workspace: &Workspace,
    options: &WorkspaceOptions,
) -> Result<People> {
    let list = read_list(target, workspace, &options.people)?;
    let mut marks = check_addresses(target, workspace, options)?;
    let key = |id: &str| format!("{} person {id}", options.source);
    let mut names = Names { target, reserved: list.values().cloned().collect(), clashes: Vec::new() };
    let mut chosen = Vec::new();
    for (id, person) in &workspace.people {
        let known =
            names.target.mark(&Aggregate::Server, &key(id))?.and_then(|user| UserId::parse(user).ok());
        let user = match (&known, list.get(id)) {
            (Some(known), Some(listed)) if known != listed => {
                let id = printable(id);
                return Err(Error::Input(format!(
                    "the list assigns {id} to {listed}, but an earlier import to {known}"
                )));
            }
            (Some(user), _) | (None, Some(user)) => user.clone(),
            (None, None) => names.choose(id, person, &key(id))?,
        };
        chosen.push((id, person, user, known.is_some()));
    }
    if !names.clashes.is_empty() {
        return Err(Error::Input(format!(
            "nothing was imported, because these usernames are already taken here. Put a line for each into the list of \
             --people: as it is if the account belongs to the same person, or else with another username.\n{}",
            names.clashes.join("\n")
        )));
    }
    let mut people = People::new();
    for (id, person, user, is_known) in chosen {
        let is_current = matches!(person.status, Status::Member | Status::Guest);
        let has_access = match target.read(|reader| reader.account(user.as_str()))? {
            Some(account) => !account.deactivated,
            None => create(target, &user, person, &key(id), is_current).await.map(|()| is_current)?,
        };
        if has_access && person.status == Status::Former {
            target.report.note("People who have left, but still have an active account here", &user);
        }
        if !is_known {
            marks.push(vec![marked(&key(id), Some(user.as_str()))]);
        }
        let stored = target.read(|reader| reader.profile_field(user.as_str(), "displayname"))?;
        let name = stored.and_then(|name| serde_json::from_str(name.get()).ok());
        let name = name.unwrap_or_else(|| printable(&person.name));
        people.insert(id.clone(), Member { user, name, has_access, is_current });
    }
    target.append_groups(&Aggregate::Server, marks).await?;
    Ok(people)
}

/// Mattermost's exports identify people by their usernames, which can pass to somebody else. So an import stops if the
/// e-mail address of a username has changed, unless the list names the new one. Returns the marks of new addresses.
fn check_addresses(
    target: &Target<'_>,
    workspace: &Workspace,
    options: &WorkspaceOptions,
) -> Result<Vec<Vec<Fact>>> {
    let (mut marks, mut changed) = (Vec::new(), Vec::new());
    if !matches!(workspace.dialect, Dialect::Mattermost) {
        return Ok(marks);
    }
    let lines = options.people.trim_start_matches('\u{feff}').lines();
    let listed: BTreeSet<String> =
        lines.filter_map(|line| Some(line.rsplit_once(',')?.0.trim().to_lowercase())).collect();
    for (id, person) in &workspace.people {
        let (key, address) = (format!("{} address {id}", options.source), person.email.to_lowercase());
        let value = digest(&address)?;
        match target.mark(&Aggregate::Server, &key)? {
            Some(known) if known == value || (address.is_empty() && person.status == Status::Former) => {}
            Some(_) if address.is_empty() || !listed.contains(&address) => {
                changed.push(printable(&format!("{id} {address}")));
            }
            _ => marks.push(vec![marked(&key, Some(&value))]),
        }
    }
    if changed.is_empty() {
        return Ok(marks);
    }
    changed.truncate(CLASHES_MAX);
    Err(Error::Input(format!(
        "nothing was imported, because these usernames had another e-mail address at the last import. If it is the same \
         person, name them by the new address in the list of --people. If not, change the username in Mattermost, or use \
         another --name for another server.\n{}",
        changed.join("\n")
    )))
}

/// Returns the user ids of the administrator's list, by the ids of people at the source.
fn read_list(
    target: &mut Target<'_>,
    workspace: &Workspace,
    list: &str,
) -> Result<BTreeMap<String, OwnedUserId>> {
    let mut by_name: BTreeMap<String, BTreeSet<&String>> = BTreeMap::new();
    for (id, person) in &workspace.people {
        // Anybody can give a bot the name of a person.
        let names = [id, &person.username, &person.email].into_iter();
        for name in
            names.take(if person.status == Status::Bot { 1 } else { 3 }).filter(|name| !name.is_empty())
        {
            by_name.entry(name.to_lowercase()).or_default().insert(id);
        }
    }
    let mut users = BTreeMap::new();
    for (index, line) in list.trim_start_matches('\u{feff}').lines().map(str::trim).enumerate() {
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let invalid = |why: &str| Error::Input(format!("line {} of the list of people: {why}", index + 1));
        let (person, name) = line.rsplit_once(',').ok_or_else(|| invalid("expected PERSON,USERNAME"))?;
        let suffix = format!(":{}", target.engine.server_name());
        let name = name.trim().trim_start_matches('@').trim_end_matches(suffix.as_str());
        let user = user_id(target, name).ok_or_else(|| invalid("the username is not valid"))?;
        let Some(ids) = by_name.get(&person.trim().to_lowercase()) else {
            target.report.note("Lines of the list of people that match nobody", line);
            continue;
        };
        let id = ids
            .first()
            .filter(|_| ids.len() == 1)
            .ok_or_else(|| invalid("several people match: use the id"))?;
        if users.insert((*id).clone(), user).is_some() {
            return Err(invalid("this person is already listed"));
        }
    }
    Ok(users)
}

fn user_id(target: &Target<'_>, localpart: &str) -> Option<OwnedUserId> {
    let user = UserId::parse(format!("@{localpart}:{}", target.engine.server_name())).ok()?;
    (is_valid_localpart(localpart) && !is_service(user.as_str(), user.as_str())).then_some(user)
}

impl Names<'_, '_> {
    fn choose(&mut self, id: &str, person: &Person, origin: &str) -> Result<OwnedUserId> {
        let is_allowed = |letter: &char| letter.is_ascii_alphanumeric() || "._-".contains(*letter);
        let name: String =
            fold(&person.username).chars().filter(is_allowed).take(LOCALPART_CHARS_MAX).collect();
        // Names without access must not use up the usernames of future colleagues.
        let prefix = match person.status {
            Status::Former => "former.",
            Status::Bot => "bot.",
            Status::Member | Status::Guest if name.is_empty() => "user",
            Status::Member | Status::Guest => "",
        };
        for number in 1..100_000 {
            let suffix = if number == 1 { String::new() } else { number.to_string() };
            let localpart = format!("{prefix}{name}{suffix}");
            let Some(user) = user_id(self.target, &localpart).filter(|user| !self.reserved.contains(user))
            else {
                continue;
            };
            let exists = self.target.read(|reader| reader.account(user.as_str()))?.is_some();
            // An interrupted import may have created it.
            if exists
                && self.target.mark(&Aggregate::User(user.to_string()), ORIGIN)?.as_deref() != Some(origin)
            {
                if !prefix.is_empty() || number > 1 {
                    continue;
                }
                if self.clashes.len() < CLASHES_MAX {
                    self.clashes.push(printable(&format!("# {} {}", person.name, person.email)));
                    self.clashes.push(printable(&format!("{id},{localpart}")));
                }
            }
            self.reserved.insert(user.clone());
            return Ok(user);
        }
        Err(Error::Input(format!("there is no free username for {}", printable(id))))
    }
}

/// Creates an account without a password, to which an administrator invites its owner.
async fn create(
    target: &mut Target<'_>,
    user: &OwnedUserId,
    person: &Person,
    origin: &str,
    is_current: bool,
) -> Result<()> {
    let registered =
        AccountFact::Registered { password_hash: None, admin: false, guest: false, appservice: None };
    let mut facts = vec![Fact::Account(registered), marked(ORIGIN, Some(origin))];
    if is_current {
        let fields = [("displayname", &person.name), (EMAIL, &person.email), (ROLE, &person.title)];
        for (key, value) in fields.into_iter().filter(|(_, value)| !value.is_empty()) {
            let (key, value) = (key.to_owned(), printable(value));
            let changed = AccountFact::ProfileChanged { key: key.clone(), value: Some(RawJson::of(&value)?) };
            facts.extend([changed, AccountFact::FieldImported { key, value }].map(Fact::Account));
        }
        facts.push(without_follow_up(FollowUp::ShowProfile));
        target.report.count("accounts", 1);
        if person.email.is_empty() {
            target
                .report
                .note("People without an e-mail address, who need their invitation in another way", user);
        }
    } else {
        // The import lets them leave each room after their last message.
        facts.extend([
            Fact::Account(AccountFact::Deactivated { erase: false }),
            without_follow_up(FollowUp::LeaveRooms),
        ]);
        target.report.count("names without access, of former members and bots", 1);
    }
    let aggregate = Aggregate::User(user.to_string());
    let created = target.append_at(aggregate, Some(0), target.engine.now_ms(), facts).await?;
    created.map(drop).ok_or_else(|| Error::Input(format!("{user} was registered here during the import")))
}
