//! The long polls of a device: `/sync` as in the web client, or the two connections of sliding sync as in Element X.

use std::collections::HashMap;
use std::rc::Rc;
use std::sync::LazyLock;

use alphorn_tests::segment;
use anyhow::{Context as _, Result};
use bytes::Bytes;
use http::{Method, StatusCode};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Value, json};
use tokio::time::Instant;

use super::organisation::RoomKind;
use super::person::Person;
use super::receiving::{Encryption, Timeline};
use super::world::World;

/// One in this many people uses sliding sync.
const PEOPLE_PER_SLIDING_SYNC: usize = 5;

const SLIDING_SYNC: &str = "/_matrix/client/unstable/org.matrix.simplified_msc3575/sync";
const TIMEOUT_MS: u64 = 30_000;
const TIMELINE_LIMIT: usize = 20;
const LATER_TIMELINE_LIMIT: usize = 200;
const PRESENCE_MEMBERS_MAX: usize = 500;

/// The web client sends its filter with each request.
static FIRST_FILTER: LazyLock<String> = LazyLock::new(|| segment(&filter(TIMELINE_LIMIT).to_string()));
static LATER_FILTER: LazyLock<String> = LazyLock::new(|| segment(&filter(LATER_TIMELINE_LIMIT).to_string()));

fn filter(limit: usize) -> Value {
    let timeline = json!({ "limit": limit, "unread_thread_notifications": true });
    let room = json!({ "state": { "lazy_load_members": true }, "timeline": timeline });
    json!({ "room": room, "io.alphorn.presence_members_max": PRESENCE_MEMBERS_MAX })
}

#[derive(Deserialize)]
struct ClassicResponse {
    next_batch: String,
    #[serde(default)]
    rooms: ClassicRooms,
    #[serde(default)]
    to_device: ToDevice,
    #[serde(default)]
    device_lists: HashMap<String, Vec<String>>,
    device_one_time_keys_count: HashMap<String, usize>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ClassicRooms {
    join: HashMap<String, ClassicRoom>,
}

#[derive(Deserialize)]
struct ClassicRoom {
    timeline: Timeline,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ToDevice {
    next_batch: Option<String>,
    events: Vec<IgnoredAny>,
}

#[derive(Deserialize)]
struct SlidingResponse {
    pos: String,
    rooms: HashMap<String, Timeline>,
    extensions: Extensions,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Extensions {
    to_device: ToDevice,
    e2ee: Option<Encryption>,
}

/// One sequence of long polls.
enum Poll {
    Classic { since: Option<String> },
    Sliding { body: Value, pos: Option<String> },
}

impl Person {
    pub(super) const fn uses_sliding_sync(&self) -> bool {
        self.index % PEOPLE_PER_SLIDING_SYNC == 2
    }

    /// Returns after the first responses.
    pub(super) async fn start_syncing(&self, world: &Rc<World>) -> Result<()> {
        let polls = if self.uses_sliding_sync() {
            self.sliding_requests(world).map(|body| Poll::Sliding { body, pos: None }).into()
        } else {
            // The web client shows its first list of rooms from one sliding sync.
            let [_, mut list] = self.sliding_requests(world);
            self.poll_sliding(world, &mut list, &mut None).await?;
            vec![Poll::Classic { since: None }]
        };

        for mut poll in polls {
            self.poll(world, &mut poll).await?;
            world.spawn(self.index, async move |world, person| {
                loop {
                    person.poll(world, &mut poll).await?;
                }
            });
        }
        Ok(())
    }

    fn sliding_requests(&self, world: &World) -> [Value; 2] {
        let on = json!({ "enabled": true });
        let kinds = [
            "create",
            "name",
            "avatar",
            "topic",
            "encryption",
            "power_levels",
            "join_rules",
            "canonical_alias",
        ];
        let mut state = kinds.map(|kind| json!([format!("m.room.{kind}"), ""])).to_vec();
        state.extend([json!(["m.room.member", "$LAZY"]), json!(["m.room.member", "$ME"])]);

        let open_room = &world.rooms[world.room_of(self.index, RoomKind::Team)].id;
        let rooms = json!({
            "conn_id": "room-list",
            "lists": { "all_rooms": { "ranges": [[0, 19]], "timeline_limit": 1, "required_state": state } },
            "room_subscriptions": { open_room: { "timeline_limit": TIMELINE_LIMIT, "required_state": state } },
            "extensions": { "account_data": on, "receipts": on, "typing": on },
        });
        [json!({ "conn_id": "encryption", "extensions": { "to_device": on, "e2ee": on } }), rooms]
    }

    async fn poll(&self, world: &Rc<World>, poll: &mut Poll) -> Result<()> {
        match poll {
            Poll::Classic { since } => self.poll_classic(world, since).await,
            Poll::Sliding { body, pos } => self.poll_sliding(world, body, pos).await,
        }
    }

    async fn poll_classic(&self, world: &Rc<World>, since: &mut Option<String>) -> Result<()> {
        let filter = if since.is_some() { &*LATER_FILTER } else { &*FIRST_FILTER };
        let token = since.as_ref().map(|since| format!("&since={since}")).unwrap_or_default();
        let path = format!("sync?filter={filter}&timeout={TIMEOUT_MS}&use_state_after=true{token}");
        let response = self.connection.send(Method::GET, &path, Bytes::new()).await?;
        let sync: ClassicResponse =
            serde_json::from_slice(&response.bytes).with_context(|| response.summary())?;
        *since = Some(sync.next_batch);
        self.synced_at.set(Some(Instant::now()));

        for (id, room) in sync.rooms.join {
            self.receive_timeline(world, &id, room.timeline);
        }
        self.back_up_soon(world, sync.to_device.events.len());
        let encryption = Encryption {
            device_lists: sync.device_lists,
            device_one_time_keys_count: sync.device_one_time_keys_count,
        };
        self.maintain_keys(world, encryption);
        Ok(())
    }

    async fn poll_sliding(
        &self,
        world: &Rc<World>,
        body: &mut Value,
        pos: &mut Option<String>,
    ) -> Result<()> {
        let token = pos.take().map(|pos| format!("&pos={pos}")).unwrap_or_default();
        let path = format!("{SLIDING_SYNC}?timeout={TIMEOUT_MS}{token}");
        let response = self.connection.send(Method::POST, &path, serde_json::to_vec(body)?.into()).await?;
        if response.status == StatusCode::BAD_REQUEST && response.json()["errcode"] == "M_UNKNOWN_POS" {
            return Ok(());
        }
        let sync: SlidingResponse =
            serde_json::from_slice(&response.bytes).with_context(|| response.summary())?;
        *pos = Some(sync.pos);

        for (id, timeline) in sync.rooms {
            self.receive_timeline(world, &id, timeline);
        }
        let Extensions { to_device, e2ee: Some(encryption) } = sync.extensions else {
            self.synced_at.set(Some(Instant::now()));
            return Ok(());
        };
        body["extensions"]["to_device"]["since"] = to_device.next_batch.into();
        self.back_up_soon(world, to_device.events.len());
        self.maintain_keys(world, encryption);
        Ok(())
    }
}
