//! The list of erasures. It is stored apart from the chains and never deleted, so that a restore to any time can repeat
//! the later ones. It contains only user ids and times.

use alphorn_model::{Position, TimestampMs, data_map::KnownErasure};

use crate::{archive::Archive, error::Result};

const ERASURES: &str = "erasures";

/// Most erasures in one object.
pub(crate) const ERASURES_MAX: usize = 1_000;

/// The name of an object with the erasures of a chain up to a position.
pub(crate) fn object_name(chain: &str, up_to: Position, at_ms: TimestampMs) -> String {
    format!("{ERASURES}/{chain}-{}-{at_ms}.age", up_to.0)
}

impl Archive {
    /// Returns the erasures that the target knows of, each with the time when it learnt that, and warnings about those that
    /// cannot be read.
    ///
    /// # Errors
    /// If the target fails.
    pub async fn erasures(&self) -> Result<(Vec<(KnownErasure, TimestampMs)>, Vec<String>)> {
        let (own, others): (Vec<_>, Vec<_>) = self
            .target
            .list(ERASURES)
            .await?
            .into_iter()
            .partition(|name| name.starts_with(&self.key.signer.short()));
        let (mut erasures, mut warnings) = (Vec::new(), Vec::new());
        let time = |name: &String| name.strip_suffix(".age")?.rsplit('-').next()?.parse::<TimestampMs>().ok();
        for name in &own {
            // A damaged list must not prevent a restore.
            let content = self.read(format!("{ERASURES}/{name}")).await;
            match content.and_then(|content| Ok(serde_json::from_slice::<Vec<KnownErasure>>(&content)?)) {
                Ok(found) => erasures
                    .extend(found.into_iter().map(|one| (one, time(name).unwrap_or(TimestampMs::MAX)))),
                Err(error) => warnings.push(format!("some erasures were not repeated: {error}")),
            }
        }
        // Each new chain starts with the whole list, so only later objects of other keys can have more.
        if others.iter().filter_map(time).max() > own.iter().filter_map(time).max() {
            warnings.push(
                "this key cannot open the latest list of erasures: erase those people again".to_owned(),
            );
        }
        Ok((erasures, warnings))
    }
}
