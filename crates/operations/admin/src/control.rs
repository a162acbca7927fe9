//! Requests of the command line about accounts, groups, tokens, rooms and the audit log.

use alphorn_config::{Config, Passwords};
use alphorn_engine::{Admin, DeviceSignOut, Engine, NewAccount, NewGroupRooms};
use alphorn_host::control::users::{check_account, check_length, user_id};
use alphorn_host::control::{Operation, PAGE};
use alphorn_model::fact::{Actor, AdministrationFact};
use alphorn_model::{Aggregate, ErrorCode, Fact, OwnedRoomAliasId, OwnedRoomId, Refusal, TimestampMs};
use alphorn_store::{Account, Group, Membership, Reader, RegistrationToken, RoomRow};
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

/// A request to the server.
#[derive(Clone, Serialize, Deserialize)]
#[serde(tag = "operation", rename_all = "snake_case", deny_unknown_fields)]
pub enum ControlRequest {
    /// Creates an account.
    UserAdd {
        /// The username or user id.
        name: String,
        /// The password.
        password: String,
        /// Whether the account is an administrator.
        admin: bool,
    },
    /// Changes the password of an account.
    UserPasswd {
        /// The username or user id.
        name: String,
        /// The new password.
        password: String,
        /// Whether all devices are signed out.
        #[serde(default)]
        log_out: bool,
        /// Whether they are signed out even if encrypted history is lost.
        #[serde(default)]
        accept_history_loss: bool,
    },
    /// Deactivates an account.
    UserDeactivate {
        /// The username or user id.
        name: String,
    },
    /// Lists accounts.
    UserList {
        /// The last user id of the previous page.
        after: String,
    },
    /// Grants or revokes administrator rights.
    UserAdmin {
        /// The username or user id.
        name: String,
        /// Whether the account becomes an administrator.
        admin: bool,
    },
    /// Lists groups of people.
    GroupList {
        /// The last group of the previous page.
        after: String,
    },
    /// Adds people to a group, and removes others.
    GroupMembers {
        /// The name of the group.
        group: String,
        /// The usernames or user ids of new members.
        add: Vec<String>,
        /// The usernames or user ids of members to remove.
        remove: Vec<String>,
        /// Create the group if it does not exist.
        create: bool,
    },
    /// Creates a registration token.
    TokenAdd {
        /// The token; generated if `None`.
        token: Option<String>,
        /// The number of accounts that can be created with it; unlimited if `None`.
        uses: Option<u64>,
        /// The validity in milliseconds; it never expires if `None`.
        expires_in_ms: Option<u64>,
    },
    /// Lists registration tokens.
    TokenList {
        /// The last token of the previous page.
        after: String,
    },
    /// Deletes a registration token.
    TokenRemove {
        /// The token.
        token: String,
    },
    /// Verifies a part of the audit log.
    AuditVerify {
        /// The last verified entry.
        after: u64,
        /// Its hash, from the previous response.
        hash: Option<String>,
    },
    /// Returns the hash of an entry of the audit log.
    AuditHash {
        /// The entry.
        entry: u64,
    },
    /// Names the organisation.
    OrganisationName {
        /// Its name.
        name: String,
    },
    /// Lists rooms.
    RoomList {
        /// The last room of the previous page.
        after: i64,
    },
    /// Returns the details of a room.
    RoomShow {
        /// The room id or alias.
        room: String,
    },
    /// Resolves the state of a shared room again.
    RoomRepair {
        /// The room id.
        room: String,
    },
}

