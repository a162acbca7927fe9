//! The commands that the program accepts.
use std::sync::Arc;

use anyhow::{Context, Result};
use matrix_sdk::{
    Client,
    ruma::{
        OwnedEventId, OwnedRoomId, OwnedUserId,
        api::client::{
            receipt::create_receipt::v3::ReceiptType,
            room::create_room::v3::{Request, RoomPreset},
        },
        events::{InitialStateEvent, receipt::ReceiptThread, room::encryption::RoomEncryptionEventContent},
    },
};
use matrix_sdk_ui::timeline::Timeline;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{
    items, keys,
    send::{self, File, Location, Poll, Text},
    timelines::Timelines,
    verification::ActiveVerification,
};

/// The state of the test user.
pub struct TestUser {
    pub client: Client,
    pub timelines: Timelines,
    pub verification: ActiveVerification,
}

/// The target of a command. Default: the first room and its main timeline.
#[derive(Debug, Default, Deserialize)]
struct Target {
    room: Option<OwnedRoomId>,
    thread: Option<OwnedEventId>,
}

#[derive(Debug, Deserialize)]
struct Line {
    id: u64,
    #[serde(flatten)]
    target: Target,
    #[serde(flatten)]
    command: Command,
}

#[derive(Debug, Deserialize)]
#[serde(tag = "do", rename_all = "kebab-case")]
enum Command {
    /// Returns the room id and whether the room is encrypted.
    Room,
    /// Returns the items of the timeline.
    Items,
    Say(Text),
    Edit {
        event: OwnedEventId,
        #[serde(flatten)]
        text: Text,
    },
    Redact {
        event: OwnedEventId,
        reason: Option<String>,
    },
    React {
        event: OwnedEventId,
        key: String,
    },
    Poll(Poll),
    ChangePoll {
        event: OwnedEventId,
        #[serde(flatten)]
        poll: Poll,
    },
    Vote {
        event: OwnedEventId,
        answers: Vec<String>,
    },
    EndPoll {
        event: OwnedEventId,
        text: String,
    },
    Attach(Box<File>),
    /// Returns the content of a file after the SDK has decrypted and verified it.
    Fetch {
        event: OwnedEventId,
        #[serde(default)]
        thumbnail: bool,
    },
    #[serde(rename = "spot")]
    Location(Location),
    /// Sends an event with this content, encrypted if the room is.
    Raw {
        r#type: String,
        content: Value,
    },
    Read {
        event: OwnedEventId,
        #[serde(default)]
        unthreaded: bool,
    },
    Typing {
        on: bool,
    },
    WhoTypes,
    Pin {
        event: OwnedEventId,
        on: bool,
    },
    Pinned,
    Create {
        name: String,
        invite: Vec<OwnedUserId>,
    },
    Invite {
        user: OwnedUserId,
    },
    /// Creates a recovery key and a key backup.
    MakeKey,
    Recover {
        key: String,
    },
    /// Begins a reset of the identity, and waits for its confirmation unless it is cancelled.
    Reset {
        #[serde(default)]
        cancel: bool,
    },
    SignOut,
    Keys,
    Trusts {
        user: OwnedUserId,
    },
    /// Requests verification of a user, or of the user's own other devices.
    Verify {
        user: OwnedUserId,
    },
    ComparePictures,
    ShowCode,
    Scan {
        code: String,
    },
    Same,
}

/// Executes one line of input.
pub async fn execute_line(user: &TestUser, line: &str) -> (u64, Result<Value>) {
    match serde_json::from_str::<Line>(line) {
        Ok(line) => (line.id, execute(user, line.target, line.command).await),
        Err(error) => (0, Err(error).context(line.to_owned())),
    }
}

