//! Messages that notify people of approvals. They contain a link, and nothing of the text of a request.

use alphorn_model::{Fact, alert::Language, fact::RotaFact};

/// The configuration of approvals.
pub struct Settings {
    /// The URL at which people reach this server, without trailing slash.
    pub base_url: Option<String>,
    /// The language of notifications.
    pub language: Language,
}

/// The reason for a message.
#[derive(Clone, Copy)]
pub(crate) enum Notice {
    Turn,
    Approved,
    Declined,
    Proposal,
}

impl Notice {
    const fn text(self, language: Language) -> &'static str {
        let texts = match self {
            Self::Turn => [
                "A request is waiting for your approval.",
                "Ein Antrag wartet auf Ihre Freigabe.",
                "Une demande attend votre validation.",
                "Una richiesta attende la sua approvazione.",
            ],
            Self::Approved => [
                "Your request was approved.",
                "Ihr Antrag wurde freigegeben.",
                "Votre demande a été validée.",
                "La sua richiesta è stata approvata.",
            ],
            Self::Declined => [
                "Your request was declined.",
                "Ihr Antrag wurde abgelehnt.",
                "Votre demande a été refusée.",
                "La sua richiesta è stata respinta.",
            ],
            Self::Proposal => [
                "A change to the rules for approvals is waiting for your signature.",
                "Eine Änderung der Freigaberegeln wartet auf Ihre Unterschrift.",
                "Une modification des règles de validation attend votre signature.",
                "Una modifica delle regole di approvazione attende la sua firma.",
            ],
        };
        language.choose(texts)
    }
}

impl Settings {
    /// The alert service sends the message from the queue that it has for rotas, so that it arrives once.
    pub(crate) fn notify(&self, user: &str, notice: Notice, page: &str) -> Fact {
        let link = self.base_url.as_ref().map(|url| format!("\n{url}/approvals/{page}")).unwrap_or_default();
        Fact::Rota(RotaFact::MessageQueued {
            user: user.to_owned(),
            text: format!("{}{link}", notice.text(self.language)),
        })
    }
}
