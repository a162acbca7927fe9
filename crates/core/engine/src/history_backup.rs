//! Whether encrypted history survives the loss of all devices. The server has no keys: it only knows whether a key backup
//! exists, and whether the secret that opens it is stored for a recovery key, a password, a passkey or
//! recovery officers.

use alphorn_model::{ErrorCode, Refusal};
use alphorn_store::Reader;
use serde_json::{Map, Value};

use crate::{ReadError, key_backups, recovery::can_officers_open_backup};

/// What happens to the devices of an account whose password changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum DeviceSignOut {
    /// They stay signed in.
    #[default]
    Keep,
    /// All are signed out.
    All {
        /// Whether the person may lose encrypted history.
        accept_history_loss: bool,
    },
}

/// The means by which new devices of an account can read its encrypted history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HistoryBackup {
    /// The number of signed-in devices.
    pub devices: usize,
    /// The number of devices with encryption keys, which may have history.
    pub encrypting_devices: usize,
    /// Whether the account has a recovery key. Specification: Client-Server API, "Secret storage".
    pub recovery_key: bool,
    /// The version of the current key backup.
    pub key_backup_version: Option<u64>,
    /// The number of keys in the backup.
    pub key_backup_keys: u64,
    /// Whether the recovery key opens the key backup.
    pub recovery_key_opens_backup: bool,
    /// Whether two recovery officers together can open the key backup.
    pub officers_open_backup: bool,
    /// Whether the web client has stored the keys under a password. That may be an earlier one.
    pub password_lock: bool,
    /// The number of passkeys under which it has stored them.
    pub passkey_locks: usize,
}

impl HistoryBackup {
    /// Returns true if signing out all devices would lose the encrypted history of somebody who has forgotten their
    /// password. Passkeys do not count, because a lock outlasts its passkey.
    #[must_use]
    pub const fn lost_by_sign_out(&self) -> bool {
        let can_open = self.recovery_key_opens_backup || self.officers_open_backup;
        self.encrypting_devices > 0 && !(can_open && self.key_backup_version.is_some())
    }

    /// The refusal for a request that would lose history without consent.
    #[must_use]
    pub fn refusal(&self) -> Refusal {
        let message = "signing out all devices would lose this person's encrypted history: there is no key backup with a \
             recovery key. Keep the devices signed in, or accept the loss with 'accept_history_loss'";
        Refusal::new(ErrorCode::HistoryLoss, message).with("devices", self.devices)
    }
}

/// Finds the means by which new devices of an account can read its encrypted history.
///
/// # Errors
/// If the store fails.
pub fn history_backup(reader: &Reader<'_>, user: &str) -> Result<HistoryBackup, ReadError> {
    let account_data = |kind: &str| key_backups::account_data(reader, user, kind);
    let devices = reader.devices(user)?;
    let mut encrypting_devices = 0;
    for device in &devices {
        encrypting_devices += usize::from(reader.device_keys(user, &device.device)?.is_some());
    }
    let (mut recovery_key, mut recovery_key_opens_backup) = (false, false);
    if let Some(key) = key_backups::default_key(reader, user)? {
        // Nobody has written down a key that the web client made unasked.
        let description = account_data(&format!("m.secret_storage.key.{key}"))?;
        recovery_key = description.get("algorithm").is_some() && description["io.alphorn.automatic"] != true;
        let secret = account_data("m.megolm_backup.v1")?;
        let encrypted = secret.get("encrypted").and_then(|encrypted| encrypted.get(&key));
        recovery_key_opens_backup = recovery_key && encrypted.is_some_and(Value::is_object);
    }
    let backup = reader.backup(user, None)?;
    let officers_open_backup = match &backup {
        Some(backup) => can_officers_open_backup(reader, user, backup.version)?,
        None => false,
    };
    let identity = reader.cross_signing_key(user, "master")?;
    let identity: Value = identity.and_then(|key| serde_json::from_str(key.get()).ok()).unwrap_or_default();
    let master_key = identity.get("keys").and_then(Value::as_object).and_then(|keys| keys.values().next());
    // The locks of an earlier identity open nothing.
    let locks = |data_type: &str| -> Result<usize, ReadError> {
        let locks = account_data(data_type)?;
        let current = locks.get("encrypted").filter(|_| locks.get("master_key") == master_key);
        Ok(current.and_then(Value::as_object).map_or(0, Map::len))
    };
    Ok(HistoryBackup {
        password_lock: locks("io.alphorn.keyring.password")? > 0,
        passkey_locks: locks("io.alphorn.keyring.passkeys")?,
        devices: devices.len(),
        encrypting_devices,
        recovery_key,
        key_backup_version: backup.as_ref().map(|backup| backup.version),
        key_backup_keys: backup.map_or(0, |backup| backup.count),
        recovery_key_opens_backup,
        officers_open_backup,
    })
}
