//! The server is killed and restarted during a conversation.
use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use matrix_sdk::ruma::{RoomId, events::room::message::RoomMessageEventContent};
use matrix_sdk_ui::{sync_service::State, timeline::RoomExt as _};

use crate::{conversation::exchange_text, device::Device, view::View, wait::wait_until};

/// Asks the program that started the server (`with-server`) to kill and restart it.
#[derive(Debug)]
pub struct Control(PathBuf);

impl Control {
    /// Returns `None` if `with-server` did not start the server, so that there is no folder.
    pub fn new(folder: Option<PathBuf>) -> Option<Self> {
        folder.filter(|folder| folder.is_dir()).map(Self)
    }

    async fn request(&self, command: &str) -> Result<()> {
        let file = self.0.join(command);
        std::fs::write(&file, "").with_context(|| format!("writing {}", file.display()))?;
        wait_until(&format!("the server to {command}"), || async {
            if file.exists() { Err("the file is still there".to_owned()) } else { Ok(()) }
        })
        .await
    }
}

/// Checks that a message written during an outage is sent once afterwards, and that both devices continue
/// without signing in again.
///
/// # Errors
/// If a device does not notice the outage or does not recover, or the message is lost or duplicated.
pub async fn outage(control: &Control, alice: &Device, bob: &Device, room_id: &RoomId) -> Result<()> {
    let alice_view = View { name: "alice", timeline: alice.open(room_id).await? };
    let bob_view = View { name: "bob", timeline: bob.open(room_id).await? };
    exchange_text(&alice_view, &bob_view, "before the outage").await?;
    control.request("kill").await?;
    alice_view.timeline.send(RoomMessageEventContent::text_plain("during the outage").into()).await?;
    for device in [alice, bob] {
        wait_for_state(device, "offline", |state| matches!(state, State::Offline)).await?;
    }
    control.request("start").await?;
    for device in [alice, bob] {
        wait_for_state(device, "running", |state| matches!(state, State::Running)).await?;
        // Apps do this when the network returns, because a failed request disables the send queue.
        device.client.send_queue().set_enabled(true).await;
    }
    bob_view.message("during the outage").await?;
    exchange_text(&bob_view, &alice_view, "after the outage").await?;
    // In matrix-sdk-ui 0.18, a timeline that is reset while a message waits shows that message twice (see ../../README.md).
    let timeline = alice_view.timeline.room().timeline().await?;
    for view in [&View { name: "alice", timeline }, &bob_view] {
        let items = view.timeline.items().await;
        let copies: Vec<_> = items
            .iter()
            .filter_map(|item| item.as_event())
            .filter(|item| item.content().as_message().is_some_and(|one| one.body() == "during the outage"))
            .map(|item| (item.event_id(), item.send_state(), item.transaction_id(), item.origin()))
            .collect();
        ensure!(copies.len() == 1, "{} does not have the message once: {copies:?}", view.name);
    }
    // The SDK has two sync loops, and can report the failure of the second one after it has resumed.
    [alice, bob].into_iter().try_for_each(Device::clear_interruptions)
}

async fn wait_for_state(device: &Device, name: &str, matches: impl Fn(&State) -> bool) -> Result<()> {
    wait_until(&format!("the sync service to be {name}"), || async {
        let state = device.sync.state().get();
        if matches(&state) { Ok(()) } else { Err(format!("{state:?}")) }
    })
    .await
}
