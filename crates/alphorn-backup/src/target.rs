//! Where objects are stored: a folder, or a bucket of an S3 server. Names have `/` between their parts.

mod folder;
mod s3;

use alphorn_model::TimestampMs;
use bytes::Bytes;
use serde::{Deserialize, Serialize};

use self::{folder::Folder, s3::Bucket};
use crate::error::{BackupError, Result};

/// Names the server whose backups a target has. If a folder lacks it, its disk is not mounted.
const MARKER: &str = "alphorn-backups.txt";

/// How an S3 server is accessed.
#[derive(Clone, Serialize, Deserialize)]
pub struct S3Access {
    /// The id of the access key.
    pub key_id: String,
    /// Its secret.
    pub secret: String,
    /// The region of the bucket.
    pub region: String,
    /// Additional certificate authorities.
    pub ca_pem: Option<String>,
}

/// A folder or a bucket.
pub struct Target(Kind);

enum Kind {
    Folder(Folder),
    Bucket(Box<Bucket>),
}

impl Target {
    /// Returns true if a location is the URL of a bucket.
    #[must_use]
    pub fn is_bucket(location: &str) -> bool {
        location.contains("://")
    }

    /// Prepares access to a folder, or to `https://HOST/BUCKET/PREFIX`.
    ///
    /// # Errors
    /// If the location is invalid, or a bucket lacks its access key.
    pub fn new(location: &str, access: Option<&S3Access>) -> Result<Self> {
        if !Self::is_bucket(location) {
            return Ok(Self(Kind::Folder(Folder::new(location)?)));
        }
        let missing = "a bucket needs the environment variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
        let access = access.ok_or_else(|| BackupError::impossible(missing))?;
        Ok(Self(Kind::Bucket(Box::new(Bucket::new(location, access)?))))
    }

    /// Reserves the target for a server. Two servers would delete each other's backups.
    pub(crate) async fn claim(&self, server: &str) -> Result<()> {
        if self.get(MARKER).await?.is_some() {
            self.check(server).await?;
        }
        let marker = Bytes::from(marker(server));
        match &self.0 {
            Kind::Folder(folder) => folder.claim(marker).await,
            Kind::Bucket(bucket) => bucket.put(MARKER, marker, None).await,
        }
    }

    /// Checks that the target is there, and belongs to this server.
    pub(crate) async fn check(&self, server: &str) -> Result<()> {
        match self.get(MARKER).await? {
            Some(found) if found == marker(server).as_bytes() => Ok(()),
            Some(_) => Err(BackupError::Target("it contains the backups of another server".to_owned())),
            None => Err(BackupError::Target(format!("it lacks {MARKER}: is its disk mounted?"))),
        }
    }

    /// Stores an object durably and completely, or not at all. Only buckets have locks.
    pub(crate) async fn put(
        &self,
        name: &str,
        content: Bytes,
        locked_until: Option<TimestampMs>,
    ) -> Result<()> {
        match &self.0 {
            Kind::Folder(folder) => folder.put(name, content).await,
            Kind::Bucket(bucket) => bucket.put(name, content, locked_until).await,
        }
    }

    pub(crate) async fn get(&self, name: &str) -> Result<Option<Bytes>> {
        match &self.0 {
            Kind::Folder(folder) => folder.get(name).await,
            Kind::Bucket(bucket) => bucket.get(name).await,
        }
    }

    /// Returns true if an object exists, and extends its lock if that ends earlier.
    pub(crate) async fn retain(&self, name: &str, locked_until: Option<TimestampMs>) -> Result<bool> {
        match &self.0 {
            Kind::Folder(folder) => folder.exists(name).await,
            Kind::Bucket(bucket) => bucket.retain(name, locked_until).await,
        }
    }

    /// Returns the sorted names of the objects and folders in a folder.
    pub(crate) async fn list(&self, folder: &str) -> Result<Vec<String>> {
        let mut names = match &self.0 {
            Kind::Folder(root) => root.list(folder).await?,
            Kind::Bucket(bucket) => bucket.list(folder).await?,
        };
        // Names are used in paths again.
        names.retain(|name| !name.is_empty() && !name.starts_with('.') && !name.contains('/'));
        names.sort_unstable();
        Ok(names)
    }

    /// Deletes an object with all its versions. Returns false if the target refuses, as it does for locked ones.
    pub(crate) async fn delete(&self, name: &str) -> Result<bool> {
        match &self.0 {
            Kind::Folder(folder) => folder.delete(name).await.map(|()| true),
            Kind::Bucket(bucket) => bucket.delete(name).await,
        }
    }

    /// Deletes what interrupted writes have left before this time.
    pub(crate) async fn delete_unfinished(&self, before: TimestampMs) -> Result<()> {
        match &self.0 {
            Kind::Folder(folder) => folder.delete_unfinished(before).await,
            Kind::Bucket(_) => Ok(()),
        }
    }

    /// Returns true if the target says that it has Object Lock.
    pub(crate) async fn offers_locks(&self) -> Result<bool> {
        match &self.0 {
            Kind::Folder(_) => Ok(false),
            Kind::Bucket(bucket) => bucket.offers_locks().await,
        }
    }

    /// Returns the time of a bucket's server, if it states one.
    pub(crate) async fn time(&self) -> Result<Option<TimestampMs>> {
        match &self.0 {
            Kind::Folder(_) => Ok(None),
            Kind::Bucket(bucket) => bucket.time().await,
        }
    }

    /// Stores a locked object, and tries to delete it. Returns true if it is still there.
    pub(crate) async fn probe_lock(&self, name: &str, locked_until: TimestampMs) -> Result<bool> {
        self.put(name, Bytes::from_static(b"This object must not be deletable.\n"), Some(locked_until))
            .await?;
        self.delete(name).await?;
        self.retain(name, None).await
    }
}

fn marker(server: &str) -> String {
    format!("Encrypted backups of the Alphorn server {server}\n")
}
