//! Former members of a room keep what they could see, and learn nothing that happens later.
//!
//! Four members perform random actions in a room until one of them leaves. The test reads everything that the
//! server returns to this user, immediately and again after further actions of the others. Apart from ages,
//! both results must be equal. `ALPHORN_HISTORIES=200` runs more such histories, `ALPHORN_HISTORY=17` only
//! the one with this number.

use std::collections::BTreeSet;

use alphorn_tests::{Server, User, http::segment, user::room_path};
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng, seq::IndexedRandom as _};
use serde_json::{Value, json};

/// Default number of histories.
const HISTORIES: u64 = 3;

/// Number of actions before and after one member leaves.
const STEPS_BEFORE: usize = 14;
const STEPS_AFTER: usize = 20;

/// A room with its members. The last one leaves.
struct History {
    members: Vec<User>,
    room: String,
    /// The index of each message's sender, and its event id.
    messages: Vec<(usize, String)>,
    /// Texts are numbered, so that a failure shows where they come from.
    texts: usize,
    steps: Vec<String>,
    random: StdRng,
    /// True if a message that the former member had seen was deleted.
    deleted: bool,
    seen_messages: usize,
}

impl History {
    async fn start(server: &Server, number: u64) -> Self {
        let mut members = Vec::new();
        for name in ["anna", "ben", "carl", "dora"] {
            members.push(server.register(&format!("{name}{number}")).await);
        }
        let mut random = StdRng::seed_from_u64(number);
        let visibility = *["shared", "invited", "joined"].choose(&mut random).unwrap();
        let setting = json!({"history_visibility": visibility});
        let room = members[0]
            .create_room(json!({
                "preset": "public_chat", "name": "General", "topic": "Beds",
                "initial_state": [{"type": "m.room.history_visibility", "state_key": "", "content": setting}],
                "power_level_content_override": {"users": {&members[1].user_id: 50}},
            }))
            .await;
        for member in &members[1..] {
            member.join(&room).await;
        }
        let steps = vec![format!("history visibility {visibility}")];
        let messages = Vec::new();
        Self { members, room, messages, texts: 0, steps, random, deleted: false, seen_messages: 0 }
    }

    fn new_text(&mut self) -> String {
        self.texts += 1;
        format!("zebra text{}", self.texts)
    }

    async fn send(&mut self, sender: usize, content: Value) {
        let event_type = if content["body"].is_null() { "m.reaction" } else { "m.room.message" };
        let path = room_path(
            &self.room,
            &format!("send/{event_type}/{}", alphorn_tests::user::new_transaction_id()),
        );
        // Some relations are refused, such as a thread that starts at a reply of another thread.
        let response = self.members[sender].put(&path, content.clone()).await;
        if response.status == 200 {
            let event = response.json()["event_id"].as_str().unwrap().to_owned();
            self.steps.push(format!("{sender} sent {event}: {content}"));
            self.messages.push((sender, event));
        }
    }

    /// Performs one random action by one of the first `members` members.
    async fn act(&mut self, members: usize) {
        let member = self.random.random_range(0..members);
        let text = self.new_text();
        let content = json!({"msgtype": "m.text", "body": text});
        let target = self.messages.choose(&mut self.random).cloned();
        let action = self.random.random_range(0..13);
        let Some((author, target)) = target.filter(|_| action > 1) else {
            return self.send(member, content).await;
        };
        let relate = |rel_type: &str, mut content: Value| {
            content["m.relates_to"] = json!({"rel_type": rel_type, "event_id": target});
            content
        };
        match action {
            2..=4 => self.send(member, relate("m.thread", content)).await,
            5 => self.send(member, relate("m.reference", content)).await,
            6 | 7 if author < members => {
                let mut edit = relate("m.replace", content.clone());
                edit["m.new_content"] = content;
                self.send(author, edit).await;
            }
            8 => {
                let relation = json!({"rel_type": "m.annotation", "event_id": target, "key": text});
                self.send(member, json!({"m.relates_to": relation})).await;
            }
            9 => {
                let path =
                    format!("redact/{}/{}", segment(&target), alphorn_tests::user::new_transaction_id());
                self.members[0].put(&room_path(&self.room, &path), json!({"reason": text})).await.expect_ok();
                let at = self.messages.iter().position(|(_, event)| *event == target).unwrap();
                self.deleted |= at < self.seen_messages;
                self.steps.push(format!("0 redacted {target}: {text}"));
            }
            10 => {
                let path = format!("/_matrix/client/v3/profile/{}/displayname", self.members[member].user_id);
                self.members[member].put(&path, json!({"displayname": text})).await.expect_ok();
                self.steps.push(format!("{member} changed the display name to {text}"));
            }
            11 => {
                let visibility = *["shared", "invited", "joined"].choose(&mut self.random).unwrap();
                let content = json!({"history_visibility": visibility});
                self.members[0].send_state(&self.room, "m.room.history_visibility", "", content).await;
                self.steps.push(format!("history visibility {visibility}"));
            }
            12 if member > 1 => {
                self.members[member].leave(&self.room).await;
                self.members[member].join(&self.room).await;
                self.steps.push(format!("{member} left and joined"));
            }
            _ => {
                self.members[0].send_state(&self.room, "m.room.topic", "", json!({"topic": text})).await;
                self.steps.push(format!("topic {text}"));
            }
        }
    }

