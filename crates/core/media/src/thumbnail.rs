//! Thumbnails: the available sizes, and how a request is mapped to one of them.
//!
//! Specification: Client-Server API, "Thumbnails". Requested sizes are rounded up to a short list, so that each file
//! has few thumbnails. None is smaller than requested, or larger than the original.

mod colour;
mod jpeg;
mod render;
mod rows;
mod workers;

pub(crate) use render::{RenderResult, render};
pub(crate) use workers::{CancelFlag, Workers};

use crate::{StorageError, config::MediaConfig, image_header::HeaderError};

/// The sizes of scaled thumbnails: those of the specification, and one for high-resolution displays.
const SCALED_SIZES: &[(u32, u32)] = &[(320, 240), (640, 480), (800, 600), (1600, 1200)];

/// The longer sides of cropped thumbnails: 32 and 96 from the specification for avatars, and the widths of
/// `SCALED_SIZES` for clients that fill a larger area.
const CROPPED_SIDES: &[u32] = &[32, 96, 320, 640, 800, 1600];

/// Maximum length of a thumbnail's side. It also applies to very long images whose shorter side is then smaller than
/// requested.
const SIDE_MAX: u32 = 4096;

/// How an image is fitted to the requested size.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Method {
    /// The whole image, with its own aspect ratio.
    Scale,
    /// The centre of the image, with the requested aspect ratio.
    Crop,
}

/// A thumbnail request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ThumbnailRequest {
    width: u32,
    height: u32,
    method: Method,
    animated: bool,
}

/// Why a thumbnail cannot be returned.
#[derive(Debug, thiserror::Error)]
pub enum ThumbnailError {
    /// The width or height is 0.
    #[error("width and height of a thumbnail must be at least 1")]
    EmptySize,
    /// The content is not an image, or is damaged.
    #[error("thumbnails are not supported for this content")]
    NotAnImage,
    /// The image has too many bytes or pixels, or needs too much memory.
    #[error("image is too large for a thumbnail")]
    TooLarge,
    /// Too many requests are waiting.
    #[error("too many thumbnails are being created")]
    Busy,
    /// Creating the thumbnail took too long.
    #[error("creating the thumbnail took too long")]
    TimedOut,
    /// The original could not be read.
    #[error(transparent)]
    Storage(#[from] StorageError),
}

impl From<HeaderError> for ThumbnailError {
    fn from(_: HeaderError) -> Self {
        Self::NotAnImage
    }
}

impl ThumbnailRequest {
    /// Checks the requested size.
    pub fn new(width: u32, height: u32, method: Method, animated: bool) -> Result<Self, ThumbnailError> {
        if width == 0 || height == 0 {
            return Err(ThumbnailError::EmptySize);
        }
        Ok(Self { width, height, method, animated })
    }

    /// Whether an animated thumbnail is requested.
    pub(crate) fn animated(self) -> bool {
        self.animated
    }

    /// The thumbnail for this request.
    pub(crate) fn variant(self) -> Variant {
        match self.method {
            Method::Scale => SCALED_SIZES
                .iter()
                .find(|(width, height)| self.width <= *width && self.height <= *height)
                .map_or(Variant::Full, |(width, height)| Variant::Scaled { width: *width, height: *height }),
            Method::Crop => {
                let longer = self.width.max(self.height);
                CROPPED_SIDES.iter().find(|side| longer <= **side).map_or(Variant::Full, |side| {
                    Variant::Cropped {
                        width: scale_length(self.width, *side, longer),
                        height: scale_length(self.height, *side, longer),
                    }
                })
            }
        }
    }
}

/// `length * numerator / denominator`, rounded up.
fn scale_length(length: u32, numerator: u32, denominator: u32) -> u32 {
    let scaled =
        u64::from(length).saturating_mul(u64::from(numerator)).div_ceil(u64::from(denominator.max(1)));
    u32::try_from(scaled).unwrap_or(u32::MAX)
}

/// A thumbnail that a file can have.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Variant {
    Scaled {
        width: u32,
        height: u32,
    },
    Cropped {
        width: u32,
        height: u32,
    },
    /// The image in its original size, because the requested size is larger than all thumbnails.
    Full,
}

impl Variant {
    /// The name in the storage.
    pub(crate) fn name(self) -> String {
        match self {
            Self::Scaled { width, height } => format!("{width}x{height}-scale"),
            Self::Cropped { width, height } => format!("{width}x{height}-crop"),
            Self::Full => "full".to_owned(),
        }
    }

