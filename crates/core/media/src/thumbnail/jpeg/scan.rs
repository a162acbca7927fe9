//! Reads a scan: all coefficients of some components, or a part of them in progressive images. ITU-T T.81, B.2.3, F.2,
//! G.2.

use super::{
    CancelFlag, Huffman, Tables, ThumbnailError,
    bits::Bits,
    frame::{Frame, NOT_KEPT},
};

/// The content of a scan.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Pass {
    /// All coefficients.
    Sequential,
    /// The upper bits of the DC coefficients, or one more bit of them.
    Dc { first: bool },
    /// The upper bits of the AC coefficients, or one more bit of them.
    Ac { first: bool },
}

struct Scan<'a> {
    bits: Bits<'a>,
    pass: Pass,
    /// The first and the last coefficient of the scan.
    band: (usize, usize),
    /// The number of lower bits that later scans contain.
    low: u32,
    /// The number of following blocks without new coefficients.
    empty_blocks: u32,
}

/// A block, and everything that is needed to read it.
struct Block<'a> {
    kept_index: &'a [u8; 64],
    coefficients: &'a mut [i16],
    nonzero: &'a mut u64,
    dc: &'a Huffman,
    ac: &'a Huffman,
    dc_value: &'a mut i32,
}

/// A component in a scan.
struct Part {
    component: usize,
    dc: usize,
    ac: usize,
    dc_value: i32,
}

/// Reads one scan into the frame, and returns its length in bytes. Damaged data is skipped.
pub(super) fn read(
    frame: &mut Frame,
    tables: &Tables,
    header: &[u8],
    data: &[u8],
    cancel: &CancelFlag,
) -> Result<usize, ThumbnailError> {
    let Some((mut parts, mut scan)) = begin(frame, tables, header, data) else {
        return Ok(Bits::new(data).end());
    };
    let (across, down) = match parts.as_slice() {
        [one] => frame.components.get(one.component).map_or((0, 0), |component| component.visible_blocks),
        _ => frame.units,
    };
    let interval = tables.restart_interval;
    let mut unit = 0;
    while unit < across * down {
        if unit % across.max(1) == 0 {
            cancel.check()?;
        }
        if interval > 0 && unit > 0 && unit % interval == 0 {
            let Some(number) = scan.bits.restart() else { break };
            // If markers are missing, their intervals are skipped.
            unit += (number + 8 - (unit / interval - 1) % 8) % 8 * interval;
            if unit >= across * down {
                break;
            }
            scan.empty_blocks = 0;
            parts.iter_mut().for_each(|part| part.dc_value = 0);
        }
        let read = scan.read_unit(frame, tables, &mut parts, (unit % across, unit / across));
        if read.is_some() && !scan.bits.is_past_end() {
            unit += 1;
        } else if let Some(number) = unit.checked_div(interval) {
            // The next interval does not depend on this one.
            unit = (number + 1) * interval;
        } else {
            break;
        }
    }
    Ok(scan.bits.end())
}

/// Parses the header of a scan; `None` if it is invalid.
fn begin<'a>(
    frame: &mut Frame,
    tables: &Tables,
    header: &[u8],
    data: &'a [u8],
) -> Option<(Vec<Part>, Scan<'a>)> {
    let (count, rest) = header.split_first()?;
    let (selectors, rest) = rest.split_at_checked(usize::from(*count) * 2)?;
    let mut parts = Vec::new();
    for &[id, table_ids] in selectors.as_chunks::<2>().0 {
        let component = frame.components.iter().position(|component| component.id == id)?;
        if parts.iter().any(|part: &Part| part.component == component) {
            return None;
        }
        let entry = frame.components.get_mut(component)?;
        if entry.quantisation_table.is_none() {
            entry.quantisation_table = *tables.quantisation.get(entry.quantisation)?;
        }
        parts.push(Part {
            component,
            dc: usize::from(table_ids >> 4),
            ac: usize::from(table_ids & 15),
            dc_value: 0,
        });
    }
    let &[from, to, precision, ..] = rest else { return None };
    let (high, low) = (precision >> 4, u32::from(precision & 15));
    let pass = match (frame.progressive, from) {
        (false, _) => Pass::Sequential,
        (true, 0) => Pass::Dc { first: high == 0 },
        (true, _) => Pass::Ac { first: high == 0 },
    };
    let possible = match pass {
        Pass::Sequential => true,
        Pass::Dc { .. } => to == 0,
        Pass::Ac { .. } => from <= to && to < 64 && parts.len() == 1,
    };
    let band = (usize::from(from), usize::from(to));
    let low = if pass == Pass::Sequential { 0 } else { low };
    let scan = Scan { bits: Bits::new(data), pass, band, low, empty_blocks: 0 };
    (possible && low < 14 && !parts.is_empty()).then_some((parts, scan))
}

