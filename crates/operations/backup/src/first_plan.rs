//! Starts backups with defaults, in two requests. The first one returns the recovery sheet and changes nothing, so nothing is
//! encrypted for a key that nobody has stored.

use std::path::{Path, PathBuf};

use alphorn_host::data_dir::write_file;
use alphorn_model::{TimestampMs, fact::Actor};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    Backups, NewKeys, PlanRequest, Target,
    error::{BackupError, Result, blocking},
    own_rehearsal::KEY_FILE,
    target::MARKER,
    time::DAY_MS,
};

/// The folder that the packages let the server write to.
pub(crate) const MOUNT_POINT: &str = "/mnt/alphorn-backup";
const PURPOSE: &str = "first backup plan";

/// The recovery key of backups that have not started yet.
#[derive(Serialize, Deserialize, JsonSchema)]
pub(crate) struct RecoverySheet {
    /// The folder of the backups.
    pub(crate) target: String,
    /// Whether it is on the disk of the data directory.
    same_disk: bool,
    /// The content of the file that `alphorn restore` reads. The server does not keep it.
    pub(crate) text: String,
    /// Starts the backups, within a day.
    pub(crate) ticket: String,
}

#[derive(Serialize, Deserialize)]
struct Ticket {
    target: String,
    keys: NewKeys,
    rehearsal_key: String,
    expires_at_ms: TimestampMs,
}

fn default_target(data_dir: &Path, is_node: bool) -> Result<PathBuf> {
    if Path::new(MOUNT_POINT).is_dir() {
        return Ok(MOUNT_POINT.into());
    }
    if is_node {
        return Err(BackupError::impossible(format!(
            "mount the same share at {MOUNT_POINT} on all machines of the cluster"
        )));
    }
    let mut beside = data_dir.canonicalize()?.into_os_string();
    beside.push("-backup");
    Ok(beside.into())
}

/// Creates the folder, or checks that it has nothing but earlier backups.
fn prepare_folder(target: &Path, data_dir: &Path) -> Result<()> {
    let name = target.display();
    if !target.is_dir() {
        std::fs::create_dir(target).map_err(|error| {
            BackupError::impossible(format!(
                "cannot create {name}: {error}. Mount a disk at {MOUNT_POINT}, and restart the server"
            ))
        })?;
    }
    if target.canonicalize()?.starts_with(data_dir.canonicalize()?) {
        return Err(BackupError::impossible("the backups must not be in the data directory"));
    }
    let mut entries = std::fs::read_dir(target)?.flatten();
    if !target.join(MARKER).exists() && entries.any(|entry| entry.file_name() != "lost+found") {
        return Err(BackupError::impossible(format!(
            "{name} has other files: backups need a folder of their own"
        )));
    }
    Ok(())
}

impl Backups {
    async fn require_no_plan(&self) -> Result<()> {
        match self.plan().await? {
            Some(plan) => Err(BackupError::impossible(format!(
                "backups go to {} already; `alphorn backup plan` changes that",
                plan.target
            ))),
            None => Ok(()),
        }
    }

    /// Creates the keys of the first plan, for a folder or the default one.
    pub(crate) async fn recovery_sheet(&self, target: Option<String>) -> Result<RecoverySheet> {
        self.require_no_plan().await?;
        if target.as_deref().is_some_and(Target::is_bucket) {
            return Err(BackupError::impossible("a bucket needs `alphorn backup plan --to URL --keys DIR`"));
        }
        let (data_dir, is_node) = (self.host.data_dir().to_owned(), self.host.is_node());
        let target = blocking(move || {
            let target =
                target.map_or_else(|| default_target(&data_dir, is_node), |target| Ok(target.into()))?;
            prepare_folder(&target, &data_dir).map(|()| target.to_string_lossy().into_owned())
        });
        let target = target.await?;
        let (keys, [recovery, rehearsal]) = NewKeys::generate(&target, self.engine.entropy());
        let title = format!(
            "Recovery sheet for the backups of the Alphorn server {}\n\
             # Whoever has this sheet and the backups can read everything that is not end-to-end encrypted.\n\
             # On a new machine, first install Alphorn, skip its setup page, and mount the disk with the backups.\n\
             # To restore: stop the server, move its data directory away, and run `alphorn restore THIS_FILE`.\n\
             # From paper, type the next three lines into a file, including the signs #.",
            self.engine.server_name()
        );
        let ticket = Ticket {
            target: target.clone(),
            keys,
            rehearsal_key: rehearsal.text("With this key, the server rehearses restores").to_string(),
            expires_at_ms: self.engine.now_ms() + DAY_MS,
        };
        Ok(RecoverySheet {
            same_disk: self.is_on_same_disk(&target).await,
            target,
            text: recovery.text(&title).to_string(),
            ticket: self.engine.seal(PURPOSE, &ticket),
        })
    }

    /// Starts the backups of a recovery sheet.
    pub(crate) async fn start_with(&self, actor: Actor, ticket: &str) -> Result<()> {
        let ticket = self
            .engine
            .open::<Ticket>(PURPOSE, ticket)
            .filter(|ticket| ticket.expires_at_ms > self.engine.now_ms());
        let Ticket { target, keys, rehearsal_key, .. } = ticket
            .ok_or_else(|| BackupError::impossible("this recovery sheet has expired: create a new one"))?;
        let _one_at_a_time = self.starting.lock().await;
        self.engine.read_barrier().await?;
        self.require_no_plan().await?;
        let path = self.host.data_dir().join(KEY_FILE);
        blocking(move || write_file(&path, rehearsal_key.as_bytes(), 0o600).map_err(BackupError::impossible))
            .await?;
        self.set_plan(actor, PlanRequest { target: Some(target), keys: Some(keys), ..PlanRequest::default() })
            .await
    }
}
