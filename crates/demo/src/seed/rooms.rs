//! The visitor's chats. Those with a history are unencrypted, because she has no keys before her first sign-in.

use anyhow::{Context as _, Result};
use serde_json::{Value, json};

use super::content::Room;
use crate::api::{ADMIN, Api, MATRIX, escape, string};
use crate::device::MEGOLM;
use crate::hospital::{Person, VISITOR, user_id};

pub(super) struct Rooms<'a> {
    pub(super) guide: &'a Api,
    pub(super) visitor: &'a Api,
    pub(super) staff: &'a [Person],
}

impl Rooms<'_> {
    pub(super) async fn create_direct(&self, username: &str) -> Result<String> {
        let encryption = json!({ "type": "m.room.encryption", "content": { "algorithm": MEGOLM } });
        let options =
            json!({ "preset": "trusted_private_chat", "is_direct": true, "initial_state": [encryption] });
        self.create(self.api_of(username)?, options).await
    }

    /// As a favourite, the tour stays at the top of the list.
    pub(super) async fn create_tour(&self) -> Result<String> {
        let room = self
            .create(
                self.guide,
                json!({ "name": "Tour", "room_alias_name": "tour", "topic": "A short tour of Alphorn" }),
            )
            .await?;
        let tag = format!("{MATRIX}/user/{}/rooms/{}/tags/m.favourite", user_id(VISITOR), escape(&room));
        self.visitor.put(tag, &json!({})).await?;
        Ok(room)
    }

    pub(super) async fn create_for_groups(&self, room: &Room, groups: &Value) -> Result<()> {
        let options = json!({ "name": room.name, "topic": room.topic, "preset": "public_chat" });
        let id = self.create(self.guide, options).await?;
        for name in &room.groups {
            let path = format!("{ADMIN}/groups/{}/rooms/{}", string(groups, name)?, escape(&id));
            self.guide.put(path, &json!({})).await?;
        }

        // The server adds the members of groups in the background, which the authors do not wait for.
        for (username, _) in &room.messages {
            self.api_of(username)?.join(&id).await?;
        }
        for (username, text) in &room.messages {
            self.api_of(username)?.say(&id, text).await?;
        }
        Ok(())
    }

    async fn create(&self, creator: &Api, mut options: Value) -> Result<String> {
        options["invite"] = json!([user_id(VISITOR)]);
        let created = creator.post(format!("{MATRIX}/createRoom"), &options).await?;

        let room = string(&created, "room_id")?;
        self.visitor.join(room).await?;
        Ok(room.to_owned())
    }

    fn api_of(&self, username: &str) -> Result<&Api> {
        let person = self.staff.iter().find(|person| person.username == username);
        Ok(&person.with_context(|| format!("{username} is not among the staff"))?.api)
    }
}
