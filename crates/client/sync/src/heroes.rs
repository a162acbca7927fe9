//! The heroes of a room, from whose names clients derive that of a room without one.
//! Specification: Client-Server API, "Calculating the display name for a room".

use alphorn_store::Membership;
use serde::de::DeserializeOwned;

use crate::context::{ReadResult, SyncContext};

/// The maximum number of heroes.
const HEROES_MAX: usize = 5;

impl SyncContext<'_> {
    /// Returns the ids of the first members other than the user. If there are none, returns those of former members.
    pub(crate) fn heroes(&self, room: i64) -> ReadResult<Vec<String>> {
        for group in [&[Membership::Join, Membership::Invite][..], &[Membership::Leave, Membership::Ban]] {
            let mut members = Vec::new();
            for membership in group {
                members.extend(self.reader.members_with_membership(room, *membership, HEROES_MAX + 1)?);
            }
            members.retain(|member| member.user != self.user.as_str());
            if !members.is_empty() {
                members.sort_by_key(|member| member.position);
                return Ok(members.into_iter().take(HEROES_MAX).map(|member| member.user).collect());
            }
        }
        Ok(Vec::new())
    }

    /// Returns the content of a current state event. If it is missing or invalid, returns the default.
    pub(crate) fn state_content<T: DeserializeOwned + Default>(
        &self,
        room: i64,
        event_type: &str,
        state_key: &str,
    ) -> ReadResult<T> {
        let Some(event) = self.view.state_now(room, event_type, state_key)? else { return Ok(T::default()) };
        Ok(serde_json::from_str(self.view.content(&event)?.get()).unwrap_or_default())
    }
}
