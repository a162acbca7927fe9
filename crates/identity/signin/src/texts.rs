//! The texts of the pages, in English, German, French and Italian.

use alphorn_model::alert::Language;

/// The languages with their tags and their own names.
pub(crate) const LANGUAGES: [(Language, &str, &str); 4] = [
    (Language::En, "en", "English"),
    (Language::De, "de", "Deutsch"),
    (Language::Fr, "fr", "Français"),
    (Language::It, "it", "Italiano"),
];

alphorn_texts::variants!(Text);
