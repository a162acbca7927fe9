//! Decodes, rotates, scales and encodes images. This is the part that takes time and memory.

use std::io::{self, BufRead, Cursor, Read, Seek, SeekFrom};

use image::{
    DynamicImage, ImageDecoder as _, ImageError, ImageReader, Limits, codecs::jpeg::JpegEncoder,
    imageops::FilterType, metadata::Orientation,
};

use super::{
    CancelFlag, Plan, ThumbnailError, Variant,
    colour::to_srgb,
    jpeg::{self, ColourModel},
    limit_sides, rows, scale_length,
};
use crate::{
    config::MediaConfig,
    image_header::{ImageFormat, ImageHeader, inspect_header},
};

/// Visually lossless for photos, with a tenth of the size of PNG.
const JPEG_QUALITY: u8 = 85;
/// Maximum number of bytes that a decoder reads before the cancel flag is checked again.
const READ_BYTES_MAX: usize = 16 * 1024;

/// A thumbnail, or the header of the original if it is small enough.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum RenderResult {
    Original(ImageHeader),
    Image(Vec<u8>),
}

/// Creates a thumbnail of an image. Limits are checked with the header before anything is decoded.
pub(crate) fn render(
    source: &[u8],
    variant: Variant,
    config: &MediaConfig,
    cancel: &CancelFlag,
) -> Result<RenderResult, ThumbnailError> {
    let header = inspect_header(source)?;
    check_limits(&header, config)?;
    let job = Job { source, header, config, cancel };
    let metadata = job.metadata()?;
    let orientation = metadata.exif.as_deref().and_then(Orientation::from_exif_chunk);
    let orientation = orientation.unwrap_or(Orientation::NoTransforms);
    let plan = variant.plan(upright_size(&header, orientation));
    if plan == Plan::Unchanged && !header.animated {
        return Ok(RenderResult::Original(header));
    }
    let plan = plan.for_stored_image(is_rotated(orientation));
    let (decoded, model) = job.decode(plan.decoded_size((header.width, header.height)))?;
    cancel.check()?;
    let plan = plan.for_decoded_image((header.width, header.height), (decoded.width(), decoded.height()));
    let small = apply_plan(decoded, plan);
    cancel.check()?;
    let mut small = to_srgb(small, model, metadata.icc.as_deref());
    small.apply_orientation(orientation);
    encode(&small).map(RenderResult::Image)
}

fn check_limits(header: &ImageHeader, config: &MediaConfig) -> Result<(), ThumbnailError> {
    let fits = header.width.max(header.height) <= config.thumbnail_source_side_max
        && header.pixels() <= config.thumbnail_source_pixels_max;
    if fits { Ok(()) } else { Err(ThumbnailError::TooLarge) }
}

/// An image that is being decoded.
struct Job<'a> {
    source: &'a [u8],
    header: ImageHeader,
    config: &'a MediaConfig,
    cancel: &'a CancelFlag,
}

impl<'a> Job<'a> {
    fn metadata(&self) -> Result<jpeg::Metadata, ThumbnailError> {
        if self.header.format == ImageFormat::Jpeg {
            return Ok(jpeg::metadata(self.source));
        }
        let mut decoder = decoder(self.source, &self.header, self.config, self.cancel)?;
        let (exif, icc) = (decoder.exif_metadata(), decoder.icc_profile());
        Ok(jpeg::Metadata { exif: exif.ok().flatten(), icc: icc.ok().flatten() })
    }

    /// Decodes the pixels. JPEG and PNG images are decoded in a smaller size if this is sufficient.
    fn decode(&self, requested: (u32, u32)) -> Result<(DynamicImage, ColourModel), ThumbnailError> {
        let bytes_max = self.config.thumbnail_decode_bytes_max;
        if self.header.format == ImageFormat::Jpeg {
            let scale = jpeg::smallest_scale((self.header.width, self.header.height), requested);
            return jpeg::decode(self.source, scale, bytes_max, self.cancel);
        }
        if self.header.format == ImageFormat::Png {
            // Twice the requested size is sufficient for the final filter.
            let twice = (requested.0.saturating_mul(2), requested.1.saturating_mul(2));
            if let Some(image) = rows::decode_scaled(self.cancellable_reader(), twice, self.cancel)? {
                return Ok((image, ColourModel::RgbOrGrey));
            }
        }
        if self.header.decode_bytes() > bytes_max {
            return Err(ThumbnailError::TooLarge);
        }
        let decoder = decoder(self.source, &self.header, self.config, self.cancel)?;
        let image =
            DynamicImage::from_decoder(decoder).map_err(|error| to_thumbnail_error(&error, self.cancel))?;
        Ok((image, ColourModel::RgbOrGrey))
    }

    fn cancellable_reader(&self) -> CancellableReader<'a> {
        CancellableReader { source: Cursor::new(self.source), cancel: self.cancel }
    }
}