async fn execute(user: &TestUser, target: Target, command: Command) -> Result<Value> {
    match command {
        Command::MakeKey => keys::enable_recovery(&user.client).await,
        Command::Recover { key } => keys::recover(&user.client, &key).await,
        Command::Reset { cancel } => keys::reset(&user.client, cancel).await,
        Command::SignOut => keys::sign_out(&user.client).await,
        Command::Keys => keys::state(&user.client).await,
        Command::Trusts { user: other } => keys::is_verified(&user.client, &other).await,
        Command::Verify { user: other } => user.verification.request(&user.client, &other).await,
        Command::ComparePictures => user.verification.start_emoji_comparison().await,
        Command::ShowCode => user.verification.show_code().await,
        Command::Scan { code } => user.verification.scan(&code).await,
        Command::Same => user.verification.confirm().await,
        Command::Create { name, invite } => create(&user.client, name, invite).await,
        other => {
            let thread = target.thread.clone();
            let timeline = user.timelines.timeline(target.room.as_deref(), thread).await?;
            in_room(user, &timeline, target.thread, other).await
        }
    }
}

async fn in_room(
    user: &TestUser,
    timeline: &Arc<Timeline>,
    thread: Option<OwnedEventId>,
    command: Command,
) -> Result<Value> {
    let room = timeline.room();
    match command {
        Command::Room => {
            let encrypted = room.latest_encryption_state().await?.is_encrypted();
            let direct = room.is_direct().await?;
            return Ok(json!({ "room": room.room_id(), "encrypted": encrypted, "direct": direct }));
        }
        Command::Items => return items::items(timeline).await,
        Command::Fetch { event, thumbnail } => return items::fetch(timeline, &event, thumbnail).await,
        Command::WhoTypes => return Ok(json!(user.timelines.typing(room.room_id()).await)),
        Command::Pinned => return Ok(json!(room.pinned_event_ids().unwrap_or_default())),
        Command::Say(text) => send::text(timeline, text).await?,
        Command::Edit { event, text } => send::edit(timeline, &event, text).await?,
        Command::Redact { event, reason } => {
            room.redact(&event, reason.as_deref(), None).await?;
        }
        Command::React { event, key } => send::react(timeline, &event, &key).await?,
        Command::Poll(poll) => send::poll(timeline, poll).await?,
        Command::ChangePoll { event, poll } => send::change_poll(timeline, &event, poll).await?,
        Command::Vote { event, answers } => send::vote(timeline, event, answers).await?,
        Command::EndPoll { event, text } => send::end_poll(timeline, event, text).await?,
        Command::Attach(file) => send::attach(timeline, *file).await?,
        Command::Location(location) => send::location(timeline, location).await?,
        Command::Raw { r#type, content } => {
            room.send_raw(&r#type, content).await?;
        }
        Command::Read { event, unthreaded } => {
            let receipt = match (unthreaded, thread) {
                (true, _) => ReceiptThread::Unthreaded,
                (false, Some(root)) => ReceiptThread::Thread(root),
                (false, None) => ReceiptThread::Main,
            };
            room.send_single_receipt(ReceiptType::Read, receipt, event).await?;
        }
        Command::Typing { on } => room.typing_notice(on).await?,
        Command::Pin { event, on: true } => {
            room.pin_event(&event).await?;
        }
        Command::Pin { event, on: false } => {
            room.unpin_event(&event).await?;
        }
        Command::Invite { user } => room.invite_user_by_id(&user).await?,
        other => anyhow::bail!("this command does not apply to a room: {other:?}"),
    }
    Ok(Value::Null)
}

async fn create(client: &Client, name: String, invite: Vec<OwnedUserId>) -> Result<Value> {
    let mut request = Request::new();
    request.name = Some(name);
    request.preset = Some(RoomPreset::PrivateChat);
    request.invite = invite;
    let encryption = RoomEncryptionEventContent::with_recommended_defaults();
    request.initial_state = vec![InitialStateEvent::with_empty_state_key(encryption).to_raw_any()];
    let room = client.create_room(request).await?;
    Ok(json!({ "room": room.room_id() }))
}
