//! The lines of a connection, before and after `STARTTLS` (RFC 3207).

use std::{io, time::Duration};

use tokio::{
    io::{AsyncBufReadExt as _, AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, BufReader},
    net::TcpStream,
    time::timeout,
};
use tokio_rustls::TlsAcceptor;

pub(super) const MAIL_BYTES_MAX: usize = 25 << 20;

/// Only the start of an e-mail is read. The rest is attachments.
const READ_BYTES_MAX: usize = 512 << 10;
const LINE_BYTES_MAX: u64 = 4_096;

/// For a line, and for the handshake.
const READ_TIMEOUT: Duration = Duration::from_secs(60);
const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);

/// The first byte of a handshake, in TLS and in the form of SSL 2.
const HANDSHAKE_STARTS: [u8; 2] = [0x16, 0x80];

trait Stream: AsyncRead + AsyncWrite + Unpin + Send + Sync {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send + Sync> Stream for T {}

pub(super) struct Connection {
    stream: BufReader<Box<dyn Stream>>,
    pub(super) is_encrypted: bool,
}

impl Connection {
    pub(super) fn new(stream: TcpStream) -> Self {
        Self { stream: BufReader::new(Box::new(stream)), is_encrypted: false }
    }

    /// Writes all lines at once, because simple devices take one packet for one reply.
    pub(super) async fn reply(&mut self, text: &str) -> io::Result<()> {
        self.stream.write_all(format!("{text}\r\n").as_bytes()).await?;
        self.stream.flush().await
    }

    /// A longer line is returned in parts.
    pub(super) async fn read_line(&mut self) -> io::Result<Vec<u8>> {
        let (mut line, mut limited) = (Vec::new(), (&mut self.stream).take(LINE_BYTES_MAX));
        match timeout(READ_TIMEOUT, limited.read_until(b'\n', &mut line)).await?? {
            0 => Err(io::ErrorKind::UnexpectedEof.into()),
            _ => Ok(line),
        }
    }

    /// Returns the start of the e-mail, or `None` if it is too large. Some devices end lines without a carriage return.
    pub(super) async fn read_mail(&mut self) -> io::Result<Option<Vec<u8>>> {
        let (mut mail, mut size, mut is_line_start) = (Vec::new(), 0, true);
        loop {
            let line = self.read_line().await?;
            let content = match line.strip_prefix(b".").filter(|_| is_line_start) {
                Some(b"\r\n" | b"\n") => return Ok((size <= MAIL_BYTES_MAX).then_some(mail)),
                rest => rest.unwrap_or(&line),
            };
            (size, is_line_start) = (size + line.len(), line.ends_with(b"\n"));
            if size <= READ_BYTES_MAX {
                mail.extend_from_slice(content);
            }
        }
    }

    /// Waits for the next byte, without consuming it.
    pub(super) async fn is_handshake_next(&mut self) -> io::Result<bool> {
        let bytes = timeout(READ_TIMEOUT, self.stream.fill_buf()).await??;
        Ok(bytes.first().is_some_and(|byte| HANDSHAKE_STARTS.contains(byte)))
    }

    /// Drops what has arrived in plain text, so that it cannot pass for encrypted. After an error, the connection is useless.
    pub(super) async fn encrypt(&mut self, acceptor: &TlsAcceptor) -> io::Result<()> {
        let plain = std::mem::replace(&mut self.stream, BufReader::new(Box::new(tokio::io::empty())));

        match timeout(READ_TIMEOUT, acceptor.accept(plain.into_inner()).into_fallible()).await? {
            Ok(encrypted) => {
                *self = Self { stream: BufReader::new(Box::new(encrypted)), is_encrypted: true };
                Ok(())
            }
            // It stays open until the failure is noted, because the sender may be back as soon as it closes.
            Err((error, plain)) => {
                self.stream = BufReader::new(plain);
                Err(error)
            }
        }
    }

    pub(super) async fn close(mut self, last_reply: &str) {
        let close = async {
            self.reply(last_reply).await?;
            self.stream.shutdown().await
        };
        let _may_be_gone = timeout(CLOSE_TIMEOUT, close).await;
    }
}
