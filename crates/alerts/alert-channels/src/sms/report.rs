//! What SMS gateways report. The configuration or a preset names the fields.

use alphorn_model::TimestampMs;
use alphorn_payloads::{decode_text, form_fields};
use jiff::{Timestamp, civil::DateTime, tz::Offset};
use serde_json::Value;

/// The path at which gateways report.
pub const CALLBACK_PATH: &str = "/_alphorn/v1/alerts/channels/sms/callback";

/// The statuses with which most gateways report that a message has not reached the phone.
const FAILURES: [&str; 6] = ["failed", "undelivered", "undeliverable", "undeliv", "rejected", "expired"];

/// The fields in which gateways have the id of a reply, and its time. Case and punctuation do not matter.
const ID_FIELDS: [&str; 6] = ["messagesid", "messageid", "msgid", "smssid", "smsid", "id"];
const TIME_FIELDS: [&str; 7] =
    ["messagetimestamp", "sentat", "datesent", "receivedat", "timestamp", "time", "date"];

/// How a gateway reports. A field is a JSON pointer, or the name of a parameter of the query, a form or a JSON object.
#[derive(Clone, Default)]
pub struct SmsCallback {
    /// The name of the gateway.
    pub provider: String,
    /// Whether its sender is a name, to which phones cannot reply.
    pub is_one_way: bool,
    /// Authenticates the gateway.
    pub token: String,
    /// The fields with the sender and the text of a reply.
    pub reply: Option<[String; 2]>,
    /// The fields of a delivery receipt.
    pub receipt: Option<ReceiptFields>,
}

/// How a gateway reports what became of a message.
#[derive(Clone)]
pub struct ReceiptFields {
    /// The field with its id.
    pub id: String,
    /// The field with its status.
    pub status: String,
    /// The status which means that the phone has it.
    pub delivered: String,
    /// The statuses which mean that it will never have it, in addition to the usual words.
    pub failures: &'static [&'static str],
}

/// A text message from a phone.
#[derive(Debug)]
pub struct SmsReply {
    /// The sender, as the gateway writes it.
    pub from: String,
    /// The text.
    pub text: String,
    /// The gateway's id of the message.
    pub id: Option<String>,
    /// When it was sent.
    pub sent_at: Option<TimestampMs>,
}

impl SmsReply {
    /// Returns when it was sent, between `earliest` and `latest`. Many gateways state their local time without its zone, so a time outside
    /// is moved by whole hours, or else by quarters, to the latest one that is possible.
    pub fn time_within(&self, earliest: TimestampMs, latest: TimestampMs) -> Option<TimestampMs> {
        let stated = self.sent_at?;
        let moved =
            [3_600_000, 900_000].map(|step| latest.saturating_sub((latest + step - stated % step) % step));
        [stated].into_iter().chain(moved).find(|time| (earliest..=latest).contains(time))
    }
}

/// What a gateway reports.
#[derive(Debug)]
pub enum SmsReport {
    /// Somebody has replied.
    Reply(SmsReply),
    /// A message has reached the phone, or never will.
    Receipt(SmsReceipt),
}

/// What became of a message.
#[derive(Debug)]
pub struct SmsReceipt {
    /// The id of the message.
    pub id: String,
    /// Whether it has reached the phone.
    pub is_delivered: bool,
    /// If each part has its own receipt: the id of this one, and how many there are.
    pub part: Option<(String, u8)>,
}

/// The parameters of a request.
struct Fields {
    json: Value,
    form: Vec<(String, Vec<u8>)>,
}

fn text_of(value: &Value) -> Option<String> {
    (!value.is_null()).then(|| value.as_str().map_or_else(|| value.to_string(), str::to_owned))
}

