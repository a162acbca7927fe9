//! The health of mail servers and SMS gateways, and how much they were used.

use alphorn_model::{TimestampMs, alert::Channel, integration::SOURCE_PREFIX};

use crate::{Reader, Result, index::Write};

const HOUR_MS: TimestampMs = 3_600_000;

/// Stands for a provider in the usage of messages that need no budget.
const EXEMPT: &str = "\n";

/// A provider that refuses this many messages in a row is misconfigured, or has no credit.
const REFUSALS_MAX: u32 = 3;

/// What is known about a provider.
#[derive(Debug, Clone, Default)]
pub struct ProviderHealth {
    /// When it was last used or tested.
    pub checked_at: Option<TimestampMs>,
    /// Since when it does not work.
    pub failing_since: Option<TimestampMs>,
    /// Why it does not work.
    pub error: Option<String>,
    /// The messages that it accepted within the last 24 hours.
    pub sent: u32,
    /// The messages that it did not accept within the last 24 hours.
    pub failed: u32,
}

const fn day_before(now: TimestampMs) -> u64 {
    (now / HOUR_MS).saturating_sub(24)
}

impl Reader<'_> {
    /// Returns how many messages of the last 24 hours count against the budget of a channel.
    pub fn used_alert_budget(&self, channel: Channel, now: TimestampMs) -> Result<u32> {
        let sql = "SELECT max(0, coalesce(sum(iif(provider = ?2, -sent, sent)), 0)) FROM alert_usage \
                   WHERE channel = ?1 AND hour >= ?3";
        Ok(self.one(sql, (channel as u8, EXEMPT, day_before(now)), |row| row.get(0))?.unwrap_or(0))
    }

    /// Returns how many of these messages each source has caused, by the sender of its alerts.
    pub fn used_source_budgets(&self, channel: Channel, now: TimestampMs) -> Result<Vec<(String, u32)>> {
        let sql = "SELECT sender, sum(sent) FROM alert_source_usage WHERE channel = ?1 AND hour >= ?2 GROUP BY sender";
        self.all(sql, (channel as u8, day_before(now)), |row| Ok((row.get(0)?, row.get(1)?)))
    }

    /// Returns what is known about a provider.
    pub fn provider_health(
        &self,
        channel: Channel,
        provider: &str,
        now: TimestampMs,
    ) -> Result<ProviderHealth> {
        let sql = "SELECT p.checked_at, p.failing_since, p.error, coalesce(sum(u.sent), 0), coalesce(sum(u.failed), 0) \
                   FROM alert_providers p LEFT JOIN alert_usage u ON u.channel = ?1 AND u.provider = ?2 \
                   AND u.hour >= ?3 WHERE p.channel = ?1 AND p.provider = ?2";
        let health = self.one(sql, (channel as u8, provider, day_before(now)), |row| {
            let (checked_at, failing_since, error) = (row.get(0)?, row.get(1)?, row.get(2)?);
            Ok(ProviderHealth { checked_at, failing_since, error, sent: row.get(3)?, failed: row.get(4)? })
        });
        Ok(health?.unwrap_or_default())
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
            "INSERT INTO alert_providers VALUES (?1, ?2, NULL, NULL, NULL, ?3) \
             ON CONFLICT DO UPDATE SET refusals = refusals + ?3",
            (channel as u8, provider, failed),
        )?;
        write.run(
            "UPDATE alert_providers SET failing_since = ?3, error = 'it refuses all messages' \
             WHERE channel = ?1 AND provider = ?2 AND error IS NULL AND refusals >= ?4",
            (channel as u8, provider, write.time, REFUSALS_MAX),
        )?;
    } else {
        write.run("INSERT INTO alert_providers VALUES (?1, ?2, ?3, ?4, ?5, 0) ON CONFLICT DO UPDATE SET checked_at = ?3, \
             failing_since = iif(?5 IS NULL, NULL, coalesce(failing_since, ?4)), error = ?5, refusals = 0",
(channel as u8, provider, write.time, error.map(|_| write.time), error))?;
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

fn add_usage(write: &Write<'_>, channel: Channel, provider: &str, sent: u32, failed: u32) -> Result<()> {
    write.run(
        "INSERT INTO alert_usage VALUES (?1, ?2, ?3, ?4, ?5) \
         ON CONFLICT DO UPDATE SET sent = sent + ?4, failed = failed + ?5",
        (channel as u8, provider, write.time / HOUR_MS, sent, failed),
    )?;
    let sql = "DELETE FROM alert_usage WHERE channel = ?1 AND provider = ?2 AND hour < ?3";
    write.run(sql, (channel as u8, provider, day_before(write.time)))?;
    Ok(())
}
