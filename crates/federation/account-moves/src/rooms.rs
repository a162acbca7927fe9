//! Which rooms an account can hand over, and how it does that. It uses only its own rights.

use alphorn_domain::{MemberDetails, MembershipChange, NewEvent, PowerLevels, UserPower};
use alphorn_engine::{ReadError, RoomCommand, member_details, view::EventHead};
use alphorn_model::{OwnedRoomId, OwnedUserId, Refusal, RoomId};
use alphorn_store::{Membership, Reader};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value};

use crate::{Moves, is_temporary, state::raw};

const POWER_LEVELS: &str = "m.room.power_levels";

/// The power level of a room's administrators.
const ADMIN_LEVEL: i64 = 100;

/// Why the new account cannot join a room.
#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Obstacle {
    /// The new site lacks a label of the room's residency.
    Residency,
    /// The room is closed, is limited to this server, or excludes the new site or account.
    Excluded,
    /// The old account cannot invite.
    NoInvites,
}

/// What the new account lacks in a room that it joins.
#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Loss {
    /// Creators of a room of version 12 cannot pass on their rank. The new account becomes an administrator who can
    /// upgrade the room.
    Creator,
    /// The old account cannot grant its power level.
    Rights,
    /// The room hides its history from new members.
    History,
}

/// What happens to a room in a move.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RoomPlan {
    room_id: String,
    /// Null if the room is handed over.
    pub(crate) obstacle: Option<Obstacle>,
    losses: Vec<Loss>,
    #[serde(skip)]
    needs_invite: bool,
    /// The power level that the new account is to get.
    #[serde(skip)]
    level: Option<i64>,
}

fn content(reader: &Reader<'_>, room: i64, event_type: &str) -> Result<Map<String, Value>, ReadError> {
    let Some(event) = reader.state_event(room, event_type, "")? else { return Ok(Map::new()) };
    Ok(serde_json::from_str(EventHead::parse(&event)?.content.get()).unwrap_or_default())
}

fn has_value(content: &Map<String, Value>, key: &str, values: &[&str]) -> bool {
    content.get(key).and_then(Value::as_str).is_some_and(|value| values.contains(&value))
}

/// Returns true if somebody else has removed a user from a room, who must not come back with the old account's invite.
fn was_removed(
    reader: &Reader<'_>,
    room: i64,
    user: &OwnedUserId,
    membership: Option<Membership>,
) -> Result<bool, ReadError> {
    if membership != Some(Membership::Leave) {
        return Ok(membership == Some(Membership::Ban));
    }
    let Some(event) = reader.state_event(room, "m.room.member", user.as_str())? else { return Ok(false) };
    let is_own = EventHead::parse(&event)?.sender == user.as_str();
    Ok(!is_own)
}

/// Returns the level that the new account is to get, if it has less, and what it cannot get.
fn succession(power: &PowerLevels, from: &OwnedUserId, to: &OwnedUserId) -> (Option<i64>, Option<Loss>) {
    let (own, new) = (power.of_user(from), power.of_user(to));
    match own {
        _ if new >= own => (None, None),
        UserPower::Infinite => {
            let upgrade = power.required_level("m.room.tombstone", true);
            let level = ADMIN_LEVEL.max(upgrade);
            (Some(level).filter(|level| !new.reaches(*level)), Some(Loss::Creator))
        }
        UserPower::Level(level) if own.reaches(power.required_level(POWER_LEVELS, true)) => {
            (Some(level), None)
        }
        UserPower::Level(_) => (None, Some(Loss::Rights)),
    }
}

impl Moves {
    /// Returns the ids of the rooms that a user has joined, in order.
    pub(crate) async fn joined_rooms(&self, user: &OwnedUserId) -> Result<Vec<OwnedRoomId>, Refusal> {
        let user = user.to_string();
        let read =
            self.engine().read(move |reader| Ok(reader.room_ids_with_membership(&user, Membership::Join)?));
        let mut rooms: Vec<_> = read.await?.into_iter().filter_map(|room| RoomId::parse(room).ok()).collect();
        rooms.sort();
        Ok(rooms)
    }

    pub(crate) async fn plan(
        &self,
        room: &OwnedRoomId,
        from: &OwnedUserId,
        to: &OwnedUserId,
    ) -> Result<RoomPlan, Refusal> {
        let power = match self.engine().room(room).power_levels().await {
            Err(refusal) if is_temporary(&refusal) => return Err(refusal),
            power => power.ok(),
        };
        let (moves, room, from, to) = (self.clone(), room.clone(), from.clone(), to.clone());
        self.engine().read(move |reader| moves.read_plan(reader, &room, power.as_ref(), (&from, &to))).await
    }

