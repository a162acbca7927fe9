//! Whom a record concerns, and how urgently. What is not named here wakes its aggregate's subscribers at once.

use std::{borrow::Cow, num::NonZeroUsize};

use alphorn_domain::read::push::KEYS_SHARED;
use alphorn_model::{
    Aggregate, Fact, Record, Relation,
    alert::SERVICE_LOCALPART,
    fact::{AccountFact, EventFact, KeysFact, RoomFact, StateChange},
};
use lru::LruCache;
use serde::{Deserialize, de::IgnoredAny};
use serde_json::value::RawValue;

use super::{Kind, Topic, Urgency, subscribers::CONVERSATION_MEMBERS_MAX};
use crate::Priority;

/// The number of recent messages whose authors learn of ticks and reactions before the rest of the room.
const MESSAGES_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(16_383);

/// The reaction with which a participant of a call asks to speak.
const RAISED_HAND: char = '🖐';

const MEMBER: &str = "m.room.member";
const NOW: Urgency = Urgency::Now(Priority::Conversation);

type Notifications = Vec<(Topic, Urgency)>;

#[derive(Deserialize)]
struct Event<'a> {
    #[serde(rename = "type", borrow)]
    kind: Cow<'a, str>,
    #[serde(borrow)]
    sender: Cow<'a, str>,
    state_key: Option<String>,
    #[serde(borrow)]
    content: &'a RawValue,
    #[serde(rename = "msc4354_sticky")]
    sticky: Option<IgnoredAny>,
}

#[derive(Default, Deserialize)]
struct Content {
    membership: Option<String>,
    msgtype: Option<String>,
}

impl Event<'_> {
    fn content(&self) -> Content {
        serde_json::from_str(self.content.get()).unwrap_or_default()
    }
}

/// Turns records into notifications.
pub(super) struct Routing {
    /// The topics of the authors of recent messages, by event id.
    authors: LruCache<String, Topic>,
}

impl Default for Routing {
    fn default() -> Self {
        Self { authors: LruCache::new(MESSAGES_MAX) }
    }
}

impl Routing {
    pub(super) fn route(&mut self, record: &Record) -> Notifications {
        let own_topic = match &record.aggregate {
            Aggregate::Room(id) => Some(Topic::room(id)),
            Aggregate::User(id) => Some(Topic::user(id)),
            Aggregate::Media(id) => Some(Topic::media(id)),
            Aggregate::Approvals(id) => Some(Topic::Approvals(id.as_str().into())),
            _ => None,
        };

        let mut notifications = Vec::new();
        let mut urgencies = Vec::new();
        for fact in &record.facts {
            let urgency = self.route_fact(fact, &mut notifications);
            urgencies.extend(urgency.filter(|urgency| !urgencies.contains(urgency)));
        }

        // Memberships change whose devices the members have to know.
        if let Some(Topic::Room(id)) =
            own_topic.clone().filter(|_| urgencies.contains(&Urgency::NowIfRare(Kind::Recipients)))
        {
            notifications.push((Topic::DeviceLists(id), Urgency::NowIfRare(Kind::Recipients)));
        }
        notifications.extend(urgencies.into_iter().filter_map(|urgency| Some((own_topic.clone()?, urgency))));
        notifications
    }

