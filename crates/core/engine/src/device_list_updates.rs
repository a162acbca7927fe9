//! Notifies users who share a room when somebody's device list changes. Their long polls are subscribed to their own
//! topics, and not to that user's. Specification: Client-Server API, "Tracking the device list for a user".

use std::collections::BTreeSet;

use alphorn_model::{
    Aggregate, Fact,
    fact::{AccountFact, KeysFact},
};
use alphorn_store::{Membership, Reader, StoreError};
use tokio::sync::mpsc;

use crate::{Engine, Topic};

/// Most members of one room that are notified. The others receive the change with the next notification.
const NOTIFIED_MEMBERS_MAX: usize = 1_000;

/// Most changes that wait to be processed. Clients receive later ones with the next notification.
const WAITING_CHANGES_MAX: usize = 10_000;

impl Engine {
    /// Processes each record that changes a device list, whichever node wrote it.
    pub(crate) async fn notify_of_device_list_changes(&self) {
        let (sender, mut changed_users) = mpsc::channel(WAITING_CHANGES_MAX);
        self.notifier().add_record_hook(move |record| {
            if let Aggregate::User(user) = &record.aggregate
                && record.facts.iter().any(changes_device_list)
            {
                let _full = sender.try_send(user.clone());
            }
        });
        while let Some(user) = changed_users.recv().await {
            match self.read(move |reader| Ok(users_sharing_rooms(reader, &user)?)).await {
                // Each user has a topic: a client may be subscribed to no room, but only to its keys and messages.
                Ok(users) => users.iter().for_each(|user| self.notifier().notify(&Topic::user(user))),
                Err(error) => tracing::warn!(%error, "could not notify users who share a room"),
            }
        }
    }
}

fn users_sharing_rooms(reader: &Reader<'_>, user: &str) -> Result<BTreeSet<String>, StoreError> {
    let mut users = BTreeSet::new();
    for joined in reader.rooms_with_membership(user, Membership::Join)? {
        let members = reader.members_with_membership(joined.room, Membership::Join, NOTIFIED_MEMBERS_MAX)?;
        users.extend(members.into_iter().map(|member| member.user));
    }
    Ok(users)
}

const fn changes_device_list(fact: &Fact) -> bool {
    matches!(
        fact,
        Fact::Keys(
            KeysFact::DeviceKeysUploaded { .. }
                | KeysFact::CrossSigningUploaded { .. }
                | KeysFact::SignatureUploaded { .. }
                | KeysFact::DeviceListChanged {}
                | KeysFact::DehydratedDeviceSet { .. }
        ) | Fact::Account(AccountFact::DeviceRenamed { .. } | AccountFact::DeviceDeleted { .. })
    )
}
