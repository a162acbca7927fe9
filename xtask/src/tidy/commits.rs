//! Commit summaries have the form `area: Imperative sentence`, have at most 72 characters, and describe one change.

use std::path::Path;

use anyhow::Result;

use super::Finding;
use crate::checkout::Checkout;

const LENGTH_MAX: usize = 72;

/// Only commits after the one that added this file are checked.
const RULE: &str = "xtask/src/tidy/commits.rs";

/// Checks all commits since this rule exists.
pub(super) fn check(checkout: &Checkout) -> Result<Vec<Finding>> {
    let first = git(checkout, &["log", "--format=%H", "--diff-filter=A", "--", RULE])?;
    let Some(first) = first.lines().last() else { return Ok(Vec::new()) };
    let log = git(checkout, &["log", "--no-merges", "--format=%h %s", &format!("{first}..HEAD")])?;
    let find_problem = |line: &str| {
        let (hash, summary) = line.split_once(' ')?;
        let message = find_problem(summary)?;
        Some(Finding::in_file(Path::new("git log"), format!("{hash} `{summary}` {message}")))
    };
    Ok(log.lines().filter_map(find_problem).collect())
}

fn git(checkout: &Checkout, args: &[&str]) -> Result<String> {
    let output = checkout.command("git").args(args).output()?;
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

fn find_problem(summary: &str) -> Option<String> {
    let length = summary.chars().count();
    if length > LENGTH_MAX {
        return Some(format!("has {length} characters; {LENGTH_MAX} are allowed"));
    }
    let Some((area, sentence)) = summary.split_once(": ") else {
        return Some("does not start with the area that it changes".to_owned());
    };
    let verb = sentence.split_whitespace().next().unwrap_or_default();
    if area.is_empty() || !verb.starts_with(|c: char| c.is_uppercase()) || is_inflected(verb) {
        return Some("is not an imperative sentence".to_owned());
    }
    (sentence.contains("; ") || sentence.ends_with('.')).then(|| "is more than one sentence".to_owned())
}

/// Returns true for "Added", "Adding" and "Fixes", but not for "Embed", "Bring" or "Need".
fn is_inflected(verb: &str) -> bool {
    const IMPERATIVES: &[&str] =
        &["Bring", "Embed", "Feed", "Need", "Ring", "Speed", "Seed", "Shed", "Wed", "Process", "Address"];
    let ending = ["ed", "ing", "es"].iter().any(|ending| verb.ends_with(ending));
    ending && !IMPERATIVES.contains(&verb)
}

#[cfg(test)]
mod tests {
    use super::find_problem;

    #[test]
    fn an_imperative_summary_passes() {
        assert_eq!(find_problem("sync: Stop queueing updates on single-node servers"), None);
        assert_eq!(find_problem("engine, http: Embed the check"), None);
    }

    #[test]
    fn other_summaries_are_refused() {
        let long = format!("sync: Stop {}", "x".repeat(70));
        for summary in
            ["Stop queueing", "sync: Stopped queueing", "sync: stop", "sync: Stop this; mend that", &long]
        {
            assert!(find_problem(summary).is_some(), "{summary}");
        }
    }
}
