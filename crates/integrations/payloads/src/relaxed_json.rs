//! JSON as scripts write it when they put texts into a pattern: with line breaks, quotes and backslashes that are not
//! escaped, other quotes or none, and commas or brackets too many or too few. It is rewritten as valid JSON, which then
//! passes the usual checks. The time is linear in the length.

use alphorn_model::json::{self, DEPTH_MAX};
use serde_json::Value;

/// How far the text after a quote or comma is examined.
const LOOKAHEAD_BYTES: usize = 200;

/// Parses a text. `None` if it does not look like JSON.
pub(crate) fn parse(text: &str) -> Option<Value> {
    let strictly = |text: &str| json::parse(json::repair(text, DEPTH_MAX).as_bytes()).ok();
    if let Some(value) = strictly(text) {
        return Some(value);
    }
    let rest = text.trim().trim_start_matches(['\'', '"']);
    // "[CRITICAL] Pump stopped" is no list.
    if !rest.trim_start_matches(['[', ' ', '\r', '\n']).starts_with('{') {
        return None;
    }
    // A shell has left the backslashes in front of all quotes.
    let is_escaped = rest.trim_start_matches(['{', ' ']).starts_with("\\\"");
    let rest = if is_escaped { rest.replace("\\\"", "\"") } else { rest.to_owned() };
    let mut rewriter = Rewriter { rest: &rest, json: String::with_capacity(rest.len()) };
    rewriter.value(0)?;
    strictly(&rewriter.json)
}

struct Rewriter<'a> {
    rest: &'a str,
    json: String,
}

/// Returns the marks that can close a string, if this character opens one.
const fn closing_quotes(opening: char) -> Option<&'static [char]> {
    match opening {
        '"' => Some(&['"']),
        '\'' => Some(&['\'']),
        '“' | '”' | '„' => Some(&['”', '“', '"']),
        _ => None,
    }
}

/// Returns true if a text starts with the name of a field and its colon.
fn starts_with_name(text: &str) -> bool {
    let is_quote = |character| closing_quotes(character).is_some();
    let name = text.trim_start().trim_start_matches(is_quote);
    let rest =
        name.trim_start_matches(|character: char| character.is_alphanumeric() || "_-@.".contains(character));
    rest.len() < name.len() && rest.trim_start_matches(is_quote).trim_start().starts_with(':')
}

/// Returns true if a value can end in front of a text. `is_item`: it is part of a list.
fn is_end_of_value(text: &str, is_item: bool) -> bool {
    let text = &text[..text.floor_char_boundary(LOOKAHEAD_BYTES)];
    let mut characters = text.trim_start().chars();
    let (first, rest) = (characters.next(), characters.as_str().trim_start());
    let is_closing = |text: &str| text.is_empty() || text.starts_with(['}', ']', ',']);
    match first {
        None => true,
        Some('}' | ']') => is_closing(rest) || rest.starts_with(['\'', '"', '&', ';', '\0']),
        Some(',') => is_item || is_closing(rest) || starts_with_name(rest) || rest.starts_with(['"', '/']),
        // The comma is missing.
        Some('"') => text.starts_with(char::is_whitespace) && starts_with_name(text),
        _ => false,
    }
}

