//! Actions on groups of people. Their members join and leave the groups' rooms in the background.

use alphorn_model::{
    Aggregate, ErrorCode, Fact, OwnedRoomId, OwnedUserId, Refusal, RoomVersionId,
    fact::{AuditAction, GroupFact},
    feature_level::SIXTH,
    secret,
};
use alphorn_store::{Group, Reader};

use super::Admin;
use crate::{ReadError, accounts::find_active_account};

/// Longest name of a group in bytes.
const NAME_BYTES_MAX: usize = 255;

/// Most members of a group, and rooms of a group: a change of one group is applied at once.
const MEMBERS_MAX: u64 = 50_000;
const ROOMS_MAX: usize = 50;

/// Most people who are added to a group or removed from it at once.
const MEMBERS_PER_CHANGE_MAX: usize = 200;

/// Characters of a group's id.
const ID_CHARS: usize = 16;

/// Which rooms a new group has. If the administrator has created and named a room like the group, and can invite people to it,
/// the group gets that one instead of a new one.
#[derive(Debug, Clone)]
pub enum NewGroupRooms {
    /// None.
    None,
    /// An encrypted room of this version with the name of the group, which nobody leads yet.
    OfSameName(RoomVersionId),
    /// The same, led by the administrator.
    LedByAdministrator(RoomVersionId),
}

impl Admin {
    /// Creates a group, and returns its id.
    ///
    /// # Errors
    /// `IO.ALPHORN.NAME_IN_USE`, `M_INVALID_PARAM` for an invalid name, or that nothing can be written now.
    pub async fn create_group(&self, name: &str, rooms: NewGroupRooms) -> Result<String, Refusal> {
        let name = check_name(name)?;
        let taken = name.clone();
        self.engine.read(move |reader| check_name_free(reader, &taken, None)).await?;
        // The room is first: if the server stops in between, no group is left without its room.
        let room = self.room_for_new_group(&name, rooms).await?;
        let id = secret::alphanumeric(self.engine.entropy(), ID_CHARS);
        let action = self.action("groups.create").on_target(id.as_str()).with("name", name.as_str());
        self.execute(Aggregate::Server, action, move |reader| {
            check_name_free(reader, &name, None)?;
            let mut facts = vec![Fact::Group(GroupFact::Created { group: id.clone(), name: name.clone() })];
            let added =
                room.iter().map(|room| GroupFact::RoomAdded { group: id.clone(), room: room.clone() });
            facts.extend(added.map(Fact::Group));
            Ok((facts, id.clone()))
        })
        .await
    }

    /// Renames a group. Its rooms keep their names.
    ///
    /// # Errors
    /// `M_NOT_FOUND`, `IO.ALPHORN.NAME_IN_USE`, `M_INVALID_PARAM`, or that nothing can be written now.
    pub async fn rename_group(&self, group: String, name: &str) -> Result<(), Refusal> {
        let name = check_name(name)?;
        let action = self.action("groups.rename").on_target(group.as_str()).with("name", name.as_str());
        self.execute(Aggregate::Server, action, move |reader| {
            let found = find_group(reader, &group)?;
            check_name_free(reader, &name, Some(&group))?;
            let renamed = GroupFact::Renamed { group: group.clone(), name: name.clone() };
            Ok((Vec::from_iter((found.name != name).then_some(Fact::Group(renamed))), ()))
        })
        .await
    }

    /// Deletes a group. Its members leave its rooms, unless they were there before.
    ///
    /// # Errors
    /// `M_NOT_FOUND`, or that nothing can be written now.
    pub async fn delete_group(&self, group: String) -> Result<(), Refusal> {
        let id = group.clone();
        let (name, rooms) = self
            .engine
            .read(move |reader| Ok((find_group(reader, &id)?.name, reader.group_rooms(&id)?)))
            .await?;
        // One by one, because each affects all members.
        for room in rooms.into_iter().filter_map(|room| OwnedRoomId::try_from(room).ok()) {
            self.remove_group_room(group.clone(), room).await?;
        }
        let action = self.action("groups.delete").on_target(group.as_str()).with("name", name);
        self.execute(Aggregate::Server, action, move |reader| {
            find_group(reader, &group)?;
            Ok((vec![Fact::Group(GroupFact::Deleted { group: group.clone() })], ()))
        })
        .await
    }

