//! What `alphorn doctor` finds.

pub mod machine;

use serde::Serialize;
use serde_json::json;

use crate::output::Output;

/// The severity of a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Grade {
    /// All is well.
    Good,
    /// A problem for some users, or in the near future.
    Warning,
    /// A problem for all users.
    Problem,
}

/// The result of one check.
#[derive(Clone, Debug, Serialize)]
pub struct Finding {
    /// What was examined.
    pub check: &'static str,
    /// How serious it is.
    pub grade: Grade,
    /// What was examined.
    pub found: String,
    /// The suggested correction; empty if there is no problem.
    remedy: String,
}

impl Finding {
    /// All is well.
    pub fn good(check: &'static str, found: impl Into<String>) -> Self {
        Self { check, grade: Grade::Good, found: found.into(), remedy: String::new() }
    }

    /// Something should be improved.
    pub fn warning(check: &'static str, found: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { check, grade: Grade::Warning, found: found.into(), remedy: remedy.into() }
    }

    /// Something does not work.
    pub fn problem(check: &'static str, found: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { check, grade: Grade::Problem, found: found.into(), remedy: remedy.into() }
    }
}

/// Prints findings, and fails if one is a problem.
pub fn report(findings: &[Finding], output: Output) -> anyhow::Result<()> {
    output.print(&json!({ "findings": findings }), |_| findings.iter().map(line).collect())?;
    let problems = findings.iter().filter(|finding| finding.grade == Grade::Problem).count();
    anyhow::ensure!(problems == 0, "problems found: {problems}");
    Ok(())
}

fn line(finding: &Finding) -> String {
    let grade = match finding.grade {
        Grade::Good => "good",
        Grade::Warning => "warning",
        Grade::Problem => "problem",
    };
    let mut text = format!("{grade:<8} {:<12} {}\n", finding.check, finding.found);
    if !finding.remedy.is_empty() {
        text.push_str(&format!("{:21} {}\n", "", finding.remedy));
    }
    text
}
