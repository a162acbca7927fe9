//! Reads the segments of a file with their markers. ITU-T T.81, B.1.

/// The marker of a scan.
pub(super) const SCAN: u8 = 0xda;

/// Iterates over the segments. Data between them is skipped.
pub(super) struct Segments<'a> {
    source: &'a [u8],
}

impl<'a> Segments<'a> {
    /// Starts after the first marker, which is the same in every file.
    pub(super) fn new(source: &'a [u8]) -> Self {
        Self { source: source.get(2..).unwrap_or_default() }
    }

    /// The data after the last segment.
    pub(super) const fn rest(&self) -> &'a [u8] {
        self.source
    }

    /// Skips a number of bytes.
    pub(super) fn advance(&mut self, bytes: usize) {
        self.source = self.source.get(bytes..).unwrap_or_default();
    }
}

impl<'a> Iterator for Segments<'a> {
    type Item = (u8, &'a [u8]);

    /// Returns the next segment; `None` at the end of the image or file.
    fn next(&mut self) -> Option<Self::Item> {
        loop {
            let start = self.source.iter().position(|byte| *byte == 0xff)?;
            self.advance(start + 1);
            match *self.source.first()? {
                // Not a marker, or padding before one.
                0x00 | 0xff => {}
                // Markers without a segment.
                0x01 | 0xd0..=0xd8 => self.advance(1),
                0xd9 => return None,
                marker => {
                    let length = usize::from(u16::from_be_bytes(*self.source.get(1..)?.first_chunk::<2>()?));
                    let content = self.source.get(3..1 + length.max(2))?;
                    self.advance(1 + length.max(2));
                    return Some((marker, content));
                }
            }
        }
    }
}
