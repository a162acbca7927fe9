//! Parses and edits session descriptions where str0m does not. Specification: RFC 8866.

use std::collections::HashMap;

use crate::{codec, dependency_descriptor};

/// The direction of a media section from the point of view of its author.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Direction {
    SendOnly,
    ReceiveOnly,
    Both,
    Inactive,
}

/// A media section with audio or video.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Section {
    /// The section's name.
    pub(crate) mid: String,
    /// Whether it contains video.
    pub(crate) is_video: bool,
    /// The direction.
    pub(crate) direction: Direction,
    /// The sender's id of the track.
    pub(crate) track: Option<String>,
    /// The names of the layers.
    pub(crate) rids: Vec<String>,
    /// The MIME types of those codecs that the server forwards.
    pub(crate) codecs: Vec<&'static str>,
}

/// The maximum number of sections in a description.
pub(crate) const SECTIONS_MAX: usize = 256;

/// A video section of a browser has up to 250 lines. The longest line lists all sections.
const SECTION_LINES_MAX: usize = 500;
const LINE_BYTES_MAX: usize = 2_000;

/// Returns whether a description can be handled quickly. The time grows with the square of some of its lists.
pub(crate) fn is_short(sdp: &str) -> bool {
    split(sdp).enumerate().all(|(index, lines)| index <= SECTIONS_MAX && lines.len() <= SECTION_LINES_MAX)
        && sdp.lines().all(|line| line.len() <= LINE_BYTES_MAX)
}

/// Removes the addresses of a client. The server learns those that work from its packets (ICE lite).
pub(crate) fn remove_candidates(sdp: &str) -> String {
    sdp.split(['\r', '\n'])
        .filter(|line| !line.is_empty() && !line.starts_with("a=candidate:"))
        .flat_map(|line| [line, "\r\n"])
        .collect()
}

/// Removes transport-wide feedback from the sections through which a client only receives a voice. The client would report
/// on every few packets, and reading a report costs more than sending a packet.
pub(crate) fn remove_voice_feedback(sdp: &str) -> String {
    let without_feedback = |mut lines: Vec<_>| {
        let is_voice = lines.first().is_some_and(|line: &&str| line.starts_with("m=audio"));
        if is_voice && direction(&lines) == Direction::ReceiveOnly {
            lines.retain(|line| !(line.starts_with("a=extmap:") && line.contains("transport-wide-cc")));
        }
        lines
    };
    split(sdp).flat_map(without_feedback).flat_map(|line| [line, "\r\n"]).collect()
}

/// Returns the ids of the streams that a description names (RFC 5576).
pub(crate) fn streams(sdp: &str) -> impl Iterator<Item = u32> {
    sdp.lines().filter_map(|line| line.strip_prefix("a=ssrc:")?.split(' ').next()?.parse().ok())
}

/// Returns the audio and video sections of a description, without rejected ones.
pub(crate) fn sections(sdp: &str) -> Vec<Section> {
    let mut sections = Vec::new();
    for lines in split(sdp).skip(1).take(SECTIONS_MAX) {
        let Some(media) = lines.first().and_then(|line| line.strip_prefix("m=")) else { continue };
        let mut words = media.split_ascii_whitespace();
        let is_video = match words.next() {
            Some("audio") => false,
            Some("video") => true,
            _ => continue,
        };
        let Some(mid) = attribute(&lines, "mid:") else { continue };
        let is_bundled = attribute(&lines, "bundle-only").is_some();
        if words.next() == Some("0") && !is_bundled {
            continue;
        }
        let track = attribute(&lines, "msid:").and_then(|msid| msid.split_ascii_whitespace().nth(1));
        let rids = lines.iter().filter_map(|line| line.strip_prefix("a=rid:")?.split_once(" send"));
        let codecs = payload_types(&lines).filter_map(|(_, name)| codec::find(name));
        sections.push(Section {
            mid: mid.to_owned(),
            is_video,
            direction: direction(&lines),
            track: track.map(str::to_owned),
            rids: rids.map(|(rid, _)| rid.to_owned()).collect(),
            codecs: codecs.filter(|(codec, _)| codec.is_video() == is_video).map(|(_, name)| name).collect(),
        });
    }
    sections
}

