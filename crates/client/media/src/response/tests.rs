//! Tests of response headers.

use super::*;

fn request_headers(name: HeaderName, value: &'static str) -> HeaderMap {
    HeaderMap::from_iter([(name, HeaderValue::from_static(value))])
}

#[test]
fn known_etags_match() {
    for etags in ["\"abc\"", "W/\"abc\"", "\"x\", \"abc\"", "*"] {
        assert!(matches_etag(&request_headers(header::IF_NONE_MATCH, etags), "abc"), "{etags}");
    }
    for other in ["abc", "\"abd\"", "", "W/abc"] {
        assert!(!matches_etag(&request_headers(header::IF_NONE_MATCH, other), "abc"), "{other}");
    }
    assert!(!matches_etag(&HeaderMap::new(), "abc"));
}

#[test]
fn no_content_can_run_in_a_browser() {
    let headers = headers("text/html", Some("a\"b\r\n.html"), "tag").unwrap();
    let disposition = headers.get(header::CONTENT_DISPOSITION).unwrap().to_str().unwrap();
    assert!(disposition.starts_with("attachment"), "{disposition}");
    assert!(headers.get(header::CONTENT_SECURITY_POLICY).unwrap().to_str().unwrap().contains("sandbox"));
    assert_eq!(headers.get(header::X_CONTENT_TYPE_OPTIONS).unwrap(), "nosniff");
    assert_eq!(headers.get(CORP).unwrap(), "cross-origin");
}
