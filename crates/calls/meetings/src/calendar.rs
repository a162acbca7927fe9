//! A meeting as an event for calendars (RFC 5545, RFC 5546).

use alphorn_model::TimestampMs;
use alphorn_model::meeting::{Meeting, Recurrence};
use jiff::Timestamp;
use jiff::tz::Offset;

use crate::icalendar::{escape, fold, quote};
use crate::schedule::{Times, timestamp};
use crate::texts::Texts;

const LOCAL: &str = "%Y%m%dT%H%M%S";

/// What an event says in addition to the meeting.
pub(crate) struct Event<'a> {
    pub(crate) meeting: &'a Meeting,
    pub(crate) times: Times,
    /// The same for all versions of the event.
    pub(crate) uid: String,
    pub(crate) link: &'a str,
    pub(crate) organiser_name: &'a str,
    pub(crate) organiser_address: &'a str,
    /// The address of the recipient, who does not learn those of others. A file has none.
    pub(crate) attendee: Option<&'a str>,
    pub(crate) is_cancelled: bool,
}

fn utc(time: Timestamp) -> String {
    format!("{}Z", time.strftime(LOCAL))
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
        let Self { meeting, uid, link, organiser_address, .. } = self;
        let (zone, times) = self.times();
        let mut lines = format!(
            "BEGIN:VCALENDAR\nVERSION:2.0\nPRODID:-//Alphorn//Meetings//EN\nMETHOD:{}\n{zone}BEGIN:VEVENT\nUID:{uid}\n\
             SEQUENCE:{}\nDTSTAMP:{}\n{times}SUMMARY:{}\nORGANIZER;CN={}:mailto:{organiser_address}\n",
            self.method(),
            meeting.sequence,
            utc(timestamp(now)),
            escape(&meeting.title),
            quote(self.organiser_name),
        );
        lines.extend(self.attendee.map(|address| format!("ATTENDEE;RSVP=FALSE:mailto:{address}\n")));
        if self.is_cancelled {
            lines += "STATUS:CANCELLED\n";
        } else {
            lines.push_str(&format!(
                "STATUS:CONFIRMED\nLOCATION:{}\nURL:{link}\nDESCRIPTION:{}\n\
                 BEGIN:VALARM\nACTION:DISPLAY\nDESCRIPTION:{}\nTRIGGER:-PT5M\nEND:VALARM\n",
                escape(link),
                escape(&format!("{}\n{link}", Texts::of(meeting.language).join)),
                escape(&meeting.title),
            ));
        }
        fold(&(lines + "END:VEVENT\nEND:VCALENDAR"))
    }

    /// Returns the time zone and the times. Only a series needs its zone, in order to follow changes of the clocks.
    fn times(&self) -> (String, String) {
        let Times { first, last, start, duration, recurrence } = &self.times;
        let rule = match recurrence {
            Recurrence::Once => {
                let (start, end) = (utc(first.timestamp()), utc(self.times.end_of(first).timestamp()));
                return (String::new(), format!("DTSTART:{start}\nDTEND:{end}\n"));
            }
            Recurrence::Daily => "DAILY".to_owned(),
            Recurrence::Weekdays => "WEEKLY;BYDAY=MO,TU,WE,TH,FR".to_owned(),
            Recurrence::Weekly => format!("WEEKLY;BYDAY={:.2}", start.strftime("%^a").to_string()),
        };
        let name = first.time_zone().iana_name().unwrap_or("UTC");
        let times = format!(
            "DTSTART;TZID={name}:{}\nDTEND;TZID={name}:{}\nRRULE:FREQ={rule};UNTIL={}\n",
            start.strftime(LOCAL),
            start.saturating_add(*duration).strftime(LOCAL),
            utc(last.timestamp()),
        );
        (format!("BEGIN:VTIMEZONE\nTZID:{name}\n{}END:VTIMEZONE\n", self.observances()), times)
    }

    /// Lists the offsets from a year before the series to a year after it. Some calendars derive their rules from these.
    fn observances(&self) -> String {
        const YEAR: jiff::SignedDuration = jiff::SignedDuration::from_hours(366 * 24);
        let zone = self.times.first.time_zone();
        let (from, to) = (self.times.first.saturating_sub(YEAR), self.times.last.saturating_add(YEAR));
        let changes = zone.following(from.timestamp()).map(|change| change.timestamp());
        let changes = std::iter::once(from.timestamp()).chain(changes.take_while(|at| *at <= to.timestamp()));
        let (mut lines, mut before) = (String::new(), from.offset());
        for at in changes {
            let info = zone.to_offset_info(at);
            let kind = if info.dst().is_dst() { "DAYLIGHT" } else { "STANDARD" };
            lines.push_str(&format!(
                "BEGIN:{kind}\nDTSTART:{}\nTZOFFSETFROM:{}\nTZOFFSETTO:{}\nTZNAME:{}\nEND:{kind}\n",
                before.to_datetime(at).strftime(LOCAL),
                hours_and_minutes(before),
                hours_and_minutes(info.offset()),
                escape(info.abbreviation()),
            ));
            before = info.offset();
        }
        lines
    }
}

fn hours_and_minutes(offset: Offset) -> String {
    let minutes = offset.seconds().abs() / 60;
    format!("{}{:02}{:02}", if offset.is_negative() { '-' } else { '+' }, minutes / 60, minutes % 60)
}
