//! Reads the links and anchors of a Markdown document.

use std::collections::{BTreeMap, BTreeSet};

/// How the first paragraph of a redirect page starts.
const MOVED: &str = "This page has moved to [";

/// Returns the lines outside code blocks, with their numbers.
pub(super) fn prose(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let mut in_code_block = false;
    (1..).zip(text.lines()).filter(move |(_, line)| {
        let is_fence = line.trim_start().starts_with("```");
        in_code_block ^= is_fence;
        !is_fence && !in_code_block
    })
}

/// Returns the texts between backticks in a line.
pub(super) fn in_backticks(line: &str) -> impl Iterator<Item = &str> {
    line.split('`').skip(1).step_by(2)
}

/// Returns the targets of `[text](target)` in a line, except those on other hosts.
pub(super) fn link_targets(line: &str) -> impl Iterator<Item = &str> {
    line.split("](")
        .skip(1)
        .filter_map(|rest| Some(rest.split_once(')')?.0))
        .filter(|target| !target.contains("://") && !target.starts_with("mailto:"))
}

/// Returns true if the document only says where a page has moved.
pub(super) fn is_redirect(text: &str) -> bool {
    text.split_once("\n\n").is_some_and(|(_title, body)| body.starts_with(MOVED))
}

/// Returns the anchors of all headings and `<a id="…">` elements. A repeated heading gets a number.
pub(super) fn anchors(text: &str) -> BTreeSet<String> {
    let mut anchors = BTreeSet::new();
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for (_, line) in prose(text) {
        let ids = line.split("<a id=\"").skip(1).filter_map(|rest| rest.split('"').next());
        anchors.extend(ids.map(str::to_owned));

        if let Some(anchor) = heading_anchor(line) {
            let count = counts.entry(anchor.clone()).or_default();
            anchors.insert(if *count == 0 { anchor } else { format!("{anchor}-{count}") });
            *count += 1;
        }
    }
    anchors
}

/// The same rule as on GitHub and in `web/build/manual/render.ts`.
fn heading_anchor(line: &str) -> Option<String> {
    let heading = line.strip_prefix('#')?.trim_start_matches('#').strip_prefix(' ')?.trim();
    let without_targets = link_targets(heading)
        .fold(heading.to_owned(), |text, target| text.replace(&format!("]({target})"), ""));

    let mut anchor = without_targets.to_lowercase().replace(' ', "-");
    anchor.retain(|letter| letter.is_alphanumeric() || matches!(letter, '-' | '_'));
    Some(anchor)
}
