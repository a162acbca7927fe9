//! The order in the call of a room: who is heard, and whether hosts have ended it. It follows from the room's state, so it
//! is the same on all nodes and at all sites.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use alphorn_domain::PowerLevels;
use alphorn_engine::{Engine, ReadError, Topic, view::EventHead};
use alphorn_model::{OwnedRoomId, Position, Refusal, TimestampMs, UserId};
use alphorn_sfu::Voice;
use alphorn_store::Reader;
use parking_lot::Mutex;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

/// The type of the state event with the rules. Those who can send it are the hosts.
pub const RULES_EVENT: &str = "io.alphorn.call.rules";
const PUSH_TO_TALK_EVENT: &str = "io.alphorn.push_to_talk";

/// For this time after the end of a call, only a host can start it again.
pub const ENDED_MS: TimestampMs = 3_600_000;

/// The shortest and the longest time between two looks at a room.
const PAUSE: Duration = Duration::from_millis(50);
const CHECK_INTERVAL: Duration = Duration::from_secs(10);

/// Who is heard, apart from hosts and exceptions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Mode {
    /// Everybody.
    #[default]
    Open,
    /// Nobody.
    Muted,
    /// Nobody, and they send no pictures either.
    Presenters,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
struct Content {
    mode: Mode,
    /// The exceptions: whether a user is heard.
    people: BTreeMap<String, bool>,
    ended: bool,
}

#[derive(Default, Deserialize)]
struct PushToTalk {
    enabled: bool,
}

/// What a participant may do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Role {
    pub(crate) is_listener: bool,
    pub(crate) voice: Voice,
}

/// The rules of one room.
#[derive(Clone, Debug, Default)]
pub(crate) struct Rules {
    /// The positions of the events from which the rules follow.
    sources: [Option<Position>; 3],
    content: Content,
    sent_at: TimestampMs,
    has_turns: bool,
    power: Option<PowerLevels>,
}

/// Returns whether a user is a host of a room with these power levels.
#[must_use]
pub fn is_host(power: &PowerLevels, user: &UserId) -> bool {
    power.of_user(user).reaches(power.required_level(RULES_EVENT, true))
}

/// Returns when hosts have ended the call of a room, unless they have started it again.
///
/// # Errors
/// If the store fails.
pub fn ended_at(reader: &Reader<'_>, room: i64) -> Result<Option<TimestampMs>, ReadError> {
    let (content, sent_at) = state::<Content>(reader, room, RULES_EVENT)?;
    Ok(content.ended.then_some(sent_at))
}

/// Returns whether only presenters speak in the call of a room.
///
/// # Errors
/// If the store fails.
pub fn is_town_hall(reader: &Reader<'_>, room: i64) -> Result<bool, ReadError> {
    Ok(state::<Content>(reader, room, RULES_EVENT)?.0.mode == Mode::Presenters)
}

/// Returns the content and time of a state event. A content that is missing, redacted or invalid is the default one.
fn state<T: DeserializeOwned + Default>(
    reader: &Reader<'_>,
    room: i64,
    event_type: &str,
) -> Result<(T, TimestampMs), ReadError> {
    let event = reader.state_event(room, event_type, "")?.filter(|event| event.redacted_by.is_none());
    let Some(head) = event.as_ref().map(EventHead::parse).transpose()? else { return Ok((T::default(), 0)) };
    Ok((serde_json::from_str(head.content.get()).unwrap_or_default(), head.origin_server_ts))
}

impl Rules {
    /// Reads the rules of a room. `None` if they follow from the events at the positions `known`.
    async fn read(
        engine: &Engine,
        room: &OwnedRoomId,
        known: [Option<Position>; 3],
    ) -> Result<Option<Self>, Refusal> {
        let id = room.clone();
        let read = engine.read(move |reader| {
            let Some(room) = reader.room(id.as_str())? else { return Ok(None) };
            let [rules, turns, power] = [RULES_EVENT, PUSH_TO_TALK_EVENT, "m.room.power_levels"]
                .map(|event_type| reader.state_position(room.nid, event_type, ""));
            let sources = [rules?, turns?, power?];
            if sources == known {
                return Ok(None);
            }
            let (content, sent_at) = state(reader, room.nid, RULES_EVENT)?;
            let has_turns = state::<PushToTalk>(reader, room.nid, PUSH_TO_TALK_EVENT)?.0.enabled;
            Ok(Some(Self { sources, content, sent_at, has_turns, power: None }))
        });
        let mut rules = read.await?;
        if let Some(rules) = rules.as_mut().filter(|rules| rules.has_hosts()) {
            rules.power = Some(engine.room(room).power_levels().await?);
        }
        Ok(rules)
    }

