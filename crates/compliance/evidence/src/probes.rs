//! The probes of a watcher, and how they are summed. `packaging/evidence/availability.py` implements the same rules a
//! second time.

mod recorder;

use std::collections::BTreeMap;

use alphorn_model::{TimestampMs, evidence::ProbeSum};

use crate::quarter::HOUR_MS;

pub use recorder::{Recorder, RecorderSettings};

/// What a probe has found.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProbeResult {
    /// A node worked.
    Up,
    /// No node worked, or the watcher reached none.
    Down,
    /// The server refused the watcher, which proves neither.
    Refused,
}

impl ProbeResult {
    const fn as_str(self) -> &'static str {
        match self {
            Self::Up => "up",
            Self::Down => "down",
            Self::Refused => "refused",
        }
    }
}

/// One check of all nodes.
#[derive(Debug, Clone, Copy)]
pub struct Probe {
    /// When it began.
    pub time: TimestampMs,
    /// The result counts until the next probe, if that begins within this time. Otherwise, the time between them is unknown.
    pub valid_ms: u64,
    /// The result.
    pub result: ProbeResult,
}

impl Probe {
    fn line(&self) -> String {
        format!("{} {} {}\n", self.time, self.valid_ms, self.result.as_str())
    }

    /// Returns `None` for a line that a crash has damaged.
    fn parse(line: &str) -> Option<Self> {
        let mut fields = line.splitn(3, ' ');
        let (time, valid_ms, word) =
            (fields.next()?.parse().ok()?, fields.next()?.parse().ok()?, fields.next()?);
        let results = [ProbeResult::Up, ProbeResult::Down, ProbeResult::Refused];
        Some(Self { time, valid_ms, result: results.into_iter().find(|result| result.as_str() == word)? })
    }
}

/// Sums probes by the hour. They must be sorted by time.
fn sum(probes: &[Probe]) -> Vec<ProbeSum> {
    let mut hours: BTreeMap<TimestampMs, ProbeSum> = BTreeMap::new();
    let mut previous: Option<&Probe> = None;
    for probe in probes {
        let linked =
            previous.replace(probe).filter(|previous| probe.time - previous.time <= previous.valid_ms);
        let was_down = linked.is_some_and(|previous| previous.result == ProbeResult::Down);
        let own = hours.entry(probe.time - probe.time % HOUR_MS).or_default();
        own.probes += 1;
        own.outages += u64::from(probe.result == ProbeResult::Down && !was_down);
        let Some(&Probe { mut time, result, .. }) = linked else { continue };
        while time < probe.time {
            let hour = time - time % HOUR_MS;
            let (sum, end) = (hours.entry(hour).or_default(), probe.time.min(hour + HOUR_MS));
            match result {
                ProbeResult::Up => sum.available_ms += end - time,
                ProbeResult::Down => sum.unavailable_ms += end - time,
                ProbeResult::Refused => {}
            }
            time = end;
        }
    }
    let last = previous.map_or(0, |probe| probe.time);
    let complete =
        |(hour_ms, sum): (u64, ProbeSum)| ProbeSum { hour_ms, until_ms: last.min(hour_ms + HOUR_MS), ..sum };
    hours.into_iter().map(complete).collect()
}
