//! Slack's mrkdwn, and the Markdown of Teams' cards. The time is linear in the length of the text.

use alphorn_model::text::shorten;

use crate::text::Text;

const CHARS_MAX: usize = 12_000;

/// How deeply styles can be nested.
const DEPTH_MAX: usize = 3;

/// The names of emoji that tools commonly send.
const EMOJI: &[(&str, &str)] = &[
    (":+1:", "👍"),
    (":bell:", "🔔"),
    (":bug:", "🐛"),
    (":exclamation:", "❗"),
    (":fire:", "🔥"),
    (":heavy_check_mark:", "✔️"),
    (":hourglass:", "⌛"),
    (":information_source:", "ℹ️"),
    (":large_blue_circle:", "🔵"),
    (":large_green_circle:", "🟢"),
    (":large_yellow_circle:", "🟡"),
    (":lock:", "🔒"),
    (":no_entry:", "⛔"),
    (":package:", "📦"),
    (":red_circle:", "🔴"),
    (":rocket:", "🚀"),
    (":rotating_light:", "🚨"),
    (":tada:", "🎉"),
    (":thumbsup:", "👍"),
    (":warning:", "⚠️"),
    (":wave:", "👋"),
    (":white_check_mark:", "✅"),
    (":x:", "❌"),
];

/// Returns the emoji whose name, in colons, starts a text, and the length of that name.
pub(crate) fn emoji(text: &str) -> Option<(Text, usize)> {
    EMOJI.iter().find(|(name, _)| text.starts_with(name)).map(|(name, emoji)| ((*emoji).into(), name.len()))
}

/// A markup language.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Markup {
    /// Slack's mrkdwn.
    Slack,
    /// Markdown.
    Markdown,
}

fn unescape(text: &str) -> String {
    text.replace("&lt;", "<").replace("&gt;", ">").replace("&nbsp;", " ").replace("&amp;", "&")
}

fn quoted(line: &str) -> Option<&str> {
    line.strip_prefix("> ").or_else(|| line.strip_prefix("&gt; "))
}

impl Markup {
    /// Parses as much of a text as fits into a message.
    #[must_use]
    pub fn parse(self, text: &str) -> Text {
        self.parse_whole(&shorten(text, CHARS_MAX))
    }

    pub(crate) fn parse_whole(self, text: &str) -> Text {
        let mut text = text.trim().to_owned();
        if self == Self::Markdown {
            text = text.replace("<br>", "\n").replace("<br/>", "\n").replace("<br />", "\n");
        }
        let (mut blocks, mut rest) = (Vec::new(), text.as_str());
        while let Some((before, after)) = rest.split_once("```")
            && let Some((code, after)) = after.split_once("```")
        {
            blocks.extend([self.paragraphs(before), Text::code_block(&unescape(code))]);
            rest = after;
        }
        blocks.push(self.paragraphs(rest));
        Text::lines(blocks)
    }

    fn paragraphs(self, text: &str) -> Text {
        let lines: Vec<&str> = text.trim().lines().collect();
        let runs = lines.chunk_by(|one, next| quoted(one).is_some() == quoted(next).is_some());
        Text::lines(runs.map(|run| {
            let lines = run.iter().map(|line| self.line(quoted(line).unwrap_or(line)));
            let text = lines.reduce(Text::then_line).unwrap_or_default();
            if run.iter().any(|line| quoted(line).is_some()) { text.quote() } else { text }
        }))
    }

    fn line(self, line: &str) -> Text {
        let heading = line.trim_start_matches('#').strip_prefix(' ').filter(|_| line.starts_with('#'));
        match heading {
            Some(heading) if self == Self::Markdown => self.inline(heading, 0).bold(),
            _ => self.inline(line, 0),
        }
    }

