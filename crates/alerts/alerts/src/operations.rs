//! What the server's own operations, such as self-drills, need from alerts: who is on duty, and messages.

use alphorn_domain::{MemberDetails, NewRoom};
use alphorn_engine::{ReadError, RoomCommand, member_details};
use alphorn_model::{OwnedRoomId, OwnedUserId, Refusal, TimestampMs};
use alphorn_store::Reader;
use serde_json::json;

use crate::{
    access::officers,
    duty::on_call,
    people::{is_active, is_member},
    rooms,
    service::Alerts,
    texts::Texts,
};

/// Returns who is on duty in a rota, or else the officers.
///
/// # Errors
/// If the store fails.
pub fn duty_officers(
    reader: &Reader<'_>,
    rota: Option<&str>,
    at: TimestampMs,
) -> Result<Vec<String>, ReadError> {
    rota.map_or_else(|| officers(reader), |rota| on_call(reader, rota, at))
}

impl Alerts {
    /// Sends a message to the alert room of a person, once for each key.
    ///
    /// # Errors
    /// If nothing can be written.
    pub async fn tell(&self, user: &str, key: &str, text: &str) -> Result<(), Refusal> {
        let (service, name) = (self.user.clone(), user.to_owned());
        let found = self.read(move |reader| rooms::find(reader, &service, &name)).await?;
        let room = rooms::open(self, user, found).await?;
        let content = json!({ "msgtype": "m.text", "body": text, "m.mentions": { "user_ids": [user] } });
        rooms::send(self, &room, "m.room.message", key.to_owned(), &content).await.map(drop)
    }

    /// Returns `known` if the service can still write there, and otherwise a new room with this name.
    ///
    /// # Errors
    /// If nothing can be written.
    pub async fn open_room(&self, known: Option<OwnedRoomId>, name: &str) -> Result<OwnedRoomId, Refusal> {
        let service = self.user.clone();
        let usable = self.read(move |reader| {
            let Some(id) = known else { return Ok(None) };
            let is_open = reader.room(id.as_str())?.is_some_and(|room| !room.closed);
            Ok((is_open && is_member(reader, id.as_str(), service.as_str())?).then_some(id))
        });
        if let Some(id) = usable.await? {
            return Ok(id);
        }
        let mut room = NewRoom::new(self.user.clone(), self.settings.room_version.clone());
        let displayname = Some(Texts::of(self.settings.language).service.to_owned());
        room.creator_profile = MemberDetails { displayname, ..MemberDetails::default() };
        room.name = Some(name.to_owned());
        room.creation_content.insert("m.federate".to_owned(), false.into());
        room.power_level_content_override.insert("invite".to_owned(), json!(0));
        self.engine.create_room(room).await
    }

    /// Sends a message to such a room, once for each key. Those of `people` who were never in it join first.
    ///
    /// # Errors
    /// If nothing can be written.
    pub async fn publish(
        &self,
        room: &OwnedRoomId,
        people: &[String],
        key: &str,
        text: &str,
    ) -> Result<(), Refusal> {
        for user in people {
            match self.admit_once(room, user).await {
                Err(error) if error.code.status() >= 429 => return Err(error),
                Err(error) => tracing::warn!(%error, "could not add a person to a room of the server"),
                Ok(()) => {}
            }
        }
        let content = json!({ "msgtype": "m.text", "body": text, "m.mentions": {} });
        rooms::send(self, room, "m.room.message", key.to_owned(), &content).await.map(drop)
    }

    async fn admit_once(&self, room: &OwnedRoomId, user: &str) -> Result<(), Refusal> {
        let (id, name) = (room.clone(), user.to_owned());
        let details = self.read(move |reader| {
            let room = reader.room(id.as_str())?.ok_or_else(Refusal::node_behind)?;
            let is_new = reader.member(room.nid, &name)?.is_none() && is_active(reader, &name)?;
            is_new.then(|| member_details(reader, &name)).transpose()
        });
        let (Some(details), Ok(user)) = (details.await?, OwnedUserId::try_from(user)) else { return Ok(()) };
        let handle = self.engine.room(room);
        handle.execute(RoomCommand::Admit { user: user.clone(), details: details.clone() }).await?;
        handle.execute(RoomCommand::Join { user, details }).await.map(drop)
    }
}
