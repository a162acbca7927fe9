//! The data folder of a log server, whose name is created together with it.
//!
//! A server must never return with older data, for example from a snapshot of a virtual machine: it would vote without
//! knowing what it had acknowledged. So every log server counts in its data folder while it runs, and the other machines
//! remember how far it was. A lower count than they remember shows that the disk is older.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use alphorn_host::data_dir::{make_private_folder, read_text, write_file};
use alphorn_host::os;
use alphorn_log::jetstream::peer_id;
use alphorn_model::{SystemEntropy, secret};
use anyhow::Context as _;
use parking_lot::Mutex;

use crate::files::path;

/// The file with the count in the data folder.
const MARK: &str = "mark";
/// The file with the counts of other log servers.
const REMEMBERED: &str = "marks.json";
const NAME_CHARS_MAX: usize = 40;
const RANDOM_LETTERS: usize = 8;
/// Where NATS stores the members of its metadata group, for the system account `SYS`.
const META_GROUP: &str = "jetstream/SYS/_js_/_meta_";

/// The data folder of a log server.
pub(super) fn folder(data_dir: &Path, log_server: &str) -> PathBuf {
    path(data_dir, "log").join(log_server)
}

/// Creates the data folder of a new log server, and returns its name.
pub(crate) fn create(data_dir: &Path) -> anyhow::Result<String> {
    let host = os::host_name();
    let plain = host.chars().filter(|letter| letter.is_ascii_alphanumeric() || *letter == '-');
    let host: String = plain.take(NAME_CHARS_MAX).collect();
    let name = format!("{host}-{}", secret::uppercase(&SystemEntropy, RANDOM_LETTERS));
    let folder = folder(data_dir, &name);
    make_private_folder(&folder)?;
    write(&folder, 1)?;
    Ok(name)
}

/// Deletes the data folder of a log server that never ran.
pub(crate) fn delete(data_dir: &Path, log_server: &str) -> std::io::Result<()> {
    std::fs::remove_dir_all(folder(data_dir, log_server))
}

/// Lets a new log server decide alone. By default, NATS waits for at least one other server. This writes the list of
/// members that NATS itself would store: the size of the group, the number of known members, and their ids.
pub(crate) fn found_group(data_dir: &Path, log_server: &str) -> anyhow::Result<()> {
    let folder = folder(data_dir, log_server).join(META_GROUP);
    make_private_folder(&folder)?;
    let one = 1_u32.to_le_bytes();
    let members = [&one[..], &one, peer_id(log_server).as_bytes(), &[0, 0]].concat();
    Ok(write_file(&folder.join("peers.idx"), &members, 0o600)?)
}

/// Returns the count of a log server.
pub(super) fn read(folder: &Path) -> anyhow::Result<u64> {
    let text = read_text(&folder.join(MARK))?;
    let text = text.with_context(|| {
        format!(
            "{} has no data, so this machine cannot continue under its old name: run `alphorn cluster replace` on another \
             machine, and join again with an empty data directory",
            folder.display()
        )
    })?;
    text.trim().parse().with_context(|| format!("{} is damaged", folder.join(MARK).display()))
}

/// Stores the count of a log server.
pub(super) fn write(folder: &Path, mark: u64) -> anyhow::Result<()> {
    Ok(write_file(&folder.join(MARK), format!("{mark}\n").as_bytes(), 0o600)?)
}

/// The counts of the other log servers.
pub(super) struct Marks {
    file: PathBuf,
    known: Mutex<BTreeMap<String, u64>>,
}

impl Marks {
    pub(super) fn open(data_dir: &Path) -> anyhow::Result<Self> {
        let file = path(data_dir, REMEMBERED);
        let known = read_text(&file)?.and_then(|text| serde_json::from_str(&text).ok()).unwrap_or_default();
        Ok(Self { file, known: Mutex::new(known) })
    }

    /// Remembers the count of a log server, and returns the highest one so far.
    pub(super) fn remember(&self, log_server: &str, mark: u64) -> anyhow::Result<u64> {
        let mut known = self.known.lock();
        let highest = known.get(log_server).copied().unwrap_or_default().max(mark);
        if known.insert(log_server.to_owned(), highest) != Some(highest) {
            write_file(&self.file, &serde_json::to_vec(&*known)?, 0o600)?;
        }
        Ok(highest)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_data_folder_has_its_own_name() {
        let data = tempfile::tempdir().unwrap();
        let (one, other) = (create(data.path()).unwrap(), create(data.path()).unwrap());
        assert_ne!(one, other);
        assert_eq!(read(&folder(data.path(), &one)).unwrap(), 1);
        std::fs::remove_dir_all(folder(data.path(), &one)).unwrap();
        assert!(read(&folder(data.path(), &one)).unwrap_err().to_string().contains("cluster replace"));
    }

    #[test]
    fn highest_count_is_remembered_after_a_restart() {
        let data = tempfile::tempdir().unwrap();
        make_private_folder(&data.path().join("cluster")).unwrap();
        let marks = Marks::open(data.path()).unwrap();
        assert_eq!(marks.remember("a", 7).unwrap(), 7);
        drop(marks);
        let marks = Marks::open(data.path()).unwrap();
        assert_eq!(marks.remember("a", 5).unwrap(), 7, "an older disk");
        assert_eq!(marks.remember("a", 8).unwrap(), 8);
        assert_eq!(marks.remember("b", 1).unwrap(), 1);
    }
}
