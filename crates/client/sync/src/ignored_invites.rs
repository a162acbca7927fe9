//! Hides invites by ignored users. Specification: Client-Server API, "Ignoring Users".

use alphorn_engine::view::EventHead;
use alphorn_model::Position;
use alphorn_store::Membership;

use crate::context::{ReadResult, SyncContext};

impl SyncContext<'_> {
    /// Returns true if the user's membership in a room is an invite by an ignored user.
    pub(crate) fn is_ignored_invite(
        &self,
        room: i64,
        membership: Membership,
        position: Position,
    ) -> ReadResult<bool> {
        if membership != Membership::Invite || self.view.ignored()?.is_empty() {
            return Ok(false);
        }
        let Some(invite) = self.view.own_membership(room, position)? else { return Ok(false) };
        Ok(self.view.ignored()?.contains(&*EventHead::parse(&invite)?.sender))
    }
}
