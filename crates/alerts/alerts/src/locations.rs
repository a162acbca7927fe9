//! Which providers and push gateways work without the Internet.

use std::collections::BTreeMap;

use alphorn_alert_channels::provider::Provider;
use alphorn_alert_tables::Alert;
use alphorn_engine::{ReadError, push::Pusher};
use alphorn_host::premises::{Premises, Service, ServiceKind};
use alphorn_model::alert::Channel;
use alphorn_store::Reader;

use crate::{health::CHANNELS, service::Settings};

/// Users choose their push gateways. All but the most used ones count as needing the Internet.
const GATEWAYS_MAX: usize = 20;
const GATEWAY_BYTES_MAX: usize = 100;

const fn kind_of(channel: Channel) -> ServiceKind {
    match channel {
        Channel::Chat => ServiceKind::Push,
        Channel::Email => ServiceKind::Email,
        Channel::Sms => ServiceKind::Sms,
        Channel::Voice => ServiceKind::Voice,
    }
}

pub(crate) fn provider_id(channel: Channel, provider: &dyn Provider) -> String {
    kind_of(channel).id(provider.name())
}

/// Returns true if an alert is a rehearsal that leaves out all providers of a channel.
pub(crate) fn needs_internet(settings: &Settings, alert: &Alert, channel: Channel) -> bool {
    let mut providers = settings.route(channel).current();
    channel != Channel::Chat && !providers.any(|provider| alert.may_use(&provider_id(channel, &**provider)))
}

/// The hosts of all providers.
pub(crate) fn hosts(settings: &Settings) -> Vec<String> {
    CHANNELS
        .iter()
        .flat_map(|channel| settings.route(*channel).current())
        .map(|provider| provider.host())
        .collect()
}

/// Locates the providers, and the push gateways of these people.
pub(crate) fn services(
    reader: &Reader<'_>,
    settings: &Settings,
    people: &[String],
) -> Result<Vec<Service>, ReadError> {
    let (premises, mut services, mut uses) = (Premises::read(reader)?, Vec::new(), BTreeMap::<_, u32>::new());
    for channel in CHANNELS {
        let providers = settings.route(channel).current();
        services.extend(
            providers.map(|provider| premises.locate(kind_of(channel), provider.name(), &provider.host())),
        );
    }
    for user in people {
        for pusher in Pusher::of_user(reader, user)? {
            let is_plain = pusher.gateway().bytes().all(|byte| byte.is_ascii_graphic())
                && pusher.gateway().len() <= GATEWAY_BYTES_MAX;
            if pusher.channel.is_none() && is_plain {
                *uses
                    .entry((pusher.gateway().to_owned(), alphorn_egress::host_of(pusher.url())))
                    .or_default() += 1;
            }
        }
    }
    let mut gateways = Vec::from_iter(uses);
    gateways.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    let gateways = gateways.iter().take(GATEWAYS_MAX);
    services.extend(gateways.map(|((name, host), _)| premises.locate(ServiceKind::Push, name, host)));
    Ok(services)
}

pub(crate) fn inside_ids(services: &[Service]) -> Vec<String> {
    services.iter().filter(|service| service.is_inside()).map(|service| service.id.clone()).collect()
}
