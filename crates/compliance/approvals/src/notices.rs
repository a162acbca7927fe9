//! Messages that notify people of approvals. They contain a link, and nothing of the text of a request.

use alphorn_model::{Fact, alert::Language, fact::RotaFact};

/// The configuration of approvals.
pub struct Settings {
    /// The URL at which people reach this server, without trailing slash.
    pub base_url: Option<String>,
    /// The language of notifications.
    pub language: Language,
}

alphorn_texts::variants!(Notice);

impl Settings {
    /// The alert service sends the message from the queue that it has for rotas, so that it arrives once.
    pub(crate) fn notify(&self, user: &str, notice: Notice, page: &str) -> Fact {
        let link = self.base_url.as_ref().map(|url| format!("\n{url}/approvals/{page}")).unwrap_or_default();
        Fact::Rota(RotaFact::MessageQueued {
            user: user.to_owned(),
            text: format!("{}{link}", notice.in_language(self.language)),
        })
    }
}
