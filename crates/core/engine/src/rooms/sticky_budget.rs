//! Limits the events of one user that are sticky at the same time, because all members must receive all of them. There is
//! no limit that users share, so nobody can displace the events of others. Specification: MSC4354, "Rate limits".

use std::collections::HashMap;

use alphorn_model::{ErrorCode, Fact, OwnedUserId, Refusal, TimestampMs, fact::RoomFact, sticky};
use alphorn_store::Reader;

use super::RoomCommand;
use crate::{ReadError, call_membership::ends_call};

/// The budget of a user in one room: about a hundred encrypted memberships of calls.
const ROOM_BYTES_MAX: usize = 192 << 10;

/// The budget of a user in all rooms together.
const USER_BYTES_MAX: usize = 512 << 10;

/// Users whose budget is used up must still be able to leave their calls.
const LEAVE_RESERVE_BYTES: usize = 32 << 10;

/// Charges the sticky events of one batch.
#[derive(Default)]
pub(super) struct StickyBudget {
    /// The size of the batch's sticky events by sender. The store does not have them yet.
    pending_bytes: HashMap<OwnedUserId, usize>,
}

impl StickyBudget {
    /// Charges the sender if the facts of a command are a sticky event.
    pub(super) fn charge(
        &mut self,
        reader: &Reader<'_>,
        room: i64,
        command: &RoomCommand,
        facts: &[Fact],
        now: TimestampMs,
    ) -> Result<(), ReadError> {
        let (RoomCommand::Event(event), Some(Fact::Room(RoomFact::Event(fact)))) = (command, facts.last())
        else {
            return Ok(());
        };
        if event.sticky_ms.is_none() {
            return Ok(());
        }
        let pending_bytes = self.pending_bytes.entry(event.sender.clone()).or_default();
        let added_bytes = *pending_bytes + sticky::charged_bytes(fact.pdu.get());
        let reserve_bytes =
            if ends_call(&event.event_type, &event.content) { LEAVE_RESERVE_BYTES } else { 0 };
        for (room, bytes_max) in [(Some(room), ROOM_BYTES_MAX), (None, USER_BYTES_MAX)] {
            let usage = reader.sticky_usage(event.sender.as_str(), room, now)?;
            if usage.size_bytes + added_bytes > bytes_max + reserve_bytes {
                let wait_ms = usage.next_expiry.map_or(1_000, |expiry| expiry.saturating_sub(now));
                let refusal = Refusal::new(ErrorCode::LimitExceeded, "too many of your events are sticky");
                return Err(refusal.with("retry_after_ms", wait_ms).into());
            }
        }
        *pending_bytes = added_bytes;
        Ok(())
    }
}
