//! The twelve figures of the page *Operation*, for all nodes together. The thresholds are those of
//! `packaging/monitoring/alerts.yml`, where that has a rule for the same value.

use alphorn_model::TimestampMs;
use schemars::JsonSchema;
use serde::Serialize;

use crate::history::{HOURS, Histories, Hour, WINDOW_MS};
use crate::reading::{Counts, Levels, Space};
use crate::{DAY_MS, HOUR_MS};

const WRITES_OBJECTIVE: f64 = 0.9995;
const DELIVERIES_OBJECTIVE: f64 = 0.99;
const READABLE_OBJECTIVE: f64 = 0.9999;
const DAY_S: u64 = DAY_MS / 1000;

/// What a figure measures.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum FigureId {
    /// The share of writes that were acknowledged within a second, in 30 days. The reference is the objective.
    Writes,
    /// The share of changes in rooms that reached each node within two seconds, in 30 days, and the objective.
    Deliveries,
    /// The share of 30 days in which a node served reads, and the objective.
    Readable,
    /// The nodes that work, and all nodes.
    Nodes,
    /// The current replicas of the log, and all replicas.
    Replicas,
    /// The age in seconds of the newest data in a backup.
    Backup,
    /// The writes in 24 hours.
    Messages,
    /// The requests that failed because of the server in 24 hours, and all requests.
    Errors,
    /// The seconds until the first certificate expires.
    Certificate,
    /// The free bytes and the size of the fullest storage.
    Disk,
    /// The share of its processors that the busiest node used in this hour.
    Processor,
    /// The used and the available bytes of memory of the node that uses most.
    Memory,
}

/// The judgement of a figure.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Grade {
    /// Nothing was measured.
    Unknown,
    /// No action is necessary.
    Good,
    /// Somebody should act soon.
    Warning,
    /// People are affected now.
    Problem,
}

/// A figure with its history.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Figure {
    /// What it measures.
    id: FigureId,
    /// The value; null if nothing was measured.
    value: Option<f64>,
    /// The objective or the whole to which the value refers, if there is one.
    reference: Option<f64>,
    /// The judgement.
    grade: Grade,
    /// The value in each of the last 24 hours, the current one last; null where nothing was measured.
    hours: Vec<Option<f64>>,
}

/// Returns all figures, in the order of [`FigureId`].
pub(crate) fn figures(histories: &Histories, now_ms: TimestampMs) -> Vec<Figure> {
    let view = View { histories, now_ms };
    vec![
        view.objective(FigureId::Writes, WRITES_OBJECTIVE, |all| share(all.writes_on_time, all.writes)),
        view.objective(FigureId::Deliveries, DELIVERIES_OBJECTIVE, |all| {
            share(all.deliveries_on_time, all.deliveries)
        }),
        view.readable(),
        view.members(FigureId::Nodes, |levels| (levels.nodes_up, levels.nodes)),
        view.members(FigureId::Replicas, |levels| (levels.replicas_current, levels.replicas)),
        view.backup(),
        view.messages(),
        view.errors(),
        view.certificate(),
        view.disk(),
        view.processor(),
        view.memory(),
    ]
}

fn share(part: u64, whole: u64) -> Option<f64> {
    (whole > 0).then(|| (part as f64 / whole as f64).min(1.0))
}

fn number(value: Option<u64>) -> Option<f64> {
    value.map(|value| value as f64)
}

fn sum(counts: impl Iterator<Item = Counts>) -> Option<Counts> {
    counts.reduce(|sum, counts| sum.combine(counts, u64::saturating_add))
}

fn hour_sum(hours: &[&Hour]) -> Option<Counts> {
    sum(hours.iter().map(|hour| hour.counts))
}

/// `Unknown` without a value, and otherwise the first grade that applies.
fn grade<T>(value: Option<T>, is_problem: impl Fn(&T) -> bool, is_warning: impl Fn(&T) -> bool) -> Grade {
    match value {
        None => Grade::Unknown,
        Some(value) if is_problem(&value) => Grade::Problem,
        Some(value) if is_warning(&value) => Grade::Warning,
        Some(_) => Grade::Good,
    }
}

fn fullest<'a>(levels: impl Iterator<Item = &'a Levels>) -> Option<Space> {
    let spaces = levels.flat_map(|levels| levels.storages.values().copied());
    spaces.min_by_key(|space| {
        space.free.saturating_sub(space.reserve).saturating_mul(10_000) / space.size.max(1)
    })
}

struct View<'a> {
    histories: &'a Histories,
    now_ms: TimestampMs,
}

