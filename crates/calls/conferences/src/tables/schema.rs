//! The definition of the table.

use alphorn_store::Schema;

pub(super) const SCHEMA: Schema = Schema {
    tables: &[(
        "telephones",
        "id TEXT PRIMARY KEY, meeting TEXT NOT NULL, pos INTEGER NOT NULL, telephone TEXT NOT NULL, added_at INTEGER NOT NULL, \
         state TEXT NOT NULL, has_line INTEGER NOT NULL, process TEXT, since INTEGER NOT NULL, seen_at INTEGER NOT NULL",
    )],
    with_row_id: &[],
    personal: &[],
    indexes: "CREATE INDEX IF NOT EXISTS telephones_by_meeting ON telephones (meeting, has_line, pos);
              CREATE INDEX IF NOT EXISTS telephones_by_time ON telephones (has_line, since);",
};
