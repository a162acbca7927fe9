//! Paths and links in documents must exist, and the index must link to all documents.

use std::path::{Component, Path, PathBuf};

use super::Finding;

/// File extensions by which a name without a folder is recognised as a path.
const PATH_EXTENSIONS: &[&str] = &["md", "rs", "sh", "toml"];

/// Checks paths in `` `backticks` `` and the targets of links.
pub(super) fn check(file: &Path, text: &str, files: &[PathBuf]) -> Vec<Finding> {
    let mut findings = Vec::new();
    let mut in_code_block = false;
    for (index, line) in text.lines().enumerate() {
        if line.trim_start().starts_with("```") {
            in_code_block = !in_code_block;
            continue;
        }
        if in_code_block {
            continue;
        }
        for named in in_backticks(line).filter(|named| is_path(named, files)) {
            if !exists(Path::new(named), files) && !exists(&resolve(file, named), files) {
                findings.push(Finding::at(file, index + 1, format!("`{named}` does not exist")));
            }
        }
        for target in link_targets(line) {
            let path = target.split('#').next().unwrap_or_default();
            let is_external = path.is_empty() || path.contains("://") || path.starts_with("mailto:");
            if !is_external && !exists(&resolve(file, path), files) {
                findings.push(Finding::at(file, index + 1, format!("the link target {path} does not exist")));
            }
        }
    }
    findings
}

/// The indexes of the documents in their folders.
pub(super) const INDEXES: [&str; 2] = ["docs/index.md", "docs/decisions/index.md"];

/// Checks that an index links to all documents in its folder.
pub(super) fn check_index(path: &Path, index: &str, files: &[PathBuf]) -> Vec<Finding> {
    let targets: Vec<PathBuf> =
        index.lines().flat_map(link_targets).map(|target| resolve(path, target)).collect();
    let pages = files.iter().filter(|file| {
        file.parent() == path.parent()
            && file.extension().is_some_and(|ending| ending == "md")
            && *file != path
    });
    pages
        .filter(|page| !targets.contains(page))
        .map(|page| Finding::in_file(page, format!("{} does not link to this page", path.display())))
        .collect()
}

/// Returns the texts between backticks in a line.
fn in_backticks(line: &str) -> impl Iterator<Item = &str> {
    line.split('`').skip(1).step_by(2)
}

/// Returns the targets of `[text](target)` in a line.
fn link_targets(line: &str) -> impl Iterator<Item = &str> {
    line.split("](").skip(1).filter_map(|rest| rest.split_once(')')).map(|(target, _)| target)
}

/// Returns true if `named` is a path in the checkout: it starts with one of its folders, or has one of
/// [`PATH_EXTENSIONS`]. Endpoints, commands and patterns are no paths.
fn is_path(named: &str, files: &[PathBuf]) -> bool {
    let plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '/' | '.' | '-' | '_');
    if named.is_empty() || !named.chars().all(plain) || named.starts_with('/') {
        return false;
    }
    let path = Path::new(named);
    let mut components = path.components();
    match (components.next(), components.next()) {
        (Some(Component::Normal(first)), Some(_)) => files.iter().any(|file| file.starts_with(first)),
        _ => path
            .extension()
            .and_then(|ending| ending.to_str())
            .is_some_and(|ending| PATH_EXTENSIONS.contains(&ending)),
    }
}

/// Returns true if `path` is a file, a folder, or the name of any file.
fn exists(path: &Path, files: &[PathBuf]) -> bool {
    let path = path.strip_prefix(".").unwrap_or(path);
    files.iter().any(|file| file.starts_with(path))
        || (path.components().count() == 1 && files.iter().any(|file| file.file_name() == path.file_name()))
}

/// Resolves a path relative to the folder of the document.
fn resolve(document: &Path, named: &str) -> PathBuf {
    let mut path = document.parent().unwrap_or(Path::new("")).to_owned();
    for component in Path::new(named).components() {
        match component {
            Component::ParentDir => {
                path.pop();
            }
            Component::Normal(name) => path.push(name),
            Component::CurDir | Component::RootDir | Component::Prefix(_) => {}
        }
    }
    path
}

#[cfg(test)]
mod tests {
    use super::*;

    fn findings(document: &str, text: &str) -> usize {
        let files = ["README.md", "docs/index.md", "docs/decisions/0001-a.md", "crates/alphorn/src/main.rs"];
        check(Path::new(document), text, &files.map(PathBuf::from)).len()
    }

    #[test]
    fn named_files_and_folders_must_exist() {
        assert_eq!(
            findings("README.md", "See `crates/alphorn/src/main.rs`, `crates/alphorn/`, `./data`."),
            0
        );
        assert_eq!(findings("README.md", "See `crates/alphorn/src/gone.rs` and `docs/gone/`."), 2);
        assert_eq!(findings("README.md", "See `main.rs`, not `gone.rs`."), 1);
    }

    #[test]
    fn paths_can_be_relative_to_the_document() {
        assert_eq!(findings("docs/index.md", "See `decisions/0001-a.md`."), 0);
        assert_eq!(
            findings("docs/index.md", "See [one](decisions/0001-a.md#why) and [back](../README.md)."),
            0
        );
        assert_eq!(findings("docs/index.md", "See [two](decisions/0002-b.md)."), 1);
    }

    #[test]
    fn the_index_must_link_to_all_documents() {
        let files =
            ["docs/index.md", "docs/a.md", "docs/decisions/0001-b.md", "README.md"].map(PathBuf::from);
        assert_eq!(check_index(Path::new(INDEXES[0]), "[a](a.md)", &files), []);
        assert_eq!(check_index(Path::new(INDEXES[1]), "[a](../a.md)", &files).len(), 1);
    }

    #[test]
    fn other_texts_and_external_links_are_ignored() {
        let text = "`GET /_matrix/client/versions`, `/health`, `rooms/{id}`, `cargo test`, `m.room.message`, \
                    `docs/<name>.md`, [spec](https://spec.matrix.org/v1.19/), [below](#below)";
        assert_eq!(findings("README.md", text), 0);
    }

    #[test]
    fn code_blocks_are_ignored() {
        assert_eq!(findings("README.md", "```\n`docs/gone.md`\n```\n`docs/gone.md`"), 1);
    }
}
