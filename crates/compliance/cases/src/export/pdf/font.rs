//! The font of PDF files, and subsets of it. Only the font in the program is parsed, never one of a stranger. The names of
//! tables and fields are those of the OpenType specification.

use std::ops::RangeInclusive;

const FONT: &[u8] = include_bytes!("../../../font/DejaVuSansMono.ttf");

/// The width of each character that is shown, and of the em square, in the units of the font.
const ADVANCE: u16 = 1_233;
const UNITS_PER_EM: u16 = 2_048;

/// The width of each character, as a share of the font size.
pub(super) const WIDTH: f32 = ADVANCE as f32 / UNITS_PER_EM as f32;

/// Visible characters that stand alone from left to right: Latin, Greek, Cyrillic, Armenian, Georgian, punctuation and
/// symbols. Others would have to be joined, combined or reordered.
const SIMPLE: [RangeInclusive<char>; 12] = [
    '!'..='~',
    '\u{a1}'..='\u{ac}',
    '\u{ae}'..='\u{2ff}',
    '\u{370}'..='\u{482}',
    '\u{48a}'..='\u{58f}',
    '\u{10a0}'..='\u{10ff}',
    '\u{1d00}'..='\u{1dbf}',
    '\u{1e00}'..='\u{1fff}',
    '\u{2010}'..='\u{2027}',
    '\u{2030}'..='\u{205e}',
    '\u{2070}'..='\u{20cf}',
    '\u{2100}'..='\u{2bff}',
];

/// The space, and the two no-break spaces of French and Swiss texts.
const SPACES: [char; 3] = [' ', '\u{a0}', '\u{202f}'];

fn bytes(data: &[u8], at: usize, length: usize) -> &[u8] {
    data.get(at..at + length).unwrap_or_default()
}

fn number(data: &[u8], at: usize, length: usize) -> usize {
    bytes(data, at, length).iter().fold(0, |number, byte| (number << 8) | usize::from(*byte))
}

fn overwrite(data: &mut [u8], at: usize, value: &[u8]) {
    if let Some(field) = data.get_mut(at..at + value.len()) {
        field.copy_from_slice(value);
    }
}

fn table<'a>(font: &'a [u8], tag: &str) -> &'a [u8] {
    let mut records = (0..number(font, 4, 2)).map(|index| bytes(font, 12 + 16 * index, 16));
    let record = records.find(|record| record.starts_with(tag.as_bytes())).unwrap_or_default();
    bytes(font, number(record, 8, 4), number(record, 12, 4))
}

/// The font has 32-bit offsets in `loca`.
fn outline(font: &[u8], glyph: usize) -> &[u8] {
    let (loca, at) = (table(font, "loca"), 4 * glyph);
    table(font, "glyf").get(number(loca, at, 4)..number(loca, at + 4, 4)).unwrap_or_default()
}

/// Looks a character up in the subtable of format 12, which is the font's second one.
fn glyph(character: char) -> Option<usize> {
    let (cmap, code) = (table(FONT, "cmap"), character as usize);
    let start = number(cmap, 16, 4);
    let (groups, _) = bytes(cmap, start + 16, 12 * number(cmap, start + 12, 4)).as_chunks::<12>();
    let group = groups.get(groups.partition_point(|group| number(group, 4, 4) < code))?;
    Some(number(group, 8, 4) + code.checked_sub(number(group, 0, 4))?)
}

/// Returns true if a character can be shown as itself.
pub(super) fn can_show(character: char) -> bool {
    let is_visible = || glyph(character).is_some_and(|glyph| !outline(FONT, glyph).is_empty());
    character.is_ascii_graphic()
        || SPACES.contains(&character)
        || (SIMPLE.iter().any(|range| range.contains(&character)) && is_visible())
}

/// Returns where a composite outline names other glyphs.
fn component_fields(outline: &[u8]) -> Vec<usize> {
    let (mut fields, mut at) = (Vec::new(), 10);
    let mut has_more = number(outline, 0, 2) >= 0x8000;
    while has_more {
        let flags = number(outline, at, 2);
        fields.push(at + 2);
        // Flags say whether the arguments have two bytes each, and whether one, two or four factors follow.
        let optional = [(0x01, 2), (0x08, 2), (0x40, 4), (0x80, 8)].into_iter();
        at += 6 + optional.filter(|(flag, _)| flags & flag != 0).map(|(_, length)| length).sum::<usize>();
        has_more = flags & 0x20 != 0;
    }
    fields
}

