//! Converts the markup of Slack and Mattermost to plain text and HTML. Lists, quotations and tables stay plain text.

use alphorn_model::text::escape_markup;

use super::{emoji, message::Card};

/// Longer texts become several events.
const PIECE_BYTES_MAX: usize = 20_000;
/// Beyond this size of both forms, only the plain text is used.
const CONTENT_BYTES_MAX: usize = 45_000;
/// How far the end of a link or an emphasis is looked for.
const SPAN_BYTES_MAX: usize = 1_000;
const DEPTH_MAX: usize = 3;

/// After three backticks, these name the language of a block of code. Any other word there belongs to the message.
const LANGUAGES: &str = "\
    bash c c# c++ console cpp cs csharp css dart diff docker dockerfile elixir erlang go golang groovy haskell html http ini \
    java javascript js json jsx julia kotlin latex lua makefile markdown matlab md nginx objectivec perl php plaintext \
    powershell ps1 py python r rb ruby rust scala scss sh shell sql swift tex text toml ts tsx txt typescript vbnet xml \
    yaml yml zsh";

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Dialect {
    Slack,
    Mattermost,
}

/// Returns the user id and name of a person, by their id at the source.
type FindPerson<'a> = &'a dyn Fn(&str) -> Option<(&'a str, &'a str)>;

struct Converter<'a> {
    dialect: Dialect,
    find: FindPerson<'a>,
    plain: String,
    html: String,
    is_formatted: bool,
}

/// Splits a text into pieces that fit into an event.
fn pieces(mut text: &str) -> Vec<&str> {
    let mut pieces = Vec::new();
    while !text.trim().is_empty() {
        let (piece, rest) = text.split_at(text.floor_char_boundary(PIECE_BYTES_MAX));
        pieces.push(piece);
        text = rest;
    }
    pieces
}

/// Returns the plain text and HTML of each event that the text and the card of a message need.
pub(super) fn bodies<'a>(
    text: &str,
    card: Option<&Card>,
    dialect: Dialect,
    find: FindPerson<'a>,
) -> Vec<(String, Option<String>)> {
    let mut bodies: Vec<_> = pieces(text).into_iter().map(|piece| convert(piece, dialect, find)).collect();
    let Some(card) = card else { return bodies };
    let (mut plain, mut html) = (card.plain.clone(), card.html.clone());
    if let Some((text, markup)) = bodies.last() {
        let markup = markup.clone().unwrap_or_else(|| escape_markup(text).replace('\n', "<br>"));
        (plain, html) = (format!("{text}\n{plain}"), format!("{markup}<br>{html}"));
    }
    if plain.len() + html.len() <= CONTENT_BYTES_MAX {
        bodies.pop();
        bodies.push((plain, Some(html)));
    } else {
        bodies.extend(pieces(&card.plain).into_iter().map(|piece| (piece.to_owned(), None)));
    }
    bodies
}

/// Returns the plain text, and HTML if the text has any formatting.
pub(super) fn convert<'a>(text: &str, dialect: Dialect, find: FindPerson<'a>) -> (String, Option<String>) {
    let mut converter =
        Converter { dialect, find, plain: String::new(), html: String::new(), is_formatted: false };
    converter.add(text, 0);
    let Converter { plain, html, is_formatted, .. } = converter;
    let html = (is_formatted && plain.len() + html.len() <= CONTENT_BYTES_MAX).then_some(html);
    (plain, html)
}

/// Splits a text that starts with `open` into what precedes `close` in the same line, and the rest.
fn span<'t>(text: &'t str, open: &str, close: &str) -> Option<(&'t str, &'t str)> {
    let text = text.strip_prefix(open)?;
    let end = text.get(..text.floor_char_boundary(SPAN_BYTES_MAX))?.find(close)?;
    let (inner, rest) = (text.get(..end)?, text.get(end + close.len()..)?);
    (!inner.is_empty() && !inner.contains('\n')).then_some((inner, rest))
}

