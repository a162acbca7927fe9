//! The daily budget of a channel, and who can use which part of it.

use std::collections::HashMap;

use alphorn_alert_channels::provider::Route;
use alphorn_alert_tables::{Alert, needs_no_budget, prelude::*};
use alphorn_engine::ReadError;
use alphorn_model::{
    TimestampMs,
    alert::{Channel, Notice},
};
use alphorn_store::Reader;

use crate::{commands::is_emergency, health::ordinary_budget, queries::Queries as _};

/// Sources can use a quarter of the budget, and each of them a tenth, so that a noisy one silences nobody else.
const ALL_SOURCES_DIVISOR: u32 = 4;
const ONE_SOURCE_DIVISOR: u32 = 10;

pub(super) struct Budget<'a> {
    route: &'a Route,
    used: u32,
    by_source: HashMap<String, u32>,
}

impl<'a> Budget<'a> {
    /// `under_way` is the number of messages that are not counted on the log yet.
    pub(super) fn read(
        reader: &Reader<'_>,
        route: &'a Route,
        channel: Channel,
        under_way: usize,
        now: TimestampMs,
    ) -> Result<Self, ReadError> {
        let used = reader.used_alert_budget(channel, now)? + u32::try_from(under_way).unwrap_or(0);
        Ok(Self { route, used, by_source: reader.used_source_budgets(channel, now)?.into_iter().collect() })
    }

    /// Charges a message. Returns false if nothing is left for it.
    pub(super) fn charge(&mut self, alert: &Alert, notice: Notice) -> bool {
        if needs_no_budget(notice) {
            return true;
        }

        let all = self.route.messages_per_day_max;
        let has_reserve = is_emergency(&alert.plan, alert.drill) || alert.inside.is_some();
        if self.used >= if has_reserve { all } else { ordinary_budget(self.route) } {
            return false;
        }

        if alert.is_from_source() {
            let by_all: u32 = self.by_source.values().sum();
            let own = self.by_source.entry(alert.sender.clone()).or_default();
            if by_all >= all.div_ceil(ALL_SOURCES_DIVISOR) || *own >= all.div_ceil(ONE_SOURCE_DIVISOR) {
                return false;
            }
            *own += 1;
        }
        self.used += 1;
        true
    }
}
