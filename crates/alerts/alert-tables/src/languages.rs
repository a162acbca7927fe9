//! The language in which a person gets an alert.

use alphorn_model::{alert::Language, work_profile::LANGUAGE};
use alphorn_store::{Reader, Result};

use crate::state::Alert;

/// Queries about languages.
#[easy_ext::ext(LanguageQueries)]
pub impl Reader<'_> {
    /// Returns the language of a person's profile, or else that of their newest device with notifications.
    fn language_of(&self, user: &str) -> Result<Option<Language>> {
        let chosen = self.profile_field(user, LANGUAGE)?;
        let chosen = chosen.and_then(|value| Language::from_tag(value.get().trim_matches('"')));
        if chosen.is_some() {
            return Ok(chosen);
        }

        // An alert topic has no device, and so no language.
        let sql = "SELECT CAST(pusher ->> 'lang' AS TEXT) FROM pushers WHERE user = ?1 AND device != '' \
                   AND pusher ->> 'lang' != '' ORDER BY pos DESC LIMIT 1";
        let tag: Option<String> = self.one(sql, [user], |row| row.get(0))?;
        Ok(tag.as_deref().and_then(Language::from_tag))
    }

    /// Returns an alert as a recipient gets it.
    fn translate(&self, alert: Alert, user: &str) -> Result<Alert> {
        if alert.plan.translations.is_empty() {
            return Ok(alert);
        }
        let language = self.language_of(user)?.unwrap_or(alert.plan.language);
        Ok(Alert { plan: alert.plan.in_language(language), ..alert })
    }
}
