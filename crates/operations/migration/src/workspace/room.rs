//! A room whose events an import creates. They pass the same rules as those of clients, at their original time.

use std::sync::Arc;

use alphorn_domain::{
    Context, Decision, NewEvent, NewRoom, Pdu, RoomState, UserPower, decide_creation, decide_event,
};
use alphorn_model::{
    Fact, OwnedEventId, OwnedRoomId, OwnedUserId, RawJson, TimestampMs, UserId, fact::RoomFact,
};
use alphorn_store::{Reader, StoreError};
use serde_json::{Value, json};

use super::people::Member;
use crate::{Error, Result, Target, destination::RoomWriter, report::REFUSED};

const MEMBER: &str = "m.room.member";

pub(super) struct ImportedRoom {
    pub(super) writer: RoomWriter,
    /// The time of the next event.
    pub(super) time: TimestampMs,
    /// The member who invites the others.
    pub(super) host: Option<OwnedUserId>,
    state: RoomState,
}

impl ImportedRoom {
    pub(super) async fn create(
        target: &mut Target<'_>,
        mut writer: RoomWriter,
        room: NewRoom,
        time: TimestampMs,
    ) -> Result<Self> {
        let host = Some(room.creator.clone());
        let room = NewRoom { room_id: Some(writer.id.clone()), ..room };
        let created = decide_creation(room, &Context { now_ms: time, ..target.engine.context() });
        let (id, mut facts) = created.map_err(Error::input("cannot create a room"))?;
        let mut state = RoomState::empty(id);
        apply(&mut state, &mut facts, time);
        writer.add(target, facts, None).await?;
        Ok(Self { writer, time, host, state })
    }

    /// Loads a room of an earlier import.
    pub(super) fn load(target: &Target<'_>, writer: RoomWriter) -> Result<Self> {
        let (state, time) = target.read(|reader| read_state(reader, &writer.id))?;
        let mut room = Self { writer, time, host: None, state };
        let power =
            |user: &OwnedUserId| -> Option<UserPower> { Some(room.state.power_levels()?.of_user(user)) };
        room.host = room.joined().into_iter().max_by_key(power);
        Ok(room)
    }

    pub(super) const fn id(&self) -> &OwnedRoomId {
        &self.writer.id
    }

    pub(super) fn is_encrypted(&self) -> bool {
        self.state.state("m.room.encryption", "").is_some()
    }

    /// Returns everybody who is or was a member.
    pub(super) fn members(&self) -> impl Iterator<Item = &OwnedUserId> {
        self.state.loaded_members().map(|(user, _)| user)
    }

    pub(super) fn joined(&self) -> Vec<OwnedUserId> {
        let mut joined: Vec<_> = self.members().filter(|user| self.is_joined(user)).cloned().collect();
        joined.sort();
        joined
    }

    fn is_joined(&self, user: &UserId) -> bool {
        self.state.member(user).membership() == Some("join")
    }

    /// Lets somebody join. In a room that is in use, that would show them what others have written here.
    pub(super) async fn join(&mut self, target: &mut Target<'_>, member: &Member) -> Result<()> {
        let Some(host) =
            self.host.clone().filter(|_| !self.writer.is_in_use && !self.is_joined(&member.user))
        else {
            return Ok(());
        };
        self.set_membership(target, &host, member, "invite").await?;
        self.set_membership(target, &member.user, member, "join").await
    }

    pub(super) async fn leave(&mut self, target: &mut Target<'_>, member: &Member) -> Result<()> {
        if self.writer.is_in_use || !self.is_joined(&member.user) {
            return Ok(());
        }
        self.set_membership(target, &member.user, member, "leave").await
    }

    async fn set_membership(
        &mut self,
        target: &mut Target<'_>,
        sender: &OwnedUserId,
        member: &Member,
        membership: &str,
    ) -> Result<()> {
        let content = RawJson::of(&json!({ "membership": membership, "displayname": member.name }))?;
        let event = NewEvent::new(sender.clone(), MEMBER, Some(member.user.to_string()), content);
        if self.send(target, event, None).await?.is_some() && membership != "invite" {
            target.report.count("joins and leaves", 1);
        }
        Ok(())
    }

    /// Lets the host set state, unless an earlier import has.
    pub(super) async fn set_state_once(
        &mut self,
        target: &mut Target<'_>,
        kind: &str,
        key: &str,
        content: &Value,
    ) -> Result<()> {
        let mark = format!("{kind} {key}");
        if let Some(host) = self.host.clone()
            && self.writer.mark(target, &mark)?.is_none()
        {
            let event = NewEvent::new(host, kind, Some(key.to_owned()), RawJson::of(content)?);
            self.send(target, event, Some(&mark)).await?;
        }
        Ok(())
    }

    /// Adds an event, with a mark whose value is its id. Returns `None` if the room's rules refuse it.
    pub(super) async fn send(
        &mut self,
        target: &mut Target<'_>,
        event: NewEvent,
        mark: Option<&str>,
    ) -> Result<Option<OwnedEventId>> {
        let context = Context { now_ms: self.time, ..target.engine.context() };
        let mut decision = decide_event(&self.state, event.clone(), &context);
        while let Decision::Missing(users) = &decision
            && !users.is_empty()
        {
            // All members are loaded.
            users.iter().for_each(|user| self.state.provide_member(user, None));
            decision = decide_event(&self.state, event.clone(), &context);
        }
        match decision {
            Decision::Accept(mut facts, id) => {
                apply(&mut self.state, &mut facts, self.time);
                self.writer.add(target, facts, mark.map(|key| (key, id.as_str()))).await?;
                Ok(Some(id))
            }
            Decision::Existing(id) => Ok(Some(id)),
            Decision::Refuse(refusal) => {
                let example = format!("{}: {}", self.writer.id, refusal.message);
                target.report.note(REFUSED, example);
                Ok(None)
            }
            Decision::Missing(_) => Ok(None),
        }
    }
}

fn apply(state: &mut RoomState, facts: &mut [Fact], time: TimestampMs) {
    for fact in facts {
        let Fact::Room(fact) = fact else { continue };
        if let RoomFact::Event(event) = fact {
            event.original_time = Some(time);
        }
        state.apply(fact);
    }
}

/// Returns the complete state of a room, and the time of its latest event.
fn read_state(reader: &Reader<'_>, id: &OwnedRoomId) -> alphorn_store::Result<(RoomState, TimestampMs)> {
    let damaged = || StoreError::Inconsistent(format!("the state of {id} cannot be loaded"));
    let room = reader.room(id.as_str())?.ok_or_else(damaged)?;
    let mut events = Vec::new();
    for (_, _, position) in reader.current_state(room.nid, true)? {
        if let Some(event) = reader.event_at(position)? {
            events.push(Arc::new(
                Pdu::parse(event.event_id, id.clone(), &event.pdu, false).map_err(|_| damaged())?,
            ));
        }
    }
    let extremities = reader.extremities(room.nid)?.into_iter();
    let extremities =
        extremities.filter_map(|(event, depth)| Some((event.try_into().ok()?, depth))).collect();
    let state = RoomState::load(id.clone(), &room.version, events, extremities).map_err(|_| damaged())?;
    Ok((state, reader.latest_event(room.nid)?.map_or(0, |(_, time)| time)))
}
