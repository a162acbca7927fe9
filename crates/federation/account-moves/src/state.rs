//! The state of a move. It is account data that clients cannot set, and sealed, so that none from an import counts.

use alphorn_engine::{Engine, ReadError};
use alphorn_model::{Fact, OwnedUserId, RawJson, Refusal, Seq, TimestampMs, fact::AccountFact};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize, de::DeserializeOwned};

/// How the types of account data start that only the server sets.
pub(crate) const RESERVED_PREFIX: &str = "io.alphorn.move.";

#[derive(Serialize, Deserialize)]
struct Content {
    sealed: String,
}

/// One side of a move.
pub(crate) trait State: Serialize + DeserializeOwned {
    /// The type of its account data.
    const TYPE: &'static str;

    fn read(engine: &Engine, reader: &Reader<'_>, user: &OwnedUserId) -> Result<Option<Self>, ReadError> {
        let stored = reader.account_datum(user.as_str(), "", Self::TYPE)?;
        let content = stored.and_then(|stored| serde_json::from_str::<Content>(stored.get()).ok());
        Ok(content.and_then(|content| engine.open(&format!("{} {user}", Self::TYPE), &content.sealed)))
    }

    fn fact(&self, engine: &Engine, user: &OwnedUserId) -> Result<Fact, Refusal> {
        let sealed = engine.seal(&format!("{} {user}", Self::TYPE), self);
        global_data(Self::TYPE, &Content { sealed })
    }

    fn removal() -> Result<Fact, Refusal> {
        global_data(Self::TYPE, &serde_json::Map::new())
    }
}

/// Reads one side of a move.
pub(crate) async fn load<S: State + Send + 'static>(
    engine: &Engine,
    user: &OwnedUserId,
) -> Result<Option<S>, Refusal> {
    let (reading, user) = (engine.clone(), user.clone());
    engine.read(move |reader| S::read(&reading, reader, &user)).await
}

pub(crate) fn raw(value: &impl Serialize) -> Result<RawJson, Refusal> {
    RawJson::of(value).map_err(|error| Refusal::caused_by(&error))
}

pub(crate) fn global_data(kind: &str, content: &impl Serialize) -> Result<Fact, Refusal> {
    Ok(Fact::Account(AccountFact::AccountDataSet {
        room: None,
        kind: kind.to_owned(),
        content: raw(content)?,
    }))
}

/// How far the old account is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum DepartureStage {
    /// The new account has not agreed yet.
    Offered,
    /// The new site is copying.
    Copying,
    /// Everything is copied. The devices of the old account still work.
    Moved,
    /// The old account is locked, and leaves its rooms.
    Leaving,
    /// It has left them.
    Ended,
}

/// The old account's side.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Departure {
    pub(crate) to: OwnedUserId,
    pub(crate) stage: DepartureStage,
    /// When the offer or the time for copying expires, or the account leaves its rooms.
    pub(crate) until: TimestampMs,
    /// The credentials with which the move was confirmed. Somebody who changes a stolen password stops the move.
    pub(crate) stamp: String,
}

impl State for Departure {
    const TYPE: &'static str = "io.alphorn.move.departure";
}

impl Departure {
    pub(crate) const fn has_moved(&self) -> bool {
        !matches!(self.stage, DepartureStage::Offered | DepartureStage::Copying)
    }
}

/// What the new site does next. Rooms precede account data, which can block invites, and keys, so that none are missed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Step {
    Profile,
    Rooms { after: String },
    Data { after: Seq },
    Keys { cursor: Option<KeysCursor> },
    Finish,
    Done,
    Failed,
}

/// A place in a key backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct KeysCursor {
    pub(crate) version: u64,
    pub(crate) room: String,
    pub(crate) session: String,
}

/// The new account's side.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Arrival {
    pub(crate) from: OwnedUserId,
    pub(crate) step: Step,
    pub(crate) rooms_joined: u64,
    pub(crate) rooms_failed: u64,
}

impl State for Arrival {
    const TYPE: &'static str = "io.alphorn.move.arrival";
}

impl Arrival {
    pub(crate) const fn is_running(&self) -> bool {
        !matches!(self.step, Step::Done | Step::Failed)
    }
}
