//! Accounts and profiles. This module applies all facts of accounts, and passes some of them on.

use alphorn_model::{
    RawJson, Seq,
    fact::{AccountFact, FollowUp},
};

use super::{
    Write, account_data, delayed_events, devices, filters, follow_ups, groups, invitations, keys, members,
    pushers, raw, receipts, recovery, user_directory,
};
use crate::{Reader, Result, markers::Kind, query_cache::QueryKey};

/// Selects accounts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AccountKind {
    /// All accounts, except the short-lived ones that are confined to a room.
    Any,
    /// Administrators of the server.
    Administrator,
    /// Locked or suspended accounts.
    Restricted,
    /// Deactivated accounts.
    Deactivated,
    /// Guests.
    Guest,
    /// People who have not chosen a password yet.
    WithoutPassword,
}

impl AccountKind {
    /// Returns true if an account is of this kind.
    #[must_use]
    pub const fn matches(self, account: &Account) -> bool {
        match self {
            Self::Any => account.confined_to.is_none(),
            Self::Administrator => account.admin,
            Self::Restricted => account.locked || account.suspended,
            Self::Deactivated => account.deactivated && account.confined_to.is_none(),
            Self::Guest => account.guest,
            Self::WithoutPassword => {
                account.password_hash.is_none()
                    && !account.has_directory_password
                    && !account.guest
                    && !account.deactivated
                    && account.appservice.is_none()
            }
        }
    }

    /// The table with its index, and the condition.
    const fn source(self) -> &'static str {
        match self {
            Self::Any => "accounts INDEXED BY accounts_unconfined WHERE confined_to IS NULL",
            Self::Administrator => "accounts INDEXED BY accounts_admin WHERE admin = 1",
            Self::Restricted => "accounts INDEXED BY accounts_kept_out WHERE (locked = 1 OR suspended = 1)",
            Self::Deactivated => {
                "accounts INDEXED BY accounts_deactivated WHERE deactivated = 1 AND confined_to IS NULL"
            }
            Self::Guest => "accounts INDEXED BY accounts_guests WHERE guest = 1",
            Self::WithoutPassword => {
                "accounts INDEXED BY accounts_without_password WHERE password_hash IS NULL AND guest = 0 \
                 AND deactivated = 0 AND appservice IS NULL AND directory_password = 0"
            }
        }
    }
}

/// An account.
#[derive(Debug, Clone)]
pub struct Account {
    /// The user id.
    pub user: String,
    /// The Argon2id hash of the password in PHC format; `None` without a password.
    pub password_hash: Option<String>,
    /// Whether an LDAP directory checks the password.
    pub has_directory_password: bool,
    /// Whether the user administers the server.
    pub admin: bool,
    /// Whether it is a guest account.
    pub guest: bool,
    /// The only room in which the account can take part.
    pub confined_to: Option<String>,
    /// Whether it is deactivated.
    pub deactivated: bool,
    /// Whether it is locked.
    pub locked: bool,
    /// Whether it is suspended.
    pub suspended: bool,
    /// Whether the user requested erasure.
    pub erased: bool,
    /// The application service that owns the account.
    pub appservice: Option<String>,
    /// The time of creation, in milliseconds since the Unix epoch.
    pub created_at: u64,
}

const COLUMNS: &str = "user, password_hash, admin, guest, deactivated, locked, suspended, erased, appservice, created_at, directory_password, confined_to";

fn row(row: &rusqlite::Row<'_>) -> rusqlite::Result<Account> {
    Ok(Account {
        user: row.get(0)?,
        password_hash: row.get(1)?,
        admin: row.get(2)?,
        guest: row.get(3)?,
        confined_to: row.get(11)?,
        deactivated: row.get(4)?,
        locked: row.get(5)?,
        suspended: row.get(6)?,
        erased: row.get(7)?,
        appservice: row.get(8)?,
        created_at: row.get(9)?,
        has_directory_password: row.get(10)?,
    })
}

impl Account {
    /// Returns true if the server or an administrator has seen the current password.
    #[must_use]
    pub fn is_password_seen(&self) -> bool {
        self.has_directory_password
            || self
                .password_hash
                .as_ref()
                .is_some_and(|hash| !hash.starts_with(super::exposure::PRIVATE_PREFIX))
    }
}

