//! Reads what a web page says about itself: its title, and the properties of `OpenGraph` and similar formats. This is
//! not a parser for HTML in general. Each byte is read at most a few times, whatever the page contains.

/// The maximum lengths of texts in characters.
const TITLE_MAX: usize = 200;
const DESCRIPTION_MAX: usize = 500;
const SITE_NAME_MAX: usize = 100;
const KIND_MAX: usize = 50;
const URL_MAX: usize = 2_000;
/// The maximum number of attributes that are read for each element.
const ATTRIBUTES_MAX: usize = 20;

/// Windows-1252, from 0x80 to 0x9F. All other bytes are the same as in Latin-1.
const WINDOWS_1252: [char; 32] = [
    '€', ' ', '‚', 'ƒ', '„', '…', '†', '‡', 'ˆ', '‰', 'Š', '‹', 'Œ', ' ', 'Ž', ' ', ' ', '‘', '’', '“', '”',
    '•', '–', '—', '˜', '™', 'š', '›', 'œ', ' ', 'ž', 'Ÿ',
];

/// Names of characters that are common in titles.
const CHARACTERS: &[(&str, char)] = &[
    ("amp", '&'),
    ("lt", '<'),
    ("gt", '>'),
    ("quot", '"'),
    ("apos", '\''),
    ("nbsp", ' '),
    ("auml", 'ä'),
    ("ouml", 'ö'),
    ("uuml", 'ü'),
    ("Auml", 'Ä'),
    ("Ouml", 'Ö'),
    ("Uuml", 'Ü'),
    ("szlig", 'ß'),
    ("agrave", 'à'),
    ("acirc", 'â'),
    ("ccedil", 'ç'),
    ("egrave", 'è'),
    ("eacute", 'é'),
    ("ecirc", 'ê'),
    ("igrave", 'ì'),
    ("icirc", 'î'),
    ("ocirc", 'ô'),
    ("ograve", 'ò'),
    ("ugrave", 'ù'),
    ("Eacute", 'É'),
    ("ndash", '–'),
    ("mdash", '—'),
    ("hellip", '…'),
    ("lsquo", '‘'),
    ("rsquo", '’'),
    ("ldquo", '“'),
    ("rdquo", '”'),
    ("laquo", '«'),
    ("raquo", '»'),
    ("middot", '·'),
    ("bull", '•'),
];

/// What a page says about itself.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Page {
    /// The title.
    pub title: Option<String>,
    /// A short description.
    pub description: Option<String>,
    /// The name of the website.
    pub site_name: Option<String>,
    /// The URL of an image, possibly relative to the page.
    pub image: Option<String>,
    /// The kind of content, such as `article`.
    pub kind: Option<String>,
    /// The permanent URL that the page claims to have.
    pub url: Option<String>,
}

impl Page {
    /// Reads the beginning of a page.
    #[must_use]
    pub fn parse(bytes: &[u8]) -> Self {
        let html = decode(bytes);
        let mut properties = Properties::default();
        let mut rest = html.as_str();
        while let Some((_, element)) = rest.split_once('<') {
            rest = element;
            if let Some(comment) = rest.strip_prefix("!--") {
                rest = comment.split_once("-->").map_or("", |(_, after)| after);
                continue;
            }
            let name_end = rest.find(|letter: char| !letter.is_ascii_alphanumeric()).unwrap_or(rest.len());
            let (name, after) = rest.split_at(name_end);
            match name.to_ascii_lowercase().as_str() {
                "meta" => {
                    let (attributes, after) = attributes(after);
                    properties.add(&attributes);
                    rest = after;
                }
                "title" => {
                    let text = after.split_once('>').map_or("", |(_, text)| text);
                    let (title, after) = until_closing(text, "title");
                    properties.put("title", title);
                    rest = after;
                }
                "script" | "style" | "svg" | "noscript" | "template" => {
                    rest = until_closing(after, name).1;
                }
                _ => rest = after,
            }
        }
        properties.page()
    }
}

/// Texts by the names of their properties. The first value of each name counts.
#[derive(Default)]
struct Properties(Vec<(String, String)>);

impl Properties {
    fn add(&mut self, attributes: &[(String, &str)]) {
        let value = |name: &str| attributes.iter().find(|(found, _)| found == name).map(|(_, value)| *value);
        if let (Some(name), Some(content)) = (value("property").or_else(|| value("name")), value("content")) {
            self.put(name, content);
        }
    }

