//! Decodes JPEG images with an eighth, a quarter, half or all of their original size, depending on the thumbnail.
//!
//! Photos from phones can have more than 50 million pixels, and decoding them completely would take hundreds of
//! megabytes. This decoder keeps only the lowest frequencies of each block (ITU-T T.81; "DCT scaling"). Damaged and
//! missing parts are skipped, as in browsers, and the rest is shown.

mod bits;
mod frame;
mod huffman;
mod pixels;
mod scan;
mod segments;

use image::DynamicImage;

use self::{frame::Frame, huffman::Huffman, segments::Segments};
use super::{CancelFlag, ThumbnailError};

/// Maximum number of scans in an image. Progressive images have about ten.
const SCANS_MAX: usize = 100;

/// The colour model of decoded pixels.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ColourModel {
    /// Greyscale, or red, green and blue.
    RgbOrGrey,
    /// Cyan, magenta, yellow and black, stored as red, green, blue and alpha.
    Cmyk,
}

/// Metadata of an image.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Metadata {
    /// The EXIF data, without its identifier.
    pub(super) exif: Option<Vec<u8>>,
    /// The colour profile.
    pub(super) icc: Option<Vec<u8>>,
}

/// Tables that are defined by segments and used by scans.
#[derive(Default)]
struct Tables {
    quantisation: [Option<[u16; 64]>; 4],
    dc: [Huffman; 4],
    ac: [Huffman; 4],
    restart_interval: usize,
    /// The `transform` field of the Adobe segment, if it exists.
    adobe: Option<u8>,
}

/// Reads the metadata before the image data.
pub(super) fn metadata(source: &[u8]) -> Metadata {
    const PROFILE: &[u8] = b"ICC_PROFILE\0";
    let (mut exif, mut parts) = (None, Vec::new());
    for (marker, content) in Segments::new(source).take_while(|(marker, _)| *marker != segments::SCAN) {
        match marker {
            0xe1 if exif.is_none() => exif = content.strip_prefix(b"Exif\0\0").map(<[u8]>::to_vec),
            // Profiles that are longer than a segment are split into numbered parts.
            0xe2 => {
                if let Some([number, _count, part @ ..]) = content.strip_prefix(PROFILE) {
                    parts.push((*number, part));
                }
            }
            _ => {}
        }
    }
    parts.sort_by_key(|(number, _)| *number);
    let icc: Vec<u8> = parts.into_iter().flat_map(|(_, part)| part).copied().collect();
    Metadata { exif, icc: (!icc.is_empty()).then_some(icc) }
}

/// Returns the smallest supported scale, in eighths, at which an image still has the requested size.
pub(super) fn smallest_scale(image: (u32, u32), requested: (u32, u32)) -> usize {
    let is_sufficient = |scale: u32| {
        u64::from(image.0) * u64::from(scale) >= u64::from(requested.0) * 8
            && u64::from(image.1) * u64::from(scale) >= u64::from(requested.1) * 8
    };
    [1, 2, 4].into_iter().find(|scale| is_sufficient(*scale)).unwrap_or(8) as usize
}

/// Decodes an image with `scale` eighths of its original width and height, within a memory limit.
pub(super) fn decode(
    source: &[u8],
    scale: usize,
    bytes_max: u64,
    cancel: &CancelFlag,
) -> Result<(DynamicImage, ColourModel), ThumbnailError> {
    let mut tables = Tables::default();
    let mut frame: Option<Frame> = None;
    let mut scans = 0;
    let mut segments = Segments::new(source);
    while let Some((marker, content)) = segments.next() {
        match marker {
            0xdb => read_quantisation(&mut tables, content),
            0xc4 => read_huffman(&mut tables, content),
            0xdd => {
                let interval = content.first_chunk::<2>().map_or(0, |bytes| u16::from_be_bytes(*bytes));
                tables.restart_interval = usize::from(interval);
            }
            0xee => tables.adobe = content.strip_prefix(b"Adobe").and_then(|rest| rest.get(6).copied()),
            0xc0..=0xc2 if frame.is_none() => frame = Some(Frame::read(content, marker, scale, bytes_max)?),
            segments::SCAN => {
                let Some(frame) = &mut frame else { return Err(ThumbnailError::NotAnImage) };
                scans += 1;
                let data = segments.rest();
                segments.advance(scan::read(frame, &tables, content, data, cancel)?);
                if scans == SCANS_MAX {
                    break;
                }
            }
            _ => {}
        }
    }
    let frame = frame.filter(|_| scans > 0).ok_or(ThumbnailError::NotAnImage)?;
    cancel.check()?;
    pixels::image(frame, tables.adobe)
}

fn read_quantisation(tables: &mut Tables, mut content: &[u8]) {
    while let Some((head, rest)) = content.split_first() {
        let bytes = if head >> 4 == 0 { 64 } else { 128 };
        let Some((values, rest)) = rest.split_at_checked(bytes) else { return };
        let mut table = [1; 64];
        for (index, value) in table.iter_mut().enumerate() {
            *value = match bytes {
                64 => values.get(index).copied().map_or(1, u16::from),
                _ => {
                    let pair = values.get(index * 2..).and_then(<[u8]>::first_chunk::<2>);
                    pair.map_or(1, |pair| u16::from_be_bytes(*pair))
                }
            };
        }
        if let Some(entry) = tables.quantisation.get_mut(usize::from(head & 15)) {
            *entry = Some(table);
        }
        content = rest;
    }
}

fn read_huffman(tables: &mut Tables, mut content: &[u8]) {
    while let Some((head, rest)) = content.split_first() {
        let Some((counts, rest)) = rest.split_first_chunk::<16>() else { return };
        let total = counts.iter().copied().map(usize::from).sum();
        let Some((symbols, rest)) = rest.split_at_checked(total) else { return };
        let kind = if head >> 4 == 0 { &mut tables.dc } else { &mut tables.ac };
        if let Some(entry) = kind.get_mut(usize::from(head & 15)) {
            *entry = Huffman::new(counts, symbols);
        }
        content = rest;
    }
}

#[cfg(test)]
mod tests;
