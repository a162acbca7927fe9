//! Limits of the media repository.

use std::time::Duration;

/// The limits that an administrator can configure. Each one limits a resource that untrusted users can use.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MediaConfig {
    /// Maximum size of an upload in bytes. Clients read it from `GET /_matrix/client/v1/media/config`.
    pub upload_size_bytes_max: u64,
    /// Maximum size of a file for which thumbnails are created, in bytes.
    pub thumbnail_source_bytes_max: u64,
    /// Maximum number of pixels of a source image.
    pub thumbnail_source_pixels_max: u64,
    /// Maximum length of a source image's longer side, in pixels.
    pub thumbnail_source_side_max: u32,
    /// Maximum memory for decoding an image, in bytes.
    pub thumbnail_decode_bytes_max: u64,
    /// Maximum number of thumbnails that are created at the same time.
    pub thumbnail_workers: usize,
    /// Maximum number of requests that wait for a worker. Further ones are refused.
    pub thumbnail_queue_max: usize,
    /// Maximum duration of a thumbnail request in milliseconds, including the waiting time.
    pub thumbnail_time_ms_max: u64,
    /// Maximum size of all stored thumbnails in bytes. The oldest ones are deleted, and can be created again.
    pub thumbnail_cache_bytes_max: u64,
    /// Maximum size of an animated image that is served unchanged as an animated thumbnail, in bytes.
    pub animated_bytes_max: u64,
}

impl Default for MediaConfig {
    fn default() -> Self {
        Self {
            upload_size_bytes_max: 100 * 1024 * 1024,
            thumbnail_source_bytes_max: 40 * 1024 * 1024,
            thumbnail_source_pixels_max: 210_000_000,
            thumbnail_source_side_max: 32_767,
            thumbnail_decode_bytes_max: 160 * 1024 * 1024,
            thumbnail_workers: 2,
            thumbnail_queue_max: 64,
            thumbnail_time_ms_max: 15_000,
            thumbnail_cache_bytes_max: 2 * 1024 * 1024 * 1024,
            animated_bytes_max: 2 * 1024 * 1024,
        }
    }
}

impl MediaConfig {
    /// `thumbnail_time_ms_max` as a duration.
    #[must_use]
    pub fn thumbnail_time_max(&self) -> Duration {
        Duration::from_millis(self.thumbnail_time_ms_max)
    }
}
