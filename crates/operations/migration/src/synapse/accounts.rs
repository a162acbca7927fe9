//! Reads the accounts of Synapse.

use std::collections::{BTreeMap, BTreeSet};

use alphorn_engine::token_hash;
use alphorn_model::{OwnedRoomId, OwnedUserId, RawJson, TimestampMs, UserId};
use serde_json::{Map, Value, json};

use super::{
    config::{Authentication, SynapseConfig},
    database::{Database, Parameter, Row},
    push_rules,
};
use crate::queries::Queries as _;
use crate::{
    Report, Result, Target,
    account::{Account, Contents, DeviceMessage, Item, Receipt, Token},
};

/// The latest messages that are imported for one device. This server keeps no more of one sender.
const INBOX_MAX: usize = 10_000;

/// Collects the items of one account.
struct AccountReader<'a> {
    database: &'a Database,
    user: &'a UserId,
    report: &'a mut Report,
    items: Vec<Item>,
}

/// Reads the account of a row of the table `users`.
pub(super) async fn read(
    database: &Database,
    config: &SynapseConfig,
    target: &mut Target<'_>,
    user_id: OwnedUserId,
    row: &Row,
) -> Result<Account> {
    let now = target.engine.now_ms();
    let mut reader =
        AccountReader { database, user: &user_id, report: &mut target.report, items: Vec::new() };
    // Identities remain, so that somebody who has left does not get a new account from the provider.
    reader.identities(config).await?;
    if row.is_set("deactivated") {
        let erased = !reader.rows("erased_users WHERE user_id = $1").await?.is_empty();
        reader.items.push(Item::Deactivated { erased });
    } else {
        reader.access(config, row, now).await?;
        reader.profile().await?;
        let devices = reader.devices().await?;
        if config.authentication != Authentication::Delegated {
            reader.tokens(&devices, now).await?;
            reader.pushers(&devices).await?;
        }
        reader.keys().await?;
        reader.account_data().await?;
    }
    let items = reader.items;
    let created_at = row.time("creation_ts").unwrap_or(0).saturating_mul(1_000);
    let (guest, appservice) = (row.is_set("is_guest"), row.optional("appservice_id"));
    Ok(Account { user_id, created_at, guest, appservice, items })
}

