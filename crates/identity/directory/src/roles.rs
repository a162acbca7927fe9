//! Makes the members of some groups administrators, and revokes the rights that a group gave when they leave it.

use std::{collections::BTreeSet, time::Duration};

use alphorn_engine::ReadError;
use alphorn_model::{
    Aggregate, ErrorCode, Fact, OwnedUserId, Refusal,
    fact::{AccountFact, ProvisioningFact},
    provisioning::PersonStatus,
};
use alphorn_store::Reader;
use alphorn_worker::{NextRound, Worker};

use crate::queries::Queries as _;
use crate::{
    people::second_password_removal,
    service::{Directory, action, actor, audit},
};

/// Most groups whose members are administrators, and most members of each who get the rights.
pub(crate) const ADMIN_GROUPS_MAX: usize = 10;
pub(crate) const ADMINS_PER_GROUP_MAX: usize = 200;

/// The pause between rounds, which limits the reads during a large import.
const PAUSE: Duration = Duration::from_millis(200);

pub(crate) async fn follow(directory: &Directory) {
    let round = || async {
        update_roles(directory).await?;
        Ok(NextRound::OnTrigger)
    };
    Worker::new("rights of groups").on_change(&directory.role_changes).gather(PAUSE).run(round).await;
}

/// Returns true if a group makes a user an administrator.
fn is_entitled(reader: &Reader<'_>, user: &str) -> Result<bool, ReadError> {
    if reader.linked_person(user)?.is_none_or(|person| person.entry.status != PersonStatus::Active) {
        return Ok(false);
    }
    for group in reader.groups_of_admins(ADMIN_GROUPS_MAX)? {
        if reader.is_in_group(&group, user)? {
            return Ok(true);
        }
    }
    Ok(false)
}

fn lacks_rights(reader: &Reader<'_>, user: &str) -> Result<bool, ReadError> {
    let can_get_them =
        reader.account(user)?.is_some_and(|account| !account.admin && !account.locked && !account.suspended);
    Ok(can_get_them && is_entitled(reader, user)?)
}

const fn admin_by_group(granted: bool) -> Fact {
    Fact::Provisioning(ProvisioningFact::AdminByGroup { granted })
}

async fn update_roles(directory: &Directory) -> Result<(), Refusal> {
    let engine = directory.engine();
    let read = engine.read(|reader| {
        let (mut grants, mut revocations) = (BTreeSet::new(), Vec::new());
        for group in reader.groups_of_admins(ADMIN_GROUPS_MAX)? {
            if reader.group(&group)?.is_some_and(|group| group.members > ADMINS_PER_GROUP_MAX as u64) {
                tracing::warn!(group, "this group has too many members to make further ones administrators");
                continue;
            }
            for user in reader.group_members(&group, "", ADMINS_PER_GROUP_MAX)? {
                if lacks_rights(reader, &user)? {
                    grants.insert(user);
                }
            }
        }
        for user in reader.admins_by_group(2 * ADMIN_GROUPS_MAX * ADMINS_PER_GROUP_MAX)? {
            // The last administrator keeps the rights until there is another one.
            if !is_entitled(reader, &user)? && reader.has_other_admin(&user)? {
                revocations.push(user);
            }
        }
        Ok((grants, revocations))
    });
    let (grants, revocations) = read.await?;
    for user in grants {
        let decision = engine.decide(Aggregate::User(user.clone()), move |reader| {
            let mut facts = vec![
                Fact::Account(AccountFact::AdminChanged { admin: true }),
                admin_by_group(true),
                audit(action("people.admin", &user).with("admin", true)),
            ];
            facts.extend(second_password_removal(reader, &user)?);
            Ok((if lacks_rights(reader, &user)? { facts } else { Vec::new() }, ()))
        });
        decision.await?;
    }
    for user in revocations {
        let id = OwnedUserId::try_from(user.as_str()).map_err(|error| Refusal::caused_by(&error))?;
        match engine.admin(actor()).set_admin(&id, false).await {
            Err(refusal) if refusal.code == ErrorCode::Forbidden => continue,
            result => result?,
        }
        let decision = engine.decide(Aggregate::User(user.clone()), move |reader| {
            Ok((
                second_password_removal(reader, &user)?.into_iter().chain([admin_by_group(false)]).collect(),
                (),
            ))
        });
        decision.await?;
    }
    Ok(())
}
