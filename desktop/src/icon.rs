//! The tray icon: a green disc with a bell, or a red one that is struck through.

pub const SIZE: i32 = 32;

/// Alpha, red, green and blue of each pixel, from the top.
pub fn pixels(rings: bool) -> Vec<[u8; 4]> {
    let pixel = |index: i32| {
        let (x, y) = (f64::from(index % SIZE) - 15.5, f64::from(index / SIZE) - 15.5);
        let is_bell = x.hypot(y + 3.0) < 6.0
            || ((-3.0..6.0).contains(&y) && x.abs() < 6.0 + (y - 2.0).max(0.0))
            || x.hypot(y - 8.0) < 2.3;
        let alpha = ((16.0 - x.hypot(y)).clamp(0.0, 1.0) * 255.0) as u8;
        match (is_bell != (!rings && (x - y).abs() < 2.5), rings) {
            (true, _) => [alpha, 255, 255, 255],
            (false, true) => [alpha, 0x14, 0x7a, 0x45],
            (false, false) => [alpha, 0xb3, 0x14, 0x14],
        }
    };
    (0..SIZE * SIZE).map(pixel).collect()
}
