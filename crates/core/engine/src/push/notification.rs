//! Creates the notifications for events. Specification: Push Gateway API, `POST /_matrix/push/v1/notify`.

use std::sync::Arc;

use alphorn_model::{OwnedUserId, Position, TimestampMs, UserId, alert::SERVICE_LOCALPART};
use alphorn_store::{Reader, RoomRow, StoredEvent};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use serde_json::{Map, Value, json};
use sha2::{Digest as _, Sha256};

use super::{
    content::content,
    duty::DutyTeam,
    present_form::{AT, EXPIRES_AT, write_present_form},
    pusher::{Pusher, PusherKind},
    quiet_hours::{is_quiet, was_quiet},
    timed_mute::muted_until,
    web_push::{ACTIVATION_MS_MAX, activation_token, web_push_body},
};
use crate::{
    Engine, ReadError,
    view::{EventHead, View, VisibleEvent},
};

/// The field that marks priority messages. Clients repeat it outside the encryption.
const PRIORITY: &str = "io.alphorn.priority";

/// The field that tells the web client to make no sound.
pub(super) const SILENT: &str = "io.alphorn.silent";

/// These are 32 characters, the most that a topic can have.
const TOPIC_BYTES: usize = 24;

/// A notification for one pusher.
#[derive(Debug, Clone)]
pub struct Notification {
    /// The pusher.
    pub pusher: Arc<Pusher>,
    /// The position of its cause.
    pub position: Position,
    /// The time of its cause.
    pub time_ms: TimestampMs,
    /// The event; `None` if the notification only contains counts or an activation token.
    pub event_id: Option<String>,
    /// The number of unread rooms, if the notification contains it.
    pub unread: Option<u64>,
    /// Whether it overrides quiet hours.
    pub is_priority: bool,
    /// The object `notification` of the Push Gateway API.
    pub fields: Value,
}

impl Notification {
    /// Returns the JSON that is sent, before any encryption.
    #[must_use]
    pub fn body(&self) -> String {
        if self.pusher.kind != PusherKind::WebPush {
            return json!({ "notification": self.fields }).to_string();
        }
        web_push_body(self.fields.clone())
    }

    /// Returns true if the device should be woken at once.
    #[must_use]
    pub fn is_urgent(&self) -> bool {
        self.fields["prio"] != "low"
    }

    /// Returns the topic by which a push service replaces an undelivered push for the same message (RFC 8030, section
    /// 5.4). It differs for each device. A priority message has none, because its correction does not ring like it.
    #[must_use]
    pub fn topic(&self) -> Option<String> {
        let id =
            self.fields["event_id"].as_str().filter(|_| self.fields[AT].is_number() && !self.is_priority)?;
        let hash = Sha256::digest(format!("{} {id}", self.pusher.pushkey));
        Some(URL_SAFE_NO_PAD.encode(hash.get(..TOPIC_BYTES)?))
    }

    /// Returns the time after which it must not be delivered any more.
    #[must_use]
    pub fn expires_at(&self) -> Option<TimestampMs> {
        self.fields[EXPIRES_AT].as_u64()
    }
}

/// The time for which it is decided whether a message notifies, with the position of the message or of an edit of it.
#[derive(Clone, Copy)]
pub(super) enum Moment {
    Now(Position),
    /// When that event arrived.
    Arrival(Position),
}

/// Why an event may override quiet hours.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Mark {
    /// It mentions the whole room.
    Everybody,
    /// It is marked as urgent or critical.
    Urgent,
    /// It is an urgent message of the alert service, which no setting silences.
    Alert,
}

/// An event, prepared for many pushers.
pub(super) struct Candidate<'a> {
    engine: &'a Engine,
    reader: &'a Reader<'a>,
    room: &'a RoomRow,
    event: &'a StoredEvent,
    head: EventHead<'a>,
    mark: Option<Mark>,
    is_from_alert_service: bool,
    team: Option<DutyTeam>,
}

/// How a user is notified.
pub(super) struct Verdict {
    user: OwnedUserId,
    event: VisibleEvent,
    tweaks: Map<String, Value>,
    is_urgent: bool,
    is_priority: bool,
}

