//! A sealed archive for tests: a key ceremony, the real archiver, and a client that encrypts.

mod sender;

use std::{
    fmt::Display,
    fs::File,
    path::{Path, PathBuf},
    process::{Command, Output},
    time::{Duration, Instant},
};

use alphorn_archive_keys::{ArchiveKey, KeyError, Manifest, Share};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::{Server, User, binary, failure::fail, process::Process};

pub use sender::Sender;

/// The archive's account on a test server.
pub const ARCHIVE_USER: &str = "@archive:test.localhost";

/// The id of the class that [`Archive::set_up`] creates.
pub const ARCHIVED_CLASS: &str = "trading";

const TIMEOUT: Duration = Duration::from_secs(60);

fn or_fail<T>(result: Result<T, impl Display>) -> T {
    result.unwrap_or_else(|error| fail(&error))
}

fn json_of(output: &Output) -> Value {
    if !output.status.success() {
        fail(&format!("the command failed: {}", String::from_utf8_lossy(&output.stderr)));
    }
    serde_json::from_slice(&output.stdout).unwrap_or_default()
}

/// Runs a command with the configuration of a server, and returns its result.
pub async fn command(server: &Server, arguments: &[&str]) -> Value {
    json_of(&server.run_async(&[arguments, &["--json"]].concat()).await)
}

