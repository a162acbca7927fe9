//! Writes rows of text as PDF/A-2u (ISO 19005-2). Nothing is compressed or random, so the same rows always result in the same
//! bytes. Text of strangers reaches the file only as numbers of glyphs.

use std::collections::HashMap;

use sha2::{Digest as _, Sha256};

use super::{Row, Style, font};

/// The rows of an A4 page, without its footer.
pub(super) const ROWS: usize = 60;

/// Sizes and places on a page, in points.
const FONT_SIZE: f32 = 9.0;
const ROW_HEIGHT: f32 = 12.0;
const LEFT: f32 = 54.0;
const TOP: f32 = 780.0;
const FOOTER: f32 = 42.0;

/// The numbers of the objects that every file has. Each page follows with two objects: itself and its content.
const CATALOG: usize = 1;
const PAGES: usize = 2;
const METADATA: usize = 3;
const FONT: usize = 4;
const GLYPHS: usize = 5;
const DESCRIPTOR: usize = 6;
const FONT_FILE: usize = 7;
const TO_UNICODE: usize = 8;
const FIRST_PAGE: usize = 9;

/// A page.
pub(super) struct Page<'a> {
    pub(super) rows: &'a [Row],
    pub(super) footer: Row,
}

/// The characters of a file. Each gets the next glyph when it first appears.
#[derive(Default)]
struct Glyphs {
    characters: Vec<char>,
    codes: HashMap<char, String>,
}

impl Glyphs {
    fn code(&mut self, character: char) -> &str {
        self.codes.entry(character).or_insert_with(|| {
            self.characters.push(character);
            format!("{:04X}", self.characters.len())
        })
    }

    /// The map with which programs search and copy the text. All characters of the font are below U+10000.
    fn to_unicode(&self) -> String {
        let line =
            |(code, character): (u32, &char)| format!("<{code:04X}> <{:04X}>\n", u32::from(*character));
        let lines: Vec<String> = (1..).zip(&self.characters).map(line).collect();
        let block = |lines: &[String]| format!("{} beginbfchar\n{}endbfchar\n", lines.len(), lines.concat());
        format!(
            "/CIDInit /ProcSet findresource begin\n12 dict begin\nbegincmap\n\
             /CIDSystemInfo << /Registry (Adobe) /Ordering (UCS) /Supplement 0 >> def\n\
             /CMapName /Adobe-Identity-UCS def\n/CMapType 2 def\n\
             1 begincodespacerange\n<0000> <FFFF>\nendcodespacerange\n\
             {}endcmap\nCMapName currentdict /CMap defineresource pop\nend\nend",
            lines.chunks(100).map(block).collect::<String>()
        )
    }
}

fn draw(row: &Row, y: f32, glyphs: &mut Glyphs) -> String {
    if row.cells.is_empty() {
        return String::new();
    }
    let (mut text, mut column, width) = (String::new(), 0, FONT_SIZE * font::WIDTH);
    for run in row.cells.chunk_by(|one, next| one.is_code_point == next.is_code_point) {
        if run.iter().any(|cell| cell.is_code_point) {
            let (x, length) = (LEFT + column as f32 * width, run.len() as f32 * width);
            text += &format!("0.82 sc {x:.2} {} {length:.2} 11 re f\n", y - 2.5);
        }
        column += run.len();
    }
    let (grey, mode) = match row.style {
        Style::Heading => (0.0, 2),
        Style::Note => (0.35, 0),
        Style::Text => (0.0, 0),
    };
    text += &format!("{grey} sc BT /F {FONT_SIZE} Tf {mode} Tr {LEFT} {y} Td <");
    for cell in &row.cells {
        text += glyphs.code(cell.character);
    }
    text + "> Tj ET\n"
}

fn content(page: &Page<'_>, glyphs: &mut Glyphs) -> String {
    let mut text = "/Grey cs /Grey CS 0.3 w\n".to_owned();
    for (place, row) in (0_u16..).zip(page.rows) {
        text += &draw(row, TOP - f32::from(place) * ROW_HEIGHT, glyphs);
    }
    text + &draw(&page.footer, FOOTER, glyphs)
}

fn metadata(title: &str) -> String {
    format!(
        "<?xpacket begin=\"\u{feff}\" id=\"W5M0MpCehiHzreSzNTczkc9d\"?>\n\
         <x:xmpmeta xmlns:x=\"adobe:ns:meta/\"><rdf:RDF xmlns:rdf=\"http://www.w3.org/1999/02/22-rdf-syntax-ns#\">\n\
         <rdf:Description rdf:about=\"\" xmlns:pdfaid=\"http://www.aiim.org/pdfa/ns/id/\" \
         xmlns:dc=\"http://purl.org/dc/elements/1.1/\">\n\
         <pdfaid:part>2</pdfaid:part><pdfaid:conformance>U</pdfaid:conformance>\n\
         <dc:title><rdf:Alt><rdf:li xml:lang=\"x-default\">{title}</rdf:li></rdf:Alt></dc:title>\n\
         </rdf:Description></rdf:RDF></x:xmpmeta>\n<?xpacket end=\"r\"?>"
    )
}