impl<'a> Candidate<'a> {
    pub(super) fn new(
        engine: &'a Engine,
        reader: &'a Reader<'a>,
        room: &'a RoomRow,
        event: &'a StoredEvent,
    ) -> Result<Self, ReadError> {
        let head = EventHead::parse(event)?;
        let is_from_alert_service = head.sender == format!("@{SERVICE_LOCALPART}:{}", engine.server_name());
        let is_message = matches!(&*head.event_type, "m.room.message" | "m.room.encrypted");
        let content: Value = serde_json::from_str(head.content.get()).unwrap_or_default();
        let mark = match content[PRIORITY].as_str() {
            _ if !is_message || event.redacted_by.is_some() => None,
            Some("urgent" | "critical") if is_from_alert_service => Some(Mark::Alert),
            Some("urgent" | "critical") => Some(Mark::Urgent),
            Some("everybody") => Some(Mark::Everybody),
            _ => (content["m.mentions"]["room"] == true).then_some(Mark::Everybody),
        };
        Ok(Self {
            engine,
            reader,
            room,
            event,
            head,
            mark,
            is_from_alert_service,
            team: DutyTeam::of_room(reader, room.nid)?,
        })
    }

    /// The user whom a membership event concerns. They are notified although they are not a member.
    pub(super) fn target(&self) -> Option<&str> {
        self.head.state_key.as_deref().filter(|_| self.head.event_type == "m.room.member")
    }

    /// Returns the notification for a pusher. `last` caches the verdict for further pushers of the same user.
    pub(super) fn notification(
        &self,
        pusher: Arc<Pusher>,
        last: &mut Option<(String, Option<Verdict>)>,
    ) -> Result<Option<Notification>, ReadError> {
        if pusher.user == *self.head.sender || pusher.needs_activation() {
            return Ok(None);
        }
        if pusher.kind == PusherKind::AlertTopic {
            return self.for_alert_topic(pusher);
        }
        if last.as_ref().is_none_or(|(user, _)| *user != pusher.user) {
            *last =
                Some((pusher.user.clone(), self.verdict(&pusher.user, Moment::Now(self.event.position))?));
        }
        let Some((_, Some(verdict))) = last else { return Ok(None) };
        let mut device = pusher.gateway_device(self.reader)?;
        device["tweaks"] = verdict.tweaks.clone().into();
        let view = View::new(self.reader, &pusher.user, "", 0);
        let mut fields = if pusher.accepts_content() { content(&view, &verdict.event)? } else { json!({}) };
        if pusher.follows_changes() {
            write_present_form(self.engine, self.reader, &view, &verdict.event, &mut fields)?;
        }
        fields["event_id"] = self.event.event_id.as_str().into();
        // An older name of the same field, which some push gateways still use.
        fields["id"] = self.event.event_id.as_str().into();
        fields["room_id"] = self.room.room_id.as_str().into();
        fields["prio"] = if verdict.is_urgent { "high" } else { "low" }.into();
        fields["devices"] = json!([device]);
        if verdict.is_priority && pusher.kind == PusherKind::WebPush {
            fields[PRIORITY] = "urgent".into();
            if self.is_silent() {
                fields[SILENT] = true.into();
            }
        }
        let mut unread = None;
        if !pusher.disable_badge_count {
            unread = Some(self.engine.unread().rooms_with_unread(self.reader, &verdict.user)?);
            fields["counts"] = json!({ "unread": unread });
        }
        Ok(Some(Notification {
            unread,
            is_priority: verdict.is_priority,
            ..self.with_fields(pusher, fields)
        }))
    }

    fn with_fields(&self, pusher: Arc<Pusher>, fields: Value) -> Notification {
        Notification {
            pusher,
            position: self.event.position,
            time_ms: self.head.origin_server_ts,
            event_id: Some(self.event.event_id.to_string()),
            unread: None,
            is_priority: self.mark == Some(Mark::Alert),
            fields,
        }
    }

    /// An alert topic receives the content of all messages of the alert service. Push rules do not apply.
    fn for_alert_topic(&self, pusher: Arc<Pusher>) -> Result<Option<Notification>, ReadError> {
        if !self.is_from_alert_service || self.head.event_type != "m.room.message" {
            return Ok(None);
        }
        let view = View::new(self.reader, &pusher.user, "", 0);
        let Some(event) = view.visible_event(self.event.clone())? else { return Ok(None) };
        let content: Value = serde_json::from_str(view.content(&event)?.get()).unwrap_or_default();
        Ok(Some(self.with_fields(Arc::clone(&pusher), json!({ "content": content }))))
    }

