//! Messages of users who requested erasure: only users who were in the room at the time can still read them.
//! Specification: Client-Server API, `POST /account/deactivate` (`erase`).

use std::cell::{OnceCell, RefCell};
use std::collections::HashMap;

use alphorn_store::{Membership, StoredEvent};

use super::{EventHead, View};
use crate::ReadError;

/// A cache of erased users. Most servers have none, which needs only one read.
#[derive(Default)]
pub(super) struct Erased {
    any: OnceCell<bool>,
    senders: RefCell<HashMap<String, bool>>,
}

impl View<'_> {
    /// Returns true if the content of this event is erased for the viewer.
    ///
    /// # Errors
    /// If the store fails.
    pub fn is_erased(&self, event: &StoredEvent) -> Result<bool, ReadError> {
        let any = match self.erased.any.get() {
            Some(any) => *any,
            None => {
                let any = self.reader.has_erased()?;
                *self.erased.any.get_or_init(|| any)
            }
        };
        if !any {
            return Ok(false);
        }
        let head = EventHead::parse(event)?;
        if head.state_key.is_some() || !self.has_erased(&head.sender)? {
            return Ok(false);
        }
        let membership = self.reader.membership_at(event.room, self.user(), event.position)?;
        Ok(membership != Some(Membership::Join))
    }

    fn has_erased(&self, sender: &str) -> Result<bool, ReadError> {
        if let Some(erased) = self.erased.senders.borrow().get(sender) {
            return Ok(*erased);
        }
        let erased = self.reader.account(sender)?.is_some_and(|account| account.erased);
        self.erased.senders.borrow_mut().insert(sender.to_owned(), erased);
        Ok(erased)
    }
}
