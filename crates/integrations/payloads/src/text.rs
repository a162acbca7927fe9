//! The text of a message, as plain text and as HTML. All HTML is created here, from escaped text and fixed tags.

use alphorn_model::text::escape_markup;
use alphorn_model::text::shorten;
use serde_json::{Value, json};

/// With these limits, an edit fits into an event even if JSON escapes every character.
const PLAIN_BYTES_MAX: usize = 12_000;
const HTML_BYTES_MAX: usize = 16_000;

const URL_BYTES_MAX: usize = 2_000;

/// Formatted text.
#[derive(Debug, Default, Clone)]
pub struct Text {
    plain: String,
    html: String,
    mentions_room: bool,
}

fn without_controls(text: &str) -> String {
    text.replace('\t', "    ").replace(|character: char| character.is_control() && character != '\n', "")
}

impl From<&str> for Text {
    fn from(text: &str) -> Self {
        let plain = without_controls(text);
        Self { html: escape_markup(&plain).replace('\n', "<br>"), plain, mentions_room: false }
    }
}

impl From<String> for Text {
    fn from(text: String) -> Self {
        text.as_str().into()
    }
}

impl Text {
    /// A request to notify the whole room.
    pub(crate) fn room_mention() -> Self {
        Self { mentions_room: true, .."@room".into() }
    }

    pub(crate) fn code_block(code: &str) -> Self {
        let plain = without_controls(code.trim_matches('\n'));
        Self {
            html: format!("<pre><code>{}</code></pre>", escape_markup(&plain)),
            plain,
            mentions_room: false,
        }
    }

    /// Puts each text that is not blank on a line of its own.
    #[must_use]
    pub fn lines(lines: impl IntoIterator<Item = Self>) -> Self {
        lines.into_iter().filter(|line| !line.is_blank()).reduce(Self::then_line).unwrap_or_default()
    }

    /// Joins the texts that are not blank.
    pub(crate) fn join(parts: impl IntoIterator<Item = Self>, separator: &str) -> Self {
        let parts = parts.into_iter().filter(|part| !part.is_blank());
        parts.reduce(|all, part| all.then(separator).then(part)).unwrap_or_default()
    }

    /// A line with a name and its value.
    pub(crate) fn field(name: Self, value: Self) -> Self {
        Self::join([name.bold(), value], ": ")
    }

    /// Returns true if there is nothing to read.
    #[must_use]
    pub fn is_blank(&self) -> bool {
        self.plain.trim_start().is_empty()
    }

    /// Appends a text.
    #[must_use]
    pub fn then(mut self, next: impl Into<Self>) -> Self {
        let next = next.into();
        self.plain.push_str(&next.plain);
        self.html.push_str(&next.html);
        self.mentions_room |= next.mentions_room;
        self
    }

    pub(crate) fn then_line(mut self, next: Self) -> Self {
        let is_at_block = [("</blockquote>", "<blockquote>"), ("</pre>", "<pre>")]
            .iter()
            .any(|(end, start)| self.html.ends_with(end) || next.html.starts_with(start));
        self.plain.push('\n');
        self.html.push_str(if is_at_block { "" } else { "<br>" });
        self.then(next)
    }

    /// Wraps the text in an element.
    #[must_use]
    pub fn tag(self, tag: &'static str) -> Self {
        if self.is_blank() { self } else { Self { html: format!("<{tag}>{}</{tag}>", self.html), ..self } }
    }

    pub(crate) fn bold(self) -> Self {
        self.tag("strong")
    }

    /// The plain text has no marks, because older clients take lines that start with `>` for the quote of a reply.
    pub(crate) fn quote(self) -> Self {
        self.tag("blockquote")
    }

    /// Makes this text a link, if the URL is one for the web or for e-mail. A blank text is replaced by the URL.
    pub(crate) fn link(self, url: &str) -> Self {
        let is_valid = ["https://", "http://", "mailto:"].iter().any(|scheme| url.starts_with(scheme))
            && url.len() <= URL_BYTES_MAX
            && !url.contains(char::is_control);
        if !is_valid {
            return self;
        }
        let label = if self.is_blank() { url.into() } else { self };
        let plain = if label.plain == url { label.plain } else { format!("{} ({url})", label.plain) };
        let html = format!("<a href=\"{}\">{}</a>", escape_markup(url), label.html);
        Self { plain, html, mentions_room: label.mentions_room }
    }

    /// The plain text, however long it is.
    #[must_use]
    pub fn plain(&self) -> &str {
        self.plain.trim()
    }

    /// The HTML, however long it is.
    #[must_use]
    pub fn html(&self) -> &str {
        &self.html
    }

    /// The plain text, cut to what fits into a message.
    #[must_use]
    pub fn body(&self) -> String {
        let plain = self.plain.trim();
        let fitting = plain.char_indices().take_while(|(at, _)| *at < PLAIN_BYTES_MAX).count();
        shorten(plain, fitting)
    }

    /// The content of a message. A long text loses its formatting.
    #[must_use]
    pub fn content(&self, can_mention_room: bool) -> Value {
        let mentions =
            if self.mentions_room && can_mention_room { json!({ "room": true }) } else { json!({}) };
        let mut content = json!({ "msgtype": "m.text", "body": self.body(), "m.mentions": mentions });
        let is_formatted = self.html.replace("<br>", "").contains('<');
        if is_formatted && self.html.len() <= HTML_BYTES_MAX && self.plain.len() <= PLAIN_BYTES_MAX {
            content["format"] = json!("org.matrix.custom.html");
            content["formatted_body"] = json!(self.html);
        }
        content
    }
}
