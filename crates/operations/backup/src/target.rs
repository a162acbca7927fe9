//! The target of backups, which belongs to one server.

use std::ops::Deref;

use alphorn_object_storage::{Layout, S3Access};

use crate::{
    error::{BackupError, Result},
    names::RESULTS,
};

/// Names the server whose backups a target has.
pub(crate) const MARKER: &str = "alphorn-backups.txt";

/// Objects are encrypted, so the rehearsal machine's user may read them. It writes its results as any user, and only signed
/// ones count as a success.
const LAYOUT: Layout =
    Layout { marker: MARKER, file_mode: 0o644, folder_mode: 0o755, open_folder: Some(RESULTS) };

/// A folder or a bucket with backups.
pub struct Target {
    objects: alphorn_object_storage::Target,
    location: String,
}

impl Deref for Target {
    type Target = alphorn_object_storage::Target;

    fn deref(&self) -> &alphorn_object_storage::Target {
        &self.objects
    }
}

impl Target {
    /// Returns true if a location is the URL of a bucket.
    #[must_use]
    pub fn is_bucket(location: &str) -> bool {
        alphorn_object_storage::Target::is_bucket(location)
    }

    /// Prepares access to a folder, or to `https://HOST/BUCKET/PREFIX`.
    ///
    /// # Errors
    /// If the location is invalid, or a bucket lacks its access key.
    pub fn new(location: &str, access: Option<&S3Access>) -> Result<Self> {
        let objects = alphorn_object_storage::Target::new(location, access, LAYOUT)?;
        Ok(Self { objects, location: location.to_owned() })
    }

    /// Lets a mute server read from it.
    pub(crate) fn ignore_mute(&mut self) {
        self.objects.ignore_mute();
    }

    /// Reserves the target for a server. Two servers would delete each other's backups.
    pub(crate) async fn claim(&self, server: &str) -> Result<()> {
        if self.get(MARKER).await?.is_some() {
            self.check(server).await?;
        }
        Ok(self.put_marker(marker(server).into()).await?)
    }

    /// Checks that the target is there, and belongs to this server.
    pub(crate) async fn check(&self, server: &str) -> Result<()> {
        match self.get(MARKER).await? {
            Some(found) if found == marker(server).as_bytes() => Ok(()),
            Some(_) => Err(BackupError::Target("it contains the backups of another server".to_owned())),
            None => Err(self.absent()),
        }
    }

    /// Checks that the target is there.
    pub(crate) async fn check_presence(&self) -> Result<()> {
        self.get(MARKER).await?.map(drop).ok_or_else(|| self.absent())
    }

    fn absent(&self) -> BackupError {
        BackupError::Target(format!("{} lacks {MARKER}: is its disk mounted?", self.location))
    }
}

fn marker(server: &str) -> String {
    format!("Encrypted backups of the Alphorn server {server}\n")
}
