//! Tests with bodies as scripts and tools send them.

use std::io::Write as _;

use flate2::{Compression, write::GzEncoder};
use http::HeaderMap;
use serde_json::json;

use super::Body;

fn read(content_type: &str, bytes: &[u8]) -> Body {
    Body::read(&HeaderMap::from_iter([(http::header::CONTENT_TYPE, content_type.parse().unwrap())]), bytes)
}

#[test]
fn every_encoding_gives_the_same_text() {
    let json = r#"{"text": "Kühlraum 8 €"}"#;
    let utf16 = |start: &str, to_bytes: fn(u16) -> [u8; 2]| -> Vec<u8> {
        format!("{start}{json}").encode_utf16().flat_map(to_bytes).collect()
    };
    let mut gzip = GzEncoder::new(Vec::new(), Compression::fast());
    gzip.write_all(json.as_bytes()).unwrap();
    let multipart =
        format!("--b\r\nContent-Disposition: form-data; name=\"payload\"\r\n\r\n{json}\r\n--b--\r\n");
    for (content_type, bytes) in [
        ("application/json; charset=iso-8859-1", json.as_bytes().to_vec()),
        ("application/json; charset=utf-8", b"{\"text\": \"K\xfchlraum 8 \x80\"}".to_vec()),
        ("text/plain; charset=ISO-8859-15", b"{\"text\": \"K\xfchlraum 8 \xa4\"}".to_vec()),
        ("", b"{\"text\": \"K\xfchlraum 8 \xe2\x82\xac\"}\0".to_vec()),
        ("", format!("\u{feff}{json}").into_bytes()),
        ("", utf16("\u{feff}", u16::to_le_bytes)),
        ("", utf16("", u16::to_le_bytes)),
        ("", utf16("", u16::to_be_bytes)),
        ("", gzip.finish().unwrap()),
        ("", json!(json).to_string().into_bytes()),
        ("", b"token=1&payload=%7B%22text%22%3A%22K%FChlraum+8+%80%22%7D".to_vec()),
        ("", b"%7B%22text%22%3A%22K%C3%BChlraum+8+%E2%82%AC%22%7D".to_vec()),
        ("", b"text=K%C3%BChlraum+8+%E2%82%AC".to_vec()),
        ("multipart/form-data; boundary=\"b\"", multipart.into_bytes()),
    ] {
        assert_eq!(read(content_type, &bytes).json, json!({ "text": "Kühlraum 8 €" }), "{bytes:?}");
    }
}

#[test]
fn the_faults_of_scripts_are_forgiven() {
    for (body, text) in [
        ("{\"text\": \"a\n\tb\"}", "a\n\tb"),
        (r#"{"text": "a\nb \u00fc\ud83d\udd25", "more": [1, 2,],}"#, "a\nb ü🔥"),
        (r#"{"text": "Disk "C" is full, "D" too", "user": "x"}"#, r#"Disk "C" is full, "D" too"#),
        (r#"{"text": "C:\new\users\Temp of CORP\anna"}"#, r"C:\new\users\Temp of CORP\anna"),
        (r#"{"text": "Full:\nD:\", "a": 1}"#, "Full:\nD:\\"),
        ("{'text': 'It's hot', 'up': False}", "It's hot"),
        ("{text: \"a\" \"icon\": None}", "a"),
        ("'{text:Pump 1, 2 stopped,user:x}'", "Pump 1, 2 stopped"),
        (r#"{\"text\":\"a\"}"#, "a"),
        ("{“text”: “a”}", "a"),
        ("{ // From the lift\n\"text\": \"a\"", "a"),
        (r#"{"text": "a"}}; echo"#, "a"),
        (r#"{"text": "\ud83d a"}"#, "\u{fffd} a"),
        (r#"payload={"text": "R&D: +8 °C, 95% %26 more"}&token=1"#, "R&D: +8 °C, 95% & more"),
    ] {
        assert_eq!(read("", body.as_bytes()).json["text"], text, "{body}");
    }
}

#[test]
fn everything_else_stays_readable() {
    for (body, text) in [
        ("[CRITICAL] Pump\u{7} stopped", "[CRITICAL] Pump  stopped"),
        ("{Pump stopped}", "{Pump stopped}"),
        (r#"{"event": {"name": "Pump", "tags": [4], "empty": ""}}"#, "name: Pump\ntags: 4"),
        (r#"{"text": {}}"#, ""),
        ("{", ""),
    ] {
        assert_eq!(read("", body.as_bytes()).readable_text(), text, "{body}");
    }
    for part in ["{", "[{", "{a:", "\"", ",", "\\u", "{'a':'\\", " ", "'"] {
        assert!(read("", format!("{{a:{}", part.repeat(200_000)).as_bytes()).readable_text().len() < 50_000);
    }
}
