//! A meeting as an event for calendars (RFC 5545, RFC 5546).

use alphorn_calendar::{Component, time_zone, utc};
use alphorn_model::TimestampMs;
use alphorn_model::meeting::{Meeting, Recurrence};
use jiff::civil::{Date, DateTime};

use crate::schedule::{Times, timestamp};
use crate::texts::Texts;

/// What an event says in addition to the meeting.
pub(crate) struct Event<'a> {
    pub(crate) meeting: &'a Meeting,
    pub(crate) times: Times,
    /// The same for all versions of the event.
    pub(crate) uid: String,
    pub(crate) link: &'a str,
    /// How to join by telephone.
    pub(crate) dial_in: Option<String>,
    pub(crate) organiser_name: &'a str,
    pub(crate) organiser_address: &'a str,
    /// The address of the recipient, who does not learn those of others. A file has none.
    pub(crate) attendee: Option<&'a str>,
    pub(crate) is_cancelled: bool,
    /// The day of a series, if the event is only that date.
    pub(crate) day: Option<Date>,
}

impl Event<'_> {
    pub(crate) const fn method(&self) -> &'static str {
        match (self.is_cancelled, self.attendee) {
            (true, _) => "CANCEL",
            (false, Some(_)) => "REQUEST",
            (false, None) => "PUBLISH",
        }
    }

    pub(crate) fn write(&self, now: TimestampMs) -> String {
        let Times { first, last, recurrence, exceptions, .. } = &self.times;
        // An e-mail has one event, as those of Outlook do. Moved dates follow in further ones.
        let moved = exceptions
            .iter()
            .filter(|(_, start)| start.is_some() && self.attendee.is_none())
            .map(|(day, _)| Some(*day));
        let events = [self.day].into_iter().chain(moved).map(|day| self.with_times(self.common(now), day));
        let zone = (*recurrence != Recurrence::Once).then(|| time_zone(first, last));
        Component::calendar("Meetings")
            .with("METHOD", self.method())
            .with_children(zone)
            .with_children(events)
            .write()
    }

    fn common(&self, now: TimestampMs) -> Component {
        let Self { meeting, link, .. } = self;
        let mut event = Component::new("VEVENT")
            .with("UID", &self.uid)
            .with("SEQUENCE", meeting.sequence.to_string())
            .with("DTSTAMP", utc(timestamp(now)))
            .with("SUMMARY", &meeting.title)
            .with_parameters(
                "ORGANIZER",
                &[("CN", self.organiser_name)],
                format!("mailto:{}", self.organiser_address),
            );
        if let Some(address) = self.attendee {
            event = event.with_parameters("ATTENDEE", &[("RSVP", "FALSE")], format!("mailto:{address}"));
        }
        if self.is_cancelled {
            return event.with("STATUS", "CANCELLED");
        }
        let dial_in = self.dial_in.as_ref().map(|text| format!("\n\n{text}")).unwrap_or_default();
        let alarm = Component::new("VALARM")
            .with("ACTION", "DISPLAY")
            .with("DESCRIPTION", &meeting.title)
            .with("TRIGGER", "-PT5M");
        event
            .with("STATUS", "CONFIRMED")
            .with("LOCATION", link)
            .with("URL", link)
            .with("DESCRIPTION", format!("{}\n{link}{dial_in}", Texts::of(meeting.language).join))
            .with_children([alarm])
    }

    /// Only a series needs its zone, in order to follow changes of the clocks.
    fn with_times(&self, event: Component, day: Option<Date>) -> Component {
        let Times { first, last, start, duration, recurrence, exceptions } = &self.times;
        let zone = first.time_zone();
        let at = |event: Component, start: DateTime| {
            event.with_time("DTSTART", start, zone).with_time("DTEND", start.saturating_add(*duration), zone)
        };
        if let Some(day) = day {
            let usual = self.times.usual_start(day);
            return at(event, exceptions.get(&day).copied().flatten().unwrap_or(usual)).with_time(
                "RECURRENCE-ID",
                usual,
                zone,
            );
        }
        let rule = match recurrence {
            Recurrence::Once => {
                return event
                    .with("DTSTART", utc(first.timestamp()))
                    .with("DTEND", utc(self.times.end_of(first).timestamp()));
            }
            Recurrence::Daily => "DAILY".to_owned(),
            Recurrence::Weekdays => "WEEKLY;BYDAY=MO,TU,WE,TH,FR".to_owned(),
            Recurrence::Weekly => format!("WEEKLY;BYDAY={:.2}", start.strftime("%^a").to_string()),
        };
        let event = at(event, *start).with("RRULE", format!("FREQ={rule};UNTIL={}", utc(last.timestamp())));
        let cancelled = exceptions.iter().filter(|(_, start)| start.is_none());
        cancelled.fold(event, |event, (day, _)| event.with_time("EXDATE", self.times.usual_start(*day), zone))
    }
}
