//! Two people whose work leaves superseded records in the log.

use serde_json::{Value, json};

use crate::http::Client;
use crate::user::{new_transaction_id, room_path};
use crate::{Server, User};

/// A room in which one person writes, and the other one reads.
#[derive(Debug)]
pub struct Ward {
    /// Sends messages and keys.
    pub author: User,
    reader: User,
    /// The id of the room.
    pub room: String,
    /// The reader's sync token from before the work.
    since: Value,
}

impl Ward {
    /// Creates the room.
    pub async fn open(author: User, reader: User) -> Self {
        let room = author.create_room(json!({ "invite": [reader.user_id] })).await;
        reader.join(&room).await;
        let since = reader.sync(None).await["next_batch"].take();
        Self { author, reader, room, since }
    }

    /// Sends messages that are read, each with a key. Only the last key is not fetched.
    pub async fn work(&self, messages: usize) {
        let Self { author, reader, room, .. } = self;
        for number in 1..=messages {
            let event = author.send_text(room, &number.to_string()).await;
            reader
                .post(&room_path(room, "read_markers"), json!({ "m.read": event, "m.fully_read": event }))
                .await
                .expect_ok();
            if number == messages {
                let mut sync = reader.sync(None).await;
                while sync["to_device"]["events"][0].is_object() {
                    sync = reader.sync(sync["next_batch"].as_str()).await;
                }
                crate::alerts::until("the keys are delivered", async || {
                    reader.sync(None).await["to_device"]["events"][0].is_null()
                })
                .await;
            }
            let path = format!("/_matrix/client/v3/sendToDevice/m.room.encrypted/{}", new_transaction_id());
            author
                .put(&path, json!({ "messages": { &reader.user_id: { "*": { "for": event } } } }))
                .await
                .expect_ok();
        }
    }

    /// Returns what the reader gets from a server, with the old token and without one.
    pub async fn view(&self, server: &Server) -> Vec<Value> {
        self.view_through(server.client().clone()).await
    }

    /// Like [`Ward::view`], for any client.
    pub async fn view_through(&self, client: Client) -> Vec<Value> {
        let reader = self.reader.with_client(client);
        let mut view: Vec<_> =
            reader.messages(&self.room).await.iter().map(|event| event["event_id"].clone()).collect();
        for since in [self.since.as_str(), None] {
            let sync = reader.sync(since).await;
            let room = &sync["rooms"]["join"][&self.room];
            let receipts = room["ephemeral"]["events"]
                .as_array()
                .and_then(|all| all.iter().find(|event| event["type"] == "m.receipt"));
            view.push(json!([
                sync["to_device"],
                receipts,
                room["account_data"],
                room["unread_notifications"]
            ]));
        }
        view
    }
}
