//! Writes calendars.

use calcard::common::IanaParse as _;
use calcard::icalendar::{
    ICalendar, ICalendarComponent, ICalendarComponentType, ICalendarEntry, ICalendarParameter,
    ICalendarParameterName, ICalendarProperty,
};
use jiff::{Timestamp, civil::DateTime, tz::TimeZone};

/// A calendar, or a part of one such as `VEVENT`.
#[must_use]
pub struct Component {
    own: ICalendarComponent,
    children: Vec<Self>,
}

pub(crate) fn local(time: DateTime) -> String {
    time.strftime("%Y%m%dT%H%M%S").to_string()
}

/// Formats an instant.
#[must_use]
pub fn utc(time: Timestamp) -> String {
    local(TimeZone::UTC.to_datetime(time)) + "Z"
}

impl Component {
    /// An empty component.
    pub fn new(kind: &str) -> Self {
        Self {
            own: ICalendarComponent::new(ICalendarComponentType::Other(kind.to_owned())),
            children: Vec::new(),
        }
    }

    /// An empty calendar from a part of the program.
    pub fn calendar(product: &str) -> Self {
        Self::new("VCALENDAR").with("VERSION", "2.0").with("PRODID", format!("-//Alphorn//{product}//EN"))
    }

    /// Adds a property.
    pub fn with(self, name: &str, value: impl AsRef<str>) -> Self {
        self.with_parameters(name, &[], value)
    }

    /// Adds a property with parameters.
    pub fn with_parameters(
        mut self,
        name: &str,
        parameters: &[(&str, &str)],
        value: impl AsRef<str>,
    ) -> Self {
        let name = ICalendarProperty::parse(name.as_bytes())
            .unwrap_or_else(|| ICalendarProperty::Other(name.to_owned()));
        // Calendars do not agree on a way to escape quotes in a parameter.
        let parameters = parameters.iter().map(|(name, value)| {
            ICalendarParameter::new(
                ICalendarParameterName::Other((*name).to_owned()),
                value.replace('"', "'"),
            )
        });
        let value = value.as_ref().replace(|letter: char| letter.is_control() && letter != '\n', "");
        self.own.entries.push(ICalendarEntry::new(name).with_params(parameters.collect()).with_value(value));
        self
    }

    /// Adds a property with a local time.
    pub fn with_time(self, name: &str, time: DateTime, zone: &TimeZone) -> Self {
        self.with_parameters(name, &[("TZID", zone.iana_name().unwrap_or("UTC"))], local(time))
    }

    /// Adds parts.
    pub fn with_children(mut self, children: impl IntoIterator<Item = Self>) -> Self {
        self.children.extend(children);
        self
    }

    fn flatten(self, all: &mut Vec<ICalendarComponent>) -> u32 {
        let id = all.len();
        all.push(self.own);
        all[id].component_ids = self.children.into_iter().map(|child| child.flatten(all)).collect();
        id as u32
    }

    /// Returns the text of the file.
    #[must_use]
    pub fn write(self) -> String {
        let mut components = Vec::new();
        self.flatten(&mut components);
        ICalendar { components }.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_stays_one_value_in_short_lines() {
        let text = Component::new("VEVENT")
            .with("SUMMARY", "a;b,c\\d\r\nEND:VEVENT")
            .with("LOCATION", "ü".repeat(100))
            .write();
        assert!(text.contains(r"SUMMARY:a\;b\,c\\d\nEND:VEVENT"), "{text}");
        assert!(text.split("\r\n").all(|line| line.len() <= 75));
        assert!(text.replace("\r\n ", "").contains(&"ü".repeat(100)));
    }
}
