//! The memory of `--all`: which steps have passed with the present state of the files on which they depend.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;
use sha2::{Digest as _, Sha256};

use super::changes::Graph;
use super::schedule::Job;
use crate::catalogue::Turn;
use crate::checkout::Checkout;

/// For each step, the file that exists if it has passed. Its name is a hash of the command and of those files.
#[derive(Default)]
pub(super) struct Passes(BTreeMap<String, PathBuf>);

impl Passes {
    pub(super) fn open<'a>(
        checkout: &Checkout,
        graph: &Graph<'a>,
        jobs: &[Job<'a>],
        folder: &Path,
    ) -> Result<Self> {
        // The first steps build the programs, which another state of the files may have replaced since.
        let remembered = jobs.iter().filter(|job| job.turn() != Turn::First);
        let mut hashes: Vec<_> =
            remembered.map(|job| (job.step, Sha256::new_with_prefix(job.command()))).collect();

        for file in checkout.files()? {
            let name = file.to_string_lossy();
            let change = graph.change(&name);
            let content = Sha256::digest(fs::read(checkout.root().join(&file))?);
            for (_, hash) in hashes.iter_mut().filter(|(step, _)| graph.outdates(&change, step)) {
                hash.update(name.as_bytes());
                hash.update(content);
            }
        }

        fs::create_dir_all(folder)?;
        let markers = hashes.into_iter().map(|(step, hash)| {
            (step.name.clone(), folder.join(format!("{}-{}", step.name, hex::encode(hash.finalize()))))
        });
        Ok(Self(markers.collect()))
    }

    pub(super) fn contains(&self, step: &str) -> bool {
        self.0.get(step).is_some_and(|marker| marker.exists())
    }

    pub(super) fn record(&self, step: &str) -> Result<()> {
        Ok(self.0.get(step).map_or(Ok(()), |marker| fs::write(marker, ""))?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::catalogue::Catalogue;

    #[test]
    fn repairing_one_suite_leaves_the_pass_of_another() {
        let (root, folder) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let checkout = Checkout::at(root.path());
        let write = |file: &str, text: &str| fs::write(root.path().join(file), text).unwrap();
        checkout.git(&["init"]).unwrap();
        write("Cargo.toml", "[workspace]");
        write("a.py", "1");
        write("b.py", "1");

        let steps = "steps = [{ name = 'a', files = 'a', run = '' }, { name = 'b', files = 'b', run = '' }]";
        let catalogue = Catalogue::parse(steps).unwrap();
        let jobs: Vec<_> = catalogue.steps.iter().map(Job::whole).collect();
        let graph = Graph::read(&checkout, &catalogue).unwrap();
        let open = || Passes::open(&checkout, &graph, &jobs, folder.path()).unwrap();
        let passed = || ["a", "b"].map(|step| open().contains(step));
        assert_eq!(passed(), [false, false]);

        open().record("a").unwrap();
        open().record("b").unwrap();
        write("b.py", "2");
        assert_eq!(passed(), [true, false]);

        write("Cargo.toml", "[workspace]\n");
        assert_eq!(passed(), [false, false]);
    }
}
