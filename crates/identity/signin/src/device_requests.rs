//! Requests of devices to be let in, which a signed-in person decides by their short code (RFC 8628). A request is in
//! memory, and the decision is on the log.

use std::net::IpAddr;

use alphorn_engine::{Grant, budget::Subject};
use alphorn_http::App;
use alphorn_model::{Aggregate, Fact, OwnedUserId, Refusal, TimestampMs, fact::SignInFact, secret};
use serde::{Deserialize, Serialize};

use crate::{SignIn, form::clean};

pub(crate) const REQUEST_MS: TimestampMs = 10 * 60_000;

const DECISION_PURPOSE: &str = "device decision";
const CODE_CHARS: usize = 8;

/// A device that waits to be let in.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct DeviceRequest {
    pub(crate) id: String,
    /// The code that the device shows, such as `WDJB-MJHT`.
    pub(crate) code: String,
    /// The name that the application has given itself.
    pub(crate) app: String,
    /// The device id that it asks for, if that is known.
    pub(crate) device: Option<String>,
    pub(crate) address: IpAddr,
    pub(crate) expires_at: TimestampMs,
}

/// What became of a request.
pub(crate) enum Decision {
    Pending,
    Expired,
    Refused,
    Granted(Box<Grant>),
}

impl SignIn {
    fn entry_key(&self, code: &str) -> String {
        let letters =
            code.chars().filter(char::is_ascii_alphabetic).map(|letter| letter.to_ascii_uppercase());
        self.keyed_hash("user code", &[&letters.collect::<String>()])
    }

    fn announce(&self, request: &DeviceRequest) -> Result<(), Refusal> {
        let data = serde_json::to_string(request).map_err(|error| Refusal::caused_by(&error))?;
        self.shared.create(self.entry_key(&request.code), data, request.address, request.expires_at).map(drop)
    }

    pub(crate) fn create_device_request(
        &self,
        app: String,
        device: Option<String>,
        address: IpAddr,
    ) -> Result<DeviceRequest, Refusal> {
        // Without vowels, codes contain no words (RFC 8628, section 6.1).
        let letters = secret::uppercase(self.engine.entropy(), 8 * CODE_CHARS);
        let mut code: String =
            letters.chars().filter(|letter| !"AEIOUY".contains(*letter)).take(CODE_CHARS).collect();
        code.insert(code.len() / 2, '-');
        let expires_at = self.engine.now_ms() + REQUEST_MS;
        let request = DeviceRequest { id: self.random_id(), code, app, device, address, expires_at };
        self.announce(&request)?;
        Ok(request)
    }

    /// Returns the name of a user's device, if the device exists.
    pub(crate) async fn device_name(&self, user: &str, device: &str) -> Result<Option<String>, Refusal> {
        let (user, device) = (user.to_owned(), device.to_owned());
        self.engine.read_barrier().await?;
        let found = self.engine.read(move |reader| Ok(reader.device(&user, &device)?)).await?;
        Ok(found.map(|found| clean(&found.display_name.unwrap_or(found.device), 80)))
    }

    /// Finds the request whose code a user has entered.
    pub(crate) async fn find_device_request(
        &self,
        app: &App,
        user: &str,
        code: &str,
    ) -> Result<DeviceRequest, Refusal> {
        app.limits().check("device code", Subject::User(user.to_owned())).map_err(|error| error.0)?;
        let data = self.shared.get(&self.entry_key(code), 1).await.and_then(|entry| entry.data);
        data.and_then(|data| serde_json::from_str(&data).ok())
            .ok_or_else(|| Refusal::not_found("unknown code"))
    }

    /// Lets a device in with a grant, or refuses it.
    pub(crate) async fn decide_device_request(
        &self,
        request: &DeviceRequest,
        user: &OwnedUserId,
        grant: Option<Grant>,
    ) -> Result<(), Refusal> {
        let grant =
            grant.map(|grant| Grant { id: request.id.clone(), expires_at: request.expires_at, ..grant });
        let fact = Fact::SignIn(SignInFact::RequestDecided {
            key: self.keyed_hash("device request", &[&request.id]),
            decision: self.engine.seal(DECISION_PURPOSE, &grant),
            expires_at: request.expires_at,
        });
        self.engine.append_facts(Aggregate::User(user.to_string()), vec![fact]).await?;
        self.shared.replace(&self.entry_key(&request.code), 1, None);
        Ok(())
    }

    pub(crate) async fn device_decision(&self, request: &DeviceRequest) -> Result<Decision, Refusal> {
        let (key, now) = (self.keyed_hash("device request", &[&request.id]), self.engine.now_ms());
        if request.expires_at <= now {
            return Ok(Decision::Expired);
        }
        let Some(sealed) = self.engine.read(move |reader| Ok(reader.request_decision(&key, now)?)).await?
        else {
            // This node may have started after the request was made.
            self.announce(request)?;
            return Ok(Decision::Pending);
        };
        let grant = self.engine.open::<Option<Box<Grant>>>(DECISION_PURPOSE, &sealed).flatten();
        Ok(grant.map_or(Decision::Refused, Decision::Granted))
    }
}
