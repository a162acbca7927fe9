//! The visitor's chats. Those with a history are unencrypted, because she has no keys before her first sign-in.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result};
use serde_json::{Value, json};

use super::content::Room;
use crate::api::{ADMIN, Api, MATRIX, escape, string};
use crate::device::MEGOLM;
use crate::hospital::{Person, VISITOR, user_id};

/// A text that begins with this mentions the visitor.
const MENTION: &str = "@Marie";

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

    pub(super) async fn create_for_groups(&self, room: &Room, groups: &Value) -> Result<String> {
        let options = json!({ "name": room.name, "topic": room.topic, "preset": "public_chat" });
        let id = self.create(self.guide, options).await?;
        for name in &room.groups {
            let path = format!("{ADMIN}/groups/{}/rooms/{}", string(groups, name)?, escape(&id));
            self.guide.put(path, &json!({})).await?;
        }

        // The server adds the members of groups in the background, which the authors do not wait for.
        let authors: BTreeSet<&String> = room.messages.iter().map(|(username, _)| username).collect();
        for username in authors {
            self.api_of(username)?.join(&id).await?;
        }

        for ((username, text), number) in room.messages.iter().zip(1..) {
            let sent = self.api_of(username)?.send_event(&id, "m.room.message", &message(text)).await?;
            if room.read == number {
                let marks = json!({ "m.fully_read": sent["event_id"], "m.read": sent["event_id"] });
                self.visitor.post(format!("{MATRIX}/rooms/{}/read_markers", escape(&id)), &marks).await?;
            }
        }
        Ok(id)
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

fn message(text: &str) -> Value {
    let Some(rest) = text.strip_prefix(MENTION) else { return json!({ "msgtype": "m.text", "body": text }) };

    let visitor = user_id(VISITOR);
    json!({
        "msgtype": "m.text", "body": text, "m.mentions": { "user_ids": [visitor] },
        "format": "org.matrix.custom.html",
        "formatted_body": format!(r#"<a href="https://matrix.to/#/{visitor}">{MENTION}</a>{rest}"#),
    })
}