/// Waits until the result of `alphorn archive status` meets a condition, and returns it.
pub async fn status_when(server: &Server, condition: impl Fn(&Value) -> bool) -> Value {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let status = command(server, &["archive", "status"]).await;
        if condition(&status) {
            return status;
        }
        if Instant::now() > deadline {
            fail(&format!("the archive did not reach the expected state: {status}\n{}", server.log_tail()));
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

/// The files of a ceremony with five officers, three of whom open the archive, and the archiver's process.
pub struct Archive {
    /// Ends before its folder is removed.
    archiver: Option<Process>,
    folder: TempDir,
}

impl Archive {
    /// Holds a ceremony.
    #[must_use]
    pub fn ceremony() -> Self {
        let archive = Self { archiver: None, folder: or_fail(tempfile::tempdir()) };
        let mut command = Command::new(or_fail(binary::alphorn()));
        command.args(["archive", "ceremony", "--json", "--out"]).arg(archive.file(""));
        command.args(["Ada", "Ben", "Cem", "Dora", "Emil"].map(|name| format!("--officer={name}")));
        json_of(&or_fail(command.output()));
        archive
    }

    /// Gives a server an archive with a running archiver, a journal, and the class [`ARCHIVED_CLASS`]. A message without
    /// a key counts as a gap after a second.
    pub async fn set_up(server: &Server) -> Self {
        let mut archive = Self::ceremony();
        archive.install(server).await;
        archive.start_archiver(server);
        archive.plan_journal(server).await;
        status_when(server, |status| status["archive"]["archivers"][0].is_object()).await;
        command(
            server,
            &["class", "save", ARCHIVED_CLASS, "--name", "Trading", "--days", "3650", "--archive"],
        )
        .await;
        archive
    }

    /// Installs the manifest.
    pub async fn install(&self, server: &Server) {
        let manifest = self.file("archive.json");
        command(server, &["archive", "install", &manifest.to_string_lossy(), "--grace-seconds", "1"]).await;
    }

    /// Lets the server write its journal to [`Archive::journal_dir`].
    pub async fn plan_journal(&self, server: &Server) {
        let folder = self.journal_dir();
        or_fail(std::fs::create_dir_all(&folder));
        command(server, &["journal", "plan", "--to", &folder.to_string_lossy(), "--interval-seconds", "1"])
            .await;
    }

    /// A file of the ceremony: `archive.json`, `archiver.key`, or `share-1.txt` to `share-5.txt`.
    #[must_use]
    pub fn file(&self, name: &str) -> PathBuf {
        self.folder.path().join("ceremony").join(name)
    }

    /// The archiver's state.
    #[must_use]
    pub fn state_dir(&self) -> PathBuf {
        self.folder.path().join("archiver")
    }

    /// The target of the journal.
    #[must_use]
    pub fn journal_dir(&self) -> PathBuf {
        self.folder.path().join("journal")
    }

    /// What the archiver has logged.
    #[must_use]
    pub fn archiver_log(&self) -> String {
        std::fs::read_to_string(self.folder.path().join("archiver.log")).unwrap_or_default()
    }

    /// The manifest.
    #[must_use]
    pub fn manifest(&self) -> Manifest {
        or_fail(Manifest::parse(&or_fail(std::fs::read(self.file("archive.json")))))
    }

    /// Combines the shares with these numbers.
    ///
    /// # Errors
    /// If they are too few.
    pub fn key(&self, numbers: &[u8]) -> Result<ArchiveKey, KeyError> {
        ArchiveKey::combine(&self.manifest(), &self.shares(numbers))
    }

    /// Returns true if these shares give the key to an attacker, who ignores how many the manifest requires.
    #[must_use]
    pub fn opens_without_threshold(&self, numbers: &[u8]) -> bool {
        let mut manifest = self.manifest();
        manifest.threshold = 1;
        ArchiveKey::combine(&manifest, &self.shares(numbers)).is_ok()
    }

    fn shares(&self, numbers: &[u8]) -> Vec<Share> {
        let read = |number| or_fail(std::fs::read(self.file(&format!("share-{number}.txt"))));
        numbers.iter().map(|number| or_fail(Share::read(&read(number), None))).collect()
    }

    /// Gives the archiver rules for supervised rooms, from its next start on.
    pub fn set_supervision(&self, rules: &str) {
        or_fail(std::fs::write(self.file("supervision.toml"), rules));
    }

    /// Starts the archiver, after killing the running one.
    pub fn start_archiver(&mut self, server: &Server) {
        self.start_archiver_at(&format!("http://{}", server.address()));
    }

    /// Like [`Archive::start_archiver`], for a server at a URL.
    pub fn start_archiver_at(&mut self, url: &str) {
        self.kill_archiver();
        let log = File::options().create(true).append(true).open(self.folder.path().join("archiver.log"));
        let mut command = Command::new(or_fail(binary::alphorn()));
        command.args(["archive", "run", "--server", url, "--state-dir"]).arg(self.state_dir());
        command.arg("--manifest").arg(self.file("archive.json")).arg("--key").arg(self.file("archiver.key"));
        if self.file("supervision.toml").exists() {
            command.arg("--supervision").arg(self.file("supervision.toml"));
        }
        self.archiver = Some(or_fail(Process::spawn(command.stderr(or_fail(log)))));
    }

    /// Kills the archiver with SIGKILL.
    pub fn kill_archiver(&mut self) {
        self.archiver = None;
    }
}

/// Creates an encrypted room of the class [`ARCHIVED_CLASS`].
pub async fn create_archived_room(creator: &User, invite: &[&User]) -> String {
    let invite: Vec<&str> = invite.iter().map(|user| user.user_id.as_str()).collect();
    let encryption =
        json!({ "type": "m.room.encryption", "content": { "algorithm": alphorn_archive_keys::MEGOLM } });
    creator
        .create_room(
            json!({ "io.alphorn.class": ARCHIVED_CLASS, "invite": invite, "initial_state": [encryption] }),
        )
        .await
}

/// Returns the contents of all files below a folder. Files that disappear meanwhile are left out.
#[must_use]
pub fn all_bytes(path: &Path) -> Vec<u8> {
    match std::fs::read_dir(path) {
        Ok(entries) => entries.flatten().flat_map(|entry| all_bytes(&entry.path())).collect(),
        Err(_) if path.is_file() => std::fs::read(path).unwrap_or_default(),
        Err(_) => Vec::new(),
    }
}
