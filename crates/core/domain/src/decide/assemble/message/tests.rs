//! A message has the same bytes and the same id as if ruma had signed it.

use alphorn_model::{Entropy, Fact, RawJson, RoomVersionId, UserId};
use proptest::prelude::{any, prop_assert_eq, prop_oneof, proptest};
use proptest::{collection::btree_map, option, sample::select};
use serde_json::json;

use crate::decide::assemble::{serialize_event, sign_event, sign_object};
use crate::decide::{decide_creation, draft_event};
use crate::{Context, NewEvent, NewRoom, RoomState, Signer};

struct ConstantEntropy;

impl Entropy for ConstantEntropy {
    fn fill(&self, bytes: &mut [u8]) {
        bytes.fill(1);
    }
}

proptest! {
    #[test]
    fn messages_are_signed_like_other_events(
        version in 3..=12_u8,
        kind in select(vec!["m.room.message", "m.room.encrypted"]),
        fields in btree_map("(?s).{0,6}", ("(?s).{0,12}", any::<i32>()), 0..4),
        length in prop_oneof![9 => 0..9_usize, 1 => 64_500..65_500_usize],
        state_key in option::weighted(0.1, "[a-z]?"),
        sticky_ms in option::weighted(0.1, 1..1_000_u64),
    ) {
        let signer = Signer::from_seed("alphorn.test".try_into().unwrap(), "one", &[7; 32]).unwrap();
        let ctx = Context { signer: &signer, now_ms: 1, entropy: &ConstantEntropy };
        let alice = UserId::parse("@alice:alphorn.test").unwrap();
        let version = RoomVersionId::try_from(version.to_string()).unwrap();
        let (room_id, facts) = decide_creation(NewRoom::new(alice.clone(), version), &ctx).unwrap();
        let mut state = RoomState::empty(room_id);
        for fact in facts {
            let Fact::Room(fact) = fact else { panic!("{fact:?}") };
            state.apply(&fact);
        }
        let content = format!(r#"{{"msgtype": "m.text", "z": {}, "body": "\u00e4{}"}}"#, json!(fields), "a".repeat(length));
        let content = RawJson::from_text(content).unwrap();
        let event = NewEvent { sticky_ms, ..NewEvent::new(alice, kind, state_key, content) };
        let draft = || draft_event(&state, event.clone(), &ctx).unwrap();
        let rules = state.rules();
        let results = [sign_event(rules, draft(), &ctx), sign_object(rules, serialize_event(rules, draft()).unwrap(), &ctx)];
        let [ours, of_ruma] = results.map(|result| format!("{result:?}"));
        prop_assert_eq!(ours, of_ruma);
    }
}
