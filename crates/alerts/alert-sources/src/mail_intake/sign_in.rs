//! `AUTH` (RFC 4954), for devices that cannot do without it. The recipient's address is the secret, so a sign-in grants nothing.
//! Any name and password are accepted, and neither is even decoded.

use std::io;

use base64::{Engine as _, engine::general_purpose::STANDARD};

use super::connection::Connection;

/// `CRAM-MD5` is for senders that refuse the others without TLS.
pub(super) const MECHANISMS: &str = "PLAIN LOGIN CRAM-MD5";

/// Asks what the mechanism in `argument` asks, and returns the last reply.
pub(super) async fn run(
    connection: &mut Connection,
    argument: &str,
    now_ms: u64,
) -> io::Result<&'static str> {
    let mut words = argument.split_whitespace();
    let nonce = format!("<{now_ms}@alphorn>");
    let challenges: &[&str] = match words.next().unwrap_or_default().to_ascii_uppercase().as_str() {
        "PLAIN" => &[""],
        "LOGIN" => &["Username:", "Password:"],
        "CRAM-MD5" => &[&nonce],
        _ => return Ok("504 5.5.4 Use PLAIN, LOGIN or CRAM-MD5"),
    };

    let has_first_response = words.next().is_some();
    for challenge in challenges.iter().skip(has_first_response.into()) {
        connection.reply(&format!("334 {}", STANDARD.encode(challenge))).await?;
        if connection.read_line().await?.trim_ascii() == b"*" {
            return Ok("501 5.7.0 Cancelled");
        }
    }
    Ok("235 2.7.0 Authentication successful")
}