/// Each method that takes `text` converts a construct at its start, and returns the rest.
impl Converter<'_> {
    fn add(&mut self, mut text: &str, depth: usize) {
        let mut is_in_word = false;
        while let Some(first) = text.chars().next() {
            let rest = match first {
                '`' => self.code(text),
                '<' if self.dialect == Dialect::Slack => self.reference(text),
                '&' if self.dialect == Dialect::Slack => self.entity(text),
                '[' if self.dialect == Dialect::Mattermost => self.markdown_link(text),
                _ if is_in_word => None,
                '@' if self.dialect == Dialect::Mattermost => self.username(text),
                ':' => self.emoji(text),
                'h' => self.address(text),
                '*' | '_' | '~' if depth < DEPTH_MAX => self.emphasis(text, depth),
                _ => None,
            };
            is_in_word = rest.is_none() && first.is_alphanumeric();
            text = rest.unwrap_or_else(|| {
                let (first, rest) = text.split_at(first.len_utf8());
                self.literal(first);
                rest
            });
        }
    }

    fn literal(&mut self, text: &str) {
        self.plain.push_str(text);
        self.html.push_str(&escape_markup(text).replace('\n', "<br>"));
    }

    fn markup(&mut self, plain: &str, html: &str) {
        self.plain.push_str(plain);
        self.html.push_str(html);
        self.is_formatted = true;
    }

    fn unescape(&self, text: &str) -> String {
        match self.dialect {
            Dialect::Slack => text.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&"),
            Dialect::Mattermost => text.to_owned(),
        }
    }

    fn entity<'t>(&mut self, text: &'t str) -> Option<&'t str> {
        let entities = [("&amp;", "&"), ("&lt;", "<"), ("&gt;", ">")];
        let (rest, character) = entities
            .into_iter()
            .find_map(|(entity, character)| Some((text.strip_prefix(entity)?, character)))?;
        self.literal(character);
        Some(rest)
    }

    fn code<'t>(&mut self, text: &'t str) -> Option<&'t str> {
        if let Some((block, rest)) = text.strip_prefix("```").and_then(|text| text.split_once("```")) {
            let block = self.unescape(block);
            let code = self.without_language(&block).trim_matches(['\r', '\n']);
            self.markup(
                &format!("```{block}```"),
                &format!("<pre><code>{}</code></pre>", escape_markup(code)),
            );
            return Some(rest);
        }
        let (code, rest) = span(text, "`", "`")?;
        let code = self.unescape(code);
        self.markup(&format!("`{code}`"), &format!("<code>{}</code>", escape_markup(&code)));
        Some(rest)
    }

    /// In Markdown, a block that starts a line can name its language.
    fn without_language<'t>(&self, block: &'t str) -> &'t str {
        let starts_line = self.plain.is_empty() || self.plain.ends_with('\n');
        let is_language =
            |line: &str| LANGUAGES.split(' ').any(|name| name.eq_ignore_ascii_case(line.trim()));

        match block.split_once('\n') {
            Some((first, code))
                if self.dialect == Dialect::Mattermost && starts_line && is_language(first) =>
            {
                code
            }
            _ => block,
        }
    }

    fn emphasis<'t>(&mut self, text: &'t str, depth: usize) -> Option<&'t str> {
        let markers: &[(&str, &str)] = match self.dialect {
            Dialect::Slack => &[("*", "strong"), ("_", "em"), ("~", "del")],
            Dialect::Mattermost => {
                &[("**", "strong"), ("__", "strong"), ("~~", "del"), ("*", "em"), ("_", "em")]
            }
        };
        let (marker, tag) = markers.iter().find(|(marker, _)| text.starts_with(marker))?;
        let (inner, rest) = span(text, marker, marker)?;
        if inner.trim() != inner || rest.starts_with(char::is_alphanumeric) {
            return None;
        }
        self.markup(marker, &format!("<{tag}>"));
        self.add(inner, depth + 1);
        self.markup(marker, &format!("</{tag}>"));
        Some(rest)
    }

    fn emoji<'t>(&mut self, text: &'t str) -> Option<&'t str> {
        let (name, rest) = span(text, ":", ":")?;
        self.literal(&emoji::symbol(name)?);
        Some(rest)
    }

    /// Addresses contain characters that are markup elsewhere.
    fn address<'t>(&mut self, text: &'t str) -> Option<&'t str> {
        if !text.starts_with("http://") && !text.starts_with("https://") {
            return None;
        }
        let (address, rest) = text.split_at(text.find(char::is_whitespace).unwrap_or(text.len()));
        self.literal(&self.unescape(address));
        Some(rest)
    }

    /// Slack's `<@U1>`, `<#C1|name>`, `<!here>` and `<https://example.org|label>`.
    fn reference<'t>(&mut self, text: &'t str) -> Option<&'t str> {
        let (inner, rest) = span(text, "<", ">")?;
        let inner = self.unescape(inner);
        let (target, label) = inner.split_once('|').unwrap_or((&inner, ""));
        let name = if label.is_empty() { target.get(1..).unwrap_or_default() } else { label };
        match target.split_at_checked(1) {
            Some(("@", id)) => self.mention(id).unwrap_or_else(|| self.literal(&format!("@{name}"))),
            Some(("#", _)) => self.literal(&format!("#{name}")),
            Some(("!", _)) if label.is_empty() => self.literal(&format!("@{name}")),
            Some(("!", _)) => self.literal(label),
            _ => self.link(target, if label.is_empty() { target } else { label }),
        }
        Some(rest)
    }

    fn markdown_link<'t>(&mut self, text: &'t str) -> Option<&'t str> {
        let (label, rest) = span(text, "[", "]")?;
        // Words after the address would be hidden in the link.
        let (address, rest) =
            span(rest, "(", ")").filter(|(address, _)| !address.contains(char::is_whitespace))?;
        self.link(address, label);
        Some(rest)
    }

    fn link(&mut self, address: &str, label: &str) {
        let is_label = address.trim_start_matches("mailto:") == label;
        let plain = if is_label { label.to_owned() } else { format!("{label} ({address})") };
        if ["https://", "http://", "mailto:"].iter().any(|scheme| address.starts_with(scheme)) {
            self.markup(
                &plain,
                &format!("<a href=\"{}\">{}</a>", escape_markup(address), escape_markup(label)),
            );
        } else {
            self.literal(&plain);
        }
    }

    fn username<'t>(&mut self, text: &'t str) -> Option<&'t str> {
        let text = text.strip_prefix('@')?;
        let end = text.find(|letter: char| !letter.is_ascii_alphanumeric() && !"._-".contains(letter));
        let name = text.get(..end.unwrap_or(text.len()))?.trim_end_matches('.');
        self.mention(name)?;
        text.get(name.len()..)
    }

    fn mention(&mut self, id: &str) -> Option<()> {
        let (user, name) = (self.find)(id)?;
        self.markup(
            name,
            &format!("<a href=\"https://matrix.to/#/{}\">{}</a>", escape_markup(user), escape_markup(name)),
        );
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn html(text: &str, dialect: Dialect) -> Option<String> {
        convert(text, dialect, &|id| (id == "anna").then_some(("@anna:a.test", "Anna <b>"))).1
    }

    #[test]
    fn markup_becomes_html() {
        let anna = r#"<a href="https://matrix.to/#/@anna:a.test">Anna &lt;b&gt;</a>"#;
        for (dialect, text, expected) in [
            (Dialect::Slack, "*a _b_* &lt;i&gt;", "<strong>a <em>b</em></strong> &lt;i&gt;"),
            (Dialect::Slack, "<@anna>", anna),
            (
                Dialect::Slack,
                r#"<https://a.test/?a&amp;"|x>"#,
                r#"<a href="https://a.test/?a&amp;&quot;">x</a>"#,
            ),
            (Dialect::Slack, "`*a*`\n:tada:", "<code>*a*</code><br>🎉"),
            (Dialect::Mattermost, "**a** *b* ~~c~~", "<strong>a</strong> <em>b</em> <del>c</del>"),
            (Dialect::Mattermost, "@anna", anna),
            (Dialect::Mattermost, "```sh\na < b\n```", "<pre><code>a &lt; b</code></pre>"),
        ] {
            assert_eq!(html(text, dialect).as_deref(), Some(expected), "{text}");
        }
    }

    #[test]
    fn words_after_three_backticks_are_shown() {
        for (text, expected) in [
            ("```Do not give\n5 mg```", "<pre><code>Do not give\n5 mg</code></pre>"),
            ("```STOP\nheparin\n```", "<pre><code>STOP\nheparin</code></pre>"),
            ("```sh as root\nls\n```", "<pre><code>sh as root\nls</code></pre>"),
            ("Please ```go\nnow``` to 4B", "Please <pre><code>go\nnow</code></pre> to 4B"),
        ] {
            for dialect in [Dialect::Slack, Dialect::Mattermost] {
                assert_eq!(html(text, dialect).as_deref(), Some(expected));
            }
        }
        assert_eq!(html("```go\nnow```", Dialect::Slack).as_deref(), Some("<pre><code>go\nnow</code></pre>"));
    }

    #[test]
    fn a_card_joins_the_text_unless_it_is_too_long() {
        let with = |plain: String| {
            bodies(
                "a < b",
                Some(&Card { html: format!("<em>{plain}</em>"), plain }),
                Dialect::Mattermost,
                &|_| None,
            )
        };
        assert_eq!(
            with("c".to_owned()),
            [("a < b\nc".to_owned(), Some("a &lt; b<br><em>c</em>".to_owned()))]
        );
        let sizes: Vec<usize> = with("c".repeat(30_000)).iter().map(|(plain, _)| plain.len()).collect();
        assert_eq!(sizes, [5, 20_000, 10_000]);
    }

    #[test]
    fn other_text_stays_plain() {
        for text in [
            "snake_case_name",
            "2 * 3 * 4",
            "https://a.test/_a_",
            "<javascript:a|b>",
            "[a](javascript:b)",
            "[dose](https://a.test not for children)",
            "<é",
        ] {
            assert_eq!(html(text, Dialect::Slack), None, "{text}");
            assert_eq!(html(text, Dialect::Mattermost), None, "{text}");
        }
    }
}
