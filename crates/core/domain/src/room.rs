//! The current state of one room in memory, against which commands are decided. Specification: Server-Server API,
//! "PDUs", "Room State Resolution".

mod extremities;
mod power;
mod settings;

use std::collections::HashMap;
use std::sync::Arc;

use alphorn_model::fact::{EventFact, Placement, RoomFact};
use alphorn_model::{EventId, OwnedEventId, OwnedRoomId, OwnedUserId, RoomId, RoomVersionId, UserId};
use ruma_common::room_version_rules::{EventIdFormatVersion, RoomVersionRules};

pub use self::power::{PowerLevels, UserPower};

pub(crate) use self::extremities::DEPTH_MAX;
use self::extremities::Extremities;
use crate::Pdu;

/// Why a room cannot be loaded from stored events.
#[derive(Debug, thiserror::Error)]
pub enum LoadError {
    /// The room version is not supported.
    #[error("unsupported room version {0}")]
    UnsupportedVersion(String),
    /// A required part of the state is missing.
    #[error("the stored state of the room has no {0}")]
    Incomplete(&'static str),
}

/// The state of a user's membership event in memory.
#[derive(Debug, Clone, Copy)]
pub enum Member<'a> {
    /// It is not loaded: read it from the store and call [`RoomState::provide_member`].
    Unknown,
    /// The user has no membership event.
    Absent,
    /// The user's membership event.
    Present(&'a Arc<Pdu>),
}

impl<'a> Member<'a> {
    /// The membership; `None` if there is no membership event or it is not loaded.
    #[must_use]
    pub fn membership(self) -> Option<&'a str> {
        match self {
            Self::Present(event) => event.membership(),
            Self::Absent | Self::Unknown => None,
        }
    }

    /// The event; `None` if it does not exist or is not loaded.
    #[must_use]
    pub const fn event(self) -> Option<&'a Arc<Pdu>> {
        match self {
            Self::Present(event) => Some(event),
            Self::Absent | Self::Unknown => None,
        }
    }
}

/// The current state of one room. Membership events are loaded when a decision needs them; all other state is complete.
#[derive(Debug, Clone)]
pub struct RoomState {
    room_id: OwnedRoomId,
    version: RoomVersionId,
    rules: Arc<RoomVersionRules>,
    open: bool,
    supported: bool,
    state: HashMap<Box<str>, HashMap<Box<str>, Arc<Pdu>>>,
    members: HashMap<OwnedUserId, Option<Arc<Pdu>>>,
    /// Whether `members` is complete. If so, users who are not in it have no membership event.
    members_complete: bool,
    extremities: Extremities,
    power: Option<Arc<PowerLevels>>,
    published: bool,
    closed: bool,
    reload: bool,
}

impl RoomState {
    /// Creates the state before the first fact.
    #[must_use]
    pub fn empty(room_id: OwnedRoomId) -> Self {
        Self {
            room_id,
            version: RoomVersionId::V1,
            rules: Arc::new(RoomVersionRules::V1),
            open: false,
            supported: false,
            state: HashMap::new(),
            members: HashMap::new(),
            members_complete: true,
            extremities: Extremities::default(),
            power: None,
            published: false,
            closed: false,
            reload: false,
        }
    }

    /// Loads a room from stored events: its version, its current state, and the ids and depths of its forward
    /// extremities. `state` may contain some of the membership events.
    ///
    /// # Errors
    /// [`LoadError`] if the room version is unsupported or required state is missing.
    pub fn load(
        room_id: OwnedRoomId,
        version: &str,
        state: Vec<Arc<Pdu>>,
        extremities: Vec<(OwnedEventId, u64)>,
    ) -> Result<Self, LoadError> {
        let mut room = Self::empty(room_id);
        room.set_version(version);
        if !room.supported {
            return Err(LoadError::UnsupportedVersion(version.to_owned()));
        }
        if extremities.is_empty() {
            return Err(LoadError::Incomplete("forward extremity"));
        }
        room.members_complete = false;
        room.extremities = Extremities::load(extremities);
        for event in state {
            room.extremities.set_reference_hash(&event);
            room.put_state(event);
        }
        if room.state("m.room.create", "").is_none() {
            return Err(LoadError::Incomplete("creation event"));
        }
        room.read_power_levels();
        Ok(room)
    }