impl Rewriter<'_> {
    fn next(&mut self) -> Option<char> {
        let mut characters = self.rest.chars();
        let next = characters.next();
        self.rest = characters.as_str();
        next
    }

    /// Skips blanks, commas and comments.
    fn skip_separators(&mut self) {
        loop {
            self.rest =
                self.rest.trim_start_matches(|character: char| character.is_whitespace() || character == ',');
            let Some(comment) = self.rest.strip_prefix("//") else { return };
            self.rest = comment.split_once('\n').map_or("", |(_, rest)| rest);
        }
    }

    fn value(&mut self, depth: usize) -> Option<()> {
        let is_item = self.json.ends_with(['[', ',']);
        self.rest = self.rest.trim_start();
        match self.rest.chars().next() {
            Some('{' | '[') if depth == DEPTH_MAX => return None,
            Some('{') => self.container(depth, '}')?,
            Some('[') => self.container(depth, ']')?,
            _ => {
                let literal = self.scalar(&|rest| is_end_of_value(rest, is_item), &[',', '}', ']']);
                self.json.push_str(&literal.to_string());
            }
        }
        Some(())
    }

    fn container(&mut self, depth: usize, closing: char) -> Option<()> {
        let opening = self.next()?;
        self.json.push(opening);
        for index in 0.. {
            self.skip_separators();
            if self.rest.is_empty() || self.rest.starts_with(['}', ']']) {
                break;
            }
            self.json.extend((index > 0).then_some(','));
            if closing == '}' {
                let name = self.scalar(&|rest| rest.trim_start().starts_with(':'), &[':']);
                self.rest = self.rest.trim_start().strip_prefix(':')?;
                let name = if name.is_string() { name } else { name.to_string().into() };
                self.json.extend([name.to_string().as_str(), ":"]);
            }
            self.value(depth + 1)?;
        }
        self.next();
        self.json.push(closing);
        Some(())
    }

    /// Reads a string, or a value without quotes that one of `delimiters` ends.
    fn scalar(&mut self, can_end: &dyn Fn(&str) -> bool, delimiters: &[char]) -> Value {
        if let Some(quotes) = self.rest.chars().next().and_then(closing_quotes) {
            self.next();
            return self.string(quotes, can_end).into();
        }
        let mut ends = self.rest.match_indices(delimiters).map(|(at, _)| at);
        let end = ends.find(|at| can_end(&self.rest[*at..])).unwrap_or(self.rest.len());
        let (word, rest) = self.rest.split_at(end);
        self.rest = rest;
        match word.trim() {
            "true" | "True" => true.into(),
            "false" | "False" => false.into(),
            "" | "null" | "None" => Value::Null,
            word => word.parse().map_or_else(|_| word.into(), Value::Number),
        }
    }

    fn string(&mut self, quotes: &[char], can_end: &dyn Fn(&str) -> bool) -> String {
        let (mut text, mut is_in_path) = (String::new(), false);
        while let Some(character) = self.next() {
            match character {
                _ if quotes.contains(&character) && can_end(self.rest) => break,
                '\\' => {
                    // In `C:\new\table`, no backslash starts an escape sequence.
                    let mut before = text.chars().rev();
                    is_in_path |= before.next() == Some(':')
                        && before.next().is_some_and(|drive| drive.is_ascii_alphabetic())
                        && !before.next().is_some_and(char::is_alphanumeric);
                    text.push(self.escaped(is_in_path));
                }
                _ => {
                    is_in_path &= !character.is_whitespace();
                    text.push(character);
                }
            }
        }
        text
    }

    /// Reads what follows a backslash. If that is no escape sequence, the backslash stands for itself.
    fn escaped(&mut self, is_in_path: bool) -> char {
        let ends_path = |rest: &str| is_in_path && is_end_of_value(&rest[1..], false) && rest.len() > 1;
        let (character, length) = match self.rest.chars().next() {
            Some('"') if ends_path(self.rest) => return '\\',
            Some(character @ ('"' | '\'' | '\\' | '/')) => (character, 1),
            _ if is_in_path => return '\\',
            Some('n') => ('\n', 1),
            Some('r') => ('\r', 1),
            Some('t') => ('\t', 1),
            Some('u') => {
                // The second half of a surrogate pair makes it 11 characters.
                let parse = |length: usize| {
                    let escaped = format!("\"\\{}\"", self.rest.get(..length)?);
                    Some((serde_json::from_str::<char>(&escaped).ok()?, length))
                };
                parse(5).or_else(|| parse(11)).unwrap_or(('\\', 0))
            }
            _ => return '\\',
        };
        self.rest = &self.rest[length..];
        character
    }
}
