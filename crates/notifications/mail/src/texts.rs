//! The text of invitations, in the languages of the web client.

use alphorn_model::alert::Language;

alphorn_texts::fields!(Texts);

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
        let texts = Texts::of(self.language);
        self.organisation
            .map_or_else(|| texts.subject.to_owned(), |name| texts.subject_with_name.replace("{name}", name))
    }

    pub(crate) fn body(&self, link: &str) -> String {
        let &Texts { greeting, text, once, .. } = Texts::of(self.language);
        let greeting = self.name.map_or_else(|| greeting.to_owned(), |name| format!("{greeting} {name}"));
        let signature = self.organisation.map(|name| format!("\r\n{name}\r\n")).unwrap_or_default();
        format!("{greeting},\r\n\r\n{text}\r\n\r\n{link}\r\n\r\n{once}\r\n{signature}")
    }
}
