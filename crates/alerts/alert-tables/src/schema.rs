//! The definitions of the tables.

use alphorn_store::Schema;

pub(crate) const SCHEMA: Schema = Schema {
    tables: TABLES,
    with_row_id: &["alerts", "alert_recordings", "folder_items"],
    personal: &[
        "alert_contacts",
        "alert_numbers",
        "alert_roles",
        "entry_codes",
        "folder_copies",
        "rota_feeds",
    ],
    indexes: INDEXES,
};

const TABLES: &[(&str, &str)] = &[
    (
        "alerts",
        "id TEXT PRIMARY KEY, pos INTEGER NOT NULL, sender TEXT NOT NULL, severity INTEGER NOT NULL, \
         open INTEGER NOT NULL, due INTEGER NOT NULL, alert TEXT NOT NULL",
    ),
    // `tried` has a bit for each channel on which the person may have received the alert. That of chat is always set.
    // `remote` marks people of other sites. `changed` is the position of the last change, in alerts from other sites.
    (
        "alert_recipients",
        "alert TEXT NOT NULL, user TEXT NOT NULL, pos INTEGER NOT NULL, handle TEXT NOT NULL, \
         stage INTEGER NOT NULL DEFAULT 0, choice INTEGER NOT NULL DEFAULT 0, tried INTEGER NOT NULL DEFAULT 1, \
         remote INTEGER NOT NULL, changed INTEGER, recipient TEXT NOT NULL, PRIMARY KEY (alert, user)",
    ),
    ("folder_items", "id TEXT PRIMARY KEY, published_at INTEGER NOT NULL, item TEXT NOT NULL"),
    (
        "folder_copies",
        "user TEXT NOT NULL, device TEXT NOT NULL, copy TEXT NOT NULL, PRIMARY KEY (user, device)",
    ),
    // A deleted place has no link. It keeps its row, because boards and reports name it.
    (
        "alert_places",
        "id TEXT PRIMARY KEY, place TEXT NOT NULL, saved_by TEXT NOT NULL, hash TEXT, deleted INTEGER NOT NULL",
    ),
    (
        "alert_sites",
        "alert TEXT NOT NULL, site TEXT NOT NULL, active INTEGER NOT NULL, link TEXT NOT NULL, PRIMARY KEY (alert, site)",
    ),
    (
        "alert_counts",
        "alert TEXT NOT NULL, department TEXT NOT NULL, stage TEXT NOT NULL, choice INTEGER NOT NULL, \
         count INTEGER NOT NULL, PRIMARY KEY (alert, department, stage, choice)",
    ),
    (
        "alert_curve",
        "alert TEXT NOT NULL, seconds INTEGER NOT NULL, reached INTEGER NOT NULL, answered INTEGER NOT NULL, \
         PRIMARY KEY (alert, seconds)",
    ),
    (
        "alert_deliveries",
        "alert TEXT NOT NULL, user TEXT NOT NULL, channel INTEGER NOT NULL, notice TEXT NOT NULL, \
         cause INTEGER NOT NULL, priority INTEGER NOT NULL, queued_at INTEGER NOT NULL, \
         due INTEGER NOT NULL DEFAULT 0, failures INTEGER NOT NULL DEFAULT 0, in_doubt INTEGER NOT NULL DEFAULT 0, \
         PRIMARY KEY (alert, user, channel, notice)",
    ),
    (
        "alert_replies",
        "pos INTEGER PRIMARY KEY, user TEXT NOT NULL, room INTEGER NOT NULL, time INTEGER NOT NULL, read_up_to INTEGER",
    ),
    (
        "alert_providers",
        "channel INTEGER NOT NULL, provider TEXT NOT NULL, checked_at INTEGER, failing_since INTEGER, \
         error TEXT, refusals INTEGER NOT NULL DEFAULT 0, delivered_at INTEGER NOT NULL DEFAULT 0, \
         lost INTEGER NOT NULL DEFAULT 0, PRIMARY KEY (channel, provider)",
    ),
    (
        "alert_usage",
        "channel INTEGER NOT NULL, provider TEXT NOT NULL, hour INTEGER NOT NULL, sent INTEGER NOT NULL, \
         failed INTEGER NOT NULL, PRIMARY KEY (channel, provider, hour)",
    ),
    // The ids of records about alerts, so that those of the emergency journal are applied once.
    ("alert_records", "id TEXT PRIMARY KEY"),
    ("alert_recordings", "alert TEXT PRIMARY KEY, audio TEXT NOT NULL"),
    ("alert_templates", "id TEXT PRIMARY KEY, content TEXT NOT NULL"),
    ("alert_roles", "user TEXT PRIMARY KEY, roles TEXT NOT NULL, proposal TEXT NOT NULL"),
    ("alert_contacts", "user TEXT PRIMARY KEY, contact TEXT NOT NULL"),
    // When one of a person's numbers was last written, and the private one that was last imported.
    ("alert_numbers", "user TEXT PRIMARY KEY, changed_at INTEGER NOT NULL, imported TEXT"),
    ("entry_codes", "user TEXT PRIMARY KEY, hash TEXT, code TEXT NOT NULL"),
    ("alert_rooms", "user TEXT PRIMARY KEY, room INTEGER NOT NULL"),
    (
        "rotas",
        "id TEXT PRIMARY KEY, rota TEXT NOT NULL, announced TEXT NOT NULL, note TEXT NOT NULL, \
         handover TEXT NOT NULL DEFAULT 'null'",
    ),
    (
        "duty_chats",
        "room TEXT PRIMARY KEY, rota TEXT NOT NULL, asker TEXT NOT NULL, pos INTEGER NOT NULL, \
         staffed INTEGER NOT NULL, chat TEXT NOT NULL",
    ),
    (
        "rota_overrides",
        "rota TEXT NOT NULL, ends INTEGER NOT NULL, pos INTEGER NOT NULL, starts INTEGER NOT NULL, \
         id TEXT NOT NULL, person TEXT NOT NULL, content TEXT NOT NULL, PRIMARY KEY (rota, ends, pos)",
    ),
    (
        "rota_swaps",
        "rota TEXT NOT NULL, id TEXT NOT NULL, ends INTEGER NOT NULL, content TEXT NOT NULL, PRIMARY KEY (rota, id)",
    ),
    (
        "rota_messages",
        "pos INTEGER PRIMARY KEY, time INTEGER NOT NULL, user TEXT NOT NULL, text TEXT NOT NULL",
    ),
    ("rosters", "rota TEXT PRIMARY KEY, roster TEXT NOT NULL, error TEXT"),
    (
        "roster_shifts",
        "rota TEXT NOT NULL, ends INTEGER NOT NULL, starts INTEGER NOT NULL, person TEXT NOT NULL, \
         PRIMARY KEY (rota, ends, starts, person)",
    ),
    ("rota_feeds", "user TEXT PRIMARY KEY, token_hash TEXT NOT NULL"),
    (
        "help_requests",
        "alert TEXT NOT NULL, user TEXT NOT NULL, waiting INTEGER NOT NULL, times INTEGER NOT NULL, \
         PRIMARY KEY (alert, user)",
    ),
    ("incident_templates", "id TEXT PRIMARY KEY, content TEXT NOT NULL"),
    (
        "incidents",
        "id TEXT PRIMARY KEY, pos INTEGER NOT NULL, finished INTEGER NOT NULL, content TEXT NOT NULL",
    ),
    (
        "incident_entries",
        "incident TEXT NOT NULL, number INTEGER NOT NULL, author TEXT NOT NULL, txn TEXT NOT NULL, \
         content TEXT NOT NULL, PRIMARY KEY (incident, number)",
    ),
    ("cap_sources", "id TEXT PRIMARY KEY, source TEXT NOT NULL, permission TEXT NOT NULL, error TEXT"),
    (
        "cap_warnings",
        "id TEXT PRIMARY KEY, source TEXT NOT NULL, pos INTEGER NOT NULL, time INTEGER NOT NULL, \
         expires INTEGER NOT NULL, severity INTEGER NOT NULL, state INTEGER NOT NULL, automatic INTEGER NOT NULL, \
         processed INTEGER NOT NULL, content TEXT NOT NULL",
    ),
    ("cap_references", "id TEXT PRIMARY KEY, time INTEGER NOT NULL"),
    (
        "alert_sources",
        "id TEXT PRIMARY KEY, source TEXT NOT NULL, permission TEXT NOT NULL, expected_since INTEGER NOT NULL, \
         called_at INTEGER, refused TEXT NOT NULL, last_request TEXT NOT NULL DEFAULT 'null', paused_until INTEGER",
    ),
    (
        "alert_signals",
        "pos INTEGER PRIMARY KEY, source TEXT NOT NULL, key TEXT NOT NULL, time INTEGER NOT NULL, alert TEXT, \
         active INTEGER NOT NULL, signal TEXT NOT NULL, due INTEGER NOT NULL DEFAULT 0",
    ),
    (
        "source_messages",
        "source TEXT NOT NULL, pos INTEGER NOT NULL, time INTEGER NOT NULL, verdict TEXT NOT NULL, \
         message TEXT NOT NULL, PRIMARY KEY (source, pos)",
    ),
    (
        "source_rules",
        "source TEXT NOT NULL, id TEXT NOT NULL, expected_seconds INTEGER, expected_since INTEGER NOT NULL, \
         rule TEXT NOT NULL, PRIMARY KEY (source, id)",
    ),
    // The last recorded routine message of each source. What was reported before it is not the latest state.
    ("source_routines", "source TEXT PRIMARY KEY, pos INTEGER NOT NULL"),
    (
        "alert_source_usage",
        "channel INTEGER NOT NULL, hour INTEGER NOT NULL, sender TEXT NOT NULL, sent INTEGER NOT NULL, \
         PRIMARY KEY (channel, hour, sender)",
    ),
    (
        "webhooks",
        "id TEXT PRIMARY KEY, webhook TEXT NOT NULL, salt TEXT NOT NULL, attempted_at INTEGER, error TEXT, \
         expired INTEGER NOT NULL",
    ),
    (
        "webhook_deliveries",
        "webhook TEXT NOT NULL, pos INTEGER NOT NULL, time INTEGER NOT NULL, due INTEGER NOT NULL, \
         pause INTEGER NOT NULL, event TEXT NOT NULL, alert TEXT NOT NULL, details TEXT NOT NULL, \
         PRIMARY KEY (webhook, pos)",
    ),
];

