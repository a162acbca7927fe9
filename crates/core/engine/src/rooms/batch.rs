//! Deciding a batch of commands against one snapshot of the store.

use std::panic::{AssertUnwindSafe, catch_unwind};

use alphorn_model::{
    Fact, OwnedEventId, Position, Refusal, Seq,
    fact::{EventFact, RoomFact},
};
use alphorn_store::{Reader, StoreError};

use super::{
    CommandResult, Reply, Request, RoomCommand,
    decide::decide,
    loaded_room::{LoadedRoom, aggregate_key},
    relations::PendingRelations,
    remote,
    sticky_budget::StickyBudget,
};
use crate::{Engine, ReadError, budget::Charge, reads::READ_TIMEOUT};

/// Most commands in one record.
pub(super) const BATCH_MAX: usize = 256;

/// A record gets no further commands when its facts have about this many bytes. A replicated log limits its records.
const BATCH_BYTES_MAX: usize = 384 << 10;

/// What an accepted command leads to.
pub(super) enum Effect {
    /// This event, which is in the batch or older.
    Event(OwnedEventId),
    /// This event, which is not in the batch.
    Deferred(Box<EventFact>),
}

/// A batch after its decision.
#[derive(Default)]
pub(super) struct DecidedBatch {
    /// The facts of all accepted commands.
    pub(super) facts: Vec<Fact>,
    /// What the senders were charged for the facts.
    charges: Vec<Charge>,
    /// The decided commands, to which the task responds when the facts are durable.
    pub(super) responses: Vec<(Request, Result<Effect, Refusal>)>,
    pending_relations: PendingRelations,
    sticky_budget: StickyBudget,
    /// Commands that did not fit into this record.
    undecided: Vec<Request>,
    /// Whether another node has written to the room since it was loaded. Then nothing was decided.
    pub(super) outdated: bool,
    /// Whether a decision panicked. Then the room in memory may be wrong.
    pub(super) panicked: bool,
}

impl DecidedBatch {
    /// Decides up to `size_max` commands of a batch against one snapshot of the store.
    pub(super) fn decide(
        engine: &Engine,
        room: &mut LoadedRoom,
        batch: Vec<Request>,
        size_max: usize,
    ) -> Self {
        let mut decided = Self::default();
        // Most messages need no query. If another node writes to the room meanwhile, the log refuses their record.
        let is_message = |request: &Request| matches!(&request.command, RoomCommand::Event(event) if event.state_key.is_none());
        let is_current =
            batch.iter().all(is_message) && engine.store().is_room_unchanged(room.nid, room.head);
        let mut requests = batch.into_iter();
        let read = engine.store().read_at(engine.now_ms(), READ_TIMEOUT, |reader| {
            decided.outdated =
                !is_current && reader.aggregate_seq(&aggregate_key(room.state.room_id()))? != room.head;
            if decided.outdated {
                decided.undecided.extend(&mut requests);
            } else {
                decided.decide_all(engine, reader, room, &mut requests, size_max);
            }
            Ok::<_, StoreError>(())
        });
        if let Err(error) = read {
            let refusal = ReadError::Store(error).into_refusal();
            decided.responses.extend(requests.map(|request| (request, Err(refusal.clone()))));
        }
        decided
    }

    fn decide_all(
        &mut self,
        engine: &Engine,
        reader: &Reader<'_>,
        room: &mut LoadedRoom,
        requests: &mut impl Iterator<Item = Request>,
        size_max: usize,
    ) {
        let mut size_bytes = 0;
        for request in requests {
            if size_bytes > BATCH_BYTES_MAX || self.responses.len() >= size_max || self.panicked {
                self.undecided.push(request);
                continue;
            }
            if let Some(event) = self.find_repeated(&request.command) {
                self.responses.push((request, Ok(Effect::Event(event))));
                continue;
            }
            let result = self.decide_one(engine, reader, room, &request).map(|(facts, effect)| {
                if let (false, Effect::Event(event)) = (facts.is_empty(), &effect) {
                    self.pending_relations.add(&request.command, event);
                }
                for fact in facts {
                    if let Fact::Room(fact) = &fact {
                        match &request.command {
                            RoomCommand::Event(event) if event.state_key.is_none() => {
                                room.state.apply_new_message(fact);
                            }
                            _ => room.state.apply(fact),
                        }
                        size_bytes += approximate_size(fact);
                    }
                    self.facts.push(fact);
                }
                effect
            });
            self.responses.push((request, result));
        }
    }

