//! What administrators are alerted about.

use alphorn_model::alert::Language;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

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
        let texts = match self {
            Self::Stalled => [
                "The backup has stalled",
                "Die Datensicherung stockt",
                "La sauvegarde est bloquée",
                "Il backup è bloccato",
            ],
            Self::RehearsalFailed => [
                "The rehearsal of a restore has failed",
                "Die Probe der Wiederherstellung ist fehlgeschlagen",
                "Le test de restauration a échoué",
                "La prova di ripristino non è riuscita",
            ],
            Self::RehearsalOverdue => [
                "No rehearsal of a restore has succeeded for 48 hours",
                "Seit 48 Stunden ist keine Probe der Wiederherstellung gelungen",
                "Aucun test de restauration n’a réussi depuis 48 heures",
                "Nessuna prova di ripristino è riuscita da 48 ore",
            ],
            Self::LockBroken => [
                "Locked backups can be deleted",
                "Gesperrte Sicherungen lassen sich löschen",
                "Des sauvegardes verrouillées peuvent être supprimées",
                "I backup bloccati possono essere eliminati",
            ],
        };
        language.choose(texts)
    }
}

/// Says where the details are.
pub(crate) const fn hint(language: Language) -> &'static str {
    let texts = [
        "The administration shows details under Continuity.",
        "Einzelheiten stehen in der Verwaltung unter Kontinuität.",
        "Les détails figurent dans l’administration, sous Continuité.",
        "I dettagli sono nell’amministrazione, alla voce Continuità.",
    ];
    language.choose(texts)
}