fn decoder<'a>(
    source: &'a [u8],
    header: &ImageHeader,
    config: &MediaConfig,
    cancel: &'a CancelFlag,
) -> Result<impl image::ImageDecoder + 'a, ThumbnailError> {
    let format = match header.format {
        ImageFormat::Png => image::ImageFormat::Png,
        ImageFormat::Jpeg => image::ImageFormat::Jpeg,
        ImageFormat::Gif => image::ImageFormat::Gif,
        ImageFormat::WebP => image::ImageFormat::WebP,
    };
    let mut limits = Limits::default();
    limits.max_image_width = Some(config.thumbnail_source_side_max);
    limits.max_image_height = Some(config.thumbnail_source_side_max);
    limits.max_alloc = Some(config.thumbnail_decode_bytes_max);
    let mut reader =
        ImageReader::with_format(CancellableReader { source: Cursor::new(source), cancel }, format);
    reader.limits(limits);
    let decoder = reader.into_decoder().map_err(|error| to_thumbnail_error(&error, cancel))?;
    // If two parsers disagree about the header, the file is probably manipulated.
    if decoder.dimensions() != (header.width, header.height) {
        return Err(ThumbnailError::NotAnImage);
    }
    Ok(decoder)
}

fn is_rotated(orientation: Orientation) -> bool {
    matches!(
        orientation,
        Orientation::Rotate90
            | Orientation::Rotate270
            | Orientation::Rotate90FlipH
            | Orientation::Rotate270FlipH
    )
}

/// The width and height of the upright image.
fn upright_size(header: &ImageHeader, orientation: Orientation) -> (u32, u32) {
    if is_rotated(orientation) { (header.height, header.width) } else { (header.width, header.height) }
}

/// Scales the image before it is rotated, because rotating the original would copy all of it.
fn apply_plan(image: DynamicImage, plan: Plan) -> DynamicImage {
    match plan {
        Plan::Unchanged => {
            let size = limit_sides((image.width(), image.height()));
            resize(image, size)
        }
        Plan::Scale(size) => resize(image, size),
        Plan::Crop { cut, size } => crop(image, cut, size),
    }
}

/// Scales an image. Much larger images are first averaged to twice the size, which is fast, and then filtered.
fn resize(image: DynamicImage, size: (u32, u32)) -> DynamicImage {
    if (image.width(), image.height()) == size {
        return image;
    }
    let twice = (size.0.saturating_mul(2), size.1.saturating_mul(2));
    let image = if image.width() > twice.0 && image.height() > twice.1 {
        image.thumbnail_exact(twice.0, twice.1)
    } else {
        image
    };
    image.resize_exact(size.0, size.1, FilterType::CatmullRom)
}

/// Cuts out the centre and scales it. If it is much larger than requested, the whole image is first averaged, so that
/// the centre has twice the requested size. This avoids copying a large part of the image.
fn crop(image: DynamicImage, cut: (u32, u32), size: (u32, u32)) -> DynamicImage {
    let twice = (size.0.saturating_mul(2), size.1.saturating_mul(2));
    let (image, cut) = if cut.0 > twice.0 && cut.1 > twice.1 {
        let width = scale_length(image.width(), twice.0, cut.0);
        let height = scale_length(image.height(), twice.1, cut.1);
        (image.thumbnail_exact(width, height), twice)
    } else {
        (image, cut)
    };
    let left = image.width().saturating_sub(cut.0) / 2;
    let top = image.height().saturating_sub(cut.1) / 2;
    resize(image.crop_imm(left, top, cut.0, cut.1), size)
}

/// Encodes the image: as PNG if it is partly transparent, otherwise as JPEG.
fn encode(image: &DynamicImage) -> Result<Vec<u8>, ThumbnailError> {
    let mut bytes = Vec::new();
    let rgba = image.color().has_alpha().then(|| image.to_rgba8());
    let result = match rgba {
        Some(rgba) if rgba.pixels().any(|pixel| pixel.0.last() != Some(&u8::MAX)) => {
            rgba.write_to(&mut Cursor::new(&mut bytes), image::ImageFormat::Png)
        }
        _ => image.to_rgb8().write_with_encoder(JpegEncoder::new_with_quality(&mut bytes, JPEG_QUALITY)),
    };
    match result {
        Ok(()) => Ok(bytes),
        Err(error) => {
            tracing::warn!(%error, "could not encode a thumbnail");
            Err(ThumbnailError::NotAnImage)
        }
    }
}

fn to_thumbnail_error(error: &ImageError, cancel: &CancelFlag) -> ThumbnailError {
    match (cancel.check(), error) {
        (Err(cancelled), _) => cancelled,
        (Ok(()), ImageError::Limits(_)) => ThumbnailError::TooLarge,
        (Ok(()), _) => ThumbnailError::NotAnImage,
    }
}

/// A reader that fails after cancellation, which is the only way to stop a decoder.
struct CancellableReader<'a> {
    source: Cursor<&'a [u8]>,
    cancel: &'a CancelFlag,
}

impl CancellableReader<'_> {
    fn check(&self) -> io::Result<()> {
        self.cancel.check().map_err(|_| io::Error::other("cancelled"))
    }
}

impl Read for CancellableReader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.check()?;
        let requested = buffer.len().min(READ_BYTES_MAX);
        self.source.read(buffer.get_mut(..requested).unwrap_or_default())
    }
}

impl BufRead for CancellableReader<'_> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        self.check()?;
        let rest = self.source.fill_buf()?;
        Ok(rest.get(..READ_BYTES_MAX).unwrap_or(rest))
    }

    fn consume(&mut self, amount: usize) {
        self.source.consume(amount);
    }
}

impl Seek for CancellableReader<'_> {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.source.seek(position)
    }
}

#[cfg(test)]
mod tests;