impl Operation for ControlRequest {
    fn handle<'a>(self, engine: &'a Engine, config: &'a Config) -> BoxFuture<'a, Result<Value, Refusal>> {
        async move {
            match self {
                Self::UserAdd { name, password, admin } => {
                    add_user(engine, &config.passwords, &name, password, admin).await
                }
                Self::UserPasswd { name, password, log_out, accept_history_loss } => {
                    let sign_out = match log_out {
                        true => DeviceSignOut::All { accept_history_loss },
                        false => DeviceSignOut::Keep,
                    };
                    change_password(engine, config, &name, password, sign_out).await
                }
                Self::UserDeactivate { name } => deactivate(engine, &name).await,
                Self::UserList { after } => list_users(engine, after).await,
                Self::UserAdmin { name, admin } => change_rights(engine, &name, admin).await,
                Self::GroupList { after } => list_groups(engine, after).await,
                Self::GroupMembers { group, add, remove, create } => {
                    change_group(engine, group, &add, &remove, create).await
                }
                Self::TokenAdd { token, uses, expires_in_ms } => {
                    add_token(engine, token, uses, expires_in_ms).await
                }
                Self::TokenList { after } => list_tokens(engine, after).await,
                Self::TokenRemove { token } => remove_token(engine, token).await,
                Self::OrganisationName { name } => name_organisation(engine, name).await,
                Self::AuditVerify { after, hash } => verify_audit(engine, after, hash).await,
                Self::AuditHash { entry } => audit_hash(engine, entry).await,
                Self::RoomList { after } => list_rooms(engine, after).await,
                Self::RoomShow { room } => show_room(engine, room).await,
                Self::RoomRepair { .. } => Err(Refusal::forbidden("start the server to repair a room")),
            }
        }
        .boxed()
    }
}

/// Returns the actions of an administrator who uses the command line.
fn admin_of(engine: &Engine) -> Admin {
    engine.admin(Actor::command_line())
}

/// Stores the organisation's name, which the web client shows.
async fn name_organisation(engine: &Engine, name: String) -> Result<Value, Refusal> {
    let changes: Map<String, Value> = [("organisation_name".to_owned(), name.into())].into_iter().collect();
    let admin = admin_of(engine);
    let mut action = admin.action("settings.change");
    action.details.clone_from(&changes);
    let decide = move |_: &Reader<'_>| {
        let changed = AdministrationFact::SettingsChanged { changes: changes.clone() };
        Ok((vec![Fact::Administration(changed)], ()))
    };
    admin.execute(Aggregate::Server, action, decide).await?;
    Ok(json!({}))
}

async fn add_user(
    engine: &Engine,
    passwords: &Passwords,
    name: &str,
    password: String,
    admin: bool,
) -> Result<Value, Refusal> {
    let user = check_account(engine.server_name(), passwords, name, &password)?;
    let account = NewAccount { password: Some(password), admin, ..NewAccount::default() };
    admin_of(engine).create_account(&user, account).await?;
    Ok(json!({ "user_id": user, "admin": admin }))
}

async fn change_password(
    engine: &Engine,
    config: &Config,
    name: &str,
    password: String,
    sign_out: DeviceSignOut,
) -> Result<Value, Refusal> {
    let user = user_id(engine.server_name(), name)?;
    check_length(&config.passwords, &password)?;
    let (settings, id) = (config.to_json(), user.to_string());
    let account = engine.read(move |reader| Ok(reader.account(&id)?)).await?;
    let is_of_directory = account.is_some_and(|account| account.has_directory_password && !account.admin);
    let obstacle = match is_of_directory && settings.pointer("/directory/ldap/urls/0").is_some() {
        true => Some("the directory checks the password of this account"),
        false => (settings["signin"]["passwords"] == "off").then_some("`signin.passwords` is off"),
    };
    if let Some(obstacle) = obstacle {
        return Err(Refusal::forbidden(format!(
            "{obstacle}, so a new one would not work: issue a one-time code on the person's page"
        )));
    }
    admin_of(engine).set_password(&user, password, sign_out).await?;
    Ok(json!({ "user_id": user }))
}

async fn deactivate(engine: &Engine, name: &str) -> Result<Value, Refusal> {
    let user = user_id(engine.server_name(), name)?;
    admin_of(engine).deactivate(&user, false).await?;
    Ok(json!({ "user_id": user }))
}

