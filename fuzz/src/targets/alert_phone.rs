//! What phone systems, SMS gateways and speech programs send.

use alphorn_alerts::voice::{parse_event, to_phone_quality};
use alphorn_alerts::{ReceiptFields, SmsCallback};

use super::Target;

pub(super) const TARGET: Target = Target {
    name: "alert_phone",
    about: "events of Asterisk, reports of SMS gateways, and WAV files",
    run,
    tokens: &[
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
    format!("audio {}, event {event:?}, report {report:?}", audio.is_some())
}
