//! The definitions of the derived tables.

/// All derived tables with their definitions, in the order of creation.
pub(crate) const DERIVED: &[(&str, &str)] = &[
    ("aggregates", "key TEXT PRIMARY KEY, seq INTEGER NOT NULL"),
    // Records of a cluster's log that conflicted with others and have no effect.
    ("voids", "seq INTEGER PRIMARY KEY"),
    (
        "import_marks",
        "aggregate TEXT NOT NULL, key TEXT NOT NULL, value TEXT NOT NULL, PRIMARY KEY (aggregate, key)",
    ),
    // --- rooms
    (
        "events",
        "event_id TEXT PRIMARY KEY, room INTEGER NOT NULL, pos INTEGER NOT NULL, placement INTEGER NOT NULL, \
         redacted INTEGER NOT NULL DEFAULT 0",
    ),
    (
        "timeline",
        "room INTEGER NOT NULL, pos INTEGER NOT NULL, event_id TEXT NOT NULL, state INTEGER NOT NULL, \
         time INTEGER NOT NULL, redacted INTEGER NOT NULL DEFAULT 0, origin_server_ts INTEGER NOT NULL, \
         PRIMARY KEY (room, pos)",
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
    // Events that are not in a timeline at the position of their fact. `past` is the position of a backfilled one.
    (
        "unlisted_events",
        "room INTEGER NOT NULL, pos INTEGER NOT NULL, state INTEGER NOT NULL, past INTEGER, PRIMARY KEY (room, pos)",
    ),
    (
        "held_events",
        "room INTEGER NOT NULL, event_id TEXT NOT NULL, server TEXT NOT NULL, time INTEGER NOT NULL, \
         PRIMARY KEY (room, event_id)",
    ),
    // Which accepted state events name an event as auth event.
    ("auth_edges", "auth TEXT NOT NULL, event_id TEXT NOT NULL, PRIMARY KEY (auth, event_id)"),
    // The state before events that did not follow the current state. Line -1: it is unknown; -2: not yet known.
    ("event_states", "pos INTEGER PRIMARY KEY, line INTEGER NOT NULL, step INTEGER NOT NULL"),
    (
        "state_lines",
        "line INTEGER PRIMARY KEY, parent INTEGER NOT NULL, parent_step INTEGER NOT NULL, tip INTEGER NOT NULL",
    ),
    (
        "line_changes",
        "line INTEGER NOT NULL, kind TEXT NOT NULL, state_key TEXT NOT NULL, step INTEGER NOT NULL, \
         event INTEGER NOT NULL, PRIMARY KEY (line, kind, state_key, step)",
    ),
    // The state of a join that is not complete. `name` is the display name of a joined member without an account here.
    (
        "staged_state",
        "room INTEGER NOT NULL, join_id TEXT NOT NULL, kind TEXT NOT NULL, state_key TEXT NOT NULL, \
         event INTEGER NOT NULL, membership TEXT, name TEXT, PRIMARY KEY (room, join_id, event)",
    ),
    // Rooms that this server joined through another one. `pos` is from the first join, `depth` from the last.
    (
        "entered_rooms",
        "room INTEGER PRIMARY KEY, pos INTEGER NOT NULL, depth INTEGER NOT NULL, missing TEXT NOT NULL",
    ),
    // Where a timeline lacks events. The positions in `(pos, edge]` are free; `next` is the hole that continues it.
    (
        "holes",
        "room INTEGER NOT NULL, pos INTEGER NOT NULL, edge INTEGER NOT NULL, next INTEGER, missing TEXT NOT NULL, \
         PRIMARY KEY (room, pos)",
    ),
    // Purges of a room's oldest history. `done` is the last position that was examined.
    (
        "history_purges",
        "id TEXT PRIMARY KEY, room INTEGER NOT NULL, up_to INTEGER NOT NULL, until_ms INTEGER, \
         permanent INTEGER NOT NULL, done INTEGER NOT NULL, status INTEGER NOT NULL",
    ),
    // The latest shutdown of each room.
    (
        "shutdowns",
        "room INTEGER PRIMARY KEY, pos INTEGER NOT NULL, new_room TEXT, block INTEGER NOT NULL, \
         purge INTEGER NOT NULL, active INTEGER NOT NULL",
    ),
    // Redactions that arrived before their target. With `server`, they apply only to the events of that server.
    (
        "pending_redactions",
        "room INTEGER NOT NULL, target TEXT NOT NULL, pos INTEGER NOT NULL, event_id TEXT NOT NULL, server TEXT, \
         PRIMARY KEY (room, target, pos)",
    ),
    // The periods in which a server had joined or invited members.
    (
        "room_servers",
        "room INTEGER NOT NULL, until INTEGER NOT NULL, membership INTEGER NOT NULL, server TEXT NOT NULL, \
         since INTEGER NOT NULL, members INTEGER NOT NULL, PRIMARY KEY (room, until, membership, server)",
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
         created_at INTEGER NOT NULL, \
         directory_password INTEGER NOT NULL DEFAULT 0, \
         confined_to TEXT, confined_until INTEGER",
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
        "granted_sessions",
        "user TEXT NOT NULL, device TEXT NOT NULL, session TEXT NOT NULL, generation INTEGER NOT NULL, \
         refreshed_at INTEGER NOT NULL, is_repeated INTEGER NOT NULL, earlier_repeats INTEGER NOT NULL, \
         PRIMARY KEY (user, device)",
    ),
    ("factors", "user TEXT NOT NULL, id TEXT NOT NULL, factor TEXT NOT NULL, PRIMARY KEY (user, id)"),
    (
        "used_codes",
        "user TEXT NOT NULL, hash TEXT NOT NULL, forget_at INTEGER NOT NULL, PRIMARY KEY (user, hash)",
    ),
    ("request_decisions", "key TEXT PRIMARY KEY, decision TEXT NOT NULL, expires_at INTEGER NOT NULL"),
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
         device TEXT NOT NULL, pos INTEGER NOT NULL, channel TEXT, delayed_after INTEGER, failing_since INTEGER, \
         failure TEXT, PRIMARY KEY (user, app_id, pushkey)",
    ),
    ("openid_tokens", "hash TEXT PRIMARY KEY, user TEXT NOT NULL, expires_at INTEGER NOT NULL, device TEXT"),
    (
        "threepids",
        "medium TEXT NOT NULL, address TEXT NOT NULL, user TEXT NOT NULL, validated_at INTEGER NOT NULL, \
         added_at INTEGER NOT NULL, PRIMARY KEY (medium, address)",
    ),
    // `orphaned`: the account was deactivated, and the identity server does not know yet.
    (
        "bindings",
        "user TEXT, id_server TEXT, medium TEXT, address TEXT, orphaned INTEGER NOT NULL, \
         PRIMARY KEY (user, id_server, medium, address)",
    ),
    // Invites by address that wait for the server of the inviter. `claim` is sealed.
    (
        "queued_invites",
        "user TEXT, id TEXT, room_id TEXT NOT NULL, claim TEXT NOT NULL, PRIMARY KEY (user, id)",
    ),
    (
        "peeks",
        "user TEXT, device TEXT, room_id TEXT, pos INTEGER NOT NULL, PRIMARY KEY (user, device, room_id)",
    ),
    ("self_destructs", "pos INTEGER PRIMARY KEY, due INTEGER NOT NULL"),
    (
        "identities",
        "issuer TEXT NOT NULL, subject TEXT NOT NULL, user TEXT NOT NULL, PRIMARY KEY (issuer, subject)",
    ),
    ("follow_ups", "user TEXT NOT NULL, what TEXT NOT NULL, pos INTEGER NOT NULL, PRIMARY KEY (user, what)"),
    ("people_words", "word TEXT NOT NULL, user TEXT NOT NULL, PRIMARY KEY (word, user)"),
    // The last change of each account that the directories of other sites need.
    ("people_changes", "user TEXT PRIMARY KEY, pos INTEGER NOT NULL"),
    ("site_directories", "server TEXT PRIMARY KEY, token TEXT NOT NULL, restarted INTEGER NOT NULL"),
    (
        "site_people",
        "user TEXT PRIMARY KEY, server TEXT NOT NULL, pos INTEGER NOT NULL, profile TEXT NOT NULL",
    ),
    // The words of remote users' names in each room. Room 0 is the directory of their site.
    ("remote_words", "room INTEGER, user TEXT, word TEXT, PRIMARY KEY (room, user, word)"),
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
    // What other servers may have to receive.
    (
        "outgoing",
        "pos INTEGER NOT NULL, lane INTEGER NOT NULL, time INTEGER NOT NULL, item TEXT NOT NULL, room INTEGER, \
         server TEXT, origin TEXT, slot TEXT, PRIMARY KEY (pos, lane)",
    ),
    ("device_streams", "user TEXT PRIMARY KEY, id INTEGER NOT NULL"),
    (
        "remote_device_lists",
        "user TEXT PRIMARY KEY, server TEXT NOT NULL, stream_id INTEGER NOT NULL, fetched_after INTEGER NOT NULL, \
         stale INTEGER NOT NULL, seq INTEGER NOT NULL, time INTEGER NOT NULL",
    ),
    (
        "received_messages",
        "server TEXT NOT NULL, id TEXT NOT NULL, time INTEGER NOT NULL, PRIMARY KEY (server, id)",
    ),
    // --- directory and media
    (
        "epochs",
        "epoch INTEGER PRIMARY KEY, seq INTEGER NOT NULL, site TEXT NOT NULL, records_lost INTEGER NOT NULL",
    ),
    ("resumed_epochs", "epoch INTEGER PRIMARY KEY"),
    ("own_keys", "number INTEGER PRIMARY KEY, key TEXT NOT NULL"),
    // The first record since which records must be authenticated.
    ("log_authentication", "seq INTEGER PRIMARY KEY"),
    // Hashes of revoked tokens. Other unknown tokens may be in lost records.
    ("ended_tokens", "hash TEXT PRIMARY KEY"),
    ("aliases", "alias TEXT PRIMARY KEY, room TEXT NOT NULL, creator TEXT NOT NULL"),
    // Removed application services remain, without `sealed`.
    (
        "appservices",
        "id TEXT PRIMARY KEY, sealed TEXT, file_node INTEGER, paused INTEGER NOT NULL, since INTEGER NOT NULL",
    ),
    ("appservice_rooms", "instance TEXT NOT NULL, room INTEGER NOT NULL, PRIMARY KEY (instance, room)"),
    (
        "server_keys",
        "server TEXT NOT NULL, id TEXT NOT NULL, key TEXT NOT NULL, valid_until INTEGER NOT NULL, \
         is_old INTEGER NOT NULL, document TEXT NOT NULL, is_from_notary INTEGER NOT NULL, \
         PRIMARY KEY (server, is_from_notary, id)",
    ),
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
    ("media_rooms", "id TEXT PRIMARY KEY, room TEXT NOT NULL"),
    // The number and size of each user's files.
    ("hidden_media_totals", "user TEXT PRIMARY KEY, bytes INTEGER NOT NULL"),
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
    // --- personal data
    // The facts about each person. `number` counts those of a category. `erasable`: an erasure would remove something.
    (
        "person_facts",
        "user TEXT NOT NULL, category INTEGER NOT NULL, pos INTEGER NOT NULL, number INTEGER NOT NULL, room INTEGER, \
         time INTEGER NOT NULL, erasable INTEGER NOT NULL, PRIMARY KEY (user, category, pos)",
    ),
    (
        "person_pending",
        "pos INTEGER NOT NULL, user TEXT NOT NULL, room_id TEXT, time INTEGER NOT NULL, PRIMARY KEY (pos, user)",
    ),
    (
        "erasures",
        "user TEXT PRIMARY KEY, pos INTEGER NOT NULL, requested_at INTEGER NOT NULL, due INTEGER, \
         deferred INTEGER NOT NULL, completed_at INTEGER",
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
    // `remote` marks people of other sites. `changed` is the position of the last change, in alerts from other sites.
    (
        "alert_recipients",
        "alert TEXT NOT NULL, user TEXT NOT NULL, pos INTEGER NOT NULL, handle TEXT NOT NULL, \
         stage INTEGER NOT NULL DEFAULT 0, choice INTEGER NOT NULL DEFAULT 0, tried INTEGER NOT NULL DEFAULT 1, \
         remote INTEGER NOT NULL, changed INTEGER, recipient TEXT NOT NULL, PRIMARY KEY (alert, user)",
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
         called_at INTEGER, refused TEXT NOT NULL",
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
        "hooks",
        "id TEXT PRIMARY KEY, room TEXT NOT NULL, kind TEXT NOT NULL, name TEXT NOT NULL, owner TEXT NOT NULL, \
         hook TEXT NOT NULL, saved INTEGER NOT NULL, created_at INTEGER NOT NULL, used_at INTEGER, error TEXT, \
         example TEXT, cursor INTEGER NOT NULL",
    ),
    (
        "hook_groups",
        "hook TEXT NOT NULL, key TEXT NOT NULL, pos INTEGER NOT NULL, event TEXT, digest TEXT NOT NULL, \
         PRIMARY KEY (hook, key)",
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
    // Entries of LDAP or SCIM. Names are in lower case. `password` is a sealed hash.
    (
        "directory_people",
        "user TEXT PRIMARY KEY, source TEXT NOT NULL, subject TEXT NOT NULL, name TEXT NOT NULL, external_id TEXT, \
         active INTEGER NOT NULL, gone INTEGER NOT NULL, holds_lock INTEGER NOT NULL, admin INTEGER NOT NULL DEFAULT 0, \
         created_at INTEGER NOT NULL, changed_at INTEGER NOT NULL, left_at INTEGER, password TEXT, password_at INTEGER, \
         entry TEXT NOT NULL, UNIQUE (source, subject)",
    ),
    (
        "directory_groups",
        "id TEXT PRIMARY KEY, source TEXT NOT NULL, external_id TEXT, admin INTEGER NOT NULL, entry TEXT NOT NULL",
    ),
    (
        "directory_assignments",
        "source TEXT, kind TEXT, name TEXT, assignment TEXT NOT NULL, PRIMARY KEY (source, kind, name)",
    ),
    (
        "directory_states",
        "source TEXT PRIMARY KEY, report TEXT DEFAULT '', reported_at INTEGER DEFAULT 0, \
         requested_at INTEGER DEFAULT 0, fingerprint TEXT DEFAULT '', confirmed_at INTEGER DEFAULT 0",
    ),
    ("scim_tokens", "hash TEXT PRIMARY KEY, id TEXT NOT NULL, name TEXT NOT NULL, created_at INTEGER"),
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
    (
        "meetings",
        "id TEXT PRIMARY KEY, room TEXT NOT NULL, expires_at INTEGER NOT NULL, meeting TEXT NOT NULL",
    ),
    (
        "meeting_mails",
        "meeting TEXT NOT NULL, invitee TEXT NOT NULL, sequence INTEGER NOT NULL, failure TEXT, \
         PRIMARY KEY (meeting, invitee)",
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
    // --- evidence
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
    // --- legal holds and classes
    (
        "compliance_roles",
        "user TEXT PRIMARY KEY, records_manager INTEGER NOT NULL, privacy_officer INTEGER NOT NULL, \
         auditor INTEGER NOT NULL, reviewer INTEGER NOT NULL, operator INTEGER NOT NULL",
    ),
    (
        "change_proposals",
        "subject TEXT PRIMARY KEY, id TEXT NOT NULL, change TEXT NOT NULL, user TEXT NOT NULL, time INTEGER NOT NULL",
    ),
    // Those who were guests when they were invited or joined.
    ("room_guests", "room INTEGER NOT NULL, user TEXT NOT NULL, PRIMARY KEY (room, user)"),
    ("content_rules", "id TEXT PRIMARY KEY, rule TEXT NOT NULL"),
    (
        "content_checks",
        "pos INTEGER PRIMARY KEY, user TEXT NOT NULL, id TEXT NOT NULL, time INTEGER NOT NULL, rule_name TEXT, \
         report TEXT NOT NULL, reason TEXT NOT NULL",
    ),
    (
        "holds",
        "id TEXT PRIMARY KEY, pos INTEGER NOT NULL, hold TEXT NOT NULL, from_ms INTEGER NOT NULL, \
         until_ms INTEGER NOT NULL, placed_by TEXT, placed_at INTEGER NOT NULL, released INTEGER NOT NULL, \
         released_at INTEGER, rooms INTEGER NOT NULL",
    ),
    (
        "cases",
        "id TEXT PRIMARY KEY, pos INTEGER NOT NULL, requester TEXT NOT NULL, expires_at INTEGER NOT NULL, \
         state TEXT NOT NULL, request TEXT NOT NULL, decisions TEXT NOT NULL",
    ),
    // What the holds in force cover.
    ("held_people", "user TEXT NOT NULL, hold TEXT NOT NULL, PRIMARY KEY (user, hold)"),
    ("held_rooms", "room INTEGER NOT NULL, hold TEXT NOT NULL, PRIMARY KEY (room, hold)"),
    // Events that expired under a hold. Their records still contain the original.
    (
        "kept_events",
        "room INTEGER NOT NULL, pos INTEGER NOT NULL, earliest INTEGER NOT NULL, latest INTEGER NOT NULL, \
         PRIMARY KEY (room, pos)",
    ),
    // Rooms whose kept events after `pos` must be examined, because a hold was released.
    ("released_rooms", "room INTEGER PRIMARY KEY, pos INTEGER NOT NULL"),
    // The files of redacted and kept events, as `server/id`.
    ("former_media_uses", "pos INTEGER NOT NULL, media TEXT NOT NULL, PRIMARY KEY (pos, media)"),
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
    // One row: the last record that extended what holds and classes protect.
    ("protection", "id INTEGER PRIMARY KEY, seq INTEGER NOT NULL"),
    // One row: the sealed archive.
    (
        "archive",
        "id INTEGER PRIMARY KEY, user TEXT NOT NULL, manifest TEXT NOT NULL, grace_ms INTEGER NOT NULL, \
         language TEXT NOT NULL, notice TEXT NOT NULL",
    ),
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
    // One row each: the account that reads in supervised rooms, and how far it has read.
    ("supervisor", "id INTEGER PRIMARY KEY, user TEXT NOT NULL, notice TEXT NOT NULL"),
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
    ("classes", "id TEXT PRIMARY KEY, class TEXT NOT NULL, destroy_from INTEGER NOT NULL"),
    // One row: what the lifetimes of classes have destroyed recently.
    (
        "disposal",
        "id INTEGER PRIMARY KEY, since INTEGER NOT NULL, destroyed INTEGER NOT NULL, stopped_of INTEGER, \
         confirmed_until INTEGER NOT NULL",
    ),
];

/// Tables with a row id, in which the primary key is a separate index. In other tables, SQLite reads the complete rows that
/// it compares while it searches for a key. Large contents of one user would therefore delay others.
pub(super) const WITH_ROW_ID: &[&str] = &[
    "account_data",
    "alerts",
    "approval_decisions",
    "approval_documents",
    "approval_versions",
    "approvals",
    "audit",
    "backup_sessions",
    "backups",
    "cases",
    "dehydrated_devices",
    "delayed_events",
    "device_keys",
    "filters",
    "holds",
    "meetings",
    "profiles",
    "reports",
    "review_excerpts",
    "review_items",
    "search_pending",
    "server_keys",
    "to_device",
];
