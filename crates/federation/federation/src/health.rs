//! What this node has observed of another server.

use std::{net::IpAddr, time::UNIX_EPOCH};

use alphorn_model::{OwnedServerName, TimestampMs};
use http::{HeaderMap, header};

/// A server whose clock is ahead wins ties in state resolution.
pub(crate) const CLOCK_WARNING_MS: u64 = 30_000;
pub(crate) const CLOCK_ERROR_MS: u64 = 300_000;

/// The state of the link to a server.
#[derive(Debug, Clone, Default)]
pub(crate) struct Health {
    /// Since when requests get no response.
    pub(crate) unreachable_since: Option<TimestampMs>,
    pub(crate) last_response_at: Option<TimestampMs>,
    /// Where that response came from.
    pub(crate) last_address: Option<IpAddr>,
    /// Why the last request got no response.
    pub(crate) last_error: Option<String>,
    /// What the last probe found wrong with a site that responds.
    pub(crate) problem: Option<String>,
    /// Since when probes find a problem.
    pub(crate) problem_since: Option<TimestampMs>,
    /// How far the server's clock is ahead.
    pub(crate) clock_skew_ms: Option<i64>,
    /// Whether the site has said that its own requests get through.
    pub(crate) reaches_us: Option<bool>,
    /// Why its standby site is not reached.
    pub(crate) standby_problem: Option<String>,
}

impl Health {
    /// Returns true if the server responds, and both sides trust each other.
    pub(crate) fn is_up(&self) -> bool {
        self.unreachable_since.is_none() && self.problem.is_none()
    }
}

/// Returns how far the clock of a server is ahead at least, from the header `Date` of its response.
pub(crate) fn clock_skew_ms(
    headers: &HeaderMap,
    sent_at: TimestampMs,
    received_at: TimestampMs,
) -> Option<i64> {
    let date = httpdate::parse_http_date(headers.get(header::DATE)?.to_str().ok()?).ok()?;
    let date = i64::try_from(date.duration_since(UNIX_EPOCH).ok()?.as_millis()).ok()?;
    // The header has whole seconds, and was written at some time during the request.
    let earliest = i64::try_from(sent_at).ok()? - 1_000;
    Some(date - date.clamp(earliest, i64::try_from(received_at).ok()?.max(earliest)))
}

/// Figures for metrics.
#[derive(Debug, Clone, Default)]
pub struct Statistics {
    /// Requests to other servers that got a response.
    pub requests_sent: u64,
    /// Requests to other servers that got none.
    pub requests_failed: u64,
    /// Requests of other servers with a valid signature.
    pub requests_accepted: u64,
    /// Requests of other servers that were refused before they reached an endpoint.
    pub requests_refused: u64,
    /// For each site whether it is up, and how far its clock is ahead in milliseconds.
    pub sites: Vec<(OwnedServerName, bool, i64)>,
}
