//! Two devices that write to each other.

use super::*;

fn device(user: &str) -> (OlmDevice, PeerDevice) {
    let own = OlmDevice::new(user.to_owned(), "D".to_owned());
    let peer = PeerDevice::verify(user, "D", &own.device_keys).unwrap();
    (own, peer)
}

fn fallback_key(device: &OlmDevice) -> String {
    let Some(Fact::Keys(KeysFact::FallbackKeysUploaded { keys, .. })) = device.public_keys().unwrap().pop()
    else {
        panic!("no fallback key");
    };
    keys.values().next().unwrap().get().to_owned()
}

#[test]
fn devices_that_start_at_once_read_each_message_once() {
    let (mut anna, to_anna) = device("@anna:x");
    let (mut ben, to_ben) = device("@ben:x");
    anna.open_session(&to_ben, &fallback_key(&ben));
    ben.open_session(&to_anna, &fallback_key(&anna));

    for content in [1, 2, 3].map(Value::from) {
        let from_anna = anna.encrypt(&to_ben, &content).unwrap();
        let from_ben = ben.encrypt(&to_anna, &content).unwrap();
        assert_eq!(ben.decrypt(&to_anna, &from_anna), Some(content.clone()));
        assert_eq!(anna.decrypt(&to_ben, &from_ben), Some(content));
        assert_eq!(ben.decrypt(&to_anna, &from_anna), None);
    }
}

#[test]
fn keys_need_the_signature_of_their_device() {
    let (mut anna, _) = device("@anna:x");
    let (ben, to_ben) = device("@ben:x");
    let (impostor, _) = device("@ben:x");

    let mut keys = ben.device_keys;
    keys["keys"]["curve25519:D"] = impostor.account.curve25519_key().to_base64().into();
    assert!(PeerDevice::verify("@ben:x", "D", &keys).is_none());

    anna.open_session(&to_ben, &fallback_key(&impostor));
    assert!(anna.needs_session(&to_ben, false));
}

#[test]
fn room_keys_and_messages_with_other_names_are_dropped() {
    let (mut anna, to_anna) = device("@anna:x");
    let (mut ben, to_ben) = device("@ben:x");
    anna.open_session(&to_ben, &fallback_key(&ben));

    for field in ["/type", "/sender", "/keys/ed25519", "/recipient", "/recipient_keys/ed25519", "/content"] {
        let mut event = anna.event(&to_ben, &json!({}));
        *event.pointer_mut(field).unwrap() = "m.room_key".into();
        let message = anna.seal(&to_ben, &event).unwrap();
        assert_eq!(ben.decrypt(&to_anna, &message).is_some(), field == "/content", "{field}");
    }
}
