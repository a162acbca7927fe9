//! The texts of validation e-mails and their pages, in English, German, French and Italian.

use alphorn_model::alert::Language;
use http::HeaderMap;

/// A text in all languages. `{}` stands for a value.
pub(crate) type Text = [&'static str; 4];

/// Returns the language that a browser prefers.
pub(crate) fn language_of(headers: &HeaderMap) -> Language {
    let accepted = headers.get("accept-language").and_then(|value| value.to_str().ok()).unwrap_or_default();
    accepted.split(',').find_map(Language::from_tag).unwrap_or_default()
}

pub(crate) const ADDRESS_TITLE: Text = [
    "Confirm your e-mail address",
    "Bestätigen Sie Ihre E-Mail-Adresse",
    "Confirmez votre adresse e-mail",
    "Conferma il tuo indirizzo e-mail",
];
pub(crate) const ADDRESS_REQUEST: Text = [
    "Somebody wants to use this e-mail address for an account at {}.",
    "Jemand möchte diese E-Mail-Adresse für ein Konto bei {} verwenden.",
    "Quelqu’un souhaite utiliser cette adresse e-mail pour un compte chez {}.",
    "Qualcuno vuole usare questo indirizzo e-mail per un account presso {}.",
];
pub(crate) const RESET_TITLE: Text = [
    "Reset your password",
    "Passwort zurücksetzen",
    "Réinitialisez votre mot de passe",
    "Reimposta la tua password",
];
pub(crate) const RESET_REQUEST: Text = [
    "Somebody wants to set a new password for the account with this e-mail address at {}.",
    "Jemand möchte für das Konto mit dieser E-Mail-Adresse bei {} ein neues Passwort setzen.",
    "Quelqu’un souhaite définir un nouveau mot de passe pour le compte associé à cette adresse e-mail chez {}.",
    "Qualcuno vuole impostare una nuova password per l’account con questo indirizzo e-mail presso {}.",
];
pub(crate) const OPEN_LINK: Text = [
    "If that was you, open this link within an hour:",
    "Wenn Sie das waren, öffnen Sie diesen Link innerhalb einer Stunde:",
    "Si c’est vous, ouvrez ce lien dans l’heure qui suit\u{a0}:",
    "Se sei stato tu, apri questo link entro un’ora:",
];
pub(crate) const OTHERWISE: Text = [
    "If it wasn’t you, do nothing: nothing will change.",
    "Wenn Sie das nicht waren, tun Sie nichts: Es ändert sich nichts.",
    "Si ce n’est pas vous, ne faites rien\u{a0}: rien ne changera.",
    "Se non sei stato tu, non fare nulla: non cambierà niente.",
];
pub(crate) const CONFIRM: Text =
    ["Yes, that was me", "Ja, das war ich", "Oui, c’est bien moi", "Sì, sono stato io"];
pub(crate) const CONFIRMED: Text = [
    "Confirmed. You can close this page and continue in your app.",
    "Bestätigt. Sie können diese Seite schliessen und in Ihrer App fortfahren.",
    "C’est confirmé. Vous pouvez fermer cette page et continuer dans votre application.",
    "Confermato. Puoi chiudere questa pagina e continuare nella tua app.",
];
pub(crate) const EXPIRED: Text = [
    "This link is incomplete or has expired. Request a new e-mail in your app.",
    "Dieser Link ist unvollständig oder abgelaufen. Fordern Sie in Ihrer App eine neue E-Mail an.",
    "Ce lien est incomplet ou a expiré. Demandez un nouvel e-mail dans votre application.",
    "Questo link è incompleto o scaduto. Richiedi una nuova e-mail nella tua app.",
];
pub(crate) const UNAVAILABLE: Text = [
    "This doesn’t work at the moment. Open the link again in a few minutes.",
    "Das funktioniert gerade nicht. Öffnen Sie den Link in einigen Minuten noch einmal.",
    "Cela ne fonctionne pas pour le moment. Rouvrez le lien dans quelques minutes.",
    "Al momento non funziona. Riapri il link tra qualche minuto.",
];
