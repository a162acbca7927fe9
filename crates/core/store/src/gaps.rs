//! How a log with gaps is applied and copied.

use alphorn_model::{Aggregate, Record, RecordId, Seq, record::RECORD_VERSION};
use bytes::Bytes;
use rusqlite::Connection;
use sha2::{Digest as _, Sha256};

use crate::{Reader, Result, horizon::Horizon, index::retention::rewrite_record};

/// A precondition that is never met.
pub(crate) const NEVER: Seq = Seq::MAX >> 1;
const BATCH: usize = 2_000;

/// Returns what stands for a removed record where every number needs one: in an export, and in the log of a new cluster.
pub(crate) fn blank(seq: Seq) -> (Seq, Record, Bytes) {
    let record = Record {
        v: RECORD_VERSION,
        id: RecordId(format!("gap{seq}")),
        aggregate: Aggregate::Node(0),
        prev: None,
        node: 0,
        time: 0,
        facts: Vec::new(),
    };
    // A record without facts can always be serialised.
    let body = serde_json::to_vec(&record).unwrap_or_default();
    (seq, record, body.into())
}

pub(crate) fn is_blank(record: &Record) -> bool {
    record.aggregate == Aggregate::Node(0) && record.id.0.starts_with("gap") && record.facts.is_empty()
}

/// Returns at most `limit` consecutive records after `after`, with blank ones in the gaps.
pub(crate) fn filled(connection: &Connection, after: Seq, limit: usize) -> Result<Vec<(Seq, Record, Bytes)>> {
    let mut stored = Reader::new(connection, None)
        .bodies_between(after, after + limit as Seq, limit)?
        .into_iter()
        .peekable();
    let horizon = Horizon::read(connection)?.seq;
    let next = |seq: Seq| {
        stored.next_if(|next| next.0 == seq || seq > horizon).or_else(|| (seq <= horizon).then(|| blank(seq)))
    };
    Ok((after + 1..).take(limit).map_while(next).collect())
}

/// Makes the digest at the horizon that of the [filled] log, without regard to original hashes.
pub(crate) fn rebase(connection: &Connection) -> Result<()> {
    let before = Horizon::read(connection)?;
    let mut horizon = Horizon { pinned: before.pinned, ..Horizon::default() };
    while horizon.seq < before.seq {
        for (seq, record, body) in
            filled(connection, horizon.seq, BATCH)?.into_iter().take_while(|next| next.0 <= before.seq)
        {
            let hash = Sha256::digest(body);
            horizon.advance(&hash);
            if is_blank(&record) {
                horizon.toggle(seq, &hash);
            }
        }
    }
    horizon.save(connection)
}

/// Makes at most `limit` void records fail their precondition also without the records that they lost against. Returns true
/// if no others are left.
pub(crate) fn pin_voids(connection: &Connection, pinned: &mut Seq, limit: usize) -> Result<bool> {
    let sql = "SELECT seq FROM voids WHERE seq > ?1 ORDER BY seq LIMIT ?2";
    let voids: Vec<Seq> = Reader::new(connection, None).all(sql, (*pinned, limit), |row| row.get(0))?;
    for seq in &voids {
        rewrite_record(connection, *seq, |record| {
            std::mem::replace(&mut record["prev"], NEVER.into()) != NEVER
        })?;
        *pinned = *seq;
    }
    Ok(voids.len() < limit)
}
