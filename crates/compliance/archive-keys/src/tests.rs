//! Shares open the archive only together, and receipts and proofs hold only for what they name.

use age::secrecy::ExposeSecret as _;
use serde_json::json;
use vodozemac::megolm::{GroupSession, SessionConfig};

use super::*;

fn officers(count: usize) -> Vec<Officer> {
    (1..=count).map(|number| Officer { name: format!("Officer {number}"), recipient: None }).collect()
}

fn ceremony() -> Ceremony {
    Ceremony::hold(&officers(5), 3, 1).unwrap()
}

fn shares(ceremony: &Ceremony, indexes: &[usize]) -> Vec<Share> {
    indexes.iter().map(|index| Share::read(&ceremony.shares[*index].content, None).unwrap()).collect()
}

fn seal(ceremony: &Ceremony, session: &GroupSession) -> SealedKey {
    let origin = KeyOrigin {
        room_id: "!room".to_owned(),
        sender: "@anna:example.org".to_owned(),
        passed_on_by: None,
        sender_device: None,
        sender_key: "curve".to_owned(),
        signing_key: "ed".to_owned(),
        received_ms: 2,
    };
    let key = RoomKey::from_session_key(&session.session_key().to_base64()).unwrap();
    SealedKey::seal(&ceremony.manifest, &ceremony.archiver_key, &key, origin).unwrap()
}

#[test]
fn any_three_shares_result_in_the_key_and_no_two_do() {
    let ceremony = ceremony();
    let lowered = Manifest { threshold: 1, ..ceremony.manifest.clone() };
    for subset in 0..32 {
        let indexes: Vec<usize> = (0..5).filter(|index| subset & (1 << index) != 0).collect();
        for manifest in [&ceremony.manifest, &lowered] {
            let key = ArchiveKey::combine(manifest, &shares(&ceremony, &indexes));
            assert_eq!(key.is_ok(), indexes.len() >= 3, "{indexes:?}");
        }
    }
    assert!(ArchiveKey::combine(&ceremony.manifest, &shares(&ceremony, &[0, 1, 1])).is_err());
    assert!(ArchiveKey::combine(&ceremony.manifest, &shares(&self::ceremony(), &[0, 1, 2])).is_err());
}

#[test]
fn a_ceremony_needs_two_officers_to_open_and_one_to_spare() {
    for (threshold, count, is_valid) in [(2, 3, true), (1, 3, false), (3, 3, false), (3, 21, false)] {
        assert_eq!(
            Ceremony::hold(&officers(count), threshold, 1).is_ok(),
            is_valid,
            "{threshold} of {count}"
        );
    }
}

#[test]
fn only_the_officer_reads_an_encrypted_share() {
    let [identity, other] = [(); 2].map(|()| age::pq::Identity::generate());
    let mut officers = officers(3);
    officers[0].recipient = Some(identity.to_public().to_string());
    let ceremony = Ceremony::hold(&officers, 2, 1).unwrap();
    let file = &ceremony.shares[0];
    assert_eq!(file.name, "share-1.age");
    assert!(Share::read(&file.content, None).is_err());
    assert!(Share::read(&file.content, Some(other.to_string().expose_secret())).is_err());
    let share = Share::read(&file.content, Some(identity.to_string().expose_secret())).unwrap();
    assert_eq!(ceremony.manifest.check_share(&share).unwrap().officer, "Officer 1");
}

#[test]
fn a_proof_holds_only_for_its_share_and_time() {
    let ceremony = ceremony();
    let typed = String::from_utf8(ceremony.shares[1].content.to_vec()).unwrap().to_lowercase();
    let proof = Share::read(typed.as_bytes(), None).unwrap().prove(&ceremony.manifest, 7).unwrap();
    assert!(ShareProof::parse(&proof.to_string()).unwrap().verify(&ceremony.manifest).is_ok());
    assert!(ShareProof { number: 3, ..proof.clone() }.verify(&ceremony.manifest).is_err());
    assert!(ShareProof { proved_ms: 8, ..proof }.verify(&ceremony.manifest).is_err());
}

#[test]
fn a_sealed_key_opens_the_messages_from_its_index_on() {
    let (ceremony, mut session) = (ceremony(), GroupSession::new(SessionConfig::version_1()));
    let event = json!({ "type": "m.room.message", "content": {}, "room_id": "!room" });
    let earlier = session.encrypt(event.to_string()).to_base64();
    let sealed = seal(&ceremony, &session);
    let later = session.encrypt(event.to_string()).to_base64();
    assert_eq!(
        (message_index(&earlier), message_index(&later), sealed.first_message_index),
        (Some(0), Some(1), 1)
    );
    let archive = ArchiveKey::combine(&ceremony.manifest, &shares(&ceremony, &[0, 2, 4])).unwrap();
    assert!(archive.open(&sealed, "another session").is_err());
    let mut key = archive.open(&sealed, &session.session_id()).unwrap();
    assert_eq!(key.decrypt("!room", &later), Ok(DecryptedEvent { index: 1, event }));
    assert!(key.decrypt("!room", &earlier).is_err());
    assert!(key.decrypt("!other", &later).is_err());
    assert_eq!(*archive.open_secret(&ceremony.manifest.seal_secret(&[9; 32]).unwrap()).unwrap(), [9; 32]);
}

