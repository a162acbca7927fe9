//! Alert rooms: each person has one with the alert service, so that every Matrix client receives alerts and answers stay
//! private.

use std::time::Duration;

use alphorn_alert_tables::prelude::*;
use alphorn_domain::{MemberDetails, NewEvent, NewRoom};
use alphorn_engine::{ReadError, RoomCommand, member_details};
use alphorn_model::{
    Aggregate, Fact, OwnedEventId, OwnedRoomId, OwnedUserId, RawJson, Refusal,
    alert::Channel,
    fact::{AccountFact, AlertSetupFact, Transaction},
};
use alphorn_store::{Membership, Reader};
use alphorn_worker::NextRound;
use futures_util::future::join_all;
use serde_json::{Map, Value, json};

use crate::{people::is_active_account, service::Alerts, texts::Texts};

/// The field of messages that names their alert.
pub(crate) const ALERT_FIELD: &str = "io.alphorn.alert";

/// How often rooms are created for new accounts.
const PREPARE_INTERVAL: Duration = Duration::from_secs(300);

/// Rooms that are created at the same time, ahead of alerts.
const PREPARED_AT_ONCE: usize = 10;

const DIRECT_CHATS: &str = "m.direct";

/// The alert room of a person.
#[derive(Clone)]
pub struct AlertRoom {
    /// Its id.
    pub id: OwnedRoomId,
    is_joined: bool,
}

/// Returns the alert room of a person, unless an administrator has closed it or removed the service from it.
pub fn find(reader: &Reader<'_>, service: &OwnedUserId, user: &str) -> Result<Option<AlertRoom>, ReadError> {
    let Some(nid) = reader.alert_room(user)? else { return Ok(None) };
    let Some(room) = reader.room_by_nid(nid)?.filter(|room| !room.closed) else { return Ok(None) };
    let membership = |user| reader.member(nid, user).map(|member| member.map(|member| member.membership));
    let own = membership(user)?;
    if membership(service.as_str())? != Some(Membership::Join) || own == Some(Membership::Ban) {
        return Ok(None);
    }
    let is_joined = own == Some(Membership::Join);
    Ok(OwnedRoomId::try_from(room.room_id).ok().map(|id| AlertRoom { id, is_joined }))
}

/// Returns the alert room of a person. It is created if necessary, and a person who has left it joins again.
pub async fn open(alerts: &Alerts, user: &str, found: Option<AlertRoom>) -> Result<OwnedRoomId, Refusal> {
    let room = match found {
        Some(AlertRoom { id, is_joined: true }) => return Ok(id),
        Some(AlertRoom { id, .. }) => id,
        None => create(alerts, user.to_owned()).await?,
    };
    let name = user.to_owned();
    let details = alerts.read(move |reader| member_details(reader, &name)).await?;
    let user = OwnedUserId::try_from(user).map_err(|error| Refusal::caused_by(&error))?;
    let handle = alerts.engine.room(&room);
    handle.execute(RoomCommand::Admit { user: user.clone(), details: details.clone() }).await?;
    handle.execute(RoomCommand::Join { user: user.clone(), details }).await?;
    // The person's account data may be full, which must not stop an alert.
    if let Err(error) = mark_direct(alerts, user.to_string(), room.clone()).await {
        tracing::debug!(%error, "could not mark an alert room as a direct chat");
    }
    Ok(room)
}

