//! Members see a message until it expires, and not a second longer, whether a hold covers it or not.

use alphorn_tests::user::room_path;
use alphorn_tests::{User, segment};
use futures_util::future::LocalBoxFuture;
use serde_json::{Value, json};

use super::{class, expiry, watched};
use crate::actors::messages::{Message, Room, Shortening, TEXT_PREFIX, room};
use crate::calendar::{MINUTE, Time};
use crate::disk::Matches;
use crate::history::History;
use crate::hospital::Hospital;
use crate::observer::{Clause, Observer, Occasion, Promise, after, around};

const PAGE: &str = "records/set-a-lifetime.md";

const VISIBLE: Clause =
    Clause { page: PAGE, says: "A message stays for the lifetime of its room, or else of the server." };
const HIDDEN: Clause =
    Clause { page: PAGE, says: "Expired messages disappear at once, also after a shorter lifetime is set." };
const DELETED: Clause = Clause { page: PAGE, says: "A message that was deleted by hand is hidden." };
const STATE_STAYS: Clause = Clause { page: PAGE, says: "State events, such as the room's name, stay." };
const CLASS_RETAINS: Clause = Clause {
    page: "records/define-a-class.md",
    says: "A class retains messages for its lifetime, whatever the room's is.",
};
const CLASS_EXPIRES: Clause =
    Clause { page: "records/define-a-class.md", says: "Messages expire after the lifetime of their class." };

pub(crate) struct Lifetimes;

impl Promise for Lifetimes {
    fn clauses(&self) -> Vec<Clause> {
        vec![VISIBLE, HIDDEN, DELETED, STATE_STAYS, CLASS_RETAINS, CLASS_EXPIRES]
    }

    fn stops(&self, _: &Hospital, history: &History) -> Vec<Time> {
        let shortenings = history.all::<Shortening>().iter().map(|change| after(change.at));
        watched(history).flat_map(|message| around(expiry(history, message))).chain(shortenings).collect()
    }

    fn check<'a>(&'a mut self, observer: &'a mut Observer<'_>) -> LocalBoxFuture<'a, ()> {
        Box::pin(async move {
            let history = observer.history;
            let now = observer.settled_at;
            let is_near = |message: &&Message| expiry(history, message).latest.abs_diff(now) < MINUTE;

            for message in watched(history).filter(is_near) {
                check_other_ways(observer, message).await;
            }
            for room in history.all::<Room>() {
                let mut messages =
                    history.all::<Message>().iter().filter(|message| message.room == room.plan.name);
                if observer.occasion != Occasion::Stop || messages.any(|message| is_near(&message)) {
                    check_timeline(observer, room).await;
                }
            }
        })
    }
}

/// Returns all events of a room that a member can read.
pub(crate) async fn timeline(member: &User, room: &Room) -> Value {
    let mut page = member.get(&room_path(&room.id, "messages?dir=b&limit=100")).await.expect_ok();
    page["chunk"].take()
}

async fn check_timeline(observer: &mut Observer<'_>, room: &Room) {
    let events = timeline(observer.hospital.user(room.plan.members[1]), room).await;
    let has_name = events.as_array().unwrap().iter().any(|event| event["content"]["name"] == room.plan.name);
    observer.expect(STATE_STAYS, has_name, |_| format!("the timeline of {} lacks its name", room.plan.name));

    let texts = Matches::of(events.to_string().as_bytes(), TEXT_PREFIX);
    for message in observer.history.all::<Message>().iter().filter(|message| message.room == room.plan.name) {
        judge(observer, message, "the timeline", texts.contains(&message.text));
    }
}

/// Asks for a message by its id, in a first sync, and by a search.
async fn check_other_ways(observer: &mut Observer<'_>, message: &Message) {
    let room = room(observer.history, message.room);
    let member = observer.hospital.user(room.plan.members[0]);
    let filter = json!({ "room": { "rooms": [room.id], "timeline": { "limit": 100 } } });
    let search = json!({ "search_categories": { "room_events": { "search_term": message.text } } });

    let event =
        member.get(&room_path(&room.id, &format!("event/{}", segment(&message.event_id)))).await.json();
    let sync = member.sync_with(None, &format!("filter={}", segment(&filter.to_string()))).await;
    let found = member.post("/_matrix/client/v3/search", search).await.expect_ok();

    let results = &found["search_categories"]["room_events"]["results"];
    for (place, response) in [("its own address", &event), ("a first sync", &sync), ("a search", results)] {
        judge(observer, message, place, response.to_string().contains(&message.text));
    }
}

fn judge(observer: &mut Observer<'_>, message: &Message, place: &str, is_shown: bool) {
    let what = format!("the disappearance of `{}` from {place}", message.text);
    if message.deleted.is_some() {
        return observer.expect(DELETED, !is_shown, |_| format!("{what} has not happened"));
    }

    let has_class = class(observer.history, message).is_some();
    let clauses = if has_class { [CLASS_RETAINS, CLASS_EXPIRES] } else { [VISIBLE, HIDDEN] };
    observer.expect_change(clauses, &what, expiry(observer.history, message), !is_shown);
}