#[test]
fn a_receipt_holds_only_for_its_entry_and_archiver() {
    let (ceremony, session) = (ceremony(), GroupSession::new(SessionConfig::version_1()));
    let sealed = seal(&ceremony, &session);
    assert_eq!(sealed.receipt(&ceremony.manifest).unwrap().session_id, session.session_id());
    assert!(sealed.receipt(&self::ceremony().manifest).is_err());
    assert!(SealedKey { first_message_index: 1, ..sealed.clone() }.receipt(&ceremony.manifest).is_err());
    let mut other = seal(&ceremony, &session);
    other.session_data.receipt = sealed.session_data.receipt;
    assert!(other.receipt(&ceremony.manifest).is_err());
}

fn replace(old: &Manifest, files: &[ShareFile], count: usize) -> Result<Replacement> {
    let shares: Vec<Share> =
        files[..count].iter().map(|file| Share::read(&file.content, None).unwrap()).collect();
    Replacement::hold((old, &shares), &officers(3), 2, 5)
}

#[test]
fn a_new_key_opens_what_all_earlier_keys_have_sealed_and_not_the_reverse() {
    let first = ceremony();
    let second = replace(&first.manifest, &first.shares, 3).unwrap();
    let third = replace(&second.manifest, &second.shares, 2).unwrap();
    let keys = [
        (&first.manifest, &first.shares),
        (&second.manifest, &second.shares),
        (&third.manifest, &third.shares),
    ];
    for (opener, (manifest, files)) in keys.iter().enumerate() {
        let shares: Vec<Share> = files.iter().map(|file| Share::read(&file.content, None).unwrap()).collect();
        let key = ArchiveKey::combine(manifest, &shares).unwrap();
        for (sealer, (manifest, _)) in keys.iter().enumerate() {
            let opened = key.open_secret(&manifest.seal_secret(&[9; 32]).unwrap());
            assert_eq!(opened.is_ok(), sealer <= opener, "key {opener}, secret {sealer}");
        }
    }
    assert!(first.manifest.check_successor(&third.manifest).is_err());
}

#[test]
fn only_enough_officers_replace_a_key_and_nobody_alters_the_result() {
    let old = ceremony();
    assert!(replace(&old.manifest, &old.shares, 2).is_err());
    let new = replace(&old.manifest, &old.shares, 3).unwrap().manifest;
    assert_eq!(old.manifest.check_successor(&new).unwrap().len(), 3);
    let changes: [fn(&mut Manifest); 5] = [
        |new| new.signatures.truncate(2),
        |new| new.signatures[2] = new.signatures[0].clone(),
        |new| new.public_key = ceremony().manifest.public_key,
        |new| new.shares[0].officer.push('x'),
        |new| new.earlier_keys[0].sealed_key.clear(),
    ];
    for (index, change) in changes.iter().enumerate() {
        let mut changed = new.clone();
        change(&mut changed);
        assert!(old.manifest.check_successor(&changed).is_err(), "change {index}");
    }
}

#[test]
fn only_a_message_of_its_session_proves_an_imported_key() {
    let [mut session, mut other] = [(); 2].map(|()| GroupSession::new(SessionConfig::version_1()));
    let exported = RoomKey::from_session_key(&session.session_key().to_base64()).unwrap().export();
    let [first, second] = [(); 2].map(|()| session.encrypt("{}").to_base64());
    let proved = |key: &str, message: &str| RoomKey::import(key).unwrap().proved_by(message);
    let from_second = proved(&exported, &second).unwrap();
    assert_eq!((proved(&exported, &first).unwrap().first_index(), from_second.first_index()), (0, 1));
    assert!(proved(&from_second.export(), &first).is_none());
    assert!(proved(&exported, &other.encrypt("{}").to_base64()).is_none());
    let flip = |text: &str, index: usize| {
        let mut bytes = vodozemac::base64_decode(text).unwrap();
        let index = index.min(bytes.len() - 20);
        bytes[index] ^= 1;
        base64_encode(bytes)
    };
    assert!(proved(&flip(&exported, 10), &first).is_none(), "a false ratchet");
    assert!(proved(&exported, &flip(&first, usize::MAX)).is_none(), "a false signature");
}
