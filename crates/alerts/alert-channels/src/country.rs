//! The country in which national numbers are read, and whose emergency numbers are never called.

use alphorn_http::settings::Settings;

/// Where the country comes from. The file wins. Cheap to clone.
#[derive(Clone)]
pub struct Country {
    /// That of the configuration.
    pub configured: Option<u16>,
    /// The settings of the log. The command line has none.
    pub settings: Settings,
}

impl Country {
    /// Returns its present code, such as `41`.
    #[must_use]
    pub fn code(&self) -> Option<u16> {
        self.settings.country_code(self.configured)
    }
}
