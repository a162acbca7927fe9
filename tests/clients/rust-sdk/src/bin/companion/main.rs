//! A test user with matrix-rust-sdk and its UI crate, on which Element X is built. Tests use it as a second
//! client next to the web client.
//!
//! Standard input contains one JSON object per line, `{"id": 1, "do": "say", …}` (see [`commands::Command`]).
//! Standard output contains the results, `{"id": 1, "ok": …}` or `{"id": 1, "error": "…"}`, and notifications
//! such as `{"tell": "ready"}`, `pictures`, `code`, `scanned`, `verified` and `ended`.
#![recursion_limit = "512"]
mod commands;
mod items;
mod keys;
mod oauth;
mod send;
mod timelines;
mod verification;

use std::sync::Arc;

use anyhow::{Context, Result};
use clap::Parser;
use matrix_sdk::{
    Client, Room, ThreadingSupport,
    authentication::oauth::qrcode::{Msc4108IntentData, QrCodeData, QrCodeIntentData},
    encryption::{BackupDownloadStrategy, EncryptionSettings},
    ruma::events::room::member::StrippedRoomMemberEvent,
    sliding_sync::VersionBuilder,
};
use matrix_sdk_base::crypto::{CollectStrategy, DecryptionSettings, TrustRequirement};
use matrix_sdk_ui::sync_service::SyncService;
use serde_json::{Value, json};
use tokio::sync::mpsc;

use crate::{commands::TestUser, timelines::Timelines, verification::ActiveVerification};

#[derive(Debug, Parser)]
struct Options {
    /// Base URL of the server.
    #[arg(long)]
    url: String,
    #[arg(long)]
    user: String,
    #[arg(long)]
    password: String,
    /// Use the settings of Element X, and sign in on the server's pages.
    #[arg(long)]
    app: bool,
    /// Sign in with this QR code, in Base64, at the server that it names.
    #[arg(long)]
    scan: Option<String>,
    /// Exchange keys only with devices that their owners have verified.
    #[arg(long)]
    strict: bool,
    /// Use classic sync. With sliding sync, the SDK answers verification requests in a room only with its
    /// next sync for encryption, half a minute later.
    #[arg(long)]
    classic: bool,
    /// Stop sliding sync while joining. If a sync reports the join before its own response does, the SDK
    /// refuses the room's history when the inviter shares it afterwards.
    #[arg(long)]
    pause_to_join: bool,
}

/// Prints a message on standard output.
fn print_message(line: &Value) {
    println!("{line}");
}

async fn client(options: &Options, store: &std::path::Path) -> Result<Client> {
    let code = options.scan.as_deref().map(QrCodeData::from_base64).transpose()?;
    let builder = match code.as_ref().map(QrCodeData::intent_data) {
        Some(QrCodeIntentData::Msc4108 { data: Msc4108IntentData::Reciprocate { server_name }, .. }) => {
            Client::builder().server_name_or_homeserver_url(server_name)
        }
        _ => Client::builder().homeserver_url(&options.url),
    };

    let mut builder = builder
        .handle_refresh_tokens()
        .sliding_sync_version_builder(VersionBuilder::DiscoverNative)
        .sqlite_store(store, None)
        .with_encryption_settings(EncryptionSettings {
            auto_enable_cross_signing: true,
            backup_download_strategy: BackupDownloadStrategy::AfterDecryptionFailure,
            auto_enable_backups: options.app,
        })
        .with_enable_share_history_on_invite(true)
        .with_threading_support(ThreadingSupport::Enabled { with_subscriptions: false });
    if options.app {
        builder = builder.with_room_key_recipient_strategy(CollectStrategy::ErrorOnVerifiedUserProblem);
    }
    if options.strict {
        let sender_device_trust_requirement = TrustRequirement::CrossSignedOrLegacy;
        builder = builder
            .with_room_key_recipient_strategy(CollectStrategy::IdentityBasedStrategy)
            .with_decryption_settings(DecryptionSettings { sender_device_trust_requirement });
    }
    let client = builder.build().await?;
    if let Some(code) = &code {
        oauth::scan(&client, code).await?;
    } else if options.app {
        oauth::sign_in_on_pages(&client).await?;
    } else {
        let login = client.matrix_auth().login_username(&options.user, &options.password);
        login.initial_device_display_name("Companion").send().await.context("signing in")?;
    }
    client.encryption().wait_for_e2ee_initialization_tasks().await;
    Ok(client)
}

async fn sliding(client: &Client) -> Result<Arc<SyncService>> {
    Ok(Arc::new(SyncService::builder(client.clone()).with_offline_mode().build().await?))
}

/// Accepts all invites. `paused` is stopped meanwhile.
fn join_all(client: &Client, paused: Option<Arc<SyncService>>) {
    client.add_event_handler(|event: StrippedRoomMemberEvent, room: Room, client: Client| async move {
        if client.user_id().is_some_and(|me| event.state_key == me) {
            tokio::spawn(join(room, paused));
        }
    });
}

async fn join(room: Room, paused: Option<Arc<SyncService>>) {
    if let Some(sync) = &paused {
        sync.stop().await;
    }
    if let Err(error) = room.join().await {
        print_message(&json!({ "tell": "not joined", "why": error.to_string() }));
    }
    if let Some(sync) = &paused {
        sync.start().await;
    }
}

#[tokio::main]
async fn main() -> Result<()> {
    tracing_subscriber::fmt()
        .with_env_filter(
            tracing_subscriber::EnvFilter::try_from_default_env()
                .unwrap_or_else(|_| tracing_subscriber::EnvFilter::new("off")),
        )
        .with_writer(std::io::stderr)
        .init();
    let options = Options::parse();
    let store = tempfile::tempdir()?;
    let client = client(&options, store.path()).await?;
    let verification = ActiveVerification::accept_all(&client);
    let sync = if options.classic { None } else { Some(sliding(&client).await?) };
    join_all(&client, sync.clone().filter(|_| options.pause_to_join));
    if let Some(sync) = &sync {
        sync.start().await;
    }
    let user = TestUser { timelines: Timelines::new(client.clone(), sync), client, verification };
    user.timelines.wait_until_synced().await?;
    print_message(
        &json!({ "tell": "ready", "device": user.client.device_id(), "user": user.client.user_id() }),
    );
    run_commands(Arc::new(user)).await;
    // Exit directly, because background tasks of the SDK panic when the runtime is dropped.
    std::process::exit(0);
}

/// Runs commands until standard input ends. They run concurrently, because some wait for the effects of
/// others.
async fn run_commands(user: Arc<TestUser>) {
    let (sender, mut lines) = mpsc::channel(16);
    std::thread::spawn(move || {
        for line in std::io::stdin().lines().map_while(Result::ok) {
            if sender.blocking_send(line).is_err() {
                return;
            }
        }
    });
    while let Some(line) = lines.recv().await {
        let user = Arc::clone(&user);
        tokio::spawn(async move {
            let (id, result) = commands::execute_line(&user, &line).await;
            print_message(&match result {
                Ok(value) => json!({ "id": id, "ok": value }),
                Err(error) => json!({ "id": id, "error": format!("{error:#}") }),
            });
        });
    }
}