impl Scan<'_> {
    /// Reads one unit: a single block, or several blocks of each component. Returns `None` if the data is damaged.
    fn read_unit(
        &mut self,
        frame: &mut Frame,
        tables: &Tables,
        parts: &mut [Part],
        (x, y): (usize, usize),
    ) -> Option<()> {
        let is_single = parts.len() == 1;
        let kept_count = frame.scale * frame.scale;
        let mut unused = 0;
        for part in parts {
            let component = frame.components.get_mut(part.component)?;
            let (across, down) = if is_single { (1, 1) } else { component.sampling };
            for block in 0..across * down {
                let (x, y) = (x * across + block % across, y * down + block / across);
                let number = y * component.blocks.0 + x;
                let mut block = Block {
                    kept_index: &frame.kept_index,
                    coefficients: component
                        .coefficients
                        .get_mut(number * kept_count..(number + 1) * kept_count)?,
                    nonzero: component.nonzero.get_mut(number).unwrap_or(&mut unused),
                    dc: tables.dc.get(part.dc)?,
                    ac: tables.ac.get(part.ac)?,
                    dc_value: &mut part.dc_value,
                };
                match self.pass {
                    Pass::Sequential => self.read_sequential(&mut block)?,
                    Pass::Dc { first } => self.read_dc(&mut block, first)?,
                    Pass::Ac { first: true } => self.read_ac(&mut block)?,
                    Pass::Ac { first: false } => self.refine_ac(&mut block)?,
                }
            }
        }
        Some(())
    }

    /// Reads a block of a sequential image.
    fn read_sequential(&mut self, block: &mut Block<'_>) -> Option<()> {
        self.read_dc(block, true)?;
        let mut index = 1;
        while index < 64 {
            let symbol = block.ac.read(&mut self.bits)?;
            let (zeros, size) = (usize::from(symbol >> 4), u32::from(symbol & 15));
            if size == 0 {
                if zeros < 15 {
                    break;
                }
                index += 16;
                continue;
            }
            index += zeros;
            let value = self.bits.signed(size);
            block.set(index, value)?;
            index += 1;
        }
        Some(())
    }

    /// Reads the DC coefficient, which is encoded as the difference from the previous block, or one more bit of it.
    fn read_dc(&mut self, block: &mut Block<'_>, first: bool) -> Option<()> {
        if first {
            let size = block.dc.read(&mut self.bits)?;
            *block.dc_value = block.dc_value.wrapping_add(self.bits.signed(u32::from(size)));
            *block.coefficients.first_mut()? = clamp_to_i16(block.dc_value.wrapping_shl(self.low));
        } else if self.bits.flag() {
            *block.coefficients.first_mut()? |= 1 << self.low;
        }
        Some(())
    }

    /// Reads the upper bits of a band of coefficients.
    fn read_ac(&mut self, block: &mut Block<'_>) -> Option<()> {
        if self.empty_blocks > 0 {
            self.empty_blocks -= 1;
            return Some(());
        }
        let (mut index, last) = self.band;
        while index <= last {
            let symbol = block.ac.read(&mut self.bits)?;
            let (zeros, size) = (u32::from(symbol >> 4), u32::from(symbol & 15));
            if size == 0 {
                if zeros < 15 {
                    self.empty_blocks = (1 << zeros) - 1 + self.bits.take(zeros);
                    break;
                }
                index += 16;
                continue;
            }
            index += zeros as usize;
            let value = self.bits.signed(size);
            block.set(index, value.wrapping_shl(self.low))?;
            index += 1;
        }
        Some(())
    }

    /// Reads one more bit of a band of coefficients, and new nonzero coefficients.
    fn refine_ac(&mut self, block: &mut Block<'_>) -> Option<()> {
        let (mut index, last) = self.band;
        while self.empty_blocks == 0 && index <= last {
            let symbol = block.ac.read(&mut self.bits)?;
            let (mut zeros, size) = (u32::from(symbol >> 4), symbol & 15);
            let mut value = 0;
            if size > 0 {
                value = if self.bits.flag() { 1 << self.low } else { -1 << self.low };
            } else if zeros < 15 {
                self.empty_blocks = (1 << zeros) + self.bits.take(zeros);
                break;
            }
            while index <= last {
                if block.is_known(index) {
                    self.refine_coefficient(block, index);
                } else if zeros == 0 {
                    break;
                } else {
                    zeros -= 1;
                }
                index += 1;
            }
            if value != 0 && index <= last {
                block.set(index, value)?;
            }
            index += 1;
        }
        if self.empty_blocks > 0 {
            for index in index..=last {
                if block.is_known(index) {
                    self.refine_coefficient(block, index);
                }
            }
            self.empty_blocks -= 1;
        }
        Some(())
    }

    fn refine_coefficient(&mut self, block: &mut Block<'_>, index: usize) {
        if self.bits.flag()
            && let Some(value) = block.coefficient(index)
        {
            let bit = 1_i16 << self.low;
            if *value & bit == 0 {
                *value = value.wrapping_add(if *value < 0 { -bit } else { bit });
            }
        }
    }
}

impl Block<'_> {
    fn coefficient(&mut self, index: usize) -> Option<&mut i16> {
        let entry = *self.kept_index.get(index)?;
        if entry == NOT_KEPT { None } else { self.coefficients.get_mut(usize::from(entry)) }
    }

    fn is_known(&self, index: usize) -> bool {
        *self.nonzero >> index & 1 == 1
    }

    /// Sets a coefficient; `None` if the index is invalid.
    fn set(&mut self, index: usize, value: i32) -> Option<()> {
        if index > 63 {
            return None;
        }
        *self.nonzero |= 1 << index;
        if let Some(entry) = self.coefficient(index) {
            *entry = clamp_to_i16(value);
        }
        Some(())
    }
}

/// Larger values only occur in damaged data.
fn clamp_to_i16(value: i32) -> i16 {
    value.clamp(i32::from(i16::MIN), i32::from(i16::MAX)) as i16
}
