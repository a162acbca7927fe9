//! What the archiver and the offline tools of the sealed archive parse.

use alphorn_archive_keys::{
    Manifest, RoomKey, Share, ShareProof, message_index, vodozemac::Curve25519PublicKey,
};
use alphorn_archiver::{Recipient, parse_olm_content, parse_room_key};

use super::Target;

pub(super) const TARGET: Target = Target {
    name: "archive_keys",
    about: "to-device messages for the archiver, Megolm messages, manifests, shares and their proofs",
    run,
    tokens: &[
        "m.olm.v1.curve25519-aes-sha2",
        "m.megolm.v1.aes-sha2",
        "m.room_key",
        "\"session_key\":",
        "\"ciphertext\":",
        "\"type\":1",
        "ALPHORN-SHARE-1 ",
        "age-encryption.org/v1\n",
        "AwgA",
    ],
};

fn run(input: &[u8]) -> String {
    let text = String::from_utf8_lossy(input);
    let recipient = Recipient {
        user_id: "@archive:a".to_owned(),
        identity_key: "curve".to_owned(),
        signing_key: "ed".to_owned(),
    };
    let key = parse_room_key(input, "@anna:a", Curve25519PublicKey::from_bytes([9; 32]), &recipient, 1);
    if let Some((key, origin)) = &key {
        assert!(
            origin.sender == "@anna:a" && origin.room_id.len() <= 255,
            "a receipt must name the real sender"
        );
        assert_eq!(RoomKey::import(&key.export()).map(|key| key.session_id()), Ok(key.session_id()));
    }
    let proof = ShareProof::parse(&text);
    if let Ok(proof) = &proof {
        assert_eq!(
            ShareProof::parse(&proof.to_string()).as_ref(),
            Ok(proof),
            "a proof must survive printing"
        );
    }
    format!(
        "olm {}, key {}, index {}, manifest {}, share {}, proof {}",
        parse_olm_content(&text, &recipient).is_some(),
        key.is_some(),
        message_index(&text).is_some(),
        Manifest::parse(input).is_ok(),
        Share::read(input, None).is_ok(),
        proof.is_ok(),
    )
}