/// The person joins only after the room is assigned, so that neither a crash nor a race leaves them with two rooms.
async fn create(alerts: &Alerts, user: String) -> Result<OwnedRoomId, Refusal> {
    let texts = Texts::of(alerts.settings.language);
    let mut room = NewRoom::new(alerts.user.clone(), alerts.settings.room_version.clone());
    room.creator_profile =
        MemberDetails { displayname: Some(texts.service.to_owned()), ..MemberDetails::default() };
    room.topic = Some(texts.topic.to_owned());
    room.creation_content.insert("m.federate".to_owned(), false.into());
    let levels = [("invite", json!(100)), ("state_default", json!(100)), ("events", json!({}))];
    room.power_level_content_override.extend(levels.map(|(key, value)| (key.to_owned(), value)));
    let (created, service) = (alerts.engine.create_room(room).await?, alerts.user.clone());
    let decision = alerts.engine.decide(Aggregate::User(user.clone()), move |reader| {
        Ok(match find(reader, &service, &user)? {
            Some(existing) => (Vec::new(), existing.id),
            None => (vec![Fact::AlertSetup(AlertSetupFact::RoomAssigned(created.clone()))], created.clone()),
        })
    });
    decision.await
}

async fn mark_direct(alerts: &Alerts, user: String, room: OwnedRoomId) -> Result<(), Refusal> {
    let service = alerts.user.to_string();
    let decision = alerts.engine.decide(Aggregate::User(user.clone()), move |reader| {
        let stored = reader.account_datum(&user, "", DIRECT_CHATS)?;
        let mut chats: Map<String, Value> =
            stored.and_then(|stored| serde_json::from_str(stored.get()).ok()).unwrap_or_default();
        chats.insert(service.clone(), json!([room]));
        let content = RawJson::of(&chats).map_err(|error| Refusal::caused_by(&error))?;
        let fact = AccountFact::AccountDataSet { room: None, kind: DIRECT_CHATS.to_owned(), content };
        Ok((vec![Fact::Account(fact)], ()))
    });
    decision.await
}

/// Sends an event as the service. The room stores it once, however often it is sent with the same `id`.
pub async fn send(
    alerts: &Alerts,
    room: &OwnedRoomId,
    event_type: &str,
    id: String,
    content: &Value,
) -> Result<OwnedEventId, Refusal> {
    let content = RawJson::of(content).map_err(|error| Refusal::caused_by(&error))?;
    let mut event = NewEvent::new(alerts.user.clone(), event_type, None, content);
    event.transaction = Some(Transaction { user: alerts.user.clone(), device: String::new(), id });
    Ok(alerts.engine.room(room).execute(RoomCommand::Event(event)).await?.event_id)
}

/// Creates missing rooms as soon as anybody has a role, so that the first alert does not wait for them.
pub(crate) async fn prepare(alerts: &Alerts) -> Result<NextRound, Refusal> {
    if alerts.read(|reader| Ok(reader.alert_role_holders("", 1)?.is_empty())).await? {
        return Ok(NextRound::OnTrigger);
    }
    let mut next = Some(String::new());
    while let Some(after) = next {
        wait_for_deliveries(alerts).await?;
        let people;
        (people, next) = alerts.engine.read(move |reader| people_without_room(reader, &after)).await?;
        let results = join_all(people.iter().map(|user| open(alerts, user, None))).await;
        if let Some(error) = results.into_iter().find_map(Result::err) {
            tracing::warn!(%error, "could not prepare an alert room");
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    }
    Ok(NextRound::Within(PREPARE_INTERVAL))
}

/// An alert creates missing rooms in the same order. Working at the same time would create many of them twice.
async fn wait_for_deliveries(alerts: &Alerts) -> Result<(), Refusal> {
    loop {
        let now = alerts.engine.now_ms();
        if alerts
            .engine
            .read(move |reader| Ok(reader.due_deliveries(Channel::Chat, now, 1, 1)?.is_empty()))
            .await?
        {
            return Ok(());
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// Returns some people without a room, and the last account that was examined.
fn people_without_room(reader: &Reader<'_>, after: &str) -> Result<(Vec<String>, Option<String>), ReadError> {
    let (mut people, mut last) = (Vec::new(), None);
    for account in reader.accounts_after(after, 100)? {
        if is_active_account(&account) && reader.alert_room(&account.user)?.is_none() {
            people.push(account.user.clone());
        }
        last = Some(account.user);
        if people.len() == PREPARED_AT_ONCE {
            break;
        }
    }
    Ok((people, last))
}
