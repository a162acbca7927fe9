//! Holes: places in the middle of a timeline where events are missing, and are backfilled when somebody pages there.

use alphorn_domain::graph::{VerifiedEvent, check_by_state};
use alphorn_model::{
    Fact, OwnedEventId, OwnedServerName, Position, Refusal,
    fact::{Placement, RoomFact},
    feature_level,
};
use alphorn_store::Hole;

use super::{
    handle::GraphHandle,
    history::add,
    placement::Placer,
    purged::without_deleted,
    room_graph::{RoomGraph, State},
    state::change_of,
};
use crate::ReadError;

/// A hole with fewer free positions may not take the events of another response.
const FREE_POSITIONS_MIN: i64 = 200;

/// How large a new hole is, and how many a room may have.
#[derive(Debug, Clone, Copy)]
pub struct HoleBudget {
    /// A hole has space for about 3,900 events, and as many for each of these records.
    pub extra_records: u64,
    /// No hole is opened if the room has this many open ones.
    pub open_max: usize,
}

impl GraphHandle<'_> {
    /// Opens a hole at the end of the timeline, unless an open one lacks the same events. Until an upgrade to the second
    /// feature level is finalised, it does nothing.
    ///
    /// # Errors
    /// See [`GraphHandle`].
    pub async fn open_hole(self, missing: Vec<OwnedEventId>, budget: HoleBudget) -> Result<(), Refusal> {
        let HoleBudget { extra_records, open_max } = budget;
        for number in 0..=extra_records {
            let missing = missing.clone();
            let decision = self.decide(move |graph| {
                if !needs_hole(graph, &missing, open_max)?
                    || graph.reader.feature_level()? < feature_level::SECOND
                {
                    return Ok((Vec::new(), ()));
                }
                let missing = if number == extra_records { missing.clone() } else { Vec::new() };
                Ok((vec![Fact::Room(RoomFact::HoleOpened { missing, continues: number > 0 })], ()))
            });
            decision.await?;
        }
        Ok(())
    }

    /// Inserts events into a hole, newest first, unless another request has done that meanwhile. Their auth events are
    /// stored. `missing` precedes them. Events of other servers than the `trusted` ones must satisfy the current rules.
    ///
    /// # Errors
    /// See [`GraphHandle`].
    pub async fn fill_hole(
        self,
        hole: Hole,
        events: Vec<VerifiedEvent>,
        missing: Vec<OwnedEventId>,
        trusted: Vec<OwnedServerName>,
    ) -> Result<(), Refusal> {
        self.decide(move |graph| {
            let current = graph.reader.hole_at_or_before(graph.row.nid, hole.position)?;
            if current.is_none_or(|current| current.edge != hole.edge || current.missing != hole.missing) {
                return Ok((Vec::new(), ()));
            }
            let (events, missing) = without_deleted(graph, hole.edge, &events, &missing)?;
            let allowed = allowed_events(graph, &events, &trusted)?;
            let ((mut facts, _), mut free) =
                (add(graph, &allowed, Placement::Backfilled)?, hole.edge.0 - hole.position.0);
            for fact in &mut facts {
                if let Fact::Room(RoomFact::Event(event)) = fact {
                    event.graph.get_or_insert_default().hole = Some(hole.position);
                    free -= 1;
                }
            }
            let narrowed = |hole, missing| Fact::Room(RoomFact::HoleNarrowed { hole, missing });
            if free >= FREE_POSITIONS_MIN {
                facts.push(narrowed(hole.position, missing.clone()));
            } else {
                facts.push(narrowed(hole.position, Vec::new()));
                facts.extend(hole.next.map(|next| narrowed(next, missing.clone())));
            }
            Ok((facts, ()))
        })
        .await
    }
}

/// Returns true if no open hole lacks these events, and fewer than `open_max` are open.
fn needs_hole(graph: &RoomGraph<'_>, missing: &[OwnedEventId], open_max: usize) -> Result<bool, ReadError> {
    let mut at = Position::END;
    for _ in 0..open_max {
        let Some(hole) = graph.reader.hole_at_or_before(graph.row.nid, at)? else { return Ok(true) };
        if missing.iter().all(|id| hole.missing.contains(id)) {
            break;
        }
        at = Position(hole.position.0 - 1);
    }
    Ok(false)
}

/// The state before an event in a hole is unknown, and its sender chooses the auth events. So the current power levels and
/// the policy server decide, or a user who has lost a right could still use it. Refused events are not stored.
fn allowed_events(
    graph: &RoomGraph<'_>,
    events: &[VerifiedEvent],
    trusted: &[OwnedServerName],
) -> Result<Vec<VerifiedEvent>, ReadError> {
    let (placer, current, mut allowed) = (Placer::new(graph)?, State::stored(graph.current()?), Vec::new());
    for event in events {
        let Ok(auth) = graph.authorise(&event.pdu)? else { continue };
        if !trusted.iter().any(|server| server == event.pdu.sender.server_name()) {
            // The sender may have left since.
            let mut state = current.clone();
            for member in auth.iter().filter(|auth| auth.type_str() == "m.room.member") {
                state.apply(&change_of(member));
            }
            if check_by_state(&graph.rules, &event.pdu, &graph.auth_state(&state, &event.pdu)?).is_err()
                || !placer.satisfies_policy(event)?
            {
                continue;
            }
        }
        allowed.push(event.clone());
    }
    Ok(allowed)
}