    /// Returns whether the room has the event with rules, as those of meetings do.
    pub(crate) const fn has_hosts(&self) -> bool {
        self.sources[0].is_some()
    }

    fn is_host(&self, user: &str) -> bool {
        self.power.as_ref().zip(UserId::parse(user).ok()).is_some_and(|(power, user)| is_host(power, &user))
    }

    /// Returns the position of the event with which hosts have ended the call.
    pub(crate) fn end(&self) -> Option<Position> {
        self.sources[0].filter(|_| self.content.ended)
    }

    /// Returns whether a user can join at this time.
    pub(crate) fn admits(&self, user: &str, now: TimestampMs) -> bool {
        !self.content.ended || now.saturating_sub(self.sent_at) > ENDED_MS || self.is_host(user)
    }

    pub(crate) fn role(&self, user: &str) -> Role {
        let Content { mode, people, .. } = &self.content;
        let is_heard = self.is_host(user) || people.get(user).copied().unwrap_or(*mode == Mode::Open);
        let voice = match (is_heard, self.has_turns) {
            (false, _) => Voice::Muted,
            (true, true) => Voice::InTurn,
            (true, false) => Voice::Free,
        };
        Role { is_listener: !is_heard && *mode == Mode::Presenters, voice }
    }
}

/// The rules of rooms with participants on this node. One task follows each room, however many people take part.
#[derive(Clone, Default)]
pub(crate) struct RoomRules(Arc<Mutex<HashMap<OwnedRoomId, watch::Sender<Arc<Rules>>>>>);

impl RoomRules {
    /// Returns the rules of a room, which stay current as long as the receiver exists.
    pub(crate) async fn follow(
        &self,
        engine: &Engine,
        room: OwnedRoomId,
    ) -> Result<watch::Receiver<Arc<Rules>>, Refusal> {
        if let Some(sender) = self.0.lock().get(&room) {
            return Ok(sender.subscribe());
        }
        let rules = Rules::read(engine, &room, [None; 3]).await?.unwrap_or_default();
        let mut rooms = self.0.lock();
        let sender = rooms.entry(room.clone()).or_insert_with(|| {
            let sender = watch::Sender::new(Arc::new(rules));
            tokio::spawn(self.clone().update(engine.clone(), room, sender.clone()));
            sender
        });
        Ok(sender.subscribe())
    }

    async fn update(self, engine: Engine, room: OwnedRoomId, sender: watch::Sender<Arc<Rules>>) {
        let changes = engine.notifier().subscribe(vec![Topic::room(room.as_str())]);
        while !self.remove_if_unused(&room) {
            let known = sender.borrow().sources;
            // After a failure, the last rules apply.
            if let Ok(Some(rules)) = Rules::read(&engine, &room, known).await {
                sender.send_replace(Arc::new(rules));
            }
            sleep(PAUSE).await;
            let _elapsed = timeout(CHECK_INTERVAL, changes.changed()).await;
        }
    }

    fn remove_if_unused(&self, room: &OwnedRoomId) -> bool {
        let mut rooms = self.0.lock();
        rooms.get(room).is_none_or(watch::Sender::is_closed) && rooms.remove(room).is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exceptions_override_the_mode() {
        for (content, has_turns, is_listener, voice) in [
            ("{}", false, false, Voice::Free),
            ("{}", true, false, Voice::InTurn),
            (r#"{"people":{"@a:x":false}}"#, true, false, Voice::Muted),
            (r#"{"mode":"muted"}"#, false, false, Voice::Muted),
            (r#"{"mode":"muted","people":{"@a:x":true}}"#, false, false, Voice::Free),
            (r#"{"mode":"presenters","people":{"@b:x":true}}"#, false, true, Voice::Muted),
            (r#"{"mode":"presenters","people":{"@a:x":true}}"#, false, false, Voice::Free),
        ] {
            let rules =
                Rules { content: serde_json::from_str(content).unwrap(), has_turns, ..Rules::default() };
            assert_eq!(rules.role("@a:x"), Role { is_listener, voice }, "{content}");
        }
    }

    #[test]
    fn a_call_that_was_ended_opens_again_after_an_hour() {
        let rules = Rules { content: Content { ended: true, ..Content::default() }, ..Rules::default() };
        assert_eq!([ENDED_MS, ENDED_MS + 1].map(|now| rules.admits("@a:x", now)), [false, true]);
    }
}
