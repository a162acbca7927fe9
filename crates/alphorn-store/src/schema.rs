//! The tables of the database and their version.

use rusqlite::{Connection, config::DbConfig};

use crate::Result;

/// The version of the tables. If it increases, derived tables are rebuilt from the log at the next start. Records have
/// their own version.
pub const FORMAT_VERSION: u32 = 6;

/// Tables that are not derived: the log itself, the original hashes of records whose contents expired, and data about
/// this database.
pub(crate) const PRIMARY: &str = "
CREATE TABLE IF NOT EXISTS meta (key TEXT PRIMARY KEY, value TEXT NOT NULL) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS log (seq INTEGER PRIMARY KEY, body BLOB NOT NULL);
CREATE TABLE IF NOT EXISTS spent (seq INTEGER PRIMARY KEY, hash BLOB NOT NULL);
";

/// All derived tables with their definitions, in the order of creation.
pub(crate) const DERIVED: &[(&str, &str)] = &[
    ("aggregates", "key TEXT PRIMARY KEY, seq INTEGER NOT NULL"),
    // Records of a cluster's log that conflicted with others and have no effect.
    ("voids", "seq INTEGER PRIMARY KEY"),
    // --- rooms
    (
        "events",
        "event_id TEXT PRIMARY KEY, room INTEGER NOT NULL, pos INTEGER NOT NULL, placement INTEGER NOT NULL, \
         redacted INTEGER NOT NULL DEFAULT 0",
    ),
    (
        "timeline",
        "room INTEGER NOT NULL, pos INTEGER NOT NULL, event_id TEXT NOT NULL, state INTEGER NOT NULL, \
         time INTEGER NOT NULL, redacted INTEGER NOT NULL DEFAULT 0, PRIMARY KEY (room, pos)",
    ),
    // Events that are sticky. Expired ones are deleted when others are added.
    (
        "sticky_events",
        "room INTEGER NOT NULL, pos INTEGER NOT NULL, sender TEXT NOT NULL, expires_at INTEGER NOT NULL, \
         bytes INTEGER NOT NULL, PRIMARY KEY (room, pos)",
    ),
    ("redactions", "target TEXT PRIMARY KEY, pos INTEGER NOT NULL"),
    (
        "state_history",
        "room INTEGER NOT NULL, kind TEXT NOT NULL, state_key TEXT NOT NULL, pos INTEGER NOT NULL, \
         event INTEGER NOT NULL, PRIMARY KEY (room, kind, state_key, pos)",
    ),
    (
        "current_state",
        "room INTEGER NOT NULL, kind TEXT NOT NULL, state_key TEXT NOT NULL, event INTEGER NOT NULL, \
         PRIMARY KEY (room, kind, state_key)",
    ),
    (
        "members",
        "room INTEGER NOT NULL, user TEXT NOT NULL, membership INTEGER NOT NULL, pos INTEGER NOT NULL, \
         since INTEGER NOT NULL, forgotten INTEGER NOT NULL DEFAULT 0, put_out INTEGER NOT NULL DEFAULT 0, \
         PRIMARY KEY (room, user)",
    ),
    (
        "extremities",
        "room INTEGER NOT NULL, event_id TEXT NOT NULL, depth INTEGER NOT NULL, PRIMARY KEY (room, event_id)",
    ),
    (
        "relations",
        "parent TEXT NOT NULL, rel_type TEXT NOT NULL, pos INTEGER NOT NULL, room INTEGER NOT NULL, \
         kind TEXT NOT NULL, sender TEXT NOT NULL, key TEXT, PRIMARY KEY (parent, rel_type, pos)",
    ),
    (
        "threads",
        "room INTEGER NOT NULL, root TEXT NOT NULL, latest INTEGER NOT NULL, PRIMARY KEY (room, root)",
    ),
    ("transactions", "key BLOB PRIMARY KEY, pos INTEGER NOT NULL, time INTEGER NOT NULL"),
    // The last deletion of each device, which ends its transactions.
    (
        "deleted_devices",
        "user TEXT NOT NULL, device TEXT NOT NULL, pos INTEGER NOT NULL, PRIMARY KEY (user, device)",
    ),
    // The latest messages, which are not in the full-text index yet.
    ("search_pending", "pos INTEGER PRIMARY KEY, room INTEGER NOT NULL, tokens TEXT NOT NULL"),
    // --- accounts
    (
        "accounts",
        "user TEXT PRIMARY KEY, password_hash TEXT, admin INTEGER NOT NULL, guest INTEGER NOT NULL, \
         deactivated INTEGER NOT NULL DEFAULT 0, locked INTEGER NOT NULL DEFAULT 0, \
         suspended INTEGER NOT NULL DEFAULT 0, erased INTEGER NOT NULL DEFAULT 0, appservice TEXT, \
         created_at INTEGER NOT NULL",
    ),
    // What identifies a person in imported lists. It remains after a deactivation without erasure.
    (
        "imported_fields",
        "user TEXT NOT NULL, key TEXT NOT NULL, value TEXT NOT NULL, PRIMARY KEY (user, key)",
    ),
    ("profiles", "user TEXT NOT NULL, key TEXT NOT NULL, value TEXT NOT NULL, PRIMARY KEY (user, key)"),
    (
        "devices",
        "user TEXT NOT NULL, device TEXT NOT NULL, display_name TEXT, created_at INTEGER NOT NULL, \
         signed_in_at INTEGER NOT NULL, PRIMARY KEY (user, device)",
    ),
    (
        "tokens",
        "hash TEXT PRIMARY KEY, user TEXT NOT NULL, device TEXT NOT NULL, expires_at INTEGER, \
         refresh_hash TEXT, replaces_refresh TEXT",
    ),
    (
        "refresh_tokens",
        "hash TEXT PRIMARY KEY, user TEXT NOT NULL, device TEXT NOT NULL, access_hash TEXT NOT NULL",
    ),
    (
        "account_data",
        "user TEXT NOT NULL, room TEXT NOT NULL, kind TEXT NOT NULL, seq INTEGER NOT NULL, content TEXT NOT NULL, \
         PRIMARY KEY (user, room, kind)",
    ),
    // The total size of each user's account data.
    ("account_data_totals", "user TEXT PRIMARY KEY, bytes INTEGER NOT NULL"),
    (
        "filters",
        "user TEXT NOT NULL, filter TEXT NOT NULL, definition TEXT NOT NULL, PRIMARY KEY (user, filter)",
    ),
    (
        "receipts",
        "room INTEGER NOT NULL, user TEXT NOT NULL, kind TEXT NOT NULL, thread TEXT NOT NULL, \
         event_id TEXT NOT NULL, pos INTEGER NOT NULL, ts INTEGER NOT NULL, seq INTEGER NOT NULL, \
         PRIMARY KEY (room, user, kind, thread)",
    ),
    (
        "pushers",
        "user TEXT NOT NULL, app_id TEXT NOT NULL, pushkey TEXT NOT NULL, pusher TEXT NOT NULL, \
         device TEXT NOT NULL, pos INTEGER NOT NULL, PRIMARY KEY (user, app_id, pushkey)",
    ),
    ("openid_tokens", "hash TEXT PRIMARY KEY, user TEXT NOT NULL, expires_at INTEGER NOT NULL, device TEXT"),
    (
        "threepids",
        "medium TEXT NOT NULL, address TEXT NOT NULL, user TEXT NOT NULL, validated_at INTEGER NOT NULL, \
         added_at INTEGER NOT NULL, PRIMARY KEY (medium, address)",
    ),
    ("follow_ups", "user TEXT NOT NULL, what TEXT NOT NULL, pos INTEGER NOT NULL, PRIMARY KEY (user, what)"),
    ("people_words", "word TEXT NOT NULL, user TEXT NOT NULL, PRIMARY KEY (word, user)"),
    // --- keys
    (
        "device_keys",
        "user TEXT NOT NULL, device TEXT NOT NULL, keys TEXT NOT NULL, PRIMARY KEY (user, device)",
    ),
    (
        "one_time_keys",
        "user TEXT NOT NULL, device TEXT NOT NULL, algorithm TEXT NOT NULL, pos INTEGER NOT NULL, \
         id TEXT NOT NULL, key TEXT NOT NULL, PRIMARY KEY (user, device, algorithm, id)",
    ),
    (
        "fallback_keys",
        "user TEXT NOT NULL, device TEXT NOT NULL, algorithm TEXT NOT NULL, id TEXT NOT NULL, key TEXT NOT NULL, \
         used INTEGER NOT NULL, PRIMARY KEY (user, device, algorithm)",
    ),
    (
        "cross_signing",
        "user TEXT NOT NULL, usage TEXT NOT NULL, key TEXT NOT NULL, PRIMARY KEY (user, usage)",
    ),
    (
        "key_signatures",
        "target_user TEXT NOT NULL, target_key TEXT NOT NULL, signer TEXT NOT NULL, signing_key TEXT NOT NULL, \
         signature TEXT NOT NULL, seq INTEGER NOT NULL, PRIMARY KEY (target_user, target_key, signer, signing_key)",
    ),
    // `seq`: the last change that everybody sees. `own`: the last change that only the user sees.
    ("device_list_changes", "user TEXT PRIMARY KEY, seq INTEGER NOT NULL, own INTEGER NOT NULL"),
    (
        "backups",
        "user TEXT NOT NULL, version INTEGER NOT NULL, algorithm TEXT NOT NULL, auth_data TEXT NOT NULL, \
         deleted INTEGER NOT NULL DEFAULT 0, etag INTEGER NOT NULL DEFAULT 0, count INTEGER NOT NULL DEFAULT 0, \
         PRIMARY KEY (user, version)",
    ),
    (
        "backup_sessions",
        "user TEXT NOT NULL, version INTEGER NOT NULL, room TEXT NOT NULL, session TEXT NOT NULL, \
         data TEXT NOT NULL, PRIMARY KEY (user, version, room, session)",
    ),
    ("officer_keys", "user TEXT PRIMARY KEY, key TEXT NOT NULL"),
    ("sealed_keys", "user TEXT PRIMARY KEY, sealed TEXT NOT NULL, created_at INTEGER NOT NULL"),
    // The latest recovery request of each user.
    (
        "recovery_requests",
        "user TEXT PRIMARY KEY, request TEXT NOT NULL, created_at INTEGER NOT NULL, open INTEGER NOT NULL",
    ),
    // Delayed events. The outcome of those that were sent or cancelled is kept for some time.
    (
        "delayed_events",
        "id TEXT PRIMARY KEY, user TEXT NOT NULL, device TEXT NOT NULL, txn TEXT, event TEXT NOT NULL, \
         scheduled_at INTEGER NOT NULL, due INTEGER NOT NULL, restarted INTEGER NOT NULL, ended_at INTEGER, \
         sent INTEGER NOT NULL, pos INTEGER NOT NULL",
    ),
    ("dehydrated_devices", "user TEXT PRIMARY KEY, device TEXT NOT NULL, data TEXT NOT NULL"),
    (
        "to_device",
        "user TEXT NOT NULL, device TEXT NOT NULL, pos INTEGER NOT NULL, sub INTEGER NOT NULL, sender TEXT NOT NULL, \
         kind TEXT NOT NULL, content TEXT NOT NULL, PRIMARY KEY (user, device, pos, sub)",
    ),
    // The number and size of waiting messages, by device and sender.
    (
        "to_device_totals",
        "user TEXT NOT NULL, device TEXT NOT NULL, sender TEXT NOT NULL, messages INTEGER NOT NULL, \
         bytes INTEGER NOT NULL, PRIMARY KEY (user, device, sender)",
    ),
    (
        "to_device_transactions",
        "user TEXT NOT NULL, device TEXT NOT NULL, id TEXT NOT NULL, pos INTEGER NOT NULL, \
         PRIMARY KEY (user, device, id)",
    ),
    // --- directory and media
    (
        "epochs",
        "epoch INTEGER PRIMARY KEY, seq INTEGER NOT NULL, site TEXT NOT NULL, records_lost INTEGER NOT NULL",
    ),
    // The first record since which records must be authenticated.
    ("log_authentication", "seq INTEGER PRIMARY KEY"),
    // Hashes of revoked tokens. Other unknown tokens may be in lost records.
    ("ended_tokens", "hash TEXT PRIMARY KEY"),
    ("aliases", "alias TEXT PRIMARY KEY, room TEXT NOT NULL, creator TEXT NOT NULL"),
    (
        "registration_tokens",
        "token TEXT PRIMARY KEY, uses_allowed INTEGER, used INTEGER NOT NULL, expires_at INTEGER",
    ),
    (
        "reports",
        "pos INTEGER PRIMARY KEY, id TEXT NOT NULL, reporter TEXT NOT NULL, room TEXT, event TEXT, user TEXT, \
         reason TEXT, score INTEGER, ts INTEGER NOT NULL, resolved_at INTEGER, resolved_by TEXT, note TEXT",
    ),
    // The files to which events refer, as `server/id`.
    ("media_uses", "pos INTEGER NOT NULL, media TEXT NOT NULL, PRIMARY KEY (pos, media)"),
    // The number and size of each user's files.
    ("media_totals", "user TEXT PRIMARY KEY, files INTEGER NOT NULL, bytes INTEGER NOT NULL"),
    // --- administration
    (
        "audit",
        "entry INTEGER PRIMARY KEY, pos INTEGER NOT NULL, time INTEGER NOT NULL, actor TEXT NOT NULL, \
         area TEXT NOT NULL, action TEXT NOT NULL, target TEXT, hash TEXT NOT NULL",
    ),
    ("settings", "name TEXT PRIMARY KEY, value TEXT NOT NULL"),
    (
        "invitations",
        "user TEXT PRIMARY KEY, code_hash TEXT NOT NULL, expires_at INTEGER NOT NULL, log_out INTEGER NOT NULL",
    ),
    // --- approvals
    (
        "approval_documents",
        "id TEXT PRIMARY KEY, version INTEGER NOT NULL, suspended INTEGER NOT NULL, proposal TEXT NOT NULL",
    ),
    (
        "approval_versions",
        "id TEXT NOT NULL, version INTEGER NOT NULL, document TEXT NOT NULL, PRIMARY KEY (id, version)",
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
    // --- alerts
    (
        "alerts",
        "id TEXT PRIMARY KEY, pos INTEGER NOT NULL, sender TEXT NOT NULL, severity INTEGER NOT NULL, \
         open INTEGER NOT NULL, due INTEGER NOT NULL, alert TEXT NOT NULL",
    ),
    // `tried` has a bit for each channel on which the person may have received the alert. That of chat is always set.
    (
        "alert_recipients",
        "alert TEXT NOT NULL, user TEXT NOT NULL, pos INTEGER NOT NULL, handle TEXT NOT NULL, \
         stage INTEGER NOT NULL DEFAULT 0, choice INTEGER NOT NULL DEFAULT 0, tried INTEGER NOT NULL DEFAULT 1, \
         recipient TEXT NOT NULL, PRIMARY KEY (alert, user)",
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
         error TEXT, refusals INTEGER NOT NULL, PRIMARY KEY (channel, provider)",
    ),
    (
        "alert_usage",
        "channel INTEGER NOT NULL, provider TEXT NOT NULL, hour INTEGER NOT NULL, sent INTEGER NOT NULL, \
         failed INTEGER NOT NULL, PRIMARY KEY (channel, provider, hour)",
    ),
    // The ids of records about alerts, so that those of the emergency journal are applied once.
    ("alert_records", "id TEXT PRIMARY KEY"),
    ("alert_templates", "id TEXT PRIMARY KEY, content TEXT NOT NULL"),
    ("alert_roles", "user TEXT PRIMARY KEY, roles TEXT NOT NULL, proposal TEXT NOT NULL"),
    ("alert_contacts", "user TEXT PRIMARY KEY, contact TEXT NOT NULL"),
    ("alert_rooms", "user TEXT PRIMARY KEY, room INTEGER NOT NULL"),
    // --- rotas, sources of alerts and webhooks
    ("rotas", "id TEXT PRIMARY KEY, rota TEXT NOT NULL, announced TEXT NOT NULL, note TEXT NOT NULL"),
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
         called_at INTEGER",
    ),
    (
        "alert_signals",
        "pos INTEGER PRIMARY KEY, source TEXT NOT NULL, key TEXT NOT NULL, time INTEGER NOT NULL, alert TEXT, \
         active INTEGER NOT NULL, signal TEXT NOT NULL",
    ),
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
    // --- groups of people
    // `key` is the name without differences of case and accents.
    (
        "people_groups",
        "id TEXT PRIMARY KEY, name TEXT NOT NULL, key TEXT NOT NULL, created_at INTEGER NOT NULL, \
         members INTEGER NOT NULL DEFAULT 0",
    ),
    (
        "group_members",
        "group_id TEXT NOT NULL, user TEXT NOT NULL, pos INTEGER NOT NULL, PRIMARY KEY (group_id, user)",
    ),
    (
        "group_rooms",
        "group_id TEXT NOT NULL, room TEXT NOT NULL, pos INTEGER NOT NULL, PRIMARY KEY (group_id, room)",
    ),
    // Users who still have to join or leave a room, because a group changed.
    (
        "group_room_changes",
        "room TEXT NOT NULL, user TEXT NOT NULL, joins INTEGER NOT NULL, pos INTEGER NOT NULL, \
         since INTEGER NOT NULL, PRIMARY KEY (room, user)",
    ),
    // Invitations that are sent by e-mail, and those that the mail server refused.
    (
        "invitation_mails",
        "user TEXT PRIMARY KEY, pos INTEGER NOT NULL, lifetime INTEGER NOT NULL, language TEXT NOT NULL, failure TEXT",
    ),
    // The words of room names, for administrators.
    ("room_words", "word TEXT NOT NULL, room INTEGER NOT NULL, PRIMARY KEY (word, room)"),
    (
        "media",
        "id TEXT PRIMARY KEY, user TEXT NOT NULL, created_at INTEGER NOT NULL, expires_at INTEGER, \
         content_type TEXT, file_name TEXT, size_bytes INTEGER, sha256 TEXT, object TEXT, \
         quarantined INTEGER NOT NULL DEFAULT 0, let_go INTEGER NOT NULL DEFAULT 0, \
         deleted INTEGER NOT NULL DEFAULT 0",
    ),
];

