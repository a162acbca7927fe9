//! What the checks of documents report, and what they accept.

use super::*;
use crate::checkout::Checkout;

const FILES: [(&str, &str); 7] = [
    ("README.md", ""),
    ("crates/alphorn/src/main.rs", ""),
    ("docs/index.md", "[Operate](operate/index.md)"),
    ("docs/operate/index.md", "## [Backups](restore.md#steps)"),
    (
        "docs/operate/restore.md",
        "# Steps\n## Steps\n## Is `a_b` *über*?\n<a id=\"own\"></a>\n```\n# comment\n```",
    ),
    ("docs/moved.md", "# Moved\n\nThis page has moved to [Restore](operate/restore.md)."),
    (
        "docs/split.md",
        "# Split\n\nThis page has moved to [Restore](operate/restore.md).\n\n\
         - <a id=\"old\"></a>[Old](operate/restore.md#steps)",
    ),
];

/// Counts the findings after one file has been added to [`FILES`], or replaced.
fn findings(file: &str, text: &str) -> usize {
    let texts: Texts =
        FILES.into_iter().chain([(file, text)]).map(|(file, text)| (file.into(), text.into())).collect();
    check(&texts, &texts.keys().cloned().collect::<Vec<_>>()).len()
}

#[test]
fn named_files_and_folders_must_exist() {
    assert_eq!(findings("README.md", "See `crates/alphorn/src/main.rs`, `crates/alphorn/`, `./data`."), 0);
    assert_eq!(findings("README.md", "See `crates/alphorn/src/gone.rs` and `docs/gone/`."), 2);
    assert_eq!(findings("README.md", "See `main.rs`, not `gone.rs`."), 1);
}

#[test]
fn links_and_pictures_are_relative_to_the_document() {
    assert_eq!(
        findings("docs/index.md", "`operate/restore.md`, [a](operate/index.md), [b](../README.md)"),
        0
    );
    assert_eq!(findings("README.md", "[a](restore.md), ![b](docs/images/gone.webp)"), 2);
}

#[test]
fn anchors_must_exist() {
    let link = |anchor: &str| findings("README.md", &format!("[a](docs/operate/restore.md#{anchor})"));

    assert_eq!(["steps", "steps-1", "is-a_b-über", "own"].map(link), [0; 4]);
    assert_eq!(["gone", "steps-2", "comment"].map(link), [1; 3]);
    assert_eq!(findings("README.md", "# Top\n[a](#top), [b](docs/operate/index.md#backups)"), 0);
    assert_eq!(findings("README.md", "[a](#top)"), 1);
}

#[test]
fn nothing_links_to_a_redirect_page() {
    assert_eq!(findings("README.md", "[a](docs/moved.md), [b](docs/split.md#old)"), 2);
    assert_eq!(findings("crates/alphorn/src/main.rs", "see docs/moved.md. (\"split.md#old\")"), 2);
    assert_eq!(findings("docs/older.md", "# Older\n\nThis page has moved to [Moved](moved.md)."), 1);
}

#[test]
fn an_index_must_link_to_the_pages_and_subfolders_of_its_folder() {
    let unlisted =
        ["docs/new.md", "docs/operate/new.md", "docs/operate/runbooks/index.md", "docs/without-index/new.md"];

    assert_eq!(unlisted.map(|page| findings(page, "# New")), [1; 4]);
    assert_eq!(findings("bench/new.md", "# New"), 0);
}

#[test]
fn other_texts_and_external_links_are_ignored() {
    let text = "`GET /_matrix/client/versions`, `/health`, `rooms/{id}`, `cargo test`, `m.room.message`, \
                `docs/<name>.md`, [spec](https://spec.matrix.org/v1.19/#apis)";
    assert_eq!(findings("README.md", text), 0);
}

#[test]
fn code_blocks_are_ignored() {
    assert_eq!(findings("README.md", "```\n`docs/gone.md`\n```\n`docs/gone.md`"), 1);
}

#[test]
fn addresses_in_messages_findings_and_alert_rules_are_checked() {
    let text = "see docs/operate/restore.md. (\"operate/restore.md\", \"operate/restore.md#own\") \
                file:///usr/share/doc/alphorn/operate/restore.md#own \"CHANGELOG.md\" bench/restore.md";

    assert_eq!(findings("packaging/alerts.yml", text), 0);
    assert_eq!(findings("packaging/alerts.yml", &text.replace("own", "gone")), 2);
    assert_eq!(findings("crates/alphorn/src/main.rs", &text.replace("restore", "gone")), 4);
}

#[test]
fn every_address_that_the_program_or_its_packages_name_resolves() {
    let checkout = Checkout::find().unwrap();
    let files = checkout.files().unwrap();
    let texts: Texts =
        files.iter().filter_map(|file| Some((file.clone(), checkout.text(file).unwrap()?))).collect();
    let sources = || texts.iter().filter(|(file, _)| !is_document(file));

    let named: usize = sources().map(|(file, text)| addresses::named_in(file, text).len()).sum();
    assert!(named > 100, "{named}");

    let targets = Targets::new(&texts, &files);
    let findings: Vec<_> = sources().flat_map(|(file, text)| check_addresses(file, text, &targets)).collect();
    assert_eq!(findings, []);
}