/// The objects of a file.
struct Objects {
    bytes: Vec<u8>,
    /// Where each one starts, from number 1 on.
    offsets: Vec<usize>,
}

impl Objects {
    fn add(&mut self, number: usize, entries: &str, stream: Option<&[u8]>) {
        if let Some(offset) = self.offsets.get_mut(number - 1) {
            *offset = self.bytes.len();
        }
        self.bytes.extend(format!("{number} 0 obj\n<< {entries} ").bytes());
        if let Some(stream) = stream {
            self.bytes.extend(format!("/Length {} >>\nstream\n", stream.len()).bytes());
            self.bytes.extend(stream);
            self.bytes.extend(b"\nendstream\nendobj\n");
        } else {
            self.bytes.extend(b">>\nendobj\n");
        }
    }

    fn add_font(&mut self, glyphs: &Glyphs) {
        let file = font::subset(&glyphs.characters);
        // Six letters tell subsets of the same font apart.
        let tag: String =
            Sha256::digest(&file).iter().take(6).map(|byte| char::from(b'A' + byte % 26)).collect();
        let name = format!("/{tag}+DejaVuSansMono");
        let font = format!(
            "/Type /Font /Subtype /Type0 /BaseFont {name} /Encoding /Identity-H /DescendantFonts [{GLYPHS} 0 R] \
             /ToUnicode {TO_UNICODE} 0 R"
        );
        self.add(FONT, &font, None);
        let descendant = format!(
            "/Type /Font /Subtype /CIDFontType2 /BaseFont {name} /FontDescriptor {DESCRIPTOR} 0 R /DW {:.0} \
             /CIDToGIDMap /Identity /CIDSystemInfo << /Registry (Adobe) /Ordering (Identity) /Supplement 0 >>",
            font::WIDTH * 1_000.0
        );
        self.add(GLYPHS, &descendant, None);
        let descriptor = format!(
            "/Type /FontDescriptor /FontName {name} /Flags 5 /FontBBox [-559 -375 718 1029] /ItalicAngle 0 \
             /Ascent 928 /Descent -236 /CapHeight 729 /StemV 95 /FontFile2 {FONT_FILE} 0 R"
        );
        self.add(DESCRIPTOR, &descriptor, None);
        self.add(FONT_FILE, &format!("/Length1 {}", file.len()), Some(file.as_slice()));
        self.add(TO_UNICODE, "", Some(glyphs.to_unicode().as_bytes()));
    }

    fn finish(mut self) -> Vec<u8> {
        let (start, size) = (self.bytes.len(), self.offsets.len() + 1);
        let id = format!("{:.32}", hex::encode(Sha256::digest(&self.bytes)));
        self.bytes.extend(format!("xref\n0 {size}\n0000000000 65535 f \n").bytes());
        for offset in &self.offsets {
            self.bytes.extend(format!("{offset:010} 00000 n \n").bytes());
        }
        let trailer = format!("/Size {size} /Root {CATALOG} 0 R /ID [<{id}> <{id}>]");
        self.bytes.extend(format!("trailer\n<< {trailer} >>\nstartxref\n{start}\n%%EOF\n").bytes());
        self.bytes
    }
}

/// Returns the file. `title` must not need escaping in XML.
pub(super) fn write(title: &str, pages: &[Page<'_>]) -> Vec<u8> {
    let (bytes, offsets) =
        (b"%PDF-1.7\n%\xe2\xe3\xcf\xd3\n".to_vec(), vec![0; FIRST_PAGE - 1 + 2 * pages.len()]);
    let (mut objects, mut glyphs, mut kids) = (Objects { bytes, offsets }, Glyphs::default(), String::new());
    for (number, page) in (FIRST_PAGE..).step_by(2).zip(pages) {
        // A calibrated colour space needs no ICC profile. With another white point, Poppler shows grey with a tint.
        let entries = format!(
            "/Type /Page /Parent {PAGES} 0 R /MediaBox [0 0 595 842] /Contents {} 0 R /Resources << /Font << /F {FONT} 0 R >> \
             /ColorSpace << /Grey [/CalGray << /WhitePoint [1 1 1] /Gamma 2.2 >>] >> >>",
            number + 1
        );
        objects.add(number, &entries, None);
        objects.add(number + 1, "", Some(content(page, &mut glyphs).as_bytes()));
        kids += &format!("{number} 0 R ");
    }
    objects.add(CATALOG, &format!("/Type /Catalog /Pages {PAGES} 0 R /Metadata {METADATA} 0 R"), None);
    objects.add(PAGES, &format!("/Type /Pages /Kids [{kids}] /Count {}", pages.len()), None);
    objects.add(METADATA, "/Type /Metadata /Subtype /XML", Some(metadata(title).as_bytes()));
    objects.add_font(&glyphs);
    objects.finish()
}
