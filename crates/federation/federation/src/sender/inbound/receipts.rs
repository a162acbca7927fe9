//! The EDU `m.receipt`. Specification: Server-Server API, "Receipts".

use std::collections::BTreeMap;

use alphorn_engine::ReadError;
use alphorn_http::federation::Edu;
use alphorn_model::{
    Aggregate, Fact, OwnedEventId, OwnedRoomId, OwnedUserId, Refusal, RoomId, ServerName, TimestampMs,
    UserId, fact::AccountFact,
};
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use serde::Deserialize;
use serde_json::Value;

use super::{Inbound, contents};
use crate::sender::access::Access;

/// The only type of receipts that servers exchange.
const READ: &str = "m.read";

/// Most receipts of one transaction, and most users whose receipts are written concurrently.
const RECEIPTS_MAX: usize = 2_000;
const CONCURRENT_WRITES_MAX: usize = 32;

/// The largest time that JSON of Matrix can hold.
const TIME_MAX: TimestampMs = (1 << 53) - 1;

/// Receipts by room, type and user.
type Content = BTreeMap<String, BTreeMap<String, BTreeMap<String, Value>>>;

#[derive(Deserialize)]
struct Entry {
    event_ids: Vec<OwnedEventId>,
    #[serde(default)]
    data: Data,
}

#[derive(Default, Deserialize)]
struct Data {
    ts: Option<TimestampMs>,
    thread_id: Option<String>,
}

pub(super) struct Receipt {
    room: OwnedRoomId,
    user: OwnedUserId,
    event: OwnedEventId,
    data: Data,
}

enum Verdict {
    Accepted,
    Dropped,
    UnknownEvent,
}

pub(super) fn parse(edus: &[Edu], origin: &ServerName) -> Vec<Receipt> {
    let parse_one = |room: &str, user: &str, entry: Value| {
        let user = UserId::parse(user).ok().filter(|user| user.server_name() == origin)?;
        let Entry { mut event_ids, data } = serde_json::from_value(entry).ok()?;
        Some(Receipt { room: RoomId::parse(room).ok()?, user, event: event_ids.pop()?, data })
    };
    let rooms = contents::<Content>(edus, "m.receipt").flatten();
    let receipts = rooms.flat_map(|(room, mut by_type)| {
        let users = by_type.remove(READ).into_iter().flatten();
        users.filter_map(move |(user, entry)| parse_one(&room, &user, entry))
    });
    // Only the last receipt of a user in a thread counts.
    let key =
        |receipt: &Receipt| (receipt.room.clone(), receipt.user.clone(), receipt.data.thread_id.clone());
    let latest: BTreeMap<_, _> =
        receipts.take(RECEIPTS_MAX).map(|receipt| (key(&receipt), receipt)).collect();
    latest.into_values().collect()
}

/// Stores receipts. Returns those whose events are unknown.
pub(super) async fn apply(inbound: &Inbound, receipts: Vec<Receipt>) -> Result<Vec<Receipt>, Refusal> {
    if receipts.is_empty() {
        return Ok(receipts);
    }
    let (engine, inbound) = (inbound.app.engine(), inbound.clone());
    let now_ms = engine.now_ms();
    let sorted = engine.read(move |reader| {
        let mut access = Access::new(reader, &*inbound.federation, &inbound.origin);
        let (mut facts, mut unknown) = (BTreeMap::<String, Vec<Fact>>::new(), Vec::new());
        for receipt in receipts {
            match check(&mut access, &receipt)? {
                Verdict::Accepted => {
                    let Receipt { room, user, event, data } = receipt;
                    let ts = data.ts.filter(|ts| *ts <= TIME_MAX).unwrap_or(now_ms);
                    let kind = READ.to_owned();
                    let moved = AccountFact::ReceiptMoved { room, kind, thread: data.thread_id, event, ts };
                    facts.entry(user.into()).or_default().push(Fact::Account(moved));
                }
                Verdict::UnknownEvent => unknown.push(receipt),
                Verdict::Dropped => {}
            }
        }
        Ok((facts, unknown))
    });
    let (facts, unknown) = sorted.await?;
    let writes = stream::iter(facts).map(|(user, facts)| engine.append_facts(Aggregate::User(user), facts));
    let _records: Vec<_> = writes.buffer_unordered(CONCURRENT_WRITES_MAX).try_collect().await?;
    Ok(unknown)
}

fn check(access: &mut Access<'_>, receipt: &Receipt) -> Result<Verdict, ReadError> {
    let (reader, user) = (access.reader, receipt.user.as_str());
    let Some(room) = access.room_of_member(receipt.room.as_str(), user)? else { return Ok(Verdict::Dropped) };
    let Some((event_room, position)) = reader.event_position(receipt.event.as_str())? else {
        return Ok(Verdict::UnknownEvent);
    };
    let thread = receipt.data.thread_id.as_deref();
    // Invented threads would add rows without limit.
    let is_valid_thread = match thread {
        None | Some("main") => true,
        Some(root) => reader.event_position(root)?.is_some_and(|(root_room, _)| root_room == room),
    };
    let is_old = reader.receipts_of(room, user)?.iter().any(|stored| {
        stored.kind == READ && stored.thread == thread.unwrap_or_default() && stored.position >= position
    });
    Ok(if event_room == room && is_valid_thread && !is_old { Verdict::Accepted } else { Verdict::Dropped })
}
