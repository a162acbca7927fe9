//! Follows the outgoing index, and finds the servers that its entries may concern. The task of each server decides what it
//! really receives.

use std::{collections::BTreeSet, time::Duration};

use alphorn_engine::{Engine, ReadError};
use alphorn_model::{OwnedServerName, Position, Refusal, ServerName};
use alphorn_store::{Membership, Outgoing, OutgoingItem, Reader};
use alphorn_worker::{Backoff, NextRound, Worker};

use crate::sender::{queues::Queues, state::Sender};

/// Most entries that are dispatched at once.
const ENTRIES_MAX: usize = 200;

/// Most members of a room whose presence is sent to a server that joins it.
const MEMBERS_MAX: usize = 500;

/// The pause after records without entries, so that a busy server looks into the index once for many of them.
const IDLE_PAUSE: Duration = Duration::from_millis(5);

/// The wait after the store failed.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// The result of one read.
#[derive(Default)]
struct Batch {
    up_to: Position,
    is_empty: bool,
    servers: BTreeSet<String>,
    /// Servers, with a user whose presence they do not know yet.
    presence: Vec<(String, String)>,
}

pub(crate) async fn follow(queues: &Queues) {
    let engine = &queues.sender.engine;
    let round = || async {
        let after = queues.dispatched();
        // The last record that was dispatched completely.
        let done = Position(after.0 + 1).seq().saturating_sub(1);
        let applied = engine.notifier().applied();
        if applied <= done {
            return Ok(NextRound::OnTrigger);
        }

        // Events of other servers, and those in rooms that are not shared, need no look into the index.
        if engine.store().is_outgoing_unchanged(done) {
            queues.dispatch(&BTreeSet::new(), Position::end_of(applied));
            return Ok(NextRound::OnTrigger);
        }
        Ok(NextRound::After(IDLE_PAUSE).or_now_if(!dispatch(queues, after).await?))
    };
    let worker = Worker::new("events for other servers").on(|| engine.next_record());
    worker.error_backoff(Backoff::constant(RETRY_DELAY)).run(round).await;
}

/// Dispatches the next entries. Returns true if there were none.
async fn dispatch(queues: &Queues, after: Position) -> Result<bool, Refusal> {
    let engine = queues.sender.engine.clone();
    let batch = queues.read(move |reader| read_batch(&engine, reader, after)).await?;
    let servers = batch.servers.iter().filter_map(|server| destination(&queues.sender, server)).collect();
    queues.dispatch(&servers, batch.up_to);
    for (server, user) in batch.presence {
        if let Some(server) = destination(&queues.sender, &server) {
            queues.add_presence(&server, &user);
        }
    }
    Ok(batch.is_empty)
}

/// Parses the name of a server to which this one may send.
pub(crate) fn destination(sender: &Sender, server: &str) -> Option<OwnedServerName> {
    let server = ServerName::parse(server).ok()?;
    (server != *sender.engine.server_name() && sender.federation.is_allowed(&server)).then_some(server)
}

fn read_batch(engine: &Engine, reader: &Reader<'_>, after: Position) -> Result<Batch, ReadError> {
    let end = Position::end_of(reader.applied()?).max(after);
    let entries = reader.outgoing(None, after, end, ENTRIES_MAX)?;
    // The last position can have further entries in other lanes.
    let up_to = entries.get(ENTRIES_MAX - 1).map_or(end, |last| Position(last.position.0 - 1));
    let mut batch = Batch { up_to, is_empty: entries.is_empty(), ..Batch::default() };
    for entry in entries.iter().filter(|entry| entry.position <= up_to) {
        add_entry(engine, reader, entry, &mut batch)?;
    }
    Ok(batch)
}

fn add_entry(
    engine: &Engine,
    reader: &Reader<'_>,
    entry: &Outgoing,
    batch: &mut Batch,
) -> Result<(), ReadError> {
    let has_presence = |user: &str| engine.ephemeral().presence(user).is_some();
    let mut servers = match (&entry.item, entry.room) {
        (OutgoingItem::ServerJoined, Some(room)) => {
            for member in reader.members_with_membership(room, Membership::Join, MEMBERS_MAX)? {
                if alphorn_store::server_of(&member.user) == engine.server_name().as_str()
                    && has_presence(&member.user)
                {
                    batch.presence.extend(entry.server.clone().map(|server| (server, member.user)));
                }
            }
            return Ok(());
        }
        (
            OutgoingItem::Devices { user, .. }
            | OutgoingItem::SigningKeys(user)
            | OutgoingItem::FallbackKeys(user, _),
            _,
        ) => reader.servers_of_user(user)?,
        (_, Some(room)) => reader.room_servers_at(room, entry.position)?,
        (_, None) => Vec::new(),
    };
    if let OutgoingItem::UserJoined(user) = &entry.item
        && has_presence(user)
    {
        batch.presence.extend(servers.iter().map(|server| (server.clone(), user.clone())));
    }
    servers.extend(entry.server.clone());
    batch.servers.extend(servers.into_iter().filter(|server| Some(server) != entry.origin.as_ref()));
    Ok(())
}
