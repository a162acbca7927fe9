//! The text of invitations, in the languages of the web client.

use alphorn_model::alert::Language;

/// The text of an invitation.
pub(crate) struct InvitationText<'a> {
    language: Language,
    name: Option<&'a str>,
    organisation: Option<&'a str>,
}

impl<'a> InvitationText<'a> {
    /// Unknown languages result in an English text.
    pub(crate) fn new(language: &str, name: Option<&'a str>, organisation: Option<&'a str>) -> Self {
        Self { language: Language::from_tag(language).unwrap_or_default(), name, organisation }
    }

    pub(crate) fn subject(&self) -> String {
        match (self.language, self.organisation) {
            (Language::En, Some(name)) => format!("Your account for {name}"),
            (Language::En, None) => "Your account".to_owned(),
            (Language::De, Some(name)) => format!("Ihr Konto für {name}"),
            (Language::De, None) => "Ihr Konto".to_owned(),
            (Language::Fr, Some(name)) => format!("Votre compte pour {name}"),
            (Language::Fr, None) => "Votre compte".to_owned(),
            (Language::It, Some(name)) => format!("Il tuo account per {name}"),
            (Language::It, None) => "Il tuo account".to_owned(),
        }
    }

    pub(crate) fn body(&self, link: &str) -> String {
        let (greeting, text, once) = match self.language {
            Language::En => (
                "Hello",
                "your account is ready. Open this link, choose a password, and you are signed in:",
                "The link works once. Do not forward it: anyone who opens it can sign in as you.",
            ),
            Language::De => (
                "Guten Tag",
                "Ihr Konto ist bereit. Öffnen Sie diesen Link, wählen Sie ein Passwort, und Sie sind angemeldet:",
                "Der Link funktioniert einmal. Leiten Sie ihn nicht weiter: Wer ihn öffnet, kann sich als Sie anmelden.",
            ),
            Language::Fr => (
                "Bonjour",
                "votre compte est prêt. Ouvrez ce lien, choisissez un mot de passe et vous êtes connecté\u{a0}:",
                "Le lien fonctionne une seule fois. Ne le transférez pas\u{a0}: toute personne qui l’ouvre peut se connecter à votre place.",
            ),
            Language::It => (
                "Buongiorno",
                "il tuo account è pronto. Apri questo link, scegli una password e avrai effettuato l’accesso:",
                "Il link funziona una sola volta. Non inoltrarlo: chi lo apre può accedere al tuo posto.",
            ),
        };
        let greeting = self.name.map_or_else(|| greeting.to_owned(), |name| format!("{greeting} {name}"));
        let signature = self.organisation.map(|name| format!("\r\n{name}\r\n")).unwrap_or_default();
        format!("{greeting},\r\n\r\n{text}\r\n\r\n{link}\r\n\r\n{once}\r\n{signature}")
    }
}
