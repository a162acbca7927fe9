//! Requests and responses, and where one ends in a stream.

use std::{fmt::Display, io};

use bytes::{Buf as _, BytesMut};
use rsipstack::sip::{HasHeaders as _, SipMessage, StatusCode};
use tokio_util::codec::Decoder;

use crate::syntax::{parameter, split};

pub(crate) const MESSAGE_BYTES_MAX: usize = 32 * 1_024;
pub(crate) const ALLOWED_METHODS: &str = "INVITE, ACK, CANCEL, BYE, OPTIONS, INFO, UPDATE, PRACK";
const EMPTY_LINE: &[u8] = b"\r\n\r\n";

/// Returns a random word for a tag, a branch or a nonce.
pub(crate) fn token() -> String {
    [rsipstack::transaction::make_tag(), rsipstack::transaction::make_tag()]
        .iter()
        .map(|tag| tag.value())
        .collect()
}

#[derive(Clone)]
pub(crate) struct Message {
    start_line: String,
    headers: Vec<(String, String)>,
    pub(crate) body: Vec<u8>,
}

impl Message {
    pub(crate) fn request(method: &str, target: &str) -> Self {
        Self { start_line: format!("{method} {target} SIP/2.0"), headers: Vec::new(), body: Vec::new() }
    }

    pub(crate) fn response(status: u16) -> Self {
        let start_line = format!("SIP/2.0 {status} {}", StatusCode::from(status).text());
        Self { start_line, headers: Vec::new(), body: Vec::new() }
    }

    pub(crate) fn parse(bytes: &[u8]) -> Option<Self> {
        let (head, body) = split_head(bytes.trim_ascii_start())?;
        let body = body.get(..content_length(head).unwrap_or(body.len()))?.to_vec();

        // Older systems write names in Latin-1, at which the library would stop reading.
        let mut text = String::new();
        for chunk in head.utf8_chunks() {
            text.push_str(chunk.valid());
            text.extend(chunk.invalid().iter().copied().map(char::from));
        }

        let parsed = SipMessage::try_from(text.as_bytes()).ok()?;
        let headers = parsed
            .headers()
            .iter()
            .map(|header| (header.name().to_owned(), header.value().to_owned()))
            .collect();
        let message = Self { start_line: text.lines().next()?.to_owned(), headers, body };
        ["Via", "From", "To", "Call-ID", "CSeq"]
            .iter()
            .all(|name| !message.header(name).is_empty())
            .then_some(message)
    }

    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        let mut head = format!("{}\r\n", self.start_line);
        for (name, value) in &self.headers {
            head += &format!("{name}: {}\r\n", value.replace(['\r', '\n'], " "));
        }
        head += &format!("User-Agent: Alphorn\r\nContent-Length: {}\r\n\r\n", self.body.len());
        [head.as_bytes(), &self.body].concat()
    }

    pub(crate) fn with(mut self, name: &str, value: impl Display) -> Self {
        self.headers.push((name.to_owned(), value.to_string()));
        self
    }

    pub(crate) fn with_headers_of(mut self, other: &Self, names: &[&str]) -> Self {
        self.headers.extend(other.headers.iter().filter(|(name, _)| names.contains(&name.as_str())).cloned());
        self
    }

    pub(crate) fn with_sdp(self, body: Vec<u8>) -> Self {
        Self { body, ..self }.with("Content-Type", "application/sdp")
    }

    /// Returns each header with this name.
    pub(crate) fn headers(&self, name: &'static str) -> impl Iterator<Item = &str> {
        self.headers
            .iter()
            .filter(move |(key, _)| key.eq_ignore_ascii_case(name))
            .map(|(_, value)| value.as_str())
    }

    /// A missing header is empty.
    pub(crate) fn header(&self, name: &'static str) -> &str {
        self.headers(name).next().unwrap_or_default()
    }

    /// Returns the items of a list, which can be spread over several headers.
    pub(crate) fn list(&self, name: &'static str) -> impl Iterator<Item = &str> {
        self.headers(name).flat_map(|value| split(value, ',')).filter(|item| !item.is_empty())
    }

    pub(crate) fn lists(&self, name: &'static str, item: &str) -> bool {
        self.list(name).any(|one| one.eq_ignore_ascii_case(item))
    }

    pub(crate) fn is_response(&self) -> bool {
        self.start_line.starts_with("SIP/")
    }

    /// 0 for a request.
    pub(crate) fn status(&self) -> u16 {
        self.target().parse().unwrap_or(0)
    }

    pub(crate) fn target(&self) -> &str {
        self.start_line.split_whitespace().nth(1).unwrap_or_default()
    }

    /// A response has the method of its request.
    pub(crate) fn method(&self) -> &str {
        self.header("CSeq").split_whitespace().nth(1).unwrap_or_default()
    }

    pub(crate) fn sequence(&self) -> u32 {
        self.header("CSeq").split_whitespace().next().and_then(|number| number.parse().ok()).unwrap_or(0)
    }

    pub(crate) fn via(&self) -> &str {
        self.list("Via").next().unwrap_or_default()
    }

    pub(crate) fn branch(&self) -> &str {
        parameter(self.via(), "branch").unwrap_or_default()
    }

    pub(crate) fn tag(&self, header: &'static str) -> &str {
        parameter(self.header(header), "tag").unwrap_or_default()
    }
}

fn split_head(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let end = bytes.windows(EMPTY_LINE.len()).position(|window| window == EMPTY_LINE)?;
    Some(bytes.split_at(end + EMPTY_LINE.len()))
}

fn content_length(head: &[u8]) -> Option<usize> {
    let text = String::from_utf8_lossy(head).to_ascii_lowercase();
    let mut headers = text.lines().filter_map(|line| line.split_once(':'));
    headers.find(|(name, _)| matches!(name.trim_end(), "content-length" | "l"))?.1.trim().parse().ok()
}

/// Cuts a stream into messages without parsing them, so that an invalid one does not end the connection.
pub(crate) struct Framing;

impl Decoder for Framing {
    type Item = BytesMut;
    type Error = io::Error;

    fn decode(&mut self, buffer: &mut BytesMut) -> io::Result<Option<BytesMut>> {
        buffer.advance(buffer.len() - buffer.trim_ascii_start().len());

        let length =
            split_head(buffer).map(|(head, _)| head.len().saturating_add(content_length(head).unwrap_or(0)));
        if length.unwrap_or(buffer.len()) > MESSAGE_BYTES_MAX {
            return Err(io::ErrorKind::InvalidData.into());
        }
        Ok(length.filter(|length| *length <= buffer.len()).map(|length| buffer.split_to(length)))
    }
}
