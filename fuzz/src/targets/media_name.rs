//! File names, content types and ids of uploads, which become part of headers and paths, and the responses in
//! which other servers send files.

use alphorn_client_media::multipart::{Decoder, FileHeaders};
use alphorn_media::{BlobKey, MediaId, content_type, file_name};

use super::Target;

pub(super) const TARGET: Target = Target {
    name: "media_name",
    about: "file names, content types and ids of uploads",
    run,
    tokens: &[
        "text/html",
        "image/png",
        "; charset=utf-8",
        ", ",
        "filename*=",
        "utf-8''",
        "..",
        "/",
        "\\",
        "\u{202e}",
        "\u{2028}",
        "multipart/mixed; boundary=b\n--b\r\n\r\n{}\r\n--b",
        "\r\nContent-Disposition: inline; filename=",
        "\r\n\r\n",
        "\r\n--b--",
        "%c3",
    ],
};

/// Returns the file of a multipart response that arrives in pieces.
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

fn run(input: &[u8]) -> String {
    let text = String::from_utf8_lossy(input);
    let (declared_type, name) = text.split_once('\n').unwrap_or(("", &text));
    let visible = |header: &str| header.bytes().all(|byte| byte == b' ' || byte.is_ascii_graphic());

    let file = decode(declared_type, name.as_bytes(), name.len().max(1));
    assert_eq!(file, decode(declared_type, name.as_bytes(), 7), "a file must not depend on how it arrives");
    assert!(file.is_none_or(|(headers, _)| visible(&headers.content_type)), "a remote type must be valid");

    let accepted_type = content_type::sanitize(Some(declared_type));
    assert!(visible(&accepted_type), "a content type must be a valid header value");
    let disposition = file_name::content_disposition(&accepted_type, Some(name));
    assert!(visible(&disposition), "a file name must be a valid header value");
    assert!(
        content_type::may_be_inline(&accepted_type) || disposition.starts_with("attachment"),
        "content that can run scripts must be an attachment"
    );
    let accepted_name = file_name::sanitize(name);
    if let Some(accepted) = &accepted_name {
        assert!(!accepted.contains(['/', '\\', '\0']), "a file name must not contain a path");
        assert_eq!(
            file_name::sanitize(accepted).as_ref(),
            Some(accepted),
            "an accepted name must be accepted again"
        );
    }
    let id = MediaId::parse(name);
    if let Ok(id) = &id {
        assert_eq!(id.as_str(), name);
    }
    format!(
        "type {}, name {}, id {}, key {}, {}",
        accepted_type == declared_type,
        accepted_name.as_deref() == Some(name),
        id.is_ok(),
        BlobKey::parse(name).is_ok(),
        disposition.split('=').next().unwrap_or_default(),
    )
}