    /// Provides a membership event that a decision needed; `None` if the user has none.
    pub fn provide_member(&mut self, user: &UserId, event: Option<Arc<Pdu>>) {
        self.members.entry(user.to_owned()).or_insert(event);
    }

    /// Provides a forward extremity, so that new events in rooms of versions 1 and 2 can refer to it by hash.
    pub fn provide_extremity(&mut self, event: &Pdu) {
        self.extremities.set_reference_hash(event);
    }

    /// Unloads all memberships if there are more than `keep`, to limit memory.
    pub fn evict_members(&mut self, keep: usize) {
        if self.members.len() > keep {
            self.members.clear();
            self.members_complete = false;
        }
    }

    /// The room id.
    #[must_use]
    pub fn room_id(&self) -> &RoomId {
        &self.room_id
    }

    /// The room version; version 1 before the first fact.
    #[must_use]
    pub const fn version(&self) -> &RoomVersionId {
        &self.version
    }

    /// The rules of the room version.
    #[must_use]
    pub fn rules(&self) -> &RoomVersionRules {
        &self.rules
    }

    /// Whether the room exists.
    #[must_use]
    pub const fn is_open(&self) -> bool {
        self.open
    }

    /// Whether the room version is supported.
    #[must_use]
    pub const fn is_supported(&self) -> bool {
        self.supported
    }

    /// Whether the state must be loaded again, because the last fact could not be applied in memory.
    #[must_use]
    pub const fn needs_reload(&self) -> bool {
        self.reload
    }

    /// Whether the room is listed in the public room directory. Not known after `load`.
    #[must_use]
    pub const fn is_published(&self) -> bool {
        self.published
    }

    /// Whether a server administrator closed the room.
    #[must_use]
    pub const fn is_closed(&self) -> bool {
        self.closed
    }

    /// Sets whether the room is closed, which no event contains.
    pub const fn set_closed(&mut self, closed: bool) {
        self.closed = closed;
    }

    /// The current state event of this type and key. Membership events are found only if they are loaded.
    #[must_use]
    pub fn state(&self, event_type: &str, key: &str) -> Option<&Arc<Pdu>> {
        if event_type == "m.room.member" {
            return <&UserId>::try_from(key).ok().and_then(|user| self.member(user).event());
        }
        self.state.get(event_type)?.get(key)
    }

    /// All current state events except for memberships.
    pub fn state_events(&self) -> impl Iterator<Item = &Arc<Pdu>> {
        self.state.values().flat_map(HashMap::values)
    }

