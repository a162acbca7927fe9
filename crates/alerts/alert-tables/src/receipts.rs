//! What SMS gateways report after they have accepted a message.

use alphorn_model::alert::{Channel, DeliveryOutcome, Notice, Stage};
use alphorn_store::{Result, Write};

use crate::prelude::*;
use crate::{deliveries, providers, recipients};

/// Twice the parts of the longest message.
const PARTS_MAX: usize = 64;

pub(super) fn record_delivery(write: &Write<'_>, provider: &str) -> Result<()> {
    let sql = "INSERT INTO alert_providers (channel, provider, delivered_at) VALUES (?1, ?2, ?3) \
               ON CONFLICT DO UPDATE SET delivered_at = ?3, lost = 0";
    write.run(sql, (Channel::Sms as u8, provider, write.time)).map(drop)
}

pub(super) fn record_loss(
    write: &Write<'_>,
    provider: &str,
    (id, user): (&str, &str),
    resend: bool,
) -> Result<()> {
    let (alert, mut is_news, mut is_needed) = (write.reader().alert(id)?, true, false);
    recipients::update(write, id, user, |recipient| {
        is_news = recipient.lost_by.insert(provider.to_owned());
        is_needed = recipient.answer.is_none();
    })?;
    if !is_news {
        return Ok(());
    }
    // If the gateway has delivered anything since the alert began, the cause is this phone.
    let sql = "INSERT INTO alert_providers (channel, provider, checked_at, lost) VALUES (?1, ?2, ?3, 1) \
               ON CONFLICT DO UPDATE SET checked_at = ?3, lost = lost + 1 WHERE delivered_at < ?4";
    write.run(
        sql,
        (
            Channel::Sms as u8,
            provider,
            write.time,
            alert.as_ref().map_or(write.time, |alert| alert.raised_at),
        ),
    )?;
    providers::add_usage(write, Channel::Sms, provider, 0, 1)?;
    match alert.filter(|alert| resend && is_needed && alert.is_open(write.time) && !alert.filled) {
        Some(alert) => {
            recipients::update(write, id, user, |recipient| {
                recipient.attempts.insert(Channel::Sms, (DeliveryOutcome::Retrying, write.time));
            })?;
            deliveries::queue_one(write, &alert, Notice::Alert, Channel::Sms, user)
        }
        None => Ok(()),
    }
}

pub(super) fn record_part(
    write: &Write<'_>,
    (alert, user): (&str, &str),
    (message, part): (&str, &str),
    count: u8,
) -> Result<()> {
    recipients::update(write, alert, user, |recipient| {
        if recipient.parts.len() >= PARTS_MAX {
            recipient.parts.retain(|(other, _)| other == message);
        }
        recipient.parts.insert((message.to_owned(), part.to_owned()));
        if recipient.parts.iter().filter(|(other, _)| other == message).count() >= count.into() {
            recipient.stage = recipient.stage.max(Stage::OnDevice);
            recipient.parts.clear();
        }
    })
}
