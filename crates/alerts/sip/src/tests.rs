//! Descriptions and keys as phone systems write them.

use crate::{KeyReader, RemoteAudio, key_of_info, sdp::describe};

fn audio(streams: &str) -> Option<RemoteAudio> {
    RemoteAudio::parse(format!("v=0\r\nc=IN IP4 10.0.0.1\r\nt=0 0\r\n{streams}\r\n").as_bytes())
}

#[test]
fn the_first_law_of_g711_is_sent_to_the_address_of_its_stream() {
    let found =
        audio("m=audio 4000 RTP/AVP 9 0 8 96\nc=IN IP4 10.0.0.2\na=rtpmap:96 TELEPHONE-EVENT/8000").unwrap();
    assert_eq!((found.address.to_string().as_str(), found.codec, found.keys), ("10.0.0.2:4000", 0, Some(96)));
    for useless in ["m=audio 4000 RTP/SAVP 8", "m=audio 0 RTP/AVP 8", "m=audio 4000 RTP/AVP 18", ""] {
        assert_eq!(audio(useless), None, "{useless}");
    }
}

#[test]
fn an_answer_declines_video_and_follows_a_hold() {
    let offer = audio("m=video 5000 RTP/AVP 97\r\nm=audio 4000 RTP/AVP 8\r\na=sendonly").unwrap();
    let answer = String::from_utf8(describe("10.0.0.9:6000".parse().unwrap(), 2, Some(&offer))).unwrap();
    assert!(
        answer.contains("m=video 0 RTP/AVP 97\r\nm=audio 6000 RTP/AVP 8\r\n")
            && answer.ends_with("a=recvonly\r\n")
    );
    assert!(!offer.listens && !audio("m=audio 4000 RTP/AVP 8\r\nc=IN IP4 0.0.0.0").unwrap().listens);
}

#[test]
fn a_key_counts_once_although_its_packets_repeat_and_overtake() {
    let mut reader = KeyReader::default();
    let packets = [(101, 1, 2), (101, 1, 2), (8, 2, 5), (101, 3, 1), (101, 1, 2), (101, 4, 16), (101, 5, 1)];
    let keys = packets.map(|(kind, time, key)| {
        reader.read(&[0x80, kind, 0, 0, 0, 0, 0, time, 0, 0, 0, 7, key, 0, 0, 0], [101, 96])
    });
    assert_eq!(keys, [Some(2), None, None, Some(1), None, None, Some(1)]);
}

#[test]
fn a_key_is_found_in_both_kinds_of_info() {
    let bodies = ["Signal=2\r\nDuration=160", "Duration= 90\nsignal= #\n", "3\r\n", "<media_control/>", ""];
    assert_eq!(bodies.map(|body| key_of_info(body.as_bytes())), [Some(2), Some(11), Some(3), None, None]);
}
