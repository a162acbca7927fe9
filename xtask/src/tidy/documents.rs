//! Paths, links and anchors in documents must exist, as must the pages that the program names. Each page in `docs/`
//! must be in an index, except for redirect pages, which only say where a page and its sections have moved. Those
//! are for bookmarks and older versions, so nothing links to them.

mod addresses;
mod markdown;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};

use super::Finding;

/// File extensions by which a name without a folder is recognised as a path.
const PATH_EXTENSIONS: &[&str] = &["md", "rs", "sh", "toml"];

/// The content of each text file.
pub(super) type Texts = BTreeMap<PathBuf, String>;

/// Checks all texts. `files` must be sorted, and includes those that are not text.
pub(super) fn check(texts: &Texts, files: &[PathBuf]) -> Vec<Finding> {
    let targets = Targets::new(texts, files);

    let mut findings = Vec::new();
    for (file, text) in texts {
        if is_document(file) {
            findings.extend(check_document(file, text, &targets));
            findings.extend(check_listed(file, text, texts));
        } else {
            findings.extend(check_addresses(file, text, &targets));
        }
    }
    findings
}

/// Everything to which a link can lead.
struct Targets<'a> {
    files: &'a [PathBuf],
    texts: &'a Texts,
    anchors: BTreeMap<&'a Path, BTreeSet<String>>,
}

impl<'a> Targets<'a> {
    fn new(texts: &'a Texts, files: &'a [PathBuf]) -> Self {
        let documents = texts.iter().filter(|(file, _)| is_document(file));
        let anchors = documents.map(|(file, text)| (file.as_path(), markdown::anchors(text)));
        Self { files, texts, anchors: anchors.collect() }
    }

    /// Says what is wrong with a link in a document.
    fn fault(&self, document: &Path, target: &str) -> Option<String> {
        let file = linked_file(document, target);
        if !is_file_or_folder(&file, self.files) {
            return Some(format!("the link target {} does not exist", file.display()));
        }
        if self.texts.get(&file).is_some_and(|text| markdown::is_redirect(text)) {
            return Some(format!("{} has moved: link to the page that it names", file.display()));
        }

        let (_, anchor) = target.split_once('#')?;
        let is_missing = !self.anchors.get(file.as_path())?.contains(anchor);
        is_missing.then(|| format!("{} has no anchor #{anchor}", file.display()))
    }
}

/// Checks paths in `` `backticks` `` and the targets of links.
fn check_document(file: &Path, text: &str, targets: &Targets<'_>) -> Vec<Finding> {
    let files = targets.files;
    let mut findings = Vec::new();
    for (number, line) in markdown::prose(text) {
        for named in markdown::in_backticks(line).filter(|named| is_path(named, files)) {
            if !exists(Path::new(named), files) && !exists(&resolve(file, named), files) {
                findings.push(Finding::at(file, number, format!("`{named}` does not exist")));
            }
        }

        let faults = markdown::link_targets(line).filter_map(|target| targets.fault(file, target));
        findings.extend(faults.map(|fault| Finding::at(file, number, fault)));
    }
    findings
}

/// Checks that the nearest index above a page links to it.
fn check_listed(page: &Path, text: &str, texts: &Texts) -> Option<Finding> {
    if !page.starts_with("docs") || markdown::is_redirect(text) {
        return None;
    }

    let indexes = page.ancestors().skip(1).map(|folder| folder.join("index.md"));
    let (index, links) =
        indexes.filter(|index| index != page).find_map(|index| texts.get_key_value(&index))?;

    let is_listed = markdown::link_targets(links).any(|target| linked_file(index, target) == page);
    (!is_listed).then(|| Finding::in_file(page, format!("{} does not link to this page", index.display())))
}

/// Checks the pages of the manual that a source file names.
fn check_addresses(file: &Path, text: &str, targets: &Targets<'_>) -> Vec<Finding> {
    let manual = Path::new("docs/index.md");
    addresses::named_in(file, text)
        .into_iter()
        .filter_map(|(number, address)| Some(Finding::at(file, number, targets.fault(manual, address)?)))
        .collect()
}

fn is_document(file: &Path) -> bool {
    file.extension().is_some_and(|extension| extension == "md")
}

fn is_file_or_folder(path: &Path, sorted_files: &[PathBuf]) -> bool {
    let position = sorted_files.partition_point(|file| file.as_path() < path);
    sorted_files.get(position).is_some_and(|file| file.starts_with(path))
}

/// Returns the file to which a link in a document leads.
fn linked_file(document: &Path, target: &str) -> PathBuf {
    match target.split('#').next().unwrap_or_default() {
        "" => document.to_owned(),
        path => resolve(document, path),
    }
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
        (Some(Component::Normal(first)), Some(_)) => is_file_or_folder(Path::new(first), files),
        _ => path
            .extension()
            .and_then(|ending| ending.to_str())
            .is_some_and(|ending| PATH_EXTENSIONS.contains(&ending)),
    }
}

/// Returns true if `path` is a file, a folder, or the name of any file.
fn exists(path: &Path, files: &[PathBuf]) -> bool {
    let path = path.strip_prefix(".").unwrap_or(path);
    is_file_or_folder(path, files)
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
