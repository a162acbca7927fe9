//! Entries of the emergency journal, as nodes store and exchange them.

use serde::{Deserialize, Serialize};

use crate::{
    Fact,
    fact::{AdministrationFact, EntryHeader, JournalFact},
};

/// A record about alerts that is not known to be on the log.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct JournalEntry {
    /// Its id and origin.
    pub header: EntryHeader,
    /// Its facts.
    pub facts: Vec<Fact>,
}

impl JournalEntry {
    /// Returns true for the facts that the store can merge with those that other nodes have decided in the meantime.
    #[must_use]
    pub const fn can_contain(fact: &Fact) -> bool {
        matches!(
            fact,
            Fact::Alert(_) | Fact::AlertProgress(_) | Fact::Administration(AdministrationFact::Acted(_))
        )
    }

    /// The facts that transfer this entry to the log. The audit log is sorted by time, so it gets the original time as a
    /// detail.
    pub fn log_facts(&self) -> impl Iterator<Item = Fact> {
        let facts = self.facts.iter().cloned().map(|mut fact| {
            if let Fact::Administration(AdministrationFact::Acted(action)) = &mut fact {
                action.details.insert("journaled_at".to_owned(), self.header.time.into());
                action.details.insert("journaled_on_node".to_owned(), self.header.node.into());
            }
            fact
        });
        std::iter::once(Fact::Journal(JournalFact::EntryBegan(self.header.clone()))).chain(facts)
    }
}