    /// The last member leaves, or is kicked or banned.
    async fn remove_last_member(&mut self) {
        let (anna, dora) = (&self.members[0], &self.members[3]);
        let body = json!({"user_id": dora.user_id, "reason": "because"});
        let action = *["leave", "kick", "ban"].choose(&mut self.random).unwrap();
        match action {
            "leave" => dora.leave(&self.room).await,
            _ => drop(anna.post(&room_path(&self.room, action), body).await.expect_ok()),
        }
        self.seen_messages = self.messages.len();
        self.steps.push(format!("3 left by {action}"));
    }

    /// Returns everything that the server returns to the former member, by request.
    async fn responses_to_former_member(&self) -> Vec<(String, Value)> {
        let (dora, room) = (&self.members[3], segment(&self.room));
        let filter = segment(r#"{"room":{"include_leave":true,"timeline":{"limit":50}}}"#);
        let mut paths = vec![
            format!("/_matrix/client/v3/sync?filter={filter}"),
            "/_matrix/client/v3/initialSync?archived=true&limit=50".to_owned(),
            "/_matrix/client/v3/notifications".to_owned(),
            format!("/_matrix/client/v1/rooms/{room}/threads"),
            format!("/_matrix/client/v1/rooms/{room}/threads?include=participated&limit=1"),
            format!("/_matrix/client/v1/rooms/{room}/timestamp_to_event?dir=b&ts=9999999999999"),
            format!("/_matrix/client/v3/events?room_id={room}&from=s0_0_0_0&timeout=0"),
        ];
        let room_paths = [
            "state",
            "members",
            "joined_members",
            "initialSync?limit=50",
            "messages?dir=b&limit=100",
            "messages?dir=f&limit=100",
            "messages?dir=b&limit=3",
            "state/m.room.topic",
            "aliases",
            r#"messages?dir=b&filter={"related_by_rel_types":["m.thread"],"lazy_load_members":true}"#,
        ];
        for path in room_paths {
            let (path, query) = path.split_once("?").unwrap_or((path, ""));
            let query = query.replace('{', "%7B").replace('}', "%7D").replace('"', "%22");
            paths.push(room_path(
                &self.room,
                &format!("{path}?{}", query.replace('[', "%5B").replace(']', "%5D")),
            ));
        }
        for (_, event) in self.messages.iter().take(self.seen_messages) {
            let event = segment(event);
            paths.push(room_path(&self.room, &format!("event/{event}")));
            paths.push(room_path(&self.room, &format!("context/{event}?limit=4")));
            paths.push(format!("/_matrix/client/v3/events/{event}"));
            paths.push(format!("/_matrix/client/v1/rooms/{room}/relations/{event}"));
            paths.push(format!(
                "/_matrix/client/v1/rooms/{room}/relations/{event}?recurse=true&dir=f&limit=2"
            ));
        }
        let mut responses = Vec::new();
        for path in paths {
            responses.push((path.clone(), without_variable_fields(dora.get(&path).await.json(), &self.room)));
        }
        let events = json!({"search_term": "zebra", "event_context": {}, "include_state": true});
        let search = json!({"search_categories": {"room_events": events}});
        responses.push((
            "search".to_owned(),
            without_variable_fields(dora.post("/_matrix/client/v3/search", search).await.json(), ""),
        ));
        let window = json!({"timeline_limit": 50, "required_state": [["*", "*"]]});
        let sliding = json!({"room_subscriptions": {&self.room: window}});
        let path = "/_matrix/client/unstable/org.matrix.simplified_msc3575/sync";
        let response = dora.post(path, sliding).await.json();
        responses.push(("sliding sync".to_owned(), without_variable_fields(response["rooms"].clone(), "")));
        responses
    }
}

/// Removes fields that may change: ages, and tokens that depend on the activity of the whole server.
fn without_variable_fields(mut response: Value, room: &str) -> Value {
    if let Some(left) = response.pointer(&format!("/rooms/leave/{room}")) {
        return without_variable_fields(left.clone(), "");
    }
    for (key, value) in response.as_object_mut().into_iter().flatten() {
        let is_variable = matches!(key.as_str(), "age" | "last_active_ago" | "next_batch" | "end" | "start");
        *value = if is_variable { Value::Null } else { without_variable_fields(value.take(), "") };
    }
    for value in response.as_array_mut().into_iter().flatten() {
        *value = without_variable_fields(value.take(), "");
    }
    response
}

/// Describes the first difference between two responses.
fn difference(before: &Value, after: &Value) -> String {
    if let (Some(one), Some(other)) = (before.as_object(), after.as_object())
        && one.keys().eq(other.keys())
        && let Some((key, value)) = one.iter().find(|(key, value)| other[*key] != **value)
    {
        return format!("{key} > {}", difference(value, &other[key]));
    }
    if let (Some(one), Some(other)) = (before.as_array(), after.as_array())
        && one.len() == other.len()
        && let Some(index) = (0..one.len()).find(|index| one[*index] != other[*index])
    {
        return format!("{index} > {}", difference(&one[index], &other[index]));
    }
    format!("\n  before: {before}\n  after: {after}")
}

/// Collects all strings of a response.
fn texts(value: &Value, found: &mut BTreeSet<String>) {
    match value {
        Value::String(text) => drop(found.insert(text.clone())),
        Value::Array(items) => items.iter().for_each(|item| texts(item, found)),
        Value::Object(fields) => fields.values().for_each(|item| texts(item, found)),
        _ => {}
    }
}

#[tokio::test]
#[expect(clippy::disallowed_methods, reason = "environment variables select the histories")]
async fn former_members_learn_nothing_that_happens_after_they_left() {
    let setting = |name: &str| std::env::var(name).ok().and_then(|number| number.parse::<u64>().ok());
    let selected = setting("ALPHORN_HISTORY");
    let first = selected.unwrap_or(1);
    let last = selected.unwrap_or_else(|| setting("ALPHORN_HISTORIES").unwrap_or(HISTORIES));
    let server = Server::start().await;
    for number in first..=last {
        let mut history = History::start(&server, number).await;
        for _ in 0..STEPS_BEFORE {
            history.act(4).await;
        }
        history.remove_last_member().await;
        let before = history.responses_to_former_member().await;
        for _ in 0..STEPS_AFTER {
            history.act(3).await;
        }
        let after = history.responses_to_former_member().await;
        let mut known = BTreeSet::new();
        before.iter().for_each(|(_, response)| texts(response, &mut known));
        for ((path, before), (_, after)) in before.iter().zip(&after) {
            let difference = difference(before, after);
            let description =
                || format!("hidescription {number}, {path}\n{}\n{difference}", history.steps.join("\n"));
            if history.deleted {
                // Deleted content disappears for everybody. Everything that remains must have been there
                // before.
                let mut remaining = BTreeSet::new();
                if after["errcode"] != "M_NOT_FOUND" {
                    texts(after, &mut remaining);
                }
                let new: Vec<_> = remaining.difference(&known).collect();
                assert!(new.is_empty(), "new: {new:?}\n{}", description());
            } else {
                assert!(before == after, "{}", description());
            }
        }
    }
}
