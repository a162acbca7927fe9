//! Layer 2: where backups, the journal and files are stored: a folder, or a bucket of an S3 server. Names have `/` between
//! their parts. Every function that returns a [`TargetError`] fails if the target is absent, full or too slow.

pub mod arguments;
mod folder;
mod s3;

use alphorn_model::TimestampMs;
use bytes::Bytes;
use serde::{Deserialize, Serialize};

use self::folder::Folder;
pub use self::s3::{
    Bucket,
    large::{ObjectPage, Upload},
};

/// The size of the largest object.
pub const OBJECT_BYTES_MAX: usize = 64 << 20;

/// Why a target cannot be used. Messages contain no secrets.
#[derive(Debug, thiserror::Error)]
pub enum TargetError {
    /// Its location or access is invalid.
    #[error("{0}")]
    Invalid(String),
    /// It is absent, full or too slow, or refuses a request.
    #[error("{0}")]
    Failed(String),
}

impl TargetError {
    fn invalid(why: impl ToString) -> Self {
        Self::Invalid(why.to_string())
    }
}

type Result<T> = std::result::Result<T, TargetError>;

/// What differs between the users of targets.
#[derive(Debug, Clone, Copy)]
pub struct Layout {
    /// The object that names the owner. If a folder lacks it, its disk is not mounted.
    pub marker: &'static str,
    /// The permissions of files.
    pub file_mode: u32,
    /// The permissions of folders.
    pub folder_mode: u32,
    /// A folder in which every user may write.
    pub open_folder: Option<&'static str>,
}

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
    pub fn new(location: &str, access: Option<&S3Access>, layout: Layout) -> Result<Self> {
        if !Self::is_bucket(location) {
            return Ok(Self(Kind::Folder(Folder::new(location, layout)?)));
        }
        let missing = "a bucket needs the environment variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
        let access = access.ok_or_else(|| TargetError::invalid(missing))?;
        Ok(Self(Kind::Bucket(Box::new(Bucket::new(location, access, layout.marker)?))))
    }

    /// Lets requests leave while the server is mute, so that a restored one can read its files.
    pub fn ignore_mute(&mut self) {
        if let Kind::Bucket(bucket) = &mut self.0 {
            bucket.ignore_mute();
        }
    }

    /// Writes the marker.
    pub async fn put_marker(&self, content: Bytes) -> Result<()> {
        match &self.0 {
            Kind::Folder(folder) => folder.claim(content).await,
            Kind::Bucket(bucket) => bucket.put(bucket.marker, content, None).await,
        }
    }

    /// Like [`Target::put`], but returns false and changes nothing if the object exists.
    pub async fn create(
        &self,
        name: &str,
        content: Bytes,
        locked_until: Option<TimestampMs>,
    ) -> Result<bool> {
        match &self.0 {
            Kind::Folder(folder) => folder.store(name, content, folder::link).await,
            Kind::Bucket(bucket) => bucket.create(name, content, locked_until).await,
        }
    }

    /// Returns when the lock of an object ends, if it exists and has one.
    pub async fn locked_until(&self, name: &str) -> Result<Option<TimestampMs>> {
        match &self.0 {
            Kind::Folder(_) => Ok(None),
            Kind::Bucket(bucket) => bucket.locked_until(name).await,
        }
    }

    /// Stores an object durably and completely, or not at all. Only buckets have locks.
    pub async fn put(&self, name: &str, content: Bytes, locked_until: Option<TimestampMs>) -> Result<()> {
        match &self.0 {
            Kind::Folder(folder) => folder.store(name, content, folder::rename).await.map(drop),
            Kind::Bucket(bucket) => bucket.put(name, content, locked_until).await,
        }
    }

    /// Returns an object, if it exists.
    pub async fn get(&self, name: &str) -> Result<Option<Bytes>> {
        match &self.0 {
            Kind::Folder(folder) => folder.get(name).await,
            Kind::Bucket(bucket) => bucket.get(name).await,
        }
    }

    /// Returns true if an object exists, and extends its lock if that ends earlier.
    pub async fn retain(&self, name: &str, locked_until: Option<TimestampMs>) -> Result<bool> {
        match &self.0 {
            Kind::Folder(folder) => folder.exists(name).await,
            Kind::Bucket(bucket) => bucket.retain(name, locked_until).await,
        }
    }

    /// Returns the sorted names of the objects and folders in a folder.
    pub async fn list(&self, folder: &str) -> Result<Vec<String>> {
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
    pub async fn delete(&self, name: &str) -> Result<bool> {
        match &self.0 {
            Kind::Folder(folder) => folder.delete(name).await.map(|()| true),
            Kind::Bucket(bucket) => bucket.delete(name).await,
        }
    }

    /// Deletes what interrupted writes have left before this time.
    pub async fn delete_unfinished(&self, before: TimestampMs) -> Result<()> {
        match &self.0 {
            Kind::Folder(folder) => folder.delete_unfinished(before).await,
            Kind::Bucket(_) => Ok(()),
        }
    }

    /// Returns true if the target says that it has Object Lock.
    pub async fn offers_locks(&self) -> Result<bool> {
        match &self.0 {
            Kind::Folder(_) => Ok(false),
            Kind::Bucket(bucket) => bucket.offers_locks().await,
        }
    }

    /// Returns the time of a bucket's server, if it states one.
    pub async fn time(&self) -> Result<Option<TimestampMs>> {
        match &self.0 {
            Kind::Folder(_) => Ok(None),
            Kind::Bucket(bucket) => bucket.time().await,
        }
    }

    /// Stores a locked object, and tries to delete it. Returns true if it is still there.
    pub async fn probe_lock(&self, name: &str, locked_until: TimestampMs) -> Result<bool> {
        self.put(name, Bytes::from_static(b"This object must not be deletable.\n"), Some(locked_until))
            .await?;
        self.delete(name).await?;
        self.retain(name, None).await
    }
}
