//! The staff write into rooms with different lifetimes, attach files, and delete some messages by hand.

use alphorn_tests::segment;
use alphorn_tests::server::SERVER_NAME;
use rand::RngExt as _;
use rand::rngs::StdRng;
use serde_json::json;

use crate::calendar::{DAY, HOUR, LAST_DAY};
use crate::history::{History, Span};
use crate::hospital::{Name, text};
use crate::month::Month;

pub(crate) const TEXT_PREFIX: &str = "Message ";
pub(crate) const FILE_PREFIX: &str = "Content of attachment ";

const SERVER_LIFETIME: u64 = 6 * DAY;
const CLASS_DAYS: u64 = 4;

/// On this day, the handover room gets a shorter lifetime.
const DAY_OF_SHORTENING: u64 = 11;

#[derive(Clone, Copy)]
pub(crate) struct RoomPlan {
    pub(crate) name: &'static str,
    /// The first one administers the room.
    pub(crate) members: [Name; 2],
    pub(crate) own_lifetime: Option<u64>,
    has_class: bool,
}

pub(crate) const ROOMS: [RoomPlan; 5] = [
    RoomPlan { name: "theatre", members: ["anna", "fiona"], own_lifetime: Some(5 * HOUR), has_class: false },
    RoomPlan { name: "ward", members: ["gian", "ben"], own_lifetime: Some(2 * DAY), has_class: false },
    // Its own lifetime is longer than the server's.
    RoomPlan { name: "handover", members: ["cleo", "dario"], own_lifetime: Some(8 * DAY), has_class: false },
    RoomPlan { name: "canteen", members: ["hana", "ben"], own_lifetime: None, has_class: false },
    RoomPlan { name: "patients", members: ["eva", "anna"], own_lifetime: Some(HOUR), has_class: true },
];

pub(crate) struct Room {
    pub(crate) id: String,
    pub(crate) plan: RoomPlan,
}

/// The server's administrator has set the lifetime of rooms that have none.
pub(crate) struct DefaultLifetime(pub(crate) u64);

/// A room has got a class.
pub(crate) struct Classification {
    pub(crate) room: &'static str,
    pub(crate) lifetime: u64,
    pub(crate) at: Span,
}

/// A room has got a shorter lifetime.
pub(crate) struct Shortening {
    pub(crate) room: &'static str,
    pub(crate) lifetime: u64,
    pub(crate) at: Span,
}

pub(crate) struct Message {
    pub(crate) room: &'static str,
    pub(crate) event_id: String,
    /// It has several words, because the search index may retain single ones.
    pub(crate) text: String,
    pub(crate) file: Option<File>,
    pub(crate) sent: Span,
    /// When its sender deleted it.
    pub(crate) deleted: Option<Span>,
}

pub(crate) struct File {
    pub(crate) media_id: String,
    pub(crate) content: String,
}

impl File {
    pub(crate) fn download_path(&self) -> String {
        format!("/_matrix/client/v1/media/download/{SERVER_NAME}/{}", self.media_id)
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Text,
    File,
    DeletedFile,
}

pub(crate) fn room<'a>(history: &'a History, name: &str) -> &'a Room {
    history.all::<Room>().iter().find(|room| room.plan.name == name).unwrap()
}

pub(crate) fn plan(month: &mut Month, random: &mut StdRng) {
    month.at_first(open_rooms);

    let calendar = month.hospital.calendar.clone();
    for day in 1..=LAST_DAY {
        let time = calendar.at(day, random.random_range(6..=16), random.random_range(0..60));
        let author = random.random_range(0..2);
        month.at(time, async move |month| {
            for room in ROOMS {
                send(month, room.name, room.members[author], Kind::File).await;
                send(month, room.name, room.members[1 - author], Kind::Text).await;
            }

            let room = ROOMS[usize::try_from(day).unwrap() % ROOMS.len()];
            send(month, room.name, room.members[author], Kind::DeletedFile).await;
        });
    }

    let time = calendar.at(DAY_OF_SHORTENING, random.random_range(8..=18), 0);
    month.at(time, async |month| shorten(month, "handover", 3 * DAY).await);
}

async fn open_rooms(month: &mut Month) {
    let hospital = &month.hospital;
    hospital.change_settings(json!({ "message_lifetime_default_ms": SERVER_LIFETIME })).await;
    hospital.run(&format!("class save care --name Care --days {CLASS_DAYS}")).await;
    month.history.add(DefaultLifetime(SERVER_LIFETIME));

    for plan in ROOMS {
        let [owner, colleague] = plan.members.map(|name| hospital.user(name));
        let id = owner.create_room(json!({ "name": plan.name, "invite": [colleague.user_id] })).await;
        colleague.join(&id).await;

        if let Some(lifetime) = plan.own_lifetime {
            owner.send_state(&id, "m.room.retention", "", json!({ "max_lifetime": lifetime })).await;
        }
        if plan.has_class {
            let (_, at) = hospital.timed(hospital.run(&format!("class assign care {id}"))).await;
            month.history.add(Classification { room: plan.name, lifetime: CLASS_DAYS * DAY, at });
        }
        month.history.add(Room { id, plan });
    }
}

async fn shorten(month: &mut Month, name: &'static str, lifetime: u64) {
    let Room { id, plan } = room(&month.history, name);
    let owner = month.hospital.user(plan.members[0]);
    let change = owner.send_state(id, "m.room.retention", "", json!({ "max_lifetime": lifetime }));

    let (_, at) = month.hospital.timed(change).await;
    month.history.add(Shortening { room: name, lifetime, at });
}

pub(crate) async fn send(month: &mut Month, name: &'static str, author: Name, kind: Kind) {
    let hospital = &month.hospital;
    let author = hospital.user(author);
    let room_id = &room(&month.history, name).id;
    let number = month.history.all::<Message>().len() + 1;
    let body = format!("{TEXT_PREFIX}{number:04} in the {name} room");

    let mut content = json!({ "msgtype": "m.text", "body": body });
    let mut file = None;
    if kind != Kind::Text {
        let bytes = format!("{FILE_PREFIX}{number:04}");
        content["url"] = author.upload("text/plain", bytes.clone()).await.into();
        content["msgtype"] = "m.file".into();
        let media_id = text(&content["url"]).rsplit('/').next().map(segment).unwrap();
        file = Some(File { media_id, content: bytes });
    }

    let (event_id, sent) = hospital.timed(author.send(room_id, "m.room.message", content)).await;
    let deleted = match kind {
        Kind::DeletedFile => Some(hospital.timed(author.redact(room_id, &event_id)).await.1),
        _ => None,
    };
    month.history.add(Message { room: name, event_id, text: body, file, sent, deleted });
}