    fn put(&mut self, name: &str, text: &str) {
        let name = name.trim().to_ascii_lowercase();
        let is_known = NAMES.iter().any(|names| names.contains(&name.as_str()));
        if is_known && !text.trim().is_empty() && !self.0.iter().any(|(known, _)| *known == name) {
            self.0.push((name, text.to_owned()));
        }
    }

    fn page(&self) -> Page {
        let [title, description, site_name, image, kind, url] = NAMES.map(|names| {
            let first = |name: &&str| self.0.iter().find(|(known, _)| known == name);
            names.iter().find_map(first).map(|(_, text)| text.as_str())
        });
        let reference = |url: Option<&str>| {
            url.map(|url| characters(url.trim())).filter(|url| !url.is_empty() && url.len() <= URL_MAX)
        };
        Page {
            title: title.and_then(|text| clean(text, TITLE_MAX)),
            description: description.and_then(|text| clean(text, DESCRIPTION_MAX)),
            site_name: site_name.and_then(|text| clean(text, SITE_NAME_MAX)),
            image: reference(image),
            kind: kind.and_then(|text| clean(text, KIND_MAX)),
            url: reference(url).filter(|url| url.starts_with("https://") || url.starts_with("http://")),
        }
    }
}

/// The names of the properties for title, description, site name, image, kind and URL, the best ones first.
const NAMES: [&[&str]; 6] = [
    &["og:title", "twitter:title", "title"],
    &["og:description", "twitter:description", "description"],
    &["og:site_name", "application-name"],
    &["og:image:secure_url", "og:image", "og:image:url", "twitter:image", "twitter:image:src"],
    &["og:type"],
    &["og:url"],
];

/// Pages that are not UTF-8 are read as Windows-1252, which contains Latin-1.
fn decode(bytes: &[u8]) -> String {
    let beginning = bytes.get(..1024).unwrap_or(bytes).to_ascii_lowercase();
    let is_utf8 = match std::str::from_utf8(bytes) {
        Ok(_) => true,
        // The page was cut within a character.
        Err(error) => error.error_len().is_none(),
    };
    if is_utf8 || beginning.windows(5).any(|part| part == b"utf-8") {
        return String::from_utf8_lossy(bytes).into_owned();
    }
    let character = |byte: &u8| {
        WINDOWS_1252.get(usize::from(byte.wrapping_sub(0x80))).copied().unwrap_or_else(|| char::from(*byte))
    };
    bytes.iter().map(character).collect()
}

/// Returns the text before the closing tag, and the rest.
fn until_closing<'a>(text: &'a str, name: &str) -> (&'a str, &'a str) {
    let closing = text.match_indices("</").find(|(at, _)| {
        let found = text.as_bytes().get(at + 2..at + 2 + name.len());
        found.is_some_and(|found| found.eq_ignore_ascii_case(name.as_bytes()))
    });
    closing.map_or((text, ""), |(at, _)| text.split_at(at))
}

/// Returns the attributes of an element, and the rest of the page.
fn attributes(text: &str) -> (Vec<(String, &str)>, &str) {
    let mut attributes = Vec::new();
    let mut rest = text;
    loop {
        rest = rest.trim_start_matches(|letter: char| letter.is_ascii_whitespace() || letter == '/');
        let ends_name = |letter: char| letter.is_ascii_whitespace() || "=>/".contains(letter);
        let (name, after) = rest.split_at(rest.find(ends_name).unwrap_or(rest.len()));
        let after = after.trim_start();
        let (value, after) = match after.strip_prefix('=') {
            Some(after) => value(after.trim_start()),
            None => ("", after),
        };
        if (name.is_empty() && value.is_empty()) || attributes.len() == ATTRIBUTES_MAX {
            return (attributes, after);
        }
        attributes.push((name.to_ascii_lowercase(), value));
        rest = after;
    }
}

/// Returns the value of an attribute, and the rest.
fn value(text: &str) -> (&str, &str) {
    for quote in ['"', '\''] {
        if let Some(quoted) = text.strip_prefix(quote) {
            return quoted.split_once(quote).unwrap_or((quoted, ""));
        }
    }
    let ends = |letter: char| letter.is_ascii_whitespace() || letter == '>';
    text.split_at(text.find(ends).unwrap_or(text.len()))
}

