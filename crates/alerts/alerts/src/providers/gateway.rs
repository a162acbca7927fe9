//! What the description of an SMS gateway results in.

use std::{sync::Arc, time::Duration};

use alphorn_alert_channels::{
    provider::Pace,
    sms::{
        SmsGateway,
        presets::{SmsAccount, SmsPreset, SmsRequest},
        report::{ReceiptFields, SmsCallback},
    },
};
use alphorn_egress::{Destinations, Egress, EgressError};

use crate::config::{self, parse_header};

/// The timeout of requests to SMS gateways.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Returns what sends through a gateway. `base_url` is the URL of this server, without trailing slash.
pub(crate) fn client(
    gateway: &config::SmsGateway,
    base_url: &str,
    authorities: Option<&[u8]>,
) -> Result<SmsGateway, EgressError> {
    let SmsRequest { url, mut headers, format, body } = request(gateway, base_url);
    headers.extend(gateway.headers.iter().filter_map(parse_header));
    let unpaced = gateway.preset.filter(|_| gateway.max_per_minute.is_none());
    let part_time = unpaced.map_or(Duration::ZERO, |preset| preset.part_time(&gateway.sender));
    let may_be_modem = unpaced == Some(SmsPreset::Kannel);
    Ok(SmsGateway {
        name: gateway.name.clone(),
        url,
        headers,
        format,
        body,
        preset: gateway.preset,
        pace: Pace { parallel_max: None, per_minute_max: gateway.max_per_minute, part_time, may_be_modem },
        success_text: gateway.success_text.clone(),
        // Only operators and administrators choose these addresses, and gateways are often in the local network.
        egress: Arc::new(Egress::new(Destinations::All, TIMEOUT, authorities)?),
    })
}

fn request(gateway: &config::SmsGateway, base_url: &str) -> SmsRequest {
    let (url, body) = (gateway.url.reveal(), gateway.body.reveal().to_owned());
    let Some(preset) = gateway.preset else {
        return SmsRequest { url: url.to_owned(), headers: Vec::new(), format: gateway.format, body };
    };
    preset.request(&SmsAccount {
        origin: preset.origin().filter(|_| url.is_empty()).unwrap_or(url),
        user: &gateway.user,
        password: gateway.password.reveal(),
        sender: &gateway.sender,
        callback: gateway.callback_token.as_ref().map(|token| (base_url, token.reveal())),
    })
}

/// Returns how a gateway reports, if it does.
pub(crate) fn callback(gateway: &config::SmsGateway) -> Option<SmsCallback> {
    let token = gateway.callback_token.as_ref()?.reveal().to_owned();
    if let Some(preset) = gateway.preset {
        return Some(preset.callback(gateway.name.clone(), token, &gateway.sender));
    }
    let receipt = <[String; 2]>::try_from(gateway.receipt_fields.clone()).ok();
    let receipt = receipt.map(|[id, status]| ReceiptFields {
        id,
        status,
        delivered: gateway.delivered_status.clone(),
        failures: &[],
    });
    Some(SmsCallback {
        provider: gateway.name.clone(),
        is_one_way: false,
        token,
        reply: gateway.reply_fields.clone().try_into().ok(),
        receipt,
    })
}
