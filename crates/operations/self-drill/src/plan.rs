//! The plan: when drills happen, and on which terms.

use std::collections::BTreeMap;

use alphorn_model::{Refusal, TimestampMs};
use jiff::{
    Timestamp,
    civil::{Date, DateTime, Time},
    tz::TimeZone,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The longest pause that a drill may tolerate. No fault lasts longer.
pub const LIMIT_MS_MAX: u64 = alphorn_log_server::fault::DURATION_MS_MAX;

const USUAL_PAUSE_MS_MIN: u64 = 100;
const NOTICE_SECONDS_MAX: u32 = 24 * 3_600;

/// A fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    /// A node sends its clients to the others, and restarts.
    DrainNode,
    /// A node is killed.
    KillNode,
    /// The log server that leads the log is killed, with the node on its machine.
    KillLeader,
    /// An operator promotes the standby site.
    ChangeSite,
}

impl Kind {
    /// All kinds.
    pub const ALL: [Self; 4] = [Self::DrainNode, Self::KillNode, Self::KillLeader, Self::ChangeSite];

    /// The name in the API and the audit log.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::DrainNode => "drain_node",
            Self::KillNode => "kill_node",
            Self::KillLeader => "kill_leader",
            Self::ChangeSite => "change_site",
        }
    }

    /// The kind of a scheduled drill: the leader in the first week of a month, a killed node in the third.
    const fn of_day(day_of_month: i8) -> Self {
        match day_of_month {
            1..=7 => Self::KillLeader,
            15..=21 => Self::KillNode,
            _ => Self::DrainNode,
        }
    }
}

/// The weekly time of drills.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Slot {
    /// From 1 for Monday to 7 for Sunday.
    pub weekday: i8,
    /// The time of day in the plan's zone, such as `03:10`.
    pub time: String,
}

/// When drills happen, and on which terms.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Plan {
    /// Without it, drills happen only on command.
    pub slot: Option<Slot>,
    /// The time zone of the slot and of published times.
    pub zone: String,
    /// The rota of the duty officer. Without one, all officers are told.
    pub rota: Option<String>,
    /// How long before a drill the duty officer is told.
    pub notice_seconds: u32,
    /// With more people in calls, no drill starts.
    pub call_participants_max: usize,
    /// The usual pauses that differ from the reference values.
    pub usual_pause_ms: BTreeMap<Kind, u64>,
    /// Counts the changes of notice, calls and pauses. Approvals apply to one value of it.
    pub terms: u64,
}

impl Default for Plan {
    fn default() -> Self {
        Self {
            slot: None,
            zone: "UTC".to_owned(),
            rota: None,
            notice_seconds: 3_600,
            call_participants_max: 4,
            usual_pause_ms: BTreeMap::new(),
            terms: 0,
        }
    }
}

/// A change of the plan. What it does not name stays as it is.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PlanChange {
    /// The new slot.
    pub slot: Option<Slot>,
    /// Whether the slot is removed.
    pub removes_slot: bool,
    /// The new time zone.
    pub zone: Option<String>,
    /// The new rota; empty for none.
    pub rota: Option<String>,
    /// The new notice.
    pub notice_seconds: Option<u32>,
    /// The new number of people in calls.
    pub call_participants_max: Option<usize>,
    /// New usual pauses.
    pub usual_pause_ms: BTreeMap<Kind, u64>,
}

fn expect(holds: bool, expected: &str) -> Result<(), Refusal> {
    if holds { Ok(()) } else { Err(Refusal::invalid_param(format!("expected {expected}"))) }
}

fn parse_time(text: &str) -> Option<Time> {
    Time::strptime("%H:%M", text).ok().filter(|time| time.strftime("%H:%M").to_string() == text)
}

impl Plan {
    /// The usual pause of a kind. The reference values are the worst that the fault-injection tests have measured.
    #[must_use]
    pub fn usual_pause_ms(&self, kind: Kind) -> u64 {
        self.usual_pause_ms.get(&kind).copied().unwrap_or(match kind {
            Kind::DrainNode => 600,
            Kind::KillNode => 500,
            Kind::KillLeader => 7_100,
            // Half a second for the promotion, and two seconds until a load balancer has checked the nodes again.
            Kind::ChangeSite => 2_500,
        })
    }

    /// A longer pause ends a drill, and opens an incident.
    pub(crate) fn limit_ms(&self, kind: Kind) -> u64 {
        self.usual_pause_ms(kind).saturating_mul(2).min(LIMIT_MS_MAX)
    }

    pub(crate) fn notice_ms(&self) -> u64 {
        u64::from(self.notice_seconds) * 1_000
    }

