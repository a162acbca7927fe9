//! Understands monitoring systems and devices, whether they send their own fields, a chat message or an e-mail.

mod devices;
mod fields;
mod groups;
mod headlines;
mod message;
mod report;
#[cfg(test)]
mod tests;

use alphorn_model::integration::SourceFormat;

pub use self::headlines::prtg_state;
use self::message::Message;
pub use self::report::{REPORTS_MAX, Report, State};
use crate::body::Body;

/// Returns what a notification says, or `None` if it is not recognised. Wordings that anybody could use count only for the
/// system that a source names.
#[must_use]
pub fn read(format: SourceFormat, body: &Body) -> Option<Vec<Report>> {
    if let Some(reports) =
        groups::from_json(&body.json).or_else(|| Some(vec![fields::read(format, &body.json)?]))
    {
        return Some(reports);
    }
    let message = Message::of(body)?;
    // Zabbix, too, begins some headlines with "[RESOLVED]".
    let is_zabbix = format == SourceFormat::Zabbix || message.field("Original problem ID").is_some();
    groups::from_text(&message)
        .filter(|_| !is_zabbix)
        .or_else(|| Some(vec![headlines::read(format, &message)?]))
}

/// Returns what the text of any device says, or `None` if there is no text.
#[must_use]
pub fn read_text(body: &Body) -> Option<Report> {
    Some(devices::read(&Message::of(body)?, &body.sender))
}
