//! The organisation as it was left the evening before: accounts with their keys, and rooms. Nobody is signed in.

use std::ops::Range;
use std::time::Duration;

use alphorn_tests::alerts::{command, number};
use alphorn_tests::server::{PASSWORD, SERVER_NAME};
use anyhow::{Result, ensure};
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::DEHYDRATED_DEVICE;
use super::connection::Connection;
use super::deployment::Deployment;
use super::keys::{self, MEGOLM, SigningKey};
use crate::population::{all, text};

pub(super) const TEAM_SIZE: usize = 20;
const DEPARTMENT_SIZE: usize = 200;
const PEOPLE_PER_NEWCOMER: usize = 10;

/// The person who administers the server, writes the announcements and raises the alerts.
pub(super) const OFFICER: usize = 0;

/// What a browser derives from a password: a salt and a secret.
pub(super) const SECRET: &str =
    "$alphorn1$0123456789abcdef0123456789abcdef$c2VjcmV0IG9mIGEgYmVuY2htYXJrLCBub3QgcmVhbCE=";

/// Accounts for real browsers, with the password of the tests.
const VISITORS: [&str; 2] = ["visitor1", "visitor2"];

const ALERT_ROOMS_TIMEOUT: Duration = Duration::from_secs(600);

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum RoomKind {
    Team,
    Department,
    Everybody,
}

pub(super) struct Room {
    pub(super) id: String,
    pub(super) kind: RoomKind,
    pub(super) members: Range<usize>,
}

pub(super) struct Organisation {
    pub(super) rooms: Vec<Room>,
    /// The key with which each person signs new devices.
    pub(super) signing_keys: Vec<SigningKey>,
}

pub(super) fn user_id(person: usize) -> String {
    format!("@person{person}:{SERVER_NAME}")
}

/// Returns true for a tenth of the people, who neither create rooms nor use sliding sync.
pub(super) const fn is_newcomer(person: usize) -> bool {
    person % PEOPLE_PER_NEWCOMER == 5
}

impl Organisation {
    pub(super) async fn create(deployment: &mut Deployment, people: usize) -> Result<Self> {
        let address = deployment.addresses()[0];
        let connect = || Connection::new(&[address], 0);
        let connections: Vec<_> = (0..people).map(|_| connect()).collect();
        let signing_keys = (0..people).map(|_| SigningKey::new()).collect::<Result<Vec<_>>>()?;
        let (newcomers, others): (Vec<_>, Vec<_>) =
            (0..people).partition(|person| deployment.gateway.is_some() && is_newcomer(*person));
        all(newcomers.into_iter().map(|person| create_newcomer(&connections[person], person))).await?;
        deployment.return_to_the_present().await?;
        all(others.into_iter().map(async |person| {
            register(&connections[person], &format!("person{person}"), SECRET).await?;
            create_keys(&connections[person], person, &signing_keys[person]).await
        }))
        .await?;

        let mut rooms = Vec::new();
        for (kind, size) in [
            (RoomKind::Team, TEAM_SIZE),
            (RoomKind::Department, DEPARTMENT_SIZE),
            (RoomKind::Everybody, people),
        ] {
            for (number, first) in (0..people).step_by(size).enumerate() {
                let members = first..people.min(first + size);
                rooms.push(Room {
                    id: create_room(&connections[members.clone()], kind, number).await?,
                    kind,
                    members,
                });
            }
        }

        for name in VISITORS {
            let visitor = connect();
            register(&visitor, name, PASSWORD).await?;
            all(rooms
                .iter()
                .filter(|room| room.members.contains(&OFFICER))
                .map(|room| join(&visitor, &room.id)))
            .await?;
            visitor.post("logout", json!({})).await?;
        }

        // With the first role, the server begins to create a room for everybody's alerts.
        let server = deployment.servers()[0];
        command(server, &format!("roles person{OFFICER} --sender critical --officer")).await;
        let promotion = server.run_async(&["user", "admin", &user_id(OFFICER)]).await;
        ensure!(promotion.status.success(), "{}", String::from_utf8_lossy(&promotion.stderr));
        all(connections.iter().map(sign_out_with_alert_room)).await?;
        Ok(Self { rooms, signing_keys })
    }
}

async fn register(connection: &Connection, name: &str, password: &str) -> Result<()> {
    let body = json!({ "username": name, "password": password, "auth": { "type": "m.login.dummy" } });
    let session = connection.post("register", body).await?;
    connection.token.replace(Some(text(&session, "access_token")?));
    Ok(())
}

/// An account without keys counts as new once it has signed out.
async fn create_newcomer(connection: &Connection, person: usize) -> Result<()> {
    register(connection, &format!("person{person}"), SECRET).await?;
    let path = format!("profile/{}/io.alphorn.phone", user_id(person));
    connection.put(&path, json!({ "io.alphorn.phone": number(person) })).await.map(drop)
}

/// Creates what a person's first device sets up.
pub(super) async fn create_keys(
    connection: &Connection,
    person: usize,
    self_signing: &SigningKey,
) -> Result<()> {
    let user = user_id(person);
    let master = SigningKey::new()?;
    let identity = json!({
        "master_key": master.describe(&user, "master"),
        "self_signing_key": master.sign(&user, self_signing.describe(&user, "self_signing")),
        "user_signing_key": master.sign(&user, SigningKey::new()?.describe(&user, "user_signing")),
    });
    connection.post("keys/device_signing/upload", identity).await?;

    let backup = json!({ "algorithm": "m.megolm_backup.v1.curve25519-aes-sha2", "auth_data": { "public_key": keys::random_key() } });
    connection.post("room_keys/version", backup).await?;
    connection.put(DEHYDRATED_DEVICE, keys::dehydrated_device(&user)).await.map(drop)
}

async fn create_room(members: &[Connection], kind: RoomKind, number: usize) -> Result<String> {
    let name = match kind {
        RoomKind::Team => format!("Team {number}"),
        RoomKind::Department => format!("Department {number}"),
        RoomKind::Everybody => "Everybody".to_owned(),
    };
    let encryption = json!({ "type": "m.room.encryption", "content": { "algorithm": MEGOLM } });
    let options = json!({ "preset": "public_chat", "name": name, "initial_state": [encryption] });
    let id = text(&members[0].post("createRoom", options).await?, "room_id")?;

    all(members.iter().skip(1).map(|member| join(member, &id))).await?;
    Ok(id)
}

async fn join(connection: &Connection, room: &str) -> Result<()> {
    connection.post(&format!("join/{room}"), json!({})).await.map(drop)
}

async fn sign_out_with_alert_room(connection: &Connection) -> Result<()> {
    /// The team, the department, everybody, and the alerts.
    const ROOMS: usize = 4;

    let deadline = Instant::now() + ALERT_ROOMS_TIMEOUT;
    while connection.get("joined_rooms").await?["joined_rooms"]
        .as_array()
        .is_none_or(|rooms| rooms.len() < ROOMS)
    {
        ensure!(Instant::now() < deadline, "the server has not created the rooms for alerts");
        sleep(Duration::from_secs(1)).await;
    }
    connection.post("logout", json!({})).await.map(drop)
}
