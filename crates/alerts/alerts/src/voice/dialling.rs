//! Starting calls, finding them again, and testing a phone system.

use std::time::Duration;

use futures_util::{FutureExt as _, future::BoxFuture};
use http::Method;
use serde_json::json;
use tokio::sync::oneshot;

use super::{Asterisk, AsteriskSettings, Call, NO_AUDIO, Reaction, Recording, asterisk::unavailable};
use crate::{
    provider::{Envelope, Provider, ProviderError},
    texts::Texts,
};

/// The variable of a call that names its application, so that another process can continue the call.
const APPLICATION_VARIABLE: &str = "ALPHORN_APPLICATION";

impl Asterisk {
    /// Calls a number. Asterisk refuses a second call with the same id, and the first one is then continued.
    pub(crate) async fn dial(
        &self,
        id: &str,
        to: &str,
        recording: &Recording,
    ) -> Result<Call, ProviderError> {
        let (settings, events) = (&self.settings, self.events(None).await?);
        // If no node continues the call after a crash, Asterisk ends it.
        let seconds_max = u64::from(settings.ring_seconds) + 3 * recording.duration().as_secs() + 90;
        let body = json!({
            "endpoint": settings.endpoint.replace("{to}", to).replace("{digits}", to.trim_start_matches('+')),
            "app": events.application, "callerId": settings.caller_id, "timeout": settings.ring_seconds,
            "variables": { APPLICATION_VARIABLE: events.application, "TIMEOUT(absolute)": seconds_max.to_string() },
        });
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

    /// Calls a number, speaks a message that needs no answer, and returns when the call has ended. `ringing` is notified
    /// before that.
    ///
    /// # Errors
    /// If the phone does not ring, or the message cannot be played.
    pub async fn announce(
        &self,
        envelope: &Envelope,
        ringing: Option<oneshot::Sender<()>>,
    ) -> Result<(), ProviderError> {
        let speech = &self.settings.speech;
        let recording = speech.record(speech.language, &envelope.text).await?;
        let mut call = self.dial(&envelope.id, &envelope.to, &recording).await?;
        let conversation = async {
            let is_picked_up = call.wait_for_pickup(ringing).await?;
            if is_picked_up && call.say(&recording, Duration::ZERO).await? == Reaction::NoAudio {
                return Err(unavailable(NO_AUDIO));
            }
            Ok(())
        };
        let result = conversation.await;
        call.hang_up().await;
        result
    }
}

impl Provider for Asterisk {
    fn host(&self) -> String {
        alphorn_egress::host_of(&self.settings.url)
    }

    fn name(&self) -> &str {
        &self.settings.name
    }

    /// Returns when the phone rings, because the call takes longer than a request may.
    fn send<'a>(&'a self, envelope: &'a Envelope) -> BoxFuture<'a, Result<(), ProviderError>> {
        let (system, envelope, (ringing, rings)) = (self.clone(), envelope.clone(), oneshot::channel());
        async move {
            let call = tokio::spawn(async move { system.announce(&envelope, Some(ringing)).await });
            if rings.await.is_ok() { Ok(()) } else { call.await.map_err(unavailable)? }
        }
        .boxed()
    }

    fn check(&self) -> Option<BoxFuture<'_, Result<(), ProviderError>>> {
        let AsteriskSettings { speech, endpoint, .. } = &*self.settings;
        Some(Box::pin(async move {
            speech.record(speech.language, Texts::of(speech.language).test).await?;
            self.get("asterisk/info?only=status")
                .await?
                .ok_or_else(|| unavailable("ARI is not at this URL"))?;
            let trunk = endpoint.strip_prefix("PJSIP/").filter(|rest| !rest.contains('/'));
            if let Some((_, trunk)) = trunk.and_then(|rest| rest.split_once('@'))
                && self
                    .get(&format!("endpoints/PJSIP/{trunk}"))
                    .await?
                    .is_none_or(|trunk| trunk["state"] == "offline")
            {
                return Err(unavailable("the trunk is unknown or offline"));
            }
            Ok(())
        }))
    }
}
