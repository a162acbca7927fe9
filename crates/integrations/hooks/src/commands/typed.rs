//! Commands that people type as `!name` in any client. The node that stored the message calls the command, so there is no
//! lease, and a restart never repeats a call. Without commands, a message costs one look at a flag.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU8, Ordering::Relaxed},
    },
    time::Duration,
};

use alphorn_engine::view::EventHead;
use alphorn_model::{
    Aggregate, Fact, OwnedEventId, OwnedUserId, Record, Refusal,
    fact::{HookFact, RoomFact},
    hook::HookKind,
};
use tokio::sync::mpsc;

use super::{CommandCall, call, responses::send_to_chat};
use crate::service::{Hooks, content_of};

/// The number of messages that can wait. Each needs one short read.
const WAITING_MAX: usize = 1_024;

/// The reasons to look at messages, as bits of a flag: a command exists, or the store has not been read yet.
const HAS_COMMANDS: u8 = 1;
const IS_STARTING: u8 = 2;

/// A message that may be a command.
struct Candidate {
    room: String,
    sender: OwnedUserId,
    event: OwnedEventId,
}

/// Imports, bridges and hooks send without a device, so their messages are never candidates.
fn candidates(record: &Record) -> impl Iterator<Item = Candidate> + '_ {
    record.facts.iter().filter_map(move |fact| {
        let (Aggregate::Room(room), Fact::Room(RoomFact::Event(event))) = (&record.aggregate, fact) else {
            return None;
        };
        let transaction = event.transaction.as_ref().filter(|transaction| !transaction.device.is_empty())?;
        event.pdu.get().contains("\"body\":\"!").then(|| Candidate {
            room: room.clone(),
            sender: transaction.user.clone(),
            event: event.event_id.clone(),
        })
    })
}

/// Calls the commands in the messages that this node stores. Every node runs this.
pub async fn run_typed_commands(hooks: Hooks) {
    let (queue, mut waiting) = mpsc::channel(WAITING_MAX);
    let (engine, reasons) = (hooks.engine(), Arc::new(AtomicU8::new(IS_STARTING)));
    let (flag, own_prefix) = (Arc::clone(&reasons), engine.record_prefix().to_owned());
    engine.notifier().add_record_hook(move |record| match &record.aggregate {
        Aggregate::Hooks(room) if room.is_empty() => {
            let is_saved = matches!(record.facts.first(), Some(Fact::Hook(HookFact::Saved { .. })));
            flag.fetch_or(if is_saved { HAS_COMMANDS } else { 0 }, Relaxed);
        }
        Aggregate::Room(_) if flag.load(Relaxed) != 0 && record.id.0.starts_with(&own_prefix) => {
            let is_queued = candidates(record).all(|candidate| queue.try_send(candidate).is_ok());
            if !is_queued {
                tracing::warn!("too many commands are waiting, dropping some");
            }
        }
        _ => {}
    });
    loop {
        if let Ok(found) = engine.read(|reader| Ok(reader.hook_versions(HookKind::Command, 1)?)).await {
            reasons.fetch_or(if found.is_empty() { 0 } else { HAS_COMMANDS }, Relaxed);
            reasons.fetch_and(!IS_STARTING, Relaxed);
            break;
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    while let Some(candidate) = waiting.recv().await {
        // The rate limit of commands bounds the number of these tasks.
        if let Ok(Some(command)) = parse(&hooks, candidate.event.clone()).await {
            tokio::spawn(run(hooks.clone(), candidate, command));
        }
    }
}

/// Returns the call in a message, if it names a command. Edits and notices call nothing.
async fn parse(hooks: &Hooks, event: OwnedEventId) -> Result<Option<CommandCall>, Refusal> {
    let read = hooks.engine().read(move |reader| {
        let Some(event) = reader.event(event.as_str())? else { return Ok(None) };
        let content = content_of(&event)?;
        let is_message = EventHead::parse(&event)?.event_type == "m.room.message"
            && content["msgtype"] == "m.text"
            && content["m.relates_to"]["rel_type"] != "m.replace";
        let line = content["body"].as_str().and_then(|body| body.strip_prefix('!')).filter(|_| is_message);
        let Some(line) = line else { return Ok(None) };
        let (name, text) = line.split_once(char::is_whitespace).unwrap_or((line, ""));
        Ok(reader
            .slash_command(name)?
            .map(|_| CommandCall { name: name.to_owned(), text: text.trim().to_owned() }))
    });
    read.await
}

async fn run(hooks: Hooks, Candidate { room, sender, .. }: Candidate, command: CommandCall) {
    let name = command.name.clone();
    let outcome = async {
        let result = Box::pin(call(&hooks, (&sender, None), room, command)).await?;
        let response = result.response.and_then(|content| content["body"].as_str().map(str::to_owned));
        match response.or(result.error) {
            Some(text) => send_to_chat(&hooks, sender.as_str(), &name, &text).await,
            None => Ok(()),
        }
    };
    if let Err(error) = outcome.await {
        tracing::debug!(%error, "could not call a typed command");
    }
}
