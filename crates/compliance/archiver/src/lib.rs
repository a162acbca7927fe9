//! Layer 4: the archiver, which receives room keys as a device of the archive's account, seals them and forgets them
//! (`docs/records/how-the-archive-works.md`). It runs on another machine than the server, and has no access to engine or store.
//!
//! Each round has this order, so that a kill at any moment loses no key:
//!
//! 1. The archiver fetches to-device messages, and decrypts them in memory.
//! 2. The server stores the sealed keys, and those of the key bundles that the messages name.
//! 3. The archiver saves its Olm state, which can no longer decrypt these messages.
//! 4. The next request lets the server delete them.
//!
//! With [`Rules`], it also reads supervised rooms, as a device of another account (`docs/records/set-up-supervision.md`).

mod bundles;
mod device;
mod files;
mod room_key;
mod server;
mod supervision;

use std::{path::PathBuf, sync::Arc, time::Duration};

use alphorn_archive_keys::{
    ArchiverKey, KeyError, KeyOrigin, Manifest, RoomKey, SealedKey,
    protocol::{Fetch, Message, Request, Response, WAIT_MS_MAX},
    vodozemac::Curve25519PublicKey,
};
use alphorn_egress::{Egress, EgressError};
use alphorn_model::{Clock, TimestampMs};
use zeroize::Zeroizing;

use bundles::{Importer, Offer};
use device::Device;
pub use room_key::{Recipient, parse_olm_content, parse_room_key};
pub use supervision::{Rules, RulesFile};

/// The timeout that [`Settings::egress`] needs.
pub const TIMEOUT: Duration = Duration::from_millis(2 * WAIT_MS_MAX);

/// The pause after a failure.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// The pause between rounds when no messages are waiting, so that keys are stored in batches.
const ROUND_INTERVAL: Duration = Duration::from_millis(100);

/// Sealed keys in one request. The server accepts 64 KiB, and a sender can make an entry about 4 KiB long.
const KEYS_PER_REQUEST: usize = 12;

/// What the archiver needs.
pub struct Settings {
    /// The URL of the server, without trailing slash.
    pub server_url: String,
    /// The manifest from the ceremony. The archiver never takes the archive's key from the server.
    pub manifest: Manifest,
    /// The archiver's key from the ceremony.
    pub key: ArchiverKey,
    /// The folder for the Olm state. No other process may use it.
    pub folder: PathBuf,
    /// Who reviews supervised rooms, and what. Without it, the archiver reads nothing.
    pub supervision: Option<Rules>,
    /// The client for requests.
    pub egress: Egress,
    /// The clock.
    pub clock: Arc<dyn Clock>,
}

