//! Writing an encrypted message: typing, sharing the room's key with new devices, and sending.

use std::collections::HashMap;
use std::rc::Rc;
use std::time::Duration;

use alphorn_tests::user::new_transaction_id;
use anyhow::{Context as _, Result};
use http::Method;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::keys;
use super::organisation::{RoomKind, user_id};
use super::person::{Person, RoomKey, Writer};
use super::world::{Message, World};
use crate::latency::Latencies;
use crate::population::{ok, text};

const TYPING_TIME: Duration = Duration::from_secs(2);
const FILE_BYTES: usize = 200_000;

/// Clients query this many users, and write to this many devices, in one request.
const BATCH: usize = 250;

/// A room's key is replaced after this many messages.
const MESSAGES_PER_KEY: usize = 100;

/// A user and a device.
type Recipient = (String, String);

#[derive(Deserialize)]
struct QueriedKeys {
    device_keys: HashMap<String, HashMap<String, IgnoredAny>>,
}

fn by_device(recipients: &[Recipient], value: impl Fn() -> Value) -> Value {
    let mut object = json!({});
    for (user, device) in recipients {
        object[user][device] = value();
    }
    object
}

impl Person {
    pub(super) async fn announce(&self, world: &Rc<World>) -> Result<()> {
        let mut file = vec![0_u8; FILE_BYTES];
        rand::fill(file.as_mut_slice());
        let upload = ok(self.connection.send(Method::POST, "/_matrix/media/v3/upload", file.into()).await?)?;
        let path = text(&upload, "content_uri")?.replace("mxc://", "/_matrix/client/v1/media/download/");
        self.write(world, RoomKind::Everybody, Some(path)).await
    }

    pub(super) async fn write(&self, world: &Rc<World>, kind: RoomKind, file: Option<String>) -> Result<()> {
        let mut writer = self.writer.lock().await;
        let room = world.room_of(self.index, kind);

        self.set_typing(world, room, true);
        let (shared, ()) = tokio::join!(self.share_key(world, &mut writer, room), sleep(TYPING_TIME));
        shared?;
        self.set_typing(world, room, false);

        let number = world.messages.borrow().len();
        world.messages.borrow_mut().push(Message {
            room,
            sender: self.index,
            file,
            sent_at: Instant::now(),
            is_acknowledged: false,
            awaited_by: world.rooms[room]
                .members
                .clone()
                .filter(|member| world.people[*member].is_ready.get())
                .collect(),
            deliveries: Latencies::default(),
        });
        let content = keys::message(&self.device.borrow(), &format!("{number:043}"));
        self.connection
            .put(&format!("rooms/{}/send/m.room.encrypted/m{number}", world.rooms[room].id), content)
            .await?;
        world.messages.borrow_mut()[number].is_acknowledged = true;
        Ok(())
    }

    fn set_typing(&self, world: &Rc<World>, room: usize, is_typing: bool) {
        world.spawn(self.index, async move |world, person| {
            let _turn = person.chores.lock().await;
            let path = format!("rooms/{}/typing/{}", world.rooms[room].id, person.user);
            person.connection.put(&path, json!({ "typing": is_typing })).await.map(drop)
        });
    }

    pub(super) async fn query_keys(&self, users: Vec<String>) -> Result<()> {
        for batch in users.chunks(BATCH) {
            let wanted: HashMap<_, _> = batch.iter().map(|user| (user, [(); 0])).collect();
            let response = self
                .connection
                .send(Method::POST, "keys/query", json!({ "device_keys": wanted }).to_string().into())
                .await?;
            let found: QueriedKeys =
                serde_json::from_slice(&response.bytes).with_context(|| response.summary())?;
            self.tracked.borrow_mut().extend(
                found.device_keys.into_iter().map(|(user, devices)| (user, devices.into_keys().collect())),
            );
        }
        Ok(())
    }

    async fn share_key(&self, world: &Rc<World>, writer: &mut Writer, number: usize) -> Result<()> {
        let room = &world.rooms[number];
        let members: Vec<_> = room.members.clone().map(user_id).collect();
        if room.kind != RoomKind::Team && !writer.rooms.contains_key(&number) {
            self.connection.fetch(&format!("rooms/{}/members?not_membership=leave", room.id)).await?;
        }
        let is_unknown = |user: &&String| {
            self.outdated.borrow_mut().remove(*user) || !self.tracked.borrow().contains_key(*user)
        };
        self.query_keys(members.iter().filter(is_unknown).cloned().collect()).await?;

        let mut recipients: Vec<Recipient> = Vec::new();
        for user in members {
            let devices = self.tracked.borrow().get(&user).cloned().unwrap_or_default();
            recipients.extend(
                devices
                    .into_iter()
                    .filter(|device| *device != *self.device.borrow())
                    .map(|device| (user.clone(), device)),
            );
        }

        let key = writer.rooms.entry(number).or_default();
        if key.messages.is_multiple_of(MESSAGES_PER_KEY) {
            *key = RoomKey::default();
            self.back_up_soon(world, 1);
        }
        key.messages += 1;
        recipients.retain(|(_, device)| key.shared_with.insert(device.clone()));

        let strangers: Vec<_> =
            recipients.iter().filter(|(_, device)| writer.sessions.insert(device.clone())).cloned().collect();
        for batch in strangers.chunks(BATCH) {
            self.connection
                .post(
                    "keys/claim",
                    json!({ "one_time_keys": by_device(batch, || "signed_curve25519".into()) }),
                )
                .await?;
        }
        for batch in recipients.chunks(BATCH) {
            let path = format!("sendToDevice/m.room.encrypted/{}", new_transaction_id());
            self.connection.put(&path, json!({ "messages": by_device(batch, keys::room_key) })).await?;
        }
        Ok(())
    }
}
