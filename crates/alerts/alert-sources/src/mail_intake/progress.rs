//! How far a session came, and what an officer reads if it ends there.

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Progress {
    /// At most `HELO`.
    Connected,
    /// The sender knows that it cannot have `STARTTLS`.
    ReducedOffer,
    FullOffer,
    /// From `STARTTLS` to the next command, because some senders check the certificate after the handshake.
    Handshake,
    SignIn,
    Envelope,
    Content,
    /// An e-mail was accepted, or its refusal has been reported.
    Settled,
}

/// Why a session ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Ending {
    Quit,
    Disconnect,
    Timeout,
    TooManyCommands,
    ImplicitTls,
}

impl Ending {
    pub(super) fn last_reply(self) -> Option<&'static str> {
        match self {
            Self::Quit => Some("221 2.0.0 Goodbye"),
            Self::Timeout => Some("421 4.4.2 Timeout"),
            Self::TooManyCommands => Some("421 4.7.0 Too many commands or errors"),
            Self::Disconnect | Self::ImplicitTls => None,
        }
    }
}

/// Returns what follows the sender's IP address in the report, or `None` if no e-mail is missing.
pub(super) fn failure(progress: Progress, ending: Ending) -> Option<&'static str> {
    Some(match (progress, ending) {
        (_, Ending::ImplicitTls) => {
            "began with TLS (\"SSL\"): choose STARTTLS or no encryption on the device"
        }
        (_, Ending::TooManyCommands) => "sent too many commands, or too many wrong ones",
        (Progress::Settled, _) | (Progress::Connected, Ending::Quit | Ending::Disconnect) => return None,
        (Progress::Handshake, _) => {
            "failed at STARTTLS: it has to trust the server's certificate and know TLS 1.2, or send again without encryption"
        }
        (Progress::Content, _) => "stopped in the middle of an e-mail",
        (_, Ending::Timeout) => "was silent or too slow, and sent no e-mail",
        (Progress::ReducedOffer, _) => {
            "left without an e-mail when STARTTLS was not offered: it is offered after two such attempts"
        }
        (Progress::FullOffer, _) => "left after the greeting, without an e-mail",
        (Progress::SignIn, _) => {
            "left at the sign-in, without an e-mail: PLAIN, LOGIN and CRAM-MD5 are accepted"
        }
        (Progress::Envelope, _) => "announced an e-mail and did not send it",
    })
}