fn direction(lines: &[&str]) -> Direction {
    let has = |name| attribute(lines, name).is_some();
    match () {
        () if has("sendonly") => Direction::SendOnly,
        () if has("recvonly") => Direction::ReceiveOnly,
        () if has("inactive") => Direction::Inactive,
        () => Direction::Both,
    }
}

/// Returns the lines of the session, and then of each section.
fn split(sdp: &str) -> impl Iterator<Item = Vec<&str>> {
    let mut lines = sdp.lines().peekable();
    std::iter::from_fn(move || {
        let mut section = vec![lines.next()?];
        while let Some(line) = lines.next_if(|line| !line.starts_with("m=")) {
            section.push(line);
        }
        Some(section)
    })
}

/// Returns the rest of the first attribute with this prefix.
fn attribute<'a>(lines: &[&'a str], prefix: &str) -> Option<&'a str> {
    lines.iter().find_map(|line| line.strip_prefix("a=")?.strip_prefix(prefix))
}

/// The content of a section in the server's description.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Content {
    /// A track. Clients find its participant by the name of the stream.
    Track { stream: String, track: String },
    /// No track.
    Nothing,
}

/// Returns a description with the contents of its sections. Other sections are not changed.
pub(crate) fn describe(sdp: &str, contents: &HashMap<String, Content>) -> String {
    let mut described = String::with_capacity(sdp.len());
    for lines in split(sdp) {
        let content = attribute(&lines, "mid:").and_then(|mid| contents.get(mid));
        for line in lines {
            let is_source = line.starts_with("a=ssrc");
            match content {
                Some(Content::Track { stream, track }) if line.starts_with("a=msid:") => {
                    described.push_str(&format!("a=msid:{stream} {track}"));
                }
                Some(_) if is_source && line.contains(" msid:") => continue,
                // The sources remain. If one disappears and returns, Chromium does not connect it to its track again.
                Some(Content::Nothing) if line.starts_with("a=msid:") => continue,
                Some(Content::Nothing) if matches!(line, "a=sendonly" | "a=sendrecv" | "a=recvonly") => {
                    described.push_str("a=inactive");
                }
                _ => described.push_str(line),
            }
            described.push_str("\r\n");
        }
    }
    described
}

/// Asks the client to send hardly any packets during silence (RFC 7587, `usedtx`). Otherwise every muted participant takes
/// up a part of everybody's line.
///
/// `low_bitrate` also asks for 12 kbit/s in packets of 120 ms. With the usual 20 ms, headers and encryption alone take 40
/// kbit/s.
pub(crate) fn configure_voices(answer: &str, low_bitrate: bool) -> String {
    let mut configured = String::with_capacity(answer.len());
    for line in answer.lines() {
        configured.push_str(line);
        if line.starts_with("a=fmtp:") && line.contains("useinbandfec=1") {
            configured.push_str(";usedtx=1");
            if low_bitrate {
                configured.push_str(";maxaveragebitrate=12000\r\na=ptime:120");
            }
        }
        configured.push_str("\r\n");
    }
    configured
}

/// Returns the payload types of a section with the names of their codecs.
fn payload_types<'a>(lines: &[&'a str]) -> impl Iterator<Item = (&'a str, &'a str)> {
    lines.iter().filter_map(|line| line.strip_prefix("a=rtpmap:")?.split_once('/')?.0.split_once(' '))
}

