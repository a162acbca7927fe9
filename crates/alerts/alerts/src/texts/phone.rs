//! The words with which people are asked to answer on their phones.

use alphorn_model::alert::Language;

/// The texts of one language.
pub(crate) struct PhoneTexts {
    pub(crate) or_reply: &'static str,
    pub(crate) press: &'static str,
    pub(crate) recorded: &'static str,
    pub(crate) not_recorded: &'static str,
}

impl PhoneTexts {
    pub(crate) const fn of(language: Language) -> Self {
        match language {
            Language::En => Self {
                or_reply: "Or reply with the number",
                press: "press",
                recorded: "Your answer was recorded",
                not_recorded: "Your answer could not be recorded.",
            },
            Language::De => Self {
                or_reply: "Oder antworten Sie mit der Nummer",
                press: "Drücken Sie die Taste",
                recorded: "Ihre Antwort wurde erfasst",
                not_recorded: "Ihre Antwort konnte nicht erfasst werden.",
            },
            Language::Fr => Self {
                or_reply: "Ou répondez par le numéro",
                press: "appuyez sur la touche",
                recorded: "Votre réponse a été enregistrée",
                not_recorded: "Votre réponse n’a pas pu être enregistrée.",
            },
            Language::It => Self {
                or_reply: "Oppure rispondi con il numero",
                press: "premi il tasto",
                recorded: "La tua risposta è stata registrata",
                not_recorded: "Non è stato possibile registrare la tua risposta.",
            },
        }
    }
}
