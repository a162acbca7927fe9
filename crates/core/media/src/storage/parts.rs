//! Parts of an upload that is not complete. No record refers to them, so garbage collection deletes abandoned ones.

use sha2::{Digest as _, Sha256};

use super::{BlobRead, ObjectPath, Storage, StorageError};
use crate::BlobKey;

/// Its key follows from its owner and its content, so every node finds it, and no other user.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct UploadPart {
    /// Where it is stored.
    pub key: BlobKey,
    sha256: String,
}

impl UploadPart {
    /// `sha256` is in lowercase hexadecimal digits.
    #[must_use]
    pub fn with_hash(owner: &str, sha256: String) -> Self {
        let hash: [u8; 32] = Sha256::digest(format!("{owner}\0{sha256}")).into();
        Self { key: BlobKey::from_random(hash.first_chunk().copied().unwrap_or_default()), sha256 }
    }

    /// The part with this content.
    #[must_use]
    pub fn of(owner: &str, content: &[u8]) -> Self {
        Self::with_hash(owner, hex::encode(Sha256::digest(content)))
    }
}

impl Storage {
    /// Opens a part, whichever node has received it.
    pub async fn read_part(&self, part: &UploadPart) -> Result<BlobRead, StorageError> {
        let path = ObjectPath::original(&part.key);
        if !self.0.files.contains(&path).await? {
            // The client sends again what only a former home has.
            self.fetch_from(Vec::from_iter(self.home()), &path, &part.sha256).await?;
        }

        self.0.files.read(&path, None).await
    }
}
