//! The texts of validation e-mails and their pages, in English, German, French and Italian.

use alphorn_model::alert::Language;
use http::HeaderMap;

alphorn_texts::variants!(Text);

/// Returns the language that a browser prefers.
pub(crate) fn language_of(headers: &HeaderMap) -> Language {
    let accepted = headers.get("accept-language").and_then(|value| value.to_str().ok()).unwrap_or_default();
    accepted.split(',').find_map(Language::from_tag).unwrap_or_default()
}