impl AccountReader<'_> {
    /// Returns the rows of a table with a condition, in which `$1` is the user.
    async fn rows(&self, from: &str) -> Result<Vec<Row>> {
        self.database.rows(&format!("SELECT * FROM {from}"), &[self.user.as_str().into()]).await
    }

    /// Adds an item for each row.
    async fn add(&mut self, from: &str, item: impl Fn(&Row) -> Option<Item>) -> Result<()> {
        for row in self.rows(from).await? {
            match item(&row) {
                Some(item) => self.items.push(item),
                None => {
                    let table = from.split(' ').next().unwrap_or_default();
                    self.report.note("Not imported: invalid rows", format!("{table} of {}", self.user));
                }
            }
        }
        Ok(())
    }

    async fn access(&mut self, config: &SynapseConfig, row: &Row, now: TimestampMs) -> Result<()> {
        if let Some(hash) = row.optional("password_hash").filter(|hash| !hash.is_empty()) {
            if config.authentication == Authentication::Passwords {
                self.items.push(Item::Password { hash, pepper: config.pepper.clone() });
            } else {
                self.report.note("Not imported: passwords that Synapse no longer accepts", self.user);
            }
        }
        let is_over = |row: &Row| row.time("expiration_ts_ms").is_some_and(|end| end <= now);
        let has_expired = config.expires_accounts
            && self.rows("account_validity WHERE user_id = $1").await?.iter().any(is_over);
        if has_expired {
            self.report.note("Expired accounts, which are locked here", self.user);
        }
        if row.is_set("shadow_banned") {
            self.report.note("Shadow-banned accounts, which are suspended here", self.user);
        }
        if row.flag("approved") == Some(false) {
            self.report.note("Accounts that wait for approval, which are locked here", self.user);
        }
        let flags = [
            (row.is_set("admin"), Item::Admin {}),
            (has_expired || row.is_set("locked") || row.flag("approved") == Some(false), Item::Locked {}),
            (row.is_set("suspended") || row.is_set("shadow_banned"), Item::Suspended {}),
        ];
        self.items.extend(flags.into_iter().filter_map(|(is_set, item)| is_set.then_some(item)));
        Ok(())
    }

    async fn identities(&mut self, config: &SynapseConfig) -> Result<()> {
        for row in self.rows("user_external_ids WHERE user_id = $1").await? {
            let provider = row.text("auth_provider");
            match config.issuers.get(&provider) {
                Some(issuer) => {
                    self.items
                        .push(Item::Identity { issuer: issuer.clone(), subject: row.text("external_id") });
                }
                None => self.report.note(
                    "Not imported: external identities that are not the subject at an OpenID provider",
                    format!("{} at {provider}", self.user),
                ),
            }
        }
        Ok(())
    }

    async fn profile(&mut self) -> Result<()> {
        let sql = "SELECT * FROM profiles WHERE user_id = $1";
        for row in self.database.rows(sql, &[self.user.localpart().into()]).await? {
            let mut fields = row.value("fields").as_object().cloned().unwrap_or_default();
            for key in ["displayname", "avatar_url"] {
                fields.extend(row.optional(key).map(|value| (key.to_owned(), value.into())));
            }
            for (key, value) in fields {
                self.items.push(Item::Profile { key, value: RawJson::of(&value)? });
            }
        }
        self.add("user_threepids WHERE user_id = $1", |row| {
            let validated_at = row.time("validated_at").unwrap_or(0);
            Some(Item::Address {
                medium: row.optional("medium")?,
                address: row.optional("address")?,
                validated_at,
            })
        })
        .await
    }

    /// Adds the devices, and returns their ids.
    async fn devices(&mut self) -> Result<BTreeSet<String>> {
        let dehydrated = self.rows("dehydrated_devices WHERE user_id = $1").await?.pop();
        let dehydrated_id = dehydrated.as_ref().map(|row| row.text("device_id"));
        if let Some((device, data)) =
            dehydrated_id.clone().zip(dehydrated.and_then(|row| row.json("device_data")))
        {
            self.items.push(Item::DehydratedDevice { device, data });
        }
        let mut devices = BTreeSet::new();
        for row in self.rows("devices WHERE user_id = $1").await? {
            let device = row.text("device_id");
            // Hidden devices reserve the names of cross-signing keys.
            if !row.is_set("hidden") && Some(&device) != dehydrated_id.as_ref() {
                devices.insert(device.clone());
                self.items.push(Item::Device { device, name: row.optional("display_name") });
            }
        }
        Ok(devices)
    }

    async fn tokens(&mut self, devices: &BTreeSet<String>, now: TimestampMs) -> Result<()> {
        let access = self.rows("access_tokens WHERE user_id = $1 ORDER BY id").await?;
        let refresh = self.rows("refresh_tokens WHERE user_id = $1 ORDER BY id").await?;
        let ids = |row: &Row| row.integer("refresh_token_id").filter(|_| row.is_set("used"));
        let mut used: BTreeSet<i64> = access.iter().filter_map(ids).collect();
        used.extend(refresh.iter().filter_map(|row| row.integer("next_token_id").and(row.integer("id"))));
        // A refresh token is valid until it expires, or the tokens for which it was exchanged are used.
        let is_valid = |row: &&Row| {
            let has_expired = |column| row.time(column).is_some_and(|end| end <= now);
            !has_expired("expiry_ts")
                && !has_expired("ultimate_session_expiry_ts")
                && row.integer("next_token_id").is_none_or(|next| !used.contains(&next))
        };
        let hash = |row: &Row| token_hash(&row.text("token"));
        let by_column = |column: &str| -> BTreeMap<i64, &Row> {
            refresh.iter().filter(is_valid).filter_map(|row| Some((row.integer(column)?, row))).collect()
        };
        let (mut unpaired, predecessors) = (by_column("id"), by_column("next_token_id"));
        let mut tokens = Vec::new();
        for row in &access {
            let device = row.text("device_id");
            // With such a token an administrator acts as somebody else. Here it would be the administrator's own.
            if row.optional("puppets_user_id").is_some() || !devices.contains(&device) {
                self.report.note("Not imported: access tokens without a device", self.user);
                continue;
            }
            let id = row.integer("refresh_token_id");
            tokens.push(Token {
                device,
                access_hash: hash(row),
                expires_at: row.time("valid_until_ms"),
                refresh_hash: id.and_then(|id| unpaired.remove(&id)).map(hash),
                replaces_refresh: id.and_then(|id| predecessors.get(&id).copied()).map(hash),
            });
        }
        for row in unpaired.into_values().filter(|row| devices.contains(&row.text("device_id"))) {
            tokens.push(Token {
                device: row.text("device_id"),
                // No token has this hash.
                access_hash: format!("none {}", hash(row)),
                expires_at: Some(0),
                refresh_hash: Some(hash(row)),
                replaces_refresh: None,
            });
        }
        tokens.retain(|token| token.refresh_hash.is_some() || token.expires_at.is_none_or(|end| end > now));
        self.items.extend(tokens.into_iter().map(Item::Token));
        Ok(())
    }

    async fn keys(&mut self) -> Result<()> {
        let id = |row: &Row| format!("{}:{}", row.text("algorithm"), row.text("key_id"));
        self.add("e2e_device_keys_json WHERE user_id = $1", |row| {
            Some(Item::DeviceKeys { device: row.text("device_id"), keys: row.json("key_json")? })
        })
        .await?;
        // Clients forget their oldest keys first, so these must be claimed first.
        self.add("e2e_one_time_keys_json WHERE user_id = $1 ORDER BY ts_added_ms, key_id", |row| {
            Some(Item::OneTimeKey { device: row.text("device_id"), id: id(row), key: row.json("key_json")? })
        })
        .await?;
        self.add("e2e_fallback_keys_json WHERE user_id = $1", |row| {
            let (device, used) = (row.text("device_id"), row.is_set("used"));
            Some(Item::FallbackKey { device, id: id(row), key: row.json("key_json")?, used })
        })
        .await?;
        let latest = "e2e_cross_signing_keys k WHERE user_id = $1 AND stream_id = (SELECT max(stream_id) \
                      FROM e2e_cross_signing_keys WHERE user_id = $1 AND keytype = k.keytype)";
        self.add(latest, |row| {
            Some(Item::CrossSigningKey { usage: row.text("keytype"), key: row.json("keydata")? })
        })
        .await?;
        self.add("e2e_cross_signing_signatures WHERE user_id = $1", |row| {
            Some(Item::Signature {
                user: row.id("target_user_id")?,
                key: row.text("target_device_id"),
                signing_key: row.text("key_id"),
                signature: row.text("signature"),
            })
        })
        .await?;
        self.add("e2e_room_keys_versions WHERE user_id = $1 AND deleted = 0", |row| {
            let version = row.integer("version")?.try_into().ok()?;
            Some(Item::Backup {
                version,
                algorithm: row.text("algorithm"),
                auth_data: row.json("auth_data")?,
            })
        })
        .await
    }

    async fn account_data(&mut self) -> Result<()> {
        let item = |row: &Row| {
            let room = row.optional("room_id").map(OwnedRoomId::try_from).transpose().ok()?;
            Some(Item::AccountData {
                room,
                kind: row.text("account_data_type"),
                content: row.json("content")?,
            })
        };
        // Synapse derives these two types from tables of their own.
        self.add("account_data WHERE user_id = $1 AND account_data_type <> 'm.push_rules'", item).await?;
        self.add("room_account_data WHERE user_id = $1 AND account_data_type <> 'm.tag'", item).await?;
        let mut tags: BTreeMap<OwnedRoomId, Map<String, Value>> = BTreeMap::new();
        for row in self.rows("room_tags WHERE user_id = $1 ORDER BY tag").await? {
            if let Some(room) = row.id("room_id") {
                tags.entry(room).or_default().insert(row.text("tag"), row.value("content"));
            }
        }
        for (room, tags) in tags {
            let content = RawJson::of(&json!({ "tags": tags }))?;
            self.items.push(Item::AccountData { room: Some(room), kind: "m.tag".to_owned(), content });
        }
        let rules = self.rows("push_rules WHERE user_name = $1 ORDER BY priority DESC, id").await?;
        let switches = self.rows("push_rules_enable WHERE user_name = $1").await?;
        if !rules.is_empty() || !switches.is_empty() {
            let content = RawJson::of(&push_rules::convert(self.user, &rules, &switches)?)?;
            self.items.push(Item::AccountData { room: None, kind: "m.push_rules".to_owned(), content });
        }
        // Clients remember the ids of their filters.
        self.add("user_filters WHERE full_user_id = $1", |row| {
            Some(Item::Filter {
                id: row.integer("filter_id")?.to_string(),
                definition: row.json("filter_json")?,
            })
        })
        .await
    }

    async fn pushers(&mut self, devices: &BTreeSet<String>) -> Result<()> {
        for row in self.rows("pushers WHERE user_name = $1").await? {
            let device = row.text("device_id");
            if row.text("kind") != "http" || row.flag("enabled") == Some(false) || !devices.contains(&device)
            {
                self.report.note(
                    "Not imported: pushers that send e-mail, are disabled or have no device",
                    self.user,
                );
                continue;
            }
            let mut pusher = json!({ "data": row.value("data") });
            for key in [
                "pushkey",
                "app_id",
                "kind",
                "app_display_name",
                "device_display_name",
                "profile_tag",
                "lang",
            ] {
                pusher[key] = row.text(key).into();
            }
            let (app_id, pushkey) = (row.text("app_id"), row.text("pushkey"));
            self.items.push(Item::Pusher { app_id, pushkey, device, pusher: RawJson::of(&pusher)? });
        }
        Ok(())
    }
}

