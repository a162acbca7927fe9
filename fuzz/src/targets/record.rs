//! Records of the log. Alphorn writes them itself, but a disk can return damaged data.

use alphorn_domain::RoomState;
use alphorn_model::{Fact, OwnedRoomId, Position, Record, RoomId};

use super::{Target, label};

pub(super) const TARGET: Target = Target {
    name: "record",
    about: "records read from the log, and segments and keys of backups",
    run,
    tokens: &[
        "room",
        "event",
        "event_id",
        "pdu",
        "placement",
        "aggregate",
        "facts",
        "prev",
        "$a",
        "server",
        "1 2 -\n{}\n",
    ],
};

fn run(input: &[u8]) -> String {
    drop(alphorn_backup::KeyFile::parse(&String::from_utf8_lossy(input)));
    let segment = [format!("{{\"digest\":\"{:064}\"}}\n", 0).as_bytes(), input].concat();
    if let Some(segment) = alphorn_backup::Segment::parse(&segment) {
        let bytes: usize = segment.records.iter().map(|record| record.body.len()).sum();
        assert!(bytes <= input.len(), "a segment must not contain more than its bytes");
        return format!("segment of {}", segment.records.len().min(3));
    }
    let record: Record = match serde_json::from_slice(input) {
        Ok(record) => record,
        Err(error) => return label(&error),
    };
    let written = serde_json::to_string(&record);
    assert!(written.is_ok(), "a parsed record must be serialisable");
    let is_stable = written.and_then(|text| {
        serde_json::from_str::<Record>(&text)
            .and_then(|parsed| serde_json::to_string(&parsed).map(|second| second == text))
    });
    assert!(matches!(is_stable, Ok(true)), "a serialised record must not change when it is parsed again");
    let Ok(room) = <&RoomId>::try_from("!r:here") else { return "no room".to_owned() };
    let mut state = RoomState::empty(OwnedRoomId::from(room));
    for fact in &record.facts {
        if let Fact::Room(fact) = fact {
            // `apply` accepts every fact. If one makes no sense, the state asks to be reloaded.
            state.apply(fact);
        }
    }
    let position = Position::new(1, record.facts.len());
    let readable = !state.needs_reload();
    format!(
        "{} facts, {}, readable {readable}, open {}",
        record.facts.len().min(3),
        position.index().min(3),
        state.is_open()
    )
}