    /// Returns the urgency of a fact for its own aggregate, and adds the notifications of other topics.
    fn route_fact(&mut self, fact: &Fact, others: &mut Notifications) -> Option<Urgency> {
        Some(match fact {
            Fact::Room(RoomFact::Event(event)) => self.route_event(event, others),
            Fact::Room(RoomFact::StateResolved { changes }) => {
                others.extend(changed_members(changes));
                NOW
            }
            Fact::Room(fact) => {
                if matches!(fact, RoomFact::HistoryPurgeBegan { .. } | RoomFact::ShutdownBegan { .. }) {
                    others.push((Topic::RoomJobs, NOW));
                }
                // The removal of old contents is not a change for clients, until a purge of history is complete.
                let ends_purge = matches!(fact, RoomFact::HistoryPurged { is_last: true, .. });
                return (!fact.is_removal() || ends_purge).then_some(NOW);
            }
            Fact::Account(AccountFact::ReceiptMoved { room, kind, event, .. }) => {
                // A private receipt must not show in the time at which the author's poll returns.
                let author = self.authors.get(event.as_str()).filter(|_| kind == "m.read");
                others.extend(author.map(|author| (author.clone(), Urgency::Gathered)));
                others.push((Topic::room(room.as_str()), Urgency::Lazy));
                Urgency::Gathered
            }
            Fact::Account(AccountFact::AccountDataSet { kind, .. }) if kind == "m.fully_read" => {
                Urgency::Gathered
            }
            Fact::Keys(KeysFact::ToDeviceSent { messages, .. }) => {
                let is_broadcast = messages.len() as u64 > CONVERSATION_MEMBERS_MAX;
                let urgency = if is_broadcast { Urgency::Now(Priority::Broadcast) } else { NOW };
                others.extend(messages.iter().map(|message| (Topic::user(message.user.as_str()), urgency)));
                Urgency::Never
            }
            Fact::Keys(
                KeysFact::ToDeviceReceived { .. }
                | KeysFact::BackupKeysStored { .. }
                | KeysFact::OneTimeKeysUploaded { .. }
                | KeysFact::OneTimeKeyClaimed { .. }
                | KeysFact::FallbackKeyUsed { .. },
            ) => Urgency::Never,
            _ => NOW,
        })
    }

    fn route_event(&mut self, fact: &EventFact, others: &mut Notifications) -> Urgency {
        others.extend(changed_members(&fact.resolved));
        let Ok(event) = serde_json::from_str::<Event<'_>>(fact.pdu.get()) else { return NOW };

        if let Some(member) = event.state_key.as_deref().filter(|_| event.kind == MEMBER) {
            // The member may not be subscribed to the room yet, and an inviter is about to share keys.
            others.extend([member, &event.sender].map(|user| (Topic::user(user), NOW)));
            let is_gone = matches!(event.content().membership.as_deref(), Some("leave" | "ban"));
            let is_removed = is_gone && member != event.sender;
            return if is_removed || !fact.resolved.is_empty() {
                NOW
            } else {
                Urgency::NowIfRare(Kind::Recipients)
            };
        }
        if event.state_key.is_some() || event.sticky.is_some() || !fact.resolved.is_empty() {
            return NOW;
        }

        // Only local senders have a transaction. The service's notices, such as confirmations, do not ring.
        let is_from_service =
            fact.transaction.as_ref().is_some_and(|sent| sent.user.localpart() == SERVICE_LOCALPART);
        if is_from_service && event.content().msgtype.as_deref() == Some("m.text") {
            return Urgency::Now(Priority::Alert);
        }

        let sender = Topic::user(&event.sender);
        if event.kind == KEYS_SHARED {
            others.push((sender, NOW));
            return Urgency::Gathered;
        }
        if let Some(relation) =
            Relation::parse(event.content.get()).filter(|relation| self.is_response(relation))
        {
            others
                .extend(self.authors.get(&relation.parent).map(|author| (author.clone(), Urgency::Gathered)));
            others.push((sender, NOW));
            return Urgency::Gathered;
        }
        self.authors.put(fact.event_id.to_string(), sender);
        NOW
    }

    /// Returns true for what any member may add to a message: a reaction, a vote or a confirmation. Calls use references too,
    /// but to the state of a participant.
    fn is_response(&self, relation: &Relation) -> bool {
        match relation.rel_type.as_str() {
            "m.annotation" => !relation.key.as_ref().is_some_and(|key| key.starts_with(RAISED_HAND)),
            "m.reference" => self.authors.contains(&relation.parent),
            _ => false,
        }
    }
}

fn changed_members(changes: &[StateChange]) -> impl Iterator<Item = (Topic, Urgency)> {
    changes.iter().filter(|(kind, ..)| kind == MEMBER).map(|(_, user, _)| (Topic::user(user), NOW))
}
