//! SMTP without extensions, for relays that refuse `EHLO`. RFC 5321, section 3.2, asks clients to fall back to `HELO`; the
//! library does not.

use alphorn_egress::{Resolver, connect_to_any};
use lettre::{address::Envelope, transport::smtp::extension::ClientId};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};

/// Most bytes that are read from the relay for one e-mail.
const REPLIES_BYTES_MAX: u64 = 64 * 1_024;

/// Sends an e-mail, without encryption and authentication. Returns the code of the reply that refused it, if one did.
pub(crate) async fn send(
    (host, port): (&str, u16),
    own_name: &ClientId,
    envelope: &Envelope,
    message: &[u8],
) -> std::io::Result<Option<u16>> {
    let addresses = Resolver::default().resolve(host, port, true).await?;
    let (reader, mut writer) = connect_to_any(&addresses).await?.into_split();
    let mut replies = BufReader::new(reader.take(REPLIES_BYTES_MAX)).lines();
    let sender = envelope.from().map(ToString::to_string).unwrap_or_default();
    let mut commands =
        vec![String::new(), format!("HELO {own_name}\r\n"), format!("MAIL FROM:<{sender}>\r\n")];
    commands.extend(envelope.to().iter().map(|address| format!("RCPT TO:<{address}>\r\n")));
    let text = String::from_utf8_lossy(message).replace("\n.", "\n..");
    commands.extend(["DATA\r\n".to_owned(), format!("{text}\r\n.\r\n")]);
    for command in commands {
        writer.write_all(command.as_bytes()).await?;
        let code = loop {
            let line = replies.next_line().await?.ok_or(std::io::ErrorKind::UnexpectedEof)?;
            if line.get(3..4) != Some("-") {
                break line
                    .get(..3)
                    .and_then(|code| code.parse().ok())
                    .ok_or(std::io::ErrorKind::InvalidData)?;
            }
        };
        if code >= 400 {
            return Ok(Some(code));
        }
    }
    // The relay has accepted the e-mail, whatever happens now.
    drop(writer.write_all(b"QUIT\r\n").await);
    Ok(None)
}