    /// Returns the event of an earlier command of this batch with the same transaction.
    fn find_repeated(&self, command: &RoomCommand) -> Option<OwnedEventId> {
        let key = transaction_key(command)?;
        self.responses.iter().find_map(|(earlier, result)| match result {
            Ok(Effect::Event(event)) if transaction_key(&earlier.command) == Some(key) => Some(event.clone()),
            _ => None,
        })
    }

    /// Decides one command, and charges its sender for the facts.
    fn decide_one(
        &mut self,
        engine: &Engine,
        reader: &Reader<'_>,
        room: &mut LoadedRoom,
        request: &Request,
    ) -> Result<(Vec<Fact>, Effect), Refusal> {
        let decision =
            AssertUnwindSafe(|| decide(engine, reader, room, &request.command, &self.pending_relations));
        let decision = catch_unwind(decision).unwrap_or_else(|_| {
            self.panicked = true;
            Err(Refusal::internal().into())
        });
        let (mut facts, event) = decision.map_err(ReadError::into_refusal)?;
        self.sticky_budget
            .charge(reader, room.nid, &request.command, &facts, engine.now_ms())
            .map_err(ReadError::into_refusal)?;
        if let Some(event) = remote::take_deferred(engine, &room.state, &request.command, &mut facts) {
            return Ok((facts, Effect::Deferred(Box::new(event))));
        }
        self.charges.push(engine.write_budget().charge(request.caller.as_deref(), &facts)?);
        Ok((facts, Effect::Event(event)))
    }

    /// Responds to all decided commands, after the record `head` was committed or not. Returns the undecided ones.
    pub(super) fn respond(self, head: Seq, committed: Result<(), Refusal>) -> Vec<Request> {
        if committed.is_ok() {
            self.charges.into_iter().for_each(Charge::keep);
        }
        for (request, result) in self.responses {
            let result = match (&committed, result) {
                (Ok(()), Ok(Effect::Event(event_id))) => {
                    Ok(Reply::Executed(CommandResult { event_id, position: Position::end_of(head) }))
                }
                (Ok(()), Ok(Effect::Deferred(event))) => Ok(Reply::Deferred(event)),
                // A refusal does not depend on the record.
                (_, Err(refusal)) => Err(refusal),
                (Err(refusal), Ok(_)) => Err(refusal.clone()),
            };
            let _client_gone = request.response.send(result);
        }
        self.undecided
    }

    /// Returns true if a response depends on the state of the room. Repeated transactions do not.
    pub(super) fn depends_on_state(&self) -> bool {
        self.responses
            .iter()
            .any(|(request, result)| result.is_err() || request.command.transaction().is_none())
    }

    /// All commands, to decide them again.
    pub(super) fn into_requests(self) -> Vec<Request> {
        self.responses.into_iter().map(|(request, _)| request).chain(self.undecided).collect()
    }
}

/// Identifies repeated requests: transaction id, device, user, and what is sent.
fn transaction_key(command: &RoomCommand) -> Option<[&str; 4]> {
    let (transaction, sent) = command.transaction()?;
    Some([transaction.id.as_str(), transaction.device.as_str(), transaction.user.as_str(), sent])
}

fn approximate_size(fact: &RoomFact) -> usize {
    match fact {
        RoomFact::Event(event) => event.pdu.get().len() + 200,
        _ => 100,
    }
}
