//! The definitions of the derived tables.

/// The derived tables of the store itself with their definitions, in the order of creation.
pub(super) const DERIVED: &[(&str, &str)] = &[
    ("aggregates", "key TEXT PRIMARY KEY, seq INTEGER NOT NULL"),
    // Records of a cluster's log that conflicted with others and have no effect.
    ("voids", "seq INTEGER PRIMARY KEY"),
    (
        "import_marks",
        "aggregate TEXT NOT NULL, key TEXT NOT NULL, value TEXT NOT NULL, PRIMARY KEY (aggregate, key)",
    ),
    // The levels that the log has reached. Unlike the one in `meta`, they start over in a rebuild.
    ("feature_levels", "level INTEGER PRIMARY KEY"),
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
    ("redactions", "target TEXT PRIMARY KEY, pos INTEGER NOT NULL, room INTEGER NOT NULL DEFAULT 0"),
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
    // Purges of a room's oldest history. `done` is the last position that was examined. `ended`: where a permanent one ended.
    (
        "history_purges",
        "id TEXT PRIMARY KEY, room INTEGER NOT NULL, up_to INTEGER NOT NULL, until_ms INTEGER, \
         permanent INTEGER NOT NULL, done INTEGER NOT NULL, status INTEGER NOT NULL, ended INTEGER",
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
        "locked_identities",
        "user TEXT NOT NULL, key TEXT NOT NULL, exposed INTEGER NOT NULL, PRIMARY KEY (user, key)",
    ),
    (
        "access_keys",
        "hash TEXT PRIMARY KEY, user TEXT NOT NULL, kind TEXT NOT NULL, name TEXT NOT NULL, created_at INTEGER NOT NULL",
    ),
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
    // Deleted backups that still have their keys.
    (
        "backups_aside",
        "user TEXT NOT NULL, version INTEGER NOT NULL, time INTEGER NOT NULL, identity TEXT NOT NULL, storage_key TEXT, \
         PRIMARY KEY (user, version)",
    ),
    // `id` is a hash of the other columns, so that each session need not repeat them.
    (
        "backup_rooms",
        "user TEXT NOT NULL, version INTEGER NOT NULL, room TEXT NOT NULL, id BLOB NOT NULL, PRIMARY KEY (user, version, room)",
    ),
    (
        "backup_copies",
        "id BLOB NOT NULL, session TEXT NOT NULL, data TEXT NOT NULL, PRIMARY KEY (id, session)",
    ),
    // A session without the position of its fact has a copy.
    ("backup_sessions", "id BLOB NOT NULL, session TEXT NOT NULL, pos INTEGER, PRIMARY KEY (id, session)"),
    ("officer_keys", "user TEXT PRIMARY KEY, key TEXT NOT NULL"),
    ("sealed_keys", "user TEXT PRIMARY KEY, sealed TEXT NOT NULL, created_at INTEGER NOT NULL"),
    // The latest recovery request of each user.
    (
        "recovery_requests",
        "user TEXT PRIMARY KEY, request TEXT NOT NULL, created_at INTEGER NOT NULL, open INTEGER NOT NULL",
    ),
    // Delayed events. The outcome of those that have ended is kept for some time, and with an `error` the event too.
    (
        "delayed_events",
        "id TEXT PRIMARY KEY, user TEXT NOT NULL, device TEXT NOT NULL, txn TEXT, event TEXT NOT NULL, \
         scheduled_at INTEGER NOT NULL, due INTEGER NOT NULL, restarted INTEGER NOT NULL, ended_at INTEGER, \
         sent INTEGER NOT NULL, pos INTEGER NOT NULL, error TEXT",
    ),
    ("dehydrated_devices", "user TEXT PRIMARY KEY, device TEXT NOT NULL, data TEXT NOT NULL"),
    (
        "to_device",
        "user TEXT NOT NULL, device TEXT NOT NULL, pos INTEGER NOT NULL, sub INTEGER NOT NULL, sender TEXT NOT NULL, \
         kind TEXT NOT NULL, content TEXT NOT NULL, PRIMARY KEY (user, device, pos, sub)",
    ),
    // Devices that have lost messages to the limits of their inbox.
    ("overflowed_inboxes", "user TEXT NOT NULL, device TEXT NOT NULL, PRIMARY KEY (user, device)"),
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
    // What each person has issued, owns or is named in. The columns are those of `Holding`.
    (
        "holdings",
        "user TEXT NOT NULL, kind TEXT NOT NULL, id TEXT NOT NULL, since INTEGER NOT NULL, until INTEGER NOT NULL, \
         needed INTEGER NOT NULL, orphaned INTEGER NOT NULL, stopped INTEGER NOT NULL, PRIMARY KEY (user, kind, id)",
    ),
    // --- personal data
    // The facts about each person. `erasable`: an erasure would remove something.
    (
        "person_facts",
        "user TEXT NOT NULL, category INTEGER NOT NULL, pos INTEGER NOT NULL, room INTEGER, \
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
    // Erased events for which devices have not received a redaction yet.
    (
        "unannounced_erasures",
        "room INTEGER NOT NULL, pos INTEGER NOT NULL, user TEXT NOT NULL, PRIMARY KEY (room, pos, user)",
    ),
    // --- hooks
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
        "meeting TEXT NOT NULL, invitee TEXT NOT NULL, sequence INTEGER NOT NULL, failure TEXT, day TEXT, \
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
    // --- legal holds and classes
    (
        "compliance_roles",
        "user TEXT PRIMARY KEY, records_manager INTEGER NOT NULL, privacy_officer INTEGER NOT NULL, \
         auditor INTEGER NOT NULL, reviewer INTEGER NOT NULL, operator INTEGER NOT NULL",
    ),
    // Those who were guests when they were invited or joined.
    ("room_guests", "room INTEGER NOT NULL, user TEXT NOT NULL, PRIMARY KEY (room, user)"),
    (
        "holds",
        "id TEXT PRIMARY KEY, pos INTEGER NOT NULL, hold TEXT NOT NULL, from_ms INTEGER NOT NULL, \
         until_ms INTEGER NOT NULL, placed_by TEXT, placed_at INTEGER NOT NULL, released INTEGER NOT NULL, \
         released_at INTEGER, rooms INTEGER NOT NULL",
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
    // One row: the last record that extended what holds and classes protect.
    ("protection", "id INTEGER PRIMARY KEY, seq INTEGER NOT NULL"),
    // One row: the sealed archive.
    (
        "archive",
        "id INTEGER PRIMARY KEY, user TEXT NOT NULL, manifest TEXT NOT NULL, grace_ms INTEGER NOT NULL, \
         language TEXT NOT NULL, notice TEXT NOT NULL",
    ),
    // One row: the account that reads in supervised rooms.
    ("supervisor", "id INTEGER PRIMARY KEY, user TEXT NOT NULL, notice TEXT NOT NULL"),
    ("classes", "id TEXT PRIMARY KEY, class TEXT NOT NULL, destroy_from INTEGER NOT NULL"),
    // One row: what the lifetimes of classes have destroyed recently.
    (
        "disposal",
        "id INTEGER PRIMARY KEY, since INTEGER NOT NULL, destroyed INTEGER NOT NULL, stopped_of INTEGER, \
         confirmed_until INTEGER NOT NULL",
    ),
];

/// See [`Schema::with_row_id`](crate::Schema::with_row_id).
pub(super) const WITH_ROW_ID: &[&str] = &[
    "account_data",
    "audit",
    "backup_copies",
    "backups",
    "dehydrated_devices",
    "delayed_events",
    "device_keys",
    "filters",
    "holds",
    "meetings",
    "profiles",
    "reports",
    "search_pending",
    "server_keys",
    "to_device",
];

/// See [`Schema::personal`](crate::Schema::personal).
pub(super) const PERSONAL: &[&str] = &[
    "profiles",
    "access_keys",
    "backups_aside",
    "locked_identities",
    "pushers",
    "threepids",
    "cross_signing",
    "delayed_events",
    "factors",
    "filters",
    "openid_tokens",
    "account_data",
    "account_data_totals",
    "compliance_roles",
    "invitation_mails",
    "queued_invites",
];
