//! Layer 1: stores uploaded files, creates thumbnails, and decides with which headers content may be served. The crate
//! knows neither HTTP nor the store nor the engine: access control and metadata are handled in higher layers.
//!
//! Specification: Client-Server API, "Content repository".

mod blob_key;
pub mod config;
pub mod content_type;
pub mod file_name;
pub mod image_header;
mod media_id;
mod repository;
pub mod storage;
pub mod thumbnail;

pub use blob_key::{BlobKey, InvalidBlobKey};
pub use config::MediaConfig;
pub use image_header::{HeaderError, ImageFormat, ImageHeader, inspect_header};
pub use media_id::{InvalidMediaId, MediaId};
pub use repository::{MediaRepository, Thumbnail};
pub use storage::{BlobRead, ContentHash, ContentInfo, PutError, StorageError, StoredBlob, UploadPart};
pub use thumbnail::{Method, ThumbnailError, ThumbnailRequest, render_thumbnail};
