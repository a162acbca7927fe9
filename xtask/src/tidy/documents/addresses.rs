//! Finds the pages of the manual that the program and its packages name, in messages, findings and alert rules.

use std::path::Path;

/// The folders and files whose texts reach an operator.
const DELIVERED: [&str; 4] = ["crates", "packaging", "run", "web/src/i18n"];

/// The folder of the manual in the checkout, and on a machine with the package.
const MANUAL_FOLDERS: [&str; 2] = ["docs/", "/doc/alphorn/"];

/// Returns the addresses in a file, relative to `docs/`, with the numbers of their lines.
pub(super) fn named_in<'a>(file: &Path, text: &'a str) -> Vec<(usize, &'a str)> {
    if !DELIVERED.iter().any(|folder| file.starts_with(folder)) {
        return Vec::new();
    }

    let ends_word = |letter: char| !letter.is_ascii_alphanumeric() && !"/.-_#".contains(letter);
    (1..)
        .zip(text.lines())
        .filter(|(_, line)| line.contains(".md"))
        .flat_map(|(number, line)| {
            line.split(ends_word)
                .filter_map(move |word| address(word, line))
                .map(move |found| (number, found))
        })
        .collect()
}

fn address<'a>(word: &'a str, line: &str) -> Option<&'a str> {
    let word = word.trim_end_matches('.');
    let (_, anchor) = word.split_once(".md")?;
    let in_folder = MANUAL_FOLDERS.iter().find_map(|folder| Some(word.split_once(folder)?.1));

    // The `runbook` of a finding is a whole string without `docs/`. Names in capitals are not pages of the manual.
    let is_runbook = anchor.starts_with('#') || line.contains(&format!("\"{word}\""));
    let found = in_folder.or_else(|| is_runbook.then_some(word))?;
    found.starts_with(|letter: char| letter.is_ascii_lowercase()).then_some(found)
}
