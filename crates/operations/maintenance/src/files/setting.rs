//! The setting that names the bucket. It is in the log, so that all nodes, standby sites and backups have it. Only the command
//! line changes it.

use std::path::Path;

use alphorn_domain::Signer;
use alphorn_engine::Engine;
use alphorn_media::storage::Buckets;
use alphorn_object_storage::S3Access;
use alphorn_store::{Reader, StoreError, maintenance};
use anyhow::Context as _;
use serde::{Deserialize, Serialize};

use super::bucket::BucketFiles;

pub(super) const NAME: &str = "file_store";
const PURPOSE: &str = "file store";

/// Where files live. By default, that is the data directory, or the log servers of a cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct FileStore {
    pub(super) bucket: Option<StoredBucket>,
    /// The bucket from which files are being moved.
    pub(super) former: Option<StoredBucket>,
    /// Whether some files may still be in their former home.
    pub(super) is_moving: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct StoredBucket {
    pub(super) location: String,
    /// The bucket's marker has it too. So another address of the same bucket is never taken for another bucket.
    pub(super) id: String,
    /// The access key, sealed with the server's signing key.
    sealed: String,
}

impl StoredBucket {
    pub(super) fn new(
        engine: &Engine,
        location: String,
        id: String,
        access: &S3Access,
    ) -> serde_json::Result<Self> {
        let sealed = engine.signer().secrets().seal(PURPOSE, &serde_json::to_vec(access)?, engine.entropy());

        Ok(Self { location, id, sealed })
    }

    fn open(&self, signer: &Signer, is_read_only: bool) -> anyhow::Result<BucketFiles> {
        let opened = signer.secrets().open(PURPOSE, &self.sealed);
        let access: Option<S3Access> = opened.and_then(|bytes| serde_json::from_slice(&bytes).ok());
        let access = access.context("the server's signing key does not open the bucket's access key")?;

        Ok(BucketFiles::new(&self.location, &access, self.id.clone(), is_read_only)?)
    }
}

impl FileStore {
    /// Reads the setting.
    pub fn read(reader: &Reader<'_>) -> Result<Self, StoreError> {
        let setting = reader.settings()?.remove(NAME).map(serde_json::from_value).transpose();
        let invalid = |_| StoreError::Inconsistent("the setting of the file store is invalid".to_owned());

        Ok(setting.map_err(invalid)?.unwrap_or_default())
    }

    /// Reads the setting from the database at `path`.
    pub fn at(path: &Path) -> anyhow::Result<Self> {
        maintenance::read_at(path, Self::read).context("cannot read where files live")
    }

    /// The location of the bucket that receives new files.
    #[must_use]
    pub fn location(&self) -> Option<&str> {
        self.bucket.as_ref().map(|bucket| bucket.location.as_str())
    }

    /// Returns true if any file can be in a bucket.
    #[must_use]
    pub const fn uses_bucket(&self) -> bool {
        self.bucket.is_some() || self.former.is_some()
    }

    /// Returns true if no file depends on the data directory or the log servers.
    #[must_use]
    pub const fn is_all_in_bucket(&self) -> bool {
        self.bucket.is_some() && !self.is_moving
    }

    /// The id of the bucket that receives new files.
    pub(super) fn home_id(&self) -> Option<&str> {
        self.bucket.as_ref().map(|bucket| bucket.id.as_str())
    }

    /// Prepares access to the buckets.
    pub fn open(&self, signer: &Signer) -> anyhow::Result<Buckets> {
        Ok(buckets_of(&self.open_each(signer, false)?))
    }

    /// Returns the current and the former bucket.
    pub(super) fn open_each(
        &self,
        signer: &Signer,
        is_read_only: bool,
    ) -> anyhow::Result<[Option<BucketFiles>; 2]> {
        let open = |bucket: &Option<StoredBucket>| {
            bucket.as_ref().map(|it| it.open(signer, is_read_only)).transpose()
        };

        Ok([open(&self.bucket)?, open(&self.former)?])
    }
}

pub(super) fn buckets_of([current, former]: &[Option<BucketFiles>; 2]) -> Buckets {
    Buckets {
        current: current.as_ref().map(BucketFiles::shared),
        former: former.iter().map(BucketFiles::shared).collect(),
    }
}