const INDEXES: &str = "
CREATE INDEX IF NOT EXISTS help_requests_waiting ON help_requests (alert, user) WHERE waiting = 1;
CREATE INDEX IF NOT EXISTS incidents_by_pos ON incidents (finished, pos);
CREATE INDEX IF NOT EXISTS incident_entries_by_author ON incident_entries (incident, author, txn);
CREATE INDEX IF NOT EXISTS cap_warnings_by_pos ON cap_warnings (pos);
CREATE INDEX IF NOT EXISTS cap_warnings_by_time ON cap_warnings (source, time, automatic);
CREATE INDEX IF NOT EXISTS cap_warnings_by_state ON cap_warnings (source, state, expires, severity, pos);
CREATE INDEX IF NOT EXISTS cap_warnings_unprocessed ON cap_warnings (source, state, pos) WHERE processed = 0;
CREATE INDEX IF NOT EXISTS cap_references_by_time ON cap_references (time);
CREATE INDEX IF NOT EXISTS alert_places_by_hash ON alert_places (hash);
CREATE INDEX IF NOT EXISTS alerts_due ON alerts (due) WHERE open = 1;
CREATE INDEX IF NOT EXISTS alerts_by_pos ON alerts (open, pos);
CREATE INDEX IF NOT EXISTS alerts_by_sender ON alerts (sender, open, pos);
CREATE INDEX IF NOT EXISTS alert_recipients_by_user ON alert_recipients (user, pos);
CREATE INDEX IF NOT EXISTS alert_recipients_by_handle ON alert_recipients (alert, handle);
CREATE INDEX IF NOT EXISTS alert_recipients_by_stage ON alert_recipients (alert, stage, user);
CREATE INDEX IF NOT EXISTS alert_recipients_by_change ON alert_recipients (alert, changed, handle) WHERE changed IS NOT NULL;
CREATE INDEX IF NOT EXISTS alert_sites_active ON alert_sites (alert, site) WHERE active = 1;
CREATE INDEX IF NOT EXISTS alert_contacts_by_number ON alert_contacts (substr(contact ->> 'mobile', -6));
CREATE INDEX IF NOT EXISTS profiles_by_number ON profiles
    (substr(replace(replace(replace(replace(replace(value, ' ', ''), char(160), ''), '-', ''), '.', ''), '/', ''), -7, 6))
    WHERE key = 'io.alphorn.phone';
