//! What a simulated person does: answer alerts as the desktop program does, and chat and approve as a Matrix client does.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::time::Duration;

use anyhow::Result;
use futures_util::future::join_all;
use serde_json::{Value, json};
use tokio::time::sleep;

use crate::api::{ALERTS, APPROVALS, Api, MATRIX, entries, escape, items, string};
use crate::device::ENCRYPTED;
use crate::hospital::{Hospital, IN_TROUBLE, Person, VISITOR, user_id};
use crate::terminal::report_failure;

const FIRST_ANSWER: u8 = 1;
const NEED_HELP: u8 = 2;
const LOCATION: &str = "Room 412, with a patient who cannot walk";

const SYNC_TIMEOUT: Duration = Duration::from_secs(20);
/// A request for approval follows its encrypted message, so some short syncs follow such a message.
const SHORT_SYNC_TIMEOUT: Duration = Duration::from_secs(1);
const SHORT_SYNCS: u32 = 10;
const TYPING_TIME: Duration = Duration::from_secs(1);
const MESSAGES_MAX: usize = 100;
/// The charge nurse's first reply.
const GREETING: &str = "Hello Marie. All is calm here, and bed 12 on Ward 4B is free from 14:30.";
const REPLIES: [&str; 3] = [
    "I am simulated and know only a few sentences, but your message has arrived.",
    "Thank you, I will look at it straight away.",
    "Noted. I will pass it on at the handover.",
];

/// What the staff have noticed and done. The tour follows it.
#[derive(Default)]
pub(crate) struct Activity {
    pub(crate) replies: Cell<usize>,
    pub(crate) has_greeted: Cell<bool>,
    pub(crate) has_approved: Cell<bool>,
    /// The ids of the latest messages that somebody has taken on.
    claimed: RefCell<VecDeque<String>>,
}

impl Activity {
    /// Returns true for the first person who sees a message, so that a whole ward does not reply.
    fn claim(&self, event_id: &str) -> bool {
        let mut claimed = self.claimed.borrow_mut();
        let is_new = !claimed.iter().any(|id| id == event_id);
        if is_new {
            claimed.push_front(event_id.to_owned());
            claimed.truncate(MESSAGES_MAX);
        }
        is_new
    }
}

/// Runs until it is dropped.
pub(crate) async fn work(person: &Person, hospital: &Hospital, activity: &Activity) {
    let alerts = async {
        let Some(desktop) = &person.desktop else { return };
        let mut version = String::new();
        loop {
            report_failure(&person.username, answer_alerts(person, desktop, &mut version).await).await;
        }
    };

    let chats = async {
        let mut client = ChatClient { person, hospital, activity, since: None, short_syncs_left: 0 };
        loop {
            report_failure(&person.username, client.sync().await).await;
        }
    };
    tokio::join!(alerts, chats);
}

async fn answer_alerts(person: &Person, desktop: &Api, version: &mut String) -> Result<()> {
    let report = json!({ "known": version, "can_sound": true });
    let response = desktop.post(format!("{ALERTS}/desktop/sync"), &report).await?;

    let alerts = items(&response["state"]["alerts"]).iter().filter(|alert| alert["withdrawn"] != true);
    join_all(alerts.map(|alert| answer(person, desktop, alert))).await.into_iter().collect::<Result<()>>()?;

    string(&response, "version")?.clone_into(version);
    Ok(())
}

async fn answer(person: &Person, desktop: &Api, alert: &Value) -> Result<()> {
    let id = string(alert, "id")?;
    desktop.post(format!("{ALERTS}/desktop/receipts/{id}"), &json!({ "seen": true })).await?;
    sleep(person.reaction_time).await;

    // The alert can have ended meanwhile.
    let inbox = person.api.get(format!("{ALERTS}/inbox")).await?;
    let mut alerts = items(&inbox["entries"]).iter().map(|entry| &entry["alert"]);
    let Some(alert) = alerts.find(|alert| alert["id"] == id && alert["closure"].is_null()) else {
        return Ok(());
    };

    let needs_help = person.username == IN_TROUBLE && alert["check_in"] == true;
    let choice = if needs_help { NEED_HELP } else { FIRST_ANSWER };
    desktop.post(format!("{ALERTS}/desktop/answers/{id}"), &json!({ "choice": choice })).await?;
    if needs_help {
        person.api.put(format!("{ALERTS}/{id}/location"), &json!({ "text": LOCATION })).await?;
    }
    Ok(())
}

struct ChatClient<'a> {
    person: &'a Person,
    hospital: &'a Hospital,
    activity: &'a Activity,
    since: Option<String>,
    short_syncs_left: u32,
}

impl ChatClient<'_> {
    async fn sync(&mut self) -> Result<()> {
        let api = &self.person.api;
        let response = api.get(self.sync_path()).await?;
        self.since = Some(string(&response, "next_batch")?.to_owned());
        self.short_syncs_left = self.short_syncs_left.saturating_sub(1);

        for (room, _) in entries(&response["rooms"]["invite"]) {
            api.join(room).await?;
        }

        for (room, news) in entries(&response["rooms"]["join"]) {
            for event in items(&news["timeline"]["events"]) {
                self.read(room, event).await?;
            }
        }

        for request in items(&api.get(format!("{APPROVALS}/inbox")).await?["requests"]) {
            self.person.device.approve(string(request, "id")?).await?;
            self.activity.has_approved.set(true);
        }
        Ok(())
    }

    fn sync_path(&self) -> String {
        let nothing = json!({ "types": [] });
        let timeline = json!({ "senders": [user_id(VISITOR)], "types": ["m.room.message", ENCRYPTED] });
        let filter = json!({ "presence": nothing, "room": { "state": nothing, "ephemeral": nothing, "timeline": timeline } });

        let timeout = if self.short_syncs_left > 0 { SHORT_SYNC_TIMEOUT } else { SYNC_TIMEOUT };
        let since = self.since.as_ref().map(|since| format!("&since={}", escape(since))).unwrap_or_default();
        format!("{MATRIX}/sync?timeout={}&filter={}{since}", timeout.as_millis(), escape(&filter.to_string()))
    }

    async fn read(&mut self, room: &str, event: &Value) -> Result<()> {
        let is_encrypted = event["type"] == ENCRYPTED;
        if is_encrypted {
            self.short_syncs_left = SHORT_SYNCS;
        }

        let relation = event["content"]["m.relates_to"]["rel_type"].as_str();
        if matches!(relation, Some("m.replace" | "m.annotation"))
            || !self.activity.claim(string(event, "event_id")?)
        {
            return Ok(());
        }

        sleep(TYPING_TIME).await;
        let greets = room == self.hospital.nurse_room && !self.activity.has_greeted.get();
        let reply = if greets { GREETING } else { REPLIES[self.activity.replies.get() % REPLIES.len()] };
        if is_encrypted {
            self.person.device.say(room, &user_id(VISITOR), reply).await?;
        } else {
            self.person.api.say(room, reply).await?;
        }

        self.activity.has_greeted.update(|has_greeted| has_greeted || greets);
        self.activity.replies.update(|count| count + 1);
        Ok(())
    }
}
