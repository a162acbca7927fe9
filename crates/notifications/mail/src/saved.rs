//! A provider that an administrator has entered. Its form is one sealed setting on the log, so it can change at any time.

use std::sync::Arc;

use alphorn_engine::Engine;
use alphorn_host::node::Node;
use alphorn_http::settings::Settings;
use alphorn_model::Refusal;
use parking_lot::Mutex;
use serde::{Serialize, de::DeserializeOwned};

/// What an administrator enters about a provider.
pub trait Form: Serialize + DeserializeOwned + Send + Sync + 'static {
    /// The name of the setting, and the purpose under which it is sealed.
    const SETTING: &'static str;

    /// What talks to the provider.
    type Client: Send + Sync;

    /// Creates the client, which does not connect yet. `base_url` is the URL of this server, without trailing slash.
    ///
    /// # Errors
    /// If the form is invalid.
    fn client(&self, base_url: &str) -> Result<Self::Client, Refusal>;
}

/// One version of a form, with its secrets.
pub struct Entered<F: Form> {
    /// The form.
    pub form: F,
    /// Its client.
    pub client: F::Client,
}

impl<F: Form> Entered<F> {
    /// Opens a value of the setting.
    ///
    /// # Errors
    /// Why the provider cannot be used.
    pub fn open(engine: &Engine, sealed: &str, base_url: &str) -> Result<Self, String> {
        let unreadable = "its settings are damaged, or were sealed with another signing key";
        let form: F = engine.open(F::SETTING, sealed).ok_or(unreadable)?;
        let client = form.client(base_url).map_err(|refusal| refusal.message)?;
        Ok(Self { form, client })
    }
}

/// A value of the setting, and what it contains.
struct Opened<F: Form> {
    sealed: String,
    entered: Result<Arc<Entered<F>>, String>,
}

/// Follows the setting of a form.
pub struct Saved<F: Form> {
    engine: Engine,
    settings: Settings,
    base_url: String,
    opened: Mutex<Option<Opened<F>>>,
}

impl<F: Form> Saved<F> {
    /// Reads the setting, now and whenever it changes.
    #[must_use]
    pub fn follow(node: &Node) -> Self {
        let engine = node.engine.clone();
        let base_url = node.config.public_base_url.clone();
        let base_url = base_url.unwrap_or_else(|| format!("https://{}", engine.server_name()));
        Self {
            settings: Settings::follow(&engine),
            engine,
            base_url: base_url.trim_end_matches('/').to_owned(),
            opened: Mutex::new(None),
        }
    }

    /// Returns what is saved now, if it can be used.
    pub fn current(&self) -> Option<Arc<Entered<F>>> {
        self.state()?.ok()
    }

    /// Returns why what is saved cannot be used.
    pub fn error(&self) -> Option<String> {
        self.state()?.err()
    }

    fn state(&self) -> Option<Result<Arc<Entered<F>>, String>> {
        let mut opened = self.opened.lock();
        let sealed = self.settings.string(F::SETTING);
        if opened.as_ref().map(|opened| &opened.sealed) != sealed.as_ref() {
            *opened = sealed.map(|sealed| self.open(sealed));
        }
        opened.as_ref().map(|opened| opened.entered.clone())
    }

    fn open(&self, sealed: String) -> Opened<F> {
        let entered = Entered::open(&self.engine, &sealed, &self.base_url).map(Arc::new);
        if let Err(error) = &entered {
            tracing::error!(setting = F::SETTING, error, "a saved provider cannot be used: enter it again");
        }
        Opened { sealed, entered }
    }
}

/// Refuses a form with a message, unless a condition holds.
///
/// # Errors
/// If it does not hold.
pub fn ensure(condition: bool, message: &str) -> Result<(), Refusal> {
    if condition { Ok(()) } else { Err(Refusal::invalid_param(message.to_owned())) }
}

/// Returns the certificates of a form's field, or `None` if it is empty.
///
/// # Errors
/// If they are not in PEM format.
pub fn authority_of(field: &str) -> Result<Option<&[u8]>, Refusal> {
    let pem = (!field.trim().is_empty()).then_some(field.as_bytes());
    ensure(
        pem.is_none_or(|pem| alphorn_egress::parse_roots(pem).is_ok()),
        "the certificate must be in PEM format, which starts with -----BEGIN CERTIFICATE-----",
    )?;
    Ok(pem)
}
