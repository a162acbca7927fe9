//! Which of two processes with the same node number continues. See `docs/decisions/0106`.

use serde::{Deserialize, Serialize};

/// A claim is older when it arrives than it says. Without a margin, both processes could believe that they were first.
const MARGIN_MS: u64 = 500;

/// Why a process should keep its node number. It contains no time of day, because a clone's clock is often wrong.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct NumberClaim {
    /// Whether its machine has the address that the cluster knows for this number.
    pub(crate) has_address: bool,
    pub(crate) uptime_ms: u64,
}

impl NumberClaim {
    pub(crate) fn outranks(self, other: Self) -> bool {
        (self.has_address, self.uptime_ms) > (other.has_address, other.uptime_ms.saturating_add(MARGIN_MS))
    }
}
