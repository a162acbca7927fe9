//! Messages of the archive to one person, in a room of their own, so that every client shows them.

use std::collections::HashSet;

use alphorn_domain::{NewEvent, NewRoom};
use alphorn_engine::{ARCHIVE_FIELD, Engine, ReadError, RoomCommand, is_room_creator, member_details};
use alphorn_model::{ErrorCode, OwnedRoomId, OwnedUserId, Refusal, RoomVersionId, fact::Transaction};
use alphorn_store::{ArchiveSetup, Reader};
use serde_json::json;

use crate::{completeness::Origin, raw_json, texts::Texts};

const HOUR_MS: u64 = 3_600_000;

/// Most senders in an hour of whom the records managers are told. Their page lists the others.
const SENDERS_PER_HOUR_MAX: usize = 20;

/// The holders of roles among whom records managers are looked for.
const ROLE_HOLDERS_MAX: usize = 1_000;

/// Sends notices. Each is sent at most once an hour, also across restarts, because its transaction id names the hour.
pub(crate) struct Notices {
    engine: Engine,
    setup: ArchiveSetup,
    room_version: RoomVersionId,
    hour: u64,
    /// What was sent in that hour.
    sent: HashSet<String>,
}

fn parse_user(user: &str) -> Result<OwnedUserId, Refusal> {
    OwnedUserId::try_from(user).map_err(|error| Refusal::caused_by(&error))
}

/// Returns the room that the archive has created for a person, unless they have left it.
fn find_room(reader: &Reader<'_>, archive: &str, user: &str) -> Result<Option<OwnedRoomId>, ReadError> {
    for nid in reader.common_rooms(user, archive)? {
        if let Some(room) = reader.room_by_nid(nid)?.filter(|room| room.class.is_none() && !room.closed)
            && is_room_creator(reader, nid, archive)?
        {
            return Ok(OwnedRoomId::try_from(room.room_id).ok());
        }
    }
    Ok(None)
}

impl Notices {
    pub(crate) fn new(engine: Engine, setup: ArchiveSetup, room_version: RoomVersionId) -> Self {
        Self { engine, setup, room_version, hour: 0, sent: HashSet::new() }
    }

    const fn texts(&self) -> &'static Texts {
        Texts::of(self.setup.language)
    }

    /// Returns true if a notice was not sent in this hour.
    fn is_due(&mut self, name: &str) -> bool {
        let hour = self.engine.now_ms() / HOUR_MS;
        if std::mem::replace(&mut self.hour, hour) != hour {
            self.sent.clear();
        }
        !self.sent.contains(name)
    }

    /// Tells a sender and the records managers that a key is missing.
    pub(crate) async fn key_missing(&mut self, origin: &Origin) -> Result<(), Refusal> {
        let Origin { sender, device } = origin;
        if !self.is_due(sender) {
            return Ok(());
        }
        let (id, device) = (format!("{}-{sender}", self.hour), device.as_deref().unwrap_or("?"));
        let body = self.texts().own_key_missing.replace("{device}", device);
        self.send(sender, "own_key_missing", &id, &body).await?;
        if self.sent.len() < SENDERS_PER_HOUR_MAX {
            let body = self.texts().key_missing.replace("{sender}", sender).replace("{device}", device);
            self.send_to_managers("key_missing", &id, &body).await?;
        }
        self.sent.insert(sender.clone());
        Ok(())
    }

    /// Tells the records managers that the archiver fetches no keys.
    pub(crate) async fn archiver_silent(&mut self) -> Result<(), Refusal> {
        const KIND: &str = "archiver_silent";
        if self.is_due(KIND) {
            self.send_to_managers(KIND, &self.hour.to_string(), self.texts().archiver_silent).await?;
            self.sent.insert(KIND.to_owned());
        }
        Ok(())
    }

    /// Tells the records managers once a day that too few shares are proved.
    pub(crate) async fn shares_unproved(&mut self, proved: usize, threshold: u8) -> Result<(), Refusal> {
        const KIND: &str = "shares_unproved";
        if self.is_due(KIND) {
            let body = self.texts().shares_unproved.replace("{proved}", &proved.to_string());
            let body = body.replace("{officers}", &threshold.to_string());
            self.send_to_managers(KIND, &(self.hour / 24).to_string(), &body).await?;
            self.sent.insert(KIND.to_owned());
        }
        Ok(())
    }

    async fn send_to_managers(&self, kind: &str, id: &str, body: &str) -> Result<(), Refusal> {
        let holders =
            self.engine.read(|reader| Ok(reader.compliance_role_holders("", ROLE_HOLDERS_MAX)?)).await?;
        for (user, _) in holders.iter().filter(|(_, roles)| roles.records_manager) {
            self.send(user, kind, id, body).await?;
        }
        Ok(())
    }

    /// Fails only if a retry can help, so that one person cannot keep notices from the others.
    async fn send(&self, user: &str, kind: &str, id: &str, body: &str) -> Result<(), Refusal> {
        match Box::pin(self.try_send(user, kind, id, body)).await {
            Err(refusal) if refusal.code != ErrorCode::WritesUnavailable => {
                tracing::warn!(%refusal, kind, "could not send a notice of the archive");
                Ok(())
            }
            result => result,
        }
    }

    async fn try_send(&self, user: &str, kind: &str, id: &str, body: &str) -> Result<(), Refusal> {
        let (archive, name) = (self.setup.user_id.clone(), user.to_owned());
        let found = self.engine.read(move |reader| {
            let is_active = reader.account(&name)?.is_some_and(|account| !account.deactivated);
            is_active.then(|| find_room(reader, &archive, &name)).transpose()
        });
        let room = match found.await? {
            None => return Ok(()),
            Some(Some(room)) => room,
            Some(None) => self.create_room(parse_user(user)?).await?,
        };
        let archive = parse_user(&self.setup.user_id)?;
        let content = raw_json(&json!({ "msgtype": "m.text", "body": body, ARCHIVE_FIELD: kind }))?;
        let mut event = NewEvent::new(archive.clone(), "m.room.message", None, content);
        event.transaction =
            Some(Transaction { user: archive, device: String::new(), id: format!("{kind}-{id}") });
        self.engine.room(&room).execute(RoomCommand::Event(event)).await.map(drop)
    }

    async fn create_room(&self, user: OwnedUserId) -> Result<OwnedRoomId, Refusal> {
        let mut room = NewRoom::new(parse_user(&self.setup.user_id)?, self.room_version.clone());
        room.creator_profile.displayname = Some(self.texts().name.to_owned());
        room.name = Some(self.texts().name.to_owned());
        room.creation_content.insert("m.federate".to_owned(), false.into());
        let levels = ["events_default", "invite", "state_default"].map(|key| (key.to_owned(), json!(100)));
        room.power_level_content_override
            .extend(levels.into_iter().chain([("events".to_owned(), json!({}))]));
        let room = Box::pin(self.engine.create_room(room)).await?;
        let name = user.to_string();
        let details = self.engine.read(move |reader| member_details(reader, &name)).await?;
        let admit = RoomCommand::Admit { user: user.clone(), details: details.clone() };
        for command in [admit, RoomCommand::Join { user, details }] {
            Box::pin(self.engine.room(&room).execute(command)).await?;
        }
        Ok(room)
    }
}
