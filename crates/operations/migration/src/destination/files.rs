//! Writes media files.

use alphorn_media::{BlobKey, MediaId, PutError, content_type, file_name};
use alphorn_model::{Aggregate, Fact, OwnedUserId, TimestampMs, fact::MediaFact};
use serde::{Deserialize, Serialize};

use super::{Target, marked};
use crate::{
    Error, Result,
    account::storable,
    archive::Archive,
    report::{FILE_DAMAGED, FILE_MISSING, printable},
};

/// The key of the mark of a file. Its value says whether the source had quarantined it.
const MARK: &str = "quarantined";

/// The description of a media file.
#[derive(Serialize, Deserialize)]
pub(crate) struct MediaFile {
    pub(crate) id: String,
    pub(crate) user_id: OwnedUserId,
    pub(crate) created_at: TimestampMs,
    pub(crate) content_type: Option<String>,
    pub(crate) file_name: Option<String>,
    pub(crate) quarantined: bool,
    /// The expected hash, in hexadecimal digits.
    pub(crate) sha256: Option<String>,
}

impl Target<'_> {
    /// Copies a file of an archive, unless an earlier import has. Returns false if the file is missing or damaged.
    pub(crate) async fn put_file(&mut self, file: MediaFile, archive: &Archive, path: &str) -> Result<bool> {
        let aggregate = Aggregate::Media(file.id.clone());
        let quarantined = file.quarantined.to_string();
        let mut facts = vec![
            Fact::Media(MediaFact::QuarantineChanged { quarantined: file.quarantined }),
            marked(MARK, Some(&quarantined)),
        ];
        if let Some(known) = self.mark(&aggregate, MARK)? {
            if known != quarantined {
                self.append(aggregate, facts).await?;
            }
            return Ok(true);
        }
        if MediaId::parse(&file.id).is_err()
            || self.read(|reader| reader.media_row_even_if_hidden(&file.id))?.is_some()
        {
            self.report.note("Not imported: files whose id is invalid or already taken", &file.id);
            return Ok(false);
        }
        let Some(size_bytes) = archive.size_bytes(path)? else {
            self.report.note(FILE_MISSING, path);
            return Ok(false);
        };
        let mut random = [0; 16];
        self.engine.entropy().fill(&mut random);
        let (key, mut sha256) = (BlobKey::from_random(random), String::new());
        if let Some(storage) = self.storage {
            self.engine.write_budget().check_disk_space().map_err(Error::Log)?;
            let mut chunks = archive.chunks(path);
            let body = futures_util::stream::poll_fn(move |context| chunks.poll_recv(context));
            let stored = match storage.put(&key, body, size_bytes).await {
                Err(PutError::Storage(error)) => return Err(Error::writing(printable(path))(error)),
                stored => stored.ok().filter(|stored| stored.size_bytes == size_bytes),
            };
            sha256 = stored.map(|stored| stored.sha256.to_hex()).unwrap_or_default();
            // Garbage collection deletes what was stored of it.
            if sha256.is_empty() || file.sha256.is_some_and(|expected| expected != sha256) {
                self.report.note(FILE_DAMAGED, path);
                return Ok(false);
            }
        }
        let uploaded = MediaFact::Uploaded {
            user: file.user_id,
            content_type: content_type::sanitize(file.content_type.as_deref()),
            file_name: file.file_name.as_deref().and_then(file_name::sanitize),
            size_bytes: storable(size_bytes),
            sha256,
            object: key.to_string(),
        };
        facts.insert(0, Fact::Media(uploaded));
        self.append_at(aggregate, None, file.created_at, facts).await?;
        self.report.count("files", 1);
        self.report.count("bytes of files", usize::try_from(size_bytes).unwrap_or(usize::MAX));
        Ok(true)
    }
}
