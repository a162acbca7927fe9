//! Prints the dates of a calendar, for the comparison in `tests/clients/calendars`.

use std::error::Error;
use std::io::Write as _;

use alphorn_calendar::Calendar;
use jiff::tz::TimeZone;

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<_> = std::env::args().collect();
    let [_, file, zone, until] = arguments.as_slice() else {
        return Err("usage: calendar_dates FILE ZONE UNTIL".into());
    };
    let calendar = Calendar::parse(&String::from_utf8_lossy(&std::fs::read(file)?))?;
    let schedule = calendar.schedule(&TimeZone::get(zone)?, until.parse()?);

    for date in schedule.occurrences {
        let title: String = date.summary.chars().filter(char::is_ascii_alphanumeric).collect();
        writeln!(std::io::stdout(), "{} {} {title}", date.start.as_second(), date.end.as_second())?;
    }
    for event in schedule.odd_events {
        writeln!(std::io::stderr(), "{event}")?;
    }
    Ok(())
}