async fn change_rights(engine: &Engine, name: &str, admin: bool) -> Result<Value, Refusal> {
    let user = user_id(engine.server_name(), name)?;
    admin_of(engine).set_admin(&user, admin).await?;
    Ok(json!({ "user_id": user, "admin": admin }))
}

async fn list_users(engine: &Engine, after: String) -> Result<Value, Refusal> {
    let accounts = engine.read(move |reader| Ok(reader.accounts_after(&after, PAGE)?)).await?;
    let next = accounts.last().filter(|_| accounts.len() == PAGE).map(|account| account.user.clone());
    let users: Vec<_> = accounts.into_iter().map(account_json).collect();
    Ok(json!({ "users": users, "next": next }))
}

fn account_json(account: Account) -> Value {
    json!({
        "user_id": account.user, "admin": account.admin, "guest": account.guest,
        "deactivated": account.deactivated, "locked": account.locked, "suspended": account.suspended,
        "appservice": account.appservice, "created_at_ms": account.created_at,
    })
}

async fn list_groups(engine: &Engine, after: String) -> Result<Value, Refusal> {
    let groups = engine.read(move |reader| Ok(reader.groups_after("", &after, PAGE)?)).await?;
    let next = groups.last().filter(|_| groups.len() == PAGE).map(|group| group.id.clone());
    let groups: Vec<_> = groups.into_iter().map(group_json).collect();
    Ok(json!({ "groups": groups, "next": next }))
}

fn group_json(group: Group) -> Value {
    json!({ "group_id": group.id, "name": group.name, "members": group.members, "created_at_ms": group.created_at })
}

async fn change_group(
    engine: &Engine,
    name: String,
    add: &[String],
    remove: &[String],
    create: bool,
) -> Result<Value, Refusal> {
    let users = |names: &[String]| {
        let user = |name: &String| {
            alphorn_model::UserId::parse(name.as_str()).or_else(|_| user_id(engine.server_name(), name))
        };
        names.iter().map(user).collect::<Result<Vec<_>, _>>()
    };
    let (add, remove) = (users(add)?, users(remove)?);
    let wanted = name.clone();
    let found = engine.read(move |reader| Ok(reader.group_by_name(&wanted)?)).await?;
    let admin = admin_of(engine);
    let group = match found {
        Some(group) => group.id,
        None if !create => {
            let hint = "`alphorn group list` shows the groups, and `alphorn group add --create` creates one";
            return Err(Refusal::not_found(format!("unknown group {name}: {hint}")));
        }
        None => admin.create_group(&name, NewGroupRooms::None).await?,
    };
    admin.change_group_members(group.clone(), add, remove).await?;
    let group = engine.read(move |reader| Ok(reader.group(&group)?)).await?;
    Ok(group.map_or(Value::Null, group_json))
}

async fn add_token(
    engine: &Engine,
    token: Option<String>,
    uses: Option<u64>,
    expires_in_ms: Option<TimestampMs>,
) -> Result<Value, Refusal> {
    let expires_at = expires_in_ms.map(|ms| engine.now_ms().saturating_add(ms));
    let token = admin_of(engine).create_registration_token(token, uses, expires_at).await?;
    Ok(json!({ "token": token, "uses_allowed": uses, "used": 0, "expires_at_ms": expires_at }))
}

async fn list_tokens(engine: &Engine, after: String) -> Result<Value, Refusal> {
    let tokens = engine.read(move |reader| Ok(reader.registration_tokens_after(&after, PAGE)?)).await?;
    let next = tokens.last().filter(|_| tokens.len() == PAGE).map(|token| token.token.clone());
    let tokens: Vec<_> = tokens.into_iter().map(token_json).collect();
    Ok(json!({ "tokens": tokens, "next": next }))
}

fn token_json(token: RegistrationToken) -> Value {
    json!({
        "token": token.token, "uses_allowed": token.uses_allowed, "used": token.used,
        "expires_at_ms": token.expires_at,
    })
}