/// Imports the receipts, backed-up keys and waiting messages of a user.
pub(super) async fn import_contents(
    database: &Database,
    target: &mut Target<'_>,
    user: &OwnedUserId,
) -> Result<()> {
    let name = Parameter::Text(user.as_str());
    let receipt = |row: &Row| {
        let (kind, thread) = (row.text("receipt_type"), row.optional("thread_id"));
        let ts = row.value("data")["ts"].as_u64().unwrap_or(0);
        Some(Receipt { room: row.id("room_id")?, kind, thread, event: row.id("event_id")?, ts })
    };
    let sql = "SELECT * FROM receipts_linearized WHERE user_id = $1 AND receipt_type IN ('m.read', 'm.read.private')";
    let receipts = database.rows(sql, &[name]).await?.iter().filter_map(receipt).collect();
    let sql =
        "SELECT room_id FROM room_memberships WHERE user_id = $1 GROUP BY room_id HAVING min(forgotten) = 1";
    let forgotten = database.rows(sql, &[name]).await?.iter().filter_map(|row| row.id("room_id")).collect();
    target.put_receipts(user, receipts, forgotten).await?;
    for version in target.read(|reader| reader.backup_versions(user.as_str()))? {
        import_backup(database, target, user, version).await?;
    }
    for row in database.rows("SELECT device_id FROM devices WHERE user_id = $1", &[name]).await? {
        let device = row.text("device_id");
        let sql = format!(
            "SELECT message_json FROM device_inbox WHERE user_id = $1 AND device_id = $2 \
             ORDER BY stream_id DESC LIMIT {INBOX_MAX}"
        );
        let rows = database.rows(&sql, &[name, device.as_str().into()]).await?;
        if rows.len() == INBOX_MAX {
            let what = "Devices that get only the latest 10,000 of their waiting messages";
            target.report.note(what, format!("{device} of {user}"));
        }
        let message = |row: Row| serde_json::from_str::<DeviceMessage>(row.json("message_json")?.get()).ok();
        let messages = rows.into_iter().rev().filter_map(message).collect();
        target.put_contents(Contents::Inbox { user_id: user.clone(), device, messages }).await?;
    }
    Ok(())
}

