//! What a person and their client do with what arrives: read, react, answer, and look after keys.

use std::collections::HashMap;
use std::rc::Rc;
use std::time::Duration;

use alphorn_tests::alerts::ALERTS;
use alphorn_tests::segment;
use alphorn_tests::user::new_transaction_id;
use anyhow::Result;
use serde::Deserialize;
use serde_json::{Map, json};
use tokio::time::{Instant, sleep, sleep_until};

use super::keys::{self, ONE_TIME_KEYS};
use super::organisation::{OFFICER, RoomKind};
use super::person::Person;
use super::world::World;

/// The share of the members who read a message, and of the readers who react to it.
const READING_SHARE: f64 = 0.5;
const REACTING_SHARE: f64 = 0.05;

/// Within these times, people read a message of their team, read any other, and answer an alert.
const TEAM_READING_TIME: Duration = Duration::from_secs(3);
const READING_TIME: Duration = Duration::from_secs(60);
const ANSWERING_TIME: Duration = Duration::from_secs(20);

/// The web client sends a read mark in a group at most this often.
const RECEIPT_PAUSE: Duration = Duration::from_secs(3);

/// Within this time, a client backs up new keys.
const BACKUP_TIME: Duration = Duration::from_secs(10);

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Timeline {
    #[serde(alias = "timeline")]
    events: Vec<Event>,
    limited: bool,
}

#[derive(Deserialize)]
struct Event {
    event_id: String,
    content: Content,
}

#[derive(Deserialize)]
struct Content {
    session_id: Option<String>,
    body: Option<String>,
    #[serde(rename = "io.alphorn.alert")]
    alert: Option<AlertNotice>,
}

#[derive(Deserialize)]
struct AlertNotice {
    id: String,
    notice: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Encryption {
    pub(super) device_lists: HashMap<String, Vec<String>>,
    pub(super) device_one_time_keys_count: HashMap<String, usize>,
}

async fn pause_up_to(time: Duration) {
    sleep(time.mul_f64(rand::random())).await;
}

impl Person {
    pub(super) fn receive_timeline(&self, world: &Rc<World>, room_id: &str, timeline: Timeline) {
        let Some(&room) = world.room_numbers.get(room_id) else {
            return self.receive_notices(world, room_id, timeline);
        };
        for event in timeline.events {
            if let Some(number) = event.content.session_id.and_then(|session| session.parse().ok()) {
                self.receive_message(world, number, event.event_id);
            }
        }

        if timeline.limited && self.is_ready.get() {
            world.gaps.update(|gaps| gaps + 1);
            for message in world.messages.borrow_mut().iter_mut().filter(|message| message.room == room) {
                message.awaited_by.remove(&self.index);
            }
        }
    }

    fn receive_message(&self, world: &Rc<World>, number: usize, event: String) {
        let message = &mut world.messages.borrow_mut()[number];
        if !message.awaited_by.remove(&self.index) || message.sender == self.index {
            return;
        }
        message.deliveries.add(message.sent_at.elapsed());

        // One look at a room covers all that has arrived until then.
        let room = message.room;
        if rand::random_bool(READING_SHARE) && self.to_read.borrow_mut().insert(room, event).is_none() {
            let file = message.file.clone();
            world.spawn(self.index, async move |world, person| person.read(world, room, file).await);
        }
    }

    async fn read(&self, world: &World, number: usize, file: Option<String>) -> Result<()> {
        let room = &world.rooms[number];
        pause_up_to(if room.kind == RoomKind::Team { TEAM_READING_TIME } else { READING_TIME }).await;
        let marked_at = self.marked_at.borrow().get(&number).copied();
        if let Some(marked_at) = marked_at {
            sleep_until(marked_at + RECEIPT_PAUSE).await;
        }
        let _turn = self.chores.lock().await;
        let event = self.to_read.borrow_mut().remove(&number).unwrap_or_default();

        let started = Instant::now();
        self.marked_at.borrow_mut().insert(number, started);
        let markers = json!({ "m.fully_read": event, "m.read.private": event });
        let body = json!({ "thread_id": "main", "io.alphorn.markers": markers });
        self.connection.post(&format!("rooms/{}/receipt/m.read/{}", room.id, segment(&event)), body).await?;
        world.read_marks.borrow_mut().add(started.elapsed());
        self.read_up_to.borrow_mut().insert(number, event.clone());

        if let Some(file) = file {
            self.connection.fetch(&file).await?;
        }
        if rand::random_bool(REACTING_SHARE) {
            let reaction =
                json!({ "m.relates_to": { "rel_type": "m.annotation", "event_id": event, "key": "👍" } });
            self.connection
                .put(&format!("rooms/{}/send/m.reaction/{}", room.id, new_transaction_id()), reaction)
                .await?;
        }
        Ok(())
    }

