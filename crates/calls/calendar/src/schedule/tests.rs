//! Revisions, exceptions and rules, as calendar programs write them.

use jiff::{Timestamp, tz::TimeZone};

use crate::{Calendar, Flaw};

/// Anna's shift on Monday, 4 January.
const ANNA: &str = "UID:1 SUMMARY:Anna DTSTART:20270104T080000 DURATION:PT8H";
const THREE_DAYS: &str = "RRULE:FREQ=DAILY;COUNT=3";

/// Ben takes over on Tuesday, an hour later.
const BEN: &str = "UID:1 SUMMARY:Ben RECURRENCE-ID:20270105T080000 DTSTART:20270105T090000 DURATION:PT8H";

struct Outcome {
    /// Such as `Anna 4.08-4.16`: days and hours in Zurich.
    dates: String,
    cancelled: String,
    odd: Vec<(String, Flaw)>,
}

/// In `events`, a blank separates properties and a bar separates events.
fn read_with(header: &str, events: &str) -> Outcome {
    let events = events.replace('|', "END:VEVENT BEGIN:VEVENT");
    let file = format!("BEGIN:VCALENDAR {header} BEGIN:VEVENT {events} END:VEVENT END:VCALENDAR");
    let calendar = Calendar::parse(&file.replace(' ', "\r\n")).unwrap();
    let zone = TimeZone::get("Europe/Zurich").unwrap();
    let schedule = calendar.schedule(&zone, "2028-01-01T00:00Z".parse().unwrap());

    let show = |at: Timestamp| {
        let time = zone.to_datetime(at);
        format!("{}.{:02}", time.day(), time.hour())
    };
    let dates = schedule
        .occurrences
        .iter()
        .map(|date| format!("{} {}-{}", date.summary, show(date.start), show(date.end)));
    Outcome {
        dates: dates.collect::<Vec<_>>().join(", "),
        cancelled: schedule.cancelled.iter().copied().map(show).collect::<Vec<_>>().join(", "),
        odd: schedule.odd_events.iter().map(|event| (event.summary.to_owned(), event.flaw)).collect(),
    }
}

fn read(events: &str) -> Outcome {
    read_with("", events)
}

#[track_caller]
fn assert_dates(events: &str, expected: &str) {
    let outcome = read(events);
    assert_eq!((outcome.dates.as_str(), outcome.odd), (expected, Vec::new()), "{events}");
}

#[test]
fn only_the_newest_revision_counts_in_any_order() {
    let (older, newer) = (format!("{ANNA} {THREE_DAYS}"), format!("{ANNA} SEQUENCE:2"));
    assert_dates(&format!("{older} | {newer}"), "Anna 4.08-4.16");
    assert_dates(&format!("{newer} | {older}"), "Anna 4.08-4.16");
    assert_dates(&format!("{older} | {newer} STATUS:CANCELLED"), "");
    assert_dates(&format!("{BEN} SEQUENCE:2 | {}", BEN.replace("Ben", "Cleo")), "Ben 5.09-5.17");
}

#[test]
fn different_events_with_one_uid_and_sequence_all_count_once() {
    assert_dates(
        &format!("{ANNA} | {ANNA} | {}", ANNA.replace("0104", "0106")),
        "Anna 4.08-4.16, Anna 6.08-6.16",
    );
}

#[test]
fn a_rule_that_was_copied_into_an_exception_does_not_repeat_it() {
    assert_dates(
        &format!("{ANNA} {THREE_DAYS} | {BEN} {THREE_DAYS}"),
        "Anna 4.08-4.16, Ben 5.09-5.17, Anna 6.08-6.16",
    );
    assert_dates(&format!("{ANNA} SEQUENCE:1 | {BEN} {THREE_DAYS}"), "Anna 4.08-4.16");
}

#[test]
fn an_excluded_date_takes_its_exception_with_it() {
    assert_dates(
        &format!("{ANNA} {THREE_DAYS} EXDATE:20270105T070000Z | {BEN}"),
        "Anna 4.08-4.16, Anna 6.08-6.16",
    );
}

#[test]
fn days_and_times_can_be_excluded_together() {
    assert_dates(
        &format!("{ANNA} {THREE_DAYS} EXDATE;VALUE=DATE:20270105 EXDATE:20270106T080000"),
        "Anna 4.08-4.16",
    );
}

#[test]
fn a_whole_day_is_moved_whatever_zone_names_it() {
    for id in
        [";VALUE=DATE:20270105", ";TZID=Asia/Tokyo:20270105T000000", ":20270105T000000Z", ":20270104T230000Z"]
    {
        let series = "UID:1 SUMMARY:Anna DTSTART;VALUE=DATE:20270104 RRULE:FREQ=DAILY;COUNT=2";
        let moved = format!("UID:1 SUMMARY:Anna DTSTART;VALUE=DATE:20270108 RECURRENCE-ID{id}");
        assert_dates(&format!("{series} | {moved}"), "Anna 4.00-5.00, Anna 8.00-9.00");
    }
}

