//! Starts a new epoch of the log after records were lost, so that older sync tokens can be translated
//! (docs/decisions/0025).

use std::path::Path;
use std::sync::Arc;

use alphorn_model::fact::LogFact;
use alphorn_model::record::RECORD_VERSION;
use alphorn_model::{
    Aggregate, AppendOutcome, Clock as _, Entropy as _, Fact, Record, RecordId, RecordSink as _, SystemClock,
    SystemEntropy,
};
use alphorn_store::Store;
use anyhow::Context as _;

/// The largest difference between two epoch numbers. The difference is random: if the same backup is restored twice,
/// tokens of the first time must not be valid the second time.
const STEP_MAX: u32 = 1 << 20;

/// Starts an epoch in the database at `path`, and returns its number. The database must be the log of a stopped server.
pub fn start(path: &Path, node: u32) -> anyhow::Result<u32> {
    let (store, mut writer) = Store::open(path, true, Arc::new(())).context("cannot open the database")?;
    let last = store.read(|reader| reader.epochs()).context("cannot read the database")?;
    let last = last.last().map_or(1, |epoch| epoch.number);
    let mut random = [0; 4];
    SystemEntropy.fill(&mut random);
    let epoch = last.saturating_add(1 + u32::from_le_bytes(random) % STEP_MAX);
    let fact = LogFact::EpochBegan { epoch, site: String::new(), records_lost: true };
    let record = Record {
        v: RECORD_VERSION,
        id: RecordId(format!("epoch{epoch}")),
        aggregate: Aggregate::Server,
        prev: None,
        node,
        time: SystemClock.now_ms(),
        facts: vec![Fact::Log(fact)],
    };
    let outcomes = writer.append_batch(vec![record.into()]).context("cannot write to the database")?;
    anyhow::ensure!(
        matches!(outcomes.as_slice(), [AppendOutcome::Committed(_)]),
        "the database rejected the new epoch"
    );
    Ok(epoch)
}