    /// Receives the messages of the alert service.
    fn receive_notices(&self, world: &Rc<World>, room_id: &str, timeline: Timeline) {
        if self.index == OFFICER {
            return world
                .notices
                .borrow_mut()
                .extend(timeline.events.into_iter().filter_map(|event| event.content.body));
        }
        // The room list of sliding sync has only the last event, which can be a prepared answer. The person opens the room.
        if timeline.limited
            && self.is_ready.get()
            && timeline.events.iter().all(|event| event.content.body.is_none())
        {
            let room_id = room_id.to_owned();
            return world.spawn(self.index, async move |world, person| {
                let mut page =
                    person.connection.get(&format!("rooms/{room_id}/messages?dir=b&limit=3")).await?;
                person.receive_notices(
                    world,
                    &room_id,
                    Timeline { events: serde_json::from_value(page["chunk"].take())?, limited: false },
                );
                Ok(())
            });
        }

        for AlertNotice { id, notice } in timeline.events.into_iter().filter_map(|event| event.content.alert)
        {
            let arrivals = &mut world.alert.borrow_mut().arrivals;
            let is_new = notice == "alert" && !arrivals.contains_key(&self.index);
            arrivals.extend(is_new.then(|| (self.index, Instant::now())));
            world.spawn(self.index, async move |world, person| {
                person.connection.fetch(&format!("{ALERTS}/inbox")).await?;
                if is_new { person.answer(world, &id).await } else { Ok(()) }
            });
        }
    }

    async fn answer(&self, world: &World, alert: &str) -> Result<()> {
        for is_seen in [false, true] {
            self.connection.put(&format!("{ALERTS}/{alert}/receipt"), json!({ "seen": is_seen })).await?;
        }
        pause_up_to(ANSWERING_TIME).await;

        let started = Instant::now();
        self.connection.put(&format!("{ALERTS}/{alert}/answer"), json!({ "choice": 1 })).await?;
        world.alert.borrow_mut().answers.add(started.elapsed());
        self.connection.fetch(&format!("{ALERTS}/inbox")).await
    }

    pub(super) fn back_up_soon(&self, world: &Rc<World>, keys: usize) {
        let waiting = self.keys_to_back_up.replace(self.keys_to_back_up.get() + keys);
        if keys == 0 || waiting > 0 {
            return;
        }
        world.spawn(self.index, async |world, person| {
            pause_up_to(BACKUP_TIME).await;
            let _turn = person.chores.lock().await;
            let count = person.keys_to_back_up.take();

            let sessions: Map<_, _> =
                (0..count).map(|_| (keys::random_key(), keys::backed_up_key())).collect();
            let room = &world.rooms[world.room_of(person.index, RoomKind::Team)].id;
            person
                .connection
                .put("room_keys/keys?version=1", json!({ "rooms": { room: { "sessions": sessions } } }))
                .await?;
            person.backed_up_keys.update(|keys| keys + count);
            Ok(())
        });
    }

    /// Replaces used one-time keys, and queries the devices that have changed.
    pub(super) fn maintain_keys(&self, world: &Rc<World>, mut encryption: Encryption) {
        let changed = encryption.device_lists.remove("changed").into_iter().flatten();
        self.outdated.borrow_mut().extend(changed.filter(|user| self.tracked.borrow().contains_key(user)));
        // The web client replaces its keys once more than half of them are used.
        let used = ONE_TIME_KEYS.saturating_sub(encryption.device_one_time_keys_count.values().sum());
        let missing = if self.uses_sliding_sync() || used > ONE_TIME_KEYS / 2 { used } else { 0 };
        if (missing == 0 && self.outdated.borrow().is_empty()) || self.is_maintaining_keys.replace(true) {
            return;
        }

        world.spawn(self.index, async move |_, person| {
            let _turn = person.chores.lock().await;
            if missing > 0 {
                let keys = keys::one_time_keys(&person.user, &person.device.borrow(), missing);
                person.connection.post("keys/upload", json!({ "one_time_keys": keys })).await?;
            }
            person.query_keys(person.outdated.take().into_iter().collect()).await?;
            person.is_maintaining_keys.set(false);
            Ok(())
        });
    }
}
