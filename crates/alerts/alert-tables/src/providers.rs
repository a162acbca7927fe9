//! The health of mail servers and SMS gateways, and how much they were used.

use alphorn_model::{
    TimestampMs,
    alert::{Channel, Notice},
    fact::AlertProgressFact,
    feature_level::FIFTH,
    integration::SOURCE_PREFIX,
};
use alphorn_store::{Reader, Result, Write};

const HOUR_MS: TimestampMs = 3_600_000;

/// Stands for a provider in the usage of messages that need no budget.
const EXEMPT: &str = "\n";

/// A provider that refuses this many messages in a row is misconfigured, or has no credit.
const REFUSALS_MAX: u32 = 3;

/// The error of such a provider.
pub const REFUSES_ALL: &str = "it refuses all messages";

/// Returns the hour after which the usage of providers counts.
#[must_use]
pub const fn day_before(now: TimestampMs) -> u64 {
    (now / HOUR_MS).saturating_sub(24)
}

/// Queries about the budgets of channels.
#[easy_ext::ext(BudgetQueries)]
pub impl Reader<'_> {
    /// Returns how many messages of the last 24 hours count against the budget of a channel.
    fn used_alert_budget(&self, channel: Channel, now: TimestampMs) -> Result<u32> {
        let sql = "SELECT max(0, coalesce(sum(iif(provider = ?2, -sent, sent)), 0)) FROM alert_usage \
                   WHERE channel = ?1 AND hour >= ?3";
        Ok(self.one(sql, (channel as u8, EXEMPT, day_before(now)), |row| row.get(0))?.unwrap_or(0))
    }
}

pub(super) fn record_use(
    write: &Write<'_>,
    (channel, provider): (Channel, &str),
    (sent, failed): (u32, u32),
    error: Option<&str>,
) -> Result<()> {
    if sent == 0 && failed > 0 && error.is_none() {
        // Refusals do not show that the provider works: they neither clear an error nor postpone its test.
        write.run(
            "INSERT INTO alert_providers VALUES (?1, ?2, NULL, NULL, NULL, ?3, 0, 0) \
             ON CONFLICT DO UPDATE SET refusals = refusals + ?3",
            (channel as u8, provider, failed),
        )?;
        write.run(
            "UPDATE alert_providers SET failing_since = ?3, error = ?5 \
             WHERE channel = ?1 AND provider = ?2 AND error IS NULL AND refusals >= ?4",
            (channel as u8, provider, write.time, REFUSALS_MAX, REFUSES_ALL),
        )?;
    } else {
        // That a phone system responds says nothing about its calls, and small alerts add up only over hours.
        let keeps_refusals = channel == Channel::Voice && sent == 0 && write.feature_level()? >= FIFTH;
        write.run(
            "INSERT INTO alert_providers VALUES (?1, ?2, ?3, ?4, ?5, 0, 0, 0) ON CONFLICT DO UPDATE SET checked_at = ?3, \
             failing_since = iif(?5 IS NULL, NULL, coalesce(failing_since, ?4)), error = ?5, \
             refusals = iif(?6 AND error IS NULL, refusals, 0)",
            (channel as u8, provider, write.time, error.map(|_| write.time), error, keeps_refusals),
        )?;
    }
    add_usage(write, channel, provider, sent, failed)
}

/// Notes that a message which was sent needs no budget, so that it does not use up the reserve for critical alerts.
pub(super) fn record_exemption(write: &Write<'_>, channel: Channel) -> Result<()> {
    add_usage(write, channel, EXEMPT, 1, 0)
}

/// Counts a message against the budget of a source, if its alert is from one.
pub(super) fn record_source_use(write: &Write<'_>, channel: Channel, alert: &str) -> Result<()> {
    let sql = "INSERT INTO alert_source_usage SELECT ?1, ?2, sender, 1 FROM alerts \
               WHERE id = ?3 AND instr(sender, ?4) = 1 ON CONFLICT DO UPDATE SET sent = sent + 1";
    if write.run(sql, (channel as u8, write.time / HOUR_MS, alert, SOURCE_PREFIX))? > 0 {
        let sql = "DELETE FROM alert_source_usage WHERE channel = ?1 AND hour < ?2";
        write.run(sql, (channel as u8, day_before(write.time)))?;
    }
    Ok(())
}

pub(super) fn add_usage(
    write: &Write<'_>,
    channel: Channel,
    provider: &str,
    sent: u32,
    failed: u32,
) -> Result<()> {
    write.run(
        "INSERT INTO alert_usage VALUES (?1, ?2, ?3, ?4, ?5) \
         ON CONFLICT DO UPDATE SET sent = sent + ?4, failed = failed + ?5",
        (channel as u8, provider, write.time / HOUR_MS, sent, failed),
    )?;
    let sql = "DELETE FROM alert_usage WHERE channel = ?1 AND provider = ?2 AND hour < ?3";
    write.run(sql, (channel as u8, provider, day_before(write.time)))?;
    Ok(())
}

/// Returns true for the messages that are limited by the alerts which they follow.
#[must_use]
pub const fn needs_no_budget(notice: Notice) -> bool {
    matches!(notice, Notice::Closure | Notice::Shortfall | Notice::Update | Notice::Help)
}

/// The fact that takes one message out of the used budget.
#[must_use]
pub fn exemption(channel: Channel) -> AlertProgressFact {
    AlertProgressFact::ProviderUsed { channel, provider: EXEMPT.to_owned(), sent: 1, failed: 0, error: None }
}