    /// The state of a user's membership event in memory.
    #[must_use]
    pub fn member(&self, user: &UserId) -> Member<'_> {
        match self.members.get(user) {
            Some(Some(event)) => Member::Present(event),
            Some(None) => Member::Absent,
            None if self.members_complete => Member::Absent,
            None => Member::Unknown,
        }
    }

    /// The loaded membership events.
    pub fn loaded_members(&self) -> impl Iterator<Item = (&OwnedUserId, &Arc<Pdu>)> {
        self.members.iter().filter_map(|(user, event)| event.as_ref().map(|event| (user, event)))
    }

    /// The room's power levels, unless its creation or power levels event is malformed.
    #[must_use]
    pub fn power_levels(&self) -> Option<&PowerLevels> {
        self.power.as_deref()
    }

    /// The forward extremities and their depths, the newest first.
    #[must_use]
    pub fn extremities(&self) -> Vec<(&EventId, u64)> {
        self.extremities.iter().collect()
    }

    /// Whether the next event can refer to all forward extremities, so that the state before it is the current one.
    #[must_use]
    pub fn can_merge_extremities(&self) -> bool {
        self.extremities.next_prev_events().count() == self.extremities.iter().count()
    }

    /// Chooses the extremities that the next event follows if there are too many: those with the lowest rank.
    pub fn rank_extremities(&mut self, rank: impl Fn(&EventId) -> usize) {
        self.extremities.rank(rank);
    }

    pub(crate) const fn extremity_set(&self) -> &Extremities {
        &self.extremities
    }

    /// Applies a fact. This cannot fail: facts that cannot be applied in memory request a reload.
    pub fn apply(&mut self, fact: &RoomFact) {
        match fact {
            RoomFact::Opened { version } => self.set_version(version),
            RoomFact::Event(event) => self.apply_event(event),
            RoomFact::DirectoryVisibility { public } => self.published = *public,
            RoomFact::ClosureChanged { closed, .. } => self.closed = *closed,
            RoomFact::StateResolved { .. }
            | RoomFact::StagedStateApplied { .. }
            | RoomFact::Entered { .. } => self.reload = true,
            // Decisions do not depend on messages or history.
            RoomFact::Expired { .. }
            | RoomFact::PurgeBegan {}
            | RoomFact::PurgeEnded {}
            | RoomFact::HistoryPurgeBegan { .. }
            | RoomFact::HistoryPurged { .. }
            | RoomFact::ShutdownBegan { .. }
            | RoomFact::ShutdownEnded {}
            | RoomFact::StateStaged { .. }
            | RoomFact::HoleOpened { .. }
            | RoomFact::HoleNarrowed { .. }
            | RoomFact::HistoryExtended { .. } => {}
        }
    }

    /// Like [`RoomState::apply`], for the fact of an event without state key that [`crate::decide_event`] has just built
    /// from this state. Its place in the room is known, so it is not parsed again.
    pub fn apply_new_message(&mut self, fact: &RoomFact) {
        match fact {
            // In versions 1 and 2, the next event needs the hash of this one.
            RoomFact::Event(event) if self.rules.event_id_format != EventIdFormatVersion::V1 => {
                self.extremities.append_next(event.event_id.clone());
            }
            other => self.apply(other),
        }
    }

    fn set_version(&mut self, version: &str) {
        self.open = true;
        self.version = RoomVersionId::try_from(version).unwrap_or(RoomVersionId::V1);
        let rules = RoomVersionId::try_from(version).ok().and_then(|version| version.rules());
        self.supported = rules.is_some();
        self.rules = Arc::new(rules.unwrap_or(RoomVersionRules::V1));
    }

    fn apply_event(&mut self, fact: &EventFact) {
        if fact.placement == Placement::Timeline {
            match Pdu::parse(fact.event_id.clone(), self.room_id.clone(), &fact.pdu, false) {
                Ok(event) => self.append(event),
                Err(_) => self.reload = true,
            }
        }
        for (event_type, key, event_id) in &fact.resolved {
            self.apply_resolved(event_type, key, event_id.as_deref());
        }
    }

    fn append(&mut self, event: Pdu) {
        self.extremities.append(&event);
        if event.state_key.is_none() {
            return;
        }
        let changes_power_levels = matches!(event.type_str(), "m.room.create" | "m.room.power_levels");
        self.put_state(Arc::new(event));
        if changes_power_levels {
            self.read_power_levels();
        }
    }

    fn put_state(&mut self, event: Arc<Pdu>) {
        let Some(key) = event.state_key.as_deref() else { return };
        if event.type_str() == "m.room.member" {
            if let Ok(user) = UserId::parse(key) {
                self.members.insert(user, Some(event));
            }
            return;
        }
        let key: Box<str> = key.into();
        self.state.entry(event.type_str().into()).or_default().insert(key, event);
    }

    /// Applies a result of state resolution. The event may not be in memory.
    fn apply_resolved(&mut self, event_type: &str, key: &str, event_id: Option<&EventId>) {
        if self.state(event_type, key).map(|event| &*event.event_id) == event_id
            && event_type != "m.room.member"
        {
            return;
        }
        if event_type == "m.room.member" {
            let Ok(user) = UserId::parse(key) else { return };
            if event_id.is_none() {
                self.members.insert(user, None);
            } else if self.member(&user).event().map(|event| &*event.event_id) != event_id {
                self.members.remove(&user);
                self.members_complete = false;
            }
        } else if event_id.is_none() {
            if let Some(keys) = self.state.get_mut(event_type) {
                keys.remove(key);
            }
            self.read_power_levels();
        } else {
            self.reload = true;
        }
    }

    fn read_power_levels(&mut self) {
        let levels = self.state("m.room.power_levels", "");
        self.power = self
            .state("m.room.create", "")
            .and_then(|create| PowerLevels::parse(create, levels, &self.rules.authorization).ok())
            .map(Arc::new);
    }
}
