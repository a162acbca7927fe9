//! Notifies users who share a room when somebody's device list changes. Their long polls are subscribed to their own
//! topics, and not to that user's. Specification: Client-Server API, "Tracking the device list for a user".

use alphorn_model::{
    Aggregate, Fact,
    fact::{AccountFact, KeysFact, RoomFact},
};
use alphorn_store::Membership;
use tokio::sync::mpsc;

use crate::{
    Engine, Priority, Topic,
    notifier::{Kind, Urgency},
};

/// Most changes that wait to be processed. Clients receive later ones with the next notification.
const WAITING_CHANGES_MAX: usize = 10_000;

impl Engine {
    /// Processes each record that changes a device list or a membership, whichever node wrote it.
    pub(crate) async fn notify_of_device_list_changes(&self) {
        let (sender, mut changes) = mpsc::channel(WAITING_CHANGES_MAX);
        self.notifier().add_record_hook(move |record| {
            if record.facts.iter().any(|fact| changes_device_list(fact) || may_change_membership(fact)) {
                let _full = sender.try_send(record.aggregate.clone());
            }
        });

        while let Some(aggregate) = changes.recv().await {
            match aggregate {
                Aggregate::User(user) => self.notify_contacts(user).await,
                Aggregate::Room(room) => self.notify_writers(&room),
                _ => {}
            }
        }
    }

    async fn notify_contacts(&self, user: String) {
        let rooms =
            self.read_short(move |reader| Ok(reader.room_ids_with_membership(&user, Membership::Join)?));
        let rooms = rooms
            .await
            .inspect_err(|error| tracing::warn!(%error, "could not notify users who share a room"));

        for room in rooms.unwrap_or_default() {
            self.notify_writers(&room);
            for topic in [Topic::room(&room), Topic::DeviceLists(room.into())] {
                self.notifier().notify(&topic, Urgency::NowIfRare(Kind::Recipients));
            }
        }
    }

    /// Those who are typing in a room are about to encrypt for its members, so nothing is gathered for them.
    fn notify_writers(&self, room: &str) {
        for writer in self.ephemeral().typing(room).into_iter().flat_map(|(users, _)| users) {
            self.notifier().notify(&Topic::user(writer.as_str()), Urgency::Now(Priority::Conversation));
        }
    }
}

fn may_change_membership(fact: &Fact) -> bool {
    matches!(fact, Fact::Room(RoomFact::Event(event)) if event.pdu.get().contains("\"m.room.member\""))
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
