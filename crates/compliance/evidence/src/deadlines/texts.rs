//! The texts of reminders and drafts, in the language of the incident.

use alphorn_model::{
    alert::Language,
    evidence::{Regime, ReportStage},
};
use alphorn_store::Incident;

/// Labels include their colon, because French puts a space before it.
pub(super) struct Texts {
    drill: &'static str,
    stages: [&'static str; 3],
    pub(super) due: &'static str,
    pub(super) overdue: &'static str,
    pub(super) aware: &'static str,
    pub(super) opened: &'static str,
    pub(super) classified: &'static str,
    pub(super) closed: &'static str,
    pub(super) availability: &'static str,
    pub(super) unavailable: &'static str,
    pub(super) unknown: &'static str,
    pub(super) not_measured: &'static str,
    pub(super) situation: &'static str,
    /// What the server cannot know.
    pub(super) questions: [&'static str; 5],
    pub(super) blank: &'static str,
}

pub(super) const fn regime_name(regime: Regime) -> &'static str {
    match regime {
        Regime::Dora => "DORA",
        Regime::Nis2 => "NIS2",
        Regime::Finma => "FINMA",
        Regime::Gdpr => "GDPR",
    }
}

impl Texts {
    pub(super) const fn of(language: Language) -> &'static Self {
        language.choose([&EN, &DE, &FR, &IT])
    }

    pub(super) const fn stage(&self, stage: ReportStage) -> &'static str {
        self.stages[stage as usize]
    }

    /// The title, which starts with the word for a drill if it is one.
    pub(super) fn heading(&self, incident: &Incident) -> String {
        let title = &incident.opening.title;
        if incident.opening.drill { format!("{} · {title}", self.drill) } else { title.clone() }
    }
}

const EN: Texts = Texts {
    drill: "DRILL",
    stages: ["First notice", "Follow-up report", "Final report"],
    due: "Due by:",
    overdue: "Overdue since:",
    aware: "Became aware:",
    opened: "Incident opened:",
    classified: "Classified as major:",
    closed: "Incident closed:",
    availability: "Availability of the chat service:",
    unavailable: "unavailable for",
    unknown: "unknown for",
    not_measured: "not measured",
    situation: "Situation:",
    questions: [
        "People and services affected:",
        "Data delayed, lost or disclosed:",
        "Cause:",
        "Measures:",
        "Contact:",
    ],
    blank: "[to be completed]",
};

const DE: Texts = Texts {
    drill: "ÜBUNG",
    stages: ["Erstmeldung", "Folgemeldung", "Abschlussmeldung"],
    due: "Fällig bis:",
    overdue: "Überfällig seit:",
    aware: "Kenntnis erlangt:",
    opened: "Vorfall eröffnet:",
    classified: "Als schwerwiegend eingestuft:",
    closed: "Vorfall abgeschlossen:",
    availability: "Verfügbarkeit des Chat-Dienstes:",
    unavailable: "nicht verfügbar während",
    unknown: "unbekannt während",
    not_measured: "nicht gemessen",
    situation: "Lage:",
    questions: [
        "Betroffene Personen und Dienste:",
        "Verzögerte, verlorene oder offengelegte Daten:",
        "Ursache:",
        "Massnahmen:",
        "Kontakt:",
    ],
    blank: "[bitte ergänzen]",
};

const FR: Texts = Texts {
    drill: "EXERCICE",
    stages: ["Notification initiale", "Rapport intermédiaire", "Rapport final"],
    due: "Échéance\u{a0}:",
    overdue: "En retard depuis\u{a0}:",
    aware: "Prise de connaissance\u{a0}:",
    opened: "Ouverture de l’incident\u{a0}:",
    classified: "Classé comme majeur\u{a0}:",
    closed: "Clôture de l’incident\u{a0}:",
    availability: "Disponibilité de la messagerie\u{a0}:",
    unavailable: "indisponible pendant",
    unknown: "état inconnu pendant",
    not_measured: "non mesurée",
    situation: "Situation\u{a0}:",
    questions: [
        "Personnes et services touchés\u{a0}:",
        "Données retardées, perdues ou divulguées\u{a0}:",
        "Cause\u{a0}:",
        "Mesures\u{a0}:",
        "Contact\u{a0}:",
    ],
    blank: "[à compléter]",
};

const IT: Texts = Texts {
    drill: "ESERCITAZIONE",
    stages: ["Notifica iniziale", "Relazione intermedia", "Relazione finale"],
    due: "Scadenza:",
    overdue: "In ritardo dal:",
    aware: "Presa di conoscenza:",
    opened: "Apertura dell’incidente:",
    classified: "Classificato come grave:",
    closed: "Chiusura dell’incidente:",
    availability: "Disponibilità del servizio di chat:",
    unavailable: "non disponibile per",
    unknown: "stato ignoto per",
    not_measured: "non misurata",
    situation: "Situazione:",
    questions: [
        "Persone e servizi coinvolti:",
        "Dati in ritardo, persi o divulgati:",
        "Causa:",
        "Misure:",
        "Contatto:",
    ],
    blank: "[da completare]",
};
