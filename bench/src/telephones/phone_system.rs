//! As much of SIP as it takes to pick up every call.

use std::collections::HashMap;
use std::sync::Arc;

use anyhow::{Context as _, Result, ensure};
use tokio::net::UdpSocket;

use super::phone::{self, Conference, KEYS, PCMA};

const MESSAGE_BYTES_MAX: usize = 9_000;

/// Returns the rest of the first line that has this start.
fn after<'a>(message: &'a str, start: &str) -> &'a str {
    message.lines().find_map(|line| line.strip_prefix(start)).unwrap_or_default()
}

/// Accepts all requests, and starts a telephone for each call. Fails if the server hangs up.
pub(super) async fn serve(socket: UdpSocket, conference: &Arc<Conference>) -> Result<()> {
    let mut ports = HashMap::new();
    let mut buffer = vec![0; MESSAGE_BYTES_MAX];
    loop {
        let (length, server) = socket.recv_from(&mut buffer).await?;
        let request = String::from_utf8_lossy(&buffer[..length]);
        ensure!(!request.starts_with("BYE"), "the server has hung up on {}", after(&request, "To: "));

        let call = after(&request, "Call-ID: ");
        if request.starts_with("INVITE") && !ports.contains_key(call) {
            let (port, _) = after(&request, "m=audio ").split_once(' ').context("an offer has no audio")?;
            let media = UdpSocket::bind("127.0.0.1:0").await?;
            media.connect((server.ip(), port.parse()?)).await?;

            let index = ports.len();
            ports.insert(call.to_owned(), media.local_addr()?.port());
            tokio::spawn(phone::talk(media, index, Arc::clone(conference)));
        }

        if !call.is_empty() && !request.starts_with("ACK") {
            socket.send_to(response(&request, ports.get(call)).as_bytes(), server).await?;
        }
    }
}

fn response(request: &str, media_port: Option<&u16>) -> String {
    let copied =
        ["Via: ", "From: ", "Call-ID: ", "CSeq: "].map(|name| format!("{name}{}\r\n", after(request, name)));
    let body = media_port.map_or_else(String::new, |port| {
        format!("v=0\r\nc=IN IP4 127.0.0.1\r\nm=audio {port} RTP/AVP {PCMA} {KEYS}\r\n")
    });

    let to = after(request, "To: ").trim_end_matches(";tag=phone");
    format!(
        "SIP/2.0 200 OK\r\n{}To: {to};tag=phone\r\nContent-Length: {}\r\n\r\n{body}",
        copied.concat(),
        body.len()
    )
}
