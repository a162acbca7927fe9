//! Limits how much callers write to the log, where it stays permanently. Each record is charged by its content. When the
//! disk is nearly full, large records that can wait are refused.

use std::{io, sync::Arc};

use alphorn_model::{
    Clock, ErrorCode, Fact, RawJson, Refusal,
    fact::{AccountFact, DelayedEventFact, KeysFact, RecoveryFact, RemoteKeysFact},
};
use alphorn_store::Reader;

use super::{Caller, Rate, Subject, TokenBuckets};
use crate::ReadError;

/// Rate limits for writes, in bytes.
#[derive(Debug, Clone, Copy)]
pub struct WriteRates {
    /// Writes of one account.
    pub user: Rate,
    /// Writes from one network.
    pub network: Rate,
    /// Writes of all unauthenticated clients together.
    pub unauthenticated: Rate,
    /// Account data of one account.
    pub account_data: Rate,
    /// To-device messages that one account sends.
    pub to_device: Rate,
}

/// Returns true if the disk has space for this many bytes, besides the reserve for messages.
pub type HasDiskSpace = Arc<dyn Fn(u64) -> bool + Send + Sync>;

/// The budget of all writes. By default it has no limits. Cheap to clone.
#[derive(Clone, Default)]
pub struct WriteBudget {
    ledger: Option<Arc<Ledger>>,
    has_disk_space: Option<HasDiskSpace>,
    account_data_bytes_max: Option<u64>,
}

struct Ledger {
    clock: Arc<dyn Clock>,
    /// Buckets for users, networks and unauthenticated clients.
    log: [TokenBuckets; 3],
    account_data: TokenBuckets,
    to_device: TokenBuckets,
}

/// The priority of a write. Writes of higher priority are still possible when those of lower priority are refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Priority {
    /// Deletes data, or revokes or restores access. Possible until the bucket is overdrawn by its full size.
    Essential,
    /// Messages, keys and most other writes.
    Ordinary,
    /// Large amounts that can wait. They leave an eighth of the budget for messages.
    Bulk,
}

impl Priority {
    fn least(self, rate: Rate) -> f64 {
        match self {
            Self::Essential => -rate.burst,
            Self::Ordinary => 0.0,
            Self::Bulk => rate.burst / 8.0,
        }
    }

    const fn of(fact: &Fact) -> Self {
        match fact {
            Fact::Administration(_) | Fact::Journal(_) | Fact::SignIn(_) => Self::Essential,
            // Alerts have rate limits of their own, and must not fail because of other writes from the same network.
            Fact::Alert(_) | Fact::AlertProgress(_) | Fact::Source(_) | Fact::Cap(_) | Fact::Incident(_) => {
                Self::Essential
            }
            Fact::Account(fact) => match fact {
                AccountFact::PasswordChanged { .. }
                | AccountFact::Deactivated { .. }
                | AccountFact::DeviceCreated { .. }
                | AccountFact::DeviceDeleted { .. }
                | AccountFact::TokenIssued { .. }
                | AccountFact::TokensRevoked { .. }
                | AccountFact::RoomForgotten { .. }
                | AccountFact::PusherRemoved { .. }
                | AccountFact::AccessKeyRemoved { .. }
                | AccountFact::FollowedUp { .. } => Self::Essential,
                AccountFact::AccountDataSet { .. } | AccountFact::FilterStored { .. } => Self::Bulk,
                _ => Self::Ordinary,
            },
            Fact::Keys(fact) => match fact {
                KeysFact::ToDeviceReceived { .. }
                | KeysFact::BackupDeleted { .. }
                | KeysFact::BackupSetAside { .. }
                | KeysFact::BackupReinstated { .. }
                | KeysFact::BackupKeysDeleted { .. }
                | KeysFact::DehydratedDeviceSet { device: None, .. }
                | KeysFact::DeviceListChanged {} => Self::Essential,
                KeysFact::BackupKeysStored { .. } => Self::Bulk,
                _ => Self::Ordinary,
            },
            Fact::DelayedEvent(DelayedEventFact::Ended { .. } | DelayedEventFact::ContentExpired { .. })
            | Fact::Recovery(
                RecoveryFact::SealedKeysRemoved {}
                | RecoveryFact::RequestWithdrawn {}
                | RecoveryFact::RequestRefused { .. },
            ) => Self::Essential,
            _ => Self::Ordinary,
        }
    }
}

