//! The words with which people are asked to answer on their phones.

use alphorn_model::alert::Language;

/// The texts of one language.
pub(crate) struct PhoneTexts {
    pub(crate) press: &'static str,
    pub(crate) recorded: &'static str,
    pub(crate) not_recorded: &'static str,
}

impl PhoneTexts {
    pub(crate) const fn of(language: Language) -> Self {
        match language {
            Language::En => Self {
                press: "press",
                recorded: "Your answer was recorded",
                not_recorded: "Your answer could not be recorded.",
            },
            Language::De => Self {
                press: "Drücken Sie die Taste",
                recorded: "Ihre Antwort wurde erfasst",
                not_recorded: "Ihre Antwort konnte nicht erfasst werden.",
            },
            Language::Fr => Self {
                press: "appuyez sur la touche",
                recorded: "Votre réponse a été enregistrée",
                not_recorded: "Votre réponse n’a pas pu être enregistrée.",
            },
            Language::It => Self {
                press: "premi il tasto",
                recorded: "La tua risposta è stata registrata",
                not_recorded: "Non è stato possibile registrare la tua risposta.",
            },
        }
    }
}
