//! Changes of the members of a group.

use std::collections::BTreeSet;

use alphorn_engine::ReadError;
use alphorn_model::{
    Refusal,
    provisioning::{DirectorySource::Scim, PersonStatus},
};
use alphorn_store::Reader;
use scim_v2::filter::{AttrExp, CompValue, CompareOp, ValFilter};
use serde_json::Value;

use super::{
    error::{Result, ScimError},
    patch::{Operation, Verb},
};
use crate::groups::MEMBERS_MAX;

/// A change of members, by the ids of SCIM.
#[derive(Default)]
pub(super) struct MemberChange {
    /// Whether all members leave who are not added.
    replaces: bool,
    add: BTreeSet<String>,
    remove: BTreeSet<String>,
}

/// The user ids of those who join and leave.
#[derive(Default)]
pub(super) struct MemberUpdate {
    pub(super) add: Vec<String>,
    pub(super) remove: Vec<String>,
    /// How many of those who leave are active.
    pub(super) active_removals: usize,
}

fn ids(members: &Value) -> Result<Vec<String>> {
    let id = |member: &Value| member["value"].as_str().map(str::to_owned);
    let ids: Option<_> = members.as_array().into_iter().flatten().map(id).collect();
    ids.ok_or_else(|| ScimError::bad("invalidValue", "each member needs a `value`"))
}

/// Returns the ids in a filter such as `value eq "1" or value eq "2"`.
fn filtered_ids(filter: &ValFilter) -> Option<Vec<String>> {
    match filter {
        ValFilter::Attr(AttrExp::Comparison(path, CompareOp::Eq, CompValue::Str(id))) => {
            path.name.eq_ignore_ascii_case("value").then(|| vec![id.clone()])
        }
        ValFilter::Or(parts) => Some(parts.iter().map(filtered_ids).collect::<Option<Vec<_>>>()?.concat()),
        _ => None,
    }
}

impl MemberChange {
    /// The change that leaves exactly these members.
    pub(super) fn replacement(members: &Value) -> Result<Self> {
        Ok(Self { replaces: true, add: ids(members)?.into_iter().collect(), remove: BTreeSet::new() })
    }

    pub(super) fn push(&mut self, operation: &Operation) -> Result<()> {
        let unsupported =
            || ScimError::bad("invalidPath", "members can be added, replaced, or removed by `value eq`");
        let removed = match (operation.verb, &operation.filter) {
            _ if operation.part.is_some() => return Err(unsupported()),
            (Verb::Remove, Some(filter)) => filtered_ids(filter).ok_or_else(unsupported)?,
            (_, Some(_)) => return Err(unsupported()),
            // Entra ID names the members in the value. Only without a value do all of them leave.
            (Verb::Remove, None) if !operation.value.is_null() => ids(&operation.value)?,
            (Verb::Remove | Verb::Replace, None) => {
                *self = Self::replacement(&operation.value)?;
                return Ok(());
            }
            (Verb::Add, None) => {
                self.add.extend(ids(&operation.value)?);
                return Ok(());
            }
        };
        for id in removed {
            self.add.remove(&id);
            self.remove.insert(id);
        }
        Ok(())
    }

    /// Compares the change with a group. Members that SCIM did not create stay.
    pub(super) fn resolve(
        self,
        reader: &Reader<'_>,
        group: &str,
    ) -> std::result::Result<MemberUpdate, ReadError> {
        let Self { replaces, add, mut remove } = self;
        let mut update = MemberUpdate::default();
        for id in &add {
            match reader.linked_person_by_subject(Scim, id)? {
                Some(person)
                    if person.entry.status == PersonStatus::Gone
                        || reader.is_in_group(group, &person.user)? => {}
                Some(person) => update.add.push(person.user),
                // Some directories list nested groups in addition to their people.
                None if reader.linked_group(id)?.is_some() => {}
                None => {
                    return Err(Refusal::invalid_param(format!("the member {id:?} does not exist")).into());
                }
            }
        }
        if reader.linked_group(group)?.is_some_and(|group| group.entry.only_adds) {
            remove.clear();
        } else if replaces {
            remove.extend(reader.linked_members(Scim, group, MEMBERS_MAX)?.into_iter().map(|(_, id)| id));
        }
        for id in remove.difference(&add) {
            if let Some(person) = reader.linked_person_by_subject(Scim, id)?
                && reader.is_in_group(group, &person.user)?
            {
                update.active_removals += usize::from(person.entry.status == PersonStatus::Active);
                update.remove.push(person.user);
            }
        }
        let members = reader.group(group)?.map_or(0, |group| group.members);
        if members + update.add.len() as u64 > (MEMBERS_MAX + update.remove.len()) as u64 {
            return Err(Refusal::invalid_param(format!("a group has at most {MEMBERS_MAX} members")).into());
        }
        Ok(update)
    }
}