/// The charge for a record. It is refunded when it is dropped, unless [`Charge::keep`] is called.
#[must_use]
pub(crate) struct Charge {
    ledger: Option<Arc<Ledger>>,
    taken: Vec<(Account, Subject, f64)>,
}

/// Selects buckets of the ledger.
#[derive(Debug, Clone, Copy)]
enum Account {
    User,
    Network,
    Unauthenticated,
    Data,
    ToDevice,
}

impl Charge {
    /// Keeps the charge, because the record was or may have been appended.
    pub(crate) fn keep(mut self) {
        self.ledger = None;
    }
}

impl Drop for Charge {
    fn drop(&mut self) {
        let Some(ledger) = &self.ledger else { return };
        let now = ledger.clock.now_ms();
        for (account, subject, amount) in &self.taken {
            ledger.buckets(*account).put_back(subject, *amount, now);
        }
    }
}

impl Ledger {
    const fn buckets(&self, account: Account) -> &TokenBuckets {
        let [user, network, unauthenticated] = &self.log;
        match account {
            Account::User => user,
            Account::Network => network,
            Account::Unauthenticated => unauthenticated,
            Account::Data => &self.account_data,
            Account::ToDevice => &self.to_device,
        }
    }
}

impl WriteBudget {
    /// Limits the rate of writes.
    #[must_use]
    pub fn with_rates(self, rates: WriteRates, clock: Arc<dyn Clock>) -> Self {
        let log = [rates.user, rates.network, rates.unauthenticated].map(TokenBuckets::new);
        let (account_data, to_device) =
            (TokenBuckets::new(rates.account_data), TokenBuckets::new(rates.to_device));
        Self { ledger: Some(Arc::new(Ledger { clock, log, account_data, to_device })), ..self }
    }

    /// Reserves the last part of the disk for messages.
    #[must_use]
    pub fn with_reserve(self, has_disk_space: HasDiskSpace) -> Self {
        Self { has_disk_space: Some(has_disk_space), ..self }
    }

    /// Limits the total size of one account's account data.
    #[must_use]
    pub fn with_account_data_bytes_max(self, bytes: u64) -> Self {
        Self { account_data_bytes_max: Some(bytes), ..self }
    }

    /// Refuses large writes that can wait if the disk is nearly full.
    ///
    /// # Errors
    /// `M_RESOURCE_LIMIT_EXCEEDED`.
    pub fn check_disk_space(&self) -> Result<(), Refusal> {
        self.check_disk_space_for(0)
    }

    /// Refuses a file that would take a part of the disk's reserve.
    ///
    /// # Errors
    /// `M_RESOURCE_LIMIT_EXCEEDED`.
    pub fn check_disk_space_for(&self, bytes: u64) -> Result<(), Refusal> {
        if self.has_disk_space.as_ref().is_none_or(|has_disk_space| has_disk_space(bytes)) {
            return Ok(());
        }
        let message = "the server's disk is nearly full: the remaining space is reserved for messages";
        Err(Refusal::new(ErrorCode::ResourceLimitExceeded, message))
    }

