//! Verifies this machine's replicas. NATS compares a checksum only when somebody reads the record, and then tells nobody.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

use crate::blocks::{blocks, is_damaged};

/// Where the pass over one stream stands.
pub(crate) struct Scrub {
    stream: String,
    steps: usize,
    damaged: BTreeSet<PathBuf>,
}

impl Scrub {
    pub(crate) const fn new(stream: String) -> Self {
        Self { stream, steps: 0, damaged: BTreeSet::new() }
    }

    /// Verifies the next block, of up to 8 MB, from the newest to the oldest. Returns how many are known to be damaged.
    pub(crate) fn step(&mut self, folder: &Path) -> io::Result<usize> {
        let all = blocks(folder, &self.stream)?;
        self.damaged.retain(|path| all.contains(path));
        self.steps %= all.len().max(1);
        if let Some(path) = all.iter().nth_back(self.steps) {
            // NATS may be rewriting or deleting it, so a fault counts if it is seen twice.
            let is_bad = |_| {
                is_damaged(path, &self.stream, self.steps == 0)
                    .unwrap_or_else(|error| error.kind() != io::ErrorKind::NotFound)
            };
            if (0..2).all(is_bad) {
                self.damaged.insert(path.clone())
            } else {
                self.damaged.remove(path)
            };
        }
        self.steps += 1;
        Ok(self.damaged.len())
    }
}
