//! Blob keys: the names of stored files.
//!
//! A key belongs to an upload attempt, not to the content. Two uploads never share a file, so deleting one does not
//! affect the other, and two attempts for the same media id cannot overwrite each other (the log decides which of them
//! is valid). The metadata contains the hash of the content, so that backups can be verified.

use std::fmt;

/// The name of a stored file: 32 lowercase hexadecimal digits, which are distinct on every file system.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct BlobKey(String);

/// The text is not a valid blob key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("a blob key must have {} lowercase hexadecimal digits", BlobKey::LENGTH)]
pub struct InvalidBlobKey;

impl BlobKey {
    const LENGTH: usize = 32;

    /// Creates a key from random bytes.
    #[must_use]
    pub fn from_random(random: [u8; 16]) -> Self {
        Self(hex::encode(random))
    }

    /// Parses a key.
    pub fn parse(text: &str) -> Result<Self, InvalidBlobKey> {
        let valid = text.len() == Self::LENGTH
            && text.bytes().all(|byte| byte.is_ascii_digit() || (b'a'..=b'f').contains(&byte));
        if valid { Ok(Self(text.to_owned())) } else { Err(InvalidBlobKey) }
    }

    /// Parses the name that an upload has in a shared store. Other objects have none of this form.
    #[must_use]
    pub fn of_name(name: &str) -> Option<Self> {
        let (folders, key) = name.rsplit_once('/')?;

        Self::parse(key).ok().filter(|key| folders == format!("{}/{}", key.shard(), key.subshard()))
    }

    /// The key as text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The first two digits, which distribute the keys over 256 folders.
    pub(crate) fn shard(&self) -> &str {
        self.0.get(..2).unwrap_or_default()
    }

    /// The third and fourth digit, which distribute the keys of each folder over 256 more.
    pub(crate) fn subshard(&self) -> &str {
        self.0.get(2..4).unwrap_or_default()
    }
}

impl fmt::Display for BlobKey {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_round_trip_and_invalid_ones_are_rejected() {
        let key = BlobKey::from_random([0xab; 16]);
        assert_eq!(BlobKey::parse(key.as_str()), Ok(key.clone()));
        assert_eq!((key.shard(), key.subshard()), ("ab", "ab"));
        for text in ["", "ab", "../../../../../../../../../../ab", &"A".repeat(32), &"g".repeat(32)] {
            assert_eq!(BlobKey::parse(text), Err(InvalidBlobKey), "{text:?}");
        }
    }
}
