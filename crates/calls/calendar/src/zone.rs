//! Describes time zones. Outlook reduces a zone to one yearly pair of changes, so that form is used wherever it is right.

use jiff::civil::{Date, DateTime};
use jiff::tz::Offset;
use jiff::{ToSpan as _, ZonedDateTime};

use crate::component::{Component, local};

/// A change of the clocks.
#[derive(Clone, Copy, PartialEq)]
struct Change {
    /// What they show before it.
    at: DateTime,
    from: Offset,
    to: Offset,
}

fn hours_and_minutes(offset: Offset) -> String {
    let minutes = offset.seconds().abs() / 60;
    format!("{}{:02}{:02}", if offset.is_negative() { '-' } else { '+' }, minutes / 60, minutes % 60)
}

impl Change {
    fn observance(self) -> Component {
        Component::new(if self.to > self.from { "DAYLIGHT" } else { "STANDARD" })
            .with("DTSTART", local(self.at))
            .with("TZOFFSETFROM", hours_and_minutes(self.from))
            .with("TZOFFSETTO", hours_and_minutes(self.to))
    }

    /// The same change on the `nth` such weekday of its month in another year.
    fn in_year(self, year: i16, nth: i8) -> Option<Self> {
        let day =
            Date::new(year, self.at.month(), 1).ok()?.nth_weekday_of_month(nth, self.at.weekday()).ok()?;
        Some(Self { at: day.to_datetime(self.at.time()), ..self })
    }
}

/// Returns the yearly rule that every second change follows.
fn yearly(changes: &[Change]) -> Option<Component> {
    let first = *changes.first()?;
    let fits = |nth: &i8| {
        (first.at.year()..)
            .zip(changes.iter().step_by(2))
            .all(|(year, change)| first.in_year(year, *nth) == Some(*change))
    };
    let nth = [-1, 1, 2, 3, 4].into_iter().find(fits)?;
    let rule = format!(
        "FREQ=YEARLY;BYDAY={nth}{:.2};BYMONTH={}",
        first.at.strftime("%^a").to_string(),
        first.at.month()
    );
    Some(first.in_year(1970, nth)?.observance().with("RRULE", rule))
}

/// Returns the `VTIMEZONE` for a series.
pub fn time_zone(first: &ZonedDateTime, last: &ZonedDateTime) -> Component {
    let (zone, start, end) =
        (first.time_zone(), first.saturating_sub(1.week()), last.saturating_add(54.weeks()));
    let (mut changes, mut from) = (Vec::new(), start.offset());
    let initial = Change { at: start.datetime(), from, to: from };
    for change in zone.following(start.timestamp()).take_while(|change| change.timestamp() <= end.timestamp())
    {
        changes.push(Change { at: from.to_datetime(change.timestamp()), from, to: change.offset() });
        from = change.offset();
    }
    let component = Component::new("VTIMEZONE").with("TZID", zone.iana_name().unwrap_or("UTC"));
    match yearly(&changes).zip(changes.get(1..).and_then(yearly)) {
        Some((one, other)) => component.with_children([one, other]),
        None => component.with_children([initial].into_iter().chain(changes).map(Change::observance)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zones_are_one_yearly_pair_if_they_follow_one() {
        for (name, rules) in [
            ("Europe/Zurich", &["-1SU;BYMONTH=3", "-1SU;BYMONTH=10"][..]),
            ("America/New_York", &["2SU;BYMONTH=3", "1SU;BYMONTH=11"]),
            ("Australia/Sydney", &["1SU;BYMONTH=4", "1SU;BYMONTH=10"]),
            ("Asia/Tokyo", &[]),
        ] {
            let first: ZonedDateTime = format!("2027-01-04T09:00[{name}]").parse().unwrap();
            let text = time_zone(&first, &first.saturating_add(2.years())).write();
            let found: Vec<_> =
                text.lines().filter_map(|line| line.strip_prefix("RRULE:FREQ=YEARLY;BYDAY=")).collect();
            assert_eq!((&found[..], text.matches("BEGIN:STANDARD").count()), (rules, 1), "{text}");
        }
    }
}
