//! The definitions of the tables.

use alphorn_store::Schema;

pub(crate) const SCHEMA: Schema = Schema {
    tables: TABLES,
    with_row_id: &["approval_documents", "approval_versions", "approvals", "approval_decisions"],
    personal: &[],
    indexes: INDEXES,
};

const TABLES: &[(&str, &str)] = &[
    (
        "approval_documents",
        "id TEXT PRIMARY KEY, version INTEGER NOT NULL, suspended INTEGER NOT NULL, proposal TEXT NOT NULL",
    ),
    (
        "approval_versions",
        "id TEXT NOT NULL, version INTEGER NOT NULL, document TEXT NOT NULL, feature_level INTEGER NOT NULL DEFAULT 3, PRIMARY KEY (id, version)",
    ),
    ("approval_keys", "user TEXT PRIMARY KEY, confirmation TEXT NOT NULL"),
    // `open_until` is 0 after a request was decided, withdrawn or cancelled.
    (
        "approvals",
        "id TEXT PRIMARY KEY, pos INTEGER NOT NULL, policy TEXT NOT NULL, owner TEXT NOT NULL, \
         open_until INTEGER NOT NULL, state TEXT NOT NULL, submission TEXT NOT NULL",
    ),
    (
        "approval_decisions",
        "id TEXT NOT NULL, pos INTEGER NOT NULL, decision TEXT NOT NULL, PRIMARY KEY (id, pos)",
    ),
    (
        "approval_people",
        "user TEXT NOT NULL, pos INTEGER NOT NULL, id TEXT NOT NULL, PRIMARY KEY (user, pos)",
    ),
    (
        "approval_turns",
        "id TEXT NOT NULL, user TEXT NOT NULL, expires_at INTEGER NOT NULL, PRIMARY KEY (id, user)",
    ),
];

const INDEXES: &str = "
CREATE INDEX IF NOT EXISTS approvals_by_position ON approvals (pos);
CREATE INDEX IF NOT EXISTS approvals_open ON approvals (policy, open_until, owner);
CREATE INDEX IF NOT EXISTS approval_turns_by_user ON approval_turns (user, expires_at);
";