    fn read_plan(
        &self,
        reader: &Reader<'_>,
        room: &RoomId,
        power: Option<&PowerLevels>,
        (from, to): (&OwnedUserId, &OwnedUserId),
    ) -> Result<RoomPlan, ReadError> {
        let plan = RoomPlan {
            room_id: room.to_string(),
            obstacle: None,
            losses: Vec::new(),
            needs_invite: false,
            level: None,
        };
        let row = reader.room(room.as_str())?.filter(|row| !row.closed);
        let (Some(row), Some(power)) = (row, power.filter(|power| power.federate)) else {
            return Ok(RoomPlan { obstacle: Some(Obstacle::Excluded), ..plan });
        };
        let membership = |user: &OwnedUserId| -> Result<_, ReadError> {
            Ok(reader.member(row.nid, user.as_str())?.map(|member| member.membership))
        };
        let (old, new) = (membership(from)?, membership(to)?);
        let is_inside = matches!(new, Some(Membership::Join | Membership::Invite));
        let may_invite = power.of_user(from).reaches(power.invite);
        let is_public = has_value(&content(reader, row.nid, "m.room.join_rules")?, "join_rule", &["public"]);
        let obstacle = match self.federation.check_room_access(reader, row.nid, to.server_name()) {
            Err(ReadError::Refused(refusal)) if refusal.extra.contains_key("io.alphorn.missing_label") => {
                Some(Obstacle::Residency)
            }
            Err(ReadError::Refused(_)) => Some(Obstacle::Excluded),
            Err(error) => return Err(error),
            Ok(()) if old != Some(Membership::Join) || was_removed(reader, row.nid, to, new)? => {
                Some(Obstacle::Excluded)
            }
            Ok(()) => (!is_inside && !may_invite && !is_public).then_some(Obstacle::NoInvites),
        };
        if obstacle.is_some() {
            return Ok(RoomPlan { obstacle, ..plan });
        }
        let visibility = content(reader, row.nid, "m.room.history_visibility")?;
        let hides_history = has_value(&visibility, "history_visibility", &["invited", "joined"]);
        let (level, loss) = succession(power, from, to);
        let losses = loss.into_iter().chain(hides_history.then_some(Loss::History)).collect();
        Ok(RoomPlan { losses, needs_invite: !is_inside && may_invite, level, ..plan })
    }

    /// Invites the new account and grants it the power level of the old one. Returns true if it can join.
    pub(crate) async fn hand_over(
        &self,
        room: &OwnedRoomId,
        from: &OwnedUserId,
        to: &OwnedUserId,
    ) -> Result<bool, Refusal> {
        let plan = self.plan(room, from, to).await?;
        let result = async {
            if plan.needs_invite {
                let user = from.to_string();
                let details: MemberDetails =
                    self.engine().read(move |reader| member_details(reader, &user)).await?;
                let invite = MembershipChange::Invite { sender: from.clone(), target: to.clone(), details };
                Box::pin(self.engine().room(room).execute(RoomCommand::Membership(invite))).await?;
            }
            match plan.level {
                Some(level) => self.grant(room, (from, to), level).await,
                None => Ok(()),
            }
        };
        match result.await {
            Ok(()) => Ok(plan.obstacle.is_none()),
            Err(refusal) if is_temporary(&refusal) => Err(refusal),
            Err(refusal) => {
                tracing::info!(%room, %refusal, "could not hand over a room to an account at another site");
                Ok(false)
            }
        }
    }

    async fn grant(
        &self,
        room: &OwnedRoomId,
        (from, to): (&OwnedUserId, &OwnedUserId),
        level: i64,
    ) -> Result<(), Refusal> {
        let id = room.clone();
        let read = self.engine().read(move |reader| {
            let row = reader.room(id.as_str())?.ok_or_else(|| Refusal::not_found("unknown room"))?;
            content(reader, row.nid, POWER_LEVELS)
        });
        let mut levels = read.await?;
        if let Value::Object(users) = levels.entry("users").or_insert_with(|| Map::new().into()) {
            users.insert(to.to_string(), level.into());
        }
        let event = NewEvent::new(from.clone(), POWER_LEVELS, Some(String::new()), raw(&levels)?);
        Box::pin(self.engine().room(room).execute(RoomCommand::Event(event))).await.map(drop)
    }
}
