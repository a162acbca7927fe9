//! What administrators are alerted about.

use alphorn_model::alert::Language;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A problem of the journal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Alarm {
    /// New events do not reach the target, or a probe or the disposal has failed for a day.
    Stalled,
    /// The bucket claims Object Lock, but a locked object could be deleted.
    LockBroken,
    /// The timestamp authority has failed for a day.
    TimestampsOverdue,
}

impl Alarm {
    /// Describes the problem.
    #[must_use]
    pub const fn title(self, language: Language) -> &'static str {
        let texts = match self {
            Self::Stalled => [
                "The journal of archived rooms has stalled",
                "Das Journal der archivierten Räume stockt",
                "Le journal des salons archivés est bloqué",
                "Il giornale delle stanze archiviate è bloccato",
            ],
            Self::LockBroken => [
                "Locked parts of the journal can be deleted",
                "Gesperrte Teile des Journals lassen sich löschen",
                "Des parties verrouillées du journal peuvent être supprimées",
                "Le parti bloccate del giornale possono essere eliminate",
            ],
            Self::TimestampsOverdue => [
                "The journal has received no timestamp for a day",
                "Das Journal hat seit einem Tag keinen Zeitstempel erhalten",
                "Le journal n’a reçu aucun horodatage depuis un jour",
                "Il giornale non riceve marche temporali da un giorno",
            ],
        };
        language.choose(texts)
    }
}

/// Says where the details are.
pub(crate) const fn hint(language: Language) -> &'static str {
    let texts = [
        "The command “alphorn journal status” shows details.",
        "Einzelheiten zeigt der Befehl «alphorn journal status».",
        "La commande « alphorn journal status » affiche les détails.",
        "Il comando «alphorn journal status» mostra i dettagli.",
    ];
    language.choose(texts)
}
