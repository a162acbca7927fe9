//! Retired words: expressions that comments and documents no longer use. ARCHITECTURE.md has a glossary.
//!
//! `web/scripts/checks/words.mjs` checks the web client.

use std::path::Path;

use super::Finding;

/// Expressions and their replacements. Case is ignored, and only whole words match.
const RETIRED: &[(&str, &str)] = &[
    ("anew", "again, or rebuild"),
    ("beside", "next to, or in addition to"),
    ("for ever", "permanently"),
    ("give way", "be closed, or be revoked"),
    ("gives way", "is closed, or is revoked"),
    ("mend", "fix"),
    ("mood", "status"),
    ("pilot", "node selector"),
    ("stands aside", "is fenced"),
    ("taste", "preferences"),
    ("the books", "metrics, or totals"),
    ("untold", "not announced"),
    ("upto", "up to"),
    ("what becomes of", "the result of"),
    ("what came of", "the result of"),
    ("wish", "command, or request"),
    ("wishes", "commands, or requests"),
];

/// Participles, which are not allowed as names of types.
const NO_TYPE_NAMES: &[&str] = &[
    "Asked", "Begun", "Counted", "Followed", "Given", "Heard", "Held", "Kept", "Lost", "Made", "Proposed",
    "Shown", "Taken", "Told", "Wanted",
];

/// The starts of Rust's comments.
const COMMENTS: &[&str] = &["/// ", "//! ", "// "];

/// Keywords that declare a type in Rust or TypeScript.
const DECLARATIONS: &[&str] = &["struct ", "enum ", "trait ", "type ", "interface ", "class "];

pub(super) fn check(file: &Path, text: &str) -> Vec<Finding> {
    let extension = file.extension().and_then(|extension| extension.to_str()).unwrap_or_default();
    let mut findings = Vec::new();
    if file.ends_with("tidy/words.rs") {
        return findings;
    }
    if matches!(extension, "rs" | "ts" | "tsx") {
        for (line, name) in
            text.lines().enumerate().filter_map(|(line, text)| Some((line, declared_type(text)?)))
        {
            let message = format!("`{name}` is not a noun: types have nouns as names");
            findings.push(Finding::at(file, line + 1, message));
        }
    }
    if !file.starts_with("web") {
        for (line, prose) in prose(extension, text) {
            let prose = prose.to_lowercase();
            let found = RETIRED.iter().filter(|(word, _)| contains_word(&prose, word));
            findings.extend(found.map(|(word, instead)| {
                Finding::at(file, line + 1, format!("retired word `{word}`: write {instead}"))
            }));
        }
    }
    findings
}

/// Returns the comments of a source file, or the text of a document, by line and without code in backticks.
fn prose(extension: &str, text: &str) -> Vec<(usize, String)> {
    let mut prose = Vec::new();
    let mut is_code = false;
    for (number, line) in text.lines().enumerate() {
        let found = match extension {
            "md" => {
                is_code ^= line.trim_start().starts_with("```");
                (!is_code).then_some(line)
            }
            "rs" => COMMENTS.iter().find_map(|start| Some(line.split_once(start)?.1)),
            "sh" | "toml" => line.trim_start().strip_prefix("# "),
            _ => None,
        };
        prose.extend(found.map(|found| (number, without_code(found))));
    }
    prose
}

fn without_code(text: &str) -> String {
    text.split('`').step_by(2).collect::<Vec<_>>().join("`")
}

/// Returns the name of the declared type if it is in [`NO_TYPE_NAMES`].
fn declared_type(line: &str) -> Option<&'static str> {
    let declared = DECLARATIONS.iter().find_map(|keyword| {
        let (before, after) = line.split_once(keyword)?;
        let modifiers = before.split_whitespace().all(|word| word.starts_with("pub") || word == "export");
        modifiers.then_some(after)
    })?;
    let end = declared.find(|c: char| !c.is_alphanumeric()).unwrap_or(declared.len());
    let name = declared.get(..end)?;
    NO_TYPE_NAMES.iter().find(|retired| **retired == name).copied()
}

/// Returns true if `text` contains `word` as a separate word.
fn contains_word(text: &str, word: &str) -> bool {
    text.match_indices(word).any(|(start, _)| {
        let (before, rest) = text.split_at(start);
        let after = rest.get(word.len()..).unwrap_or_default();
        !before.ends_with(char::is_alphanumeric) && !after.starts_with(char::is_alphanumeric)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn count(file: &str, text: &str) -> usize {
        check(Path::new(file), text).len()
    }

    #[test]
    fn retired_words_are_found_in_comments_and_documents() {
        for (word, _) in RETIRED {
            assert_eq!(count("a.rs", &format!("    /// It is {word}.")), 1, "{word}");
            assert_eq!(count("a.rs", &format!("let a = 1; // {word}")), 1, "{word}");
            assert_eq!(count("a.md", &word.to_uppercase()), 1, "{word}");
            assert_eq!(count("a.sh", &format!("# It is {word}.")), 1, "{word}");
        }
    }

    #[test]
    fn code_and_parts_of_other_words_are_ignored() {
        for (word, _) in RETIRED {
            assert_eq!(count("a.rs", &format!("/// A{word}s, and `{word}`")), 0, "{word}");
            assert_eq!(count("a.rs", &format!("let text = \"{word}\";")), 0, "{word}");
            assert_eq!(count("a.md", &format!("```\n{word}\n```")), 0, "{word}");
        }
    }

    #[test]
    fn types_need_nouns() {
        assert_eq!(count("a.rs", "pub(super) struct Kept {"), 1);
        assert_eq!(count("a.ts", "export interface Heard {"), 1);
        assert_eq!(count("a.rs", "struct KeptUsers;"), 0);
        assert_eq!(count("a.rs", "/// This type Kept nothing."), 0);
    }
}
