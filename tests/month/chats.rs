//! What people have received in their chats for alerts.

use std::collections::BTreeMap;

use alphorn_tests::user::room_path;
use alphorn_tests::{User, segment};

use crate::calendar::Time;
use crate::hospital::{Hospital, Name, items, text, user_id};

pub(crate) struct ChatMessage {
    pub(crate) at: Time,
    pub(crate) headline: String,
}

struct Chat {
    room_id: String,
    /// Where to continue reading.
    token: Option<String>,
    messages: Vec<ChatMessage>,
}

/// Remembers the messages like a phone, and fetches only new ones.
#[derive(Default)]
pub(crate) struct Chats(BTreeMap<Name, Chat>);

impl Chats {
    pub(crate) async fn read(&mut self, hospital: &Hospital, name: Name) -> &[ChatMessage] {
        let user = hospital.user(name);
        if !self.0.contains_key(name) {
            self.0.insert(name, Chat { room_id: find_room(user).await, token: None, messages: Vec::new() });
        }

        let chat = self.0.get_mut(name).unwrap();
        while chat.read_page(user).await {}
        &chat.messages
    }
}

impl Chat {
    const PAGE_EVENTS: usize = 100;

    /// Returns true if there may be another page.
    async fn read_page(&mut self, user: &User) -> bool {
        let from = self.token.as_ref().map(|token| format!("&from={}", segment(token))).unwrap_or_default();
        let query = format!("messages?dir=f&limit={}{from}", Self::PAGE_EVENTS);
        let page = user.get(&room_path(&self.room_id, &query)).await.expect_ok();

        let events = items(&page["chunk"]);
        for event in events {
            if let Some(headline) = event["content"]["body"].as_str().and_then(|body| body.lines().next()) {
                let at = event["origin_server_ts"].as_u64().unwrap();
                self.messages.push(ChatMessage { at, headline: headline.to_owned() });
            }
        }

        if !events.is_empty() {
            self.token = Some(text(&page["end"]));
        }
        events.len() == Self::PAGE_EVENTS
    }
}

async fn find_room(user: &User) -> String {
    let path = format!("/_matrix/client/v3/user/{}/account_data/m.direct", segment(&user.user_id));
    text(&user.get(&path).await.expect_ok()[user_id("_alerts")][0])
}