/// Tables with a row id, in which the primary key is a separate index. In other tables, SQLite reads the complete rows that
/// it compares while it searches for a key. Large contents of one user would therefore delay others.
const WITH_ROW_ID: &[&str] = &[
    "account_data",
    "alerts",
    "approval_decisions",
    "approval_documents",
    "approval_versions",
    "approvals",
    "audit",
    "backup_sessions",
    "backups",
    "dehydrated_devices",
    "delayed_events",
    "device_keys",
    "filters",
    "profiles",
    "reports",
    "search_pending",
    "to_device",
];

/// The table of rooms. It is derived, too, and has a row id that other tables use.
const ROOMS: &str = "
CREATE TABLE IF NOT EXISTS rooms (
  nid INTEGER PRIMARY KEY, room_id TEXT NOT NULL UNIQUE, version TEXT NOT NULL, head INTEGER NOT NULL,
  bumped INTEGER NOT NULL DEFAULT 0, joined INTEGER NOT NULL DEFAULT 0, invited INTEGER NOT NULL DEFAULT 0, public INTEGER NOT NULL DEFAULT 0,
  open INTEGER NOT NULL DEFAULT 0, created_at INTEGER NOT NULL, closed INTEGER NOT NULL DEFAULT 0,
  lifetime INTEGER, oldest INTEGER, expired INTEGER NOT NULL DEFAULT 0, purge INTEGER NOT NULL DEFAULT 0,
  sticky_until INTEGER NOT NULL DEFAULT 0
);
";

