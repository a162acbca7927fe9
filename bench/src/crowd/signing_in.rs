//! Signing in on a new device.

use std::rc::Rc;
use std::time::Duration;

use alphorn_tests::segment;
use anyhow::{Result, ensure};
use bytes::Bytes;
use http::{Method, StatusCode};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::DEHYDRATED_DEVICE;
use super::keys;
use super::organisation::{OFFICER, RoomKind, SECRET, create_keys, is_newcomer, user_id};
use super::person::Person;
use super::world::World;
use crate::population::text;

/// One in this many people mistypes their password at first.
const PEOPLE_PER_TYPO: usize = 10;

/// How often the web client checks that its node responds (`docs/contributors/web-continuity.md`).
const PROBE_INTERVAL_MIN: Duration = Duration::from_millis(700);
const PROBE_INTERVAL_MAX: Duration = Duration::from_secs(5);
const NODE_LIST_AGE_MAX: Duration = Duration::from_secs(30);

/// How often it queries its own keys while it signs in.
const OWN_KEY_QUERIES: usize = 6;

/// What it reads before the sign-in and after it. Its own files are left out.
const READS_BEFORE: &[&str] =
    &["/_alphorn/v1/nodes", "/_alphorn/v1/organisation", "/_alphorn/v1/sign-in/options"];
const READS_AFTER: &[&str] = &[
    "/_alphorn/v1/start",
    "/_alphorn/v1/compliance/content-rules",
    "/_alphorn/v1/alerts/inbox",
    "/_alphorn/v1/meetings",
    "devices",
    "devices",
    "room_keys/keys?version=1",
];

/// What it reads when it opens its first room.
const READS_OF_ROOM: &[&str] =
    &["/_matrix/client/v1/media/config", "/_matrix/client/unstable/org.matrix.msc4140/delayed_events"];

#[derive(Deserialize)]
struct ChangedPeople {
    known: String,
    complete: bool,
}

impl Person {
    pub(super) async fn sign_in(&self, world: &Rc<World>) -> Result<()> {
        let started = Instant::now();
        self.read_all(READS_BEFORE).await?;
        let gateway = world.gateway.as_ref().filter(|_| is_newcomer(self.index));
        let session = match gateway {
            Some(gateway) => self.enter(gateway).await?,
            None => self.enter_password().await?,
        };
        self.connection.token.replace(Some(text(&session, "access_token")?));
        self.device.replace(text(&session, "device_id")?);

        if gateway.is_some() {
            create_keys(&self.connection, self.index, &self.signing_key).await?;
        } else if self.index == OFFICER && world.gateway.is_some() {
            self.open_entry(world).await?;
        }
        self.read_all(READS_AFTER).await?;
        self.publish_device().await?;
        self.start_syncing(world).await?;
        self.is_ready.set(true);

        if !self.uses_sliding_sync() {
            world.spawn(self.index, async |_, person| person.probe_regularly().await);
        }
        self.read_dehydrated_device(world).await?;
        self.open_rooms(world).await?;
        world.sign_ins.borrow_mut().add(started.elapsed());

        self.store_emergency_folder().await
    }

    async fn store_emergency_folder(&self) -> Result<()> {
        let folder = self.connection.get("/_alphorn/v1/alerts/folder").await?;
        self.connection.fetch("/_alphorn/v1/alerts/incidents").await?;

        let mut list = ChangedPeople { known: String::new(), complete: false };
        while !list.complete {
            let path = format!("/_alphorn/v1/people/changes?known={}", list.known);
            let response = self.connection.send(Method::GET, &path, Bytes::new()).await?;
            ensure!(response.status == StatusCode::OK, "the list of people: {}", response.summary());
            list = serde_json::from_slice(&response.bytes)?;
        }

        let copy = json!({ "version": folder["version"] });
        self.connection.put("/_alphorn/v1/alerts/folder/copy", copy).await?;
        Ok(())
    }

