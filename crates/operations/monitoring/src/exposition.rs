//! Reads this program's own metrics in the text format of Prometheus.

/// One line of the format.
#[derive(Debug, PartialEq)]
pub(crate) struct Series<'a> {
    pub(crate) name: &'a str,
    pub(crate) labels: Vec<(&'a str, &'a str)>,
    pub(crate) value: f64,
}

impl Series<'_> {
    pub(crate) fn label(&self, name: &str) -> Option<&str> {
        self.labels.iter().find(|(label, _)| *label == name).map(|(_, value)| *value)
    }
}

/// Returns all series. Comments and other lines are skipped.
pub(crate) fn parse(text: &str) -> Vec<Series<'_>> {
    text.lines().filter(|line| !line.starts_with('#')).filter_map(parse_line).collect()
}

fn parse_line(line: &str) -> Option<Series<'_>> {
    let (head, value) = line.rsplit_once(' ')?;
    let value = value.parse().ok()?;
    let Some((name, labels)) = head.split_once('{') else {
        return Some(Series { name: head, labels: Vec::new(), value });
    };
    let labels = labels.strip_suffix("\"}")?.split("\",").map(|label| label.split_once("=\""));
    Some(Series { name, labels: labels.collect::<Option<_>>()?, value })
}
