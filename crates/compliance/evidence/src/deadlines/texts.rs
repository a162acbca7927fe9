//! The texts of reminders and drafts, in the language of the incident.

use alphorn_alert_tables::Incident;
use alphorn_model::evidence::{Regime, ReportStage};

alphorn_texts::fields!(Texts);

pub(super) const fn regime_name(regime: Regime) -> &'static str {
    match regime {
        Regime::Dora => "DORA",
        Regime::Nis2 => "NIS2",
        Regime::Finma => "FINMA",
        Regime::Gdpr => "GDPR",
    }
}

impl Texts {
    pub(super) const fn stage(&self, stage: ReportStage) -> &'static str {
        self.stages[stage as usize]
    }

    /// The title, which starts with the word for a drill if it is one.
    pub(super) fn heading(&self, incident: &Incident) -> String {
        let title = &incident.opening.title;
        if incident.opening.drill { format!("{} · {title}", self.drill) } else { title.clone() }
    }
}
