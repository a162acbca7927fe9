//! Reading CAP messages (section 3 of the standard), and the Atom and RSS feeds that list them.

use alphorn_alerts::plan::{TEXT_CHARS_MAX, TITLE_CHARS_MAX};
use alphorn_model::form::{check_line, check_range};
use alphorn_model::{ErrorCode, Refusal, TimestampMs, cap::CapSeverity};

use super::{
    MESSAGE_BYTES_MAX,
    xml::{self, Element},
};
use crate::sources::shorten;

const REFERENCES_MAX: usize = 200;
const INFOS_MAX: usize = 1_000;
const FEED_ENTRIES_MAX: usize = 2_000;

/// What identifies a message.
#[derive(Debug, Clone)]
pub(super) struct Reference {
    pub(super) sender: String,
    pub(super) identifier: String,
    pub(super) sent_at: TimestampMs,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Alert,
    Update,
    Cancel,
    /// Drafts, and messages between systems.
    Other,
}

/// A valid CAP message.
#[derive(Debug)]
pub struct Message {
    pub(super) own: Reference,
    pub(super) kind: Kind,
    pub(super) drill: bool,
    pub(super) references: Vec<Reference>,
    /// Whether another message of the same feed updates or cancels it.
    pub(super) is_replaced: bool,
    /// Its content, for each language and group of areas.
    pub infos: Vec<Info>,
}

/// An `info` element.
#[derive(Debug)]
pub struct Info {
    /// The headline, or else the event.
    pub title: String,
    /// Instruction and description.
    pub text: String,
    pub(super) language: String,
    pub(super) severity: CapSeverity,
    pub(super) expires_at: Option<TimestampMs>,
    pub(super) area: String,
    /// Separated by white space. A list would need many times the size of the message.
    pub(super) geocodes: String,
}

/// An entry of a feed.
#[derive(Debug)]
pub enum FeedEntry {
    /// The feed contains the message.
    Embedded(Result<Message, Refusal>),
    /// The feed links to the message.
    Link {
        /// The link, which can be relative.
        url: String,
        /// When the entry was last changed, as the feed says it.
        version: String,
    },
}

fn invalid(name: &str, expected: &str) -> Refusal {
    Refusal::invalid_param(format!("expected {expected} in `{name}`"))
}

fn required<'a>(element: &'a Element, name: &'static str) -> Result<&'a str, Refusal> {
    element.value(name).ok_or_else(|| invalid(name, "a value"))
}

fn time(name: &str, text: &str) -> Result<TimestampMs, Refusal> {
    let instant = text.parse::<jiff::Timestamp>().ok().and_then(|at| u64::try_from(at.as_millisecond()).ok());
    instant.ok_or_else(|| invalid(name, "a time with an offset"))
}

/// Authorities wrap and indent their texts.
fn line(text: &str) -> String {
    text.split(|c: char| c.is_whitespace() || c.is_control())
        .filter(|word| !word.is_empty())
        .collect::<Vec<_>>()
        .join(" ")
}

fn reference(name: &str, sender: &str, identifier: &str, sent: &str) -> Result<Reference, Refusal> {
    check_line("a sender", sender, 1..=255)?;
    check_line("an identifier", identifier, 1..=255)?;
    Ok(Reference { sender: sender.to_owned(), identifier: identifier.to_owned(), sent_at: time(name, sent)? })
}

/// Only what is used has to be valid: a warning must not be lost to a polygon that is not closed.
fn info(info: &Element) -> Result<Info, Refusal> {
    let in_areas = |name| info.all("area").flat_map(move |area| area.all(name));
    let time_of = |name| info.value(name).map(|text| time(name, text)).transpose();
    let severity =
        serde_json::from_value(info.value("severity").unwrap_or_default().to_ascii_lowercase().into());
    let parts: Vec<_> =
        ["instruction", "description"].into_iter().filter_map(|name| info.value(name)).map(line).collect();
    Ok(Info {
        title: shorten(
            &line(info.value("headline").map_or_else(|| required(info, "event"), Ok)?),
            TITLE_CHARS_MAX,
        ),
        text: shorten(&parts.join("\n"), TEXT_CHARS_MAX),
        language: info.value("language").unwrap_or("en").to_ascii_lowercase(),
        severity: severity.unwrap_or(CapSeverity::Unknown),
        expires_at: time_of("expires")?,
        area: in_areas("areaDesc").map(|description| line(&description.text)).collect::<Vec<_>>().join("; "),
        geocodes: in_areas("geocode")
            .filter_map(|code| code.value("value"))
            .flat_map(|codes| [codes, " "])
            .collect(),
    })
}

