//! Removes guests from a room that no longer allows them. Specification: Client-Server API, "Guest Access".

use alphorn_domain::{MemberDetails, MembershipChange};
use alphorn_model::{Refusal, UserId};

use super::{RoomCommand, RoomHandle, guests_can_join};

/// The number of guests that are read at once.
const BATCH_SIZE: usize = 100;

impl RoomHandle<'_> {
    /// Removes all local guests if the room's current setting does not allow them. Failures are logged.
    pub async fn remove_guests_if_forbidden(self) {
        if let Err(error) = Box::pin(self.remove_forbidden_guests()).await {
            tracing::warn!(%error, "could not remove the guests from a room that does not allow them");
        }
    }

    async fn remove_forbidden_guests(self) -> Result<(), Refusal> {
        loop {
            let id = self.id.clone();
            let read = self.engine.read(move |reader| match reader.room(id.as_str())? {
                Some(row) if !guests_can_join(reader, row.nid)? => {
                    Ok(reader.joined_guests(row.nid, BATCH_SIZE)?)
                }
                _ => Ok(Vec::new()),
            });
            let guests = read.await?;
            if guests.is_empty() {
                return Ok(());
            }
            for guest in guests {
                let user = UserId::parse(guest).map_err(|error| Refusal::caused_by(&error))?;
                let change = MembershipChange::Leave { user, details: MemberDetails::default() };
                self.execute_here(RoomCommand::Membership(change)).await?;
            }
        }
    }
}