CREATE INDEX IF NOT EXISTS alert_deliveries_due ON alert_deliveries (channel, priority, due, cause);
CREATE INDEX IF NOT EXISTS alert_signals_by_source ON alert_signals (source, pos);
CREATE INDEX IF NOT EXISTS alert_signals_by_alert ON alert_signals (alert, pos);
CREATE INDEX IF NOT EXISTS alert_signals_by_key ON alert_signals (source, key, active, pos);
CREATE INDEX IF NOT EXISTS alert_signals_active ON alert_signals (alert, source, pos) WHERE active = 1;
CREATE INDEX IF NOT EXISTS duty_chats_by_asker ON duty_chats (rota, asker, pos);
CREATE INDEX IF NOT EXISTS duty_chats_staffed ON duty_chats (rota, room) WHERE staffed = 1;
CREATE INDEX IF NOT EXISTS roster_shifts_by_person ON roster_shifts (rota, person, ends);
CREATE INDEX IF NOT EXISTS entry_codes_by_hash ON entry_codes (hash);
CREATE INDEX IF NOT EXISTS rota_feeds_by_token ON rota_feeds (token_hash);
CREATE INDEX IF NOT EXISTS webhook_deliveries_due ON webhook_deliveries (webhook, due, pos);
CREATE INDEX IF NOT EXISTS webhook_deliveries_by_time ON webhook_deliveries (webhook, time);
CREATE INDEX IF NOT EXISTS profiles_by_audience ON profiles (key, value, user)
    WHERE key IN ('io.alphorn.department', 'io.alphorn.role', 'io.alphorn.site') AND length(value) < 300;
";