/// The full-text index. It does not contain the texts, which are in the log. `index/search.rs` creates the tokens.
const SEARCH: &str = "
CREATE VIRTUAL TABLE IF NOT EXISTS search USING fts5(
  body, name, topic, content='', contentless_delete=1, tokenize=\"ascii tokenchars '_'\"
);
";

const INDEXES: &str = "
CREATE INDEX IF NOT EXISTS state_by_pos ON state_history (room, pos);
CREATE INDEX IF NOT EXISTS members_by_user ON members (user, membership, room, pos);
CREATE INDEX IF NOT EXISTS members_by_kind ON members (room, membership, pos);
CREATE INDEX IF NOT EXISTS rooms_public ON rooms (joined DESC, nid) WHERE public = 1;
CREATE INDEX IF NOT EXISTS threads_latest ON threads (room, latest);
CREATE INDEX IF NOT EXISTS transactions_by_time ON transactions (time);
CREATE INDEX IF NOT EXISTS tokens_by_device ON tokens (user, device);
CREATE INDEX IF NOT EXISTS refresh_by_device ON refresh_tokens (user, device);
CREATE INDEX IF NOT EXISTS account_data_by_seq ON account_data (user, seq);
CREATE INDEX IF NOT EXISTS receipts_by_seq ON receipts (room, seq);
CREATE INDEX IF NOT EXISTS one_time_keys_by_pos ON one_time_keys (user, device, algorithm, pos);
CREATE INDEX IF NOT EXISTS device_list_by_seq ON device_list_changes (seq);
CREATE INDEX IF NOT EXISTS key_signatures_by_signer ON key_signatures (signer, seq);
CREATE INDEX IF NOT EXISTS to_device_transactions_by_pos ON to_device_transactions (user, device, pos);
CREATE INDEX IF NOT EXISTS aliases_by_room ON aliases (room);
CREATE INDEX IF NOT EXISTS media_by_user ON media (user, created_at);
CREATE INDEX IF NOT EXISTS openid_tokens_by_user ON openid_tokens (user, expires_at);
CREATE INDEX IF NOT EXISTS people_words_by_user ON people_words (user);
CREATE INDEX IF NOT EXISTS pushers_by_key ON pushers (app_id, pushkey);
CREATE INDEX IF NOT EXISTS media_reserved ON media (user, expires_at) WHERE object IS NULL;
CREATE INDEX IF NOT EXISTS media_by_object ON media (object) WHERE object IS NOT NULL;
CREATE INDEX IF NOT EXISTS threepids_by_user ON threepids (user);
CREATE INDEX IF NOT EXISTS accounts_erased ON accounts (user) WHERE erased = 1;
CREATE INDEX IF NOT EXISTS accounts_kept_out ON accounts (user) WHERE locked = 1 OR suspended = 1;
CREATE INDEX IF NOT EXISTS accounts_deactivated ON accounts (user) WHERE deactivated = 1;
CREATE INDEX IF NOT EXISTS accounts_guests ON accounts (user) WHERE guest = 1;
CREATE INDEX IF NOT EXISTS help_requests_waiting ON help_requests (alert, user) WHERE waiting = 1;
CREATE INDEX IF NOT EXISTS incidents_by_pos ON incidents (finished, pos);
CREATE INDEX IF NOT EXISTS incident_entries_by_author ON incident_entries (incident, author, txn);
CREATE INDEX IF NOT EXISTS cap_warnings_by_pos ON cap_warnings (pos);
CREATE INDEX IF NOT EXISTS cap_warnings_by_time ON cap_warnings (source, time, automatic);
CREATE INDEX IF NOT EXISTS cap_warnings_by_state ON cap_warnings (source, state, expires, severity, pos);
CREATE INDEX IF NOT EXISTS cap_warnings_unprocessed ON cap_warnings (source, state, pos) WHERE processed = 0;
CREATE INDEX IF NOT EXISTS cap_references_by_time ON cap_references (time);
CREATE INDEX IF NOT EXISTS alerts_due ON alerts (due) WHERE open = 1;
CREATE INDEX IF NOT EXISTS alerts_by_pos ON alerts (open, pos);
CREATE INDEX IF NOT EXISTS alerts_by_sender ON alerts (sender, open, pos);
CREATE INDEX IF NOT EXISTS alert_recipients_by_user ON alert_recipients (user, pos);
CREATE INDEX IF NOT EXISTS alert_recipients_by_handle ON alert_recipients (alert, handle);
CREATE INDEX IF NOT EXISTS alert_recipients_by_stage ON alert_recipients (alert, stage, user);
CREATE INDEX IF NOT EXISTS alert_deliveries_due ON alert_deliveries (channel, priority, due, cause);
CREATE INDEX IF NOT EXISTS alert_signals_by_source ON alert_signals (source, pos);
CREATE INDEX IF NOT EXISTS alert_signals_by_alert ON alert_signals (alert, pos);
CREATE INDEX IF NOT EXISTS alert_signals_by_key ON alert_signals (source, key, active, pos);
CREATE INDEX IF NOT EXISTS alert_signals_active ON alert_signals (alert, source, pos) WHERE active = 1;
CREATE INDEX IF NOT EXISTS rota_feeds_by_token ON rota_feeds (token_hash);
CREATE INDEX IF NOT EXISTS webhook_deliveries_due ON webhook_deliveries (webhook, due, pos);
CREATE INDEX IF NOT EXISTS webhook_deliveries_by_time ON webhook_deliveries (webhook, time);
CREATE INDEX IF NOT EXISTS approvals_by_position ON approvals (pos);
CREATE INDEX IF NOT EXISTS approvals_open ON approvals (policy, open_until, owner);
CREATE INDEX IF NOT EXISTS approval_turns_by_user ON approval_turns (user, expires_at);
DROP INDEX IF EXISTS profiles_by_work;
CREATE INDEX IF NOT EXISTS profiles_by_audience ON profiles (key, value, user)
    WHERE key IN ('io.alphorn.department', 'io.alphorn.role', 'io.alphorn.site') AND length(value) < 300;
