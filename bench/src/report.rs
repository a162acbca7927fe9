//! The results of a run, as a table or as JSON.

use std::fmt;

use serde::Serialize;
use serde_json::{Value, json};

/// The target value of a measurement.
#[derive(Clone, Copy, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Goal {
    /// At most this value.
    AtMost(f64),
    /// At least this value.
    AtLeast(f64),
}

impl Goal {
    fn is_met(self, value: f64) -> bool {
        match self {
            Self::AtMost(bound) => value <= bound,
            Self::AtLeast(bound) => value >= bound,
        }
    }
}

impl fmt::Display for Goal {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::AtMost(bound) => write!(formatter, "<= {bound}"),
            Self::AtLeast(bound) => write!(formatter, ">= {bound}"),
        }
    }
}

/// A measured value.
#[derive(Clone, Debug, Serialize)]
struct Measurement {
    name: String,
    value: f64,
    unit: &'static str,
    goal: Option<Goal>,
    met: Option<bool>,
}

/// All results of a run and its settings.
#[derive(Clone, Debug)]
pub(crate) struct Report {
    title: String,
    settings: Vec<(&'static str, Value)>,
    measurements: Vec<Measurement>,
}

impl Report {
    /// Creates an empty report.
    pub(crate) fn new(title: &str) -> Self {
        let cores = std::thread::available_parallelism().map_or(0, usize::from);
        Self { title: title.to_owned(), settings: vec![("cores", cores.into())], measurements: Vec::new() }
    }

    /// Adds a setting of the run.
    pub(crate) fn add_setting(&mut self, name: &'static str, value: impl Into<Value>) {
        self.settings.push((name, value.into()));
    }

    /// Adds a value without a target.
    pub(crate) fn add_measurement(&mut self, name: impl Into<String>, value: f64, unit: &'static str) {
        self.measurements.push(Measurement { name: name.into(), value, unit, goal: None, met: None });
    }

    /// Adds a value with a target.
    pub(crate) fn add_measurement_with_goal(
        &mut self,
        name: impl Into<String>,
        value: f64,
        unit: &'static str,
        goal: Goal,
    ) {
        let met = Some(goal.is_met(value));
        self.measurements.push(Measurement { name: name.into(), value, unit, goal: Some(goal), met });
    }

    /// Returns the report as one line of JSON.
    pub(crate) fn to_json(&self) -> String {
        let settings: serde_json::Map<String, Value> =
            self.settings.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect();
        json!({"title": self.title, "settings": settings, "measurements": self.measurements}).to_string()
    }
}

impl fmt::Display for Report {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(formatter, "{}", self.title)?;
        for (name, value) in &self.settings {
            writeln!(formatter, "  {name}: {value}")?;
        }
        let width =
            self.measurements.iter().map(|measurement| measurement.name.chars().count()).max().unwrap_or(0);
        for measurement in &self.measurements {
            let Measurement { name, value, unit, .. } = measurement;
            let decimals = if value.fract() == 0.0 { 0 } else { 3 };
            write!(formatter, "  {name:width$}  {value:>12.decimals$} {unit:9}")?;
            match (measurement.goal, measurement.met) {
                (Some(goal), Some(true)) => writeln!(formatter, "  target {goal}: met")?,
                (Some(goal), _) => writeln!(formatter, "  target {goal}: MISSED")?,
                (None, _) => writeln!(formatter)?,
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::{Goal, Report};
    use serde_json::Value;

    #[test]
    fn reports_mark_missed_targets() {
        let mut report = Report::new("x");
        report.add_measurement_with_goal("cpu", 0.5, "ms", Goal::AtMost(0.4));
        report.add_measurement_with_goal("rate", 2500.0, "/s", Goal::AtLeast(2000.0));
        let text = report.to_string();
        assert!(text.contains("<= 0.4: MISSED"), "{text}");
        assert!(text.contains(">= 2000: met"), "{text}");
        let json: Value = serde_json::from_str(&report.to_json()).unwrap();
        assert_eq!(json["measurements"][0]["met"], false);
        assert_eq!(json["measurements"][0]["goal"]["at_most"], 0.4);
    }
}
