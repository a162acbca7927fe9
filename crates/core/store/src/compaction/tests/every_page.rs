//! Damages each page of a small, varied database in turn, by a bit and by zeros. Compaction and a snapshot run, and then the
//! steps of `alphorn store repair`. `ALPHORN_EVERY_PAGE=SEED` tries all pages instead of a sample.

use std::collections::BTreeMap;

use alphorn_model::feature_level::FIFTH;
use sha2::{Digest as _, Sha256};

use super::*;
use crate::maintenance::{LogEnd, Loss};

const PAGE_BYTES: usize = 4_096;
/// The sample has one of this many pages.
const SAMPLE: usize = 16;
const ACTIONS: usize = 120;

fn random(seed: &str, number: usize) -> usize {
    let hash = Sha256::digest(format!("{seed} {number}"));

    u32::from_be_bytes(*hash.first_chunk().unwrap()) as usize
}

fn record_ids(path: &Path) -> BTreeMap<Seq, String> {
    let records = maintenance::read_at(path, |reader| reader.records_after(0, usize::MAX >> 1)).unwrap();

    records.into_iter().map(|(seq, record)| (seq, format!("{:?}", record.id))).collect()
}

/// A single server whose log is partly compacted, and whose backup lacks the last third.
struct Scene {
    pair: Pair,
    backed_up: LogEnd,
    intact: Vec<u8>,
    tables: Vec<(&'static str, Vec<String>)>,
}

impl Scene {
    fn new() -> Self {
        let mut pair = Pair::new(FIFTH);
        let work = |pair: &mut Pair, part: &str| {
            for action in 0..ACTIONS {
                let [kind, user, fact, number] = [0, 1, 2, 3].map(|index| random(part, 4 * action + index));
                // The actions in between write void records, which only a cluster has.
                let kind = if kind % 8 == 0 { 65 } else { kind / 8 % 60 };
                pair.act((kind as u8, user % USERS.len(), fact % 256, number % 256));
            }
            pair.of(USERS[1], &json!([pair.sent(1, &"a record of several pages ".repeat(400))]));
        };
        let copy = |pair: &Pair, name: &str| {
            maintenance::backup(&pair.path("compacted"), &pair.path(name)).unwrap();
            maintenance::set_cluster_at(&pair.path(name), None).unwrap();
            maintenance::verify_log_at(&pair.path(name), None).unwrap()
        };

        work(&mut pair, "compacted");
        pair.compact(ALL);
        work(&mut pair, "backed up");
        let backed_up = copy(&pair, "backup");
        work(&mut pair, "newer");
        copy(&pair, "intact");

        Self {
            backed_up,
            intact: std::fs::read(pair.path("intact")).unwrap(),
            tables: tables(&pair.path("intact")),
            pair,
        }
    }

    fn assert_whole(&self, path: &Path, what: &str) {
        for (found, expected) in tables(path).iter().zip(&self.tables) {
            assert!(found == expected, "{what}: the table {} differs", found.0);
        }
    }

    /// Does what a server does, as far as the damage allows.
    fn compact(&self, path: &Path) -> std::result::Result<(), Box<dyn std::error::Error>> {
        let (store, mut writer) = Store::open(path, false, Arc::new(()))?;
        writer.mark_caught_up()?;

        let Some(mut round) = store.compaction(CompactionLimit { up_to: self.backed_up.0, ..ALL })? else {
            return Ok(());
        };
        while round.step(100)? {}
        Ok(())
    }

    fn repair(&self, path: &Path) -> Loss {
        match maintenance::verify_log_at(path, Some(self.backed_up)) {
            Ok((last, _)) if last >= self.backed_up.0 => {
                maintenance::rebuild_at(path, |_, _| {}).unwrap();
                return Loss::default();
            }
            Err(error) => assert!(error.is_damage(), "{error}"),
            Ok(_) => {}
        }

        let new = path.with_extension("repair");
        std::fs::copy(self.pair.path("backup"), &new).unwrap();
        let loss = maintenance::mend(path, &new, |_, _| {}).unwrap();
        maintenance::replace_keeping(path, &new, &path.with_extension("kept")).unwrap();
        loss
    }

    /// Returns true if something was lost, and `None` after a failed assertion, so that one run shows all of them.
    fn try_survive(&self, damaged: &[u8], what: &str) -> Option<bool> {
        let survived = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| self.survive(damaged, what)));

        survived.inspect_err(|_| println!("failed after {what}")).ok()
    }

    fn survive(&self, damaged: &[u8], what: &str) -> bool {
        let folder = tempfile::tempdir().unwrap();
        let [path, snapshot, scratch] =
            ["alphorn.db", "snapshot", "scratch"].map(|name| folder.path().join(name));
        std::fs::write(&path, damaged).unwrap();

        drop(self.compact(&path));
        if maintenance::copy_verified(&path, &snapshot, Some(self.backed_up)).is_ok() {
            self.assert_whole(&snapshot, &format!("the snapshot after {what}"));
        }
        if maintenance::check_at(&path, &scratch, |_, _| {}).unwrap().problems.is_empty() {
            self.assert_whole(&path, &format!("the valid database after {what}"));
        }

        let loss = self.repair(&path);
        assert_eq!(maintenance::check_at(&path, &scratch, |_, _| {}).unwrap().problems, [""; 0], "{what}");
        if loss.records.is_empty() {
            self.assert_whole(&path, &format!("the repaired database after {what}"));
            return false;
        }

        let repaired = record_ids(&path);
        for (seq, id) in record_ids(&self.pair.path("intact")).split_off(&(self.backed_up.0 + 1)) {
            let is_named = loss.records.iter().any(|lost| lost.seq == seq);
            assert_eq!(repaired.get(&seq) != Some(&id), is_named, "record {seq} after {what}");
        }
        assert!(loss.records.iter().all(|lost| lost.seq > self.backed_up.0), "{what}");
        true
    }
}

#[test]
fn all_data_comes_back_or_the_loss_is_named() {
    let scene = Scene::new();
    #[expect(clippy::disallowed_methods, reason = "the test is told how far to search")]
    let every_page = std::env::var("ALPHORN_EVERY_PAGE").ok();
    let seed = every_page.as_deref().unwrap_or("sample");
    let mut outcomes = Vec::new();

    for (number, page) in scene.intact.chunks(PAGE_BYTES).enumerate() {
        let used: Vec<_> = (0..PAGE_BYTES).filter(|at| page[*at] != 0).collect();
        let has_last_record =
            String::from_utf8_lossy(page).contains(&format!("\"id{}\",\"", scene.pair.last()));
        let is_chosen =
            every_page.is_some() || has_last_record || random(seed, number).is_multiple_of(SAMPLE);
        if used.is_empty() || !is_chosen {
            continue;
        }

        let (start, choice) = (number * PAGE_BYTES, random(seed, number) / SAMPLE);
        let (byte, bit) = (used[choice / 8 % used.len()], choice % 8);
        let mut damaged = scene.intact.clone();
        damaged[start + byte] ^= 1 << bit;
        outcomes
            .push(scene.try_survive(&damaged, &format!("bit {bit} of byte {byte} in page {}", number + 1)));

        damaged[start..start + PAGE_BYTES].fill(0);
        outcomes.push(scene.try_survive(&damaged, &format!("zeros in page {}", number + 1)));
    }

    let losses = outcomes.iter().filter(|outcome| **outcome == Some(true)).count();
    assert!(!outcomes.contains(&None));
    println!("{} pages, {losses} trials with a named loss", scene.intact.len() / PAGE_BYTES);
    assert!(losses > 0, "no trial has hit the records that the backup lacks");
}