    async fn probe_regularly(&self) -> Result<()> {
        let mut interval = PROBE_INTERVAL_MAX;
        let mut is_cluster = true;
        let mut probed_at = Instant::now();
        loop {
            let responses = self.connection.responses.get();
            sleep(interval).await;
            let has_answered = self.connection.responses.get() > responses;
            if has_answered && !is_cluster && probed_at.elapsed() < NODE_LIST_AGE_MAX {
                continue;
            }

            probed_at = Instant::now();
            let response = self.connection.send(Method::GET, "/_alphorn/v1/nodes", Bytes::new()).await?;
            let wanted = response.json()["probe_interval_ms"].as_u64().map(Duration::from_millis);
            interval = wanted.unwrap_or(PROBE_INTERVAL_MAX).clamp(PROBE_INTERVAL_MIN, PROBE_INTERVAL_MAX);
            is_cluster = response.status == StatusCode::OK;
        }
    }

    async fn read_all(&self, paths: &[&str]) -> Result<()> {
        for path in paths {
            self.connection.fetch(path).await?;
        }
        Ok(())
    }

    async fn enter_password(&self) -> Result<Value> {
        let identifier = json!({ "type": "m.id.user", "user": self.user });
        let login = |secret: &str| json!({ "type": "m.login.password", "identifier": identifier, "password": secret });
        self.connection.post("/_alphorn/v1/sign-in/password-method", json!({ "user": self.user })).await?;

        if self.index % PEOPLE_PER_TYPO == 1 {
            let typo = login(&SECRET.to_lowercase()).to_string();
            let response = self.connection.send(Method::POST, "login", typo.into()).await?;
            ensure!(response.status == StatusCode::FORBIDDEN, "a wrong password: {}", response.summary());
        }

        self.connection.post("login", login(SECRET)).await
    }

    async fn publish_device(&self) -> Result<()> {
        let device = self.device.borrow().clone();
        let mut upload = keys::device(&self.user, &device);
        let fallback = upload.as_object_mut().and_then(|fields| fields.remove("fallback_keys"));
        let signed = self.signing_key.sign(&self.user, upload["device_keys"].clone());
        self.connection.post("keys/upload", upload).await?;
        self.connection.post("keys/upload", json!({ "fallback_keys": fallback })).await?;
        for _ in 0..OWN_KEY_QUERIES {
            self.query_keys(vec![self.user.clone()]).await?;
        }

        let result =
            self.connection.post("keys/signatures/upload", json!({ &self.user: { device: signed } })).await?;
        ensure!(result["failures"].get(&self.user).is_none(), "the signature was refused: {result}");
        Ok(())
    }

    /// Takes over the keys that arrived while the person was away.
    async fn read_dehydrated_device(&self, world: &Rc<World>) -> Result<()> {
        let device = text(&self.connection.get(DEHYDRATED_DEVICE).await?, "device_id")?;
        let path = format!("{DEHYDRATED_DEVICE}/{}/events", segment(&device));
        let mut request = json!({});
        loop {
            let page = self.connection.post(&path, request).await?;
            let keys = page["events"].as_array().map_or(0, Vec::len);
            if keys == 0 {
                // The client looks again once the device is verified.
                return self
                    .connection
                    .post(&path, json!({ "next_batch": page["next_batch"] }))
                    .await
                    .map(drop);
            }
            self.back_up_soon(world, keys);
            request = json!({ "next_batch": page["next_batch"] });
        }
    }

    /// Loads recent history for the search, and the members and devices of the team.
    async fn open_rooms(&self, world: &World) -> Result<()> {
        let history = segment(r#"{"lazy_load_members":true,"not_types":["m.reaction","m.room.member"]}"#);
        for room in world.rooms.iter().filter(|room| room.members.contains(&self.index)) {
            self.connection
                .fetch(&format!("rooms/{}/messages?limit=100&dir=b&filter={history}", room.id))
                .await?;
        }

        self.read_all(READS_OF_ROOM).await?;
        let team = &world.rooms[world.room_of(self.index, RoomKind::Team)];
        self.connection.fetch(&format!("rooms/{}/members?not_membership=leave", team.id)).await?;
        self.query_keys(team.members.clone().map(user_id).collect()).await
    }
}