impl Fields {
    fn parse(query: &str, body: &[u8]) -> Self {
        let json: Option<Value> = alphorn_model::json::parse(decode_text(body, None).as_bytes()).ok();
        // A text within JSON must not pass for a parameter.
        let form = form_fields(query.as_bytes())
            .chain(form_fields(if json.is_some() { &[] } else { body }))
            .collect();
        Self { json: json.unwrap_or_default(), form }
    }

    fn bytes(&self, name: &str) -> Option<&[u8]> {
        self.form.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_slice())
    }

    fn get(&self, name: &str, charset: Option<&str>) -> Option<String> {
        if name.starts_with('/') {
            return text_of(self.json.pointer(name)?);
        }
        self.bytes(name)
            .map(|bytes| decode_text(bytes, charset).into_owned())
            .or_else(|| text_of(self.json.get(name)?))
    }

    /// Returns the first of some fields that stands next to the field `neighbour`.
    fn find<T>(&self, neighbour: &str, names: &[&str], parse: impl Fn(String) -> Option<T>) -> Option<T> {
        let parent = self.json.pointer(neighbour.rsplit_once('/').map_or("", |(parent, _)| parent));
        let in_json =
            parent.and_then(Value::as_object).into_iter().flatten().map(|(key, value)| (key, text_of(value)));
        let in_form = self.form.iter().map(|(key, value)| (key, String::from_utf8(value.clone()).ok()));
        let all: Vec<_> = in_form
            .chain(in_json)
            .map(|(key, value)| (key.replace(['_', '-'], "").to_ascii_lowercase(), value))
            .collect();
        names.iter().find_map(|name| {
            parse(all.iter().find(|(key, _)| key == name)?.1.clone().filter(|value| !value.is_empty())?)
        })
    }
}

/// Parses seconds or milliseconds since the Unix epoch, or a date with a time. Without an offset, it is in UTC.
fn parse_time(text: &str) -> Option<TimestampMs> {
    let in_utc = |time: DateTime| Offset::UTC.to_timestamp(time).ok();
    let time = match (text.parse::<u64>(), text.len()) {
        (Ok(seconds), 10) => return Some(seconds * 1_000),
        (Ok(milliseconds), 13) => return Some(milliseconds),
        (Ok(_), _) => in_utc(DateTime::strptime("%Y%m%d%H%M%S", text).ok()?)?,
        (Err(_), _) => text.parse::<Timestamp>().ok().or_else(|| in_utc(text.parse().ok()?))?,
    };
    u64::try_from(time.as_millisecond()).ok()
}

impl SmsCallback {
    /// Returns what a request reports, if that matters.
    #[must_use]
    pub fn parse(&self, query: &str, body: &[u8]) -> Option<SmsReport> {
        let fields = Fields::parse(query, body);
        if let Some(receipt) = &self.receipt
            && let Some((id, status)) = fields.get(&receipt.id, None).zip(fields.get(&receipt.status, None))
        {
            let is = |other: &&str| status.eq_ignore_ascii_case(other);
            let is_delivered = is(&receipt.delivered.as_str());
            if is_delivered || FAILURES.iter().chain(receipt.failures).any(is) {
                let count = id.split_once('-').and_then(|(_, count)| count.parse().ok());
                let part = fields.find(&receipt.id, &ID_FIELDS, Some).zip(count);
                return Some(SmsReport::Receipt(SmsReceipt { id, is_delivered, part }));
            }
        }
        let [from, text] = self.reply.as_ref()?;
        Some(SmsReport::Reply(SmsReply {
            id: fields.find(text, &ID_FIELDS, Some),
            sent_at: fields.find(text, &TIME_FIELDS, |time| parse_time(&time)),
            from: fields.get(from, None)?,
            text: fields.get(text, fields.get("charset", None).as_deref())?,
        }))
    }

    /// Returns true if the gateway is Twilio, which reports an error unless the response is TwiML.
    pub fn expects_xml(&self) -> bool {
        self.reply.as_ref().is_some_and(|fields| fields == &["From", "Body"])
    }
}