    /// Plans how to create this thumbnail from an upright image of this size.
    pub(crate) fn plan(self, (width, height): (u32, u32)) -> Plan {
        match self {
            Self::Full => Plan::Unchanged,
            Self::Scaled { width: requested_width, height: requested_height } => {
                match shrink_to_cover((width, height), (requested_width, requested_height)) {
                    Some(scaled) => Plan::Scale(limit_sides(scaled)),
                    None => Plan::Unchanged,
                }
            }
            Self::Cropped { width: requested_width, height: requested_height } => {
                if width <= requested_width && height <= requested_height {
                    return Plan::Unchanged;
                }
                let cut = largest_with_aspect((width, height), (requested_width, requested_height));
                let size = if cut.0 > requested_width && cut.1 > requested_height {
                    (requested_width, requested_height)
                } else {
                    cut
                };
                Plan::Crop { cut, size }
            }
        }
    }
}

/// How to create a thumbnail.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Plan {
    /// Use the original, which is small enough.
    Unchanged,
    /// Scale the whole image to this size.
    Scale((u32, u32)),
    /// Cut out the centre with the size `cut`, and scale it to `size`.
    Crop { cut: (u32, u32), size: (u32, u32) },
}

impl Plan {
    /// Converts the plan for an upright image to that for the stored image, which may be rotated.
    fn for_stored_image(self, is_rotated: bool) -> Self {
        let turn = |(width, height): (u32, u32)| if is_rotated { (height, width) } else { (width, height) };
        match self {
            Self::Unchanged => Self::Unchanged,
            Self::Scale(size) => Self::Scale(turn(size)),
            Self::Crop { cut, size } => Self::Crop { cut: turn(cut), size: turn(size) },
        }
    }

    /// The size that the whole image must have after decoding.
    fn decoded_size(self, image: (u32, u32)) -> (u32, u32) {
        match self {
            Self::Unchanged => limit_sides(image),
            Self::Scale(size) => size,
            Self::Crop { cut, size } => {
                (scale_length(image.0, size.0, cut.0), scale_length(image.1, size.1, cut.1))
            }
        }
    }

    /// Converts the plan for an image that was decoded in a smaller size.
    fn for_decoded_image(self, image: (u32, u32), decoded: (u32, u32)) -> Self {
        match self {
            Self::Crop { cut, size } if image != decoded => {
                let side = |cut, size: u32, image, decoded: u32| {
                    scale_length(cut, decoded, image).max(size).min(decoded.max(1))
                };
                let cut = (side(cut.0, size.0, image.0, decoded.0), side(cut.1, size.1, image.1, decoded.1));
                Self::Crop { cut, size }
            }
            plan => plan,
        }
    }
}

/// Returns the smallest size with the aspect ratio of the image that covers the requested size; `None` if it would not
/// be smaller than the image.
fn shrink_to_cover(image: (u32, u32), requested: (u32, u32)) -> Option<(u32, u32)> {
    if requested.0 >= image.0 || requested.1 >= image.1 {
        return None;
    }
    let is_wider = u64::from(image.0).saturating_mul(u64::from(requested.1))
        >= u64::from(image.1).saturating_mul(u64::from(requested.0));
    Some(if is_wider {
        (scale_length(image.0, requested.1, image.1), requested.1)
    } else {
        (requested.0, scale_length(image.1, requested.0, image.0))
    })
}

fn limit_sides((width, height): (u32, u32)) -> (u32, u32) {
    let longer = width.max(height);
    if longer <= SIDE_MAX {
        return (width, height);
    }
    (scale_length(width, SIDE_MAX, longer), scale_length(height, SIDE_MAX, longer))
}

/// Returns the largest rectangle with the requested aspect ratio that fits into the image.
fn largest_with_aspect(image: (u32, u32), requested: (u32, u32)) -> (u32, u32) {
    let is_wider = u64::from(image.0).saturating_mul(u64::from(requested.1))
        >= u64::from(image.1).saturating_mul(u64::from(requested.0));
    if is_wider {
        (scale_length(requested.0, image.1, requested.1).clamp(1, image.0), image.1)
    } else {
        (image.0, scale_length(requested.1, image.0, requested.0).clamp(1, image.1))
    }
}

/// Creates a thumbnail of an image in memory. Returns `None` if the original is small enough.
///
/// # Errors
/// When it is not an image, or exceeds the configured limits.
pub fn render_thumbnail(
    source: &[u8],
    request: ThumbnailRequest,
    config: &MediaConfig,
) -> Result<Option<Vec<u8>>, ThumbnailError> {
    Ok(match render(source, request.variant(), config, &CancelFlag::default())? {
        RenderResult::Original(_) => None,
        RenderResult::Image(bytes) => Some(bytes),
    })
}

#[cfg(test)]
mod tests;
