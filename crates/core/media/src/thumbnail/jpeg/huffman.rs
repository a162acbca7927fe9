//! Huffman codes. ITU-T T.81, annex C and F.2.2.3.

use super::bits::Bits;

/// Codes up to this length are found with a single lookup.
const LOOKUP_BITS: u32 = 9;

/// A code table. The default table has no codes.
#[derive(Default)]
pub(super) struct Huffman {
    /// By the next bits of the data: the length of the code, and its symbol.
    lookup: Box<[(u8, u8)]>,
    /// For each length: the first longer code, and the offset from a code to the index of its symbol.
    lengths: [(u32, i32); 17],
    symbols: Box<[u8]>,
}

impl Huffman {
    /// Creates a table from the number of codes of each length, and their symbols.
    pub(super) fn new(counts: &[u8; 16], symbols: &[u8]) -> Self {
        let mut table = Self {
            lookup: vec![(0, 0); 1 << LOOKUP_BITS].into(),
            lengths: [(0, 0); 17],
            symbols: symbols.into(),
        };
        let (mut code, mut index) = (0_u32, 0_u32);
        for (length, count) in (1_u32..).zip(counts.iter().copied().map(u32::from)) {
            if code + count > 1 << length {
                // There are more codes than possible.
                return Self::default();
            }
            if length <= LOOKUP_BITS {
                for (offset, symbol) in (0..count).zip(symbols.iter().skip(index as usize)) {
                    let first = ((code + offset) << (LOOKUP_BITS - length)) as usize;
                    let covered = table.lookup.iter_mut().skip(first).take(1 << (LOOKUP_BITS - length));
                    covered.for_each(|entry| *entry = (length as u8, *symbol));
                }
            }
            let shift = i64::from(index) - i64::from(code);
            if let Some(entry) = table.lengths.get_mut(length as usize) {
                *entry = (code + count, i32::try_from(shift).unwrap_or(0));
            }
            index += count;
            code = (code + count) << 1;
        }
        table
    }

    /// Reads the next symbol; `None` if the code is invalid.
    pub(super) fn read(&self, bits: &mut Bits<'_>) -> Option<u8> {
        let next = bits.peek_16();
        let (length, symbol) = *self.lookup.get((next >> (16 - LOOKUP_BITS)) as usize)?;
        if length > 0 {
            bits.skip(u32::from(length));
            return Some(symbol);
        }
        for length in LOOKUP_BITS + 1..=16 {
            let code = next >> (16 - length);
            let (end, shift) = *self.lengths.get(length as usize)?;
            if code < end {
                bits.skip(length);
                let index = i64::from(code) + i64::from(shift);
                return self.symbols.get(usize::try_from(index).ok()?).copied();
            }
        }
        None
    }
}
