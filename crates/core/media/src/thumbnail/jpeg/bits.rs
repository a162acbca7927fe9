//! Reads the bits of a scan. ITU-T T.81, F.2.2.5.

/// Reads bits up to the next marker, followed by an infinite number of zeros.
pub(super) struct Bits<'a> {
    data: &'a [u8],
    /// The position of the next byte to load.
    at: usize,
    /// The loaded bits. The next one is the most significant.
    buffer: u64,
    count: u32,
    /// The number of zeros that were added after the end of the data.
    padding: u32,
}

impl<'a> Bits<'a> {
    pub(super) const fn new(data: &'a [u8]) -> Self {
        Self { data, at: 0, buffer: 0, count: 0, padding: 0 }
    }

    fn fill(&mut self) {
        while self.count <= 56 {
            let byte = match (self.data.get(self.at), self.data.get(self.at + 1)) {
                (Some(0xff), Some(0)) => {
                    self.at += 2;
                    0xff
                }
                (Some(0xff) | None, _) => {
                    self.padding = self.padding.saturating_add(8);
                    0
                }
                (Some(byte), _) => {
                    self.at += 1;
                    *byte
                }
            };
            self.buffer |= u64::from(byte) << (56 - self.count);
            self.count += 8;
        }
    }

    /// Returns the next 16 bits without consuming them.
    pub(super) fn peek_16(&mut self) -> u32 {
        if self.count < 16 {
            self.fill();
        }
        (self.buffer >> 48) as u32
    }

    /// Skips at most 16 bits that were returned by `peek_16`.
    pub(super) const fn skip(&mut self, bits: u32) {
        self.buffer <<= bits;
        self.count = self.count.saturating_sub(bits);
    }

    /// Returns the next bits as a number, at most 16.
    pub(super) fn take(&mut self, bits: u32) -> u32 {
        let bits = bits.min(16);
        let number = self.peek_16() >> (16 - bits);
        self.skip(bits);
        number
    }

    /// Returns the next bit.
    pub(super) fn flag(&mut self) -> bool {
        self.take(1) == 1
    }

    /// Returns a number whose sign is encoded in its first bit. F.2.2.1, `EXTEND`.
    pub(super) fn signed(&mut self, bits: u32) -> i32 {
        if bits == 0 {
            return 0;
        }
        let number = self.take(bits).cast_signed();
        if number < 1 << (bits.min(16) - 1) { number - (1 << bits.min(16)) + 1 } else { number }
    }

    /// Whether bits after the end of the data were read.
    pub(super) const fn is_past_end(&self) -> bool {
        self.padding > self.count
    }

    /// Continues after the next restart marker, and returns its number (0 to 7); `None` if the scan ends before.
    pub(super) fn restart(&mut self) -> Option<usize> {
        (self.buffer, self.count, self.padding) = (0, 0, 0);
        self.at = self.end();
        let number = self.data.get(self.at + 1).filter(|marker| matches!(marker, 0xd0..=0xd7))?;
        self.at += 2;
        Some(usize::from(number & 7))
    }

    /// The position of the next marker, or the end of the data.
    pub(super) fn end(&self) -> usize {
        let rest = self.data.get(self.at..).unwrap_or_default();
        let marker = rest.windows(2).position(|pair| matches!(pair, [0xff, 0x01..=0xfe]));
        marker.map_or(self.data.len(), |offset| self.at + offset)
    }
}
