//! Values of options that several commands have.

use alphorn_config::time;
use alphorn_model::TimestampMs;

/// Parses `KEY=VALUE`.
pub fn key_and_value(text: &str) -> Result<(String, String), String> {
    let (key, value) = text.split_once('=').ok_or("expected KEY=VALUE")?;
    Ok((key.trim().to_owned(), value.to_owned()))
}

/// Parses a duration such as `90m`.
pub fn duration_ms(text: &str) -> Result<u64, String> {
    let expected = || "expected a number and a unit: s, m, h or d".to_owned();
    let unit = text.chars().last().ok_or_else(expected)?;
    let seconds = match unit {
        's' => 1,
        'm' => 60,
        'h' => 3600,
        'd' => 86_400,
        _ => return Err(expected()),
    };
    let number: u64 = text.trim_end_matches(unit).parse().map_err(|_| expected())?;
    number.checked_mul(seconds * 1000).filter(|ms| *ms > 0).ok_or_else(|| "out of range".to_owned())
}

/// Parses a time with its offset from UTC.
pub fn time(text: &str) -> Result<TimestampMs, &'static str> {
    time::parse_time(text)
        .ok_or("expected a time with its offset from UTC, such as 2027-01-14T09:30:00+01:00")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_need_a_unit() {
        assert_eq!(duration_ms("90m"), Ok(5_400_000));
        assert_eq!(duration_ms("7d"), Ok(604_800_000));
        for text in ["", "7", "d", "0h", "-1h", "1w", "99999999999999999d"] {
            assert!(duration_ms(text).is_err(), "{text}");
        }
    }
}
