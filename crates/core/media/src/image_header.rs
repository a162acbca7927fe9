//! Parses the headers of images before they are decoded.
//!
//! Nothing is decoded or allocated here, and parsing only moves forward. So limits on dimensions and memory are
//! enforced before an image causes any cost, whatever content type the uploader specified.

mod bytes;
mod gif;
mod jpeg;
mod png;
mod webp;

/// An image format for which thumbnails can be created.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum ImageFormat {
    /// PNG, and APNG.
    Png,
    /// JPEG.
    Jpeg,
    /// GIF.
    Gif,
    /// WebP.
    WebP,
}

impl ImageFormat {
    /// The content type of the format.
    #[must_use]
    pub fn content_type(self) -> &'static str {
        match self {
            Self::Png => "image/png",
            Self::Jpeg => "image/jpeg",
            Self::Gif => "image/gif",
            Self::WebP => "image/webp",
        }
    }

    /// The usual file extension.
    #[must_use]
    pub fn extension(self) -> &'static str {
        match self {
            Self::Png => "png",
            Self::Jpeg => "jpg",
            Self::Gif => "gif",
            Self::WebP => "webp",
        }
    }
}

/// The header of an image.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ImageHeader {
    /// The format, as detected from the magic bytes.
    pub format: ImageFormat,
    /// The stored width in pixels, without the EXIF orientation. Never 0.
    pub width: u32,
    /// The stored height in pixels, without the EXIF orientation. Never 0.
    pub height: u32,
    /// Whether the image has more than one frame.
    pub animated: bool,
    /// The memory that a decoder needs per pixel, including temporary buffers.
    decode_bytes_per_pixel: u32,
}

impl ImageHeader {
    /// The number of pixels.
    #[must_use]
    pub fn pixels(&self) -> u64 {
        u64::from(self.width).saturating_mul(u64::from(self.height))
    }

    /// A generous estimate of the memory for decoding, in bytes.
    #[must_use]
    pub fn decode_bytes(&self) -> u64 {
        self.pixels().saturating_mul(u64::from(self.decode_bytes_per_pixel))
    }
}

/// The image header is invalid or unsupported.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum HeaderError {
    /// The magic bytes are unknown.
    #[error("not an image of a known format")]
    UnknownFormat,
    /// The header is incomplete.
    #[error("image ends within its header")]
    Truncated,
    /// The header is malformed.
    #[error("image header is malformed")]
    Malformed,
    /// The width or height is 0.
    #[error("image has no pixels")]
    Empty,
}

/// Detects the format from the magic bytes. SVG is not supported, because it can contain scripts.
#[must_use]
pub fn detect_format(bytes: &[u8]) -> Option<ImageFormat> {
    if bytes.starts_with(png::MAGIC) {
        Some(ImageFormat::Png)
    } else if bytes.starts_with(&[0xff, 0xd8, 0xff]) {
        Some(ImageFormat::Jpeg)
    } else if bytes.starts_with(b"GIF87a") || bytes.starts_with(b"GIF89a") {
        Some(ImageFormat::Gif)
    } else if bytes.starts_with(b"RIFF") && bytes.get(8..12) == Some(b"WEBP") {
        Some(ImageFormat::WebP)
    } else {
        None
    }
}

/// Parses the header of an image. If only the beginning of a file is given, `animated` may be false for an animated
/// image.
pub fn inspect_header(bytes: &[u8]) -> Result<ImageHeader, HeaderError> {
    let header = match detect_format(bytes).ok_or(HeaderError::UnknownFormat)? {
        ImageFormat::Png => png::inspect(bytes),
        ImageFormat::Jpeg => jpeg::inspect(bytes),
        ImageFormat::Gif => gif::inspect(bytes),
        ImageFormat::WebP => webp::inspect(bytes),
    }?;
    if header.width == 0 || header.height == 0 { Err(HeaderError::Empty) } else { Ok(header) }
}

#[cfg(test)]
mod tests;
