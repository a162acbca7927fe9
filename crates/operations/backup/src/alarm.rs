//! What administrators are alerted about.

use alphorn_model::alert::Language;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

alphorn_texts::fields!(Texts);

/// A problem of the backups.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Alarm {
    /// New data does not reach the target, or old data is not deleted.
    Stalled,
    /// The last rehearsal failed.
    RehearsalFailed,
    /// No rehearsal has succeeded for 48 hours.
    RehearsalOverdue,
    /// The bucket claims Object Lock, but a locked object could be deleted.
    LockBroken,
}

impl Alarm {
    /// Describes the problem.
    #[must_use]
    pub const fn title(self, language: Language) -> &'static str {
        let texts = Texts::of(language);
        match self {
            Self::Stalled => texts.stalled,
            Self::RehearsalFailed => texts.rehearsal_failed,
            Self::RehearsalOverdue => texts.rehearsal_overdue,
            Self::LockBroken => texts.lock_broken,
        }
    }
}

/// Says where the details are.
pub(crate) const fn hint(language: Language) -> &'static str {
    Texts::of(language).hint
}