async fn import_backup(
    database: &Database,
    target: &mut Target<'_>,
    user: &OwnedUserId,
    version: u64,
) -> Result<()> {
    let sql = "SELECT * FROM e2e_room_keys WHERE user_id = $1 AND version = $2 AND (room_id, session_id) > ($3, $4) \
               ORDER BY room_id, session_id LIMIT 500";
    let (mut room, mut session) = (String::new(), String::new());
    loop {
        let number = Parameter::Integer(version.try_into().unwrap_or(0));
        let parameters = [user.as_str().into(), number, room.as_str().into(), session.as_str().into()];
        let mut sessions = Vec::new();
        for row in database.rows(sql, &parameters).await? {
            (room, session) = (row.text("room_id"), row.text("session_id"));
            let data = json!({
                "first_message_index": row.integer("first_message_index").unwrap_or(0),
                "forwarded_count": row.integer("forwarded_count").unwrap_or(0),
                "is_verified": row.is_set("is_verified"),
                "session_data": row.value("session_data"),
            });
            sessions.push((room.clone(), session.clone(), RawJson::of(&data)?));
        }
        if sessions.is_empty() {
            return Ok(());
        }
        target.put_contents(Contents::BackupSessions { user_id: user.clone(), version, sessions }).await?;
    }
}