    /// The marks of styles with their tags. Longer marks come first.
    const fn styles(self) -> &'static [(&'static str, &'static str)] {
        match self {
            Self::Slack => &[("`", "code"), ("*", "strong"), ("_", "em"), ("~", "del")],
            Self::Markdown => {
                &[("`", "code"), ("**", "strong"), ("__", "strong"), ("~~", "del"), ("*", "em"), ("_", "em")]
            }
        }
    }

    fn inline(self, line: &str, depth: usize) -> Text {
        let (mut text, mut start, mut at) = (Text::default(), 0, 0);
        let (mut is_in_word, mut unclosed) = (false, Vec::new());
        while let Some(character) = line[at..].chars().next() {
            let rest = &line[at..];
            let span = match character {
                '<' if self == Self::Slack => angle_brackets(rest),
                '[' if self == Self::Markdown => markdown_link(rest),
                '\\' if self == Self::Markdown => {
                    rest.get(1..2).filter(|next| "\\`*_~[]()#".contains(next)).map(|next| (next.into(), 2))
                }
                ':' if !is_in_word => emoji(rest),
                'h' if !is_in_word => bare_url(rest),
                _ if !is_in_word && depth < DEPTH_MAX => self.styled(rest, depth, &mut unclosed),
                _ => None,
            };
            is_in_word = span.is_none() && character.is_alphanumeric();
            if let Some((span, length)) = span {
                text = text.then(unescape(&line[start..at])).then(span);
                at += length;
                start = at;
            } else {
                at += character.len_utf8();
            }
        }
        text.then(unescape(&line[start..]))
    }

    /// Parses a styled span at the start. `unclosed` lists the marks that are known to have no end in this line.
    fn styled(self, text: &str, depth: usize, unclosed: &mut Vec<&'static str>) -> Option<(Text, usize)> {
        let (mark, tag) = *self.styles().iter().find(|(mark, _)| text.starts_with(mark))?;
        let rest = &text[mark.len()..];
        if unclosed.contains(&mark) || rest.starts_with(char::is_whitespace) || rest.starts_with(mark) {
            return None;
        }
        let is_end = |at: &usize| {
            !rest[..*at].ends_with(char::is_whitespace)
                && !rest[at + mark.len()..].starts_with(char::is_alphanumeric)
        };
        let Some(end) = rest.match_indices(mark).map(|(at, _)| at).find(is_end) else {
            unclosed.push(mark);
            return None;
        };
        let inner = &rest[..end];
        let inner = if tag == "code" { unescape(inner).into() } else { self.inline(inner, depth + 1) };
        Some((inner.tag(tag), end + 2 * mark.len()))
    }
}

/// Parses a link, mention or date of Slack, such as `<https://example.org|label>`.
fn angle_brackets(text: &str) -> Option<(Text, usize)> {
    let rest = text.strip_prefix('<')?;
    let end = rest.find(['<', '>']).filter(|end| rest[*end..].starts_with('>'))?;
    let (target, label) = rest[..end].split_once('|').unwrap_or((&rest[..end], ""));
    let span = if ["!channel", "!here", "!everyone"].contains(&target) {
        Text::room_mention()
    } else if target.starts_with(['!', '@', '#']) {
        unescape(if label.is_empty() { target } else { label }).into()
    } else if target.starts_with("http") || target.starts_with("mailto:") {
        Some(Text::from(unescape(label)).link(&unescape(target))).filter(|link| !link.is_blank())?
    } else {
        return None;
    };
    Some((span, end + 2))
}

/// Parses `[label](https://example.org)`.
fn markdown_link(text: &str) -> Option<(Text, usize)> {
    let rest = text.strip_prefix('[')?;
    let (label, rest) = rest.split_at(rest.find(['[', ']'])?);
    let rest = rest.strip_prefix("](")?;
    let end = rest.find([')', '[', ' ']).filter(|end| rest[*end..].starts_with(')'))?;
    Some((Text::from(unescape(label)).link(&unescape(&rest[..end])), label.len() + end + 4))
}

/// Parses a URL, so that the marks in it are not taken for styles.
fn bare_url(text: &str) -> Option<(Text, usize)> {
    if !text.starts_with("https://") && !text.starts_with("http://") {
        return None;
    }
    let word = text.split(|character: char| character.is_whitespace() || character == '<').next()?;
    let written = word.trim_end_matches(['.', ',', '!', '?', ')']);
    let url = unescape(written);
    Some((Text::from(url.as_str()).link(&url), written.len()))
}
