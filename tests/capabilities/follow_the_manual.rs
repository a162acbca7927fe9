//! The commands that the manual names exist.

use std::collections::BTreeSet;
use std::path::Path;

use crate::upgrade_server::released_interfaces::{commands_below, has_command};

/// Texts that are signed, and only look like commands.
const NO_COMMANDS: [&str; 1] = ["review excerpt"];

/// Returns what follows the program's name in code spans and in the lines of code blocks.
fn invocations(page: &str) -> Vec<String> {
    let mut found = Vec::new();
    for (index, part) in page.replace("\\\n", " ").split("```").enumerate() {
        let pieces: Vec<_> = match index % 2 {
            0 => part.split('`').skip(1).step_by(2).collect(),
            _ => part.lines().collect(),
        };
        for piece in pieces {
            let command = piece.split_once("$ ").map_or(piece, |(_, command)| command).trim();
            found.extend(command.trim_start_matches("sudo ").strip_prefix("alphorn ").map(str::to_owned));
        }
    }
    found
}

/// Returns the subcommands and flags of an invocation that the program's help does not list.
fn unlisted(invocation: &str, listed: &BTreeSet<String>) -> Vec<String> {
    let words = invocation.split_whitespace().take_while(|word| !["|", ">", "&&", "#", "--"].contains(word));
    let (mut command, mut unlisted, mut has_arguments) = (String::new(), Vec::new(), false);
    for word in words {
        let name = word.split('=').next().unwrap();
        let next = format!("{command} {name}").trim().to_owned();
        let prefix = format!("{command} ").trim_start().to_owned();
        let has_subcommands =
            listed.iter().any(|one| one.strip_prefix(&prefix).is_some_and(|rest| !rest.starts_with('-')));
        if name.starts_with("--") {
            unlisted.extend((!listed.contains(&next) && !listed.contains(name)).then_some(next));
            has_arguments = true;
        } else if listed.contains(&next) {
            command = next;
        } else {
            let is_word = name.chars().all(|letter| letter.is_ascii_lowercase() || letter == '-');
            unlisted.extend((has_subcommands && is_word && !has_arguments).then_some(next));
            has_arguments = true;
        }
    }
    unlisted
}

#[test]
fn the_manual_names_only_commands_and_flags_that_exist() {
    let (root, listed) = (Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/..")), commands_below(""));
    let pages = std::fs::read_dir(root.join("docs")).unwrap().map(|entry| entry.unwrap().path());
    let pages =
        pages.chain([root.join("README.md")]).filter(|path| path.extension().is_some_and(|it| it == "md"));
    let all: Vec<_> = pages.flat_map(|page| invocations(&std::fs::read_to_string(page).unwrap())).collect();
    assert!(all.len() > 200, "{}", all.len());
    let unknown: BTreeSet<_> = all
        .iter()
        .filter(|words| !NO_COMMANDS.contains(&words.as_str()))
        .flat_map(|invocation| unlisted(invocation, &listed))
        .collect();
    assert_eq!(Vec::from_iter(unknown.iter().filter(|words| !has_command(words))), [""; 0]);
}
