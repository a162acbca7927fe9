//! Says in plain words what the records contained that were not replicated before a promotion.

use std::collections::{BTreeMap, BTreeSet};

use alphorn_model::fact::{AccountFact, AdministrationFact, AlertSetupFact, MediaFact, RoomFact};
use alphorn_model::{Aggregate, Fact, Record};

/// How many accounts are named for each kind of change, and how many kinds of administrators' actions.
const NAMED_MAX: usize = 20;

/// The lost changes, except those of alerts.
#[derive(Default)]
pub struct Losses {
    /// The accounts that each kind of change has concerned.
    accounts: BTreeMap<&'static str, BTreeSet<String>>,
    /// The number of each action in the audit log.
    actions: BTreeMap<String, u64>,
    events: u64,
    rooms: BTreeSet<String>,
    files: u64,
}

/// Returns what a fact about an account has changed, if somebody may have to do that again.
const fn change_of_account(fact: &Fact) -> Option<&'static str> {
    Some(match fact {
        Fact::Account(AccountFact::LockChanged { locked: true, .. }) => "the lock of",
        Fact::Account(AccountFact::LockChanged { .. }) => "the unlocking of",
        Fact::Account(AccountFact::Deactivated { .. }) => "the deactivation of",
        Fact::Account(AccountFact::SuspensionChanged { .. }) => "a suspension, or its end, of",
        Fact::Account(AccountFact::PasswordChanged { .. }) => "the new password of",
        Fact::Account(AccountFact::DeviceDeleted { .. } | AccountFact::TokensRevoked { .. }) => {
            "signing out a device of"
        }
        Fact::Account(AccountFact::Registered { .. }) => "the new account",
        Fact::Account(AccountFact::AdminChanged { .. })
        | Fact::AlertSetup(AlertSetupFact::RolesChanged { .. }) => "the new roles of",
        _ => return None,
    })
}

fn list(names: impl ExactSizeIterator<Item = String>) -> String {
    let more = names.len().saturating_sub(NAMED_MAX);
    let named = Vec::from_iter(names.take(NAMED_MAX)).join(", ");
    if more == 0 { named } else { format!("{named} and {more} more") }
}

impl Losses {
    /// Counts a record.
    pub fn add(&mut self, record: &Record) {
        for fact in &record.facts {
            match (&record.aggregate, fact) {
                (Aggregate::Alert(_) | Aggregate::AlertProgress | Aggregate::Journal, _) => {}
                (Aggregate::User(user), _) if let Some(change) = change_of_account(fact) => {
                    self.accounts.entry(change).or_default().insert(user.clone());
                }
                (Aggregate::Room(room), Fact::Room(RoomFact::Event(_))) => {
                    self.events += 1;
                    self.rooms.insert(room.to_string());
                }
                (_, Fact::Media(MediaFact::Uploaded { .. })) => self.files += 1,
                (_, Fact::Administration(AdministrationFact::Acted(action))) => {
                    *self.actions.entry(action.action.clone()).or_default() += 1;
                }
                _ => {}
            }
        }
    }

    /// Returns a line for each kind of loss, beginning with those of accounts.
    #[must_use]
    pub fn lines(&self) -> Vec<String> {
        let accounts =
            self.accounts.iter().map(|(change, users)| format!("{change} {}", list(users.iter().cloned())));
        let actions = list(self.actions.iter().map(|(action, count)| format!("{action} ({count})")));

        let mut lines = Vec::from_iter(accounts);
        lines.extend(
            (self.events > 0).then(|| {
                format!("messages and other events: {}, in rooms: {}", self.events, self.rooms.len())
            }),
        );
        lines.extend((self.files > 0).then(|| format!("uploaded files: {}", self.files)));
        lines.extend(
            (!self.actions.is_empty())
                .then(|| format!("these entries of the audit log, with their effects: {actions}")),
        );
        lines
    }
}
