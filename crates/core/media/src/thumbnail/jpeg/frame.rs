//! The components of an image with their blocks, of which only the lowest frequencies are kept. ITU-T T.81, A.1, B.2.2.

use super::ThumbnailError;

/// The position of each coefficient in its block, in the order of the data: eight times the row, plus the column.
pub(super) const ZIGZAG: [u8; 64] = [
    0, 1, 8, 16, 9, 2, 3, 10, 17, 24, 32, 25, 18, 11, 4, 5, 12, 19, 26, 33, 40, 48, 41, 34, 27, 20, 13, 6, 7,
    14, 21, 28, 35, 42, 49, 56, 57, 50, 43, 36, 29, 22, 15, 23, 30, 37, 44, 51, 58, 59, 52, 45, 38, 31, 39,
    46, 53, 60, 61, 54, 47, 55, 62, 63,
];

/// Marks a coefficient that is not kept.
pub(super) const NOT_KEPT: u8 = u8::MAX;

/// An image that is being decoded.
pub(super) struct Frame {
    pub(super) width: usize,
    pub(super) height: usize,
    pub(super) progressive: bool,
    /// The width and height of a decoded block.
    pub(super) scale: usize,
    /// For each coefficient in the order of the data: its index among the kept ones.
    pub(super) kept_index: [u8; 64],
    /// The largest sampling factors of all components.
    pub(super) sampling: (usize, usize),
    /// The number of units per row in interleaved scans, and the number of rows.
    pub(super) units: (usize, usize),
    pub(super) components: Vec<Component>,
}

/// A component: brightness or a colour channel.
pub(super) struct Component {
    pub(super) id: u8,
    /// The number of blocks in a unit, horizontally and vertically.
    pub(super) sampling: (usize, usize),
    pub(super) quantisation: usize,
    /// The quantisation table at the start of the component's first scan.
    pub(super) quantisation_table: Option<[u16; 64]>,
    /// The number of blocks per row and of rows, without padding.
    pub(super) visible_blocks: (usize, usize),
    /// The number of blocks per row and of rows, including padding.
    pub(super) blocks: (usize, usize),
    /// The kept coefficients of all blocks.
    pub(super) coefficients: Vec<i16>,
    /// For each block of a progressive image: a bit mask of the nonzero coefficients, including those that are not
    /// kept.
    pub(super) nonzero: Vec<u64>,
}

impl Frame {
    /// Parses the header of a frame and allocates its memory.
    pub(super) fn read(
        content: &[u8],
        marker: u8,
        scale: usize,
        bytes_max: u64,
    ) -> Result<Self, ThumbnailError> {
        let [precision, h1, h0, w1, w0, count, specifications @ ..] = content else {
            return Err(ThumbnailError::NotAnImage);
        };
        let size = |high, low| usize::from(u16::from_be_bytes([high, low]));
        let (width, height) = (size(*w1, *w0), size(*h1, *h0));
        if *precision != 8 || width == 0 || height == 0 || !matches!(count, 1 | 3 | 4) {
            return Err(ThumbnailError::NotAnImage);
        }
        let mut frame = Self {
            width,
            height,
            progressive: marker == 0xc2,
            scale,
            kept_index: select_coefficients(scale),
            sampling: (1, 1),
            units: (0, 0),
            components: Vec::new(),
        };
        for &[id, sampling, quantisation] in
            specifications.as_chunks::<3>().0.iter().take(usize::from(*count))
        {
            let sampling = (usize::from(sampling >> 4), usize::from(sampling & 15));
            if !(1..=4).contains(&sampling.0) || !(1..=4).contains(&sampling.1) {
                return Err(ThumbnailError::NotAnImage);
            }
            frame.sampling = (frame.sampling.0.max(sampling.0), frame.sampling.1.max(sampling.1));
            frame.components.push(Component {
                id,
                sampling,
                quantisation: usize::from(quantisation),
                quantisation_table: None,
                visible_blocks: (0, 0),
                blocks: (0, 0),
                coefficients: Vec::new(),
                nonzero: Vec::new(),
            });
        }
        if frame.components.len() != usize::from(*count) {
            return Err(ThumbnailError::NotAnImage);
        }
        frame.allocate(bytes_max)?;
        Ok(frame)
    }

    fn allocate(&mut self, bytes_max: u64) -> Result<(), ThumbnailError> {
        let (widest, highest) = self.sampling;
        self.units = (self.width.div_ceil(8 * widest), self.height.div_ceil(8 * highest));
        let (mut bytes, kept) = (0, self.scale * self.scale);
        for component in &mut self.components {
            let (across, down) = component.sampling;
            component.visible_blocks =
                ((self.width * across).div_ceil(8 * widest), (self.height * down).div_ceil(8 * highest));
            component.blocks = (self.units.0 * across, self.units.1 * down);
            // This includes the decoded pixels.
            let block_bytes = kept * 4 + if self.progressive { 8 } else { 0 };
            bytes += component.blocks.0 * component.blocks.1 * block_bytes;
        }
        if bytes as u64 > bytes_max {
            return Err(ThumbnailError::TooLarge);
        }
        for component in &mut self.components {
            let blocks = component.blocks.0 * component.blocks.1;
            component.coefficients = vec![0; blocks * kept];
            component.nonzero = vec![0; if self.progressive { blocks } else { 0 }];
        }
        Ok(())
    }
}

/// Selects the coefficients to keep: those of the first rows and columns.
fn select_coefficients(scale: usize) -> [u8; 64] {
    ZIGZAG.map(|position| {
        let (row, column) = (usize::from(position) / 8, usize::from(position) % 8);
        if row < scale && column < scale { (row * scale + column) as u8 } else { NOT_KEPT }
    })
}
