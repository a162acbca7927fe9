//! `alphorn backup DIR` writes an unencrypted copy of everything, so a mistyped command must not count as a directory.

use std::path::Path;

const START: &str = "alphorn backup start";
const STATUS: &str = "alphorn backup status";

/// Commands, and words that people take for one, each with the command that they mean.
const WORDS: [(&str, &str); 21] = [
    ("status", STATUS),
    ("start", START),
    ("stop", "alphorn backup stop"),
    ("plan", "alphorn backup plan"),
    ("list", "alphorn backup list"),
    ("rehearse", "alphorn backup rehearse"),
    ("fetch", "alphorn backup fetch"),
    ("resume", "alphorn backup resume"),
    ("unmute", "alphorn backup unmute"),
    ("copy", "alphorn backup copy DIR"),
    ("restore", "alphorn restore"),
    ("recover", "alphorn restore"),
    ("help", "alphorn backup --help"),
    ("verify", "alphorn backup rehearse"),
    ("check", STATUS),
    ("show", STATUS),
    ("info", STATUS),
    ("now", START),
    ("run", START),
    ("create", START),
    ("enable", START),
];

/// Returns the command that a word resembles. Paths and numbered names resemble none.
fn meant_command(word: &str) -> Option<&'static str> {
    let word = word.chars().all(char::is_alphabetic).then(|| word.to_lowercase())?;
    let candidates = WORDS.into_iter().filter_map(|(known, command)| {
        let distance = strsim::damerau_levenshtein(&word, known);
        (distance * 3 < known.len()).then_some((distance, command))
    });
    candidates.min_by_key(|(distance, _)| *distance).map(|(_, command)| command)
}

/// Refuses a directory that does not exist, and whose name looks like a command.
pub(super) fn refuse_command(dir: &Path) -> anyhow::Result<()> {
    let word = dir.to_string_lossy();
    match meant_command(&word).filter(|_| !dir.is_dir()) {
        Some(command) => anyhow::bail!(
            "`{word}` is not a command of `alphorn backup`: did you mean `{command}`?\n\
             For an unencrypted copy in a directory of that name, run `alphorn backup copy {word}`."
        ),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_are_told_from_directories() {
        for (word, command) in [
            ("restore", "alphorn restore"),
            ("resotre", "alphorn restore"),
            ("statsu", STATUS),
            ("Status", STATUS),
            ("stats", STATUS),
            ("now", START),
            ("lsit", "alphorn backup list"),
            ("rehearsal", "alphorn backup rehearse"),
        ] {
            assert_eq!(meant_command(word), Some(command), "{word}");
        }
        for dir in [
            "./restore",
            "restore/",
            "copy1",
            "backup",
            "monday",
            "new",
            "daily",
            "2027-01-14",
            "/srv/status",
        ] {
            assert_eq!(meant_command(dir), None, "{dir}");
        }
    }
}