CREATE INDEX IF NOT EXISTS audit_by_actor ON audit (actor, entry);
CREATE INDEX IF NOT EXISTS audit_by_target ON audit (target, entry);
CREATE INDEX IF NOT EXISTS audit_by_action ON audit (action, entry);
CREATE INDEX IF NOT EXISTS audit_by_area ON audit (area, entry);
CREATE INDEX IF NOT EXISTS audit_by_time ON audit (time, entry);
CREATE INDEX IF NOT EXISTS invitation_mails_waiting ON invitation_mails (pos) WHERE failure IS NULL;
CREATE INDEX IF NOT EXISTS invitation_mails_failed ON invitation_mails (pos) WHERE failure IS NOT NULL;
CREATE INDEX IF NOT EXISTS invitations_by_code ON invitations (code_hash);
CREATE INDEX IF NOT EXISTS reports_by_id ON reports (id);
CREATE INDEX IF NOT EXISTS reports_open ON reports (pos) WHERE resolved_at IS NULL;
CREATE INDEX IF NOT EXISTS room_words_by_room ON room_words (room);
CREATE INDEX IF NOT EXISTS rooms_shut ON rooms (nid) WHERE closed > 0;
CREATE INDEX IF NOT EXISTS rooms_to_empty ON rooms (nid) WHERE closed = 2 AND (joined > 0 OR invited > 0);
CREATE INDEX IF NOT EXISTS rooms_aging ON rooms (nid) WHERE lifetime IS NOT NULL;
CREATE INDEX IF NOT EXISTS rooms_by_oldest ON rooms (oldest) WHERE oldest IS NOT NULL AND lifetime IS NULL;
CREATE INDEX IF NOT EXISTS rooms_to_purge ON rooms (nid) WHERE purge = 1;
CREATE INDEX IF NOT EXISTS media_uses_by_media ON media_uses (media, pos);
CREATE INDEX IF NOT EXISTS rooms_public_by_nid ON rooms (nid) WHERE public = 1;
CREATE INDEX IF NOT EXISTS media_by_size ON media_totals (bytes, user);
CREATE INDEX IF NOT EXISTS media_quarantined ON media (id) WHERE quarantined = 1;
CREATE INDEX IF NOT EXISTS media_deleted ON media (id) WHERE deleted = 1;
CREATE INDEX IF NOT EXISTS relations_in_threads ON relations (room, pos) WHERE rel_type = 'm.thread';
CREATE INDEX IF NOT EXISTS redactions_by_pos ON redactions (pos);
CREATE INDEX IF NOT EXISTS sticky_events_by_sender ON sticky_events (sender, expires_at, bytes);
CREATE INDEX IF NOT EXISTS sticky_events_by_expiry ON sticky_events (expires_at, pos);
CREATE INDEX IF NOT EXISTS delayed_events_by_user ON delayed_events (user, ended_at);
CREATE INDEX IF NOT EXISTS delayed_events_due ON delayed_events (due, id) WHERE ended_at IS NULL;
CREATE INDEX IF NOT EXISTS recovery_requests_open ON recovery_requests (created_at) WHERE open = 1;
CREATE INDEX IF NOT EXISTS accounts_without_password ON accounts (user)
  WHERE password_hash IS NULL AND guest = 0 AND deactivated = 0 AND appservice IS NULL;
