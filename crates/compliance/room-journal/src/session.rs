//! The work with the target of one plan. Any node may do any of it at any time: the target decides who writes a segment,
//! and the log then records what the target has.

mod confirm;
mod disposal;
mod draft;
mod files;
mod probe;
mod round;
mod timestamps;

use std::time::Duration;

use alphorn_archive_tables::{StoredSegment, prelude::*};
use alphorn_egress::{Destinations, Egress};
use alphorn_engine::Engine;
use alphorn_media::storage::Storage;
use alphorn_model::{Aggregate, Fact, TimestampMs, fact::ComplianceFact};
use alphorn_room_journal_format::SigningKey;

use crate::{
    CLOCK_ERROR_MS, DAY_MS,
    error::{JournalError, Result},
    objects::{MARKER, Objects, head_name},
    plan::Plan,
};

const AUTHORITY_TIMEOUT: Duration = Duration::from_secs(10);

/// A bucket refuses a lock that ends before the request has arrived.
const LOCK_MS_MIN: TimestampMs = 60_000;

/// If a class has no lifetime, new segments are kept for this time.
const YEAR_MS: TimestampMs = 365 * DAY_MS;

pub(crate) struct Session {
    pub(crate) plan: Plan,
    pub(crate) objects: Objects,
    pub(crate) key: SigningKey,
    engine: Engine,
    storage: Storage,
    /// The URL of the timestamp authority, and its client.
    authority: Option<(String, Egress)>,
    /// Rounds of one node would only overtake each other.
    writing: tokio::sync::Mutex<()>,
}

impl Session {
    pub(crate) fn new(engine: Engine, storage: Storage, plan: Plan, key: SigningKey) -> Result<Self> {
        let secrets = plan.secrets(&engine)?;
        let objects = Objects::new(&plan.target, secrets.access.as_ref(), key.public())?;
        // Only the operator chooses the authority, and closed networks have their own.
        let client =
            |url| Egress::new(Destinations::All, AUTHORITY_TIMEOUT, None).map(|egress| (url, egress));
        let authority = secrets.timestamps.map(client).transpose().map_err(JournalError::impossible)?;
        Ok(Self { plan, objects, key, engine, storage, authority, writing: tokio::sync::Mutex::default() })
    }

    fn marker(&self) -> String {
        format!(
            "The journal of the Alphorn server {}\nKey: {}\n",
            self.engine.server_name(),
            self.objects.key
        )
    }

    /// Reserves the target for this server. Returns true if it claims Object Lock.
    pub(crate) async fn claim(&self) -> Result<bool> {
        let target = &self.objects.target;
        self.check_continues(self.last_segment().await?.as_ref()).await?;
        match target.get(MARKER).await? {
            Some(found) if found == self.marker().as_bytes() => {}
            Some(_) => return Err(JournalError::impossible("the target has the journal of another server")),
            None => target.put_marker(self.marker().into()).await?,
        }
        self.check_writes_once().await?;
        Ok(target.offers_locks().await?)
    }

    /// Checks that the target is there.
    async fn check_marker(&self) -> Result<()> {
        match self.objects.target.get(MARKER).await? {
            Some(found) if found == self.marker().as_bytes() => Ok(()),
            Some(_) => Err(JournalError::invalid(MARKER, "it names another server or key")),
            None => Err(JournalError::Missing(format!("{MARKER}: is its disk mounted?"))),
        }
    }

    /// Checks that the target has the last head that the log knows. Otherwise it is another one, or has lost objects.
    async fn check_continues(&self, last: Option<&StoredSegment>) -> Result<()> {
        let Some(last) = last else { return Ok(()) };
        let name = head_name(last.number);
        match self.objects.head(last.number).await? {
            Some(head) if head.signed.hash().to_string() == last.head => Ok(()),
            Some(_) => Err(JournalError::invalid(&name, "the server has recorded another head")),
            None => Err(JournalError::Missing(format!("{name}: the target needs all earlier objects"))),
        }
    }

    async fn last_segment(&self) -> Result<Option<StoredSegment>> {
        Ok(self.engine.read(|reader| Ok(reader.last_journal_segment()?)).await?)
    }

    /// Returns the end of the lock for what is kept until a time. Nobody can shorten a lock, so a wrong clock sets none.
    async fn lock(&self, keep_until: TimestampMs) -> Result<Option<TimestampMs>> {
        if !self.plan.object_lock {
            return Ok(None);
        }
        let (theirs, now) = (self.objects.target.time().await?, self.engine.now_ms());
        if theirs.is_some_and(|theirs| theirs.abs_diff(now) > CLOCK_ERROR_MS) {
            return Err(JournalError::impossible(
                "the clock of the journal's target differs from the server's",
            ));
        }
        Ok(Some(keep_until.max(now.max(theirs.unwrap_or(0)) + LOCK_MS_MIN)))
    }

    /// Appends a fact that may be repeated.
    async fn append(&self, fact: ComplianceFact) -> Result<()> {
        self.engine.append_facts(Aggregate::Server, vec![Fact::Compliance(fact)]).await?;
        Ok(())
    }
}
