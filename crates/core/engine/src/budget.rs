//! Budgets: how much one account, one network, or all unauthenticated clients together can use. [`TokenBuckets`] limit
//! rates, and a [`Pool`] limits what is in use at the same time. The [`WriteBudget`] is charged where facts are
//! appended, which no request can bypass. The [`Caller`] of the running request is charged.

mod bucket;
mod caller;
mod pool;
mod write;

use std::net::IpAddr;

pub use bucket::{Rate, TokenBuckets};
pub use caller::Caller;
pub use pool::{Pool, PoolFull, PoolShare};
pub(crate) use write::Charge;
pub use write::{HasDiskSpace, WriteBudget, WriteRates};

/// The owner of a budget.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Subject {
    /// The server itself, such as followers of the log and maintenance.
    Server,
    /// Health checks.
    Probes,
    /// A user id, or the name in an attempt to sign in.
    User(String),
    /// An IPv4 address or an IPv6 /64 network, which usually belongs to one host.
    Address(IpAddr),
    /// A user id, used from one address.
    UserAt(String, IpAddr),
    /// All unauthenticated clients together.
    Unauthenticated,
    /// A device, used by one account.
    Device {
        /// The device's owner.
        owner: String,
        /// The device id.
        device: String,
        /// The user id of the account; `None` for all accounts that share no room with the owner.
        by: Option<String>,
    },
}

impl Subject {
    /// The subject for an address.
    #[must_use]
    pub fn address(address: IpAddr) -> Self {
        Self::Address(network(address))
    }
}

/// Returns the network to which a budget applies: the address itself for IPv4, also if it is mapped to IPv6, and the
/// /64 network for IPv6.
#[must_use]
pub fn network(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(v6) => IpAddr::V6((u128::from(v6) & !u128::from(u64::MAX)).into()),
        v4 @ IpAddr::V4(_) => v4,
    }
}
