//! Compares the results with another decoder in all scales, and tests damaged images.

use image::{DynamicImage, Rgb, RgbImage, imageops::FilterType};
use proptest::prelude::*;

use super::*;

/// 203 x 149 pixels: progressive with subsampled colours, and sequential with restart markers.
const PROGRESSIVE: &[u8] = include_bytes!("samples/progressive.jpg");
const RESTARTS: &[u8] = include_bytes!("samples/restarts.jpg");

const BYTES_MAX: u64 = 50_000_000;

fn decoded(source: &[u8], scale: usize) -> RgbImage {
    let (image, model) = decode(source, scale, BYTES_MAX, &CancelFlag::default()).unwrap();
    assert_eq!(model, ColourModel::RgbOrGrey);
    image.into_rgb8()
}

/// Returns the mean difference of the colour values of two images of the same size.
fn difference(one: &RgbImage, other: &RgbImage) -> f64 {
    assert_eq!(one.dimensions(), other.dimensions());
    let sum: u64 = one.iter().zip(other.iter()).map(|(one, other)| u64::from(one.abs_diff(*other))).sum();
    sum as f64 / one.len() as f64
}

#[test]
fn pixels_match_another_decoder() {
    let plain = RgbImage::from_fn(77, 50, |x, y| Rgb([(x * 3) as u8, (y * 5) as u8, (x + y) as u8]));
    let mut written = std::io::Cursor::new(Vec::new());
    DynamicImage::from(plain).write_to(&mut written, image::ImageFormat::Jpeg).unwrap();
    for source in [PROGRESSIVE, RESTARTS, written.get_ref()] {
        let expected = image::load_from_memory(source).unwrap().into_rgb8();
        assert!(difference(&decoded(source, 8), &expected) < 2.5);
        // Only complete blocks are compared, because those at the edge have fewer pixels.
        let (across, down) = (expected.width() / 8, expected.height() / 8);
        let blocks = image::imageops::crop_imm(&expected, 0, 0, across * 8, down * 8).to_image();
        for scale in [4, 2, 1] {
            let (width, height) = (across * scale, down * scale);
            let smaller = image::imageops::thumbnail(&blocks, width, height);
            let actual = decoded(source, scale as usize);
            let actual = image::imageops::crop_imm(&actual, 0, 0, width, height).to_image();
            // Subsampled colours differ most where a pixel represents a whole block.
            assert!(difference(&actual, &smaller) < 10.0, "scale {scale}: {}", difference(&actual, &smaller));
        }
    }
}

#[test]
fn cmyk_images_are_converted() {
    let source = include_bytes!("samples/cmyk.jpg");
    let (image, model) = decode(source, 8, BYTES_MAX, &CancelFlag::default()).unwrap();
    assert_eq!((image.width(), image.height(), model), (60, 40, ColourModel::Cmyk));
    let image = crate::thumbnail::colour::to_srgb(image, model, None).into_rgb8();
    let sample = image::load_from_memory(PROGRESSIVE).unwrap();
    let expected = sample.resize_exact(60, 40, FilterType::Triangle).into_rgb8();
    assert!(difference(&image, &expected) < 12.0, "{}", difference(&image, &expected));
}

#[test]
fn truncated_images_are_decoded_partially() {
    for source in [PROGRESSIVE, RESTARTS] {
        let (whole, cut) = (decoded(source, 8), decoded(&source[..source.len() * 3 / 4], 8));
        let top = |image: &RgbImage| image::imageops::crop_imm(image, 0, 0, 203, 40).to_image();
        let actual = difference(&top(&whole), &top(&cut));
        assert!(actual < 12.0, "{actual}");
        assert!(decode(&source[..150], 8, BYTES_MAX, &CancelFlag::default()).is_err());
    }
}

#[test]
fn damaged_intervals_do_not_affect_others() {
    let mut broken = RESTARTS.to_vec();
    let middle = broken.len() / 2;
    broken[middle..middle + 40].fill(0xa5);
    let (whole, broken) = (decoded(RESTARTS, 8), decoded(&broken, 8));
    let bottom = |image: &RgbImage| image::imageops::crop_imm(image, 0, 120, 203, 29).to_image();
    assert!(difference(&bottom(&whole), &bottom(&broken)) < 3.0);
}

#[test]
fn memory_limits_are_checked_before_allocation() {
    let mut large = PROGRESSIVE.to_vec();
    let frame = large.windows(2).position(|bytes| bytes == [0xff, 0xc2]).unwrap();
    large[frame + 5..frame + 9].fill(0xff);
    let refused = decode(&large, 8, BYTES_MAX, &CancelFlag::default());
    assert!(matches!(refused, Err(ThumbnailError::TooLarge)));
}

#[test]
fn the_smallest_sufficient_scale_is_selected() {
    assert_eq!(smallest_scale((8064, 6048), (320, 240)), 1);
    assert_eq!(smallest_scale((8064, 6048), (1600, 1200)), 2);
    assert_eq!(smallest_scale((4000, 3000), (1600, 1200)), 4);
    assert_eq!(smallest_scale((1700, 1300), (1600, 1200)), 8);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(300))]
    #[test]
    fn damaged_images_do_not_panic(
        progressive: bool,
        scale in prop_oneof![Just(1_usize), Just(2), Just(4), Just(8)],
        damage in proptest::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 1..10),
    ) {
        let mut source = if progressive { PROGRESSIVE } else { RESTARTS }.to_vec();
        for (index, byte) in damage {
            let index = index.index(source.len());
            source[index] = byte;
        }
        let _ = decode(&source, scale, BYTES_MAX, &CancelFlag::default());
        metadata(&source);
    }
}