#[test]
fn every_way_to_add_a_date_adds_it_once() {
    for wednesday in [
        "RRULE:FREQ=DAILY;COUNT=1 RRULE:FREQ=DAILY;INTERVAL=2;COUNT=2",
        "RRULE:FREQ=DAILY;INTERVAL=2;UNTIL=20270106;COUNT=-1",
        "RRULE:COU \tNT=-1;FREQ=DAILY;INTERVAL=2;UNTIL=20270106",
        "RRULE:FREQ=DAILY;INTERVAL=2;COUNT=2;UNTIL=99991231T235959Z",
        "rrule:freq=daily;x-note=1;interval=2;count=2;",
        "RRULE:FREQ=WEEKLY;BYDAY=WE;UNTIL=20270110",
        "RRULE:FREQ=DAILY;COUNT=3 EXRULE:FREQ=WEEKLY;BYDAY=TU",
        "RDATE:20270104T080000,20270106T080000",
        "RDATE;VALUE=DATE:20270106",
    ] {
        assert_dates(&format!("{ANNA} {wednesday}"), "Anna 4.08-4.16, Anna 6.08-6.16");
    }
}

#[test]
fn a_period_has_its_own_length() {
    let periods = "RDATE;VALUE=PERIOD:20270105T090000Z/PT2H,20270106T090000Z/20270106T120000Z";
    assert_dates(&format!("{ANNA} {periods}"), "Anna 4.08-4.16, Anna 5.10-5.12, Anna 6.10-6.13");
}

#[test]
fn an_exception_can_change_or_cancel_all_later_dates() {
    let events = format!("{ANNA} {THREE_DAYS} | {}", BEN.replace("-ID", "-ID;RANGE=THISANDFUTURE"));
    assert_dates(&events, "Anna 4.08-4.16, Ben 5.09-5.17, Ben 6.09-6.17");
    assert_dates(&format!("{events} STATUS:CANCELLED"), "Anna 4.08-4.16");
}

#[test]
fn a_series_in_utc_follows_the_clocks_only_if_the_calendar_declares_a_zone() {
    let series = "SUMMARY:Anna DTSTART:20270327T070000Z DURATION:PT8H RRULE:FREQ=DAILY;COUNT=2";
    assert_dates(series, "Anna 27.08-27.16, Anna 28.09-28.17");
    assert_eq!(read_with("X-WR-TIMEZONE:Europe/Zurich", series).dates, "Anna 27.08-27.16, Anna 28.08-28.16");
}

#[test]
fn an_odd_event_is_named_and_the_others_are_read() {
    for (properties, flaw) in [
        ("", Flaw::NoStart),
        ("DTSTART:20270230T080000", Flaw::InvalidDate),
        ("DTSTART:20270104T220000 DTEND:20270104T060000", Flaw::EndBeforeStart),
        ("DTSTART;TZID=Nowhere:20270104T080000", Flaw::UnknownZone),
        ("DTSTART:20270104T080000 RRULE:FREQ=SOMETIMES", Flaw::InvalidRule),
        ("DTSTART:20270104T080000 RRULE:FREQ=DAILY;UNTL=20270106", Flaw::InvalidRule),
        ("DTSTART:20270104T080000 RRULE:RSCALE=HEBREW;FREQ=YEARLY", Flaw::InvalidRule),
        ("DTSTART:20270104T080000 RRULE:FREQ=SECONDLY", Flaw::TooFrequent),
        ("DTSTART:19700104T080000 RRULE:FREQ=HOURLY", Flaw::TooManyDates),
        ("UID:1 RECURRENCE-ID:20270104T080000 DTSTART:soon", Flaw::InvalidDate),
    ] {
        let outcome = read(&format!("SUMMARY:Odd {properties} | {ANNA} RRULE:FREQ=DAILY;COUNT=1"));
        assert_eq!(outcome.odd, [("Odd".to_owned(), flaw)], "{properties}");
        assert_eq!(
            (outcome.dates.as_str(), outcome.cancelled.as_str()),
            ("Anna 4.08-4.16", ""),
            "{properties}"
        );
    }
}

#[test]
fn each_date_that_is_taken_back_is_listed() {
    for (change, starts) in [
        ("", ""),
        ("STATUS:CANCELLED", "4.08, 5.08, 6.08"),
        ("EXDATE:20270106T080000,20270104T080000", "4.08, 6.08"),
        ("| UID:1 RECURRENCE-ID:20270106T080000 STATUS:CANCELLED", "6.08"),
        (&format!("| {BEN}"), "5.08"),
        (&format!("| {ANNA} SEQUENCE:1"), "4.08, 5.08, 6.08"),
        (&format!("| {ANNA} SEQUENCE:1 RRULE:FREQ=SOMETIMES"), ""),
    ] {
        assert_eq!(read(&format!("{ANNA} {THREE_DAYS} {change}")).cancelled, starts, "{change}");
    }
}
