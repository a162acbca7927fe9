//! Writes groups of people. As with accounts, changes at the source are repeated here, and changes here are kept.

use std::collections::BTreeSet;

use alphorn_model::{
    Aggregate, Fact, OwnedRoomId, OwnedUserId, Position,
    fact::{GroupFact, ProvisioningFact},
    provisioning::DirectoryGroup,
};
use alphorn_store::Reader;
use serde::{Deserialize, Serialize};

use super::{Target, digest, marked};
use crate::Result;
use crate::queries::Queries as _;

/// The start of the key of a group's mark, which ends with its id.
const GROUP: &str = "[group] ";

/// A group of people.
#[derive(Serialize, Deserialize)]
pub(crate) struct Group {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) members: BTreeSet<OwnedUserId>,
    pub(crate) rooms: BTreeSet<OwnedRoomId>,
    /// Its entry in a directory.
    pub(crate) entry: Option<DirectoryGroup>,
}

impl Target<'_> {
    /// Deletes the imported groups that the source no longer has.
    pub(crate) async fn keep_groups(&mut self, ids: &BTreeSet<String>) -> Result<()> {
        for group in self.read(|reader| marked_ids::<String>(reader, GROUP))?.difference(ids) {
            let deleted = Fact::Group(GroupFact::Deleted { group: group.clone() });
            self.append(Aggregate::Server, vec![deleted, marked(&format!("{GROUP}{group}"), None)]).await?;
            self.report.count("groups deleted, as at the source", 1);
        }
        Ok(())
    }

    /// Creates or changes a group. Its accounts and rooms must have been imported.
    pub(crate) async fn put_group(&mut self, group: Group) -> Result<()> {
        let (key, value) = (format!("{GROUP}{}", group.id), digest(&(&group.name, &group.entry))?);
        let known = self.mark(&Aggregate::Server, &key)?;
        let (stored, namesake) =
            self.read(|reader| Ok((reader.group(&group.id)?, reader.group_by_name(&group.name)?)))?;
        if known.is_some() && stored.is_none() {
            return Ok(());
        }
        let mut changes = Vec::new();
        if known.as_ref() != Some(&value) {
            let (id, name) = (group.id.clone(), group.name.clone());
            let named = match (stored, namesake.filter(|other| other.id != id)) {
                (None, None) => Some(GroupFact::Created { group: id.clone(), name }),
                (Some(_), None) => Some(GroupFact::Renamed { group: id.clone(), name }),
                (stored, Some(_)) => {
                    self.report.note("Not imported or not renamed: groups whose name is taken", &name);
                    if stored.is_none() {
                        return Ok(());
                    }
                    None
                }
            };
            let linked = ProvisioningFact::GroupLinked { group: id, entry: group.entry.clone() };
            let rest = [Fact::Provisioning(linked), marked(&key, Some(&value))];
            changes.push(named.map(Fact::Group).into_iter().chain(rest).collect());
            self.report.count("groups", 1);
        }
        let parts = self.read(|reader| changed_parts(reader, &group))?;
        self.report.count("changes of the members and rooms of groups", parts.len());
        changes.extend(parts);
        self.append_groups(&Aggregate::Server, changes).await
    }
}

/// Returns the ends of the keys of the marks that start with a prefix.
fn marked_ids<T: Ord + for<'a> TryFrom<&'a str>>(
    reader: &Reader<'_>,
    prefix: &str,
) -> alphorn_store::Result<BTreeSet<T>> {
    let marks = reader.import_marks(&Aggregate::Server, prefix)?;
    Ok(marks.iter().filter_map(|(key, _)| key.strip_prefix(prefix)?.try_into().ok()).collect())
}

/// Returns the facts for each room and member that was added or removed since the last import.
fn changed_parts(reader: &Reader<'_>, group: &Group) -> alphorn_store::Result<Vec<Vec<Fact>>> {
    let (room_key, member_key) = (format!("[room of {}] ", group.id), format!("[member of {}] ", group.id));
    let rooms: BTreeSet<OwnedRoomId> = marked_ids(reader, &room_key)?;
    let members: BTreeSet<OwnedUserId> = marked_ids(reader, &member_key)?;
    let changed =
        |added, removed| Fact::Group(GroupFact::MembersChanged { group: group.id.clone(), added, removed });
    let mut changes = Vec::new();
    for user in members.difference(&group.members) {
        changes.push(vec![
            changed(Vec::new(), vec![user.clone()]),
            marked(&format!("{member_key}{user}"), None),
        ]);
    }
    for room in rooms.difference(&group.rooms) {
        let removed = GroupFact::RoomRemoved { group: group.id.clone(), room: room.clone() };
        changes.push(vec![Fact::Group(removed), marked(&format!("{room_key}{room}"), None)]);
    }
    for room in group.rooms.difference(&rooms) {
        if reader.room(room.as_str())?.is_some() {
            let added = GroupFact::RoomAdded { group: group.id.clone(), room: room.clone() };
            let mut facts = vec![Fact::Group(added), marked(&format!("{room_key}{room}"), Some(""))];
            facts.extend(without_joins(reader, room, members.intersection(&group.members))?);
            changes.push(facts);
        }
    }
    for user in group.members.difference(&members) {
        if reader.account(user.as_str())?.is_some_and(|account| !account.deactivated) {
            let mut facts = vec![
                changed(vec![user.clone()], Vec::new()),
                marked(&format!("{member_key}{user}"), Some("")),
            ];
            for room in &group.rooms {
                facts.extend(without_joins(reader, room, [user])?);
            }
            changes.push(facts);
        }
    }
    Ok(changes)
}

/// Cancels the joins of people who have been in a room. Otherwise those who have left it would be brought back.
fn without_joins<'a>(
    reader: &Reader<'_>,
    room: &OwnedRoomId,
    members: impl IntoIterator<Item = &'a OwnedUserId>,
) -> alphorn_store::Result<Option<Fact>> {
    let Some(row) = reader.room(room.as_str())? else { return Ok(None) };
    let mut users = Vec::new();
    for user in members {
        users.extend(reader.member(row.nid, user.as_str())?.map(|_| user.clone()));
    }
    Ok((!users.is_empty())
        .then(|| Fact::Group(GroupFact::RoomUpdated { room: room.clone(), users, up_to: Position::END })))
}