impl Reader<'_> {
    /// Returns an account by its user id.
    pub fn account(&self, user: &str) -> Result<Option<Account>> {
        self.one(&format!("SELECT {COLUMNS} FROM accounts WHERE user = ?1"), [user], row)
    }

    /// Returns at most `limit` accounts after `user`, in alphabetical order, without confined ones.
    pub fn accounts_after(&self, user: &str, limit: usize) -> Result<Vec<Account>> {
        self.accounts_of_kind(AccountKind::Any, user, limit)
    }

    /// Returns at most `limit` accounts of a kind after `user`, in alphabetical order.
    pub fn accounts_of_kind(&self, kind: AccountKind, user: &str, limit: usize) -> Result<Vec<Account>> {
        self.all(
            &format!("SELECT {COLUMNS} FROM {} AND user > ?1 ORDER BY user LIMIT ?2", kind.source()),
            (user, limit),
            row,
        )
    }

    /// Returns at most `limit` accounts whose id starts with `prefix`, after `user` in alphabetical order.
    pub fn accounts_with_prefix(&self, prefix: &str, user: &str, limit: usize) -> Result<Vec<Account>> {
        self.all(
            &format!(
                "SELECT {COLUMNS} FROM accounts WHERE user >= ?1 AND user < ?2 AND user > ?3 ORDER BY user LIMIT ?4"
            ),
            (prefix, format!("{prefix}\u{10FFFF}"), user, limit),
            row,
        )
    }

    /// Returns true if the server has an administrator other than `user` who can sign in.
    pub fn has_other_admin(&self, user: &str) -> Result<bool> {
        self.one(
            "SELECT 1 FROM accounts INDEXED BY accounts_admin WHERE admin = 1 AND deactivated = 0 AND locked = 0 \
             AND user != ?1 LIMIT 1",
            [user],
            |_| Ok(()),
        )
        .map(|found| found.is_some())
    }

    /// Returns true if the server has an administrator who can sign in.
    pub fn has_admin(&self) -> Result<bool> {
        self.one("SELECT 1 FROM accounts WHERE admin = 1 AND deactivated = 0 LIMIT 1", [], |_| Ok(()))
            .map(|found| found.is_some())
    }

    /// Returns an administrator who can sign in.
    pub fn administrator(&self) -> Result<Option<String>> {
        self.one(
            "SELECT user FROM accounts INDEXED BY accounts_admin WHERE admin = 1 AND deactivated = 0 AND locked = 0 \
             ORDER BY user LIMIT 1",
            [],
            |row| row.get(0),
        )
    }

    /// Returns at most `limit` administrators who can sign in.
    pub fn administrators(&self, limit: usize) -> Result<Vec<String>> {
        self.all(
            "SELECT user FROM accounts INDEXED BY accounts_admin WHERE admin = 1 AND deactivated = 0 AND locked = 0 \
             ORDER BY user LIMIT ?1",
            [limit],
            |row| row.get(0),
        )
    }

    /// Returns true if any user requested erasure.
    pub fn has_erased(&self) -> Result<bool> {
        let query = || {
            self.one("SELECT 1 FROM accounts INDEXED BY accounts_erased WHERE erased = 1 LIMIT 1", [], |_| {
                Ok(())
            })
        };
        Ok(self.cached_one(QueryKey::new("erased", 0, "", ""), Kind::Accounts.of_server(), query)?.is_some())
    }

    /// Returns a profile field.
    pub fn profile_field(&self, user: &str, key: &str) -> Result<Option<RawJson>> {
        self.one("SELECT value FROM profiles WHERE user = ?1 AND key = ?2", (user, key), |row| row.get(0))?
            .map(raw)
            .transpose()
    }

    /// Returns a profile field as the last import has set it.
    pub fn imported_field(&self, user: &str, key: &str) -> Result<Option<String>> {
        self.one("SELECT value FROM imported_fields WHERE user = ?1 AND key = ?2", (user, key), |row| {
            row.get(0)
        })
    }

    /// Returns true if no account and no profile has changed after a record. It can also return false without a change.
    pub fn are_people_unchanged(&self, after: Seq) -> Result<bool> {
        Ok(self.is_unchanged(Kind::Accounts.of_server(), after)?
            && self.is_unchanged(Kind::Profiles.of_server(), after)?)
    }

    /// Returns all profile fields.
    pub fn profile(&self, user: &str) -> Result<Vec<(String, RawJson)>> {
        let rows =
            self.all("SELECT key, value FROM profiles WHERE user = ?1 ORDER BY key", [user], |row| {
                Ok((row.get::<_, String>(0)?, row.get::<_, String>(1)?))
            })?;
        rows.into_iter().map(|(key, value)| Ok((key, raw(value)?))).collect()
    }

    /// Returns the third-party identifiers of an account as `(medium, address, validated_at, added_at)`.
    pub fn threepids(&self, user: &str) -> Result<Vec<(String, String, u64, u64)>> {
        self.all(
            "SELECT medium, address, validated_at, added_at FROM threepids WHERE user = ?1 ORDER BY medium, address",
            [user],
            |row| Ok((row.get(0)?, row.get(1)?, row.get(2)?, row.get(3)?)),
        )
    }

    /// Returns the owner of a third-party identifier.
    pub fn threepid_owner(&self, medium: &str, address: &str) -> Result<Option<String>> {
        self.one("SELECT user FROM threepids WHERE medium = ?1 AND address = ?2", (medium, address), |row| {
            row.get(0)
        })
    }
}

