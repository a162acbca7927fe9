//! What the server stores, read without its code.

use std::path::{Path, PathBuf};

use alphorn_tests::Server;
use memchr::memmem;

use crate::hospital::run;

/// The records of the log, and the uploaded files.
pub(crate) struct Disk {
    pub(crate) log: Vec<u8>,
    pub(crate) uploads: Vec<u8>,
}

impl Disk {
    pub(crate) async fn read(server: &Server) -> Self {
        // Compaction deflates records, so a search in the database would miss the older ones. An export has their JSON.
        let export = server.config_file().with_file_name("export.log");
        run(server, &["log", "export", export.to_str().unwrap()]).await;
        let log = std::fs::read(&export).unwrap();
        std::fs::remove_file(export).unwrap();

        Self { log, uploads: bytes_below(&server.data_dir().join("media")) }
    }
}

/// The places at which a prefix occurs. One search serves all texts that begin with it.
pub(crate) struct Matches(Vec<Vec<u8>>);

impl Matches {
    const TEXT_BYTES_MAX: usize = 64;

    pub(crate) fn of(bytes: &[u8], prefix: &str) -> Self {
        let text_at = |start: usize| bytes[start..bytes.len().min(start + Self::TEXT_BYTES_MAX)].to_vec();
        Self(memmem::find_iter(bytes, prefix).map(text_at).collect())
    }

    pub(crate) fn contains(&self, text: &str) -> bool {
        assert!(text.len() <= Self::TEXT_BYTES_MAX);
        self.0.iter().any(|found| found.starts_with(text.as_bytes()))
    }
}

/// Returns the files in a folder and its subfolders. The server may delete some of them at any time.
pub(crate) fn files_below(folder: &Path) -> Vec<PathBuf> {
    let paths = std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    paths.flat_map(|path| if path.is_dir() { files_below(&path) } else { vec![path] }).collect()
}

/// Returns the contents of all those files, one after the other.
pub(crate) fn bytes_below(folder: &Path) -> Vec<u8> {
    Vec::from_iter(files_below(folder).iter().flat_map(std::fs::read)).concat()
}
