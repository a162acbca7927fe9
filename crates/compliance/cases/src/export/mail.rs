//! A transcript as an e-mail (RFC 5322), for archives and review tools that read that format.

use std::collections::BTreeSet;

use alphorn_domain::jws::sha256;
use mail_builder::{
    MessageBuilder,
    headers::{address::Address, content_type::ContentType, text::Text},
    mime::MimePart,
};

use super::{
    FILES,
    transcript::{Item, Transcript},
};
use crate::{error::Result, statements::Request, text::utc_time};

/// Replaces the bytes that could have a meaning in a header by `=` and their hexadecimal digits.
fn escape(text: &str) -> String {
    let is_plain = |at: usize, byte: u8| {
        let is_inner_dot =
            byte == b'.' && at > 0 && text.as_bytes().get(at + 1).is_some_and(|next| *next != b'.');
        byte.is_ascii_alphanumeric() || b"_-".contains(&byte) || is_inner_dot
    };
    let escape =
        |(at, byte)| if is_plain(at, byte) { char::from(byte).to_string() } else { format!("={byte:02x}") };
    let escaped: String = text.bytes().enumerate().map(escape).collect();
    if escaped.is_empty() { "=".to_owned() } else { escaped }
}

/// Writes `@anna:example.org` as `anna@example.org`, which need not be a mailbox.
fn address(user_id: &str) -> Address<'static> {
    let (name, server) = user_id.strip_prefix('@').and_then(|id| id.split_once(':')).unwrap_or((user_id, ""));
    Address::from(format!("{}@{}", escape(name), escape(server)))
}

/// Every line of a sender is quoted, so that none can pass for the start of another message.
fn paragraph(Item { number, time_ms, sender, notes, lines, file }: &Item) -> String {
    let heading = format!("[{}] no. {number}, {sender}", utc_time(*time_ms));
    let file = file.iter().map(|file| match file.content {
        Some(_) => format!("Attachment: {}", file.name),
        None => format!("Too large to attach: {FILES}/{}", file.name),
    });
    let quoted = lines.iter().map(|line| format!("> {line}"));
    [heading]
        .into_iter()
        .chain(notes.iter().cloned())
        .chain(quoted)
        .chain(file)
        .collect::<Vec<_>>()
        .join("\r\n")
}

pub(super) fn message(request: &Request, transcript: &Transcript) -> Result<Vec<u8>> {
    let Some(first) = transcript.items.first() else { return Ok(Vec::new()) };
    let text = transcript.items.iter().map(paragraph).collect::<Vec<_>>().join("\r\n\r\n") + "\r\n";
    // The default is random, and would prevent the comparison of exports. No text contains its own hash.
    let mixed = ContentType::new("multipart/mixed").attribute("boundary", sha256(&text));
    let files = transcript.items.iter().filter_map(|item| {
        let file = item.file.as_ref()?;
        Some(
            MimePart::new("application/octet-stream", file.content.as_deref()?)
                .attachment(file.name.as_str()),
        )
    });
    let parts: Vec<MimePart<'_>> = [MimePart::new("text/plain", text)].into_iter().chain(files).collect();
    let senders: BTreeSet<&str> = transcript.items.iter().map(|item| item.sender.as_str()).collect();
    let message = MessageBuilder::new()
        .message_id(format!("{}.{}@{}", transcript.name(), escape(&request.id), escape(&request.server)))
        .date(first.time_ms / 1_000)
        .from(address(&first.sender))
        .to(Address::new_list(senders.into_iter().map(address).collect()))
        .subject(transcript.title(request))
        .header("X-Alphorn-Case", Text::new(escape(&request.id)))
        .header("X-Alphorn-Events", Text::new(transcript.items.len().to_string()))
        .body(MimePart::new(mixed, parts));
    Ok(message.write_to_vec()?)
}