pub(super) fn apply(write: &Write<'_>, fact: &AccountFact) -> Result<()> {
    super::remote_people::note_change(write, fact)?;
    match fact {
        AccountFact::Registered { password_hash, admin, guest, appservice } => {
            write.run(
                "INSERT INTO accounts (user, password_hash, admin, guest, appservice, created_at) \
                 VALUES (?1, ?2, ?3, ?4, ?5, ?6) ON CONFLICT DO NOTHING",
                (write.subject, password_hash, admin, guest, appservice, write.time),
            )?;
            user_directory::refresh(write)?;
        }
        AccountFact::PasswordChanged { password_hash } => {
            super::exposure::note_hash(write, password_hash.as_deref())?;
            write.run(
                "UPDATE accounts SET password_hash = ?2 WHERE user = ?1",
                (write.subject, password_hash),
            )?;
            // The code of an open invitation could otherwise be used to set another password.
            invitations::end(write)?;
        }
        AccountFact::GuestUpgraded { password_hash } => {
            write.run(
                "UPDATE accounts SET guest = 0, password_hash = ?2 WHERE user = ?1",
                (write.subject, password_hash),
            )?;
            invitations::end(write)?;
            user_directory::refresh(write)?;
        }
        AccountFact::Deactivated { erase } => deactivate(write, *erase)?,
        AccountFact::Reactivated { password_hash } => {
            super::bindings::set_orphaned(write, false)?;
            write.run(
                "UPDATE accounts SET deactivated = 0, erased = 0, password_hash = ?2 WHERE user = ?1",
                (write.subject, password_hash),
            )?;
            invitations::end(write)?;
            user_directory::refresh(write)?;
        }
        AccountFact::AdminChanged { admin } => flag(write, "admin", *admin)?,
        AccountFact::LockChanged { locked } => {
            flag(write, "locked", *locked)?;
            if *locked {
                invitations::end(write)?;
            }
        }
        AccountFact::SuspensionChanged { suspended } => flag(write, "suspended", *suspended)?,
        AccountFact::ProfileChanged { key, value } => change_profile(write, key, value.as_deref())?,
        AccountFact::FollowedUp { what, up_to } => follow_ups::complete(write, *what, *up_to)?,
        AccountFact::ThreepidChanged { medium, address, validated_at } => {
            set_threepid(write, medium, address, *validated_at)?;
        }
        AccountFact::InvitationSet { code_hash, expires_at, log_out } => {
            invitations::set(write, code_hash, *expires_at, *log_out)?;
        }
        AccountFact::InvitationEnded {} => invitations::end(write)?,
        AccountFact::RoomForgotten { room } => members::forget(write, room.as_str())?,
        other => apply_account_part(write, other)?,
    }
    Ok(())
}