/// Replaces references such as `&amp;` and `&#8211;`.
fn characters(text: &str) -> String {
    let mut replaced = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((before, reference)) = rest.split_once('&') {
        replaced.push_str(before);
        let end = reference.bytes().take(10).position(|byte| byte == b';');
        let found = end.and_then(|end| Some((character(reference.get(..end)?)?, reference.get(end + 1..)?)));
        if let Some((character, after)) = found {
            replaced.push(character);
            rest = after;
        } else {
            replaced.push('&');
            rest = reference;
        }
    }
    replaced.push_str(rest);
    replaced
}

fn character(name: &str) -> Option<char> {
    if let Some(number) = name.strip_prefix('#') {
        let number = match number.strip_prefix(['x', 'X']) {
            Some(hexadecimal) => u32::from_str_radix(hexadecimal, 16),
            None => number.parse(),
        };
        return char::from_u32(number.ok()?);
    }
    CHARACTERS.iter().find(|(known, _)| *known == name).map(|(_, character)| *character)
}

/// Returns the text on one line, without invisible characters, and not longer than `length_max`.
fn clean(text: &str, length_max: usize) -> Option<String> {
    let text = characters(text);
    let visible = text.chars().map(|letter| if letter.is_control() { ' ' } else { letter });
    let visible: String =
        visible.filter(|letter| !matches!(letter, '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{feff}')).collect();
    let line = visible.split_whitespace().collect::<Vec<_>>().join(" ");
    let mut cut: String = line.chars().take(length_max).collect();
    if cut.len() < line.len() {
        cut.push('…');
    }
    Some(cut).filter(|text| !text.is_empty())
}

#[cfg(test)]
mod tests {
    use super::Page;

    fn page(title: &str) -> Page {
        Page { title: Some(title.to_owned()), ..Page::default() }
    }

    #[test]
    fn the_best_properties_are_used() {
        let html = r#"<!DOCTYPE html><html><head><META charset=utf-8>
            <!-- <meta property="og:title" content="comment"> -->
            <script>document.write('<meta property="og:title" content="script">')</script>
            <title>Menu &ndash; Canteen</title>
            <meta name="description" content="plain">
            <meta content='Today&#39;s menu' property='og:title'/>
            <meta property="og:title" content="second">
            <meta property="og:description" content="  Soup
               and   bread ">
            <meta property=og:site_name content=Hochmatt>
            <meta property=og:type content=article><meta property=og:url content="javascript:alert(1)">
            <meta property="og:image" content="/menu.png?a=1&amp;b=2">"#;
        let expected = Page {
            title: Some("Today's menu".to_owned()),
            description: Some("Soup and bread".to_owned()),
            site_name: Some("Hochmatt".to_owned()),
            image: Some("/menu.png?a=1&b=2".to_owned()),
            kind: Some("article".to_owned()),
            url: None,
        };
        assert_eq!(Page::parse(html.as_bytes()), expected);
    }

    #[test]
    fn a_page_without_properties_has_its_title() {
        for (html, title) in [
            (&b"<title>Z\xfcrich \x96 News</title>"[..], "Zürich – News"),
            ("<TITLE lang=de>Zürich &unknown; &amp; more</TITLE>".as_bytes(), "Zürich &unknown; & more"),
            (b"<svg><title>Icon</title></svg><title>Page</title>", "Page"),
            ("<title>\u{202e}reversed</title>".as_bytes(), "reversed"),
            (b"<title>unfinished", "unfinished"),
        ] {
            assert_eq!(Page::parse(html), page(title));
        }
        let long = Page::parse(format!("<title>{}</title>", "ä".repeat(1_000)).as_bytes());
        assert_eq!(long.title.unwrap().chars().count(), super::TITLE_MAX + 1);
    }

    #[test]
    fn other_content_has_no_preview() {
        for html in [
            "",
            "<",
            "<meta",
            "<meta property=\"og:title",
            "<!--",
            "<title> </title>",
            "plain text",
            "<meta content",
        ] {
            assert_eq!(Page::parse(html.as_bytes()), Page::default(), "{html}");
        }
    }
}