impl View<'_> {
    /// The levels of the nodes that still report.
    fn levels(&self) -> impl Iterator<Item = &Levels> {
        self.histories.all().filter(|history| history.is_current(self.now_ms)).map(|history| &history.levels)
    }

    fn hour_starts(&self) -> impl Iterator<Item = TimestampMs> {
        let current = self.now_ms - self.now_ms % HOUR_MS;
        (0..HOURS as u64).rev().map(move |back| current.saturating_sub(back * HOUR_MS))
    }

    /// Computes a value for each hour, from that hour on all nodes.
    fn hourly<T>(&self, value: impl Fn(&[&Hour]) -> Option<T>) -> Vec<Option<T>> {
        let nodes =
            |start| self.histories.all().filter_map(|history| history.hours.get(&start)).collect::<Vec<_>>();
        self.hour_starts().map(|start| value(&nodes(start))).collect()
    }

    fn last_day(&self) -> Option<Counts> {
        sum(self.hourly(hour_sum).into_iter().flatten())
    }

    fn objective(&self, id: FigureId, objective: f64, share: fn(Counts) -> Option<f64>) -> Figure {
        let window = self.now_ms.saturating_sub(WINDOW_MS)..=self.now_ms;
        let days = self.histories.all().flat_map(|history| history.days.range(window.clone()));
        let value = sum(days.map(|(_, day)| day.counts)).and_then(share);
        let hours = self.hourly(|hours| hour_sum(hours).and_then(share));
        let grade = grade(value, |_| false, |value| *value < objective);
        Figure { id, value, reference: Some(objective), grade, hours }
    }

    fn readable(&self) -> Figure {
        let value = self.histories.readable_share((self.now_ms.saturating_sub(WINDOW_MS), self.now_ms));
        Figure {
            id: FigureId::Readable,
            value,
            reference: Some(READABLE_OBJECTIVE),
            grade: grade(value, |_| false, |value| *value < READABLE_OBJECTIVE),
            hours: self
                .hour_starts()
                .map(|start| self.histories.readable_share((start, start + HOUR_MS)))
                .collect(),
        }
    }

    /// Nodes or replicas, as this node sees them.
    fn members(&self, id: FigureId, count: fn(&Levels) -> (Option<u64>, Option<u64>)) -> Figure {
        let (working, all) = count(&self.histories.own.levels);
        Figure {
            id,
            value: number(working),
            reference: number(all),
            grade: grade(working.zip(all), |(working, _)| *working == 0, |(working, all)| working < all),
            hours: self.hourly(|hours| number(hours.iter().filter_map(|hour| count(&hour.levels).0).min())),
        }
    }

    fn backup(&self) -> Figure {
        let ages =
            self.levels().filter_map(|levels| Some((levels.backup_age_s?, levels.is_backup_continuous)));
        let newest = ages.min();
        let is_recent =
            newest.is_some_and(|(age_s, is_continuous)| age_s <= if is_continuous { 300 } else { 2 * DAY_S });
        Figure {
            id: FigureId::Backup,
            value: number(newest.map(|(age_s, _)| age_s)),
            reference: None,
            grade: if is_recent { Grade::Good } else { Grade::Warning },
            hours: self
                .hourly(|hours| number(hours.iter().filter_map(|hour| hour.levels.backup_age_s).min())),
        }
    }

    fn messages(&self) -> Figure {
        let value = number(self.last_day().map(|all| all.writes));
        let hours = self.hourly(|hours| number(hour_sum(hours).map(|all| all.writes)));
        Figure {
            id: FigureId::Messages,
            value,
            reference: None,
            grade: grade(value, |_| false, |_| false),
            hours,
        }
    }

    fn errors(&self) -> Figure {
        let all = self.last_day();
        Figure {
            id: FigureId::Errors,
            value: number(all.map(|all| all.requests_failed)),
            reference: number(all.map(|all| all.requests)),
            grade: grade(all, |_| false, |all| all.requests_failed > all.requests / 100),
            hours: self.hourly(|hours| number(hour_sum(hours).map(|all| all.requests_failed))),
        }
    }

    fn certificate(&self) -> Figure {
        let first = self
            .levels()
            .filter_map(|levels| levels.certificate_left_s.zip(levels.certificate_lifetime_s))
            .min();
        Figure {
            id: FigureId::Certificate,
            value: number(first.map(|(left, _)| left)),
            reference: None,
            grade: grade(
                first,
                |(left, _)| *left == 0,
                |(left, lifetime)| *left < (14 * DAY_S).min(lifetime / 4),
            ),
            hours: self
                .hourly(|hours| number(hours.iter().filter_map(|hour| hour.levels.certificate_left_s).min())),
        }
    }

    fn disk(&self) -> Figure {
        let space = fullest(self.levels());
        Figure {
            id: FigureId::Disk,
            value: number(space.map(|space| space.free)),
            reference: number(space.map(|space| space.size)),
            grade: grade(
                space,
                |space| space.free <= space.reserve,
                |space| space.free < space.size / 100 * 15,
            ),
            hours: self.hourly(|hours| {
                number(fullest(hours.iter().map(|hour| &hour.levels)).map(|space| space.free))
            }),
        }
    }

    fn processor(&self) -> Figure {
        let hours = self.hourly(|hours| {
            // The kernel counts in steps of ten milliseconds, so a short time says little.
            let measured =
                hours.iter().map(|hour| hour.counts).filter(|counts| counts.processor_ms_max >= 5_000);
            measured.filter_map(|counts| share(counts.processor_ms, counts.processor_ms_max)).reduce(f64::max)
        });
        let value = hours.iter().rev().take(2).find_map(|value| *value);
        let grade = grade(value, |_| false, |value| *value > 0.8);
        Figure { id: FigureId::Processor, value, reference: None, grade, hours }
    }

    fn memory(&self) -> Figure {
        let most = self.levels().filter_map(|levels| levels.memory_bytes.zip(levels.memory_bytes_max)).max();
        Figure {
            id: FigureId::Memory,
            value: number(most.map(|(used, _)| used)),
            reference: number(most.map(|(_, available)| available)),
            grade: grade(most, |_| false, |(used, available)| *used > available / 10 * 8),
            hours: self
                .hourly(|hours| number(hours.iter().filter_map(|hour| hour.levels.memory_bytes).max())),
        }
    }
}
