//! Layer 4: the tables about archived rooms: which keys the sealed archive lacks, the review queue, and what the journal has
//! copied (`docs/records/how-the-archive-works.md`).

mod earlier_messages;
mod journal;
mod keys;
mod names;
mod review;
mod schema;

use crate::prelude::*;
use alphorn_model::{
    Fact, Position, Record,
    fact::{ComplianceFact, KeysFact, MediaFact},
};
use alphorn_store::{Reader, Result, Schema, TableSet, Write};

pub use earlier_messages::EarlierCount;
pub use journal::{JournalChain, JournalItem, JournalTotals, StoredSegment};
pub use keys::{ARCHIVE_BACKUP_VERSION, ArchiveCount, StoredArchiver};
pub use names::{ROOM_NAME_CHARS_MAX, room_name};
pub use review::{ReviewDecision, ReviewTotals, StoredReviewItem, Supervision};

/// The queries, as methods of [`Reader`].
pub mod prelude {
    pub use crate::{
        earlier_messages::EarlierQueries as _,
        journal::{JournalQueries as _, segments::SegmentQueries as _},
        keys::KeyQueries as _,
        review::ReviewQueries as _,
    };
}

/// The tables, for the store.
pub struct ArchiveTables;

impl TableSet for ArchiveTables {
    fn schema(&self) -> Schema {
        schema::SCHEMA
    }

    fn prepare(&self, write: &Write<'_>, fact: &Fact) -> Result<()> {
        match fact {
            Fact::Compliance(ComplianceFact::ClassSaved { id, class, .. }) => {
                journal::end_class(write, id, !class.archive.is_none())
            }
            Fact::Compliance(ComplianceFact::RoomClassified { room, class, .. }) => {
                journal::end_room(write, room, class.as_deref())
            }
            _ => Ok(()),
        }
    }

    fn apply(&self, write: &Write<'_>, _: &Record, fact: &Fact) -> Result<()> {
        match fact {
            Fact::Archive(fact) => keys::apply(write, fact),
            Fact::Keys(KeysFact::BackupKeysStored { sessions, .. }) => keys::close_gaps(write, sessions),
            Fact::Media(MediaFact::Uploaded { user, .. }) => journal::add_upload(write, user.as_str()),
            Fact::Compliance(ComplianceFact::SegmentWritten { segment }) => journal::confirm(write, segment),
            Fact::Compliance(ComplianceFact::SegmentStamped { number }) => journal::stamp(write, *number),
            Fact::Compliance(ComplianceFact::SegmentDisposed { number, is_deleted }) => {
                journal::dispose(write, *number, *is_deleted)
            }
            _ => Ok(()),
        }
    }

    fn awaits_room(&self, reader: &Reader<'_>, room: i64) -> Result<bool> {
        reader.room_by_nid(room)?.map_or(Ok(false), |room| reader.is_room_journalled(&room))
    }

    fn first_awaited(&self, reader: &Reader<'_>, room: i64, after: Position) -> Result<Option<Position>> {
        Ok(reader.journal_pending(room, after, 1)?.pop())
    }

    fn awaits_upload(&self, reader: &Reader<'_>, id: &str) -> Result<bool> {
        reader.is_journal_upload_pending(id)
    }
}
