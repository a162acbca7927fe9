//! What phone systems, SMS gateways and speech programs send.

use alphorn_alert_channels::sms::report::{ReceiptFields, SmsCallback};
use alphorn_alert_channels::voice::{parse_event, to_phone_quality};

use super::Target;

pub(super) const TARGET: Target = Target {
    name: "alert_phone",
    about: "events of Asterisk, SDP, keys in RTP and INFO, reports of SMS gateways, and WAV files",
    run,
    tokens: &[
        "\nm=audio ",
        "\nc=IN IP4 ",
        " RTP/AVP 8",
        "\na=rtpmap:",
        "Signal=",
        "RIFF",
        "WAVE",
        "fmt ",
        "data",
        "Dial",
        "StasisEnd",
        "PlaybackFinished",
        "channel:",
        "\"cause\":",
    ],
};

fn run(input: &[u8]) -> String {
    let audio = to_phone_quality(input);
    if let Some(audio) = &audio {
        let again = to_phone_quality(audio).unwrap_or_default();
        assert!(again.ends_with(&audio[44..]), "a file with 8 kHz was changed");
    }
    let event = parse_event(input).map(|(_, event)| std::mem::discriminant(&event));
    let (reply, [id, status, delivered]) =
        (["from", "text"].map(String::from), ["/id", "/status", "1"].map(String::from));
    let receipt = ReceiptFields { id, status, delivered, failures: &["2"] };
    let callback = SmsCallback { reply: Some(reply), receipt: Some(receipt), ..SmsCallback::default() };
    let report = callback.parse("", input).as_ref().map(std::mem::discriminant);
    let mut reader = alphorn_sip::KeyReader::default();
    let keys = [reader.read(input, [101, 96]), alphorn_sip::key_of_info(input)];
    assert!(
        keys.iter().flatten().all(|key| *key < 12) && reader.read(input, [101, 96]).is_none(),
        "a key is invalid or repeated"
    );
    if let Some((caller, dialled)) = alphorn_sip::numbers_in(input) {
        assert!(!(caller + &dialled.concat()).contains(char::is_control), "a number has a control character");
    }
    let has_stream = alphorn_sip::RemoteAudio::parse(input).is_some();
    format!(
        "keys {keys:?}, stream {has_stream}, audio {}, event {event:?}, report {report:?}",
        audio.is_some()
    )
}
