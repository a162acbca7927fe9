//! Scales large PNG images, such as scans, row by row, so that only one row is in memory.

use std::io::{BufRead, Seek};

use image::{DynamicImage, GrayAlphaImage, GrayImage, RgbImage, RgbaImage};
use png::{BitDepth, ColorType, Transformations};

use super::{CancelFlag, ThumbnailError};

/// Averages a PNG image to at least the requested size. Returns `None` if it is already small, or its rows are not in
/// order.
pub(super) fn decode_scaled(
    source: impl BufRead + Seek,
    requested: (u32, u32),
    cancel: &CancelFlag,
) -> Result<Option<DynamicImage>, ThumbnailError> {
    let to_error = |_| cancel.check().err().unwrap_or(ThumbnailError::NotAnImage);
    let mut decoder = png::Decoder::new(source);
    decoder.set_transformations(Transformations::normalize_to_color8());
    let mut reader = decoder.read_info().map_err(to_error)?;
    let (width, height) = reader.info().size();
    let factor = (width / requested.0.max(1)).min(height / requested.1.max(1));
    let (colour, depth) = reader.output_color_type();
    if factor < 2 || reader.info().interlaced || depth != BitDepth::Eight {
        return Ok(None);
    }
    let channels = colour.samples();
    let mut averager = RowAverager::new(width as usize, factor as usize, channels);
    while let Some(row) = reader.next_row().map_err(to_error)? {
        averager.add(row.data());
    }
    let (width, height, pixels) = averager.finish();
    let image = match colour {
        ColorType::Grayscale => GrayImage::from_raw(width, height, pixels).map(Into::into),
        ColorType::GrayscaleAlpha => GrayAlphaImage::from_raw(width, height, pixels).map(Into::into),
        ColorType::Rgb => RgbImage::from_raw(width, height, pixels).map(Into::into),
        ColorType::Rgba => RgbaImage::from_raw(width, height, pixels).map(Into::into),
        ColorType::Indexed => None,
    };
    Ok(image)
}

/// Averages squares of pixels to one pixel each. Those at the right and lower edge may be smaller.
struct RowAverager {
    factor: usize,
    channels: usize,
    /// The width of the last square in a row.
    last_square_width: usize,
    sums: Vec<u64>,
    /// The number of rows in `sums`.
    rows: usize,
    pixels: Vec<u8>,
}

impl RowAverager {
    fn new(width: usize, factor: usize, channels: usize) -> Self {
        let last_square_width = match width % factor {
            0 => factor,
            rest => rest,
        };
        let sums = vec![0; width.div_ceil(factor) * channels];
        Self { factor, channels, last_square_width, sums, rows: 0, pixels: Vec::new() }
    }

    fn add(&mut self, row: &[u8]) {
        let squares = row.chunks(self.factor * self.channels).zip(self.sums.chunks_exact_mut(self.channels));
        for (square, sums) in squares {
            for pixel in square.chunks_exact(self.channels) {
                sums.iter_mut().zip(pixel).for_each(|(sum, value)| *sum += u64::from(*value));
            }
        }
        self.rows += 1;
        if self.rows == self.factor {
            self.finish_squares();
        }
    }

    fn finish_squares(&mut self) {
        let last = self.sums.len() - self.channels;
        for (index, sum) in self.sums.iter_mut().enumerate() {
            let width = if index < last { self.factor } else { self.last_square_width };
            self.pixels.push((*sum / (width * self.rows) as u64).min(255) as u8);
            *sum = 0;
        }
        self.rows = 0;
    }

    /// Returns the width, the height and the pixels.
    fn finish(mut self) -> (u32, u32, Vec<u8>) {
        if self.rows > 0 {
            self.finish_squares();
        }
        let width = self.sums.len() / self.channels;
        let height = self.pixels.len() / self.sums.len();
        (width as u32, height as u32, self.pixels)
    }
}
