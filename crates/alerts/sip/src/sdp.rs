//! Session descriptions (RFC 8866 and 3264), as far as one stream of G.711 needs them.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

/// The payload types of the two laws of G.711.
pub(crate) const PCMU: u8 = 0;
pub(crate) const PCMA: u8 = 8;

/// The payload type that this side offers for keys.
pub(crate) const KEYS: u8 = 101;

/// How the other side wants to receive speech.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RemoteAudio {
    pub(crate) address: SocketAddr,
    /// A name in place of an address. Until it is resolved, `address` has only the port.
    pub(crate) host: Option<String>,
    pub(crate) codec: u8,
    pub(crate) keys: Option<u8>,
    pub(crate) listens: bool,
    pub(crate) sends: bool,
    /// All of its streams in order, as an answer declines them. `None` stands for the accepted one.
    streams: Vec<Option<String>>,
}

impl RemoteAudio {
    /// Reads a description. `None` if it has no stream of unencrypted G.711.
    #[must_use]
    pub fn parse(body: &[u8]) -> Option<Self> {
        let text = String::from_utf8_lossy(body);
        let mut sections = text.split("\nm=");
        let (session, mut streams, mut found) = (sections.next()?, Vec::new(), None);
        for section in sections {
            let words: Vec<_> = section.lines().next()?.split_whitespace().collect();
            let [kind, _, protocol, format, ..] = words[..] else { return None };
            let audio = Self::of_stream(session, section, &words).filter(|_| found.is_none());
            streams.push(audio.is_none().then(|| format!("m={kind} 0 {protocol} {format}\r\n")));
            found = found.or(audio);
        }
        found.map(|audio| Self { streams, ..audio })
    }

    fn of_stream(session: &str, section: &str, words: &[&str]) -> Option<Self> {
        let ["audio", port, "RTP/AVP", formats @ ..] = words else { return None };
        let lines = || section.lines().chain(session.lines()).map(str::trim);
        let host = lines().find_map(|line| line.strip_prefix("c="))?.split_whitespace().nth(2)?;
        let ip = host.trim_matches(['[', ']']).parse::<IpAddr>().ok();
        let direction =
            lines().find(|line| ["a=sendrecv", "a=sendonly", "a=recvonly", "a=inactive"].contains(line));
        let mut maps = lines().filter_map(|line| line.strip_prefix("a=rtpmap:")?.split_once(' '));
        let keys =
            maps.find(|(_, name)| name.trim().to_ascii_lowercase().starts_with("telephone-event/8000"));
        Some(Self {
            address: SocketAddr::new(
                ip.unwrap_or(Ipv4Addr::UNSPECIFIED.into()),
                port.split('/').next()?.parse().ok().filter(|port| *port != 0)?,
            ),
            host: ip.is_none().then(|| host.to_owned()),
            codec: formats
                .iter()
                .filter_map(|format| format.parse().ok())
                .find(|format| [PCMA, PCMU].contains(format))?,
            keys: keys.and_then(|(number, _)| number.parse().ok()),
            listens: ip.is_none_or(|ip| !ip.is_unspecified())
                && !matches!(direction, Some("a=sendonly" | "a=inactive")),
            sends: !matches!(direction, Some("a=recvonly" | "a=inactive")),
            streams: Vec::new(),
        })
    }
}

/// Returns this side's offer, or its answer to `offer`.
pub(crate) fn describe(local: SocketAddr, version: u32, offer: Option<&RemoteAudio>) -> Vec<u8> {
    let address = format!("IN IP{} {}", if local.is_ipv6() { 6 } else { 4 }, local.ip());
    let (mut formats, mut attributes) = (String::new(), String::new());
    for (codec, name) in [(PCMA, "PCMA"), (PCMU, "PCMU")] {
        if offer.is_none_or(|offer| offer.codec == codec) {
            formats += &format!(" {codec}");
            attributes += &format!("a=rtpmap:{codec} {name}/8000\r\n");
        }
    }
    if let Some(keys) = offer.map_or(Some(KEYS), |offer| offer.keys) {
        formats += &format!(" {keys}");
        attributes += &format!("a=rtpmap:{keys} telephone-event/8000\r\na=fmtp:{keys} 0-15\r\n");
    }
    let direction = match offer.map_or((true, true), |offer| (offer.listens, offer.sends)) {
        (true, true) => "sendrecv",
        (true, false) => "sendonly",
        (false, true) => "recvonly",
        (false, false) => "inactive",
    };
    let own =
        format!("m=audio {} RTP/AVP{formats}\r\n{attributes}a=ptime:20\r\na={direction}\r\n", local.port());
    let streams = offer.map_or(own.clone(), |offer| {
        offer.streams.iter().map(|stream| stream.as_deref().unwrap_or(&own)).collect()
    });
    format!(
        "v=0\r\no=- {} {version} {address}\r\ns=Alphorn\r\nc={address}\r\nt=0 0\r\n{streams}",
        local.port()
    )
    .into_bytes()
}
