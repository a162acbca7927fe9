//! The form in which servers exchange files: a part with metadata, and a part with the file or its location.
//! Specification: Server-Server API, "Content Repository"; RFC 2046, section 5.1; RFC 6266.

use alphorn_media::{content_type, file_name};
use bytes::{Buf as _, Bytes, BytesMut};
use memchr::memmem::find;

/// The maximum size of everything before the file.
pub(crate) const HEAD_BYTES_MAX: usize = 16 * 1024;

/// The maximum length of a boundary.
const BOUNDARY_BYTES_MAX: usize = 200;

/// What surrounds a file in a response.
pub(crate) struct Frame {
    /// The content type of the response.
    pub(crate) content_type: String,
    pub(crate) head: String,
    pub(crate) tail: String,
}

impl Frame {
    /// The hash of a file serves as boundary, because a file cannot contain it.
    pub(crate) fn new(sha256: &str, content_type: &str, file_name: Option<&str>) -> Self {
        let content_type = content_type::sanitize(Some(content_type));
        let disposition = file_name::content_disposition(&content_type, file_name);
        Self {
            content_type: format!("multipart/mixed; boundary={sha256}"),
            head: format!(
                "--{sha256}\r\nContent-Type: application/json\r\n\r\n{{}}\r\n\
                 --{sha256}\r\nContent-Type: {content_type}\r\nContent-Disposition: {disposition}\r\n\r\n"
            ),
            tail: format!("\r\n--{sha256}--\r\n"),
        }
    }
}

/// What headers say about a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileHeaders {
    /// The content type, which is valid in a header.
    pub content_type: String,
    /// The sanitised file name.
    pub file_name: Option<String>,
    /// The URL from which the file has to be fetched instead.
    pub location: Option<String>,
}

impl FileHeaders {
    /// Reads the headers that `header` returns by their names in lower case.
    pub(crate) fn new(header: impl Fn(&str) -> Option<String>) -> Self {
        Self {
            content_type: content_type::sanitize(header("content-type").as_deref()),
            file_name: header("content-disposition").and_then(|value| name_of_disposition(&value)),
            location: header("location"),
        }
    }
}

/// The response is not in the specified form.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct InvalidMultipart;

/// Extracts the file from a response that arrives in pieces.
pub struct Decoder {
    delimiter: Vec<u8>,
    buffer: BytesMut,
    is_complete: bool,
}

impl Decoder {
    /// Creates a decoder for a response with this content type. Returns `None` if it is not `multipart/mixed`.
    #[must_use]
    pub fn new(content_type: &str) -> Option<Self> {
        let is_mixed = content_type.split(';').next()?.trim().eq_ignore_ascii_case("multipart/mixed");
        let boundary = parameter(content_type, "boundary").filter(|_| is_mixed)?;
        (1..=BOUNDARY_BYTES_MAX).contains(&boundary.len()).then(|| Self {
            delimiter: format!("\r\n--{boundary}").into_bytes(),
            // The first delimiter needs no line break before it.
            buffer: BytesMut::from("\r\n"),
            is_complete: false,
        })
    }

    /// Adds a piece of the response.
    pub fn push(&mut self, piece: &[u8]) {
        if !self.is_complete {
            self.buffer.extend_from_slice(piece);
        }
    }

    /// Takes the headers of the file, or returns `None` if they are not complete yet.
    ///
    /// # Errors
    /// If too much precedes the file.
    pub fn take_headers(&mut self) -> Result<Option<FileHeaders>, InvalidMultipart> {
        let head = self.buffer.get(..HEAD_BYTES_MAX).unwrap_or(&self.buffer);
        let after = |start: usize, text: &[u8]| Some(start + find(head.get(start..)?, text)? + text.len());
        let second_part = after(0, &self.delimiter).and_then(|first| after(first, &self.delimiter));
        let Some((start, end)) = second_part.and_then(|start| Some((start, after(start, b"\r\n\r\n")?)))
        else {
            return if head.len() < HEAD_BYTES_MAX { Ok(None) } else { Err(InvalidMultipart) };
        };
        let lines = String::from_utf8_lossy(head.get(start..end).unwrap_or_default());
        let headers = FileHeaders::new(|wanted| {
            let mut headers = lines.lines().filter_map(|line| line.split_once(':'));
            headers
                .find(|(name, _)| name.eq_ignore_ascii_case(wanted))
                .map(|(_, value)| value.trim().to_owned())
        });
        self.buffer.advance(end);
        Ok(Some(headers))
    }

