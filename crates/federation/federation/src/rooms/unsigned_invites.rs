//! Invites of local users that arrive as ordinary events, although a server has to ask with `PUT /invite` first. They pass
//! the same checks. One that fails them is dropped from a transaction. If later events build on it, it has to become
//! part of the state, as on all other servers, and is declined at once. So is one in a state that another server reports.

use std::{collections::HashSet, num::NonZeroUsize};

use alphorn_domain::{
    MemberDetails, MembershipChange,
    graph::{UnverifiedEvent, VerifiedEvent},
};
use alphorn_engine::RoomCommand;
use alphorn_http::{TtlCache, federation::KeyQuery};
use alphorn_model::{OwnedEventId, OwnedUserId, Refusal, UserId};
use alphorn_store::Membership;

use crate::rooms::{Shared, room::Room};

/// How many results are remembered, and for how long, so that an event is charged once.
const RESULTS_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add(999);
const RESULTS_MS: u64 = 3_600_000;

/// Most invited members of a room among whom local users are looked for.
const INVITED_MAX: usize = 100_000;

/// Whether invites have passed the checks, by event id.
pub(crate) fn results() -> TtlCache<bool> {
    TtlCache::new(RESULTS_MAX, RESULTS_MS)
}

impl Shared {
    /// Returns the local user whom an event of another server invites.
    pub(crate) fn local_invitee(&self, event: &VerifiedEvent) -> Option<OwnedUserId> {
        let (pdu, own) = (&event.pdu, self.engine().server_name());
        let user = pdu.state_key.as_deref().filter(|_| pdu.membership() == Some("invite"))?;
        UserId::parse(user).ok().filter(|user| user.server_name() == own && pdu.sender.server_name() != own)
    }

    /// Removes the invites that this server would not have accepted.
    pub(crate) async fn without_refused_invites(
        &self,
        room: &Room,
        events: Vec<VerifiedEvent>,
    ) -> Result<Vec<VerifiedEvent>, Refusal> {
        let mut remaining = Vec::with_capacity(events.len());
        for event in events {
            match self.local_invitee(&event) {
                Some(user) if !Box::pin(self.accepts_invite(room, &event, user.clone())).await? => {
                    tracing::info!(room = %room.id, event = %event.pdu.event_id, "dropped an invite that is not allowed");
                }
                _ => remaining.push(event),
            }
        }
        Ok(remaining)
    }

    /// Returns the current invites of local users in a room.
    async fn open_invites(&self, room: &Room) -> Result<Vec<VerifiedEvent>, Refusal> {
        let own = self.engine().server_name().clone();
        let read = self.read_room(&room.id, move |reader, _, stored| {
            let (Some(stored), mut invites) = (stored, Vec::new()) else { return Ok(Vec::new()) };
            for member in reader.members_with_membership(stored.nid, Membership::Invite, INVITED_MAX)? {
                if UserId::parse(&member.user).is_ok_and(|user| user.server_name() == own)
                    && let Some(event) = reader.state_event(stored.nid, "m.room.member", &member.user)?
                {
                    invites.extend(VerifiedEvent::trusted(event.event_id, &stored.room.id, event.pdu).ok());
                }
            }
            Ok(invites)
        });
        read.await
    }

    /// Lets a room take on a state that another server has reported, and declines the new invites in it that this server
    /// would not have accepted.
    pub(crate) async fn with_checked_invites<T>(
        &self,
        room: &Room,
        change: impl Future<Output = Result<T, Refusal>>,
    ) -> Result<T, Refusal> {
        let before = self.open_invites(room).await?;
        let before: HashSet<&OwnedEventId> = before.iter().map(|event| &event.pdu.event_id).collect();
        let result = change.await?;
        let decline = async {
            for invite in &self.open_invites(room).await? {
                if !before.contains(&invite.pdu.event_id) {
                    self.decline_if_refused(room, invite).await?;
                }
            }
            Ok::<_, Refusal>(())
        };
        // The change has happened, so its caller must go on.
        if let Err(refusal) = Box::pin(decline).await {
            tracing::warn!(room = %room.id, %refusal, "could not check the invites in the state of a room");
        }
        Ok(result)
    }

    /// Declines a placed invite if it is the user's membership, and this server would not have accepted it.
    pub(crate) async fn decline_if_refused(&self, room: &Room, event: &VerifiedEvent) -> Result<(), Refusal> {
        let Some(user) = self.local_invitee(event) else { return Ok(()) };
        let (name, id) = (user.to_string(), event.pdu.event_id.clone());
        let is_current = self.read_room(&room.id, move |reader, _, stored| {
            let own =
                stored.map(|stored| reader.state_event(stored.nid, "m.room.member", &name)).transpose()?;
            Ok(own.flatten().is_some_and(|own| own.event_id == id))
        });
        if is_current.await? && !self.accepts_invite(room, event, user.clone()).await? {
            let leave =
                RoomCommand::Membership(MembershipChange::Leave { user, details: MemberDetails::default() });
            if let Err(refusal) = Box::pin(self.engine().room(&room.id).execute(leave)).await {
                tracing::info!(room = %room.id, %refusal, "could not decline an invite that is not allowed");
            }
        }
        Ok(())
    }

    async fn accepts_invite(
        &self,
        room: &Room,
        event: &VerifiedEvent,
        user: OwnedUserId,
    ) -> Result<bool, Refusal> {
        let (id, now) = (event.pdu.event_id.as_str(), self.engine().now_ms());
        if let Some(is_accepted) = self.invite_results.with(id, now, |is_accepted| *is_accepted) {
            return Ok(is_accepted);
        }
        let name = user.to_string();
        // Without an account, the invite bothers nobody.
        if self.engine().read(move |reader| Ok(reader.account(&name)?.is_none())).await?
            || self.is_countersigned(room, event).await
        {
            return Ok(true);
        }
        let is_accepted = match self.check_invite(room, event.pdu.sender.server_name(), user).await {
            Err(error) if error.0.code.status() >= 500 => return Err(error.0),
            result => result.is_ok(),
        };
        self.invite_results.put(id.to_owned(), is_accepted, now);
        Ok(is_accepted)
    }

    async fn is_countersigned(&self, room: &Room, event: &VerifiedEvent) -> bool {
        let Ok(event) = UnverifiedEvent::parse(&event.json, &room.id, &room.rules) else { return false };
        let own = self.engine().server_name();
        let key_ids = event.key_ids(own);
        let valid_at = event.pdu().origin_server_ts.min(self.engine().now_ms());
        let query = KeyQuery { server: own, key_ids: &key_ids, valid_at, source: None };
        let keys = self.federation.verify_keys(query).await;
        keys.iter().any(|(id, key)| event.is_signed_by(own, id, &key.key, &room.rules))
    }
}
