//! Changes groups to match their entries in a directory. The engine then moves their members into rooms and spaces.

use alphorn_engine::ReadError;
use alphorn_model::{
    Aggregate, ErrorCode, Fact, OwnedUserId, Refusal,
    fact::{GroupFact, ProvisioningFact},
    provisioning::{Assignment, DirectoryGroup, DirectorySource, EntryKind},
    secret,
};
use alphorn_store::Reader;

use crate::queries::Queries as _;
use crate::{
    report::{Problem, ProblemKind},
    service::{Directory, action, actor, audit},
};

/// Most groups of one directory.
pub(crate) const GROUPS_MAX: usize = 5_000;

/// The engine's limits for the members of a group, and for one change.
pub(crate) const MEMBERS_MAX: usize = 50_000;
const MEMBERS_PER_CHANGE_MAX: usize = 200;

const ID_CHARS: usize = 16;

/// Returns the existing group that an administrator has assigned to a new entry, or `None` if it gets a new group. A group
/// with the same name is not used, because its rooms may be meant for other people.
pub(crate) fn place_group(
    reader: &Reader<'_>,
    source: DirectorySource,
    name: &str,
) -> Result<Result<Option<Assignment>, Problem>, ReadError> {
    if name.is_empty() {
        return Ok(Err(Problem::new(ProblemKind::InvalidName, name)));
    }
    if reader.count_linked_groups(source)? >= GROUPS_MAX {
        return Ok(Err(Problem::new(ProblemKind::TooMany, name)));
    }
    if let Some(assignment) = reader.assignment(source, EntryKind::Group, name)?
        && reader.group(&assignment.target)?.is_some()
    {
        return Ok(Ok(Some(assignment)));
    }
    Ok(match reader.group_by_name(name)? {
        Some(other) => Err(Problem::new(ProblemKind::GroupNameTaken, name).with(&other.id)),
        None => Ok(None),
    })
}

pub(crate) fn group_linked(group: &str, entry: Option<DirectoryGroup>) -> Fact {
    Fact::Provisioning(ProvisioningFact::GroupLinked { group: group.to_owned(), entry })
}

impl Directory {
    /// Creates or links the group for a new entry, and returns its id. `name` is a clean line.
    pub(crate) async fn link_group(
        &self,
        name: String,
        entry: DirectoryGroup,
    ) -> Result<Result<String, Problem>, Refusal> {
        let new_id = secret::alphanumeric(self.engine().entropy(), ID_CHARS);
        let decision = self.engine().decide(Aggregate::Server, move |reader| {
            let mut entry = entry.clone();
            let (id, fact, verb) = match place_group(reader, entry.source, &name)? {
                Err(problem) => return Ok((Vec::new(), Err(problem))),
                Ok(None) => {
                    let created = GroupFact::Created { group: new_id.clone(), name: name.clone() };
                    (new_id.clone(), Fact::Group(created), "groups.create")
                }
                Ok(Some(assignment)) => {
                    if let Some(old) = reader.linked_group(&assignment.target)? {
                        (entry.only_adds, entry.grants_admin) = (old.entry.only_adds, old.entry.grants_admin);
                    }
                    let used = Assignment { target: String::new(), ..assignment.clone() };
                    (
                        assignment.target,
                        Fact::Provisioning(ProvisioningFact::Assigned(used)),
                        "directory.link_group",
                    )
                }
            };
            let facts = vec![
                fact,
                group_linked(&id, Some(entry)),
                audit(action(verb, &id).with("name", name.as_str())),
            ];
            Ok((facts, Ok(id)))
        });
        decision.await
    }

    /// Renames a group, unless the name is invalid or taken.
    pub(crate) async fn rename_group(&self, id: &str, name: &str) -> Result<Option<Problem>, Refusal> {
        // The engine would write each refusal to the audit log, and directories repeat their attempts.
        let key = name.to_owned();
        let other = self.engine().read(move |reader| Ok(reader.group_by_name(&key)?)).await?;
        let taken = Problem::new(ProblemKind::GroupNameTaken, name);
        if name.is_empty() {
            return Ok(Some(Problem::new(ProblemKind::InvalidName, name)));
        } else if other.is_some_and(|other| other.id != id) {
            return Ok(Some(taken));
        }
        match self.engine().admin(actor()).rename_group(id.to_owned(), name).await {
            Err(refusal) if refusal.code == ErrorCode::NameInUse => Ok(Some(taken)),
            result => result.map(|()| None),
        }
    }

    /// Adds and removes members, by their user ids. The caller checks the limit of removals.
    pub(crate) async fn change_members(
        &self,
        id: &str,
        add: &[String],
        remove: &[String],
    ) -> Result<(), Refusal> {
        let admin = self.engine().admin(actor());
        let ids = |users: &[String]| {
            users.iter().filter_map(|user| OwnedUserId::try_from(user.as_str()).ok()).collect()
        };
        for users in remove.chunks(MEMBERS_PER_CHANGE_MAX) {
            admin.change_group_members(id.to_owned(), Vec::new(), ids(users)).await?;
        }
        for users in add.chunks(MEMBERS_PER_CHANGE_MAX) {
            admin.change_group_members(id.to_owned(), ids(users), Vec::new()).await?;
        }
        Ok(())
    }
}
