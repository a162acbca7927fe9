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
    /// The target has lost a part of the backup, and no rehearsal has succeeded since.
    ObjectsMissing,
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
            Self::ObjectsMissing => texts.objects_missing,
        }
    }
}

/// Says where the details are.
pub(crate) const fn hint(language: Language) -> &'static str {
    Texts::of(language).hint
}

/// Announces changes of the plan, which are given as options of the command.
pub(crate) fn plan_change(language: Language, options: &[String], has_new_keys: bool) -> String {
    let texts = Texts::of(language);
    let keys = if has_new_keys { texts.keys_changed } else { "" };

    format!("{}\n{}\n{keys}", texts.plan_changed, options.join("\n")).trim_end().to_owned()
}
