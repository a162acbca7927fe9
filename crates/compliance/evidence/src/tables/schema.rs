//! The definitions of the tables.

use alphorn_store::Schema;

pub(crate) const SCHEMA: Schema =
    Schema { tables: TABLES, with_row_id: &[], personal: &[], indexes: INDEXES };

const TABLES: &[(&str, &str)] = &[
    (
        "security_log",
        "entry INTEGER PRIMARY KEY, time INTEGER NOT NULL, node INTEGER NOT NULL, kind TEXT NOT NULL, user TEXT, \
         details TEXT NOT NULL",
    ),
    // When a person last acted in each area of the audit log.
    (
        "audit_areas",
        "user TEXT NOT NULL, area TEXT NOT NULL, time INTEGER NOT NULL, PRIMARY KEY (user, area)",
    ),
    (
        "probe_sums",
        "watcher TEXT NOT NULL, hour INTEGER NOT NULL, until INTEGER NOT NULL, probes INTEGER NOT NULL, \
         available INTEGER NOT NULL, unavailable INTEGER NOT NULL, outages INTEGER NOT NULL, PRIMARY KEY (watcher, hour)",
    ),
    (
        "declarations",
        "quarter TEXT NOT NULL, statement TEXT NOT NULL, text TEXT NOT NULL, user TEXT NOT NULL, \
         time INTEGER NOT NULL, PRIMARY KEY (quarter, statement)",
    ),
    (
        "access_decisions",
        "quarter TEXT NOT NULL, user TEXT NOT NULL, role TEXT NOT NULL, kept INTEGER NOT NULL, \
         decided_by TEXT NOT NULL, time INTEGER NOT NULL, PRIMARY KEY (quarter, user, role)",
    ),
    ("access_reviews", "quarter TEXT PRIMARY KEY, user TEXT NOT NULL, time INTEGER NOT NULL"),
    ("incident_reporting", "incident TEXT PRIMARY KEY, open INTEGER NOT NULL, content TEXT NOT NULL"),
];

const INDEXES: &str = "
CREATE INDEX IF NOT EXISTS security_log_by_user ON security_log (user, entry);
CREATE INDEX IF NOT EXISTS security_log_by_time ON security_log (time, entry);
CREATE INDEX IF NOT EXISTS incident_reporting_open ON incident_reporting (incident) WHERE open = 1;
";
