//! Converts colours to sRGB, because thumbnails have no colour profile.

use image::{DynamicImage, RgbImage};
use moxcms::{ColorProfile, DataColorSpace, Layout, TransformOptions};

use super::jpeg::ColourModel;

/// Maximum size of a profile in bytes. Those of printers have about two megabytes.
const PROFILE_BYTES_MAX: usize = 4 << 20;

/// Converts an image from its colour profile, if it has one. Invalid profiles are ignored.
pub(super) fn to_srgb(image: DynamicImage, model: ColourModel, profile: Option<&[u8]>) -> DynamicImage {
    let profile = profile.filter(|profile| profile.len() <= PROFILE_BYTES_MAX);
    let profile = profile.and_then(|profile| ColorProfile::new_from_slice(profile).ok());
    match model {
        ColourModel::Cmyk => {
            let cmyk = image.into_rgba8();
            let printer_profile = profile.filter(|profile| profile.color_space == DataColorSpace::Cmyk);
            let pixels = printer_profile
                .and_then(|profile| convert(&profile, Layout::Rgba, Layout::Rgb, cmyk.as_raw(), 4, 3))
                .unwrap_or_else(|| cmyk.pixels().flat_map(|pixel| cmyk_to_rgb(pixel.0)).collect());
            RgbImage::from_raw(cmyk.width(), cmyk.height(), pixels).unwrap_or_default().into()
        }
        ColourModel::RgbOrGrey => {
            let Some(profile) = profile.filter(|profile| profile.color_space == DataColorSpace::Rgb) else {
                return image;
            };
            if image.color().has_alpha() {
                let mut image = image.into_rgba8();
                if let Some(pixels) = convert(&profile, Layout::Rgba, Layout::Rgba, image.as_raw(), 4, 4) {
                    image.copy_from_slice(&pixels);
                }
                image.into()
            } else {
                let mut image = image.into_rgb8();
                if let Some(pixels) = convert(&profile, Layout::Rgb, Layout::Rgb, image.as_raw(), 3, 3) {
                    image.copy_from_slice(&pixels);
                }
                image.into()
            }
        }
    }
}

fn convert(
    profile: &ColorProfile,
    from: Layout,
    to: Layout,
    pixels: &[u8],
    from_bytes: usize,
    to_bytes: usize,
) -> Option<Vec<u8>> {
    let transform = profile
        .create_transform_8bit(from, &ColorProfile::new_srgb(), to, TransformOptions::default())
        .ok()?;
    let mut converted = vec![0; pixels.len() / from_bytes * to_bytes];
    transform.transform(pixels, &mut converted).ok()?;
    Some(converted)
}

/// Converts CMYK to RGB without a colour profile.
fn cmyk_to_rgb([cyan, magenta, yellow, black]: [u8; 4]) -> [u8; 3] {
    let light = |ink: u8| u16::from(255 - ink);
    [cyan, magenta, yellow].map(|ink| (light(ink) * light(black) / 255) as u8)
}