    /// Takes the bytes of the file that have arrived after its headers. Those that could begin the delimiter remain.
    pub fn take_content(&mut self) -> Bytes {
        let Some(end) = find(&self.buffer, &self.delimiter) else {
            let certain = self.buffer.len().saturating_sub(self.delimiter.len());
            return self.buffer.split_to(certain).freeze();
        };
        self.is_complete = true;
        self.buffer.truncate(end);
        self.buffer.split().freeze()
    }

    /// Returns true if the whole file was taken.
    #[must_use]
    pub const fn is_complete(&self) -> bool {
        self.is_complete
    }
}

/// Returns the value of a header's parameter, without quotes and escapes.
fn parameter(header: &str, wanted: &str) -> Option<String> {
    let mut parameters = vec![String::new()];
    let (mut characters, mut is_quoted) = (header.chars(), false);
    while let Some(character) = characters.next() {
        match character {
            '"' => is_quoted = !is_quoted,
            ';' if !is_quoted => parameters.push(String::new()),
            '\\' if is_quoted => parameters.last_mut()?.extend(characters.next()),
            _ => parameters.last_mut()?.push(character),
        }
    }
    let mut pairs = parameters.iter().filter_map(|parameter| parameter.split_once('='));
    pairs.find(|(name, _)| name.trim().eq_ignore_ascii_case(wanted)).map(|(_, value)| value.trim().to_owned())
}

/// Returns the file name of a `Content-Disposition` header.
fn name_of_disposition(header: &str) -> Option<String> {
    let encoded =
        parameter(header, "filename*").and_then(|value| percent_decode(value.splitn(3, '\'').nth(2)?));
    file_name::sanitize(&encoded.or_else(|| parameter(header, "filename"))?)
}

fn percent_decode(text: &str) -> Option<String> {
    let mut parts = text.split('%');
    let mut bytes = parts.next()?.as_bytes().to_vec();
    for part in parts {
        let (digits, rest) = part.split_at_checked(2)?;
        bytes.push(u8::from_str_radix(digits, 16).ok()?);
        bytes.extend_from_slice(rest.as_bytes());
    }
    String::from_utf8(bytes).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn decode(content_type: &str, body: &[u8], piece_bytes: usize) -> Option<(FileHeaders, Vec<u8>)> {
        let (mut decoder, mut headers, mut content) = (Decoder::new(content_type)?, None, Vec::new());
        for piece in body.chunks(piece_bytes) {
            decoder.push(piece);
            if headers.is_none() {
                headers = decoder.take_headers().ok()?;
            }
            if headers.is_some() {
                content.extend(decoder.take_content());
            }
        }
        headers.filter(|_| decoder.is_complete()).map(|headers| (headers, content))
    }

    #[test]
    fn files_and_names_survive_in_pieces_of_any_size() {
        for (name, content) in
            [("Röntgen 1.txt", "a\r\n--ab\r\n\r\n"), ("a;\"b\".txt", ""), ("plain.txt", "\r")]
        {
            let frame = Frame::new("abc", "text/plain", Some(name));
            let body = format!("{}{content}{}", frame.head, frame.tail);
            for piece_bytes in 1..=body.len() {
                let (headers, found) = decode(&frame.content_type, body.as_bytes(), piece_bytes).unwrap();
                assert_eq!(
                    (headers.file_name.as_deref(), &*headers.content_type),
                    (Some(name), "text/plain")
                );
                assert_eq!(found, content.as_bytes());
            }
        }
    }

    #[test]
    fn a_location_is_found_after_a_preamble() {
        let body = b"text\r\n--x y\r\n\r\n{}\r\n--x y\r\nLOCATION: https://a.example/b\r\n\r\n\r\n--x y--";
        let (headers, _) = decode("Multipart/Mixed; boundary=\"x y\"", body, 7).unwrap();
        assert_eq!(headers.location.as_deref(), Some("https://a.example/b"));
    }

    #[test]
    fn truncated_and_endless_responses_contain_no_file() {
        let frame = Frame::new("abc", "text/plain", None);
        assert_eq!(decode(&frame.content_type, format!("{}text", frame.head).as_bytes(), 5), None);
        let mut decoder = Decoder::new(&frame.content_type).unwrap();
        decoder.push(&[b'x'; HEAD_BYTES_MAX]);
        assert_eq!(decoder.take_headers(), Err(InvalidMultipart));
    }
}