CREATE INDEX IF NOT EXISTS people_groups_by_key ON people_groups (key, id);
CREATE INDEX IF NOT EXISTS group_members_by_user ON group_members (user, group_id);
CREATE INDEX IF NOT EXISTS group_rooms_by_room ON group_rooms (room, group_id);
CREATE INDEX IF NOT EXISTS group_room_changes_by_pos ON group_room_changes (pos, room, user);
CREATE INDEX IF NOT EXISTS accounts_admin ON accounts (user) WHERE admin = 1;
";

/// Creates missing derived tables.
pub(crate) fn create_derived(connection: &Connection) -> Result<()> {
    connection.execute_batch(ROOMS)?;
    for (name, columns) in DERIVED {
        let rowid = if WITH_ROW_ID.contains(name) { "" } else { "WITHOUT ROWID" };
        connection.execute_batch(&format!("CREATE TABLE IF NOT EXISTS {name} ({columns}) {rowid};"))?;
    }
    connection.execute_batch(SEARCH)?;
    connection.execute_batch(INDEXES)?;
    Ok(())
}

/// Creates an empty temporary table with the name, columns and indexes of a derived one.
pub(crate) fn create_temporary(connection: &Connection, table: &str) -> Result<()> {
    let sql = "SELECT replace(replace(sql, 'CREATE TABLE ', 'CREATE TABLE temp.'), ' INDEX ', ' INDEX temp.') \
               FROM main.sqlite_schema WHERE tbl_name = ?1 AND sql IS NOT NULL ORDER BY type DESC";
    let statements: Vec<String> =
        connection.prepare(sql)?.query_map([table], |row| row.get(0))?.collect::<rusqlite::Result<_>>()?;
    Ok(connection.execute_batch(&statements.join(";"))?)
}