/// Applies facts about devices, account data, pushers and other data of an account.
fn apply_account_part(write: &Write<'_>, fact: &AccountFact) -> Result<()> {
    match fact {
        AccountFact::Confined { room, until } => {
            let sql = "UPDATE accounts SET confined_to = ?2, confined_until = ?3 WHERE user = ?1";
            write.run(sql, (write.subject, room.as_str(), until)).map(drop)
        }
        AccountFact::AccountDataSet { room, kind, content } => {
            account_data::set(write, room.as_deref().map(|room| room.as_str()), kind, content)
        }
        AccountFact::FieldImported { key, value } => write
            .run("INSERT OR REPLACE INTO imported_fields VALUES (?1, ?2, ?3)", (write.subject, key, value))
            .map(drop),
        AccountFact::FilterStored { filter, definition } => filters::store(write, filter, definition),
        AccountFact::ReceiptMoved { room, kind, thread, event, ts } => {
            receipts::set(write, room, kind, thread.as_deref(), event, *ts)
        }
        AccountFact::PusherSet { app_id, pushkey, pusher, device } => {
            pushers::set(write, app_id, pushkey, pusher, device)
        }
        AccountFact::AccessKeyAdded { hash, kind, name } => super::access_keys::add(write, hash, *kind, name),
        AccountFact::AccessKeyRemoved { hash } => super::access_keys::remove(write, hash),
        AccountFact::PusherRemoved { app_id, pushkey } => pushers::remove(write, app_id, pushkey),
        AccountFact::OpenIdIssued { token_hash, expires_at, device } => {
            devices::issue_openid(write, token_hash, *expires_at, device.as_deref())
        }
        AccountFact::BindingChanged { medium, address, id_server, bound } => {
            super::bindings::set(write, id_server, medium, address, *bound)
        }
        AccountFact::InviteQueued { id, room, claim } => super::queued_invites::add(write, id, room, claim),
        AccountFact::InviteDequeued { id } => super::queued_invites::remove(write, id),
        AccountFact::PeekChanged { device, room, peeking } => {
            super::peeks::set(write, device, room.as_str(), *peeking)
        }
        other => devices::apply(write, other),
    }
}

fn flag(write: &Write<'_>, column: &str, value: bool) -> Result<()> {
    write.run(&format!("UPDATE accounts SET {column} = ?2 WHERE user = ?1"), (write.subject, value))?;
    Ok(())
}

fn change_profile(write: &Write<'_>, key: &str, value: Option<&serde_json::value::RawValue>) -> Result<()> {
    set_profile(write, key, value)?;
    if key == "displayname" {
        user_directory::refresh(write)?;
    }
    if key == "displayname" || key == "avatar_url" {
        follow_ups::add(write, FollowUp::ShowProfile)?;
    }
    Ok(())
}

fn set_profile(write: &Write<'_>, key: &str, value: Option<&serde_json::value::RawValue>) -> Result<()> {
    match value {
        Some(value) => write
            .run("INSERT OR REPLACE INTO profiles VALUES (?1, ?2, ?3)", (write.subject, key, value.get()))?,
        None => write.run("DELETE FROM profiles WHERE user = ?1 AND key = ?2", (write.subject, key))?,
    };
    Ok(())
}

fn set_threepid(write: &Write<'_>, medium: &str, address: &str, validated_at: Option<u64>) -> Result<()> {
    match validated_at {
        Some(at) => write.run(
            "INSERT OR REPLACE INTO threepids VALUES (?1, ?2, ?3, ?4, ?5)",
            (medium, address, write.subject, at, write.time),
        )?,
        None => write.run(
            "DELETE FROM threepids WHERE medium = ?1 AND address = ?2 AND user = ?3",
            (medium, address, write.subject),
        )?,
    };
    Ok(())
}

/// Deactivates an account, and deletes its credentials and everything that others can see of it.
fn deactivate(write: &Write<'_>, erase: bool) -> Result<()> {
    delete_data(write, erase)?;
    follow_ups::add(write, FollowUp::LeaveRooms)
}

/// Deletes the data of an account from the tables. The account's records keep it until it is erased.
pub(super) fn delete_data(write: &Write<'_>, erase: bool) -> Result<()> {
    write.run(
        "UPDATE accounts SET deactivated = 1, password_hash = NULL, admin = 0, erased = ?2 WHERE user = ?1",
        (write.subject, erase),
    )?;
    for device in write.reader().devices(write.subject)? {
        devices::apply(write, &AccountFact::DeviceDeleted { device: device.device })?;
    }
    delayed_events::remove_contents(write, None)?;
    for table in crate::schema::all().flat_map(|schema| schema.personal) {
        write.run(&format!("DELETE FROM {table} WHERE user = ?1"), [write.subject])?;
    }
    invitations::end(write)?;
    write.run("DELETE FROM imported_fields WHERE user = ?1 AND ?2", (write.subject, erase))?;
    keys::delete_user(write)?;
    super::bindings::set_orphaned(write, true)?;
    recovery::delete_user(write)?;
    groups::remove_user(write)?;
    super::provisioning::remove_user(write)?;
    user_directory::refresh(write)
}