    /// Returns the changed plan.
    pub(crate) fn with(&self, change: &PlanChange) -> Result<Self, Refusal> {
        let mut plan = self.clone();
        plan.slot = change.slot.clone().or(plan.slot).filter(|_| !change.removes_slot);
        plan.zone = change.zone.clone().unwrap_or(plan.zone);
        plan.rota = change.rota.clone().or(plan.rota).filter(|rota| !rota.is_empty());
        plan.notice_seconds = change.notice_seconds.unwrap_or(plan.notice_seconds);
        plan.call_participants_max = change.call_participants_max.unwrap_or(plan.call_participants_max);
        plan.usual_pause_ms.extend(&change.usual_pause_ms);
        plan.check()?;
        let terms = |plan: &Self| {
            (plan.notice_seconds, plan.call_participants_max, Kind::ALL.map(|kind| plan.usual_pause_ms(kind)))
        };
        plan.terms += u64::from(terms(&plan) != terms(self));
        Ok(plan)
    }

    fn check(&self) -> Result<(), Refusal> {
        if let Some(slot) = &self.slot {
            expect((1..=7).contains(&slot.weekday), "a weekday from 1 to 7")?;
            expect(parse_time(&slot.time).is_some(), "a time such as 03:10")?;
        }
        expect(TimeZone::get(&self.zone).is_ok(), "a time zone such as Europe/Zurich")?;
        expect((1..=NOTICE_SECONDS_MAX).contains(&self.notice_seconds), "a notice of at most 24 hours")?;
        let pauses = USUAL_PAUSE_MS_MIN..=LIMIT_MS_MAX / 2;
        expect(self.usual_pause_ms.values().all(|ms| pauses.contains(ms)), "a pause of 0.1 to 60 seconds")
    }

    fn time_zone(&self) -> TimeZone {
        TimeZone::get(&self.zone).unwrap_or(TimeZone::UTC)
    }

    /// An instant in the plan's zone.
    pub(crate) fn local(&self, at: TimestampMs) -> DateTime {
        let instant = i64::try_from(at).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
        self.time_zone().to_datetime(instant.unwrap_or(Timestamp::UNIX_EPOCH))
    }

    /// Formats an instant as clocks in the plan's zone show it.
    #[must_use]
    pub fn format(&self, at: TimestampMs) -> String {
        self.local(at).strftime("%Y-%m-%d %H:%M").to_string()
    }

    /// The first scheduled drill after an instant.
    pub(crate) fn next_after(&self, after: TimestampMs) -> Option<(Kind, TimestampMs)> {
        let (slot, start) = (self.slot.as_ref()?, self.local(after));
        let time = parse_time(&slot.time)?;
        let drill_of = |day: Date| {
            let at = self.time_zone().to_ambiguous_timestamp(day.to_datetime(time)).compatible().ok()?;
            Some((Kind::of_day(day.day()), u64::try_from(at.as_millisecond()).ok()?))
        };
        let days = std::iter::successors(Some(start.date()), |day| day.tomorrow().ok()).take(8);
        days.filter(|day| day.weekday().to_monday_one_offset() == slot.weekday)
            .filter_map(drill_of)
            .find(|(_, at)| *at > after)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 1 March 2027, 00:00 UTC.
    const MARCH_MS: TimestampMs = 1_803_859_200_000;

    fn on_sundays(time: &str) -> Plan {
        let slot = Some(Slot { weekday: 7, time: time.to_owned() });
        let change = PlanChange { slot, zone: Some("Europe/Zurich".to_owned()), ..PlanChange::default() };
        Plan::default().with(&change).unwrap()
    }

    #[test]
    fn a_month_has_each_kind_once_at_least_also_when_clocks_skip_the_time() {
        let plan = on_sundays("02:30");
        let drills = std::iter::successors(plan.next_after(MARCH_MS), |(_, at)| plan.next_after(*at));
        let drills: Vec<_> =
            drills.take(5).map(|(kind, at)| format!("{} {}", plan.format(at), kind.as_str())).collect();
        let expected = [
            "2027-03-07 02:30 kill_leader",
            "2027-03-14 02:30 drain_node",
            "2027-03-21 02:30 kill_node",
            "2027-03-28 03:30 drain_node",
            "2027-04-04 02:30 kill_leader",
        ];
        assert_eq!(drills, expected);
        assert_eq!(Plan::default().next_after(MARCH_MS), None);
    }

    #[test]
    fn only_changes_of_what_people_approved_are_new_terms() {
        let (plan, none) = (on_sundays("03:10"), PlanChange::default());
        let terms = |change| plan.with(&change).map(|plan| plan.terms).ok();
        let pause = |ms| PlanChange { usual_pause_ms: [(Kind::KillNode, ms)].into(), ..none.clone() };
        assert_eq!(terms(PlanChange { removes_slot: true, ..none.clone() }), Some(0));
        assert_eq!(terms(PlanChange { notice_seconds: Some(60), ..none.clone() }), Some(1));
        assert_eq!(terms(PlanChange { call_participants_max: Some(9), ..none.clone() }), Some(1));
        assert_eq!([500, 501, 60_001].map(|ms| terms(pause(ms))), [Some(0), Some(1), None]);
        assert_eq!(terms(PlanChange { notice_seconds: Some(0), ..none.clone() }), None);
        assert_eq!(terms(PlanChange { zone: Some("Mars".to_owned()), ..none.clone() }), None);
    }
}
