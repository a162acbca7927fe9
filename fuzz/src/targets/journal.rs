//! What the journal reads from its target, from a timestamp authority, and from an export.

use alphorn_room_journal_format::{
    ChainEnd, ChainState, Disposal, Entry, FileContent, Hash, Head, HeadFile, Kind, PeriodCheck, ProvenEntry,
    Segment, SegmentBuilder, SigningKey, timestamp,
};

use super::Target;

pub(super) const TARGET: Target = Target {
    name: "journal",
    about: "segments, heads, entries, proofs and timestamps of the journal of archived rooms",
    run,
    tokens: &[
        "\n",
        "\"number\":",
        "\"index\":",
        "\"proof\":[",
        "\"previous\":null",
        "18446744073709551615",
        "0",
    ],
};

/// Returns a segment with three entries that have this content.
fn segment(key: &SigningKey, content: &str) -> Option<Vec<u8>> {
    let mut builder = SegmentBuilder::default();
    builder.continue_chain("!a:b", ChainEnd::default());
    for time_ms in 1..=3 {
        builder.push(Kind::Event, "$a", 1, time_ms, content).ok()?;
    }
    let head = |entries, root, summary| Head {
        server: "b".to_owned(),
        number: 1,
        previous: None,
        written_at_ms: 3,
        entries,
        root,
        summary,
        audit_entry: 0,
        audit_hash: String::new(),
    };
    builder.finish("c", 4, key, head).ok()
}

/// Checks a proof from the input against a real head. Returns true if the input is a proof.
fn check_proof(input: &[u8], segment: &Segment) -> bool {
    let Ok(proven) = serde_json::from_slice::<ProvenEntry>(input) else { return false };
    let state = ChainState {
        server: "b".to_owned(),
        chain: "!a:b".to_owned(),
        entries: 3,
        last: None,
        disposed: Vec::new(),
        pending_since_ms: None,
        stated_at_ms: 4,
    };
    if let Ok(entry) = PeriodCheck::new(state, 0, 9).push(&proven, &segment.head.head) {
        assert_eq!(
            Some(&entry),
            segment.entries().first().map(|first| &first.0),
            "a forged entry was accepted"
        );
    }
    true
}

fn run(input: &[u8]) -> String {
    let (key, text, hash) = (SigningKey::from_seed(&[1; 32]), String::from_utf8_lossy(input), Hash::of(""));
    let (public, file) = (key.public(), segment(&key, &text).unwrap_or_default());
    let parsed = Segment::parse(&file, &public);
    assert!(parsed.is_ok(), "a segment must be readable whatever its contents are");
    let is_proof = parsed.is_ok_and(|segment| check_proof(input, &segment));
    // The input also replaces the entries of a segment with a valid head.
    let head: Vec<&[u8]> = file.split_inclusive(|byte| *byte == b'\n').take(3).collect();
    let forged = Segment::parse(&[&head.concat(), input].concat(), &public);
    assert!(forged.is_err(), "forged entries were accepted");
    format!(
        "proof {is_proof}, entry {}, file {}, segment {:?}, head {:?}, disposal {}, timestamp {:?}",
        Entry::parse(&text).is_ok(),
        FileContent::parse(&text).map(|file| file.parts()).is_ok(),
        forged.err(),
        HeadFile::parse(input, &public).err(),
        Disposal::parse(input, &hash, &public).is_ok(),
        timestamp::read(input, &hash).err(),
    )
}
