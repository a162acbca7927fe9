//! Which channels reach a person, and why the others do not. The form, the board and the list of unreachable people all ask
//! here.

use std::{collections::HashSet, sync::Arc};

use alphorn_alert_tables::{Alert, Recipient, prelude::*};
use alphorn_engine::{ReadError, push::Pusher};
use alphorn_host::premises::ServiceKind;
use alphorn_http::SignInRules;
use alphorn_model::{
    TimestampMs,
    alert::{Channel, Stage},
    fact::AccessKeyKind,
    place::{PLACE_PREFIX, is_place},
    reach::{Cause, Obstacle},
};
use alphorn_store::Reader;

use crate::desktop_hub::{Contact, DesktopStatus, Hub};
use crate::locations::provider_id;
use crate::queries::Queries as _;
use crate::{
    health::{CHANNELS, GATEWAYS_MAX, provider_states},
    people::addresses_or_cause,
    service::{Alerts, Settings},
};

/// A gateway that fails for this many people counts as failing for all. One person's error may be that of their own pusher.
const OUTAGES_MIN: u32 = 2;

/// The state of all channels at one time.
#[derive(Clone)]
pub struct Reach {
    settings: Arc<Settings>,
    desktops: Arc<Hub>,
    policies: Option<Arc<dyn SignInRules>>,
    failing_gateways: HashSet<String>,
    /// The channel and id of each provider, and whether it works.
    providers: Vec<(Channel, String, bool)>,
    /// Without the Internet: the ids of the only providers and gateways that count.
    inside: Option<Vec<String>>,
    now: TimestampMs,
}

impl Alerts {
    /// Reads the state of all channels.
    ///
    /// # Errors
    /// If the store fails.
    pub fn reach(&self, reader: &Reader<'_>) -> Result<Reach, ReadError> {
        let (now, mut providers) = (self.engine.now_ms(), Vec::new());
        for channel in CHANNELS {
            let states = provider_states(reader, &self.settings, channel, now)?;
            providers.extend(states.iter().map(|(provider, health)| {
                (channel, provider_id(channel, &**provider), health.error.is_none())
            }));
        }
        let gateways = reader
            .failing_gateways(GATEWAYS_MAX)?
            .into_iter()
            .filter(|gateway| gateway.outages >= OUTAGES_MIN);
        Ok(Reach {
            settings: Arc::clone(&self.settings),
            policies: self.policies(),
            desktops: Arc::clone(&self.desktops),
            failing_gateways: gateways.map(|gateway| gateway.failure.gateway).collect(),
            providers,
            inside: None,
            now,
        })
    }
}

impl Reach {
    /// The same, as if only these providers and gateways existed.
    pub(crate) fn without_internet(&self, inside: Vec<String>) -> Self {
        Self { inside: Some(inside), ..self.clone() }
    }

    fn counts(&self, service: &String) -> bool {
        self.inside.as_ref().is_none_or(|inside| inside.contains(service))
    }

    /// Returns why nothing rings for a person, or `None` if something does. E-mail wakes nobody.
    pub(crate) fn why_silent(
        &self,
        reader: &Reader<'_>,
        user: &str,
    ) -> Result<Option<Vec<Obstacle>>, ReadError> {
        let mut obstacles = Vec::new();
        for channel in self.channels_of(user).into_iter().filter(|channel| *channel != Channel::Email) {
            let Some(cause) = self.cause(reader, user, channel)? else { return Ok(None) };
            obstacles.push(Obstacle { channel, cause });
        }
        Ok(Some(obstacles))
    }

    /// Returns the channels that ring for a person or place. Every alert uses chat, so nothing else matters if that rings.
    pub(crate) fn ringing(&self, reader: &Reader<'_>, user: &str) -> Result<Vec<Channel>, ReadError> {
        let mut ringing = Vec::new();
        for channel in self.channels_of(user).into_iter().filter(|channel| *channel != Channel::Email) {
            if ringing != [Channel::Chat] && self.cause(reader, user, channel)?.is_none() {
                ringing.push(channel);
            }
        }
        Ok(ringing)
    }

    /// Returns chat, and the channels that have a provider.
    #[must_use]
    pub fn channels(&self) -> Vec<Channel> {
        [Channel::Chat]
            .into_iter()
            .chain(CHANNELS.into_iter().filter(|channel| self.is_configured(*channel)))
            .collect()
    }

    /// A place has only a phone, and the desktop program, which counts as chat.
    pub(crate) fn channels_of(&self, user: &str) -> Vec<Channel> {
        let mut channels = self.channels();
        channels.retain(|channel| !is_place(user) || matches!(channel, Channel::Chat | Channel::Voice));
        channels
    }

    /// The last contacts with the desktop programs of a person or place.
    fn contacts(&self, reader: &Reader<'_>, user: &str) -> Result<Vec<Contact>, ReadError> {
        let hashes = match user.strip_prefix(PLACE_PREFIX) {
            Some(id) => Vec::from_iter(reader.place(id)?.and_then(|stored| stored.hash)),
            None => {
                reader.access_keys(AccessKeyKind::Desktop, user)?.into_iter().map(|key| key.hash).collect()
            }
        };
        Ok(hashes.iter().filter_map(|hash| self.desktops.contact(hash)).collect())
    }

    /// Returns true if a desktop program can be what has confirmed an alert of this time.
    pub(crate) fn had_desktop(
        &self,
        reader: &Reader<'_>,
        user: &str,
        at: TimestampMs,
    ) -> Result<bool, ReadError> {
        let contacts = self.contacts(reader, user)?;
        let could_show = |contact: &Contact| contact.at >= at && contact.status != DesktopStatus::NoScreen;
        Ok((is_place(user) && contacts.is_empty()) || contacts.iter().any(could_show))
    }

