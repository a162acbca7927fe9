//! The definitions of the tables.

use alphorn_store::Schema;

pub(crate) const SCHEMA: Schema =
    Schema { tables: TABLES, with_row_id: &["cases"], personal: &[], indexes: INDEXES };

const TABLES: &[(&str, &str)] = &[(
    "cases",
    "id TEXT PRIMARY KEY, pos INTEGER NOT NULL, requester TEXT NOT NULL, expires_at INTEGER NOT NULL, \
         state TEXT NOT NULL, request TEXT NOT NULL, decisions TEXT NOT NULL",
)];

const INDEXES: &str = "
CREATE INDEX IF NOT EXISTS cases_by_position ON cases (pos);
CREATE INDEX IF NOT EXISTS cases_by_requester ON cases (requester, expires_at);
";