/// Drops all derived tables.
pub(crate) fn drop_derived(connection: &Connection) -> Result<()> {
    for (name, _) in DERIVED {
        connection.execute_batch(&format!("DROP TABLE IF EXISTS {name};"))?;
    }
    connection.execute_batch("DROP TABLE IF EXISTS rooms; DROP TABLE IF EXISTS search;")?;
    Ok(())
}

/// Prevents SQLite from planning a prepared statement again whenever another number is bound to its LIMIT.
pub(crate) fn fix_query_plans(connection: &Connection) -> Result<()> {
    connection.set_db_config(DbConfig::SQLITE_DBCONFIG_ENABLE_QPSG, true)?;
    Ok(())
}

/// Optimises the writing connection for a kind of load.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum WriteMode {
    /// Normal operation.
    Steady,
    /// Applying a large part of the log. More pages are cached, so that each is written less often.
    Bulk,
}

/// Sets the write mode of a connection.
pub(crate) fn set_write_mode(connection: &Connection, mode: WriteMode) -> Result<()> {
    connection.execute_batch(match mode {
        WriteMode::Steady => {
            "PRAGMA wal_autocheckpoint = 8000; PRAGMA cache_size = -8000; PRAGMA shrink_memory;"
        }
        WriteMode::Bulk => "PRAGMA wal_autocheckpoint = 96000; PRAGMA cache_size = -192000;",
    })?;
    Ok(())
}

/// Returns a hash of the definitions of all derived tables. If one changes, the tables are rebuilt automatically.
pub(crate) fn fingerprint() -> String {
    use sha2::{Digest as _, Sha256};
    let mut hash = Sha256::new_with_prefix(ROOMS);
    for (name, columns) in DERIVED {
        hash.update(name);
        hash.update(columns);
    }
    WITH_ROW_ID.iter().for_each(|name| hash.update(name));
    hash.update(SEARCH);
    hash.finalize().iter().take(8).map(|byte| format!("{byte:02x}")).collect()
}
