//! Redactions in the name of people who have left a room, with which devices and other sites learn of an erasure
//! (`docs/decisions/0175`). They follow an old event, and no later event follows them.

use std::collections::HashMap;

use alphorn_domain::decide::{ErasedEvent, FormerMembership, announce_erasure};
use alphorn_model::{EventId, Fact, Position, Refusal, UserId, fact::RoomFact};
use alphorn_store::Membership;

use super::{
    handle::GraphHandle,
    room_graph::{RoomGraph, inconsistent},
};
use crate::ReadError;

const MEMBER: &str = "m.room.member";

impl GraphHandle<'_> {
    /// Appends the redactions for at most `limit` erased events, and returns their number.
    ///
    /// # Errors
    /// See [`GraphHandle`].
    pub async fn announce_erasures(self, limit: usize) -> Result<usize, Refusal> {
        let engine = self.engine.clone();
        self.decide(move |graph| {
            let (mut facts, mut memberships) = (Vec::new(), HashMap::new());
            for (user, event_id) in graph.reader.unannounced_erasures(graph.row.nid, limit)? {
                if !memberships.contains_key(&user) {
                    memberships.insert(user.clone(), former_membership(graph, &user)?);
                }

                let erased = ErasedEvent {
                    room_id: graph.id.clone(),
                    membership: memberships.get(&user).and_then(Option::as_ref),
                    user: UserId::parse(user).map_err(inconsistent)?,
                    event_id: EventId::parse(event_id).map_err(inconsistent)?,
                };
                let redaction = announce_erasure(&graph.rules, &erased, &engine.context())?;
                facts.push(Fact::Room(RoomFact::Event(redaction)));
            }

            let count = facts.len();
            Ok((facts, count))
        })
        .await
    }
}

/// Returns the last place at which a user was a member: directly before they left, or else at their last join.
fn former_membership(graph: &RoomGraph<'_>, user: &str) -> Result<Option<FormerMembership>, ReadError> {
    let mut departure = None;
    for (_, position) in graph.reader.state_entry_history(graph.row.nid, MEMBER, user)?.into_iter().rev() {
        if position == Position::START {
            continue;
        }
        let id = graph.event_id_at(position)?;
        let Some(event) = graph.accepted(&id)? else { continue };
        if event.membership() != Some(Membership::Join.as_str()) {
            departure = Some(event);
            continue;
        }

        // Other servers would take each redaction of a member for a fork that they have to merge.
        let Some(departure) = departure else { return Ok(None) };
        for previous in departure.prev_events.iter().chain([&id]) {
            if let Some(membership) = membership_after(graph, previous, user)? {
                return Ok(Some(membership));
            }
        }
        break;
    }
    Ok(None)
}

/// Returns the place after an event, if its state is known and has the user as a member.
fn membership_after(
    graph: &RoomGraph<'_>,
    id: &EventId,
    user: &str,
) -> Result<Option<FormerMembership>, ReadError> {
    let (Some(previous), Some(after)) = (graph.accepted(id)?, graph.state_after(id)?) else {
        return Ok(None);
    };

    let mut state = Vec::new();
    for (kind, key) in [("m.room.create", ""), ("m.room.power_levels", ""), (MEMBER, user)] {
        state.extend(graph.event_in(&after, &(kind.to_owned(), key.to_owned()))?);
    }

    let is_member = state.iter().any(|event| event.membership() == Some(Membership::Join.as_str()));
    Ok(is_member.then_some(FormerMembership { previous, state }))
}