    /// Adds people to a group, and removes others. People of other sites get its alerts, but do not join its rooms.
    ///
    /// # Errors
    /// `M_NOT_FOUND` for an unknown group or account, `M_USER_DEACTIVATED`, `M_INVALID_PARAM` for too many people, or that
    /// nothing can be written now.
    pub async fn change_group_members(
        &self,
        group: String,
        add: Vec<OwnedUserId>,
        remove: Vec<OwnedUserId>,
    ) -> Result<(), Refusal> {
        if add.len() + remove.len() > MEMBERS_PER_CHANGE_MAX {
            let message = format!("at most {MEMBERS_PER_CHANGE_MAX} people can be changed at once");
            return Err(Refusal::invalid_param(message));
        }
        let names = |users: &[OwnedUserId]| users.iter().map(ToString::to_string).collect::<Vec<_>>();
        let mut action = self.group_action("groups.members", &group).await?;
        for (key, users) in [("added", &add), ("removed", &remove)] {
            if !users.is_empty() {
                action = action.with(key, names(users));
            }
        }
        self.execute(Aggregate::Server, action, move |reader| {
            let found = find_group(reader, &group)?;
            let (mut added, mut removed) = (Vec::new(), Vec::new());
            for user in &add {
                let is_visitor =
                    reader.site_person(user.as_str())?.is_some() && reader.feature_level()? >= SIXTH;
                if !is_visitor && reader.account(user.as_str())?.is_none() {
                    let message =
                        format!("account not found: {user}; write somebody of another site as @name:server");
                    return Err(Refusal::not_found(message).into());
                }
                if !is_visitor && find_active_account(reader, user.as_str())?.guest {
                    return Err(Refusal::invalid_param("guests cannot belong to a group").into());
                }
                if !added.contains(user) && !reader.is_in_group(&group, user.as_str())? {
                    added.push(user.clone());
                }
            }
            for user in &remove {
                if !removed.contains(user) && reader.is_in_group(&group, user.as_str())? {
                    removed.push(user.clone());
                }
            }
            if found.members + added.len() as u64 > MEMBERS_MAX {
                return Err(
                    Refusal::invalid_param(format!("a group has at most {MEMBERS_MAX} members")).into()
                );
            }
            if added.is_empty() && removed.is_empty() {
                return Ok((Vec::new(), ()));
            }
            Ok((vec![Fact::Group(GroupFact::MembersChanged { group: group.clone(), added, removed })], ()))
        })
        .await
    }

    /// Adds a room to a group, whose members join it. The administrator must be in the room and be able to invite people.
    ///
    /// # Errors
    /// `M_NOT_FOUND` for an unknown group or room, `M_FORBIDDEN`, `M_INVALID_PARAM` if the group has too many rooms, or
    /// that nothing can be written now.
    pub async fn add_group_room(&self, group: String, room: OwnedRoomId) -> Result<(), Refusal> {
        let action = self.group_action("groups.add_room", &group).await?.with("room", room.as_str());
        if let Some(user) = &self.actor.user
            && let Err(refusal) = self.engine.room(&room).check_inviter(user).await
        {
            return Err(self.audit_refusal(action, refusal).await);
        }
        self.execute(Aggregate::Server, action, move |reader| {
            find_group(reader, &group)?;
            let rooms = reader.group_rooms(&group)?;
            if rooms.iter().any(|other| other == room.as_str()) {
                return Ok((Vec::new(), ()));
            }
            if rooms.len() >= ROOMS_MAX {
                return Err(Refusal::invalid_param(format!("a group has at most {ROOMS_MAX} rooms")).into());
            }
            let (group, room) = (group.clone(), room.clone());
            Ok((vec![Fact::Group(GroupFact::RoomAdded { group, room })], ()))
        })
        .await
    }

    /// Removes a room from a group. Members who joined only because of the group leave it.
    ///
    /// # Errors
    /// `M_NOT_FOUND` for an unknown group, or that nothing can be written now.
    pub async fn remove_group_room(&self, group: String, room: OwnedRoomId) -> Result<(), Refusal> {
        let action = self.group_action("groups.remove_room", &group).await?.with("room", room.as_str());
        self.execute(Aggregate::Server, action, move |reader| {
            find_group(reader, &group)?;
            let has_room = reader.group_rooms(&group)?.iter().any(|other| other == room.as_str());
            let removed = GroupFact::RoomRemoved { group: group.clone(), room: room.clone() };
            Ok((Vec::from_iter(has_room.then_some(Fact::Group(removed))), ()))
        })
        .await
    }

    /// An action on a group, with the group's name: auditors cannot look it up, and it can change later.
    pub(super) async fn group_action(&self, name: &str, group: &str) -> Result<AuditAction, Refusal> {
        let id = group.to_owned();
        let found = self.engine.read(move |reader| Ok(reader.group(&id)?)).await?;

        let action = self.action(name).on_target(group);
        Ok(match found {
            Some(found) => action.with("name", found.name),
            None => action,
        })
    }
}

fn check_name(name: &str) -> Result<String, Refusal> {
    let name = name.trim();
    if name.is_empty() || name.len() > NAME_BYTES_MAX || name.chars().any(char::is_control) {
        return Err(Refusal::invalid_param(format!(
            "the name of a group must be 1 to {NAME_BYTES_MAX} bytes"
        )));
    }
    Ok(name.to_owned())
}

/// Refuses the name of another group than `except`.
fn check_name_free(reader: &Reader<'_>, name: &str, except: Option<&str>) -> Result<(), ReadError> {
    match reader.group_by_name(name)? {
        Some(group) if except != Some(group.id.as_str()) => {
            let message = format!("there is a group with the name {:?}", group.name);
            Err(Refusal::new(ErrorCode::NameInUse, message).into())
        }
        _ => Ok(()),
    }
}

pub(super) fn find_group(reader: &Reader<'_>, group: &str) -> Result<Group, ReadError> {
    Ok(reader.group(group)?.ok_or_else(|| Refusal::not_found("group not found"))?)
}