    /// Applies a user's push rules, quiet hours and timed mute; `None` if the user is not notified.
    pub(super) fn verdict(&self, user: &str, moment: Moment) -> Result<Option<Verdict>, ReadError> {
        let Self { engine, reader, room, event, .. } = *self;
        let is_routine =
            |team: &DutyTeam| self.target() == Some(user) && team.has_brought_in(user, &self.head.sender);
        if self.team.as_ref().is_some_and(|team| team.silences(user) || is_routine(team)) {
            return Ok(None);
        }

        let view = View::new(reader, user, "", 0);
        let visible_event = match view.visible_event(event.clone())? {
            Some(visible_event) => Some(visible_event),
            // Invited users can see the invite.
            None => {
                view.own_membership(room.nid, event.position)?.filter(|own| own.position == event.position)
            }
        };
        let (Some(visible_event), Ok(user)) = (visible_event, UserId::parse(user)) else { return Ok(None) };
        let outcome = engine.unread().outcome(reader, &user, room, event)?;
        let is_priority = match self.mark {
            None => false,
            Some(Mark::Alert) => true,
            Some(mark) => {
                engine.unread().accepts_priority(reader, &user, room, event, mark == Mark::Everybody)?
            }
        };
        let (Moment::Now(position) | Moment::Arrival(position)) = moment;
        let is_quiet_time = || match moment {
            Moment::Now(_) => is_quiet(reader, user.as_str(), engine.now_ms()),
            Moment::Arrival(_) => was_quiet(reader, user.as_str(), position),
        };
        if !is_priority && (!outcome.notify || is_quiet_time()?) {
            return Ok(None);
        }
        if self.mark != Some(Mark::Alert) && self.is_muted(user.as_str(), position)? {
            return Ok(None);
        }
        let mut tweaks = Map::new();
        for action in &outcome.actions {
            if let Ok(Value::Object(action)) = serde_json::to_value(action)
                && let Some(Value::String(name)) = action.get("set_tweak")
            {
                tweaks.insert(name.clone(), action.get("value").cloned().unwrap_or(Value::Bool(true)));
            }
        }
        if is_priority && !outcome.notify {
            tweaks.insert("sound".to_owned(), "default".into());
        }
        if self.is_silent() {
            tweaks.remove("sound");
        }
        // An encrypted event may be a mention or a call.
        let is_encrypted = self.head.event_type == "m.room.encrypted";
        let is_urgent = is_priority || is_encrypted || outcome.highlight || tweaks.contains_key("sound");
        Ok(Some(Verdict { user, event: visible_event, tweaks, is_urgent, is_priority }))
    }

    /// Returns true if an event arrived before a timed mute ended. It stays silent for a phone that connects afterwards.
    pub(super) fn is_muted(&self, user: &str, position: Position) -> Result<bool, ReadError> {
        let until = muted_until(self.reader, user, &self.room.room_id)?;
        if until == 0 {
            return Ok(false);
        }
        Ok(self.reader.record(position.seq())?.is_some_and(|record| record.time < until))
    }

    /// Returns true for an urgent alert that must make no sound, such as a lockdown.
    pub(super) fn is_silent(&self) -> bool {
        let says_so = |event: Value| event["content"]["io.alphorn.alert"]["silent"] == true;
        self.mark == Some(Mark::Alert) && serde_json::from_str(self.event.pdu.get()).is_ok_and(says_so)
    }
}

/// Returns the notification with the activation token of a pusher, if the pusher waits for it.
pub(super) fn activation(
    engine: &Engine,
    reader: &Reader<'_>,
    pusher: Arc<Pusher>,
) -> Result<Option<Notification>, ReadError> {
    let time_ms = pusher.set_at_ms(reader)?;
    if !pusher.needs_activation() || engine.now_ms() > time_ms.saturating_add(ACTIVATION_MS_MAX) {
        return Ok(None);
    }
    let fields = json!({ "app_id": pusher.app_id, "ack_token": activation_token(engine, &pusher) });
    let position = pusher.position;
    Ok(Some(Notification {
        pusher,
        position,
        time_ms,
        event_id: None,
        unread: None,
        is_priority: false,
        fields,
    }))
}