    /// Refuses account data that exceeds the limit of an account. Changes that reduce the total size are always
    /// accepted.
    pub(crate) fn check_account_data(
        &self,
        reader: &Reader<'_>,
        user: &str,
        facts: &[Fact],
    ) -> Result<(), ReadError> {
        let Some(bytes_max) = self.account_data_bytes_max else { return Ok(()) };
        let size = |content: &RawJson| u64::try_from(content.get().len()).unwrap_or(u64::MAX);
        for fact in facts {
            let Fact::Account(AccountFact::AccountDataSet { room, kind, content }) = fact else { continue };
            let stored = reader.account_data_bytes(user)?;
            if stored.saturating_add(size(content)) <= bytes_max {
                continue;
            }
            let room = room.as_ref().map_or("", |room| room.as_str());
            let before = reader.account_datum(user, room, kind)?.as_ref().map_or(0, size);
            if size(content) > before && stored.saturating_add(size(content) - before) > bytes_max {
                let message = format!("account data of one user must not exceed {bytes_max} bytes");
                return Err(Refusal::new(ErrorCode::ResourceLimitExceeded, message).into());
            }
        }
        Ok(())
    }

    /// Charges the caller for facts. Nobody is charged for the server's own writes.
    ///
    /// # Errors
    /// `M_LIMIT_EXCEEDED` with the time to wait. Then nothing is charged.
    pub(crate) fn charge(&self, caller: Option<&Caller>, facts: &[Fact]) -> Result<Charge, Refusal> {
        let mut charge = Charge { ledger: self.ledger.clone(), taken: Vec::new() };
        let Some(caller) = caller else { return Ok(charge) };
        let priority = facts.iter().map(Priority::of).max().unwrap_or(Priority::Essential);
        if priority == Priority::Bulk {
            self.check_disk_space()?;
        }
        let Some(ledger) = self.ledger.as_ref().filter(|_| !caller.is_exempt()) else { return Ok(charge) };
        let network = Subject::Address(caller.network());
        let (bytes, data, to_device) = (size_bytes(facts), data_bytes(facts), to_device_bytes(facts));
        let subject = caller.subject();
        let writer = if caller.user().is_some() {
            (Account::User, subject.clone())
        } else {
            (Account::Unauthenticated, Subject::Unauthenticated)
        };
        let items = [
            (writer.0, writer.1, bytes),
            (Account::Network, network, bytes),
            (Account::Data, subject.clone(), data),
            (Account::ToDevice, subject, to_device),
        ];
        let now = ledger.clock.now_ms();
        for (account, subject, bytes) in items {
            if bytes == 0 {
                continue;
            }
            let buckets = ledger.buckets(account);
            #[expect(clippy::cast_precision_loss, reason = "a record has few bytes")]
            let amount = bytes as f64;
            if let Err(wait_ms) = buckets.take(&subject, amount, priority.least(buckets.rate()), now) {
                tracing::info!(?account, ?subject, "write rate limit exceeded");
                let refusal =
                    Refusal::new(ErrorCode::LimitExceeded, "too much data was written: try again later");
                return Err(refusal.with("retry_after_ms", wait_ms));
            }
            charge.taken.push((account, subject, amount));
        }
        Ok(charge)
    }
}

/// The size of facts in the log.
fn size_bytes(facts: &[Fact]) -> usize {
    struct Count(usize);
    impl io::Write for Count {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0 += bytes.len();
            Ok(bytes.len())
        }
        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }
    let mut count = Count(0);
    // Facts that cannot be serialised are refused when they are appended.
    let _unused = serde_json::to_writer(&mut count, facts);
    count.0
}

fn data_bytes(facts: &[Fact]) -> usize {
    let of = |fact: &Fact| match fact {
        Fact::Account(AccountFact::AccountDataSet { content, .. }) => content.get().len(),
        _ => 0,
    };
    facts.iter().map(of).sum()
}

fn to_device_bytes(facts: &[Fact]) -> usize {
    let of = |fact: &Fact| match fact {
        Fact::Keys(KeysFact::ToDeviceSent { messages, .. }) => {
            messages.iter().map(|message| message.content.get().len()).sum()
        }
        Fact::RemoteKeys(RemoteKeysFact::MessagesQueued { content, .. }) => content.get().len(),
        _ => 0,
    };
    facts.iter().map(of).sum()
}

#[cfg(test)]
mod tests;