/// Returns a font whose glyphs from number 1 on show these characters.
pub(super) fn subset(characters: &[char]) -> Vec<u8> {
    let mut glyphs = vec![0];
    glyphs.extend(characters.iter().map(|character| glyph(*character).unwrap_or(0)));
    let (mut glyf, mut loca, mut hmtx, mut next) = (Vec::new(), vec![0; 4], Vec::new(), 0);
    while let Some(&glyph) = glyphs.get(next) {
        let mut outline = outline(FONT, glyph).to_vec();
        for field in component_fields(&outline) {
            let part = number(&outline, field, 2);
            let place = glyphs.iter().position(|known| *known == part).unwrap_or(glyphs.len());
            if place == glyphs.len() {
                glyphs.push(part);
            }
            overwrite(&mut outline, field, &(place as u16).to_be_bytes());
        }
        glyf.extend(padded(&outline));
        loca.extend((glyf.len() as u32).to_be_bytes());
        hmtx.extend(metrics(glyph));
        next += 1;
    }
    let changed = |tag: &str, at: usize, value: &[u8]| {
        let mut table = table(FONT, tag).to_vec();
        overwrite(&mut table, at, value);
        table
    };
    let (count, same) = ((glyphs.len() as u16).to_be_bytes(), |tag: &str| table(FONT, tag).to_vec());
    assemble(&[
        ("cvt ", same("cvt ")),
        ("fpgm", same("fpgm")),
        ("glyf", glyf),
        ("head", changed("head", 8, &[0; 4])),
        ("hhea", changed("hhea", 34, &count)),
        ("hmtx", hmtx),
        ("loca", loca),
        ("maxp", changed("maxp", 4, &count)),
        // It has the copyright and the licence.
        ("name", same("name")),
        ("prep", same("prep")),
    ])
}

/// The advance and the left side bearing of a glyph. Only the first glyphs of the font have an advance of their own.
fn metrics(glyph: usize) -> Vec<u8> {
    let long_metrics = number(table(FONT, "hhea"), 34, 2);
    let bearing_at = if glyph < long_metrics { 4 * glyph + 2 } else { 2 * (long_metrics + glyph) };
    [&ADVANCE.to_be_bytes()[..], bytes(table(FONT, "hmtx"), bearing_at, 2)].concat()
}

fn padded(data: &[u8]) -> Vec<u8> {
    let mut data = data.to_vec();
    data.resize(data.len().next_multiple_of(4), 0);
    data
}

fn checksum(data: &[u8]) -> u32 {
    data.as_chunks::<4>().0.iter().fold(0, |sum, word| sum.wrapping_add(u32::from_be_bytes(*word)))
}

/// Writes a font with tables that are sorted by their tags.
fn assemble(tables: &[(&str, Vec<u8>); 10]) -> Vec<u8> {
    // The version, the number of tables, and three numbers for a binary search among ten.
    let mut font = Vec::from_iter([1_u16, 0, 10, 128, 3, 32].into_iter().flat_map(u16::to_be_bytes));
    let (mut contents, mut head_at) = (Vec::new(), 0);
    for (tag, table) in tables {
        let (content, at) = (padded(table), 12 + 16 * tables.len() + contents.len());
        font.extend(tag.bytes());
        font.extend(
            [checksum(&content), at as u32, table.len() as u32].into_iter().flat_map(u32::to_be_bytes),
        );
        contents.extend(content);
        if *tag == "head" {
            head_at = at;
        }
    }
    font.extend(contents);
    let adjustment = 0xb1b0_afba_u32.wrapping_sub(checksum(&font));
    overwrite(&mut font, head_at + 8, &adjustment.to_be_bytes());
    font
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An outline without the numbers of its components, followed by their outlines.
    fn resolved(font: &[u8], glyph: usize) -> Vec<u8> {
        let mut data = padded(outline(font, glyph));
        for field in component_fields(&data) {
            let part = resolved(font, number(&data, field, 2));
            overwrite(&mut data, field, &[0; 2]);
            data.extend(part);
        }
        data
    }

    #[test]
    fn a_subset_has_the_outline_of_every_character_that_can_be_shown() {
        let characters: Vec<char> = ('\0'..='\u{3000}').filter(|character| can_show(*character)).collect();
        assert!("aÜœłΩЖ€→".chars().all(can_show) && !"\u{ad}\u{200b}\u{301}اא中😀".chars().any(can_show));
        let font = subset(&characters);
        assert_eq!(checksum(&font), 0xb1b0_afba);
        for (place, character) in (1..).zip(characters) {
            let original = glyph(character).unwrap();
            assert_eq!(resolved(&font, place), resolved(FONT, original), "{character:?}");
            assert_eq!(outline(&font, place).is_empty(), SPACES.contains(&character), "{character:?}");
        }
    }
}
