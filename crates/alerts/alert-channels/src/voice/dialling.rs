//! Starting calls in Asterisk, finding them again, and testing it.

use alphorn_sip::Dialling;
use http::Method;
use serde_json::json;

use super::{Asterisk, asterisk::unavailable, call::Call};
use crate::provider::ProviderError;

/// The variable of a call that names its application, so that another process can continue the call.
const APPLICATION_VARIABLE: &str = "ALPHORN_APPLICATION";

const TALK_SECONDS_MAX: u64 = 600;
const DISPLAY_CHARS_MAX: usize = 40;

impl Asterisk {
    /// Calls a number. Asterisk refuses a second call with the same id, and the first one is then continued.
    pub(crate) async fn dial(
        &self,
        id: &str,
        Dialling { number: to, display, is_alarm }: Dialling<'_>,
    ) -> Result<Call, ProviderError> {
        let (settings, events) = (&self.settings, self.events(None).await?);
        // If no node continues the call after a crash, Asterisk ends it.
        let seconds_max = u64::from(settings.ring_seconds) + TALK_SECONDS_MAX;
        let mut body = json!({
            "endpoint": settings.endpoint.replace("{to}", to).replace("{digits}", to.trim_start_matches('+')),
            "app": events.application, "callerId": settings.caller_id, "timeout": settings.ring_seconds,
            "variables": { APPLICATION_VARIABLE: events.application, "TIMEOUT(absolute)": seconds_max.to_string() },
        });

        // Asterisk has no way to escape these characters in a name.
        let name = alphorn_model::text::shorten(
            &display.replace(['"', '\\', '<', '>', '$'], " "),
            DISPLAY_CHARS_MAX,
        );
        body["variables"]["CONNECTEDLINE(name,i)"] = json!(name);
        if is_alarm && settings.endpoint.starts_with("PJSIP/") {
            body["variables"]["PJSIP_HEADER(add,Alert-Info)"] =
                json!("<urn:alert:priority:high>;info=alert-emergency");
            body["variables"]["PJSIP_HEADER(add,Priority)"] = json!("emergency");
        }

        let call = Call::new(self.clone(), events, id);
        match self.request(Method::POST, &format!("channels/{id}"), Some(body)).await? {
            Some(_) => Ok(call),
            None => self.resume(id).await?.ok_or_else(|| unavailable("Asterisk did not start the call")),
        }
    }

    /// Returns the call with this id, if it is still under way.
    pub(crate) async fn resume(&self, id: &str) -> Result<Option<Call>, ProviderError> {
        let variable = self.get(&format!("channels/{id}/variable?variable={APPLICATION_VARIABLE}")).await?;
        let Some(application) = variable.as_ref().and_then(|variable| variable["value"].as_str()) else {
            return Ok(None);
        };
        let call = Call::new(self.clone(), self.events(Some(application)).await?, id);
        let channel = self.get(&format!("channels/{id}")).await?;
        Ok(channel.map(|channel| call.in_state(channel["state"].as_str().unwrap_or_default())))
    }

    pub(super) async fn check(&self) -> Result<(), ProviderError> {
        self.get("asterisk/info?only=status").await?.ok_or_else(|| unavailable("ARI is not at this URL"))?;
        let trunk = self.settings.endpoint.strip_prefix("PJSIP/").filter(|rest| !rest.contains('/'));
        if let Some((_, trunk)) = trunk.and_then(|rest| rest.split_once('@'))
            && self
                .get(&format!("endpoints/PJSIP/{trunk}"))
                .await?
                .is_none_or(|trunk| trunk["state"] == "offline")
        {
            return Err(unavailable("the trunk is unknown or offline"));
        }
        Ok(())
    }
}
