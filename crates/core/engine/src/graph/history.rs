//! Events whose own state is unknown, and which are therefore checked only against their auth events: outliers, and
//! history from times when this server was not in the room.

use alphorn_domain::graph::VerifiedEvent;
use alphorn_model::{
    Fact, OwnedEventId, Position, Refusal,
    fact::{GraphDetails, Placement, RoomFact},
};

use super::{
    arrival::{Verdict, event_fact, received},
    handle::GraphHandle,
    purged::without_deleted,
    room_graph::{RoomGraph, State},
};
use crate::ReadError;

/// A part of the history from before this server first joined a room. It must fit into one record.
#[derive(Debug, Clone)]
pub struct Backfill {
    /// The events that preceded the known history when this was fetched.
    pub requested: Vec<OwnedEventId>,
    /// The events, newest first. Their auth events are stored.
    pub events: Vec<VerifiedEvent>,
    /// The events that precede the history afterwards.
    pub missing: Vec<OwnedEventId>,
    /// The `m.room.history_visibility` event before the oldest event, if there is one. It is stored.
    pub visibility: Option<OwnedEventId>,
}

impl GraphHandle<'_> {
    /// Checks events against their auth events, in order, and stores them outside of the timeline.
    ///
    /// # Errors
    /// See [`GraphHandle`].
    pub async fn add_outliers(self, events: Vec<VerifiedEvent>) -> Result<Vec<Verdict>, Refusal> {
        self.in_records(events, |event| event, |graph, events| add(graph, events, Placement::Outlier)).await
    }

    /// Inserts events before the timeline, unless another request has done that meanwhile.
    ///
    /// # Errors
    /// See [`GraphHandle`].
    pub async fn backfill(self, backfill: Backfill) -> Result<(), Refusal> {
        self.decide(move |graph| {
            if graph.reader.entered_room(graph.row.nid)?.is_none_or(|room| room.missing != backfill.requested)
            {
                return Ok((Vec::new(), ()));
            }
            let (events, missing) =
                without_deleted(graph, Position::EARLIEST, &backfill.events, &backfill.missing)?;
            let (mut facts, _) = add(graph, &events, Placement::Backfilled)?;
            let visibility = backfill.visibility.clone();
            facts.push(Fact::Room(RoomFact::HistoryExtended { missing, visibility }));
            Ok((facts, ()))
        })
        .await
    }

    /// Appends events, oldest first, that were sent while this server was not in the room.
    ///
    /// # Errors
    /// See [`GraphHandle`].
    pub async fn add_missed(self, events: Vec<VerifiedEvent>) -> Result<(), Refusal> {
        let decide = |graph: &RoomGraph<'_>, events: &[VerifiedEvent]| {
            let (events, _) = without_deleted(graph, Position::END, events, &[])?;
            add(graph, &events, Placement::Missed).map(|(facts, _)| (facts, Vec::<()>::new()))
        };
        self.in_records(events, |event| event, decide).await.map(drop)
    }
}

/// Gives events a placement if their auth events allow them. Returns the facts, and a verdict for each event.
pub(super) fn add(
    graph: &RoomGraph<'_>,
    events: &[VerifiedEvent],
    placement: Placement,
) -> Result<(Vec<Fact>, Vec<Verdict>), ReadError> {
    let (mut facts, mut verdicts) = (Vec::new(), Vec::new());
    for event in events {
        let known = graph.node(&event.pdu.event_id)?;
        let can_move = placement != Placement::Outlier;
        if known.is_some_and(|known| !(can_move && known.placement == Placement::Outlier)) {
            verdicts.push(match graph.accepted(&event.pdu.event_id)? {
                Some(_) => Verdict::Accepted,
                None => Verdict::Rejected("the event was received before".to_owned()),
            });
            continue;
        }
        let event = &*graph.best_copy(event)?;
        let (placement, details, verdict) = match graph.authorise(&event.pdu)? {
            Ok(auth) => {
                let can_redact =
                    can_move && graph.can_redact(&event.pdu, &auth, &[&State::stored(graph.current()?)])?;
                (placement, GraphDetails { can_redact, ..received() }, Verdict::Accepted)
            }
            Err(verdict @ Verdict::Rejected(_)) => (Placement::Rejected, received(), verdict),
            Err(missing) => {
                verdicts.push(missing);
                continue;
            }
        };
        graph.add(&event.pdu, placement, None);
        facts.push(event_fact(event, placement, details));
        verdicts.push(verdict);
    }
    Ok((facts, verdicts))
}
