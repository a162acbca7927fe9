//! Runtime settings, replicated through the log.

use std::sync::Arc;

use alphorn_engine::Engine;
use alphorn_model::{Fact, fact::AdministrationFact};
use alphorn_store::StoreError;
use parking_lot::RwLock;
use serde_json::{Map, Value};

/// Whether other programs can sign in with a person's own password.
pub const PLAIN_PASSWORDS: &str = "plain_passwords";

/// Whether the password of a directory unlocks encrypted history.
pub const DIRECTORY_UNLOCKS: &str = "unlock_with_directory_password";

/// The country of phone numbers in national format. Saving an SMS gateway changes it, and removing the gateway does not.
pub const PHONE_COUNTRY: &str = "phone_country";

/// The settings that administrators have changed, as of the last applied record. Cheap to clone.
#[derive(Clone, Default)]
pub struct Settings(Arc<RwLock<Map<String, Value>>>);

/// Who can register.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Registration {
    /// Only administrators can create accounts.
    Closed,
    /// People with a registration token.
    Token,
    /// Anybody.
    Open,
}

impl Settings {
    /// Reads the settings, and updates them when they change.
    #[must_use]
    pub fn follow(engine: &Engine) -> Self {
        let settings = Self::default();
        let shared = Arc::clone(&settings.0);
        // The lock is held while the settings are read, so that the hook below applies later changes afterwards.
        let mut values = settings.0.write();
        engine.notifier().add_record_hook(move |record| {
            for fact in &record.facts {
                if let Fact::Administration(AdministrationFact::SettingsChanged { changes }) = fact {
                    let mut shared = shared.write();
                    for (name, value) in changes {
                        match value {
                            Value::Null => shared.remove(name),
                            value => shared.insert(name.clone(), value.clone()),
                        };
                    }
                }
            }
        });
        match engine.store().read(|reader| reader.settings()) {
            Ok(stored) => *values = stored,
            Err::<_, StoreError>(error) => tracing::error!(%error, "could not read the settings"),
        }
        drop(values);
        settings
    }

    /// Returns a setting of type string.
    #[must_use]
    pub fn string(&self, name: &str) -> Option<String> {
        self.0.read().get(name).and_then(Value::as_str).map(str::to_owned)
    }

    /// Returns a setting of type number.
    #[must_use]
    pub fn number(&self, name: &str) -> Option<u64> {
        self.0.read().get(name).and_then(Value::as_u64)
    }

    /// Returns a boolean setting.
    #[must_use]
    pub fn boolean(&self, name: &str) -> Option<bool> {
        self.0.read().get(name).and_then(Value::as_bool)
    }

    /// Returns a setting that is a list of strings. It is empty if not set.
    #[must_use]
    pub fn strings(&self, name: &str) -> Vec<String> {
        let settings = self.0.read();
        let values = settings.get(name).and_then(Value::as_array).into_iter().flatten();
        values.filter_map(Value::as_str).map(str::to_owned).collect()
    }

    /// Returns an entry of a setting that is a map.
    #[must_use]
    pub fn entry(&self, name: &str, key: &str) -> Option<Value> {
        self.0.read().get(name)?.get(key).cloned()
    }

    /// Returns the keys of a setting that is a map.
    #[must_use]
    pub fn keys(&self, name: &str) -> Vec<String> {
        self.0.read().get(name).and_then(Value::as_object).into_iter().flat_map(Map::keys).cloned().collect()
    }

    /// Returns the country of phone numbers in national format, such as `41`. That of the configuration file wins.
    #[must_use]
    pub fn country_code(&self, configured: Option<u16>) -> Option<u16> {
        configured.or_else(|| self.number(PHONE_COUNTRY)?.try_into().ok())
    }

    /// The names of the changed settings.
    #[must_use]
    pub fn names(&self) -> Vec<String> {
        self.0.read().keys().cloned().collect()
    }
}
