//! The commands that change the graph of a room.

use alphorn_domain::graph::VerifiedEvent;
use alphorn_model::{
    Aggregate, Fact, OwnedEventId, OwnedRoomId, Refusal, RoomId, ServerName,
    fact::{GraphDetails, Placement, RoomFact, Transaction},
};
use alphorn_store::{Purge, Reader};

use super::{
    arrival::{Arrival, ReportedState, Verdict, event_fact, received},
    placement::{Placer, Source},
    room_graph::RoomGraph,
};
use crate::{Engine, ReadError};

/// A record gets no further events when they have about this many bytes, so that the store can cache it.
const RECORD_BYTES_MAX: usize = 256 << 10;

/// Up to this many bytes of events are decided without a change of threads, which would cost more than the decision.
const SHORT_BYTES_MAX: usize = 4_096;

/// Changes the graph of one room. All methods return when the change is durable, and fail with `M_NOT_FOUND` for an
/// unknown room, or if nothing can be written now.
#[derive(Clone, Copy)]
pub struct GraphHandle<'a> {
    pub(super) engine: &'a Engine,
    pub(super) id: &'a OwnedRoomId,
}

impl Engine {
    /// Changes to the graph of a room.
    #[must_use]
    pub const fn graph<'a>(&'a self, id: &'a OwnedRoomId) -> GraphHandle<'a> {
        GraphHandle { engine: self, id }
    }
}

impl GraphHandle<'_> {
    /// Checks and places received events, in order. Returns a verdict for each.
    ///
    /// # Errors
    /// See [`GraphHandle`].
    pub async fn receive(self, arrivals: Vec<Arrival>) -> Result<Vec<Verdict>, Refusal> {
        self.in_records(
            arrivals,
            |arrival| &arrival.event,
            |graph, arrivals| {
                let mut placer = Placer::new(graph)?;
                let verdicts = arrivals.iter().map(|arrival| placer.place(arrival, &Source::Received));
                let verdicts = verdicts.collect::<Result<_, _>>()?;
                Ok((placer.finish()?, verdicts))
            },
        )
        .await
    }

    /// Places an event that this server sends to the others. It is stored only if it is accepted. Returns the verdict and
    /// the event id, which is that of the first attempt if the transaction is repeated.
    ///
    /// # Errors
    /// See [`GraphHandle`].
    pub async fn submit(
        self,
        event: VerifiedEvent,
        transaction: Option<Transaction>,
    ) -> Result<(Verdict, OwnedEventId), Refusal> {
        let (arrival, source) = (Arrival::from(event), Source::Submitted(transaction));
        self.decide(move |graph| {
            if let Some(first) = source.first_attempt(graph, &arrival.event.pdu)? {
                return Ok((Vec::new(), (Verdict::Accepted, first)));
            }
            let mut placer = Placer::new(graph)?;
            let verdict = placer.place(&arrival, &source)?;
            Ok((placer.finish()?, (verdict, arrival.event.pdu.event_id.clone())))
        })
        .await
    }

    /// Stores events from `origin` whose past is missing.
    ///
    /// # Errors
    /// See [`GraphHandle`].
    pub async fn hold(self, origin: &ServerName, events: Vec<VerifiedEvent>) -> Result<(), Refusal> {
        let details = GraphDetails { origin: Some(origin.to_owned()), ..received() };
        let decide = move |graph: &RoomGraph<'_>, events: &[VerifiedEvent]| {
            let mut facts = Vec::new();
            for event in events {
                if graph.reader.fact_position(event.pdu.event_id.as_str())?.is_none() {
                    facts.push(event_fact(event, Placement::Held, details.clone()));
                }
            }
            Ok((facts, Vec::<()>::new()))
        };
        self.in_records(events, |event| event, decide).await.map(drop)
    }

    /// Resolves the current state again, from the states after all forward extremities and one that another server
    /// reported. Returns the number of entries that changed.
    ///
    /// # Errors
    /// See [`GraphHandle`].
    pub async fn repair(self, reported: Option<ReportedState>) -> Result<usize, Refusal> {
        self.decide(move |graph| {
            let changes = Placer::new(graph)?.repair(reported.as_ref())?;
            let count = changes.len();
            Ok((
                (count > 0).then_some(Fact::Room(RoomFact::StateResolved { changes })).into_iter().collect(),
                count,
            ))
        })
        .await
    }

    pub(super) async fn decide<T: Send + 'static>(
        self,
        decide: impl Fn(&RoomGraph<'_>) -> Result<(Vec<Fact>, T), ReadError> + Send + Sync + 'static,
    ) -> Result<T, Refusal> {
        let id = self.id.clone();
        let decision = self
            .engine
            .decide(Aggregate::Room(id.to_string()), move |reader| decide(&open_for_change(reader, &id)?));
        Box::pin(decision).await
    }

    /// Decides items in as many records as their events need.
    pub(super) async fn in_records<I: Send + Sync + 'static, T: Send + 'static>(
        self,
        items: Vec<I>,
        event_of: fn(&I) -> &VerifiedEvent,
        decide: impl Fn(&RoomGraph<'_>, &[I]) -> Result<(Vec<Fact>, Vec<T>), ReadError>
        + Clone
        + Send
        + Sync
        + 'static,
    ) -> Result<Vec<T>, Refusal> {
        let (mut items, mut results) = (items.into_iter().peekable(), Vec::new());
        while items.peek().is_some() {
            let (mut piece, mut size_bytes) = (Vec::new(), 0);
            while let Some(item) = items.next_if(|_| size_bytes < RECORD_BYTES_MAX) {
                size_bytes += event_of(&item).json.get().len();
                piece.push(item);
            }
            let (decide, id) = (decide.clone(), self.id.clone());
            results.extend(if size_bytes <= SHORT_BYTES_MAX {
                let decision = self.engine.decide_short(Aggregate::Room(id.to_string()), move |reader| {
                    decide(&open_for_change(reader, &id)?, &piece)
                });
                Box::pin(decision).await?
            } else {
                self.decide(move |graph| decide(graph, &piece)).await?
            });
        }
        Ok(results)
    }
}

fn open_for_change<'a>(reader: &'a Reader<'a>, id: &RoomId) -> Result<RoomGraph<'a>, ReadError> {
    let graph = RoomGraph::open(reader, id)?;
    if graph.row.purge != Purge::None {
        return Err(Refusal::forbidden("this room was purged").into());
    }
    Ok(graph)
}
