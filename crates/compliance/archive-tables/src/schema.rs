//! The definitions of the tables.

use alphorn_store::Schema;

pub(crate) const SCHEMA: Schema = Schema {
    tables: TABLES,
    with_row_id: &["review_excerpts", "review_items"],
    personal: &[],
    indexes: INDEXES,
};

const TABLES: &[(&str, &str)] = &[
    ("archivers", "device TEXT PRIMARY KEY, seen_at INTEGER NOT NULL, upload INTEGER NOT NULL"),
    ("archive_shares", "number INTEGER PRIMARY KEY, proved_at INTEGER NOT NULL"),
    // One row: the last record whose messages were compared with the keys in the archive.
    ("archive_checks", "id INTEGER PRIMARY KEY, seq INTEGER NOT NULL"),
    ("archive_counts", "class TEXT PRIMARY KEY, messages INTEGER NOT NULL, missing INTEGER NOT NULL"),
    (
        "archive_gaps",
        "pos INTEGER PRIMARY KEY, room TEXT NOT NULL, session TEXT NOT NULL, message_index INTEGER NOT NULL, \
         class TEXT NOT NULL",
    ),
    // The messages from before the archive joined a room: how far they are counted, and those that lack a key.
    (
        "archive_earlier_rooms",
        "room TEXT PRIMARY KEY, up_to INTEGER NOT NULL, messages INTEGER NOT NULL, missing INTEGER NOT NULL",
    ),
    (
        "archive_earlier_gaps",
        "pos INTEGER PRIMARY KEY, room TEXT NOT NULL, session TEXT NOT NULL, message_index INTEGER NOT NULL",
    ),
    // One row: how far the supervisor has read.
    ("review_progress", "id INTEGER PRIMARY KEY, pos INTEGER NOT NULL, rules TEXT NOT NULL"),
    ("review_excerpts", "pos INTEGER PRIMARY KEY, room INTEGER NOT NULL, sealed TEXT NOT NULL"),
    // `state` is 0 while an item is open, 1 if it was cleared, and 2 if it was escalated.
    (
        "review_items",
        "pos INTEGER PRIMARY KEY, room INTEGER NOT NULL, sender TEXT NOT NULL, source TEXT NOT NULL, \
         readable INTEGER NOT NULL, queued_at INTEGER NOT NULL, left_out INTEGER NOT NULL, state INTEGER NOT NULL, \
         reviewer TEXT NOT NULL, decided_at INTEGER NOT NULL, note TEXT NOT NULL",
    ),
    (
        "review_days",
        "day INTEGER PRIMARY KEY, messages INTEGER NOT NULL, unreadable INTEGER NOT NULL, items INTEGER NOT NULL, \
         left_out INTEGER NOT NULL, cleared INTEGER NOT NULL, escalated INTEGER NOT NULL",
    ),
    // The journal of archived rooms. `state` is 1 once the disposal of a segment was decided, and 2 after its deletion.
    (
        "journal_segments",
        "number INTEGER PRIMARY KEY, head TEXT NOT NULL, class TEXT NOT NULL, written_at INTEGER NOT NULL, \
         until INTEGER NOT NULL, keep_until INTEGER NOT NULL, entries_total INTEGER NOT NULL, \
         stamped INTEGER NOT NULL, state INTEGER NOT NULL",
    ),
    // Chains are named by text, because a restore can lose a room that the journal has.
    (
        "journal_chains",
        "chain TEXT PRIMARY KEY, entries INTEGER NOT NULL, last_hash TEXT NOT NULL, time INTEGER NOT NULL, \
         confirmed INTEGER NOT NULL",
    ),
    (
        "journal_parts",
        "chain TEXT NOT NULL, first INTEGER NOT NULL, last INTEGER NOT NULL, segment INTEGER NOT NULL, \
         time INTEGER NOT NULL, PRIMARY KEY (chain, first)",
    ),
    // The entries of segments that were disposed of.
    (
        "journal_gaps",
        "chain TEXT NOT NULL, first INTEGER NOT NULL, last INTEGER NOT NULL, PRIMARY KEY (chain, first)",
    ),
    ("journal_files", "id TEXT PRIMARY KEY, segment INTEGER NOT NULL"),
    // What the journal must still copy: uploads, receipts, and rooms up to the end of their archiving.
    (
        "journal_uploads",
        "id TEXT PRIMARY KEY, class TEXT NOT NULL, pos INTEGER NOT NULL, user TEXT NOT NULL, time INTEGER NOT NULL",
    ),
    ("journal_receipts", "room INTEGER NOT NULL, pos INTEGER NOT NULL, PRIMARY KEY (room, pos)"),
    ("journal_ends", "room INTEGER PRIMARY KEY, class TEXT NOT NULL, pos INTEGER NOT NULL"),
];

const INDEXES: &str = "
CREATE INDEX IF NOT EXISTS archive_gaps_by_session ON archive_gaps (room, session, message_index);
CREATE INDEX IF NOT EXISTS archive_earlier_gaps_by_session ON archive_earlier_gaps (room, session, message_index);
CREATE INDEX IF NOT EXISTS archive_earlier_rooms_by_missing ON archive_earlier_rooms (missing, messages, room);
CREATE INDEX IF NOT EXISTS review_excerpts_by_room ON review_excerpts (room, pos);
CREATE INDEX IF NOT EXISTS review_items_by_state ON review_items (state, pos, sender);
CREATE INDEX IF NOT EXISTS review_items_open ON review_items (source, pos) WHERE state = 0;
CREATE INDEX IF NOT EXISTS journal_segments_unstamped ON journal_segments (number) WHERE stamped = 0;
CREATE INDEX IF NOT EXISTS journal_segments_by_age ON journal_segments (keep_until, number) WHERE state < 2;
CREATE INDEX IF NOT EXISTS journal_parts_by_time ON journal_parts (chain, time, first);
CREATE INDEX IF NOT EXISTS journal_parts_by_segment ON journal_parts (segment);
CREATE INDEX IF NOT EXISTS journal_files_by_segment ON journal_files (segment);
CREATE INDEX IF NOT EXISTS journal_uploads_by_class ON journal_uploads (class, pos);
CREATE INDEX IF NOT EXISTS journal_uploads_by_user ON journal_uploads (user, time);
";