async fn remove_token(engine: &Engine, token: String) -> Result<Value, Refusal> {
    admin_of(engine).remove_registration_token(&token).await?;
    Ok(json!({ "token": token }))
}

async fn verify_audit(engine: &Engine, after: u64, hash: Option<String>) -> Result<Value, Refusal> {
    let check = engine.read(move |reader| Ok(reader.audit_check(after, hash, PAGE)?)).await?;
    Ok(json!({
        "up_to": check.up_to, "hash": check.hash, "last": check.last, "broken": check.broken,
        "complete": check.up_to == check.last,
    }))
}

async fn audit_hash(engine: &Engine, entry: u64) -> Result<Value, Refusal> {
    let hash = engine.read(move |reader| Ok(reader.audit_hash(entry)?)).await?;
    Ok(json!({ "entry": entry, "hash": hash }))
}

async fn list_rooms(engine: &Engine, after: i64) -> Result<Value, Refusal> {
    engine
        .read(move |reader| {
            let rows = reader.rooms_after(after, PAGE)?;
            let next = rows.last().filter(|_| rows.len() == PAGE).map(|row| row.nid);
            let rooms = rows.iter().map(|row| room_json(reader, row)).collect::<Result<Vec<_>, _>>()?;
            Ok(json!({ "rooms": rooms, "next": next }))
        })
        .await
}

async fn show_room(engine: &Engine, room: String) -> Result<Value, Refusal> {
    engine
        .read(move |reader| {
            let unknown = || Refusal::new(ErrorCode::NotFound, format!("unknown room {room}"));
            let id = match OwnedRoomAliasId::try_from(room.as_str()) {
                Ok(alias) => reader.alias(alias.as_str())?.ok_or_else(unknown)?.0,
                Err(_) => OwnedRoomId::try_from(room.as_str()).map_err(|_| unknown())?.to_string(),
            };
            let row = reader.room(&id)?.ok_or_else(unknown)?;
            let mut shown = room_json(reader, &row)?;
            let mut members = Map::new();
            for standing in [Membership::Join, Membership::Invite, Membership::Knock, Membership::Ban] {
                let users = reader.members_with_membership(row.nid, standing, PAGE)?;
                let users: Vec<_> = users.into_iter().map(|member| Value::String(member.user)).collect();
                members.insert(standing.as_str().to_owned(), users.into());
            }
            if let Value::Object(fields) = &mut shown {
                fields.insert("members".to_owned(), members.into());
                fields.insert("aliases".to_owned(), json!(reader.aliases_of(&id)?));
                for (field, kind, key) in [
                    ("topic", "m.room.topic", "topic"),
                    ("join_rule", "m.room.join_rules", "join_rule"),
                    ("history_visibility", "m.room.history_visibility", "history_visibility"),
                    ("encryption", "m.room.encryption", "algorithm"),
                ] {
                    fields.insert(field.to_owned(), state_text(reader, row.nid, kind, key)?);
                }
            }
            Ok(shown)
        })
        .await
}

fn room_json(reader: &Reader<'_>, row: &RoomRow) -> Result<Value, alphorn_store::StoreError> {
    Ok(json!({
        "room_id": row.room_id, "version": row.version, "joined": row.joined, "invited": row.invited,
        "public": row.public, "created_at_ms": row.created_at,
        "name": state_text(reader, row.nid, "m.room.name", "name")?,
        "canonical_alias": state_text(reader, row.nid, "m.room.canonical_alias", "alias")?,
    }))
}

/// Returns a string field of a state event's content.
fn state_text(
    reader: &Reader<'_>,
    room: i64,
    kind: &str,
    key: &str,
) -> Result<Value, alphorn_store::StoreError> {
    let Some(event) = reader.state_event(room, kind, "")? else { return Ok(Value::Null) };
    let event: Value = serde_json::from_str(event.pdu.get()).unwrap_or_default();
    let text = event.get("content").and_then(|content| content.get(key)).filter(|value| value.is_string());
    Ok(text.cloned().unwrap_or_default())
}