    fn is_configured(&self, channel: Channel) -> bool {
        self.settings.route(channel).is_set_up()
    }

    /// Returns why a channel does not reach a person with an active account.
    ///
    /// # Errors
    /// If the store fails.
    pub fn cause(
        &self,
        reader: &Reader<'_>,
        user: &str,
        channel: Channel,
    ) -> Result<Option<Cause>, ReadError> {
        if channel == Channel::Chat {
            return self.chat_cause(reader, user);
        }
        if !self.is_configured(channel) {
            return Ok(Some(Cause::NotConfigured));
        }
        let cause = addresses_or_cause(reader, &self.settings, user, channel)?.err();
        let usable = self.providers.iter().filter(|(own, id, _)| *own == channel && self.counts(id));
        Ok(cause.or(match usable.map(|(.., works)| *works).max() {
            Some(true) => None,
            Some(false) => Some(Cause::ProviderFailing),
            None => Some(Cause::NeedsInternet),
        }))
    }

    fn chat_cause(&self, reader: &Reader<'_>, user: &str) -> Result<Option<Cause>, ReadError> {
        let connected =
            self.contacts(reader, user)?.into_iter().filter(|contact| contact.is_connected(self.now));
        match connected.map(|contact| contact.status).min() {
            Some(DesktopStatus::Connected) => return Ok(None),
            _ if !is_place(user) => {}
            Some(DesktopStatus::NoSound) => return Ok(Some(Cause::NoSound)),
            Some(DesktopStatus::NoScreen) => return Ok(Some(Cause::NoScreen)),
            Some(DesktopStatus::NotConnected) | None => return Ok(Some(Cause::NotConnected)),
        }
        let has_ended = |device: &str| -> Result<bool, ReadError> {
            // An alert topic has no session.
            let policies = self.policies.as_ref().filter(|_| !device.is_empty());
            Ok(policies
                .map(|policies| policies.session_end(reader, user, device))
                .transpose()?
                .is_some_and(|end| end <= self.now))
        };
        let (mut cause, pushers) = (None, Pusher::of_user(reader, user)?);
        let failing = if pushers.is_empty() { Vec::new() } else { reader.failing_pushers(user)? };
        for pusher in pushers.iter().filter(|pusher| !pusher.needs_activation()) {
            let is_in_outage = pusher.channel.is_none() && self.failing_gateways.contains(pusher.gateway());
            cause = cause.max(Some(match has_ended(&pusher.device)? {
                true => Cause::SessionEnded,
                false
                    if pusher.channel.is_none() && !self.counts(&ServiceKind::Push.id(pusher.gateway())) =>
                {
                    Cause::NeedsInternet
                }
                false if is_in_outage || failing.contains(&pusher.position) => Cause::GatewayFailing,
                false => return Ok(None),
            }));
        }
        if cause.is_some() {
            return Ok(cause);
        }
        let devices = reader.devices(user)?;
        for device in &devices {
            if !has_ended(&device.device)? {
                return Ok(Some(Cause::NoNotifications));
            }
        }
        Ok(Some(if devices.is_empty() { Cause::NoDevice } else { Cause::SessionEnded }))
    }

    /// Returns the obstacles of a person on some channels.
    ///
    /// # Errors
    /// If the store fails.
    pub fn obstacles(
        &self,
        reader: &Reader<'_>,
        user: &str,
        channels: &[Channel],
    ) -> Result<Vec<Obstacle>, ReadError> {
        let obstacle = |channel: &Channel| {
            Ok(self.cause(reader, user, *channel)?.map(|cause| Obstacle { channel: *channel, cause }))
        };
        channels.iter().filter_map(|channel| obstacle(channel).transpose()).collect()
    }

    /// Returns what keeps an alert from a recipient whose device has not confirmed it.
    pub(crate) fn obstacles_of(
        &self,
        reader: &Reader<'_>,
        alert: &Alert,
        recipient: &Recipient,
    ) -> Result<Vec<Obstacle>, ReadError> {
        if recipient.stage >= Stage::OnDevice {
            return Ok(Vec::new());
        }
        if let (Some(inside), None) = (&alert.inside, &self.inside) {
            return self.without_internet(inside.clone()).obstacles_of(reader, alert, recipient);
        }

        if let Some(remote) =
            recipient.remote.as_ref().filter(|remote| !(remote.is_unconfirmed && recipient.is_alerted_here))
        {
            return Ok(remote.obstacles.clone());
        }
        let (pending, mut obstacles) = (reader.pending_channels(&alert.id, &recipient.user)?, Vec::new());
        for channel in [Channel::Chat].into_iter().chain(CHANNELS) {
            let (is_pending, attempt) =
                (pending.contains(&(channel as u8)), recipient.attempts.get(&channel));
            let is_fetched = channel == Channel::Chat && is_place(&recipient.user);
            if !is_pending && attempt.is_none() && !is_fetched {
                continue;
            }
            let cause = match self.cause(reader, &recipient.user, channel)? {
                // The providers matter only while a message waits for them.
                Some(Cause::ProviderFailing) if !is_pending => None,
                None if is_pending && attempt.is_none() => Some(Cause::Queued),
                cause => cause,
            };
            obstacles.extend(cause.map(|cause| Obstacle { channel, cause }));
        }
        Ok(obstacles)
    }
}
