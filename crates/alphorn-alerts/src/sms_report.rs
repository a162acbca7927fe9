//! What SMS gateways report. The configuration names the fields, so that no code is specific to a vendor.

use serde_json::Value;

/// How a gateway reports. A field is a JSON pointer, or the name of a parameter of the query or of a form.
pub struct SmsCallback {
    /// Authenticates the gateway.
    pub token: String,
    /// The fields with the sender and the text of a reply.
    pub reply: Option<[String; 2]>,
    /// The fields with the id and the status of a message, and the status which means that the phone has it.
    pub receipt: Option<[String; 3]>,
}

/// What a gateway reports.
#[derive(Debug)]
pub enum SmsReport {
    /// Somebody sent the number of an answer.
    Reply {
        /// The sender, as the gateway writes it.
        from: String,
        /// The reply code, followed by the digit of the answer.
        number: u32,
    },
    /// The message with this id has reached the phone.
    Receipt(String),
}

impl SmsCallback {
    /// Returns what a request reports, if that matters.
    #[must_use]
    pub fn parse(&self, query: &str, body: &[u8]) -> Option<SmsReport> {
        let json: Option<Value> = alphorn_model::json::parse(body).ok();
        let field = |name: &str| {
            if name.starts_with('/') {
                let value = json.as_ref()?.pointer(name)?;
                return Some(value.as_str().map_or_else(|| value.to_string(), str::to_owned));
            }
            // A text within JSON must not pass for a parameter.
            let form = form_urlencoded::parse(if json.is_some() { &[] } else { body });
            Some(
                form_urlencoded::parse(query.as_bytes())
                    .chain(form)
                    .find(|(key, _)| key == name)?
                    .1
                    .into_owned(),
            )
        };
        if let Some([id, status, delivered]) = &self.receipt
            && field(status).as_ref() == Some(delivered)
            && let Some(id) = field(id)
        {
            return Some(SmsReport::Receipt(id));
        }
        let [from, text] = self.reply.as_ref()?;
        let (from, text) = (field(from)?, field(text)?.replace(char::is_whitespace, ""));
        Some(SmsReport::Reply { from, number: text.trim_end_matches(['.', '!']).parse().ok()? })
    }
}
