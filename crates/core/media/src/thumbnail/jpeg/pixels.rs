//! Converts coefficients to pixels. ITU-T T.81, A.3; JFIF (ITU-T T.871), section 7.

use std::f32::consts::PI;

use image::{DynamicImage, GrayImage, RgbImage, RgbaImage};

use super::{
    ColourModel, ThumbnailError,
    frame::{Component, Frame, ZIGZAG},
};

/// The samples of one component.
struct Plane {
    width: usize,
    samples: Vec<u8>,
    /// The sampling factors, by which the sample of a pixel is found.
    sampling: (usize, usize),
}

/// Creates the image from its components.
pub(super) fn image(
    mut frame: Frame,
    adobe: Option<u8>,
) -> Result<(DynamicImage, ColourModel), ThumbnailError> {
    let scale = frame.scale;
    let (width, height) = ((frame.width * scale).div_ceil(8), (frame.height * scale).div_ceil(8));
    let ids: Vec<u8> = frame.components.iter().map(|component| component.id).collect();
    let planes: Vec<Plane> = frame.components.drain(..).map(|component| plane(component, scale)).collect();
    let (w, h) = (width as u32, height as u32);
    let image = match planes.as_slice() {
        [_] => {
            let samples = rows(&planes, frame.sampling, (width, height), |[value, ..]| [value]);
            GrayImage::from_raw(w, h, samples).map(|image| (image.into(), ColourModel::RgbOrGrey))
        }
        [_, _, _] => {
            let plain = adobe == Some(0) || (adobe.is_none() && ids == *b"RGB");
            let samples = rows(&planes, frame.sampling, (width, height), |[a, b, c, _]| {
                if plain { [a, b, c] } else { from_ycc(a, b, c) }
            });
            RgbImage::from_raw(w, h, samples).map(|image| (image.into(), ColourModel::RgbOrGrey))
        }
        _ => {
            let samples = rows(&planes, frame.sampling, (width, height), |[a, b, c, black]| match adobe {
                // Files from Adobe contain inverted values.
                Some(2) => {
                    let [cyan, magenta, yellow] = from_ycc(a, b, c);
                    [cyan, magenta, yellow, 255 - black]
                }
                Some(_) => [255 - a, 255 - b, 255 - c, 255 - black],
                None => [a, b, c, black],
            });
            RgbaImage::from_raw(w, h, samples).map(|image| (image.into(), ColourModel::Cmyk))
        }
    };
    image.ok_or(ThumbnailError::NotAnImage)
}

/// Returns all pixels, row by row.
fn rows<const N: usize>(
    planes: &[Plane],
    (widest, highest): (usize, usize),
    (width, height): (usize, usize),
    colour: impl Fn([u8; 4]) -> [u8; N],
) -> Vec<u8> {
    let mut pixels = Vec::with_capacity(width * height * N);
    for y in 0..height {
        let mut lines: [&[u8]; 4] = [&[]; 4];
        for (line, plane) in lines.iter_mut().zip(planes) {
            let row = y * plane.sampling.1 / highest;
            *line = plane.samples.get(row * plane.width..).unwrap_or_default();
        }
        for x in 0..width {
            let mut samples = [0; 4];
            for ((sample, line), plane) in samples.iter_mut().zip(lines).zip(planes) {
                *sample = line.get(x * plane.sampling.0 / widest).copied().unwrap_or_default();
            }
            pixels.extend(colour(samples));
        }
    }
    pixels
}

/// Converts YCbCr to RGB.
fn from_ycc(y: u8, blue: u8, red: u8) -> [u8; 3] {
    let (y, blue, red) = (f32::from(y), f32::from(blue) - 128.0, f32::from(red) - 128.0);
    let colours = [y + 1.402 * red, y - 0.344_136 * blue - 0.714_136 * red, y + 1.772 * blue];
    colours.map(|colour| colour.round().clamp(0.0, 255.0) as u8)
}

/// Converts blocks of frequencies to blocks of samples, `scale` wide and high. The kept frequencies describe the
/// smaller block in the same way as all frequencies describe the original one.
fn plane(component: Component, scale: usize) -> Plane {
    let factors = factors(&component, scale);
    let cosine_weights = cosine_weights(scale);
    let width = component.blocks.0 * scale;
    let mut samples = vec![0; width * component.blocks.1 * scale];
    for (number, coefficients) in component.coefficients.chunks_exact(scale * scale).enumerate() {
        let (x, y) = (number % component.blocks.0 * scale, number / component.blocks.0 * scale);
        let block = transform(coefficients, &factors, &cosine_weights, scale);
        for (row, values) in block.chunks_exact(scale).take(scale).enumerate() {
            let start = (y + row) * width + x;
            if let Some(target) = samples.get_mut(start..start + scale) {
                target.copy_from_slice(values);
            }
        }
    }
    Plane { width, samples, sampling: component.sampling }
}

/// Returns the factor for each kept coefficient.
fn factors(component: &Component, scale: usize) -> Vec<f32> {
    let table = component.quantisation_table.unwrap_or([1; 64]);
    let mut factors = vec![0.0; scale * scale];
    for (position, factor) in ZIGZAG.iter().map(|position| usize::from(*position)).zip(table) {
        let (row, column) = (position / 8, position % 8);
        if row < scale
            && column < scale
            && let Some(entry) = factors.get_mut(row * scale + column)
        {
            *entry = f32::from(factor);
        }
    }
    factors
}

/// Returns the weight of each frequency for each sample.
fn cosine_weights(scale: usize) -> Vec<f32> {
    let weight = |sample: usize, frequency: usize| {
        let angle = (2 * sample + 1) as f32 * frequency as f32 * PI / (2 * scale) as f32;
        let height = if frequency == 0 { std::f32::consts::FRAC_1_SQRT_2 } else { 1.0 };
        height * angle.cos() / 2.0
    };
    (0..scale * scale).map(|index| weight(index / scale, index % scale)).collect()
}

/// Transforms a block of at most 8 x 8 samples, with `scale` samples per row.
fn transform(coefficients: &[i16], factors: &[f32], cosine_weights: &[f32], scale: usize) -> [u8; 64] {
    let to_sample = |value: f32| (value + 128.5).clamp(0.0, 255.0) as u8;
    if let Some((mean, rest)) = coefficients.split_first()
        && rest.iter().all(|value| *value == 0)
    {
        return [to_sample(f32::from(*mean) * factors.first().copied().unwrap_or(1.0) / 8.0); 64];
    }
    let sum = |one: &[f32], other: &[f32]| one.iter().zip(other).map(|(one, other)| one * other).sum::<f32>();
    let mut values = [0.0; 64];
    for ((value, coefficient), factor) in values.iter_mut().zip(coefficients).zip(factors) {
        *value = f32::from(*coefficient) * factor;
    }
    // The rows are transformed first, and the result is transposed.
    let mut transposed = [0.0; 64];
    for (row, values) in values.chunks_exact(scale).take(scale).enumerate() {
        for (column, weight) in cosine_weights.chunks_exact(scale).enumerate() {
            if let Some(entry) = transposed.get_mut(column * scale + row) {
                *entry = sum(values, weight);
            }
        }
    }
    let mut samples = [0; 64];
    for (row, weight) in samples.chunks_exact_mut(scale).zip(cosine_weights.chunks_exact(scale)) {
        for (sample, column) in row.iter_mut().zip(transposed.chunks_exact(scale)) {
            *sample = to_sample(sum(column, weight));
        }
    }
    samples
}