/// Why a round failed.
#[derive(Debug, thiserror::Error)]
enum ArchiverError {
    #[error("cannot use the state folder: {0}")]
    Files(#[from] std::io::Error),
    #[error("cannot reach the server: {0}")]
    Connection(#[from] EgressError),
    #[error("{0}")]
    Server(String),
    #[error(transparent)]
    Key(#[from] KeyError),
}

/// The account to which a device belongs.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    /// Its room keys are sealed and forgotten.
    Archive,
    /// Its room keys are used to read.
    Supervisor,
}

/// Runs the archiver until the future is dropped.
pub async fn run(settings: Settings) {
    tokio::join!(Box::pin(run_archive(&settings)), Box::pin(run_supervision(&settings)));
}

async fn run_archive(settings: &Settings) {
    let mut last_error = String::new();
    loop {
        // After a failure, the state in memory may have decrypted keys that the server lacks. The state on the disk
        // decrypts them again.
        let Err(error) = Box::pin(receive_keys(settings, &mut last_error)).await;
        if let Some(error) = new_error(&error, &mut last_error) {
            tracing::warn!(%error, "could not archive keys, retrying");
        }
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
}

async fn run_supervision(settings: &Settings) {
    let Some(rules) = &settings.supervision else { return };
    let mut last_error = String::new();
    loop {
        let Err(error) = Box::pin(supervision::supervise(settings, rules, &mut last_error)).await;
        if let Some(error) = new_error(&error, &mut last_error) {
            tracing::warn!(%error, "could not read supervised rooms, retrying");
        }
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
}

/// Returns the text of an error, unless it is that of the previous attempt.
fn new_error(error: &ArchiverError, last_error: &mut String) -> Option<String> {
    let text = error.to_string();
    (std::mem::replace(last_error, text.clone()) != text).then_some(text)
}

async fn receive_keys(
    settings: &Settings,
    last_error: &mut String,
) -> Result<std::convert::Infallible, ArchiverError> {
    let mut device = Device::open(&settings.folder, Role::Archive)?;
    let recipient = enrol(settings, &device, None).await?;
    // This is not saved. After a restore of the server, it would delete messages that were never read.
    let mut processed_up_to = 0;
    let (mut published_at, mut importer) = (None, Importer::default());
    loop {
        // The first round does not wait, so that a new device soon has keys.
        let wait_ms = if published_at.is_some() { WAIT_MS_MAX } else { 0 };
        let fetch = Some(Fetch { processed_up_to, wait_ms });
        let response = exchange(settings, &device, Request { fetch, ..Request::default() }).await?;
        let (mut keys, mut offers, now) = (Vec::new(), Vec::new(), settings.clock.now_ms());
        for message in &response.messages {
            let Some((sender_key, plaintext)) = decrypt(&mut device, &recipient, message)? else { continue };
            match parse_room_key(&plaintext, &message.sender, sender_key, &recipient, now) {
                Some((key, origin)) => {
                    keys.push(SealedKey::seal(&settings.manifest, &settings.key, &key, origin)?);
                }
                None => offers.extend(Offer::parse(&plaintext, &message.sender, sender_key, &recipient, now)),
            }
        }
        store_keys(settings, &device, &keys).await?;
        for offer in &offers {
            Box::pin(importer.import(settings, &device, offer)).await?;
        }
        device.save_sessions()?;
        processed_up_to = response.up_to;
        last_error.clear();
        // Waiting messages may need keys that new ones would replace.
        if !response.has_more {
            renew_keys(settings, &mut device, &recipient, response.one_time_keys, &mut published_at).await?;
            tokio::time::sleep(ROUND_INTERVAL).await;
        }
    }
}

/// Creates the device on the server, unless it exists. A server that could choose the `account` of a device that reads would
/// make it a device of the archive, to which clients send the keys of sealed rooms.
async fn enrol(
    settings: &Settings,
    device: &Device,
    account: Option<&str>,
) -> Result<Recipient, ArchiverError> {
    // The server may not know yet that the key was replaced, or it was restored from an older backup.
    let is_replacement = device.role() == Role::Archive && !settings.manifest.earlier_keys.is_empty();
    let first = Request { manifest: is_replacement.then(|| settings.manifest.clone()), ..Request::default() };
    let Response { user_id, has_device, .. } = server::send(settings, device, first).await?;
    if let Some(account) = account.filter(|account| *account != user_id) {
        return Err(ArchiverError::Server(format!("the supervisor of the server is not {account}")));
    }
    if !has_device {
        let identity = Some(match device.role() {
            Role::Archive => device.identity(&settings.key, &user_id),
            Role::Supervisor => device.identity(&settings.key.of_supervisor(), &user_id),
        });
        exchange(settings, device, Request { identity, ..Request::default() }).await?;
    }
    tracing::info!(user = user_id, device = device.id(), "connected to the server");
    Ok(device.recipient(user_id))
}

async fn exchange(settings: &Settings, device: &Device, request: Request) -> Result<Response, ArchiverError> {
    let response = server::send(settings, device, request).await?;
    if !response.has_device {
        return Err(ArchiverError::Server("the server does not know this device".to_owned()));
    }
    Ok(response)
}

async fn store_keys(settings: &Settings, device: &Device, keys: &[SealedKey]) -> Result<(), ArchiverError> {
    for keys in keys.chunks(KEYS_PER_REQUEST) {
        exchange(settings, device, Request { keys: keys.to_vec(), ..Request::default() }).await?;
    }
    Ok(())
}

/// The identity key of the device that sent an Olm message, and the decrypted event.
type Decrypted = (Curve25519PublicKey, Zeroizing<Vec<u8>>);

/// Anybody can send messages, so one that cannot be decrypted is no error.
fn decrypt(
    device: &mut Device,
    recipient: &Recipient,
    message: &Message,
) -> Result<Option<Decrypted>, ArchiverError> {
    let Some((sender_key, olm)) = parse_olm_content(&message.content, recipient) else { return Ok(None) };
    let Some(plaintext) = device.decrypt(&message.sender, sender_key, &olm)? else {
        tracing::debug!(sender = message.sender, "could not decrypt a message");
        return Ok(None);
    };
    Ok(Some((sender_key, plaintext)))
}

/// Returns the room key in a message. Anybody can send messages, so one without a valid key is no error.
fn decrypt_key(
    settings: &Settings,
    device: &mut Device,
    recipient: &Recipient,
    message: &Message,
) -> Result<Option<(RoomKey, KeyOrigin)>, ArchiverError> {
    let Some((sender_key, plaintext)) = decrypt(device, recipient, message)? else { return Ok(None) };
    Ok(parse_room_key(&plaintext, &message.sender, sender_key, recipient, settings.clock.now_ms()))
}

/// Publishes one-time keys and the fallback key when that is due, and forgets the previous fallback key.
async fn renew_keys(
    settings: &Settings,
    device: &mut Device,
    recipient: &Recipient,
    keys_left: u32,
    published_at: &mut Option<TimestampMs>,
) -> Result<(), ArchiverError> {
    let now = settings.clock.now_ms();
    device.forget_old_fallback_key(now)?;
    let Some(upload) = device.prepare_upload(&recipient.user_id, keys_left, *published_at, now)? else {
        return Ok(());
    };
    exchange(settings, device, Request { upload: Some(upload), ..Request::default() }).await?;
    *published_at = Some(now);
    Ok(device.confirm_upload(now)?)
}
