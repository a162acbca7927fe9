//! Recovery key, key backup and identity verification.
use anyhow::{Context, Result};
use matrix_sdk::{
    Client,
    encryption::{CrossSigningResetAuthType, backups::BackupState, recovery::RecoveryState},
    ruma::UserId,
};
use serde_json::{Value, json};

use crate::{print_message, timelines::wait};

/// Enables secret storage and a key backup, and waits until all keys are uploaded.
pub async fn enable_recovery(client: &Client) -> Result<Value> {
    let recovery = client.encryption().recovery();
    let key = recovery.enable().wait_for_backups_to_upload().await.context("enabling recovery")?;
    wait("recovery to be enabled", || async { (recovery.state() == RecoveryState::Enabled).then_some(()) })
        .await?;
    Ok(json!({ "key": key }))
}

/// Opens secret storage with a key or passphrase, and imports everything from it.
pub async fn recover(client: &Client, key: &str) -> Result<Value> {
    let encryption = client.encryption();
    encryption.recovery().recover(key).await.context("recovering")?;
    wait("the backup to be in use", || async {
        (encryption.backups().state() == BackupState::Enabled).then_some(())
    })
    .await?;
    state(client).await
}

/// Resets the identity, and tells the `page` on which that is confirmed.
pub async fn reset(client: &Client, cancel: bool) -> Result<Value> {
    let handle = client.encryption().recovery().reset_identity().await?.context("nothing to confirm")?;
    if let CrossSigningResetAuthType::OAuth(info) = handle.auth_type() {
        print_message(&json!({ "tell": "page", "url": info.approval_url }));
    }

    if cancel {
        handle.cancel().await;
    } else {
        handle.reset(None).await?;
    }
    state(client).await
}

/// Waits for the key backup first, as Element X does.
pub async fn sign_out(client: &Client) -> Result<Value> {
    let is_saved = client.encryption().backups().wait_for_steady_state().await.is_ok();
    // The SDK revokes OAuth tokens only over HTTPS.
    client.matrix_auth().logout().await?;
    Ok(json!(is_saved))
}

/// Returns the encryption status of this device.
pub async fn state(client: &Client) -> Result<Value> {
    let encryption = client.encryption();
    let device = encryption.get_own_device().await?;
    let signing = encryption.cross_signing_status().await;
    Ok(json!({
        "confirmed": device.is_some_and(|one| one.is_cross_signed_by_owner()),
        "identity": signing.is_some_and(|status| status.is_complete()),
        "recovery": format!("{:?}", encryption.recovery().state()),
        "backup": format!("{:?}", encryption.backups().state()),
    }))
}

/// Returns true if the user's identity was verified.
pub async fn is_verified(client: &Client, user: &UserId) -> Result<Value> {
    let identity = client.encryption().get_user_identity(user).await?;
    Ok(json!(identity.is_some_and(|one| one.is_verified())))
}