/// Moves a codec to the front of one section of an answer. Clients send the first one (RFC 3264, section 7).
pub(crate) fn prefer_codec(answer: &str, mid: &str, name: &str) -> String {
    let mut changed = String::with_capacity(answer.len());
    for lines in split(answer) {
        let preferred = payload_types(&lines).find(|(_, codec)| codec.eq_ignore_ascii_case(name));
        let preferred = preferred.filter(|_| attribute(&lines, "mid:") == Some(mid));
        for line in &lines {
            // With this extension, browsers leave out parts of the payload descriptors of VP8 and VP9.
            if preferred.is_some() && name != "AV1" && line.ends_with(dependency_descriptor::URI) {
                continue;
            }
            if let Some((payload_type, _)) = preferred.filter(|_| line.starts_with("m=")) {
                // The payload types follow the kind of media, the port and the protocol.
                let mut words = line.split(' ').collect::<Vec<_>>();
                words.get_mut(3..).unwrap_or_default().sort_by_key(|word| *word != payload_type);
                changed.push_str(&words.join(" "));
            } else {
                changed.push_str(line);
            }
            changed.push_str("\r\n");
        }
    }
    changed
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const OFFER: &str = "v=0\r\no=- 1 2 IN IP4 127.0.0.1\r\ns=-\r\nt=0 0\r\n\
        m=audio 9 UDP/TLS/RTP/SAVPF 111\r\na=mid:0\r\na=recvonly\r\n\
        m=video 9 UDP/TLS/RTP/SAVPF 96 108\r\na=mid:1\r\na=sendonly\r\na=msid:stream camera\r\n\
        a=rtpmap:96 VP8/90000\r\na=rtpmap:108 H264/90000\r\n\
        a=rid:q send\r\na=rid:h send\r\na=simulcast:send q;h\r\n\
        m=video 0 UDP/TLS/RTP/SAVPF 96\r\na=mid:2\r\na=inactive\r\n\
        m=application 9 UDP/DTLS/SCTP webrtc-datachannel\r\na=mid:3\r\n";

    #[test]
    fn reads_sections() {
        let sections = sections(OFFER);
        let microphone = Section {
            mid: "0".to_owned(),
            is_video: false,
            direction: Direction::ReceiveOnly,
            track: None,
            rids: Vec::new(),
            codecs: Vec::new(),
        };
        let camera = Section {
            mid: "1".to_owned(),
            is_video: true,
            direction: Direction::SendOnly,
            track: Some("camera".to_owned()),
            rids: vec!["q".to_owned(), "h".to_owned()],
            codecs: vec!["video/VP8", "video/H264"],
        };
        assert_eq!(sections, [microphone, camera]);
    }

    #[test]
    fn describes_tracks_and_free_sections() {
        let answer = "v=0\r\nm=audio 9 X 111\r\na=mid:0\r\na=sendonly\r\na=msid:a b\r\na=ssrc:1 cname:x\r\n\
            a=ssrc:1 msid:a b\r\nm=video 9 X 96\r\na=mid:1\r\na=sendonly\r\na=msid:c d\r\na=ssrc:2 cname:y\r\n\
            a=ssrc-group:FID 2 3\r\nm=video 9 X 96\r\na=mid:2\r\na=recvonly\r\n";
        let track = Content::Track { stream: "PA_1|TR_2".to_owned(), track: "TR_2".to_owned() };
        let contents = HashMap::from([("0".to_owned(), track), ("1".to_owned(), Content::Nothing)]);
        let expected = "v=0\r\nm=audio 9 X 111\r\na=mid:0\r\na=sendonly\r\na=msid:PA_1|TR_2 TR_2\r\n\
            a=ssrc:1 cname:x\r\nm=video 9 X 96\r\na=mid:1\r\na=inactive\r\na=ssrc:2 cname:y\r\n\
            a=ssrc-group:FID 2 3\r\nm=video 9 X 96\r\na=mid:2\r\na=recvonly\r\n";
        assert_eq!(describe(answer, &contents), expected);
        assert_eq!(describe(OFFER, &HashMap::new()), OFFER);
    }

    #[test]
    fn only_received_voices_lose_their_feedback() {
        let extension =
            "a=extmap:3 http://www.ietf.org/id/draft-holmer-rmcat-transport-wide-cc-extensions-01\r\n";
        let others = format!(
            "v=0\r\nm=audio 9 X 111\r\na=sendonly\r\n{extension}m=video 9 X 96\r\na=recvonly\r\n{extension}"
        );
        let voice = "m=audio 9 X 111\r\na=recvonly\r\na=extmap:4 urn:ietf:params:rtp-hdrext:sdes:mid\r\n";
        assert_eq!(remove_voice_feedback(&format!("{others}{voice}{extension}")), others + voice);
    }

    #[test]
    fn prefers_a_codec_in_one_section() {
        assert_eq!(prefer_codec(OFFER, "1", "H264"), OFFER.replace("96 108", "108 96"));
        assert_eq!(prefer_codec(OFFER, "2", "H264"), OFFER);
    }

    proptest! {
        #[test]
        fn never_panics(sdp in "(m=(audio|video) [09] X\r?\n|a=(mid|msid|rid):[a-z ]{0,5}\n|[ -~]{0,9}\n){0,20}") {
            let contents = sections(&sdp).into_iter().map(|section| (section.mid, Content::Nothing)).collect();
            describe(&sdp, &contents);
        }
    }
}
