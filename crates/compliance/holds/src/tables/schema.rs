//! The definitions of the tables.

use alphorn_store::Schema;

pub(crate) const SCHEMA: Schema =
    Schema { tables: TABLES, with_row_id: &[], personal: &[], indexes: INDEXES };

const TABLES: &[(&str, &str)] = &[
    (
        "change_proposals",
        "subject TEXT PRIMARY KEY, id TEXT NOT NULL, change TEXT NOT NULL, user TEXT NOT NULL, time INTEGER NOT NULL",
    ),
    ("content_rules", "id TEXT PRIMARY KEY, rule TEXT NOT NULL"),
    (
        "content_checks",
        "pos INTEGER PRIMARY KEY, user TEXT NOT NULL, id TEXT NOT NULL, time INTEGER NOT NULL, rule_name TEXT, \
         report TEXT NOT NULL, reason TEXT NOT NULL",
    ),
];

const INDEXES: &str = "
CREATE INDEX IF NOT EXISTS content_checks_by_id ON content_checks (user, id);
CREATE INDEX IF NOT EXISTS content_checks_by_user ON content_checks (user, pos);
CREATE INDEX IF NOT EXISTS change_proposals_by_id ON change_proposals (id);
CREATE INDEX IF NOT EXISTS change_proposals_by_user ON change_proposals (user);
";
