//! The result of a check, and how commands print it. `checks.rs` runs the checks of a server.

pub mod machine;

use std::borrow::Cow;
use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::output::Output;
use crate::premises::Service;

/// The severity of a finding.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Grade {
    /// All is well.
    #[default]
    Good,
    /// A problem for some users, or in the near future.
    Warning,
    /// A problem for all users.
    Problem,
}

/// What it means that a finding is not good.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Nature {
    /// It is worth knowing, and the organisation can be ready all the same.
    Note,
    /// Something is not prepared. An administrator can accept that.
    #[default]
    Gap,
    /// Something has failed.
    Fault,
}

/// Who is told when a finding turns bad, and when that ends.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Announcement {
    /// The administrators.
    #[default]
    Administrators,
    /// They and the duty officers, with this text in the server's language.
    Officers(String),
    /// The feature alerts the administrators itself, so only the end is announced.
    EndOnly,
    /// Nobody, because another finding says the same.
    Nobody,
}

/// The result of one check. Its texts are in English.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct Finding {
    /// Identifies what was examined, whatever the result.
    pub id: String,
    /// The kind of thing that was examined.
    pub check: Cow<'static, str>,
    /// How serious it is.
    pub grade: Grade,
    /// What a bad grade means.
    pub nature: Nature,
    /// Whether it predicts the state without the Internet, instead of describing today's.
    pub without_internet: bool,
    /// The state, or the cause.
    pub found: String,
    /// The suggested correction; empty if there is no problem.
    pub remedy: String,
    /// A page of the manual, perhaps with an anchor, such as `operate/runbooks/phones-are-silent.md`.
    pub runbook: String,
    /// The numbers in `found`, by name.
    pub values: BTreeMap<String, u64>,
    /// The services on whose location a prediction rests.
    pub services: Vec<Service>,
    /// The node that it concerns, if it concerns only one.
    pub node: Option<u32>,
    /// Whether an administrator has accepted this gap.
    pub accepted: bool,
    /// Who is told.
    #[serde(skip)]
    pub announcement: Announcement,
}

impl Finding {
    /// All is well.
    pub fn good(check: &'static str, found: impl Into<String>) -> Self {
        Self { id: check.replace(' ', "-"), check: check.into(), found: found.into(), ..Self::default() }
    }

    /// Something should be improved.
    pub fn warning(check: &'static str, found: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { grade: Grade::Warning, remedy: remedy.into(), ..Self::good(check, found) }
    }

    /// Something is worth knowing.
    pub fn note(check: &'static str, found: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self::warning(check, found, remedy).of_nature(Nature::Note)
    }

    /// Something does not work for some users.
    pub fn fault(check: &'static str, found: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self::warning(check, found, remedy).of_nature(Nature::Fault)
    }

    /// Something does not work.
    pub fn problem(check: &'static str, found: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { grade: Grade::Problem, ..Self::fault(check, found, remedy) }
    }

    /// Good if a condition holds, and otherwise a warning.
    pub fn good_if(
        holds: bool,
        check: &'static str,
        found: impl Into<String>,
        remedy: impl Into<String>,
    ) -> Self {
        if holds { Self::good(check, found) } else { Self::warning(check, found, remedy) }
    }

    /// Tells it apart from other findings of its check.
    #[must_use]
    pub fn about(self, subject: impl std::fmt::Display) -> Self {
        Self { id: format!("{}/{subject}", self.id), ..self }
    }

    /// Changes its nature.
    #[must_use]
    pub fn of_nature(self, nature: Nature) -> Self {
        Self { nature, ..self }
    }

    /// Changes who is told.
    #[must_use]
    pub fn announced(self, announcement: Announcement) -> Self {
        Self { announcement, ..self }
    }

    /// Names another runbook than that of its check.
    #[must_use]
    pub fn with_runbook(self, runbook: &str) -> Self {
        Self { runbook: runbook.to_owned(), ..self }
    }

    /// Adds a number.
    #[must_use]
    pub fn with(mut self, name: &str, value: impl Into<u64>) -> Self {
        self.values.insert(name.to_owned(), value.into());
        self
    }

    /// Turns it into a prediction for the day without the Internet.
    #[must_use]
    pub fn without_internet(self, services: Vec<Service>) -> Self {
        let found = format!("without the Internet, {}", self.found);
        Self {
            without_internet: true,
            found,
            services,
            ..self.about("offline").with_runbook("install/get-ready.md")
        }
    }

    /// Returns true if it is a gap that an administrator can accept.
    #[must_use]
    pub fn is_gap(&self) -> bool {
        self.grade != Grade::Good && self.nature == Nature::Gap
    }

    /// Returns true if somebody has to act.
    #[must_use]
    pub fn is_open(&self) -> bool {
        self.grade != Grade::Good && self.nature != Nature::Note && !self.accepted
    }

    /// Returns `found`, with the node that it concerns.
    #[must_use]
    pub fn describe(&self) -> String {
        self.node.map_or_else(|| self.found.clone(), |node| format!("{} (node {node})", self.found))
    }

    /// Returns the lines that commands print.
    #[must_use]
    pub fn to_text(&self) -> String {
        let grade = match self.grade {
            _ if self.accepted => "accepted",
            Grade::Good => "good",
            Grade::Warning => "warning",
            Grade::Problem => "problem",
        };
        let mut text = format!("{grade:<8} {:<12} {}\n", self.check, self.describe());
        let runbook =
            (self.is_open() && !self.runbook.is_empty()).then(|| format!("see docs/{}", self.runbook));
        let questions = self.services.iter().filter_map(Service::question);
        for line in Some(self.remedy.clone())
            .filter(|remedy| !remedy.is_empty())
            .into_iter()
            .chain(questions)
            .chain(runbook)
        {
            text.push_str(&format!("{:21} {line}\n", ""));
        }
        text
    }
}

/// Returns true if this many of the people count as everybody: some are always ill or away.
#[must_use]
pub const fn is_nearly_all(count: u32, people: u32) -> bool {
    count * 10 >= people * 9
}

/// Prints findings, and fails if one is a problem.
pub fn report(findings: &[Finding], output: Output) -> anyhow::Result<()> {
    output.print(&json!({ "findings": findings }), |_| findings.iter().map(Finding::to_text).collect())?;
    let problems =
        findings.iter().filter(|finding| finding.grade == Grade::Problem && !finding.accepted).count();
    anyhow::ensure!(problems == 0, "problems found: {problems}");
    Ok(())
}