fn message(alert: &Element) -> Result<Message, Refusal> {
    if alert.name != "alert" {
        return Err(Refusal::invalid_param("expected a CAP message"));
    }
    let own = reference(
        "sent",
        required(alert, "sender")?,
        required(alert, "identifier")?,
        required(alert, "sent")?,
    )?;
    let kind = match required(alert, "msgType")?.to_ascii_lowercase().as_str() {
        "alert" => Kind::Alert,
        "update" => Kind::Update,
        "cancel" => Kind::Cancel,
        "ack" | "error" => Kind::Other,
        _ => return Err(invalid("msgType", "Alert, Update, Cancel, Ack or Error")),
    };
    let (kind, drill) = match required(alert, "status")?.to_ascii_lowercase().as_str() {
        "actual" => (kind, false),
        "exercise" | "test" => (kind, true),
        "system" | "draft" => (Kind::Other, false),
        _ => return Err(invalid("status", "Actual, Exercise, System, Test or Draft")),
    };
    let mut references = Vec::new();
    // An update that names nothing is a warning all the same.
    if kind == Kind::Cancel || (kind == Kind::Update && alert.value("references").is_some()) {
        for text in required(alert, "references")?.split_whitespace() {
            let [sender, identifier, sent] = text.splitn(3, ',').collect::<Vec<_>>()[..] else {
                return Err(invalid("references", "sender,identifier,sent"));
            };
            references.push(reference("references", sender, identifier, sent)?);
        }
    }
    check_range("the number of references", references.len(), 0..=REFERENCES_MAX)?;
    check_range("the number of `info` elements", alert.all("info").count(), 0..=INFOS_MAX)?;
    Ok(Message {
        own,
        kind,
        drill,
        references,
        is_replaced: false,
        infos: alert.all("info").map(info).collect::<Result<_, _>>()?,
    })
}

/// Reads a CAP message.
///
/// # Errors
/// If it is too large or invalid.
pub fn parse_message(bytes: &[u8]) -> Result<Message, Refusal> {
    if bytes.len() > MESSAGE_BYTES_MAX {
        return Err(Refusal::new(ErrorCode::TooLarge, "the CAP message is larger than 1 MiB"));
    }
    message(&xml::parse(bytes)?)
}

fn feed_entry(entry: &Element) -> Option<FeedEntry> {
    if let Some(alert) = entry.all("content").chain([entry]).flat_map(|parent| parent.all("alert")).next() {
        return Some(FeedEntry::Embedded(message(alert)));
    }
    let link = entry.all("link").chain(entry.all("enclosure")).min_by_key(|link| {
        let is_cap =
            link.attribute("type").is_some_and(|kind| kind.contains("cap+xml") || kind.contains("alerting"));
        (!is_cap, link.attribute("rel").is_some_and(|relation| relation != "alternate"))
    })?;
    Some(FeedEntry::Link {
        url: link.attribute("href").or_else(|| link.attribute("url")).unwrap_or(&link.text).trim().to_owned(),
        version: entry.value("updated").or_else(|| entry.value("pubDate")).unwrap_or_default().to_owned(),
    })
}

/// Reads an Atom or RSS feed. A single CAP message counts as a feed with one entry.
///
/// # Errors
/// If it is none of these, or has too many entries.
pub fn parse_feed(bytes: &[u8]) -> Result<Vec<FeedEntry>, Refusal> {
    let root = xml::parse(bytes)?;
    let entries: Vec<_> = match root.name.as_str() {
        "alert" => return Ok(vec![FeedEntry::Embedded(message(&root))]),
        "feed" => root.all("entry").collect(),
        "rss" => root.all("channel").flat_map(|channel| channel.all("item")).collect(),
        _ => return Err(Refusal::invalid_param("expected Atom, RSS or CAP")),
    };
    check_range("the number of entries", entries.len(), 0..=FEED_ENTRIES_MAX)?;
    Ok(entries.into_iter().filter_map(feed_entry).collect())
}
